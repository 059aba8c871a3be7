/**
 * Makes up a workload. Our clients wait for an answer to each request, so a request that the flow
 * does not always answer gets a receipt.
 */

import { reachable } from '../../../base/graph.ts';
import { relationsRead } from './simplify.ts';
import type { Channel } from './system.ts';
import type { Clause, Column, Relation } from './terms.ts';
import { CLIENT, columnTypes, halves, type Type } from './types.ts';

/** Returns the relations that a request leads to through the clauses, starting with itself. */
function derivedFrom(request: Relation, clauses: readonly Clause[]): readonly Relation[] {
  const derivedDirectly = (relation: Relation): Relation[] => {
    const readers = clauses.filter((clause) => relationsRead(clause).includes(relation));
    return readers.map(({ head }) => head.relation);
  };
  return [...reachable([request], derivedDirectly)];
}

/** True if the body is one atom over distinct variables, so that every fact matches it. */
function isUnconditional({ body }: Clause): boolean {
  const [only] = body;
  if (body.length !== 1 || only?.kind !== 'atom' || only.negated) return false;
  const variables = new Set(only.args.filter(({ kind }) => kind === 'variable'));
  return variables.size === only.args.length;
}

/** Returns the channel that answers every request, if a chain of unconditional clauses does. */
export function answerTo(
  request: Relation,
  clauses: readonly Clause[],
  channels: ReadonlyMap<Relation, Channel>,
): Relation | undefined {
  const reached = derivedFrom(request, clauses.filter(isUnconditional));
  return reached.find((relation) => channels.get(relation)?.to === CLIENT);
}

/** Returns the channels to the clients that a request can lead to, other than through state. */
export function responsesTo(
  request: Relation,
  clauses: readonly Clause[],
  channels: ReadonlyMap<Relation, Channel>,
): readonly Relation[] {
  const persists = clauses.filter(({ kind }) => kind === 'persist');
  const persisted = persists.map(({ head }) => head.relation);
  const stateless = clauses.filter(({ head }) => !persisted.includes(head.relation));
  const reached = derivedFrom(request, stateless);
  return reached.filter((relation) => channels.get(relation)?.to === CLIENT);
}

const keyName = /key|^k$|account|topic|user/;
const versionName = /(^|_)(x?id|ts|timestamp|time|version|seq|clock)$/;

/** Returns the arguments of `issue`, or null if a workload cannot make such values. */
export function argumentsFor(columns: readonly Column[]): readonly string[] | null {
  const named = columns.findIndex(({ name }) => keyName.test(name));
  const args = columns.map(({ name, type }, index) => {
    if (type.kind === 'int' && versionName.test(name)) return 'id';
    // A number alone, before the sender and the id, is more likely an amount.
    const isFirst = named < 0 && index === 0 && (type.kind !== 'int' || columns.length > 3);
    const isKey = (index === named || isFirst) && /int|string|opaque|hole/.test(type.kind);
    return isKey ? 'key' : sample(type);
  });
  return args.every((arg) => arg !== null) ? args : null;
}

function sample(type: Type): string | null {
  const all = (types: readonly Type[]): string | null => {
    const items = types.map(sample);
    if (items.includes(null)) return null;
    return items.length > 1 ? `(${items.join(', ')})` : (items[0] ?? '0');
  };
  switch (type.kind) {
    case 'address':
      return 'me';
    case 'string':
    case 'opaque':
      return 'bytes(16)';
    case 'bool':
      return 'true';
    case 'max':
    case 'min':
      return type.item.kind === 'int' ? 'id' : sample(type.item);
    case 'lex':
      return all(halves(type.item));
    case 'product':
      return all(columnTypes(type));
    case 'list': {
      const item = sample(type.item);
      return item === null ? null : `[${item}]`;
    }
    case 'set':
    case 'map':
    case 'enum':
      return null;
    case 'int':
    case 'any':
    case 'hole':
      return 'below(100)';
  }
}
