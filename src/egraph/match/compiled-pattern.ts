/**
 * Compiles patterns by assigning registers to their variables and nodes. The result is independent
 * of any e-graph.
 *
 * A match is a row of registers that holds the root e-class, each variable, and the e-node matched
 * by each pattern node. The right side appends the e-nodes that it creates, so one row describes a
 * whole rule application. Fields named `slot` are register numbers.
 */
import { defined, invariant } from '../../base/assert.ts';
import type { Rule } from '../rule.ts';
import { groupsOf, type SlotRef, shifted } from './child-slots.ts';
import type { Atom, NodePattern, PayloadPattern } from './pattern.ts';

export type CompiledPattern = CompiledVariable | CompiledNode;

export type CompiledVariable = { readonly kind: 'variable'; readonly slot: number };

export type CompiledNode = {
  readonly kind: 'node';
  /** The register that holds the e-node. */
  readonly slot: number;
  /** The index of the operator among the rule's constants. */
  readonly op: number;
  readonly payload: CompiledPayload;
  readonly children: readonly CompiledChild[];
  /**
   * On a left side, one register per floating group (children between two rest variables). It holds
   * the group's first child slot.
   */
  readonly floats: readonly number[];
};

export type CompiledChild = CompiledPattern | RestVariable;

export type CompiledPayload =
  /** The index of the symbol among the rule's constants. */
  | { readonly kind: 'symbol'; readonly symbol: number }
  | { readonly kind: 'variable'; readonly slot: number }
  | { readonly kind: 'any' };

/** An operator or a symbol that a pattern names literally. */
export type Constant<P> =
  | { readonly kind: 'operator'; readonly op: string }
  | { readonly kind: 'symbol'; readonly op: string; readonly payload: P | undefined };

/** `root` is the register of the e-class that matches the pattern. */
export type CompiledAtom = { readonly root: number; readonly pattern: CompiledPattern };

/** A rest variable, represented by the half-open range of child slots that it is bound to. */
export type RestVariable = { readonly kind: 'rest'; readonly from: SlotRef; readonly to: SlotRef };

export type LayoutVariable =
  | { readonly kind: 'class'; readonly slot: number }
  | { readonly kind: 'payload'; readonly slot: number }
  | RestVariable;

/** The locations of a rule's variables. */
export type Layout = {
  readonly variables: ReadonlyMap<string, LayoutVariable>;
  /** The number of registers in a match. */
  readonly width: number;
};

export type CompiledLeft = { readonly atoms: readonly CompiledAtom[]; readonly layout: Layout };

/** A rule with its compiled sides. `left` is `undefined` for a custom searcher. */
export type CompiledRule<P> = {
  readonly rule: Rule<P>;
  readonly left: CompiledLeft | undefined;
  /** `undefined` for a custom applier. */
  readonly right: readonly CompiledAtom[] | undefined;
};

/** The root variable of a single-pattern rule. The parser accepts no empty variable name. */
const anonymousRoot = '';

/** Compiles a left side and appends to `constants`. The first atom's root gets register 0. */
export function compileLeft<P>(
  constants: Constant<P>[],
  ruleName: string,
  atoms: readonly Atom<P>[],
): CompiledLeft {
  invariant(atoms.length > 0, `rule \`${ruleName}\` has a pattern to search`);
  const compiler = new PatternCompiler(constants, ruleName, new Map(), 0);
  const compiled = atoms.map((item) => ({
    root: compiler.bindClass(item.variable),
    pattern: compiler.compile(item.pattern, 'binds'),
  }));
  return { atoms: compiled, layout: { variables: compiler.variables, width: compiler.width } };
}

/** Compiles a right side. Throws if it uses a variable that the left side does not bind. */
export function compileRight<P>(
  constants: Constant<P>[],
  ruleName: string,
  atoms: readonly Atom<P>[],
  layout: Layout,
): readonly CompiledAtom[] {
  const compiler = new PatternCompiler(
    constants,
    ruleName,
    new Map(layout.variables),
    layout.width,
  );
  return atoms.map((item) => ({
    root: compiler.classSlot(item.variable, 'uses'),
    pattern: compiler.compile(item.pattern, 'uses'),
  }));
}

/** Wraps a single pattern as a multi-pattern with an anonymous root. */
export function singleAtom<P>(pattern: Atom<P>['pattern']): readonly Atom<P>[] {
  return [{ variable: anonymousRoot, pattern }];
}

/** The slot range of each rest variable of a node: the gap between two adjacent groups. */
export function restRanges(
  slot: number,
  children: readonly { readonly kind: string }[],
  floats: readonly number[],
): RestVariable[] {
  const groups = groupsOf(slot, children, floats);
  return groups.slice(1).map(({ start: to }, index): RestVariable => {
    const before = defined(groups[index], 'a group precedes each rest variable');
    return { kind: 'rest', from: shifted(before.start, before.children.length), to };
  });
}

/** Tests whether a pattern has no variables or wildcards, and so matches at most one e-node. */
export function isGround(pattern: CompiledPattern): boolean {
  if (pattern.kind === 'variable' || pattern.payload.kind !== 'symbol') return false;
  return pattern.children.every((child) => child.kind !== 'rest' && isGround(child));
}

