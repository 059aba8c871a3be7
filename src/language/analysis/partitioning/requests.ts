/**
 * Finds partitionings in which some facts have no key, but name a client's request. Such a fact
 * belongs to the partition of that request.
 *
 * A duplicate filter also compares different requests of one client, as in `lastId(c, l), id <= l`.
 * Each partition then keeps a filter of its own, for the requests that it has received.
 *
 * This analysis only proposes. The certificate checker proves the result, and lists what it assumes
 * of the clients (docs/explanations/arguments.md#requests).
 */

import { at } from '../../../base/assert.ts';
import { groupBy, repeatUntilStable } from '../../../base/collections.ts';
import { canonicalJson } from '../../../base/digest.ts';
import { reachable } from '../../../base/graph.ts';
import { memoized } from '../../../base/memoized.ts';
import { type Atom, type Clause, derivedFrom } from '../../ir/clause.ts';
import { eventRelations, isEventClause } from '../../ir/events.ts';
import { type Expression, isInequality } from '../../ir/expression.ts';
import type { Program } from '../../ir/program.ts';
import type { DuplicateFilter, RequestHolder, Requests } from '../../ir/requests.ts';
import { channelNamed } from '../../ir/schema.ts';
import {
  type Component,
  componentOfRole,
  derivations,
  interfaceOf,
  namesOf,
  readersOf,
  readsOf,
} from '../component.ts';
import { inferDependencies } from '../dependencies/inference.ts';
import { type AtomClasses, type CoLocation, coLocationsOf } from './co-location.ts';
import { copiesOf, isSameValue, ownerOf, type Place, valuesAt } from './copies.ts';
import type { PartitioningPolicy } from './policies.ts';

export interface RequestPartitioning {
  /** It leaves out the names that have no key. */
  readonly policy: PartitioningPolicy;
  readonly requests: Requests;
}

type Holders = ReadonlyMap<string, RequestHolder>;

/** Returns the partitionings by a column of a request that plain co-hashing cannot make. */
export const requestPartitionings: (component: Component) => readonly RequestPartitioning[] =
  memoized((component) => {
    const channels = requestChannels(component);
    if (channels.length === 0) return [];
    const holders = holdersFrom(component, channels);
    const constraints = coLocationsOf(component, inferDependencies(component.program));
    const { name, client, id } = at(channels, 0);
    const columns = [...(namesOf(component).get(name)?.columns ?? []).keys()];
    return columns.flatMap((column) => {
      if (column === client || column === id) return [];
      const keys = keysFrom(constraints, name, column);
      return partitioningBy(component, { constraints, holders, keys }) ?? [];
    });
  });

/** Returns the channels that the workload always fills with `me` and `id`, with those two columns. */
export function issuedRequests({ workload }: Program): readonly Place[] {
  const places = (workload?.commands ?? []).map(({ send: { relation, args } }) => {
    const client = args.findIndex(({ kind }) => kind === 'me');
    return { role: null, name: relation, terms: [client, args.findIndex(isRequestId)] };
  });
  return [...groupBy(places, ({ name }) => name).values()].flatMap((same) => {
    const isAlike = new Set(same.map(canonicalJson)).size === 1;
    return isAlike && !at(same, 0).terms.includes(-1) ? same.slice(0, 1) : [];
  });
}

const isRequestId = (arg: Expression): boolean => arg.kind === 'variable' && arg.name === 'id';

/**
 * Returns an answer that may be sent before its request has reached the filter, or null. An answer
 * waits if all its clauses copy the id from the filter's arrivals, or from requests that bypass it.
 */
export function answeredEarly(component: Component, { holders, filter }: Requests): string | null {
  if (filter === null) return null;
  const { program } = component;
  const roles = program.roles.map(({ name }) => componentOfRole(program, name));
  const arrivals = holders
    .filter(({ name }) => filter.arrivals.includes(name))
    .map(({ name, id }): Place => ({ role: ownerOf(component, name), name, terms: [id] }));
  const issued = issuedRequests(program).map((each) => ({ ...each, terms: each.terms.slice(1) }));
  const bypassing = issued.filter((request) => {
    const others = issued.filter((each) => each !== request);
    const copies = copiesOf(roles, others).map(canonicalJson);
    return arrivals.every((each) => copies.includes(canonicalJson(each)));
  });
  const waiting = copiesOf(roles, [...arrivals, ...bypassing]);
  const early = program.workload?.commands.find(({ send, until }) => {
    const id = until.args.findIndex(isRequestId);
    const waits = waiting.some(({ name, terms }) => name === until.relation && terms[0] === id);
    return !waits && bypassing.every(({ name }) => name !== send.relation);
  });
  return early?.until.relation ?? null;
}

