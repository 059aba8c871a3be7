/**
 * The reference evaluator: naive Datalog evaluation of one tick, with nested loops and no caches or
 * indexes. It shares only values and built-in functions with `src/engine/exec`.
 */

import {
  compareFacts,
  compareValues,
  equalValues,
  type Fact,
  keyOfFact,
  type Value,
} from '../../../../src/engine/exec/value.ts';
import type { Clause, HeadArgument, Literal } from '../../../../src/language/ir/clause.ts';
import { evaluateInteger, parameterValues } from '../../../../src/language/ir/constant.ts';
import type { Expression } from '../../../../src/language/ir/expression.ts';
import type { Program, Role } from '../../../../src/language/ir/program.ts';
import { type Binding, evaluate, inRange, isKnown } from './naive-expression.ts';

/** The facts of each relation, channel, timer or stable view, by name and then by key. */
type Facts = Map<string, Map<string, Fact>>;

function nameOf(literal: Literal, program: Program): string {
  if (literal.kind === 'condition' || literal.kind === 'bind') return '';
  if (literal.kind === 'stable') return `stable ${literal.atom.relation}`;
  if (literal.kind !== 'expired') return literal.atom.relation;
  const delay = evaluateInteger(literal.delayMs, parameterValues(program));
  return `after ${delay.kind === 'ok' ? delay.value : 0} since ${literal.atom.relation}`;
}

function all(facts: Facts, name: string): readonly Fact[] {
  return [...(facts.get(name)?.values() ?? [])];
}

function isPlain(arg: HeadArgument): arg is Extract<HeadArgument, { kind: 'plain' }> {
  return arg.kind === 'plain';
}

function plain(arg: HeadArgument): Expression {
  if (arg.kind === 'plain') return arg.value;
  throw new Error('a plain argument');
}

interface Valuation {
  readonly binding: Binding;
  /** False if some literal is neither true nor false. */
  readonly isTrue: boolean;
}

/** The variables that positive atoms bind, and the value that each computed argument must have. */
interface Match {
  readonly binding: Binding;
  readonly equations: readonly (readonly [Expression, Value])[];
}

function extend(match: Match, args: readonly Expression[], fact: Fact): Match | null {
  let current: Match | null = match;
  for (const [at, arg] of args.entries()) {
    if (current === null) break;
    const { binding, equations }: Match = current;
    const value = fact[at] as Value;
    if (arg.kind === 'tuple') current = extend(current, arg.items, value as Fact);
    else if (arg.kind === 'wildcard') continue;
    else if (arg.kind !== 'variable')
      current = { binding, equations: [...equations, [arg, value]] };
    else if (!binding.has(arg.name))
      current = { binding: new Map(binding).set(arg.name, value), equations };
    else if (!areEqual(binding.get(arg.name) ?? null, value)) return null;
  }
  return current;
}

function areEqual(a: Value | null, b: Value | null): boolean | null {
  return a === null || b === null ? null : equalValues(a, b);
}

export interface NaiveInput {
  readonly name: string;
  readonly fact: Fact;
}

export interface NaiveTick {
  readonly facts: (relation: string) => readonly Fact[];
  /** The messages as `channel@destination fact`, sorted. */
  readonly sent: readonly string[];
  /** By clause: the keys of its head facts. */
  readonly heads: readonly ReadonlySet<string>[];
  /** Whether the tick faults. The other fields, and the node, then lack what faulted. */
  readonly isFaulty: boolean;
}

export class NaiveNode {
  readonly #program: Program;
  readonly #role: Role;
  readonly #me: number;
  readonly #members: (role: string) => number;
  #carried: Facts = new Map();
  #disk: Facts = new Map();
  #diskBefore: Facts | null = null;
  #held = new Map<string, ReadonlySet<string>>();
  #expired = new Map<string, ReadonlySet<string>>();
  #isFaulty = false;
  #phase: 'fresh' | 'restarted' | 'running' = 'fresh';

