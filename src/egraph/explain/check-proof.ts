/**
 * An independent proof checker. It replays every step using only terms and the patterns of the
 * rules. It shares no logic with the e-graph, the matcher or `explain`, so a bug in those cannot
 * make it accept a wrong proof.
 */
import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Pattern, PayloadPattern } from '../match/pattern.ts';
import { printPattern } from '../match/pattern-text.ts';
import type { Rule } from '../rule.ts';
import { type PayloadKey, printTerm, type Term, TermIndex } from '../term.ts';
import type { GivenStep, Proof, ProofStep, RuleStep, TermBinding } from './proof.ts';

export type ProofChecks<P> = {
  readonly payloadKey?: PayloadKey<P>;
  /** Accepts a union made by the caller or an analysis as an axiom. By default none is accepted. */
  readonly given?: (label: string, left: Term<P>, right: Term<P>) => boolean;
  /** Checkers for rule conditions, by rule name. Other conditions are reported as assumed. */
  readonly conditions?: ReadonlyMap<string, (substitution: TermSubstitution<P>) => boolean>;
  /** Step checkers for rules with a function as their right side, by rule name. */
  readonly custom?: ReadonlyMap<string, (step: RuleStep<P>) => boolean>;
};

export type TermSubstitution<P> = ReadonlyMap<string, TermBinding<P>>;

/** The size of an accepted proof, and the assumptions that it depends on. */
export type CheckedProof = {
  /** The number of steps. A shared sub-proof counts once. */
  readonly steps: number;
  /** The rules whose conditions were not checked, in order of first use. */
  readonly assumed: readonly string[];
};

/** Why a proof is rejected. */
export type ProofProblem = { readonly message: string };

/** Checks every step of a proof and its sub-proofs. Returns the first problem if one is invalid. */
export function checkProof<P>(
  proof: Proof<P>,
  rules: readonly Rule<P>[],
  checks: ProofChecks<P> = {},
): Result<CheckedProof, ProofProblem> {
  return new Checker(rules, checks).check(proof);
}

class Checker<P> {
  readonly #rules: ReadonlyMap<string, Rule<P>>;
  readonly #checks: ProofChecks<P>;
  readonly #terms: TermIndex<P>;
  readonly #payloadKey: PayloadKey<P>;
  readonly #assumed = new Set<string>();
  #steps = 0;

  constructor(rules: readonly Rule<P>[], checks: ProofChecks<P>) {
    this.#rules = new Map(rules.map((rule) => [rule.name, rule]));
    this.#checks = checks;
    this.#payloadKey = checks.payloadKey ?? canonicalJson;
    this.#terms = new TermIndex(this.#payloadKey);
  }

