/**
 * What the steps of a plan start from: its logs and the templates. No step proves anything about them.
 * The proof of a log takes minutes, so it is recorded (docs/guides/write-a-log.md#5-prove-it).
 */

import { defined } from '../../base/assert.ts';
import { canonicalJson, sha256 } from '../../base/digest.ts';
import { sortedBy } from '../../base/order.ts';
import { parameterValues } from '../../language/ir/constant.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import { isReplicated } from '../../language/ir/schema.ts';
import type { LogStatus } from '../../language/plan/document.ts';
import type { Log } from '../../language/replication/ports.ts';
import type { Checked } from '../../language/syntax/load.ts';

/** States that Z3 has proved agreement and validity of a log. */
export interface ProofRecord {
  /** The SHA-256 hash of the log's canonical text and its ports, without the parameters. */
  readonly text: string;
  readonly parameters: Readonly<Record<string, number>>;
}

const paxosText = '61f5683bc3137ddf30fd9c2d57bcbacb74c0a01037e81864b1f9f6dce61a3b52';

/** `test/proof/prove/records.test.ts` redoes each of these proofs. */
export const shippedRecords: readonly ProofRecord[] = [
  { f: 1, acceptors: 3, phase2: 2, phase1: 2 },
  { f: 0, acceptors: 1, phase2: 1, phase1: 1 },
  { f: 2, acceptors: 5, phase2: 3, phase1: 3 },
  { f: 1, acceptors: 5, phase2: 2, phase1: 4 },
].map((parameters) => ({ text: paxosText, parameters }));

/** Returns the record that a proof of this log has. A proof holds for any periods of the timers. */
export function recordOf({ program, entry, host, ports }: Log): ProofRecord {
  const text = printProgram({ ...program, parameters: [] });
  const roles = program.roles.map((role) => ({ ...role, timers: [] }));
  const words = wordsOf(text);
  const untimed = wordsOf(printProgram({ ...program, parameters: [], roles }));
  const isOnlyPeriod = (name: string): boolean => words.has(name) && !untimed.has(name);
  const values = [...parameterValues(program)].filter(([name]) => !isOnlyPeriod(name));
  return {
    text: sha256(canonicalJson([text, entry, host, [...ports]])),
    parameters: Object.fromEntries(values),
  };
}

function wordsOf(text: string): ReadonlySet<string> {
  return new Set(text.split(/\W+/));
}

/** Names a record by the hash of its text and parameters. */
export function recordId(record: ProofRecord): string {
  return sha256(canonicalJson(record));
}

/**
 * Looks up the logs that replicate a role, or else those that the program declares. `localRecords` has
 * the ids of the proofs that the user has run.
 */
export function logStatuses(
  { written, library, declaredLogs }: Checked,
  localRecords: readonly string[] = [],
): readonly LogStatus[] {
  const used = written.roles.flatMap(({ log }) => log ?? []);
  return [...new Set(used.length > 0 ? used : declaredLogs)].map((name) => {
    const record = recordOf(defined(library.logs.get(name), 'the log is linked'));
    const differences = shippedRecords
      .filter(({ text }) => text === record.text)
      .map(({ parameters }) =>
        Object.entries(record.parameters).filter(([key, value]) => parameters[key] !== value),
      );
    const [fewest] = sortedBy(differences, ({ length }) => length);
    if (fewest?.length === 0) return { name, proof: 'shipped' };
    if (localRecords.includes(recordId(record))) return { name, proof: 'local' };
    return { name, proof: 'none', ...(fewest && { uncovered: Object.fromEntries(fewest) }) };
  });
}

/** Lists what every plan of the program assumes of its templates and logs. */
export function trustedParts(
  { written, library }: Checked,
  logs: readonly LogStatus[],
): readonly string[] {
  const templates = [
    ...(isReplicated(written) ? ['the replica'] : []),
    ...(written.channels.some(({ flags }) => flags.once) ? ['the sessions'] : []),
    ...(library.templates.has('handover') ? ['the moves of keys'] : []),
  ];
  const listed = new Intl.ListFormat('en-GB').format(templates);
  return [
    ...(listed === '' ? [] : [`${listed} are correct (trusted, not proved)`]),
    ...logs.map(({ name, proof }) =>
      proof === 'none'
        ? `the log ${name} keeps its contract (not proved)`
        : `the log ${name} keeps the laws of retention and liveness, and never overflows`,
    ),
  ];
}
