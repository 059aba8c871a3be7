/** The types of the subset, and the cells that hold a value of each. */

import ts from 'typescript';
import type { Span } from '../../../base/source.ts';
import type { Cell } from '../model.ts';
import { nth, type ScalarType, zeroOf } from '../term.ts';

export type Shape =
  | { readonly kind: 'scalar'; readonly type: ScalarType }
  | { readonly kind: 'optional'; readonly absent: null | undefined; readonly value: Shape }
  | { readonly kind: 'record'; readonly fields: ReadonlyMap<string, Shape> }
  /** A set is a map to empty records. An array is a map from positions. */
  | { readonly kind: 'map' | 'array'; readonly key: ScalarType; readonly value: Shape };

/** Aborts the reading of a class. The interpreter supplies the node if the thrower has none. */
export class Unsupported extends Error {
  readonly help: string;
  node: ts.Node | undefined;

  constructor(problem: string, help: string, node?: ts.Node) {
    super(problem);
    this.help = help;
    this.node = node;
  }
}

/** The first line of a node. */
export function spanOf(node: ts.Node): Span {
  const start = node.getStart();
  return { start, end: start + nth(node.getText().split('\n'), 0).length };
}

export function outside(node: ts.Node, help: string): Unsupported {
  const text = nth(node.getText().split('\n'), 0).replace(/\s*\{$/, '');
  const shown = text.length > 40 ? `${text.slice(0, 40)}…` : text;
  return new Unsupported(`\`${shown}\` cannot be lifted`, help, node);
}

export function nameOf(node: ts.Node): string {
  if (ts.isMemberName(node) && /^#?\w+$/.test(node.text)) return node.text;
  throw outside(node, 'use a plain name of letters, digits and `_`');
}

const scalarKinds = new Map<ts.SyntaxKind, ScalarType>([
  [ts.SyntaxKind.NumberKeyword, 'int'],
  [ts.SyntaxKind.NumericLiteral, 'int'],
  [ts.SyntaxKind.PrefixUnaryExpression, 'int'],
  [ts.SyntaxKind.BooleanKeyword, 'bool'],
  [ts.SyntaxKind.TrueKeyword, 'bool'],
  [ts.SyntaxKind.FalseKeyword, 'bool'],
  [ts.SyntaxKind.StringKeyword, 'string'],
  [ts.SyntaxKind.StringLiteral, 'string'],
]);

export const mapHelp =
  'for keys that vary, use a `Map<K, V>` with `get(key)` and `set(key, value)`';

const typeHelp = 'use number, boolean, string, Set<K>, Map<K, V>, an array or an object type';

/** Reads a type, or the type of a `new` expression. `within` holds the enclosing types. */
export function shapeOf(node: ts.Node, within: readonly ts.Node[] = []): Shape {
  if (within.includes(node)) throw outside(node, 'a type cannot be recursive');
  const of = (inner: ts.Node): Shape => shapeOf(inner, [...within, node]);
  const type = scalarKinds.get((ts.isLiteralTypeNode(node) ? node.literal : node).kind);
  if (type !== undefined) return { kind: 'scalar', type };
  if (ts.isParenthesizedTypeNode(node) || ts.isTypeAliasDeclaration(node)) return of(node.type);
  if (ts.isArrayTypeNode(node)) return { kind: 'array', key: 'int', value: of(node.elementType) };
  if (ts.isUnionTypeNode(node)) return unionShape(node, of);
  if (ts.isTypeReferenceNode(node)) return namedShape(node, node.typeName.getText(), of);
  if (ts.isNewExpression(node)) return namedShape(node, node.expression.getText(), of);
  if (ts.isTypeLiteralNode(node) || (ts.isInterfaceDeclaration(node) && !node.heritageClauses)) {
    const fields = node.members.map((member): [string, Shape] => {
      if (ts.isIndexSignatureDeclaration(member)) throw outside(member, mapHelp);
      if (!ts.isPropertySignature(member) || !member.type) throw outside(member, typeHelp);
      return [nameOf(member.name), optionalIf(member, of(member.type))];
    });
    return { kind: 'record', fields: new Map(fields) };
  }
  throw outside(node, typeHelp);
}

/** Applies the `?` of a declaration. */
export function optionalIf(declared: { readonly questionToken?: ts.Node }, value: Shape): Shape {
  if (declared.questionToken === undefined || value.kind === 'optional') return value;
  return { kind: 'optional', absent: undefined, value };
}

function unionShape(node: ts.UnionTypeNode, of: (node: ts.Node) => Shape): Shape {
  const absent = node.types.filter((each) => ['null', 'undefined'].includes(each.getText()));
  const [value, ...rest] = node.types.filter((each) => !absent.includes(each)).map(of);
  const isSame = (other: Shape): boolean =>
    other.kind === 'scalar' && value?.kind === 'scalar' && other.type === value.type;
  if (value === undefined || absent.length > 1 || !rest.every(isSame)) {
    throw outside(node, 'a union may add either `null` or `undefined` to one type');
  }
  if (absent[0] === undefined) return value;
  return { kind: 'optional', absent: absent[0].getText() === 'null' ? null : undefined, value };
}

function namedShape(
  node: ts.TypeReferenceNode | ts.NewExpression,
  name: string,
  of: (node: ts.Node) => Shape,
): Shape {
  const [first, second] = (node.typeArguments ?? []).map(of);
  if (name === 'Array' && first !== undefined) return { kind: 'array', key: 'int', value: first };
  if (name === 'Map' || name === 'Set') {
    if (first?.kind !== 'scalar') {
      throw outside(node, 'give the keys the type number, string or boolean');
    }
    return { kind: 'map', key: first.type, value: second ?? { kind: 'record', fields: new Map() } };
  }
  const { statements } = node.getSourceFile();
  const declarations = statements.filter(
    (each) =>
      ts.isTypeAliasDeclaration(each) ||
      ts.isInterfaceDeclaration(each) ||
      ts.isClassDeclaration(each),
  );
  const declared = declarations.find((each) => each.name?.text === name);
  if (declared !== undefined) return of(declared);
  const generic = declarations
    .flatMap((each) => each.typeParameters ?? [])
    .find((each) => each.name.text === name);
  if (generic === undefined) throw outside(node, name === 'Record' ? mapHelp : typeHelp);
  return generic.constraint ? of(generic.constraint) : { kind: 'scalar', type: 'string' };
}

/** Lists the cells of a value that is stored under `path`. They start at 0, false or "". */
export function cellsOf(shape: Shape, path: string, keys: readonly ScalarType[]): readonly Cell[] {
  const cell = (suffix: string, type: ScalarType, at = keys): Cell => ({
    name: path + suffix,
    keys: at,
    type,
    initial: zeroOf(type),
  });
  if (shape.kind === 'scalar') return [cell('', shape.type)];
  if (shape.kind === 'record') {
    return [...shape.fields].flatMap(([name, field]) => cellsOf(field, `${path}.${name}`, keys));
  }
  const inner = shape.kind === 'optional' ? keys : [...keys, shape.key];
  const values = cellsOf(shape.value, `${path}.value`, inner);
  if (shape.kind === 'array') return [cell('.start', 'int'), cell('.end', 'int'), ...values];
  const size = shape.kind === 'map' ? [{ ...cell('.size', 'int'), counts: `${path}.has` }] : [];
  const inside = values.map((each) => ({
    ...each,
    presence: [`${path}.has`, ...(each.presence ?? [])],
  }));
  return [cell('.has', 'bool', inner), ...inside, ...size];
}
