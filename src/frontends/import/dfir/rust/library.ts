/** The constructors, free functions, constants and literals of Rust and its common libraries. */

import { Refusal, refusal, refuse, unsupported } from '../messages.ts';
import { apply, constant } from '../terms.ts';
import { STRING, type Type } from '../types.ts';
import {
  conform,
  defaultOf,
  LARGEST,
  lattice,
  literal,
  scalar,
  tuple,
  UNIT,
  type Value,
} from '../values.ts';
import type { Context } from './context.ts';
import { displayed } from './methods.ts';
import { operate } from './operations.ts';
import { integerTypeName, type Node, operands } from './syntax.ts';

/** Refuses a call, given as a path such as `Utc::now` or `.elapsed`, whose result varies. */
export function refuseVarying(path: string, at: Node): void {
  const refuseSource = (what: string, instead: string): never => {
    const why = 'a tick must be a function of its state and its messages';
    throw new Refusal(refusal(at, what, why, instead), { varies: true });
  };
  if (/::now(_utc|_local)?$|^\.elapsed$/.test(path)) {
    const help =
      'let the client put a timestamp in its message, or use `source_interval` for periodic work';
    refuseSource('a clock', help);
  }
  if (/^\.current_(tick|stratum)\w*$/.test(path)) {
    const help =
      'count the firings of a `source_interval` with `fold`, or let the client send a version';
    refuseSource('the tick number', help);
  }
  const randomFunction = /(^|::)(fast)?rand::|(^|::)(thread_rng|random|new_v4|now_v7)$|Rng::/;
  const randomMethod = /^\.(gen|random|choose|shuffle)(_\w+)?$/;
  if (randomFunction.test(path) || randomMethod.test(path)) {
    const help = 'let the client send the random value, or compute it from the message';
    refuseSource('randomness', help);
  }
}

const milliseconds: Readonly<Record<string, number>> = {
  from_millis: 1,
  from_secs: 1000,
  from_mins: 60_000,
};

/** Calls a function of a library. `owner` is the type before `::`. Returns undefined if unknown. */
export function callLibrary(
  context: Context,
  owner: Type,
  name: string,
  args: readonly Value[],
  at: Node,
): Value | undefined {
  const [first, second] = args;
  if (first === undefined) {
    const isEmpty = name === 'default' || name === 'new';
    return isEmpty && owner.kind !== 'opaque' ? defaultOf(owner, at) : undefined;
  }
  const unit = Object.hasOwn(milliseconds, name) ? milliseconds[name] : undefined;
  if (unit !== undefined) return operate(context, '*', first, literal(unit), at);
  if (name === 'once') return { kind: 'sequence', items: [first] };
  if (name === 'identity') return first;
  if (name === 'drop') return UNIT;
  if (name === 'with_capacity') return defaultOf(owner, at);
  const isConstructor = /^(new|from)(_from|_iter)?$/.test(name);
  if (!isConstructor || owner.kind === 'opaque') return undefined;
  const wraps = !['product', 'enum', 'address'].includes(owner.kind);
  if (second === undefined) return wraps ? conform(first, owner, at) : undefined;
  if (owner.kind === 'lex') return lattice('lex', conform(tuple(args), owner.item, at), at);
  if (owner.kind !== 'product' || owner.name !== 'Pair') return undefined;
  return { ...owner, fields: new Map(Object.entries({ a: first, b: second })) };
}

/** Returns `u32::MAX` and its like. Limits beyond our integers are clamped. */
export function libraryConstant([owner = '', name]: readonly string[]): Value | undefined {
  const [, sign, width] = integerTypeName.exec(owner) ?? [];
  if (sign === undefined || (name !== 'MAX' && name !== 'MIN')) return undefined;
  const bits = width === 'size' ? 64 : Number(width);
  const range = 2 ** (bits - (sign === 'i' ? 1 : 0));
  if (name === 'MAX') return literal(Math.min(range - 1, LARGEST));
  return literal(sign === 'u' ? 0 : -Math.min(range, LARGEST));
}

export function literalAt(node: Node): Value {
  if (node.type === 'boolean_literal') return literal(node.text === 'true');
  if (/^(string|char|raw_string)_literal$/.test(node.type)) return literal(textOf(node));
  const separatorOrTypeSuffix = /[_\s]|[ui](\d+|size)$/g;
  const value = Number(node.text.replace(separatorOrTypeSuffix, ''));
  if (node.type !== 'float_literal' && Number.isSafeInteger(value)) return literal(value);
  const why = 'our numbers are integers of magnitude below 2^53';
  refuse(node, `the number ${node.text}`, why, 'scale it to such an integer');
}

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', 0: '\0' };

function textOf(node: Node): string {
  if (node.text.startsWith('b')) unsupported(node, 'a byte literal');
  if (node.type === 'raw_string_literal') return operands(node)[0]?.text ?? '';
  // `\u{1F600}`, `\x41`, a backslash that continues a line, or one before a single character.
  const escapeSequence = /\\(?:u\{(\w+)\}|x(..)|\r?\n\s*|(.))/g;
  return node.text.slice(1, -1).replace(escapeSequence, (_, wide, byte, plain = '') => {
    const hex = wide ?? byte;
    return hex ? String.fromCodePoint(Number.parseInt(hex, 16)) : (escapes[plain] ?? plain);
  });
}

/** Evaluates `format!`. `argument` gets the name between the braces, or else their position. */
export function formatted(template: Node, argument: (name: string) => Value): Value {
  let position = 0;
  const escapedBraceOrPlaceholder = /(\{\{|\}\}|\{[^{}]*\})/;
  const pieces = textOf(template).split(escapedBraceOrPlaceholder);
  const parts = pieces.filter(Boolean).map((piece) => {
    if (piece === '{{' || piece === '}}') return constant(piece.slice(1));
    if (!piece.startsWith('{')) return constant(piece);
    if (piece.includes(':')) unsupported(template, `the format \`${piece}\``);
    const name = piece.slice(1, -1) || String(position++);
    return displayed(argument(name), template).term;
  });
  if (parts.length === 0) return literal('');
  const text = parts.reduce((a, b) => apply('concat', a, b));
  return scalar(text, STRING);
}
