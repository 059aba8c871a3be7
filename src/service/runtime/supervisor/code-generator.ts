/**
 * Generates the code of a program's roles in a process of its own. That takes a few seconds, for which
 * neither a gateway nor a host may stand still.
 */

import type { ExecLimits } from '../../../engine/exec/node-code.ts';
import type { Program } from '../../../language/ir/program.ts';
import { type PackedSource, packSource } from '../packed-source.ts';
import { apart } from './apart.ts';

/** The generated code, by role. */
export type RoleSources = ReadonlyMap<string, readonly PackedSource[]>;

/** Loads the generator into this process. */
export async function generate(program: Program, limits: ExecLimits): Promise<RoleSources> {
  const { roleSources } = await import('../../../engine/exec/compile.ts');
  const roles = program.roles.filter(({ external }) => !external);
  return new Map(
    roles.map((role) => [role.name, roleSources(program, role, limits).map(packSource)]),
  );
}

export const generateApart: typeof generate = apart(import.meta.url, 'code-generator', generate);
