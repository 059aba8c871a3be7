/** Reads what each area may import from its README, for `test/architecture.test.ts`. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './files.ts';

/** The files under the path prefix `scope` may import only each other and those under `allowed`. */
export interface ImportRule {
  readonly scope: string;
  readonly allowed: readonly string[];
}

/** The subfolders of a folder, as path prefixes such as `src/engine/`. */
export function foldersIn(prefix: string): readonly string[] {
  return readdirSync(join(root, prefix), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `${prefix}${name}/`);
}

/** The path prefixes of the areas. */
export const areas: readonly string[] = [...foldersIn('src/'), 'rules/', 'cost-models/'];

const pageOf = (area: string): string => readFileSync(join(root, area, 'README.md'), 'utf8');

interface FolderRow {
  readonly scope: string;
  readonly imports: string;
}

function folderRows(area: string): readonly FolderRow[] {
  const rows = pageOf(area).matchAll(/^\| `([\w-]+)` \| .* \| (.*) \|$/gm);
  return [...rows].map(([, folder, imports = '']) => ({ scope: `${area}${folder}/`, imports }));
}

/** The path prefixes of the folders that the table of an area lists. */
export function listedFolders(area: string): readonly string[] {
  return folderRows(area).map(({ scope }) => scope);
}

const importable = [...areas, ...areas.flatMap(listedFolders), 'src/index.ts'];

/** Resolves a list such as `base, ir` to path prefixes. Throws if a name is unknown. */
function prefixesOf(names: string): readonly string[] {
  if (names === 'nothing') return [];
  return names.split(', ').map((name) => {
    const prefix = importable.find((path) => path.replace(/\/$/, '').split('/').at(-1) === name);
    if (prefix === undefined) throw new Error(`no area or folder is called "${name}"`);
    return prefix;
  });
}

function rulesOf(area: string): readonly ImportRule[] {
  const names = /^\*\*May import:\*\* (.*)\.$/m.exec(pageOf(area))?.[1];
  if (names === undefined) throw new Error(`${area}README.md does not say what it may import`);
  const narrower = folderRows(area)
    .filter(({ imports }) => imports !== 'all that the area may')
    .map(({ scope, imports }) => ({ scope, allowed: prefixesOf(imports) }));
  return [{ scope: area, allowed: prefixesOf(names) }, ...narrower];
}

/** One rule per area, and one per folder that may import less than its area. */
export const importRules: readonly ImportRule[] = areas.flatMap(rulesOf);
