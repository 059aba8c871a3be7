/**
 * The meaning of a generic template, for proofs. Where `rows.ts` makes a copy for each table, this gives
 * each generic relation a first column for the table, and each generic clause one variable for it.
 */

import { plain } from '../ir/build.ts';
import type { Atom, Clause, Literal } from '../ir/clause.ts';
import { type Expression, variable } from '../ir/expression.ts';
import type { Invariant, Program, Relation } from '../ir/program.ts';
import { type Column, INT } from '../ir/type.ts';
import { bottomUp, mapClause, mapInvariant } from './rewrite.ts';

/** The templates' parameter of this name becomes the variable. */
const TABLE = 'table';

export function withTableColumns(template: Program): Program {
  const rowTypes = template.functions
    .filter(({ name }) => name.startsWith('keyOf'))
    .flatMap(({ parameters }) => parameters.map(({ type }) => type))
    .flatMap((type) => (type.kind === 'opaque' ? [type.name, `${type.name}Key`] : []));
  const isRow = ({ type }: Column): boolean => {
    const item = type.kind === 'list' ? type.item : type;
    return item.kind === 'opaque' && rowTypes.includes(item.name);
  };
  const declarations = [...template.channels, ...template.roles.flatMap((role) => role.relations)];
  const generic = new Set(
    declarations.filter(({ columns }) => columns.some(isRow)).map(({ name }) => name),
  );

  const declared = <T extends Pick<Relation, 'name' | 'columns' | 'dependencies'>>(each: T): T =>
    generic.has(each.name)
      ? { ...each, columns: [{ name: TABLE, type: INT }, ...each.columns], dependencies: [] }
      : each;
  const atom = (of: Atom): Atom =>
    generic.has(of.relation) ? { ...of, args: [variable(TABLE), ...of.args] } : of;
  const literals = (all: readonly Literal[]): readonly Literal[] =>
    all.map((each) => ('atom' in each ? { ...each, atom: atom(each.atom) } : each));
  const clause = (written: Clause): Clause => {
    const { head, body } = mapClause(written, { expression });
    const args = generic.has(head.relation) ? [plain(variable(TABLE)), ...head.args] : head.args;
    return { ...written, head: { ...head, args }, body: literals(body) };
  };
  const invariant = (written: Invariant): Invariant => {
    const mapped = mapInvariant(written, { expression });
    const { counted } = written;
    const ofCount =
      counted && mapInvariant({ ...written, body: counted.body }, { expression }).body;
    return {
      ...mapped,
      body: literals(mapped.body),
      conclusion: literals(mapped.conclusion),
      ...(counted && {
        counted: { ...counted, of: counted.of.map(expression), body: literals(ofCount ?? []) },
      }),
    };
  };
  return {
    ...template,
    parameters: template.parameters.filter(({ name }) => name !== TABLE),
    channels: template.channels.map(declared),
    roles: template.roles.map((role) => ({
      ...role,
      relations: role.relations.map(declared),
      clauses: role.clauses.map(clause),
    })),
    invariants: template.invariants.map(invariant),
    lemmas: template.lemmas.map(invariant),
  };
}

function expression(of: Expression): Expression {
  return bottomUp(of, (each) =>
    each.kind === 'parameter' && each.name === TABLE ? variable(TABLE) : each,
  );
}
