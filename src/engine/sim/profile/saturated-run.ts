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
import type { TickCounts } from '../../../language/plan/load-profile.ts';
import { CompiledEvaluator } from '../../exec/evaluator.ts';
import { defaultBatchMax, ownPerInput } from '../../exec/node-code.ts';
import type { NodeInput, NodeState, Outgoing } from '../../exec/node-state.ts';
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
 * Returns the counts of each role's busiest process. Each client sends two commands, and the second
 * is counted. The result is empty if the run faults or answers none.
 */
export function* countTicks(
  deployment: Deployment,
  started: Started,
): TimeSliced<Readonly<Record<string, TickCounts>>> {
  const run = new SaturatedRun(deployment, started);
  yield* run.serveAllClients();
  const before = run.nodes.map(totalsOf);
  const commands = yield* run.serveAllClients();
  if (commands === 0) return {};
  const counts = run.nodes.map((node, index) => {
    const [old, now] = [at(before, index), totalsOf(node)];
    const growth = (of: keyof TickCounts): number => (now[of] - old[of]) / commands;
    return {
      role: node.process.role,
      blocks: growth('blocks'),
      fullTicks: growth('fullTicks'),
      records: growth('records'),
      batches: growth('batches'),
      flushes: growth('flushes'),
    };
  });
  const busiest = [...groupBy(counts, ({ role }) => role).values()].map((members) =>
    at(
      sortedBy(members, (each) => -each.blocks),
      0,
    ),
  );
  return Object.fromEntries(busiest.map(({ role, ...ticks }) => [role, ticks]));
}

interface RunningNode {
  readonly process: Process;
  readonly evaluator: CompiledEvaluator;
  readonly inbox: NodeInput[];
  records: number;
  batches: number;
  flushes: number;
}

function totalsOf({ evaluator, records, batches, flushes }: RunningNode): TickCounts {
  return { ...evaluator.counts, records, batches, flushes };
}

class SaturatedRun {
  readonly nodes: readonly RunningNode[];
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
      return { process, evaluator, inbox: [], records: 0, batches: 0, flushes: 0 };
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
    this.#post({ channel: command.channel, destination, fact: command.fact }, 0);
  }

  #evaluate(node: RunningNode): void {
    const { evaluator, inbox, process } = node;
    const batch = inbox.splice(0, defaultBatchMax);
    const { ticks, fault, own } = evaluator.evaluate(batch, ownPerInput * defaultBatchMax);
    this.#hasFaulted ||= fault !== null;
    inbox.push(...(own?.left ?? []));
    node.batches += 1;
    if (ticks.some(({ changes }) => changes !== null)) node.flushes += 1;
    for (const { outbox, changes } of ticks) {
      node.records += sum((changes ?? []).map((each) => each.added.length + each.removed.length));
      for (const message of outbox) this.#post(message, process.group);
    }
    for (const { site, fact } of evaluator.newlyArmed()) {
      const expiry = { kind: 'expiry', process: process.index, epoch: 0, site, fact } as const;
      this.#timers.after(1000 * at(process.code.sites, site).delayMs, expiry);
    }
  }

  #post({ channel, destination, fact }: Omit<Outgoing, 'clause'>, group: number): void {
    const receiver = this.#deployment.router(channel)(destination, fact, group);
    if (typeof receiver !== 'number') this.#hasFaulted = true;
    else if (receiver >= 0) at(this.nodes, receiver).inbox.push({ kind: 'message', channel, fact });
    else if (this.#pending.get(destination)?.isAnswer(channel, fact)) {
      this.#pending.delete(destination);
    }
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
