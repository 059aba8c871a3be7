/** Rust syntax trees, as plain data. The parser is tree-sitter, compiled to WebAssembly. */

import { createRequire } from 'node:module';
import type * as TreeSitter from '@vscode/tree-sitter-wasm';
import { defined } from '../../../../base/assert.ts';
import type { Source, Span } from '../../../../base/source.ts';
import type { Origin } from '../../importer.ts';
import { refuse } from '../messages.ts';
import { isEnabled } from './attributes.ts';

export interface Node extends Origin {
  /** The name of the rule in tree-sitter's Rust grammar, or the text of a token. */
  readonly type: string;
  readonly text: string;
  /** The name under which the parent holds this node. */
  readonly field: string | null;
  readonly named: boolean;
  /** The children, without comments. */
  readonly children: readonly Node[];
  /** The lines of the comments that belong to this node. */
  readonly comments: readonly string[];
  /** The attributes before this node. Code that a `cfg` attribute disables is not in the tree. */
  readonly attributes: readonly Node[];
}

/** Parses `text` as a Rust file. Offset `i` of the text is offset `i + shift` of `source`. */
export type Parse = (source: Source, text: string, shift: number) => Node;

let loaded: Promise<Parse> | undefined;

export function loadParser(): Promise<Parse> {
  loaded ??= createParser();
  return loaded;
}

async function createParser(): Promise<Parse> {
  const require = createRequire(import.meta.url);
  const { Parser, Language }: typeof TreeSitter = require('@vscode/tree-sitter-wasm');
  await Parser.init();
  const grammar = require.resolve('@vscode/tree-sitter-wasm/wasm/tree-sitter-rust.wasm');
  const parser = new Parser().setLanguage(await Language.load(grammar));
  return (source, text, shift) => {
    const tree = defined(parser.parse(text) ?? undefined, 'a parser with a language yields a tree');
    try {
      return copy(tree.rootNode, null, source, shift);
    } finally {
      tree.delete();
    }
  };
}

/** The grammar puts the attributes of these nodes inside them. */
const holdsAttributes = /^match_arm$|field_initializer$/;

type Copied = Node & { comments: string[] };

function copy(node: TreeSitter.Node, field: string | null, source: Source, shift: number): Copied {
  const children: Copied[] = [];
  let comments: string[] = [];
  let attributes: Node[] = [];
  let lastCodeRow: number | undefined;
  for (const [index, each] of node.children.entries()) {
    if (each === null) continue;
    if (each.type.endsWith('_comment')) {
      // A comment at the end of a line belongs to the code on that line.
      const isTrailing = each.startPosition.row === lastCodeRow;
      const owner = isTrailing ? children.findLast(({ named }) => named) : undefined;
      (owner?.comments ?? comments).push(...commentLines(each.text));
      continue;
    }
    const copied = copy(each, node.fieldNameForChild(index), source, shift);
    if (each.type === 'attribute_item') attributes.push(copied);
    else if (each.type === 'visibility_modifier' || holdsAttributes.test(node.type)) {
      children.push({ ...copied, comments });
    } else {
      attributes.push(...copied.attributes);
      if (attributes.every(({ text }) => isEnabled(text) !== false))
        children.push({ ...copied, comments, attributes });
      attributes = [];
    }
    if (each.type !== 'attribute_item') {
      comments = [];
      lastCodeRow = each.endPosition.row;
    }
  }
  const span = { start: node.startIndex + shift, end: node.endIndex + shift };
  const type = node.isMissing ? 'ERROR' : node.type;
  return {
    type,
    text: node.text,
    field,
    named: node.isNamed,
    children,
    comments: [],
    attributes: holdsAttributes.test(node.type) ? attributes : [],
    source,
    span,
  };
}

function commentLines(text: string): string[] {
  const content = text.startsWith('/*') ? text.slice(2, -2) : text.replace(/^\/\/[/!]?/, '');
  return content
    .split(/[\r\n]+/)
    .map((line) => line.replace(/^\s*\*?/, '').trim())
    .filter((line) => line !== '' && !line.startsWith('#file'));
}

