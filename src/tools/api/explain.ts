/** Explains the facts of a run: those that `sim --why` names, and those of a violation. */

import { basename } from 'node:path';
import { defined } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { memoized } from '../../base/memoized.ts';
import type { Result } from '../../base/result.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { topologyOf } from '../../engine/exec/topology.ts';
import type { Value } from '../../engine/exec/value.ts';
import { explainFact } from '../../engine/provenance/explain.ts';
import type { ClauseSource, Explanation } from '../../engine/provenance/explanation.ts';
import { parseQuery, type Query } from '../../engine/provenance/query.ts';
import { ReplayedRun } from '../../engine/provenance/replay.ts';
import { Slice } from '../../engine/provenance/slice.ts';
import { Derivations } from '../../engine/provenance/why.ts';
import { type Causes, type FailedRun, failedRunOf } from '../../engine/sim/failed-run.ts';
import { InputLog } from '../../engine/sim/input-log.ts';
import type { BodyFact, Violation } from '../../engine/sim/invariant-monitor.ts';
import { defaultClients } from '../../engine/sim/simulate.ts';
import { getOrCompute } from '../../engine/verify/model/caches.ts';
import type { VerificationResult } from '../../engine/verify/verify.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { printClause } from '../../language/ir/print/clause.ts';
import { sourceClause } from '../../language/plan/source-clause.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { isWritten } from '../../language/syntax/written.ts';
import { placeOfSpan } from './clause-places.ts';
import type { Texts } from './load.ts';
import { type SimulateOptions, simulateAndCheck } from './simulate.ts';

export interface Explainer {
  /** The log to pass to the one run that is explained. */
  readonly log: InputLog;
  /** Checks a fact, which is possible before the run. Spans refer to its text. */
  readonly parse: (fact: string) => Result<Query, readonly Diagnostic[]>;
  /** Answers a question after the run, in about `stepsMax` steps at most. */
  readonly explain: (
    question: Explanation['question'],
    query: Query,
    stepsMax?: number,
  ) => Explanation;
}

const defaultStepsMax = 5000;

/** Prepares to explain a run of `texts.running` with these options. */
export function createExplainer(
  texts: Texts,
  { clients, functions = {} }: SimulateOptions,
): Explainer {
  const { program } = texts.running;
  const topology = topologyOf(program, { clients: clients ?? defaultClients(program), functions });
  const log = new InputLog();
  const derivationsOf = memoized(
    (full: InputLog) => new Derivations(new ReplayedRun(topology, full, functions)),
  );
  return {
    log,
    parse: (fact) => parseQuery(fact, topology, texts.original.types),
    explain: (question, query, stepsMax = defaultStepsMax) =>
      explainFact(derivationsOf(log), query, {
        question,
        stepsMax,
        sourceOf: (id) => sourceOf(texts, id),
      }),
  };
}

/** Replaces the failed run of a counterexample by its causes. */
export function withCauses(
  result: VerificationResult,
  texts: Texts,
  functions: ExternalFunctions,
): VerificationResult {
  if (result.counterexample?.failedRun === undefined) return result;
  const { failedRun, ...shown } = result.counterexample;
  const causes = causesOf(failedRun, texts, functions);
  return { ...result, counterexample: { ...shown, ...(causes && { causes }) } };
}

/** Repeats a run that has violated something. The first run has kept no log, which is costly. */
export async function causesOfRun(texts: Texts, options: SimulateOptions): Promise<Causes | null> {
  const log = new InputLog();
  const result = await simulateAndCheck(texts.running.program, { ...options, log });
  const { linearizable: check } = result;
  const failedRun = failedRunOf(result, log, check?.kind === 'violated' ? check.answer : null);
  return failedRun && causesOf(failedRun, texts, options.functions ?? {});
}

/** Returns null if the user's clauses have no part in the failure. */
function causesOf(failedRun: FailedRun, texts: Texts, functions: ExternalFunctions): Causes | null {
  const { program, clients, log, at: end, violation } = failedRun;
  // The run may be one of the original, or of the program without replication.
  const running = { ...texts.running, program };
  const original = texts.base ?? texts.original;
  const sources = new Map<string, ClauseSource>();
  const source = (id: string) =>
    getOrCompute(sources, id, () => sourceOf({ running, original }, id));
  const run = new ReplayedRun(topologyOf(program, { clients, functions }), log, functions);
  const byLaw = violation && texts.running.contractOf && awaitedByLaw(violation);
  const question = byLaw
    ? { facts: [], awaited: [byLaw] }
    : { ...violation, facts: failedRun.facts };
  const isAdded = (id: string): boolean => source(id).isAdded === true;
  const steps = new Slice(new Derivations(run), failedRun, isAdded).causesOf(question);
  if (steps.length === 0) return null;
  const times = [...log.processes.values()].flatMap(({ ticks, crashes }) => [
    ...ticks.filter(({ inputs }) => inputs.some(({ kind }) => kind !== 'message')),
    ...crashes,
  ]);
  return {
    steps,
    clauses: Object.fromEntries(
      steps.flatMap(({ clauses }) => clauses).map((id) => [id, source(id)]),
    ),
    events: [...times, ...log.messages].filter(({ at }) => at <= end).length,
    // A broken dependency has two facts.
    isOfAnswer: violation === undefined && failedRun.facts.length === 1,
  };
}

/** A liveness law of std/contract.ir fails for lack of a delivery, which its facts do not name. */
function awaitedByLaw({ invariant, binding }: Violation): BodyFact | undefined {
  const { x = null, r = null, q = null, s = null, t = null, hole = null } = binding;
  const deliver = (at: Value | null, ...args: BodyFact['args']) => ({
    relation: 'deliver',
    at,
    args,
  });
  if (invariant === 'progress') return deliver(null, null, x);
  if (invariant === 'noHoles') return deliver(r, hole, null);
  if (invariant !== 'catchUp') return undefined;
  return Number(s) < Number(t) ? deliver(r, s, null) : deliver(q, t, null);
}

/** Locates a clause of a plan in the original, unless a rewrite has changed or generated it. */
function sourceOf({ running, original }: Texts, id: string): ClauseSource {
  const hasId = (clause: Clause): boolean => clause.id === id;
  const role = defined(
    running.program.roles.find(({ clauses }) => clauses.some(hasId)),
    'a role',
  );
  const clause = defined(role.clauses.find(hasId), 'a clause');
  const text = printClause(clause);
  const source = running === original ? clause : sourceClause(original.program, role, clause);
  const isSame = source !== null && printClause(source) === text;
  const place = isSame ? placeOf(original, source) : placeOf(running, clause);
  if (source !== null && !isWritten(original, source)) return { place, text, isAdded: true };
  // An expansion renames the relations of the user's clauses.
  const span = isSame ? original.spans.clause(source.id) : undefined;
  const written = span && original.source.text.slice(span.start, span.end).replace(/\s+/g, ' ');
  return { place, text: written ?? text };
}

function placeOf({ source, spans }: Checked, { id }: Clause): string {
  const span = spans.clause(id);
  return span === undefined ? basename(source.name) : placeOfSpan(source, span);
}
