/**
 * What Raft and Viewstamped Replication do during an outage: who leads, and how much they keep.
 * partitions.test.ts checks that the service goes on. All times are simulated.
 */

import { describe, expect, test } from 'vitest';
import { defaultFaultRates, type ScheduledPartition } from '../../src/engine/sim/faults.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { type Edit, storeOn } from '../support/store.ts';
import { soak } from '../support/tiers.ts';
import { type Watched, watch } from '../support/watch.ts';

const seed = 0;

/** The first leader of both logs. */
const leader = 'store:0';
const follower = 'store:1';

/** Cuts a member off from all other members. By default, that lasts from 0.5 s to the end. */
function cut(
  member: string,
  blocks: ScheduledPartition['blocks'],
  { fromMs = 500, forMs = 1_000_000, groupSize = 3 } = {},
): ScheduledPartition {
  const group = Array.from({ length: groupSize }, (_, index) => `store:${index}`);
  const others = group.filter((other) => other !== member);
  return { members: [member], others, blocks, atUs: fromMs * 1000, lastsUs: forMs * 1000 };
}

/** Slow messages let few commands span many time-outs. */
function runWith(
  program: Program,
  partitions: readonly ScheduledPartition[],
  commands = 200,
): Watched {
  const rates = { ...defaultFaultRates, delayUs: 10_000 };
  const run = watch(program, { seed, commands, clients: 1, rates, partitions });
  expect(run.violated).toEqual([]);
  return run;
}

/** The longest time in which no client got an answer, or infinity if the answers ended early. */
function longestStallMs({ stop, history }: Watched): number {
  if (stop !== 'done') return Number.POSITIVE_INFINITY;
  const answers = history.filter(({ kind, command }) => kind === 'recv' && command !== null);
  const times = answers.map(({ at }) => at / 1000);
  return Math.max(...times.map((time, index) => time - (times[index - 1] ?? 0)));
}

/** The relations that hold more than 40 facts at the end of the run. */
function largeRelations({ sizes }: Watched): readonly string[] {
  return [...sizes].filter(([, size]) => size > 40).map(([name]) => name);
}

interface Subject {
  readonly log: string;
  /** A relation that a follower holds when it leaves its leader. */
  readonly challenge: string;
  readonly withoutCheckQuorum: Edit;
  readonly withoutPreVote: Edit;
}

const subjects: readonly Subject[] = [
  {
    log: 'raft',
    challenge: 'campaigns',
    withoutCheckQuorum: ['contacts(k), k < f', 'contacts(k), k < 0'],
    withoutPreVote: ['preTally(t, k), k > f', 'preTally(t, k), k > 0'],
  },
  {
    log: 'vr',
    challenge: 'entered',
    withoutCheckQuorum: ['reach(size), size > f', 'reach(size), size > 0'],
    withoutPreVote: ['askers(v, size), size > f', 'askers(v, size), size > 0'],
  },
];

describe.each(subjects)(`$log (seed ${seed})`, soak, (subject) => {
  const { log, challenge, withoutCheckQuorum, withoutPreVote } = subject;
  // The others keep the log for half a second of silence.
  const brief = { awayReports: 5 };
  const program = storeOn(log, brief);
  const isChallenged = ({ held }: Watched): boolean =>
    held.has(`store:1.${challenge}`) || held.has(`store:2.${challenge}`);

  test('a follower that keeps dropping out does not depose the leader, thanks to pre-vote', () => {
    const outages = [500, 1900, 3300].map((fromMs) =>
      cut(follower, 'both', { fromMs, forMs: 700 }),
    );
    expect(isChallenged(runWith(program, outages))).toBe(false);
    expect(isChallenged(runWith(storeOn(log, {}, withoutPreVote), outages))).toBe(true);
  });

  test('without check-quorum, a leader that cannot hear stops the service', () => {
    const mutant = storeOn(log, {}, withoutCheckQuorum);
    expect(runWith(mutant, [cut(leader, 'receiving')]).stop).toBe('idle');
  });

  test('answers resume within 1.5 s after the loss of the leader', () => {
    expect(longestStallMs(runWith(program, [cut(leader, 'both')]))).toBeLessThan(1500);
  });

  test('five members survive the loss of the leader and its successor', () => {
    const lost = [leader, follower].map((member) => cut(member, 'both', { groupSize: 5 }));
    expect(longestStallMs(runWith(storeOn(log, { f: 2 }), lost))).toBeLessThan(2000);
  });

  test('no state grows while a follower is away', () => {
    const run = runWith(program, [cut(follower, 'both')]);
    expect(run.stop).toBe('done');
    expect(largeRelations(run)).toEqual([]);
  });

  test('no state grows at a follower that has a gap and cannot ask for it', () => {
    const gap = cut(follower, 'receiving', { forMs: 200 });
    const run = runWith(storeOn(log, { ...brief, window: 10 }), [gap, cut(follower, 'sending')]);
    expect(run.stop).toBe('done');
    expect(largeRelations(run)).toEqual([]);
  });

  test('a follower that returns after a truncation resets its log, and can be relied on', () => {
    const away = cut(follower, 'both', { forMs: 1500 });
    // The run must outlast the transfer of the snapshot, which suspends checkpoints.
    const run = runWith(program, [away, cut('store:2', 'both', { fromMs: 2500 })], 400);
    expect(run.held).toContain('store:1.resets');
    expect(run.stop).toBe('done');
    // Only a second replica that has applied the log lets the leader discard it.
    expect(largeRelations(run)).toEqual([]);
  });
});
