/** Describes the text of a plan, and that of its directory, as a controller needs them. */

import { at, defined } from '../../base/assert.ts';
import { sha256 } from '../../base/digest.ts';
import { clientFacingNodes, wireTopology } from '../../engine/exec/topology.ts';
import { isStrict, type MovableRole } from '../../language/ir/buckets.ts';
import { parameterValues, withParameters } from '../../language/ir/constant.ts';
import { noLog } from '../../language/ir/design.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import type { Program } from '../../language/ir/program.ts';
import { channelNamed, innerChannels, roleNamed } from '../../language/ir/schema.ts';
import { idempotentIdMin } from '../../language/ir/sessions.ts';
import { machinesOf } from '../../language/ir/size.ts';
import { hasLattice, type SourceTypes } from '../../language/ir/type.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import { bindingPlacement } from '../../language/plan/machines.ts';
import type { TemplateName } from '../../language/replication/expand.ts';
import { bucketsOf } from '../../language/replication/movable.ts';
import type { Checked, Designed } from '../../language/syntax/load.ts';
import { describeService } from '../../service/client/describe.ts';
import { type Release, type Target, withSpread } from '../../service/manage/release.ts';
import { clausePlaces } from './clause-places.ts';
import { directoryFor, type ExpandedProgram, loadDirectory } from './directory.ts';
import type { Texts } from './load.ts';
import { placementOf } from './placement.ts';

/** Returns the reason if the plan can only have a fixed deployment. The directory is the shipped one. */
export function targetOfPlan(texts: Texts, document: PlanDocument): Target | string {
  const { original, running, base } = texts;
  const { design, ir, plan, cost } = document;
  const buckets = bucketsOf(original.written, design ?? {});
  if (buckets.kind === 'err') return buckets.error;
  if (cost.routeClients) return 'its clients address partitions; optimize without --route-clients';
  if (design === undefined || base === undefined || base.movable.length === 0) {
    return 'its plan has no buckets; optimize the program again, with --movable';
  }
  const directory = directoryFor(document);
  const groups = plan.groups?.[0]?.count ?? 1;
  const isShared = running.program.hosts !== undefined;
  const options = { text: ir, sharesHosts: isShared && groups === 1 };
  const service = { ...base, program: running.program };
  const target = {
    release: releaseOf({ original, running, base }, options),
    groups,
    capacity: plan.predicted.throughput,
    directory: releaseOfExpansion(directory),
    placement: placementOf(service, directory.base.program, { isShared, loads: plan.roles }),
  };
  const zones = bindingPlacement(document)?.map(({ zone }) => zone);
  return withSpread(target, zones && { machines: zones.length, zones: new Set(zones).size });
}

/** A program without a plan runs `base`, which only adds the buckets. Its nodes share hosts. */
export function targetOfProgram(original: Checked, base: Designed): Target {
  const release = releaseOfExpansion({ original, base, text: printProgram(base.program) });
  const directory = loadDirectory(release.tolerates);
  const placement = placementOf(base, directory.base.program, { isShared: true, loads: [] });
  return { release, groups: 1, capacity: 0, directory: releaseOfExpansion(directory), placement };
}

function releaseOfExpansion({ original, base, text }: ExpandedProgram): Release {
  return releaseOf({ original, running: base, base }, { text, sharesHosts: true });
}

interface ReleaseOptions {
  /** The text of `running`. */
  readonly text: string;
  readonly sharesHosts: boolean;
}

function releaseOf(texts: Required<Texts>, { text, sharesHosts }: ReleaseOptions): Release {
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
  const gates = base.movable.filter(({ lo, hi }) => lo === hi);
  const roles = base.movable.filter(({ lo, hi }) => lo < hi).toSorted((a, b) => a.lo - b.lo);
  const types = withRowTypes(original.types, typed, program, roles);
  const log = written.roles.find((role) => role.log)?.log ?? noLog;
  const lossyWithin = innerChannels(written).filter(
    (each) => each.from !== each.to && !isStrict(each),
  );
  const tolerated = (program.display?.tolerated ?? []).map(([, f]) => f);
  return {
    service: describeService(program, types, base.movable),
    roles,
    gates,
    facing: facingNodes(program),
    text,
    parameters,
    code: codeOf(program),
    identityParameter: defined(nameOf('inspection', 'groupIdentity'), 'the template declares it'),
    places: clausePlaces(texts),
    processes: machinesOf(program),
    sharesHosts,
    lossyWithin: lossyWithin.map(({ name }) => name),
    log: `${base.services.length > 0 ? 'batched ' : ''}${log}`,
    tolerates: tolerated.length === 0 ? 0 : Math.min(...tolerated),
    keys: Object.values(base.design)[0]?.keys ?? null,
    version: versionOf(written, typed, types),
    source: {
      name,
      parameters: Object.fromEntries(parameterValues(original.program)),
      text: original.source.text,
    },
  };
}

/** Gives the rows the records and enums of their relations, or of their channels. */
function withRowTypes(
  types: SourceTypes,
  typed: Program,
  program: Program,
  roles: readonly MovableRole[],
): SourceTypes {
  const channels = new Map(types.channels);
  for (const role of roles) {
    for (const { name, kind, row, columns } of role.tables) {
      const id = at(defined(channelNamed(program, row), 'a table has a channel').columns, 0);
      const relation = roleNamed(typed, role.name)?.relations.find((each) => each.name === name);
      const reply = types.channels.get(name.replace('#stored/', ''));
      const own = columns.slice(0, kind === 'outbox' ? 2 : 1);
      const stored = reply && !hasLattice(reply) ? [...own, ...reply] : columns;
      channels.set(row, [id, ...(relation?.columns ?? stored)]);
    }
  }
  return { ...types, channels };
}

function facingNodes(program: Program): Release['facing'] {
  const topology = wireTopology(program, {});
  const entries = program.roles
    .filter(({ external }) => external)
    .map((role) => [role.name, clientFacingNodes(topology, [role]).map(({ name }) => name)]);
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
