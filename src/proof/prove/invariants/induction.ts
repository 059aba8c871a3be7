/**
 * The queries that prove an invariant by induction on the ticks of a run. There are three strategies:
 *
 * - Mutual induction: assume all invariants before a tick, and prove each one after it.
 * - Consequence: derive an invariant from those already proved.
 * - Induction along one premise: consider the first tick at which a fact of that premise violates
 *   the invariant, while the other premises range over the whole run. This handles a majority of
 *   votes that is completed long after a proposal that must respect it.
 */

import type { Invariant, Program } from '../../../language/ir/program.ts';
import { implies, not } from '../../smt/build.ts';
import type { Query } from '../../smt/instantiate/refute.ts';
import { backgroundAxioms, builtinAxioms, historyGrowthAxioms, orderByRank } from './axioms.ts';
import { type CoveredRuns, withDefinedness } from './definedness.ts';
import { ghostAxioms, withGhostRelations } from './ghosts.ts';
import { type History, historyOf } from './history.ts';
import {
  countingAxioms,
  type Horizon,
  InductionStep,
  statementFormula,
  type View,
} from './induction-step.ts';
import { forSmallerFacts } from './least-counterexample.ts';
import { Origins } from './origins.ts';
import { RoleClauses } from './role-clauses.ts';
import { type Axiom, sliceFor } from './slice.ts';
import {
  dependsOnAbsence,
  everName,
  historyNames,
  type Statement,
  statementOf,
  withConstants,
} from './statement.ts';

/** An invariant to prove. An invariant about a single tick has one candidate per role. */
export interface Candidate {
  readonly invariant: Invariant;
  /** The ticks of the role that the invariant is about, or null for a whole-run invariant. */
  readonly step: InductionStep | null;
  readonly statement: Statement;
}

/** A query for a statement, whose premise has constants in place of its variables. */
export interface Goal extends Query {
  readonly statement: Statement;
  readonly view: View;
  /** The tick that must preserve the statement, if the query has one. */
  readonly step: InductionStep | null;
}

/** The goals of one proof attempt, or null if the strategy does not apply. */
export type Attempt = readonly Goal[] | null;

/** Returns the name of an invariant among the hypotheses. */
export function hypothesisOf({ name }: Invariant): string {
  return `invariant ${name}`;
}

export class Induction {
  candidates: readonly Candidate[];
  readonly history: History;
  readonly #program: Program;
  readonly #steps: readonly InductionStep[];
  readonly #origins: Origins;
  /** The clauses of the ghost relations. */
  readonly #ghosts: readonly Candidate[];
  /** Formulas by their meaning. Queries share them, and so what the solver derives from each. */
  readonly #built = new Map<string, readonly Axiom[]>();

