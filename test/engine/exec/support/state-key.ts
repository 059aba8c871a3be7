/** A canonical text of a process state, for comparing states. It ignores the flag `settled`. */
import type { NodeState } from '../../../../src/engine/exec/node-state.ts';

export function stateKey({ phase, carried, disk, diskBefore, ...state }: NodeState): string {
  const lists = [carried, disk, state.held, state.armed, state.expired];
  const texts = lists.map((sets) => sets.map((set) => set.text()).join('|'));
  const isFlushed = diskBefore?.every((set, place) => set === disk[place]) ?? disk.length === 0;
  const before = isFlushed ? '=' : (diskBefore?.map((set) => set.text()).join('|') ?? '');
  return `${phase}#${texts.join('#')}#${before}`;
}
