/** Compiles a plan or a program for a managed deployment. */

import { at, defined, invariant } from '../../../base/assert.ts';
import { sum } from '../../../base/collections.ts';
import { sha256 } from '../../../base/digest.ts';
import { ok } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import { wireTopology } from '../../../engine/exec/topology.ts';
import { type BucketRange, bucketCount, type MovableRole } from '../../../language/ir/buckets.ts';
import { parameterValues, withParameters } from '../../../language/ir/constant.ts';
import { type Design, designOf } from '../../../language/ir/design.ts';
import type { Keys } from '../../../language/ir/partition-key.ts';
import { printProgram } from '../../../language/ir/print/program.ts';
import type { Program } from '../../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../../language/ir/schema.ts';
import { machinesOf, membersOf } from '../../../language/ir/size.ts';
import { hasLattice, type SourceTypes } from '../../../language/ir/type.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { bindingPlacement } from '../../../language/plan/wording.ts';
import { bucketTemplates } from '../../../language/replication/buckets.ts';
import { namesOf } from '../../../language/replication/rows.ts';
import { type Versions, withSplitLog } from '../../../language/replication/split-log.ts';
import { unreplicatedWithState, whyImmovable } from '../../../language/replication/unreplicated.ts';
import { parseWithImports } from '../../../language/syntax/link.ts';
import { checkLinked, loadProgram, withBuckets } from '../../../language/syntax/load.ts';
import { findDifferentPart } from '../../../language/syntax/round-trip.ts';
import { describeService } from '../../../service/client/describe.ts';
import { type Release, type Target, withSpread } from '../../../service/manage/release.ts';
import { colocate } from '../../../service/runtime/supervisor/colocation.ts';
import { clausePlaces } from '../../api/clause-places.ts';
import { importsBeside } from '../../api/import-files.ts';
import type { Texts } from '../../api/load.ts';
import { shippedFolders } from '../../api/shipped-folder.ts';

/** A loaded program, or a plan with its document. */
export interface Deployable {
  readonly texts: Texts;
  readonly document?: PlanDocument;
}

/** The rules whose plans can always be managed, as `--rules` takes them. */
export const managedRules = 'batch/commands,partition/groups,read/markers';

const builtinsOfBuckets = ['contains', 'hash', 'ordinal', 'single', 'size', 'slice', 'str'];

const readShipped = importsBeside(`${shippedFolders[0]}/.ir`);

/** Returns why the roles of the plan cannot be put into independent groups, or null if they can. */
function whyInseparable({ texts, document }: Deployable): string | null {
  const { written } = texts.original;
  const roles = written.roles.filter(({ external }) => !external);
  if (roles.every(({ log }) => log === undefined)) {
    return 'it has no replicated role; --tolerate F replicates one';
  }
  const unreplicated = unreplicatedWithState(written);
  const [obstacle] = unreplicated.flatMap((role) => whyImmovable(written, role) ?? []);
  if (obstacle !== undefined) return obstacle;
  if (bucketRanges(written).some(({ lo, hi }) => lo >= hi)) {
    return `it has more than ${bucketCount} members with state`;
  }
  const hidden = written.functions.find(({ name }) => builtinsOfBuckets.includes(name));
  if (hidden !== undefined)
    return `the function \`${hidden.name}\` hides a built-in one that moves need; rename it`;
  if (roles.length > 1 && Object.values(document?.design ?? {}).some(({ keys }) => keys !== null)) {
    return 'it partitions one of several roles; use --no-partition';
  }
  return null;
}

/**
 * Resolves with the reason if the plan can only run as a fixed deployment. `set` has the parameters of a
 * program that is no plan.
 */
