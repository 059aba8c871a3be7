/** Collects and checks the documents that the explorer shows. */

import { z } from 'zod';
import { stronglyConnected } from '../../base/graph.ts';
import { describeJson, fieldName, parseJson, valueAt } from '../../base/json-document.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { Explanation } from '../../engine/provenance/explanation.ts';
import { printRow, type Row } from '../../engine/provenance/pattern.ts';
import { type FaultName, faultNames } from '../../engine/sim/faults.ts';
import type { LoggedMessage } from '../../engine/sim/input-log.ts';
import { printExpression } from '../../language/ir/print/expression.ts';
import type { Program } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { findEdit } from '../../proof/certify/chain.ts';
import type { BenchDocument } from '../../service/measure/bench-document.ts';
import { createExplainer, type Explainer } from '../api/explain.ts';
import { missingFunctions } from '../api/external-functions.ts';
import type { LoadedPlan } from '../api/load.ts';
import { type Simulation, simulateAndCheck, simulationDocument } from '../api/simulate.ts';
import { EXPLORER_SCHEMA, type ExplorerDocument, type TitledRun } from './document.ts';

export function explorerDocument(
  plan: PlanDocument | null,
  parts: Partial<Pick<ExplorerDocument, 'egraph' | 'runs' | 'bench'>>,
): ExplorerDocument {
  const edit = plan === null ? null : findEdit(plan);
  return { schema: EXPLORER_SCHEMA, plan, edit, egraph: null, runs: [], bench: null, ...parts };
}

const clients = 2;
const commands = { none: 2, all: 20 } as const;

/** Bounds on the explanations that a page carries: their number per kind, and their steps. */
const questionsMax = 2;
const stepsMax = 250;

/** Simulates a few commands in the plan, with and without faults, and in the original. */
export async function sampleRuns(
  { document, texts }: LoadedPlan,
  functions: ExternalFunctions,
): Promise<readonly TitledRun[]> {
  const { name, text, parameters } = document.program;
  const explained = async (
    title: string,
    running: Checked,
    faults: 'none' | 'all',
  ): Promise<readonly TitledRun[]> => {
    const explainer = createExplainer({ ...texts, running }, { clients, functions });
    const injected = faults === 'all' ? faultNames : [];
    const runs = await sampleRun(title, running.program, functions, injected, explainer);
    const isPlan = running === texts.running;
    const set = isPlan ? [] : Object.entries(parameters).map((each) => each.join('='));
    const flags = { clients, commands: commands[faults], faults, set };
    return runs.map((each) => ({
      ...each,
      job: { command: 'sim', name, flags, ...(!isPlan && { input: text }) },
    }));
  };
  const isChanged = document.trace.length > 0;
  return [
    ...(await explained('The plan, without faults', texts.running, 'none')),
    ...(await explained('The plan, with faults', texts.running, 'all')),
    ...(isChanged ? await explained('The original, without faults', texts.original, 'none') : []),
  ];
}

/** Returns no run if an external function is missing. */
export async function sampleRun(
  title: string,
  program: Program,
  functions: ExternalFunctions,
  faults: readonly FaultName[] = [],
  explainer?: Explainer,
): Promise<readonly TitledRun[]> {
  if (missingFunctions(program, functions) !== null) return [];
  const result = await simulateAndCheck(program, {
    checksEvaluator: false,
    commands: faults.length === 0 ? commands.none : commands.all,
    faults,
    functions,
    clients,
    log: explainer?.log ?? null,
    records: true,
    limitTicks: 10_000,
    limits: { ticksMax: 20_000, drainUsMax: 20_000 },
  });
  const asked = explainer && { provenance: sampleExplanations(program, result, explainer) };
  return [{ title, document: { ...simulationDocument(result, faults), ...asked } }];
}

/** Explains the first replies that are missing, that arrived, and the first lost messages. */
function sampleExplanations(
  program: Program,
  { history, unanswered }: Simulation,
  { log, parse, explain }: Explainer,
): readonly Explanation[] {
  const print = (channel: string, node: string | number, row: Row): string =>
    printRow(`${channel}@${node}`, row, channelNamed(program, channel)?.columns ?? []);
  const awaited: string[] = [];
  for (const { kind, channel, client, command } of history) {
    if (kind !== 'send' || !unanswered.includes(command ?? -1)) continue;
    const reply = program.workload?.commands.find(({ send }) => send.relation === channel)?.until;
    if (!reply) continue;
    // Only the command's id is known. The other columns are wildcards.
    const row = reply.args.map((arg) => (printExpression(arg) === 'id' ? command : null));
    awaited.push(print(reply.relation, client, row));
  }
  const messages = (test: (message: LoggedMessage) => boolean): readonly string[] =>
    log.messages.filter(test).map(({ channel, to, fact }) => print(channel, to, fact));
  const arrived = new Set(messages(({ reads }) => reads.length > 0));
  const ask = (
    question: Explanation['question'],
    facts: readonly string[],
  ): readonly Explanation[] =>
    [...new Set(facts)]
      .slice(0, questionsMax)
      .map(parse)
      .flatMap((query) => (query.kind === 'ok' ? explain(question, query.value, stepsMax) : []));
  const replies = messages(({ to, reads }) => reads.length > 0 && !log.processes.has(to));
  const lost = messages(({ loss }) => loss !== null).filter((each) => !arrived.has(each));
  return [...ask('why-not', awaited), ...ask('why', replies), ...ask('why-not', lost)];
}

const texts = z.array(z.string());

const run = z.looseObject({
  nodes: texts,
  omitted: z.int(),
  initial: z.record(z.string(), texts).nullable(),
  steps: z.array(z.looseObject({ kind: z.string(), node: z.string(), name: z.string() })),
});

/** A cycle of premises would keep the page busy forever. */
function isAcyclic(steps: readonly { readonly premises: readonly number[] }[]): boolean {
  const components = stronglyConnected([...steps.keys()], (at) => steps[at]?.premises ?? []);
  return components.every(({ cyclic }) => !cyclic);
}

const explanation = z.looseObject({
  steps: z.array(z.looseObject({ premises: z.array(z.int()) })).refine(isAcyclic),
});

const benchSide = z.looseObject({
  predicted: z.looseObject({ roles: z.record(z.string(), z.number()) }),
  measured: z.looseObject({ nodes: z.array(z.unknown()), rounds: z.array(z.unknown()) }),
});

/** The outline of each document. The page reports deeper damage when it meets it. */
const outlines: ReadonlyMap<unknown, z.ZodType> = new Map(
  Object.entries({
    'compart/simulation@1': z
      .looseObject({
        verdict: z.string(),
        run: run.optional(),
        provenance: z.array(explanation).optional(),
      })
      .refine((each) => each.run ?? each.provenance, { path: ['run'] }),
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
