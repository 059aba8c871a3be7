/** Loads the external functions of a program inside a child process. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';

/** Returns the functions that the module `file` exports; none if `file` is null. */
export async function importFunctions(file: string | null): Promise<ExternalFunctions> {
  if (file === null) return {};
  const loaded: Readonly<Record<string, unknown>> = await import(pathToFileURL(resolve(file)).href);
  const named = Object.entries(loaded).filter(([, value]) => typeof value === 'function');
  return Object.fromEntries(named) as ExternalFunctions;
}
