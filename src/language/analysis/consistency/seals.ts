/**
 * Shows that a clause reads only data that is already complete: a seal, in the sense of Blazes
 * (Alvaro et al., ICDE 2014). Negation and aggregation of such data are monotone.
 *
 * The argument assumes that the body holds now, takes an arbitrary matching fact of a later tick,
 * and shows that this fact holds now too. It unfolds both into their derivations, and equates terms
 * by functional dependencies (the chase of Maier, Mendelzon and Sagiv, 1979). A fact holds now if
 *
 * - a fact with its key holds now;
 * - a count over a finite domain that includes its key has reached the size of the domain; or
 * - its absence would derive a fact that is known to be absent.
 */

import { at } from '../../../base/assert.ts';
import { repeatUntilStable, sum } from '../../../base/collections.ts';
import { atom, binary, call } from '../../ir/build.ts';
import { type Atom, type Clause, defaultAtoms, type Literal, widthOf } from '../../ir/clause.ts';
import { type Expression, int, variablesOf, WILDCARD } from '../../ir/expression.ts';
import type { Program, Role } from '../../ir/program.ts';
import { isExternal, isStatic, roleNamed } from '../../ir/schema.ts';
import { membersOf } from '../../ir/size.ts';
import { variableTypes } from '../../ir/typing.ts';
import { isAggregating } from '../clause-shape.ts';
import { type Dataflow, groupColumns, isView, type Producer, type Stream } from './dataflow.ts';
import { entails, inequalitiesOf, slackOf } from './inequalities.ts';
import {
  covers,
  type Instance,
  type Premises,
  replaced,
  sameTerm,
  termKey,
  Unknowns,
} from './terms.ts';

/** The number of nested clauses that an argument unfolds, and the number of all that it unfolds. */
const depthMax = 5;
const unfoldingsMax = 400;

/** What is assumed in one branch of an argument. */
class Knowledge {
  /** The facts that hold now, and those that hold in some tick. */
  now: readonly Atom[] = [];
  ever: readonly Atom[] = [];
  absent: readonly Atom[] = [];
  tests: readonly Expression[] = [];
  values = new Map<string, Expression>();

  copy(): Knowledge {
    return Object.assign(new Knowledge(), this, { values: new Map(this.values) });
  }

  resolve(term: Expression): Expression {
    return replaced(term, (sub) => {
      const value = sub.kind === 'variable' ? this.values.get(sub.name) : undefined;
      return value && this.resolve(value);
    });
  }

  get conditions(): readonly Expression[] {
    return this.tests.map((each) => this.resolve(each));
  }

  same(a: Expression, b: Expression): boolean {
    return sameTerm(this.resolve(a), this.resolve(b));
  }

  assumes(condition: Expression): boolean {
    return this.tests.some((test) => this.same(test, condition));
  }

  resolveAtom({ relation, args }: Atom): Atom {
    const resolved = args.map((arg) => this.resolve(arg));
    return atom(relation, resolved);
  }

  covers(pattern: Atom, fact: Atom): boolean {
    if (pattern.relation !== fact.relation) return false;
    return covers(this.resolveAtom(pattern), this.resolveAtom(fact));
  }

  /**
   * Returns a copy in which `pattern` takes the values of `target`. Only unknowns younger than
   * `oldest` get a value, so that nothing new is assumed about the others.
   */
  matching(pattern: Atom, target: Atom, oldest: string): Knowledge {
    const after = this.copy();
    for (const [column, arg] of pattern.args.entries()) {
      const term = after.resolve(arg);
      if (term.kind === 'variable' && term.name > oldest)
        after.equate(term, target.args[column] ?? WILDCARD);
    }
    return after;
  }

