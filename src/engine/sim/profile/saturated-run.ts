/**
 * Counts the batches, ticks and log records of a saturated deployment (ADR 47).
 *
 * Every process runs the code and the evaluator of `optimize run`. Many clients send at once, and a
 * process takes all inputs that wait for it. Timers fire only while nothing else can happen.
 */

import { at } from '../../../base/assert.ts';
import { groupBy, sum } from '../../../base/collections.ts';
import { sortedBy } from '../../../base/order.ts';
import type { Prng } from '../../../base/prng.ts';
import type { TimeSliced } from '../../../base/time-slice.ts';
import {
  type LoadProfile,
  mapTickCounts,
  type TickCounts,
} from '../../../language/plan/load-profile.ts';
import { CompiledEvaluator } from '../../exec/evaluator.ts';
import { defaultBatchMax, ownPerInput } from '../../exec/node-code.ts';
import type { NodeInput, NodeState, Outgoing } from '../../exec/node-state.ts';
import { sizeOfFact } from '../../exec/value.ts';
import type { Deployment, Process } from '../deployment.ts';
import { EventQueue } from '../event-queue.ts';
import { type Command, drawCommand } from '../workload.ts';

/** A deployment that has started, and has elected its leaders. */
export interface Started {
  /** The state of each process. */
  readonly states: readonly NodeState[];
  /** The member that clients send to, and the first request id that they have not used. */
  readonly member: number;
  readonly firstId: number;
  readonly prng: Prng;
}

/** The most timers that may fire, and rounds that may pass, while clients wait. */
const waitsMax = 500;

/**
 * Returns the counts of each role's busiest process. Each client sends three commands. The first warms
 * up, and the messages of the third overtake each other. The counts are empty if the run faults or
 * answers none.
 */
export function* countTicks(deployment: Deployment, started: Started): TimeSliced<SaturatedCounts> {
  const run = new SaturatedRun(deployment, started);
  yield* run.serveAllClients();
  const saturated = yield* countRound(run);
  const largeRelations = run.nodes.flatMap(({ evaluator, process }) =>
    evaluator.relationsWith(largeFactsMin).map((name) => `${process.role}.${name}`),
  );
  run.reorders = true;
  return { saturated, reordered: yield* countRound(run), largeRelations };
}

export type SaturatedCounts = Required<
  Pick<LoadProfile, 'saturated' | 'reordered' | 'largeRelations'>
>;

/** A table that reaches this size in two rounds has a fact for each client, or for each of many keys. */
const largeFactsMin = 256;

function* countRound(run: SaturatedRun): TimeSliced<Readonly<Record<string, TickCounts>>> {
  const before = run.nodes.map(({ evaluator }) => evaluator.counts);
  for (const node of run.nodes) node.round = newRound();
  const commands = yield* run.serveAllClients();
  if (commands === 0) return {};
  const counts = run.nodes.map(({ process, evaluator, round }, index) => {
    const { senders, receivers, records, recordBytes } = round;
    const totals: TickCounts = {
      blocks: evaluator.counts.blocks - at(before, index).blocks,
      fullTicks: evaluator.counts.fullTicks - at(before, index).fullTicks,
      records,
      recordBytes,
      // A saturated process takes all that waits for it at once, from whichever phase of the protocol.
      batches: Number(senders.size > 0),
      flushes: Number(records > 0),
      sockets: receivers.size,
    };
    return { role: process.role, ticks: mapTickCounts((name) => totals[name] / commands) };
  });
  const busiest = [...groupBy(counts, ({ role }) => role).values()].map((members) =>
    at(
      sortedBy(members, ({ ticks }) => -ticks.blocks),
      0,
    ),
  );
  return Object.fromEntries(busiest.map(({ role, ticks }) => [role, ticks]));
}

interface RunningNode {
  readonly process: Process;
  readonly evaluator: CompiledEvaluator;
  readonly inbox: NodeInput[];
  round: Round;
}

/** What a process has done since the clients last sent their commands. */
interface Round {
  /** The other processes that it has heard from, and sent to. */
  readonly senders: Set<number>;
  readonly receivers: Set<number>;
  records: number;
  recordBytes: number;
}

function newRound(): Round {
  return { senders: new Set(), receivers: new Set(), records: 0, recordBytes: 0 };
}

/** All clients count as one process, because they share few connections. */
const clientProcess = -1;

/** Returns the inputs as they arrive if two partitions have each sent every second one. */
function fromTwoPartitions(inputs: readonly NodeInput[]): readonly NodeInput[] {
  return [1, 0].flatMap((parity) => inputs.filter((_, index) => index % 2 === parity));
}