  constructor(declared: Program, runs: CoveredRuns) {
    const program = withGhostRelations(declared);
    const history = historyOf(program);
    const roles = program.roles
      .filter(({ external }) => !external)
      .map((role) => new RoleClauses(program, role, runs));
    const statements: { invariant: Invariant; role: RoleClauses | null; statement: Statement }[] =
      [];
    for (const invariant of [...program.lemmas, ...program.invariants]) {
      const subjects =
        invariant.scope === 'now' ? roles.filter((role) => role.canEvaluate(invariant)) : [null];
      for (const role of subjects) {
        // A whole-run invariant reads only the history, so the scope of any role will do.
        const scope = (role ?? roles[0])?.scope;
        if (scope === undefined) continue;
        const stated = runs === 'without failure' ? invariant : withDefinedness(program, invariant);
        statements.push({ invariant, role, statement: statementOf(scope, history, stated) });
      }
    }
    const mentioned = statements.flatMap(({ statement }) => historyNames(statement));
    this.#program = program;
    this.history = history;
    const carried = roles.flatMap(({ scope, next }) =>
      [...next.keys()].map((name) => history.nameOf(scope.role, name)),
    );
    this.#origins = new Origins(history, [...mentioned, ...carried]);
    const { names } = new Origins(history, mentioned);
    this.#steps = roles.map((role) => new InductionStep(history, role, names));
    // The clauses of a ghost share its name, and none of them can be left out alone.
    const unsound = statements.filter(({ statement }) => !this.#isSound(statement));
    const all = statements
      .filter(({ invariant }) => !unsound.some((each) => each.invariant.name === invariant.name))
      .map(({ invariant, role, statement }): Candidate => {
        const step = this.#steps.find((each) => each.role === role) ?? null;
        return { invariant, step, statement };
      });
    this.#ghosts = all.filter(({ invariant }) => invariant.ghost !== undefined);
    const candidates = all.filter(({ invariant }) => invariant.ghost === undefined);
    // Single-tick invariants come first, because the others may assume them in the current tick.
    this.candidates = [
      ...candidates.filter(({ step }) => step !== null),
      ...candidates.filter(({ step }) => step === null),
    ];
  }

  /** Makes a whole-run candidate the last one. The order must not change once a proof is under way. */
  postpone(candidate: Candidate): void {
    this.candidates = [...this.candidates.filter((each) => each !== candidate), candidate];
  }

  /** A candidate may assume those that precede it in the same tick. */
  precedes(one: Candidate, other: Candidate): boolean {
    return this.candidates.indexOf(one) < this.candidates.indexOf(other);
  }

  /** Builds the induction step, in which `assumed` holds before the tick, and `now` in it. */
  byStep(candidate: Candidate, assumed: readonly Candidate[], now: readonly Candidate[]): Attempt {
    const { step, statement } = candidate;
    if (step !== null) {
      const hypotheses = [
        ...this.#inTick(step, assumed, now),
        ...this.#originsUntil('once'),
        ...this.#once(`previous ${step.name}`, () => step.previous),
        ...this.#ghostsUntil(step, 'earlier'),
        ...this.#stated(assumed, step, 'earlier'),
        ...this.#once(`smaller ${statement.name} ${step.name}`, () =>
          forSmallerFacts(statement, step),
        ),
      ];
      return this.#goals(candidate, hypotheses, step, { tick: step.now, until: 'once' });
    }
    // The base case is trivial only if some premise needs a fact that a node must produce.
    const premises = statement.premise.body.map((atom) => everName(atom.relation.name));
    if (!premises.some((name) => this.#isProduced(name))) return null;
    const mayBreak = dependsOnAbsence(statement) ? historyNames(statement) : premises;
    if (mayBreak.some((name) => this.#isSentByClients(name))) return null;
    return this.#steps
      .filter((each) => mayBreak.some((name) => each.produces(name)))
      .flatMap((each) => {
        const hypotheses = [
          ...this.#inTick(each, assumed, now),
          ...this.#recordedBy(each),
          ...this.#stated(now, null, 'by now'),
        ];
        return this.#goals(candidate, hypotheses, each, { tick: null, until: 'by now' });
      });
  }

  /** Builds the goals that derive the candidate from invariants that are already proved. */
  byConsequence(candidate: Candidate, proved: readonly Candidate[]): Attempt {
    if (candidate.step !== null) return null;
    const hypotheses = [
      ...this.#once('background', () => backgroundAxioms(this.#program)),
      ...this.#inWholeRun(proved),
    ];
    return this.#goals(candidate, hypotheses, null, { tick: null, until: 'ever' });
  }

  /** Builds the step along the premise at index `at`. Other premises range over the whole run. */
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
    const label = `${statement.name} along ${at}`;
    const ofEarlier = this.#once(label, () => [
      { name: 'of earlier facts', formula: statementFormula(statement, view('once')) },
    ]);
    return this.#steps
      .filter((step) => step.produces(name))
      .flatMap((step) => {
        const hypotheses = [
          ...this.#inTick(step, proved, proved),
          ...this.#recordedBy(step),
          ...this.#once('growth', () => historyGrowthAxioms(step.historyRelations())),
          ...this.#inWholeRun(proved),
          ...ofEarlier,
        ];
        return this.#goals(candidate, hypotheses, step, view('by now'));
      });
  }

  /** Returns the semantics of one tick, the invariants `before` it, and those known `now`. */
  #inTick(step: InductionStep, before: readonly Candidate[], now: readonly Candidate[]) {
    return [
      ...this.#once('background', () => backgroundAxioms(this.#program)),
      ...this.#once(`present ${step.name}`, () => step.present),
      ...this.#ghostsUntil(step, 'once'),
      ...this.#stated(before, null, 'once'),
      ...this.#stated(now, step, 'once'),
    ];
  }

