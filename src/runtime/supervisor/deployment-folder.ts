/**
 * The folder of one deployment. `deployment.json` lists the nodes and their addresses, `logs/`
 * holds the output of each process, and `data/` holds the durable state of each member.
 */
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Topology, TopologyNode } from '../../exec/topology.ts';
import type { Address } from '../../wire/stream.ts';
import { makeFolder } from '../make-folder.ts';
import { dataFolderOf } from '../volume.ts';

/** The lock file, which holds the pid of the supervisor that uses the folder. */
const LOCK = 'lock';
const DOCUMENT = 'deployment.json';

const DEPLOYMENT_SCHEMA = 'compart/deployment@1';

interface NodeEntry {
  readonly identity: TopologyNode;
  readonly address: Address | null;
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
  #socketFolder: string | null = null;
  /** Names of the nodes that wrote durable state in an earlier run of the same plan. */
  readonly kept: ReadonlySet<string>;

  /** Creates and locks the folder. Throws if it is not writable or is in use. */
  constructor(folder: string, topology: Topology, plan: string) {
    this.#folder = folder;
    this.#topology = topology;
    this.#plan = plan;
    makeFolder(join(folder, 'logs'));
    makeFolder(join(folder, 'data'));
    this.#lock();
    this.kept = readNodesWithData(join(folder, DOCUMENT), plan);
  }

  logFile({ name }: TopologyNode): string {
    return join(this.#folder, 'logs', `${fileNameOf(name)}.log`);
  }

  /** Returns the node's data folder, which lies inside the folder of its member. */
  dataFolder(node: TopologyNode): string {
    return join(this.#folder, dataFolderOf(this.#topology, node));
  }

  /**
   * Prevents two deployments from writing to the same logs. Takes over the lock of a dead process.
   */
  #lock(): void {
    const file = join(this.#folder, LOCK);
    try {
      writeFileSync(file, `${process.pid}`, { flag: 'wx' });
    } catch (thrown) {
      if (!(thrown instanceof Error && 'code' in thrown && thrown.code === 'EEXIST')) throw thrown;
      const holder = Number(readFileSync(file, 'utf8'));
      if (isRunning(holder)) throw new Error(`it is in use by process ${holder}`);
      writeFileSync(file, `${process.pid}`);
    }
  }

  /** Returns a socket path in a temporary folder, because Unix socket paths must be short. */
  socketFile({ index }: TopologyNode): string {
    this.#socketFolder ??= mkdtempSync(join(tmpdir(), 'compart-'));
    return join(this.#socketFolder, `${index}`);
  }

  /** Replaces `deployment.json` atomically. Returns an error message, or null on success. */
  write(nodes: readonly NodeEntry[]): string | null {
    const document = {
      schema: DEPLOYMENT_SCHEMA,
      program: this.#topology.program.name,
      plan: this.#plan,
      clients: this.#topology.clients,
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
    const file = join(this.#folder, DOCUMENT);
    try {
      writeFileSync(`${file}.tmp`, `${JSON.stringify(document, null, 2)}\n`);
      renameSync(`${file}.tmp`, file);
      return null;
    } catch (thrown) {
      return `cannot write ${file}: ${thrown instanceof Error ? thrown.message : String(thrown)}`;
    }
  }

  close(): void {
    rmSync(join(this.#folder, LOCK), { force: true });
    if (this.#socketFolder !== null) rmSync(this.#socketFolder, { recursive: true, force: true });
  }
}

interface JsonObject {
  readonly plan?: unknown;
  readonly nodes?: unknown;
  readonly name?: unknown;
  readonly kept?: unknown;
}

/** Returns the empty set if the file is missing, is malformed, or belongs to another plan. */
function readNodesWithData(file: string, plan: string): ReadonlySet<string> {
  let document: unknown;
  try {
    document = JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return new Set();
  }
  if (!isRecord(document) || document.plan !== plan || !Array.isArray(document.nodes)) {
    return new Set();
  }
  const nodes = document.nodes.filter(isRecord).filter(({ kept }) => kept === true);
  return new Set(nodes.map(({ name }) => String(name)));
}

function isRecord(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null;
}

function fileNameOf(node: string): string {
  return node.replaceAll(/[:/]/g, '-');
}

function isRunning(pid: number): boolean {
  try {
    return Number.isSafeInteger(pid) && pid > 0 && process.kill(pid, 0);
  } catch (thrown) {
    // EPERM means that the process exists but belongs to another user.
    return thrown instanceof Error && 'code' in thrown && thrown.code === 'EPERM';
  }
}
