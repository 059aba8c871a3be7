/** Substitutions: the bindings of a match's variables. */
import { defined } from '../../base/assert.ts';
import type { ClassId } from '../ids.ts';

/**
 * The bindings of one match. An accessor throws if the name is unbound or has another kind.
 * E-classes were canonical when the match was found, so call `find` again after a union.
 */
export type Substitution<P> = {
  readonly has: (name: string) => boolean;
  readonly class: (name: string) => ClassId;
  readonly payload: (name: string) => P;
  readonly rest: (name: string) => readonly ClassId[];
  /** All bindings, in pattern order. */
  readonly entries: () => readonly (readonly [name: string, binding: Binding<P>])[];
};

export type Binding<P> =
  | { readonly kind: 'class'; readonly id: ClassId }
  | { readonly kind: 'payload'; readonly value: P }
  | { readonly kind: 'rest'; readonly ids: readonly ClassId[] };

/** Builds a substitution from explicit bindings, for custom searchers. */
export function substitution<P = never>(bindings: {
  readonly classes?: Readonly<Record<string, ClassId>>;
  readonly payloads?: Readonly<Record<string, P>>;
  readonly rests?: Readonly<Record<string, readonly ClassId[]>>;
}): Substitution<P> {
  const classes = new Map(Object.entries(bindings.classes ?? {}));
  const payloads = new Map(Object.entries(bindings.payloads ?? {}));
  const rests = new Map(Object.entries(bindings.rests ?? {}));
  const entries: readonly (readonly [string, Binding<P>])[] = [
    ...[...classes].map(([name, id]) => [name, { kind: 'class', id }] as const),
    ...[...payloads].map(([name, value]) => [name, { kind: 'payload', value }] as const),
    ...[...rests].map(([name, ids]) => [name, { kind: 'rest', ids }] as const),
  ];
  return {
    has: (name) => classes.has(name) || payloads.has(name) || rests.has(name),
    class: (name) => defined(classes.get(name), unboundMessage(name, 'a class')),
    payload: (name) => defined(payloads.get(name), unboundMessage(name, 'a payload')),
    rest: (name) => defined(rests.get(name), unboundMessage(name, 'a rest')),
    entries: () => entries,
  };
}

export function unboundMessage(name: string, kind: string): string {
  return `\`?${name}\` is not bound to ${kind}`;
}
