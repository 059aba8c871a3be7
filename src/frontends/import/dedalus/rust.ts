/**
 * Reads the little Rust that matters: where the `datalog!` strings are, which pipelines only encode
 * facts, and which types they name. Rust is never translated. A pipeline that is not recognized
 * must be described in the wiring file.
 */

import { reachable } from '../../../base/graph.ts';
import type { Source } from '../../../base/source.ts';
import type { Origin } from '../importer.ts';
import type { Impurity } from './messages.ts';
import type { Pipeline } from './syntax.ts';

/** Returns a pattern that matches any of the alternatives. Their groups are numbered together. */
export function anyOf(alternatives: readonly RegExp[], flags = ''): RegExp {
  return new RegExp(alternatives.map(({ source }) => source).join('|'), flags);
}

const rawString = /r(#*)"[\s\S]*?"\1/;
const plainString = /"(?:\\[\s\S]|[^"\\])*"/;
const quoteCharacter = /'"'/;
const comment = /\/\/.*|\/\*[\s\S]*?\*\//;
const stringOrComment = anyOf([rawString, plainString, quoteCharacter, comment], 'g');

/** Replaces comments by spaces, so that all offsets stay valid. */
function withoutComments(code: string): string {
  return code.replace(stringOrComment, (found) =>
    found.startsWith('/') ? ' '.repeat(found.length) : found,
  );
}

/** Returns the code of a Rust file, without its comments and its raw strings. */
export function codeAround(source: Source): string {
  return withoutComments(source.text).replace(stringOrComment, (found) =>
    found.startsWith('r') ? '""' : found,
  );
}

