/**
 * Records what the Node engine does, as a script that `replay.rs` runs on the DFIR engine.
 *
 * A command is a line of words: `start`, `tick INPUTS`, `batch INPUTS`, `armed FACTS` or `disk`. Its
 * result is a list of words too. Facts are in their wire encoding, in hexadecimal.
 */

import { at, defined } from '../../../../src/base/assert.ts';
import {
  type ArmedFact,
  CompiledEvaluator,
  type TickOutcome,
} from '../../../../src/engine/exec/evaluator.ts';
import { FactSet } from '../../../../src/engine/exec/fact-set.ts';
import type { RuntimeFault } from '../../../../src/engine/exec/fault.ts';
import type { ExternalFunctions } from '../../../../src/engine/exec/functions.ts';
import { Machine } from '../../../../src/engine/exec/machine.ts';
import { initialState, restart } from '../../../../src/engine/exec/node.ts';
import type { NodeCode } from '../../../../src/engine/exec/node-code.ts';
import type { DiskChange, NodeInput, Outgoing } from '../../../../src/engine/exec/node-state.ts';
import { partitionOf } from '../../../../src/engine/exec/route.ts';
import { compilePartitionKey } from '../../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import { constantIn } from '../../../../src/language/ir/constant.ts';
import { int } from '../../../../src/language/ir/expression.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { roleNamed } from '../../../../src/language/ir/schema.ts';
import { groupKeyOf, groupsOf } from '../../../../src/language/ir/size.ts';
import type { Column } from '../../../../src/language/ir/type.ts';
import { ByteWriter } from '../../../../src/service/wire/byte-writer.ts';
import { type FactCodec, factCodec } from '../../../../src/service/wire/fact-codec.ts';

export interface Step {
  readonly command: string;
  readonly expected: readonly string[];
  /** The inputs in readable form, for the report of a difference. */
  readonly inputs: readonly NodeInput[];
}

/** A program, and the runs of its processes. */
export interface Case {
  readonly name: string;
  readonly program: Program;
  readonly functions?: ExternalFunctions;
  /** The same functions in Rust. */
  readonly externs?: string;
  readonly scripts: Script[];
}

export type Disk = readonly (readonly Fact[])[];

interface Effects {
  readonly ticks: readonly TickOutcome[];
  readonly armed: readonly ArmedFact[];
  readonly skipped: readonly RuntimeFault[];
  readonly fault: RuntimeFault | null;
}

const codecs = new WeakMap<readonly Column[], FactCodec>();

/** One process from its start. Use either `tick` or `batch`. */
export class Script {
  readonly steps: Step[] = [];
  /** The words of the `start` command after the number of the program. */
  readonly start: string;
  readonly machine: Machine;
  readonly #case: Case;
  readonly #code: NodeCode;
  readonly #evaluator: CompiledEvaluator;
  /** The facts whose delay has ever started. */
  readonly #everArmed: ArmedFact[] = [];

