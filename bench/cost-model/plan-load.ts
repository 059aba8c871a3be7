/** Counts the work per command of each role of a plan, by simulating its program. */

import { join } from 'node:path';
import { invariant } from '../../src/base/assert.ts';
import { defaultLoadOptions, measureLoad } from '../../src/engine/sim/profile/profiler.ts';
import type { Design } from '../../src/language/ir/design.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { loadProgram, withDesign } from '../../src/language/syntax/load.ts';
import { roleLoads } from '../../src/optimizer/extract/component-load.ts';
import { mapWork } from '../../src/optimizer/extract/cost-model.ts';
import { readSource } from '../shipped.ts';
import type { PlanLoad } from './fit.ts';
import type { PublishedPlan } from './published.ts';

export function loadOf(root: string, plan: PublishedPlan): PlanLoad {
  const { name, protocol, use, machines, commandsPerSecond, between } = plan;
  const roles = workOfRoles(join(root, plan.program), plan);
  return { name, protocol, use, machines, commandsPerSecond, between, roles };
}

/** Loads the program in `file` with the parameters `set`, and counts the work of its roles. */
export function workOfRoles(
  file: string,
  { set, outside }: Pick<PublishedPlan, 'set' | 'outside'>,
  design?: Design,
): PlanLoad['roles'] {
  const loaded = loadProgram(readSource(file), { set });
  invariant(loaded.kind === 'ok', `${file} is a valid program`);
  const expanded = design === undefined ? loaded : withDesign(loaded.value, design);
  invariant(expanded.kind === 'ok', `the design fits ${file}`);
  return workOfProgram(expanded.value.program, outside);
}

/**
 * Counts the work per command of each role, to six significant digits. Roles listed in `outside`
 * are treated as clients and left out of the result. Throws if the simulation fails or leaves a
 * command unanswered.
 */
export function workOfProgram(
  program: Program,
  outside: readonly string[] = [],
): PlanLoad['roles'] {
  const profile = measureLoad(program, defaultLoadOptions);
  invariant(profile.kind === 'ok', `${program.name} runs`);
  invariant(profile.value.answered === profile.value.commands, `${program.name} answers`);
  const modelled = {
    ...program,
    roles: program.roles.map((role) => {
      return { ...role, external: role.external || outside.includes(role.name) };
    }),
  };
  return [...roleLoads({ program: modelled, profile: profile.value })].map(([role, { work }]) => {
    return { role, work: mapWork((term) => Number(work[term].toPrecision(6))) };
  });
}
