/** Repeats a run of the model checker tick by tick, to log it as the simulator logs its runs. */

import { at } from '../../base/assert.ts';
import { isFaultChannel } from '../../language/ir/rejection.ts';
import { equalValues } from '../exec/value.ts';
import { Cluster, type TickOutput } from '../sim/cluster.ts';
import type { FailedRun } from '../sim/failed-run.ts';
import { InputLog } from '../sim/input-log.ts';
import type { GlobalState } from './model/global-state.ts';
import { runsOf } from './model/local-runs.ts';
import type { LocalRun } from './model/local-steps.ts';
import type { System } from './model/system.ts';
import type { Trail } from './model/trail.ts';
import { mapSteps, type Transition } from './model/transitions.ts';

/** `warmUp` leads from the initial state to `start`. The clock of the log counts local runs. */
export function logTrail(
  system: System,
  warmUp: readonly LocalRun[],
  start: GlobalState,
  { transitions }: Trail,
): Pick<FailedRun, 'log' | 'at'> {
  const logger = new TrailLogger(system);
  for (const run of warmUp) logger.repeat(run);
  mapSteps(start, transitions, (before, transition) => logger.follow(before, transition));
  const { processes, messages } = logger.log;
  return { log: { processes, messages }, at: logger.now };
}

class TrailLogger {
  readonly log = new InputLog();
  now = 0;
  readonly #system: System;
  readonly #cluster: Cluster;

  constructor(system: System) {
    this.#system = system;
    this.#cluster = new Cluster(system.engine.deployment);
  }

  follow(before: GlobalState, transition: Transition): void {
    const system = this.#system;
    const { move, next } = transition;
    if (move.kind === 'lose') this.#arrive('lost', move.input);
    for (const process of move.kind === 'crash' ? move.target.processes : []) {
      // A crash in mid-step is already logged.
      if (system.isCrashing(at(before.nodes, process))) continue;
      this.log.crash(system.place(process).label, ++this.now, 'kept');
    }
    for (const run of runsOf(system, before, transition)) this.repeat(run);
    if (move.kind !== 'take' || move.crash?.how !== 'restart') return;
    // A move does not record the fate of the last flush, but the state after it shows it.
    const { process, inputs, ticks } = move;
    const stage = at(system.stages(process, at(before.nodes, process), inputs), (ticks ?? 1) - 1);
    const isKept = system.crashing(process, stage.next, 'kept') === next.nodes[process];
    this.log.crash(system.place(process).label, ++this.now, isKept ? 'kept' : 'lost');
  }

  repeat({ process, local, batch, ticks }: LocalRun): void {
    const system = this.#system;
    const state = system.localState(local);
    if (state === null) return;
    const node = system.place(process).label;
    for (const input of batch) this.#arrive('receive', input);
    this.now++;
    const inputs = batch.map((input) => system.nodeInput(input));
    const onTick = ({ sent }: TickOutput): void => {
      this.log.tick(node, this.now, inputs.splice(0), sent);
      for (const { channel, fact, address } of sent) {
        if (isFaultChannel(channel)) continue;
        const to = address.kind === 'process' ? system.place(address.process).label : '';
        const message = this.log.messages.length;
        this.log.add({
          kind: 'send',
          at: this.now,
          node,
          to,
          channel: channel.name,
          fact,
          message,
        });
      }
    };
    this.#cluster.machine(process).load(state);
    const ticksMax = ticks ?? system.settleTicksMax + 1;
    this.#cluster.react(process, [...inputs], { ticksMax, onTick });
  }

  /** Equal messages have one id in the model, so any unread one will do. Else it is a duplicate. */
  #arrive(kind: 'receive' | 'lost', input: number): void {
    const info = this.#system.input(input);
    if (info.kind !== 'message') return;
    const { messages } = this.log;
    const to = this.#system.place(info.process).label;
    const event = { at: this.now, channel: info.channel.name, fact: info.fact };
    const copies = messages.filter(
      (each) =>
        each.to === to &&
        each.from === info.sender &&
        each.channel === event.channel &&
        equalValues(each.fact, event.fact),
    );
    const copy = copies.find(({ reads, loss }) => reads.length === 0 && !loss) ?? copies.at(-1);
    const message = copy === undefined ? messages.length : messages.indexOf(copy);
    // A client's request is sent at the moment at which it is read.
    if (copy === undefined)
      this.log.add({ ...event, kind: 'send', node: info.sender, to, message });
    this.log.add({ ...event, kind, node: to, message });
  }
}
