/**
 * Equality proofs as plain data, produced by `explain` and checked by `checkProof`. Sub-proofs are
 * shared, so a proof is a DAG. As a tree it can be exponentially larger.
 */
import type { Term } from '../term.ts';

/** A chain of steps from `left` to `right`, each starting where the previous one ends. */
export type Proof<P> = {
  readonly left: Term<P>;
  readonly right: Term<P>;
  /** Empty if both sides are the same term. */
  readonly steps: readonly ProofStep<P>[];
};

export type ProofStep<P> = RuleStep<P> | CongruenceStep<P> | GivenStep<P>;

/**
 * A rule application. Each side is the rule's pattern under the substitution. In the `forward`
 * direction, `before` is the left side.
 */
export type RuleStep<P> = {
  readonly kind: 'rule';
  readonly rule: string;
  readonly direction: 'forward' | 'backward';
  readonly before: Term<P>;
  readonly after: Term<P>;
  readonly substitution: ReadonlyMap<string, TermBinding<P>>;
};

/**
 * Equates two terms with the same operator and payload, given a proof for each pair of children.
 */
export type CongruenceStep<P> = {
  readonly kind: 'congruence';
  readonly before: Term<P>;
  readonly after: Term<P>;
  readonly children: readonly Proof<P>[];
};

/** A union made directly by the caller, or by the `modify` of the analysis named by `label`. */
export type GivenStep<P> = {
  readonly kind: 'given';
  readonly label: string;
  readonly direction: 'forward' | 'backward';
  readonly before: Term<P>;
  readonly after: Term<P>;
};

export type TermBinding<P> =
  | { readonly kind: 'term'; readonly term: Term<P> }
  | { readonly kind: 'payload'; readonly value: P };

/**
 * The number of rule steps and given steps in the flattened proof, in which consecutive terms
 * differ by one such step. A shared sub-proof counts at every use, so the result can be exponential
 * in the size of the proof.
 */
export function proofLength<P>(root: Proof<P>): number {
  const lengths = new Map<Proof<P>, number>();
  const stack: Proof<P>[] = [root];
  for (let proof = stack.at(-1); proof !== undefined; proof = stack.at(-1)) {
    const subproofs = proof.steps.flatMap((step) =>
      step.kind === 'congruence' ? step.children : [],
    );
    const missing = subproofs.filter((subproof) => !lengths.has(subproof));
    if (missing.length > 0) {
      stack.push(...missing);
      continue;
    }
    const own = proof.steps.filter((step) => step.kind !== 'congruence').length;
    const total = subproofs.reduce((sum, subproof) => sum + (lengths.get(subproof) ?? 0), own);
    lengths.set(proof, total);
    stack.pop();
  }
  return lengths.get(root) ?? 0;
}
