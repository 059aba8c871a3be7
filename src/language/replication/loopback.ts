/** Keeps the messages of a replicated role to itself in its state (`std/loopback.ir`). */

import { holds, now, variables, volatile } from '../ir/build.ts';
import { WILDCARD } from '../ir/expression.ts';
import type { Channel, Program } from '../ir/program.ts';
import { inboundChannels } from '../ir/schema.ts';
import type { Expansion, Module } from './expansion.ts';
import { copyName, namesOf } from './rows.ts';
import { divertMessages } from './undo.ts';

export function loopbackChannels(program: Program, role: string): readonly Channel[] {
  return inboundChannels(program, role).filter(({ from }) => from === role);
}

/** Turns each channel from the role to itself into a relation of the same name. */
export function addLoopback(expansion: Expansion, role: string, template: Module): void {
  const channels = loopbackChannels(expansion.program, role);
  if (channels.length === 0) return;
  const { rows, ports } = divertMessages(expansion, role, channels);
  const existing = { server: role, ...ports };
  const instance = expansion.instantiate(template, { existing, rows: { Message: rows } });
  const others = expansion.program.channels.filter((each) => !channels.includes(each));
  expansion.program = { ...expansion.program, channels: others };
  for (const { name, columns } of channels) {
    expansion.change(role, ({ relations }) => ({
      relations: [...relations, volatile(name, columns)],
    }));
    const args = variables(namesOf(columns));
    const arrives = holds(instance(copyName('arrives', { name })), [WILDCARD, ...args]);
    expansion.addClauses(role, [now(name, args, [arrives])]);
  }
}
