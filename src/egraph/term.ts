/**
 * Terms, independent of any e-graph. Equal subterms may be one shared object, and an extracted term
 * can be exponentially larger as a tree than as a DAG. Traversals must therefore memoize, as
 * `childrenFirst` does.
 */
import { canonicalJson } from '../base/digest.ts';

export type Term<P> = {
  readonly op: string;
  /** `undefined` if the operator has no payload. */
  readonly payload: P | undefined;
  readonly children: readonly Term<P>[];
};

/** Creates a term. */
export function term<P = never>(
  op: string,
  children: readonly Term<P>[] = [],
  payload?: P,
): Term<P> {
  return { op, payload, children };
}

/** Maps a payload to a string that identifies it. It must be injective. */
export type PayloadKey<P> = (payload: P) => string;

/** Lists the distinct subterm objects of `root` in post-order. */
export function childrenFirst<P>(root: Term<P>): readonly Term<P>[] {
  const order: Term<P>[] = [];
  const seen = new Set<Term<P>>();
  const stack: { readonly subterm: Term<P>; next: number }[] = [];
  const open = (subterm: Term<P>): void => {
    if (seen.has(subterm)) return;
    seen.add(subterm);
    stack.push({ subterm, next: 0 });
  };
  open(root);
  for (let frame = stack.at(-1); frame !== undefined; frame = stack.at(-1)) {
    const child = frame.subterm.children[frame.next++];
    if (child === undefined) {
      order.push(frame.subterm);
      stack.pop();
    } else open(child);
  }
  return order;
}

/**
 * Prints a term as an s-expression, such as `(+ x num[2])`. Shared subterms are printed repeatedly,
 * so use it only for small terms.
 */
export function printTerm<P>(root: Term<P>, payloadKey: PayloadKey<P> = canonicalJson): string {
  const texts = new Map<Term<P>, string>();
  let text = '';
  for (const subterm of childrenFirst(root)) {
    const head =
      subterm.payload === undefined ? subterm.op : `${subterm.op}[${payloadKey(subterm.payload)}]`;
    const children = subterm.children.map((child) => texts.get(child) ?? '');
    text = children.length === 0 ? head : `(${[head, ...children].join(' ')})`;
    texts.set(subterm, text);
  }
  return text;
}
