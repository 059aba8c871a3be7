/**
 * Counts the batches, ticks and log records of a saturated deployment (ADR 47).
 *
 * Every process runs the code and the evaluator of `optimize run`. Many clients send at once, and a
 * process takes all inputs that wait for it. Timers fire only while nothing else can happen, so
 * checkpoints and the truncation of logs follow at the end.
 */

import { at } from '../../../base/assert.ts';
import { groupBy, sum } from '../../../base/collections.ts';
import { sortedBy } from '../../../base/order.ts';
import { Prng } from '../../../base/prng.ts';
import type { TimeSliced } from '../../../base/time-slice.ts';
import {
  type DeferredWrites,
  mapTickCounts,
  type Saturation,
  type TickCounts,
} from '../../../language/plan/load-profile.ts';
import { CompiledEvaluator } from '../../exec/evaluator.ts';
import { defaultBatchMax, ownPerInput } from '../../exec/node-code.ts';
import type { DiskChange, NodeInput, NodeState, Outgoing } from '../../exec/node-state.ts';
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
/** The simulated time in which timers save a state and then truncate its log, and a limit on their rounds. */
const idle = { ms: 1000, waitsMax: 5000 };

/**
 * Returns the counts of each role's busiest process. Each client sends three commands. The first warms
 * up, and the messages of the third overtake each other. The counts are empty if the run faults or
 * answers none.
 */
export function* countTicks(deployment: Deployment, started: Started): TimeSliced<Saturation> {
  const clients = yield* affordableClients(deployment, started);
  const run = new SaturatedRun({ ...deployment, clients }, started);
  yield* run.serveAllClients();
  const { ticks, clauseBlocks } = yield* countRound(run);
  const largeRelations = run.nodes.flatMap(({ evaluator, process }) =>
    evaluator.relationsWith(largeFactsMin).map((name) => `${process.role}.${name}`),
  );
  run.reorders = true;
  const { ticks: reordered } = yield* countRound(run);
  run.reorders = false;
  const deferredWrites = yield* countDeferredWrites(run, clients);
  return { ticks, clauseBlocks, reordered, largeRelations, deferredWrites };
}

/** A trial has this fraction of the clients. If a process runs more blocks, all would take minutes. */
const trial = { share: 1 / 8, blocksMax: 2_000_000 };

/**
 * Returns the clients that the run can afford. The work of a command may grow with their number, as
 * when a read lists all writers of a key.
 */
function* affordableClients(deployment: Deployment, started: Started): TimeSliced<number> {
  const clients = Math.ceil(deployment.clients * trial.share);
  const run = new SaturatedRun({ ...deployment, clients }, { ...started, prng: Prng.fromSeed(0) });
  yield* run.serveAllClients();
  const isSlow = run.nodes.some(({ evaluator }) => evaluator.counts.blocks > trial.blocksMax);
  return isSlow ? clients : deployment.clients;
}

/** A table that reaches this size in two rounds has a fact for each client, or for each of many keys. */
const largeFactsMin = 256;

function* countRound(run: SaturatedRun): TimeSliced<Pick<Saturation, 'ticks' | 'clauseBlocks'>> {
  const before = run.nodes.map(({ evaluator }) => evaluator.counts);
  for (const node of run.nodes) node.round = newRound();
  const commands = yield* run.serveAllClients();
  if (commands === 0) return { ticks: {}, clauseBlocks: {} };
  const counts = run.nodes.map(({ process, evaluator, round }, index) => {
    const { senders, receivers, changes } = round;
    const written = changes.flat().flatMap(({ added, removed }) => [...added, ...removed]);
    const totals: TickCounts = {
      blocks: evaluator.counts.blocks - at(before, index).blocks,
      fullTicks: evaluator.counts.fullTicks - at(before, index).fullTicks,
      records: written.length,
      recordBytes: sum(written.map(sizeOfFact)),
      // A saturated process takes all that waits for it at once, from whichever phase of the protocol.
      batches: Number(senders.size > 0),
      flushes: Number(written.length > 0),
      sockets: receivers.size,
    };
    const ticks = mapTickCounts((name) => totals[name] / commands);
    const byClause = [...evaluator.counts.clauseBlocks].map(([id, blocks]) => {
      const earlier = at(before, index).clauseBlocks.get(id) ?? 0;
      return [id, (blocks - earlier) / commands] as const;
    });
    return { role: process.role, ticks, byClause: Object.fromEntries(byClause) };
  });
  const busiest = [...groupBy(counts, ({ role }) => role).values()].map((members) =>
    at(
      sortedBy(members, ({ ticks }) => -ticks.blocks),
      0,
    ),
  );
  return {
    ticks: Object.fromEntries(busiest.map(({ role, ticks }) => [role, ticks])),
    clauseBlocks: Object.fromEntries(busiest.map(({ role, byClause }) => [role, byClause])),
  };
}

