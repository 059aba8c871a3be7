/**
 * The proof of one step: the obligations that an argument states, and their discharge by Z3.
 *
 * An argument only collects obligations. The step is certified if the argument ends without a
 * mismatch, leaves nothing open, and the solver proves every obligation.
 */

import { unusedName } from '../../base/unused-name.ts';
import { less, ORDER } from '../prove/encode/sorts.ts';
import { and, distinct, equal, iff, implies, not, or } from '../smt/build.ts';
import { type Formula, type Term, visit } from '../smt/formula.ts';
import { type Hypothesis, type Obligation, obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';
import { type Sort, sortKey } from '../smt/sort.ts';
import {
  all,
  arbitrary,
  type FactSet,
  MEMBERS,
  SEVERAL_MEMBERS,
  skolemize,
  some,
} from './logic.ts';

export interface StepCertificate {
  /**
   * `failed`: the texts do not fit the witness, or an obligation is false. The step may still be
   * correct by another argument, so this is no refutation. `uncertified`: the argument leaves it open.
   */
  readonly status: 'certified' | 'uncertified' | 'failed';
  /** The solver queries that were run. */
  readonly checks: readonly Check[];
  /** The declared and unproved facts that the proof used. */
  readonly assumptions: readonly string[];
  /** Why the argument failed, or else its open obligations. Empty if it is certified. */
  readonly problems: readonly string[];
  /** The title of the first claim that fails the step, or else of the first that is left open. */
  readonly unproved?: string;
  /** Present if the step's text, or the text that it starts from, was shown to be an expansion. */
  readonly instances?: Instances;
}

/** What the text of an expansion consists of, apart from the user's own roles. */
export interface Instances {
  /** The files of `protocols/std`, and the logs, whose instances were checked. */
  readonly templates: readonly string[];
  readonly logs: readonly string[];
  /** The layers that changed the program, and whose changes were taken from the expander unchecked. */
  readonly trusted: readonly string[];
}

/** Returns the certificate of a step that failed before the solver was asked. */
export function withoutChecks(status: StepCertificate['status'], problem: string): StepCertificate {
  return { status, checks: [], assumptions: [], problems: [problem] };
}

export interface Check {
  readonly obligation: Obligation;
  readonly verdict: 'proved' | 'refuted' | 'unknown';
}

/** Thrown if the program after the step does not have the form that the witness claims. */
export class Mismatch extends Error {}

/** Thrown if the step may be correct, but uses something that the argument does not cover. */
export class NotCovered extends Error {}

/** Fails the argument unless the condition holds. */
export function demand(condition: unknown, problem: string): asserts condition {
  if (!condition) throw new Mismatch(problem);
}

/** Leaves the step uncertified unless the condition holds. */
export function covered(condition: unknown, problem: string): asserts condition {
  if (!condition) throw new NotCovered(problem);
}

/** A formula with a sentence that says what it means. */
export interface Statement {
  readonly text: string;
  readonly formula: Formula;
}

/** A fact that a proof may use if it fails without it. */
export interface Premise extends Statement {
  /**
   * `known` follows from the program's text, `inductive` from `induction`, and `assumed`
   * is declared in the program. `open` is none of these.
   */
  readonly standing: 'known' | 'inductive' | 'assumed' | 'open';
  /** The induction step. It is checked once, and only if a proof uses the premise. */
  readonly induction?: () => readonly Claim[];
}

export interface Claim {
  /** The kind of obligation, such as `state` or `messages`. */
  readonly lemma: string;
  /** The claim as a sentence about the program. */
  readonly title: string;
  readonly goal: Formula;
  /** The induction hypotheses and the description of the transition. */
  readonly given?: readonly Statement[];
  readonly premises?: () => readonly Premise[];
  /** The conjuncts of the goal. They are checked one by one if the whole goal is not proved. */
  readonly parts?: readonly Claim[];
  /**
   * True if a correct plan may violate the claim, because it is only a sufficient condition. A
   * counterexample then leaves the step uncertified and does not fail the argument.
   */
  readonly isSufficient?: boolean;
}

interface Checked {
  readonly claim: Claim;
  readonly check: Check;
  readonly used: readonly Premise[];
}

function fails({ claim, check }: Checked): boolean {
  return check.verdict === 'refuted' && claim.isSufficient !== true;
}

export class Proof {
  readonly #claims: Claim[] = [];
  readonly #assumptions = new Set<string>();
  readonly #open = new Set<string>();
  readonly #axioms = new Map<string, () => Formula>();

  /** Adds an obligation. One whose goal is already `true` needs no solver and is not counted. */
  claim(claim: Claim): void {
    if (claim.goal.kind !== 'boolean' || !claim.goal.value) this.#claims.push(claim);
  }

  /** Adds claims with the same hypotheses as one obligation, which is faster than many. */
  claimAll(
    whole: Omit<Claim, 'goal' | 'parts'>,
    parts: readonly Pick<Claim, 'title' | 'goal' | 'given'>[],
  ): void {
    const goal = and(parts.map((part) => part.goal));
    this.claim({ ...whole, goal, parts: parts.map((part) => ({ ...whole, ...part })) });
  }

  assume(text: string): void {
    this.#assumptions.add(text);
  }

  leaveOpen(text: string): void {
    this.#open.add(text);
  }

  /**
   * Reserves a symbol name and returns it. Every query that mentions the symbol gets the axiom. The
   * axiom must only define the symbol, so that it cannot make the hypotheses contradictory.
   */
  declare(hint: string, axiom: (name: string) => Formula): string {
    const name = unusedName(hint, new Set(this.#axioms.keys()));
    let formula: Formula | null = null;
    this.#axioms.set(name, () => {
      formula ??= axiom(name);
      return formula;
    });
    return name;
  }

  /** Names a set of facts. `set` must not mention a variable of an enclosing quantifier. */
  define(hint: string, sorts: readonly Sort[], set: FactSet): FactSet {
    const axiom = (name: string) => all(sorts, (fact) => iff(arbitrary(name)(fact), set(fact)));
    return arbitrary(this.declare(hint, axiom));
  }

  /** Has the solver check all obligations. `rule` labels them. */
  async discharge(rule: string, solver: Solver, signal?: AbortSignal): Promise<StepCertificate> {
    const check = (claim: Claim) => this.#check(claim, rule, solver, signal);
    const checkAll = async (claims: readonly Claim[]): Promise<readonly Checked[]> => {
      const wholes = await Promise.all(claims.map(check));
      const done: Checked[] = [];
      const parts: Claim[] = [];
      for (const whole of wholes) {
        if (whole.check.verdict === 'proved' || whole.claim.parts === undefined) done.push(whole);
        else parts.push(...whole.claim.parts);
      }
      for (const part of parts) {
        // A false claim often exhausts the solver's budget, and one counterexample is enough.
        if (done.some(fails) || signal?.aborted === true) return [...new Set([...done, ...wholes])];
        done.push(await check(part));
      }
      return done;
    };
    const checked = [...(await checkAll(this.#claims))];
    // An induction step may use further premises, so the list grows during the loop.
    const started = new Set<Premise['induction']>();
    for (const { used } of checked) {
      for (const { induction } of used) {
        if (induction === undefined || started.has(induction)) continue;
        started.add(induction);
        checked.push(...(await checkAll(induction())));
      }
    }
    return this.#certificateOf(checked);
  }

  /** Derives the status of the step from the verdicts and the premises that they used. */
  #certificateOf(checked: readonly Checked[]): StepCertificate {
    const refuted: string[] = [];
    for (const { claim, check, used } of checked) {
      for (const { standing, text } of used) {
        if (standing === 'assumed') this.assume(text);
        if (standing === 'open') this.leaveOpen(`not proved: ${text}`);
      }
      if (check.verdict === 'proved') continue;
      if (check.verdict === 'unknown') this.leaveOpen(`no answer from the solver: ${claim.title}`);
      else if (claim.isSufficient === true) this.leaveOpen(`not proved: ${claim.title}`);
      else refuted.push(claim.title);
    }
    const failures = refuted.map((title) => `does not follow: ${title}`);
    const unproved =
      refuted[0] ?? checked.find(({ check }) => check.verdict !== 'proved')?.claim.title;
    const otherwise = this.#open.size > 0 ? 'uncertified' : 'certified';
    return {
      status: failures.length > 0 ? 'failed' : otherwise,
      checks: [...new Map(checked.map(({ check }) => [check.obligation.id, check])).values()],
      assumptions: [...this.#assumptions],
      problems: failures.length > 0 ? failures : [...this.#open],
      ...(unproved !== undefined && { unproved }),
    };
  }

  /** Tries the claim alone, and then with premises of ever weaker standing. */
  async #check(claim: Claim, rule: string, solver: Solver, signal: AbortSignal | undefined) {
    const attempt = async (premises: readonly Premise[]) => {
      const query = this.#obligation(claim, rule, premises);
      const withCore = premises.some(({ standing }) => standing !== 'known');
      const isQuick = claim.parts !== undefined;
      const options = { withCore, isQuick, ...(signal === undefined ? {} : { signal }) };
      const { verdict, core } = await solver.checkValidity(query, options);
      const used = premises.filter((_, index) => core.includes(`${index}`));
      return { claim, check: { obligation: query, verdict }, used };
    };
    let result = await attempt([]);
    if (result.check.verdict === 'proved') return result;
    const available = claim.premises?.() ?? [];
    const premises: Premise[] = [];
    for (const standing of ['known', 'inductive', 'assumed', 'open']) {
      const added = available.filter((each) => each.standing === standing);
      premises.push(...added);
      if (added.length > 0) result = await attempt(premises);
      if (result.check.verdict === 'proved') break;
    }
    return result;
  }

  #obligation(claim: Claim, rule: string, premises: readonly Premise[]): Obligation {
    const { lemma, title, given = [] } = claim;
    const goal = not(skolemize(not(claim.goal)));
    const stated = [...premises, ...given];
    const axioms = this.#background([goal, ...stated.map(({ formula }) => formula)]);
    // Hypotheses are named by position, so `#check` finds a premise in a core by its index.
    const hypotheses = [...stated, ...axioms].map(
      ({ text, formula }, index): Hypothesis => ({ name: `${index}`, text, formula }),
    );
    return obligation({
      hidesTuples: true,
      rule,
      lemma,
      title,
      hypotheses,
      goal,
      show: [],
    });
  }

  /** Returns the axioms of the symbols that the formulas mention, directly or through axioms. */
  #background(formulas: readonly Formula[]): readonly Statement[] {
    const found = new Map<string, Formula>();
    const strings = new Map<string, Term>();
    const pending = [...formulas];
    const add = (text: string, axiom: () => Formula): void => {
      if (found.has(text)) return;
      const formula = axiom();
      found.set(text, formula);
      pending.push(formula);
    };
    for (const formula of pending) {
      visit(formula, (term) => {
        if (term.kind === 'variable' && term.name.startsWith('"')) strings.set(term.name, term);
        if (term.kind !== 'compound' || term.operator.kind !== 'apply') return;
        const { name, parameters } = term.operator.function;
        const [sort] = parameters;
        const axiom = this.#axioms.get(name);
        if (axiom !== undefined) add(`the definition of ${name}`, axiom);
        else if (name === ORDER && sort !== undefined) {
          add(`< is a total order on ${sortKey(sort)}`, () => totalOrder(sort));
        } else if (name === MEMBERS && sort !== undefined) {
          add(`${sortKey(sort)} has a member`, () => some([sort], arbitrary(MEMBERS)));
        } else if (name === SEVERAL_MEMBERS && sort !== undefined) {
          add(`${sortKey(sort)} has two members`, () => twoMembers(sort));
        }
      });
    }
    if (strings.size > 1) found.set('string literals differ', distinct([...strings.values()]));
    return [...found].map(([text, formula]) => ({ text, formula }));
  }
}

function twoMembers(sort: Sort): Formula {
  return some([sort, sort], (pair) =>
    and([distinct(pair), ...pair.map((member) => arbitrary(SEVERAL_MEMBERS)([member]))]),
  );
}

function totalOrder(sort: Sort): Formula {
  const about = (count: number, law: (...values: Term[]) => Formula): Formula =>
    all(Array(count).fill(sort), (values) => law(...values));
  return and([
    about(2, (a, b) => not(and([less(a, b), less(b, a)]))),
    about(2, (a, b) => or([less(a, b), equal(a, b), less(b, a)])),
    about(3, (a, b, c) => implies(and([less(a, b), less(b, c)]), less(a, c))),
  ]);
}
