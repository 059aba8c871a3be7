/** The equation rule `normalize/join-rigid-last`. */

import { node, payloadVariable, variable } from '../../../src/egraph/match/pattern.ts';
import {
  type Rule as EGraphRule,
  type Condition as RuleCondition,
  rewrite,
} from '../../../src/egraph/rule.ts';
import { type Expression, variablesOf } from '../../../src/language/ir/expression.ts';
import { boundVariablesIn } from '../../../src/optimizer/rewrite/bound-variables.ts';
import type { Payload, ScanPayload } from '../../../src/optimizer/rewrite/language.ts';
import { type EquationRule, equation } from '../../../src/optimizer/rewrite/rule.ts';

const a = variable('a');

const b = variable('b');

const rigid = node<Payload>('scan', [], payloadVariable('rigid'));

const isStatic: RuleCondition<Payload> = (_, match) =>
  (match.payload('rigid') as ScanPayload).rigid;

/** Holds if the left side of the join binds every variable that the operator uses. */
const needsOnlyA: RuleCondition<Payload> = (egraph, match, root) => {
  if (!isStatic(egraph, match, root)) return false;
  const bound = boundVariablesIn(egraph)(match.class('a'));
  return variablesUsed(match.payload('p')).every((name) => bound.has(name));
};

function variablesUsed(payload: Payload): readonly string[] {
  const { expression, value, args } = payload as {
    expression?: Expression;
    value?: Expression;
    args?: readonly Expression[];
  };
  return [expression, value, ...(args ?? [])].flatMap((each) =>
    each === undefined ? [] : variablesOf(each),
  );
}

function pushBelowStaticJoin(op: 'filter' | 'bind' | 'anti'): EGraphRule<Payload> {
  return rewrite<Payload>(
    `normalize/join-rigid-last/${op}`,
    node<Payload>(op, [node<Payload>('join', [a, rigid])], payloadVariable('p')),
    node<Payload>('join', [node<Payload>(op, [a], payloadVariable('p')), rigid]),
    { when: needsOnlyA },
  );
}

const program = (body: string): string => `
role client external
role server {
  static weight(x: int, w: int) { (1, 2), (2, 1) }
  relation low(x: int)
  low(x) :- put(_, x), x < 0
  heavy@c(x) :~ ${body}
}
channel put(c: client, x: int): client -> server
channel heavy(x: int): server -> client
`;

/**
 * Moves joins with static ("rigid") relations, such as a role's members or a static table, to the
 * top of a body. A cut can then move the join to another process and forward only the smaller input
 * below it. A broadcast is such a join.
 *
 *     before   filter(x > 1, join(weight(x, w), put(c, x)))
 *     after    join(filter(x > 1, put(c, x)), weight(x, w))
 *
 * These are the standard laws of relational algebra. A condition, bind or negation stays above the
 * join if it uses a variable that only the static side binds: `w > 1` would leave `w` unbound.
 */
export const joinRigidLast: EquationRule = equation({
  name: 'normalize/join-rigid-last',
  cites: [],
  law: 'join is commutative and associative, and a condition on the columns of one side commutes with it',
  rewrites: [
    rewrite<Payload>(
      'normalize/join-rigid-last/commute',
      node<Payload>('join', [rigid, a]),
      node<Payload>('join', [a, rigid]),
      { when: isStatic },
    ),
    rewrite<Payload>(
      'normalize/join-rigid-last/associate',
      node<Payload>('join', [node<Payload>('join', [a, rigid]), b]),
      node<Payload>('join', [node<Payload>('join', [a, b]), rigid]),
      { when: isStatic },
    ),
    pushBelowStaticJoin('filter'),
    pushBelowStaticJoin('bind'),
    pushBelowStaticJoin('anti'),
  ],
  examples: {
    fires: [
      { program: program('weight(x, w), put(c, x)'), role: 'server' },
      { program: program('put(c, x), weight(x, _), x > 1'), role: 'server' },
      { program: program('put(c, x), weight(x, _), !low(x)'), role: 'server' },
    ],
    rejects: [
      {
        program: program('put(c, x), weight(x, w), w > 1'),
        role: 'server',
        condition: 'the condition uses no column that only the static side binds',
      },
      {
        program: program('put(c, x), low(x)'),
        role: 'server',
        condition: 'one side is static',
      },
    ],
  },
});
