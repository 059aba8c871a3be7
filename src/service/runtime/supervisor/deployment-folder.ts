/**
 * The folder of one deployment. `deployment.json` lists the nodes and their addresses, `logs/`
 * holds the output of each process, `data/` the folder of each node, and `credentials/` all keys.
 * `peers.json` is the peers file for clients. Everything is private to the user.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { jsonText, valueAt } from '../../../base/json-document.ts';
import type { Topology, TopologyNode } from '../../../engine/exec/topology.ts';
import { fileNameOf } from '../../wire/identity.ts';
import { printPeers } from '../../wire/peers.ts';
import type { Address } from '../../wire/stream.ts';
import { lockFolder } from '../folder-lock.ts';
import { makeFolder } from '../make-folder.ts';
import { replaceFile } from '../replace-file.ts';
import { dataFolderOf } from '../volume.ts';

const DOCUMENT = 'deployment.json';

const DEPLOYMENT_SCHEMA = 'compart/deployment@1';

interface NodeEntry {
  readonly identity: TopologyNode;
  readonly address: Address | null;
  readonly metrics: Address | null;
  readonly pid: number | null;
  /**
   * True if the node has written durable state. The name is part of the format of
   * `deployment.json`.
   */
  readonly kept: boolean;
}

export class DeploymentFolder {
  readonly #folder: string;
  readonly #topology: Topology;
  readonly #plan: string;
  readonly #unlock: () => void;
  /** Names of the nodes that wrote durable state in an earlier run of the same plan. */
  readonly kept: ReadonlySet<string>;

  /** Creates and locks the folder. Throws if it is not writable or is in use. */
  constructor(folder: string, topology: Topology, plan: string) {
    this.#folder = folder;
    this.#topology = topology;
    this.#plan = plan;
    makeFolder(join(folder, 'logs'), 0o700);
    makeFolder(join(folder, 'data'), 0o700);
    this.#unlock = lockFolder(folder);
    this.kept = readNodesWithData(join(folder, DOCUMENT), plan);
  }

  logFile({ name }: TopologyNode): string {
    return join(this.#folder, 'logs', `${fileNameOf(name)}.log`);
  }

  /** Returns the node's data folder, which lies inside the folder of its member. */
  dataFolder(node: TopologyNode): string {
    return join(this.#folder, dataFolderOf(this.#topology, node));
  }

  /** Replaces `deployment.json` and `peers.json`. Returns an error message, or null on success. */
  write(nodes: readonly NodeEntry[]): string | null {
    const document = {
      schema: DEPLOYMENT_SCHEMA,
      program: this.#topology.program.name,
      plan: this.#plan,
      nodes: nodes.map(({ identity: { name, role, member, part }, address, pid, kept }) => ({
        name,
        role,
        member,
        part,
        address,
        pid,
        kept,
      })),
    };
    const peers = nodes.flatMap(({ identity, address, metrics }) =>
      address === null ? [] : [[identity.name, { address, metrics }] as const],
    );
    return (
      this.#replace(DOCUMENT, jsonText(document)) ??
      this.#replace('peers.json', printPeers(new Map(peers)))
    );
  }

  #replace(name: string, text: string): string | null {
    const file = join(this.#folder, name);
    try {
      replaceFile(file, text);
      return null;
    } catch (thrown) {
      return `cannot write ${file}: ${thrown instanceof Error ? thrown.message : String(thrown)}`;
    }
  }

  close(): void {
    this.#unlock();
  }
}

/** Returns the empty set if the file is missing, is malformed, or belongs to another plan. */
function readNodesWithData(file: string, plan: string): ReadonlySet<string> {
  let document: unknown;
  try {
    document = JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return new Set();
  }
  const nodes = valueAt(document, ['nodes']);
  if (valueAt(document, ['plan']) !== plan || !Array.isArray(nodes)) return new Set();
  const withData = nodes.filter((node) => valueAt(node, ['kept']) === true);
  return new Set(withData.map(({ name }) => String(name)));
}
