/** Keeps the record of each group in a file, `groups/gN.group`, inside the folder of a controller. */

import { existsSync, readdirSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { groupName } from '../client/catalog.ts';
import { makeFolder } from '../runtime/make-folder.ts';
import { replaceFile } from '../runtime/replace-file.ts';
import { decodeRecord, encodeRecord, type GroupRecord } from './platform.ts';

/** Returns the records by the number of their group. Throws as `decodeRecord` does. */
export function readRecordFiles(folder: string): readonly (readonly [number, GroupRecord])[] {
  const groups = join(folder, 'groups');
  const names = existsSync(groups) ? readdirSync(groups) : [];
  const ids = names.flatMap((name) => /^g(\d+)\.group$/.exec(name)?.[1] ?? []).map(Number);
  return ids.map((id) => [id, decodeRecord(readFileSync(fileOf(folder, id)))]);
}

export function writeRecordFile(folder: string, id: number, record: GroupRecord): void {
  const file = fileOf(folder, id);
  makeFolder(dirname(file), 0o700);
  replaceFile(file, encodeRecord(record));
}

export function deleteRecordFile(folder: string, id: number): void {
  rmSync(fileOf(folder, id), { force: true });
}

/** Returns the size of the disk that holds the folder. */
export function diskBytesOf(folder: string): number {
  const { blocks, bsize } = statfsSync(folder);
  return blocks * bsize;
}

function fileOf(folder: string, id: number): string {
  return join(folder, 'groups', `${groupName(id)}.group`);
}
