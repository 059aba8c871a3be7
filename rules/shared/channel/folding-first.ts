/** Clauses that fold what they sent before they send it. */

import { unusedName } from '../../../src/base/unused-name.ts';
import { volatile } from '../../../src/ir/build.ts';
import {
  type Clause,
  type HeadArgument,
  type Literal,
  variablesIn,
} from '../../../src/ir/clause.ts';
import { type Expression, variable, variablesOf } from '../../../src/ir/expression.ts';
import type { Program } from '../../../src/ir/program.ts';
import type { Column } from '../../../src/ir/type.ts';
import { freshName } from './channel-use.ts';

/**
 * What goes to several members is folded once, in a relation of its own. The sending may then leave the node, as
 * that of a clause that folds can't.
 */
export function foldingFirst(
  program: Program,
  clause: Clause,
  columns: readonly Column[],
  args: readonly HeadArgument[],
): Program {
  const { head, body } = clause;
  const receivers = receiversIn(program, clause);
  if (receivers.length === 0) {
    return replaced(program, clause, [{ ...clause, head: { ...head, args } }]);
  }
  const name = freshName(program, `${head.relation}Folded`);
  const taken = new Set(variablesIn(receivers));
  const values = columns.map((column) => variable(unusedName(column.name, taken)));
  const relation = volatile(name, columns);
  const folding: Clause = {
    id: `${clause.id}Folds`,
    kind: 'now',
    head: { relation: name, args, destination: null },
    body: body.filter((literal) => !receivers.includes(literal)),
    written: 'clause',
  };
  const sending: Clause = {
    ...clause,
    head: { ...head, args: values.map((value) => ({ kind: 'plain', value })) },
    body: [{ kind: 'atom', atom: { relation: name, args: values, at: null } }, ...receivers],
  };
  const after = replaced(program, clause, [folding, sending]);
  const roles = after.roles.map((role, at) =>
    role === program.roles[at] ? role : { ...role, relations: [...role.relations, relation] },
  );
  return { ...after, roles };
}

/** The literals that list who gets the messages, where they are about nothing else. */
function receiversIn({ roles }: Program, { head, body }: Clause): readonly Literal[] {
  if (head.destination?.kind !== 'variable') return [];
  const to = head.destination.name;
  const about = body.filter((literal) => variablesIn([literal]).includes(to));
  const isListed = about.some(
    (literal) =>
      literal.kind === 'atom' && roles.some(({ name }) => name === literal.atom.relation),
  );
  const sent = plainValues({ head }).flatMap(variablesOf);
  const isApart = !sent.includes(to) && variablesIn(about).length === 1;
  return isListed && isApart ? about : [];
}

export function replaced(program: Program, clause: Clause, by: readonly Clause[]): Program {
  const roles = program.roles.map((role) =>
    role.clauses.includes(clause)
      ? { ...role, clauses: role.clauses.flatMap((each) => (each === clause ? by : [each])) }
      : role,
  );
  return { ...program, roles };
}

/** None of a head that folds. */
export function plainValues({ head }: Pick<Clause, 'head'>): readonly Expression[] {
  const values = head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : []));
  return values.length === head.args.length ? values : [];
}
