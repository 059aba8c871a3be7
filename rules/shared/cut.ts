/**
 * Helpers for finding and building cuts. A cut splits a component into a staying and a moved
 * component, which communicate through forwards: generated channels from a member to itself.
 */

import { at } from '../../src/base/assert.ts';
import { groupBy, groupByEach } from '../../src/base/collections.ts';
import { memoized } from '../../src/base/memoized.ts';
import { type Term, term } from '../../src/egraph/term.ts';
import {
  type Component,
  channelsReadBy,
  referencesOf,
} from '../../src/language/analysis/component.ts';
import { volatile } from '../../src/language/ir/build.ts';
import { type Clause, readsOf } from '../../src/language/ir/clause.ts';
import { ME, variable } from '../../src/language/ir/expression.ts';
import { distinctNames } from '../../src/language/ir/names.ts';
import type { Relation } from '../../src/language/ir/program.ts';
import { channelNamed, isStatic, visibleIn } from '../../src/language/ir/schema.ts';
import type { Column } from '../../src/language/ir/type.ts';
import type { ComponentView } from '../../src/optimizer/rewrite/component-view.ts';
import { type Forward, type Payload, termClause } from '../../src/optimizer/rewrite/language.ts';
import type {
  Construction,
  DraftClause,
  Match,
  Site,
  Tail,
} from '../../src/optimizer/rewrite/rule.ts';
import type { Argument } from '../../src/proof/certify/witness.ts';

/** A clause of a site, with its e-class. */
export type KnownClause = Site['clauses'][number];

const components = new WeakMap<ComponentView, Component>();

/**
 * Returns the view as a `Component`, always the same object, because analyses cache by identity.
 */
export function asComponent(view: ComponentView): Component {
  const known = components.get(view);
  if (known !== undefined) return known;
  const component = { program: view.program, role: view.role, clauses: view.component.clauses };
  components.set(view, component);
  return component;
}

type Readers = ReadonlyMap<string, Site['clauses']>;

/**
 * Indexes the clauses of a site by the relations, channels and timers that they reference, in order
 * of first appearance. These are `site.clauses`, which may be written differently from the clauses
 * of `site.view`.
 */
export const readersIn: (site: Site) => Readers = memoized((site) => {
  const component = asComponent(site.view);
  return groupByEach(site.clauses, ({ clause }) => referencesOf(component, clause));
});

/** Checks whether the component reads a channel that an earlier cut generated. */
export function readsGeneratedChannel({ base, view }: Site): boolean {
  const read = [...channelsReadBy(asComponent(view))];
  return read.some((name) => channelNamed(base, name) === undefined);
}

/** Identifies a sequence of clauses by their e-classes. */
export function clausesKey(clauses: Iterable<KnownClause>): string {
  return Array.from(clauses, ({ id }) => id).join();
}

/** Maximum number of pieces that are each proposed for a cut. n pieces lead to 2^n subsets. */
export const PIECES_MAX = 4;

/** Returns all pieces if there are few. Otherwise returns the first and records the truncation. */
export function limitPieces<T>(site: Site, pieces: readonly T[]): readonly T[] {
  if (pieces.length <= PIECES_MAX) return pieces;
  site.cutOff('subsets of pieces');
  return pieces.slice(0, 1);
}

/**
 * Checks whether the clause sends to its own member. Moving such a forward would only add a hop.
 */
export function isForwarding({ view }: Site, { clause }: KnownClause): boolean {
  if (clause.head.destination?.kind !== 'me') return false;
  const channel = channelNamed(view.program, clause.head.relation);
  return channel !== undefined && channel.from === channel.to;
}

/** Builds the clause that sends the bindings of `tail.below` on the forward. */
export function forwardClause(forward: Forward, tail: Pick<Tail, 'below'>): DraftClause {
  const sent = term<Payload>('clause', [tail.below], {
    id: forward.name,
    kind: 'send',
    head: {
      relation: forward.name,
      args: forward.columns.map((name) => ({ kind: 'plain', value: variable(name) })),
      destination: ME,
    },
    written: 'clause',
  });
  return draftOf(sent);
}

/** Wraps a clause term that is not in the e-graph yet. */
export function draftOf(clause: Term<Payload>): DraftClause {
  return { kind: 'new', term: clause, clause: termClause(clause) };
}

/**
 * Lists the channels of a construction as forwards. The broadcasts among them refer to the
 * parameter for the number of partitions.
 */
export function forwardsOf({
  channels,
  parameters: [parameter] = [],
  broadcasts = [],
}: Construction & { readonly broadcasts?: readonly string[] }): readonly Forward[] {
  return channels.map(({ name, columns }) => {
    const forward = { name, columns: columns.map((column) => column.name), relays: null };
    const isBroadcast = broadcasts.includes(name) && parameter !== undefined;
    return isBroadcast ? { ...forward, counts: parameter } : forward;
  });
}

/** Declares an in-memory relation for generated clauses, renaming columns that share a name. */
export function relation(name: string, columns: readonly Column[]): Relation {
  return volatile(name, withDistinctNames(columns));
}

/** Renames columns so that their names are distinct. */
export function withDistinctNames(columns: readonly Column[]): readonly Column[] {
  const names = distinctNames(columns.map(({ name }) => name));
  return columns.map((column, index) => ({ ...column, name: at(names, index) }));
}

/**
 * Groups clauses into connected components, by union-find. Two clauses are connected if they
 * reference the same name, or if one derives what the other references. A head that no clause reads
 * connects nothing.
 */
export function independentGroups<T extends { readonly clause: Clause }>(site: {
  readonly view: ComponentView;
  readonly clauses: readonly T[];
}): readonly (readonly T[])[] {
  const firstUser = new Map<string, number>();
  const parent = site.clauses.map((_, index) => index);
  const find = (index: number): number => {
    let root = index;
    while (at(parent, root) !== root) root = at(parent, root);
    return root;
  };
  const referenced = referencedNames(site.view);
  for (const [index, { clause }] of site.clauses.entries()) {
    const derived = clause.kind === 'send' ? [] : [clause.head.relation];
    for (const name of [...nonStaticReads(site.view, clause), ...derived]) {
      if (!referenced.has(name)) continue;
      const other = firstUser.get(name);
      if (other === undefined) firstUser.set(name, index);
      else parent[find(index)] = find(other);
    }
  }
  const groups = groupBy(site.clauses.keys(), find);
  return [...groups.values()].map((group) => group.map((index) => at(site.clauses, index)));
}

function referencedNames(view: ComponentView): ReadonlySet<string> {
  return new Set(view.component.clauses.flatMap((clause) => nonStaticReads(view, clause)));
}

/** Returns the non-static relations, channels and timers that a clause reads. */
function nonStaticReads(view: ComponentView, clause: Clause): readonly string[] {
  const visible = visibleIn(view.program, view.role);
  return readsOf(clause).filter((name) => {
    const kind = visible.get(name)?.kind;
    return kind === undefined || !isStatic(kind);
  });
}

/** The witness of a cut whose proposal names its generated protocol. */
export function protocolWitness({ proposal }: Match): Argument {
  return (proposal.kind === 'decouple' ? proposal.protocol : undefined) ?? { kind: 'none' };
}
