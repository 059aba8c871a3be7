/**
 * Reads the little Rust that matters: where the `datalog!` strings are, which pipelines only encode
 * facts, and which types they name. Rust is never translated. A pipeline that is not recognized
 * must be described in the wiring file (ADR 38).
 */

import { reachable } from '../../../base/graph.ts';
import type { Source } from '../../../base/source.ts';
import type { Origin } from '../importer.ts';
import type { Impurity } from './messages.ts';
import type { Pipeline } from './syntax.ts';

const stringOrComment = /r(#*)"[\s\S]*?"\1|"(?:\\[\s\S]|[^"\\])*"|'"'|\/\/.*|\/\*[\s\S]*?\*\//g;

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
  const macro = /\bdatalog!\s*[({[]\s*(?:r(#*)"([\s\S]*?)"\1|"([^"\\]*)")/dg;
  const programs = [...withoutComments(source.text).matchAll(macro)].map(({ indices }) => {
    const [start, end] = indices?.[2] ?? indices?.[3] ?? [0, 0];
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

const address = String.raw`(?:\1|\1 as \w+|\w+::(?:try_)?from\(\1\)(?:\.unwrap\(\))?)`;
const payload = String.raw`\1(?:\.unwrap\(\))?(?:\.1)?`;
const transparentPipelines = [
  String.raw`map\(\|\((\w+),(\w+),?\)(?::[^|]*)?\|\(${address},serialize_to_bytes\(&?\2\),?\)\)->dest_sink\(\w+\)`,
  String.raw`source_stream\(\w+\)->map\(\|(\w+)(?::[^|]*)?\|deserialize_from_bytes(?:::<[^|]*>)?\(&?${payload}\)(?:\.unwrap\(\))?\)`,
  String.raw`(?:source_stream|dest_sink)\(\w+\)`,
].map((pattern) => new RegExp(`^${pattern}$`));

/** True if a pipeline passes each fact on unchanged, apart from the standard encoding. */
export function isTransparent(pipeline: Pipeline | undefined): boolean {
  if (pipeline === undefined || isNull(pipeline)) return true;
  return transparentPipelines.some((pattern) => pattern.test(compact(pipeline)));
}

const impurities: readonly (readonly [Impurity, RegExp])[] = [
  ['tick', /\bcurrent_tick\b/],
  ['clock', /::now\b|\.elapsed\(|\bcurrent_tick_start\b/],
  ['randomness', /\brand::|\b(?:thread_)?rng\b|\bOsRng\b|\.gen(?:_\w+)?(?:::<\w+>)?\(|\bnew_v4\(/],
];

const statefulOperator =
  /->(?:(?:fold|reduce)\w*|enumerate|scan|unique|group_by|sort\w*|next_tick|defer_tick)\b/;

/** Finds an effect in a pipeline, or in the functions of its file that it calls. */
export function impurityOf(pipeline: Pipeline | undefined): Impurity | undefined {
  if (pipeline === undefined) return undefined;
  const code = compact(pipeline);
  const file = codeAround(pipeline.origin.source);
  const bodies = new Map(
    [...file.matchAll(/\bfn\s+(\w+)[^{;]*\{/g)].map(({ 0: head, 1: name, index }) => [
      name,
      bracketed(file, index + head.length - 1),
    ]),
  );
  const called = reachable([code], (caller) =>
    [...caller.matchAll(/(?<![.:\w])(\w+)\(/g)].flatMap(([, name]) => bodies.get(name) ?? []),
  );
  const found = impurities.find(([, pattern]) => [...called].some((body) => pattern.test(body)));
  if (found !== undefined) return found[0];
  const changesCapture = [...code.matchAll(/&mut (\w+)\b(?!::)|(\w+)[-+*]=/g)].some(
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
  const places = [
    /deserialize_from_bytes::<\(/,
    /^map\(\|[^|:]*:\(\w+,\(/,
    /^(?:map|for_each)\(\|[^|:]*:\(/,
    /^null::<\(/,
  ];
  return places.flatMap((place) =>
    codes.flatMap((code) => {
      const found = place.exec(code);
      return found ? [splitList(bracketed(code, found.index + found[0].length - 1))] : [];
    }),
  );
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