/** Returns the sending clauses of the other roles. They may pass a request on, as a proxy does. */
function proxiesOf({ program, role }: Component): readonly Component[] {
  return program.roles
    .filter((each) => each !== role)
    .map((each) => ({
      program,
      role: each,
      clauses: each.clauses.filter(({ kind }) => kind === 'send'),
    }));
}

/** Returns the places that name a request. A third term is its key. */
function holdersAt(places: readonly Place[]): readonly RequestHolder[] {
  return places.flatMap(({ name, terms: [client, id, key] }) =>
    typeof client === 'number' && id !== undefined
      ? [{ name, client, id, ...(key !== undefined && { key }) }]
      : [],
  );
}

/** Returns the channels on which the component gets requests, from clients or through proxies. */
function requestChannels(component: Component): readonly RequestHolder[] {
  const { inputs } = interfaceOf(component);
  const places = copiesOf(proxiesOf(component), issuedRequests(component.program));
  return holdersAt(places).filter(({ name }) => inputs.includes(name));
}

/** Returns the channels before the component's inputs, each with the column that becomes the key. */
function upstreamHolders(component: Component, keys: Candidate['keys']): readonly RequestHolder[] {
  const { program } = component;
  return issuedRequests(program).flatMap((source) => {
    const columns = [...(channelNamed(program, source.name)?.columns ?? []).keys()];
    const ways = columns.map((column) =>
      holdersAt(copiesOf(proxiesOf(component), [{ ...source, terms: [...source.terms, column] }])),
    );
    const way = ways.find((holders) => holders.some(({ name, key }) => keys.get(name) === key));
    return (way ?? []).filter(({ name }) => !keys.has(name));
  });
}

/** Returns the sources, and the names of the component that copy the client and the id from them. */
function holdersFrom(component: Component, sources: readonly RequestHolder[]): Holders {
  const { references } = interfaceOf(component);
  const places = sources.map(({ name, client, id }) => {
    return { role: ownerOf(component, name), name, terms: [client, id] };
  });
  const holders = holdersAt(copiesOf([component], places));
  return new Map(
    holders.filter(({ name }) => references.includes(name)).map((each) => [each.name, each]),
  );
}

/** Follows a column through the joins and heads, and returns the first column that it reaches in each name. */
function keysFrom(constraints: readonly CoLocation[], name: string, column: number) {
  const keys = new Map([[name, column]]);
  repeatUntilStable(keys, () => {
    for (const { atoms } of constraints) {
      const known = atoms.flatMap(({ relation, values }) => values[keys.get(relation) ?? -1] ?? []);
      for (const { relation, values } of atoms) {
        const found = values.findIndex((value) => value !== null && known.includes(value));
        if (found >= 0 && !keys.has(relation)) keys.set(relation, found);
      }
    }
  });
  return keys;
}

interface Candidate {
  readonly constraints: readonly CoLocation[];
  readonly holders: Holders;
  readonly keys: ReadonlyMap<string, number>;
}

function partitioningBy(component: Component, candidate: Candidate): RequestPartitioning | null {
  const { constraints, holders, keys } = candidate;
  const { references, inputs } = interfaceOf(component);
  const keyless = references.filter((name) => !keys.has(name));
  const isView = (name: string): boolean =>
    (derivations(component).get(name) ?? []).every(
      ({ kind, head }) => kind === 'now' && head.args.every((arg) => arg.kind === 'plain'),
    );
  const isPlaced = (name: string) => !inputs.includes(name) && (holders.has(name) || isView(name));
  if (!keyless.every(isPlaced)) return null;
  if (!constraints.every((each) => isConnected(each, candidate))) return null;
  const withoutRequests = { ...candidate, holders: new Map() };
  if (keyless.length === 0 && constraints.every((each) => isConnected(each, withoutRequests))) {
    return null;
  }
  const tables = keyless.filter((name) => !isView(name) && spansRequests(component, holders, name));
  const filter = tables.length === 0 ? null : filterOf(component, candidate, tables);
  if (filter === undefined) return null;
  return {
    policy: Object.fromEntries([...keys].map(([name, column]) => [name, [column]])),
    requests: {
      holders: [
        ...upstreamHolders(component, keys),
        ...withKeysInRows(component, candidate, tables),
      ],
      filter,
    },
  };
}

/** A table may keep a request's key inside a tuple, and look up other facts by it. */
function withKeysInRows(
  component: Component,
  { holders, keys }: Candidate,
  tables: readonly string[],
) {
  const sources = requestChannels(component).map(({ name, client, id }) => {
    return { role: null, name, terms: [client, id, keys.get(name) ?? id] };
  });
  const places = copiesOf([component], sources).filter(({ name }) => tables.includes(name));
  return [...holders.values()].map((holder): RequestHolder => {
    const key = places.find(({ name }) => name === holder.name)?.terms[2];
    return key === undefined ? holder : { ...holder, key };
  });
}

