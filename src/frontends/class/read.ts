/** Finds the class that a file exports by default, and the signatures of its public methods. */

import ts from 'typescript';
import { err, ok, type Result } from '../../base/result.ts';
import { unusedName } from '../../base/unused-name.ts';
import type { ClassVersion, JsonSchema } from '../../language/ir/method.ts';
import { hasModifier } from '../lift/class/interpreter.ts';
import { findNondeterminism } from './determinism.ts';
import type { Signature } from './guest/host.ts';
import { type Finding, finding } from './messages.ts';
import {
  includesUndefined,
  isOnPrototype,
  objectSchema,
  SchemaBuilder,
  type Use,
} from './schema.ts';
import { type StoredTypes, storedTypesOf } from './stored-types.ts';
import { isOfApi, isStandard, resolved, type TypedFile, usesApi } from './type-check.ts';
import { mayWrite } from './writes.ts';

export interface PublicMethod extends Signature {
  readonly result: JsonSchema;
  /** The default value of each parameter if it is a constant, and otherwise null. */
  readonly defaults: readonly unknown[];
  /** True if it may return a `Reply`. */
  readonly mayWait: boolean;
  /** Where a problem with it is reported. */
  readonly place: ts.Node;
}

export interface ExportedClass extends StoredTypes, Pick<ClassVersion, 'fields' | 'mappings'> {
  readonly name: string;
  readonly place: ts.Node;
  readonly methods: readonly PublicMethod[];
  /** True if a module imports `setAlarm`. The method `alarm` is then no request. */
  readonly hasAlarm: boolean;
  /** True if a module uses `Reply`. */
  readonly hasReplies: boolean;
  /** The place of the exported function `workload`, if there is one. */
  readonly workload: ts.Node | null;
}

export function readExportedClass(typed: TypedFile): Result<ExportedClass, readonly Finding[]> {
  const { checker, file, errors } = typed;
  if (errors.length > 0) return err(errors);
  const exported = exportNamed(typed, 'default');
  const type = exported && checker.getTypeOfSymbol(exported);
  const declaration =
    type?.getSymbol()?.declarations?.find(ts.isClassLike) ?? exported?.valueDeclaration;
  const [creator] = type?.getConstructSignatures() ?? [];
  if (creator === undefined || declaration === undefined) {
    const near = file.statements.find(ts.isClassDeclaration) ?? exported?.valueDeclaration ?? file;
    const problem = 'the default export of this file must be a class';
    return err([
      finding('CL0002', placeOf(near), problem, 'write `export default class Name { .. }`'),
    ]);
  }
  const reader = new MemberReader(typed);
  const place = placeOf(declaration);
  if (hasModifier(declaration, ts.ModifierFlags.Abstract)) {
    return err([finding('CL0002', place, 'the class is abstract', 'export one that extends it')]);
  }
  reader.checkConstructor(creator);
  const members = checker.getPropertiesOfType(creator.getReturnType());
  const hasAlarm = usesApi(typed, 'setAlarm');
  const alarm = hasAlarm ? members.find(({ name }) => name === 'alarm') : undefined;
  if (hasAlarm) reader.checkAlarm(alarm, place);
  const methods = members
    .filter((each) => each !== alarm)
    .flatMap((each) => reader.read(each, place) ?? []);
  const mappings = mappingsOf(typed);
  const functions = mappings.flatMap((each) => exportNamed(typed, each)?.valueDeclaration ?? []);
  // An `async` method also has a result that cannot be serialized, which is the lesser problem.
  const nondeterminism = findNondeterminism(typed, [declaration, ...functions]);
  if (nondeterminism.length > 0) return err(nondeterminism);
  if (reader.findings.length > 0) return err(reader.findings);
  if (methods.length === 0) {
    return err([
      finding('CL0002', place, 'the class has no public method', 'add one for each request'),
    ]);
  }
  const workload = exportNamed(typed, 'workload')?.valueDeclaration;
  const name = ts.getNameOfDeclaration(declaration)?.getText() ?? 'Service';
  return ok({
    name,
    place,
    methods,
    fields: Object.fromEntries(reader.fields),
    ...storedTypesOf(typed),
    mappings,
    hasAlarm,
    hasReplies: usesApi(typed, 'Reply'),
    workload: workload ? placeOf(workload) : null,
  });
}

function exportNamed(typed: TypedFile, name: string): ts.Symbol | undefined {
  const module = typed.checker.getSymbolAtLocation(typed.file);
  const symbol = module && typed.checker.tryGetMemberInModuleExports(name, module);
  return symbol && resolved(typed, symbol);
}

function mappingsOf({ checker, file }: TypedFile): readonly string[] {
  const module = checker.getSymbolAtLocation(file);
  const names = (module ? checker.getExportsOfModule(module) : []).map(({ name }) => name);
  return names.filter((name) => /^upgrade\w*$/.test(name));
}