export function optional(node: Node, field: string): Node | undefined {
  return node.children.find((each) => each.field === field);
}

export function child(node: Node, field: string): Node {
  return optional(node, field) ?? syntaxError(node);
}

const modifiers = new Set(['mutable_specifier', 'visibility_modifier']);

/** Returns the children that are not punctuation, keywords or modifiers. `_` counts as a child. */
export function operands(node: Node | undefined): readonly Node[] {
  const children = node?.children ?? [];
  return children.filter((each) => (each.named || each.type === '_') && !modifiers.has(each.type));
}

export function operand(node: Node, index = 0): Node {
  return operands(node)[index] ?? syntaxError(node);
}

/** Returns the node and all nodes below it, in source order. */
export function descendants(node: Node): readonly Node[] {
  return [node, ...node.children.flatMap(descendants)];
}

/** The grammar lacks a few rare forms of Rust, so its failure does not show that the text is wrong. */
export function syntaxError(at: Origin): never {
  refuse(
    at,
    'this syntax',
    'it is unsupported, unless `cargo check` finds that it is not valid Rust',
    'write it in a simpler way',
  );
}

/** Throws a `Refusal` at the first syntax error below the node. */
export function checked(node: Node): Node {
  const error = descendants(node).find(({ type }) => type === 'ERROR');
  return error === undefined ? node : syntaxError(error);
}

/** Stands for the `#` of a singleton reference. It is a letter, so `#x` parses as a name. */
export const SINGLETON = 'ǂ';

/** Matches the `#` of a reference, and the texts in which a `#` is none. */
const textOrHash = new RegExp(
  [
    /\bb?r(#*)"[\s\S]*?"\1|"(?:[^"\\]|\\[\s\S])*"|'\\?"'/.source,
    /\/\/.*|\/\*[\s\S]*?\*\//.source,
    /(?<!\w)# *(?:\{[^}]*\}|mut\b|(?:r#)?(?=[\p{L}_]))/u.source,
  ].join('|'),
  'gu',
);

/** Parses a range of a file as Rust, between a `prefix` and a `suffix` that complete it. */
export function parseRange(
  parse: Parse,
  source: Source,
  { start, end }: Span,
  prefix: string,
  suffix: string,
): Node {
  const written = source.text.slice(start, end);
  const text = written.replace(textOrHash, (found: string, _, offset: number) => {
    if (!found.startsWith('#')) return found;
    if (!/\{|mut/.test(found)) return SINGLETON.padStart(found.length);
    const at = { source, span: { start: start + offset, end: start + offset + found.length } };
    const why =
      'numbered and mutable references order the operators of a tick, and are unsupported';
    return refuse(at, `the reference \`${found}\``, why, 'read a `fold` with a plain `#name`');
  });
  return checked(parse(source, `${prefix}${text}${suffix}`, start - prefix.length));
}

/** Returns the names in a path such as `a::B::<T>::c`. */
export function segments(path: Node): readonly string[] {
  if (path.type.startsWith('scoped_')) {
    const scope = optional(path, 'path');
    return [...(scope === undefined ? [] : segments(scope)), child(path, 'name').text];
  }
  const wrapsPath = path.type.startsWith('generic_') || path.type === 'bracketed_type';
  return wrapsPath ? segments(operand(path)) : [path.text];
}

export function lastName(path: Node): string {
  return segments(path).at(-1) ?? '';
}

/** True for the expression `&mut x`. */
export function isMutableBorrow({ type, text }: Node): boolean {
  return type === 'reference_expression' && /^&\s*mut\b/.test(text);
}

/** By Rust's convention, types, variants and constants are capitalized, and other names are not. */
export function isCapitalized(name: string): boolean {
  return /^[A-Z]/.test(name);
}

/** Matches `u32`, `isize` and their like. The groups are the letter for the sign and the width. */
export const integerTypeName: RegExp = /^([ui])(\d+|size)$/;