/** Checks that the keyed atoms of a clause are linked by equal keys and by equal requests. */
function isConnected({ atoms, group }: CoLocation, { holders, keys }: Candidate): boolean {
  const keyed = atoms.filter(({ relation }) => keys.has(relation));
  const keyOf = ({ relation, values }: AtomClasses) => values[keys.get(relation) ?? -1] ?? null;
  const requestIn = ({ relation, values }: AtomClasses): readonly (number | null)[] => {
    const { client = -1, id = -1 } = holders.get(relation) ?? {};
    return [values[client] ?? null, typeof id === 'number' ? (values[id] ?? null) : null];
  };
  const namesOfAtom = (atom: AtomClasses) => [[keyOf(atom)], requestIn(atom)];
  const meet = (one: AtomClasses, other: AtomClasses): boolean =>
    namesOfAtom(one).some(
      (name, index) => !name.includes(null) && name.join() === at(namesOfAtom(other), index).join(),
    );
  const linked = reachable(keyed.slice(0, 1), (atom) => keyed.filter((each) => meet(atom, each)));
  const isInGroup = (name: readonly (number | null)[]) =>
    name.every((value) => value !== null && group?.has(value));
  const isGrouped = group === null || atoms.flatMap(namesOfAtom).some(isInGroup);
  return linked.size === keyed.length && isGrouped;
}

/** Checks whether a relation merges a client's requests, or is read beside another request. */
function spansRequests(component: Component, holders: Holders, name: string): boolean {
  const columns = namesOf(component).get(name)?.columns ?? [];
  const { id = -1 } = holders.get(name) ?? {};
  if (typeof id !== 'number' || columns[id]?.type.kind === 'lattice') return true;
  const names = withProjections(component.clauses, name);
  return component.clauses.some((clause) => {
    const atoms = readsOf(component, clause).map(({ atom }) => atom);
    const idsOf = (list: readonly Atom[]): readonly Expression[] =>
      list.flatMap(({ relation, args }) => {
        const holder = holders.get(relation);
        return holder === undefined ? [] : valuesAt({ terms: [holder.id] }, args);
      });
    const own = idsOf(atoms.filter(({ relation }) => names.has(relation)));
    return own.some((one) => idsOf(atoms).some((other) => !isSameValue(one, other)));
  });
}

/** Returns undefined if none of the tables records the requests as they arrive. */
function filterOf(
  component: Component,
  { holders, keys }: Candidate,
  tables: readonly string[],
): DuplicateFilter | undefined {
  const { program, role, clauses } = component;
  const events = eventRelations(program, role);
  const arrivalsOf = (table: string): readonly RequestHolder[] => {
    const names = withProjections(clauses, table);
    return clauses
      .map((clause) => readsOf(component, clause).filter(({ mode }) => mode !== 'negated'))
      .filter((reads) => reads.some(({ relation }) => names.has(relation)))
      .flatMap((reads) => reads.flatMap(({ relation }) => holders.get(relation) ?? []))
      .filter(({ name }) => events.has(name) && keys.has(name));
  };
  const isWrittenOnArrival = (table: string): boolean =>
    (derivations(component).get(table) ?? []).some((clause) => isEventClause(clause, events));
  // A filter that tests only for equal ids lets late copies through, and so differs on a partition.
  const isOrdered = (table: string): boolean =>
    [...withProjections(clauses, table)]
      .flatMap((name) => readersOf(component).get(name) ?? [])
      .flatMap(({ body }) => body)
      .some((literal) => literal.kind === 'condition' && isInequality(literal.expression));
  const latest = tables.find(
    (name) => isWrittenOnArrival(name) && isOrdered(name) && arrivalsOf(name).length > 0,
  );
  if (latest === undefined) return undefined;
  const arrivals = [...new Set(arrivalsOf(latest))];
  const arrived = [...holdersFrom(component, arrivals).keys()];
  const affected = reachable(tables, (name) => derivedFrom(clauses, name));
  const replies = (program.workload?.commands ?? []).flatMap(({ until: { relation, args } }) => {
    const id = args.findIndex(isRequestId);
    return affected.has(relation) && id >= 0 ? [{ channel: relation, id }] : [];
  });
  return {
    arrivals: arrivals.map(({ name }) => name),
    arrived: arrived.filter((name) => derivations(component).has(name)),
    latest,
    tables,
    replies,
  };
}

/** Returns a name, and the helper relations that a `:-` clause with one literal derives from it. */
function withProjections(clauses: readonly Clause[], name: string): ReadonlySet<string> {
  const projections = clauses.filter(({ kind, body }) => kind === 'now' && body.length === 1);
  return reachable([name], (each) => derivedFrom(projections, each));
}
