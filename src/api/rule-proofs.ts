/** What a rule's examples show, and a family of programs that is generated from them: where it applies with which obligations, and which condition stops it. */

import { groupBy } from '../base/order.ts';
import { Prng } from '../base/prng.ts';
import type { DeclinedRewrite } from '../base/search-record.ts';
import { printProgram } from '../ir/print.ts';
import type { Program } from '../ir/program.ts';
import { NO_FACTS, type ProgramFacts } from '../rewrite/program-change.ts';
import type { ProgramRule, RefinementRule, Rule } from '../rewrite/rule.ts';
import { type Saturated, saturate, searchLimits } from '../rewrite/saturate.ts';
import { answersDiffer } from '../sim/compare-answers.ts';
import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';
import { loadProgram } from '../syntax/load.ts';
import { appliedIn } from './plan-obligations.ts';
import type { ProvedObligation } from './proofs.ts';
import { changedAtRandom } from './random-programs.ts';

export interface RuleCase {
  readonly at: string;
  readonly obligation: Obligation;
}

export interface RuleCases {
  readonly asked: readonly RuleCase[];
  /** What no solver is asked: decided by names, argued on paper, or an example that didn't do what it says. */
  readonly others: readonly ProvedObligation[];
  /** Generated programs to which the rule has applied. */
  readonly generated: number;
}

/** A shipped program, for rules that bring no example of their own. */
export interface Specimen {
  readonly name: string;
  readonly program: Program;
}

/** A rule whose conditions are proved. */
type Proven = RefinementRule | ProgramRule;

export async function ruleCases(
  rule: Proven,
  all: readonly Rule[],
  context: {
    readonly solver: Solver;
    readonly specimens: readonly Specimen[];
    /** Programs are generated until so many have asked the solver something new. */
    readonly programs: number;
    readonly signal: AbortSignal;
  },
): Promise<RuleCases> {
  const { solver, signal } = context;
  const rules = all.filter((each) => each.kind === 'equation' || each.name === rule.name);
  const facts: ProgramFacts = {
    ...NO_FACTS,
    difference: (before, after) => answersDiffer(before, after, { seed: 0, functions: {} }),
  };
  const search = (program: Program): Promise<Saturated> =>
    saturate(program, { rules, solver, signal, limits: searchLimits, rate: () => 1, facts });
  const found: RuleCase[] = [];
  const others: ProvedObligation[] = [];
  for (const [index, example] of rule.examples.fires.entries()) {
    const at = `example ${index + 1}`;
    const program = programOf(example.program);
    const saturated = program === null ? null : await search(program);
    const cases = casesOf(saturated, rule, at);
    if (cases === null) others.push(failed(rule, at, 'the rule does not apply to its own example'));
    found.push(...(cases ?? []));
  }
  let [generated, telling] = [0, 0];
  for (const program of variantsOf(rule, triesMax * context.programs)) {
    if (telling === context.programs || signal.aborted) break;
    const cases = casesOf(await search(program), rule, `generated ${generated + 1}`);
    if (cases === null) continue;
    generated += 1;
    if (isNews(cases, found)) telling += 1;
    found.push(...cases);
  }
  if (rule.examples.fires.length === 0) {
    for (const { name, program } of context.specimens) {
      const cases = casesOf(await search(program), rule, name);
      if (cases === null) continue;
      found.push(...cases);
      break;
    }
  }
  for (const [index, example] of rule.examples.declines.entries()) {
    const at = `counterexample ${index + 1}`;
    const program = programOf(example.program);
    const saturated = program === null ? null : await search(program);
    const stop = saturated?.declined.find(
      (each) => each.rule === rule.name && each.condition === example.condition,
    );
    others.push(
      stop === undefined
        ? failed(rule, at, `\`${example.condition}\` does not stop the rule`)
        : { ...shown(rule, at, kindOf(stop), example.condition), verdict: 'proved' },
    );
  }
  others.push({
    ...shown(rule, 'theorem', 'argued', rule.name),
    claim: rule.theorem,
    verdict: 'proved',
  });
  return { asked: distinct(found), others, generated };
}

/** Most changes are of clauses that no lemma reads. A rule whose conditions names decide has nothing new to ask of any program. */
function isNews(cases: readonly RuleCase[], known: readonly RuleCase[]): boolean {
  if (known.every(({ obligation }) => obligation.kind === 'bounded')) return true;
  const asked = new Set(known.map(({ obligation }) => obligation.id));
  return cases.some(({ obligation }) => !asked.has(obligation.id));
}

/** Programs that are drawn for each one that is wanted: most changes leave a rule nothing to do, or break a condition. */
const triesMax = 10;

/** Different programs, each an example with a few random changes; the same ones every time. */
function* variantsOf({ examples }: Proven, tries: number): Iterable<Program> {
  const starts = examples.fires.flatMap(({ program }) => programOf(program) ?? []);
  const seen = new Set(starts.map((program) => printProgram(program)));
  const prng = Prng.fromSeed(0);
  for (let left = starts.length === 0 ? 0 : tries; left > 0; left--) {
    const program = changedAtRandom(prng.pick(starts), prng.between(2, 6), prng);
    const text = printProgram(program);
    if (!seen.has(text)) yield program;
    seen.add(text);
  }
}

function programOf(text: string): Program | null {
  const loaded = loadProgram({ name: 'example.ir', text });
  return loaded.kind === 'ok' ? loaded.value.program : null;
}

/** The obligations of every application; null when there is none. */
function casesOf(
  saturated: Saturated | null,
  rule: Proven,
  at: string,
): readonly RuleCase[] | null {
  if (saturated === null) return null;
  const applications = appliedIn(saturated).filter((each) => each.rule.name === rule.name);
  if (applications.length === 0) return null;
  return applications.flatMap(({ ask }) => ask().map((obligation) => ({ at, obligation })));
}

function distinct(cases: readonly RuleCase[]): readonly RuleCase[] {
  return [...groupBy(cases, ({ obligation }) => obligation.id).values()].flatMap((same) =>
    same.slice(0, 1),
  );
}

/** Refuted by the solver, or decided by names. */
function kindOf({ verdict }: DeclinedRewrite): 'instance' | 'syntactic' {
  return verdict === 'refuted' ? 'instance' : 'syntactic';
}

function shown(
  rule: Proven,
  at: string,
  kind: ProvedObligation['kind'],
  lemma: string,
): Omit<ProvedObligation, 'verdict'> {
  const claim = `\`${lemma}\` stops ${rule.name}`;
  return { id: `${rule.name}/${at}`, rule: rule.name, kind, lemma, claim, at, loadBearing: [] };
}

function failed(rule: Proven, at: string, reason: string): ProvedObligation {
  return {
    ...shown(rule, at, 'syntactic', rule.name),
    claim: 'the example of the rule',
    verdict: 'refuted',
    reason,
  };
}
