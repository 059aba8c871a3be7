/** Shows that the components of a protocol cut fault only where the original does. */

import { match } from 'ts-pattern';
import { at } from '../../../base/assert.ts';
import { call } from '../../../language/ir/build.ts';
import { type Clause, presentAtoms } from '../../../language/ir/clause.ts';
import { changeRole } from '../../../language/ir/edit.ts';
import { type Expression, mapSubexpressions } from '../../../language/ir/expression.ts';
import { boundBy } from '../../../language/ir/pattern.ts';
import { mapClause } from '../../../language/replication/rewrite.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { noNewFaults, PARTITION } from '../compare.ts';
import { Execution, kept, received } from '../execution.ts';
import { SUCCESSOR } from '../expression.ts';
import { all, arbitrary, type FactSet } from '../logic.ts';
import { covered } from '../proof.ts';
import { cutOf, type Step } from '../rewrite.ts';
import type { ProtocolWitness, StreamNames } from '../witness.ts';
import type { Layout, Ticks } from './layout.ts';
import type { Member } from './member.ts';
import type { Side } from './state.ts';

/**
 * Returns the step with counters that never overflow. Each starts at 0, and other obligations show
 * that it grows by at most one per tick or per partition. An overflow would need 2^53 of those.
 */
export function withUnboundedCounters(step: Step, { barrier, stream }: ProtocolWitness): Step {
  const counters: Record<Side, string[]> = { staying: [], moved: [] };
  if (barrier !== null) counters.staying.push(barrier.coordinator.each);
  if (barrier !== null && barrier.sums.length > 0) {
    counters.staying.push(barrier.counters.coordinator.number);
    counters.moved.push(barrier.counters.process.number);
  }
  if (stream !== null) counters[senderOf(stream)].push(stream.last);
  const cut = cutOf(step);
  let { after } = step;
  for (const side of ['staying', 'moved'] as const) {
    const clauses = cut[side].clauses.map((clause) => withSuccessors(clause, counters[side]));
    after = changeRole(after, cut[side].name, (role) => ({ ...role, clauses }));
  }
  return { ...step, after };
}

/** Replaces `n + 1` by the successor of `n`, where `n` is the last column of one of the counters. */
function withSuccessors(clause: Clause, counters: readonly string[]): Clause {
  const counts = counters
    .flatMap((name) => presentAtoms(clause, name))
    .flatMap(({ args }) => args.slice(-1).flatMap(boundBy));
  const replaced = (of: Expression): Expression =>
    match(of)
      .with(
        { operator: '+', left: { kind: 'variable' }, right: { kind: 'int', value: 1 } },
        ({ left }) => (counts.includes(left.name) ? call(SUCCESSOR, left) : of),
      )
      .otherwise(() => mapSubexpressions(of, replaced));
  return counts.length === 0 ? clause : mapClause(clause, { expression: replaced });
}

function senderOf({ acknowledgements }: StreamNames): Side {
  return acknowledgements === null ? 'staying' : 'moved';
}

/** `sumClauses` read sums, and `sums.ts` compares their faults. */
export function faultsAgree(
  { stream }: Layout,
  member: Member,
  ticks: Ticks,
  sumClauses: readonly Clause[],
): void {
  if (stream !== null) numbersGrowByOne(member, senderOf(stream), stream);
  for (const side of ['staying', 'moved'] as const) {
    const tick = side === 'staying' ? ticks.staying : ticks.moved(PARTITION);
    const clauses = tick.role.clauses.filter((clause) => !sumClauses.includes(clause));
    for (const { kind, head } of clauses) {
      const adds = head.args.some((arg) => arg.kind === 'aggregate' && arg.aggregate === 'sum');
      const isGenerated = kind !== 'send' && member.isControl(side, head.relation);
      covered(!(adds && isGenerated), `the sum in \`${head.relation}\` may overflow`);
    }
    noNewFaults(ticks, tick.role.name, tick.faults(clauses));
  }
}

/** States that the last column of every fact is between 0 and the bound. */
function isUpTo(bound: Term, sorts: readonly Sort[], facts: FactSet): Formula {
  return all(sorts, (fact) => {
    const value = at(fact, fact.length - 1);
    const isWithin = smt.and([smt.atMost(smt.integer(0), value), smt.atMost(value, bound)]);
    return smt.implies(facts(fact), isWithin);
  });
}

/** Shows that the number of the last batch is at most the number of ticks so far. */
function numbersGrowByOne(member: Member, side: Side, stream: StreamNames): void {
  const { proof, after } = member.step;
  const { last } = stream;
  const stored = stream.acknowledgements?.open ?? last;
  const run = new Execution(proof, after, member.roles[side], {
    label: 'sender',
    kept,
    input: received,
    override: ({ kind, relation, delayMs }) =>
      kind === 'atom' && member.isControl(side, relation)
        ? null
        : arbitrary(`${kind} ${delayMs} ${relation}`),
  });
  const ticks = smt.variable('ticks so far', intSort);
  const sorts = run.tick.sorts(stored);
  proof.claim({
    lemma: 'faults',
    title: 'the numbers of the batches grow by at most one per tick',
    goal: smt.implies(
      smt.and([smt.atMost(smt.integer(0), ticks), isUpTo(ticks, sorts, kept(stored))]),
      smt.and([
        isUpTo(ticks, run.tick.sorts(last), run.facts(last)),
        isUpTo(smt.add([ticks, smt.integer(1)]), sorts, run.next(stored)),
      ]),
    ),
  });
}
