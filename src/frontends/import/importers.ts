/** The dialects of `optimize import --format`. Each importer is loaded only when it is used. */

import type { Importer } from './importer.ts';

export const importers: ReadonlyMap<string, () => Promise<Importer>> = new Map([
  ['dedalus', async () => (await import('./dedalus/importer.ts')).dedalusImporter],
  ['dfir', async () => (await import('./dfir/importer.ts')).dfirImporter],
]);
