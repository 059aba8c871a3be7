/** Collects and checks the documents that the explorer shows. */

import { z } from 'zod';
import { missingFunctions } from '../api/external-functions.ts';
import type { LoadedPlan } from '../api/load.ts';
import { simulateAndCheck, simulationDocument } from '../api/simulate.ts';
import { describeJson, fieldName, parseJson, valueAt } from '../base/json-document.ts';
import { err, ok, type Result } from '../base/result.ts';
import { findEdit } from '../certify/chain.ts';
import type { ExternalFunctions } from '../exec/functions.ts';
import type { Program } from '../ir/program.ts';
import type { BenchDocument } from '../measure/bench-document.ts';
import type { PlanDocument } from '../plan/document.ts';
import { type FaultName, faultNames } from '../sim/faults.ts';
import { EXPLORER_SCHEMA, type ExplorerDocument, type TitledRun } from './document.ts';

export function explorerDocument(
  plan: PlanDocument | null,
  parts: Partial<Pick<ExplorerDocument, 'egraph' | 'runs' | 'bench'>>,
): ExplorerDocument {
  const edit = plan === null ? null : findEdit(plan);
  return { schema: EXPLORER_SCHEMA, plan, edit, egraph: null, runs: [], bench: null, ...parts };
}

/** Simulates a few commands in the plan, with and without faults, and in the original. */
export async function sampleRuns(
  { document, program, original }: LoadedPlan,
  functions: ExternalFunctions,
): Promise<readonly TitledRun[]> {
  const isChanged = document.trace.length > 0;
  return [
    ...(await sampleRun('The plan, without faults', program, functions)),
    ...(await sampleRun('The plan, with faults', program, functions, faultNames)),
    ...(isChanged ? await sampleRun('The original, without faults', original, functions) : []),
  ];
}

/** Returns no run if an external function is missing. */
export async function sampleRun(
  title: string,
  program: Program,
  functions: ExternalFunctions,
  faults: readonly FaultName[] = [],
): Promise<readonly TitledRun[]> {
  if (missingFunctions(program, functions) !== null) return [];
  const result = await simulateAndCheck(program, {
    commands: faults.length === 0 ? 2 : 20,
    faults,
    functions,
    clients: 2,
    records: true,
    limitTicks: 10_000,
    limits: { ticksMax: 20_000, drainUsMax: 20_000 },
  });
  return [{ title, document: simulationDocument(result, faults) }];
}

const texts = z.array(z.string());

const run = z.looseObject({
  nodes: texts,
  omitted: z.int(),
  initial: z.record(z.string(), texts).nullable(),
  steps: z.array(z.looseObject({ kind: z.string(), node: z.string(), name: z.string() })),
});

const benchSide = z.looseObject({
  predicted: z.looseObject({ roles: z.record(z.string(), z.number()) }),
  measured: z.looseObject({ nodes: z.array(z.unknown()), rounds: z.array(z.unknown()) }),
});

/** The outline of each document. The page reports deeper damage when it meets it. */
const outlines: ReadonlyMap<unknown, z.ZodType> = new Map(
  Object.entries({
    'compart/simulation@1': z.looseObject({ verdict: z.string(), run }),
    'compart/verdict@1': z.looseObject({ counterexample: z.looseObject({ run }).nullable() }),
    'compart/bench@1': z.looseObject({ original: benchSide, optimized: benchSide }),
  }),
);

/** Parses the JSON output of `sim`, `verify` or `bench`. An error is a phrase for the user. */
export function readAttachment(
  text: string,
): Result<TitledRun['document'] | BenchDocument, string> {
  const data = parseJson(text);
  if (data.kind === 'err') return err(`it is not JSON (${data.error})`);
  const schema = valueAt(data.value, ['schema']);
  const checked = outlines.get(schema)?.safeParse(data.value);
  if (checked === undefined) return err(`its schema is ${describeJson(schema)}`);
  const [issue] = checked.error?.issues ?? [];
  if (issue !== undefined) return err(`\`${fieldName(issue.path)}\` is missing or invalid`);
  return ok(data.value as TitledRun['document'] | BenchDocument);
}
