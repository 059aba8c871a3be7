/**
 * Compares a role with a version of it that lacks some facts. For each missing fact, the plan has
 * one that is as good in an order from the witness. All other relations and all messages must be
 * the same (docs/explanations/correctness.md#dominated-facts).
 *
 * As in `compare.ts`, the obligations assume this of what a clause reads and show it for what the
 * clause derives.
 */

import { at } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { type Clause, type ClauseKind, namesReadBy } from '../../language/ir/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { inboundChannels, relationsIn } from '../../language/ir/schema.ts';
import { type Column, hasLattice, printType, type Type } from '../../language/ir/type.ts';
import { and, equal, implies, or } from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import type { Sort } from '../smt/sort.ts';
import { Aggregates, AggregatingTick, isAsGood } from './aggregates.ts';
import type { Source } from './clause.ts';
import {
  type Comparison,
  derivationsOf,
  noNewFaults,
  sameFacts,
  sameMessages,
  sameTypes,
} from './compare.ts';
import { nothing } from './execution.ts';
import { all, arbitrary, type Fact, type FactSet, isSameSet, isSubset, some } from './logic.ts';
import { covered, demand, type Statement } from './proof.ts';
import { demandedMessages, type Step } from './rewrite.ts';
import { clausesOf, type Derivation, relationNamed, sentBy, Tick, union } from './tick.ts';
import type { Order, Orders } from './witness.ts';

/** How the two versions of a role differ. */
export interface Difference {
  /** The plan's version. Without it, the original's text runs on both sides. */
  readonly image?: Role;
  /** The relations of which the plan lacks dominated facts. */
  readonly orders?: Orders;
  /** A channel on which the two sides receive different batches. */
  readonly batch?: { readonly channel: string; readonly original: FactSet; readonly plan: FactSet };
  /** The only new relation that carries facts. The caller must call `checkRecord`. */
  readonly record?: string;
}

/** Facts that are as good as stored: the facts that the plan carries dominate them. */
export interface Absorbed {
  readonly now: FactSet;
  readonly next: FactSet;
}

/** Corresponding ticks of the original and the plan. */
export class Thinning {
  readonly original: AggregatingTick;
  readonly plan: AggregatingTick;
  /** The views that may differ. They are replaced by their definitions. */
  readonly unfolded: ReadonlySet<string>;
  readonly #step: Step;
  readonly #difference: Difference;
  readonly #orders: ReadonlyMap<string, Order>;
  readonly #given: Statement[] = [];

