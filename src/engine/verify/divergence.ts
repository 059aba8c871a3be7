/**
 * Searches for two complete runs with the same inputs and different outputs. It executes
 * random inputs under random schedules in the model checker's transition system, and shrinks what
 * it finds. No message is lost and no process crashes.
 */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { compareNumbers, sortedBy } from '../../base/order.ts';
import { Prng } from '../../base/prng.ts';
import { namesReadBy } from '../../language/ir/clause.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';
import { memberCount } from '../exec/topology.ts';
import type { Fact } from '../exec/value.ts';
import { ClientInterface } from './model/client-interface.ts';
import {
  boundaryValuesOf,
  clientChannels,
  conflicts,
  generatedFact,
  type ValueSource,
} from './model/client-values.ts';
import { makeEngine } from './model/engine.ts';
import { type GlobalState, stopped } from './model/global-state.ts';
import { sendsNothing } from './model/local-steps.ts';
import { defaultScope } from './model/scope.ts';
import { heads, System, streamOf, withMessage, withoutMessage } from './model/system.ts';

export interface Divergence {
  /** The messages that clients send in both runs, each with its receiver. */
  readonly inputs: readonly string[];
  /** The channels on which a process receives something in either run. */
  readonly channels: readonly string[];
  readonly runs: readonly [WitnessRun, WitnessRun];
}

export interface WitnessRun {
  /** The batches that the processes take, in order. Timers without an effect are omitted. */
  readonly steps: readonly WitnessStep[];
  /** All that the run sends on the channel, sorted, as in `value@client:0(1, "a")`. */
  readonly outputs: readonly string[];
}

export interface WitnessStep {
  readonly node: string;
  readonly takes: readonly string[];
  /** The outputs on the channel that this step adds. */
  readonly outputs: readonly string[];
  /** True if a client sent one of the messages. */
  readonly isInput: boolean;
}

/** The effort for one search, and again for shrinking its result, in units of `System.work`. */
const workMax = 100_000;
const stepsMax = 600;
const timerRoundsMax = 12;
const inputsMax = 12;
const clients = 2;

interface Run {
  readonly steps: readonly {
    readonly batch: readonly number[];
    readonly emitted: readonly number[];
  }[];
  readonly emitted: readonly number[];
}

/** What a schedule may vary. Each level includes those before it. */
const freedoms = ['order', 'batches', 'duplicates'] as const;
type Freedom = (typeof freedoms)[number];

type Sign = 'positive' | 'negative';

interface Pair {
  readonly freedom: Freedom;
  readonly sends: readonly number[];
  readonly runs: readonly [Run, Run];
}

/**
 * Returns two runs that differ on the channel `output`, or null if the search finds none. The result
 * is deterministic. Runs that fault, call an external function or never become quiescent are discarded.
 */
export function findDivergence(program: Program, output: string): Divergence | null {
  return new Search(program, output).find();
}

class Search {
  readonly #system: System;
  readonly #output: string;
  readonly #inputs: readonly Channel[];
  readonly #random = Prng.fromSeed(0);
  readonly #constants: ReturnType<typeof boundaryValuesOf>;
  #workEnd = 0;
  /** Inputs that led to an output. A few more inputs often race with it. */
  readonly #productive: (readonly number[])[] = [];

  constructor(program: Program, output: string) {
    const engine = makeEngine(program, { functions: {}, clients });
    this.#system = new System(engine, new ClientInterface(program), defaultScope);
    this.#output = output;
    const clauses = program.roles.flatMap((role) => role.clauses);
    const read = new Set(clauses.flatMap(namesReadBy));
    this.#inputs = clientChannels(program).filter(({ name }) => read.has(name));
    this.#constants = boundaryValuesOf(program, program);
  }

  /** Negative numbers come second, because a witness without them is more natural. */
  find(): Divergence | null {
    return this.#search('positive', workMax) ?? this.#search('negative', workMax / 2);
  }

