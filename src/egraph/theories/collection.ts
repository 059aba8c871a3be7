/**
 * Operators whose children are a multiset (associative and commutative, as `+`) or a set (idempotent too,
 * as `and`). One rule finds what follows from that, instead of one e-class for each part of a sum: binary
 * rules make 2^n of them. E-nodes have any number of children: `(+ x)` is x, and `(+)` is neutral.
 */
import { defined } from '../../base/assert.ts';
import { by, compareNumbers, inOrder, sorted } from '../../base/order.ts';
import type { EGraph } from '../egraph.ts';
import { type ClassId, classId, type NodeId, nodeId } from '../ids.ts';
import { at } from '../ints.ts';
import { substitution } from '../match/substitution.ts';
import { type Match, type Rule, searchRewrite } from '../rule.ts';
import {
  type CompletionLimits,
  inReverse,
  type Multiset,
  MultisetCompletion,
  multisetOf,
  type NormalForm,
  usesOf,
} from './multiset-completion.ts';

export type CollectionKind = 'multiset' | 'set';

export type CollectionOptions = {
  /** Of one search: `collectionLimits` unless given. */
  readonly limits?: CompletionLimits;
  /** Told when a search reached a limit: what it found is right, and may not be everything. */
  readonly whenIncomplete?: () => void;
};

export const collectionLimits: CompletionLimits = { derivedMax: 10_000, elementsMax: 1000 };

/**
 * The rule of an operator, for e-nodes without payload. It unites all e-classes that are equal by the
 * operator's laws, by congruence, and by the unions that were made: once it finds nothing more, two classes
 * are equal if and only if that follows (a + b = c makes a + b + d and c + d equal). And it gives each
 * sum one flat e-node, with what isn't a sum itself as children, in order of their classes. Of e-nodes with the
 * same children in another order it hides all but one, so rules about the operator are to go through
 * `inAnyOrder`.
 */
export function collectionRule<P = never>(
  op: string,
  kind: CollectionKind,
  { limits = collectionLimits, whenIncomplete }: CollectionOptions = {},
): Rule<P> {
  return searchRewrite<P>(
    `${kind} ${op}`,
    (egraph) => {
      const search = new CollectionSearch(egraph, op, kind, limits);
      const matches = search.matches();
      if (!search.isComplete) whenIncomplete?.();
      return matches;
    },
    (egraph, found) => {
      if (found.has('equal')) return found.class('equal');
      if (found.has('redundant')) {
        egraph.closure.hide(found.class('redundant'), 'redundant');
        return null;
      }
      const elements = found.rest('elements');
      // Another rule may have been faster; the next search then sees the two.
      return egraph.lookup(op, elements) === undefined ? egraph.add(op, elements) : null;
    },
  );
}

/** The e-nodes of an operator without payload, hidden ones too: what they say is still true. */
function liveNodes<P>({ symbols, closure: { store } }: EGraph<P>, op: string): readonly NodeId[] {
  const number = symbols.findOp(op);
  const symbol = number === undefined ? undefined : symbols.findSymbol(number, undefined);
  const nodes: NodeId[] = [];
  for (let node = 0; node < store.nodeCount; node++) {
    if (store.isLive(node) && store.symbolOf(node) === symbol) nodes.push(nodeId(node));
  }
  return nodes;
}

class CollectionSearch<P> {
  readonly #egraph: EGraph<P>;
  readonly #nodes: readonly NodeId[];
  /** The classes that are sums or parts of them; sums come last, so that their parts replace them. */
  readonly #classes: readonly ClassId[];
  readonly #numbers: ReadonlyMap<ClassId, number>;
  readonly #completion: MultisetCompletion;

