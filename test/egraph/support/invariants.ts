/** Checks the invariants of a rebuilt e-graph. */
import type { EGraph } from '../../../src/egraph/egraph.ts';
import type { ClassId, NodeId } from '../../../src/egraph/ids.ts';
import { at } from '../../../src/egraph/typed-arrays.ts';

/**
 * Returns one message per violated invariant, or none if the e-graph is consistent. The invariants
 * are: no two e-nodes are congruent, the hashcons finds every e-node, the member and parent lists
 * are complete, and the counters are right.
 */
export function checkInvariants<P>(egraph: EGraph<P>): readonly string[] {
  if (!egraph.isRebuilt) return ['the e-graph is not rebuilt'];
  const problems: string[] = [];
  const seen = new Map<string, NodeId>();
  const parents = new Map<ClassId, Set<NodeId>>();
  let nodeCount = 0;
  for (const id of egraph.classes()) {
    const members = egraph.nodesOf(id);
    if (members.length === 0) problems.push(`class ${id} is empty`);
    nodeCount += members.length;
    for (const member of members) {
      problems.push(...checkNode(egraph, id, member, seen));
      for (const child of egraph.childrenOf(member)) {
        const list = parents.get(child);
        if (list === undefined) parents.set(child, new Set([member]));
        else list.add(member);
      }
    }
  }
  for (const id of egraph.classes()) {
    const expected = [...(parents.get(id) ?? [])].sort((a, b) => a - b).join(' ');
    const found = parentsOf(egraph, id).join(' ');
    if (expected !== found)
      problems.push(`class ${id} has parents ${expected}, but lists ${found}`);
  }
  if (nodeCount !== egraph.nodeCount) {
    problems.push(`${nodeCount} e-nodes in classes, ${egraph.nodeCount} counted`);
  }
  if (egraph.classes().length !== egraph.classCount) {
    problems.push(`${egraph.classes().length} classes, ${egraph.classCount} counted`);
  }
  return problems;
}

/** The distinct visible e-nodes in the parent list of an e-class, oldest first. */
export function parentsOf<P>(egraph: EGraph<P>, id: ClassId): readonly number[] {
  const { store } = egraph.closure;
  const tail = at(store.parentTails, egraph.find(id));
  if (tail < 0) return [];
  const parents = new Set<number>();
  let slot = tail;
  do {
    const owner = at(store.owners, slot);
    if (store.isVisible(owner)) parents.add(owner);
    slot = at(store.nextParents, slot);
  } while (slot !== tail);
  return [...parents].sort((a, b) => a - b);
}

function checkNode<P>(
  egraph: EGraph<P>,
  id: ClassId,
  member: NodeId,
  seen: Map<string, NodeId>,
): readonly string[] {
  const problems: string[] = [];
  const children = egraph.childrenOf(member);
  const key = [egraph.symbolOf(member), ...children].join(' ');
  const duplicate = seen.get(key);
  if (duplicate !== undefined) problems.push(`e-nodes ${duplicate} and ${member} are congruent`);
  seen.set(key, member);
  if (egraph.find(member) !== id) problems.push(`e-node ${member} is listed in the wrong class`);
  const { op, payload } = egraph.node(member);
  if (egraph.lookup(op, children, payload) !== member)
    problems.push(`e-node ${member} is not in the hashcons`);
  return problems;
}