  constructor(step: Step, role: Role, difference: Difference) {
    const { image = role, batch, record } = difference;
    this.#step = step;
    this.#difference = difference;
    this.#orders = new Map(Object.entries(difference.orders ?? {}));
    const isNew = (name: string): boolean => relationNamed(role, name) === undefined;
    const added = image.relations.map(({ name }) => name).filter(isNew);
    const roots = [...this.#orders.keys(), ...(batch === undefined ? [] : [batch.channel])];
    const views = viewsOver(step.before, role, image, [...roots, ...added]);
    this.unfolded = new Set(
      [...views, ...added].filter((name) => !this.#orders.has(name) && name !== record),
    );
    const isChosen = (clause: Clause): boolean =>
      this.differs(clause) || added.includes(clause.head.relation);
    const shared = new Aggregates(step.proof);
    const tick = (program: Program, of: Role, side: 'original' | 'plan') =>
      new AggregatingTick({ program, role: of }, (s) => this.#contents(s, side), shared, isChosen);
    this.original = tick(step.before, role, 'original');
    this.plan = tick(difference.image === undefined ? step.before : step.after, image, 'plan');
    this.#checkDeclarations(added);
  }

  /** Checks whether the clause reads something that may differ. */
  differs(clause: Clause): boolean {
    return namesReadBy(clause).some(
      (name) =>
        this.#orders.has(name) ||
        this.unfolded.has(name) ||
        name === this.#difference.batch?.channel,
    );
  }

  get #comparison(): Comparison {
    const { original } = this;
    // A better order or invariant could still show a step whose obligations fail.
    return { proof: this.#step.proof, original, given: [...this.#given], isSufficient: true };
  }

  /** Adds an obligation that may use the definitions of `names` and of their inputs. */
  #claim(lemma: string, title: string, goal: Formula, names: readonly string[]): void {
    const { proof, given = [], isSufficient = false } = this.#comparison;
    const premises = () => this.original.premises(names);
    proof.claim({ lemma, title, goal, given, premises, isSufficient });
  }

  /** Shows that the plan keeps the relations, sends the messages and adds no fault. */
  compare(absorbed: ReadonlyMap<string, Absorbed>): void {
    const { original, plan } = this;
    const comparison = this.#comparison;
    for (const { name } of original.role.relations) {
      if (this.unfolded.has(name)) continue;
      const stored = absorbed.get(name);
      for (const kind of ['now', 'next'] as const) this.#keeps(name, kind, stored?.[kind]);
      if (stored !== undefined) this.#staysAbsorbed(name, stored);
    }
    for (const name of sentBy([original.role, plan.role])) {
      const images = derivationsOf(() => plan, 'send', name);
      sameMessages(comparison, name, images);
    }
    noNewFaults(comparison, plan.role.name, plan.faults());
  }

  /**
   * Shows that the record starts empty, and that only a message changes it. The new record then has
   * only facts of `source`, so it is never larger than a relation of the original.
   */
  checkRecord(columns: readonly Column[], source: FactSet): Absorbed {
    const { plan } = this;
    const name = this.#difference.record ?? '';
    const declared = relationNamed(plan.role, name);
    demand(
      declared?.durable === false &&
        sameTypes(declared.columns, columns) &&
        relationNamed(this.original.role, name) === undefined &&
        clausesOf(plan.role, 'now', name).length === 0,
      `\`${name}\` is not a new volatile relation that records earlier ticks`,
    );
    covered(!hasLattice(declared.columns), `\`${name}\` merges what it records`);
    const [now, next] = [plan.facts(name), union(plan.derivations('next', name))];
    const sorts = plan.sorts(name);
    const arrivals = inboundChannels(plan.program, plan.role.name).map((channel) =>
      some(plan.sorts(channel.name), plan.facts(channel.name)),
    );
    const isReplaced = and([or(arrivals), isSubset(sorts, next, source)]);
    const goal = or([isSameSet(sorts, now, next), isReplaced]);
    this.#claim('record', `\`${name}\` holds only the facts of one earlier tick`, goal, []);
    return { now, next };
  }

  #contents({ kind, relation, delayMs }: Source, side: 'original' | 'plan'): FactSet | null {
    const { batch } = this.#difference;
    if (this.unfolded.has(relation)) return null;
    if (relation === batch?.channel) return batch[side];
    const facts = arbitrary(`${kind} ${delayMs} ${relation}`);
    if (!this.#orders.has(relation)) return facts;
    covered(kind === 'atom', `the disk or a delay could reveal what \`${relation}\` lacks`);
    if (side === 'original') return facts;
    return (fact) => and([facts(fact), arbitrary(`the plan has ${relation}`)(fact)]);
  }

  #checkDeclarations(added: readonly string[]): void {
    const { original, plan } = this;
    const declarations = ({ relations, statics, timers, initial }: Role): string =>
      JSON.stringify([
        relations.filter(({ name }) => !added.includes(name)),
        statics,
        timers,
        initial,
      ]);
    demand(
      declarations(original.role) === declarations(plan.role),
      `the declarations of \`${original.role.name}\` changed`,
    );
    for (const name of this.unfolded) {
      covered(plan.isView(name), `\`${name}\` has no counterpart in the original`);
      unwatched(this.#step, name);
    }
    for (const name of this.#orders.keys()) {
      demand(name !== this.#difference.batch?.channel, `\`${name}\` must not have an order`);
      covered(!hasLattice(original.columns(name)), `\`${name}\` merges its facts`);
      covered(
        demandedMessages(this.#step, name).length === 0,
        `an invariant needs all of \`${name}\``,
      );
      const dominated = this.#dominatedBy(name, plan.facts(name));
      this.#given.push({
        text: `the plan has a \`${name}\` fact that is as good as each of the original's`,
        formula: isSubset(original.sorts(name), original.facts(name), dominated),
      });
    }
  }

  /** Shows that the plan derives no new fact, and omits only dominated or absorbed ones. */
  #keeps(name: string, kind: ClauseKind, absorbed: FactSet = nothing): void {
    const { original, plan } = this;
    const [originals, images] = [original.derivations(kind, name), plan.derivations(kind, name)];
    demand(
      kind === 'now' || (originals.length === 0) === (images.length === 0),
      `only one program keeps \`${name}\``,
    );
    const title = `\`${name}\` ${kind === 'now' ? 'derives' : 'keeps'} facts as good as the original's`;
    const lemma = kind === 'now' ? 'tick' : 'state';
    const sorts = original.sorts(name);
    const isOpaque = (each: Derivation): boolean => each.kind !== 'plain';
    sameFacts(this.#comparison, {
      lemma,
      title,
      sorts,
      originals: originals.filter(isOpaque),
      images: images.filter(isOpaque).map((image) => () => image),
      share: null,
    });
    const [wanted, found] = [plainFacts(originals), plainFacts(images)];
    const goal = all(sorts, (fact) =>
      and([
        implies(found(fact), wanted(fact)),
        implies(wanted(fact), or([absorbed(fact), this.#dominatedBy(name, found)(fact)])),
      ]),
    );
    const namesRead = originals.flatMap(({ clause }) => namesReadBy(clause));
    this.#claim(lemma, title, goal, namesRead);
  }

  /** The induction step for absorbed facts. There are none at the start or after a crash. */
  #staysAbsorbed(name: string, { now, next }: Absorbed): void {
    const { original, plan } = this;
    const derived = (kind: ClauseKind): FactSet => plainFacts(plan.derivations(kind, name));
    const dominates = (better: FactSet, facts: FactSet): Formula =>
      isSubset(plan.sorts(name), facts, this.#dominatedBy(name, better));
    const holds = dominates(plan.facts(name), (fact) => or([now(fact), derived('now')(fact)]));
    // The solver needs the definitions of the guards, and is slow to give up without them.
    const definitions = original
      .premises(clausesOf(original.role, 'next', name).flatMap(namesReadBy))
      .flatMap(({ standing, formula }) => (standing === 'known' ? formula : []));
    this.#claim(
      'absorbed',
      `\`${name}\` never loses a repeated fact, unless it keeps a better one`,
      implies(and([holds, ...definitions]), dominates(derived('next'), next)),
      [],
    );
  }

  /** Without an order, only a greater value in a lattice column makes a fact better. */
  #dominatedBy(name: string, better: FactSet): FactSet {
    const { original } = this;
    const order = this.#orders.get(name);
    if (order !== undefined) return dominatedBy(original.sorts(name), order, better);
    const types = original.columns(name).map(({ type }) => type);
    if (!hasLattice(original.columns(name))) return better;
    return (fact) =>
      some(original.sorts(name), (other) =>
        and([better(other), ...types.map((type, i) => includes(type, at(other, i), at(fact, i)))]),
      );
  }
}

/** States that merging the second value into the first changes nothing. */
function includes(type: Type, one: Term, other: Term): Formula {
  if (type.kind !== 'lattice') return equal(one, other);
  const { kind } = type.lattice;
  if (kind === 'min' || kind === 'max') return isAsGood(kind, [one], [other]);
  return or([equal(one, other), arbitrary(`includes in ${printType(type)}`)([one, other])]);
}

/** Returns the facts for which `better` has one that is as good. */
export function dominatedBy(sorts: readonly Sort[], order: Order, better: FactSet): FactSet {
  const { operator, ranked, free } = order;
  const varying = [...ranked, ...free];
  const rank = (fact: Fact): Fact => ranked.map((column) => at(fact, column));
  return (fact) =>
    some(sorts, (any) => {
      const other = fact.map((term, column) => (varying.includes(column) ? at(any, column) : term));
      return and([better(other), isAsGood(operator, rank(other), rank(fact))]);
    });
}

/** Leaves the step uncertified if an invariant mentions a name whose facts may differ. */
export function unwatched({ after }: Step, name: string): void {
  const watching = after.invariants.find((each) => relationsIn(each).includes(name));
  covered(watching === undefined, `the invariant \`${watching?.name}\` mentions \`${name}\``);
}

/** Returns the union of the derivations without aggregates, and ignores the others. */
export function plainFacts(derivations: readonly Derivation[]): FactSet {
  return union(derivations.filter(({ kind }) => kind === 'plain'));
}

/** Returns the original's volatile views that depend on `roots` through views, in either role. */
function viewsOver(program: Program, role: Role, image: Role, roots: readonly string[]): string[] {
  const tick = new Tick(program, role, () => null);
  const isView = (name: string): boolean =>
    tick.isView(name) && relationNamed(role, name)?.durable === false;
  const readers = (name: string): readonly string[] =>
    [...role.clauses, ...image.clauses]
      .filter((clause) => namesReadBy(clause).includes(name))
      .map(({ head }) => head.relation);
  return [...reachable(roots, (name) => readers(name).filter(isView))].filter(isView);
}