class SaturatedRun {
  readonly nodes: readonly RunningNode[];
  reorders = false;
  readonly #deployment: Deployment;
  readonly #started: Started;
  readonly #timers = new EventQueue();
  readonly #pending = new Map<number, Command>();
  #issued = 0;
  #hasFaulted = false;

  constructor(deployment: Deployment, started: Started) {
    this.#deployment = deployment;
    this.#started = started;
    this.nodes = deployment.processes.map((process) => {
      const { code, member, index } = process;
      const evaluator = new CompiledEvaluator(code, member, null);
      evaluator.resume(at(started.states, index));
      for (const [timer, { periodMs }] of code.timers) {
        this.#timers.after(1000 * periodMs, { kind: 'timer', process: index, epoch: 0, timer });
      }
      return { process, evaluator, inbox: [], round: newRound() };
    });
  }

  /** Lets each idle client send a command, and returns the number of answers. */
  *serveAllClients(): TimeSliced<number> {
    for (let client = 0; client < this.#deployment.clients; client++) {
      if (!this.#pending.has(client)) this.#issue(client);
    }
    const open = this.#pending.size;
    for (let waits = 0; waits < waitsMax && !this.#hasFaulted; waits++) {
      const busy = this.nodes.filter(({ inbox }) => inbox.length > 0);
      for (const node of busy) this.#evaluate(node);
      const isInterrupted = yield;
      if (isInterrupted) return 0;
      if (busy.length === 0 && (this.#pending.size === 0 || !this.#fireTimer())) break;
    }
    return this.#hasFaulted ? 0 : open - this.#pending.size;
  }

  #issue(client: number): void {
    const { program, members } = this.#deployment;
    const { member, firstId, prng } = this.#started;
    const command = drawCommand(program, { client, id: firstId + this.#issued++, prng, members });
    if (command === null) return;
    this.#pending.set(client, command);
    const destination = command.member ?? member % command.members;
    this.#post({ channel: command.channel, destination, fact: command.fact }, null);
  }

  #evaluate(node: RunningNode): void {
    const { evaluator, inbox, round, process } = node;
    const waiting = inbox.splice(0);
    const isFromPeer = [...round.senders].some((sender) => sender !== clientProcess);
    const batch = this.reorders && isFromPeer ? fromTwoPartitions(waiting) : waiting;
    const { ticks, fault, own } = evaluator.evaluate(batch, ownPerInput * defaultBatchMax);
    this.#hasFaulted ||= fault !== null;
    inbox.push(...(own?.left ?? []));
    const changes = ticks.flatMap((tick) => tick.changes ?? []);
    const records = changes.flatMap(({ added, removed }) => [...added, ...removed]);
    round.records += records.length;
    round.recordBytes += sum(records.map(sizeOfFact));
    for (const message of ticks.flatMap(({ outbox }) => outbox)) {
      const receiver = this.#post(message, process);
      if (receiver !== process.index) round.receivers.add(receiver);
    }
    for (const { site, fact } of evaluator.newlyArmed()) {
      const expiry = { kind: 'expiry', process: process.index, epoch: 0, site, fact } as const;
      this.#timers.after(1000 * at(process.code.sites, site).delayMs, expiry);
    }
  }

  /** Delivers a message of a process, or of a client if `from` is null. Returns its receiver. */
  #post({ channel, destination, fact }: Omit<Outgoing, 'clause'>, from: Process | null): number {
    const receiver = this.#deployment.router(channel)(destination, fact, from?.group ?? 0);
    if (typeof receiver !== 'number') this.#hasFaulted = true;
    else if (receiver >= 0) {
      const { inbox, round } = at(this.nodes, receiver);
      inbox.push({ kind: 'message', channel, fact });
      if (receiver !== from?.index) round.senders.add(from?.index ?? clientProcess);
      return receiver;
    } else if (this.#pending.get(destination)?.isAnswer(channel, fact)) {
      this.#pending.delete(destination);
    }
    return clientProcess;
  }

  /** Fires the next timer. Returns false if there is none. */
  #fireTimer(): boolean {
    const event = this.#timers.next();
    if (event?.kind !== 'timer' && event?.kind !== 'expiry') return false;
    const { inbox, process } = at(this.nodes, event.process);
    inbox.push(event);
    if (event.kind === 'expiry') return true;
    this.#timers.after(1000 * (process.code.timers.get(event.timer)?.periodMs ?? 0), event);
    return true;
  }
}
