/**
 * Patterns with constants and variables resolved to numbers, the same for all e-graphs. A match is a
 * row of registers: the root
 * class, each variable, and the e-node that each node of the pattern matched; the right-hand side
 * continues the same row with the e-nodes it made, so that one row tells a whole rule application.
 */
import { defined, invariant } from '../../base/assert.ts';
import type { Rule } from '../rule.ts';
import type { Atom, NodePattern, PayloadPattern } from './pattern.ts';
import { groupsOf, type Place, shifted } from './places.ts';

export type CompiledPattern = CompiledVariable | CompiledNode;

export type CompiledVariable = { readonly kind: 'variable'; readonly slot: number };

export type CompiledNode = {
  readonly kind: 'node';
  /** Holds the e-node. */
  readonly slot: number;
  /** Position of the operator among the rule's constants. */
  readonly op: number;
  readonly payload: CompiledPayload;
  readonly children: readonly CompiledChild[];
  /** On a left side: for each group of children between two rests, the register of its first slot. */
  readonly floats: readonly number[];
};

export type CompiledChild = CompiledPattern | RestVariable;

export type CompiledPayload =
  /** Position of the symbol among the rule's constants. */
  | { readonly kind: 'symbol'; readonly symbol: number }
  | { readonly kind: 'variable'; readonly slot: number }
  | { readonly kind: 'any' };

/** What a pattern names outright: an operator, or an operator with its payload or without one. */
export type Constant<P> =
  | { readonly kind: 'operator'; readonly op: string }
  | { readonly kind: 'symbol'; readonly op: string; readonly payload: P | undefined };

/** `root` holds the class that equals the pattern. */
export type CompiledAtom = { readonly root: number; readonly pattern: CompiledPattern };

/** A list variable is kept as the slots that it was bound to, up to `to`. */
export type RestVariable = { readonly kind: 'rest'; readonly from: Place; readonly to: Place };

export type LayoutVariable =
  | { readonly kind: 'class'; readonly slot: number }
  | { readonly kind: 'payload'; readonly slot: number }
  | RestVariable;

/** Where the variables of a rule stand. */
export type Layout = {
  readonly variables: ReadonlyMap<string, LayoutVariable>;
  /** Registers of a match. */
  readonly width: number;
};

export type CompiledLeft = { readonly atoms: readonly CompiledAtom[]; readonly layout: Layout };

/** What explanations need to know of a rule; `left` is absent for searchers of the host's own. */
export type CompiledRule<P> = {
  readonly rule: Rule<P>;
  readonly left: CompiledLeft | undefined;
  /** Absent for appliers of the host's own. */
  readonly right: readonly CompiledAtom[] | undefined;
};

/** The root of a rule whose left side is a single pattern: no variable can have this name. */
const anonymousRoot = '';

/** Resolves a left-hand side, adding to `constants`; the first atom's root is register 0. */
export function compileLeft<P>(
  constants: Constant<P>[],
  ruleName: string,
  atoms: readonly Atom<P>[],
): CompiledLeft {
  invariant(atoms.length > 0, `rule \`${ruleName}\` has a pattern to search`);
  const resolver = new Resolver(constants, ruleName, new Map(), 0);
  const compiled = atoms.map((item) => ({
    root: resolver.bindClass(item.variable),
    pattern: resolver.compile(item.pattern, 'binds'),
  }));
  return { atoms: compiled, layout: { variables: resolver.variables, width: resolver.width } };
}

/** Resolves a right-hand side, whose variables the left side binds. */
export function compileRight<P>(
  constants: Constant<P>[],
  ruleName: string,
  atoms: readonly Atom<P>[],
  layout: Layout,
): readonly CompiledAtom[] {
  const resolver = new Resolver(constants, ruleName, new Map(layout.variables), layout.width);
  return atoms.map((item) => ({
    root: resolver.classSlot(item.variable, 'uses'),
    pattern: resolver.compile(item.pattern, 'uses'),
  }));
}

/** A single pattern as the one atom of an anonymous root. */
export function singleAtom<P>(pattern: Atom<P>['pattern']): readonly Atom<P>[] {
  return [{ variable: anonymousRoot, pattern }];
}

/** Where each rest of a node stands: from the group before it to the one behind. */
export function restPlaces(
  slot: number,
  children: readonly { readonly kind: string }[],
  floats: readonly number[],
): RestVariable[] {
  const groups = groupsOf(slot, children, floats);
  return groups.slice(1).map(({ place: to }, index): RestVariable => {
    const before = defined(groups[index], 'a group stands before each rest');
    return { kind: 'rest', from: shifted(before.place, before.children.length), to };
  });
}

/** Whether a pattern has no variables: it matches one e-node at most. */
export function isGround(pattern: CompiledPattern): boolean {
  if (pattern.kind === 'variable' || pattern.payload.kind !== 'symbol') return false;
  return pattern.children.every((child) => child.kind !== 'rest' && isGround(child));
}

/** The node of which `child` is a child, somewhere below `pattern`. */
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

/** Whether a side may introduce variables or only use what is bound. */
type Mode = 'binds' | 'uses';

class Resolver<P> {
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
      invariant(found.kind === 'class', this.#misuse(name, found.kind, 'a class'));
      return found.slot;
    }
    invariant(mode === 'binds', this.#free(name));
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
    const places = restPlaces(slot, pattern.children, floats);
    const children = pattern.children.map((child): CompiledChild => {
      if (child.kind !== 'rest') return this.compile(child, mode);
      return this.#restVariable(child.name, mode, places.shift());
    });
    // The nodes that a right side makes are numbered children first, as they are made.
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
        invariant(mode === 'binds', `rule \`${this.#ruleName}\` makes no node of any payload`);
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
      invariant(found.kind === 'payload', this.#misuse(name, found.kind, 'a payload'));
      return found.slot;
    }
    invariant(mode === 'binds', this.#free(name));
    const slot = this.width++;
    this.variables.set(name, { kind: 'payload', slot });
    return slot;
  }

  #restVariable(name: string, mode: Mode, place: RestVariable | undefined): RestVariable {
    const found = this.variables.get(name);
    if (found !== undefined) {
      invariant(found.kind === 'rest', this.#misuse(name, found.kind, 'a rest'));
      return found;
    }
    invariant(mode === 'binds' && place !== undefined, this.#free(name));
    this.variables.set(name, place);
    return place;
  }

  #misuse(name: string, is: string, wanted: string): string {
    return `rule \`${this.#ruleName}\`: \`?${name}\` is a ${is} in one place and ${wanted} in another`;
  }

  #free(name: string): string {
    return `rule \`${this.#ruleName}\`: the left side doesn't bind \`?${name}\``;
  }
}
