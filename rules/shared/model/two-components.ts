/**
 * SMT variables for bounded models of a member that is cut in two. The staying component sends
 * `home`; each model defines who sends `one` and `two`.
 */
import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { flag, gotOne, gotTwo, sends, tick } from './runs.ts';

export const home: Term = tick('home is sent');
export const got: Readonly<Record<'one' | 'two' | 'home', Formula>> = {
  one: gotOne,
  two: gotTwo,
  home: flag('home is received'),
};
export const afterHome: Formula = flag('m2 is sent after home is received');

export const ordered: Formula = flag('one and two share an ordered channel');
export const oneFirst: Formula = flag('one arrives before two');
/** True if the order of `one` and `two` is observable. */
export const both: Formula = smt.and([ordered, got.one, got.two]);

/** States that the output is monotonic in its two input facts. */
export function grows(output: string): readonly Formula[] {
  const of = (first: boolean, second: boolean): Formula =>
    sends(output, [smt.boolean(first), smt.boolean(second)]);
  return [
    smt.implies(of(true, false), of(true, true)),
    smt.implies(of(false, true), of(true, true)),
    smt.implies(of(false, false), smt.and([of(true, false), of(false, true)])),
  ];
}
