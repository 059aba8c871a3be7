/**
 * Proves invariants by induction on the ticks of a run. Three strategies are repeated
 * until none makes progress:
 *
 * - Mutual induction: assume all invariants before a tick, and prove each one after it. As in
 *   Houdini (Flanagan and Leino, FME 2001), those that fail are dropped.
 * - Consequence: derive an invariant from those already proved.
 * - Induction along one premise: consider the first tick at which a fact of that premise violates
 *   the invariant, while the other premises range over the whole run. This handles a majority of
 *   votes that is completed long after a proposal that must respect it.
 */

import type { Invariant, Program } from '../../../language/ir/program.ts';
import { implies, not } from '../../smt/build.ts';
import { type Formula, visit } from '../../smt/formula.ts';
import { type Obligation, obligation } from '../../smt/obligation.ts';
import type { ObligationResult } from '../../smt/query-file.ts';
import type { Solver } from '../../smt/solver.ts';
import { conjoinByName, type NamedFormula } from '../encode/relational.ts';
import { backgroundAxioms, historyGrowthAxioms, orderByRank } from './axioms.ts';
import type { CoveredRuns } from './definedness.ts';
import { type History, historyOf } from './history.ts';
import {
  countingAxioms,
  countsSame,
  type Horizon,
  historyFact,
  InductionStep,
  statementFormula,
  type View,
} from './induction-step.ts';
import { Origins } from './origins.ts';
import { RoleClauses } from './role-clauses.ts';
import {
  dependsOnAbsence,
  everName,
  historyNames,
  type Statement,
  splitConclusion,
  statementOf,
} from './statement.ts';

/** The proof of one invariant. */
export interface TickProof {
  /** The names of the other invariants that the proof uses. */
  readonly restsOn: readonly string[];
  readonly answered: readonly ObligationResult[];
}

/** An invariant to prove. An invariant about a single tick has one candidate per role. */
interface Candidate {
  readonly invariant: Invariant;
  /** The ticks of the role that the invariant is about, or null for a whole-run invariant. */
  readonly step: InductionStep | null;
  readonly statement: Statement;
}

/** The obligations of one proof attempt, or null if the strategy does not apply. */
type Attempt = readonly Obligation[] | null;

/**
 * Returns a proof for each invariant and lemma that could be proved. Split roles are not supported.
 */
export async function proveByTicks(
  program: Program,
  solver: Solver,
  signal?: AbortSignal,
  runs: CoveredRuns = 'all',
): Promise<ReadonlyMap<Invariant, TickProof>> {
  // The processes of a member share one id, so the history cannot record which of them held a fact.
  const isDivided = program.roles.some(
    ({ of, parts, groups }) => of !== null || parts !== null || groups !== undefined,
  );
  if (isDivided) return new Map();
  const induction = new Induction(program, runs);
  const search = new Search(induction, solver, signal);
  await search.run();
  const all = [...program.invariants, ...program.lemmas];
  const found = new Map<Invariant, TickProof>();
  for (const invariant of all) {
    const candidates = induction.candidates.filter((each) => each.invariant === invariant);
    if (candidates.length === 0 || !candidates.every((each) => search.proved.has(each))) continue;
    const answered = candidates.flatMap((each) => search.proved.get(each) ?? []);
    const used = new Set(answered.flatMap(usedBy));
    const others = all.filter((other) => other !== invariant && used.has(hypothesisOf(other)));
    found.set(invariant, { restsOn: others.map(({ name }) => name), answered });
  }
  return found;
}

/** Builds the obligations of each proof strategy. */
class Induction {
  readonly candidates: readonly Candidate[];
  readonly lemmas: readonly Invariant[];
  readonly #program: Program;
  readonly #history: History;
  readonly #steps: readonly InductionStep[];
  readonly #origins: Origins;