/** Returns the Dedalus programs of a file: its `datalog!` strings, or else all of it. */
export function programsIn(source: Source): readonly Origin[] {
  const macro = /\bdatalog!\s*[({[]\s*(?:r(#*)"(?<raw>[\s\S]*?)"\1|"(?<plain>[^"\\]*)")/dg;
  const programs = [...withoutComments(source.text).matchAll(macro)].map(({ indices }) => {
    const { raw, plain } = indices?.groups ?? {};
    const [start, end] = raw ?? plain ?? [0, 0];
    return { source, span: { start, end } };
  });
  if (programs.length > 0 || source.name.endsWith('.rs')) return programs;
  return [{ source, span: { start: 0, end: source.text.length } }];
}

/** Returns the text from an opening bracket at `start` to its partner, without the two. */
export function bracketed(code: string, start: number): string {
  const open = code.charAt(start);
  const close = { '(': ')', '[': ']', '{': '}', '<': '>' }[open];
  let depth = 0;
  for (let at = start; at < code.length; at++) {
    if (code[at] === open) depth += 1;
    if (code[at] === close && --depth === 0) return code.slice(start + 1, at);
  }
  return code.slice(start + 1);
}

/** Splits a list at its outermost commas. A trailing comma adds no item. */
export function splitList(list: string): readonly string[] {
  const items = [''];
  let depth = 0;
  for (const character of list) {
    if ('([{<'.includes(character)) depth += 1;
    if (')]}>'.includes(character)) depth -= 1;
    if (character === ',' && depth === 0) items.push('');
    else items[items.length - 1] += character;
  }
  return items.map((item) => item.trim()).filter((item) => item !== '');
}

/** Returns the code of a pipeline without comments, and with spaces only between two words. */
export function compact({ code }: Pipeline): string {
  return withoutComments(code)
    .trim()
    .replace(/\s+/g, ' ')
    .replace(/ (?!\w)|(?<!\w) /g, '');
}

/** True for the pipeline `null()`, which marks the unused direction of an `.async`. */
export function isNull(pipeline: Pipeline | undefined): boolean {
  return pipeline !== undefined && /^null(::<[^|]*>)?\(\)$/.test(compact(pipeline));
}

const maybeUnwrap = String.raw`(?:\.unwrap\(\))?`;
const maybeType = '(?::[^|]*)?';

// `map(|(to, fact)| (to, serialize_to_bytes(fact))) -> dest_sink(sink)`. `to` may be converted.
const pairParameter = String.raw`\|\((?<to>\w+),(?<fact>\w+),?\)${maybeType}\|`;
const address = String.raw`(?:\k<to>|\k<to> as \w+|\w+::(?:try_)?from\(\k<to>\)${maybeUnwrap})`;
const serialized = String.raw`serialize_to_bytes\(&?\k<fact>\)`;
const encoder = String.raw`map\(${pairParameter}\(${address},${serialized},?\)\)->dest_sink\(\w+\)`;

// `source_stream(source) -> map(|item| deserialize_from_bytes(item))`. The bytes may be `item.1`.
const itemParameter = String.raw`\|(?<item>\w+)${maybeType}\|`;
const bytes = String.raw`&?\k<item>${maybeUnwrap}(?:\.1)?`;
const deserialized = String.raw`deserialize_from_bytes(?:::<[^|]*>)?\(${bytes}\)${maybeUnwrap}`;
const decoder = String.raw`source_stream\(\w+\)->map\(${itemParameter}${deserialized}\)`;

const barePort = String.raw`(?:source_stream|dest_sink)\(\w+\)`;
const transparentPipeline = new RegExp(`^(?:${encoder}|${decoder}|${barePort})$`);

/** True if a pipeline passes each fact on unchanged, apart from the standard encoding. */
export function isTransparent(pipeline: Pipeline | undefined): boolean {
  if (pipeline === undefined || isNull(pipeline)) return true;
  return transparentPipeline.test(compact(pipeline));
}

const randomSource = /\brand::|\b(?:thread_)?rng\b|\bOsRng\b/;
const randomDraw = /\.gen(?:_\w+)?(?:::<\w+>)?\(|\bnew_v4\(/;

const impurities: readonly (readonly [Impurity, RegExp])[] = [
  ['tick', /\bcurrent_tick\b/],
  ['clock', /::now\b|\.elapsed\(|\bcurrent_tick_start\b/],
  ['randomness', anyOf([randomSource, randomDraw])],
];

const statefulOperator =
  /->(?:(?:fold|reduce)\w*|enumerate|scan|unique|group_by|sort\w*|next_tick|defer_tick)\b/;

const functionHead = /\bfn\s+(\w+)[^{;]*\{/g;
const functionCall = /(?<![.:\w])(\w+)\(/g;
/** `&mut x`, or an assignment such as `x += 1`. */
const mutation = /&mut (\w+)\b(?!::)|(\w+)[-+*]=/g;

/** Finds an effect in a pipeline, or in the functions of its file that it calls. */
export function impurityOf(pipeline: Pipeline | undefined): Impurity | undefined {
  if (pipeline === undefined) return undefined;
  const code = compact(pipeline);
  const file = codeAround(pipeline.origin.source);
  const bodies = new Map<string | undefined, string>();
  for (const { 0: head, 1: name, index } of file.matchAll(functionHead))
    bodies.set(name, bracketed(file, index + head.length - 1));
  const called = reachable([code], (caller) =>
    [...caller.matchAll(functionCall)].flatMap(([, name]) => bodies.get(name) ?? []),
  );
  for (const [impurity, pattern] of impurities)
    if ([...called].some((body) => pattern.test(body))) return impurity;
  const changesCapture = [...code.matchAll(mutation)].some(
    ([, borrowed, assigned]) => !code.includes(`let mut ${borrowed ?? assigned}`),
  );
  return changesCapture || statefulOperator.test(code) ? 'state' : undefined;
}

/**
 * Returns the tuple types that pipelines name, as lists of Rust types, the most reliable first. The
 * type of a `null` side comes last, because the Rust compiler does not notice if it is stale.
 */
export function tupleTypesIn(
  ...pipelines: readonly (Pipeline | undefined)[]
): readonly (readonly string[])[] {
  const codes = pipelines.flatMap((pipeline) => (pipeline ? [compact(pipeline)] : []));
  // Each pattern ends at the opening parenthesis of the tuple type.
  const places = [
    /deserialize_from_bytes::<\(/,
    /^map\(\|[^|:]*:\(\w+,\(/, // map(|..: (Address, (
    /^(?:map|for_each)\(\|[^|:]*:\(/, // map(|..: (
    /^null::<\(/,
  ];
  const tuples: (readonly string[])[] = [];
  for (const place of places) {
    for (const code of codes) {
      const found = place.exec(code);
      if (found) tuples.push(splitList(bracketed(code, found.index + found[0].length - 1)));
    }
  }
  return tuples;
}

/** Translates a Rust type into ours. Bytes become a string, and an unknown type becomes `_`. */
export function typeFromRust(rust: string): string {
  if (/^[iu](8|16|32|64|128|size)$/.test(rust)) return 'int';
  if (/^(String|&.*str|Bytes|BytesMut|Vec<u8>|\[u8;.*\])$/.test(rust)) return 'string';
  if (rust === 'bool') return rust;
  const [, wrapper, inner = ''] = /^(Rc|Arc|Box|Vec)<(.*)>$/.exec(rust) ?? [];
  if (wrapper === 'Vec') return `list<${typeFromRust(inner)}>`;
  if (wrapper !== undefined) return typeFromRust(inner);
  if (!rust.startsWith('(')) return '_';
  const items = splitList(bracketed(rust, 0)).map(typeFromRust);
  return items.length > 1 ? `(${items.join(', ')})` : (items[0] ?? '_');
}
