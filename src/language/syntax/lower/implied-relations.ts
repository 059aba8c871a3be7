/**
 * Declares the relations that a role derives without a declaration. Their column types are
 * placeholders, which `check/infer-relations.ts` replaces.
 */

import { groupBy } from '../../../base/collections.ts';
import { nearestName } from '../../../base/suggest.ts';
import {
  type Atom,
  atomOf,
  defaultAtoms,
  type Head,
  isMinOrMax,
  type Literal,
} from '../../ir/clause.ts';
import { type Expression, WILDCARD } from '../../ir/expression.ts';
import { distinctNames } from '../../ir/names.ts';
import { accessedField } from '../../ir/notation.ts';
import type { Ast, ClauseStatement, RelationStatement, RoleItem } from '../ast.ts';
import { expressionWords, reservedWords } from '../parse/keywords.ts';

/** Returns true for the name of a type that stands for a column that is not inferred yet. */
export function isPlaceholder(type: string): boolean {
  return type.startsWith('?');
}

/**
 * Returns a declaration for each head of a `:-` or `:+` clause that has none. `known` holds the
 * names that are declared anywhere in the program.
 */
export function impliedRelations(
  role: RoleItem,
  ast: Ast,
  isDeclared: (name: string) => boolean,
  known: ReadonlySet<string>,
): readonly RelationStatement[] {
  const clauses = role.statements.filter(
    (each): each is ClauseStatement =>
      each.kind === 'clause' &&
      each.operator !== 'send' &&
      !isDeclared(each.head.relation) &&
      !reservedWords.has(each.head.relation),
  );
  if (clauses.length === 0) return [];
  const readers = groupBy(atomsReading(role, ast), ({ relation }) => relation);
  const persisted = role.statements.flatMap((each) =>
    each.kind === 'persist' ? each.name.text : [],
  );
  const read = new Set([...readers.keys(), ...persisted]);
  // A head that nothing reads, and that resembles another name, is most likely a mistake. It stays
  // undeclared, so that the checker reports it.
  const isMistake = (name: string): boolean =>
    !read.has(name) &&
    (known.has(name) || (name.length > 3 && nearestName(name, read) !== undefined));
  return [...groupBy(clauses, ({ head }) => head.relation)].flatMap(([name, group]) => {
    const [first] = group;
    if (first === undefined || isMistake(name)) return [];
    const span = { start: first.span.start, end: first.span.start + name.length };
    const heads = group.map(({ head }) => columnValues(head));
    const uses = [...heads, ...(readers.get(name) ?? []).map(({ args }) => args)];
    const names = columnValues(first.head).map((_, column) => nameOfColumn(uses, column));
    const columns = distinctNames(names).map((text, at) => ({
      name: { text, span },
      type: { kind: 'name', name: `?${role.name.text}.${name}.${at}`, span } as const,
    }));
    return [
      {
        kind: 'relation',
        name: { text: name, span },
        durable: false,
        columns,
        dependencies: [],
        span,
      },
    ];
  });
}

/** Returns the atoms that the role's statements and the program's invariants read. */
function atomsReading(role: RoleItem, { items }: Ast): readonly Atom[] {
  const atomsIn = (literals: readonly Literal[]): readonly Atom[] =>
    literals.flatMap((literal) => atomOf(literal) ?? []);
  const inRole = role.statements.flatMap((each) => {
    if (each.kind === 'persist') return atomsIn(each.until);
    if (each.kind !== 'clause') return [];
    return [...atomsIn(each.body), ...defaultAtoms(each)];
  });
  const inInvariants = items.flatMap((item) =>
    item.kind === 'invariant' || item.kind === 'lemma'
      ? atomsIn([...item.body, ...item.conclusion, ...(item.counted?.body ?? [])])
      : [],
  );
  return [...inRole, ...inInvariants];
}

/**
 * Returns the expression of each column of a head, or `_` where an aggregate computes a new value.
 */
function columnValues({ args }: Head): readonly Expression[] {
  return args.flatMap((arg) => {
    if (arg.kind === 'plain') return [arg.value];
    return isMinOrMax(arg) ? arg.of : [WILDCARD];
  });
}

/** Names a column after the first variable or field that some use of the relation has in it. */
function nameOfColumn(uses: readonly (readonly Expression[])[], column: number): string {
  for (const args of uses) {
    const value = args[column] ?? WILDCARD;
    const name = value.kind === 'variable' ? value.name : accessedField(value);
    // A capitalized name is most likely a variant.
    if (name !== null && /^[a-z]/.test(name) && !expressionWords.has(name)) return name;
  }
  return `column${column}`;
}
