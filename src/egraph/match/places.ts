/**
 * Where the parts of a pattern stand among an e-node's children. What is before the first rest variable is
 * counted from the first child, what is behind the last one from the end; a search tries all places for what
 * stands between two rests, and keeps the place in a register.
 */
import { at } from '../ints.ts';

/** A slot of the store: `offset` from the first slot of a node, from its end, or from a slot in a register. */
export type Place = {
  readonly from: 'start' | 'end' | 'register';
  /** The register of the node, or that of the slot. */
  readonly register: number;
  readonly offset: number;
};

/** Children side by side, without a rest between them. */
export type Group<C> = { readonly place: Place; readonly children: readonly C[] };

/**
 * The children of a node around its rests: one group more than rests. `floats` are the registers of the
 * groups between two rests.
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
    if (index === 0) return { place: { from: 'start', register, offset: 0 }, children: group };
    if (float === undefined) {
      return { place: { from: 'end', register, offset: -group.length }, children: group };
    }
    return { place: { from: 'register', register: float, offset: 0 }, children: group };
  });
}

export function shifted(place: Place, by: number): Place {
  return { ...place, offset: place.offset + by };
}

export function isSamePlace(left: Place, right: Place): boolean {
  return (
    left.from === right.from && left.register === right.register && left.offset === right.offset
  );
}

/** The slots from one place to another in a match, whose registers `read` reads. */
export function slotsOf(
  range: { readonly from: Place; readonly to: Place },
  starts: Int32Array,
  read: (register: number) => number,
): readonly [from: number, to: number] {
  const slotOf = ({ from, register, offset }: Place): number => {
    const value = read(register);
    if (from === 'register') return value + offset;
    return at(starts, from === 'start' ? value : value + 1) + offset;
  };
  return [slotOf(range.from), slotOf(range.to)];
}
