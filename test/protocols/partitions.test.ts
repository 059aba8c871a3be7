/** The shipped logs keep serving while the network is cut in one direction, or flaps. */

import { describe, expect, test } from 'vitest';
import { defaultDeployOptions, deploy } from '../../src/engine/sim/deployment.ts';
import { defaultFaultRates, type ScheduledPartition } from '../../src/engine/sim/faults.ts';
import { defaultSimulationOptions, simulate } from '../../src/engine/sim/simulate.ts';
import { storeOn } from '../support/store.ts';
import { soak } from '../support/tiers.ts';

const seed = 0;
const secondUs = 1_000_000;

/** The first leader has been elected by then. */
const atUs = 2 * secondUs;

/** Longer than any run, so that the service cannot wait for the network to heal. */
const forever = { atUs, lastsUs: 1000 * secondUs };

/** Enough for an election and a few retries of the client. */
const waitUsMax = 3 * secondUs;

describe.each(['paxos', 'raft', 'vr'])(`%s (seed ${seed})`, (name) => {
  const program = storeOn(name);
  const { domains } = deploy(program, defaultDeployOptions);
  const members = domains.map(({ role, member }) => `${role}:${member}`);
  const alone = (member: string) => ({
    members: [member],
    others: members.filter((other) => other !== member),
  });

  function expectService(partitions: readonly ScheduledPartition[]): void {
    // Slow messages let few commands span many time-outs.
    const rates = { ...defaultFaultRates, delayUs: 10_000 };
    const options = { ...defaultSimulationOptions, seed, clients: 1, commands: 400, rates };
    const { stop, violations, figures, history } = simulate(program, { ...options, partitions });
    expect({ stop, violations }).toEqual({ stop: 'done', violations: [] });
    expect(figures.simulatedUs).toBeGreaterThan(atUs + waitUsMax);
    const answers = history.filter(({ kind, command }) => kind === 'recv' && command !== null);
    const waits = answers.map(({ at }, index) => at - (answers[index - 1]?.at ?? 0));
    expect(Math.max(...waits)).toBeLessThan(waitUsMax);
    // A service that is disrupted again and again has short waits, but many of them.
    const stalledUs = waits.filter((wait) => wait > secondUs / 4).reduce((a, b) => a + b, 0);
    expect(stalledUs).toBeLessThan(figures.simulatedUs / 2);
  }

  // One of the members is the leader.
  test.each(members)('%s can send but cannot hear', soak, (member) => {
    expectService([{ ...alone(member), blocks: 'receiving', ...forever }]);
  });

  test.each(members)('%s can hear but cannot send', soak, (member) => {
    expectService([{ ...alone(member), blocks: 'sending', ...forever }]);
  });

  test.each(members)('%s keeps dropping out and returning', soak, (member) => {
    const outages = Array.from({ length: 100 }, (_, round): ScheduledPartition => {
      const start = atUs + round * 1.5 * secondUs;
      return { ...alone(member), blocks: 'both', atUs: start, lastsUs: secondUs };
    });
    expectService(outages);
  });

  const roleOf = (member: string): string => member.replace(/:.*/, '');
  const links = members
    .flatMap((sender) => alone(sender).others.map((receiver) => [sender, receiver] as const))
    .filter(([sender, receiver]) =>
      program.channels.some(({ from, to }) => from === roleOf(sender) && to === roleOf(receiver)),
    );

  test.each(links)('%s cannot send to %s', soak, (sender, receiver) => {
    expectService([{ members: [sender], others: [receiver], blocks: 'sending', ...forever }]);
  });
});
