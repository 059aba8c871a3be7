/** Reads the node folders of a stopped deployment. Nothing here writes, not even a lock. */

import { readdirSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../base/json-document.ts';
import { memoized } from '../../base/memoized.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { type Topology, type TopologyNode, wireTopology } from '../../engine/exec/topology.ts';
import type { Program } from '../../language/ir/program.ts';
import { loadProgram } from '../../language/syntax/load.ts';
import { lockHolder } from '../runtime/folder-lock.ts';
import { type Disk, folderDisk } from '../runtime/log/disk.ts';
import { recover } from '../runtime/log/recovery.ts';
import { Marks } from '../runtime/marks.ts';
import {
  type Lineage,
  lacksLife,
  lacksTick,
  lastDurableTick,
  PROGRAM_FILE,
  readVolume,
  VOLUME_FILE,
  type VolumeRecord,
  withNextLife,
} from '../runtime/volume.ts';
import { planHash } from '../wire/plan-hash.ts';
import type { Image } from './restart.ts';
import type { Images } from './state.ts';
import { diskCodecs } from './storage.ts';

/** The reason for a refusal, with its remedy. `input` blames the arguments of the command. */
export interface Refusal {
  readonly kind: 'input' | 'environment';
  readonly message: string;
}

export function refuse(kind: Refusal['kind'], message: string): Result<never, Refusal> {
  return err({ kind, message });
}

const currentFoldersRemedy = 'keep only the current folders of one deployment';

export interface NodeFolder {
  readonly disk: Disk;
  readonly volume: VolumeRecord;
  /** The names, sizes and times of its files before any of them was read. */
  readonly stamp: string;
}

/** A stopped deployment whose logs have not been read yet. */
export interface Source {
  readonly folder: string;
  readonly lineage: Lineage;
  /** By node name. */
  readonly nodes: ReadonlyMap<string, NodeFolder>;
}

/** Finds the node folders at any depth, and checks that they are of one stopped deployment. */
export function openSource(folder: string): Result<Source, Refusal> {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) {
    return refuse('input', `${folder} is not a folder; --from names the data of a deployment`);
  }
  const found = [...nodeFolders(folder, new Set())];
  const running = runningProcess([folder, ...found]);
  if (running !== null) return refuse('environment', running);
  const nodes = new Map<string, NodeFolder>();
  for (const disk of found.map(folderDisk)) {
    const stamp = stampOf(disk);
    const volume = readVolume(disk);
    if (volume.kind === 'err') return refuse('environment', volume.error);
    if (volume.value === null) continue;
    const node = { disk, volume: volume.value, stamp };
    for (const other of nodes.values()) {
      const conflict = conflictOf(node, other);
      if (conflict === null) continue;
      return refuse('input', `${conflict}; ${currentFoldersRemedy}`);
    }
    nodes.set(volume.value.node, node);
  }
  const [first] = nodes.values();
  if (first === undefined) {
    return refuse('input', `${folder} contains no folder of a node, which has a ${VOLUME_FILE}`);
  }
  const lineage = readLineage(first);
  return lineage.kind === 'ok' ? ok({ folder, lineage: lineage.value, nodes }) : lineage;
}

/** Recovers the disk of every node that has one, as its next start would. */
export function readImages(source: Source, functions: ExternalFunctions): Result<Images, Refusal> {
  const topology = wireTopology(source.lineage.program, functions);
  const marksOf = memoized((disk: Disk) => new Marks(disk, topology.nodes.length));
  const images = new Map<string, Image>();
  for (const node of topology.nodes) {
    if (diskCodecs(topology, node).length === 0) continue;
    const image = readImage(source, topology, node, marksOf);
    if (image.kind === 'err') return image;
    images.set(node.name, image.value);
  }
  return ok(images);
}

/**
 * Returns a refusal if a node has run since the source was opened, or null. This also notices a busy
 * node in another container, whose lock names a process that cannot be seen from here.
 */
export function findChange({ nodes }: Source): Refusal | null {
  const changed = [...nodes.values()].find(({ disk, stamp }) => stampOf(disk) !== stamp);
  if (changed === undefined) return null;
  const message = `${changed.disk.name} changed during the migration; stop the deployment first`;
  return { kind: 'environment', message };
}

function stampOf(disk: Disk): string {
  const stamps = disk.list().map((file) => {
    const stat = statSync(join(disk.name, file), { throwIfNoEntry: false });
    return `${file} ${stat?.size} ${stat?.mtimeMs}`;
  });
  return stamps.sort().join('\n');
}

