/**
 * Instantiates the right side of a rule by adding its e-nodes, children first.
 *
 * Unlike left sides, right sides are not compiled to code. Most of the time goes into the hashcons,
 * so code would be hardly faster, and optimizing it per rule would take V8 longer than most runs.
 */
import { invariant } from '../../base/assert.ts';
import type { CongruenceClosure } from '../core/congruence-closure.ts';
import type { SymbolTable } from '../core/symbol-table.ts';
import type { EGraph } from '../egraph.ts';
import type { CompiledNode, CompiledPattern } from './compiled-pattern.ts';

/** Adds or looks up the instances of a pattern in one e-graph, given the row of a match. */
export class Instantiator<P> {
  readonly #closure: CongruenceClosure;
  readonly #symbols: SymbolTable<P>;
  readonly #constants: Int32Array;
  readonly #nodes: readonly CompiledNode[];
  readonly #resultSlot: number;

  /** `constants` holds the e-graph's ids for the rule's constants. */
  constructor(egraph: EGraph<P>, constants: Int32Array, pattern: CompiledPattern) {
    this.#closure = egraph.closure;
    this.#symbols = egraph.symbols;
    this.#constants = constants;
    this.#nodes = nodesChildrenFirst(pattern);
    this.#resultSlot = pattern.slot;
  }

  /** Adds the e-nodes for the match at `offset`, writes them to its row, and returns the root. */
  add(registers: Int32Array, offset: number): number {
    for (const node of this.#nodes) {
      const symbol = this.#symbolOf(node, registers, offset);
      this.#passChildren(node, registers, offset);
      registers[offset + node.slot] = this.#closure.intern(symbol, node.children.length);
    }
    return registers[offset + this.#resultSlot] ?? 0;
  }

  /** Like `add`, but only looks the e-nodes up. Returns false if one is absent. */
  lookUp(registers: Int32Array, offset: number): boolean {
    for (const node of this.#nodes) {
      const symbol = this.#symbolOf(node, registers, offset);
      this.#passChildren(node, registers, offset);
      const found = this.#closure.probe(symbol, node.children.length);
      if (found < 0) return false;
      registers[offset + node.slot] = found;
    }
    return true;
  }

  #symbolOf({ op, payload }: CompiledNode, registers: Int32Array, offset: number): number {
    if (payload.kind === 'symbol') return this.#constants[payload.symbol] ?? 0;
    invariant(payload.kind === 'variable', 'a right side has no wildcard payload');
    const payloadNumber = registers[offset + payload.slot] ?? 0;
    return this.#symbols.symbolOfNumber(this.#constants[op] ?? 0, payloadNumber);
  }

  #passChildren({ children }: CompiledNode, registers: Int32Array, offset: number): void {
    const buffer = this.#closure.reserveArguments(children.length);
    let position = 0;
    for (const child of children) buffer[position++] = registers[offset + child.slot] ?? 0;
  }
}

function nodesChildrenFirst(pattern: CompiledPattern): readonly CompiledNode[] {
  if (pattern.kind === 'variable') return [];
  return [...pattern.children.flatMap(nodesChildrenFirst), pattern];
}