  #search(sign: Sign, work: number): Divergence | null {
    this.#workEnd += work;
    this.#productive.length = 0;
    for (let attempt = 0; this.#system.work < this.#workEnd; attempt++) {
      const random = this.#random;
      const extendsEarlier = this.#productive.length > 0 && attempt > 20 && random.chance(0.6);
      const base = extendsEarlier ? random.pick(this.#productive) : [];
      // Fresh sets of inputs grow with the number of failed attempts.
      const addedMax = base.length > 0 ? 6 : 3 + Math.floor(attempt / 4);
      const size = Math.min(inputsMax, base.length + random.between(2, addedMax));
      const sends = this.#draw(base, size, sign);
      const freedom = attempt % 4 === 3 ? 'duplicates' : 'batches';
      const pair = this.#compare(sends, 3, freedom);
      if (pair !== null) return this.#describe(this.#shrink(pair));
    }
    return null;
  }

  /** Adds inputs that respect the declared keys. Few distinct values make joins likely. */
  #draw(base: readonly number[], size: number, sign: Sign): readonly number[] {
    const { engine, clients: table } = this.#system;
    const { program } = engine;
    const random = this.#random;
    const source = this.#drawSource(sign);
    const isOneClient = random.chance(0.6);
    const isOneMember = random.chance(0.6);
    const isConstantColumn = [0.75, 0.2, 0.6, 0.5].map((chance) => random.chance(chance));
    // A threshold on a count needs many distinct values.
    const isSpread = size > 5 && random.chance(0.3);
    const channels = this.#inputs;
    const sends = [...base];
    for (let id = base.length + 1; id <= size && channels.length > 0; id++) {
      const channel = random.pick(channels);
      const client = isOneClient ? 0 : random.below(memberCount(program, channel.from, clients));
      const sender = { client, clients, id: random.chance(0.7) ? id : 1 };
      const fresh = generatedFact(program, channel, sender, (column) => {
        if (isConstantColumn[column]) return { ...source, int: () => 1 };
        return isSpread && random.chance(0.7) ? { ...source, int: () => id } : source;
      });
      const member = isOneMember ? 0 : random.below(engine.receivers(channel.name));
      const earlier = sends
        .map((each) => table.send(each).command)
        .filter((each) => each.channel === channel.name);
      const model = base.length > 0 && earlier.length > 0 ? random.pick(earlier).fact : [];
      const variant = this.#variantOf(channel, model, fresh);
      const fact = channel.flags.once ? variant.with(1, id) : variant;
      if (earlier.some((each) => conflicts(channel, each.fact, fact))) continue;
      sends.push(table.sendOf({ client, channel: channel.name, fact, member }, member));
    }
    return [...new Set(sends)];
  }

  /**
   * Copies the integers of `model` into `fresh`, and changes one of them. Messages that race usually
   * agree in some columns, and differ slightly in others.
   */
  #variantOf({ columns }: Channel, model: Fact, fresh: Fact): Fact {
    const changed = this.#random.below(Math.max(1, fresh.length));
    return fresh.map((value, column) => {
      const old = model[column];
      if (old === undefined || columns[column]?.type.kind !== 'int') return value;
      if (column !== changed) return old;
      return this.#random.pick([value, Number(old) + 1, Number(old) - 1, 0 - Number(old)]);
    });
  }

  /** Chooses the few numbers and strings that one set of inputs uses. */
  #drawSource(sign: Sign): ValueSource {
    const random = this.#random;
    const { ints, strings } = this.#constants;
    const magnitudes = [0, 1, 2];
    if (random.chance(0.5)) magnitudes.push(random.pick(ints), random.pick(ints));
    // Subtraction avoids the value -0.
    const numbers = sign === 'positive' ? magnitudes : magnitudes.map((each) => 0 - each);
    // The first two boundary strings are artificial, and the others occur in the program.
    const literals = strings.slice(2).filter((each) => each !== '');
    return {
      int: () => random.pick(numbers),
      string: () => random.pick(['a', 'b', ...literals]),
      below: (bound) => random.below(bound),
    };
  }

  /** Returns the two shortest runs that differ, among those of some random schedules. */
  #compare(sends: readonly number[], schedules: number, freedom: Freedom): Pair | null {
    const runs: Run[] = [];
    for (let count = 0; count < schedules && this.#system.work < this.#workEnd; count++) {
      const run = this.#run(sends, freedom, count);
      if (run !== null) runs.push(run);
    }
    if (sends.length < inputsMax / 2 && runs.some(({ emitted }) => emitted.length > 0))
      this.#productive.push(sends);
    // A batch counts more than its messages, because a run without batches is easier to follow.
    const length = ({ steps }: Run): number => sum(steps.map(({ batch }) => batch.length ** 2));
    const [first, ...rest] = sortedBy(runs, length);
    const second = rest.find(({ emitted }) => emitted.join() !== first?.emitted.join());
    return first && second ? { sends, freedom, runs: [first, second] } : null;
  }

  #shrink(found: Pair): Pair {
    this.#workEnd = this.#system.work + workMax;
    const table = this.#system.clients;
    const atOneMember = new Set(
      found.sends.map((send) => table.sendOf(table.send(send).command, 0)),
    );
    const allowed = freedoms.slice(0, freedoms.indexOf(found.freedom) + 1);
    const simplest = (sends: readonly number[], schedules: number): Pair | null => {
      for (const freedom of allowed) {
        const pair = this.#compare(sends, schedules, freedom);
        if (pair !== null) return pair;
      }
      return null;
    };
    let best = simplest([...atOneMember], 8) ?? found;
    for (const send of best.sends) {
      const others = best.sends.filter((each) => each !== send);
      best = simplest(others, 8) ?? best;
    }
    return simplest(best.sends, 24) ?? best;
  }

  /**
   * Executes a random schedule until a round of all timers and messages leads to an earlier state.
   * The run can repeat that cycle for ever, so it is fair and has no further output.
   */
  #run(sends: readonly number[], freedom: Freedom, index: number): Run | null {
    const system = this.#system;
    const random = this.#random;
    const execution = new Execution(system, this.#output, random, freedom);
    // Timers come first in some runs, because a protocol may ignore clients until it has a leader.
    for (let rounds = random.below(4); rounds > 0; rounds--) execution.fireTimers([0]);
    const inputs = sends.flatMap((send) => system.inputOfSend(send) ?? []);
    const isOrdered = (id: number): boolean => streamOf(system, id) >= 0;
    const ordered = inputs.filter(isOrdered);
    // The first two runs take the inputs one by one, and together have each pair in both orders.
    const fixedOrders = [inputs, inputs.toReversed()];
    const order = fixedOrders[index] ?? random.shuffle(inputs);
    const patience = index < fixedOrders.length ? 1 : random.pick([0, 0.5, 1]);
    for (const input of order) {
      // Inputs on ordered channels keep their order, whichever places they are shuffled to.
      const next = isOrdered(input) ? (ordered.shift() ?? input) : input;
      execution.state = withMessage(system, execution.state, next);
      if (random.chance(patience)) execution.drain();
      if (random.chance(0.15)) execution.fireTimers([random.below(execution.state.nodes.length)]);
    }
    execution.drain();
    // For each state after a round: the number of steps that led to it.
    const seen = new Map<string, number>();
    while (!execution.isAbandoned && seen.size < timerRoundsMax) {
      const { state, steps, emitted } = execution;
      const key = `${state.nodes} ${emitted}`;
      if (seen.has(key)) return { steps: steps.slice(0, seen.get(key)), emitted };
      seen.set(key, steps.length);
      execution.fireTimers(state.nodes.keys());
    }
    // A tick that runs into a limit of the evaluator takes far longer than its share of the work.
    const isLimit = (id: number): boolean =>
      system.clients.includesFailure([id]) && /tick-diverges/.test(system.clients.printOutput(id));
    if (execution.state.emitted.some(isLimit)) this.#workEnd -= workMax / 2;
    return null;
  }

  #describe({ sends, runs }: Pair): Divergence {
    const system = this.#system;
    const table = system.clients;
    const role = channelNamed(table.program, this.#output)?.to;
    const output = (id: number): string => {
      const { channel, client, fact } = table.output(id);
      return table.printFact(channel, fact).replace('(', `@${role}:${client}(`);
    };
    const describe = ({ steps, emitted }: Run): WitnessRun => ({
      steps: steps.map(({ batch, emitted: added }) => {
        const inputs = batch.map((id) => system.input(id));
        return {
          node: system.place(at(inputs, 0).process).label,
          takes: inputs.map((each) => {
            if (each.kind === 'message') return table.printFact(each.channel.name, each.fact);
            return each.kind === 'timer' ? `${each.timer}()` : table.printFact('expiry', each.fact);
          }),
          outputs: added.map(output),
          isInput: inputs.some((each) => each.kind === 'message' && each.from < 0),
        };
      }),
      outputs: emitted.map(output).sort(),
    });
    const steps = runs.flatMap((run) => run.steps);
    const taken = steps.flatMap(({ batch }) => batch).map((id) => system.input(id));
    const channels = taken.flatMap((each) => (each.kind === 'message' ? each.channel.name : []));
    return {
      channels: [...new Set(channels)],
      inputs: sends.map((send) => table.printSend(send)),
      runs: [describe(runs[0]), describe(runs[1])],
    };
  }
}

