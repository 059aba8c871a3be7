/** `optimize backup` and `optimize restore`. */

import { X509Certificate } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream/promises';
import { counted } from '../../../../base/counted.ts';
import { activeGroups } from '../../../../service/manage/admin.ts';
import {
  type Backup,
  backupLines,
  factsIn,
  parseBackup,
  planRestoration,
  restore,
  takeBackup,
} from '../../../../service/manage/backup.ts';
import { Refusal } from '../../../../service/manage/release.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { reportFailure } from '../../failure.ts';
import { checkWritable, exists, writeFailure } from '../../input/files.ts';
import { describeSystemError } from '../../system-error.ts';
import { type AccessFlags, printVerdict, readMapping, withAdmin } from './access.ts';

export function backupCommand(
  { terminal }: Context,
  flags: AccessFlags & { readonly out: string },
): Promise<ExitStatus> {
  const { out } = flags;
  return withAdmin(terminal, flags, async (admin) => {
    const writable = out === '-' ? null : checkWritable(out);
    if (writable?.kind === 'err') return reportFailure(terminal, writable.error, false);
    const backup = await takeBackup(admin);
    try {
      await writeLines(out, backupLines(backup));
    } catch (thrown) {
      return reportFailure(terminal, writeFailure(out, thrown), false);
    }
    const sentence = `Saved ${counted(factsIn(backup), 'fact')} of ${backup.release.source.name}, with the sessions.`;
    const moment =
      backup.snapshots === 1
        ? 'one point in time'
        : `${backup.snapshots} points in time, one for each range of buckets`;
    printVerdict(out === '-' ? terminal.err : terminal.out, ['ok', 'good', sentence], {
      State: [`${moment}, during this command`],
      Warning:
        backup.release.roles.length > 1
          ? [
              'the roles were read one after the other, so their states fit together only if the service was idle',
            ]
          : [],
    });
    return EXIT.yes;
  });
}

/** An earlier file of this name stays until the new one is on disk. */
async function writeLines(file: string, lines: Iterable<string>): Promise<void> {
  if (file === '-') return pipeline(lines, process.stdout, { end: false });
  const partial = `${file}.${process.pid}.partial`;
  try {
    await pipeline(lines, createWriteStream(partial, { mode: 0o600, flush: true }));
    await rename(partial, file);
  } finally {
    await rm(partial, { force: true });
  }
}

function revocationFields({ revoked }: Backup): Record<string, readonly string[]> {
  if (revoked === undefined) {
    const advice = 'If it is from another deployment, repeat each `optimize revoke` here';
    return { Warning: [`this backup has an older format, without revocations. ${advice}`] };
  }
  const callers = counted(revoked.callers.length, 'caller');
  const certificates = counted(revoked.certificates.length, 'certificate');
  return {
    Revoked: [`${callers} and ${certificates} of the backup, and all that are revoked here`],
  };
}

interface RestoreFlags extends AccessFlags {
  readonly dryRun?: boolean;
  readonly mapping?: string;
}

export function restoreCommand(
  { terminal }: Context,
  file: string,
  flags: RestoreFlags,
): Promise<ExitStatus> {
  return withAdmin(terminal, flags, async (admin, own) => {
    if (file !== '-' && !exists(file))
      throw new Refusal(`there is no file ${file}. \`optimize backup\` writes one`);
    const input = file === '-' ? process.stdin : createReadStream(file);
    const backup = await parseBackup(createInterface({ input }), file).catch((thrown) => {
      throw thrown instanceof Refusal
        ? thrown
        : new Refusal(`${file} cannot be read: ${describeSystemError(thrown)}`);
    });
    const { revoked } = backup;
    if (
      own !== null &&
      revoked?.certificates.includes(new X509Certificate(own.cert).serialNumber)
    ) {
      throw new Refusal(
        `${file} revokes the certificate of this command. Issue new ones with \`optimize credentials\``,
      );
    }
    const mapping = readMapping(flags.mapping, await admin.activeRelease(await admin.read()));
    const restoration = await planRestoration(admin, backup, mapping);
    const facts = counted(factsIn(restoration), 'fact');
    const groups = counted(activeGroups(restoration.before.catalog).length, 'new group');
    const sentence = `The backup is intact. Its ${facts} will replace all present data, in ${groups}.`;
    printVerdict(terminal.out, ['plan', 'undecided', sentence], {
      State: restoration.notes,
      ...revocationFields(backup),
    });
    if (flags.dryRun) return EXIT.yes;
    await restore(admin, restoration);
    printVerdict(terminal.out, ['ok', 'good', `Restored ${facts}.`]);
    return EXIT.yes;
  });
}
