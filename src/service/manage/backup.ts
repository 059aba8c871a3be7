/**
 * Online backups (docs/reference/runtime.md#backups).
 *
 * A backup is a text of lines. Each has a SHA-256 checksum, a space and a JSON value: first the header,
 * then pages of rows, and last `"end"`. A checksum covers its value and the previous checksum, so lines
 * cannot be lost or reordered either.
 */

import { at } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import { sha256 } from '../../base/digest.ts';
import { memoized } from '../../base/memoized.ts';
import { bucketCount, type MovableRole } from '../../language/ir/buckets.ts';
import { type Catalog, type Group, type Listing, NOBODY, withRevoked } from '../client/catalog.ts';
import { pollMs } from '../client/router.ts';
import { type Admin, activeGroups, groupIn } from './admin.ts';
import { spread } from './assignment.ts';
import { intentOf } from './change.ts';
import type { Row } from './group-operator.ts';
import { close, open } from './move.ts';
import { outboxesOf, placeOf, Refusal, type Release } from './release.ts';
import { footprintsOf, requireHosts, requireRoom } from './room.ts';
import { readAllBuckets } from './snapshots.ts';
import { bucketsOfRows, conversionOf, requireSameProgram } from './upgrade.ts';
import { hasSameBuckets } from './upgrade-trial.ts';

const BACKUP_SCHEMA = 'compart/backup@1';

export interface Backup {
  /** The program whose rows these are. */
  readonly release: Release;
  /** By replicated role. */
  readonly rows: readonly (readonly Row[])[];
  /** The number of snapshots that it consists of. Each is one point of one log. */
  readonly snapshots: number;
  /** The backups of earlier compilers lack it. */
  readonly revoked?: Catalog['revoked'] | undefined;
}

const rowsPerLine = 100;
/** The time that new groups get to start. */
const startMs = 300_000;
/** If no replica tells which request ids are handed out, a restoration skips this many. */
const idsSkipped = 2 ** 44;

/** Each bucket is in the backup once, even if it moves meanwhile. */
export async function takeBackup(admin: Admin): Promise<Backup> {
  const listing = await admin.read();
  if (listing.owners.includes(NOBODY))
    throw new Refusal('the deployment is still starting; `optimize status` shows its progress');
  // An upgrade that has moved nothing leaves the old version to save.
  const release = await admin.releaseOf(groupIn(listing.catalog, at(listing.owners, 0)));
  const rows: (readonly Row[])[] = [];
  let snapshots = 0;
  const requireRelease = memoized(async (group: Group): Promise<true> => {
    const running = await admin.releaseOf(group);
    if (running.version === release.version && hasSameBuckets(running, release)) return true;
    throw new Refusal('an upgrade is in progress. Finish it with `optimize apply` first');
  });
  for (const role of release.roles) {
    const parts = await readAllBuckets(admin, release, role, requireRelease);
    snapshots += parts.length;
    // An outbox has rows only during a move, and a backup has no messages.
    const outboxes = outboxesOf(role);
    rows.push(parts.flat().filter(([table]) => !outboxes.includes(table)));
  }
  return { release, rows, snapshots, revoked: (await admin.read()).catalog.revoked };
}

/** Counts the facts of the program's own relations. */
export function factsIn({ release, rows }: Pick<Backup, 'release' | 'rows'>): number {
  const counts = release.roles.map(({ tables }, role) => {
    const own = new Set(tables.filter(({ kind }) => kind === 'declared').map(({ name }) => name));
    return at(rows, role).filter(([table]) => own.has(table)).length;
  });
  return sum(counts);
}

export function* backupLines({ rows, ...header }: Backup): Iterable<string> {
  let checksum = '';
  const line = (value: unknown): string => {
    // Later versions of Node.js end a line at these two characters.
    const text = JSON.stringify(value)
      .replaceAll('\u2028', '\\u2028')
      .replaceAll('\u2029', '\\u2029');
    checksum = sha256(checksum + text);
    return `${checksum} ${text}\n`;
  };
  yield line({ schema: BACKUP_SCHEMA, ...header });
  for (const [role, all] of rows.entries()) {
    for (let first = 0; first < all.length; first += rowsPerLine) {
      yield line([role, all.slice(first, first + rowsPerLine)]);
    }
  }
  yield line('end');
}

