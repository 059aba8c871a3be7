/**
 * Compiles the patterns of a rule by assigning registers to their variables and nodes. The result
 * is independent of any e-graph.
 *
 * A match is a row of registers that holds the root e-class, each variable, and the e-node matched
 * by each pattern node. The right side appends the e-nodes that it creates. Fields named `slot` are
 * register numbers.
 */
import { invariant } from '../../base/assert.ts';
import type { Rule } from '../rule.ts';
import type { NodePattern, Pattern, PayloadPattern } from './pattern.ts';
import type { Variable } from './substitution.ts';

/** The register that holds the root e-class of a match. */
export const rootSlot = 0;

export type CompiledPattern = { readonly kind: 'variable'; readonly slot: number } | CompiledNode;

export type CompiledNode = {
  readonly kind: 'node';
  /** The register that holds the e-node. */
  readonly slot: number;
  /** The index of the operator among the rule's constants. */
  readonly op: number;
  readonly payload: CompiledPayload;
  readonly children: readonly CompiledPattern[];
};

export type CompiledPayload =
  /** The index of the symbol among the rule's constants. */
  | { readonly kind: 'symbol'; readonly symbol: number }
  | { readonly kind: 'variable'; readonly slot: number }
  | { readonly kind: 'any' };

/** An operator or a symbol that a pattern names literally. */
export type Constant<P> =
  | { readonly kind: 'operator'; readonly op: string }
  | { readonly kind: 'symbol'; readonly op: string; readonly payload: P | undefined };

export type CompiledRule<P> = {
  readonly left: CompiledPattern;
  /** `undefined` if the right side is a function. */
  readonly right: CompiledPattern | undefined;
  readonly constants: readonly Constant<P>[];
  readonly variables: ReadonlyMap<string, Variable>;
  /** The number of registers that a search fills. */
  readonly matchWidth: number;
  /** The number of registers in a row, including those of the right side. */
  readonly width: number;
};

/** Throws if a variable has two kinds, or occurs only on the right side. */
export function compileRule<P>(rule: Rule<P>): CompiledRule<P> {
  const compiler = new PatternCompiler<P>(rule.name);
  const left = compiler.compile(rule.left, 'left');
  const matchWidth = compiler.width;
  const right =
    typeof rule.right === 'function' ? undefined : compiler.compile(rule.right, 'right');
  const { constants, variables, width } = compiler;
  return { left, right, constants, variables, matchWidth, width };
}

/** Tests whether a pattern has no variables or wildcards, and so matches at most one e-node. */
export function isGround(pattern: CompiledPattern): boolean {
  if (pattern.kind === 'variable' || pattern.payload.kind !== 'symbol') return false;
  return pattern.children.every(isGround);
}

/** Finds the parent of `child` within `pattern`. */
export function parentOf(pattern: CompiledPattern, child: CompiledNode): CompiledNode | undefined {
  if (pattern.kind === 'variable') return undefined;
  if (pattern.children.includes(child)) return pattern;
  for (const each of pattern.children) {
    const found = parentOf(each, child);
    if (found !== undefined) return found;
  }
  return undefined;
}

function isSameConstant<P>(left: Constant<P>, right: Constant<P>): boolean {
  if (left.op !== right.op) return false;
  if (left.kind === 'symbol' && right.kind === 'symbol') return left.payload === right.payload;
  return left.kind === right.kind;
}

/** The left side binds variables, and the right side only uses them. */
type Side = 'left' | 'right';

class PatternCompiler<P> {
  readonly constants: Constant<P>[] = [];
  readonly variables = new Map<string, Variable>();
  width = rootSlot + 1;
  readonly #ruleName: string;

  constructor(ruleName: string) {
    this.#ruleName = ruleName;
  }

  compile(pattern: Pattern<P>, side: Side): CompiledPattern {
    if (pattern.kind === 'node') return this.#compileNode(pattern, side);
    return { kind: 'variable', slot: this.#slotOf(pattern.name, 'class', side) };
  }

  #compileNode(pattern: NodePattern<P>, side: Side): CompiledNode {
    const slot = this.width++;
    const op = this.#constant({ kind: 'operator', op: pattern.op });
    const payload = this.#compilePayload(pattern.op, pattern.payload, side);
    const children = pattern.children.map((child) => this.compile(child, side));
    return { kind: 'node', slot, op, payload, children };
  }

  #compilePayload(op: string, payload: PayloadPattern<P>, side: Side): CompiledPayload {
    switch (payload.kind) {
      case 'none':
        return this.#symbol(op, undefined);
      case 'literal':
        return this.#symbol(op, payload.value);
      case 'any':
        this.#require(side === 'left', 'the right side cannot have a wildcard payload');
        return { kind: 'any' };
      case 'variable':
        return { kind: 'variable', slot: this.#slotOf(payload.name, 'payload', side) };
    }
  }

  #symbol(op: string, payload: P | undefined): CompiledPayload {
    return { kind: 'symbol', symbol: this.#constant({ kind: 'symbol', op, payload }) };
  }

  #constant(constant: Constant<P>): number {
    const known = this.constants.findIndex((each) => isSameConstant(each, constant));
    if (known >= 0) return known;
    this.constants.push(constant);
    return this.constants.length - 1;
  }

  #slotOf(name: string, kind: Variable['kind'], side: Side): number {
    const known = this.variables.get(name);
    if (known !== undefined) {
      const conflict = `\`?${name}\` is a ${known.kind} in one place and a ${kind} in another`;
      this.#require(known.kind === kind, conflict);
      return known.slot;
    }
    this.#require(side === 'left', `the left side doesn't bind \`?${name}\``);
    const slot = this.width++;
    this.variables.set(name, { kind, slot });
    return slot;
  }

  #require(holds: boolean, problem: string): void {
    invariant(holds, `rule \`${this.#ruleName}\`: ${problem}`);
  }
}
