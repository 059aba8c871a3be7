/** Describes the text of a plan, and that of its directory, as a controller needs them. */

import { at, defined, invariant } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { sha256 } from '../../base/digest.ts';
import { sortedBy } from '../../base/order.ts';
import { wireTopology } from '../../engine/exec/topology.ts';
import type { MovableRole } from '../../language/ir/buckets.ts';
import { parameterValues, withParameters } from '../../language/ir/constant.ts';
import type { Design } from '../../language/ir/design.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { baseRole, channelNamed, isReplicated, roleNamed } from '../../language/ir/schema.ts';
import { idempotentIdMin } from '../../language/ir/sessions.ts';
import { machinesOf, membersOf } from '../../language/ir/size.ts';
import { hasLattice, type SourceTypes } from '../../language/ir/type.ts';
import type { PlanDocument, PlanRole } from '../../language/plan/document.ts';
import { bindingPlacement } from '../../language/plan/machines.ts';
import { bucketTemplates } from '../../language/replication/buckets.ts';
import type { TemplateName } from '../../language/replication/expand.ts';
import { bucketsOf, onlyRoleOf } from '../../language/replication/movable.ts';
import {
  type Checked,
  type Designed,
  loadProgram,
  withDesign,
} from '../../language/syntax/load.ts';
import { describeService } from '../../service/client/describe.ts';
import {
  type Placement,
  programOf,
  type Release,
  type Target,
  withSpread,
} from '../../service/manage/release.ts';
import { colocate } from '../../service/runtime/supervisor/colocation.ts';
import { clausePlaces } from './clause-places.ts';
import { loadDirectory } from './directory.ts';
import { readShipped } from './import-files.ts';
import type { Texts } from './load.ts';

/** Returns the reason if the plan can only have a fixed deployment. */
export function targetOfPlan(texts: Texts, document: PlanDocument): Target | string {
  const { original, running, base } = texts;
  const { design, ir, plan, cost } = document;
  const buckets = bucketsOf(original.written, design ?? {});
  if (buckets.kind === 'err') return buckets.error;
  if (!isReplicated(original.written)) {
    return 'its plan has no log; run the program itself, or optimize it with --tolerate 0';
  }
  if (design === undefined || base === undefined) {
    return 'its plan has no buckets; optimize the program again';
  }
  if (cost.routeClients) return 'its clients address partitions; optimize without --route-clients';
  const groups = plan.groups?.[0]?.count ?? 1;
  const sharesHosts = groups === 1 && running.program.hosts !== undefined;
  const release = releaseOf({ original, running, base }, { text: ir, design, sharesHosts });
  const directory = directoryOf(release.tolerates);
  if (directory.text !== document.directory) {
    return 'its directory is not the one of this version; optimize the program again';
  }
  const placement = placementOf(running.program, base, directory, plan.roles);
  const zones = bindingPlacement(document)?.map(({ zone }) => zone);
  const spread = zones && { machines: zones.length, zones: new Set(zones).size };
  const capacity = plan.predicted.throughput;
  return withSpread({ release, groups, capacity, directory, placement }, spread);
}

/** `loads` is null for a program without a plan, whose members with one number share a host. */
function placementOf(
  program: Program,
  { services }: Designed,
  directory: Release,
  loads: readonly PlanRole[] | null,
): Placement {
  const isShared = loads === null || program.hosts !== undefined;
  const { nodes } = wireTopology(program, {});
  const hosts = colocate(program);
  const byGroup = [...groupBy(nodes, ({ group }) => group).values()];
  const groups = byGroup.map((own) =>
    own.map(({ index }, place) => (isShared ? at(hosts, index) : place)),
  );

  // The members of a role are on different machines, so the directory joins the least busy large one.
  const { nodes: guests } = wireTopology(programOf(directory, 0), {});
  const size = 1 + Math.max(...guests.map(({ member }) => member));
  const batchers = services.map(({ batcher }) => batcher);
  const candidates = program.roles.filter(
    ({ name, external }) =>
      !external && !batchers.includes(baseRole(program, name)) && membersOf(program, name) >= size,
  );
  const loadOf = ({ name }: Role) => loads?.find((each) => each.name === name)?.utilization ?? 0;
  const [role] = sortedBy(candidates, loadOf);
  const first = at(groups, 0);
  const hostOf = (member: number): number => {
    const place = at(byGroup, 0).findIndex(
      (node) => node.role === role?.name && node.member === member,
    );
    return first[place] ?? Math.max(...groups.flat()) + 1 + member;
  };
  // The shift keeps the two likely leaders apart.
  return { groups, directory: guests.map(({ member }) => hostOf((member + 1) % size)), isShared };
}

