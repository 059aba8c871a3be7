/**
 * What a node keeps in its folder besides its log. `node.json` has the numbers that must
 * rise from one start to the next, and the volumes of its peers. `program.json` tells `migrate`
 * what the log means. `marks.ts` has one more file.
 */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { at } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Topology, TopologyNode } from '../../engine/exec/topology.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import type { Program } from '../../language/ir/program.ts';
import type { StepRecord } from '../../language/plan/document.ts';
import { viewOf } from '../wire/byte-writer.ts';
import { decodeLives, type Encoded, encodeLives, type Past } from '../wire/earlier-lives.ts';
import { fileNameOf } from '../wire/identity.ts';
import { crc32c } from './log/crc32c.ts';
import type { Disk } from './log/disk.ts';
import { damagedFolderRemedy } from './log/recovery.ts';
import { MARKS_FILE, type Mark, type Marks } from './marks.ts';

export const VOLUME_FILE = 'node.json';
export const PROGRAM_FILE = 'program.json';
/** An empty file that never changes, so its `changedAt` tells the folder from its copies. */
const ORIGIN_FILE = 'origin';
/** An operator creates this file to vouch for a copy. It counts for one start. */
const VOUCHED_FILE = 'vouched';
const VOLUME_SCHEMA = 'compart/node@2';

/** The contents of `node.json`. */
export interface VolumeRecord extends Past {
  readonly schema: typeof VOLUME_SCHEMA;
  readonly node: string;
  /** The plan hash. */
  readonly plan: string;
  /** A random name for this folder. A node with another one has lost its disk. */
  readonly id: string;
  /** The number of times that the node has started, in a new process or in place. */
  readonly starts: number;
  /** The latest values of `ProcessIdentity.life` and `.incarnation`; -1 before the first start. */
  readonly life: number;
  readonly incarnation: number;
  /**
   * True once a majority of the node's peers have recorded `id`, and would thus notice the loss of
   * this folder. It stays false for a node without peers or without durable relations.
   */
  readonly hasJoined: boolean;
  /** The `changedAt` of the file `origin`. Absent until the first start of a durable node. */
  readonly origin?: string;
  /** True if the folder may be a copy, until every peer has found it up to date. */
  readonly isCopy?: boolean;
  /** Why this folder must never be used again, or null. */
  readonly retired: string | null;
  /** The latest process seen of each peer that has durable state, by node name. */
  readonly peers: Readonly<Record<string, { readonly volume: string; readonly life: number }>>;
}

/** The contents of `program.json`, as printed programs. */
export interface ProgramRecord {
  /** The program that the node runs. */
  readonly ir: string;
  /** The program that it is a plan of, or the same as `ir`. */
  readonly original: string;
  /** The plan's `trace`. Empty for a program that is run as written. */
  readonly steps: readonly StepRecord[];
}

/** A program that is deployed, and the steps that lead to it. An original has no steps. */
export interface Lineage {
  readonly original: Program;
  readonly program: Program;
  readonly steps: readonly StepRecord[];
}

/** Returns the contents of `program.json`. */
export function programRecord({ program, original, steps }: Lineage): ProgramRecord {
  return {
    ir: printProgram(program),
    original: printProgram(original),
    steps: steps.map(({ rule, summary, witness }) => ({ rule, summary, witness })),
  };
}

/** Returns the path of a node's folder within that of a deployment. Each member has a folder. */
export function dataFolderOf({ domains }: Topology, { role, part, domain }: TopologyNode): string {
  return join('data', fileNameOf(at(domains, domain).name), `${role}-${part}`);
}

/** A folder remembers this many earlier lives, which must fit in a handshake. */
const earlierLivesMax = 100;

/**
 * Returns the record for a node's next start. Lives follow the clock, so that two copies of one folder
 * begin different ones, and so that they increase even if a node returns with an empty folder.
 * `tick` is the last tick that was recovered.
 */
export function withNextLife(record: VolumeRecord, nowMs: number, tick: number): VolumeRecord {
  const { life, earlier, starts, incarnation } = record;
  return {
    ...record,
    life: Math.max(life + 1, nowMs),
    earlier: life < 0 ? [] : [...earlier, { life, tick }].slice(-earlierLivesMax),
    starts: starts + 1,
    incarnation: incarnation + 1,
  };
}