/** Follows links, because collected volumes often are links or mounts. */
function* nodeFolders(folder: string, seen: Set<string>): Iterable<string> {
  const real = realpathSync(folder);
  if (seen.has(real)) return;
  seen.add(real);
  const names = readdirSync(folder).sort();
  if (names.includes(VOLUME_FILE)) {
    yield folder;
    return;
  }
  // Only root may read the `lost+found` of a volume.
  for (const name of names.filter((each) => each !== 'lost+found')) {
    const path = join(folder, name);
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) yield* nodeFolders(path, seen);
  }
}

function runningProcess(folders: readonly string[]): string | null {
  for (const folder of folders) {
    const holder = lockHolder(folder);
    if (holder !== null)
      return `${folder} is in use by process ${holder}; stop the deployment first`;
  }
  return null;
}

function conflictOf(one: NodeFolder, other: NodeFolder): string | null {
  const both = `${other.disk.name} and ${one.disk.name}`;
  if (one.volume.plan !== other.volume.plan) return `${both} belong to different plans`;
  if (one.volume.node === other.volume.node) return `${both} both belong to ${one.volume.node}`;
  return contradiction(one, other) ?? contradiction(other, one);
}

/** Applies the checks of the handshake, because the new volumes no longer show where they came from. */
function contradiction({ disk, volume }: NodeFolder, witness: NodeFolder): string | null {
  const { peers } = witness.volume;
  const known = Object.hasOwn(peers, volume.node) ? peers[volume.node] : undefined;
  if (known === undefined) return null;
  if (known.volume !== volume.id) {
    return `${witness.disk.name} knew ${volume.node} with another folder than ${disk.name}`;
  }
  if (!lacksLife(volume, known.life)) return null;
  return `${disk.name} is an old copy, since ${witness.disk.name} has seen a later start of ${volume.node}`;
}

const programRecord = z.object({
  ir: z.string(),
  original: z.string(),
  steps: z.array(z.object({ rule: z.string(), summary: z.string(), witness: z.unknown() })),
});

function readLineage({ disk, volume }: NodeFolder): Result<Lineage, Refusal> {
  const load = (text: string): Program | null => {
    const loaded = loadProgram({ name: PROGRAM_FILE, text });
    return loaded.kind === 'ok' ? loaded.value.program : null;
  };
  const record = programRecord.safeParse(readJson(disk, PROGRAM_FILE)).data;
  const program = record && load(record.ir);
  const original = record && load(record.original);
  if (record && program && original && planHash(program) === volume.plan) {
    return ok({ program, original, steps: record.steps });
  }
  return refuse(
    'environment',
    `${join(disk.name, PROGRAM_FILE)} is missing or damaged; copy it from the folder of another node`,
  );
}

function readJson(disk: Disk, file: string): unknown {
  if (!disk.list().includes(file)) return null;
  const parsed = parseJson(disk.read(file).toString());
  return parsed.kind === 'ok' ? parsed.value : null;
}

function readImage(
  source: Source,
  topology: Topology,
  node: TopologyNode,
  marksOf: (disk: Disk) => Marks,
): Result<Image, Refusal> {
  const found = source.nodes.get(node.name);
  if (found === undefined) {
    return refuse(
      'input',
      `${source.folder} lacks the folder of ${node.name}; the folder of every node with durable state is needed`,
    );
  }
  const { disk, volume } = found;
  if (volume.retired !== null) {
    return refuse('environment', `${disk.name} must not be used: ${volume.retired}`);
  }
  const owner = { plan: volume.plan, node: node.name };
  const last = lastDurableTick(disk, volume, marksOf(disk), node.index);
  if (last.kind === 'err') return refuse('environment', last.error);
  const recovered = recover(disk, owner, diskCodecs(topology, node), last.value);
  if (recovered.kind === 'err') return refuse('environment', recovered.error);
  const restarted = withNextLife(volume, 0, recovered.value.tick);
  for (const witness of source.nodes.values()) {
    const mark = marksOf(witness.disk).get(node.index);
    if (mark === null || !lacksTick(restarted, mark)) continue;
    const reason = `${witness.disk.name} has seen later writes of ${node.name}`;
    return refuse('input', `${disk.name} is an old copy, since ${reason}; ${currentFoldersRemedy}`);
  }
  if (recovered.value.image !== null) return ok(recovered.value.image);
  return refuse(
    'input',
    `${disk.name} has no log, so ${node.name} has never run or has lost its files; start the source once`,
  );
}
