/** The ports through which a log and the replica talk. `protocols/std/contract.ir` has their laws. */

import { defined } from '../../base/assert.ts';
import { camelCase } from '../../base/unused-name.ts';
import { spareMembers } from '../ir/awaited-counts.ts';
import { holds, now, variables } from '../ir/build.ts';
import type { Channel } from '../ir/program.ts';
import type { Type } from '../ir/type.ts';
import type { CommandLayout } from './command.ts';
import type { Expansion, Instance, Module } from './expansion.ts';
import { namesOf, type Row } from './rows.ts';

export interface Port {
  /** `in`: the log reads it. `out`: the log derives it. */
  readonly direction: 'in' | 'out';
  /** The role that has the port: the one that takes proposals, or the one that hosts replicas. */
  readonly at: 'entry' | 'host';
  /** `member` is an id of the role that has the port. */
  readonly columns: readonly (readonly [name: string, type: 'int' | 'payload' | 'member'])[];
  readonly isOptional?: true;
}

export const ports: Readonly<Record<string, Port>> = {
  propose: { direction: 'in', at: 'entry', columns: [['x', 'payload']] },
  leader: { direction: 'out', at: 'entry', columns: [['member', 'member']] },
  deliver: {
    direction: 'out',
    at: 'host',
    columns: [
      ['slot', 'int'],
      ['x', 'payload'],
    ],
  },
  skip: { direction: 'out', at: 'host', columns: [['slot', 'int']], isOptional: true },
  missing: { direction: 'in', at: 'host', columns: [['slot', 'int']] },
  applied: { direction: 'in', at: 'host', columns: [['slot', 'int']] },
  truncated: { direction: 'out', at: 'host', columns: [['slot', 'int']] },
};

/** A checked `log name<T> { .. }`. In its program, `T` is an opaque type and a port is a relation. */
export interface Log extends Module {
  readonly name: string;
  readonly payload: string;
  /** The roles that have the ports. They may be the same. */
  readonly entry: string;
  readonly host: string;
  readonly ports: ReadonlySet<string>;
}

/** A log in a program. */
export interface LogInstance {
  readonly roles: readonly string[];
  /** The role that reads `propose`, and that relation. */
  readonly entry: string;
  readonly propose: string;
  /** The names of the ports that the host has, by port. */
  readonly hostPorts: Readonly<Record<string, string>>;
  /** The log's `f`. */
  readonly tolerated: number;
  readonly name: Instance;
}

/**
 * Adds a log whose host is the existing `role`, which gets the host's size and statements. With
 * `isQualified`, the other names of the log start with that of the role.
 */
export function addLog(
  expansion: Expansion,
  log: Log,
  { role, payload, isQualified }: { role: string; payload: Type; isQualified: boolean },
): LogInstance {
  const name = expansion.instantiate(log, {
    existing: { [log.host]: role },
    hint: (each) => (isQualified ? camelCase(role, each) : each),
    types: { [log.payload]: payload },
  });
  const isAtHost = ([port, { at }]: [string, Port]): boolean =>
    log.ports.has(port) && port !== 'propose' && log[at] === log.host;
  const hostPorts = Object.entries(ports)
    .filter(isAtHost)
    .map(([port]) => [port, name(port)]);
  const f = log.program.parameters.find((each) => each.name === 'f');
  const tolerated = defined(f, 'the checker requires the parameter f').value;
  // A role that has lost all its members, or a quorum of them, stops the log whatever `f` says.
  const spares = namesOf(log.program.roles).map((each) => spareMembers(log.program, each));
  expansion.tolerated.push([role, Math.min(tolerated, ...spares)]);
  return {
    tolerated,
    roles: namesOf(log.program.roles).map(name),
    entry: name(log.entry),
    propose: name('propose'),
    hostPorts: Object.fromEntries(hostPorts),
    name,
  };
}

/** A log of commands in a program, as the replica sees it. */
export interface CommandLog {
  readonly log: LogInstance;
  /** The role that receives the messages of which commands are made. */
  readonly front: string;
  /**
   * If the members of the front are interchangeable, the number of them of which one survives.
   * Null if each member may be the only one that can propose.
   */
  readonly frontMin: number | null;
  /** The parameter that holds the number of groups, or null if there is one. */
  readonly groups: string | null;
  /** The names that the replica must use, by its own names. */
  readonly hostPorts: Readonly<Record<string, string>>;
  /** Relations of the host that the replica must save with the role's state. */
  readonly state: readonly Row[];
}

export interface CommandLogOptions {
  readonly log: Log;
  readonly layout: CommandLayout;
  /** The channels that bring commands, in the order of `layout`. */
  readonly inputs: readonly Channel[];
  readonly isQualified: boolean;
  readonly hasGroups: boolean;
}

/** Declares the number of a role's groups, which extraction chooses. */
export function addGroupCount(expansion: Expansion, role: string): string {
  return expansion.addParameter(camelCase(role, 'groups'), 2);
}

/** Adds a log whose entry role proposes each input as a command. */
export function addDirectLog(
  expansion: Expansion,
  role: string,
  { log, layout, inputs, isQualified, hasGroups }: CommandLogOptions,
): CommandLog {
  const group = addLog(expansion, log, { role, payload: layout.type, isQualified });
  for (const [index, { name, columns }] of inputs.entries()) {
    const args = variables(namesOf(columns));
    const proposal = now(group.propose, [layout.pack(index, args)], [holds(name, args)]);
    expansion.addClauses(group.entry, [proposal], name);
  }
  const groups = hasGroups ? addGroupCount(expansion, role) : null;
  const { entry: front, hostPorts } = group;
  return { log: group, front, frontMin: null, groups, hostPorts, state: [] };
}
