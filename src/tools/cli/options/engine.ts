/** The flag `--engine`, which selects what executes the nodes. */

import { Option } from 'commander';
import { map, ok } from '../../../base/result.ts';
import type { TopologyNode } from '../../../engine/exec/topology.ts';
import { badValue, oneOf, type Parsed, unknownName } from './values.ts';

export type Engine = 'node' | 'dfir';

export function engineOption(more = ''): Option {
  const help = `execution engine: node, or dfir, which needs cargo${more}`;
  return new Option('--engine <engine>', help).default('node');
}

export function readEngine(text: string): Parsed<Engine> {
  return oneOf('engine', text, ['node', 'dfir'] as const);
}

/** `engine` runs the roles and nodes in `only`, or all if that is null. The other engine runs the rest. */
export interface EngineMix {
  readonly engine: Engine;
  readonly only: readonly string[] | null;
}

/** Parses `ENGINE` or `ENGINE=NAME,NAME`. */
export function readEngineMix(text: string): Parsed<EngineMix> {
  const [name = '', list, ...rest] = text.split('=');
  const only = list?.split(',') ?? null;
  if (rest.length > 0 || only?.includes('')) {
    return badValue('--engine', text, 'an engine, or one with roles and nodes: `dfir=ROLE,NODE`');
  }
  return map(readEngine(name), (engine) => ({ engine, only }));
}

/** Returns the names of the nodes that run on DFIR. */
export function nodesOnDfir(
  { engine, only }: EngineMix,
  nodes: readonly TopologyNode[],
): Parsed<ReadonlySet<string>> {
  const known = [...new Set(nodes.flatMap(({ role, name }) => [role, name]))];
  const unknown = only?.find((name) => !known.includes(name));
  if (unknown !== undefined) return unknownName('role or node', unknown, known);
  const isNamed = ({ role, name }: TopologyNode): boolean =>
    only === null || only.includes(role) || only.includes(name);
  const chosen = nodes.filter((node) => isNamed(node) === (engine === 'dfir'));
  return ok(new Set(chosen.map(({ name }) => name)));
}
