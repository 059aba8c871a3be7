/** Finds out which client has sent a message. */

import { at } from '../../base/assert.ts';
import { type Expression, leavesOf, variable } from './expression.ts';
import type { Channel, Program } from './program.ts';
import type { Type } from './type.ts';

/**
 * Locates the sender in a message from a client: the index of a column, then indexes into nested
 * tuples. It is the argument `me` of the workload, or else the first id of the sending role.
 * Returns null if the message does not name its sender.
 */
export function senderPath(program: Program, channel: Channel): readonly number[] | null {
  const issued = program.workload?.commands.find(({ send }) => send.relation === channel.name);
  const me = leavesOf(issued?.send.args ?? []).find(({ leaf }) => leaf.kind === 'me');
  if (me !== undefined) return me.path;
  const search = (types: readonly Type[]): readonly number[] | null => {
    const direct = types.findIndex((type) => type.kind === 'id' && type.role === channel.from);
    if (direct !== -1) return [direct];
    for (const [index, type] of types.entries()) {
      const inner = type.kind === 'tuple' ? search(type.items) : null;
      if (inner !== null) return [index, ...inner];
    }
    return null;
  };
  return search(channel.columns.map(({ type }) => type));
}

/** Like `senderPath`, as an expression over the names of the columns. */
export function senderOf(program: Program, channel: Channel): Expression | null {
  const [column, ...items] = senderPath(program, channel) ?? [];
  if (column === undefined) return null;
  const whole = variable(at(channel.columns, column).name);
  return items.reduce((of, index): Expression => ({ kind: 'component', of, index }), whole);
}