/** Rejects with `Refusal` unless the lines are a whole, intact backup. `file` appears in its message. */
export async function parseBackup(lines: AsyncIterable<string>, file: string): Promise<Backup> {
  const values: unknown[] = [];
  let checksum = '';
  for await (const line of lines) {
    const text = line.slice(line.indexOf(' ') + 1);
    if (values.length === 0 && !text.startsWith(`{"schema":"${BACKUP_SCHEMA}"`)) break;
    checksum = sha256(checksum + text);
    if (!line.startsWith(`${checksum} `)) {
      throw new Refusal(
        `${file}:${values.length + 1} is damaged or cut off: its checksum is wrong. Use another copy`,
      );
    }
    values.push(JSON.parse(text));
  }
  if (values.length === 0)
    throw new Refusal(`${file} is no backup. \`optimize backup\` writes one`);
  if (values.at(-1) !== 'end')
    throw new Refusal(
      `${file} is incomplete: it ends after line ${values.length}. Use another copy`,
    );
  const header = values[0] as Omit<Backup, 'rows'>;
  const pages = values.slice(1, -1) as [number, Row[]][];
  const rows = header.release.roles.map((_, role) =>
    pages.flatMap(([of, page]) => (of === role ? page : [])),
  );
  return { ...header, rows };
}

/** A backup that is converted for a deployment. */
export interface Restoration extends Pick<Backup, 'release' | 'rows' | 'revoked'> {
  readonly before: Listing;
  /** By role: the tables that keep their initial facts. */
  readonly kept: readonly (readonly string[])[];
  readonly notes: readonly string[];
}

/** Changes nothing. Rejects with `Refusal` if the deployment cannot hold the backup. */
export async function planRestoration(
  admin: Admin,
  backup: Backup,
  mapping: string | null,
): Promise<Restoration> {
  const before = await admin.read();
  const to = await admin.activeRelease(before);
  const { release: from, rows: saved } = withBucketsOf(to, backup);
  requireSameProgram(from, to);
  for (const { hosts } of activeGroups(before.catalog)) requireHosts(before.catalog.room, hosts);
  const rehashes = mapping !== null || !hasSameBuckets(from, to);
  const owners = evenOwners(activeGroups(before.catalog));
  const atMs = admin.wallMs();
  const converted = to.roles.map(async (role, index) => {
    const conversion = await conversionOf({
      from,
      to,
      bucket: role.lo,
      mapping,
      rehashes,
      atMs,
      admin,
    });
    const rows = conversion.convert(at(saved, index), role);
    requireRoom(
      footprintsOf(rows, bucketsOfRows(to, role.lo, admin.functions)),
      owners,
      before.catalog.room,
      to,
    );
    // The messages of the start go on, as they would after a restart.
    return {
      rows,
      kept: [...conversion.kept(rows), ...outboxesOf(role)],
      notes: conversion.changes,
    };
  });
  const roles = await Promise.all(converted);
  const rows = roles.map((each) => each.rows);
  return {
    before,
    release: to,
    revoked: backup.revoked,
    rows,
    kept: roles.map(({ kept }) => kept),
    notes: [...new Set(roles.flatMap(({ notes }) => notes))],
  };
}

/** An earlier compiler may have divided the buckets among the same roles in another way. */
function withBucketsOf(to: Release, { release, rows }: Backup): Pick<Backup, 'release' | 'rows'> {
  const parts = release.roles.map((role, index) => {
    const { lo, hi } = to.roles.find((each) => placeOf(each) === placeOf(role)) ?? role;
    return { role: { ...role, lo, hi }, rows: at(rows, index) };
  });
  parts.sort((a, b) => a.role.lo - b.role.lo);
  return {
    release: { ...release, roles: parts.map(({ role }) => role) },
    rows: parts.map((part) => part.rows),
  };
}

/**
 * Loads the rows into new groups, and then gives them all buckets in one step. Until then the old groups
 * serve, so an interruption changes no data. The old groups need no quorum.
 */
