/**
 * Checks the rules themselves. Each rule is applied to its examples and to random mutations of
 * them, and the resulting obligations go to the solver. Each of its counterexamples must be
 * rejected by the condition that it names.
 */

import { groupBy } from '../base/collections.ts';
import { Prng } from '../base/prng.ts';
import type { RejectedRewrite } from '../base/search-record.ts';
import { printProgram } from '../ir/print/program.ts';
import type { Program } from '../ir/program.ts';
import { NO_FACTS, type ProgramFacts } from '../rewrite/program-facts.ts';
import type { PassRule, RefinementRule, Rule } from '../rewrite/rule.ts';
import { type Saturated, saturate, searchLimits } from '../rewrite/saturate.ts';
import { findAnswerDifference } from '../sim/compare-answers.ts';
import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';
import { loadProgram } from '../syntax/load.ts';
import { appliedRewrites } from './plan-obligations.ts';
import { type CheckedObligation, checkObligations, concatProofs, type Proofs } from './proofs.ts';
import { mutateProgram } from './random-programs.ts';
import { withSolver } from './with-solver.ts';

interface RuleCase {
  readonly at: string;
  readonly obligation: Obligation;
}

interface RuleCases {
  readonly queries: readonly RuleCase[];
  /**
   * Results that need no further solver query: counterexamples, the theorem, and failed examples.
   */
  readonly others: readonly CheckedObligation[];
  /** The number of generated programs to which the rule applied. */
  readonly generated: number;
}

/** A rule with side conditions, as opposed to an equation. */
type ConditionalRule = RefinementRule | PassRule;

export interface RuleProofOptions {
  /** Generation stops after this many programs have produced a new obligation. */
  readonly programs: number;
  readonly signal: AbortSignal;
  /** Called per rule with the number of generated programs to which it applied. */
  readonly onRule?: (name: string, generated: number) => void;
}

/** Checks `rules` in order. The equations among `allRules` take part in every search. */
export function ruleProofs(
  rules: readonly Rule[],
  allRules: readonly Rule[],
  options: RuleProofOptions,
): Promise<Proofs> {
  return withSolver(async (solver) => {
    const all: Proofs[] = [];
    for (const rule of rules) {
      if (rule.kind === 'equation') {
        all.push({ obligations: [equationLaw(rule.name, rule.law)], answered: [] });
        continue;
      }
      const { queries, others, generated } = await ruleCases(rule, allRules, solver, options);
      options.onRule?.(rule.name, generated);
      all.push(await checkObligations(solver, queries, options.signal));
      all.push({ obligations: others, answered: [] });
    }
    return concatProofs(all);
  });
}

/** An equation has no side conditions. It rests on a law that is proved on paper. */
function equationLaw(name: string, law: string): CheckedObligation {
  return {
    id: name,
    rule: name,
    kind: 'argued',
    lemma: name,
    verdict: 'proved',
    claim: law,
    at: 'law',
    loadBearing: [],
  };
}

async function ruleCases(
  rule: ConditionalRule,
  all: readonly Rule[],
  solver: Solver,
  { programs, signal }: RuleProofOptions,
): Promise<RuleCases> {
  const rules = all.filter((each) => each.kind === 'equation' || each.name === rule.name);
  const facts: ProgramFacts = {
    ...NO_FACTS,
    difference: (before, after) => findAnswerDifference(before, after, { seed: 0, functions: {} }),
  };
  const search = (program: Program): Promise<Saturated> =>
    saturate(program, { rules, solver, signal, limits: searchLimits, rate: () => 1, facts });
  const found: RuleCase[] = [];
  const others: CheckedObligation[] = [];
  for (const [index, example] of rule.examples.fires.entries()) {
    const at = `example ${index + 1}`;
    const program = programOf(example.program);
    const saturated = program === null ? null : await search(program);
    const cases = casesOf(saturated, rule, at);
    if (cases === null)
      others.push(failedExample(rule, at, 'the rule does not apply to its own example'));
    found.push(...(cases ?? []));
  }
  let [generated, productive] = [0, 0];
  for (const program of variantsOf(rule, triesMax * programs)) {
    if (productive === programs || signal.aborted) break;
    const cases = casesOf(await search(program), rule, `generated ${generated + 1}`);
    if (cases === null) continue;
    generated += 1;
    if (hasNewObligation(cases, found)) productive += 1;
    found.push(...cases);
  }

  for (const [index, example] of rule.examples.rejects.entries()) {
    const at = `counterexample ${index + 1}`;
    const program = programOf(example.program);
    const saturated = program === null ? null : await search(program);
    const rejected = saturated?.declined.find(
      (each) => each.rule === rule.name && each.condition === example.condition,
    );
    others.push(
      rejected === undefined
        ? failedExample(rule, at, `\`${example.condition}\` does not reject the counterexample`)
        : {
            ...exampleObligation(rule, at, kindOf(rejected), example.condition),
            verdict: 'proved',
          },
    );
  }
  others.push({
    ...exampleObligation(rule, 'theorem', 'argued', rule.name),
    claim: rule.theorem,
    verdict: 'proved',
  });
  return { queries: distinct(found), others, generated };
}

