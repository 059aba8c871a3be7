/**
 * Prints declarations whose types and atoms are already text. The program printer and the source
 * formatter both use these functions, so their layouts are identical.
 */

import type { Expression } from '../expression.ts';
import type { Method } from '../method.ts';
import { expressionPieces, printExpression } from './expression.ts';
import { enclosed, joinIfFits, type Pieces, withSuffix } from './layout.ts';

/** A printed column, such as `a: int`. */
export type ColumnText = string;
/** A printed dependency, such as `key (a)` or `fd (a -> b)`. */
export type DependencyText = string;

export function keyText(names: readonly string[]): DependencyText {
  return `key (${names.join(', ')})`;
}

export function fdText(from: readonly string[], to: readonly string[]): DependencyText {
  const left = from.length === 0 ? '' : `${from.join(', ')} `;
  return `fd (${left}-> ${to.join(', ')})`;
}

export function parameterPieces(name: string, definition: Expression): Pieces {
  return after(`param ${name} =`, expressionPieces(definition));
}

export interface FunctionText {
  readonly name: string;
  readonly parameters: readonly ColumnText[];
  readonly result: string;
  readonly body: Expression | null;
  readonly cost?: number | null;
  readonly code?: string | null;
  readonly dependencies: readonly DependencyText[];
}

export function functionPieces(declaration: FunctionText): Pieces {
  const { name, parameters, result, body, cost = null, code = null, dependencies } = declaration;
  const head = joinIfFits(enclosed(`function ${name}(`, parameters, `): ${result}`));
  const extern = cost === null ? 'extern' : `extern cost ${cost}`;
  const embedded = code === null ? [] : [`javascript ${JSON.stringify(code)}`];
  const tail = body === null ? [extern, ...embedded] : expressionPieces(body);
  const signature = body === null ? head : withSuffix(head, ' =');
  return [...signature, ...tail, ...dependencies];
}

export function latticePieces(
  name: string,
  parameters: readonly ColumnText[],
  merge: Expression,
): Pieces {
  const head = joinIfFits(enclosed(`lattice ${name}(`, parameters, ')'));
  return [...withSuffix(head, ' ='), ...expressionPieces(merge)];
}

export interface RoleText {
  readonly name: string;
  readonly size: Expression | null;
  readonly of: string | null;
  readonly parts: Expression | null;
  readonly external: boolean;
  readonly groups?: string | undefined;
  readonly sequential?: boolean;
  readonly log?: string | undefined;
}

/** Prints a role declaration up to and including `{` or `external`. */
export function roleHeader(role: RoleText): string {
  const size = role.size === null ? '' : `[${printExpression(role.size)}]`;
  const of = role.of === null ? '' : ` of ${role.of}`;
  const parts = role.parts === null ? '' : ` parts ${printExpression(role.parts)}`;
  const groups = role.groups === undefined ? '' : ` groups ${role.groups}`;
  const sequential = role.sequential === true ? ' sequential' : '';
  const log = role.log === undefined ? '' : ` replicated by ${role.log}`;
  const end = role.external ? 'external' : '{';
  return `role ${role.name}${size}${of}${parts}${groups}${sequential}${log} ${end}`;
}

export interface ChannelText {
  readonly name: string;
  readonly columns: readonly ColumnText[];
  readonly from: string;
  readonly to: string;
  readonly flags: readonly string[];
  readonly dependencies: readonly DependencyText[];
  readonly route: readonly Expression[];
  readonly group?: Expression | undefined;
  readonly method?: Method | undefined;
}

export function channelPieces(channel: ChannelText): Pieces {
  const ends = `): ${channel.from} -> ${channel.to}`;
  const route =
    channel.route.length === 0 ? [] : [`by (${channel.route.map(printExpression).join(', ')})`];
  return [
    ...enclosed(`channel ${channel.name}(`, channel.columns, ends),
    ...channel.flags,
    ...channel.dependencies,
    ...(channel.group ? [`group (${printExpression(channel.group)})`] : []),
    ...route,
    ...(channel.method ? [`method ${JSON.stringify(JSON.stringify(channel.method))}`] : []),
  ];
}

export interface RelationText {
  readonly kind: 'relation' | 'durable relation' | 'static' | 'port';
  readonly name: string;
  readonly columns: readonly ColumnText[];
  readonly dependencies: readonly DependencyText[];
}

export function relationPieces(relation: RelationText): Pieces {
  const columns = enclosed(`${relation.kind} ${relation.name}(`, relation.columns, ')');
  return [...columns, ...relation.dependencies];
}

export function factText(args: readonly Expression[]): string {
  return `(${args.map(printExpression).join(', ')})`;
}

export function timerPieces(name: string, period: Expression): Pieces {
  return after(`timer ${name} every`, expressionPieces(period));
}

export function initPieces(relation: string, args: readonly Expression[]): Pieces {
  return enclosed(`init ${relation}(`, args.map(printExpression), ')');
}

export interface OperationText {
  readonly kind: 'read' | 'write';
  readonly call: string;
  readonly reply: string;
  readonly key: string;
  readonly value: string;
}

export function operationPieces(operation: OperationText): Pieces {
  const { kind, call, reply, key, value } = operation;
  return [`${kind} ${call}`, `-> ${reply}`, `key ${key} value ${value}`];
}

export interface CommandText {
  readonly send: string;
  readonly to: string;
  readonly toAny: boolean;
  readonly until: string;
  readonly weight: number | null;
}

export function commandPieces(command: CommandText): Pieces {
  const { send, to, toAny, until, weight } = command;
  const pieces = [`issue ${send}`, toAny ? `to any ${to}` : `to ${to}`, `until ${until}`];
  return weight === null ? pieces : [...pieces, `weight ${weight}`];
}

/** Prints a workload entry such as `clients 64` or `keys 100 zipf 0.99`. */
export function amountText(name: string, value: number, zipf?: number): string {
  return zipf === undefined ? `${name} ${value}` : `${name} ${value} zipf ${zipf}`;
}

function after(start: string, pieces: Pieces): Pieces {
  const [first, ...rest] = pieces;
  return [`${start} ${first ?? ''}`, ...rest];
}
