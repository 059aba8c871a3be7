/** The flag `--engine`, which selects what executes the nodes. */

import { Option } from 'commander';
import { oneOf, type Parsed } from './values.ts';

export type Engine = 'node' | 'dfir';

export function engineOption(): Option {
  const help = 'execution engine: node, or dfir, which needs cargo';
  return new Option('--engine <engine>', help).default('node');
}

export function readEngine(text: string): Parsed<Engine> {
  return oneOf('engine', text, ['node', 'dfir'] as const);
}
