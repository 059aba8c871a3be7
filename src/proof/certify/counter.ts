/**
 * Shows that a clause never hands out one number twice, because it takes its numbers from a counter
 * (docs/explanations/arguments.md#counters). The numbers of a tick lie between the counter's value in
 * that tick and its value in the next.
 */

import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import type { Clause } from '../../language/ir/clause.ts';
import type { Expression } from '../../language/ir/expression.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { baseRole, inboundChannels } from '../../language/ir/schema.ts';
import { nodesOf } from '../../language/ir/size.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { intSort } from '../smt/sort.ts';
import { headSorts } from './clause.ts';
import { Execution, kept, operatorOf, received } from './execution.ts';
import { all, allIntegers, arbitrary, isSubset, some, someInteger } from './logic.ts';
import { type Claim, demand, type Proof, type Statement } from './proof.ts';
import {
  clausesOf,
  determines,
  hasInitialFacts,
  isCarried,
  isDurable,
  relationNamed,
  type Tick,
} from './tick.ts';

/** A clause that fills the column `number` of its head from the relation `counter`. */
export interface Numbering {
  readonly program: Program;
  readonly role: Role;
  readonly counter: string;
  readonly clause: Clause;
  readonly number: number;
}

/**
 * Claims that in all facts that the clause ever derives, the number determines the `columns`. The
 * caller must show that a crash which undoes the counter's last write also loses that tick's facts.
 */
export function claimFreshNumbers(
  proof: Proof,
  numbering: Numbering,
  columns: readonly number[],
): void {
  const { counter, clause, number } = numbering;
  checkCounter(proof, numbering);
  const { execution, given } = countingTick(proof, numbering);
  const [value, next] = [execution.facts(counter), execution.next(counter)];
  const sorts = headSorts(execution.tick, clause);
  // A message starts with its destination.
  const placeOf = (column: number): number => (clause.kind === 'send' ? column + 1 : column);
  const numbered = execution.union([execution.tick.derivation(clause)]);
  const isReached = (n: Term) => someInteger((v) => smt.and([value([v]), smt.atMost(v, n)]));
  const isPassed = (n: Term) => allIntegers((v) => smt.implies(next([v]), smt.less(n, v)));
  const claim = (title: string, goal: Formula): void =>
    proof.claim({ lemma: 'counter', title, goal, given, isSufficient: true });
  claim(`\`${counter}\` keeps one value`, determines(next, [intSort], [], [0]));
  claim(
    `\`${counter}\` never falls`,
    allIntegers((n) => smt.implies(next([n]), isReached(n))),
  );
  claim(
    `\`${counter}\` passes each number that it hands out`,
    all(sorts, (fact) => {
      const n = at(fact, placeOf(number));
      return smt.implies(numbered(fact), smt.and([isReached(n), isPassed(n)]));
    }),
  );
  claim(
    'the numbers of one tick differ',
    determines(numbered, sorts, [placeOf(number)], columns.map(placeOf)),
  );
}

/** Returns the claim that only a fault leaves the counter without a value. */
export function keepsAValue(proof: Proof, numbering: Numbering): Claim {
  const { role, counter } = numbering;
  const { execution, given } = countingTick(proof, numbering);
  const faults = execution.tick.faults(clausesOf(role, 'next', counter));
  const goal = smt.implies(
    some([intSort], execution.facts(counter)),
    smt.or([some([intSort], execution.next(counter)), ...faults]),
  );
  return { lemma: 'counter', title: `\`${counter}\` is kept`, goal, given, isSufficient: true };
}

/** Returns any tick in which the counter has at most one value. Its initial fact counts as kept. */
function countingTick(proof: Proof, { program, role, counter }: Numbering) {
  const execution = new Execution(proof, program, role, {
    label: 'numbering',
    kept,
    input: received,
    initializes: (name) => (name === counter ? smt.falsity : arbitrary(`initializes ${name}`)([])),
    override: ({ kind, relation, delayMs }) =>
      kind === 'expired' ? arbitrary(`${delayMs} since ${relation}`) : null,
  });
  const isSingle = determines(execution.facts(counter), [intSort], [], [0]);
  const given = [
    { text: `\`${counter}\` has one value`, formula: isSingle },
    ...role.clauses.flatMap((each) => ranksOf(execution, each)),
    ...(role.sequential ? [oneInput(execution.tick)] : []),
  ];
  return { execution, given };
}