  constructor(egraph: EGraph<P>, op: string, kind: CollectionKind, limits: CompletionLimits) {
    this.#egraph = egraph;
    this.#nodes = liveNodes(egraph, op);
    const sums = new Set(this.#nodes.map((node) => egraph.find(node)));
    const parts = new Set(this.#nodes.flatMap((node) => egraph.childrenOf(node)));
    const elements = [...parts].filter((id) => !sums.has(id));
    this.#classes = [...sorted(elements, compareNumbers), ...sorted(sums, compareNumbers)];
    this.#numbers = new Map(this.#classes.map((id, number) => [id, number]));
    const equations = this.#nodes.map(
      (node) => [[this.#numberOf(node)], this.#childrenOf(node)] as const,
    );
    this.#completion = new MultisetCompletion(equations, kind === 'set', limits);
  }

  get isComplete(): boolean {
    return this.#completion.isComplete;
  }

  matches(): readonly Match<P>[] {
    return [...this.#equalities(), ...this.#redundancies()];
  }

  /** Classes with one normal form are one, and its e-node is to be there. */
  #equalities(): readonly Match<P>[] {
    const matches: Match<P>[] = [];
    const known = new Map<string, { readonly id: ClassId; readonly form: NormalForm }>();
    const flat = new Set(this.#nodes.map((node) => this.#childrenOf(node).join()));
    for (const [number, id] of this.#classes.entries()) {
      const form = this.#completion.normalForm([number]);
      const key = form.multiset.join();
      const equal = known.get(key);
      if (equal !== undefined) {
        matches.push({
          root: id,
          substitution: substitution({ classes: { equal: equal.id } }),
          premises: this.#premises([...form.steps, ...inReverse(equal.form.steps)]),
        });
        continue;
      }
      known.set(key, { id, form });
      if (form.multiset.length < 2 || flat.has(key)) continue;
      const elements = form.multiset.toReversed().map((each) => this.#classOf(each));
      matches.push({
        root: id,
        substitution: substitution({ rests: { elements } }),
        premises: this.#premises(form.steps),
      });
    }
    return matches;
  }

  /** Visible e-nodes that another one of their class has the same children as. */
  #redundancies(): readonly Match<P>[] {
    const { store } = this.#egraph.closure;
    // What is subsumed in one order is subsumed in all; a set is best written without repetitions.
    const candidates = sorted(
      this.#nodes.filter((node) => store.isSubsumed(node) || store.isVisible(node)),
      inOrder(
        by((node) => (store.isSubsumed(node) ? 0 : 1)),
        by((node) => store.arity(node)),
      ),
    );
    const known = new Set<string>();
    return candidates.flatMap((node) => {
      const key = [
        this.#numberOf(node),
        ...this.#completion.elementsOf(this.#childrenOf(node)),
      ].join();
      if (!known.has(key)) {
        known.add(key);
        return [];
      }
      if (!store.isVisible(node)) return [];
      return [{ root: node, substitution: substitution({ classes: { redundant: node } }) }];
    });
  }

  /**
   * Each use of an e-node replaces its class by its children or back. Terms stand for classes in a proof:
   * a class by that of its leader, an e-node by the children that it was given.
   */
  #premises(steps: NormalForm['steps']): readonly (readonly [ClassId, ClassId])[] {
    if (this.#egraph.log === undefined) return [];
    const { originals, starts } = this.#egraph.closure.store;
    return usesOf(steps).flatMap(({ equation, isForward }) => {
      const node = defined(this.#nodes[equation], 'each e-node is an equation');
      const children = Array.from(
        originals.subarray(at(starts, node), at(starts, node + 1)),
        classId,
      );
      const parts = children.map((child) => [child, this.#egraph.find(child)] as const);
      const whole = [this.#egraph.find(node), node] as const;
      const pairs = isForward
        ? [whole, ...parts]
        : [...parts, whole].map(([left, right]) => [right, left] as const);
      return pairs.filter(([left, right]) => left !== right);
    });
  }

  #childrenOf(node: NodeId): Multiset {
    return multisetOf(this.#egraph.childrenOf(node).map((id) => this.#numberOf(id)));
  }

  #numberOf(id: ClassId): number {
    return defined(this.#numbers.get(this.#egraph.find(id)), 'sums and their parts are numbered');
  }

  #classOf(number: number): ClassId {
    return defined(this.#classes[number], 'normal forms have numbers of classes');
  }
}