  #ghostsUntil(of: InductionStep, until: 'earlier' | 'once'): readonly Axiom[] {
    return this.#once(`ghosts ${of.name} ${until}`, () => {
      const clauses = this.#ghosts.flatMap(({ step, statement }) => (step === of ? statement : []));
      return ghostAxioms(clauses, until === 'once' ? of.now : of.before, until);
    });
  }

  #recordedBy(step: InductionStep): readonly Axiom[] {
    return [
      ...this.#once(`recorded ${step.name}`, () => step.recorded),
      ...this.#originsUntil('by now'),
    ];
  }

  #inWholeRun(proved: readonly Candidate[]): readonly Axiom[] {
    return [...this.#originsUntil('ever'), ...this.#stated(proved, null, 'ever')];
  }

  #originsUntil(until: Horizon): readonly Axiom[] {
    return this.#once(`origins ${until}`, () => this.#origins.axioms(until));
  }

  /** States the candidates of a role in the tick that follows the horizon, or else the whole-run ones. */
  #stated(candidates: readonly Candidate[], of: InductionStep | null, until: Horizon) {
    const stated = ({ invariant, statement }: Candidate): Axiom => {
      const isPrevious = of !== null && until === 'earlier';
      const formula = statementFormula(statement, {
        tick: isPrevious ? of.before : (of?.now ?? null),
        until,
      });
      const name = hypothesisOf(invariant);
      return { name, formula: isPrevious ? implies(not(of.begins), formula) : formula };
    };
    return candidates
      .filter(({ step }) => step === of)
      .flatMap((each) =>
        this.#once(`${hypothesisOf(each.invariant)} ${of?.name} ${until}`, () => [stated(each)]),
      );
  }

  #goals(candidate: Candidate, known: readonly Axiom[], step: InductionStep | null, view: View) {
    const horizons = horizonsIn(view, step);
    const { name, uses } = candidate.invariant;
    const isUsable = ({ invariant }: Candidate): boolean =>
      uses === undefined || invariant.name === name || uses.includes(invariant.name);
    const others = this.candidates.filter((each) => !isUsable(each));
    const excluded = new Set(others.map(({ invariant }) => hypothesisOf(invariant)));
    const usable = known.filter((each) => !excluded.has(each.name));
    const ofCounts = this.candidates
      .filter(isUsable)
      .flatMap(({ statement: { name, counted } }) =>
        counted === null
          ? []
          : this.#once(`counting ${name} ${horizons}`, () => countingAxioms(counted, horizons)),
      );
    const counting = new Map(ofCounts.map((each) => [each.name, each])).values();
    const axioms = [...usable, ...counting];
    const statement = withConstants(candidate.statement);
    const goal = orderByRank(statementFormula(statement, view));
    const sliced = sliceFor(goal, axioms);
    // Unless the lemmas were chosen for this goal, most of them are further from it than any definition.
    const given = uses === undefined ? sliced.map((each) => ({ ...each, distance: 0 })) : sliced;
    const laws = builtinAxioms([goal, ...given.map(({ formula }) => formula)]);
    return [{ hypotheses: [...given, ...laws], goal, statement, view, step }];
  }

  #once(meaning: string, build: () => readonly Axiom[]): readonly Axiom[] {
    const formulas =
      this.#built.get(meaning) ??
      build().map((each) => ({ ...each, formula: orderByRank(each.formula) }));
    this.#built.set(meaning, formulas);
    return formulas;
  }

  /** Checks whether some node holds or sends facts with this name, so that there are none initially. */
  #isProduced(name: string | null): boolean {
    return this.#steps.some((step) => step.produces(name));
  }

  #isSentByClients(name: string | null): boolean {
    const { channels, roles } = this.#program;
    const from = channels.find((channel) => channel.name === name)?.from;
    return roles.some((role) => role.external && role.name === from);
  }

  /** Rejects a statement about a name that two roles hold, because the history cannot tell them apart. */
  #isSound(statement: Statement): boolean {
    return historyNames(statement).every(
      (name) => this.#steps.filter((step) => step.holds(name)).length < 2,
    );
  }
}

/** Returns the horizons at which a query may count, the earliest first. */
function horizonsIn({ tick, until }: View, step: InductionStep | null): readonly Horizon[] {
  if (step === null) return ['ever'];
  return tick === null ? ['once', until] : ['earlier', 'once'];
}
