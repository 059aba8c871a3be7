/** What a program's client channels mean to a client. */
import { leavesOf } from '../../language/ir/expression.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import type { Type } from '../../language/ir/type.ts';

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
    for (const [at, type] of types.entries()) {
      const inner = type.kind === 'tuple' ? search(type.items) : null;
      if (inner !== null) return [at, ...inner];
    }
    return null;
  };
  return search(channel.columns.map(({ type }) => type));
}
