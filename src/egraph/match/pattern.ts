/**
 * Patterns for e-matching, and their constructors. All variables of a rule share one namespace.
 * Each stands for an e-class, a payload, or a list of e-classes (a rest variable), and must have
 * the same kind in all its occurrences.
 */

export type Pattern<P> = VariablePattern | NodePattern<P>;

/** Matches any e-class. Repeated occurrences must match the same e-class. */
export type VariablePattern = { readonly kind: 'variable'; readonly name: string };

/** Matches the e-nodes of an operator whose payload and children match. */
export type NodePattern<P> = {
  readonly kind: 'node';
  readonly op: string;
  readonly payload: PayloadPattern<P>;
  /**
   * The arity is fixed unless there is a rest variable. With several rest variables, an e-node
   * matches once for each way to split its children.
   */
  readonly children: readonly ChildPattern<P>[];
};

export type ChildPattern<P> = Pattern<P> | RestPattern;

/** Matches zero or more adjacent children. */
export type RestPattern = { readonly kind: 'rest'; readonly name: string };

export type PayloadPattern<P> =
  /** Matches only e-nodes without a payload. */
  | { readonly kind: 'none' }
  | { readonly kind: 'literal'; readonly value: P }
  /** Binds the payload. E-nodes without a payload do not match. */
  | { readonly kind: 'variable'; readonly name: string }
  /** A wildcard that matches any payload, or none. It is not allowed on a right side. */
  | { readonly kind: 'any' };

/** One equation `variable = pattern` of a multi-pattern. */
export type Atom<P> = { readonly variable: string; readonly pattern: Pattern<P> };

export function variable(name: string): VariablePattern {
  return { kind: 'variable', name };
}

export function rest(name: string): RestPattern {
  return { kind: 'rest', name };
}

/** Creates a node pattern. By default it matches only e-nodes without a payload. */
export function node<P = never>(
  op: string,
  children: readonly ChildPattern<P>[] = [],
  payload: PayloadPattern<P> = { kind: 'none' },
): NodePattern<P> {
  return { kind: 'node', op, payload, children };
}

export function literal<P>(value: P): PayloadPattern<P> {
  return { kind: 'literal', value };
}

export function payloadVariable(name: string): PayloadPattern<never> {
  return { kind: 'variable', name };
}

export const anyPayload: PayloadPattern<never> = { kind: 'any' };

export function atom<P>(name: string, pattern: Pattern<P>): Atom<P> {
  return { variable: name, pattern };
}