/** Finds the parent of `child` within `pattern`. */
export function parentOf(pattern: CompiledPattern, child: CompiledNode): CompiledNode | undefined {
  if (pattern.kind === 'variable') return undefined;
  if (pattern.children.includes(child)) return pattern;
  for (const each of pattern.children) {
    const found = each.kind === 'rest' ? undefined : parentOf(each, child);
    if (found !== undefined) return found;
  }
  return undefined;
}

function isSameConstant<P>(left: Constant<P>, right: Constant<P>): boolean {
  if (left.op !== right.op || left.kind !== right.kind) return false;
  return left.kind === 'operator' || right.kind === 'operator' || left.payload === right.payload;
}

/** A left side binds variables; a right side only uses them. */
type Mode = 'binds' | 'uses';

class PatternCompiler<P> {
  readonly variables: Map<string, LayoutVariable>;
  width: number;
  readonly #constants: Constant<P>[];
  readonly #ruleName: string;

  constructor(
    constants: Constant<P>[],
    ruleName: string,
    variables: Map<string, LayoutVariable>,
    width: number,
  ) {
    this.#constants = constants;
    this.#ruleName = ruleName;
    this.variables = variables;
    this.width = width;
  }

  bindClass(name: string): number {
    return this.classSlot(name, 'binds');
  }

  classSlot(name: string, mode: Mode): number {
    const found = this.variables.get(name);
    if (found !== undefined) {
      invariant(found.kind === 'class', this.#kindConflictMessage(name, found.kind, 'a class'));
      return found.slot;
    }
    invariant(mode === 'binds', this.#unboundMessage(name));
    const slot = this.width++;
    this.variables.set(name, { kind: 'class', slot });
    return slot;
  }

  compile(pattern: Atom<P>['pattern'], mode: Mode): CompiledPattern {
    if (pattern.kind === 'variable') {
      return { kind: 'variable', slot: this.classSlot(pattern.name, mode) };
    }
    return this.#compileNode(pattern, mode);
  }

  #compileNode(pattern: NodePattern<P>, mode: Mode): CompiledNode {
    const slot = mode === 'binds' ? this.width++ : -1;
    const op = this.#constant({ kind: 'operator', op: pattern.op });
    const payload = this.#compilePayload(pattern.op, pattern.payload, mode);
    const rests = pattern.children.filter((child) => child.kind === 'rest').length;
    const floatCount = mode === 'binds' ? Math.max(0, rests - 1) : 0;
    const floats = Array.from({ length: floatCount }, () => this.width++);
    const ranges = restRanges(slot, pattern.children, floats);
    const children = pattern.children.map((child): CompiledChild => {
      if (child.kind !== 'rest') return this.compile(child, mode);
      return this.#restVariable(child.name, mode, ranges.shift());
    });
    // On a right side, registers are assigned in post-order, the order of instantiation.
    const own = mode === 'binds' ? slot : this.width++;
    return { kind: 'node', slot: own, op, payload, children, floats };
  }

  #compilePayload(op: string, payload: PayloadPattern<P>, mode: Mode): CompiledPayload {
    switch (payload.kind) {
      case 'none':
        return {
          kind: 'symbol',
          symbol: this.#constant({ kind: 'symbol', op, payload: undefined }),
        };
      case 'literal':
        return {
          kind: 'symbol',
          symbol: this.#constant({ kind: 'symbol', op, payload: payload.value }),
        };
      case 'any':
        invariant(
          mode === 'binds',
          `rule \`${this.#ruleName}\`: the right side cannot have a wildcard payload`,
        );
        return { kind: 'any' };
      case 'variable':
        return { kind: 'variable', slot: this.#payloadSlot(payload.name, mode) };
    }
  }

  #constant(constant: Constant<P>): number {
    const known = this.#constants.findIndex((each) => isSameConstant(each, constant));
    return known >= 0 ? known : this.#constants.push(constant) - 1;
  }

  #payloadSlot(name: string, mode: Mode): number {
    const found = this.variables.get(name);
    if (found !== undefined) {
      invariant(found.kind === 'payload', this.#kindConflictMessage(name, found.kind, 'a payload'));
      return found.slot;
    }
    invariant(mode === 'binds', this.#unboundMessage(name));
    const slot = this.width++;
    this.variables.set(name, { kind: 'payload', slot });
    return slot;
  }

  #restVariable(name: string, mode: Mode, range: RestVariable | undefined): RestVariable {
    const found = this.variables.get(name);
    if (found !== undefined) {
      invariant(found.kind === 'rest', this.#kindConflictMessage(name, found.kind, 'a rest'));
      return found;
    }
    invariant(mode === 'binds' && range !== undefined, this.#unboundMessage(name));
    this.variables.set(name, range);
    return range;
  }

  #kindConflictMessage(name: string, is: string, wanted: string): string {
    return `rule \`${this.#ruleName}\`: \`?${name}\` is a ${is} in one place and ${wanted} in another`;
  }

  #unboundMessage(name: string): string {
    return `rule \`${this.#ruleName}\`: the left side doesn't bind \`?${name}\``;
  }
}
