/** Puts batchers in front of a log, with the template `std/batched.ir`. */

import { camelCase } from '../../base/unused-name.ts';
import { holds, now, variables } from '../ir/build.ts';
import type { ServiceDesign } from '../ir/design.ts';
import { int } from '../ir/expression.ts';
import { INT, type Type } from '../ir/type.ts';
import type { Expansion, Module } from './expansion.ts';
import { addGroupCount, addLog, type CommandLog, type CommandLogOptions } from './ports.ts';
import { copyName, namesOf } from './rows.ts';
import { relationOf, rowOf } from './state.ts';

/** The relations of `std/batched.ir` that are also the replica's, under the same names. */
const sharedWithReplica = [
  'deliver',
  'skip',
  'missing',
  'applied',
  'truncated',
  'next',
  'execute',
  'skips',
  'serving',
  'stalled',
  'behind',
  'atBatch',
  'marked',
  'passes',
];

export interface BatchOptions extends CommandLogOptions {
  readonly template: Module;
  readonly design: ServiceDesign;
  /** The relation through which the role reads each input, and the relations of its state. */
  readonly commands: readonly string[];
  readonly state: readonly string[];
  /** Returns the preferred name of a relation of the replica. */
  readonly hint: (name: string) => string;
}

/** Adds a batched log whose host is `role`. The caller makes the inputs end at the batchers. */
export function addBatchedLog(
  expansion: Expansion,
  role: string,
  options: BatchOptions,
): CommandLog {
  const { log, template, design, layout, isQualified, inputs, commands, state } = options;
  const packed: Type = { kind: 'string', packs: layout.type };
  const payload: Type = { kind: 'tuple', items: [INT, INT, INT, INT, packed, INT] };
  const group = addLog(expansion, log, { role, payload, isQualified });
  const batchersMin = group.tolerated + 1;
  const batchers = expansion.addParameter(camelCase(role, 'batchers'), batchersMin);
  const groups = options.hasGroups ? addGroupCount(expansion, role) : null;
  const { leader, ...logPorts } = group.hostPorts;
  const name = expansion.instantiate(template, {
    existing: {
      entry: group.entry,
      host: role,
      propose: group.propose,
      leader: group.name('leader'),
      ...Object.fromEntries(Object.entries(logPorts).map(([port, is]) => [`${port}Batch`, is])),
    },
    hint: (each) =>
      isQualified && each === 'batcher' ? camelCase(role, each) : options.hint(each),
    types: { Command: layout.type },
    constants: {
      batchers: { kind: 'parameter', name: batchers },
      queues: int(design.reads === undefined ? 1 : 2),
    },
  });
  const roles = { role, batcher: name('batcher'), entry: group.entry };
  const reads = inputs.flatMap((input, tag) => (design.reads?.includes(input.name) ? [tag] : []));
  const parts = {
    ...roles,
    inputs: namesOf(inputs),
    batchers,
    batchersMin,
    name,
    commands,
    reads,
    state,
  };
  for (const [tag, channel] of inputs.entries()) {
    const args = variables(namesOf(channel.columns));
    const head = [int(reads.includes(tag) ? 1 : 0), layout.pack(tag, args)];
    const clause = now(name('command'), head, [holds(channel.name, args)]);
    expansion.addClauses(parts.batcher, [clause], channel.name);
  }
  const shared = Object.fromEntries(sharedWithReplica.map((each) => [each, name(each)]));
  const origin = rowOf(relationOf(expansion.role(role), name('origin')));
  expansion.services.push(parts);
  expansion.change(role, ({ relations }) => ({
    relations: relations.map((each) =>
      each.name === name('savedOrigin') ? { ...each, durable: true } : each,
    ),
  }));
  return {
    log: group,
    front: parts.batcher,
    frontMin: batchersMin,
    groups,
    hostPorts: {
      ...shared,
      ...(leader !== undefined && { leader }),
      [copyName('saved', origin)]: name('savedOrigin'),
    },
    state: [origin],
  };
}
