/**
 * How a controller tells a container's host what to run (ADR 35). It sends *units*: named folders of
 * files, which the host keeps on its volume. Each exchange is one HTTPS request with mutual TLS.
 */

import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, createServer, request, type Server } from 'node:https';
import { json, text } from 'node:stream/consumers';
import { type Credentials, identitiesOf, nodeIdentity } from './identity.ts';

/** The name in the controller's certificate. No role can have it, because of its hyphen. */
export const CONTROLLER = 'compart-controller';

/** The names of the units besides those of groups, which are `g1`, `g2` and so on. */
export const unitNames = {
  gateway: 'gateway',
  'peers.json': 'directory',
  revoked: 'revoked',
} as const;

/** Groups and gateways also have the files of their credentials, and a group has a peers file. */
export const unitFiles = { record: 'program.group', settings: 'settings.json' } as const;

/** The settings of a group's unit, as `optimize node` would take them. */
export interface GroupSettings {
  readonly name: string;
  readonly firstPort: number;
}

export interface Unit {
  /** A host that has this version needs no other. */
  readonly version: string;
  /** The contents in base64, by file name. */
  readonly files: Readonly<Record<string, string>>;
}

export interface HostOrders {
  /** The units to delete with all their data. This comes first. */
  readonly remove: readonly string[];
  readonly put: Readonly<Record<string, Unit>>;
}

export interface HostReport {
  /** The versions of the host's units, by name. */
  readonly versions: Readonly<Record<string, string>>;
  readonly residentBytes: number;
}

export interface HostContact {
  readonly host: string;
  readonly port: number;
  /** A node name that the host's certificate must have. */
  readonly identity: string;
}

const exchangeMs = 20_000;

/** Obeys only the controller. Not even an administrator may connect, whose certificate can leak. */
export function controlServer(
  credentials: Credentials,
  obey: (orders: HostOrders) => Promise<HostReport>,
): Server {
  const tls = { minVersion: 'TLSv1.3', requestCert: true, rejectUnauthorized: true } as const;
  const options = { ...credentials, ...tls, handshakeTimeout: 5000 };
  const server = createServer(options, async (incoming, response) => {
    try {
      const report = await obey((await json(incoming)) as HostOrders);
      response.end(JSON.stringify(report));
    } catch (thrown) {
      response.writeHead(500).end((thrown as Error).message);
    }
  });
  server.prependListener('secureConnection', (socket) => {
    const identities = identitiesOf(socket.getPeerCertificate().subjectaltname);
    if (!identities.includes(nodeIdentity(CONTROLLER))) socket.destroy();
  });
  // Strangers must not use up the file descriptors that the logs and the peers need.
  server.maxConnections = 256;
  return server;
}

/** Returns a function that sends orders to one host. It rejects unless they have been carried out. */
export function controlClient(
  { host, port, identity }: HostContact,
  credentials: Credentials,
): (orders: HostOrders) => Promise<HostReport> {
  const agent = new Agent({
    ...credentials,
    keepAlive: true,
    // A resumed session would skip the check of the identity.
    maxCachedSessions: 0,
    checkServerIdentity: (_, { subjectaltname }) =>
      identitiesOf(subjectaltname).includes(nodeIdentity(identity))
        ? undefined
        : new Error(`its certificate is that of ${subjectaltname}, not of ${identity}`),
  });
  return async (orders) => {
    const signal = AbortSignal.timeout(exchangeMs);
    const sent = request({ host, port, agent, method: 'POST', signal });
    // An error in the middle of the response also ends its stream.
    sent.on('error', () => undefined).end(JSON.stringify(orders));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    if (response.statusCode !== 200) throw new Error(await text(response));
    return (await json(response)) as HostReport;
  };
}
