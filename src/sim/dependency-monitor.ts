/**
 * Checks declared keys and functional dependencies during a run. Proofs assume them, so optimizing
 * a program that breaks one may change its behaviour. A dependency constrains the facts that one
 * process holds in one tick.
 */
import { defined } from '../base/assert.ts';
import type { Machine } from '../exec/machine.ts';
import type { NodeCode } from '../exec/node-code.ts';
import { compareFacts, equalValues, type Fact, keyOfFact, type Value } from '../exec/value.ts';
import { dependencyText } from '../ir/print/program.ts';
import type { Dependency, Program } from '../ir/program.ts';
import { visibleIn } from '../ir/schema.ts';
import type { Column } from '../ir/type.ts';
import type { BrokenDependencyText } from '../plan/document.ts';
import type { Process } from './deployment.ts';
import { printFact } from './trace.ts';

/** Two facts that together violate a declared dependency. */
export interface BrokenDependency {
  /** The relation or channel. */
  readonly relation: string;
  readonly dependency: Dependency;
  readonly columns: readonly Column[];
  /** The process that held both facts in one tick. */
  readonly node: string;
  readonly facts: readonly [Fact, Fact];
}

interface Check {
  readonly slot: number;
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
    node,
    facts: [printFact(relation, left, columns), printFact(relation, right, columns)],
  };
}

/** Monitors one run. Each dependency is reported at most once. */
export class DependencyMonitor {
  readonly #program: Program;
  readonly #checks = new Map<NodeCode, readonly Check[]>();
  readonly #indexes = new Map<number, ProcessIndexes>();
  readonly #broken = new Set<Dependency>();

  constructor(program: Program) {
    this.#program = program;
  }

  /**
   * Checks the machine after a tick. Returns the dependencies that are broken for the first time.
   */
  afterTick(process: Process, machine: Machine): readonly BrokenDependency[] {
    const checks = this.#checksOf(process);
    let indexes = this.#indexes.get(process.index);
    if (indexes === undefined || indexes.generation !== machine.generation) {
      indexes = { generation: machine.generation, facts: checks.map(() => new Map()) };
      this.#indexes.set(process.index, indexes);
    }
    const found: BrokenDependency[] = [];
    for (const [index, check] of checks.entries()) {
      if (this.#broken.has(check.dependency)) continue;
      const facts = defined(indexes.facts[index], 'every check has an index');
      const isEvent = process.code.isEvent[check.slot] === true;
      if (isEvent) facts.clear();
      if (!isEvent && !machine.changed(check.slot)) continue;
      const pair = updateIndex(check, facts, machine, isEvent);
      if (pair === null) continue;
      this.#broken.add(check.dependency);
      const { relation, dependency, columns } = check;
      found.push({ relation, dependency, columns, node: process.name, facts: pair });
    }
    return found;
  }

  #checksOf(process: Process): readonly Check[] {
    const found = this.#checks.get(process.code);
    if (found !== undefined) return found;
    const role = this.#program.roles.find((each) => each.name === process.role);
    const visible = visibleIn(this.#program, defined(role, 'a process has a role'));
    const checks = [...visible.own()].flatMap(({ name, columns, dependencies }) => {
      const slot = process.code.names.indexOf(name);
      const positionsOf = (names: readonly string[]): readonly number[] =>
        names
          .map((each) => columns.findIndex((column) => column.name === each))
          .sort((a, b) => a - b);
      return dependencies.map((dependency): Check => {
        const [from, to] = [positionsOf(dependency.from), positionsOf(dependency.to)];
        return { slot, relation: name, dependency, columns, from, to };
      });
    });
    this.#checks.set(process.code, checks);
    return checks;
  }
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
  check: Check,
  facts: FactsByKey,
  machine: Machine,
  isEvent: boolean,
): readonly [Fact, Fact] | null {
  const keyOf = (fact: Fact): string =>
    keyOfFact(check.from.map((column) => fact[column] as Value));
  for (const fact of isEvent ? [] : machine.removed(check.slot)) {
    const key = keyOf(fact);
    const rest = (facts.get(key) ?? []).filter((other) => compareFacts(other, fact) !== 0);
    if (rest.length === 0) facts.delete(key);
    else facts.set(key, rest);
  }
  let pair: readonly [Fact, Fact] | null = null;
  for (const fact of isEvent ? machine.facts(check.slot) : machine.added(check.slot)) {
    const key = keyOf(fact);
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
