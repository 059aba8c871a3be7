/**
 * Terms, independent of any e-graph. Equal subterms may be one shared object, and an extracted term
 * can be exponentially larger as a tree than as a DAG. Traversals must therefore memoize, as
 * `TermIndex` and `childrenFirst` do.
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

/**
 * Hash-conses terms, so that equal terms get equal numbers. It takes time linear in the size of the
 * DAG and does not recurse.
 */
export class TermIndex<P> {
  readonly #payloadKey: PayloadKey<P>;
  readonly #byKey = new Map<string, number>();
  readonly #byObject = new Map<Term<P>, number>();

  constructor(payloadKey: PayloadKey<P> = canonicalJson) {
    this.#payloadKey = payloadKey;
  }

  same(left: Term<P>, right: Term<P>): boolean {
    return left === right || this.number(left) === this.number(right);
  }

  number(root: Term<P>): number {
    const known = this.#byObject.get(root);
    if (known !== undefined) return known;
    let number = -1;
    for (const subterm of childrenFirst(root, (seen) => this.#byObject.has(seen))) {
      number = this.#intern(subterm);
      this.#byObject.set(subterm, number);
    }
    return number;
  }

  #intern(subterm: Term<P>): number {
    const children = subterm.children.map((child) => this.#byObject.get(child));
    const payload = subterm.payload === undefined ? '' : this.#payloadKey(subterm.payload);
    const key = JSON.stringify([subterm.op, subterm.payload !== undefined, payload, children]);
    const found = this.#byKey.get(key);
    if (found !== undefined) return found;
    const number = this.#byKey.size;
    this.#byKey.set(key, number);
    return number;
  }
}

/** Lists the distinct subterm objects of `root` in post-order, skipping the `known` ones. */
export function childrenFirst<P>(
  root: Term<P>,
  known: (subterm: Term<P>) => boolean = () => false,
): readonly Term<P>[] {
  const order: Term<P>[] = [];
  const seen = new Set<Term<P>>();
  const stack: { readonly subterm: Term<P>; next: number }[] = [];
  const open = (subterm: Term<P>): void => {
    if (seen.has(subterm) || known(subterm)) return;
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
