/**
 * The identities of nodes and clients. An identity is a URI in the subject alternative
 * names of a certificate from the deployment's own authority. Host names are not checked, so
 * credentials stay valid when a node moves.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The PEM texts with which one node or client authenticates itself and its peers. */
export interface Credentials {
  /** The certificates of the trusted authorities. */
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** The file names in a folder of credentials. They are those of a Kubernetes TLS secret. */
export const credentialFiles: Readonly<Record<keyof Credentials, string>> = {
  ca: 'ca.crt',
  cert: 'tls.crt',
  key: 'tls.key',
};

/** Returns the contents of a folder of credentials, by file name. */
export function credentialsAsFiles({ ca, cert, key }: Credentials): Record<string, string> {
  return { [credentialFiles.ca]: ca, [credentialFiles.cert]: cert, [credentialFiles.key]: key };
}

/** The members `first` to `first + count - 1` of an external role. */
export interface ClientRange {
  readonly role: string;
  readonly first: number;
  readonly count: number;
}

/** Returns the identity of the node with this name, such as `acceptorLog:2/1`. */
export function nodeIdentity(name: string): string {
  return `urn:compart:node:${name}`;
}

export function clientIdentity({ role, first, count }: ClientRange): string {
  return `urn:compart:client:${role}:${first}-${first + count - 1}`;
}

/** Returns the client ids that these identities may use. */
export function rangesOf(identities: readonly string[]): readonly ClientRange[] {
  return identities.flatMap((identity) => {
    const [, role, first, last] = /^urn:compart:client:([^:]+):(\d+)-(\d+)$/.exec(identity) ?? [];
    if (role === undefined) return [];
    return [{ role, first: Number(first), count: Number(last) - Number(first) + 1 }];
  });
}

/** Returns the identities that these credentials prove. Throws if the certificate is malformed. */
export function ownIdentities({ cert }: Credentials): readonly string[] {
  return identitiesOf(new X509Certificate(cert).subjectAltName);
}

/** Returns the client ids that these credentials may use. Throws if the certificate is malformed. */
export function clientRanges(credentials: Credentials): readonly ClientRange[] {
  return rangesOf(ownIdentities(credentials));
}

/**
 * Extracts the identities from subject alternative names as Node.js prints them. Node.js quotes a
 * name with a comma and escapes the comma, so no name can pose as two.
 */
export function identitiesOf(subjectAltName: string | undefined): readonly string[] {
  return (subjectAltName ?? '')
    .split(', ')
    .flatMap((name) => (name.startsWith('URI:') ? [name.slice('URI:'.length)] : []));
}

/**
 * Reads `ca.crt`, `tls.crt` and `tls.key` from a folder. Throws if they are unreadable, or if the
 * certificate has expired by `nowMs`, in milliseconds since 1970.
 */
export function readCredentials(folder: string, nowMs = 0): Credentials {
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  const { ca, cert, key } = credentialFiles;
  const credentials = { ca: read(ca), cert: read(cert), key: read(key) };
  const { validTo } = new X509Certificate(credentials.cert);
  if (Date.parse(validTo) >= nowMs) return credentials;
  throw new Error(
    `the certificate expired on ${validTo}; \`optimize credentials\` issues new ones`,
  );
}

/** Returns a reader of a file with one serial number per line. While that is unreadable, the last list holds. */
export function revocationReader(file: string): () => readonly string[] {
  let serials: readonly string[] = [];
  return () => {
    try {
      serials = readFileSync(file, 'utf8').split(/\s+/);
    } catch {
      // The file does not exist before the controller has first written it.
    }
    return serials;
  };
}

/** Returns a node's name in a form that is valid in paths. */
export function fileNameOf(node: string): string {
  return node.replaceAll(/[:/]/g, '-');
}
