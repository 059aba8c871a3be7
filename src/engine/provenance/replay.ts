/** Replays the processes of a logged run, each when it is first asked about. */

import { at, defined, invariant } from '../../base/assert.ts';
import { groupBy, groupByEach } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import type { Atom, Clause, ClauseKind, Literal } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { channelNamed, roleNamed, shownColumns } from '../../language/ir/schema.ts';
import { compileRole } from '../exec/compile.ts';
import { type ExternalFunctions, functionTable } from '../exec/functions.ts';
import { type Layout, layoutOf, slotOfLiteral } from '../exec/layout.ts';
import { Machine, type RejectedInput } from '../exec/machine.ts';
import { restart } from '../exec/node.ts';
import { type NodeCode, simulatedLimits } from '../exec/node-code.ts';
import type { Topology, TopologyNode } from '../exec/topology.ts';
import { type Fact, keyOfFact } from '../exec/value.ts';
import type { FailedRun } from '../sim/failed-run.ts';
import type { LoggedMessage, ProcessLog } from '../sim/input-log.ts';
import { matches, printPattern, printRow, type Row, Unifier } from './pattern.ts';
import { type Entry, type Interval, type Ticks, Timeline } from './timeline.ts';

export type AtomLiteral = Extract<Literal, { readonly atom: Atom }>;

/** Every logged tick has succeeded, but it may take more work without inlining. */
const limits = { ...simulatedLimits, joinStepsMax: 2 ** 30, factsPerTickMax: 2 ** 30 };

export class ReplayedRun {
  readonly topology: Topology;
  readonly #messages: ReadonlyMap<string, readonly LoggedMessage[]>;
  readonly #batches: ReadonlyMap<string, readonly LoggedMessage[]>;
  readonly #replay: (node: TopologyNode) => ReplayedNode;

  constructor(topology: Topology, log: FailedRun['log'], functions: ExternalFunctions) {
    const { program, members } = topology;
    this.topology = topology;
    this.#messages = groupBy(log.messages, ({ channel }) => channel);
    this.#batches = groupByEach(log.messages, ({ to, reads }) =>
      reads.map(({ tick }) => `${to} ${tick}`),
    );
    const call = functionTable(program, functions);
    // Code that measures stores every relation, and so reports all changes.
    const codeOf = memoized((role: Role) =>
      compileRole(program, role, { functions, members, limits, measure: true }),
    );
    this.#replay = memoized(({ name, role: roleName, member }: TopologyNode) => {
      const role = defined(roleNamed(program, roleName), 'the role of a node');
      const processLog = log.processes.get(name) ?? { ticks: [], crashes: [] };
      const unifier = new Unifier(program, call, member);
      return new ReplayedNode({ name, member, program, role, unifier }, codeOf(role), processLog);
    });
  }

  node(name: string): ReplayedNode {
    const node = this.topology.nodes.find((each) => each.name === name);
    return this.#replay(defined(node, 'a process'));
  }

  /** Returns the matching messages of a channel, in the order in which they were sent. */
  messages(channel: string, row: Row): readonly LoggedMessage[] {
    return (this.#messages.get(channel) ?? []).filter(({ fact }) => matches(row, fact));
  }

  /** Returns the messages that a process read in a tick. */
  batch(node: string, tick: number): readonly LoggedMessage[] {
    return this.#batches.get(`${node} ${tick}`) ?? [];
  }

  printMessage(channel: string, row: Row, to: string | null): string {
    const { program } = this.topology;
    const shown = shownColumns(program, channel, channelNamed(program, channel)?.columns ?? []);
    return printRow(to === null ? channel : `${channel}@${to}`, row, shown);
  }
}

/** All that one process ever held. Slots are those of `exec/layout.ts`. */
export class ReplayedNode {
  readonly name: string;
  readonly member: number;
  readonly program: Program;
  readonly role: Role;
  readonly unifier: Unifier;
  readonly code: NodeCode;
  readonly log: ProcessLog;
  readonly layout: Layout;
  readonly always: Ticks;
  /** By slot. No interval spans a crash. */
  readonly timelines: readonly Timeline[];
  /** For the first tick after each start: the tick whose flush is on disk, or null if none is. */
  readonly starts: Map<number, number | null> = new Map([[0, null]]);
  /** By tick: the commands that the host has rejected. */
  readonly rejections: Map<number, RejectedInput> = new Map();

  constructor(
    node: Pick<ReplayedNode, 'name' | 'member' | 'program' | 'role' | 'unifier'>,
    code: NodeCode,
    log: ProcessLog,
  ) {
    this.name = node.name;
    this.member = node.member;
    this.program = node.program;
    this.role = node.role;
    this.unifier = node.unifier;
    this.code = code;
    this.log = log;
    this.layout = layoutOf(node.program, node.role, (each) => constantIn(node.program, each));
    this.always = [{ from: 0, to: log.ticks.length - 1 }];
    this.timelines = code.names.map(() => new Timeline());
    this.#replay();
  }

