/**
 * SMT variables that most bounded models share: three input messages, and the outputs `one` and
 * `two`, which a client may receive before it sends its next message.
 */
import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { flag, someTicks, tick } from './runs.ts';

export const m1: Term = tick('m1 is taken');
export const m2: Term = tick('m2 is taken');
export const m3: Term = tick('m3 is taken');
export const taken: readonly Term[] = [m1, m2, m3];

export const one: Term = tick('one is sent');
export const two: Term = tick('two is sent');
export const gotOne: Formula = flag('one is received');
export const gotTwo: Formula = flag('two is received');
export const afterOne: Formula = flag('m3 is sent after one is received');

/**
 * Some ticks in which the whole, which takes the third message at `t3`, sends what was received.
 */
export function sendsBoth(
  t3: Term,
  sends: (output: 'one' | 'two', now: Term) => Formula,
  also: (first: Term) => readonly Formula[] = () => [],
): Formula {
  return someTicks(2, ([first = one, second = two]) =>
    smt.and([
      smt.implies(gotOne, sends('one', first)),
      smt.implies(gotTwo, sends('two', second)),
      smt.implies(afterOne, smt.less(first, t3)),
      ...also(first),
    ]),
  );
}
