/** Parses a TypeScript file, and turns its class into a model. */

import ts from 'typescript';
import { repeatUntilStable } from '../../../base/collections.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type Source, span } from '../../../base/source.ts';
import { camelCase, claimName } from '../../../base/unused-name.ts';
import { type Expression, int, variable } from '../../../language/ir/expression.ts';
import { expressionWords } from '../../../language/syntax/parse/keywords.ts';
import { liftMessages } from '../messages.ts';
import {
  answersFromState,
  type Cell,
  type ClassModel,
  cellsRead,
  initially,
  type Method,
  type Parameter,
  termsOf,
  updatesOf,
  valueAfter,
  type Write,
} from '../model.ts';
import { and, binary, constantOf, infinity, ite, or, subterms } from '../term.ts';
import { create, Heap, isScalar, type Reference, reference, type Value } from './heap.ts';
import { hasModifier, Interpreter, isStatic, located, Thrown } from './interpreter.ts';
import { type Behaviour, execute, type Subject } from './paths.ts';
import { executable } from './real.ts';
import {
  cellsOf,
  nameOf,
  optionalIf,
  outside,
  type Shape,
  shapeOf,
  spanOf,
  Unsupported,
} from './shape.ts';

type Field = ts.PropertyDeclaration | ts.ParameterDeclaration;
type Executed = Method & Behaviour;

/**
 * Reads the only class of a file. The error is its first syntax error or unsupported construct.
 * With `requests`, the model has exactly those methods.
 */
export function readClass(
  { text }: Source,
  requests?: readonly string[],
): Result<ClassModel, Diagnostic> {
  const [error] = ts.transpileModule(text, { reportDiagnostics: true }).diagnostics ?? [];
  if (error !== undefined) {
    const { start = 0, length = 0, messageText } = error;
    const problem = ts.flattenDiagnosticMessageText(messageText, ' ').replace(/\.$/, '');
    return err(liftMessages.report('LF0001', span(start, start + length), { problem }));
  }
  try {
    const file = ts.createSourceFile('class.ts', text, ts.ScriptTarget.Latest, true);
    const [declaration, second] = file.statements.filter(ts.isClassDeclaration);
    if (declaration === undefined || second !== undefined) {
      const help = 'give each class its own file';
      throw new Unsupported('the file must declare exactly one class', help, second);
    }
    return ok(located(declaration, () => modelOf(declaration, requests)));
  } catch (thrown) {
    if (!(thrown instanceof Unsupported)) throw thrown;
    const { node, message: problem, help } = thrown;
    return err(liftMessages.report('LF0002', node && spanOf(node), { problem, help }));
  }
}

function modelOf(declaration: ts.ClassDeclaration, requests?: readonly string[]): ClassModel {
  const base = declaration.heritageClauses?.find(
    ({ token }) => token === ts.SyntaxKind.ExtendsKeyword,
  );
  const [decorator] = [declaration, ...declaration.members].flatMap(
    (each: ts.Node) => (ts.canHaveDecorators(each) && ts.getDecorators(each)) || [],
  );
  const staticBlock = declaration.members.find(ts.isClassStaticBlockDeclaration);
  const patch = declaration
    .getSourceFile()
    .statements.find((each) => each.getText().startsWith(`${declaration.name?.text}.`));
  const foreign = base ?? decorator ?? staticBlock ?? patch;
  if (foreign !== undefined) throw outside(foreign, 'write all behaviour in the class itself');
  requireOneExtreme(declaration.getSourceFile());
  const members = declaration.members.filter((each) => !isStatic(each));
  const subject = construct(declaration, members);
  const visible = members.filter(
    (each) =>
      !hasModifier(each, ts.ModifierFlags.NonPublicAccessibilityModifier) &&
      !each.name?.getText().startsWith('#') &&
      requests?.includes(each.name?.getText() ?? '') !== false,
  );
  if (
    requests &&
    !hasModifier(declaration, ts.ModifierFlags.Default) &&
    !isExportedByName(declaration)
  ) {
    throw outside(declaration, 'make it the default export');
  }
  const methods = visible
    .filter((each) => ts.isMethodDeclaration(each) || ts.isAccessor(each))
    .map((each) => located(each, () => methodOf(subject, each)));
  // In a class without a query, each public field acts as one.
  if (!methods.some(answersFromState)) {
    for (const field of visible.filter(ts.isPropertyDeclaration)) {
      const name = nameOf(field.name);
      if (!subject.cells.some((cell) => cell.name === `this.${name}`)) continue;
      const behaviour = execute(subject, (_, heap, self) => heap.field(reference(self), name));
      methods.push({ name, ...callOf(field, []), parameters: [], ...behaviour });
    }
  }
  const names = methods.map(({ name }) => name);
  const repeated = names.find((name, at) => names.indexOf(name) < at);
  if (repeated) throw new Unsupported(`two methods are named \`${repeated}\``, 'rename one');
  const tag = ts.getJSDocTags(declaration).find(({ tagName }) => tagName.text === 'order');
  const model = slice({
    name: declaration.name?.text ?? 'Anonymous',
    code: executable(declaration),
    cells: subject.cells,
    methods: withFiniteOperands(
      subject.cells,
      methods,
      mentionsInfinity(declaration.getSourceFile()),
    ),
    ...(tag && { order: { text: ts.getTextOfJSDocComment(tag.comment) ?? '', span: spanOf(tag) } }),
  });
  if (updatesOf(model).length > 0) return model;
  throw new Unsupported(
    'no method returns anything that a method changes',
    'give the class a public update and a public query',
  );
}

