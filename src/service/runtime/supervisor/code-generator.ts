/**
 * Generates the code of a program's roles in a process of its own. That takes a few seconds, for which
 * neither a gateway nor a host may stand still. Its memory is free again afterwards.
 */

import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { ExecLimits } from '../../../engine/exec/node-code.ts';
import type { Program } from '../../../language/ir/program.ts';
import { type PackedSource, packSource } from '../packed-source.ts';

/** The generated code, by role. */
export type RoleSources = ReadonlyMap<string, readonly PackedSource[]>;

const GENERATOR_FLAG = '--compart-code-generator';

/** Rejects if the process dies. */
export function generateApart(program: Program, limits: ExecLimits): Promise<RoleSources> {
  return new Promise((resolve, reject) => {
    fork(fileURLToPath(import.meta.url), [GENERATOR_FLAG], { serialization: 'advanced' })
      .on('message', (sources) => resolve(sources as RoleSources))
      .on('error', reject)
      .on('close', (code, signal) => reject(new Error(`no code was generated (${signal ?? code})`)))
      .send([program, limits]);
  });
}

if (process.argv[2] === GENERATOR_FLAG) {
  process.on('message', async ([program, limits]: Parameters<typeof generateApart>) => {
    const { roleSources } = await import('../../../engine/exec/compile.ts');
    const roles = program.roles.filter(({ external }) => !external);
    const sources = new Map(
      roles.map((role) => [role.name, roleSources(program, role, limits).map(packSource)]),
    );
    process.send?.(sources, () => process.connected && process.disconnect());
  });
}
