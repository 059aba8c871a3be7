/**
 * Finds the programs that a file belongs to, and loads them. A file that others import, such as a
 * file of lemmas, is no program of its own. Open buffers take precedence over the disk.
 */

import { readdirSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { groupByEach } from '../../base/collections.ts';
import { reachable } from '../../base/graph.ts';
import { sortedStrings } from '../../base/order.ts';
import { err, ok } from '../../base/result.ts';
import { parse } from '../../language/syntax/parse/parser.ts';
import { attempt, importPlaces, importsBeside, readText } from '../api/import-files.ts';
import { type Model, modelOf } from './model.ts';

/** Bounds the search for importing files, because a workspace may be a whole home folder. */
const foldersMax = 2000;

/** A result, and the texts that it was computed from. */
interface Cached<Value> {
  readonly inputs: ReadonlyMap<string, string | undefined>;
  readonly value: Value;
}

/** The files of an editor session. A file is named by its absolute path, or else by its URI. */
export class Workspace {
  /** The texts of the open files. */
  readonly buffers: Map<string, string> = new Map();
  /** The folders that are searched, with their subfolders, for importing files. */
  folders: readonly string[] = [];
  /** The files that each known file imports. */
  #imports = new Map<string, Cached<readonly string[]>>();
  #models = new Map<string, Cached<Model>>();

  /** Searches the disk for importing files: in `folders`, and beside and above each open file. */
  scan(): void {
    const files = new Set<string>();
    const collectAndListSubfolders = (folder: string): readonly string[] => {
      const entries = attempt(() => readdirSync(folder, { withFileTypes: true })) ?? [];
      for (const { name } of entries) if (name.endsWith('.ir')) files.add(join(folder, name));
      return entries
        .filter((entry) => entry.isDirectory() && !/^(\.|node_modules$|dist$)/.test(entry.name))
        .map(({ name }) => join(folder, name));
    };
    const queue = new Set(this.folders);
    for (const folder of queue) {
      const subfolders = collectAndListSubfolders(folder);
      for (const subfolder of subfolders) if (queue.size < foldersMax) queue.add(subfolder);
    }
    for (const name of [...this.buffers.keys()].filter(isAbsolute)) {
      collectAndListSubfolders(dirname(name));
      collectAndListSubfolders(dirname(dirname(name)));
    }
    this.#imports = new Map([...files].map((name) => [name, this.#importsOf(name)]));
    for (const name of this.#models.keys()) if (!this.buffers.has(name)) this.#models.delete(name);
  }

  /** Returns the program of a file: an open importer, the file if it is valid, or any importer. */
  modelFor(name: string): Model {
    const roots = this.#rootsOf(name);
    const open = roots.find((root) => this.buffers.has(root));
    if (open !== undefined) return this.#load(open);
    const own = this.#load(name);
    return own.program === null ? this.#load(roots[0] ?? name) : own;
  }

  /** Returns all programs that share files, directly or not, with those of a file. */
  relatedModels(name: string): readonly Model[] {
    this.scan();
    const models = reachable([this.modelFor(name)], ({ files }) => {
      const own = files.filter(({ isShipped }) => !isShipped);
      return own.flatMap((file) => this.#rootsOf(file.name)).map((root) => this.#load(root));
    });
    return [...models];
  }

  /** Returns the files that import a file, directly or not, and that no file imports. */
  #rootsOf(name: string): readonly string[] {
    for (const open of this.buffers.keys()) this.#imports.set(open, this.#importsOf(open));
    const importers = groupByEach(
      this.#imports.keys(),
      (file) => this.#imports.get(file)?.value ?? [],
    );
    const reached = reachable([name], (file) => importers.get(file) ?? []);
    const roots = sortedStrings([...reached].filter((file) => !importers.has(file)));
    // The disk may have changed since the last scan.
    return roots.filter((root) => this.#load(root).files.some((file) => file.name === name));
  }

  #importsOf(name: string): Cached<readonly string[]> {
    return this.#reuse(this.#imports.get(name), (read) => {
      const text = read(name) ?? '';
      const items = text.includes('import') ? parse({ name, text }).items : [];
      return items.flatMap((item) =>
        item.kind === 'import' ? [resolve(dirname(name), item.path.text)] : [],
      );
    });
  }

  #load(root: string): Model {
    const cached = this.#reuse(this.#models.get(root), (read) =>
      modelOf({ name: root, text: read(root) ?? '' }, (path) => {
        for (const [index, name] of importPlaces(root, path).entries()) {
          const text = read(name);
          if (text !== undefined) return ok({ name, text, isShipped: index > 0 });
        }
        const failure = importsBeside(root)(path);
        return failure.kind === 'err' ? failure : err({ reason: 'it changed while it was read' });
      }),
    );
    this.#models.set(root, cached);
    return cached.value;
  }

  /** Returns the cached result if its inputs are unchanged, and computes it again otherwise. */
  #reuse<Value>(
    cached: Cached<Value> | undefined,
    compute: (read: (name: string) => string | undefined) => Value,
  ): Cached<Value> {
    const current = (name: string): string | undefined => this.buffers.get(name) ?? readText(name);
    if (cached && [...cached.inputs].every(([name, text]) => current(name) === text)) return cached;
    const inputs = new Map<string, string | undefined>();
    const value = compute((name) => {
      inputs.set(name, current(name));
      return inputs.get(name);
    });
    return { inputs, value };
  }
}
