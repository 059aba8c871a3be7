/** `optimize migrate --from DIR --to DIR PLAN`: carries durable state to another plan. */

import { sum } from '../../../base/collections.ts';
import { counted, grouped } from '../../../base/counted.ts';
import { jsonText } from '../../../base/json-document.ts';
import { nameList } from '../../../base/quoted.ts';
import { findEdit } from '../../../proof/certify/chain.ts';
import { type Migration, migrate } from '../../../service/migrate/migrate.ts';
import type { Refusal } from '../../../service/migrate/source.ts';
import type { Holder } from '../../../service/migrate/state.ts';
import { defaultRuntimeLimits } from '../../../service/runtime/limits.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { type Failure, inputError, printError, reportFailure } from '../failure.ts';
import { readDeployable } from '../input/read-program.ts';
import { readFunctionsFlag, readInteger, readSettings } from '../options/values.ts';
import { field, reportStream, textOf, verdictLines } from '../report/common.ts';
import { describeSystemError } from '../system-error.ts';
import { table } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';

export interface MigrateFlags {
  readonly from: string;
  readonly to: string;
  readonly clientIds: string;
  readonly set: readonly string[];
  readonly functions?: string;
  readonly json: boolean;
}

const MIGRATION_SCHEMA = 'compart/migration@1';

export async function migrateCommand(
  context: Context,
  file: string,
  flags: MigrateFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  const { from, to, json } = flags;
  const fail = (failure: Failure): ExitStatus => reportFailure(terminal, failure, json);
  const refused = ({ kind, message }: Refusal): ExitStatus => {
    printError(terminal, message, json);
    return EXIT[kind];
  };
  const clients = readInteger('--client-ids', flags.clientIds, 1, 10_000_000);
  if (clients.kind === 'err') return fail(inputError(...clients.error));
  const functions = await readFunctionsFlag(flags.functions);
  if (functions.kind === 'err') return fail(inputError(...functions.error));
  const set = readSettings(flags.set);
  if (set.kind === 'err') return fail(inputError(...set.error));
  const read = await readDeployable(context, file, { set: set.value, functions: functions.value });
  if (read.kind === 'err') return fail(read.error);
  const target = read.value;
  // An edited witness could send facts to partitions that never get their messages.
  const edit = target.document === undefined ? null : findEdit(target.document);
  if (edit !== null) {
    return refused({
      kind: 'input',
      message: `${file} does not match its certificate: ${edit}; optimize the program again`,
    });
  }
  // A waiting message may fault. The deployment would have skipped that, too.
  const limits = defaultRuntimeLimits.exec;
  const options = { clients: clients.value, functions: functions.value, limits };
  let result: ReturnType<typeof migrate>;
  try {
    result = migrate({ ...options, from, to, target });
  } catch (thrown) {
    const { code, path = to } = thrown as NodeJS.ErrnoException;
    if (code === undefined || code.startsWith('ERR_')) throw thrown;
    const message = `${path} can't be used: ${describeSystemError(thrown)}; the source is unchanged`;
    return refused({ kind: 'environment', message });
  }
  if (result.kind === 'err') return refused(result.error);
  const document = { schema: MIGRATION_SCHEMA, from, to, ...result.value };
  terminal.out.write(json ? jsonText(document) : report(result.value, file, flags, terminal.out));
  return EXIT.yes;
}

function report(migration: Migration, input: string, flags: MigrateFlags, output: Stream): string {
  const stream = reportStream(output);
  const { relations, disks, completed, lostMessages, wasDone } = migration;
  const facts = counted(sum(relations.map((each) => each.facts)), 'fact');
  const sentence = wasDone
    ? `${flags.to} already holds the ${facts} of ${flags.from}.`
    : `Carried ${facts} from ${counted(disks.from, 'disk')} in ${flags.from} to ${counted(disks.to, 'disk')} in ${flags.to}.`;
  const places = (holders: readonly Holder[]): string =>
    holders.map(({ role, partitions: n }) => (n === 1 ? role : `${role} x ${n}`)).join(', ');
  const rows = relations
    .slice(0, rowsMax)
    .map((each) => [`  ${each.relation}`, grouped(each.facts), places(each.from), places(each.to)]);
  const header = ['  relation', 'facts', 'from', 'to'];
  const lines = [...verdictLines('ok', 'good', sentence, stream)];
  const add = (label: string, text: string) => lines.push(...field(label, [text], stream.columns));
  if (rows.length > 0) lines.push('', ...table([header, ...rows], ['left', 'right']), '');
  const more = relations.length - rows.length;
  if (more > 0) add('Not shown', `${counted(more, 'relation')}; --json lists all`);
  if (completed.length > 0) add('Completed', `the unfinished work of ${nameList(completed, 6)}`);
  if (lostMessages > 0) {
    const messages = counted(lostMessages, 'waiting message');
    add('Not carried', `${messages} without any effect, which a crash may lose too`);
  }
  add('Next', `optimize run ${input} --folder ${flags.to}`);
  return textOf(lines);
}

/** More relations would not fit on one screen. */
const rowsMax = 25;