  /** Records an equality by defining the younger unknown. Other equalities are forgotten. */
  equate(one: Expression, other: Expression): void {
    const [a, b] = [this.resolve(one), this.resolve(other)];
    if (a.kind === 'wildcard' || b.kind === 'wildcard') return;
    const isFirstYounger = a.kind === 'variable' && (b.kind !== 'variable' || a.name > b.name);
    const [unknown, value] = isFirstYounger ? [a, b] : [b, a];
    if (unknown.kind === 'variable' && !variablesOf(value).includes(unknown.name)) {
      this.values.set(unknown.name, value);
    }
  }
}

/** A finite set that contains every counted value of a group. */
interface Domain {
  readonly size: Expression;
  readonly includes: (known: Knowledge, value: Expression) => boolean;
}

/** A count that has reached the size of its domain, so its body holds for each value in it. */
interface FullCount extends Domain {
  readonly producer: Producer;
  readonly fact: Atom;
  readonly column: number;
  readonly counted: Expression;
}

/** An arbitrary counted value of a group, and the conditions that it meets. */
interface CountedValue {
  readonly value: Expression;
  readonly conditions: readonly Expression[];
  /** Checks that a term is the same for all valuations of the group, as a bound must be. */
  readonly isShared: (term: Expression) => boolean;
}

/** Answers questions about the ticks after one in which the body of a clause holds. */
export class Seals {
  readonly #flow: Dataflow;
  readonly #role: Role;
  readonly #keepsFacts: (stream: Stream) => boolean;
  readonly #unknowns = new Unknowns();
  readonly #known = new Knowledge();
  readonly #body: Instance;
  readonly #counts: readonly FullCount[];
  #unfoldings = 0;

  /** `keepsFacts` tells whether every fact of a stream, once it holds, holds unchanged for ever. */
  constructor(
    flow: Dataflow,
    role: Role,
    body: Clause['body'],
    keepsFacts: (stream: Stream) => boolean,
  ) {
    this.#flow = flow;
    this.#role = role;
    this.#keepsFacts = keepsFacts;
    this.#body = this.#unknowns.instance(body);
    this.#assume(this.#known, this.#body, 'now');
    this.#counts = this.#known.now.flatMap((fact) => this.#fullCounts(fact));
  }

  /** Checks that the facts that match an atom of the body never change again. */
  isFinal(pattern: Atom): boolean {
    const fact = atom(pattern.relation, pattern.args.map(this.#body.term));
    const isFull = this.#counts.some(
      (count) => this.#known.covers(fact, count.fact) && this.#isOnlyResult(count),
    );
    this.#unfoldings = 0;
    return isFull || this.#isFinal(this.#known, fact, 0);
  }

  /** Checks that the group of the head never gains or loses a valuation. */
  isGroupFinal(producer: Producer): boolean {
    const group = atom(producer.target.name, groupColumns(producer).map(this.#body.term));
    this.#unfoldings = 0;
    return this.#derivesNothingNew(this.#known, producer, group, 0);
  }

  /** A full count stays full if its body stays true, but other aggregates beside it may change. */
  #isOnlyResult({ producer, column }: FullCount): boolean {
    return (
      groupColumns(producer).every(({ kind }, index) => index === column || kind !== 'wildcard') &&
      producer.clause.body.every(({ kind }) => kind !== 'negated') &&
      this.#flow.readBy(producer).every(this.#keepsFacts)
    );
  }

  #stream({ relation }: Atom): Stream {
    return this.#flow.at(this.#role, relation);
  }

  /** Checks that the facts of a relation are exactly those that its clauses derive in this tick. */
  #isDerived(stream: Stream): boolean {
    if (!stream.isPersisted) return isView(stream);
    // Persistence adds nothing to clauses that never retract a fact.
    const lasts = (source: Stream): boolean =>
      !source.isEvent &&
      (source.isPersisted ||
        isStatic(source.kind) ||
        this.#keepsFacts(source) ||
        (isView(source) && this.#flow.sourcesOf(source).every(this.#keepsFacts)));
    return (
      this.#keepsFacts(stream) &&
      isView({ ...stream, isPersisted: false }) &&
      this.#flow.sourcesOf(stream).every(lasts)
    );
  }

  #onlyProducer(fact: Atom): Producer | undefined {
    const stream = this.#stream(fact);
    return stream.producers.length === 1 && this.#isDerived(stream)
      ? stream.producers[0]
      : undefined;
  }

  /** Returns an arbitrary valuation that contributes to a fact. */
  #derivation(known: Knowledge, producer: Producer, { args }: Atom): Instance {
    const instance = this.#unknowns.instance(producer.clause.body);
    for (const [column, value] of groupColumns(producer).entries()) {
      known.equate(instance.term(value), at(args, column));
    }
    return instance;
  }

