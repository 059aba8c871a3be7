/** Runs the code of a function that is declared `extern javascript` (ADR 59). */

import { runInNewContext } from 'node:vm';
import type { Value } from './value.ts';

type Implementation = (...args: Value[]) => unknown;

/** The optimizer compiles one program many times, and a new context takes milliseconds. */
let latest: { readonly code: string; readonly call: Implementation } | null = null;

/**
 * Returns the function that the code evaluates to. The code sees only the built-in objects of
 * JavaScript. It is evaluated at the first call, which throws if that fails.
 */
export function embeddedFunction(code: string): Implementation {
  if (latest?.code !== code) latest = { code, call: rememberingLastCall(code) };
  return latest.call;
}

/** A replicated role evaluates a call several times, because it first tests for a fault. */
function rememberingLastCall(code: string): Implementation {
  let evaluated: Implementation | undefined;
  let last: { readonly args: readonly Value[]; readonly result: unknown } | undefined;
  return (...args) => {
    if (last?.args.length === args.length && last.args.every((arg, at) => arg === args[at])) {
      return last.result;
    }
    evaluated ??= runInNewContext(code, Object.create(null)) as Implementation;
    last = { args, result: evaluated(...args) };
    return last.result;
  };
}
