/**
 * Checks declared keys and functional dependencies during a run, in the sense in which the
 * optimizer assumes them (docs/reference/language.md#what-a-declaration-means). A dependency of a
 * relation constrains the facts that one process holds in one tick. Any other constrains the whole
 * run: all messages of a channel, all rows of a static table, and all calls of an `extern`
 * function. A channel within a family is checked for each group separately.
 */

import { defined } from '../../base/assert.ts';
import { dependencyText } from '../../language/ir/print/program.ts';
import type { Channel, Dependency, Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { groupsOf, staysInGroup } from '../../language/ir/size.ts';
import type { Column } from '../../language/ir/type.ts';
import type { BrokenDependencyText } from '../../language/plan/document.ts';
import { asValue, type ExternalFunctions, implementationOf } from '../exec/functions.ts';
import type { Machine } from '../exec/machine.ts';
import type { NodeCode } from '../exec/node-code.ts';
import { compareFacts, equalValues, type Fact, keyOfFact, type Value } from '../exec/value.ts';
import type { Process } from './deployment.ts';
import { printFact } from './trace.ts';

/** Two facts that together violate a declared dependency. */
export interface BrokenDependency {
  /** The relation, channel, static table or function. */
  readonly relation: string;
  readonly dependency: Dependency;
  readonly columns: readonly Column[];
  /** The process that held both facts in one tick, or null if the dependency is about the run. */
  readonly node: string | null;
  readonly facts: readonly [Fact, Fact];
}

interface Check {
  readonly relation: string;
  readonly dependency: Dependency;
  readonly columns: readonly Column[];
  /** Positions of the determining columns, ascending. `to` has those of the dependent columns. */
  readonly from: readonly number[];
  readonly to: readonly number[];
}

/** Prints a broken dependency in source syntax, for reports and plan documents. */
export function describeBrokenDependency(broken: BrokenDependency): BrokenDependencyText {
  const { relation, dependency, columns, node, facts } = broken;
  const [left, right] = facts;
  return {
    relation,
    dependency: dependencyText(dependency, columns),
    ...(node === null ? {} : { node }),
    facts: [printFact(relation, left, columns), printFact(relation, right, columns)],
  };
}

type Declared = Pick<Channel, 'name' | 'columns' | 'dependencies'>;

/** The check of a relation, with the relation's slot in its process. */
interface RelationCheck extends Check {
  readonly slot: number;
}

/** A check over the whole run, with the first fact seen for each value of the `from` columns. */
interface RunCheck extends Check {
  readonly first: Map<string, Fact>;
}

/** Monitors one run. */
export class DependencyMonitor {
  readonly #program: Program;
  readonly #onBroken: (broken: BrokenDependency) => void;
  readonly #checks = new Map<NodeCode, readonly RelationCheck[]>();
  /** The checks of each channel, by the group of the sender. */
  readonly #channels: ReadonlyMap<string, readonly (readonly RunCheck[])[]>;
  readonly #indexes = new Map<number, ProcessIndexes>();
  readonly #broken = new Set<Dependency>();

  /** `onBroken` is called at most once for each dependency. */
  constructor(program: Program, onBroken: (broken: BrokenDependency) => void) {
    this.#program = program;
    this.#onBroken = onBroken;
    const checksByGroup = (channel: Channel): (readonly RunCheck[])[] => {
      const shared = staysInGroup(program, channel) ? null : runChecksOf(channel);
      const length = groupsOf(program, channel.from);
      return Array.from({ length }, () => shared ?? runChecksOf(channel));
    };
    this.#channels = new Map(program.channels.map((each) => [each.name, checksByGroup(each)]));
  }

  /** Checks a message that a process or a client has sent. */
  afterSend(channel: string, fact: Fact, group: number): void {
    this.#record(this.#channels.get(channel)?.[group] ?? [], fact);
  }

  /**
   * Wraps the `extern` functions so that their calls are checked. Besides what a function declares,
   * its arguments must determine its result.
   */
  watching(functions: ExternalFunctions): ExternalFunctions {
    const watched = this.#program.functions.flatMap((declared) => {
      const { name, parameters, result: type, body } = declared;
      const call = implementationOf(declared, functions);
      if (body !== null || call === undefined) return [];
      const isPure = { from: parameters.map((each) => each.name), to: ['result'] };
      const columns = [...parameters, { name: 'result', type }];
      const checks = runChecksOf({
        name,
        columns,
        dependencies: [isPure, ...declared.dependencies],
      });
      const checked = (...args: Value[]): unknown => {
        const result = call(...args);
        const value = asValue(result);
        if (value !== null) this.#record(checks, [...args, value]);
        return result;
      };
      return [[name, checked] as const];
    });
    return watched.length === 0 ? functions : { ...functions, ...Object.fromEntries(watched) };
  }

  /** Checks the relations of a process after a tick. */
  afterTick(process: Process, machine: Machine): void {
    const checks = this.#checks.get(process.code) ?? this.#start(process);
    let indexes = this.#indexes.get(process.index);
    if (indexes === undefined || indexes.generation !== machine.generation) {
      indexes = { generation: machine.generation, facts: checks.map(() => new Map()) };
      this.#indexes.set(process.index, indexes);
    }
    for (const [index, check] of checks.entries()) {
      if (this.#broken.has(check.dependency)) continue;
      const facts = defined(indexes.facts[index], 'every check has an index');
      const isEvent = process.code.isEvent[check.slot] === true;
      if (isEvent) facts.clear();
      if (!isEvent && !machine.changed(check.slot)) continue;
      const pair = updateIndex(check, facts, machine, isEvent);
      if (pair !== null) this.#report(check, process.name, pair);
    }
  }

  /** Checks the static tables of a role at its first tick, and prepares its relations' checks. */
  #start({ code, member, role: name }: Process): readonly RelationCheck[] {
    const role = defined(roleNamed(this.#program, name), 'a process has a role');
    for (const { slot, facts } of code.staticFacts(member)) {
      const table = role.statics.find((each) => each.name === code.names[slot]);
      if (table === undefined) continue;
      const checks = runChecksOf(table);
      for (const fact of facts.values()) this.#record(checks, fact);
    }
    const checks = role.relations
      .flatMap(checksOf)
      .map((check) => ({ ...check, slot: code.names.indexOf(check.relation) }));
    this.#checks.set(code, checks);
    return checks;
  }

  #record(checks: readonly RunCheck[], fact: Fact): void {
    for (const check of checks) {
      const key = keyOf(check, fact);
      const first = check.first.get(key);
      if (first === undefined) check.first.set(key, fact);
      else if (!agree(first, fact, check.to)) this.#report(check, null, [first, fact]);
    }
  }

  #report(check: Check, node: string | null, facts: readonly [Fact, Fact]): void {
    const { relation, dependency, columns } = check;
    if (this.#broken.has(dependency)) return;
    this.#broken.add(dependency);
    this.#onBroken({ relation, dependency, columns, node, facts });
  }
}