function isExportedByName(declaration: ts.ClassDeclaration): boolean {
  const exported = declaration.getSourceFile().statements.find(ts.isExportAssignment);
  return exported?.expression.getText() === declaration.name?.text;
}

/** One number stands for both `Infinity` and the greatest safe integer, so they would be equal. */
function requireOneExtreme(file: ts.SourceFile): void {
  const finite = findWord(new RegExp(`^(M.._SAFE_INTEGER|${infinity})$`), file);
  if (finite && mentionsInfinity(file))
    throw outside(finite, 'use either `Infinity` or the greatest safe integer, but not both');
}

function mentionsInfinity(file: ts.SourceFile): boolean {
  return findWord(/^(Infinity|\w+TIVE_INFINITY)$/, file) !== undefined;
}

function findWord(name: RegExp, node: ts.Node): ts.Node | undefined {
  const isWord = ts.isIdentifier(node) || ts.isNumericLiteral(node);
  return isWord && name.test(node.text) ? node : node.forEachChild((each) => findWord(name, each));
}

/** Runs the initializers and the constructor, which yields the cells with their initial values. */
function construct(declaration: ts.ClassDeclaration, members: readonly ts.ClassElement[]): Subject {
  const creator = members.find(ts.isConstructorDeclaration);
  const required = creator?.parameters.find((each) => !each.initializer && !each.questionToken);
  if (required) throw outside(required, 'give it a default value: all replicas start alike');
  const fields: readonly Field[] = [
    ...(creator?.parameters ?? []).filter((each) =>
      ts.isParameterPropertyDeclaration(each, each.parent),
    ),
    ...members.filter(ts.isPropertyDeclaration),
  ];
  const heap = new Heap([]);
  const self = create('record');
  const interpreter = new Interpreter(heap, declaration, self);
  try {
    for (const { name, initializer } of fields) {
      self.fields.set(nameOf(name), initializer && interpreter.value(initializer));
    }
    if (creator) interpreter.invoke(creator, []);
  } catch (thrown) {
    throw thrown instanceof Thrown
      ? new Unsupported('the constructor throws', 'change its default values')
      : thrown;
  }
  const shapes = new Map<string, Shape>();
  const cells = fields.flatMap((field) =>
    located(field, () => {
      const name = nameOf(field.name);
      const shape = fieldShape(field, self);
      shapes.set(name, shape);
      const isEmpty = true;
      heap.store({ shape, path: `this.${name}`, keys: [] }, self.fields.get(name), isEmpty);
      if (heap.writes.some(({ keys }) => keys.length > 0)) {
        throw outside(field, 'a collection must start empty');
      }
      return cellsOf(shape, `this.${name}`, []).map((cell) => ({
        ...cell,
        initial: initially([cell], valueAfter(heap.writes, cell.name, [])),
      }));
    }),
  );
  return { declaration, shape: { kind: 'record', fields: shapes }, cells };
}

function fieldShape(field: Field, self: Reference): Shape {
  const { type, initializer } = field;
  if (type !== undefined) return optionalIf(field, shapeOf(type));
  if (initializer && ts.isNewExpression(initializer)) return shapeOf(initializer);
  const infer = (value: Value): Shape => {
    if (isScalar(value)) return { kind: 'scalar', type: value.type };
    if (value?.kind !== 'record' || value === self) throw outside(field, 'declare its type');
    return {
      kind: 'record',
      fields: new Map([...value.fields].map(([name, each]) => [name, infer(each)])),
    };
  };
  return infer(self.fields.get(nameOf(field.name)));
}

function methodOf(subject: Subject, node: ts.MethodDeclaration | ts.AccessorDeclaration): Executed {
  // The generated clauses have their own uses for these names.
  const taken = new Set([...expressionWords, '_', 'c', 'req', 'replicas', 'caller']);
  const parameters = node.parameters.map((parameter): Parameter => {
    const typed = parameter.type ?? parameter.initializer;
    const shape = typed && shapeOf(typed);
    if (shape?.kind !== 'scalar' || parameter.questionToken) {
      throw outside(parameter, 'make it a required parameter of type number, string or boolean');
    }
    return { name: claimName(nameOf(parameter.name), taken), type: shape.type };
  });
  const args = parameters.map(({ name, type }) => ({ term: variable(name), type }));
  return {
    name: ts.isSetAccessor(node) ? camelCase('set', nameOf(node.name)) : nameOf(node.name),
    ...callOf(node, parameters),
    parameters,
    ...execute(subject, (interpreter) => interpreter.invoke(node, args)),
  };
}

