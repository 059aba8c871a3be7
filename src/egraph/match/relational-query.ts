/**
 * Translates a left side into a conjunctive query (Zhang et al., "Relational E-matching", POPL
 * 2022), and estimates whether generic join beats backtracking on it. Each pattern node becomes an
 * atom over a relation of e-nodes, with columns for the e-class, the payload and the children.
 */
import { type CompiledLeft, type CompiledNode, isGround } from './compiled-pattern.ts';
import type { SearchInput } from './search-code.ts';

/**
 * The e-matching algorithm for patterns with repeated variables. `estimated` chooses between
 * generic join and backtracking before each search, by sampling.
 */
export type JoinMethod = 'estimated' | 'generic' | 'backtracking';

/** A column of an e-node: a child position, `classField` or `payloadField`. */
export type Field = number;

const classField: Field = -1;
const payloadField: Field = -2;

/**
 * A register number. The e-class of an inner node has no register, and uses the bitwise complement
 * of the node's.
 */
export type QueryVariable = number;

export type QueryAtom = {
  readonly node: CompiledNode;
  /** The first column in which each variable occurs. */
  readonly fields: ReadonlyMap<QueryVariable, Field>;
  /** Pairs of columns that hold the same variable. */
  readonly equal: readonly (readonly [Field, Field])[];
  /** The ground children: each one's column and the register of its e-node. */
  readonly ground: readonly (readonly [Field, number])[];
};

export type RelationalQuery = {
  /** In pre-order. */
  readonly atoms: readonly QueryAtom[];
  readonly roots: readonly CompiledNode[];
  /** The variables that occur in more than one atom. */
  readonly shared: readonly QueryVariable[];
  /** The number of registers in a match. */
  readonly width: number;
};

/**
 * Returns the conjunctive query of a left side. Returns `undefined` if no pattern variable is
 * shared between nodes, since backtracking then wastes no work. It also does so for unsupported
 * patterns: ground ones, bare variables, and those with a rest variable.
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
  const shared = [...new Set(all.filter((variable, offset) => all.indexOf(variable) < offset))];
  if (shared.every((variable) => variable < 0)) return undefined;
  return { atoms, roots, shared, width: layout.width };
}

function atomsOf(node: CompiledNode, classVariable: QueryVariable): readonly QueryAtom[] {
  const fields = new Map([[classVariable, classField]]);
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

/** The e-nodes that match one atom in isolation. */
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

/** With fewer rows than this in all relations, backtracking is used without an estimate. */
const rowsMin = 1024;

/** The cost of sorting and joining one row, measured in backtracking steps. */
const stepsPerRow = 64;

/** The maximum number of e-nodes sampled per root. */
const samplesMax = 64;

/** Estimates whether backtracking would take longer than sorting and joining the relations. */
export function isJoinCheaper({ atoms, roots }: RelationalQuery, input: SearchInput): boolean {
  const { index, constants } = input;
  let rows = 0;
  for (const { node } of atoms) rows += index.countOf(constants[node.op] ?? 0);
  if (rows < rowsMin) return false;
  let steps = 1;
  for (const root of roots) {
    const op = constants[root.op] ?? 0;
    const stride = Math.ceil(index.countOf(op) / samplesMax);
    let sampled = 0;
    for (let offset = index.startOf(op); offset < index.endOf(op); offset += stride) {
      sampled += estimateSteps(input, root, index.nodes[offset] ?? 0);
    }
    steps *= sampled * stride;
  }
  return steps > stepsPerRow * rows;
}

/**
 * Estimates the backtracking steps below an e-node by following one candidate per child (Knuth,
 * "Estimating the Efficiency of Backtrack Programs", 1975).
 */
function estimateSteps(input: SearchInput, pattern: CompiledNode, node: number): number {
  const { index, constants, closure } = input;
  if (closure.store.arity(node) !== pattern.children.length) return 1;
  let steps = 1;
  for (const [position, child] of pattern.children.entries()) {
    if (child.kind !== 'node' || isGround(child)) continue;
    const op = constants[child.op] ?? 0;
    const leader = fieldOf(input, node, position);
    const from = index.firstMember(leader, op);
    const count = index.firstMember(leader, op + 1) - from;
    if (count === 0) break;
    steps *= count * estimateSteps(input, child, index.members[from + (count >> 1)] ?? 0);
  }
  return steps;
}
