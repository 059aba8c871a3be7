/** The peers file, which tells nodes, clients and benchmarks where each node listens. */
import { jsonText, valueAt } from '../../base/json-document.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type Address, printAddress } from './stream.ts';

const PEERS_SCHEMA = 'compart/peers@1';

export interface PeerEntry {
  readonly address: Address;
  /** Where the node serves `/metrics`, `/healthz` and `/readyz`, or null if it does not. */
  readonly metrics: Address | null;
}

/** The entry of each node, by name. */
export type Peers = ReadonlyMap<string, PeerEntry>;

/** Parses `host:port`, `[IPv6]:port` or the absolute path of a Unix socket. Returns null if not. */
export function parseAddress(text: string): Address | null {
  if (text.startsWith('/')) return { kind: 'unix', path: text };
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:\s/]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  return host === undefined || port < 1 || port > 65_535 ? null : { kind: 'tcp', host, port };
}

/**
 * Parses a peers file, which must list at least the nodes in `names`. An error is a sentence
 * that names the faulty entry.
 */
export function parsePeers(text: string, names: readonly string[]): Result<Peers, string> {
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (thrown) {
    return err(`it is not JSON (${thrown instanceof Error ? thrown.message : thrown})`);
  }
  if (valueAt(document, ['schema']) !== PEERS_SCHEMA) {
    const example = `{"schema": "${PEERS_SCHEMA}", "nodes": {"${names[0]}": {"address": "HOST:PORT"}}}`;
    return err(`it must have the form ${example}`);
  }
  const missing = names.filter((name) => valueAt(document, ['nodes', name]) === undefined);
  if (missing.length > 0) return err(`"nodes" has no entry for ${missing.join(', ')}`);
  const peers = new Map<string, PeerEntry>();
  for (const name of new Set([...names, ...Object.keys(valueAt(document, ['nodes']) ?? {})])) {
    const metricsField = valueAt(document, ['nodes', name, 'metrics']);
    const metrics = addressIn(metricsField);
    if (metrics === null && metricsField !== undefined) {
      return err(`"metrics" of ${name} must be HOST:PORT`);
    }
    const address = addressIn(valueAt(document, ['nodes', name, 'address']));
    if (address === null) return err(`"address" of ${name} must be HOST:PORT`);
    peers.set(name, { address, metrics });
  }
  return ok(peers);
}

export function printPeers(peers: Peers): string {
  const entries = Array.from(peers, ([name, { address, metrics }]) => [
    name,
    {
      address: printAddress(address),
      ...(metrics === null ? {} : { metrics: printAddress(metrics) }),
    },
  ]);
  return jsonText({ schema: PEERS_SCHEMA, nodes: Object.fromEntries(entries) });
}

function addressIn(field: unknown): Address | null {
  return typeof field === 'string' ? parseAddress(field) : null;
}
