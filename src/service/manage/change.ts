/** Works out what it takes to bring a deployment to a plan, checks that, and hands it to the controller. */

import { sum } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import { bucketCount } from '../../language/ir/buckets.ts';
import { type Catalog, type Group, groupName, type Listing } from '../client/catalog.ts';
import { type Admin, filesOf, isStopped, packed } from './admin.ts';
import { withTarget } from './assignment.ts';
import { Refusal } from './release.ts';
import { requireHosts } from './room.ts';
import { type GroupStatus, readStatus, type Status } from './status.ts';
import { requireSameProgram } from './upgrade.ts';
import { tryUpgrade, type UpgradeRequest } from './upgrade-trial.ts';

/** A process that is down for this long counts as gone. The supervisor restarts one sooner. */
const goneMs = 6000;
const looksMax = 4;

export interface ChangeRequest extends UpgradeRequest {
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
  const found = await examine(
    () => readStatus(admin, 0),
    (ms) => admin.pause(ms),
  );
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

  const kept: number[] = [];
  // A group that a stopped change could not empty may stay, so the old plan cancels that change.
  const mayStay = ({ id, state }: Group): boolean =>
    state === 'active' || (isStopped(before) && before.owners.includes(id));
  for (const group of catalog.groups.filter(mayStay)) {
    const wanted = group.isDirectory ? target.directory : target.release;
    const running = await admin.releaseOf(group);
    // A group without buckets may still be starting.
    const isDamaged =
      [...before.owners, before.move?.target].includes(group.id) &&
      found.some(({ id, measured }) => id === group.id && measured.down.length > 0);
    const isSame =
      running.code === wanted.code &&
      running.version === wanted.version &&
      running.spread?.zones === wanted.spread?.zones;
    if (isSame && !isDamaged && !replace.includes(groupName(group.id))) kept.push(group.id);
  }
  const files = { data: filesOf(target.release), directory: filesOf(target.directory) };
  const staffed = withTarget(catalog, { ...target, ...files, kept });
  for (const { id, hosts } of staffed.groups) {
    if (id >= catalog.nextGroup) requireHosts(catalog.room, hosts);
  }
  const isStalled = found.some(
    ({ id, measured }) => id === before.move?.target && !measured.hasQuorum,
  );
  const { upgrades, mappedVersion, notes } = await tryUpgrade(
    admin,
    before,
    { ...request, owners: staffed.wanted.slice(0, bucketCount) },
    isStalled ? before.move : null,
  );
  const groups = staffed.groups.map((group) => ({ ...group, upgrade: upgrades.get(group.id) }));
  return {
    ...request,
    before,
    after: {
      ...staffed,
      groups,
      capacity: target.capacity,
      mapping: mapping === null ? undefined : packed(mapping).name,
      mappedVersion,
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
  if (mapping !== null) await admin.write(packed(mapping));
  const { catalog } = await admin.edit((listing) => {
    const latest = listing.catalog;
    const isResumed = isStopped(before) && !isStopped(listing);
    if (isResumed || intentOf(latest) !== intentOf(before.catalog)) return latest;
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

/**
 * Looks again after a pause, so that a member that is only restarting does not get its group replaced.
 * The members of a stopping host go down one by one, so a newly found one earns another look.
 */
export async function examine(
  look: () => Promise<Status>,
  pause: Admin['pause'],
): Promise<readonly GroupStatus[]> {
  const first = await look();
  if (first.verdict === 'healthy' || first.verdict === 'changing') return first.groups;
  for (let earlier = first.groups, looks = 2; ; looks++) {
    await pause(goneMs);
    const { groups } = await look();
    const confirmed = groups.map((group) => {
      const wereDown = earlier.find(({ id }) => id === group.id)?.measured.down ?? [];
      const down = group.measured.down.filter((name) => wereDown.includes(name));
      return { ...group, measured: { ...group.measured, down } };
    });
    if (countDown(confirmed) === countDown(groups) || looks === looksMax) return confirmed;
    earlier = groups;
  }
}

function countDown(groups: readonly GroupStatus[]): number {
  return sum(groups.map(({ measured }) => measured.down.length));
}
