/** `optimize migrate --from DIR --to DIR PLAN`: carries durable state to another plan. */

import { missingFunctions } from '../../api/external-functions.ts';
import { loadBounded } from '../../api/load.ts';
import { sum } from '../../base/collections.ts';
import { counted, grouped } from '../../base/counted.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { findEdit } from '../../certify/chain.ts';
import { defaultExecLimits } from '../../exec/node-code.ts';
import { type Migration, migrate } from '../../migrate/migrate.ts';
import type { Refusal } from '../../migrate/source.ts';
import type { Holder } from '../../migrate/state.ts';
import type { Lineage } from '../../runtime/volume.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { errorDocument, type Failure, inputError, loadFailure, reportFailure } from '../failure.ts';
import { noteShipped } from '../input/files.ts';
import { rejectPlanFlags } from '../input/obtain-plan.ts';
import { readPlanOrProgram } from '../input/read-plan.ts';
import { readFunctionsFlag, readInteger, readSettings } from '../options/values.ts';
import { field, nameList, reportStream, textOf, verdictLines } from '../report/common.ts';
import { describeSystemError } from '../system-error.ts';
import { table } from '../terminal/layout.ts';
import type { Stream, Terminal } from '../terminal/terminal.ts';

export interface MigrateFlags {
  readonly from: string;
  readonly to: string;
  readonly clients: string;
  readonly set: readonly string[];
  readonly functions?: string;
  readonly json: boolean;
}

const MIGRATION_SCHEMA = 'compart/migration@1';

export async function migrateCommand(
  { terminal }: Context,
  file: string,
  flags: MigrateFlags,
): Promise<ExitStatus> {
  const { from, to, json } = flags;
  const fail = (failure: Failure): ExitStatus => reportFailure(terminal, failure, json);
  const refused = ({ kind, message }: Refusal): ExitStatus => {
    terminal.err.write(`error: ${message}\n`);
    if (json) terminal.out.write(errorDocument([], message));
    return EXIT[kind];
  };
  const clients = readInteger('--clients', flags.clients, 1, 10_000_000);
  if (clients.kind === 'err') return fail(inputError(...clients.error));
  const functions = await readFunctionsFlag(flags.functions);
  if (functions.kind === 'err') return fail(inputError(...functions.error));
  const read = await readTarget(terminal, file, flags);
  if (read.kind === 'err') return fail(read.error);
  const { edit, ...target } = read.value;
  if (edit !== null) {
    return refused({
      kind: 'input',
      message: `${file} was edited: ${edit}; optimize the program again`,
    });
  }
  const missing = missingFunctions(target.program, functions.value);
  if (missing !== null) return fail(inputError(missing));
  const options = { clients: clients.value, functions: functions.value, limits: defaultExecLimits };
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
  terminal.out.write(
    json
      ? `${JSON.stringify(document, null, 2)}\n`
      : report(result.value, file, flags, terminal.out),
  );
  return EXIT.yes;
}

/** Reads a plan or an original. `edit` says why the witnesses of a plan cannot be relied on. */
async function readTarget(
  terminal: Terminal,
  file: string,
  flags: MigrateFlags,
): Promise<Result<Lineage & { readonly edit: string | null }, Failure>> {
  const read = await readPlanOrProgram(file);
  if (read.kind === 'err') return read;
  if (read.value.kind === 'plan') {
    const { document, original, program } = read.value.plan;
    const fixed = rejectPlanFlags(file, flags.set);
    if (fixed !== null) return err(fixed);
    return ok({ original, program, steps: document.trace, edit: findEdit(document) });
  }
  const set = readSettings(flags.set);
  if (set.kind === 'err') return err(inputError(...set.error));
  if (read.value.isShipped) noteShipped(terminal, file);
  const loaded = loadBounded(read.value.source, set.value);
  if (loaded.kind === 'err') return err(loadFailure(loaded.error));
  const { program } = loaded.value;
  return ok({ original: program, program, steps: [], edit: null });
}

function report(migration: Migration, file: string, flags: MigrateFlags, output: Stream): string {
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
  const row = (label: string, applies: boolean, text: string): readonly string[] =>
    field(label, applies ? [text] : [], stream.columns);
  const more = relations.length - rows.length;
  return textOf([
    ...verdictLines('ok', 'good', sentence, stream),
    ...(rows.length === 0 ? [] : ['', ...table([header, ...rows], ['left', 'right']), '']),
    ...row('Not shown', more > 0, `${counted(more, 'relation')}; --json lists all`),
    ...row('Completed', completed.length > 0, `the unfinished work of ${nameList(completed, 6)}`),
    ...row(
      'Not carried',
      lostMessages > 0,
      `${counted(lostMessages, 'waiting message')} without any effect, which a crash may lose too`,
    ),
    ...row('Next', true, `optimize run ${file} --folder ${flags.to}`),
  ]);
}

/** More relations would not fit on one screen. */
const rowsMax = 25;
