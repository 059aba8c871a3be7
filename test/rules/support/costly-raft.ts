/** The program on which the tests of `decouple/journal` and of its migration run. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../support/files.ts';
import { applyChanges } from '../broken-plans/plan.ts';

/** Returns a flat Raft whose state machine spends 100 µs on each write, in the function `execute`. */
export function costlyRaft(): string {
  return applyChanges(readFileSync(join(root, 'test/data/programs/flat-raft.ir'), 'utf8'), [
    ['role client external', 'function execute(v: string): string extern cost 100\n$&'],
    ['store(k, v) :+ write(k, v)', 'store(k, execute(v)) :+ write(k, v)'],
  ]);
}