function checksOf({ name, columns, dependencies }: Declared): readonly Check[] {
  const positionsOf = (names: readonly string[]): readonly number[] =>
    columns.flatMap((column, at) => (names.includes(column.name) ? [at] : []));
  return dependencies.map((dependency) => {
    const [from, to] = [positionsOf(dependency.from), positionsOf(dependency.to)];
    return { relation: name, dependency, columns, from, to };
  });
}

function runChecksOf(declared: Declared): readonly RunCheck[] {
  return checksOf(declared).map((check) => ({ ...check, first: new Map() }));
}

function keyOf({ from }: Check, fact: Fact): string {
  return keyOfFact(from.map((column) => fact[column] as Value));
}

/** The facts of the last observed tick, grouped by the values of the `from` columns. */
type FactsByKey = Map<string, Fact[]>;

interface ProcessIndexes {
  readonly generation: number;
  /** One index per check. */
  readonly facts: readonly FactsByKey[];
}

/**
 * Applies the last tick's changes to the index. Returns two facts, at least one of them new, that
 * agree on `from` and differ on `to`, or null if there are none.
 */
function updateIndex(
  check: RelationCheck,
  facts: FactsByKey,
  machine: Machine,
  isEvent: boolean,
): readonly [Fact, Fact] | null {
  for (const fact of isEvent ? [] : machine.removed(check.slot)) {
    const key = keyOf(check, fact);
    const rest = (facts.get(key) ?? []).filter((other) => compareFacts(other, fact) !== 0);
    if (rest.length === 0) facts.delete(key);
    else facts.set(key, rest);
  }
  let pair: readonly [Fact, Fact] | null = null;
  for (const fact of isEvent ? machine.facts(check.slot) : machine.added(check.slot)) {
    const key = keyOf(check, fact);
    const sameKey = facts.get(key) ?? [];
    const other = sameKey.find((each) => !agree(each, fact, check.to));
    if (other !== undefined) pair ??= [other, fact];
    sameKey.push(fact);
    facts.set(key, sameKey);
  }
  return pair;
}

function agree(a: Fact, b: Fact, columns: readonly number[]): boolean {
  return columns.every((column) => equalValues(a[column] as Value, b[column] as Value));
}
