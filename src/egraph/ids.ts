/**
 * Branded integer ids for the objects of an e-graph. An id is valid only in the e-graph that issued
 * it. Ids are deterministic: equal runs give equal ids.
 */

declare const classBrand: unique symbol;
declare const nodeBrand: unique symbol;
declare const operatorBrand: unique symbol;
declare const symbolBrand: unique symbol;

/**
 * An e-class, identified by the id of any of its e-nodes, so the id stays valid across unions. Two
 * ids denote the same e-class if `find` maps them to the same leader.
 */
export type ClassId = number & { readonly [classBrand]: true };

/** An e-node as it was first added. It can also be used as the id of its e-class. */
export type NodeId = ClassId & { readonly [nodeBrand]: true };

/** An interned operator name. */
export type OpId = number & { readonly [operatorBrand]: true };

/** An interned pair of operator and payload. Congruent e-nodes have the same symbol. */
export type SymbolId = number & { readonly [symbolBrand]: true };

export function classId(id: number): ClassId {
  return id as ClassId;
}

export function nodeId(id: number): NodeId {
  return id as NodeId;
}

export function opId(id: number): OpId {
  return id as OpId;
}

export function symbolId(id: number): SymbolId {
  return id as SymbolId;
}