  constructor(program: Program, runs: CoveredRuns) {
    const history = historyOf(program);
    const roles = program.roles
      .filter(({ external }) => !external)
      .map((role) => new RoleClauses(program, role, runs));
    const statements: { invariant: Invariant; role: RoleClauses | null; statement: Statement }[] =
      [];
    for (const invariant of [...program.invariants, ...program.lemmas]) {
      const subjects =
        invariant.scope === 'now' ? roles.filter((role) => role.canEvaluate(invariant)) : [null];
      for (const role of subjects) {
        // A whole-run invariant reads only the history, so the scope of any role will do.
        const scope = (role ?? roles[0])?.scope;
        if (scope === undefined) continue;
        statements.push({ invariant, role, statement: statementOf(scope, history, invariant) });
      }
    }
    const mentioned = statements.flatMap(({ statement }) => historyNames(statement));
    const kept = roles.flatMap((role) => role.carriedNames(history));
    this.#program = program;
    this.lemmas = program.lemmas;
    this.#history = history;
    this.#origins = new Origins(history, [...mentioned, ...kept]);
    this.#steps = roles.map((role) => {
      const origins = new Origins(history, [...mentioned, ...role.carriedNames(history)]);
      return new InductionStep(history, role, origins);
    });
    const candidates = statements
      .filter(({ statement }) => this.#isSound(statement))
      .map(({ invariant, role, statement }): Candidate => {
        const step = this.#steps.find((each) => each.role === role) ?? null;
        return { invariant, step, statement };
      });
    // Single-tick invariants come first, because the others may assume them in the current tick.
    this.candidates = [
      ...candidates.filter(({ step }) => step !== null),
      ...candidates.filter(({ step }) => step === null),
    ];
  }

  /** Builds the induction step, in which `assumed` holds before the tick. */
  byStep(
    candidate: Candidate,
    assumed: readonly Candidate[],
    proved: ReadonlySet<Candidate>,
  ): Attempt {
    const { step, statement } = candidate;
    const isKnown = (each: Candidate): boolean =>
      proved.has(each) || this.candidates.indexOf(each) < this.candidates.indexOf(candidate);
    const now = assumed.filter(isKnown);
    if (step !== null) {
      const view: View = { tick: step.now, until: 'once' };
      const hypotheses = [
        ...this.#inTick(step, assumed, now),
        ...step.previous,
        ...tickInvariants(assumed, step, { tick: step.before, until: 'earlier' }).map((each) => ({
          ...each,
          formula: implies(not(step.begins), each.formula),
        })),
      ];
      return this.#obligations(candidate, hypotheses, view);
    }
    // The base case is trivial only if some premise needs a fact that a node must produce.
    const premises = statement.premise.body.map((atom) => everName(atom.relation.name));
    if (!premises.some((name) => this.#isProduced(name))) return null;
    const mayBreak = dependsOnAbsence(statement) ? historyNames(statement) : premises;
    if (mayBreak.some((name) => this.#isSentByClients(name))) return null;
    const view: View = { tick: null, until: 'by now' };
    return this.#steps
      .filter((each) => mayBreak.some((name) => each.produces(name)))
      .flatMap((each) => {
        const hypotheses = [...this.#inTick(each, assumed, now), ...runInvariants(now, 'by now')];
        return this.#obligations(candidate, hypotheses, view);
      });
  }

  /** Builds the obligations that derive the candidate from invariants that are already proved. */
  byConsequence(candidate: Candidate, proved: readonly Candidate[]): Attempt {
    if (candidate.step !== null) return null;
    const hypotheses = [
      ...backgroundAxioms(this.#program),
      ...this.#origins.axioms((atom) => historyFact('ever', atom)),
      ...runInvariants(proved, 'ever'),
    ];
    return this.#obligations(candidate, hypotheses, { tick: null, until: 'ever' });
  }

  /**
   * Builds the induction step along the premise at index `at`. Other premises range over the whole
   * run.
   */
  alongPremise(candidate: Candidate, at: number, proved: readonly Candidate[]): Attempt {
    const { statement } = candidate;
    const name = everName(statement.premise.body[at]?.relation.name ?? '');
    if (candidate.step !== null || !this.#isProduced(name) || this.#isSentByClients(name))
      return null;
    const view = (until: Horizon): View => ({
      tick: null,
      until: 'ever',
      except: new Map([[at, until]]),
    });
    return this.#steps
      .filter((step) => step.produces(name))
      .flatMap((step) => {
        const hypotheses = [
          ...this.#inTick(step, proved, proved),
          ...historyGrowthAxioms(this.#history, step.origins.names),
          ...step.origins.axioms((atom) => historyFact('ever', atom)),
          ...runInvariants(proved, 'ever'),
          { name: 'of earlier facts', formula: statementFormula(statement, view('once')) },
        ];
        return this.#obligations(candidate, hypotheses, view('by now'));
      });
  }

  /**
   * Returns the hypotheses about one tick: its semantics, the invariants `before` it, and those
   * known `now`.
   */
  #inTick(
    step: InductionStep,
    before: readonly Candidate[],
    now: readonly Candidate[],
  ): readonly NamedFormula[] {
    return [
      ...backgroundAxioms(this.#program),
      ...step.present,
      ...step.origins.axioms((atom) => historyFact('by now', atom)),
      ...runInvariants(before, 'once'),
      ...tickInvariants(now, step, { tick: step.now, until: 'once' }),
    ];
  }

  #obligations(
    { invariant, statement }: Candidate,
    hypotheses: readonly NamedFormula[],
    view: View,
  ): readonly Obligation[] {
    return splitConclusion(statement).map((part) => {
      const goal = statementFormula(part, view);
      const given = [
        ...hypotheses.filter(({ formula }) => formula.kind !== 'boolean'),
        ...this.#cardinalityAxioms([...hypotheses.map(({ formula }) => formula), goal]),
      ];
      const ranked = orderByRank([...given.map(({ formula }) => formula), goal]);
      const named = given.map(({ name }, at) => ({ name, formula: ranked.formulas[at] ?? goal }));
      const laws = ranked.laws.map((formula) => ({ name: 'values are ordered', formula }));
      return obligation({
        rule: 'invariant',
        lemma: invariant.name,
        title: `${invariant.name}, by ticks`,
        hypotheses: conjoinByName([...named, ...laws]),
        goal: ranked.formulas.at(-1) ?? goal,
        show: [],
        instantiates: true,
      });
    });
  }

  /** Returns the cardinality axioms for the counted sets that the formulas mention. */
  #cardinalityAxioms(formulas: readonly Formula[]): readonly NamedFormula[] {
    const named = new Set<string>();
    for (const formula of formulas) {
      visit(formula, (term) => {
        if (term.kind === 'compound' && term.operator.kind === 'apply') {
          named.add(term.operator.function.name);
        }
      });
    }
    return this.candidates
      .flatMap(({ statement }) => statement.counted ?? [])
      .flatMap((counted) => countingAxioms(counted, (name) => named.has(name)));
  }

  /**
   * Checks whether some node holds or sends facts with this name, so that there are none initially.
   */
  #isProduced(name: string | null): boolean {
    return this.#steps.some((step) => step.produces(name));
  }

  #isSentByClients(name: string | null): boolean {
    const { channels, roles } = this.#program;
    const from = channels.find((channel) => channel.name === name)?.from;
    return roles.some((role) => role.external && role.name === from);
  }

  /**
   * Rejects a statement about a name that two roles hold, because the history cannot distinguish
   * them.
   */
  #isSound(statement: Statement): boolean {
    return historyNames(statement).every(
      (name) => this.#steps.filter((step) => step.holds(name)).length < 2,
    );
  }
}

/** Returns the whole-run invariants as hypotheses about all facts up to the horizon. */
function runInvariants(candidates: readonly Candidate[], until: Horizon): readonly NamedFormula[] {
  return candidates
    .filter(({ step }) => step === null)
    .map(({ invariant, statement }) => ({
      name: hypothesisOf(invariant),
      formula: statementFormula(statement, { tick: null, until }),
    }));
}

function tickInvariants(
  candidates: readonly Candidate[],
  at: InductionStep,
  view: View,
): readonly NamedFormula[] {
  return candidates
    .filter(({ step }) => step === at)
    .map(({ invariant, statement }) => ({
      name: hypothesisOf(invariant),
      formula: statementFormula(statement, view),
    }));
}

function hypothesisOf({ name }: Invariant): string {
  return `invariant ${name}`;
}

function usedBy({ verdict }: ObligationResult): readonly string[] {
  return verdict.kind === 'proved' ? verdict.core : [];
}

class Search {
  readonly proved = new Map<Candidate, readonly ObligationResult[]>();
  readonly #induction: Induction;
  readonly #solver: Solver;
  readonly #signal: AbortSignal | undefined;

  constructor(induction: Induction, solver: Solver, signal: AbortSignal | undefined) {
    this.#induction = induction;
    this.#solver = solver;
    this.#signal = signal;
  }

  async run(): Promise<void> {
    while (this.#signal?.aborted !== true) {
      const provedBefore = this.proved.size;
      await this.#proveTogether();
      await this.#proveIndividually();
      if (this.proved.size === provedBefore) return;
    }
  }

  get #open(): readonly Candidate[] {
    return this.#induction.candidates.filter((each) => !this.proved.has(each));
  }

  /** Proves the largest set of open candidates that is inductive as a whole. */
  async #proveTogether(): Promise<void> {
    let remaining = this.#open;
    const proofs = new Map<Candidate, readonly ObligationResult[]>();
    const before = new Set(this.proved.keys());
    while (remaining.some((each) => !proofs.has(each))) {
      const open = remaining.filter((each) => !proofs.has(each));
      const answers = await Promise.all(
        open.map((each) =>
          this.#tryStrategy(each, [...before, ...remaining], (assumed) =>
            this.#induction.byStep(each, assumed, before),
          ),
        ),
      );
      const failed = new Set<string>();
      for (const [at, each] of open.entries()) {
        const answer = answers[at] ?? null;
        if (answer === null) failed.add(hypothesisOf(each.invariant));
        else proofs.set(each, answer);
      }
      // Keep a proof only if its unsat cores use no failed candidate.
      const isFailed = ({ invariant }: Candidate): boolean => failed.has(hypothesisOf(invariant));
      remaining = remaining.filter((each) => !isFailed(each));
      for (const [each, answered] of proofs) {
        const usesFailed = answered.flatMap(usedBy).some((name) => failed.has(name));
        if (isFailed(each) || usesFailed) proofs.delete(each);
      }
    }
    for (const [each, answered] of proofs) this.proved.set(each, answered);
  }

  async #proveIndividually(): Promise<void> {
    for (const each of this.#open) {
      const known = [...this.proved.keys()];
      const strategies: readonly ((assumed: readonly Candidate[]) => Attempt)[] = [
        (assumed) => this.#induction.byConsequence(each, assumed),
        ...each.statement.premise.body.map(
          (_, at) => (assumed: readonly Candidate[]) =>
            this.#induction.alongPremise(each, at, assumed),
        ),
      ];
      for (const strategy of strategies) {
        const answer = await this.#tryStrategy(each, known, strategy);
        if (answer === null) continue;
        this.proved.set(each, answer);
        break;
      }
    }
  }

  /**
   * Tries a strategy first without the assumptions that count other sets, which slow the solver
   * down. The last attempt for a lemma leaves out the later lemmas, which can lead E-matching astray.
   */
  async #tryStrategy(
    { statement, invariant }: Candidate,
    assumed: readonly Candidate[],
    strategy: (assumed: readonly Candidate[]) => Attempt,
  ): Promise<readonly ObligationResult[] | null> {
    const relevant = assumed.filter((each) => countsSame(each.statement, statement));
    const { lemmas } = this.#induction;
    const upToOwn = lemmas.slice(0, lemmas.indexOf(invariant) + 1);
    const earlier = relevant.filter((each) => upToOwn.includes(each.invariant));
    const attempts = [relevant];
    if (relevant.length < assumed.length) attempts.push([...assumed]);
    if (earlier.length > 0 && earlier.length < relevant.length) attempts.push(earlier);
    for (const some of attempts) {
      const answer = await this.#check(strategy(some));
      if (answer !== null) return answer;
    }
    return null;
  }

  async #check(strategy: Attempt): Promise<readonly ObligationResult[] | null> {
    if (strategy === null || this.#signal?.aborted === true) return null;
    const answered: ObligationResult[] = [];
    for (const query of strategy) {
      const options = this.#signal === undefined ? {} : { signal: this.#signal };
      const verdict = await this.#solver.check(query, options);
      if (verdict.kind !== 'proved') return null;
      answered.push({ obligation: query, verdict });
    }
    return answered;
  }
}
