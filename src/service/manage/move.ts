/**
 * Carries out one move (ADR 64). The groups and the directory decide what is allowed. This code only
 * sends the orders in their sequence and carries the rows, so it may die at any point.
 */

import { at } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { bucketCount } from '../../language/ir/buckets.ts';
import { type Catalog, type Contact, groupName, type Move, NOBODY } from '../client/catalog.ts';
import { drainMs } from '../wire/limits.ts';
import { type Admin, groupIn } from './admin.ts';
import type { GroupOperator, Row } from './group-operator.ts';
import { outboxesOf, Refusal } from './release.ts';
import type { Conversion } from './upgrade.ts';

const loopMs = 500;

/** The share of one role, or of one node without a log, in a move. The first one decides the move. */
export interface Share {
  readonly move: Move;
  readonly source: GroupOperator | null;
  readonly target: GroupOperator;
  /** Absent if both groups have the same tables. */
  readonly conversion?: Conversion | undefined;
}

export interface Parties {
  readonly shares: readonly Share[];
  /** The members of each group that close. Two versions may differ in those that have no state. */
  readonly closing: Readonly<Record<'source' | 'target', readonly GroupOperator[]>>;
}

export async function partiesOf(admin: Admin, catalog: Catalog, move: Move): Promise<Parties> {
  const from = move.source === NOBODY ? null : groupIn(catalog, move.source);
  const to = groupIn(catalog, move.target);
  const shares: Share[] = [];
  for (let { lo } = move; lo < move.hi; ) {
    const source = from && (await admin.operatorOf(from, lo));
    const target = await admin.operatorOf(to, lo);
    const hi = Math.min(move.hi, target.role.hi);
    shares.push({ move: { ...move, lo, hi }, source, target });
    lo = hi;
  }
  const source = from === null ? [] : await admin.closingIn(from);
  return { shares, closing: { source, target: await admin.closingIn(to) } };
}

/**
 * Takes a move up to the adoption, and resolves with the number of rows. Only the caller who has begun
 * the move may do this, and only once.
 */
export async function transfer(admin: Admin, { shares, closing }: Parties): Promise<number> {
  // The others stay closed until the first has adopted, so their adoption decides nothing.
  const inTurn = shares.toReversed();
  const moving = inTurn.flatMap(({ source, ...share }) => (source ? { ...share, source } : []));
  if (moving.length === 0) {
    for (const { target, move } of inTurn) await adoptInitialState(target, move);
    return 0;
  }
  const copies = await Promise.all(moving.map(copy));
  const { move } = at(moving, 0);
  await Promise.all([
    close(admin, move.source, closing.source, move.epoch),
    close(admin, move.target, closing.target, move.epoch),
  ]);
  // A member that restarts before the last release loses its snapshot, so nothing that it sends counts.
  await Promise.all(moving.map(({ source, move }) => source.enter('released', move)));
  const kept = await Promise.all(copies.map(copyChanges));
  for (const [index, { target, move }] of moving.entries())
    await target.enter('adopted', move, kept[index]);
  return sum(copies.map(({ rows }) => rows.length));
}

type Moving = Share & { readonly source: GroupOperator };

/** `rows` are those of the source's snapshot, and `copied` is what the target has got for them. */
type Copy = Moving & Readonly<Record<'rows' | 'copied', readonly Row[]>>;

async function copy(share: Moving): Promise<Copy> {
  const { source, target, move, conversion } = share;
  await target.enter('receiving', move);
  await source.enter('copying', move);
  const { rows } = await source.read(3 * move.epoch);
  const copied = conversion?.convert(rows, move) ?? rows;
  await target.stage(move.epoch, copied);
  return { ...share, rows, copied };
}

/** Resolves with the tables that the adoption leaves alone. */
async function copyChanges({ source, target, move, conversion, rows, copied }: Copy) {
  const { epoch } = move;
  const [gained, lost] = await Promise.all([
    source.read(3 * epoch + 1),
    source.read(3 * epoch + 2),
  ]);
  // A mapping may give different rows the same image, so the difference is taken between the images.
  const latest = conversion?.convert([...without(rows, lost.rows), ...gained.rows], move);
  await Promise.all([
    target.stage(epoch, latest ? without(latest, copied) : gained.rows),
    target.stage(epoch, latest ? without(copied, latest) : lost.rows, true),
  ]);
  return conversion?.kept(latest ?? []);
}

