/** Converts and weighs the present state on trial, so that bad data is found before anything moves. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import type { BucketRange } from '../../language/ir/buckets.ts';
import { variablesOf } from '../../language/ir/expression.ts';
import {
  type Catalog,
  type Group,
  groupName,
  type Listing,
  type Upgrade,
} from '../client/catalog.ts';
import { type Admin, activeGroups, groupIn, isStopped, servingGroups } from './admin.ts';
import { Refusal, type Release, type Target } from './release.ts';
import { type Footprint, footprintsOf, requireRoom } from './room.ts';
import { readAllBuckets, readBuckets } from './snapshots.ts';
import { bucketsOfRows, type ConversionOptions, conversionOf } from './upgrade.ts';

/** The groups that run one other version than the wanted one. */
interface Outdated {
  readonly from: Release;
  readonly groups: readonly number[];
}

type RoleFootprints = readonly (readonly Footprint[])[];
type Selection = (group: Group, bucket: number) => boolean;

export interface UpgradeRequest {
  readonly target: Target;
  readonly mapping: string | null;
  /** The version that the mapping converts. It is needed only if several others run. */
  readonly mappingFrom?: string | undefined;
}

export interface Trial {
  /** By the number of each outdated group. */
  readonly upgrades: ReadonlyMap<number, Upgrade>;
  readonly mappedVersion: string | undefined;
  /** What happens to the state, in sentences. */
  readonly notes: readonly string[];
}

/**
 * Changes nothing. Rejects with `Refusal`. An unfinished upgrade may have left several versions. The
 * buckets of a `stalled` move cannot be read, so they are checked only when they move again.
 * `owners` has the future group of each bucket.
 */
export async function tryUpgrade(
  admin: Admin,
  listing: Listing,
  request: UpgradeRequest & { readonly owners: readonly number[] },
  stalled: BucketRange | null,
): Promise<Trial> {
  const { mapping, target } = request;
  const { release: to, groups } = target;
  const versions = await outdatedVersions(admin, listing, to);
  const isResumed = (await admin.activeRelease(listing)).version === to.version;
  const mapped = versionToMap(listing.catalog, versions, request, isResumed);
  const upgrades = new Map<number, Upgrade>();
  const notes: string[] = [];
  const weighed: RoleFootprints[] = [];
  const nowMs = admin.wallMs();
  for (const version of versions) {
    // The remaining buckets are converted like those that have moved.
    const begun = isResumed ? groupIn(listing.catalog, at(version.groups, 0)).upgrade : undefined;
    const atMs = begun?.atMs ?? nowMs;
    const isMapped = version === mapped;
    const { changes, rehashes, footprints, kept } = await convertAll(
      admin,
      version,
      { to, mapping: isMapped ? mapping : null, atMs, kept: begun?.kept },
      stalled,
    );
    if (
      rehashes &&
      servingGroups(listing).some(
        ({ id }) => listing.owners.includes(id) && !version.groups.includes(id),
      )
    ) {
      throw new Refusal('facts would change their bucket, but some buckets have moved already');
    }
    if (rehashes)
      changes.add(
        'facts change their bucket, so all buckets gather in one group and pause together',
      );
    weighed.push(footprints);
    const prefix = versions.length > 1 ? `from version ${version.from.version}: ` : '';
    notes.push(...Array.from(changes, (change) => prefix + change));
    for (const id of version.groups) upgrades.set(id, { isMapped, rehashes, atMs, kept });
  }
  // An estimate must not stand in the way of a repair or of growth.
  if (versions.length > 0 || groups < activeGroups(listing.catalog).length) {
    const current = listing.catalog.groups.map(({ id }) => id).filter((id) => !upgrades.has(id));
    weighed.push(await weighAll(admin, to, selection(current, stalled)));
    const gathers = [...upgrades.values()].some(({ rehashes }) => rehashes);
    requireRoomAfter(listing, weighed, request.owners, gathers, to);
  }
  if (mapping !== null && mapped === undefined)
    notes.push('the mapping is not used, because nothing is left for it to convert');
  if (stalled !== null && versions.length > 0)
    notes.push('the buckets of the stalled move are checked only when they move');
  return { upgrades, mappedVersion: mapped?.from.version ?? listing.catalog.mappedVersion, notes };
}

/** Throws `Refusal` unless each role fits into its future groups, or into one if all buckets gather. */
function requireRoomAfter(
  { catalog }: Listing,
  weighed: readonly RoleFootprints[],
  wanted: readonly number[],
  gathers: boolean,
  to: Release,
): void {
  const owners = wanted.map((id) => (gathers ? at(wanted, 0) : id));
  for (const role of at(weighed, 0).keys()) {
    const footprints = weighed.flatMap((each) => at(each, role));
    requireRoom(footprints, owners, catalog.room, to);
  }
}

