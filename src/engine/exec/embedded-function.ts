/** Runs the code of a function that is declared `extern javascript` (ADR 59). */

import { evaluateEmbedded } from '../../base/embedded-code.ts';
import type { Value } from './value.ts';

type Implementation = (...args: Value[]) => unknown;

/** The optimizer compiles one program many times, and a new context takes milliseconds. */
let latest: { readonly code: string; readonly call: Implementation } | null = null;

/** Makes a call by way of `direct`, or in some other way with the same result. */
type Interceptor = (args: readonly Value[], direct: Implementation) => unknown;

/**
 * Returns the function that the code evaluates to. It is evaluated at the first call,
 * which throws if that fails.
 */
export function embeddedFunction(code: string, intercept?: Interceptor): Implementation {
  if (intercept !== undefined) return rememberingLastCall(code, intercept);
  if (latest?.code !== code)
    latest = { code, call: rememberingLastCall(code, (args, direct) => direct(...args)) };
  return latest.call;
}

/** Returns what the function's property `abandon` gives for a call that does not end. Throws without one. */
export function abandonedCall(code: string, args: readonly Value[]): unknown {
  const { abandon } = evaluateEmbedded(code) as { abandon?: Implementation };
  if (abandon === undefined) throw new Error('it threw, or took too much time or memory');
  return abandon(...args);
}

/** The engine evaluates a call again if its tick leaves the fast path. */
function rememberingLastCall(code: string, intercept: Interceptor): Implementation {
  let evaluated: Implementation | undefined;
  let last: { readonly args: readonly Value[]; readonly result: unknown } | undefined;
  return (...args) => {
    if (last?.args.length === args.length && last.args.every((arg, at) => arg === args[at])) {
      return last.result;
    }
    evaluated ??= evaluateEmbedded(code) as Implementation;
    last = { args, result: intercept(args, evaluated) };
    return last.result;
  };
}
