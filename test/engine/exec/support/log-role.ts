/** A role that executes a log slot by slot, like a replica, and random messages for it. */
import fc from 'fast-check';
import type { ChannelInput } from './compare-reference.ts';

/**
 * Returns the program. `extra` adds clauses, which may use the spare relations `later` and
 * `counted`.
 */
export function logOf(extra: string): string {
  return `
role other external
role n {
  relation next(s: int)
  relation log(x: int, s: int) key (s)
  relation held(x: int) key (x)
  relation run(x: int, s: int)
  relation twice(x: int)
  relation fresh(x: int)
  relation later(x: int)
  relation counted(k: int)
  init next(0)
  log(x, s) :- entry(x, s)
  persist log(_, s) until next(t), s < t
  run(x, s) :- next(s), log(x, s), !pause(_)
  next(s + 1) :+ run(_, s)
  next(s) :+ next(s), !run(_, _)
  twice(x) :- run(x, _), held(x)
  fresh(x) :- run(x, _), !twice(x)
  held(x) :+ fresh(x)
  held(x) :+ held(x), !forget(x)
  first@o(x) :~ fresh(x), other(o)
  again@o(x) :~ twice(x), held(x), other(o)
  ${extra}
}
channel entry(x: int, s: int): other -> n
channel pause(x: int): other -> n
channel forget(x: int): other -> n
channel first(x: int): n -> other
channel again(x: int): n -> other
channel seen(x: int): n -> other
`;
}

const small = fc.integer({ min: 0, max: 3 });

export const logInput: fc.Arbitrary<ChannelInput> = fc.oneof(
  { weight: 2, arbitrary: fc.tuple(fc.constant('entry' as const), small, fc.nat(6)) },
  { weight: 1, arbitrary: fc.tuple(fc.constantFrom('pause' as const, 'forget' as const), small) },
);
