/** The kinds of damage that a stopped node's folder can suffer, each at a random place. */
import { appendFileSync, cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Prng } from '../../../../src/base/prng.ts';

export interface Target {
  readonly folder: string;
  /** A copy of the folder that lacks at least one acknowledged write. */
  readonly oldCopy: string;
  readonly prng: Prng;
}

export interface Damage {
  readonly name: string;
  /** True if the folder has lost nothing, so that the node must start. */
  readonly isHarmless?: true;
  /** Returns the place that was damaged. */
  readonly apply: (target: Target) => string;
}

const blockBytes = 512;

const filesOf = (folder: string): string[] =>
  readdirSync(folder)
    .filter((file) => /^(log-\d+|snapshot-\d+|marks|node\.json)$/.test(file))
    .sort();

const lastLog = (folder: string): string =>
  filesOf(folder).findLast((file) => file.startsWith('log-')) ?? '';

/** Half of the faults hit the last log, where damage is hardest to tell from a torn write. */
function pickFile({ folder, prng }: Target): string {
  return prng.below(2) === 0 ? lastLog(folder) : prng.pick(filesOf(folder));
}

/** Most of a killed node's log is its reserve of zeros, where damage would test nothing. */
export const writtenLength = (bytes: Buffer): number =>
  bytes.findLastIndex((byte) => byte !== 0) + 1;

/** Returns a damage that changes one file from a random offset. */
function editing(name: string, edit: (bytes: Buffer, at: number, prng: Prng) => Buffer): Damage {
  const apply = (target: Target): string => {
    const file = pickFile(target);
    const path = join(target.folder, file);
    const bytes = readFileSync(path);
    const at = target.prng.below(writtenLength(bytes));
    writeFileSync(path, edit(bytes, at, target.prng));
    return `${file} at byte ${at}`;
  };
  return { name, apply };
}

export function replaceFolder(folder: string, copy: string): void {
  rmSync(folder, { recursive: true, force: true });
  cpSync(copy, folder, { recursive: true });
}

export const damages: readonly Damage[] = [
  editing('A file is truncated', (bytes, at) => bytes.subarray(0, at)),
  editing('The tail of a file is zeroed', (bytes, at) => bytes.fill(0, at)),
  editing('A sector is zeroed', (bytes, at) => {
    const start = at - (at % blockBytes);
    return bytes.fill(0, start, Math.min(bytes.length, start + blockBytes));
  }),
  editing('A bit is flipped', (bytes, at, prng) => {
    bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << prng.below(8)), at);
    return bytes;
  }),
  editing('A write goes to the wrong place', (bytes, at, prng) => {
    const from = prng.below(writtenLength(bytes));
    Buffer.from(bytes.subarray(from, from + blockBytes)).copy(bytes, at);
    return bytes;
  }),
  {
    name: 'A file is missing',
    apply: (target) => {
      const file = pickFile(target);
      rmSync(join(target.folder, file));
      return file;
    },
  },
  {
    name: 'Some files are old',
    apply: ({ folder, oldCopy, prng }) => {
      const prefixes = ['log-', 'snapshot-', 'marks', 'node.json'].filter(
        () => prng.below(2) === 0,
      );
      const isChosen = (file: string): boolean => prefixes.some((each) => file.startsWith(each));
      for (const file of filesOf(folder).filter(isChosen)) rmSync(join(folder, file));
      for (const file of filesOf(oldCopy).filter(isChosen)) {
        cpSync(join(oldCopy, file), join(folder, file));
      }
      return prefixes.join(', ');
    },
  },
  {
    name: 'The whole folder is old',
    apply: ({ folder, oldCopy }) => {
      replaceFolder(folder, oldCopy);
      return 'all files';
    },
  },
  {
    name: 'The folder is empty',
    apply: ({ folder }) => {
      rmSync(folder, { recursive: true });
      return 'all files';
    },
  },
  {
    name: 'A last write is torn',
    isHarmless: true,
    apply: ({ folder, prng }) => {
      const path = join(folder, lastLog(folder));
      // The first record follows a magic string of 8 bytes, and is longer than 100 bytes.
      const start = readFileSync(path).subarray(8, 9 + prng.below(100));
      appendFileSync(path, prng.below(2) === 0 ? start : Buffer.alloc(1 + prng.below(4096)));
      return lastLog(folder);
    },
  },
];
