/**
 * The argument that a repeated message has no effect
 * (docs/explanations/arguments.md#redundant-facts-and-messages).
 *
 * As in `compare.ts`, the obligations assume this of what a clause reads and show it for what the
 * clause derives.
 */

import { at } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { type Clause, type ClauseKind, namesReadBy } from '../../language/ir/clause.ts';
import type { Channel, Program, Role } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { hasLattice, printType, type Type } from '../../language/ir/type.ts';
import { and, equal, equalAll, implies, or } from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { Aggregates, AggregatingTick, isAsGood } from './aggregates.ts';
import { isAggregating, type Source } from './clause.ts';
import { type Comparison, derivationsOf, noNewFaults, sameFacts, sameMessages } from './compare.ts';
import { nothing } from './execution.ts';
import {
  all,
  arbitrary,
  either,
  type Fact,
  type FactSet,
  isSubset,
  some,
  sortsOf,
} from './logic.ts';
import { internalRole, type Step, unwatched } from './rewrite.ts';
import { clausesOf, type Derivation, relationNamed, sentBy, Tick, union } from './tick.ts';

/**
 * Checks whether a channel stays within a member and is only stored. If so, it also shows that the
 * receiver ignores a message that the plan sends more often than the original.
 */
export function storesRepeats(step: Step, channel: Channel): boolean {
  const { before } = step;
  const { name, to, columns } = channel;
  const senders = before.roles.flatMap((role) => clausesOf(role, 'send', name));
  const clauses = roleNamed(before, to)?.clauses ?? [];
  const readers = clauses.filter((clause) => namesReadBy(clause).includes(name));
  const persisted = clauses.filter(({ written }) => written === 'persist');
  const isStored =
    !hasLattice(columns) &&
    senders.every(({ head }) => head.destination?.kind === 'me') &&
    readers.length > 0 &&
    readers.every(
      (clause) =>
        clause.body.length === 1 &&
        !isAggregating(clause) &&
        persisted.some(({ head }) => head.relation === clause.head.relation),
    );
  if (isStored) ignoresRepeats(step, channel);
  return isStored;
}

/**
 * Shows that a message has no effect on a process that has received it before. The invariant is
 * that the process has absorbed whatever its clauses derive from any one received message.
 */
function ignoresRepeats(step: Step, { name, to, columns }: Channel): void {
  const role = internalRole(step, to);
  const [batch, received] = [arbitrary(`batch ${name}`), arbitrary(`received ${name}`)];
  const repeated: FactSet = (fact) => and([received(fact), arbitrary(`repeated ${name}`)(fact)]);
  const ticks = new RepeatedBatch(step, role, name, { batch, repeated });
  /** Returns the facts that the clauses derive for a relation from one message alone. */
  const resultsOf = (message: Fact, relation: string): FactSet => {
    const alone = new Tick(step.before, role, (source) => {
      if (source.relation === name) return (other) => equalAll(other, message);
      return ticks.unfolded.has(source.relation) ? null : nothing;
    });
    const derivations = [
      ...alone.derivations('now', relation),
      ...alone.derivations('next', relation),
    ];
    return plainFacts(derivations.filter(({ clause }) => ticks.differs(clause)));
  };
  const absorbed = new Map<string, Absorbed>();
  for (const { name: relation } of role.relations) {
    const derivedFrom = (messages: FactSet, fact: Fact): Formula =>
      some(sortsOf(columns), (message) =>
        and([messages(message), resultsOf(message, relation)(fact)]),
      );
    absorbed.set(relation, {
      now: (fact) => derivedFrom(received, fact),
      next: (fact) => derivedFrom(either(received, batch), fact),
    });
  }
  ticks.compare(absorbed);
}

/** Facts that are as good as stored: the facts that the role carries include them. */
interface Absorbed {
  readonly now: FactSet;
  readonly next: FactSet;
}

/** Two ticks of a role from one state: with repeated messages in the batch, and without them. */
class RepeatedBatch {
  /** The views that may differ. They are replaced by their definitions. */
  readonly unfolded: ReadonlySet<string>;
  readonly #channel: string;
  readonly #withRepeats: AggregatingTick;
  readonly #without: AggregatingTick;
  readonly #comparison: Comparison;

