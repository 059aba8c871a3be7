/** Estimates whether some groups can hold a state. */

import { sum } from '../../base/collections.ts';
import { counted } from '../../base/counted.ts';
import type { Room } from '../client/catalog.ts';
import type { Row } from './group-operator.ts';
import { Refusal } from './release.ts';

/** `characters` is the printed size of all facts. */
export type StateSize = Readonly<Record<'facts' | 'characters', number>>;

/** The heap that a replica needs for a small fact, with its checkpoint and its indexes. */
const bytesPerFact = 600;
/** A disk holds two snapshots and a log while the newer snapshot is written. */
const copiesOnDisk = 3;

export function sizeOfRows(rows: readonly Row[]): StateSize {
  return {
    facts: rows.length,
    characters: sum(rows.map(([, fact]) => JSON.stringify(fact).length)),
  };
}

/** Throws `Refusal` unless an equal share of the state fits into each group. */
export function requireRoom({ facts, characters }: StateSize, groups: number, room: Room): void {
  const needed: Room = {
    memory: facts * bytesPerFact + characters,
    disk: copiesOnDisk * characters,
  };
  const groupsFor = (resource: keyof Room): number => Math.ceil(needed[resource] / room[resource]);
  const scarce = groupsFor('memory') >= groupsFor('disk') ? 'memory' : 'disk';
  if (groupsFor(scarce) <= groups) return;
  const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;
  throw new Refusal(
    `${counted(groups, 'group')} cannot hold ${counted(facts, 'fact')}. They need about ${mebibytes(needed[scarce])} of ${scarce}, and a replica has ${mebibytes(room[scarce])}. Use at least ${counted(groupsFor(scarce), 'group')}`,
  );
}