function placeOf(declaration: ts.Declaration): ts.Node {
  return ts.getNameOfDeclaration(declaration) ?? declaration.getFirstToken() ?? declaration;
}

const verbs = { field: 'stored', parameter: 'read from JSON', result: 'written as JSON' };

class MemberReader {
  readonly findings: Finding[] = [];
  readonly fields = new Map<string, JsonSchema>();
  readonly #typed: TypedFile;

  constructor(typed: TypedFile) {
    this.#typed = typed;
  }

  checkConstructor(creator: ts.Signature): void {
    const required = creator.getDeclaration()?.parameters.find((each) => !isOptional(each));
    if (required === undefined) return;
    const problem =
      'the constructor cannot take arguments, because the first call creates an instance';
    this.findings.push(
      finding('CL0002', required, problem, 'give it a default value, or set it in a method'),
    );
  }

  checkAlarm(member: ts.Symbol | undefined, fallback: ts.Node): void {
    const method = member?.valueDeclaration;
    if (method && ts.isMethodDeclaration(method) && method.parameters.length === 0) return;
    const place = method ? placeOf(method) : fallback;
    const problem = 'a class that uses `setAlarm` needs a method `alarm` without parameters';
    this.findings.push(finding('CL0002', place, problem, 'write `alarm(): void { .. }`'));
  }

  /** Checks a member. Returns null unless it is a public method. */
  read(member: ts.Symbol, fallback: ts.Node): PublicMethod | null {
    const { checker } = this.#typed;
    if (isStandard(this.#typed, member)) return null;
    const type = checker.getTypeOfSymbol(member);
    // Of an overloaded method, this is the implementation.
    const declaration =
      member.declarations?.findLast(ts.isMethodDeclaration) ?? member.valueDeclaration;
    const place = declaration ? placeOf(declaration) : fallback;
    if (!isOnPrototype(member)) this.fields.set(member.name, this.#schemaOf(type, 'field', place));
    if (!declaration || !ts.isMethodDeclaration(declaration) || !isPublic(declaration)) return null;
    const [only, second] = type.getCallSignatures();
    const signature = only && !second ? only : checker.getSignatureFromDeclaration(declaration);
    if (signature === undefined) return null;
    const written = checker.getSignatureFromDeclaration(declaration)?.getReturnType();
    const isChained = written !== undefined && checker.typeToString(written) === 'this';
    const result = isChained ? checker.getVoidType() : signature.getReturnType();
    return {
      name: member.name,
      place,
      parameters: this.#parametersOf(signature),
      mayWait: (result.isUnion() ? result.types : [result]).some(({ symbol }) =>
        isOfApi(this.#typed, symbol, 'Reply'),
      ),
      defaults: declaration.parameters.map(({ initializer }) => {
        const type = initializer && checker.getTypeAtLocation(initializer);
        return (type && new SchemaBuilder(this.#typed, 'parameter').of(type).const) ?? null;
      }),
      onlyReads: !(result.flags & ts.TypeFlags.VoidLike) && !mayWrite(this.#typed, declaration),
      hasRest: ts.hasRestParameter(declaration),
      result: this.#schemaOf(result, 'result', declaration.type ?? place),
    };
  }

  #parametersOf({ parameters }: ts.Signature): JsonSchema {
    const taken = new Set(parameters.map(({ name }) => name));
    const properties = parameters.map((symbol, index) => {
      const declaration = symbol.valueDeclaration as ts.ParameterDeclaration;
      let { name } = symbol;
      if (!ts.isIdentifier(declaration.name)) name = unusedName(`argument${index + 1}`, taken);
      // In JSON, `key` selects the instance.
      if (name === 'key') name = unusedName(name, taken);
      const type = this.#typed.checker.getTypeOfSymbol(symbol);
      const schema = this.#schemaOf(type, 'parameter', declaration);
      return { name, schema, isOptional: isOptional(declaration) || includesUndefined(type) };
    });
    return objectSchema(properties);
  }

  #schemaOf(type: ts.Type, use: Use, place: ts.Node): JsonSchema {
    const builder = new SchemaBuilder(this.#typed, use);
    const schema = builder.of(type);
    if (builder.unsupported === null) return schema;
    const problem = `\`${this.#typed.checker.typeToString(builder.unsupported.type)}\` cannot be ${verbs[use]}`;
    const help = `${builder.unsupported.help} (docs/reference/classes.md, "Types")`;
    this.findings.push(finding('CL0003', place, problem, help));
    return schema;
  }
}

function isOptional({
  initializer,
  questionToken,
  dotDotDotToken,
}: ts.ParameterDeclaration): boolean {
  return (initializer ?? questionToken ?? dotDotDotToken) !== undefined;
}

function isPublic(method: ts.MethodDeclaration): boolean {
  const isHidden = hasModifier(method, ts.ModifierFlags.NonPublicAccessibilityModifier);
  return !isHidden && ts.isIdentifier(method.name);
}