export function processesOf({ release, groups, directory }: Target): number {
  return groups * release.processes + directory.processes;
}

/** A program that `bucketsOf` accepts gets the optimizer's first design, which only adds the buckets. */
export function targetOfProgram(program: Checked, keys: Keys | null): Target {
  const original = isReplicated(program.written) ? program : withBucketTemplates(program);
  const role = onlyRoleOf(original.written);
  const design = role && keys ? { [role]: { isBatched: false, keys, hasGroups: false } } : {};
  const designed = withDesign(original, design);
  invariant(designed.kind === 'ok', 'the search has expanded these keys');
  const release = releaseOfExpansion(original, designed.value, design);
  const directory = directoryOf(release.tolerates);
  const placement = placementOf(designed.value.program, designed.value, directory, null);
  return { release, groups: 1, capacity: 0, directory, placement };
}

function withBucketTemplates({ source, program }: Checked): Checked {
  const set = Object.fromEntries(parameterValues(program));
  const templates = ['delays', ...bucketTemplates] as const;
  const loaded = loadProgram(source, { set, readImport: readShipped, templates });
  invariant(loaded.kind === 'ok', 'a program that has loaded loads with the templates too');
  return loaded.value;
}

function directoryOf(tolerated: number): Release {
  const { original, base } = loadDirectory(tolerated);
  return releaseOfExpansion(original, base, {});
}

function releaseOfExpansion(original: Checked, base: Designed, design: Design): Release {
  const options = { text: printProgram(base.program), design, sharesHosts: true };
  return releaseOf({ original, running: base, base }, options);
}

interface ReleaseOptions {
  /** The text of `running`. */
  readonly text: string;
  readonly design: Design;
  readonly sharesHosts: boolean;
}

function releaseOf(texts: Required<Texts>, { text, design, sharesHosts }: ReleaseOptions): Release {
  const { original, running, base } = texts;
  const { written, typed, library } = original;
  const nameOf = (template: TemplateName, parameter: string): string | undefined =>
    library.templates.get(template)?.parameterNames.get(parameter);
  // Each group runs apart from the others, and gets its buckets from the controller.
  const settings = [
    ...base.families.map(({ groups }) => [groups, 1]),
    [nameOf('handover', 'fixedBuckets'), 0],
    [nameOf('sessions', 'idsAhead'), idempotentIdMin],
  ];
  const parameters = Object.fromEntries(settings.filter(([name]) => name));
  const { name } = original.program;
  const program = { ...withParameters(running.program, parameters), name };
  const roles = base.movable.toSorted((a, b) => a.lo - b.lo);
  const types = withRowTypes(original.types, typed, program, roles);
  const log = written.roles.find((role) => role.log)?.log ?? 'no log';
  const tolerated = (program.display?.tolerated ?? []).map(([, f]) => f);
  return {
    service: describeService(program, types, roles),
    roles,
    facing: facingNodes(program),
    text,
    parameters,
    code: codeOf(program),
    identityParameter: defined(nameOf('inspection', 'groupIdentity'), 'the template declares it'),
    places: clausePlaces(texts),
    processes: machinesOf(program),
    sharesHosts,
    log: `${base.services.length > 0 ? 'batched ' : ''}${log}`,
    tolerates: tolerated.length === 0 ? 0 : Math.min(...tolerated),
    keys: Object.values(design)[0]?.keys ?? null,
    version: versionOf(written, typed, types),
    source: {
      name,
      parameters: Object.fromEntries(parameterValues(original.program)),
      text: original.source.text,
    },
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

/** Leaves out the checks, and the division of the buckets among groups. */
function codeOf(program: Program): string {
  const text = printProgram({
    ...program,
    parameters: program.parameters.filter(({ name }) =>
      program.roles.every(({ groups }) => groups !== name),
    ),
    roles: program.roles.map(({ groups: _, ...role }) => role),
    channels: program.channels.map(({ group: _, ...channel }) => channel),
    invariants: [],
    history: null,
  });
  return sha256(text);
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
