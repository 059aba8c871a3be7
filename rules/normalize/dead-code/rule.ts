/** The equation rule `normalize/dead-code`. */

import { type Clause, presentAtoms, readsOf } from '../../../src/language/ir/clause.ts';
import { withCondition } from '../../../src/language/ir/edit.ts';
import { type Expression, variablesOf } from '../../../src/language/ir/expression.ts';
import { conditionsOf, conjuncts, sameExpression } from '../../../src/language/ir/predicate.ts';
import { inboundChannels } from '../../../src/language/ir/schema.ts';
import {
  type EquationRule,
  equation,
  type Respelling,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import { isSilent, withoutDeadCode } from './find.ts';

function* respellings(site: Site): Iterable<Respelling> {
  yield* removeDeadCode(site);
  const { clauses } = site.view.component;
  for (const clause of clauses) {
    if (site.rate(clause.id) !== 0 || !looksContradictory(clause)) continue;
    const disabled = withCondition(clause, { kind: 'bool', value: false });
    yield {
      clauses: clauses.map((each) => (each === clause ? disabled : each)),
      argument: { kind: 'equivalent' },
      summary: `marks a clause of \`${clause.head.relation}\` whose conditions contradict each other`,
    };
  }
}

/**
 * Selects the clauses that are worth a solver query: two tests have the same variables, a test
 * repeats a variable, or a relation is both required and negated.
 */
function looksContradictory(clause: Clause): boolean {
  const tests = conditionsOf(clause).flatMap(conjuncts);
  if (tests.some((each) => each.kind === 'bool')) return false;
  const variableSets = tests.map((each) => [...new Set(variablesOf(each))].sort().join());
  const isReflexive = (test: Expression): boolean =>
    test.kind === 'binary' && sameExpression(test.left, test.right);
  const hasSameVariables = new Set(variableSets).size < tests.length;
  const negatesRequired = (literal: Clause['body'][number]): boolean =>
    literal.kind === 'negated' && presentAtoms(clause, literal.atom.relation).length > 0;
  return hasSameVariables || tests.some(isReflexive) || clause.body.some(negatesRequired);
}

function* removeDeadCode({ view: { program, role } }: Site): Iterable<Respelling> {
  const read = new Set(role.clauses.flatMap(readsOf));
  const silent = inboundChannels(program, role.name)
    .filter((channel) => read.has(channel.name) && isSilent(program, channel))
    .map(({ name }) => name);
  const { clauses, empty, unread } = withoutDeadCode(program, role, silent);
  const changed = role.clauses.filter((clause) => !clauses.includes(clause));
  if (changed.length === 0 || clauses.length === 0) return;
  // Without its last `:+` clause, a durable relation would write other facts to its disk.
  const carried = new Set(
    clauses.flatMap(({ kind, head }) => (kind === 'next' ? head.relation : [])),
  );
  const changesDisk = ({ kind, head: { relation } }: Clause): boolean =>
    kind === 'next' &&
    !carried.has(relation) &&
    !empty.includes(relation) &&
    role.relations.some(({ name, durable }) => durable && name === relation);
  if (changed.some(changesDisk)) return;
  const heads = [...new Set(changed.map(({ head }) => `\`${head.relation}\``))];
  yield {
    clauses,
    argument: { kind: 'dead-code', role: role.name, empty, unread },
    summary: `removes dead code from the clauses of ${heads.join(', ')}`,
  };
}

const program = (clauses: string, rest = ''): string => `
role client external
role server {
  ${clauses}
  ok@c(x) :~ put(c, x)
}
channel put(c: client, x: int): client -> server
channel ok(x: int): server -> client
${rest}
`;

const tested = (tests: string): string =>
  `relation odd(c: client)  odd(c) :- put(c, x), ${tests}  ok@c(0) :~ odd(c)`;

const stored = 'relation seen(x: int)  seen(x) :- put(_, x)  persist seen';

/**
 * Removes the clauses that can never fire, and the relations that nothing observes. Such code can
 * tie a role together although it has no effect.
 *
 *     before   storage(v) :- store(_, _, v)
 *              persist storage
 *              vote@l(id) :~ store(l, id, _)
 *     after    vote@l(id) :~ store(l, id, _)
 *
 * A clause never fires if it needs a constant condition that is false, a channel without a sender,
 * or a relation that only such clauses derive. A relation is observed if a message, a durable
 * relation or an invariant depends on it. If the solver proves that the conditions of a clause
 * contradict each other, a first step adds the condition `false` to it.
 */
export const deadCode: EquationRule = equation({
  name: 'normalize/dead-code',
  cites: [],
  law: 'a clause that derives nothing, or nothing observable, can be left out',
  rewrites: [],
  respell: respellings,
  examples: {
    fires: [
      program(stored),
      program(
        'relation n(i: int)  init n(0)  n(i + 1) :+ n(i), put(_, _)  n(i) :+ n(i), !put(_, _)',
      ),
      program('ok@c(0) :~ put(c, _), debug == 1', 'param debug = 0'),
      program(tested('x < 0, x > 0')),
      program('ok@c(0) :~ put(c, x), !stop(6 / x)', 'channel stop(x: int): server -> server'),
      program(
        'relation off()  off() :- stop()  persist off  ok@c(0) :~ put(c, _), !off()',
        'channel stop(): server -> server',
      ),
    ].map((text) => ({ program: text, role: 'server' })),
    rejects: [
      { program: program(`durable ${stored}`), role: 'server', condition: 'it is not on disk' },
      {
        program: program(stored, 'invariant asked: seen(x) => put(_, x)'),
        role: 'server',
        condition: 'no invariant refers to it',
      },
      {
        program: program(tested('x > 0, x < 2')),
        role: 'server',
        condition: 'the conditions contradict each other',
      },
      {
        program: program('ok@c(0) :~ put(c, _), debug == 1', 'param debug = 1'),
        role: 'server',
        condition: 'the condition is false',
      },
    ],
  },
});
