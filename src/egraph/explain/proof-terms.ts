/**
 * Numbers the terms that occur in proofs. The id of an e-node stands for the term that it
 * represented when it was added. Higher numbers stand for other terms of the same e-node, which
 * arise when a pattern is instantiated with equal but different children.
 */
import { defined } from '../../base/assert.ts';
import type { EGraph } from '../egraph.ts';
import { nodeId } from '../ids.ts';
import { type Term, term } from '../term.ts';
import { at } from '../typed-arrays.ts';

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

  /**
   * Numbers the term with an e-node's symbol and the given children, which must be pairwise equal
   * to the e-node's own.
   */
  instance(node: number, children: readonly number[]): number {
    const originals = this.childrenOf(node);
    if (children.every((child, position) => child === originals[position])) return node;
    const key = `${node} ${children.join(' ')}`;
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#nodeCount + this.#instances.length;
    this.#instances.push({ node, children });
    this.#numbers.set(key, number);
    return number;
  }

  /** The e-node that represents the term. */
  nodeOf(number: number): number {
    return this.#instances[number - this.#nodeCount]?.node ?? number;
  }

  /** The leader of the term's e-class. */
  classOf(number: number): number {
    return this.#egraph.find(nodeId(this.nodeOf(number)));
  }

  /** A key that is equal exactly for congruent terms. */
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
      const childNumbers = this.childrenOf(number);
      const children: Term<P>[] = [];
      for (const child of childNumbers) {
        const built = this.#terms.get(child);
        if (built === undefined) stack.push(child);
        else children.push(built);
      }
      if (children.length < childNumbers.length) continue;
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