  /** `clients` is the size that the code was compiled with for external roles. */
  constructor(
    its: Case,
    code: NodeCode,
    start: { me: number; clients: number; disk: Disk | null },
  ) {
    const { me, clients, disk } = start;
    [this.#case, this.#code] = [its, code];
    this.machine = new Machine(code, me);
    this.#evaluator = new CompiledEvaluator(code, me, disk);
    if (disk !== null) {
      const facts = code.durable.map(({ slot }, index) =>
        FactSet.of(at(disk, index), code.merging[slot] ?? null),
      );
      const crashed = {
        ...initialState(code, me),
        disk: facts,
        diskBefore: facts,
        phase: 'running',
      } as const;
      this.machine.load(restart(code, crashed, { lastFlush: 'kept' }));
    }
    const { settleTicksMax, factsPerTickMax, joinStepsMax, onFault } = code.limits;
    const words = [code.role, me, clients, settleTicksMax, factsPerTickMax, joinStepsMax, onFault];
    this.start = [
      ...words,
      disk === null ? 'fresh' : 'recovered',
      ...this.#diskWords(disk ?? []),
    ].join(' ');
    its.scripts.push(this);
  }

  /** Runs one tick. */
  tick(inputs: readonly NodeInput[]): Effects {
    const { machine } = this;
    const result = machine.tick(inputs);
    if (result.kind === 'fault') {
      return this.#record('tick', inputs, {
        ticks: [],
        armed: [],
        skipped: [],
        fault: result.fault,
      });
    }
    const ticks = [{ outbox: result.outbox, changes: machine.diskChanges() }];
    const armed = machine.newlyArmed();
    return this.#record('tick', inputs, { ticks, armed, skipped: result.skipped, fault: null });
  }

  /** Evaluates inputs as the runtime does. Only a sequential role may get several. */
  batch(inputs: readonly NodeInput[]): Effects {
    const outcome = this.#evaluator.evaluate(inputs);
    return this.#record('batch', inputs, { ...outcome, armed: this.#evaluator.newlyArmed() });
  }

  /** Compares the disk and the running delays after a `tick`, and returns the disk. */
  inspect(): Disk {
    const disk = this.machine.save().disk.map((facts) => facts.values());
    const running = this.#everArmed.filter(({ site, fact }) => this.machine.isArmed(site, fact));
    const command = ['armed', ...this.#everArmed.map((each) => this.#armWord(each))].join(' ');
    this.steps.push(
      { command: 'disk', inputs: [], expected: this.#diskWords(disk) },
      { command, inputs: [], expected: running.map((each) => this.#armWord(each)) },
    );
    return disk;
  }

  #record(verb: string, inputs: readonly NodeInput[], effects: Effects): Effects {
    const { ticks, armed, skipped, fault } = effects;
    this.#everArmed.push(...armed);
    const expected = [
      ...ticks.flatMap(({ outbox }) => outbox.map((each) => this.#sendWord(each))),
      ...armed.map((each) => this.#armWord(each)),
      ...this.#netChanges(ticks.flatMap(({ changes }) => (changes === null ? [] : [changes]))),
      ...skipped.map(({ kind }) => `skipped:${kind}`),
      ...(fault === null ? [] : [`fault:${fault.kind}`]),
    ];
    const command = [verb, ...inputs.map((input) => this.#inputWord(input))].join(' ');
    this.steps.push({ command, inputs, expected });
    return effects;
  }

  #netChanges(ticks: readonly (readonly DiskChange[])[]): readonly string[] {
    const net = new Map<string, string>();
    for (const changes of ticks) {
      for (const verb of ['remove', 'add']) {
        const facts = changes.map(({ added, removed }) => (verb === 'add' ? added : removed));
        for (const word of this.#diskWords(facts)) {
          if (!net.delete(word)) net.set(word, word.replace('add', verb));
        }
      }
    }
    return [...net.values()];
  }

  #diskWords(disk: Disk): readonly string[] {
    return disk.flatMap((facts, index) => {
      const columns = this.#columnsOf(at(this.#code.durable, index).slot);
      return facts.map((fact) => `add:${index}:${this.#hex(columns, fact)}`);
    });
  }

  #armWord({ site, fact }: ArmedFact): string {
    return `arm:${site}:${this.#hex(this.#columnsOf(at(this.#code.sites, site).source), fact)}`;
  }

  #inputWord(input: NodeInput): string {
    if (input.kind === 'timer')
      return `timer:${[...this.#code.timers.keys()].indexOf(input.timer)}:`;
    if (input.kind === 'expiry') return this.#armWord(input);
    const { channels } = this.#case.program;
    const index = channels.findIndex(({ name }) => name === input.channel);
    return `message:${index}:${this.#hex(at(channels, index).columns, input.fact)}`;
  }

  #sendWord({ channel: name, destination, fact }: Outgoing): string {
    const { program, functions = {} } = this.#case;
    const index = program.channels.findIndex((each) => each.name === name);
    const channel = at(program.channels, index);
    const parts = roleNamed(program, channel.to)?.parts;
    const count = parts == null ? 1 : constantIn(program, parts);
    const key = count === 1 ? [] : compilePartitionKey(program, channel, functions)(fact);
    const route = [groupKeyOf(program, channel) ?? int(0)];
    const groupKey = compilePartitionKey(program, { ...channel, route }, functions)(fact) ?? [0];
    const group = partitionOf(groupKey, groupsOf(program, channel.to));
    const partition = key === null ? '?' : group * count + partitionOf(key, count);
    return `send:${index}:${destination}:${partition}:${this.#hex(channel.columns, fact)}`;
  }

  #columnsOf(slot: number): readonly Column[] {
    return at(defined(roleNamed(this.#case.program, this.#code.role), 'a role').relations, slot)
      .columns;
  }

  #hex(columns: readonly Column[], fact: Fact): string {
    const codec =
      codecs.get(columns) ??
      factCodec(columns, { program: this.#case.program, members: () => 2 ** 32 });
    codecs.set(columns, codec);
    writer.reset();
    codec.encode(fact, writer);
    return writer.written().toString('hex');
  }
}

const writer = new ByteWriter();
