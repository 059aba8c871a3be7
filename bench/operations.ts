/**
 * Changes a running service on real processes, and checks every answer. Run `npm run build` first.
 *
 *     npx tsx bench/operations.ts story       grow, lose a disk, Paxos to Raft, upgrade; writes the plot
 *     npx tsx bench/operations.ts campaign    moves under kills [--commands 5000000] [--moves 200]
 *     npx tsx bench/operations.ts grow        from 1 to 3 groups [--keys 1000000]
 *     npx tsx bench/operations.ts autoscale   a load that triples and falls back
 */

import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { at, defined } from '../src/base/assert.ts';
import { Prng } from '../src/base/prng.ts';
import { bucketCount } from '../src/language/ir/buckets.ts';
import type { Client } from '../src/service/client/client.ts';
import { type Admin, activeGroups, isSettled } from '../src/service/manage/admin.ts';
import { counters, repeat, TicketChecker } from '../test/service/manage/support/programs.ts';
import { CounterService } from './manage/service.ts';
import { Timeline } from './manage/timeline.ts';
import { startRecording } from './results/data.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    commands: { type: 'string', default: '5000000' },
    moves: { type: 'string', default: '200' },
    keys: { type: 'string', default: '1000000' },
    seed: { type: 'string', default: '0' },
  },
});
const [scenario = 'story'] = positionals;
const record = startRecording(scenario);
const note = (text: string): void => record({ Note: text });
const prng = Prng.fromSeed(Number(values.seed));
const service = new CounterService();
const checker = new TicketChecker();
const apply = (flags: string) => service.command(`apply ${flags} --folder data`);

async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await sleep(100);
}

/** At the end, this shows a loss in a key that no later call has used. */
async function takeEach(client: Client, keys: number): Promise<void> {
  let next = 0;
  const loop = async (): Promise<void> => {
    while (next < keys) await checker.take(client, next++);
  };
  await Promise.all(Array.from({ length: 2000 }, loop));
}

async function story(): Promise<void> {
  const widened = counters
    .replace('total(k: int, n: int)', 'total(k: int, n: int, note: string)')
    .replace(/total\(k, (n|_)\)/g, 'total(k, $1, "")');
  await Promise.all([
    service.plan('paxos', 'paxos'),
    service.plan('raft', 'raft'),
    service.plan('next', 'raft', widened),
  ]);
  await service.start('paxos.json');
  const { client } = await service.connect();
  await takeEach(client, 10_000);
  const timeline = new Timeline();
  const load = repeat(512, () => timeline.time(checker.take(client, prng.below(10_000))));
  const steps = {
    'grow to 2 groups': () => apply('paxos.json --groups 2'),
    'lose a disk, and repair': () =>
      service.killReplica(2, 0, true)
        ? apply('paxos.json --groups 2')
        : Promise.reject(new Error('no replica')),
    'Paxos to Raft': () => apply('raft.json --groups 2'),
    upgrade: () => apply('next.json --groups 2'),
  };
  record(await timeline.phase('', () => sleep(20_000)));
  for (const [label, step] of Object.entries(steps)) {
    record(await timeline.phase(label, step));
    record(await timeline.phase('', () => sleep(12_000)));
  }
  await load.stop();
  await takeEach(client, 10_000);
  writeFileSync('docs/images/operations.svg', timeline.svg());
}

async function grow(): Promise<void> {
  const keys = Number(values.keys);
  await service.plan('raft', 'raft');
  await service.start('raft.json');
  const { client, admin } = await service.connect();
  await takeEach(client, keys);
  const timeline = new Timeline();
  const load = repeat(512, () => timeline.time(checker.take(client, prng.below(keys))));
  record(await timeline.phase('before', () => sleep(25_000)));
  const applied = apply('raft.json --groups 3');
  record(
    await timeline.phase('starting the groups', () =>
      until(async () => (await admin.read()).move !== null),
    ),
  );
  record(await timeline.phase('moving', () => applied));
  record(await timeline.phase('after', () => sleep(15_000)));
  await load.stop();
  await takeEach(client, keys);
}

