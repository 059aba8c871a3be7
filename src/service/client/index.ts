/**
 * `compart/client`: calls a deployed program from an application (docs/reference/clients.md).
 *
 * ```ts
 * import { connect } from 'compart/client';
 * import { service } from './paxos.client.ts'; // optimize emit PLAN --format client
 *
 * const client = await connect(service, { peers: 'peers.json', credentials: 'clients/client' });
 * await client.call('put', { k: 1, v: 'one' });
 * const { v } = await client.call('get', { k: 1 });
 * ```
 */
export type { Credentials } from '../wire/identity.ts';
export type { PeerEntry, Peers } from '../wire/peers.ts';
export type { CallOptions, Client, ClientSettings, ClientStatistics } from './client.ts';
export { type ConnectOptions, connect, createClient } from './connect.ts';
export { ClientError, type ClientErrorCode } from './errors.ts';
export type { Operations, Service } from './service.ts';
export type { Opaque } from './shape.ts';
