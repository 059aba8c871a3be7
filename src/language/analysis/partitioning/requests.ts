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
import { repeatUntilStable } from '../../../base/collections.ts';
import { canonicalJson } from '../../../base/digest.ts';
import { reachable } from '../../../base/graph.ts';
import { memoized } from '../../../base/memoized.ts';
import { type Atom, type Clause, derivedFrom, widthOf } from '../../ir/clause.ts';
import { eventRelations, isEventClause } from '../../ir/events.ts';
import { type Expression, WILDCARD } from '../../ir/expression.ts';
import { keyColumn } from '../../ir/partition-key.ts';
import type { DuplicateFilter, RequestHolder, Requests } from '../../ir/requests.ts';
import { type Component, derivations, interfaceOf, namesOf, readsOf } from '../component.ts';
import { inferDependencies } from '../dependencies/inference.ts';
import { type AtomClasses, type CoLocation, coLocationsOf } from './co-location.ts';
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

/** Returns the channels that the component reads, and that the workload fills with `me` and `id`. */
function requestChannels(component: Component): readonly RequestHolder[] {
  const sends = (component.program.workload?.commands ?? []).map(({ send }) => send);
  return interfaceOf(component).references.flatMap((name) => {
    const [first, ...others] = sends.flatMap(({ relation, args }) => {
      const client = args.findIndex(({ kind }) => kind === 'me');
      const id = args.findIndex((arg) => arg.kind === 'variable' && arg.name === 'id');
      return relation === name ? [{ name, client, id }] : [];
    });
    const isAlike = others.every((each) => canonicalJson(each) === canonicalJson(first));
    return first !== undefined && isAlike && first.client >= 0 && first.id >= 0 ? [first] : [];
  });
}

/** Returns the sources, and the names whose clauses all copy the client and the id from one of them. */
function holdersFrom(component: Component, sources: readonly RequestHolder[]): Holders {
  const holders = new Map(sources.map((each) => [each.name, each]));
  const { references } = interfaceOf(component);
  const clauses = component.clauses.filter(
    ({ head }) => references.includes(head.relation) && !holders.has(head.relation),
  );
  const copiesOf = (clause: Clause): readonly RequestHolder[] =>
    readsOf(component, clause).flatMap(({ atom, mode }) => {
      const holder = mode === 'negated' ? undefined : holders.get(atom.relation);
      return (holder && copyIn(clause, requestOf(holder, atom.args))) ?? [];
    });
  repeatUntilStable(holders, () => {
    for (const copy of clauses.flatMap(copiesOf)) {
      if (!holders.has(copy.name)) holders.set(copy.name, copy);
    }
  });
  repeatUntilStable(holders, () => {
    for (const clause of clauses) {
      const holder = holders.get(clause.head.relation);
      if (holder === undefined) continue;
      const own = canonicalJson(requestOf(holder, headOf(clause)));
      const isCopied = readsOf(component, clause).some(({ atom, mode }) => {
        const source = mode === 'negated' ? undefined : holders.get(atom.relation);
        return source !== undefined && canonicalJson(requestOf(source, atom.args)) === own;
      });
      if (!isCopied) holders.delete(holder.name);
    }
  });
  return holders;
}

interface Request {
  readonly client: Expression;
  readonly id: Expression;
}

/** An id that is no column is the first component of one. */
function requestOf({ client, id }: RequestHolder, args: readonly Expression[]): Request {
  if (typeof id === 'number') return { client: at(args, client), id: at(args, id) };
  const tuple = args.find((_, column) => isSame(id, firstOf(keyColumn(column))));
  return { client: at(args, client), id: firstOf(tuple ?? WILDCARD) };
}

function firstOf(of: Expression): Expression {
  return of.kind === 'tuple' ? at(of.items, 0) : { kind: 'component', of, index: 0 };
}

function isSame(one: Expression, other: Expression): boolean {
  return one.kind !== 'wildcard' && canonicalJson(one) === canonicalJson(other);
}

function headOf({ head }: Clause): readonly Expression[] {
  return head.args.flatMap((arg) =>
    arg.kind === 'plain' ? [arg.value] : Array<Expression>(widthOf(arg)).fill(WILDCARD),
  );
}

/** Returns where the head of a clause has a request of its body, or null. */
function copyIn(clause: Clause, request: Request): RequestHolder | null {
  const args = headOf(clause);
  const client = args.findIndex((arg) => isSame(arg, request.client));
  const plain = args.findIndex((arg) => isSame(arg, request.id));
  const nested = args.findIndex((arg) => isSame(firstOf(arg), request.id));
  if (client < 0 || (plain < 0 && nested < 0)) return null;
  const id = plain >= 0 ? plain : firstOf(keyColumn(nested));
  return { name: clause.head.relation, client, id };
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
    requests: { holders: [...holders.values()], filter },
  };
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
  return component.clauses.some((clause) => {
    const atoms = readsOf(component, clause).map(({ atom }) => atom);
    const idsOf = (list: readonly Atom[]): readonly Expression[] =>
      list.flatMap(({ relation, args }) => {
        const holder = holders.get(relation);
        return holder === undefined ? [] : [requestOf(holder, args).id];
      });
    const own = idsOf(atoms.filter(({ relation }) => relation === name));
    return own.some((one) => idsOf(atoms).some((other) => !isSame(one, other)));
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
  const arrivalsOf = (table: string): readonly RequestHolder[] =>
    clauses
      .map((clause) => readsOf(component, clause).filter(({ mode }) => mode !== 'negated'))
      .filter((reads) => reads.some(({ relation }) => relation === table))
      .flatMap((reads) => reads.flatMap(({ relation }) => holders.get(relation) ?? []))
      .filter(({ name }) => events.has(name) && keys.has(name));
  const isWrittenOnArrival = (table: string): boolean =>
    (derivations(component).get(table) ?? []).some((clause) => isEventClause(clause, events));
  const latest = tables.find((name) => isWrittenOnArrival(name) && arrivalsOf(name).length > 0);
  if (latest === undefined) return undefined;
  const arrivals = [...new Set(arrivalsOf(latest))];
  const arrived = [...holdersFrom(component, arrivals).keys()];
  const affected = reachable(tables, (name) => derivedFrom(clauses, name));
  const replies = (program.workload?.commands ?? []).flatMap(({ until: { relation, args } }) => {
    const id = args.findIndex((arg) => arg.kind === 'variable' && arg.name === 'id');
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
