/**
 * Reads the oldest representative of an e-class. Reports, plans and later cuts use it, so that
 * their clauses stay as close to the source as possible.
 */

import { defined } from '../../base/assert.ts';
import type { EGraph } from '../../egraph/egraph.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import { type Term, term } from '../../egraph/term.ts';
import type { Payload } from './language.ts';

export function oldestNode(egraph: EGraph<Payload>, id: ClassId): NodeId {
  return defined(egraph.nodesOf(id)[0], 'a class has an e-node');
}

/** Returns the term of oldest e-nodes. Children precede their parents, so cycles cannot occur. */
export function oldestTerm(egraph: EGraph<Payload>, id: ClassId): Term<Payload> {
  const { op, payload, children } = egraph.node(oldestNode(egraph, id));
  return term(
    op,
    children.map((child) => oldestTerm(egraph, child)),
    payload,
  );
}
