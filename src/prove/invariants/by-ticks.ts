/**
 * Invariants by induction on the ticks of a run. All that are declared are one hypothesis: they held of everything up to a tick, and the
 * solver shows that they hold after it. What that doesn't show may still follow from those that it does, or be shown along one of its
 * premises: of the facts that this premise speaks of, the first that breaks the invariant would be new in some tick, whenever the others
 * came about. So a majority of votes may be complete long after the proposal that respects it.
 */

import type { Invariant, Program } from '../../ir/program.ts';
import { implies, not } from '../../smt/build.ts';
import { type Formula, visit } from '../../smt/formula.ts';
import { type Obligation, obligation } from '../../smt/obligation.ts';
import type { Answered } from '../../smt/recheck.ts';
import type { Solver } from '../../smt/solver.ts';
import { merge } from '../encode/relational.ts';
import { type History, historyOf } from './history.ts';
import { countingLaws, countsSame, fact, Moment, type Sight, said, type Until } from './moment.ts';
import { byPlaces } from './order.ts';
import { Origins } from './origins.ts';
import { RoleClauses } from './role-clauses.ts';
import {
  everName,
  isOfAbsence,
  pastNames,
  type Statement,
  split,
  statementOf,
} from './statement.ts';
import type { Said } from './tick.ts';
import { constantsOf, growthOf } from './universe.ts';

export interface ByTicks {
  /** Other invariants that its proof uses, by name. */
  readonly restsOn: readonly string[];
  readonly answered: readonly Answered[];
}

/** A declared invariant, for one role if it speaks of one tick. */
interface Candidate {
  readonly invariant: Invariant;
  readonly moment: Moment | null;
  readonly statement: Statement;
}

/** Questions all of which must be answered; null where there is no such way. */
type Way = readonly Obligation[] | null;

export async function proveByTicks(
  program: Program,
  solver: Solver,
  signal?: AbortSignal,
): Promise<ReadonlyMap<Invariant, ByTicks>> {
  // Parts of a member have one id, and a fact of the history doesn't say which of them held it.
  if (program.roles.some(({ of, parts }) => of !== null || parts !== null)) return new Map();
  const induction = new Induction(program);
  const search = new Search(induction, solver, signal);
  await search.run();
  const all = [...program.invariants, ...program.lemmas];
  const found = all.flatMap((invariant) => {
    const proofs = induction.candidates
      .filter((each) => each.invariant === invariant)
      .map((each) => search.proved.get(each));
    if (proofs.length === 0 || proofs.includes(undefined)) return [];
    const answered = proofs.flatMap((each) => each ?? []);
    const used = new Set(answered.flatMap(usedBy));
    const restsOn = all
      .filter((each) => each !== invariant && used.has(hypothesisOf(each)))
      .map(({ name }) => name);
    return [[invariant, { restsOn, answered }] as const];
  });
  return new Map(found);
}

/** What the solver is asked of the invariants of a program. */
class Induction {
  readonly candidates: readonly Candidate[];
  readonly #program: Program;
  readonly #history: History;
  readonly #moments: readonly Moment[];
  readonly #origins: Origins;

  constructor(program: Program) {
    const history = historyOf(program);
    const roles = program.roles
      .filter(({ external }) => !external)
      .map((role) => new RoleClauses(program, role));
    const [first] = roles;
    const statements = [...program.invariants, ...program.lemmas].flatMap((invariant) => {
      const spoken =
        invariant.scope === 'now' ? roles.filter((role) => role.has(invariant)) : [null];
      return spoken.flatMap((role) => {
        const scope = (role ?? first)?.scope;
        return scope === undefined
          ? []
          : [{ invariant, role, statement: statementOf(scope, history, invariant) }];
      });
    });
    const mentioned = statements.flatMap(({ statement }) => pastNames(statement));
    const kept = roles.flatMap((role) => role.keptIn(history));
    this.#program = program;
    this.#history = history;
    this.#origins = new Origins(history, [...mentioned, ...kept]);
    this.#moments = roles.map(
      (role) =>
        new Moment(history, role, new Origins(history, [...mentioned, ...role.keptIn(history)])),
    );
    const candidates = statements
      .filter(({ statement }) => this.#isSound(statement))
      .map(({ invariant, role, statement }): Candidate => {
        const moment = this.#moments.find((each) => each.role === role) ?? null;
        return { invariant, moment, statement };
      });
    // What is said of one tick is shown first, of the tick that the others may add facts in.
    this.candidates = [
      ...candidates.filter(({ moment }) => moment !== null),
      ...candidates.filter(({ moment }) => moment === null),
    ];
  }

