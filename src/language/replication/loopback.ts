/** Keeps the messages of a replicated role to itself in its state (`std/loopback.ir`). */

import { holds, now, volatile } from '../ir/build.ts';
import { loopbackChannels } from '../ir/schema.ts';
import type { Expansion, Module } from './expansion.ts';
import { divertedMessage, divertMessages } from './messages.ts';
import { copyName } from './rows.ts';

/** Turns each channel from the role to itself into a relation of the same name. */
export function addLoopback(expansion: Expansion, role: string, template: Module): void {
  const channels = loopbackChannels(expansion.program, role);
  if (channels.length === 0) return;
  const { rows, ports } = divertMessages(expansion, role, channels);
  const existing = { server: role, ...ports };
  const instance = expansion.instantiate(template, { existing, rows: { Message: rows } });
  const others = expansion.program.channels.filter((each) => !channels.includes(each));
  expansion.program = { ...expansion.program, channels: others };
  for (const channel of channels) {
    const { name, columns } = channel;
    expansion.change(role, ({ relations }) => ({
      relations: [...relations, volatile(name, columns)],
    }));
    const { args, values } = divertedMessage(channel);
    const arrives = holds(instance(copyName('arrives', { name })), args);
    expansion.addClauses(role, [now(name, values, [arrives])]);
  }
}
