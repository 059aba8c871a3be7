/** Converts the present state on trial, so that bad data is found before anything moves. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import { variablesOf } from '../../language/ir/expression.ts';
import type { Listing, Upgrade } from '../client/catalog.ts';
import { type Admin, activeGroups, servingGroups } from './admin.ts';
import { Refusal, type Release, type Target } from './release.ts';
import { requireRoom, type StateSize, sizeOfRows } from './room.ts';
import { readBuckets } from './snapshots.ts';
import { conversionOf } from './upgrade.ts';

/** The groups that run one other version than the wanted one. */
interface Outdated {
  readonly from: Release;
  readonly groups: readonly number[];
}

export interface Trial {
  /** By the number of each outdated group. */
  readonly upgrades: ReadonlyMap<number, Upgrade>;
  /** What happens to the state, in sentences. */
  readonly notes: readonly string[];
}

/** Changes nothing. Rejects with `Refusal`. An unfinished upgrade may have left several versions. */
export async function tryUpgrade(
  admin: Admin,
  listing: Listing,
  { release: to, groups }: Target,
  mapping: string | null,
): Promise<Trial> {
  const versions = await outdatedVersions(admin, listing, to);
  const mapped = mapping === null ? undefined : await versionToMap(admin, versions, to);
  const upgrades = new Map<number, Upgrade>();
  const notes: string[] = [];
  for (const version of versions) {
    const isMapped = version === mapped;
    const { changes, rehashes, sizes } = await convertAll(
      admin,
      version,
      to,
      isMapped ? mapping : null,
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
    for (const size of sizes) requireRoom(size, rehashes ? 1 : groups, listing.catalog.room);
    const prefix = versions.length > 1 ? `from version ${version.from.version}: ` : '';
    notes.push(...Array.from(changes, (change) => prefix + change));
    for (const id of version.groups) upgrades.set(id, { isMapped, rehashes });
  }
  if (mapping !== null && mapped === undefined)
    notes.push('the mapping is not used, because this version runs already');
  return { upgrades, notes };
}

/** The oldest version comes first. */
async function outdatedVersions(
  admin: Admin,
  listing: Listing,
  to: Release,
): Promise<readonly Outdated[]> {
  // An active group can get buckets until the change is submitted.
  const holders = new Set([...servingGroups(listing), ...activeGroups(listing.catalog)]);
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

/** A mapping is written for one version: the oldest that cannot do without, or else the oldest. */
async function versionToMap(
  { functions }: Admin,
  versions: readonly Outdated[],
  to: Release,
): Promise<Outdated | undefined> {
  for (const version of versions) {
    const plain = { from: version.from, to, mapping: null, rehashes: false, functions };
    const outcomes = await Promise.allSettled(
      to.roles.map(({ lo }) => conversionOf({ ...plain, bucket: lo })),
    );
    if (outcomes.some(({ status }) => status === 'rejected')) return version;
  }
  return versions[0];
}

async function convertAll(
  admin: Admin,
  { from, groups }: Outdated,
  to: Release,
  mapping: string | null,
) {
  const { functions } = admin;
  const changes = new Set<string>();
  const sizes: StateSize[] = [];
  let rehashes = !hasSameBuckets(from, to);
  for (const role of to.roles) {
    const conversion = await conversionOf({
      from,
      to,
      bucket: role.lo,
      mapping,
      rehashes,
      functions,
    });
    const rows = (await readBuckets(admin, from, role, ({ id }) => groups.includes(id))).flat();
    sizes.push(sizeOfRows(conversion.convert(rows, role)));
    rehashes ||= rows.some(conversion.changesBucket);
    for (const change of conversion.changes) changes.add(change);
  }
  return { changes, rehashes, sizes };
}

/** Checks that the requests and relations of both releases compute their buckets alike. */
export function hasSameBuckets(from: Release, to: Release): boolean {
  const rulesOf = ({ roles, service }: Release): ReadonlyMap<string, string> => {
    const tables = roles
      .flatMap((role) => role.tables)
      .map(({ name, bucket, columns }) => {
        const used = columns.filter(
          (column) => bucket !== null && variablesOf(bucket).includes(column.name),
        );
        return [name, canonicalJson([bucket, used])] as const;
      });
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
