/**
 * Writes the folders of a new deployment. They are built beside the target and then renamed, so the
 * target is either absent or complete.
 */

import { existsSync, readdirSync, readFileSync, realpathSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { sha256 } from '../../base/digest.ts';
import { ok, type Result } from '../../base/result.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { wireTopology } from '../../engine/exec/topology.ts';
import { lockFolder, lockHolder } from '../runtime/folder-lock.ts';
import { folderDisk } from '../runtime/log/disk.ts';
import { fileName, snapshotParts, writeFileHeader } from '../runtime/log/log-files.ts';
import { makeFolder } from '../runtime/make-folder.ts';
import type { Lineage } from '../runtime/volume.ts';
import {
  dataFolderOf,
  newVolume,
  PROGRAM_FILE,
  programRecord,
  recordBytes,
  VOLUME_FILE,
} from '../runtime/volume.ts';
import { ByteWriter } from '../wire/byte-writer.ts';
import { planHash } from '../wire/plan-hash.ts';
import { type Refusal, refuse, type Source } from './source.ts';
import type { Images } from './state.ts';
import { diskCodecs } from './storage.ts';

/** The contents of files, by their paths within the target. */
export type Files = ReadonlyMap<string, Buffer>;

/**
 * Returns the files of a deployment that has these disks. Every node already knows the volumes of
 * its peers, so one that starts without its folder is refused, and does not join as an empty node.
 *
 * The result depends only on the arguments, which lets a second run recognize the work of the first.
 */
export function targetFiles(
  source: Source,
  lineage: Lineage,
  images: Images,
  functions: ExternalFunctions,
): Files {
  const topology = wireTopology(lineage.program, functions);
  const plan = planHash(lineage.program);
  const ancestry = [...source.nodes.values()].map(({ volume }) => `${volume.id} ${volume.starts}`);
  const salt = sha256([plan, ...ancestry.sort()].join('\n'));
  const idOf = (node: string): string => sha256(`${salt} ${node}`).slice(0, 32);
  const program = recordBytes(programRecord(lineage));
  const files = new Map<string, Buffer>();
  for (const node of topology.nodes) {
    const { name } = node;
    const add = (file: string, bytes: Buffer) =>
      files.set(join(dataFolderOf(topology, node), file), bytes);
    const others = [...images.keys()].filter((peer) => peer !== name);
    const peers = Object.fromEntries(
      others.map((peer) => [peer, { volume: idOf(peer), life: -1 }]),
    );
    const volume = { ...newVolume(name, plan), id: idOf(name), hasJoined: true, peers };
    add(VOLUME_FILE, recordBytes(volume));
    add(PROGRAM_FILE, program);
    const image = images.get(name);
    if (image === undefined) continue;
    const owner = { plan, node: name };
    const parts = snapshotParts(owner, diskCodecs(topology, node), image);
    add(fileName('snapshot', 1), Buffer.concat([...parts]));
    const header = new ByteWriter();
    writeFileHeader(header, owner);
    add(fileName('log', 1), header.written());
  }
  return files;
}

/** Resolves the target's links, and refuses a place where writing would change the source. */
export function locateTarget(folder: string, source: Source): Result<string, Refusal> {
  const path = realPath(resolve(folder));
  const nodeFolders = Array.from(source.nodes.values(), ({ disk }) => disk.name);
  const containsTarget = (each: string): boolean =>
    relative(realpathSync(each), path).split(sep)[0] !== '..';
  if ([source.folder, ...nodeFolders].some(containsTarget)) {
    return refuse(
      'input',
      `${folder} is inside the source, which must not change; choose another --to`,
    );
  }
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === false) {
    return refuse('input', `${folder} is a file; --to names a new folder`);
  }
  return ok(path);
}

/** Like `realpathSync`, for a path whose last parts may not exist. */
function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));
}

/** Tells whether the folder is free, holds exactly these files, or holds something else. */
export function inspectTarget(path: string, files: Files): 'free' | 'done' | 'taken' {
  if (!existsSync(path) || readdirSync(path).length === 0) return 'free';
  const isSame = ([file, bytes]: readonly [string, Buffer]): boolean =>
    existsSync(join(path, file)) && readFileSync(join(path, file)).equals(bytes);
  // A node that starts changes its `node.json`.
  return [...files].every(isSame) ? 'done' : 'taken';
}

/**
 * Creates the target durably, unless it has the files already. `veto` is asked at the last moment.
 * Throws system errors. The next call removes what a killed one has left.
 */
export function writeTarget(
  path: string,
  files: Files | null,
  veto: () => Refusal | null,
): Refusal | null {
  const parent = dirname(path);
  const scratch = join(parent, `.${basename(path)}.migrating`);
  const staged = join(scratch, 'new');
  // These folders gain an entry: those that must be created, and the nearest one that exists.
  const ancestors = ancestorsOf(path);
  const changed = ancestors.slice(0, ancestors.findIndex((each) => existsSync(each)) + 1);
  const holder = lockHolder(scratch);
  if (holder !== null) {
    return { kind: 'environment', message: `process ${holder} is already migrating to ${path}` };
  }
  makeFolder(scratch, 0o700);
  lockFolder(scratch);
  try {
    rmSync(staged, { recursive: true, force: true });
    if (files !== null) {
      stage(staged, files);
      const refusal = veto();
      if (refusal !== null) return refusal;
      folderDisk(parent).rename(relative(parent, staged), basename(path));
    }
    for (const folder of changed) folderDisk(folder).syncFolder();
    return null;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function stage(root: string, files: Files): void {
  const folders = new Set([root]);
  for (const [name, bytes] of files) {
    const path = join(root, name);
    const file = folderDisk(dirname(path)).create(basename(path));
    try {
      file.appendBlocking(bytes);
      file.syncBlocking();
    } finally {
      file.close();
    }
    for (const each of ancestorsOf(path)) if (each.startsWith(root)) folders.add(each);
  }
  for (const folder of folders) folderDisk(folder).syncFolder();
}

/** Lists the folders above an absolute path, the nearest first. */
function ancestorsOf(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === path ? [] : [parent, ...ancestorsOf(parent)];
}
