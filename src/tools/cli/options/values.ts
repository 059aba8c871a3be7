/**
 * Parsers for flag values. Each returns the value or diagnostics that name the flag. `--help` loads
 * this module, so it must not import the compiler.
 */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import { all, err, map, mapErr, ok, type Result } from '../../../base/result.ts';
import type { ExternalFunctions } from '../../../engine/exec/functions.ts';
import { parseAddress } from '../../../service/wire/peers.ts';
import type { Address } from '../../../service/wire/stream.ts';
import { readFunctions } from '../../api/external-functions.ts';
import { candidateFiles, exists } from '../input/files.ts';
import { commandMessages } from '../messages.ts';

export type Parsed<T> = Result<T, readonly Diagnostic[]>;

/** Returns the values of all flags by name, or else the errors of all of them. */
export function allParsed<T extends object>(flags: { [K in keyof T]: Parsed<T[K]> }): Parsed<T> {
  const entries = Object.entries<Parsed<unknown>>(flags).map(([name, parsed]) =>
    map(parsed, (value) => [name, value] as const),
  );
  return map(all(entries), (values) => Object.fromEntries(values) as T);
}

/** Parses an integer from `min` to `max` inclusive. */
export function readInteger(
  flag: string,
  text: string,
  min: number,
  max: number = Number.MAX_SAFE_INTEGER,
): Parsed<number> {
  const value = Number(text);
  const isInteger = /^[+-]?\d+$/.test(text.trim()) && Number.isSafeInteger(value);
  if (isInteger && value >= min && value <= max) return ok(value);
  const upTo = max === Number.MAX_SAFE_INTEGER ? '' : ` and at most ${max}`;
  return badValue(flag, text, `an integer of at least ${min}${upTo}`);
}

/** Parses commands per second, such as `5000`, `5k` or `1.2M`. */
export function readRate(flag: string, text: string): Parsed<number> {
  const [, digits, unit] = /^(\d+(?:\.\d+)?)([kKmM]?)$/.exec(text.trim()) ?? [];
  const scale = { k: 1e3, m: 1e6 }[(unit ?? '').toLowerCase()] ?? 1;
  const value = Number(digits) * scale;
  if (digits !== undefined && Number.isFinite(value) && value > 0) return ok(value);
  return badValue(flag, text, 'commands per second above 0, such as `5000` or `5k`');
}

/** Parses a number of seconds below 1,000,000, which may have a fraction. */
export function readSeconds(flag: string, text: string, min: number): Parsed<number> {
  const isValid = /^\d{1,6}(\.\d+)?$/.test(text.trim()) && Number(text) >= min;
  return isValid ? ok(Number(text)) : badValue(flag, text, `seconds from ${min} to 999999`);
}

export function readMilliseconds(flag: string, text: string): Parsed<number> {
  const [, digits] = /^(\d{1,7}(?:\.\d+)?)(?:ms)?$/.exec(text.trim()) ?? [];
  return digits === undefined
    ? badValue(flag, text, 'milliseconds, such as `2.5`')
    : ok(Number(digits));
}

/** Parses the values of `--set name=value`. The program loader checks the names. */
export function readSettings(texts: readonly string[]): Parsed<Readonly<Record<string, number>>> {
  const settings: Record<string, number> = Object.create(null);
  const errors: Diagnostic[] = [];
  for (const text of texts) {
    const [, name, digits] = /^\s*([A-Za-z_]\w*)\s*=\s*(-?\d+)\s*$/.exec(text) ?? [];
    const value = Number(digits);
    if (name === undefined || !Number.isSafeInteger(value)) {
      const expected = 'a parameter and an integer, such as `f=2`';
      errors.push(commandMessages.report('CF0005', undefined, { flag: '--set', text, expected }));
    } else if (Object.hasOwn(settings, name)) {
      errors.push(commandMessages.report('CF0016', undefined, { flag: `--set ${name}` }));
    } else settings[name] = value;
  }
  return errors.length > 0 ? err(errors) : ok(settings);
}

/** Checks the name of a sequence diagram's file, so that nobody expects JSON in it. */
export function readDiagramPath(path: string): Parsed<string> {
  return path.endsWith('.svg') ? ok(path) : badValue('--out', path, 'a .svg file for the diagram');
}

/** Imports the module named by `--functions`, which runs its code. */
export async function readFunctionsFlag(
  file: string | undefined,
): Promise<Parsed<ExternalFunctions>> {
  if (file === undefined) return ok({});
  if (!exists(file)) {
    return err([
      commandMessages.report('CF0001', undefined, { file, candidates: candidateFiles(file) }),
    ]);
  }
  return mapErr(await readFunctions(file), (error) => [error]);
}

/** Parses one of a fixed set of names. `kind` is what the error calls them. */
export function oneOf<T extends string>(
  kind: string,
  text: string,
  names: readonly T[],
): Parsed<T> {
  const found = names.find((name) => name === text);
  return found === undefined ? unknownName(kind, text, names) : ok(found);
}

/** Parses a flag that may be absent, which gives null. */
export function optional<T>(
  text: string | undefined,
  parse: (text: string) => Parsed<T>,
): Parsed<T | null> {
  return text === undefined ? ok(null) : parse(text);
}

export function unknownName(
  kind: string,
  name: string,
  candidates: readonly string[],
): Result<never, readonly Diagnostic[]> {
  return err([commandMessages.report('CF0006', undefined, { kind, name, candidates })]);
}

export function badValue(
  flag: string,
  text: string,
  expected: string,
): Result<never, readonly Diagnostic[]> {
  return err([commandMessages.report('CF0005', undefined, { flag, text, expected })]);
}

export function readAddress(flag: string, text: string): Parsed<Address> {
  const address = parseAddress(text);
  return address === null ? badValue(flag, text, 'HOST:PORT') : ok(address);
}
