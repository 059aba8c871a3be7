/** Works out what it takes to bring a deployment to a plan, checks that, and hands it to the controller. */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import { variablesOf } from '../../language/ir/expression.ts';
import { type Catalog, type Group, groupName, type Listing } from '../client/catalog.ts';
import { type Admin, activeGroups, filesOf, packed, servingGroups } from './admin.ts';
import { withTarget } from './assignment.ts';
import { Refusal, type Release, type Target } from './release.ts';
import { requireRoom, type StateSize } from './room.ts';
import { readBuckets } from './snapshots.ts';
import { type GroupStatus, readStatus } from './status.ts';
import { conversionOf, requireSameProgram } from './upgrade.ts';

/** A process that is down for this long counts as gone. The supervisor restarts one sooner. */
const goneMs = 6000;

export interface ChangeRequest {
  readonly target: Target;
  readonly mapping: string | null;
  /** The names of groups to replace although all their members respond. */
  readonly replace: readonly string[];
}

export interface Change extends ChangeRequest {
  readonly before: Listing;
  readonly after: Catalog;
  /** The groups as they were found. `down` has only the members that have stayed down. */
  readonly found: readonly GroupStatus[];
  /** What happens to the state, in sentences. */
  readonly notes: readonly string[];
}

/** Changes nothing. Rejects with `Refusal`, or with `ClientError` if the deployment does not answer. */
export async function planChange(admin: Admin, request: ChangeRequest): Promise<Change> {
  const { target, replace, mapping } = request;
  requireSameProgram(await admin.activeRelease(await admin.read()), target.release);
  const found = await examine(admin);
  const before = await admin.read();
  const { catalog } = before;
  // A group that is gone is no error, so that the same command can be run again.
  const unknown = replace.find(
    (name) => !(Number(/^g([1-9]\d*)$/.exec(name)?.[1]) < catalog.nextGroup),
  );
  if (unknown !== undefined)
    throw new Refusal(`there is no group ${unknown}; \`optimize status\` lists them`);
  const stuck = found.find(({ buckets, measured }) => buckets.length > 0 && !measured.hasQuorum);
  if (stuck !== undefined) {
    throw new Refusal(
      `${stuck.name} has no quorum, so its buckets cannot move. Bring its members back, or restore a backup`,
    );
  }
  const serving = found.filter(({ buckets }) => buckets.length > 0);
  const total = (of: keyof StateSize): number => sum(serving.map(({ measured }) => measured[of]));
  // An estimate must not stand in the way of a repair.
  if (target.groups < activeGroups(catalog).length) {
    requireRoom(
      { facts: total('facts'), characters: total('characters') },
      target.groups,
      catalog.room,
    );
  }

  const kept: number[] = [];
  for (const group of catalog.groups.filter(({ state }) => state === 'active')) {
    const wanted = group.isDirectory ? target.directory : target.release;
    const running = await admin.releaseOf(group);
    // A group without buckets may still be starting.
    const isDamaged =
      before.owners.includes(group.id) &&
      found.some(({ id, measured }) => id === group.id && measured.down.length > 0);
    const isSame = running.text === wanted.text && running.version === wanted.version;
    if (isSame && !isDamaged && !replace.includes(groupName(group.id))) kept.push(group.id);
  }
  const files = { data: filesOf(target.release), directory: filesOf(target.directory) };
  const staffed = withTarget(catalog, { groups: target.groups, ...files, kept });
  const { outdated, notes, rehashes } = await checkUpgrade(admin, before, request);
  const groups = staffed.groups.map(
    ({ upgrade: _, ...group }): Group =>
      outdated.includes(group.id) ? { ...group, upgrade: { rehashes } } : group,
  );
  return {
    ...request,
    before,
    after: {
      ...staffed,
      groups,
      capacity: target.capacity,
      mapping: mapping === null ? undefined : packed(mapping).name,
    },
    found,
    notes,
  };
}

/** Resolves with false if somebody else has submitted another change since this one was planned. */
export async function submitChange(
  admin: Admin,
  { before, after, target, mapping }: Change,
): Promise<boolean> {
  await admin.writeRelease(target.release);
  await admin.writeRelease(target.directory);
  if (mapping !== null) await admin.write(mapping);
  const { catalog } = await admin.edit(({ catalog: latest }) => {
    if (intentOf(latest) !== intentOf(before.catalog)) return latest;
    // Meanwhile, the controller may have started and stopped groups.
    const groups = after.groups.flatMap((group) => {
      const known = latest.groups.find(({ id }) => id === group.id);
      if (known === undefined) return group.id < latest.nextGroup ? [] : [group];
      return [{ ...group, ...(known.address && { address: known.address }) }];
    });
    return { ...after, groups, revoked: latest.revoked };
  });
  return intentOf(catalog) === intentOf(after);
}

/** Returns the part of a catalog that the controller never changes. */
export function intentOf({ groups, nextGroup, wanted, mapping }: Catalog): string {
  const active = groups.filter(({ state }) => state === 'active').map(({ release }) => release);
  return canonicalJson([active, nextGroup, wanted, mapping ?? null]);
}

/** Looks twice, so that a member that is only restarting does not get its group replaced. */
async function examine(admin: Admin): Promise<readonly GroupStatus[]> {
  const first = await readStatus(admin, 0);
  if (first.verdict === 'healthy' || first.verdict === 'changing') return first.groups;
  await admin.pause(goneMs);
  return (await readStatus(admin, 0)).groups.map((group) => {
    const earlier = first.groups.find(({ id }) => id === group.id)?.measured.down ?? [];
    const down = group.measured.down.filter((name) => earlier.includes(name));
    return { ...group, measured: { ...group.measured, down } };
  });
}

/** Converts a snapshot of all outdated groups on trial, so that bad data is found before anything moves. */
async function checkUpgrade(
  admin: Admin,
  listing: Listing,
  { target: { release: to }, mapping }: ChangeRequest,
) {
  // An active group can get buckets until the change is submitted.
  const holders = listing.catalog.groups.filter(
    (each) =>
      servingGroups(listing).includes(each) || (each.state === 'active' && !each.isDirectory),
  );
  const all = await Promise.all(
    holders.map(async (group) => ({ group, from: await admin.releaseOf(group) })),
  );
  const outdated = all.filter(
    ({ from }) => from.version !== to.version || !hasSameBuckets(from, to),
  );
  const notes = new Set<string>();
  let rehashes = outdated.some(({ from }) => !hasSameBuckets(from, to));
  for (const role of outdated.length > 0 ? to.roles : []) {
    const { from } = at(outdated, 0);
    if (outdated.some((each) => each.from.version !== from.version)) {
      throw new Refusal('two other versions are running. Apply one of them first');
    }
    const conversion = await conversionOf({
      from,
      to,
      bucket: role.lo,
      mapping,
      rehashes,
      functions: admin.functions,
    });
    const isOutdated = ({ id }: Group): boolean => outdated.some(({ group }) => group.id === id);
    const rows = (await readBuckets(admin, from, role, isOutdated)).flat();
    conversion.convert(rows, role);
    rehashes ||= rows.some(conversion.changesBucket);
    for (const change of conversion.changes) notes.add(change);
  }
  const isMixed = all.some(
    (each) => !outdated.includes(each) && listing.owners.includes(each.group.id),
  );
  if (rehashes && isMixed)
    throw new Refusal('facts would change their bucket, but some buckets have moved already');
  if (rehashes)
    notes.add('facts change their bucket, so all buckets gather in one group and pause together');
  return { outdated: outdated.map(({ group }) => group.id), notes: [...notes], rehashes };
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
