/** What the interpreter of closures needs from the flow around it. */

import type { Diagnostic } from '../../../../base/diagnostic.ts';
import { difference, PANICS } from '../messages.ts';
import type { Path } from '../paths.ts';
import type { Type } from '../types.ts';
import type { Place, Scalar, Value } from '../values.ts';
import type { Crate, Generics } from './crate.ts';
import type { Node, Parse } from './syntax.ts';

export interface Context {
  readonly crate: Crate;
  readonly parse: Parse;
  readonly path: Path;
  /** True if equal items of a list must stay distinct, because they are counted later. */
  countsItems: boolean;
  readonly warn: (warning: Diagnostic) => void;
  /** Reads a captured variable, or a field of one. Returns undefined if `node` is neither. */
  readonly captured: (node: Node) => Value | undefined;
  /** True if the function around the flow declares the name. */
  readonly declares: (name: string, use: Node) => boolean;
  /** Reads `#name`. */
  readonly singleton: (name: string, at: Node) => Value;
  /** Aggregates the results of `item` over all of its paths. Returns undefined if it has none. */
  readonly aggregate: (op: 'sum' | 'min' | 'max', item: () => Value, at: Node) => Value | undefined;
}

export interface Scope {
  readonly names: Map<string, Place>;
  readonly parent: Scope | undefined;
  readonly generics: Generics;
}

export function scopeIn(
  parent: Scope | undefined,
  generics: Scope['generics'] | undefined = parent?.generics,
): Scope {
  return { names: new Map(), parent, generics: generics ?? new Map() };
}

export function lookUp(scope: Scope | undefined, name: string): Place | undefined {
  return scope && (scope.names.get(name) ?? lookUp(scope.parent, name));
}

/** Ends a path on which Rust panics. */
export function panic(context: Context, at: Node): never {
  const help = 'in DFIR the process stops; state the condition as an `invariant` to check it';
  context.warn(difference(at, PANICS, help));
  return context.path.discard();
}

export function isScalar<Kind extends Type['kind']>(
  value: Value | undefined,
  kind: Kind,
): value is Scalar & { readonly type: { readonly kind: Kind } } {
  return value?.kind === 'scalar' && value.type.kind === kind;
}