  /** Traverses the sub-proofs depth first, and rejects circular proofs. */
  check(root: Proof<P>): Result<CheckedProof, ProofProblem> {
    const state = new Map<Proof<P>, 'open' | 'done'>();
    const stack: {
      readonly proof: Proof<P>;
      readonly subproofs: readonly Proof<P>[];
      next: number;
    }[] = [];
    const open = (proof: Proof<P>): string | undefined => {
      if (state.get(proof) === 'open') return 'the proof refers to itself';
      if (state.get(proof) === 'done') return undefined;
      state.set(proof, 'open');
      stack.push({ proof, subproofs: subproofsOf(proof), next: 0 });
      return this.#checkChain(proof);
    };
    let problem = open(root);
    for (let frame = stack.at(-1); frame !== undefined; frame = stack.at(-1)) {
      if (problem !== undefined) return err({ message: problem });
      const subproof = frame.subproofs[frame.next++];
      if (subproof !== undefined) {
        problem = open(subproof);
      } else {
        state.set(frame.proof, 'done');
        stack.pop();
      }
    }
    return ok({ steps: this.#steps, assumed: [...this.#assumed] });
  }

  /**
   * Checks that the steps lead from `left` to `right`, assuming their sub-proofs. Like the methods
   * below, it returns an error message, or `undefined` on success.
   */
  #checkChain(proof: Proof<P>): string | undefined {
    let current = proof.left;
    for (const step of proof.steps) {
      this.#steps++;
      if (!this.#terms.same(current, step.before)) {
        return `a step starts at ${this.#print(step.before)}, not at ${this.#print(current)}`;
      }
      const problem = this.#checkStep(step);
      if (problem !== undefined) return problem;
      current = step.after;
    }
    if (this.#terms.same(current, proof.right)) return undefined;
    return `the steps end at ${this.#print(current)}, not at ${this.#print(proof.right)}`;
  }

  #checkStep(step: ProofStep<P>): string | undefined {
    switch (step.kind) {
      case 'congruence':
        return this.#checkCongruence(step.before, step.after, step.children);
      case 'given': {
        const [left, right] = sidesOf(step);
        if (this.#checks.given?.(step.label, left, right) === true) return undefined;
        return `\`${step.label}\` is not an axiom: ${this.#print(left)} = ${this.#print(right)}`;
      }
      case 'rule':
        return this.#checkRule(step);
    }
  }

  #checkCongruence(
    before: Term<P>,
    after: Term<P>,
    children: readonly Proof<P>[],
  ): string | undefined {
    const isSameSymbol = before.op === after.op && this.#key(before) === this.#key(after);
    const count = before.children.length;
    if (!isSameSymbol || after.children.length !== count || children.length !== count) {
      return `${this.#print(before)} and ${this.#print(after)} aren't congruent`;
    }
    for (const [position, child] of children.entries()) {
      const left = before.children[position];
      const right = after.children[position];
      if (left === undefined || right === undefined) return 'a child is missing';
      if (!this.#terms.same(child.left, left) || !this.#terms.same(child.right, right)) {
        return `the sub-proof for child ${position + 1} is about other terms`;
      }
    }
    return undefined;
  }

  #checkRule(step: RuleStep<P>): string | undefined {
    const rule = this.#rules.get(step.rule);
    if (rule === undefined) return `there is no rule \`${step.rule}\``;
    const [left, right] = sidesOf(step);
    const { substitution } = step;
    if (rule.when !== undefined) {
      const condition = this.#checks.conditions?.get(rule.name);
      if (condition === undefined) this.#assumed.add(rule.name);
      else if (!condition(substitution)) return `the condition of \`${rule.name}\` doesn't hold`;
    }
    if (typeof rule.right === 'function') return this.#checkCustom(step);
    return (
      this.#checkInstance(rule.name, rule.left, substitution, left) ??
      this.#checkInstance(rule.name, rule.right, substitution, right)
    );
  }

  #checkCustom(step: RuleStep<P>): string | undefined {
    const check = this.#checks.custom?.get(step.rule);
    if (check === undefined) return `no checker was given for the steps of \`${step.rule}\``;
    return check(step) ? undefined : `a step of \`${step.rule}\` is wrong`;
  }

  #checkInstance(
    rule: string,
    pattern: Pattern<P>,
    substitution: TermSubstitution<P>,
    found: Term<P>,
  ): string | undefined {
    if (this.#isInstance(pattern, substitution, found)) return undefined;
    const text = printPattern(pattern, this.#payloadKey);
    return `${this.#print(found)} isn't ${text} of \`${rule}\` under its substitution`;
  }

  #isInstance(pattern: Pattern<P>, substitution: TermSubstitution<P>, found: Term<P>): boolean {
    if (pattern.kind === 'variable') {
      const bound = substitution.get(pattern.name);
      return bound?.kind === 'term' && this.#terms.same(bound.term, found);
    }
    if (pattern.op !== found.op) return false;
    if (!this.#isPayload(pattern.payload, substitution, found)) return false;
    if (pattern.children.length !== found.children.length) return false;
    return pattern.children.every((child, position) =>
      this.#isInstance(child, substitution, at(found.children, position)),
    );
  }

  #isPayload(
    pattern: PayloadPattern<P>,
    substitution: TermSubstitution<P>,
    { payload }: Term<P>,
  ): boolean {
    switch (pattern.kind) {
      case 'none':
        return payload === undefined;
      case 'any':
        return true;
      case 'literal':
        return (
          payload !== undefined && this.#payloadKey(pattern.value) === this.#payloadKey(payload)
        );
      case 'variable': {
        const bound = substitution.get(pattern.name);
        if (bound?.kind !== 'payload' || payload === undefined) return false;
        return this.#payloadKey(bound.value) === this.#payloadKey(payload);
      }
    }
  }

  #key({ payload }: Term<P>): string | undefined {
    return payload === undefined ? undefined : this.#payloadKey(payload);
  }

  #print(term: Term<P>): string {
    return printTerm(term, this.#payloadKey);
  }
}

/** The terms of a step in the order in which its rule or union has them. */
function sidesOf<P>(step: RuleStep<P> | GivenStep<P>): readonly [left: Term<P>, right: Term<P>] {
  return step.direction === 'forward' ? [step.before, step.after] : [step.after, step.before];
}

function subproofsOf<P>(proof: Proof<P>): readonly Proof<P>[] {
  return proof.steps.flatMap((step) => (step.kind === 'congruence' ? step.children : []));
}
