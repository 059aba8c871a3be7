/**
 * Describes a counterexample to induction in the names of the program: the facts that violate a
 * statement, the clauses that brought them about, and the ticks around that. No run need reach it.
 */

import { at, defined } from '../../../base/assert.ts';
import { sortedBy } from '../../../base/order.ts';
import { inboundChannels } from '../../../language/ir/schema.ts';
import { variable } from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import type { Environment, Value } from '../../smt/instantiate/assignment.ts';
import { normalForm } from '../../smt/instantiate/normal-form.ts';
import type { Structure } from '../../smt/instantiate/structure.ts';
import { namedSort } from '../../smt/sort.ts';
import { substitution } from '../../smt/substitute.ts';
import type { Atom } from '../encode/relational.ts';
import { orderByRank } from './axioms.ts';
import { columnVariables } from './formulas.ts';
import { unstableName } from './history.ts';
import type { Goal } from './induction.ts';
import { historyFact, type InductionStep } from './induction-step.ts';
import { encodedRelation, type RoleClause, sentName } from './role-clauses.ts';
import { everName } from './statement.ts';
import type { Tick } from './tick.ts';

/** The facts of a tick, as the language prints them. */
export interface TickFacts {
  /** The messages, timers and restarts. */
  readonly input: readonly string[];
  /** The facts that it starts with. */
  readonly state: readonly string[];
  readonly derived: readonly string[];
}

export interface InductionFailure {
  readonly role: string;
  /** The facts that match the premise, and have no conclusion. */
  readonly violated: readonly string[];
  /** The ids of the clauses that derive the new ones of them, or that drop a fact of the conclusion. */
  readonly clauses: readonly string[];
  /** The tick that breaks the statement, after the previous one if that matters. */
  readonly ticks: readonly TickFacts[];
  /** The messages and facts of any node before those ticks. */
  readonly history: readonly string[];
}

/** `goal` is about a tick, and `structure` is its counterexample. */
export function describeFailure(goal: Goal, structure: Structure): InductionFailure {
  const { statement, view } = goal;
  const step = defined(goal.step ?? undefined, 'a counterexample to induction has a tick');
  const reader = new Reader(step, structure);
  const isOfOneTick = view.tick !== null;
  const hasPrevious = isOfOneTick && !structure.holds(step.begins, null);
  const ticks = hasPrevious ? [step.before, step.now] : [step.now];
  const { premise, conclusion } = statement;
  const causes = premise.body.flatMap((atom) => reader.causesOf(atom, isOfOneTick));
  const dropping = hasPrevious ? conclusion.body.flatMap((atom) => reader.droppersOf(atom)) : [];
  return {
    role: step.name,
    violated: premise.body.map((atom) => reader.print(nameOf(atom), atom.args)),
    clauses: [...new Set([...causes, ...dropping])],
    ticks: ticks.map((tick) => reader.factsOf(tick)),
    history: reader.history(),
  };
}

function nameOf({ relation }: Atom): string {
  const past = everName(relation.name);
  if (past !== null) return `${past}@`;
  return relation.earlier ? `stable ${relation.name}` : relation.name;
}

class Reader {
  readonly #step: InductionStep;
  readonly #structure: Structure;
  readonly #names = new Map<Value, string>();

  constructor(step: InductionStep, structure: Structure) {
    this.#step = step;
    this.#structure = structure;
    const me = structure.assignment.valueOf(variable('me', namedSort(step.name)), null);
    if (me !== undefined) this.#names.set(me, 'me');
    this.#numberIntegers();
  }