/** One run in progress. */
class Execution {
  state: GlobalState;
  readonly steps: Run['steps'][number][] = [];
  readonly #system: System;
  readonly #output: string;
  readonly #random: Prng;
  readonly #batchChance: number;
  #mayDuplicate: boolean;

  constructor(system: System, output: string, random: Prng, freedom: Freedom) {
    this.#system = system;
    this.#output = output;
    this.#random = random;
    this.#batchChance = freedom === 'order' ? 0 : random.pick([0, 0, 0.7]);
    this.#mayDuplicate = freedom === 'duplicates';
    this.state = system.start();
  }

  get isAbandoned(): boolean {
    return this.steps.length > stepsMax || this.state.nodes.includes(stopped);
  }

  get emitted(): readonly number[] {
    return this.state.emitted.filter(
      (id) => this.#system.clients.output(id).channel === this.#output,
    );
  }

  /** Fires each timer and delay of the processes once, and delivers all messages after each. */
  fireTimers(processes: Iterable<number>): void {
    for (const process of processes) {
      const armed = (): readonly number[] =>
        this.#system.ownInputs(process, at(this.state.nodes, process));
      for (const input of armed()) {
        if (!this.isAbandoned && armed().includes(input)) this.#take(process, [input]);
        this.drain();
      }
    }
  }

