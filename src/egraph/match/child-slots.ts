/**
 * Locates the children of a pattern with rest variables among an e-node's child slots.
 *
 * Rest variables split the children into groups. The first group is addressed from the e-node's
 * first slot, and the last group from its end. A group in between is floating: the search tries
 * every position for it, and keeps the current one in a register.
 */
import { at } from '../typed-arrays.ts';

/** A child slot, as an offset from a node's start, from its end, or from a slot in a register. */
export type SlotRef = {
  readonly from: 'start' | 'end' | 'register';
  /** The register that holds the node or the base slot. */
  readonly register: number;
  readonly offset: number;
};

/** A maximal run of children without a rest variable. */
export type Group<C> = { readonly start: SlotRef; readonly children: readonly C[] };

/**
 * Splits a node's children at its n rest variables into n + 1 groups. `floats` are the registers of
 * the floating groups.
 */
export function groupsOf<C extends { readonly kind: string }>(
  register: number,
  children: readonly C[],
  floats: readonly number[],
): readonly Group<Exclude<C, { readonly kind: 'rest' }>>[] {
  type Fixed = Exclude<C, { readonly kind: 'rest' }>;
  const isFixed = (child: C): child is Fixed => child.kind !== 'rest';
  const groups: Fixed[][] = [[]];
  for (const child of children) {
    if (isFixed(child)) groups.at(-1)?.push(child);
    else groups.push([]);
  }
  return groups.map((group, index) => {
    const float = floats[index - 1];
    if (index === 0) return { start: { from: 'start', register, offset: 0 }, children: group };
    if (float === undefined) {
      return { start: { from: 'end', register, offset: -group.length }, children: group };
    }
    return { start: { from: 'register', register: float, offset: 0 }, children: group };
  });
}

export function shifted(start: SlotRef, by: number): SlotRef {
  return { ...start, offset: start.offset + by };
}

export function isSameSlot(left: SlotRef, right: SlotRef): boolean {
  return (
    left.from === right.from && left.register === right.register && left.offset === right.offset
  );
}

/** Resolves a range to slot indices for one match, whose registers `read` returns. */
export function slotsOf(
  range: { readonly from: SlotRef; readonly to: SlotRef },
  starts: Int32Array,
  read: (register: number) => number,
): readonly [from: number, to: number] {
  const slotOf = ({ from, register, offset }: SlotRef): number => {
    const value = read(register);
    if (from === 'register') return value + offset;
    return at(starts, from === 'start' ? value : value + 1) + offset;
  };
  return [slotOf(range.from), slotOf(range.to)];
}