async function outdatedVersions(
  admin: Admin,
  listing: Listing,
  to: Release,
): Promise<readonly Outdated[]> {
  // An active group can get buckets until the change is submitted.
  const receivers = isStopped(listing) ? [] : activeGroups(listing.catalog);
  const holders = new Set([...servingGroups(listing), ...receivers]);
  const all = await Promise.all(
    Array.from(holders, async (group) => ({ id: group.id, from: await admin.releaseOf(group) })),
  );
  const outdated = all.filter(
    ({ from }) => from.version !== to.version || !hasSameBuckets(from, to),
  );
  return Array.from(groupBy(outdated, ({ from }) => from.version).values(), (some) => ({
    from: at(some, 0).from,
    groups: some.map(({ id }) => id),
  }));
}

/** A mapping is written for one version. It may fit another and corrupt it, so this never guesses. */
function versionToMap(
  catalog: Catalog,
  versions: readonly Outdated[],
  { mapping, mappingFrom }: UpgradeRequest,
  isResumed: boolean,
): Outdated | undefined {
  const unfinished = versions.find(({ groups }) =>
    groups.some((id) => groupIn(catalog, id).upgrade?.isMapped),
  );
  if (mapping === null) {
    if (unfinished === undefined) return undefined;
    throw new Refusal(
      `a mapping has not yet converted all of version ${unfinished.from.version}. Give --mapping again`,
    );
  }
  if (versions.length === 0) return undefined;
  const named = versions.find(({ from }) => from.version === mappingFrom);
  if (named !== undefined) return named;

  // A repeated command keeps its first choice, even if that version has left and another remains.
  const isSameChoice = mappingFrom === undefined || mappingFrom === catalog.mappedVersion;
  if (isResumed && catalog.mapping !== undefined && isSameChoice) return unfinished;

  if (versions.length === 1 && mappingFrom === undefined) return versions[0];
  const choices = versions.map(
    ({ from, groups }) => `${from.version} (${groups.map(groupName).join(', ')})`,
  );
  throw new Refusal(
    `--mapping NAME@VERSION must name the version that the mapping converts: ${choices.join(' or ')}`,
  );
}

function selection(groups: readonly number[], stalled: BucketRange | null): Selection {
  return ({ id }, bucket) =>
    groups.includes(id) && (stalled === null || bucket < stalled.lo || bucket >= stalled.hi);
}

/** A sample would miss a few large values, so this reads all facts. It keeps one snapshot at a time. */
async function weighAll(
  admin: Admin,
  release: Release,
  isSelected: Selection,
): Promise<RoleFootprints> {
  const weighed = release.roles.map(async (role) => {
    const bucketOf = bucketsOfRows(release, role.lo, admin.functions);
    const footprints: Footprint[] = [];
    for await (const rows of readBuckets(admin, release, role, isSelected))
      footprints.push(...footprintsOf(rows, bucketOf));
    return footprints;
  });
  return Promise.all(weighed);
}

async function convertAll(
  admin: Admin,
  { from, groups }: Outdated,
  options: Pick<ConversionOptions, 'to' | 'mapping' | 'atMs' | 'kept'>,
  stalled: BucketRange | null,
) {
  const { to } = options;
  const changes = new Set<string>();
  const kept: Record<number, readonly string[]> = {};
  const footprints: (readonly Footprint[])[] = [];
  let rehashes = !hasSameBuckets(from, to);
  for (const role of to.roles) {
    const conversion = await conversionOf({ ...options, from, bucket: role.lo, rehashes, admin });
    const rows = (await readAllBuckets(admin, from, role, selection(groups, stalled))).flat();
    const converted = conversion.convert(rows, role);
    footprints.push(footprintsOf(converted, bucketsOfRows(to, role.lo, admin.functions)));
    kept[role.lo] = conversion.kept(converted);
    rehashes ||= rows.some(conversion.changesBucket);
    for (const change of conversion.changes) changes.add(change);
  }
  return { changes, rehashes, footprints, kept };
}

/** Checks that the requests and relations of both releases compute their buckets alike. */
export function hasSameBuckets(from: Release, to: Release): boolean {
  const rulesOf = ({ roles, service }: Release): ReadonlyMap<string, string> => {
    const tables = roles.flatMap((role) =>
      role.tables.map(({ name, bucket, columns }) => {
        const used = columns.filter(
          (column) => bucket !== null && variablesOf(bucket).includes(column.name),
        );
        return [`${role.name}.${name}`, canonicalJson([bucket, used])] as const;
      }),
    );
    const inputs = roles.flatMap((role) => Object.entries(role.inputs));
    const functions = (service.declarations?.functions ?? []).map(
      (each) => [each.name, each] as const,
    );
    return new Map([
      ...tables,
      ...[...inputs, ...functions].map(([name, rule]) => [name, JSON.stringify(rule)] as const),
    ]);
  };
  const next = rulesOf(to);
  const isKeyedAlike = (from.keys === null) === (to.keys === null);
  return (
    isKeyedAlike && [...rulesOf(from)].every(([name, rule]) => (next.get(name) ?? rule) === rule)
  );
}
