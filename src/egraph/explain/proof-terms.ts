/**
 * The terms that proofs speak of, as numbers. Each e-node stands for the term that it was when it was added,
 * by its own number; an instance of a rule's side may be another term, which some e-node was found for.
 */
import { defined } from '../../base/assert.ts';
import type { EGraph } from '../egraph.ts';
import { nodeId } from '../ids.ts';
import { at } from '../ints.ts';
import { type Term, term } from '../term.ts';

type Instance = { readonly node: number; readonly children: readonly number[] };

export class ProofTerms<P> {
  readonly #egraph: EGraph<P>;
  readonly #nodeCount: number;
  readonly #instances: Instance[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #keys = new Map<number, string>();
  readonly #terms = new Map<number, Term<P>>();

  constructor(egraph: EGraph<P>) {
    this.#egraph = egraph;
    this.#nodeCount = egraph.closure.store.nodeCount;
  }

  /** The operator and payload of an e-node over other terms, each equal to the child in its place. */
  instance(node: number, children: readonly number[]): number {
    const own = this.childrenOf(node);
    if (children.every((child, position) => child === own[position])) return node;
    const key = `${node} ${children.join(' ')}`;
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#nodeCount + this.#instances.length;
    this.#instances.push({ node, children });
    this.#numbers.set(key, number);
    return number;
  }

  /** The e-node that was found for the term. */
  nodeOf(number: number): number {
    return this.#instances[number - this.#nodeCount]?.node ?? number;
  }

  /** The leader of the class that the term is in. */
  classOf(number: number): number {
    return this.#egraph.find(nodeId(this.nodeOf(number)));
  }

  /** Equal for terms with the same operator and payload and equal children. */
  congruenceKey(number: number): string {
    const known = this.#keys.get(number);
    if (known !== undefined) return known;
    const children = this.childrenOf(number).map((child) => this.classOf(child));
    const key = `${this.#egraph.symbolOf(nodeId(this.nodeOf(number)))} ${children.join(' ')}`;
    this.#keys.set(number, key);
    return key;
  }

  childrenOf(number: number): readonly number[] {
    const instance = this.#instances[number - this.#nodeCount];
    if (instance !== undefined) return instance.children;
    const { starts, originals } = this.#egraph.closure.store;
    const children: number[] = [];
    const end = at(starts, number + 1);
    for (let slot = at(starts, number); slot < end; slot++) children.push(at(originals, slot));
    return children;
  }

  termOf(root: number): Term<P> {
    const known = this.#terms.get(root);
    if (known !== undefined) return known;
    const stack: number[] = [root];
    for (let number = stack.at(-1); number !== undefined; number = stack.at(-1)) {
      const parts = this.childrenOf(number);
      const children: Term<P>[] = [];
      for (const part of parts) {
        const made = this.#terms.get(part);
        if (made === undefined) stack.push(part);
        else children.push(made);
      }
      if (children.length < parts.length) continue;
      stack.pop();
      if (!this.#terms.has(number)) this.#terms.set(number, this.#build(number, children));
    }
    return defined(this.#terms.get(root), 'the term itself comes last');
  }

  #build(number: number, children: readonly Term<P>[]): Term<P> {
    const node = nodeId(this.nodeOf(number));
    const op = this.#egraph.operatorName(this.#egraph.opOf(node));
    return term(op, children, this.#egraph.payloadOf(node));
  }
}