  constructor(program: Program, role: Role, me: number, members: (role: string) => number) {
    this.#program = program;
    this.#role = role;
    this.#me = me;
    this.#members = members;
  }

  /** Runs one tick. An expiry input is named `after D since r`. */
  tick(inputs: readonly NaiveInput[]): NaiveTick {
    const facts = this.#start(inputs);
    for (const stratum of this.#strata()) this.#fixpoint(facts, stratum);
    const sent = this.#send(facts);
    const next: Facts = new Map();
    for (const clause of this.#role.clauses) {
      if (clause.kind !== 'next') continue;
      for (const fact of this.#heads(clause, facts)) this.#add(next, clause.head.relation, fact);
    }
    this.#expired = new Map(
      this.#sites().map(({ name, relation }) => {
        const before = this.#expired.get(name) ?? new Set();
        const now = all(facts, relation).filter(
          (fact) => before.has(keyOfFact(fact)) || facts.get(name)?.has(keyOfFact(fact)) === true,
        );
        return [name, new Set(now.map(keyOfFact))];
      }),
    );
    this.#diskBefore = this.#phase === 'fresh' ? null : this.#disk;
    this.#disk = new Map();
    for (const relation of this.#role.relations.filter((each) => each.durable)) {
      const kept = this.#carries(relation.name) ? next : facts;
      for (const fact of all(kept, relation.name)) this.#add(this.#disk, relation.name, fact);
    }
    this.#carried = next;
    this.#phase = 'running';
    // Only the final facts of the tick decide whether it faults.
    this.#isFaulty = false;
    const heads = this.#role.clauses.map(
      (clause) => new Set(this.#heads(clause, facts).map(keyOfFact)),
    );
    return {
      facts: (relation) => all(facts, relation).toSorted(compareFacts),
      sent,
      heads,
      isFaulty: this.#isFaulty,
    };
  }

  /** Crashes and restarts from the disk. With `lost`, the crash precedes the last flush. */
  restart(lastFlush: 'kept' | 'lost'): void {
    const disk = lastFlush === 'kept' ? this.#disk : this.#diskBefore;
    const isFresh = this.#phase === 'fresh' || disk === null;
    this.#disk = isFresh ? new Map() : disk;
    this.#diskBefore = isFresh ? null : disk;
    this.#carried = new Map();
    for (const [name, facts] of this.#disk) if (this.#carries(name)) this.#carried.set(name, facts);
    this.#held = new Map();
    this.#expired = new Map();
    this.#phase = isFresh ? 'fresh' : 'restarted';
  }

  #carries(relation: string): boolean {
    return this.#role.clauses.some(
      (clause) => clause.kind === 'next' && clause.head.relation === relation,
    );
  }

  #isDurable(name: string): boolean {
    return this.#role.relations.some((relation) => relation.name === name && relation.durable);
  }

  #start(inputs: readonly NaiveInput[]): Facts {
    const facts: Facts = new Map();
    for (const relation of this.#role.relations) {
      for (const fact of all(this.#carried, relation.name)) this.#add(facts, relation.name, fact);
      for (const fact of all(this.#disk, relation.name)) {
        this.#add(facts, `stable ${relation.name}`, fact);
      }
    }
    for (const role of this.#program.roles) {
      for (let m = 0; m < this.#members(role.name); m++) this.#add(facts, role.name, [m]);
    }
    for (const table of this.#role.statics) {
      for (const row of table.facts) {
        this.#add(
          facts,
          table.name,
          row.map((e) => this.#evaluate(e, new Map())),
        );
      }
    }
    if (this.#phase !== 'running') {
      for (const { relation, args } of this.#role.initial) {
        if (this.#phase === 'restarted' && this.#isDurable(relation)) continue;
        this.#add(
          facts,
          relation,
          args.map((e) => this.#evaluate(e, new Map())),
        );
      }
    }
    for (const { name, fact } of inputs) this.#add(facts, name, fact);
    return facts;
  }

  /** Groups the relations by the depth of negations and aggregates below them. */
  #strata(): readonly (readonly string[])[] {
    const level = new Map(this.#role.relations.map(({ name }) => [name, 0]));
    const now = this.#role.clauses.filter((clause) => clause.kind === 'now');
    for (let round = 0; round <= level.size; round++) {
      for (const clause of now) {
        const own = level.get(clause.head.relation) ?? 0;
        const below = clause.body.map((literal) => this.#levelBelow(literal, clause, level));
        const overs = clause.head.args.map((arg) =>
          arg.kind === 'aggregate' && arg.fallback !== null
            ? (level.get(arg.fallback.over.relation) ?? -1) + 1
            : 0,
        );
        level.set(clause.head.relation, Math.max(own, ...below, ...overs));
      }
    }
    const last = Math.max(0, ...level.values());
    return Array.from({ length: last + 1 }, (_, at) =>
      [...level].filter(([, its]) => its === at).map(([name]) => name),
    );
  }

  #levelBelow(literal: Literal, clause: Clause, level: ReadonlyMap<string, number>): number {
    if (literal.kind !== 'atom' && literal.kind !== 'negated') return 0;
    const its = level.get(literal.atom.relation);
    if (its === undefined) return 0;
    const aggregates = clause.head.args.some((arg) => arg.kind !== 'plain');
    return literal.kind === 'negated' || aggregates ? its + 1 : its;
  }

  #fixpoint(facts: Facts, stratum: readonly string[]): void {
    for (let changed = true; changed; ) {
      changed = false;
      for (const clause of this.#role.clauses) {
        if (clause.kind !== 'now' || !stratum.includes(clause.head.relation)) continue;
        for (const fact of this.#heads(clause, facts)) {
          if (this.#add(facts, clause.head.relation, fact)) changed = true;
        }
      }
    }
  }

  #send(facts: Facts): readonly string[] {
    const sent = new Set<string>();
    const held = new Map<string, ReadonlySet<string>>();
    for (const clause of this.#role.clauses) {
      if (clause.kind !== 'send') continue;
      const now = this.#heads(clause, facts).map(
        (fact) => `${clause.head.relation}@${String(fact[0])} ${keyOfFact(fact.slice(1))}`,
      );
      const before = this.#held.get(clause.id) ?? new Set();
      const event = clause.body.some((literal) => this.#isEvent(literal, []));
      for (const text of now) if (event || !before.has(text)) sent.add(text);
      held.set(clause.id, new Set(now));
    }
    this.#held = held;
    return [...sent].sort();
  }

  /**
   * Whether the literal holds only in a tick with input. `seen` has the relations being visited.
   */
  #isEvent(literal: Literal, seen: readonly string[]): boolean {
    if (literal.kind === 'expired') return true;
    if (literal.kind !== 'atom') return false;
    const name = literal.atom.relation;
    if (seen.includes(name)) return true;
    if (this.#role.timers.some((timer) => timer.name === name)) return true;
    if (this.#program.channels.some((channel) => channel.name === name)) return true;
    if (!this.#role.relations.some((relation) => relation.name === name)) return false;
    if (this.#role.initial.some((fact) => fact.relation === name)) return false;
    return this.#role.clauses
      .filter((clause) => clause.head.relation === name && clause.kind !== 'send')
      .every((clause) => {
        if (clause.kind === 'next') return false;
        const overs = clause.head.args.flatMap((arg) =>
          arg.kind === 'aggregate' && arg.fallback !== null ? [arg.fallback.over] : [],
        );
        const needed: readonly Literal[] =
          overs.length > 0 ? overs.map((atom) => ({ kind: 'atom', atom })) : clause.body;
        return needed.some((each) => this.#isEvent(each, [...seen, name]));
      });
  }

  #heads(clause: Clause, facts: Facts): readonly Fact[] {
    return this.#headsWithFaults(clause, facts).filter((fact) => !fact.includes(Number.NaN));
  }

  #headsWithFaults(clause: Clause, facts: Facts): readonly Fact[] {
    const { args, destination } = clause.head;
    const fallback = args.flatMap((arg) =>
      arg.kind === 'aggregate' && arg.fallback !== null ? [arg.fallback] : [],
    )[0];
    if (fallback !== undefined && all(facts, fallback.over.relation).length === 0) return [];
    const row = args.flatMap((arg) => (isPlain(arg) ? [arg.value] : arg.of));
    const bindings = this.#solve(
      clause.body,
      destination === null ? row : [destination, ...row],
      facts,
    );
    const place = (b: Binding): readonly Value[] =>
      destination === null ? [] : [this.#evaluate(destination, b)];
    if (args.every((arg) => arg.kind === 'plain')) {
      return bindings.map((b) => [
        ...place(b),
        ...args.map((arg) => this.#evaluate(plain(arg), b)),
      ]);
    }
    const keyOf = (b: Binding): string =>
      keyOfFact([...place(b), ...args.filter(isPlain).map((a) => this.#evaluate(a.value, b))]);
    const index = args.find((arg) => arg.kind === 'index');
    if (index !== undefined) return this.#ranked(index.of, args, bindings, place);
    const groups = new Map<string, Binding[]>();
    for (const b of bindings) groups.set(keyOf(b), [...(groups.get(keyOf(b)) ?? []), b]);
    if (fallback !== undefined) {
      const defaults = [...args.filter(isPlain).map(plain), fallback.value];
      const over = this.#solve([{ kind: 'atom', atom: fallback.over }], defaults, facts);
      return over.map((b) => {
        const group = groups.get(keyOf(b)) ?? [];
        return [...place(b), ...args.flatMap((arg) => this.#column(arg, b, group))];
      });
    }
    return [...groups.values()].map((group) => {
      const first = group[0] ?? new Map();
      return [...place(first), ...args.flatMap((arg) => this.#column(arg, first, group))];
    });
  }

  #ranked(
    of: readonly Expression[],
    args: readonly HeadArgument[],
    bindings: readonly Binding[],
    place: (b: Binding) => readonly Value[],
  ): readonly Fact[] {
    const tupleOf = (b: Binding): Fact => of.map((e) => this.#evaluate(e, b));
    return bindings.map((b) => {
      const smaller = new Set(
        bindings
          .map(tupleOf)
          .filter((other) => compareFacts(other, tupleOf(b)) < 0)
          .map(keyOfFact),
      );
      return [
        ...place(b),
        ...args.map((arg) => (isPlain(arg) ? this.#evaluate(arg.value, b) : smaller.size)),
      ];
    });
  }

  #column(arg: HeadArgument, first: Binding, group: readonly Binding[]): readonly Value[] {
    if (isPlain(arg)) return [this.#evaluate(arg.value, first)];
    const tuples = new Map(
      group.map((b) => {
        const tuple = arg.of.map((e) => this.#evaluate(e, b));
        return [keyOfFact(tuple), tuple] as const;
      }),
    );
    const sorted = [...tuples.values()].sort(compareFacts);
    const one = (tuple: Fact): Value => (tuple.length === 1 ? (tuple[0] as Value) : tuple);
    if (arg.kind === 'index') throw new Error('ranked elsewhere');
    if (sorted.length === 0) return [this.#evaluate(arg.fallback?.value as Expression, first)];
    switch (arg.aggregate) {
      case 'count':
        return [sorted.length];
      case 'sum':
        return [
          inRange(sorted.reduce((sum, [x]) => sum + BigInt(x as number), 0n)) ?? this.#fault(),
        ];
      case 'min':
        return sorted[0] as Fact;
      case 'max':
        return sorted.at(-1) as Fact;
      case 'collect':
        return [sorted.map(one)];
      case 'choose':
        return [one(sorted[0] as Fact)];
    }
  }

  /** Returns the valuations of a body in which no literal is false (docs/reference/language.md). */
  #valuations(body: readonly Literal[], facts: Facts): readonly Valuation[] {
    let matches: readonly Match[] = [{ binding: new Map(), equations: [] }];
    for (const literal of body) {
      if (literal.kind === 'condition' || literal.kind === 'bind' || literal.kind === 'negated')
        continue;
      const candidates = all(facts, nameOf(literal, this.#program));
      matches = matches.flatMap((match) =>
        candidates.flatMap((fact) => extend(match, literal.atom.args, fact) ?? []),
      );
    }
    const binds = body.filter((literal) => literal.kind === 'bind');
    return matches.flatMap((match) => {
      const binding = new Map(match.binding);
      for (const { variable, value } of binds.flatMap(() => binds)) {
        if (binding.has(variable) || !isKnown(value, binding)) continue;
        binding.set(variable, this.#attempt(value, binding));
      }
      const truths = [
        ...match.equations.map(([arg, value]) => areEqual(this.#attempt(arg, binding), value)),
        ...body.map((literal) => this.#truthOf(literal, binding, facts)),
      ];
      return truths.includes(false) ? [] : [{ binding, isTrue: !truths.includes(null) }];
    });
  }

  /** Returns null for a literal that is neither true nor false. Positive atoms have matched. */
  #truthOf(literal: Literal, binding: Binding, facts: Facts): Value | null {
    if (literal.kind === 'condition') return this.#attempt(literal.expression, binding);
    if (literal.kind === 'bind') {
      return areEqual(this.#attempt(literal.value, binding), binding.get(literal.variable) ?? null);
    }
    if (literal.kind !== 'negated') return true;
    const values = literal.atom.args.map((arg) =>
      arg.kind === 'wildcard' || !isKnown(arg, binding) ? undefined : this.#attempt(arg, binding),
    );
    if (values.includes(null)) return null;
    return !all(facts, literal.atom.relation).some((fact) =>
      values.every((value, at) => value === undefined || areEqual(value, fact[at] as Value)),
    );
  }

  /** Returns the valuations in which the body holds and the row is defined. */
  #solve(body: readonly Literal[], row: readonly Expression[], facts: Facts): readonly Binding[] {
    return this.#valuations(body, facts).flatMap(({ binding, isTrue }) => {
      if (isTrue && row.every((each) => this.#attempt(each, binding) !== null)) return [binding];
      this.#isFaulty = true;
      return [];
    });
  }

  #attempt(expression: Expression, binding: Binding): Value | null {
    return evaluate(expression, binding, { program: this.#program, me: this.#me });
  }

  #evaluate(expression: Expression, binding: Binding): Value {
    return this.#attempt(expression, binding) ?? this.#fault();
  }

  /** Records a fault, and returns the value that marks a head fact as faulty. */
  #fault(): Value {
    this.#isFaulty = true;
    return Number.NaN;
  }

  #sites(): readonly { name: string; relation: string }[] {
    return this.#role.clauses
      .flatMap((clause) => clause.body)
      .flatMap((literal) =>
        literal.kind === 'expired'
          ? [{ name: nameOf(literal, this.#program), relation: literal.atom.relation }]
          : [],
      );
  }

  /**
   * Adds a fact and returns whether it is new. A lattice column is merged as `max<int>`, the only
   * lattice supported.
   */
  #add(facts: Facts, name: string, fact: Fact): boolean {
    const relation = facts.get(name) ?? new Map<string, Fact>();
    facts.set(name, relation);
    const columns = this.#role.relations.find((each) => each.name === name)?.columns ?? [];
    const lattice = columns.findIndex((column) => column.type.kind === 'lattice');
    const rest = (f: Fact): string => keyOfFact(f.filter((_, at) => at !== lattice));
    for (const [key, other] of lattice < 0 ? [] : relation) {
      if (rest(other) !== rest(fact)) continue;
      if (compareValues(other[lattice] as Value, fact[lattice] as Value) >= 0) return false;
      relation.delete(key);
    }
    const had = relation.has(keyOfFact(fact));
    relation.set(keyOfFact(fact), fact);
    return !had;
  }
}
