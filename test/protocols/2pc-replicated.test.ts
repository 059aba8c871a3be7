/** Two-phase commit survives the loss of the coordinator's machine only if it is replicated. */

import { expect, test } from 'vitest';
import { defaultDeployOptions, deploy } from '../../src/engine/sim/deployment.ts';
import type { ScheduledPartition } from '../../src/engine/sim/faults.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { shipped } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';
import { type Watched, watch } from '../support/watch.ts';

const seed = 0;
const commands = 30;

/**
 * Cuts off one member of each role but the participants for good, in the middle of the run. The
 * time of that comes from a run without faults.
 */
function runWithout(program: Program, machine: number): Watched {
  const options = { seed, commands, clients: 3 };
  const answers = watch(program, options).history.filter(
    ({ kind, command }) => kind === 'recv' && command !== null,
  );
  const { domains } = deploy(program, defaultDeployOptions);
  const lost = domains.filter(({ role, member }) => role !== 'participant' && member === machine);
  const names = (some: typeof domains) => some.map(({ role, member }) => `${role}:${member}`);
  const loss: ScheduledPartition = {
    members: names(lost),
    others: names(domains.filter((each) => !lost.includes(each))),
    blocks: 'both',
    atUs: answers[commands / 3]?.at ?? Number.NaN,
    lastsUs: 1_000_000_000,
  };
  return watch(program, { ...options, partitions: [loss] });
}

function commitsIn({ history }: Watched): number {
  const commits = history.filter(
    ({ kind, command, fact }) => kind === 'recv' && command !== null && fact[1] === true,
  );
  return commits.length;
}

// One of the machines has the leader of the log.
test.each([0, 1, 2])(`transactions commit without machine %i (seed ${seed})`, soak, (machine) => {
  const run = runWithout(shipped('2pc-replicated'), machine);
  expect({ stop: run.stop, violated: run.violated }).toEqual({ stop: 'done', violated: [] });
  expect(run.figures.lost).toBeGreaterThan(0);
  expect(commitsIn(run)).toBeGreaterThan((2 * commands) / 3);
});

test(`nothing commits without the machine of a single coordinator (seed ${seed})`, soak, () => {
  expect(commitsIn(runWithout(shipped('2pc-recovery'), 0))).toBeLessThan(commands / 2);
});
