/**
 * The append-only log behind explanations. It records every union that merged two e-classes, with
 * its reason, and every rule application that changed the e-graph, with the registers of its match.
 * Proofs are computed from it on demand.
 */
import { defined } from '../../base/assert.ts';
import { type ApplicationId, applicationId } from '../ids.ts';
import { at, IntVector } from '../typed-arrays.ts';

/** The reason code of a union between two nodes whose children are pairwise equal. */
const congruence = -1;

export type UnionReason =
  | { readonly kind: 'congruence' }
  | { readonly kind: 'application'; readonly application: ApplicationId }
  | { readonly kind: 'given'; readonly label: string };

/** `R` is a compiled rule. The log only stores it, so the e-graph does not depend on its type. */
export class UnionLog<R = unknown> {
  readonly #lefts = new IntVector();
  readonly #rights = new IntVector();
  /** Reason codes: -1 is congruence, 0 and above an application, -2 and below a label. */
  readonly #reasons = new IntVector();
  readonly #labels: string[] = [];
  readonly #labelNumbers = new Map<string, number>();
  readonly #rules: R[] = [];
  readonly #ruleNumbers = new Map<R, number>();
  readonly #applicationRules = new IntVector();
  readonly #registerStarts = new IntVector();
  readonly #registers = new IntVector();

  get unionCount(): number {
    return this.#lefts.length;
  }

  get applicationCount(): number {
    return this.#applicationRules.length;
  }

  /** `reason` is an application id, a result of `labelReason`, or -1 for congruence. */
  recordUnion(left: number, right: number, reason: number): void {
    this.#lefts.push(left);
    this.#rights.push(right);
    this.#reasons.push(reason);
  }

  labelReason(label: string): number {
    const found = this.#labelNumbers.get(label);
    if (found !== undefined) return found;
    const reason = -2 - this.#labels.length;
    this.#labels.push(label);
    this.#labelNumbers.set(label, reason);
    return reason;
  }

  /** The two nodes of the union at `index`. */
  unionOf(index: number): readonly [left: number, right: number] {
    return [this.#lefts.get(index), this.#rights.get(index)];
  }

  reasonOf(index: number): UnionReason {
    const reason = this.#reasons.get(index);
    if (reason === congruence) return { kind: 'congruence' };
    if (reason >= 0) return { kind: 'application', application: applicationId(reason) };
    return { kind: 'given', label: defined(this.#labels[-2 - reason], 'labels are recorded') };
  }

  /**
   * Records an application with `count` registers, starting at `offset`. They hold the match,
   * followed by the nodes of the instantiated right side.
   */
  recordApplication(rule: R, registers: Int32Array, offset: number, count: number): ApplicationId {
    const application = this.#applicationRules.length;
    this.#applicationRules.push(this.#ruleNumber(rule));
    this.#registerStarts.push(this.#registers.length);
    for (let index = offset; index < offset + count; index++) {
      this.#registers.push(at(registers, index));
    }
    return applicationId(application);
  }

  /** Registers the rules of a run. Short proofs may use a rule even if it changed nothing. */
  addRules(rules: readonly R[]): void {
    for (const rule of rules) this.#ruleNumber(rule);
  }

  get rules(): readonly R[] {
    return this.#rules;
  }

  ruleOf(application: ApplicationId): R {
    return defined(this.#rules[this.#applicationRules.get(application)], 'rules are recorded');
  }

  register(application: ApplicationId, slot: number): number {
    return this.#registers.get(this.#registerStarts.get(application) + slot);
  }

  #ruleNumber(rule: R): number {
    const found = this.#ruleNumbers.get(rule);
    if (found !== undefined) return found;
    const number = this.#rules.length;
    this.#rules.push(rule);
    this.#ruleNumbers.set(rule, number);
    return number;
  }
}
