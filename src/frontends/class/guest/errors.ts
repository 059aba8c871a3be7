/** Turns what a class has thrown into the message for its caller. */

import type { Breach, RuntimeError } from '../../../language/ir/method.ts';
import { toJson } from './json.ts';
import { asOwnError } from './web.ts';

const messageLengthMax = 1_000;

const hints: Readonly<Record<Breach, string>> = {
  frozen: '; objects outside the instance are frozen',
  'missing-global': '; a class lacks this global',
};

/** V8 gives these errors no code, so only its wording tells them from others. */
function breachOf(thrown: unknown): Breach | null {
  if (isMissingGlobal(thrown)) return 'missing-global';
  const isFrozen = thrown instanceof TypeError && /read only|not extensible/.test(thrown.message);
  return isFrozen ? 'frozen' : null;
}

export function isMissingGlobal(thrown: unknown): boolean {
  return thrown instanceof ReferenceError && /^[\w$]+ is not defined$/.test(thrown.message);
}

/** While a call is diagnosed: whether each thrown value is deliberate, and the errors that are not. */
let diagnosis: { isDeliberate: Map<unknown, boolean>; errors: RuntimeError[] } | null = null;

/** Makes a call, and returns the first runtime error that ended a method or an alarm. */
export function diagnosed(call: () => void): RuntimeError | null {
  const errors: RuntimeError[] = [];
  diagnosis = { isDeliberate: new Map(), errors };
  call();
  diagnosis = null;
  return errors[0] ?? null;
}

/** A value is deliberate if a `throw` sees it before any `catch`, so throwing it again changes nothing. */
export function seenBy(statement: 'throw' | 'catch', thrown: unknown): unknown {
  if (diagnosis?.isDeliberate.has(thrown) === false)
    diagnosis.isDeliberate.set(thrown, statement === 'throw');
  return thrown;
}

export function noteUncaught(origin: string, thrown: unknown): void {
  if (diagnosis === null || diagnosis.isDeliberate.get(thrown)) return;
  const { name, stack } = Object(thrown);
  diagnosis.errors.push({
    origin,
    text: `${name}: ${messageOf(thrown)}`,
    stack: String(stack),
    breach: breachOf(asOwnError(thrown)),
  });
}

export function messageOf(value: unknown): string {
  try {
    const thrown = asOwnError(value);
    const what = thrown instanceof Error ? thrown.message : thrown;
    const message = typeof what === 'string' ? what : toJson(what);
    const breach = breachOf(thrown);
    const hint = breach === null ? '' : hints[breach];
    // A string of the language has no lone surrogates.
    return message.slice(0, messageLengthMax).replace(/\p{Surrogate}/gu, '\uFFFD') + hint;
  } catch {
    return 'a value that cannot be printed was thrown';
  }
}
