/** Moves an aggregate into a sending clause, for `push-aggregation` and `push-total`. */

import { componentOfRole, namesOf } from '../../../src/language/analysis/component.ts';
import {
  inferDependencies,
  termsOf,
} from '../../../src/language/analysis/dependencies/inference.ts';
import { volatile } from '../../../src/language/ir/build.ts';
import {
  atomOf,
  type Clause,
  type HeadArgument,
  type Literal,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { occurrences, replaceClause } from '../../../src/language/ir/edit.ts';
import {
  type Expression,
  subexpressions,
  variable,
  variablesOf,
} from '../../../src/language/ir/expression.ts';
import { distinctNames, freshName } from '../../../src/language/ir/names.ts';
import { isPartialLiteral, undefinedCase } from '../../../src/language/ir/partial-operations.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { isStatic } from '../../../src/language/ir/schema.ts';
import type { Column } from '../../../src/language/ir/type.ts';
import type { PassCondition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { type ClauseChange, type ColumnsChange, changedSender } from './channel-use.ts';

/**
 * Gives a sending clause the aggregating head `args`. For a broadcast, the aggregate is computed
 * once in a new relation, and a separate clause sends it. That clause has no aggregate, so a later
 * cut can move it to another process.
 */
export function aggregateBeforeSending(
  program: Program,
  clause: Clause,
  columns: readonly Column[],
  args: readonly HeadArgument[],
): Program {
  const { head, body } = clause;
  const receivers = receiversIn(program, clause);
  // Conditions on the receivers also guard the rest of the clause, which must not lose them.
  const losesGuards = receivers.length > 1 && mayFault(program, body, args);
  if (receivers.length === 0 || losesGuards) {
    return replaceClause(program, clause, [{ ...clause, head: { ...head, args } }]);
  }
  const name = freshName(program, `${head.relation}Folded`);
  const hints = columns.map((column) => column.name);
  const values = distinctNames(hints, variablesIn(receivers)).map(variable);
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
  const after = replaceClause(program, clause, [folding, sending]);
  const roles = after.roles.map((role, at) =>
    role === program.roles[at] ? role : { ...role, relations: [...role.relations, relation] },
  );
  return { ...after, roles };
}

function mayFault(
  program: Program,
  body: readonly Literal[],
  args: readonly HeadArgument[],
): boolean {
  const values = args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : arg.of));
  return (
    args.some((arg) => arg.kind === 'aggregate' && arg.aggregate === 'sum') ||
    values.some((value) => undefinedCase(program, value) !== null) ||
    body.some((literal) => isPartialLiteral(program, literal))
  );
}

/** Returns the literals that enumerate the receivers, or none if they involve other variables. */
function receiversIn({ roles }: Program, { head, body }: Clause): readonly Literal[] {
  if (head.destination?.kind !== 'variable') return [];
  const to = head.destination.name;
  const about = body.filter((literal) => variablesIn([literal]).includes(to));
  const isListed = about.some(
    (literal) =>
      literal.kind === 'atom' && roles.some(({ name }) => name === literal.atom.relation),
  );
  const sent = plainValues({ head }).flatMap(variablesOf);
  const isIndependent = !sent.includes(to) && variablesIn(about).length === 1;
  return isListed && isIndependent ? about : [];
}

/** Returns the head's expressions, or none if the head aggregates. */
export function plainValues({ head }: Pick<Clause, 'head'>): readonly Expression[] {
  const values = head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : []));
  return values.length === head.args.length ? values : [];
}

/**
 * Whenever a group is sent, it consists of the same facts. A reader that sums {1, 2} and {2, 3}
 * adds 2 once, which it could not do from the totals 3 and 5. The condition holds if the group
 * determines the triggering event and the rest of the body is static.
 */
export const groupDeterminesFacts: PassCondition<ClauseChange & ColumnsChange> = {
  name: 'group-says-all',
  holds: (match) => {
    const { before } = match;
    const { role, clause } = changedSender(match);
    const component = componentOfRole(before, role.name);
    const folded = match.change.columns;
    const terms = termsOf(inferDependencies(before), component, clause, 'ever');
    const { congruence, head, destination } = terms;
    const groupColumns = head.filter((_, at) => !folded.includes(at)).map(({ term }) => term);
    const group = [...groupColumns, ...(destination === null ? [] : [destination])];
    const isGiven = congruence.determinedBy(group);
    const isKnown = (literal: Literal): boolean => {
      const atom = atomOf(literal);
      const kind = namesOf(component).get(atom?.relation ?? '')?.kind;
      if (atom === null || (kind !== undefined && isStatic(kind))) return true;
      const values = terms.arguments(atom);
      return atom.args.every((arg, at) => {
        const value = values[at];
        const isNeeded = arg.kind !== 'wildcard' && !occursOnce(clause, arg);
        return !isNeeded || (value !== undefined && isGiven(value));
      });
    };
    const open = clause.body.find((literal) => !isKnown(literal));
    if (open !== undefined) {
      const name = atomOf(open)?.relation ?? '';
      return no(
        `two \`${name}\` facts may make \`${clause.id}\` send different facts for one group`,
      );
    }
    if (role.size !== null && usesMe(clause)) {
      return no(`two members of \`${role.name}\` may send different facts for one group`);
    }
    return yes();
  },
};

function occursOnce(clause: Clause, arg: Expression): boolean {
  return arg.kind === 'variable' && occurrences(clause, arg.name) === 1;
}

function usesMe({ head, body }: Clause): boolean {
  const isMe = (each: Expression): boolean => each.kind === 'me' || subexpressions(each).some(isMe);
  const sent = head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : arg.of));
  const read = body.flatMap((literal): readonly Expression[] => {
    if (literal.kind === 'condition') return [literal.expression];
    return literal.kind === 'bind' ? [literal.value] : literal.atom.args;
  });
  return [...sent, ...read].some(isMe);
}
