/** `optimize revoke`: adds a certificate or a caller to the directory's list of revocations. */

import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withRevoked } from '../../../../service/client/catalog.ts';
import { Refusal } from '../../../../service/manage/release.ts';
import { type Credentials, credentialFiles } from '../../../../service/wire/identity.ts';
import { attempt } from '../../../api/import-files.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { isDirectory } from '../../input/files.ts';
import { type AccessFlags, printVerdict, withAdmin } from './access.ts';

export function revokeCommand(
  { terminal }: Context,
  path: string | undefined,
  flags: AccessFlags & { readonly caller?: string },
): Promise<ExitStatus> {
  const { caller } = flags;
  return withAdmin(terminal, flags, async (admin, own) => {
    if ((path === undefined) === (caller === undefined))
      throw new Refusal('name either a certificate or a --caller');
    const kind = caller === undefined ? 'certificates' : 'callers';
    const name = caller ?? serialOf(path ?? '', own);
    await admin.edit(({ catalog }) => withRevoked(catalog, { [kind]: [name] }));
    const what = caller === undefined ? 'certificate' : 'token of';
    printVerdict(terminal.out, ['ok', 'good', `The ${what} ${name} is revoked.`]);
    return EXIT.yes;
  });
}

function serialOf(path: string, own: Credentials | null): string {
  if (own === null) throw new Refusal('the deployment is insecure, and checks no certificates');
  const file = isDirectory(path) ? join(path, credentialFiles.cert) : path;
  const certificate = attempt(() => new X509Certificate(readFileSync(path === '-' ? 0 : file)));
  if (
    certificate === undefined ||
    certificate.ca ||
    !certificate.checkIssued(new X509Certificate(own.ca))
  ) {
    throw new Refusal(`${file} is no certificate of a client or node of this deployment`);
  }
  if (certificate.serialNumber !== new X509Certificate(own.cert).serialNumber)
    return certificate.serialNumber;
  throw new Refusal(
    `${file} is the certificate of this command. Keep a copy, issue new ones with \`optimize credentials\`, and then revoke the copy`,
  );
}
