/**
 * Keeps rewrites out of the plan after the certificate checker has refused them. The optimizer then
 * extracts the next best plan.
 *
 * A rewrite that fails a conservative condition is *doubted*. It is offered to extraction, and stays
 * in the final space only if the checker has certified it.
 */

import {
  CERTIFICATE_CONDITION,
  type RejectedRewrite,
  rejectionKey,
} from '../../base/search-record.ts';
import type { Argument } from '../../proof/certify/witness.ts';
import { type ConditionResult, no, yes } from '../../proof/prove/condition-result.ts';
import type { Match, PassMatch, Rule } from '../rewrite/rule.ts';
import type { Application, Saturated } from '../rewrite/saturate.ts';

/** After this many refusals a whole rule is excluded, because each one costs an extraction. */
const refusalsMax = 6;

export class Exclusions {
  /** One record per refusal. */
  readonly rejected: RejectedRewrite[] = [];
  readonly #applications = new Set<Application>();
  readonly #passes = new Set<string>();
  /** The checker's verdict on each doubt that a plan has raised. */
  readonly #doubts = new Map<string, boolean>();
  #offersDoubted = true;

  /** Returns the exclusions for a plan that will not be certified. */
  static withoutDoubted(): Exclusions {
    const exclusions = new Exclusions();
    exclusions.#offersDoubted = false;
    return exclusions;
  }

  /** Records a verdict for all rewrites with the same doubt. A refusal is final. */
  resolve(doubt: RejectedRewrite, isCertified: boolean): void {
    const key = rejectionKey(doubt);
    this.#doubts.set(key, isCertified && this.#doubts.get(key) !== false);
  }

  /** Checks whether the checker has certified a rewrite in spite of this rejection. */
  isOverruled(record: RejectedRewrite): boolean {
    return this.#doubts.get(rejectionKey(record)) === true;
  }

  /** Stops offering the rewrites whose doubts are open. Returns true if there were any. */
  closeDoubts(searched: readonly Saturated[]): boolean {
    const wereOffered = this.#offersDoubted;
    this.#offersDoubted = false;
    const all = searched.flatMap(({ applications }) => [...applications.values()]);
    return wereOffered && all.some((each) => this.isOpen(each));
  }

  /** Checks whether a rewrite has a doubt on which the checker has given no verdict. */
  isOpen({ doubt }: Application): boolean {
    return doubt !== null && !this.#doubts.has(rejectionKey(doubt));
  }

  /**
   * Excludes a step. `application` is null for a pass, a design, or an equation without a cut. Later steps
   * build on its result, so its rule is excluded as a whole.
   */
  add(record: RejectedRewrite, application: Application | null): void {
    this.rejected.push(record);
    if (application === null) this.#passes.add(record.rule);
    else this.#applications.add(application);
  }

  /** Checks whether the search may still use a rule. */
  allows(rule: string): boolean {
    return !this.#passes.has(rule);
  }

  excludes(application: Application): boolean {
    const { rule, doubt } = application;
    const refusals = this.rejected.filter((each) => each.rule === rule.name);
    if (this.#applications.has(application) || refusals.length >= refusalsMax) return true;
    if (doubt === null) return false;
    const isCertified = this.#doubts.get(rejectionKey(doubt));
    return !(isCertified ?? this.#offersDoubted);
  }
}

/** Makes a rule reject the matches for which it has no argument that the checker could certify. */
export function requiringWitness(rule: Rule): Rule {
  if (rule.kind === 'equation') return rule;
  const name = CERTIFICATE_CONDITION;
  const check = ({ kind }: Argument): ConditionResult =>
    kind === 'none' ? no('the certificate checker has no proof for it') : yes();
  if (rule.kind === 'program') {
    const holds = (match: PassMatch): ConditionResult => check(rule.witness(match));
    return { ...rule, where: [...rule.where, { name, holds }] };
  }
  const holds = (match: Match): ConditionResult => check(rule.witness(match));
  return { ...rule, where: [...rule.where, { name, holds }] };
}
