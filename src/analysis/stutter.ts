/**
 * Checks stutter insensitivity: clients cannot observe how many ticks a node takes
 * (docs/theory.md#stuttering). It is a precondition of every split that gives stateful components
 * separate clocks.
 *
 * `s(k, n + 1) :+ s(k, n); out@c(k, n) :~ q(k), s(k, n)` has a valid key. But two partitions can
 * answer q(1)->5, q(2)->1, q(2)->4, q(1)->6, which a single node cannot. Likewise,
 * `l(x) :+ put(x); hit@c(x) :~ l(x), q(x)` would reveal whether a tick fell between two inputs, if
 * a node took input before it had settled.
 *
 * Nodes settle before they take their next inputs, so it remains to show that ticks without input
 * reach a fixpoint. A relation that only shrinks does. A relation that feeds itself without an
 * event may not.
 */

import { reachable, stronglyConnected } from '../base/graph.ts';
import type { Atom, Clause } from '../ir/clause.ts';
import { isPositive, repeatsHead, requiredReads } from './clause-shape.ts';
import {
  type Component,
  derivations,
  operatorOf,
  readsOf,
  referencesOf,
  relationOf,
} from './component.ts';
import { eventRelations, settlesQuestion } from './events.ts';
import { type Finding, finding, type Question, type Reason, reason } from './finding.ts';
import { functionalClause } from './functional.ts';

export function stutterInsensitive(component: Component): Finding {
  const silent = silentClauses(component).filter((clause) => clause.kind !== 'send');
  const unsettled = feedingCycles(component, silent);
  return finding([...unsettled.reasons, ...ephemeralReads(component, silent)], unsettled.questions);
}

/**
 * Returns the relations whose facts hold for one tick: they come from a next-tick clause, but are
 * not persisted.
 */
export function ephemeralRelations(component: Component): ReadonlySet<string> {
  return findEphemeral(component, silentClauses(component));
}

/** Returns the clauses that can derive a fact in a tick without input. */
export function silentClauses(component: Component): readonly Clause[] {
  const events = eventRelations(component);
  return component.clauses.filter((clause) => !hasEvent(component, clause, events));
}

function hasEvent(component: Component, clause: Clause, events: ReadonlySet<string>): boolean {
  return requiredReads(component, clause).some(
    (read) => operatorOf(read).event || events.has(read.relation),
  );
}

/**
 * Finds cycles through a next-tick clause that can run without input. An unconditional cycle counts
 * ticks and fails. A conditional one becomes a question for the solver. Clauses that only keep a
 * subset of a relation are ignored.
 */
function feedingCycles(
  component: Component,
  silent: readonly Clause[],
): { readonly reasons: readonly Reason[]; readonly questions: readonly Question[] } {
  const supersets = supersetsOf(component);
  const moving = silent.filter((clause) => !shrinks(clause, supersets));
  const reasons: Reason[] = [];
  const questions: Question[] = [];
  for (const members of cycles(component, silent, supersets)) {
    const onCycle = moving.filter(
      (clause) =>
        members.has(clause.head.relation) &&
        referencesOf(component, clause).some((name) => members.has(name)),
    );
    const feeding = onCycle.find((clause) => clause.kind === 'next');
    if (feeding === undefined) continue;
    const name = feeding.head.relation;
    if (onCycle.every((clause) => isUnconditional(component, clause))) {
      const text = `\`${name}\` derives new facts from itself in every tick, so it counts ticks`;
      reasons.push(reason('counts-ticks', feeding.id, members, text));
    } else {
      const ids = onCycle.map((clause) => clause.id);
      questions.push(settlesQuestion(component, name, ids, members));
    }
  }
  return { reasons, questions };
}

/**
 * Returns the sets of relations that are recursive in ticks without input, ignoring the edges that
 * only keep a subset of a relation.
 */
function cycles(
  component: Component,
  silent: readonly Clause[],
  supersets: ReadonlyMap<string, string>,
): readonly ReadonlySet<string>[] {
  const reads = new Map<string, Set<string>>();
  for (const clause of silent) {
    const head = clause.head.relation;
    const targets = reads.get(head) ?? new Set();
    const skipped = shrinks(clause, supersets) ? keptAtom(clause, supersets)?.relation : undefined;
    for (const name of referencesOf(component, clause)) if (name !== skipped) targets.add(name);
    reads.set(head, targets);
  }
  return stronglyConnected([...reads.keys()], (name) => reads.get(name) ?? [])
    .filter((scc) => scc.cyclic)
    .map((scc) => new Set(scc.nodes));
}

