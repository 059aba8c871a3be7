/** Fuses the roles that the expansion of a service has added, if the design says so. */

import { defined } from '../../base/assert.ts';
import { camelCase } from '../../base/unused-name.ts';
import type { Design } from '../ir/design.ts';
import { changeRole } from '../ir/edit.ts';
import { fused } from '../ir/fuse.ts';
import type { Program, Role } from '../ir/program.ts';
import { roleNamed } from '../ir/schema.ts';
import { familyOf, membersOf } from '../ir/size.ts';
import type { ServiceParts } from './design.ts';
import { mapClause } from './rewrite.ts';

/** Each member of `part` runs in the process of the member of `host` with the same number. */
export interface Fusion {
  readonly host: string;
  readonly part: string;
}

/**
 * Returns the candidates that can be fused, each together with those before it. In `unfused`, their
 * roles are still apart, but share no local name. `claim` returns a name that nothing else has.
 */
export function possibleFusions(
  program: Program,
  candidates: readonly Fusion[],
  claim: (hint: string) => string,
): { readonly fusions: readonly Fusion[]; readonly unfused: Program } {
  const fusions: Fusion[] = [];
  let unfused = program;
  for (const fusion of candidates) {
    const current = fusions.reduce(withFusion, unfused);
    const [host, part] = rolesOf(current, fusion);
    const shared = localNames(part).filter((name) => localNames(host).includes(name));
    // An invariant ranges over all relations of one name, so a new name would change its meaning.
    if (!haveSameShape(current, host, part) || shared.some((name) => isSpecified(program, name)))
      continue;
    const names = new Map(shared.map((name) => [name, claim(camelCase(part.name, name))]));
    unfused = changeRole(unfused, part.name, (role) => withNames(role, names));
    fusions.push(fusion);
  }
  return { fusions, unfused };
}

/** The host takes over the part's clients, and is sequential if the part is. */
export function withFusion(program: Program, fusion: Fusion): Program {
  const [host, part] = rolesOf(program, fusion);
  const whole = fused(program, { ...host, ...(part.sequential && { sequential: true }) }, part);
  const { workload } = whole;
  if (workload === null) return whole;
  const commands = workload.commands.map((each) =>
    each.to === part.name ? { ...each, to: host.name } : each,
  );
  return { ...whole, workload: { ...workload, commands } };
}

/** What an expansion has added and fused. */
interface Outcome {
  readonly services: readonly ServiceParts[];
  readonly fusions: readonly Fusion[];
}

/** Returns the roles of the log that run in the processes of a replicated role. */
export function logRolesIn(role: string, { services, fusions }: Outcome): readonly string[] {
  const parts = fusions.filter(({ host }) => host === role).map(({ part }) => part);
  return parts.filter((part) => services.every(({ batcher }) => batcher !== part));
}

/** Says why a fusion that the design asks for has not happened, or returns null. */
export function findMissingFusion(design: Design, outcome: Outcome): string | null {
  for (const [role, { embedsBatchers, isFused }] of Object.entries(design)) {
    const batcher = outcome.services.find((each) => each.role === role)?.batcher;
    if (embedsBatchers && outcome.fusions.every(({ part }) => part !== batcher)) {
      return `no batcher fits into the log of \`${role}\`: it must have batches, one group, and no partitions where it takes proposals`;
    }
    if (isFused && logRolesIn(role, outcome).length === 0) {
      return `no role of the log fits into the processes of \`${role}\`: it must have as many members and no partitions, and no invariant may name a relation that both have`;
    }
  }
  return null;
}

function haveSameShape(program: Program, host: Role, part: Role): boolean {
  const isOneProcess =
    part.parts === null && part.of === null && program.roles.every(({ of }) => of !== part.name);
  return (
    membersOf(program, part.name) === membersOf(program, host.name) &&
    familyOf(program, part.name) === familyOf(program, host.name) &&
    host.parts === null &&
    isOneProcess
  );
}

function isSpecified({ invariants }: Program, relation: string): boolean {
  return invariants
    .flatMap(({ body, conclusion }) => [...body, ...conclusion])
    .some((literal) => 'atom' in literal && literal.atom.relation === relation);
}

/** Renames relations, tables and timers of a role. */
function withNames(role: Role, names: ReadonlyMap<string, string>): Role {
  const relation = (name: string): string => names.get(name) ?? name;
  const renamed = <T extends { readonly name: string }>(each: T): T => ({
    ...each,
    name: relation(each.name),
  });
  return {
    ...role,
    relations: role.relations.map(renamed),
    statics: role.statics.map(renamed),
    timers: role.timers.map(renamed),
    initial: role.initial.map((fact) => ({ ...fact, relation: relation(fact.relation) })),
    clauses: role.clauses.map((each) => mapClause(each, { expression: (same) => same, relation })),
  };
}

function rolesOf(program: Program, { host, part }: Fusion): readonly [Role, Role] {
  const named = (name: string): Role => defined(roleNamed(program, name), 'an expanded role');
  return [named(host), named(part)];
}

function localNames({ relations, statics, timers }: Role): readonly string[] {
  return [...relations, ...statics, ...timers].map(({ name }) => name);
}
