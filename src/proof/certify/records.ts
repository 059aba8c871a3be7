/**
 * What the steps of a plan rest on: its logs and the templates. Their proofs take minutes and hold for
 * every plan, so they are recorded (docs/explanations/correctness.md#the-chain).
 */

import { defined } from '../../base/assert.ts';
import { canonicalJson, sha256 } from '../../base/digest.ts';
import { followsDefinition, isDerived, parameterValues } from '../../language/ir/constant.ts';
import { printExpression } from '../../language/ir/print/expression.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import type { LogStatus } from '../../language/plan/document.ts';
import type { Log } from '../../language/replication/ports.ts';
import type { Checked } from '../../language/syntax/load.ts';
import type { Instances, StepCertificate } from './proof.ts';

/** States that Z3 has proved a log or a template, for any values of its plain parameters. */
export interface ProofRecord {
  /** The SHA-256 hash of the text, with its lemmas. */
  readonly text: string;
  /** The derived parameters whose definitions the proof did not use, and which may have any value. */
  readonly overridden: readonly string[];
}

/** `test/proof/prove/records.test.ts` redoes each of these proofs. */
export const shippedLogRecords: Readonly<Record<string, ProofRecord>> = {
  paxos: {
    text: '9bbffd7e86d14bcc76541ed9e4e658f2f5005860965b796874162bbb8a1d4393',
    overridden: ['acceptors', 'phase2'],
  },
  raft: {
    text: '31e0b1092703f2cbd8ae65494c20bc823685144803c4e8cc28a1fb0b0587f603',
    overridden: [],
  },
};

/** Returns the record that a proof of this log has. */
export function recordOf({ program, entry, host, ports }: Log): ProofRecord {
  const derived = program.parameters.filter(isDerived);
  const definitions = derived.map(({ name, definition }) => [name, printExpression(definition)]);
  const text = printProgram({ ...program, parameters: [] });
  return {
    text: sha256(canonicalJson([text, definitions, entry, host, [...ports]])),
    overridden: derived.filter((each) => !followsDefinition(program, each)).map(({ name }) => name),
  };
}

/** Names a record by a hash. */
export function recordId(record: ProofRecord): string {
  return sha256(canonicalJson(record));
}

/** Returns the logs that replicate a role, or else those that the program declares. */
export function logsOf({ written, library, declaredLogs }: Checked): readonly Log[] {
  const used = written.roles.flatMap(({ log }) => log ?? []);
  const names = new Set(used.length > 0 ? used : declaredLogs);
  return [...names].map((name) => defined(library.logs.get(name), 'the log is linked'));
}

/** Looks up the proof of a log. `localRecords` has the ids of the proofs that the user has run. */
export function logStatus(log: Log, localRecords: readonly string[] = []): LogStatus {
  const { name, program } = log;
  const record = recordOf(log);
  const shipped = Object.values(shippedLogRecords).find(({ text }) => text === record.text);
  const uncovered = [...parameterValues(program)].filter(
    ([each]) => record.overridden.includes(each) && !shipped?.overridden.includes(each),
  );
  if (shipped !== undefined && uncovered.length === 0) return { name, proof: 'shipped' };
  if (localRecords.includes(recordId(record))) return { name, proof: 'local' };
  return { name, proof: 'none', ...(shipped && { uncovered: Object.fromEntries(uncovered) }) };
}

/** A log without lemmas is only tested. One with lemmas claims a proof, and a certificate needs that. */
export function claimsProof({ program }: Log): boolean {
  return program.lemmas.length > 0;
}

/** Returns what the plan's text consists of. A later design replaces an earlier expansion. */
export function instancesIn(steps: readonly StepCertificate[]): Instances | undefined {
  return steps.findLast(({ instances }) => instances !== undefined)?.instances;
}

/** Lists what a plan assumes of its logs, and of the layers that have no proof. */
export function trustedParts(
  logs: readonly LogStatus[],
  instances: Instances | undefined,
): readonly string[] {
  const layers = new Intl.ListFormat('en-GB').format(instances?.trusted ?? []);
  return [
    ...(layers === '' ? [] : [`the compiler's clauses for ${layers} are correct (not proved)`]),
    ...logs.map(({ name, proof }) =>
      proof === 'none'
        ? `the log ${name} keeps its contract (not proved)`
        : `the log ${name} keeps the laws of retention and liveness, and never overflows`,
    ),
  ];
}