export async function targetOf(
  deployable: Deployable,
  set: Readonly<Record<string, number>>,
): Promise<Target | string> {
  const obstacle = whyInseparable(deployable);
  if (obstacle !== null) return obstacle;
  const { texts, document } = deployable;
  const { original, running, base = original } = texts;
  const isSplit = findDifferentPart(base.program, running.program) !== null;
  const design = document?.design ?? {};
  const [only, second] = original.written.roles.filter(({ external }) => !external);
  const role = defined(only, 'the program has a role').name;
  // A single group has buckets too, so that it can grow. Only that search needs the solver.
  const findKeys = async () => (await import('./bucket-keys.ts')).findBucketKeys(original, role);
  const keys = second === undefined ? (designOf(design, role)?.keys ?? (await findKeys())) : null;
  const groups = document?.plan.groups?.[0]?.count ?? 1;
  const release = compileGroup(original.source, {
    name: original.program.name,
    parameters: document?.program.parameters ?? set,
    design: Object.fromEntries(
      Object.entries(design).map(([name, each]) => [name, { ...each, keys: null }]),
    ),
    keys,
    // Several groups have other batchers than their plan, so they cannot follow its placement.
    isColocated: document === undefined || (groups === 1 && running.program.hosts !== undefined),
    hosts: running.program.hosts,
    ...(isSplit && { split: { base: base.program, plan: running.program } }),
    batchersOf: (parameter) =>
      Math.ceil((parameterValues(running.program).get(parameter) ?? 0) / groups),
  });
  if (typeof release === 'string') return `${release}; optimize with --rules ${managedRules}`;
  const capacity = document?.plan.predicted.throughput ?? 0;
  const directory = compileDirectory(release.tolerates);
  const zones = (document && bindingPlacement(document))?.map(({ zone }) => zone);
  const spread = zones && { machines: zones.length, zones: new Set(zones).size };
  return withSpread({ release, groups, capacity, directory }, spread);
}

export function withGroups(target: Target, groups: number): Target {
  return { ...target, groups, capacity: (target.capacity * groups) / target.groups };
}

export function processesOf({ release, groups, directory }: Target): number {
  return groups * release.processes + directory.processes;
}

function compileDirectory(f: number): Release {
  const text = readShipped('std/directory.ir');
  invariant(text.kind === 'ok', 'the directory is shipped');
  const options = {
    name: 'directory',
    // The directory is nearly idle, so its timers would be most of its work.
    parameters: { f, beatMs: 150, reportMs: 400 },
    design: {},
    keys: null,
    isColocated: true,
    batchersOf: () => 0,
  };
  const release = compileGroup(
    { name: 'directory.ir', text: text.value },
    { ...options, isDirectory: true },
  );
  invariant(typeof release !== 'string', 'the directory is no plan');
  return release;
}

/** Each member without a log gets one bucket, and the replicated roles share the others. */
function bucketRanges(written: Program): readonly (BucketRange & { readonly name: string })[] {
  // A new version may declare its roles in another order.
  const replicated = namesOf(written.roles.filter(({ log }) => log !== undefined)).toSorted();
  const others = namesOf(unreplicatedWithState(written)).toSorted();
  const shared = bucketCount - sum(others.map((name) => membersOf(written, name)));
  let hi = 0;
  return [...replicated, ...others].map((name, index) => {
    const lo = hi;
    hi = others.includes(name)
      ? lo + membersOf(written, name)
      : Math.floor(((index + 1) * shared) / replicated.length);
    return { name, lo, hi };
  });
}

interface GroupOptions extends Omit<Release['source'], 'text'> {
  readonly design: Design;
  readonly keys: Keys | null;
  /** False for a plan that gives each node a host. */
  readonly isColocated: boolean;
  readonly hosts?: Program['hosts'];
  /** Returns one group's share of the plan's batchers, given the name of their parameter. */
  readonly batchersOf: (parameter: string) => number;
  readonly isDirectory?: true;
  /** Present if the plan has rewritten the expansion of its design. */
  readonly split?: Omit<Versions, 'group'>;
}

