/**
 * A left side as a conjunctive query (Zhang et al., "Relational E-matching", POPL 2022): each node of its patterns is a relation
 * of e-nodes, with columns for the class, the payload and the children.
 */
import { type CompiledLeft, type CompiledNode, isGround } from './compiled-pattern.ts';
import type { SearchInput } from './search-code.ts';

/** How patterns with repeated variables are matched; `estimated`: by what `paysToJoin` says before each search. */
export type JoinMethod = 'estimated' | 'generic' | 'backtracking';

/** Of an e-node: the child at that position, or one of these. */
export type Field = number;

const classField: Field = -1;
const payloadField: Field = -2;

/** A register; for the class of an inner node, which has none, the complement of the node's. */
export type QueryVariable = number;

export type QueryAtom = {
  readonly node: CompiledNode;
  /** Where each variable stands first. */
  readonly fields: ReadonlyMap<QueryVariable, Field>;
  /** Fields with the same variable. */
  readonly equal: readonly (readonly [Field, Field])[];
  /** Children without variables, each with the register of its e-node. */
  readonly ground: readonly (readonly [Field, number])[];
};

export type RelationalQuery = {
  /** Parents first. */
  readonly atoms: readonly QueryAtom[];
  readonly roots: readonly CompiledNode[];
  /** Variables of more than one atom. */
  readonly shared: readonly QueryVariable[];
  /** Registers of a match. */
  readonly width: number;
};

/**
 * `undefined` where nodes share no variable, so that going down from the root tries nothing in vain; and for what is no
 * relation: a node with a rest, a pattern that is a mere variable or has none.
 */
export function queryOf({ atoms: patterns, layout }: CompiledLeft): RelationalQuery | undefined {
  const roots: CompiledNode[] = [];
  const atoms: QueryAtom[] = [];
  for (const { root, pattern } of patterns) {
    if (pattern.kind === 'variable' || isGround(pattern)) return undefined;
    roots.push(pattern);
    atoms.push(...atomsOf(pattern, root));
  }
  if (atoms.some(({ node }) => node.children.some(({ kind }) => kind === 'rest'))) return undefined;
  const all = atoms.flatMap(({ fields }) => [...fields.keys()]);
  const shared = [...new Set(all.filter((variable, place) => all.indexOf(variable) < place))];
  if (shared.every((variable) => variable < 0)) return undefined;
  return { atoms, roots, shared, width: layout.width };
}

function atomsOf(node: CompiledNode, own: QueryVariable): readonly QueryAtom[] {
  const fields = new Map([[own, classField]]);
  const equal: (readonly [Field, Field])[] = [];
  const ground: (readonly [Field, number])[] = [];
  const below: QueryAtom[] = [];
  if (node.payload.kind === 'variable') fields.set(node.payload.slot, payloadField);
  for (const [position, child] of node.children.entries()) {
    if (child.kind === 'rest') continue;
    if (child.kind === 'variable') {
      const first = fields.get(child.slot);
      if (first === undefined) fields.set(child.slot, position);
      else equal.push([first, position]);
    } else if (isGround(child)) {
      ground.push([position, child.slot]);
    } else {
      fields.set(~child.slot, position);
      below.push(...atomsOf(child, ~child.slot));
    }
  }
  return [{ node, fields, equal, ground }, ...below];
}

export function fieldOf(input: SearchInput, node: number, field: Field): number {
  const { store } = input.closure;
  if (field >= 0) return store.children[(store.starts[node] ?? 0) + field] ?? 0;
  return field === classField
    ? store.find(node)
    : (input.payloadNumbers[store.symbolOf(node)] ?? 0);
}

/** The e-nodes that fit the atom, whatever the others match. */
export function rowsOf(input: SearchInput, { node, equal, ground }: QueryAtom): Int32Array {
  const { index, constants } = input;
  const { store } = input.closure;
  const { payload, children } = node;
  const op = constants[node.op] ?? 0;
  const fits = (row: number): boolean =>
    store.arity(row) === children.length &&
    (payload.kind !== 'symbol' || store.symbolOf(row) === constants[payload.symbol]) &&
    (payload.kind !== 'variable' || fieldOf(input, row, payloadField) !== 0) &&
    equal.every(([one, other]) => fieldOf(input, row, one) === fieldOf(input, row, other)) &&
    ground.every(
      ([field, slot]) => fieldOf(input, row, field) === store.find(input.ground[slot] ?? 0),
    );
  return index.nodes.subarray(index.startOf(op), index.endOf(op)).filter(fits);
}

/** Rows in all below which nothing is estimated. */
const rowsMin = 1024;

/** Tries of compiled backtracking that take as long as sorting one row for a join, and joining it. */
const triesPerRow = 64;

/** E-nodes of a root that are looked at. */
const samplesMax = 64;

/** Backtracking may try so many more combinations of e-nodes than the relations have rows that a join is worth sorting them. */
export function paysToJoin({ atoms, roots }: RelationalQuery, input: SearchInput): boolean {
  const { index, constants } = input;
  let rows = 0;
  for (const { node } of atoms) rows += index.countOf(constants[node.op] ?? 0);
  if (rows < rowsMin) return false;
  let tries = 1;
  for (const root of roots) {
    const op = constants[root.op] ?? 0;
    const stride = Math.ceil(index.countOf(op) / samplesMax);
    let sampled = 0;
    for (let place = index.startOf(op); place < index.endOf(op); place += stride) {
      sampled += triesBelow(input, root, index.nodes[place] ?? 0);
    }
    tries *= sampled * stride;
  }
  return tries > triesPerRow * rows;
}

/** One candidate of each child stands for all (Knuth, "Estimating the efficiency of backtrack programs", 1975). */
function triesBelow(input: SearchInput, pattern: CompiledNode, node: number): number {
  const { index, constants, closure } = input;
  if (closure.store.arity(node) !== pattern.children.length) return 1;
  let tries = 1;
  for (const [position, child] of pattern.children.entries()) {
    if (child.kind !== 'node' || isGround(child)) continue;
    const op = constants[child.op] ?? 0;
    const leader = fieldOf(input, node, position);
    const from = index.firstMember(leader, op);
    const count = index.firstMember(leader, op + 1) - from;
    if (count === 0) break;
    tries *= count * triesBelow(input, child, index.members[from + (count >> 1)] ?? 0);
  }
  return tries;
}
