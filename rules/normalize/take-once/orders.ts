/** Finds the orders that the witness of `normalize/take-once` needs. */

import { reachable } from '../../../src/base/graph.ts';
import { persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import {
  type Atom,
  type HeadArgument,
  presentAtoms,
  readsOf,
} from '../../../src/language/ir/clause.ts';
import { sameExpression } from '../../../src/language/ir/predicate.ts';
import type { Role } from '../../../src/language/ir/program.ts';
import type { Order, Orders } from '../../../src/proof/certify/witness.ts';

/**
 * Guesses, for a witness, in which order garbage collection keeps the best facts of each relation
 * that stores facts of `source`.
 */
export function collectedOrders(role: Role, source: string): Orders {
  const collected = [...reachedFrom(role, source)].filter((name) => {
    const kinds = persistenceKinds(role, name);
    return kinds.includes('guarded') && !kinds.includes('exact');
  });
  const orders = new Map<string, Order>();
  for (const name of collected) {
    const last = ordersOver(role, name).at(-1);
    if (last !== undefined) orders.set(name, last);
  }
  return Object.fromEntries(orders);
}

/** Returns the relations that a fact reaches until it is persisted. */
function reachedFrom(role: Role, source: string): ReadonlySet<string> {
  return reachable([source], (name) => {
    if (persistenceKinds(role, name).length > 0) return [];
    const readers = role.clauses.filter(
      (each) => each.kind !== 'send' && readsOf(each).includes(name),
    );
    return readers.map(({ head }) => head.relation);
  });
}

function persistenceKinds({ clauses }: Role, relation: string): readonly string[] {
  return clauses
    .map(persistenceOf)
    .flatMap((each) => (each?.relation === relation ? each.kind : []));
}

/** Returns the order of each `min` and `max` that a clause takes over the relation. */
function ordersOver({ clauses }: Role, relation: string): readonly Order[] {
  const orders: Order[] = [];
  for (const clause of clauses) {
    for (const atom of presentAtoms(clause, relation)) {
      orders.push(...clause.head.args.flatMap((arg) => orderOf(arg, atom) ?? []));
    }
  }
  return orders;
}

/** Returns null unless the argument is a `min` or `max` over columns of the atom. */
function orderOf(argument: HeadArgument, { args }: Atom): Order | null {
  if (argument.kind !== 'aggregate') return null;
  const operator = argument.aggregate;
  if (operator !== 'min' && operator !== 'max') return null;
  const ranked = argument.of.map((value) => args.findIndex((each) => sameExpression(each, value)));
  if (ranked.includes(-1)) return null;
  const free = [...args.keys()].filter((column) => args[column]?.kind === 'wildcard');
  return { operator, ranked, free };
}