  constructor(
    step: Step,
    role: Role,
    channel: string,
    { batch, repeated }: { readonly batch: FactSet; readonly repeated: FactSet },
  ) {
    const { before: program, proof } = step;
    this.#channel = channel;
    this.unfolded = new Set(viewsOver(program, role, channel));
    for (const name of this.unfolded) unwatched(step, name);
    const shared = new Aggregates(proof);
    const tickOn = (messages: FactSet): AggregatingTick => {
      const contents = ({ kind, relation, delayMs }: Source): FactSet | null => {
        if (this.unfolded.has(relation)) return null;
        return relation === channel ? messages : arbitrary(`${kind} ${delayMs} ${relation}`);
      };
      return new AggregatingTick({ program, role }, contents, shared, (each) => this.differs(each));
    };
    this.#withRepeats = tickOn(either(batch, repeated));
    this.#without = tickOn(batch);
    // A better invariant could still show a step whose obligations fail.
    this.#comparison = { proof, original: this.#withRepeats, isSufficient: true };
  }

  /** Checks whether the clause reads something that may differ. */
  differs(clause: Clause): boolean {
    return namesReadBy(clause).some((name) => this.unfolded.has(name) || name === this.#channel);
  }

  /** Shows that the two ticks keep the same relations and send the same messages. */
  compare(absorbed: ReadonlyMap<string, Absorbed>): void {
    const without = this.#without;
    for (const [name, stored] of absorbed) {
      if (this.unfolded.has(name)) continue;
      for (const kind of ['now', 'next'] as const) this.#keeps(name, kind, stored[kind]);
      this.#staysAbsorbed(name, stored);
    }
    for (const name of sentBy([without.role])) {
      const images = derivationsOf(() => without, 'send', name);
      sameMessages(this.#comparison, name, images);
    }
    noNewFaults(this.#comparison, without.role.name, without.faults());
  }

  /** Adds an obligation that may use the definitions of `names` and of their inputs. */
  #claim(lemma: string, title: string, goal: Formula, names: readonly string[]): void {
    const premises = () => this.#withRepeats.premises(names);
    this.#comparison.proof.claim({ lemma, title, goal, premises, isSufficient: true });
  }

  /** Shows that the repeats remove no fact, and add only dominated or absorbed ones. */
  #keeps(name: string, kind: ClauseKind, absorbed: FactSet): void {
    const originals = this.#withRepeats.derivations(kind, name);
    const images = this.#without.derivations(kind, name);
    const title = `\`${name}\` ${kind === 'now' ? 'derives' : 'keeps'} facts as good as the original's`;
    const lemma = kind === 'now' ? 'tick' : 'state';
    const sorts = this.#without.sorts(name);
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
    const without = this.#without;
    const derived = (kind: ClauseKind): FactSet => plainFacts(without.derivations(kind, name));
    const dominates = (better: FactSet, facts: FactSet): Formula =>
      isSubset(without.sorts(name), facts, this.#dominatedBy(name, better));
    const holds = dominates(without.facts(name), (fact) => or([now(fact), derived('now')(fact)]));
    // The solver needs the definitions of the guards, and is slow to give up without them.
    const definitions = this.#withRepeats
      .premises(clausesOf(without.role, 'next', name).flatMap(namesReadBy))
      .flatMap(({ standing, formula }) => (standing === 'known' ? formula : []));
    this.#claim(
      'absorbed',
      `\`${name}\` never loses a repeated fact, unless it keeps a better one`,
      implies(and([holds, ...definitions]), dominates(derived('next'), next)),
      [],
    );
  }

  /** Returns the facts that `better` has, or has with greater values in their lattice columns. */
  #dominatedBy(name: string, better: FactSet): FactSet {
    const columns = this.#without.columns(name);
    if (!hasLattice(columns)) return better;
    const types = columns.map(({ type }) => type);
    return (fact) =>
      some(this.#without.sorts(name), (other) =>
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

/** Returns the union of the derivations without aggregates, and ignores the others. */
function plainFacts(derivations: readonly Derivation[]): FactSet {
  return union(derivations.filter(({ kind }) => kind === 'plain'));
}

/** Returns the volatile views that depend on the channel through views. */
function viewsOver(program: Program, role: Role, channel: string): string[] {
  const tick = new Tick(program, role, () => null);
  const isView = (name: string): boolean =>
    tick.isView(name) && relationNamed(role, name)?.durable === false;
  const readers = (name: string): readonly string[] =>
    role.clauses
      .filter((clause) => namesReadBy(clause).includes(name))
      .map(({ head }) => head.relation);
  return [...reachable([channel], (name) => readers(name).filter(isView))].filter(isView);
}
