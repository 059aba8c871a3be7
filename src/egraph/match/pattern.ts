/**
 * Patterns for e-matching, and their constructors. All variables of a rule share one namespace.
 * Each stands for an e-class or for a payload, and must have the same kind in all its occurrences.
 */

export type Pattern<P> = VariablePattern | NodePattern<P>;

/** Matches any e-class. Repeated occurrences must match the same e-class. */
export type VariablePattern = { readonly kind: 'variable'; readonly name: string };

/** Matches the e-nodes of an operator whose payload and children match. */
export type NodePattern<P> = {
  readonly kind: 'node';
  readonly op: string;
  readonly payload: PayloadPattern<P>;
  readonly children: readonly Pattern<P>[];
};

export type PayloadPattern<P> =
  /** Matches only e-nodes without a payload. */
  | { readonly kind: 'none' }
  | { readonly kind: 'literal'; readonly value: P }
  /** Binds the payload. E-nodes without a payload do not match. */
  | { readonly kind: 'variable'; readonly name: string }
  /** A wildcard that matches any payload, or none. It is not allowed on a right side. */
  | { readonly kind: 'any' };

export function variable(name: string): VariablePattern {
  return { kind: 'variable', name };
}

/** Creates a node pattern. By default it matches only e-nodes without a payload. */
export function node<P = never>(
  op: string,
  children: readonly Pattern<P>[] = [],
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
