/**
 * The failures that a program survives. Rewrites keep the members of each role, and a placement keeps
 * them apart, so the result holds for all of its plans.
 */

import { spareMembers } from '../ir/awaited-counts.ts';
import type { Program } from '../ir/program.ts';
import { membersOf } from '../ir/size.ts';
import type { SourceTypes } from '../ir/type.ts';
import type { Survival } from './document.ts';

/** A program with its expansion. */
export interface Subject {
  readonly program: Program;
  readonly written: Program;
  readonly types: SourceTypes;
}

/** Only a log, or the proof of a lifted class, tells what several members tolerate. */
export function survivalOf({ program, written, types }: Subject, zones = 1): Survival {
  const ofLogs = new Map(program.display?.tolerated);
  const isLifted = [...types.methods.values()].some(({ lifted }) => lifted !== undefined);
  const withoutSpare = rolesWithoutSpare(written);
  const roles = baseRolesOf(written).map((name) => {
    const spare = withoutSpare.includes(name) ? 0 : membersOf(written, name) - 1;
    return { name, tolerates: ofLogs.get(name) ?? (isLifted || spare === 0 ? spare : null) };
  });
  const tolerating = (count: number | null): readonly string[] =>
    roles.filter(({ tolerates }) => tolerates === count).map(({ name }) => name);
  if (tolerating(0).length === 0 && tolerating(null).length > 0)
    return { limitedBy: tolerating(null) };
  const machines = Math.min(...roles.map(({ tolerates }) => tolerates ?? 0));
  const widest = Math.max(
    ...program.roles
      .filter(({ external }) => !external)
      .map(({ name }) => membersOf(program, name)),
  );
  // The fullest zones have one member more than the others.
  const membersIn = (lost: number): number =>
    lost * Math.floor(widest / zones) + Math.min(lost, widest % zones);
  let lost = 0;
  while (membersIn(lost + 1) <= machines) lost += 1;
  return { machines, ...(zones > 1 && { zones: lost }), limitedBy: tolerating(0) };
}

/** Returns the base roles that have one member, or all of whose members some clause waits for. */
export function rolesWithoutSpare(program: Program): readonly string[] {
  return baseRolesOf(program).filter((role) => spareMembers(program, role) === 0);
}

function baseRolesOf({ roles }: Program): readonly string[] {
  return roles.filter(({ external, of }) => !external && of === null).map(({ name }) => name);
}
