/**
 * Logical clients that send a program's workload in a closed loop. Each client has at most one
 * outstanding command and retries it with the same request id. The first reply completes the
 * command, and later replies are compared with it. A `session_error` ends a command too.
 */
import type { Prng } from '../../base/prng.ts';
import { equalValues, type Fact } from '../../engine/exec/value.ts';
import {
  type Choice,
  type Command,
  commandOf,
  drawChoice,
  rejectionOf,
  sessionOfRequest,
} from '../../engine/sim/workload.ts';
import { readChannelsOf } from '../../engine/verify/history/role-model.ts';
import type { Program } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';
import { sessionRetryMs } from '../../language/ir/sessions.ts';
import { RequestIds } from '../client/request-ids.ts';
import { wallClockMs } from '../wire/sockets.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import type { Load, LoadReading, RetryPolicy } from './load-protocol.ts';
import type { CallRecorder, OutcomeType, Recorder } from './recorder.ts';

export interface LoadGeneratorOptions {
  readonly program: Program;
  /** Returns the number of members of a role. */
  readonly members: (role: string) => number;
  /** Maps the index of a process to the member that it belongs to. */
  readonly memberOf: (node: number) => number;
  readonly clients: number;
  readonly retryPolicy: RetryPolicy;
  readonly prng: Prng;
  readonly now: () => number;
  /** Returns false if it drops the request, which is then retried or times out. */
  readonly send: (channel: string, member: number, fact: Fact) => boolean;
  readonly recorder: Recorder | CallRecorder | null;
  /**
   * Set for a deployment with a past: the first client's id, and the source of request ids. New
   * commands then go to the member that last answered a retry, because another may be down.
   */
  readonly deployed?:
    | { readonly firstClient: number; readonly nextId: () => number | null }
    | undefined;
  /**
   * If set, `once` requests take their ids from sessions, which are opened with these nonces.
   * Otherwise ids count from 0, which only a new deployment accepts.
   */
  readonly drawNonce?: (() => number) | undefined;
}

interface Request {
  readonly command: Command;
  /** The time of the first attempt, in milliseconds. */
  readonly issuedAt: number;
  sentAt: number;
  member: number;
  attempts: number;
  answer: Fact | null;
  /** The members that replied, with one entry per reply. */
  readonly repliedBy: number[];
}

interface Client {
  /** The position among the clients of this generator. */
  readonly number: number;
  open: Request | null;
  /** Closed requests that may still get replies, newest first. */
  readonly recent: Request[];
}

/** The number of closed requests that each client remembers. */
const recentMax = 4;

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