async function autoscale(): Promise<void> {
  await service.plan('raft', 'raft');
  const { plan } = JSON.parse(readFileSync(join(service.folder, 'raft.json'), 'utf8'));
  // All processes share this machine, so a group gets only a small part of its predicted throughput.
  await service.start('raft.json --autoscale 1 --machines 20');
  const { client, admin } = await service.connect();
  const base = 0.005 * plan.predicted.throughput;
  let rate = base;
  const clients = 1000;
  const load = repeat(clients, () =>
    Promise.all([checker.take(client, prng.below(10_000)), sleep((1000 * clients) / rate)]),
  );
  const groups = async () => activeGroups((await admin.read()).catalog).length;
  const hasSettled = async () => isSettled(await admin.read());
  await sleep(20_000);
  for (const factor of [3, 1]) {
    rate = factor * base;
    const [before, timeline] = [await groups(), new Timeline()];
    while (timeline.second < 240 && !((await groups()) !== before && (await hasSettled())))
      await sleep(1000);
    note(
      `at ${Math.round(rate)} commands/s: from ${before} to ${await groups()} groups in ${timeline.second} s`,
    );
  }
  await load.stop();
  for (const line of service.log.match(/^autoscaler.*/gm) ?? []) note(line);
}

async function campaign(): Promise<void> {
  await service.plan('raft', 'raft');
  await service.start('raft.json');
  const { client, admin } = await service.connect();
  const kills = { source: 0, target: 0, directory: 0, apply: 0, everything: 0 };
  const read = () => admin.read().catch(() => null);
  const load = repeat(2000, () => checker.take(client, prng.below(10_000)));
  const killer = repeat(1, async () => {
    const listing = await read();
    if (!listing?.move) return sleep(200);
    await sleep(prng.below(500));
    const victims = { ...listing.move, directory: at(listing.owners, bucketCount) };
    const victim = prng.pick(['source', 'target', 'directory'] as const);
    if (service.killReplica(victims[victim], prng.below(3))) kills[victim] += 1;
    return sleep(15_000);
  });
  const isMoving = async () => Boolean((await read())?.move);
  for (
    let round = 0;
    checker.answered < Number(values.commands) || service.moves < Number(values.moves);
    round++
  ) {
    const { owners } = await admin.read();
    const flags = `raft.json --groups 2 --replace g${owners[round % 2 === 0 ? 0 : bucketCount]}`;
    const interrupted = service.spawn(`apply ${flags} --folder data`);
    await Promise.race([once(interrupted.stdout, 'data'), once(interrupted, 'close')]);
    await sleep(prng.below(4000));
    if (interrupted.kill('SIGKILL')) kills.apply += 1;
    // An `apply` gives up if a group or the directory has no quorum just then.
    await until(() =>
      apply(flags).then(
        () => true,
        () => false,
      ),
    );
    await shuffle(admin);
    if (round % 2 === 1) {
      await until(isMoving);
      await sleep(prng.below(3000));
      await service.stop('SIGKILL');
      kills.everything += 1;
      await sleep(3000);
      await service.start('raft.json');
    }
    await until(() => read().then((listing) => listing !== null && isSettled(listing)));
    console.log(
      `${checker.answered} commands, ${service.moves} moves, kills: ${JSON.stringify(kills)}`,
    );
  }
  note(
    `kills: ${Object.entries(kills)
      .map(([victim, count]) => `${victim} ${count}`)
      .join(', ')}`,
  );
  await Promise.all([killer.stop(), load.stop()]);
  await takeEach(client, 10_000);
}

/** Gives random buckets to random groups, as the autoscaler does for hot ones. */
async function shuffle(admin: Admin): Promise<void> {
  const { catalog } = await admin.read();
  const drawn = catalog.wanted.slice(0, bucketCount).map(() => prng.pick(activeGroups(catalog)).id);
  const wanted = [...drawn, at(catalog.wanted, bucketCount)];
  await admin.edit((listing) => ({ ...listing.catalog, wanted }));
}

const scenarios: Readonly<Record<string, () => Promise<void>>> = {
  story,
  grow,
  autoscale,
  campaign,
};
try {
  await defined(scenarios[scenario], 'the scenario exists')();
} finally {
  await service.stop();
}
const problems = checker.problems();
record({
  Scenario: scenario,
  Commands: checker.answered,
  Moves: service.moves,
  Violations: problems.length,
  Flags: process.argv.slice(3).join(' '),
});
for (const problem of problems.slice(0, 5)) note(problem);
if (problems.length === 0) rmSync(service.folder, { recursive: true });
process.exit(problems.length === 0 ? 0 : 1);
