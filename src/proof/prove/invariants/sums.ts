/** Turns a sum of counts into one count, because the prover knows the sizes of sets but no sums. */

import { binary, is } from '../../../language/ir/build.ts';
import {
  type Atom,
  type Clause,
  type HeadArgument,
  plainArguments,
} from '../../../language/ir/clause.ts';
import { renameInClause } from '../../../language/ir/edit.ts';
import { type Expression, variable, variablesOf } from '../../../language/ir/expression.ts';
import { variablesOfClause } from '../../../language/ir/names.ts';
import type { Role } from '../../../language/ir/program.ts';

/** Returns equivalent clauses, if no sum overflows. */
export function withSumsAsCounts(role: Role): readonly Clause[] {
  return role.clauses.map((clause) => {
    const atoms = clause.body.flatMap((each) => (each.kind === 'atom' ? [each.atom] : []));
    return atoms.map((atom) => asCount(clause, atom, role)).find(Boolean) ?? clause;
  });
}

/**
 * With `sizes(g, count<x>) :- body`, the clause `total(sum<k, g>) :- sizes(g, k)` counts the pairs of a
 * `g` and an `x`. The sum must have one term for each fact of `sizes`, so it must list all of `g`.
 */
function asCount(clause: Clause, { relation, args }: Atom, role: Role): Clause | null {
  const [definition, ...others] = role.clauses.filter(({ head }) => head.relation === relation);
  const isGiven = role.initial.some((fact) => fact.relation === relation);
  if (definition?.kind !== 'now' || others.length > 0 || isGiven) return null;
  const apart = new Map(variablesOfClause(definition).map((name) => [name, variable(`${name}'`)]));
  const { head, body } = renameInClause(definition, new Map(), apart);
  const count = head.args.at(-1);
  const group = plainArguments(head);
  const isCount =
    count?.kind === 'aggregate' && count.aggregate === 'count' && count.fallback === null;
  if (!isCount || group.length !== args.length - 1) return null;

  const summed = [args.at(-1), ...args.slice(0, -1)].map(nameOf);
  const isTheSum = (arg: HeadArgument): boolean =>
    arg.kind === 'aggregate' && arg.aggregate === 'sum' && `${arg.of.map(nameOf)}` === `${summed}`;
  if (summed.includes(null) || !clause.head.args.some(isTheSum)) return null;
  const counted = withoutDetermined([...group, ...count.of]);
  const asCounted = (arg: HeadArgument): HeadArgument =>
    arg.kind === 'aggregate' && isTheSum(arg) ? { ...arg, aggregate: 'count', of: counted } : arg;
  const joins = group.map((each, index) => is(binary(each, '==', args[index] ?? each)));
  return {
    ...clause,
    head: { ...clause.head, args: clause.head.args.map(asCounted) },
    body: [...clause.body, ...body, ...joins],
  };
}

function nameOf(of: Expression | undefined): string | null {
  return of?.kind === 'variable' ? of.name : null;
}

/** Drops the items of a tuple that its variables determine. That changes no count of such tuples. */
function withoutDetermined(items: readonly Expression[]): readonly Expression[] {
  const names = items.map(nameOf);
  return items.filter((item, index) =>
    item.kind === 'variable'
      ? names.indexOf(item.name) === index
      : !variablesOf(item).every((name) => names.includes(name)),
  );
}
