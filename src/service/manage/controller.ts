/**
 * The controller makes a deployment match its catalog: it starts groups, moves buckets, and stops the
 * groups that have retired. It has no state of its own. Two at once lose no data, but cancel each other's moves.
 */

import { at } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import { bucketCount, OPERATOR } from '../../language/ir/buckets.ts';
import { backoffMs } from '../client/backoff.ts';
import {
  type Catalog,
  type Group,
  groupName,
  type Listing,
  type Move,
  NOBODY,
} from '../client/catalog.ts';
import { type Admin, groupIn } from './admin.ts';
import { withTarget } from './assignment.ts';
import {
  adoptInitialState,
  conclude,
  open,
  partiesOf,
  recoverDirectory,
  resumeSource,
  transfer,
} from './move.ts';
import { FIRST_GROUP, type Platform } from './platform.ts';
import { Refusal, type Release, roleAt, type Target } from './release.ts';
import { conversionOf } from './upgrade.ts';

const idleMs = 400;
/** A move has about this many rows. Larger ones pause for longer, and each one copies the sessions. */
const moveRows = 10_000;
const moveBucketsMax = 32;
/** After a large move, the groups get this multiple of its time to drop the rows and to catch up. */
const restFactor = 2;
const restRowsMin = moveRows / 4;
const restMsMax = 10_000;
/** A retired group runs for this long after the last move, until clients have read the directory. */
const lingerMs = 1500;

export class Controller {
  /** True once the directory has had the addresses of all groups. */
  hasStartedGroups = false;
  readonly #admin: Admin;
  readonly #platform: Platform;
  readonly #report: (text: string) => void;
  #movedAt = 0;
  #restsUntil = 0;
  /** The rows per bucket in the previous move, or null if the deployment has been idle since. */
  #density: number | null = null;

  constructor(admin: Admin, platform: Platform, report: (text: string) => void) {
    this.#admin = admin;
    this.#platform = platform;
    this.#report = report;
  }

  /** Runs until the admin is closed. `first` counts only for a deployment that does not exist yet. */
  async run(first: Target): Promise<void> {
    const admin = this.#admin;
    let isOpen = false;
    // A move that fails has loaded both groups for nothing, so its attempts back off.
    let failingSince: number | null = null;
    while (!admin.isClosed) {
      try {
        if (!isOpen) await this.#open(first);
        isOpen = true;
        const hasMore = await this.#step();
        failingSince = null;
        if (hasMore) continue;
      } catch (thrown) {
        failingSince ??= admin.now();
        if (!admin.isClosed) await this.#handleFailure(thrown as Error);
      }
      await admin.pause(backoffMs(idleMs, admin.now() - (failingSince ?? admin.now())));
    }
  }

  async #open(first: Target): Promise<void> {
    const admin = this.#admin;
    await this.#platform.open(first);
    const [only, second] = this.#platform.directories;
    if (second !== undefined) await recoverDirectory(admin, this.#platform.directories);
    if (only?.id !== FIRST_GROUP || second !== undefined) return;
    const range = { lo: bucketCount, hi: bucketCount + 1 };
    await adoptInitialState(admin.operatorAt(only, bucketCount), { epoch: 1, ...range });
    const revision = await admin.directory.lookup();
    if (typeof revision !== 'number') return;
    const owners = [...Array<number>(bucketCount).fill(NOBODY), FIRST_GROUP];
    const revoked = { certificates: [], callers: [] };
    const catalog = withTarget(
      {
        groups: [],
        nextGroup: FIRST_GROUP,
        wanted: owners,
        capacity: first.capacity,
        room: this.#platform.room(),
        revoked,
      },
      {
        ...first,
        data: await admin.writeRelease(first.release),
        directory: await admin.writeRelease(first.directory),
        kept: [],
      },
    );
    await admin.change('update', revision, JSON.stringify(catalog), owners);
    // This rejects unless some controller's catalog has arrived.
    await admin.read();
  }

