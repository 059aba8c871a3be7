/** The ports through which a log and the replica talk. `protocols/std/contract.ir` has their laws. */

import { camelCase } from '../../base/unused-name.ts';
import type { Type } from '../ir/type.ts';
import type { Expansion, Instance, Module } from './expansion.ts';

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
  /** The role that reads `propose`, and that relation. */
  readonly entry: string;
  readonly propose: string;
  /** The names of the ports that the host has, by port. */
  readonly hostPorts: Readonly<Record<string, string>>;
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
  return {
    entry: name(log.entry),
    propose: name('propose'),
    hostPorts: Object.fromEntries(hostPorts),
    name,
  };
}
