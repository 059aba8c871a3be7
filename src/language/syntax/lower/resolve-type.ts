/** Resolves written types to IR types. */

import { match } from 'ts-pattern';
import { sum } from '../../../base/collections.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { stronglyConnected } from '../../../base/graph.ts';
import { nearestName } from '../../../base/suggest.ts';
import type { Column, Lattice, Type } from '../../ir/type.ts';
import type { SurfaceColumn, SurfaceType, TypeDefinition } from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import { isPlaceholder } from './implied-relations.ts';
import type { Scope } from './scope.ts';

export interface TypeResolution {
  readonly scope: Scope;
  readonly diagnostics: Diagnostic[];
  /** The unknown type names. They are reported here and match any type in later checks. */
  readonly unknown: Set<string>;
  readonly aliases: Map<string, Type>;
  /**
   * The fields of each record. The checker sees records and enums as opaque types, so that it tells
   * them from tuples and integers.
   */
  readonly records: Map<string, readonly Column[]>;
}

/**
 * Bounds on the expansion of a defined type, which can grow exponentially and must stay printable.
 */
const limits = { sizeMax: 1000, depthMax: 100 };

type Extent = { readonly size: number; readonly depth: number };

/** Resolves the aliases and records, each after the types that it mentions. */
export function resolveDefinitions(resolution: TypeResolution): void {
  const { scope, diagnostics, aliases, records, unknown } = resolution;
  const definitionOf = (name: string): TypeDefinition | null => {
    const item = scope.types.get(name);
    return item?.kind === 'type' ? item.definition : null;
  };
  const extents = new Map<string, Extent>();
  const extentOf = (types: readonly SurfaceType[]): Extent => {
    const inner = types.map((type) => {
      if (type.kind === 'name') return extents.get(type.name) ?? { size: 1, depth: 0 };
      return extentOf(type.kind === 'tuple' ? type.items : type.args);
    });
    const depth = inner.reduce((most, each) => Math.max(most, each.depth), 0);
    return { size: 1 + sum(inner.map(({ size }) => size)), depth: depth + 1 };
  };
  const mentioned = (name: string): readonly string[] =>
    partsOf(definitionOf(name)).flatMap(namesIn);
  for (const { nodes, cyclic } of stronglyConnected([...scope.types.keys()], mentioned)) {
    const [name = ''] = nodes;
    const definition = definitionOf(name);
    const span = scope.types.get(name)?.name.span;
    const extent = extentOf(partsOf(definition));
    if (cyclic || extent.size > limits.sizeMax || extent.depth > limits.depthMax) {
      diagnostics.push(
        cyclic
          ? syntaxMessages.report('IR0215', span, { kind: 'type', cycle: [...nodes, name] })
          : syntaxMessages.report('IR0323', span, { name, ...limits }),
      );
      for (const each of nodes) unknown.add(each);
      continue;
    }
    extents.set(name, extent);
    if (definition?.kind === 'alias') aliases.set(name, resolveType(definition.type, resolution));
    if (definition?.kind === 'record')
      records.set(name, resolveColumns(definition.fields, resolution));
  }
}

function partsOf(definition: TypeDefinition | null): readonly SurfaceType[] {
  if (definition?.kind === 'alias') return [definition.type];
  return definition?.kind === 'record' ? definition.fields.map(({ type }) => type) : [];
}

function namesIn(type: SurfaceType): readonly string[] {
  if (type.kind === 'name') return [type.name];
  return (type.kind === 'tuple' ? type.items : type.args).flatMap(namesIn);
}

export function resolveColumns(
  columns: readonly SurfaceColumn[],
  resolution: TypeResolution,
): readonly Column[] {
  const seen = new Map<string, SurfaceColumn>();
  for (const column of columns) {
    const earlier = seen.get(column.name.text);
    if (earlier === undefined) seen.set(column.name.text, column);
    else {
      const parameters = { name: column.name.text, first: earlier.name.span };
      resolution.diagnostics.push(syntaxMessages.report('IR0205', column.name.span, parameters));
    }
  }
  return columns.map(({ name, type }) => ({
    name: name.text,
    type: resolveType(type, resolution),
  }));
}

export function resolveType(type: SurfaceType, resolution: TypeResolution): Type {
  switch (type.kind) {
    case 'name':
      return resolveName(type.name, type, resolution);
    case 'tuple':
      return { kind: 'tuple', items: type.items.map((item) => resolveType(item, resolution)) };
    case 'apply':
      return resolveApplication(type, resolution);
  }
}

function resolveName(name: string, type: SurfaceType, resolution: TypeResolution): Type {
  if (name === 'int' || name === 'bool' || name === 'string') return { kind: name };
  if (name === 'or') return { kind: 'lattice', lattice: { kind: 'or' } };
  const alias = resolution.aliases.get(name);
  if (alias !== undefined) return alias;
  const declared = resolution.scope.types.get(name);
  if (declared?.kind === 'role') return { kind: 'id', role: name };
  if (declared?.kind === 'lattice') {
    return { kind: 'lattice', lattice: { kind: 'declared', name } };
  }
  if (declared === undefined) {
    if (!resolution.scope.unparsedNames.has(name) && !isPlaceholder(name)) {
      const known = ['int', 'bool', 'string', ...resolution.scope.types.keys()];
      const nearest = nearestName(name, known) ?? null;
      resolution.diagnostics.push(syntaxMessages.report('IR0202', type.span, { name, nearest }));
    }
    resolution.unknown.add(name);
  }
  return { kind: 'opaque', name };
}

function resolveApplication(
  type: Extract<SurfaceType, { readonly kind: 'apply' }>,
  resolution: TypeResolution,
): Type {
  const [first, second] = type.args;
  const of: Type = first === undefined ? { kind: 'int' } : resolveType(first, resolution);
  return match(type.constructor)
    .returnType<Type>()
    .with('list', () => ({ kind: 'list', item: of }))
    .with('packed', () => ({ kind: 'string', packs: of }))
    .with('max', 'min', 'set', (kind) => ({ kind: 'lattice', lattice: { kind, of } }))
    .with('map', (kind) => {
      const value = resolveLattice(second, resolution);
      return { kind: 'lattice', lattice: { kind, key: of, value } };
    })
    .with('lex', (kind) => {
      const value = resolveLattice(second, resolution);
      return { kind: 'lattice', lattice: { kind, version: of, value } };
    })
    .exhaustive();
}

/**
 * Resolves the value type of a `map` or `lex`, which must be a lattice because values are merged.
 */
function resolveLattice(type: SurfaceType | undefined, resolution: TypeResolution): Lattice {
  if (type === undefined) return { kind: 'or' };
  const resolved = resolveType(type, resolution);
  if (resolved.kind === 'lattice') return resolved.lattice;
  const isUnknown = resolved.kind === 'opaque' && resolution.unknown.has(resolved.name);
  if (!isUnknown) resolution.diagnostics.push(syntaxMessages.report('IR0309', type.span, {}));
  return { kind: 'max', of: resolved };
}