/** Maps each relation that is syntactically a subset of another relation to that superset. */
function supersetsOf(component: Component): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [name, clauses] of derivations(component)) {
    const wholes = clauses.map((clause) => {
      const same = clause.body.find(
        (literal) => literal.kind === 'atom' && repeatsHead(clause, literal.atom),
      );
      return clause.kind === 'now' && same?.kind === 'atom' ? same.atom.relation : null;
    });
    const [whole] = wholes;
    if (whole !== undefined && whole !== null && wholes.every((each) => each === whole)) {
      found.set(name, whole);
    }
  }
  return found;
}

/** Matches `r(x) :+ r(x), ..`, or the same clause with a subset of `r` in its body. */
function shrinks(clause: Clause, supersets: ReadonlyMap<string, string>): boolean {
  return clause.kind === 'next' && keptAtom(clause, supersets) !== null;
}

function keptAtom(clause: Clause, supersets: ReadonlyMap<string, string>): Atom | null {
  const head = clause.head.relation;
  for (const literal of clause.body) {
    if (literal.kind !== 'atom' || !repeatsHead(clause, literal.atom)) continue;
    const { relation } = literal.atom;
    if (relation === head || supersets.get(relation) === head) return literal.atom;
  }
  return null;
}

function isUnconditional(component: Component, clause: Clause): boolean {
  return (
    readsOf(component, clause).every(isPositive) &&
    clause.body.every((literal) => literal.kind !== 'condition')
  );
}

function ephemeralReads(component: Component, silent: readonly Clause[]): readonly Reason[] {
  const transient = findEphemeral(component, silent);
  return component.clauses.flatMap((clause) => {
    const names = referencesOf(component, clause).filter((name) => transient.has(name));
    if (names.length === 0 || functionalClause(component, clause).kind === 'holds') return [];
    const list = names.map((name) => `\`${name}\``).join(', ');
    const verb = names.length === 1 ? 'holds for one tick and is' : 'hold for one tick and are';
    const text = `${list} ${verb} read together with other facts`;
    return [reason('ephemeral', clause.id, names, text)];
  });
}

/**
 * Computes the ephemeral relations as a greatest fixpoint. Every next-tick clause of such a
 * relation reads an event or another ephemeral relation. A relation derived from one without an
 * event is also ephemeral.
 */
function findEphemeral(component: Component, silent: readonly Clause[]): ReadonlySet<string> {
  const quiet = new Set(silent);
  const derived = derivations(component);
  const given = [...derived].filter(
    ([name, clauses]) =>
      clauses.some((clause) => clause.kind === 'next') &&
      relationOf(component, name)?.durable !== true,
  );
  const feeds = (clause: Clause, transient: ReadonlySet<string>): boolean =>
    clause.kind === 'next' &&
    quiet.has(clause) &&
    !readsOf(component, clause).some((read) => isPositive(read) && transient.has(read.relation));
  const carried = carriedNames(component, silent);
  let transient = derivedInSameTick(
    component,
    silent,
    given.map(([name]) => name).filter((n) => !carried.has(n)),
  );
  for (let size = -1; size !== transient.size; ) {
    size = transient.size;
    const current = transient;
    const kept = given.filter(
      ([name, clauses]) => current.has(name) && !clauses.some((clause) => feeds(clause, current)),
    );
    transient = derivedInSameTick(
      component,
      silent,
      kept.map(([name]) => name).filter((n) => !carried.has(n)),
    );
  }
  return transient;
}

/** Returns the relations on a positive cycle that needs no input. Their facts can persist. */
function carriedNames(component: Component, silent: readonly Clause[]): ReadonlySet<string> {
  const reads = new Map<string, Set<string>>();
  for (const clause of silent) {
    const targets = reads.get(clause.head.relation) ?? new Set();
    for (const read of readsOf(component, clause)) if (isPositive(read)) targets.add(read.relation);
    reads.set(clause.head.relation, targets);
  }
  const sccs = stronglyConnected([...reads.keys()], (name) => reads.get(name) ?? []);
  return new Set(sccs.filter((scc) => scc.cyclic).flatMap((scc) => scc.nodes));
}

function derivedInSameTick(
  component: Component,
  silent: readonly Clause[],
  names: readonly string[],
): ReadonlySet<string> {
  const heads = new Map<string, string[]>();
  for (const clause of silent) {
    if (clause.kind !== 'now') continue;
    for (const read of readsOf(component, clause)) {
      if (!isPositive(read)) continue;
      heads.set(read.relation, [...(heads.get(read.relation) ?? []), clause.head.relation]);
    }
  }
  return reachable(names, (name) => heads.get(name) ?? []);
}
