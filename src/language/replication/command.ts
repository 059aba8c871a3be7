/**
 * The payload of a log: a tagged union of the messages that a replicated role receives.
 *
 * The language has no union types, so a command is a tuple of the channel's number and fields.
 * Channels share fields of the same type, and fill those that they do not need with a constant. A
 * type without constants, such as an id, is wrapped in a list if some channel must leave it empty.
 */

import { at } from '../../base/assert.ts';
import { isOperator } from '../ir/buckets.ts';
import { binary, call } from '../ir/build.ts';
import { type Expression, int } from '../ir/expression.ts';
import { LIST } from '../ir/notation.ts';
import type { Channel } from '../ir/program.ts';
import { INT, printType, type Type } from '../ir/type.ts';

export interface CommandLayout {
  readonly type: Type;
  /** The same type, whose values are printed as messages. */
  readonly shown: Type;
  /** Builds the command for a message of the channel with this index. */
  readonly pack: (channel: number, columns: readonly Expression[]) => Expression;
  /** Returns the test that a command is a message of the channel, and its columns. */
  readonly unpack: (
    channel: number,
    command: Expression,
  ) => { readonly test: Expression; readonly columns: readonly Expression[] };
}

/** The operator's commands are wide and rare. They share one field, so that the others stay short. */
export function commandLayout(channels: readonly Channel[]): CommandLayout {
  const rare = channels.filter(({ from }) => isOperator(from));
  if (rare.length === 0) return flatLayout(channels);
  const inner = flatLayout(rare);
  const field = [{ name: 'command', type: inner.type }];
  const outer = flatLayout(
    channels.map((each) => (rare.includes(each) ? { ...each, columns: field } : each)),
  );
  return {
    ...outer,
    pack: (channel, columns) => {
      const index = rare.indexOf(at(channels, channel));
      return outer.pack(channel, index === -1 ? columns : [inner.pack(index, columns)]);
    },
    unpack: (channel, command) => {
      const index = rare.indexOf(at(channels, channel));
      const found = outer.unpack(channel, command);
      if (index === -1) return found;
      return { ...found, columns: inner.unpack(index, at(found.columns, 0)).columns };
    },
  };
}

function flatLayout(channels: readonly Channel[]): CommandLayout {
  const fields: Type[] = [];
  /** The field of each column, by channel. */
  const places = channels.map(({ columns }) => {
    const used: number[] = [];
    for (const { type } of columns) {
      const fits = (field: Type, index: number) =>
        printType(field) === printType(type) && !used.includes(index);
      if (!fields.some(fits)) fields.push(type);
      used.push(fields.findIndex(fits));
    }
    return used;
  });
  // A tuple has at least two items.
  if (fields.length === 0) fields.push(INT);
  const isWrapped = (field: number): boolean =>
    fillerOf(at(fields, field)) === null && places.some((used) => !used.includes(field));
  const types = fields.map(
    (item, field): Type => (isWrapped(field) ? { kind: 'list', item } : item),
  );
  const variants = channels.map(({ name }, channel) => ({
    name,
    columns: at(places, channel).map((field) => ({ item: field + 1, isWrapped: isWrapped(field) })),
  }));
  return {
    type: { kind: 'tuple', items: [INT, ...types] },
    shown: { kind: 'tuple', items: [INT, ...types], variants },
    pack: (channel, columns) => {
      const items = fields.map((type, field) => {
        const value = columns[at(places, channel).indexOf(field)];
        if (value === undefined) return fillerOf(type) ?? call(LIST);
        return isWrapped(field) ? call(LIST, value) : value;
      });
      return { kind: 'tuple', items: [int(channel), ...items] };
    },
    unpack: (channel, command) => {
      const item = (index: number): Expression => ({ kind: 'component', of: command, index });
      const columns = at(variants, channel).columns.map((each) =>
        each.isWrapped ? call('single', item(each.item)) : item(each.item),
      );
      return { test: binary(item(0), '==', int(channel)), columns };
    },
  };
}

/** Returns a small constant of the type, or null if it has none. */
function fillerOf(type: Type): Expression | null {
  switch (type.kind) {
    case 'int':
      return int(0);
    case 'bool':
      return { kind: 'bool', value: false };
    case 'string':
      return type.packs === undefined ? { kind: 'string', value: '' } : null;
    case 'list':
      return call(LIST);
    default:
      return null;
  }
}