function callOf(
  member: ts.ClassElement,
  parameters: readonly Parameter[],
): Pick<Method, 'span' | 'code'> {
  const access = `object.${member.name?.getText()}`;
  const args = parameters.map((_, at) => `args[${at}]`).join();
  const span = spanOf(member);
  if (ts.isSetAccessor(member)) return { span, code: `void (${access} = ${args})` };
  return { span, code: ts.isMethodDeclaration(member) ? `${access}(${args})` : access };
}

/** Adds a hazard for each operand into which `Infinity` may flow, and a column for each such result. */
function withFiniteOperands(
  cells: readonly Cell[],
  methods: readonly Executed[],
  hasInfinity: boolean,
): readonly Method[] {
  const infinite = new Set<string>();
  const mayBeInfinite = (term: Expression): boolean =>
    cellsRead(term).some((cell) => infinite.has(cell)) ||
    subterms(term).some((sub) => sub.kind === 'int' && Math.abs(sub.value) === infinity);
  const flows = [
    ...cells.map(({ name, initial }) => ({ cell: name, value: initial })),
    ...methods.flatMap(({ writes }) => writes),
  ];
  repeatUntilStable(infinite, () => {
    for (const { cell, value } of flows) if (mayBeInfinite(value)) infinite.add(cell);
  });
  return methods.map(({ operands, ...method }) => {
    const hazards = [...method.hazards];
    for (const { term, when, span } of operands) {
      if (!mayBeInfinite(term)) continue;
      hazards.push({
        when: and(when, isInfinite(term)),
        span,
        problem: 'an operand here can be infinite',
      });
    }
    const results = method.results.flatMap((result) =>
      hasInfinity && result.type === 'int' && mayBeInfinite(result.term)
        ? withInfinityColumn(result)
        : [result],
    );
    return { ...method, hazards, results };
  });
}

function isInfinite(term: Expression): Expression {
  return or(binary('==', term, int(infinity)), binary('==', term, int(-infinity)));
}

/** No integer is infinite, so a reply has the sign of an infinite result in a column of its own. */
function withInfinityColumn({ name, type, term }: Method['results'][number]): Method['results'] {
  const sign = ite(binary('>', term, int(0)), int(1), int(-1));
  return [
    { name: name.replace('value', 'infinity'), type, term: ite(isInfinite(term), sign, int(0)) },
    { name, type, term: ite(isInfinite(term), int(0), term) },
  ];
}

/** Inlines the cells that never change, and drops those on which no result depends. */
function slice(model: ClassModel): ClassModel {
  const written = new Set(model.methods.flatMap(({ writes }) => writes.map(({ cell }) => cell)));
  const constant = model.cells.filter(({ name }) => !written.has(name));
  const inlined = model.methods.map((method) => withCellsInlined(method, constant));
  // A least fixpoint: a cell is live if a result, a hazard or a write of a live cell reads it.
  const live = new Set<string>();
  for (;;) {
    const methods = inlined.map((method) => ({
      ...method,
      writes: method.writes.filter(({ cell }) => live.has(cell)),
    }));
    const cells = model.cells.filter(({ name }) => live.has(name));
    for (const method of methods) {
      const terms = [...termsOf(method), ...method.hazards.map(({ when }) => when)];
      for (const name of terms.flatMap(cellsRead)) live.add(name);
    }
    for (const { counts } of cells) if (counts !== undefined) live.add(counts);
    // A number that changes only with the membership of a collection may be a copy of its size.
    for (const { name, counts = '', keys } of model.cells) {
      const mayCopy = (write: Write): boolean =>
        write.keys.length === keys.length && cellsRead(write.guard).includes(counts);
      if (methods.some(({ writes }) => writes.some(mayCopy))) live.add(name);
    }
    if (live.size === cells.length) return { ...model, cells, methods };
  }
}

/** Replaces each read of the cells by its initial value, and drops the writes that this disables. */
function withCellsInlined(method: Method, cells: ClassModel['cells']): Method {
  const inline = (term: Expression): Expression => initially(cells, term);
  const writes = method.writes.map(({ cell, keys, guard, value }) => ({
    cell,
    keys: keys.map(inline),
    guard: inline(guard),
    value: inline(value),
  }));
  return {
    ...method,
    writes: writes.filter(({ guard }) => constantOf(guard) !== false),
    results: method.results.map((result) => ({ ...result, term: inline(result.term) })),
    hazards: method.hazards.map((hazard) => ({ ...hazard, when: inline(hazard.when) })),
  };
}