/**
 * Tests whether a generated program produced a new obligation. Most mutations touch clauses that no
 * lemma reads. For a rule with only syntactic conditions, every program counts.
 */
function hasNewObligation(cases: readonly RuleCase[], known: readonly RuleCase[]): boolean {
  if (known.every(({ obligation }) => obligation.kind === 'bounded')) return true;
  const queries = new Set(known.map(({ obligation }) => obligation.id));
  return cases.some(({ obligation }) => !queries.has(obligation.id));
}

/** The attempts per wanted program. Most mutations remove the match or violate a condition. */
const triesMax = 10;

/** Generates distinct mutations of the rule's examples, from a fixed seed. */
function* variantsOf({ examples }: ConditionalRule, tries: number): Iterable<Program> {
  const starts = examples.fires.flatMap(({ program }) => programOf(program) ?? []);
  const seen = new Set(starts.map((program) => printProgram(program)));
  const prng = Prng.fromSeed(0);
  for (let left = starts.length === 0 ? 0 : tries; left > 0; left--) {
    const program = mutateProgram(prng.pick(starts), prng.between(2, 6), prng);
    const text = printProgram(program);
    if (!seen.has(text)) yield program;
    seen.add(text);
  }
}

function programOf(text: string): Program | null {
  const loaded = loadProgram({ name: 'example.ir', text });
  return loaded.kind === 'ok' ? loaded.value.program : null;
}

/** Collects the obligations of every application of the rule, or null if it did not apply. */
function casesOf(
  saturated: Saturated | null,
  rule: ConditionalRule,
  at: string,
): readonly RuleCase[] | null {
  if (saturated === null) return null;
  const applications = appliedRewrites(saturated).filter((each) => each.rule.name === rule.name);
  if (applications.length === 0) return null;
  return applications.flatMap(({ solverObligations }) =>
    solverObligations().map((obligation) => ({ at, obligation })),
  );
}

function distinct(cases: readonly RuleCase[]): readonly RuleCase[] {
  return [...groupBy(cases, ({ obligation }) => obligation.id).values()].flatMap((same) =>
    same.slice(0, 1),
  );
}

/** A counterexample is rejected either by the solver or syntactically. */
function kindOf({ verdict }: RejectedRewrite): 'instance' | 'syntactic' {
  return verdict === 'refuted' ? 'instance' : 'syntactic';
}

function exampleObligation(
  rule: ConditionalRule,
  at: string,
  kind: CheckedObligation['kind'],
  lemma: string,
): Omit<CheckedObligation, 'verdict'> {
  const claim = `\`${lemma}\` rejects a counterexample to ${rule.name}`;
  return { id: `${rule.name}/${at}`, rule: rule.name, kind, lemma, claim, at, loadBearing: [] };
}

function failedExample(rule: ConditionalRule, at: string, reason: string): CheckedObligation {
  return {
    ...exampleObligation(rule, at, 'syntactic', rule.name),
    claim: 'the example of the rule',
    verdict: 'refuted',
    reason,
  };
}
