/** What a clause has to be, so that a total which it sends stands for one set of facts, whenever it is sent. */

import { componentOfRole, namesOf } from '../../../src/analysis/component.ts';
import { inferDependencies, termsOf } from '../../../src/analysis/dependencies.ts';
import { atomOf, type Clause, type Literal } from '../../../src/ir/clause.ts';
import { type Expression, subexpressions } from '../../../src/ir/expression.ts';
import { isRigid } from '../../../src/ir/schema.ts';
import type { ProgramCondition } from '../../../src/rewrite/rule.ts';
import { no, yes } from '../conditions.ts';
import { columnsOf, senderOf } from './conditions.ts';
import { occurrences } from './project.ts';

/**
 * A reader that adds up {1, 2} and {2, 3} adds 2 once, and the totals don't say that both have it. Where the group
 * says which event it is of, and the rest are tables that never change, two totals of one group are of one set, and
 * equal.
 */
export const groupSaysAll: ProgramCondition = {
  name: 'group-says-all',
  holds: (match) => {
    const { before } = match;
    const { role, clause } = senderOf(match);
    const component = componentOfRole(before, role.name);
    const folded = columnsOf(match);
    const terms = termsOf(inferDependencies(before), component, clause, 'ever');
    const { congruence, head, destination } = terms;
    const shown = head.filter((_, at) => !folded.includes(at)).map(({ term }) => term);
    const group = [...shown, ...(destination === null ? [] : [destination])];
    const isGiven = congruence.given(group);
    const isKnown = (literal: Literal): boolean => {
      const atom = atomOf(literal);
      const kind = namesOf(component).get(atom?.relation ?? '')?.kind;
      if (atom === null || (kind !== undefined && isRigid(kind))) return true;
      const values = terms.arguments(atom);
      return atom.args.every((arg, at) => {
        const value = values[at];
        const isNeeded = arg.kind !== 'wildcard' && !isAlone(clause, arg);
        return !isNeeded || (value !== undefined && isGiven(value));
      });
    };
    const open = clause.body.find((literal) => !isKnown(literal));
    if (open !== undefined) {
      const name = atomOf(open)?.relation ?? '';
      return no(`two \`${name}\` may give \`${clause.id}\` other facts of one group`);
    }
    if (role.size !== null && usesMe(clause)) {
      return no(`two members of \`${role.name}\` may have other facts of one group`);
    }
    return yes('whenever a group is sent, it is the same facts');
  },
};

function isAlone(clause: Clause, arg: Expression): boolean {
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
