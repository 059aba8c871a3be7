/** The flag `--engine`, which selects what executes the nodes. */

import { oneOf, type Parsed } from './values.ts';

export type Engine = 'node' | 'dfir';

export function readEngine(text = 'node'): Parsed<Engine> {
  return oneOf('engine', text, ['node', 'dfir'] as const);
}
