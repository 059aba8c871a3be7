/** The `sim --why` job: a simulated run, and explanations of its facts. */

import { basename } from 'node:path';
import { defined } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { memoized } from '../../base/memoized.ts';
import type { Result } from '../../base/result.ts';
import { topologyOf } from '../../engine/exec/topology.ts';
import { explainFact } from '../../engine/provenance/explain.ts';
import type { ClauseSource, Explanation } from '../../engine/provenance/explanation.ts';
import { parseQuery, type Query } from '../../engine/provenance/query.ts';
import { ReplayedRun } from '../../engine/provenance/replay.ts';
import { Derivations } from '../../engine/provenance/why.ts';
import { InputLog } from '../../engine/sim/input-log.ts';
import { defaultClients } from '../../engine/sim/simulate.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { printClause } from '../../language/ir/print/clause.ts';
import { sourceClause } from '../../language/plan/source-clause.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { isWritten } from '../../language/syntax/written.ts';
import { placeOfSpan } from './clause-places.ts';
import type { Texts } from './load.ts';
import type { SimulateOptions } from './simulate.ts';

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
  return { place, text, ...(source !== null && !isWritten(original, source) && { isAdded: true }) };
}

function placeOf({ source, spans }: Checked, { id }: Clause): string {
  const span = spans.clause(id);
  return span === undefined ? basename(source.name) : placeOfSpan(source, span);
}
