/**
 * The symbol table: all declarations of a program by name, collected before any name is resolved.
 */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import { isReservedFunction } from '../../ir/builtins.ts';
import type {
  Ast,
  ChannelItem,
  FunctionItem,
  LatticeItem,
  Name,
  ParameterItem,
  RelationStatement,
  RoleItem,
  Statement,
  TypeItem,
} from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import { impliedRelations } from './implied-relations.ts';

export type NamedType = RoleItem | TypeItem | LatticeItem;
export type LocalDeclaration = Extract<
  Statement,
  { readonly kind: 'relation' | 'static' | 'timer' }
>;

export interface Scope {
  readonly ghosts: ReadonlySet<string>;
  /** The names of the invariants and lemmas. */
  readonly invariants: ReadonlySet<string>;
  readonly parameters: ReadonlyMap<string, ParameterItem>;
  readonly types: ReadonlyMap<string, NamedType>;
  readonly functions: ReadonlyMap<string, FunctionItem>;
  readonly roles: ReadonlyMap<string, RoleItem>;
  readonly channels: ReadonlyMap<string, ChannelItem>;
  /** Relations, static relations and timers, by role and then by name. */
  readonly locals: ReadonlyMap<string, ReadonlyMap<string, LocalDeclaration>>;
  /** The declarations that stand in for undeclared relations, by role. `locals` includes them. */
  readonly inferred: ReadonlyMap<string, readonly RelationStatement[]>;
  /** The variants of all enums, under both `Leader` and `Status.Leader`. */
  readonly variants: ReadonlyMap<string, readonly Variant[]>;
  readonly unparsedNames: ReadonlySet<string>;
}

export interface Variant {
  readonly type: string;
  readonly index: number;
}

/** Builds the symbol table, and reports duplicate declarations. The first declaration wins. */
export function collectScope(ast: Ast): {
  readonly scope: Scope;
  readonly diagnostics: readonly Diagnostic[];
} {
  const diagnostics: Diagnostic[] = [];
  const parameters = new Map<string, ParameterItem>();
  const types = new Map<string, NamedType>();
  const functions = new Map<string, FunctionItem>();
  const roles = new Map<string, RoleItem>();
  const channels = new Map<string, ChannelItem>();
  const invariants = new Map<string, Named>();
  /** Functions, roles and channels share one namespace, because all are used as `name(..)`. */
  const callable = new Map<string, Named>();
  const add = <T extends Named>(table: Map<string, T>, item: T): boolean => {
    const earlier = table.get(item.name.text);
    if (earlier === undefined) table.set(item.name.text, item);
    else diagnostics.push(declaredTwice(item.name, earlier.name.span));
    return earlier === undefined;
  };
  for (const item of ast.items) {
    switch (item.kind) {
      case 'parameter':
        add(parameters, item);
        break;
      case 'type':
      case 'lattice':
        add(types, item);
        break;
      case 'function':
        if (isReservedFunction(item.name.text)) diagnostics.push(redeclaredBuiltin(item.name));
        else if (add<Named>(callable, item)) functions.set(item.name.text, item);
        break;
      case 'role':
        if (add<NamedType>(types, item) && add<Named>(callable, item)) {
          roles.set(item.name.text, item);
        }
        break;
      case 'channel':
        if (add<Named>(callable, item)) channels.set(item.name.text, item);
        break;
      case 'invariant':
      case 'lemma':
        if (item.ghost === undefined) add(invariants, item);
        break;
      case 'import':
      case 'log':
      case 'replicate':
      case 'history':
      case 'workload':
        break;
    }
  }
  const locals = new Map<string, ReadonlyMap<string, LocalDeclaration>>();
  const inferred = new Map<string, readonly RelationStatement[]>();
  const declared = new Map(
    [...roles.values()].map((role) => [role, localsOf(role, callable, diagnostics)]),
  );
  const known = new Set([
    ...callable.keys(),
    ...[...declared.values()].flatMap((each) => [...each.keys()]),
  ]);
  for (const [role, own] of declared) {
    const isDeclared = (name: string): boolean =>
      own.has(name) || callable.has(name) || ast.unparsedNames.has(name);
    const added = impliedRelations(role, ast, isDeclared, known);
    for (const relation of added) own.set(relation.name.text, relation);
    locals.set(role.name.text, own);
    inferred.set(role.name.text, added);
  }
  const scope = {
    ghosts: ghostsOf(ast, [invariants, callable, ...locals.values()], diagnostics),
    invariants: new Set(invariants.keys()),
    parameters,
    types,
    functions,
    roles,
    channels,
    locals,
    inferred,
    variants: variantsOf(types, parameters, diagnostics),
    unparsedNames: ast.unparsedNames,
  };
  return { scope, diagnostics };
}

interface Named {
  readonly name: Name;
}

function localsOf(
  role: RoleItem,
  callable: ReadonlyMap<string, Named>,
  diagnostics: Diagnostic[],
): Map<string, LocalDeclaration> {
  const locals = new Map<string, LocalDeclaration>();
  for (const statement of role.statements) {
    if (statement.kind !== 'relation' && statement.kind !== 'static' && statement.kind !== 'timer')
      continue;
    const { name } = statement;
    const earlier = callable.get(name.text) ?? locals.get(name.text);
    if (earlier !== undefined) diagnostics.push(declaredTwice(name, earlier.name.span));
    else locals.set(name.text, statement);
  }
  return locals;
}

function variantsOf(
  types: Scope['types'],
  parameters: Scope['parameters'],
  diagnostics: Diagnostic[],
): Scope['variants'] {
  const variants = new Map<string, readonly Variant[]>();
  for (const [type, item] of types) {
    if (item.kind !== 'type' || item.definition?.kind !== 'enum') continue;
    const seen = new Map<string, Name>();
    for (const [index, name] of item.definition.variants.entries()) {
      const earlier = seen.get(name.text) ?? parameters.get(name.text)?.name;
      if (earlier !== undefined) {
        diagnostics.push(declaredTwice(name, earlier.span));
        continue;
      }
      seen.set(name.text, name);
      for (const key of [name.text, `${type}.${name.text}`]) {
        variants.set(key, [...(variants.get(key) ?? []), { type, index }]);
      }
    }
  }
  return variants;
}

function declaredTwice(name: Name, first: Span): Diagnostic {
  return syntaxMessages.report('IR0205', name.span, { name: name.text, first });
}

function redeclaredBuiltin(name: Name): Diagnostic {
  return syntaxMessages.report('IR0206', name.span, { name: name.text });
}

/** Returns the names of the ghosts. Each may have several declarations, but no other meaning. */
function ghostsOf(
  { items }: Ast,
  others: readonly ReadonlyMap<string, Named>[],
  diagnostics: Diagnostic[],
): ReadonlySet<string> {
  const names = items.flatMap((item) => (item.kind === 'lemma' && item.ghost ? item.name : []));
  for (const name of names) {
    const [other] = others.flatMap((each) => each.get(name.text) ?? []);
    if (other !== undefined) diagnostics.push(declaredTwice(name, other.name.span));
  }
  return new Set(names.map(({ text }) => text));
}
