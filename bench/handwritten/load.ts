/** Closed-loop clients of the replicated store. They issue 50% puts and 50% gets on 100 keys. */
import { Prng } from '../../src/base/prng.ts';
import { ClientConnection } from '../../src/service/client/connection.ts';
import { defaultRuntimeLimits } from '../../src/service/runtime/limits.ts';
import type { Supervisor } from '../../src/service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../src/service/wire/sockets.ts';

const keys = 100;
/** The time after which a client retries an unanswered command. */
const retryMs = 500;

interface PendingCommand {
  readonly id: number;
  readonly isPut: boolean;
  readonly key: number;
  readonly value: string;
  sentAt: number;
}

export class StoreLoad {
  readonly #supervisor: Supervisor;
  readonly #connection: ClientConnection;
  readonly #prng = Prng.fromSeed(1);
  readonly #clients: number;
  /** The outstanding command of each client. */
  readonly #open = new Map<number, PendingCommand>();
  /** The proposer that receives the commands. */
  #leader = 0;
  #issued = 0;
  /** The total number of commands after which the clients pause. */
  #last = 0;

  private constructor(supervisor: Supervisor, clients: number) {
    const { topology, plan } = supervisor;
    this.#supervisor = supervisor;
    this.#clients = clients;
    this.#connection = new ClientConnection({
      topology,
      plan,
      addresses: () => supervisor.addresses,
      role: 'client',
      first: 0,
      count: clients,
      token: 'load',
      onAnswer: (client, _, fact) => this.#onAnswer(client, fact[0]),
      limits: defaultRuntimeLimits,
      dial: supervisor.dial,
      clock: systemClock,
      prng: Prng.fromSeed(2),
      defer: setImmediate,
    });
  }

  static async start(supervisor: Supervisor, clients: number): Promise<StoreLoad> {
    const load = new StoreLoad(supervisor, clients);
    await load.#connection.ready();
    return load;
  }

  /** Issues this many commands and waits for their answers. */
  async run(commands: number): Promise<void> {
    this.#last += commands;
    for (let client = 0; client < this.#clients; client++) this.#issue(client);
    while (this.#open.size > 0) {
      await new Promise<void>((resolve) => void systemClock.after(50, resolve));
      this.#findLeader();
      this.#retry();
    }
  }

  close(): void {
    this.#connection.close();
  }

  #issue(client: number): void {
    if (this.#issued === this.#last) {
      this.#open.delete(client);
      return;
    }
    this.#issued += 1;
    const id = this.#issued;
    const key = this.#prng.below(keys);
    const value = String(id).padStart(16, '0');
    const isPut = this.#prng.below(2) === 0;
    this.#open.set(client, { id, isPut, key, value, sentAt: systemClock.now() });
    this.#send(client);
  }

  #send(client: number): void {
    const open = this.#open.get(client);
    if (open === undefined) return;
    const { id, isPut, key, value } = open;
    if (isPut) this.#connection.send('put', this.#leader, [client, id, key, value]);
    else this.#connection.send('get', this.#leader, [client, id, key]);
  }

  #onAnswer(client: number, id: unknown): void {
    const open = this.#open.get(client);
    if (open === undefined || open.id !== id) return;
    this.#issue(client);
  }

  /**
   * Takes the proposer that has sent the most messages as the leader. Any other would relay each
   * command, which adds time and changes the batches.
   */
  #findLeader(): void {
    const proposers = this.#supervisor.nodes.filter(({ identity }) => identity.role === 'proposer');
    const sent = proposers.map(({ status }) => status?.counters.sent ?? 0);
    this.#leader = sent.indexOf(Math.max(...sent));
  }

  /** Retries overdue commands. Those sent before the first election get no answer. */
  #retry(): void {
    const now = systemClock.now();
    for (const [client, open] of this.#open) {
      if (now - open.sentAt <= retryMs) continue;
      open.sentAt = now;
      this.#send(client);
    }
  }
}
