/**
 * Independence of components. Two components of one role can run on different processes without a
 * new channel if neither can observe the other.
 *
 * They must also have disjoint references. Suppose that `o@c(x) :~ in(x)` runs apart from
 * `s(x) :+ in(x); neg@c(x) :~ q(x), !s(x)`. A client that has received o(1) can then still receive
 * neg(1), because the two processes handle `in(1)` at different times
 * (docs/explanations/correctness.md#refinement). A timer is also a reference.
 */

import { sortedStrings } from '../../base/order.ts';
import { type Component, interfaceOf } from './component.ts';

export type Independence =
  | { readonly kind: 'independent' }
  | {
      readonly kind: 'dependent';
      /** Names that both components reference. */
      readonly shared: readonly string[];
      /**
       * Relations that one component derives and the other reads. For `independent`, only those
       * that the second derives.
       */
      readonly consumed: readonly string[];
    };

/**
 * Checks that `first` is independent of `second`. This is not symmetric: `second` may read from
 * `first`.
 */
export function independent(first: Component, second: Component): Independence {
  return verdict(sharedReferences(first, second), consumedFrom(first, second));
}

/** Checks independence in both directions. */
export function mutuallyIndependent(first: Component, second: Component): Independence {
  const consumed = [...consumedFrom(first, second), ...consumedFrom(second, first)];
  return verdict(sharedReferences(first, second), consumed);
}

function sharedReferences(first: Component, second: Component): readonly string[] {
  const others = new Set(interfaceOf(second).references);
  return interfaceOf(first).references.filter((name) => others.has(name));
}

/**
 * Returns the relations that `reader` references and `producer` derives. Channels are excluded,
 * because a message is an input of its receiver.
 */
function consumedFrom(reader: Component, producer: Component): readonly string[] {
  const derived = new Set(
    producer.clauses.filter((each) => each.kind !== 'send').map((each) => each.head.relation),
  );
  return interfaceOf(reader).references.filter((name) => derived.has(name));
}

function verdict(shared: readonly string[], consumed: readonly string[]): Independence {
  if (shared.length === 0 && consumed.length === 0) return { kind: 'independent' };
  return { kind: 'dependent', shared: sortedStrings(shared), consumed: sortedStrings(consumed) };
}
