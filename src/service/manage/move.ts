/**
 * Carries out one move (ADR 64). The groups and the directory decide what is allowed. This code only
 * sends the orders in their sequence and carries the rows, so it may die at any point.
 */

import { bucketCount } from '../../language/ir/buckets.ts';
import { type Catalog, type Contact, type Move, NOBODY } from '../client/catalog.ts';
import { type Admin, groupIn } from './admin.ts';
import type { GroupOperator, Row } from './group-operator.ts';
import type { Conversion } from './upgrade.ts';

/**
 * Takes a move up to the adoption, and resolves with the number of rows. Only the caller who has begun
 * the move may do this, and only once. `conversion` is null if both groups have the same tables.
 */
export async function transfer(
  admin: Admin,
  catalog: Catalog,
  move: Move,
  conversion: Conversion | null,
): Promise<number> {
  const { epoch } = move;
  const { source, target } = await partiesOf(admin, catalog, move);
  if (source === null) {
    await adoptInitialState(target, move);
    return 0;
  }
  await target.enter('receiving', move);
  await source.enter('copying', move);
  const { rows } = await source.read(3 * epoch);
  const copied = conversion?.convert(rows, move) ?? rows;
  await target.stage(epoch, copied);

  await source.enter('released', move);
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
  await target.enter('adopted', move, conversion?.kept(latest ?? []));
  return rows.length;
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
export async function conclude(admin: Admin, catalog: Catalog, move: Move): Promise<void> {
  const { source, target } = await partiesOf(admin, catalog, move);
  const outcome = await target.order('cancelled', move);
  if (outcome.epoch !== move.epoch) return;
  if (outcome.phase === 'adopted') {
    await admin.change('commit', move.epoch);
    await source?.order('dropped', move);
  } else await source?.order('cancelled', move);
  await admin.change('finish', move.epoch);
}

async function partiesOf(admin: Admin, catalog: Catalog, { source, target, lo }: Move) {
  const operatorOf = (id: number) => admin.operatorOf(groupIn(catalog, id), lo);
  return {
    source: source === NOBODY ? null : await operatorOf(source),
    target: await operatorOf(target),
  };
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