export class LoadGenerator {
  readonly #options: LoadGeneratorOptions;
  readonly #clients: readonly Client[];
  readonly #reads: ReadonlySet<string>;
  /** By request channel, and by the channel of `session_opened`. */
  readonly #requestIds = new Map<string, RequestIds>();
  /** The clients whose next command waits for a block of request ids, and since when. */
  readonly #waiting = new Map<Client, { readonly choice: Choice; readonly since: number }>();
  readonly #latency = new LatencyHistogram();
  readonly #totals: Mutable<LoadReading['totals']> = {
    issued: 0,
    answered: 0,
    retried: 0,
    timedOut: 0,
    expired: 0,
    fault: 0,
    duplicated: 0,
    contradictory: 0,
    stray: 0,
  };
  #retryPolicy: RetryPolicy;
  #target = 0;
  #load: Load | null = null;
  /** The number of commands that a closed loop may still issue. */
  #remaining = 0;
  #open = 0;
  /** No request is overdue before this time. */
  #dueAt = 0;

  constructor(options: LoadGeneratorOptions) {
    this.#options = options;
    this.#retryPolicy = options.retryPolicy;
    this.#reads = readChannelsOf(options.program);
    this.#clients = Array.from({ length: options.clients }, (_, number) => {
      return { number, open: null, recent: [] };
    });
    for (const { send } of options.program.workload?.commands ?? [])
      this.#addSession(send.relation);
  }

  /** True if no command is outstanding and the load will issue no more. */
  get isDrained(): boolean {
    return this.#open === 0 && this.#waiting.size === 0 && this.#remaining <= 0;
  }

  get totals(): LoadReading['totals'] {
    return this.#totals;
  }

  setTarget(member: number): void {
    this.#target = member;
  }

  setRetryPolicy(retryPolicy: RetryPolicy): void {
    this.#retryPolicy = retryPolicy;
    this.#dueAt = 0;
  }

  /** Replaces the current load. Outstanding commands continue. */
  start(load: Load): void {
    const { program } = this.#options;
    this.pause();
    this.#load = load;
    if (load.kind === 'audit') {
      this.#audit();
      return;
    }
    const clients = this.#clients.slice(0, load.clients);
    this.#remaining = program.workload === null ? 0 : (load.commands ?? Number.POSITIVE_INFINITY);
    for (const client of clients) if (client.open === null) this.#next(client);
  }

  /** Stops issuing commands. Outstanding commands continue. */
  pause(): void {
    this.#load = null;
    this.#remaining = 0;
    this.#waiting.clear();
  }

  /** Handles a reply that process `node` sent to client `number`. */
  receive(number: number, channel: string, fact: Fact, node: number): void {
    const client = this.#clients[number - (this.#options.deployed?.firstClient ?? 0)];
    const member = this.#options.memberOf(node);
    const open = client?.open ?? null;
    if (client === undefined) this.#totals.stray += 1;
    else if (open?.command.isAnswer(channel, fact) === true) {
      open.repliedBy.push(member);
      if (open.attempts > 1 && this.#options.deployed !== undefined) this.#target = open.member;
      this.#close(client, open, this.#outcomeOf(open, channel, fact));
    } else if (this.#requestIds.has(channel)) {
      this.#requestIds.get(channel)?.receive(fact, this.#options.now());
      this.#resume();
    } else {
      const earlier = client.recent.find(({ command }) => command.isAnswer(channel, fact));
      if (earlier === undefined) this.#totals.stray += 1;
      else this.#checkLateReply(earlier, member, channel, fact);
    }
  }

  /** Retries or abandons overdue requests. Call it every few milliseconds. */
  poll(): void {
    this.#resume();
    const { retryMs, timeoutMs } = this.#retryPolicy;
    const now = this.#options.now();
    if (now < this.#dueAt) return;
    this.#dueAt = Number.POSITIVE_INFINITY;
    for (const client of this.#clients) {
      const { open } = client;
      if (open === null) continue;
      this.#updateDueAt(open);
      if (now - open.issuedAt > timeoutMs) {
        this.#totals.timedOut += 1;
        this.#close(client, open, 'info');
      } else if (retryMs !== null && now - open.sentAt >= retryMs) {
        open.member = (open.member + 1) % open.command.members;
        open.attempts += 1;
        this.#totals.retried += 1;
        this.#send(open);
      }
    }
  }

  /**
   * Takes a reading and resets the latency histogram. The caller adds the timestamp and CPU time.
   */
  read(): Omit<LoadReading, 'atMs' | 'cpuUs' | 'disconnected'> {
    return {
      latency: this.#latency.take(),
      totals: { ...this.#totals },
      open: this.#open,
    };
  }

  #updateDueAt({ issuedAt }: Request): void {
    const { retryMs, timeoutMs } = this.#retryPolicy;
    this.#dueAt = Math.min(this.#dueAt, issuedAt + Math.min(retryMs ?? timeoutMs, timeoutMs));
  }

  /** Issues the command that follows one of `previous`. */
  #next(previous: Client): void {
    if (this.#load?.kind !== 'closed' || this.#remaining <= 0) return;
    const { clients, population = clients } = this.#load;
    if (previous.number >= population) return;
    // The clients whose numbers are equal modulo `clients` share one loop.
    const following = previous.number + clients;
    const client = this.#clients[following < population ? following : following % clients];
    if (client?.open !== null) return;
    this.#remaining -= 1;
    const choice = drawChoice(this.#options.program, this.#options.prng);
    if (choice !== null) this.#begin(client, choice);
  }

  /** Reads all keys concurrently, with one free client per key. Workloads have few keys. */
  #audit(): void {
    const { workload } = this.#options.program;
    const kind = workload?.commands.find(({ send }) => this.#reads.has(send.relation));
    if (kind === undefined) return;
    const free = this.#clients.filter(({ open }) => open === null);
    for (const [key, client] of free.slice(0, workload?.keys).entries()) {
      this.#begin(client, { kind, key });
    }
  }

  #addSession(request: string): void {
    const { program, members, send, deployed, drawNonce } = this.#options;
    const session = sessionOfRequest(program, request);
    if (session === null || drawNonce === undefined) return;
    const { open, opened } = session;
    const ids =
      this.#requestIds.get(opened.name) ??
      new RequestIds({
        members: members(open.to),
        retryMs: this.#retryPolicy.retryMs ?? sessionRetryMs,
        firstMember: () => this.#target,
        drawNonce,
        send: (member, nonce) => send(open.name, member, [deployed?.firstClient ?? 0, nonce]),
      });
    this.#requestIds.set(opened.name, ids).set(request, ids);
  }

  /** Issues the command, or makes it wait for a request id. `since` is when it began to wait. */
  #begin(client: Client, choice: Choice, since?: number): void {
    const { program, prng, members, deployed } = this.#options;
    const now = this.#options.now();
    const ids = this.#requestIds.get(choice.kind.send.relation);
    let id: number | null = this.#totals.issued;
    if (ids !== undefined) id = ids.take(now);
    else if (deployed !== undefined) id = deployed.nextId();
    if (id === null) {
      this.#waiting.set(client, { choice, since: since ?? now });
      return;
    }
    const sender = client.number + (deployed?.firstClient ?? 0);
    const draw = { client: sender, id, prng, members, nowMs: wallClockMs };
    this.#issue(client, commandOf(program, choice, draw), now);
  }

  /** Issues or abandons the commands that wait for a request id. */
  #resume(): void {
    for (const [client, { choice, since }] of [...this.#waiting]) {
      this.#waiting.delete(client);
      if (this.#options.now() - since > this.#retryPolicy.timeoutMs) {
        this.#totals.timedOut += 1;
        this.#next(client);
      } else this.#begin(client, choice, since);
    }
  }

  /** Takes note of the first reply to a request. An expired request may have taken effect. */
  #outcomeOf(request: Request, channel: string, fact: Fact): OutcomeType {
    const { command } = request;
    const rejection = rejectionOf(this.#options.program, command, channel, fact);
    if (rejection !== 'expired') request.answer = fact;
    if (rejection === null) return 'ok';
    this.#totals[rejection] += 1;
    if (rejection === 'fault') return 'fail';
    this.#requestIds.get(command.channel)?.expire(command.id);
    return 'info';
  }

  #issue(client: Client, command: Command, issuedAt: number): void {
    const member = command.member ?? this.#target % Math.max(1, command.members);
    const open = { command, issuedAt, sentAt: 0, member, attempts: 1, answer: null, repliedBy: [] };
    client.open = open;
    this.#updateDueAt(open);
    this.#open += 1;
    this.#totals.issued += 1;
    this.#options.recorder?.invoked(command, issuedAt);
    this.#send(open);
  }

  #send(open: Request): void {
    const { send, now } = this.#options;
    open.sentAt = now();
    send(open.command.channel, open.member, open.command.fact);
  }

  #close(client: Client, request: Request, type: OutcomeType): void {
    const now = this.#options.now();
    client.open = null;
    this.#open -= 1;
    client.recent.unshift(request);
    if (client.recent.length > recentMax) client.recent.pop();
    this.#options.recorder?.closed(
      request.command,
      type,
      type === 'ok' ? request.answer : null,
      now,
    );
    if (type === 'ok') {
      this.#totals.answered += 1;
      this.#latency.record(now - request.issuedAt);
    }
    this.#next(client);
  }

  /**
   * Checks a reply to a closed request. All replies must be equal, except that a retried read may
   * execute again and see a newer write. On a `bag` channel, where clients count the copies, each
   * member may reply only once per attempt.
   */
  #checkLateReply(request: Request, member: number, channel: string, fact: Fact): void {
    const { repliedBy, attempts, answer, command } = request;
    // A late copy of a request expires once its client has sent the next one.
    if (rejectionOf(this.#options.program, command, channel, fact) === 'expired') return;
    repliedBy.push(member);
    const isRepeated = repliedBy.filter((each) => each === member).length > attempts;
    if (isRepeated && channelNamed(this.#options.program, channel)?.flags.bag === true) {
      this.#totals.duplicated += 1;
    }
    if (answer === null) request.answer = fact;
    else if (!equalValues(answer, fact)) {
      const isRetriedRead = attempts > 1 && this.#reads.has(command.channel);
      const mayRepeat = sessionOfRequest(this.#options.program, command.channel) === null;
      if (!(isRetriedRead && mayRepeat)) this.#totals.contradictory += 1;
    }
  }
}
