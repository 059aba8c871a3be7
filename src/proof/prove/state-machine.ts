/**
 * Confirms the existence and no-change analyses with the solver (docs/correctness.md#batching). An
 * event relation must be empty without input, and an unchanged relation must keep its facts once
 * the node has settled.
 */

import type { ObligationVerdict } from '../../base/search-record.ts';
import { type Component, componentOfRole, derivations } from '../../language/analysis/component.ts';
import { eventRelations, existence, noChange } from '../../language/analysis/events.ts';
import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';
import { encodeClauses } from './encode/clause.ts';
import { type DependencyProvenance, dependenciesIn } from './encode/dependencies.ts';
import { existenceDependency } from './lemmas/existence-dependency.ts';
import { noChangeDependency } from './lemmas/no-change-dependency.ts';
import type { QuestionContext } from './questions.ts';

const rule = 'state machine';

/**
 * Returns the obligations for every relation that the analyses report as an event or as unchanged.
 */
export function stateMachineLemmas(
  component: Component,
  declared: DependencyProvenance,
): readonly Obligation[] {
  const dependencies = dependenciesIn(component, declared);
  const encode = (clause: Component['clauses'][number]): ReturnType<typeof encodeClauses> =>
    encodeClauses(component, clause, dependencies);
  const silent = eventRelations(component);
  const exists = existence(component);
  const steady = [...noChange(component)].flatMap(([name, found]) =>
    found.kind === 'holds' && exists.get(name)?.kind !== 'holds' ? [name] : [],
  );
  const derived = derivations(component);
  const empty = [...derived].filter(([name]) => silent.has(name));
  return [
    ...empty.flatMap(([, clauses]) =>
      clauses.flatMap(encode).map((clause) => existenceDependency({ rule, clause, silent })),
    ),
    ...steady.flatMap((name): readonly Obligation[] => {
      const clauses = (derived.get(name) ?? []).flatMap(encode);
      const [first] = clauses;
      if (first === undefined) return [];
      const unchanged = new Set(steady.filter((each) => each !== name));
      const { relation } = first.head;
      return [noChangeDependency({ rule, relation, clauses, silent, unchanged, quiet: 'settled' })];
    }),
  ];
}

export interface StateMachineClaims {
  readonly role: string;
  /** The number of obligations checked. */
  readonly claims: number;
  readonly verdict: ObligationVerdict;
  /** The titles of the obligations that were not proved. */
  readonly open: readonly string[];
}

/** Checks the state machine lemmas of each role. Roles without any are omitted. */
export async function confirmStateMachines(
  { program, declared }: QuestionContext,
  solver: Solver,
  signal?: AbortSignal,
): Promise<readonly StateMachineClaims[]> {
  const options = signal === undefined ? {} : { signal };
  const found: StateMachineClaims[] = [];
  for (const { name, external } of program.roles) {
    const lemmas = external ? [] : stateMachineLemmas(componentOfRole(program, name), declared);
    if (lemmas.length === 0) continue;
    const verdicts = await solver.checkMany(lemmas, options);
    const open = lemmas.filter((_, index) => verdicts[index]?.kind !== 'proved');
    found.push({
      role: name,
      claims: lemmas.length,
      verdict: open.length === 0 ? 'proved' : 'unknown',
      open: open.map((each) => each.title),
    });
  }
  return found;
}