export async function restore(admin: Admin, restoration: Restoration): Promise<void> {
  const { catalog: old } = restoration.before;
  const overtaken = new Refusal(
    'the deployment was changed meanwhile, and nothing is restored. Try again',
  );
  const added = activeGroups(old).map(
    ({ address: _, ...group }, index): Group => ({
      ...group,
      id: old.nextGroup + index,
      state: 'restoring',
    }),
  );
  const ids = added.map(({ id }) => id);
  // Two restorations must not share their groups, so only a confirmed change counts.
  for (let isAdded = false; !isAdded; ) {
    const { catalog, revision } = await admin.read();
    if (intentOf(catalog) !== intentOf(old)) throw overtaken;
    const groups = [...catalog.groups.filter(({ state }) => state !== 'restoring'), ...added];
    // The revocations are in force before the groups exist that will hold the data.
    const extended = {
      ...withRevoked(catalog, restoration.revoked),
      groups,
      nextGroup: old.nextGroup + added.length,
    };
    isAdded = await admin.change('update', revision, JSON.stringify(extended), []);
  }
  const ownIn = ({ catalog }: Listing): readonly Group[] => {
    const own = catalog.groups.filter(({ id, state }) => ids.includes(id) && state !== 'retiring');
    if (own.length < ids.length) throw overtaken;
    return own;
  };
  while (ownIn(await admin.read()).some(({ address }) => address === undefined))
    await admin.pause(200);
  const owners = evenOwners(added);
  // A program whose members close has one group.
  const first = at(ownIn(await admin.read()), 0);
  const closing = await admin.closingIn(first);
  await Promise.all(closing.map((each) => each.latestMove(startMs)));
  await close(admin, first.id, closing, loadEpoch);
  for (const [index, role] of restoration.release.roles.entries()) {
    await load(admin, restoration, { role, index, owners, groups: ownIn(await admin.read()) });
  }
  await open(closing, loadEpoch);
  await admin.edit((listing) => {
    const { catalog } = listing;
    const own = ownIn(listing);
    const stateOf = (group: Group): Group['state'] => (own.includes(group) ? 'active' : 'retiring');
    const groups = catalog.groups.map((each) =>
      each.isDirectory ? each : { ...each, state: stateOf(each) },
    );
    return {
      ...catalog,
      groups,
      wanted: [...owners, at(catalog.wanted, bucketCount)],
      problem: undefined,
    };
  }, owners);
  // Until the old groups have stopped, a client with an old copy of the directory could still use them.
  const isOld = ({ id, isDirectory }: Group): boolean => !isDirectory && id < old.nextGroup;
  do await admin.pause(2 * pollMs);
  while ((await admin.read()).catalog.groups.some(isOld));
}

/** No move of the directory has so low an epoch. */
const loadEpoch = 1;

/** Gives each group one range of buckets. */
function evenOwners(groups: readonly Group[]): readonly number[] {
  return spread(
    Array<number>(bucketCount).fill(0),
    groups.map(({ id }) => id),
  );
}

interface Loading {
  readonly role: MovableRole;
  readonly index: number;
  readonly owners: readonly number[];
  readonly groups: readonly Group[];
}

async function load(
  admin: Admin,
  { release, rows, kept, before }: Restoration,
  { role, index, owners, groups }: Loading,
): Promise<void> {
  const bucketOf = bucketsOfRows(release, role.lo, admin.functions);
  const byGroup = groupBy(at(rows, index), (row) => owners[bucketOf(row) ?? -1]);
  const sessions = byGroup.get(undefined) ?? [];
  const ledgers = await laterLedgers(admin, before, role, sessions);
  const loaded = groups.map(async (group) => {
    const operator = await admin.operatorOf(group, role.lo);
    const range = role.isKeyed
      ? { lo: owners.indexOf(group.id), hi: owners.lastIndexOf(group.id) + 1 }
      : role;
    const move = { epoch: loadEpoch, ...range };
    await operator.latestMove(startMs);
    await operator.enter('receiving', move);
    await operator.stage(move.epoch, [...(byGroup.get(group.id) ?? []), ...sessions, ...ledgers]);
    await operator.enter('adopted', move, at(kept, index));
  });
  await Promise.all(loaded);
}

/** Running clients have request ids from after the backup, and their next ones must be higher still. */
async function laterLedgers(
  admin: Admin,
  listing: Listing,
  role: MovableRole,
  sessions: readonly Row[],
): Promise<readonly Row[]> {
  if (role.tables.every(({ name }) => name !== '#ledger')) return [];
  const issuer = await admin.operatorOf(
    groupIn(listing.catalog, at(listing.owners, role.lo)),
    role.lo,
  );
  const running = (await issuer.inspect()).flatMap((each) => each?.issued ?? []);
  const saved = sessions
    .filter(([table]) => table === '#ledger')
    .map(([, [issued]]) => issued as number);
  // The old groups hand out more ids until the switch.
  return [
    [
      '#ledger',
      [Math.max(0, ...running, ...saved) + (running.length > 0 ? 2 ** 38 : idsSkipped), 0, 0],
    ],
  ];
}