  drain(): void {
    while (!this.isAbandoned && this.#deliverable().length > 0) {
      const { process } = this.#system.input(this.#random.pick(this.#deliverable()));
      this.#take(process, [this.#receiveAny(process)]);
    }
  }

  #deliverable(process?: number): readonly number[] {
    const { flight, queued } = this.state;
    const all = [...flight, ...heads(this.#system, queued)];
    return process === undefined
      ? all
      : all.filter((id) => this.#system.input(id).process === process);
  }

  /** Removes a random message for the process from the network, unless it leaves a duplicate. */
  #receiveAny(process: number): number {
    const id = this.#random.pick(this.#deliverable(process));
    const info = this.#system.input(id);
    const flags = info.kind === 'message' ? info.channel.flags : null;
    const isDuplicating = flags?.duplicating === true && !flags.once;
    const leavesDuplicate = this.#mayDuplicate && isDuplicating && this.#random.chance(0.3);
    if (leavesDuplicate) this.#mayDuplicate = false;
    else this.state = withoutMessage(this.state, id);
    return id;
  }

  /** Executes a batch, which further waiting messages may join. */
  #take(process: number, batch: number[]): void {
    const system = this.#system;
    const batchChance = system.place(process).sequential ? 0 : this.#batchChance;
    while (this.#random.chance(batchChance) && this.#deliverable(process).length > 0) {
      batch.push(this.#receiveAny(process));
    }
    const local = at(this.state.nodes, process);
    const before = this.emitted;
    const step = system.advance(process, local, batch.toSorted(compareNumbers));
    this.state = system.applied(this.state, process, step.next, step);
    const isIdle = step.next === local && sendsNothing(step);
    if (isIdle && batch.every((id) => system.input(id).kind !== 'message')) return;
    const isNew = (id: number): boolean => system.clients.output(id).bag || !before.includes(id);
    const emitted = step.outputs.filter((id) => this.emitted.includes(id) && isNew(id));
    this.steps.push({ batch, emitted });
  }
}
