/**
 * Writes a plan of Paxos that is placed by hand on 20 machines, as many as the default plan uses. The
 * default gives each node a machine, also an idle one. Here the light nodes share, so a third group fits.
 *
 *     npx tsx bench/hand-placement.ts && npx tsx bench/record-runs.ts 3 dist/paxos-by-hand.json
 */

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

const file = 'dist/paxos-by-hand.json';
const groups = [0, 1, 2];
const sharedMachines = 5;

function nodesOf(role: string, members: readonly number[]): readonly string[] {
  return groups.flatMap((group) => members.map((member) => `${role}.${group}:${member}`));
}

// The first proposer and the first batcher of a group do the work, and the second ones stand by.
const busy = [
  nodesOf('store', [0, 1, 2]),
  nodesOf('proposer', [0]),
  nodesOf('batcher', [0]),
].flat();
const light = [
  nodesOf('acceptor', [0, 1, 2]),
  nodesOf('proposer', [1]),
  nodesOf('batcher', [1]),
].flat();
const shared = Array.from({ length: sharedMachines }, (_, machine) =>
  light.filter((_, index) => index % sharedMachines === machine),
);
const machines = [...busy.map((node) => [node]), ...shared];

const args = ['dist/src/tools/cli/main.js', 'paxos.ir', '--machines=20', `--out=${file}`];
execFileSync(process.execPath, args, { stdio: 'ignore' });
const document = JSON.parse(readFileSync(file, 'utf8'));
document.plan.machines = machines.length;
document.plan.processes = machines.length;
document.plan.placement = machines.map((nodes, machine) => ({ machine, zone: 0, nodes }));
writeFileSync(file, JSON.stringify(document));