/** Lets the timers run without commands, and counts what they write. */
function* countDeferredWrites(
  run: SaturatedRun,
  clients: number,
): TimeSliced<Readonly<Record<string, DeferredWrites>>> {
  const hasDisk = run.nodes.some(({ process }) => process.code.durable.length > 0);
  if (run.answered === 0 || !hasDisk) return {};
  for (const node of run.nodes) node.round = newRound();
  yield* run.idle();
  const all = run.nodes.flatMap(({ process: { role, code }, round }) =>
    code.durable.map(({ slot }, index) => {
      const changes = round.changes.flatMap((tick) => tick[index] ?? []);
      const added = changes.flatMap((change) => change.added);
      const isCheckpoint = added.length > 0;
      const facts = isCheckpoint ? added : changes.flatMap((change) => change.removed);
      // The next checkpoint erases the facts that this one adds.
      const weight = isCheckpoint ? 2 / clients : 1 / run.answered;
      const recordBytes = weight * sum(facts.map(sizeOfFact));
      const writes = { records: weight * facts.length, recordBytes, isCheckpoint };
      return [`${role}.${code.names[slot]}`, writes] as const;
    }),
  );
  // Of the processes of one role, the busiest comes last and replaces the others.
  const written = all.filter(([, { records }]) => records > 0);
  return Object.fromEntries(sortedBy(written, ([, { recordBytes }]) => recordBytes));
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
  /** By tick, and then by durable relation. */
  readonly changes: (readonly DiskChange[])[];
}

function newRound(): Round {
  return { senders: new Set(), receivers: new Set(), changes: [] };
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
  /** The commands of all rounds so far. */
  answered = 0;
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
    const hasSucceeded = yield* this.#settle(() => this.#pending.size > 0, waitsMax);
    const answers = hasSucceeded ? open - this.#pending.size : 0;
    this.answered += answers;
    return answers;
  }

  /** Lets `idle.ms` pass without commands. */
  *idle(): TimeSliced<void> {
    const endUs = this.#timers.now + 1000 * idle.ms;
    yield* this.#settle(() => this.#timers.now < endUs, idle.waitsMax);
  }

  /** Delivers all messages, and fires timers while `firesTimers` holds. Returns false after a fault or an interruption. */
  *#settle(firesTimers: () => boolean, roundsMax: number): TimeSliced<boolean> {
    for (let rounds = 0; rounds < roundsMax && !this.#hasFaulted; rounds++) {
      const busy = this.nodes.filter(({ inbox }) => inbox.length > 0);
      for (const node of busy) this.#evaluate(node);
      const isInterrupted = yield;
      if (isInterrupted) return false;
      if (busy.length === 0 && !(firesTimers() && this.#fireTimer())) break;
    }
    return !this.#hasFaulted;
  }

  #issue(client: number): void {
    const { program, members } = this.#deployment;
    const { member, firstId, prng } = this.#started;
    const id = firstId + this.#issued++;
    const command = drawCommand(program, { client, id, prng, members, stratum: id });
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
    for (const { changes } of ticks) if (changes !== null) round.changes.push(changes);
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
