/**
 * Congruence closure modulo associativity and commutativity (AC), for operators whose children form
 * a multiset, such as `+`. With idempotence they form a set, as for `and`. Comments here call any
 * such e-node a sum.
 *
 * Binary AC rules create 2^n e-classes for a sum of n terms; the single rule defined here avoids
 * that. Sums are variadic: `(+ x)` equals x, and `(+)` is the identity.
 */
import { defined } from '../../base/assert.ts';
import { by, compareNumbers, inOrder, sorted } from '../../base/order.ts';
import type { EGraph } from '../egraph.ts';
import { type ClassId, classId, type NodeId, nodeId } from '../ids.ts';
import { substitution } from '../match/substitution.ts';
import { type Match, type Rule, searchRewrite } from '../rule.ts';
import { at } from '../typed-arrays.ts';
import {
  type CompletionLimits,
  type Multiset,
  MultisetCompletion,
  multisetOf,
  type NormalForm,
  reverseSteps,
  usesOf,
} from './multiset-completion.ts';

export type CollectionKind = 'multiset' | 'set';

export type CollectionOptions = {
  /** The limits of each search. The defaults are 10,000 derived equations and 1,000 elements. */
  readonly limits?: CompletionLimits;
  /** Called when a search reaches a limit. Its results are then sound but may be incomplete. */
  readonly whenIncomplete?: () => void;
};

const collectionLimits: CompletionLimits = { derivedMax: 10_000, elementsMax: 1000 };

/**
 * Creates the AC rule for the payload-free e-nodes of an operator. The rule does three things:
 *
 * - It merges the e-classes that are equal by the operator's laws, congruence and earlier unions.
 *   For example, a + b = c makes a + b + d equal to c + d. At saturation this is complete, unless a
 *   limit was reached.
 * - It gives each sum one flattened e-node, whose children are ordered by e-class.
 * - It hides all but one of the e-nodes that differ only in the order of their children. Other
 *   rules about the operator must therefore use `inAnyOrder`.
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
      // Another rule may have added the e-node already. The next search then merges the two.
      return egraph.lookup(op, elements) === undefined ? egraph.add(op, elements) : null;
    },
  );
}

/** The payload-free e-nodes of an operator. Hidden ones count, as their equations still hold. */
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
  /** The e-classes of all summands and sums. Sums come last, so that they rewrite to summands. */
  readonly #classes: readonly ClassId[];
  readonly #numbers: ReadonlyMap<ClassId, number>;
  readonly #completion: MultisetCompletion;

  constructor(egraph: EGraph<P>, op: string, kind: CollectionKind, limits: CompletionLimits) {
    this.#egraph = egraph;
    this.#nodes = liveNodes(egraph, op);
    const sums = new Set(this.#nodes.map((node) => egraph.find(node)));
    const summands = new Set(this.#nodes.flatMap((node) => egraph.childrenOf(node)));
    const elements = [...summands].filter((id) => !sums.has(id));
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

  /** Matches that merge e-classes with equal normal forms, or add the e-node of a normal form. */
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
          premises: this.#premises([...form.steps, ...reverseSteps(equal.form.steps)]),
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

  /** Matches that hide an e-node when another in its e-class has the same children. */
  #redundancies(): readonly Match<P>[] {
    const { store } = this.#egraph.closure;
    // Subsumed e-nodes come first, so that they hide all their permutations. Then come the
    // shortest, so that a set is kept without repetitions.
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
   * Translates rewrite steps into proof premises. Each step replaces an e-node's e-class by its
   * children, or the reverse. In a proof, an e-class is represented by its leader's term, and an
   * e-node by its original children.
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
      const summands = children.map((child) => [child, this.#egraph.find(child)] as const);
      const whole = [this.#egraph.find(node), node] as const;
      const pairs = isForward
        ? [whole, ...summands]
        : [...summands, whole].map(([left, right]) => [right, left] as const);
      return pairs.filter(([left, right]) => left !== right);
    });
  }

  #childrenOf(node: NodeId): Multiset {
    return multisetOf(this.#egraph.childrenOf(node).map((id) => this.#numberOf(id)));
  }

  #numberOf(id: ClassId): number {
    return defined(this.#numbers.get(this.#egraph.find(id)), 'sums and summands are numbered');
  }

  #classOf(number: number): ClassId {
    return defined(this.#classes[number], 'normal forms contain numbers of e-classes');
  }
}
