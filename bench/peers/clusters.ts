/** Builds the systems that `peers.ts` compares with, and starts three members of each. */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { at } from '../../src/base/assert.ts';
import { freePort } from '../../test/support/ports.ts';
import { eventually, type HttpStore, type Lab, post } from '../http-service.ts';

/** The folder of each peer's Go module, its main package, and the module that it measures. */
const peers = {
  etcd: { folder: 'etcd', main: 'go.etcd.io/etcd/server/v3', module: 'go.etcd.io/etcd/server/v3' },
  hashicorp: { folder: '.', main: './hashicorp', module: 'github.com/hashicorp/raft' },
  dragonboat: { folder: '.', main: './dragonboat', module: 'github.com/lni/dragonboat/v3' },
};
type Peer = keyof typeof peers;

function go(peer: Peer, ...args: readonly string[]): string {
  const cwd = fileURLToPath(new URL(peers[peer].folder, import.meta.url));
  return execFileSync('go', args, { cwd, encoding: 'utf8' }).trim();
}

export function versionOf(peer: Peer): string {
  return go(peer, 'list', '-m', '-f', '{{.Version}}', peers[peer].module);
}

function build(lab: Lab, peer: Peer): string {
  const binary = join(lab.folder, `${peer}.bin`);
  go(peer, 'build', '-o', binary, peers[peer].main);
  return binary;
}

/** `port` is for clients, and `address` for the other members. */
interface Member {
  readonly name: string;
  readonly port: number;
  readonly address: string;
}

async function membersOf(peer: Peer): Promise<readonly Member[]> {
  const ports = await Promise.all(Array.from({ length: 6 }, freePort));
  return [0, 1, 2].map((index) => ({
    name: `${peer}-${index}`,
    port: at(ports, index),
    address: `127.0.0.1:${ports[3 + index]}`,
  }));
}

/** Sends the clients straight to the leader, which is a peer's best case. */
async function atLeader(
  members: readonly Member[],
  path: string,
  leads: (answer: string) => boolean,
): Promise<Omit<HttpStore, 'put' | 'get' | 'pids'>> {
  const port = await eventually(`${at(members, 0).name} has a leader`, async () => {
    for (const { port } of members) {
      if (leads(await post({ port, headers: {} }, { path, body: '{}' }, false))) return port;
    }
    throw new Error('no member leads');
  });
  return { port, headers: {} };
}

export async function startEtcd(lab: Lab): Promise<HttpStore> {
  const [binary, members] = [build(lab, 'etcd'), await membersOf('etcd')];
  const pids = members.map(({ name, port, address }) => {
    const url = `http://127.0.0.1:${port}`;
    return lab.start(name, binary, [
      `--name=${name}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=https://${address}`,
      `--initial-advertise-peer-urls=https://${address}`,
      `--initial-cluster=${members.map((each) => `${each.name}=https://${each.address}`)}`,
      '--peer-auto-tls',
      // By default it logs every request that takes more than 100 ms.
      '--log-level=error',
    ]);
  });
  const leads = (answer: string): boolean => {
    const { header, leader } = JSON.parse(answer);
    return header.member_id === leader;
  };
  const keyOf = (key: number): string => btoa(String(key));
  return {
    ...(await atLeader(members, '/v3/maintenance/status', leads)),
    pids,
    put: (k, v) => ({
      path: '/v3/kv/put',
      body: JSON.stringify({ key: keyOf(k), value: btoa(v) }),
    }),
    get: (k) => ({ path: '/v3/kv/range', body: JSON.stringify({ key: keyOf(k) }) }),
  };
}

export async function startMinimal(lab: Lab, peer: Exclude<Peer, 'etcd'>): Promise<HttpStore> {
  const [binary, members] = [build(lab, peer), await membersOf(peer)];
  const pids = members.map(({ name, port }, index) =>
    lab.start(name, binary, [
      `-member=${index}`,
      `-peers=${members.map(({ address }) => address)}`,
      `-folder=${name}`,
      `-http=127.0.0.1:${port}`,
    ]),
  );
  return {
    ...(await atLeader(members, '/leads', (answer) => JSON.parse(answer) === true)),
    pids,
    put: (k, v) => ({ path: '/put', body: JSON.stringify({ k, v }) }),
    get: (k) => ({ path: '/get', body: JSON.stringify({ k }) }),
  };
}