  /** By induction on ticks, where `assumed` held before. */
  byStep(candidate: Candidate, assumed: readonly Candidate[], proved: ReadonlySet<Candidate>): Way {
    const { moment, statement } = candidate;
    const isKnown = (each: Candidate): boolean =>
      proved.has(each) || this.candidates.indexOf(each) < this.candidates.indexOf(candidate);
    const now = assumed.filter(isKnown);
    if (moment !== null) {
      const sight: Sight = { tick: moment.now, until: 'once' };
      const hypotheses = [
        ...this.#inTick(moment, assumed, now),
        ...moment.previous,
        ...held(assumed, moment, { tick: moment.before, until: 'earlier' }).map((each) => ({
          ...each,
          formula: implies(not(moment.begins), each.formula),
        })),
      ];
      return this.#ask(candidate, hypotheses, sight);
    }
    // Without a fact that a node must have made, it would have to hold before the first tick, too.
    const premises = statement.premise.body.map((atom) => everName(atom.relation.name));
    if (!premises.some((name) => this.#isMade(name))) return null;
    const mayBreak = isOfAbsence(statement) ? pastNames(statement) : premises;
    if (mayBreak.some((name) => this.#isOfClients(name))) return null;
    const questions = this.#moments
      .filter((each) => mayBreak.some((name) => each.makes(name)))
      .map((each) =>
        this.#ask(candidate, [...this.#inTick(each, assumed, now), ...always(now, 'by now')], {
          tick: null,
          until: 'by now',
        }),
      );
    return questions.flat();
  }

  /** From those that hold in every run. */
  byOthers(candidate: Candidate, proved: readonly Candidate[]): Way {
    if (candidate.moment !== null) return null;
    const hypotheses = [
      ...constantsOf(this.#program),
      ...this.#origins.said((atom) => fact('ever', atom)),
      ...always(proved, 'ever'),
    ];
    return this.#ask(candidate, hypotheses, { tick: null, until: 'ever' });
  }

  /** By induction on when the facts of one premise came about, whenever the others did. */
  along(candidate: Candidate, at: number, proved: readonly Candidate[]): Way {
    const { statement } = candidate;
    const name = everName(statement.premise.body[at]?.relation.name ?? '');
    if (candidate.moment !== null || !this.#isMade(name) || this.#isOfClients(name)) return null;
    const sight = (until: Until): Sight => ({
      tick: null,
      until: 'ever',
      except: new Map([[at, until]]),
    });
    return this.#moments
      .filter((moment) => moment.makes(name))
      .flatMap((moment) => {
        const hypotheses = [
          ...this.#inTick(moment, proved, proved),
          ...growthOf(this.#history, moment.origins.names),
          ...moment.origins.said((atom) => fact('ever', atom)),
          ...always(proved, 'ever'),
          { name: 'of earlier facts', formula: said(statement, sight('once')) },
        ];
        return this.#ask(candidate, hypotheses, sight('by now'));
      });
  }

  /** The tick of a node, with what held before it of all nodes, and what holds in it. */
  #inTick(
    moment: Moment,
    before: readonly Candidate[],
    now: readonly Candidate[],
  ): readonly Said[] {
    return [
      ...constantsOf(this.#program),
      ...moment.present,
      ...moment.origins.said((atom) => fact('by now', atom)),
      ...always(before, 'once'),
      ...held(now, moment, { tick: moment.now, until: 'once' }),
    ];
  }

  #ask(
    { invariant, statement }: Candidate,
    hypotheses: readonly Said[],
    sight: Sight,
  ): readonly Obligation[] {
    return split(statement).map((part) => {
      const goal = said(part, sight);
      const given = [
        ...hypotheses.filter(({ formula }) => formula.kind !== 'boolean'),
        ...this.#aboutCounts([...hypotheses.map(({ formula }) => formula), goal]),
      ];
      const placed = byPlaces([...given.map(({ formula }) => formula), goal]);
      const named = given.map(({ name }, at) => ({ name, formula: placed.formulas[at] ?? goal }));
      const laws = placed.laws.map((formula) => ({ name: 'values are ordered', formula }));
      return obligation({
        rule: 'invariant',
        lemma: invariant.name,
        kind: 'instance',
        title: `${invariant.name}, by ticks`,
        hypotheses: merge([...named, ...laws]),
        goal: placed.formulas.at(-1) ?? goal,
        show: [],
        instantiates: true,
      });
    });
  }

  /** What the formulas speak of the number of. */
  #aboutCounts(formulas: readonly Formula[]): readonly Said[] {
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
      .flatMap((counted) => countingLaws(counted, (name) => named.has(name)));
  }

  /** A node holds or sends such facts, and there are none to begin with. */
  #isMade(name: string | null): boolean {
    return this.#moments.some((moment) => moment.makes(name));
  }

  #isOfClients(name: string | null): boolean {
    const { channels, roles } = this.#program;
    const from = channels.find((channel) => channel.name === name)?.from;
    return roles.some((role) => role.external && role.name === from);
  }

  /** The history doesn't say which of two roles held a fact of a name that both have. */
  #isSound(statement: Statement): boolean {
    return pastNames(statement).every(
      (name) => this.#moments.filter((moment) => moment.holds(name)).length < 2,
    );
  }
}