/** Notes whether the folder may have been copied since its last start. Throws system errors. */
export function withOrigin(disk: Disk, record: VolumeRecord): VolumeRecord {
  const files = disk.list();
  if (!files.includes(ORIGIN_FILE)) disk.create(ORIGIN_FILE).close();
  disk.remove(VOUCHED_FILE);
  disk.syncFolder();
  const origin = disk.changedAt(ORIGIN_FILE);
  // A folder from `migrate` has joined without a start, and nothing tells it from its copies.
  const isNew = record.starts === 0 && !record.hasJoined;
  const hasChanged = !isNew && record.origin !== origin;
  const isCopy = (hasChanged || record.isCopy === true) && !files.includes(VOUCHED_FILE);
  return { ...record, origin, isCopy };
}

/**
 * Returns true if the folder is an old copy: a peer has seen the node start with the life number
 * `known`, and the folder has no record of that start. The record keeps only the latest starts, so a
 * number from before them proves nothing.
 */
export function lacksLife(
  { life, earlier }: Pick<VolumeRecord, 'life' | 'earlier'>,
  known: number,
): boolean {
  const earlierLives = earlier.map((each) => each.life);
  const isForgotten = earlierLives.length >= earlierLivesMax && known < Math.min(...earlierLives);
  return known >= 0 && known !== life && !earlierLives.includes(known) && !isForgotten;
}

/** Returns true if the folder lacks a tick that a peer has heard of from one of its earlier lives. */
export function lacksTick({ earlier }: Past, known: Mark): boolean {
  return earlier.some(({ life, tick }) => life === known.life && tick < known.tick);
}

/**
 * Returns the last tick that the folder itself knows to have been durable. `node` is the index of its
 * owner. An error is a message for the user.
 */
export function lastDurableTick(
  disk: Disk,
  record: VolumeRecord,
  marks: Marks,
  node: number,
): Result<number, string> {
  const mark = marks.get(node);
  if (mark === null && record.starts > 0) {
    return err(`${disk.name}/${MARKS_FILE} is missing or damaged; ${damagedFolderRemedy}`);
  }
  return ok(Math.max(mark?.tick ?? 0, record.earlier.at(-1)?.tick ?? 0));
}

/** Returns the record of a folder in which no node has started yet. */
export function newVolume(node: string, plan: string): VolumeRecord {
  const counters = { starts: 0, life: -1, earlier: [], incarnation: -1 };
  const joining = { hasJoined: false, retired: null, peers: {} };
  return { schema: VOLUME_SCHEMA, node, plan, id: randomUUID(), ...counters, ...joining };
}

/**
 * Reads `node.json`, or returns null if there is none. An error is a message for the user. Throws
 * system errors.
 */
export function readVolume(disk: Disk): Result<VolumeRecord | null, string> {
  if (!disk.list().includes(VOLUME_FILE)) return ok(null);
  const bytes = disk.read(VOLUME_FILE);
  const body = bytes.subarray(0, Math.max(0, bytes.lastIndexOf(checksumKey)));
  if (body.length > 0 && withChecksum(body).equals(bytes)) {
    const { earlierLives, earlierTicks, ...record }: Encoded<VolumeRecord> = JSON.parse(`${body}}`);
    if (record.schema === VOLUME_SCHEMA)
      return ok({ ...record, earlier: decodeLives(earlierLives, earlierTicks) });
  }
  const problem = 'is damaged, or was written by another version of compart';
  return err(`${disk.name}/${VOLUME_FILE} ${problem}; ${damagedFolderRemedy}`);
}

const checksumKey = ',\n  "checksum": ';

/**
 * Closes a JSON object with a last member that holds the checksum of all earlier bytes. Without it,
 * one wrong digit could make a node retire its intact peers.
 */
function withChecksum(body: Buffer): Buffer {
  return Buffer.concat([body, Buffer.from(`${checksumKey}${crc32c(viewOf(body))}\n}\n`)]);
}

/** Replaces `node.json` or `program.json` atomically and durably. Throws system errors. */
export function writeRecord(disk: Disk, record: VolumeRecord | ProgramRecord): void {
  const name = 'schema' in record ? VOLUME_FILE : PROGRAM_FILE;
  const file = disk.create(`${name}.new`);
  try {
    file.appendBlocking(recordBytes(record));
    file.syncBlocking();
  } finally {
    file.close();
  }
  disk.rename(`${name}.new`, name);
}

/** Returns a record as its file holds it. */
export function recordBytes(record: VolumeRecord | ProgramRecord): Buffer {
  if (!('schema' in record)) return Buffer.from(`${JSON.stringify(record, null, 2)}\n`);
  const text = JSON.stringify(encodeLives(record), null, 2);
  return withChecksum(Buffer.from(text.slice(0, -'\n}'.length)));
}