/**
 * Closes a group that moves as a whole, and resolves once no strict message is in flight within it.
 * Rejects with `Refusal` if those go on, because every further attempt would pause the service again.
 */
export async function close(
  admin: Admin,
  group: number,
  operators: readonly GroupOperator[],
  epoch: number,
): Promise<void> {
  await Promise.all(operators.map((each) => each.turn(epoch, 'closed')));
  const drain = (ms: number) => Promise.all(operators.map((each) => each.drain(ms)));
  // A new version may be unable to take over a message, so the loops get some time to end.
  const looping = operators.filter(({ role }) => outboxesOf(role).length > 0);
  if (looping.length > 0) await drain(loopMs).catch(() => null);
  await Promise.all(looping.map((each) => each.turn(epoch, 'held')));
  const beganMs = admin.now();
  await drain(drainMs).catch((thrown) => {
    if (admin.now() - beganMs < drainMs / 2) throw thrown;
    throw new Refusal(
      `the messages between the nodes of ${groupName(group)} do not come to an end. A node is down or overloaded; see \`optimize status\`, and apply again`,
    );
  });
}

/** A group that has seen a later move ignores this. */
export async function adoptInitialState(
  target: GroupOperator,
  move: Omit<Move, 'source' | 'target'>,
): Promise<void> {
  await target.order('receiving', move);
  await target.order(
    'adopted',
    move,
    target.role.tables.map(({ name }) => name),
  );
}

/** Completes a move whose target has adopted, and cancels any other. Anybody may do this at any time. */
export async function conclude(admin: Admin, parties: Parties): Promise<void> {
  const { shares, closing } = parties;
  const { target, move } = at(shares, 0);
  const outcome = await target.order('cancelled', move);
  if (outcome.epoch !== move.epoch) return;
  if (outcome.phase === 'adopted') {
    await admin.change('commit', move.epoch);
    await open(closing.target, move.epoch);
    await Promise.all(shares.map(({ source, move }) => source?.order('dropped', move)));
  } else await resumeSource(parties);
  await admin.change('finish', move.epoch);
}

/** The target must be unable to adopt. A member that is down keeps no other one closed. */
export async function resumeSource({ shares, closing }: Parties): Promise<void> {
  const cancelled = shares.map(({ source, move }) => source?.order('cancelled', move));
  await Promise.all([...cancelled, open(closing.source, at(shares, 0).move.epoch)]);
}

export async function open(members: readonly GroupOperator[], epoch: number): Promise<void> {
  await Promise.all(members.map((each) => each.turn(epoch, 'open')));
}

/** The directory cannot be read between its own release and adoption. This cancels such a move. */
export async function recoverDirectory(admin: Admin, contacts: readonly Contact[]): Promise<void> {
  const asked = contacts.map(async (contact) => {
    const operator = admin.operatorAt(contact, bucketCount);
    return { operator, ...(await operator.latestMove()) };
  });
  const groups = (await Promise.allSettled(asked)).flatMap((each) =>
    each.status === 'fulfilled' ? [each.value] : [],
  );
  for (const source of groups.filter(({ phase }) => phase === 'released')) {
    const move = { epoch: source.epoch, lo: bucketCount, hi: bucketCount + 1 };
    const target = groups.find((each) => each !== source && each.epoch === move.epoch);
    const outcome = await target?.operator.order('cancelled', move);
    if (outcome?.epoch === move.epoch && outcome.phase === 'cancelled')
      await source.operator.order('cancelled', move);
  }
}

function without(rows: readonly Row[], others: readonly Row[]): readonly Row[] {
  const texts = new Set(others.map((row) => JSON.stringify(row)));
  return rows.filter((row) => !texts.has(JSON.stringify(row)));
}
