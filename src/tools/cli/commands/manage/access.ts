/** Connects a command to a managed deployment, and turns its failures into reports. */

import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { isOperator } from '../../../../language/ir/buckets.ts';
import { contactsIn, openDirectory } from '../../../../service/client/connect.ts';
import { ClientError } from '../../../../service/client/errors.ts';
import { Admin } from '../../../../service/manage/admin.ts';
import { Refusal, type Release } from '../../../../service/manage/release.ts';
import { classOf } from '../../../../service/manage/upgrade.ts';
import {
  type Credentials,
  clientRanges,
  readCredentials,
} from '../../../../service/wire/identity.ts';
import { readText } from '../../../api/import-files.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { inputError, printError, reportFailure } from '../../failure.ts';
import { exists } from '../../input/files.ts';
import { readFunctionsFlag } from '../../options/values.ts';
import { field, reportStream, type Tone, textOf, verdictLines } from '../../report/common.ts';
import type { Stream, Terminal } from '../../terminal/terminal.ts';

export interface AccessFlags {
  readonly folder?: string;
  readonly peers?: string;
  readonly credentials?: string;
  readonly functions?: string;
  readonly json?: boolean;
}

/** `job` gets null for the credentials if the deployment is insecure. */
export async function withAdmin(
  terminal: Terminal,
  flags: AccessFlags,
  job: (admin: Admin, credentials: Credentials | null) => Promise<ExitStatus>,
): Promise<ExitStatus> {
  const json = flags.json === true;
  const functions = await readFunctionsFlag(flags.functions);
  if (functions.kind === 'err')
    return reportFailure(terminal, inputError(...functions.error), json);
  let admin: Admin | undefined;
  try {
    const peers = peersFileOf(flags);
    const credentials = credentialsOf(flags);
    admin = new Admin(
      openDirectory(() => contactsIn(peers), credentials),
      Date.now,
      functions.value,
    );
    return await job(admin, credentials);
  } catch (thrown) {
    if (!(thrown instanceof Refusal || thrown instanceof ClientError)) throw thrown;
    printError(terminal, thrown.message, json);
    return thrown instanceof Refusal ? EXIT.input : EXIT.environment;
  } finally {
    admin?.close();
  }
}

function peersFileOf({ folder, peers }: AccessFlags): string {
  if ((folder === undefined) === (peers === undefined)) {
    throw new Refusal(
      'name the deployment either with the --folder of `optimize run`, or with --peers and --credentials',
    );
  }
  const file = peers ?? join(folder ?? '', 'peers.json');
  if (contactsIn(file).length > 0) return file;
  throw new Refusal(
    exists(file)
      ? `${file} names no directory, so this deployment is fixed (docs/reference/runtime.md#managed-and-fixed-deployments)`
      : `there is no ${file}. Start the deployment with \`optimize run PLAN --folder DIR\``,
  );
}

function credentialsOf({ folder, credentials: given }: AccessFlags): Credentials | null {
  const all = given ?? (folder && join(folder, 'credentials'));
  if (all === undefined || (given === undefined && !exists(all))) return null;
  const own = exists(join(all, 'clients')) ? join(all, 'clients', 'admin') : all;
  try {
    const credentials = readCredentials(own, Date.now());
    createSecureContext(credentials);
    if (clientRanges(credentials).some(({ role }) => isOperator(role))) return credentials;
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (code !== 'ENOENT')
      throw new Refusal(`the credentials in ${own} cannot be used: ${message}`);
  }
  throw new Refusal(
    `${own} has no administrator's credentials. They are in credentials/clients/admin`,
  );
}

/** Returns the text of the module that `--mapping` names, or for a class the name itself. */
export function readMapping(name: string | undefined, release: Release): string | null {
  if (name === undefined || classOf(release) !== null) return name ?? null;
  const text = readText(name);
  if (text === undefined) throw new Refusal(`the mapping ${name} is no readable text file`);
  return text;
}

/** Prints a verdict, and labelled lines below it. */
export function printVerdict(
  stream: Stream,
  [tag, tone, sentence]: readonly [string, Tone, string],
  fields: Readonly<Record<string, readonly string[]>> = {},
  body: readonly string[] = [],
): void {
  const narrow = reportStream(stream);
  const below = Object.entries(fields).flatMap(([label, texts]) =>
    field(label, texts, narrow.columns),
  );
  const indented = body.length === 0 ? [] : ['', ...body.map((line) => `  ${line}`), ''];
  stream.write(textOf([...verdictLines(tag, tone, sentence, narrow), ...indented, ...below]));
}
