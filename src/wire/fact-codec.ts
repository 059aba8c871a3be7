/**
 * The codec of the facts of one channel or relation, written as JavaScript from the types of its columns and
 * compiled once: straight-line code, five to ten times as fast as walking a schema for every message. Numbers that lie side by
 * side share one check of bounds.
 *
 * Only numbers and names of this module go into the text, never a name of the program.
 */
import type { Fact } from '../exec/value.ts';
import { elementOf, latticeType } from '../ir/lattice-element.ts';
import type { Program } from '../ir/program.ts';
import type { Column, Type } from '../ir/type.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import * as values from './value-codec.ts';

export interface FactCodec {
  /** Throws `EncodeFault` when the fact isn't of the columns' types. */
  readonly encode: (fact: Fact, to: ByteWriter) => void;
  /** Throws `WireFault`. */
  readonly decode: (from: ByteReader) => Fact;
}

export interface CodecScope {
  readonly program: Program;
  /** Logical members of a role: ids are below. */
  readonly members: (role: string) => number;
}

export function factCodec(columns: readonly Column[], scope: CodecScope): FactCodec {
  const types = columns.map(({ type }) => type);
  const layout = itemsLayout(types, 'v', scope);
  const helpers = Object.entries(values);
  const text = `'use strict';
return {
  encode(v, to) { ${putText(layout)} },
  decode(from) { ${getText(layout)} },
};`;
  const make = new Function(...helpers.map(([name]) => name), text);
  return make(...helpers.map(([, value]) => value)) as FactCodec;
}

/** A value as it lies on the wire: tuples are their items, each in a variable of its own. */
interface Layout {
  /** Statements that take the value apart. */
  readonly apart: readonly string[];
  readonly fields: readonly Field[];
  /** An expression that puts it together again. */
  readonly whole: string;
}

interface Field {
  readonly name: string;
  /** Of a number, which is at `place` in `view`; null for what finds its own room. */
  readonly bytes: number | null;
  readonly put: (place: string) => string;
  readonly get: (place: string) => string;
}

function putText({ apart, fields }: Layout): string {
  const puts = placed(fields, 'to', ({ put }, place) => `${put(place)};`);
  return [...apart, ...puts].join(' ');
}

function getText({ fields, whole }: Layout): string {
  const gets = placed(fields, 'from', ({ name, get }, place) => `const ${name} = ${get(place)};`);
  return [...gets, `return ${whole};`].join(' ');
}

/** A statement for each field; before each run of numbers, one that claims the bytes of all of them. */
function placed(
  fields: readonly Field[],
  cursor: 'to' | 'from',
  statement: (field: Field, place: string) => string,
): readonly string[] {
  const runs: Field[][] = [[]];
  for (const field of fields) {
    runs.at(-1)?.push(field);
    if (field.bytes === null) runs.push([]);
  }
  const texts = runs.flatMap((run) => {
    const statements: string[] = [];
    let bytes = 0;
    for (const field of run) {
      statements.push(statement(field, `at + ${bytes}`));
      bytes += field.bytes ?? 0;
    }
    // A writer that grows has another view.
    const claim = `at = ${cursor}.claim(${bytes}); view = ${cursor}.view;`;
    return bytes === 0 ? statements : [claim, ...statements];
  });
  return ['let at, view;', ...texts];
}

function itemsLayout(types: readonly Type[], name: string, scope: CodecScope): Layout {
  const items = types.map((type, at) => layoutOf(type, `${name}_${at}`, scope));
  return {
    apart: items.flatMap(({ apart }, at) => [`const ${name}_${at} = ${name}[${at}];`, ...apart]),
    fields: items.flatMap(({ fields }) => fields),
    whole: `[${items.map(({ whole }) => whole).join(', ')}]`,
  };
}

/** Of the value in the variable `name`. */
function layoutOf(type: Type, name: string, scope: CodecScope): Layout {
  const single = (field: Omit<Field, 'name'>): Layout => ({
    apart: [],
    fields: [{ ...field, name }],
    whole: name,
  });
  /** By `put..` and `get..` of value-codec.ts, which are given a function for each inner type. */
  const by = (helper: string, ...inner: readonly Type[]): Layout => {
    const layouts = inner.map((each) => layoutOf(each, 'v', scope));
    const puts = layouts.map((each) => `(to, v) => { ${putText(each)} }`);
    const gets = layouts.map((each) => `(from) => { ${getText(each)} }`);
    return single({
      bytes: null,
      put: () => `put${helper}(${['to', name, ...puts].join(', ')})`,
      get: () => `get${helper}(${['from', ...gets].join(', ')})`,
    });
  };
  switch (type.kind) {
    case 'int':
      return single({
        bytes: 8,
        put: (place) => `view.setFloat64(${place}, asInt(${name}), true)`,
        get: (place) => `intAt(view, ${place})`,
      });
    case 'id':
      return single({
        bytes: 4,
        put: (place) => `view.setUint32(${place}, asId(${name}), true)`,
        get: (place) => `idAt(view, ${place}, ${scope.members(type.role)})`,
      });
    case 'bool':
      return by('Bool');
    case 'string':
      return by('String');
    case 'opaque':
      return by('Any');
    case 'list':
      return by('List', type.item);
    case 'tuple': {
      const { length } = type.items;
      const items = length === 0 ? by('Unit') : itemsLayout(type.items, name, scope);
      return { ...items, apart: [`needItems(${name}, ${length});`, ...items.apart] };
    }
    case 'lattice': {
      const { lattice } = type;
      if (lattice.kind === 'or') return by('Bool');
      if (lattice.kind === 'set') return by('Set', lattice.of);
      if (lattice.kind === 'map') return by('Map', lattice.key, latticeType(lattice.value));
      return layoutOf(elementOf(lattice, scope.program), name, scope);
    }
  }
}
