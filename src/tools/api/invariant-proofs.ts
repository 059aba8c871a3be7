/**
 * Proves the declared invariants of a program by induction. Those without a proof are model-checked
 * within bounds.
 */

import { defined } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import { defaultSimulationOptions, simulate } from '../../engine/sim/simulate.ts';
import type { Program } from '../../language/ir/program.ts';
import { openProgram } from '../../language/replication/contract.ts';
import { namesOf } from '../../language/replication/rows.ts';
import { type Checked, contractOf } from '../../language/syntax/load.ts';
import { recordOf } from '../../proof/certify/trusted.ts';
import type { CoveredRuns } from '../../proof/prove/invariants/definedness.ts';
import {
  type InvariantProof,
  proveInvariants,
} from '../../proof/prove/invariants/prove-invariants.ts';
import { type BoundedResult, modelCheckInvariants } from './bounded-invariants.ts';
import { type CheckedObligation, overallVerdict, type Proofs } from './proofs.ts';
import { withSolver } from './with-solver.ts';

/**
 * Proves each log of a file on its own, for any payload and any replica, and then the other
 * invariants of the file's program. The proof of a log assumes that its counters do not overflow,
 * because no client can choose an integer in it.
 */
export async function declaredProofs(checked: Checked, signal: AbortSignal): Promise<Proofs> {
  const { program, library, spans, declaredLogs } = checked;
  const logs = declaredLogs.map((name) => defined(library.logs.get(name), 'the log is declared'));
  const parts: Proofs[] = [];
  for (const log of logs) {
    const closed = contractOf(checked, log.name).program;
    const open = openProgram(log, closed);
    // If an expression fails in the first run, the assumption could make the proof vacuous.
    const { fault } = simulate(closed, { ...defaultSimulationOptions, commands: 10 });
    const runs = fault?.kind === 'expression' ? 'all' : 'without overflow';
    const proofs = await invariantProofs(open, signal, closed, runs);
    const obligations = proofs.obligations.map((each) => ({ ...each, log: log.name }));
    const others = namesOf(closed.invariants.filter((each) => !open.invariants.includes(each)));
    const notChecked = [`${others.join(', ')}: \`verify --contract ${log.name}\` tests these`];
    const assumptions =
      runs === 'all' ? [] : [`no \`+\` or \`-\` in the log ${log.name} overflows`];
    const records = proofs.verdict === 'proved' ? [recordOf(log)] : [];
    parts.push({ ...proofs, obligations, assumptions, notChecked, records });
  }
  if (checked.contractOf === undefined) {
    // The expansion may rename an invariant of a log, but keeps its span.
    const ofLogs = logs.flatMap((log) => namesOf(log.program.invariants).map(log.spanOf));
    const invariants = program.invariants.filter(
      ({ name }) => !ofLogs.includes(spans.invariant(name)),
    );
    parts.push(await invariantProofs({ ...program, invariants }, signal));
  }
  return {
    verdict: overallVerdict(parts),
    obligations: parts.flatMap(({ obligations }) => obligations),
    assumptions: parts.flatMap(({ assumptions = [] }) => assumptions),
    notChecked: parts.flatMap(({ notChecked = [] }) => notChecked),
    records: parts.flatMap(({ records = [] }) => records),
    answered: parts.flatMap(({ answered }) => answered),
  };
}

/**
 * Checks every declared invariant and lemma. Only invariants fall back to model checking, in runs
 * of `runnable`.
 */
export async function invariantProofs(
  program: Program,
  signal: AbortSignal,
  runnable: Program = program,
  runs: CoveredRuns = 'all',
): Promise<Proofs> {
  const proofs = await withSolver((solver) => proveInvariants(program, solver, signal, runs));
  // Lemmas only support the proofs of invariants, so they are not model-checked.
  const open = proofs
    .filter(({ outcome }) => outcome.kind === 'not shown')
    .map(({ invariant }) => invariant)
    .filter((invariant) => program.invariants.includes(invariant));
  const bounded = await modelCheckInvariants(runnable, open, signal);
  const obligations = proofs.map((each) =>
    toObligation(each, bounded.get(each.invariant) ?? null, runs),
  );
  return {
    verdict: overallVerdict(obligations),
    obligations,
    answered: proofs.flatMap(({ outcome }) => (outcome.kind === 'proved' ? outcome.answered : [])),
  };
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
    satisfiable: true,
  };
}
