/**
 * Clients of two-phase commit that record every reply, to be compared with the participants' disks
 * at the end. Each transaction must be applied by all participants or by none, in agreement with
 * its reply.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Prng } from '../../../../src/base/prng.ts';
import { compileRole, defaultCompileOptions } from '../../../../src/engine/exec/compile.ts';
import { topologyOf } from '../../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import { ClientConnection } from '../../../../src/service/client/connection.ts';
import { defaultRuntimeLimits } from '../../../../src/service/runtime/limits.ts';
import { folderDisk } from '../../../../src/service/runtime/log/disk.ts';
import { recover } from '../../../../src/service/runtime/log/recovery.ts';
import type { Supervisor } from '../../../../src/service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { factCodec } from '../../../../src/service/wire/fact-codec.ts';

interface Client {
  id: number;
  sentAt: number;
  issued: number;
  amount: number;
  isOpen: boolean;
  /** The reply to each request id: true for commit. */
  readonly replies: Map<number, boolean>;
}

const retryMs = 300;

export class CommitAudit {
  readonly divergent: string[] = [];
  acknowledged = 0;
  readonly #clients: readonly Client[];
  readonly #connection: ClientConnection;
  readonly #prng: Prng;
  #isIssuing = true;
  #cancel: (() => void) | null = null;

  constructor(supervisor: Supervisor, count: number, seed: number) {
    this.#prng = Prng.fromSeed(seed);
    this.#clients = Array.from({ length: count }, () => {
      return { id: 0, sentAt: 0, issued: 0, amount: 0, isOpen: false, replies: new Map() };
    });
    this.#connection = new ClientConnection({
      topology: supervisor.topology,
      plan: supervisor.plan,
      addresses: () => supervisor.addresses,
      role: 'client',
      first: 0,
      count,
      token: `audit ${seed}`,
      onAnswer: (client, _, fact) => this.#answered(client, Number(fact[0]), fact[1] === true),
      limits: defaultRuntimeLimits,
      dial: supervisor.dial,
      clock: systemClock,
      prng: this.#prng.split(),
      defer: setImmediate,
    });
  }

  async start(): Promise<void> {
    await this.#connection.ready();
    for (const client of this.#clients.keys()) this.#next(client);
    this.#retry();
  }

  finish(): void {
    this.#isIssuing = false;
  }

  get isDone(): boolean {
    return this.#clients.every(({ isOpen }) => !isOpen);
  }

  answeredSince(time: number): boolean {
    return this.#clients.every(({ isOpen, issued }) => !isOpen || issued >= time);
  }

  close(): void {
    this.#cancel?.();
    this.#connection.close();
  }

  /** The numbers of replies that reported a commit and an abort. */
  get answers(): { readonly commits: number; readonly aborts: number } {
    const all = this.#clients.flatMap(({ replies }) => [...replies.values()]);
    const commits = all.filter((ok) => ok).length;
    return { commits, aborts: all.length - commits };
  }

  /**
   * Returns the contradictions between the replies and the facts (client, id, text, committed) of
   * each participant.
   */
  contradictions(participants: readonly (readonly Fact[])[]): readonly string[] {
    const problems: string[] = [...this.divergent];
    const outcomes = new Map<string, boolean>();
    for (const [member, applied] of participants.entries()) {
      for (const [client, id, text, done] of applied) {
        const name = `participant ${member}, client ${client}, request ${id}`;
        const other = outcomes.get(`${client} ${id}`);
        const reply = this.#clients[Number(client)]?.replies.get(Number(id));
        if (other !== undefined && other !== done) problems.push(`${name}: ${done}, not ${other}`);
        if (reply !== undefined && reply !== done)
          problems.push(`${name}: ${done}, but the reply was ${reply}`);
        if (text !== textOf(Number(client), Number(id)))
          problems.push(`${name}: wrong text ${text}`);
        outcomes.set(`${client} ${id}`, done === true);
      }
      // A participant keeps the last transaction of each client.
      for (const [number, { id, replies }] of this.#clients.entries()) {
        const isThere = applied.some((fact) => fact[0] === number && fact[1] === id && fact[3]);
        if (replies.get(id) === true && !isThere)
          problems.push(`participant ${member} lost client ${number}, request ${id}`);
      }
    }
    return problems;
  }

  #next(number: number): void {
    const client = this.#clients[number];
    if (client === undefined) return;
    client.isOpen = this.#isIssuing;
    if (!this.#isIssuing) return;
    client.id += 1;
    client.amount = this.#prng.below(1000);
    client.issued = systemClock.now();
    this.#send(number, client);
  }

  #send(number: number, client: Client): void {
    client.sentAt = systemClock.now();
    const { id, amount } = client;
    this.#connection.send('req', 0, [number, id, textOf(number, id), amount]);
  }

  #retry(): void {
    const now = systemClock.now();
    for (const [number, client] of this.#clients.entries()) {
      if (client.isOpen && now - client.sentAt > retryMs) this.#send(number, client);
    }
    this.#cancel = systemClock.after(20, () => this.#retry());
  }

  #answered(number: number, id: number, ok: boolean): void {
    const client = this.#clients[number];
    if (client === undefined) return;
    const before = client.replies.get(id);
    if (before !== undefined && before !== ok) {
      this.divergent.push(`client ${number}, request ${id}: ${before} and ${ok}`);
    }
    client.replies.set(id, ok);
    if (!client.isOpen || id !== client.id) return;
    this.acknowledged += 1;
    this.#next(number);
  }
}

function textOf(client: number, id: number): string {
  return `${client}.${id}`;
}

/**
 * Reads a durable relation from the disk of each member of a role. All processes must have stopped.
 */
export function readDurableRelation(
  supervisor: Supervisor,
  folder: string,
  roleName: string,
  relationName: string,
): readonly (readonly Fact[])[] {
  const { topology, plan } = supervisor;
  const { program } = topology;
  const role = program.roles.find(({ name }) => name === roleName);
  if (role === undefined) throw new Error(`no role ${roleName}`);
  const { members } = topologyOf(program, { clients: 1, functions: {} });
  const code = compileRole(program, role, { ...defaultCompileOptions, members });
  const names = code.durable.map(({ slot }) => code.names[slot]);
  const scope = { program, members: topology.members };
  const codecs = names.map((name) =>
    factCodec(role.relations.find((each) => each.name === name)?.columns ?? [], scope),
  );
  return topology.nodes
    .filter((identity) => identity.role === roleName)
    .map((identity) => {
      const member = join(folder, 'data', `${roleName}-${identity.member}`);
      const [part = ''] = readdirSync(member);
      const disk = folderDisk(join(member, part));
      const read = recover(disk, { plan, node: identity.name }, codecs, 0);
      if (read.kind === 'err') throw new Error(read.error);
      return read.value.image?.[names.indexOf(relationName)] ?? [];
    });
}
