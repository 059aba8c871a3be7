/**
 * Decides a query with quantifiers by model-based instantiation (Ge and de Moura, CAV 2009), for
 * relations that are finite.
 *
 * Z3 sees only ground instances. If they are unsatisfiable, the goal is proved. Otherwise its model
 * yields a finite structure, and the instances that fail in it are added. If none fails, the structure
 * is a counterexample. An existential quantifier gets a new witness only if the structure has none, as
 * in the restricted chase, so both proofs and counterexamples stay small.
 */

import { memoized } from '../../../base/memoized.ts';
import { variable } from '../build.ts';
import type { Formula } from '../formula.ts';
import { boolSort } from '../sort.ts';
import type { Job, Reply } from '../z3-thread.ts';
import { GroundQuery } from './ground-query.ts';
import { type Axiom, assertionOf, type Instance, Instances } from './instances.ts';
import { isUniversal, normalForm, operands } from './normal-form.ts';
import { Structure } from './structure.ts';
import { Violations } from './violations.ts';

export interface Hypothesis {
  /** Several hypotheses may share a name. */
  readonly name: string;
  readonly formula: Formula;
  /** True if it opens a large part of the search that many goals do not need. It is tried late. */
  readonly isDeferred?: boolean;
  /** The number of definitions between it and the goal. Near hypotheses are tried first. */
  readonly distance?: number;
}

export interface Query {
  readonly hypotheses: readonly Hypothesis[];
  readonly goal: Formula;
}

export type Answer = Proved | Unproved;

export interface Proved {
  readonly kind: 'proved';
  /** The names of the hypotheses that the proof used. */
  readonly core: readonly string[];
  /** Their instances and those of the negated goal, which contradict each other. */
  readonly instances: readonly Instance[];
}

export interface Unproved {
  readonly kind: 'unproved';
  readonly reason: string;
  /** A structure in which the goal fails, and the hypotheses hold as far as the search has looked. */
  readonly counterexample: Structure | null;
}

/** The source of the instances of the negated goal. */
export const GOAL = 'the goal, negated';

const checksMax = 300;
const instancesMax = 1500;

const conjunctsOf = memoized((formula: Formula) => operands('and', normalForm(formula)));

function axiomOf(source: string, formula: Formula): Axiom {
  return {
    source,
    formula,
    flag: variable(`given ${source}`, boolSort),
    context: new Map(),
    isNested: false,
  };
}

/** `ask` runs a job in one solver thread, which must serve nothing else meanwhile. */
export async function refute(
  { hypotheses, goal }: Query,
  ask: (job: Job) => Promise<Reply>,
  rlimit: number,
): Promise<Answer> {
  const negated = axiomOf(GOAL, normalForm(goal, false));
  const axioms = hypotheses.flatMap(({ name, formula, isDeferred = false, distance = 0 }) =>
    conjunctsOf(formula).map((part) => ({ ...axiomOf(name, part), isDeferred, distance })),
  );
  const instances = new Instances();
  const violations = new Violations([negated, ...axioms], instances);
  const query = new GroundQuery(ask, rlimit);
  let structure: Structure | null = null;
  let added = isUniversal(negated.formula) ? [] : [instances.add(negated, new Map(), 0)];
  for (let checks = 0; checks < checksMax && instances.all.length < instancesMax; checks += 1) {
    for (const instance of added) {
      query.assert(assertionOf(instance));
      if (!instance.axiom.isNested) query.assume(instance.axiom.flag);
    }
    const answer = await query.check();
    if (answer.kind === 'unknown') return unproved(answer.reason, structure);
    if (answer.kind === 'unsat') {
      const flags = new Set(answer.core.map(({ name }) => name));
      const used = instances.all.filter(({ axiom }) => flags.has(axiom.flag.name));
      const sources = new Set(used.map(({ axiom }) => axiom.source));
      if (!sources.has(GOAL)) return unproved('the hypotheses contradict each other', null);
      const core = [...sources].filter((name) => name !== GOAL);
      const needed = instances.all.filter(({ axiom }) => sources.has(axiom.source));
      return { kind: 'proved', core, instances: needed };
    }
    structure = new Structure(answer.assignment, instances);
    added = [...violations.repair(structure)];
    if (added.length > 0) continue;
    const reason = violations.isCutOff
      ? 'the search has reached its depth'
      : 'the lemmas allow a counterexample';
    return unproved(reason, structure);
  }
  return unproved('the search has reached its length', structure);
}

function unproved(reason: string, counterexample: Structure | null): Unproved {
  return { kind: 'unproved', reason, counterexample };
}
