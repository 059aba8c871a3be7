/** Shows that the components of a protocol cut fault only where the original does. */

import { at } from '../../../base/assert.ts';
import type { Clause } from '../../../language/ir/clause.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { noNewFaults, PARTITION } from '../compare.ts';
import { Execution, kept, received } from '../execution.ts';
import { all, arbitrary, type FactSet } from '../logic.ts';
import { covered } from '../proof.ts';
import type { StreamNames } from '../witness.ts';
import type { Layout, Ticks } from './layout.ts';
import type { Member } from './member.ts';
import type { Side } from './state.ts';

/** The counters of a protocol grow by at most one per tick, so no run reaches this bound. */
const COUNTER_MAX = smt.integer(2 ** 52);

/** `sumClauses` read sums, and `sums.ts` compares their faults. */
export function faultsAgree(
  { barrier, stream }: Layout,
  member: Member,
  ticks: Ticks,
  sumClauses: readonly Clause[],
): void {
  const counters: Record<Side, string[]> = { staying: [], moved: [] };
  if (barrier !== null) counters.staying.push(barrier.coordinator.each);
  if (barrier !== null && barrier.sums.length > 0) {
    counters.staying.push(barrier.counters.coordinator.number);
    counters.moved.push(barrier.counters.process.number);
  }
  if (stream !== null) {
    const sender = stream.acknowledgements === null ? 'staying' : 'moved';
    numbersGrowByOne(member, sender, stream);
    counters[sender].push(stream.last);
  }
  for (const side of ['staying', 'moved'] as const) {
    const tick = side === 'staying' ? ticks.staying : ticks.moved(PARTITION);
    const given = counters[side].map((name) => ({
      text: `the counter \`${name}\` is at most 2^52`,
      formula: isUpTo(COUNTER_MAX, tick.sorts(name), tick.facts(name)),
    }));
    const clauses = tick.role.clauses.filter((clause) => !sumClauses.includes(clause));
    for (const { kind, head } of clauses) {
      const adds = head.args.some((arg) => arg.kind === 'aggregate' && arg.aggregate === 'sum');
      const isGenerated = kind !== 'send' && member.isControl(side, head.relation);
      covered(!(adds && isGenerated), `the sum in \`${head.relation}\` may overflow`);
    }
    noNewFaults({ ...ticks, given }, tick.role.name, tick.faults(clauses));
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