  slotOf(literal: AtomLiteral): number {
    return slotOfLiteral(this.layout, literal, (each) => constantIn(this.program, each));
  }

  nameOf(slot: number): string {
    return at(this.layout.names, slot);
  }

  /** Returns the matching facts that a slot held in one of the ticks. */
  find(slot: number, row: Row, ticks: Ticks = this.always): readonly Entry[] {
    return at(this.timelines, slot).find(row, ticks);
  }

  /** Returns the clauses of one kind that derive a slot. */
  clausesOf(slot: number, kind: ClauseKind): readonly Clause[] {
    const name = this.layout.names[slot];
    return this.role.clauses.filter((each) => each.kind === kind && each.head.relation === name);
  }

  kindOf(
    slot: number,
  ): 'relation' | 'channel' | 'timer' | 'stable' | 'expired' | 'member' | 'static' {
    const { names, relationCount, channels, timers, sites, members, statics } = this.layout;
    if (slot < relationCount) return 'relation';
    if (channels.has(at(names, slot))) return 'channel';
    if (timers.has(at(names, slot))) return 'timer';
    if (sites.some((each) => each.slot === slot)) return 'expired';
    if (members.some((each) => each.slot === slot)) return 'member';
    return statics.some((each) => each.slot === slot) ? 'static' : 'stable';
  }

  /** Returns the slot of `r` for that of `stable r` or `after .. since r`. */
  sourceOf(slot: number): number {
    const site = this.layout.sites.find((each) => each.slot === slot);
    return site?.source ?? this.code.durable.find((each) => each.stableSlot === slot)?.slot ?? slot;
  }

  /** Replaces the lattice columns of a row with wildcards. */
  keyOf(slot: number, row: Row): Row {
    return at(this.layout.columns, slot).map(({ type }, column) =>
      type.kind === 'lattice' ? null : (row[column] ?? null),
    );
  }

  /** Returns the name that the user wrote, if the relation is a generated stand-in for it. */
  writtenName(relation: string): string {
    return this.program.display?.standIns.find(([name]) => name === relation)?.[1] ?? relation;
  }

  /** Prints a row with the names that the user wrote. */
  print(slot: number, row: Row): string {
    const name = this.nameOf(slot);
    const columns = shownColumns(this.program, name, at(this.layout.columns, slot));
    // The name of a view, such as `stable r`, ends with that of its relation.
    const relation = this.nameOf(this.sourceOf(slot));
    const written = name.slice(0, -relation.length) + this.writtenName(relation);
    if (!this.program.display?.addressed.includes(relation)) return printRow(written, row, columns);
    const receiver = printPattern(row[0] ?? null, columns[0]?.type);
    return printRow(`${written}@${receiver}`, row.slice(1), columns.slice(1));
  }

  /** Returns the fields that locate a step in a tick of this process. */
  at(tick: number): { node: string; tick: number; atMs: number } {
    return { node: this.name, tick, atMs: at(this.log.ticks, tick).at / 1000 };
  }

  #replay(): void {
    const { code, log } = this;
    const machine = new Machine(code, this.member);
    const crashes = groupBy(log.crashes, ({ before }) => before);
    const open = code.names.map(() => new Map<string, Interval>());
    let flushed: number | null = null;
    let flushedBefore: number | null = null;
    for (const [tick, { inputs }] of log.ticks.entries()) {
      for (const { lastFlush } of crashes.get(tick) ?? []) {
        machine.load(restart(code, machine.save(), { lastFlush }));
        if (lastFlush === 'lost') flushed = flushedBefore;
        flushedBefore = flushed;
        this.starts.set(tick, flushed);
      }
      const { generation } = machine;
      const result = machine.tick(inputs);
      invariant(result.kind === 'ticked', 'a logged tick can be repeated');
      if (result.rejection !== null) this.rejections.set(tick, result.rejection);
      flushedBefore = flushed;
      flushed = tick;
      for (const [slot, held] of open.entries()) {
        if (code.isEvent[slot]) {
          for (const fact of machine.facts(slot))
            this.timelines[slot]?.add(fact, { from: tick, to: tick });
        } else if (machine.generation !== generation) {
          this.#update(slot, tick, held, [...held.keys()], machine.facts(slot));
        } else if (machine.changed(slot)) {
          this.#update(slot, tick, held, machine.removed(slot).map(keyOfFact), machine.added(slot));
        }
      }
    }
  }

  #update(
    slot: number,
    tick: number,
    held: Map<string, Interval>,
    removed: readonly string[],
    added: readonly Fact[],
  ): void {
    for (const key of removed) {
      defined(held.get(key), 'a removed fact has held').to = tick - 1;
      held.delete(key);
    }
    for (const fact of added) {
      const interval = { from: tick, to: this.log.ticks.length - 1 };
      held.set(keyOfFact(fact), interval);
      this.timelines[slot]?.add(fact, interval);
    }
  }
}