  /** Resolves with whether there may be more to do. */
  async #step(): Promise<boolean> {
    const listing = await this.#startAndStop();
    this.hasStartedGroups = true;
    const { catalog, move } = listing;
    if (move !== null) {
      if (!(await this.#abandonLostParty(listing, move)))
        await conclude(this.#admin, await partiesOf(this.#admin, catalog, move));
      return true;
    }
    if (catalog.problem?.isPermanent || this.#admin.now() < this.#restsUntil) return false;
    const next = await this.#nextMove(listing);
    if (next === null) this.#density = null;
    else await this.#move(catalog, next);
    if (catalog.problem !== undefined) await this.#setProblem(undefined);
    return next !== null;
  }

  /**
   * Ends a move without a group that has lost its quorum, if that group is retired and has no bucket. No
   * client was sent to such a target, and such a source has handed over everything.
   */
  async #abandonLostParty({ catalog, owners }: Listing, move: Move): Promise<boolean> {
    const admin = this.#admin;
    const { source, target, epoch } = move;
    const idle = catalog.groups.find(
      ({ id, state }) =>
        [source, target].includes(id) && state === 'retiring' && !owners.includes(id),
    );
    if (idle === undefined || source === NOBODY) return false;
    const parties = await partiesOf(admin, catalog, move);
    const side = idle.id === target ? 'target' : 'source';
    const answers = await Promise.all(parties.shares.map((share) => share[side]?.hasQuorum()));
    if (!answers.includes(false)) return false;
    if ((await admin.read()).owners.includes(idle.id)) return false;
    // It must never come back and complete the move.
    await this.#platform.remove((id) => id === idle.id);
    await (side === 'target' ? resumeSource(parties) : open(parties.closing.target, epoch));
    await admin.change('finish', epoch);
    this.#report(`gave up ${groupName(idle.id)}, which has no quorum and no buckets`);
    return true;
  }

  async #startAndStop(): Promise<Listing> {
    const admin = this.#admin;
    const listing = await admin.edit(async ({ catalog, owners, move }) => {
      // This comes first, so that a new group never accepts a revoked certificate.
      await this.#platform.publishRevoked(catalog.revoked.certificates);
      const mayStop = admin.now() - this.#movedAt > lingerMs;
      const busy = [...owners, move?.source, move?.target];
      const isNeeded = ({ id, state }: Group) =>
        state !== 'retiring' || busy.includes(id) || !mayStop;
      const groups: Group[] = [];
      for (const group of catalog.groups.filter(isNeeded)) {
        const release = await admin.releaseOf(group);
        const isCrowded = group.hosts.pool === 'shared' && catalog.room.sharesHosts === false;
        const hosts = isCrowded ? { ...group.hosts, pool: 'own' as const } : group.hosts;
        const address = await this.#platform.start(group.id, release, hosts);
        groups.push({ ...group, address });
      }
      return { ...catalog, room: this.#platform.room(), groups };
    });
    const { groups, nextGroup } = listing.catalog;
    const directories = await admin.directory.contactsOf(groups.filter((each) => each.isDirectory));
    await this.#platform.publishDirectories(directories);
    await this.#platform.remove((id) => id < nextGroup && groups.every((each) => each.id !== id));
    return listing;
  }

  /** The directory moves first, because every other move needs it. */
  async #nextMove({ catalog, owners, revision: epoch }: Listing): Promise<Move | null> {
    const rehashing = catalog.groups.filter(
      ({ id, upgrade }) => upgrade?.rehashes && owners.includes(id),
    );
    const wanted = nextOwners(catalog, rehashing);
    const lo = [bucketCount, ...owners.keys()].find((bucket) => owners[bucket] !== wanted[bucket]);
    if (lo === undefined) return null;
    const [source, target] = [at(owners, lo), at(wanted, lo)];
    const role = roleAt(await this.#admin.releaseOf(groupIn(catalog, target)), lo);
    if (role.channels.turn !== undefined) return { epoch, lo, hi: bucketCount, source, target };
    const movesAtOnce = !role.isKeyed || rehashing.length === 1;
    if (movesAtOnce) return { epoch, lo, hi: role.hi, source, target };
    const hiMax = source === NOBODY ? role.hi : Math.min(lo + this.#bucketsPerMove(), role.hi);
    let hi = lo + 1;
    while (hi < hiMax && owners[hi] === source && wanted[hi] === target) hi += 1;
    return { epoch, lo, hi, source, target };
  }

  /** Estimates how many buckets hold `moveRows` rows. The first move is small, to find that out. */
  #bucketsPerMove(): number {
    if (this.#density === null) return 1;
    return Math.min(Math.floor(moveRows / this.#density), moveBucketsMax);
  }

  async #move(catalog: Catalog, move: Move): Promise<void> {
    const admin = this.#admin;
    const { epoch, lo, hi, source, target } = move;
    const { shares, closing } = await partiesOf(admin, catalog, move);
    const prepared = shares.map(async (share) => {
      // Only both groups together can end a move, so none begins with a group that is down.
      await Promise.all([share.source?.latestMove(), share.target.latestMove()]);
      return { ...share, conversion: await this.#conversion(catalog, share.move) };
    });
    const parties = { shares: await Promise.all(prepared), closing };
    if (!(await admin.change('begin', epoch, lo, hi, source, target))) return;
    const startedAt = admin.now();
    try {
      const rows = await transfer(admin, parties);
      if (source === NOBODY) return;
      this.#density = lo === bucketCount ? null : rows / (hi - lo);
      const tookMs = Math.round(admin.now() - startedAt);
      if (rows > restRowsMin)
        this.#restsUntil = admin.now() + Math.min(restFactor * tookMs, restMsMax);
      this.#report(`moved ${moveText(move)}: ${counted(rows, 'row')} in ${tookMs} ms`);
    } finally {
      await conclude(admin, parties);
      this.#movedAt = admin.now();
    }
  }

  async #conversion(catalog: Catalog, move: Move) {
    if (move.source === NOBODY) return undefined;
    const admin = this.#admin;
    const [source, target, bucket] = [
      groupIn(catalog, move.source),
      groupIn(catalog, move.target),
      move.lo,
    ];
    const upgrade = target.state === 'active' ? source.upgrade : undefined;
    const mapping = (upgrade?.isMapped && catalog.mapping) || null;
    const rehashes = upgrade?.rehashes === true;
    const [from, to] = [await admin.releaseOf(source), await admin.releaseOf(target)];
    const tablesOf = (release: Release): string =>
      `${roleAt(release, bucket).tables.map(({ name }) => name)}`;
    if (from.version === to.version && tablesOf(from) === tablesOf(to) && !rehashes)
      return undefined;
    const text = mapping && (await admin.directory.file<string>(mapping, OPERATOR));
    const { atMs = admin.wallMs(), kept } = upgrade ?? {};
    return conversionOf({ from, to, bucket, mapping: text, rehashes, atMs, kept, admin });
  }

  async #handleFailure(error: Error): Promise<void> {
    this.#report(error.message);
    try {
      if (this.#platform.directories.length > 1)
        await recoverDirectory(this.#admin, this.#platform.directories);
      await this.#setProblem({ text: error.message, isPermanent: error instanceof Refusal });
    } catch {
      // The next step fails too, and reports why.
    }
  }

  async #setProblem(problem: Catalog['problem']): Promise<void> {
    await this.#admin.edit(({ catalog }) => ({ ...catalog, problem }));
  }
}

/**
 * Returns where each bucket should go next. Facts can change their bucket only while one group has
 * all of them, so several `rehashing` groups first gather their buckets in one.
 */
function nextOwners({ wanted }: Catalog, rehashing: readonly Group[]): readonly number[] {
  if (rehashing.length < 2) return wanted;
  return wanted.map((id, bucket) => (bucket < bucketCount ? at(rehashing, 0).id : id));
}

/** Returns a text such as `buckets 0-15 from g2 to g3`. */
export function moveText({ lo, hi, source, target }: Move): string {
  const range = hi === lo + 1 ? `bucket ${lo}` : `buckets ${lo}-${hi - 1}`;
  return `${lo === bucketCount ? 'the directory' : range} from ${groupName(source)} to ${groupName(target)}`;
}