  /** Adds premises, with the bodies of the clauses that alone can have derived them. */
  #assume(known: Knowledge, premises: Premises, when: 'now' | 'ever', depth = 0): void {
    known.ever = [...known.ever, ...premises.present];
    known.tests = [...known.tests, ...premises.conditions];
    if (when === 'now') {
      known.now = [...known.now, ...premises.present];
      known.absent = [...known.absent, ...premises.absent];
    }
    for (const test of premises.conditions) {
      if (test.kind === 'binary' && test.operator === '==') known.equate(test.left, test.right);
    }
    for (const fact of depth < depthMax ? premises.present : []) {
      const producer = this.#onlyProducer(fact);
      if (producer === undefined || this.#unfoldings++ > unfoldingsMax) continue;
      const instance = this.#derivation(known, producer, fact);
      this.#assume(known, this.#groups(producer, instance) ?? instance, when, depth + 1);
    }
    if (depth === 0) this.#chase(known);
  }

  /** Returns what defines the groups of an aggregate with a default, or null for other clauses. */
  #groups({ clause }: Producer, { term }: Instance): Premises | null {
    const present = defaultAtoms(clause).map(({ relation, args }) =>
      this.#unknowns.filled(atom(relation, args.map(term))),
    );
    return present.length === 0 ? null : { present, absent: [], conditions: [] };
  }

  /** Equates the columns that two facts must share because they agree on a key. */
  #chase(known: Knowledge): void {
    const pairs = known.ever.flatMap((a, index) => {
      const later = known.ever.slice(index + 1);
      return later.filter(({ relation }) => relation === a.relation).map((b) => ({ a, b }));
    });
    repeatUntilStable(known.values, () => {
      for (const { a, b } of pairs) {
        const equal = [...a.args.keys()].filter((c) => known.same(at(a.args, c), at(b.args, c)));
        for (const column of this.#flow.determined(this.#stream(a), equal)) {
          known.equate(at(a.args, column), at(b.args, column));
        }
      }
    });
  }

  #isFinal(outer: Knowledge, pattern: Atom, depth: number): boolean {
    const stream = this.#stream(pattern);
    if (isStatic(stream.kind)) return true;
    if (depth > depthMax || this.#unfoldings++ > unfoldingsMax) return false;
    if (this.#keepsFacts(stream) && this.#holdsNow(outer, this.#unknowns.filled(pattern)))
      return true;
    return (
      this.#isDerived(stream) &&
      stream.producers.every((each) => this.#derivesNothingNew(outer, each, pattern, depth + 1))
    );
  }

  #derivesNothingNew(outer: Knowledge, producer: Producer, pattern: Atom, depth: number): boolean {
    const { head, body } = producer.clause;
    // A rank depends on other groups.
    const hasRank = head.args.some(({ kind }) => kind === 'index');
    if (hasRank || body.some(dependsOnTime)) return false;
    const matched = outer.copy();
    const instance = this.#derivation(matched, producer, pattern);
    const areFinal = (premises: Premises): boolean => {
      const known = matched.copy();
      this.#assume(known, premises, 'ever');
      const reads = [...premises.present, ...premises.absent];
      return reads.every((read) => this.#isFinal(known, read, depth));
    };
    const groups = this.#groups(producer, instance);
    return areFinal(instance) && (groups === null || areFinal(groups));
  }

  /** Checks that a fact holds now if it ever holds. */
  #holdsNow(outer: Knowledge, fact: Atom): boolean {
    const known = outer.copy();
    this.#assume(known, { present: [fact], absent: [], conditions: [] }, 'ever');
    const isKnown = (): boolean => known.now.some((each) => known.covers(fact, each));
    if (isKnown()) return true;
    for (const count of this.#counts) {
      for (const value of fact.args.filter((arg) => count.includes(known, known.resolve(arg)))) {
        const instance = this.#derivation(known, count.producer, count.fact);
        known.equate(instance.term(count.counted), value);
        this.#assume(known, instance, 'now');
      }
    }
    const present: Atom[] = [];
    for (const absent of known.absent) {
      for (const producer of this.#stream(absent).producers) {
        const implied = this.#impliedByAbsence(known, absent, producer, fact);
        if (implied !== null) present.push(implied);
      }
    }
    this.#assume(known, { present, absent: [], conditions: [] }, 'now');
    return isKnown();
  }

  /**
   * Reasons by contraposition. With `missing(k) :- due(k, n), !got(k, n, _)` as the producer, if
   * `missing(k)` is absent and `due(k, n)` holds, then some `got(k, n, _)` holds. Returns that
   * fact, or null if nothing follows. Where the clause leaves a choice, it matches `wanted`.
   */
  #impliedByAbsence(known: Knowledge, absent: Atom, producer: Producer, wanted: Atom): Atom | null {
    const { clause } = producer;
    if (clause.kind !== 'now' || isAggregating(clause)) return null;
    if (clause.body.some(dependsOnTime)) return null;
    const oldest = termKey(this.#unknowns.fresh());
    const body = this.#unknowns.instance(clause.body);
    const [negated] = body.absent;
    if (body.absent.length !== 1 || negated?.relation !== wanted.relation) return null;

    const head = atom(absent.relation, groupColumns(producer).map(body.term));
    let valuations = [known.matching(head, absent, oldest).matching(negated, wanted, oldest)];
    for (const premise of body.present) {
      valuations = valuations.flatMap((valuation) => this.#joined(valuation, premise, oldest));
    }
    const derivesHead = (valuation: Knowledge): boolean =>
      valuation.covers(absent, head) && body.conditions.every((test) => valuation.assumes(test));
    const valuation = valuations.find(derivesHead);
    return valuation === undefined ? null : this.#unknowns.filled(valuation.resolveAtom(negated));
  }

  /** Extends a valuation in each way that makes `premise` a fact that is known to hold now. */
  #joined(known: Knowledge, premise: Atom, oldest: string): readonly Knowledge[] {
    const { kind } = this.#stream(premise);
    // The list of an internal role's members has every id of that role.
    const role = roleNamed(this.#flow.program, premise.relation);
    if (kind === 'members' && role?.external === false) return [known];
    const extensions: Knowledge[] = [];
    for (const fact of kind === 'static' ? known.ever : known.now) {
      if (fact.relation !== premise.relation) continue;
      const extension = known.matching(premise, fact, oldest);
      if (extension.covers(premise, fact)) extensions.push(extension);
    }
    return extensions;
  }

  #fullCounts(fact: Atom): readonly FullCount[] {
    const producer = this.#onlyProducer(fact);
    if (producer === undefined) return [];
    const { args } = producer.clause.head;
    return args.flatMap((arg, index) => {
      if (arg.kind !== 'aggregate' || arg.aggregate !== 'count' || arg.of.length !== 1) return [];
      if (arg.fallback !== null && !sameTerm(arg.fallback.value, int(0))) return [];
      const column = sum(args.slice(0, index).map(widthOf));
      const counted = at(arg.of, 0);
      const result = this.#known.resolve(at(fact.args, column));
      return this.#domains(producer, fact, counted)
        .filter(({ size }) => entails(this.#flow.program, this.#known.conditions, [size, result]))
        .map((domain) => ({ ...domain, producer, fact, column, counted }));
    });
  }

  #domains(producer: Producer, fact: Atom, counted: Expression): readonly Domain[] {
    const { program } = this.#flow;
    const types = variableTypes(program, this.#role, producer.clause.body);
    const type = counted.kind === 'variable' ? types.get(counted.name) : undefined;
    const value = this.#countedValue(producer, fact, counted);
    const collections = collectionDomains(value);
    if (type?.kind === 'int') return [...rangeDomains(program, value), ...collections];
    if (type?.kind !== 'id' || isExternal(program, type.role)) return collections;
    return [...collections, this.#memberDomain(type.role)];
  }

  #countedValue(producer: Producer, fact: Atom, counted: Expression): CountedValue {
    const group = this.#known.copy();
    const oldest = termKey(this.#unknowns.fresh());
    const instance = this.#derivation(group, producer, fact);
    this.#assume(group, instance, 'ever');
    return {
      value: group.resolve(instance.term(counted)),
      conditions: group.conditions,
      // Only the unknowns from before the derivation are common to all valuations.
      isShared: (term) => variablesOf(term).every((name) => name < oldest),
    };
  }

  /** A value is a member of the role if some fact has it in a column of that role's ids. */
  #memberDomain(role: string): Domain {
    const idsIn = (fact: Atom): readonly Expression[] =>
      fact.args.filter((_, column) => {
        const type = this.#stream(fact).columns[column]?.type;
        return type?.kind === 'id' && type.role === role;
      });
    return {
      size: int(membersOf(this.#flow.program, role)),
      includes: (known, value) => known.ever.flatMap(idsIn).some((id) => known.same(id, value)),
    };
  }
}

function dependsOnTime({ kind }: Literal): boolean {
  return kind === 'stable' || kind === 'expired';
}

/** Returns the collection of each condition `contains(collection, value)`. */
function collectionDomains({ value, conditions, isShared }: CountedValue): readonly Domain[] {
  const collections = conditions
    .filter((test) => test.kind === 'call')
    .filter((test) => test.function === 'contains' && sameTerm(test.args[1], value))
    .map((test) => at(test.args, 0));
  return collections.filter(isShared).map((items) => ({
    size: call('size', items),
    includes: (known, item) => known.assumes(call('contains', items, item)),
  }));
}

/** Returns the range between each lower bound and each upper bound of an integer. */
function rangeDomains(program: Program, counted: CountedValue): readonly Domain[] {
  const range = (low: Expression, high: Expression): Domain => ({
    size: binary(binary(high, '-', low), '+', int(1)),
    includes: (known, each) =>
      entails(program, known.conditions, [known.resolve(low), each]) &&
      entails(program, known.conditions, [each, known.resolve(high)]),
  });
  const { lower, upper } = boundsOf(program, counted);
  return lower.flatMap((low) => upper.map((high) => range(low, high)));
}

/** Solves each inequality for the value, if that occurs once and with a factor of 1 or -1. */
function boundsOf(program: Program, { value, conditions, isShared }: CountedValue) {
  const valueKey = termKey(value);
  const withoutValue = (term: Expression): Expression =>
    replaced(term, (sub) => (sameTerm(sub, value) ? int(0) : undefined));
  const lower: Expression[] = [];
  const upper: Expression[] = [];
  for (const [low, high] of conditions.flatMap(inequalitiesOf)) {
    const { factors } = slackOf(program, [low, high]);
    const occurrences = [...factors.keys()].filter((key) => key.includes(valueKey));
    if (occurrences.length !== 1) continue;
    if (factors.get(valueKey) === 1) lower.push(withoutValue(binary(low, '-', high)));
    if (factors.get(valueKey) === -1) upper.push(withoutValue(binary(high, '-', low)));
  }
  return { lower: lower.filter(isShared), upper: upper.filter(isShared) };
}
