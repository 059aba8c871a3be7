/**
 * Relations that have no key, because their facts stay on the partition of a client's request
 * (ADR 33). The partitions of a duplicate filter each have a table of their own.
 */

import { at, defined } from '../../base/assert.ts';
import { groupBy, repeatUntilStable } from '../../base/collections.ts';
import { compareValues, type Fact, keyOfFact } from '../../engine/exec/value.ts';
import { type Clause, namesReadBy } from '../../language/ir/clause.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import type { Relation, Role } from '../../language/ir/program.ts';
import type { RequestHolder, Requests } from '../../language/ir/requests.ts';

/** How a step has divided the facts of a role. */
export interface Division {
  readonly keys: Keys;
  readonly requests?: Requests;
}

export interface RequestStore {
  readonly holder: RequestHolder;
  /** True for a table of a duplicate filter. Only a client's latest request in it has any effect. */
  readonly isFilter: boolean;
  /** True if every partition may get all facts. */
  readonly isCopied: boolean;
}

/** Returns null if the relation names no request. */
export function requestStore(
  role: Role,
  division: Division,
  relation: Relation,
): RequestStore | null {
  const { name, columns } = relation;
  const { holders = [], filter } = division.requests ?? {};
  const holder = holders.find((each) => each.name === name);
  if (holder === undefined) return null;
  const isFilter = filter?.tables.includes(name) ?? false;
  // A partition may change or delete any other row, and the next migration would find its old copies.
  const holdsOnlyLatestId =
    name === filter?.latest && columns.length === 2 && typeof holder.id === 'number';
  const divided = [...Object.keys(division.keys), ...holders.map((each) => each.name)];
  return {
    holder,
    isFilter,
    isCopied: holdsOnlyLatestId && !copiesRepeatEffects(role, name, divided),
  };
}

/**
 * Checks whether a row of the table can cause a message or a write without a fact that only one
 * partition has. Every copy of that row would then do so.
 */
function copiesRepeatEffects(
  { clauses }: Role,
  table: string,
  divided: readonly string[],
): boolean {
  const copied = new Set([table]);
  const isAnchor = (name: string): boolean => divided.includes(name) && !copied.has(name);
  const firesEverywhere = (clause: Clause): boolean =>
    namesReadBy(clause).some((name) => copied.has(name)) &&
    !clause.body.some(
      (each) => 'atom' in each && each.kind !== 'negated' && isAnchor(each.atom.relation),
    );
  const local = clauses.filter(({ kind }) => kind === 'now');
  repeatUntilStable(copied, () => {
    for (const { head } of local.filter(firesEverywhere)) copied.add(head.relation);
  });
  const effects = clauses.filter(({ kind, head }) => kind !== 'now' && head.relation !== table);
  return effects.some(firesEverywhere);
}

/** Keeps the facts of each client's latest request. `requestOf` returns a client and an id. */
export function latestFacts(
  facts: readonly Fact[],
  requestOf: (fact: Fact) => Fact | null,
): readonly Fact[] {
  const named = facts.map((fact) => {
    const request = defined(requestOf(fact), 'a stored fact names a request');
    return { fact, client: keyOfFact(request.slice(0, 1)), id: at(request, 1) };
  });
  return [...groupBy(named, ({ client }) => client).values()].flatMap((own) => {
    const ids = own.map(({ id }) => id).sort(compareValues);
    return own.filter(({ id }) => id === ids.at(-1)).map(({ fact }) => fact);
  });
}