function compileGroup(source: Source, options: GroupOptions): Release | string {
  const { name, parameters, design, keys, batchersOf, isDirectory } = options;
  const { loaded, typed } = checkLinked(
    parseWithImports(source, readShipped, bucketTemplates),
    parameters,
  );
  invariant(loaded.kind === 'ok', 'a program that has loaded loads with the templates too');
  const { written, library } = loaded.value;
  const replicated = written.roles.filter(({ log }) => log !== undefined);
  const ranges = isDirectory
    ? [{ name, lo: bucketCount, hi: bucketCount + 1 }]
    : bucketRanges(written);
  const buckets = new Map(ranges.map(({ name: role, lo, hi }) => [role, { keys, lo, hi }]));
  const expanded = withBuckets(loaded.value, design, buckets);
  const counts = expanded.services.map(({ batchers, batchersMin }) => [
    batchers,
    Math.max(batchersMin, batchersOf(batchers)),
  ]);
  const group = {
    ...withParameters(expanded.program, Object.fromEntries(counts)),
    name,
    invariants: [],
    history: null,
  };
  const merged = options.split
    ? withSplitLog({ ...options.split, group }, [...buckets.keys()])
    : ok(group);
  if (merged.kind === 'err') return merged.error;
  const program = merged.value;
  const text = printProgram(program);
  const reloaded = options.split && loadProgram({ name, text });
  if (reloaded?.kind === 'err')
    return `its rewrites do not fit a group (${reloaded.error.find(({ severity }) => severity === 'error')?.message})`;
  const roles = expanded.movable.toSorted((a, b) => a.lo - b.lo);
  const types = withRowTypes(loaded.value.types, typed, program, roles);
  const identity = library.templates.get('inspection')?.parameterNames.get('groupIdentity');
  return {
    service: describeService(program, types, roles),
    roles,
    facing: facingNodes(program),
    text,
    identityParameter: defined(identity, 'the template declares it'),
    places: clausePlaces({ running: expanded, original: expanded }),
    processes: machinesOf(program),
    ...(options.isColocated && { colocation: colocate(program, options.hosts) }),
    log: `${expanded.services.length > 0 ? 'batched ' : ''}${at(replicated, 0).log}`,
    tolerates: Math.min(...(program.display?.tolerated ?? []).map(([, f]) => f)),
    keys,
    version: versionOf(written, typed, types),
    source: { name, parameters, text: source.text },
  };
}

/** Gives the rows the records and enums of their relations, or of their reply channels. */
function withRowTypes(
  types: SourceTypes,
  typed: Program,
  program: Program,
  roles: readonly MovableRole[],
): SourceTypes {
  const channels = new Map(types.channels);
  for (const role of roles) {
    for (const { name, row, columns } of role.tables) {
      const id = at(defined(channelNamed(program, row), 'a table has a channel').columns, 0);
      const relation = roleNamed(typed, role.name)?.relations.find((each) => each.name === name);
      const reply = types.channels.get(name.replace('#stored/', ''));
      const stored = reply && !hasLattice(reply) ? [at(columns, 0), ...reply] : columns;
      channels.set(row, [id, ...(relation?.columns ?? stored)]);
    }
  }
  return { ...types, channels };
}

function facingNodes(program: Program): Release['facing'] {
  const { nodes } = wireTopology(program, {});
  const entries = program.roles
    .filter(({ external }) => external)
    .map(({ name }) => {
      const partners = program.channels.flatMap(({ from, to }) =>
        [from, to].includes(name) ? [from, to] : [],
      );
      return [name, nodes.filter(({ role }) => partners.includes(role)).map((node) => node.name)];
    });
  return Object.fromEntries(entries);
}

/** Logs, checks and the workload are no part of a version. */
function versionOf(written: Program, typed: Program, { records, enums }: SourceTypes): string {
  const roles = written.roles.map(({ log: _, sequential: __, ...role }) => role);
  const text = printProgram({
    ...written,
    roles,
    invariants: [],
    lemmas: [],
    history: null,
    workload: null,
  });
  const relations = typed.roles.flatMap((role) => role.relations).map(({ columns }) => columns);
  return sha256(
    JSON.stringify([text, [...parameterValues(written)], relations, [...records], [...enums]]),
  ).slice(0, 8);
}