/** What holds of all facts up to then. */
function always(candidates: readonly Candidate[], until: Until): readonly Said[] {
  return candidates
    .filter(({ moment }) => moment === null)
    .map(({ invariant, statement }) => ({
      name: hypothesisOf(invariant),
      formula: said(statement, { tick: null, until }),
    }));
}

function held(candidates: readonly Candidate[], at: Moment, sight: Sight): readonly Said[] {
  return candidates
    .filter(({ moment }) => moment === at)
    .map(({ invariant, statement }) => ({
      name: hypothesisOf(invariant),
      formula: said(statement, sight),
    }));
}

function hypothesisOf({ name }: Invariant): string {
  return `invariant ${name}`;
}

function usedBy({ verdict }: Answered): readonly string[] {
  return verdict.kind === 'proved' ? verdict.core : [];
}

class Search {
  readonly proved = new Map<Candidate, readonly Answered[]>();
  readonly #induction: Induction;
  readonly #solver: Solver;
  readonly #signal: AbortSignal | undefined;

  constructor(induction: Induction, solver: Solver, signal: AbortSignal | undefined) {
    this.#induction = induction;
    this.#solver = solver;
    this.#signal = signal;
  }

  async run(): Promise<void> {
    for (let known = -1; known !== this.proved.size && this.#signal?.aborted !== true; ) {
      known = this.proved.size;
      await this.#together();
      await this.#oneByOne();
    }
  }

  get #open(): readonly Candidate[] {
    return this.#induction.candidates.filter((each) => !this.proved.has(each));
  }

  /** The largest set of invariants that are shown if all of them held before. */
  async #together(): Promise<void> {
    let left = this.#open;
    const shown = new Map<Candidate, readonly Answered[]>();
    const before = new Set(this.proved.keys());
    while (left.some((each) => !shown.has(each))) {
      const open = left.filter((each) => !shown.has(each));
      const answers = await Promise.all(
        open.map((each) =>
          this.#firstAnswer(each, [...before, ...left], (assumed) =>
            this.#induction.byStep(each, assumed, before),
          ),
        ),
      );
      const failed = new Set<string>();
      for (const [at, each] of open.entries()) {
        const answer = answers[at] ?? null;
        if (answer === null) failed.add(hypothesisOf(each.invariant));
        else shown.set(each, answer);
      }
      // What was shown without those that aren't is shown.
      const isFailed = ({ invariant }: Candidate): boolean => failed.has(hypothesisOf(invariant));
      left = left.filter((each) => !isFailed(each));
      for (const [each, answered] of shown) {
        const rests = answered.flatMap(usedBy).some((name) => failed.has(name));
        if (isFailed(each) || rests) shown.delete(each);
      }
    }
    for (const [each, answered] of shown) this.proved.set(each, answered);
  }

  async #oneByOne(): Promise<void> {
    for (const each of this.#open) {
      const known = [...this.proved.keys()];
      const ways: readonly ((assumed: readonly Candidate[]) => Way)[] = [
        (assumed) => this.#induction.byOthers(each, assumed),
        ...each.statement.premise.body.map(
          (_, at) => (assumed: readonly Candidate[]) => this.#induction.along(each, at, assumed),
        ),
      ];
      for (const way of ways) {
        const answer = await this.#firstAnswer(each, known, way);
        if (answer === null) continue;
        this.proved.set(each, answer);
        break;
      }
    }
  }

  /** Sets that the candidate doesn't count keep the solver busy, so it is asked without them first. */
  async #firstAnswer(
    { statement }: Candidate,
    assumed: readonly Candidate[],
    way: (assumed: readonly Candidate[]) => Way,
  ): Promise<readonly Answered[] | null> {
    const near = assumed.filter((each) => countsSame(each.statement, statement));
    const answer = await this.#answer(way(near));
    if (answer !== null || near.length === assumed.length) return answer;
    return this.#answer(way(assumed));
  }

  async #answer(way: Way): Promise<readonly Answered[] | null> {
    if (way === null || this.#signal?.aborted === true) return null;
    const answered: Answered[] = [];
    for (const question of way) {
      const options = this.#signal === undefined ? {} : { signal: this.#signal };
      const verdict = await this.#solver.check(question, options);
      if (verdict.kind !== 'proved') return null;
      answered.push({ obligation: question, verdict });
    }
    return answered;
  }
}
