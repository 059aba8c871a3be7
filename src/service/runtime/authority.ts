/**
 * The certificate authority of one deployment. It issues a certificate for each node and
 * each group of clients. All keys are ECDSA P-256.
 */

import { createPrivateKey, KeyObject, webcrypto } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as x509 from '@peculiar/x509';
import { memberCount, type Topology } from '../../engine/exec/topology.ts';
import { OPERATOR } from '../../language/ir/buckets.ts';
import { clientRoles } from '../../language/ir/schema.ts';
import {
  type ClientRange,
  type Credentials,
  clientIdentity,
  credentialFiles,
  fileNameOf,
  nodeIdentity,
} from '../wire/identity.ts';
import type { NamedHost } from '../wire/named-hosts.ts';
import { makeFolder } from './make-folder.ts';
import { replaceFile } from './replace-file.ts';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const AUTHORITY_KEY = 'ca.key';
const dayMs = 86_400_000;
const authorityDays = 3650;

export interface AuthorityOptions {
  /** The folder of `ca.crt` and `ca.key`. Issued credentials go to `nodes/` and `clients/` in it. */
  readonly folder: string;
  /** The current time in milliseconds since 1970, and the days for which a certificate is valid. */
  readonly nowMs: number;
  readonly days: number;
}

export class Authority {
  readonly #options: AuthorityOptions;
  readonly #certificate: x509.X509Certificate;
  readonly #trusted: string;
  readonly #key: webcrypto.CryptoKey;

  private constructor(options: AuthorityOptions, trusted: string, key: webcrypto.CryptoKey) {
    this.#options = options;
    this.#certificate = new x509.X509Certificate(trusted);
    this.#trusted = trusted;
    this.#key = key;
  }

  /** Reads the authority of a folder, or creates one. Throws if its files are unusable. */
  static async open(options: AuthorityOptions): Promise<Authority> {
    const { folder } = options;
    const certificateFile = join(folder, credentialFiles.ca);
    const keyFile = join(folder, AUTHORITY_KEY);
    if (!existsSync(certificateFile)) {
      const keys = await newKeys();
      const certificate = await x509.X509CertificateGenerator.createSelfSigned({
        // Certificates name their issuer, so two authorities should not have the same name.
        name: `CN=compart authority ${webcrypto.randomUUID()}`,
        ...validity(options.nowMs, authorityDays),
        keys,
        signingAlgorithm: algorithm,
        extensions: [
          new x509.BasicConstraintsExtension(true, 0, true),
          new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
          await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
        ],
      });
      makeFolder(folder, 0o700);
      replaceFile(keyFile, pemOf(keys.privateKey));
      replaceFile(certificateFile, `${certificate.toString('pem')}\n`);
    }
    const der = createPrivateKey(readFileSync(keyFile)).export({ type: 'pkcs8', format: 'der' });
    const key = await webcrypto.subtle.importKey('pkcs8', der, algorithm, false, ['sign']);
    return new Authority(options, readFileSync(certificateFile, 'utf8'), key);
  }

  /** Issues the credentials of a node, and writes them to `nodes/` if `isSaved`. */
  issueNode(name: string, isSaved = true): Promise<Credentials> {
    return this.issueHost({ name, nodes: [name] }, isSaved);
  }

  /** Like `issueNode`, with one certificate for all nodes of a host. */
  async issueHost({ name, nodes }: NamedHost, isSaved = true): Promise<Credentials> {
    const usages = [x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth];
    const credentials = await this.#issue('node', nodes.map(nodeIdentity), usages);
    return isSaved ? this.#write(join('nodes', fileNameOf(name)), credentials) : credentials;
  }

  /** Issues credentials for these client ids, and writes them to `clients/` unless `name` is null. */
  async issueClient(name: string | null, ranges: readonly ClientRange[]): Promise<Credentials> {
    const usages = [x509.ExtendedKeyUsage.clientAuth];
    const credentials = await this.#issue('client', ranges.map(clientIdentity), usages);
    return name === null ? credentials : this.#write(join('clients', name), credentials);
  }

  async #issue(
    kind: string,
    identities: readonly string[],
    usages: string[],
  ): Promise<Credentials> {
    const keys = await newKeys();
    const certificate = await x509.X509CertificateGenerator.create({
      subject: `CN=compart ${kind}`,
      issuer: this.#certificate.subjectName,
      ...validity(this.#options.nowMs, this.#options.days),
      publicKey: keys.publicKey,
      signingKey: this.#key,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension(usages),
        new x509.SubjectAlternativeNameExtension(
          identities.map((value) => ({ type: 'url' as const, value })),
        ),
        await x509.AuthorityKeyIdentifierExtension.create(this.#certificate.publicKey),
      ],
    });
    const cert = `${certificate.toString('pem')}\n`;
    return { ca: this.#trusted, cert, key: pemOf(keys.privateKey) };
  }

  #write(path: string, credentials: Credentials): Credentials {
    const folder = join(this.#options.folder, path);
    makeFolder(folder, 0o700);
    for (const part of ['ca', 'key', 'cert'] as const) {
      replaceFile(join(folder, credentialFiles[part]), credentials[part]);
    }
    return credentials;
  }
}

/** The ids of an administrator. Each connection draws one of them. */
export const operatorIds: ClientRange = { role: OPERATOR, first: 0, count: 2 ** 30 };

/** The fraction of each external role's ids that each default identity gets. */
const defaultShares = [
  { name: 'client', from: 0, to: 1 / 2 },
  { name: 'gateway-0', from: 1 / 2, to: 3 / 4 },
  { name: 'gateway-1', from: 3 / 4, to: 1 },
];

/**
 * Divides the client ids among an application and two gateways. `clients` is the size of an external
 * role that declares none. An identity is left out if a role has too few members to go round.
 */
export function defaultClients(
  { program }: Pick<Topology, 'program'>,
  clients: number,
): ReadonlyMap<string, readonly ClientRange[]> {
  const roles = clientRoles(program);
  const identities = new Map<string, readonly ClientRange[]>();
  for (const { name, from, to } of defaultShares) {
    const ranges = roles.map(({ name: role }) => {
      const total = memberCount(program, role, clients);
      const first = Math.floor(from * total);
      return { role, first, count: Math.floor(to * total) - first };
    });
    const nonEmpty = ranges.filter(({ count }) => count > 0);
    if (nonEmpty.length > 0) identities.set(name, nonEmpty);
  }
  return identities;
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
}

function pemOf(key: webcrypto.CryptoKey): string {
  return KeyObject.from(key).export({ type: 'pkcs8', format: 'pem' }).toString();
}

/** A certificate is valid from the day before, in case another machine's clock is behind. */
function validity(nowMs: number, days: number): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(nowMs - dayMs), notAfter: new Date(nowMs + days * dayMs) };
}
