/**
 * Checks that a plan document is consistent, which catches manual edits. The program in `ir` is
 * authoritative: it must be a deployment of the original, and the other fields must agree with it.
 */

import type { Diagnostic } from '../../base/diagnostic.ts';
import type { Program } from '../ir/program.ts';
import { planProblems, structureProblems } from './check.ts';
import {
  describeChannels,
  describeGroups,
  describeRoles,
  type RoleDescription,
} from './describe.ts';
import { type Deployment, GATEWAY, type PlanDocument } from './document.ts';
import {
  fewestMachines,
  findMisplaced,
  type Hardware,
  hostsOf,
  placeOnMachines,
} from './machines.ts';
import { codecMessages } from './messages.ts';

export interface DocumentPrograms {
  /** The program loaded from `program.text` with `program.parameters`. */
  readonly original: Program;
  /** Its expansion by the document's design. The default is `original`. */
  readonly base?: Program;
  /** The program loaded from `ir`. */
  readonly plan: Program;
  /** The batchers of the design, which may share machines. */
  readonly spares?: Hardware['spares'];
}

/**
 * How a plan will be used. A plan that is about to be verified gets only the structural checks, so
 * that the refinement checker can show its other errors with a counterexample.
 */
export type PlanUse = 'trusted' | 'to-verify';

/** Returns the document's inconsistencies (PL0106, PL0107, PL0109). `file` names it in diagnostics. */
export function checkDocument(
  document: PlanDocument,
  { original, base = original, plan, spares = new Map() }: DocumentPrograms,
  file: string,
  use: PlanUse = 'trusted',
): readonly Diagnostic[] {
  const check = use === 'to-verify' ? structureProblems : planProblems;
  const problems = check(base, plan, document.cost.routeClients).map((problem) =>
    codecMessages.report('PL0106', undefined, { file, problem }),
  );
  if (problems.length > 0) return problems;
  const hardware = {
    cores: document.cost.cores ?? 1,
    spares,
    zones: document.cost.zones?.count ?? 1,
  };
  const roles = describeRoles(plan);
  const { placement = placeOnMachines(roles, hardware), processes } = document.plan;
  const problem = findMisplaced(placement, roles, hardware);
  if (problem !== null) {
    const fewest = fewestMachines(roles, spares);
    return [codecMessages.report('PL0109', undefined, { file, problem, fewest })];
  }
  const originalMachines = placeOnMachines(describeRoles(original), hardware).length;
  const contradictions = [
    ...differences('program.parameters', document.program.parameters, parametersOf(original)),
    ...deploymentDifferences('original', document.original, original),
    ...deploymentDifferences('plan', document.plan, plan),
    ...differences('original.machines', document.original.machines, originalMachines),
    ...differences('plan.machines', document.plan.machines, placement.length),
    ...(processes ? differences('plan.processes', processes, hostsOf(placement).length) : []),
    ...differences(
      'plan.groups',
      document.plan.groups ?? [],
      describeGroups(plan, document.design ?? {}),
    ),
    ...differences('plan.channels', document.plan.channels, describeChannels(original, plan)),
  ];
  return contradictions.map(({ field, found, expected }) =>
    codecMessages.report('PL0107', undefined, { file, field, found, expected }),
  );
}

interface Difference {
  readonly field: string;
  readonly found: string;
  /** The value that follows from the program text. */
  readonly expected: string;
}

function deploymentDifferences(
  field: 'original' | 'plan',
  { roles, predicted }: Deployment,
  program: Program,
): readonly Difference[] {
  const described = describeRoles(program);
  const found = [
    ...differences(`${field}.roles`, roles.map(comparedFields), described.map(comparedFields)),
  ];
  const names = described.map((role) => role.name);
  if (![...names, GATEWAY].includes(predicted.bottleneck)) {
    found.push({
      field: `${field}.predicted.bottleneck`,
      found: formatValue(predicted.bottleneck),
      expected: `one of ${names.join(', ')}`,
    });
  }
  return found;
}

/**
 * The role fields to compare. Clauses are excluded, because the original's are listed in normalized
 * form and the plan's are verified from `ir`.
 */
function comparedFields(role: RoleDescription): object {
  const { name, origin, instances, of, groups, partitionKey } = role;
  return { name, origin, instances, of, groups, partitionKey };
}

function parametersOf({ parameters }: Program): Readonly<Record<string, number>> {
  return Object.fromEntries(parameters.map(({ name, value }) => [name, value]));
}

/** Returns the innermost fields at which two JSON values differ. */
function differences(field: string, found: unknown, expected: unknown): readonly Difference[] {
  if (Object.is(found, expected)) return [];
  if (!isObject(found) || !isObject(expected) || Array.isArray(found) !== Array.isArray(expected)) {
    return [{ field, found: formatValue(found), expected: formatValue(expected) }];
  }
  const keys = [...new Set([...Object.keys(expected), ...Object.keys(found)])];
  return keys.flatMap((key) =>
    differences(
      Array.isArray(expected) ? `${field}[${key}]` : `${field}.${key}`,
      Reflect.get(found, key),
      Reflect.get(expected, key),
    ),
  );
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

const valueLengthMax = 60;

function formatValue(value: unknown): string {
  if (value === undefined) return 'missing';
  const text = JSON.stringify(value);
  return text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}…` : text;
}
