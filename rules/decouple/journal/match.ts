/** The matcher of `decouple/journal`: finds durable state that nothing else in the role reads. */

import { defined } from '../../../src/base/assert.ts';
import { groupBy, repeatUntilStable } from '../../../src/base/collections.ts';
import { reachable } from '../../../src/base/graph.ts';
import { sortedBy } from '../../../src/base/order.ts';
import { hasLattice, persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import { referencesOf } from '../../../src/language/analysis/component.ts';
import { eventRelations } from '../../../src/language/analysis/events.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { isEventClause } from '../../../src/language/ir/events.ts';
import { renameRelations } from '../../../src/language/ir/rename.ts';
import {
  drafterFor,
  type Match,
  type Proposal,
  RATE_MIN,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import {
  asComponent,
  clausesKey,
  forwardsOf,
  type KnownClause,
  readersIn,
  readsGeneratedChannel,
} from '../../shared/cut.ts';
import { buildJournal, type Crossing } from './protocol.ts';

const crossings = new WeakMap<Proposal, readonly Crossing[]>();

export function crossingsOf({ proposal }: Match): readonly Crossing[] {
  return defined(crossings.get(proposal), 'the matcher registers every proposal');
}

/**
 * Proposes, for each durable relation that commands write, the clauses that depend on it. They are
 * a state machine if they only act on some facts of the other clauses.
 */
export function* journalCuts(site: Site): Iterable<Proposal> {
  // A component that reads a generated channel is already behind a hop.
  if (readsGeneratedChannel(site)) return;
  const local = site.clauses.filter(({ clause }) => clause.kind !== 'send');
  const derivers = groupBy(local, ({ clause }) => clause.head.relation);
  const companions = ({ clause: { kind, head } }: KnownClause): Site['clauses'] =>
    kind === 'send'
      ? []
      : [...(derivers.get(head.relation) ?? []), ...(readersIn(site).get(head.relation) ?? [])];
  const found = new Set<string>();
  for (const { name, durable } of site.view.role.relations) {
    const start = derivers.get(name) ?? [];
    if (!durable || !start.some(({ clause }) => site.rate(clause.id) >= RATE_MIN)) continue;
    const inside = reachable(start, companions);
    const moved = site.clauses.filter((each) => inside.has(each));
    const key = clausesKey(moved);
    if (moved.length === site.clauses.length || found.has(key)) continue;
    found.add(key);
    const clauses = moved.map(({ clause }) => clause);
    const inputs = inputsOf(site, clauses);
    if (inputs === null) continue;
    const built = site.construct(`journal ${key}`, (fresh) =>
      buildJournal(site.view.component.role, inputs, fresh),
    );
    const reads = new Map(built.witness.crossings.map(({ of, taken }) => [of, taken]));
    const renaming = { reads, disk: new Map(), heads: new Map() };
    const renamed = clauses.map((clause) => renameRelations(clause, renaming));
    const inputList = inputs.map((input) => `\`${input.name}\``).join(', ');
    const draft = drafterFor(site);
    const proposal: Proposal = {
      kind: 'decouple',
      stay: [...site.clauses.filter((each) => !inside.has(each)), ...built.sender.map(draft)],
      move: [...built.receiver, ...renamed].map(draft),
      relayed: [],
      forwards: forwardsOf(built),
      protocol: built.witness,
      summary: `keeps \`${name}\` on a process that gets ${inputList} from a journal on disk`,
    };
    crossings.set(proposal, inputs);
    yield proposal;
  }
}

/**
 * Returns what the clauses read of the others, with as few triggers as possible. Returns null unless
 * they are a state machine.
 */
function inputsOf({ view }: Site, moved: readonly Clause[]): readonly Crossing[] | null {
  const component = asComponent(view);
  const derived = new Set(
    moved.flatMap(({ kind, head }) => (kind === 'send' ? [] : head.relation)),
  );
  const read = new Set(moved.flatMap((clause) => referencesOf(component, clause)));
  const timers = view.role.timers.map(({ name }) => ({ name, columns: [] }));
  const inputs = [...view.role.relations, ...view.program.channels, ...timers].filter(
    ({ name }) => read.has(name) && !derived.has(name),
  );
  const names = inputs.map(({ name }) => name);
  const isPlain =
    [...names, ...derived].every((name) => !hasLattice(component, name)) &&
    moved.every(({ body }) => body.every(({ kind }) => kind !== 'stable' && kind !== 'expired'));
  const initial = view.role.initial.map(({ relation }) => relation);
  const isIdle = (triggers: readonly string[]): boolean => idlesWithout(triggers, moved, initial);
  if (!isPlain || !isIdle(names)) return null;
  // Stored relations are the first to become mere context, because they rarely become empty.
  const events = eventRelations(component);
  const isStored = (name: string): boolean => isRelation(view, name) && !events.has(name);
  let triggers = names;
  for (const name of sortedBy(names, (input) => (isStored(input) ? 0 : 1))) {
    const others = triggers.filter((each) => each !== name);
    if (isIdle(others)) triggers = others;
  }
  return inputs.map(({ name, columns }) => ({ name, columns, isTrigger: triggers.includes(name) }));
}

export function isRelation(view: Site['view'], name: string): boolean {
  return view.role.relations.some((each) => each.name === name);
}

/** Checks that the clauses keep their state and send nothing while the triggers are empty. */
function idlesWithout(
  triggers: readonly string[],
  moved: readonly Clause[],
  initial: readonly string[],
): boolean {
  const local = groupBy(
    moved.filter(({ kind }) => kind !== 'send'),
    ({ head }) => head.relation,
  );
  const empty = new Set(triggers);
  repeatUntilStable(empty, () => {
    for (const [name, clauses] of local) {
      const isEmpty = clauses.every((each) => each.kind === 'now' && isEventClause(each, empty));
      if (isEmpty && !initial.includes(name)) empty.add(name);
    }
  });
  const keepsAll = (clause: Clause): boolean => {
    const persistence = persistenceOf(clause);
    if (persistence?.kind !== 'guarded') return persistence !== null;
    const positive = clause.body.filter(({ kind }) => kind !== 'negated');
    const unguarded = persistenceOf({ ...clause, body: positive });
    return (
      unguarded?.kind === 'exact' &&
      persistence.guards.every((each) => each.kind === 'negated' && empty.has(each.atom.relation))
    );
  };
  const isSilent = (clause: Clause): boolean => isEventClause(clause, empty);
  if (!moved.every((clause) => clause.kind !== 'send' || isSilent(clause))) return false;
  return [...local].every(([name, clauses]) => {
    const isState = clauses.some(({ kind }) => kind === 'next');
    // An initial fact of a relation that is not carried would vanish in the first idle tick.
    if (!isState) return !initial.includes(name);
    return clauses.some(keepsAll) && clauses.every((each) => keepsAll(each) || isSilent(each));
  });
}