  /** Returns the clauses that derive a fact of a premise, unless it held before. */
  causesOf({ relation, args }: Atom, isOfOneTick: boolean): readonly string[] {
    const { now, before, role } = this.#step;
    const past = everName(relation.name);
    const tick = past !== null && isOfOneTick ? before : now;
    const name = past === null ? relation.name : (unstableName(past) ?? past);
    if (past !== null) {
      const until = isOfOneTick ? 'earlier' : 'once';
      if (this.#holds(historyFact(until, { relation: { ...relation, name: past }, args })))
        return [];
      if (role.now.has(sentName(name))) return this.#derivers(tick, 'now', sentName(name), args);
      return this.#derivers(tick, 'now', name, args.slice(1));
    }
    if (this.#holds(before.atom({ relation, args }))) return [];
    return [
      ...this.#derivers(now, 'now', name, args),
      ...this.#derivers(before, 'next', name, args),
    ];
  }

  /** Returns the clauses that would keep facts of a conclusion's relation, if one of them is lost. */
  droppersOf({ relation }: Atom): readonly string[] {
    const { now, before, role } = this.#step;
    const { name } = relation;
    const held = this.#structure.factsLike(before.holds(name, columnVariables(relation)));
    if (held.every((args) => this.#holds(now.holds(name, args)))) return [];
    const clauses = role.next.get(name) ?? [];
    return clauses
      .filter(({ body }) => body.some((each) => each.relation.name === name))
      .map((each) => each.name);
  }

  factsOf(tick: Tick): TickFacts {
    const { program, role } = this.#step.role.scope;
    const listed = (declared: Parameters<typeof encodedRelation>[0], as: 'holds' | 'kept') => {
      const pattern = tick[as](declared.name, columnVariables(encodedRelation(declared)));
      const name = declared.name.startsWith(sentName(''))
        ? `${declared.name.slice(sentName('').length)}@`
        : declared.name;
      return this.#structure.factsLike(pattern).map((args) => this.print(name, args));
    };
    const timers = role.timers.map(({ name }) => ({ name, columns: [] }));
    const inputs = [...timers, ...inboundChannels(program, role.name)];
    const start = [
      ...(this.#holds(tick.isFirst) ? ['the first tick'] : []),
      ...(this.#holds(tick.isRestart) ? ['a restart'] : []),
    ];
    const state = role.relations.flatMap((each) => listed(each, 'kept'));
    return {
      input: [...start, ...inputs.flatMap((each) => listed(each, 'holds'))],
      state,
      derived: role.relations
        .flatMap((each) => listed(each, 'holds'))
        .filter((each) => !state.includes(each)),
    };
  }

  history(): readonly string[] {
    return this.#step.historyRelations().flatMap((relation) => {
      const pattern = historyFact('once', { relation, args: columnVariables(relation) });
      return this.#structure
        .factsLike(pattern)
        .map((args) => this.print(`${relation.name}@`, args));
    });
  }

  /** If the name ends with `@`, the first argument is a node. */
  print(name: string, args: readonly Term[]): string {
    const texts = args.map((arg) =>
      this.#text(this.#structure.assignment.valueOf(arg, null) ?? '_'),
    );
    return `${name}${name.endsWith('@') ? texts.shift() : ''}(${texts.join(', ')})`;
  }

  #derivers(
    tick: Tick,
    kind: 'now' | 'next',
    name: string,
    args: readonly Term[],
  ): readonly string[] {
    const clauses = this.#step.role[kind].get(name) ?? [];
    // A constant in `args` may have the name of a variable of the clause.
    const derives = (clause: RoleClause): boolean => {
      const columns = columnVariables(clause.head.relation);
      const values = substitution(columns.map((each, index) => [each, at(args, index)] as const));
      return this.#holds(tick.derives(clause, columns), this.#structure.environmentOf(values));
    };
    return clauses.filter(derives).map((each) => each.name);
  }

  #holds(formula: Formula, environment: Environment | null = null): boolean {
    return this.#structure.holds(normalForm(orderByRank(formula)), environment);
  }

  /** The solver spreads its integers widely. They get small values with the same order and neighbours. */
  #numberIntegers(): void {
    const integers = [...this.#structure.rows('int')].map(([cell]) => Number(cell?.value));
    for (const sign of [1, -1]) {
      let [previous, shown] = [0, 0];
      for (const size of sortedBy(
        integers.map((each) => sign * each).filter((each) => each > 0),
        Number,
      )) {
        shown = size < 10 || size >= 2 ** 32 ? size : shown + Math.min(size - previous, 2);
        previous = size;
        this.#names.set(sign * size, `${sign * shown}`);
      }
    }
  }

  #text(value: Value): string {
    if (typeof value === 'object') return `(${value.map((each) => this.#text(each)).join(', ')})`;
    const [, sort, index] = /^s\.(.*)!val!(\d+)$/.exec(`${value}`) ?? [];
    if (sort !== undefined && index !== undefined && !this.#names.has(value)) {
      const base = sort.replace(/\W.*/, '').toLowerCase();
      const count = [...this.#names.values()].filter((each) => each.startsWith(base)).length;
      this.#names.set(value, `${base}${count + 1}`);
    }
    return this.#names.get(value) ?? `${value}`;
  }
}
