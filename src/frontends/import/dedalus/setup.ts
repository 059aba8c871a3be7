/**
 * Follows the `let` bindings around a `datalog!` string, to guess what its ports and inputs are.
 * Only the draft of a wiring file uses these guesses, and the user reviews it.
 */

import { reachable } from '../../../base/graph.ts';
import { camelCase } from '../../../base/unused-name.ts';
import { anyOf, bracketed, codeAround, compact, splitList } from './rust.ts';
import type { Pipeline } from './syntax.ts';
import { UNKNOWN } from './wiring.ts';

/** A port such as `send_to$replicas$0`: the first connection to the group `replicas`. */
export interface Port {
  readonly group: string;
  readonly index: string;
}

/** Supplies the names that a guess needs from the draft. */
export interface Names {
  readonly roleAt: (port: Port) => string;
  readonly sizeOf: (role: string) => string;
  /** Declares a parameter for a setting of the Rust program. */
  readonly setting: (name: string) => string;
}

/** A name that is not a field, a function, a macro or part of a path. */
const variableName = /(?<![\w.:])[a-z_]\w*\b(?![(:!])/g;
/** `let name = value;`, with or without `mut` and a type. */
const letBinding = /\blet (?:mut )?(\w+)(?::[^=;]*)?=([^;]*);/g;
/** `"send_to$group$index"`, with or without the index. */
const portName = /"\w+\$(\w+)(?:\$(\w+))?"/;
/** `-> map(|x| (x,))` and `-> persist()`, which leave the items of a source as they are. */
const neutralStage = /->map\(\|(\w+)\|\(\1,\)\)|->persist(?:::<[^>]*>)?\(\)/g;
/** A variable, a field or a call without arguments, such as `ports.keys.len()`. */
const operand = /[a-z_]\w*(?:\.\w+)*(?:\(\))?/g;
/** The most `let` bindings that a value is followed through, since a binding may name itself. */
const depthMax = 8;

export function lowerCamel(text: string): string {
  const [first = 'x', ...rest] = text.split(/[^A-Za-z\d]+/).filter((word) => word !== '');
  return camelCase(/^\d/.test(first) ? `x${first}` : first, ...rest);
}

export class Setup {
  readonly #code: string;
  readonly #bindings: ReadonlyMap<string, string>;
  readonly #file: string;

  constructor(pipeline: Pipeline) {
    this.#code = compact(pipeline);
    this.#file = compact({ ...pipeline, code: codeAround(pipeline.origin.source) });
    const lets = this.#file.matchAll(letBinding);
    this.#bindings = new Map([...lets].map(([, name = '', value = '']) => [name, value]));
  }

  /** Returns the port that the stream or sink of the pipeline is connected to. */
  port(): Port | undefined {
    const [, stream] = /(?:source_stream|dest_sink)\((\w+)/.exec(this.#code) ?? [];
    return stream === undefined ? undefined : this.#portOf(stream);
  }

  #portOf(code: string): Port | undefined {
    const valuesNamedIn = (text: string) => {
      const names = text.match(variableName) ?? [];
      return names
        .filter((name) => name !== 'ports')
        .flatMap((name) => this.#bindings.get(name) ?? []);
    };
    const values = reachable([code], valuesNamedIn);
    const [, group, index = '0'] = portName.exec([...values].join(' ')) ?? [];
    return group === undefined ? undefined : { group, index };
  }

  isStream(): boolean {
    return this.#code.startsWith('source_stream(');
  }

  /** True if the facts of an `.input` hold only in the first tick. */
  isOnce(): boolean {
    return this.#code.startsWith('source_iter(') && !/->persist\b/.test(this.#code);
  }

  /** Guesses the wiring entry of an input: an expression, `members ROLE`, a range, or rows. */
  input(names: Names): string | readonly (readonly string[])[] {
    const source = /^(?:repeat_iter\w*|source_iter)\(/.exec(this.#code)?.[0];
    const items = source === undefined ? this.#code : bracketed(this.#code, source.length - 1);
    const rest = source === undefined ? '' : this.#code.slice(source.length + items.length + 1);
    if (rest.replace(neutralStage, '') !== '') return UNKNOWN;
    const name = simplify(items);
    const list = simplify(this.#bindings.get(name) ?? name);
    const isKeysOfPort = /^\w+\.keys$/.test(list);
    const port = isKeysOfPort ? this.#portOf(list) : undefined;
    if (port !== undefined) return `members ${names.roleAt(port)}`;
    // `for index in 0..limit { name.push(value); }`
    const pushLoop = String.raw`for (\w+) in 0\.\.([^{]+)\{${name}\.push\(([^;]*)\);\}`;
    const loop = /^\w+$/.test(name) && new RegExp(pushLoop).exec(this.#file);
    if (loop) {
      const [, index = '', limit = '', value = ''] = loop;
      return `${this.#value(value, names, [index])} for ${index} < ${this.#value(limit, names)}`;
    }
    const isListLiteral = list.startsWith('[') || list.startsWith('vec![');
    if (!isListLiteral) return UNKNOWN;
    const rows = splitList(bracketed(list, list.indexOf('['))).map((row) => {
      const cells = row.startsWith('(') ? splitList(bracketed(row, 0)) : [row];
      return cells.map((cell) => this.#value(cell, names));
    });
    return rows.length === 1 && rows[0]?.length === 1 ? rows.flat().join('') : rows;
  }

  /** Translates integer arithmetic over bindings, settings and the sizes of ports. */
  #value(rust: string, names: Names, variables: readonly string[] = [], depth = 0): string {
    const code = simplify(rust);
    const isArithmetic = /^[\d+\-*/%()]*$/.test(code.replace(operand, ''));
    const callsWithArguments = /\w\([^)]/.test(code);
    if (depth > depthMax || !isArithmetic || callsWithArguments) return UNKNOWN;
    const spaced = code.replace(/[+\-*/%]/g, ' $& ');
    const text = spaced.replace(operand, (name) => {
      if (variables.includes(name)) return name;
      const port = name.endsWith('.len()') ? this.#portOf(name) : undefined;
      if (port !== undefined) return names.sizeOf(names.roleAt(port));
      // A field such as `config.f` is a setting. One named `index` is taken to be the member's own.
      const [, setting] = /^\w+\.(\w+)$/.exec(name) ?? [];
      if (setting !== undefined)
        return /(^|_)index$/.test(setting) ? 'me' : names.setting(lowerCamel(setting));
      const bound = this.#bindings.get(name);
      const value = bound === undefined ? UNKNOWN : this.#value(bound, names, [], depth + 1);
      return value.includes(' ') && name !== code ? `(${value})` : value;
    });
    return text.includes(UNKNOWN) ? UNKNOWN : text;
  }
}

/** Removes copies, unwrapping and conversions between integer types. */
function simplify(code: string): string {
  const neutralMethod = /\.(clone|unwrap|into|try_into)\(\)/;
  const cast = / ?\bas [iu](\d+|size)\b/;
  const literalSuffix = /(?<=\d)_?[iu](\d+|size)\b/;
  // `u32::from(x)` becomes `x`. Around a longer argument, the parentheses stay.
  const conversion = /\b[iu](?:\d+|size)::(?:try_)?from(?:\(([\w.]+(?:\(\))?)\))?/g;
  const stripped = code.replace(anyOf([neutralMethod, cast, literalSuffix], 'g'), '');
  return stripped.replace(conversion, '$1');
}
