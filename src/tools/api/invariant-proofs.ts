/**
 * Proves the declared invariants of a program by induction. Those without a proof are model-checked
 * within bounds.
 */

import { defined } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import type { Source, Span } from '../../base/source.ts';
import { defaultSimulationOptions, simulate } from '../../engine/sim/simulate.ts';
import { printClause } from '../../language/ir/print/clause.ts';
import type { Program } from '../../language/ir/program.ts';
import { openProgram } from '../../language/replication/contract.ts';
import { namesOf } from '../../language/replication/rows.ts';
import { type Checked, contractOf } from '../../language/syntax/load.ts';
import { recordOf } from '../../proof/certify/records.ts';
import type { InductionFailure } from '../../proof/prove/invariants/counterexample.ts';
import type { CoveredRuns } from '../../proof/prove/invariants/definedness.ts';
import {
  type InvariantProof,
  proveInvariants,
} from '../../proof/prove/invariants/prove-invariants.ts';
import { type BoundedResult, modelCheckInvariants } from './bounded-invariants.ts';
import { placeOfSpan } from './clause-places.ts';
import { type CheckedObligation, combinedProofs, overallVerdict, type Proofs } from './proofs.ts';
import { withSolver } from './with-solver.ts';

/** Proves each log of a file on its own, and then the other invariants of the file's program. */
export async function declaredProofs(checked: Checked, signal: AbortSignal): Promise<Proofs> {
  const { program, library, source, spans, declaredLogs } = checked;
  const parts: Proofs[] = [];
  for (const name of declaredLogs) parts.push(await logProofs(checked, name, signal));
  if (checked.contractOf === undefined) {
    // The expansion may rename an invariant of a log, but keeps its span.
    const logs = declaredLogs.map((name) => defined(library.logs.get(name), 'the log is declared'));
    const ofLogs = logs.flatMap((log) => namesOf(log.program.invariants).map(log.spanOf));
    const invariants = program.invariants.filter(
      ({ name }) => !ofLogs.includes(spans.invariant(name)),
    );
    const text = { source, spanOf: spans.clause };
    parts.push(await invariantProofs({ ...program, invariants }, signal, { text }));
  }
  return combinedProofs(parts);
}

/**
 * Proves a log for any payload and any replica. The proof assumes that its counters do not overflow,
 * because no client can choose an integer in it.
 */
export async function logProofs(
  checked: Checked,
  name: string,
  signal: AbortSignal,
): Promise<Proofs> {
  const log = defined(checked.library.logs.get(name), 'the log is linked');
  const closed = contractOf(checked, name).program;
  const open = openProgram(log, closed);
  // If an expression fails in the first run, the assumption could make the proof vacuous.
  const { fault } = simulate(closed, { ...defaultSimulationOptions, commands: 10 });
  const runs = fault?.kind === 'expression' ? 'all' : 'without overflow';
  const text = { source: checked.source, spanOf: log.spanOf };
  const proofs = await invariantProofs(open, signal, { runnable: closed, runs, text });
  const { verdict, assumptions: declared = [] } = proofs;
  const others = namesOf(closed.invariants.filter((each) => !open.invariants.includes(each)));
  return {
    ...proofs,
    obligations: proofs.obligations.map((each) => ({ ...each, log: name })),
    assumptions: [
      ...declared,
      ...(runs === 'all' ? [] : [`no arithmetic in the log ${name} overflows`]),
    ],
    notChecked: [`${others.join(', ')}: \`verify --contract ${name}\` tests these`],
    // A record states the contract without conditions.
    records: verdict === 'proved' && declared.length === 0 ? [recordOf(log)] : [],
  };
}

export interface InvariantOptions {
  /** The program whose runs are searched for a violation. It is the proved one by default. */
  readonly runnable?: Program;
  readonly runs?: CoveredRuns;
  /** Where the clauses are written, by their ids. */
  readonly text?: { readonly source: Source; readonly spanOf: (id: string) => Span | undefined };
}

/** Checks every declared invariant and lemma. Only invariants fall back to model checking. */
export async function invariantProofs(
  program: Program,
  signal: AbortSignal,
  options: InvariantOptions = {},
): Promise<Proofs> {
  const { runnable = program, runs = 'all' } = options;
  const proofs = await withSolver((solver) => proveInvariants(program, solver, signal, runs));
  // Lemmas only support the proofs of invariants, so they are not model-checked.
  const open = proofs
    .filter(({ outcome }) => outcome.kind === 'not shown')
    .map(({ invariant }) => invariant)
    .filter((invariant) => program.invariants.includes(invariant));
  const bounded = await modelCheckInvariants(runnable, open, signal);
  const obligations = proofs.map((each): CheckedObligation => {
    const failure = each.outcome.kind === 'not shown' && each.outcome.failure;
    return {
      ...toObligation(each, bounded.get(each.invariant) ?? null, runs),
      ...(failure && { failure: withClauseTexts(failure, program, options.text) }),
    };
  });
  const assumed = namesOf(program.lemmas.filter(({ isAssumed }) => isAssumed));
  return {
    verdict: overallVerdict(obligations),
    obligations,
    ...(assumed.length > 0 && {
      assumptions: [`the declared assumptions hold: ${assumed.join(', ')}`],
    }),
    answered: proofs.flatMap(({ outcome }) => (outcome.kind === 'proved' ? outcome.answered : [])),
  };
}

/** Replaces the ids of the clauses by their places and texts. */
function withClauseTexts(
  failure: InductionFailure,
  { roles }: Program,
  text: InvariantOptions['text'],
): InductionFailure {
  const clauses = roles
    .flatMap((role) => role.clauses)
    .filter(({ id }) => failure.clauses.includes(id))
    .map((clause) => {
      const span = text?.spanOf(clause.id);
      if (text === undefined || span === undefined) return printClause(clause);
      const written = text.source.text.slice(span.start, span.end).replaceAll(/\s+/g, ' ');
      return `${placeOfSpan(text.source, span)}: ${written}`;
    });
  return { ...failure, clauses: [...new Set(clauses)] };
}

function toObligation(
  { invariant, outcome }: InvariantProof,
  bounded: BoundedResult | null,
  runs: CoveredRuns,
): CheckedObligation {
  const { name } = invariant;
  const about = { id: name, rule: 'invariants', lemma: name } as const;
  if (outcome.kind === 'not shown') {
    const { reason } = outcome;
    // Only a search that took place makes an obligation one of the kind `run`.
    if (bounded === null || bounded.searched === null) {
      const claim = bounded?.text ?? 'not proved for every run';
      return { ...about, kind: 'instance', verdict: 'unknown', claim, at: 'declared', reason };
    }
    const { verdict, text, searched } = bounded;
    return {
      ...about,
      kind: 'run',
      verdict,
      claim: text,
      at: 'bounded',
      reason: `not proved for every run: ${reason}`,
      searched,
    };
  }
  const covered = runs === 'all' ? 'every run' : 'every run without overflow';
  const others = outcome.restsOn.length;
  const isByTicks = outcome.by === 'ticks';
  const induction = isByTicks ? 'on the ticks of a run' : 'on the derivation of facts';
  const lemmas = isByTicks
    ? counted(others, 'other statement')
    : `${counted(others, 'claim')} about earlier facts`;
  return {
    ...about,
    kind: 'instance',
    verdict: 'proved',
    claim: `holds in ${covered}, by induction ${induction}`,
    at: others === 0 ? 'without lemmas' : `with ${lemmas}`,
    ...(outcome.inferred?.length && { inferred: outcome.inferred }),
    satisfiable: true,
  };
}