function checkCounter(proof: Proof, { program, role, counter }: Numbering): void {
  const columns = relationNamed(role, counter)?.columns ?? [];
  const initial = role.initial.filter(({ relation }) => relation === counter);
  demand(
    columns.length === 1 &&
      at(columns, 0).type.kind === 'int' &&
      initial.length === 1 &&
      isCarried(role, counter) &&
      clausesOf(role, 'now', counter).length === 0,
    `\`${counter}\` is not a counter`,
  );
  demand(nodesOf(program, role.name) === 1, `each node of \`${role.name}\` has its own counter`);
  if (isDurable(role, counter)) return;
  const member = baseRole(program, role.name);
  proof.assume(`\`${member}\` does not restart, which would reset \`${counter}\``);
}

function isOnlyClause(role: Role, { head: { relation }, kind }: Clause): boolean {
  const isAlone = kind === 'now' && clausesOf(role, 'now', relation).length === 1;
  return isAlone && !isCarried(role, relation) && !hasInitialFacts(role, relation);
}

/** States that an `index` gives distinct ranks from 0, which are below any count of as many values. */
function ranksOf(execution: Execution, clause: Clause): readonly Statement[] {
  const { tick } = execution;
  const { relation, args } = clause.head;
  const column = args.findIndex(({ kind }) => kind === 'index');
  const index = args[column];
  const isPlain = args.every((arg) => arg === index || arg.kind === 'plain');
  if (index?.kind !== 'index' || !isPlain || !isOnlyClause(tick.role, clause)) return [];
  const [ranked, sorts] = [execution.facts(relation), tick.sorts(relation)];
  const everyRank = (holds: (rank: Term) => Formula): Formula =>
    all(sorts, (fact) => smt.implies(ranked(fact), holds(at(fact, column))));
  const counts = tick.role.clauses.filter(
    (each) => operatorOf(each) === 'count' && isOnlyClause(tick.role, each),
  );
  const bounds = counts.flatMap(({ head }) => {
    const [count, ...groups] = head.args;
    if (count?.kind !== 'aggregate' || groups.length > 0 || !isReordered(count.of, index.of))
      return [];
    const asCount = { ...clause, head: { ...clause.head, args: [{ ...count, fallback: null }] } };
    const derivation = tick.derivation(asCount);
    if (derivation.kind !== 'aggregate') return [];
    const [values, counted] = [
      at(derivation.aggregation.inputs, 0),
      execution.counted(head.relation),
    ];
    if (canonicalJson(values.sorts) !== canonicalJson(counted.sorts)) return [];
    const isCounted = isSubset(
      values.sorts,
      (value) => values.holds([], value),
      (value) => counted.holds([], value),
    );
    return smt.implies(
      isCounted,
      everyRank((rank) => smt.less(rank, counted.size([]))),
    );
  });
  const formula = smt.and([
    determines(ranked, sorts, [column], [...sorts.keys()]),
    everyRank((rank) => smt.atMost(smt.integer(0), rank)),
    ...bounds,
  ]);
  return [{ text: `the ranks of \`${relation}\``, formula }];
}

function isReordered(one: readonly Expression[], other: readonly Expression[]): boolean {
  return `${one.map(canonicalJson).sort()}` === `${other.map(canonicalJson).sort()}`;
}

/** States that a sequential role takes at most one message. */
function oneInput(tick: Tick): Statement {
  const channels = inboundChannels(tick.program, tick.role.name).map(({ name }) => name);
  const arrives = (name: string): Formula => some(tick.sorts(name), received(name));
  const formula = smt.and(
    channels.flatMap((name, index) => [
      determines(received(name), tick.sorts(name), [], [...tick.sorts(name).keys()]),
      ...channels
        .slice(index + 1)
        .map((other) => smt.not(smt.and([arrives(name), arrives(other)]))),
    ]),
  );
  return { text: `\`${tick.role.name}\` is sequential`, formula };
}
