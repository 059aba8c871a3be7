/**
 * Generates the codec for the facts of one channel or relation from its column types. The generated
 * JavaScript is straight-line code, five to ten times as fast as interpreting a schema for each
 * message. Adjacent fixed-width fields share one bounds check.
 *
 * No name from the program appears in the generated text, so a program cannot inject code.
 */
import type { Fact } from '../../engine/exec/value.ts';
import type { Program } from '../../language/ir/program.ts';
import { type Column, latticeType, type Type } from '../../language/ir/type.ts';
import { elementOf } from '../../language/ir/typing.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import * as values from './value-codec.ts';

export interface FactCodec {
  /** Throws `EncodeFault` if the fact does not match the column types. */
  readonly encode: (fact: Fact, to: ByteWriter) => void;
  /** Throws `WireFault`. */
  readonly decode: (from: ByteReader) => Fact;
}

export interface CodecScope {
  readonly program: Program;
  /** Returns the number of members of a role, which bounds its ids. */
  readonly members: (role: string) => number;
}

/** Compiles the codec for facts with these columns. */
export function factCodec(columns: readonly Column[], scope: CodecScope): FactCodec {
  const types = columns.map(({ type }) => type);
  const layout = itemsLayout(types, 'v', scope);
  const text = `'use strict';
return {
  encode(v, to) { ${putText(layout)} },
  decode(from) { ${getText(layout)} },
};`;
  const codec = codecs.get(text) ?? instantiate(text);
  codecs.set(text, codec);
  return codec;
}

/** By their text. The nodes of a host share them, so that V8 optimizes each only once. */
const codecs = new Map<string, FactCodec>();

function instantiate(text: string): FactCodec {
  return new Function(...Object.keys(values), text)(...Object.values(values)) as FactCodec;
}

/** The wire layout of a value. Tuples are flattened, with one variable per item. */
interface Layout {
  /** Statements that destructure the value into its fields. */
  readonly destructure: readonly string[];
  readonly fields: readonly Field[];
  /** An expression that rebuilds the value from its fields. */
  readonly rebuild: string;
}

interface Field {
  readonly name: string;
  /**
   * Size of a fixed-width field, which is accessed at `offset` in `view`. Null for a field that
   * does its own bounds check.
   */
  readonly bytes: number | null;
  readonly put: (offset: string) => string;
  readonly get: (offset: string) => string;
}

function putText({ destructure, fields }: Layout): string {
  const puts = fieldStatements(fields, 'to', ({ put }, offset) => `${put(offset)};`);
  return [...destructure, ...puts].join(' ');
}

function getText({ fields, rebuild }: Layout): string {
  const gets = fieldStatements(
    fields,
    'from',
    ({ name, get }, offset) => `const ${name} = ${get(offset)};`,
  );
  return [...gets, `return ${rebuild};`].join(' ');
}

/** Emits one statement per field, with a single `claim` before each run of fixed-width fields. */
function fieldStatements(
  fields: readonly Field[],
  cursor: 'to' | 'from',
  statement: (field: Field, offset: string) => string,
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
    // Reload the view, because a writer replaces it when it grows.
    const claim = `at = ${cursor}.claim(${bytes}); view = ${cursor}.view;`;
    return bytes === 0 ? statements : [claim, ...statements];
  });
  return ['let at, view;', ...texts];
}

function itemsLayout(types: readonly Type[], name: string, scope: CodecScope): Layout {
  const items = types.map((type, at) => layoutOf(type, `${name}_${at}`, scope));
  return {
    destructure: items.flatMap(({ destructure }, at) => [
      `const ${name}_${at} = ${name}[${at}];`,
      ...destructure,
    ]),
    fields: items.flatMap(({ fields }) => fields),
    rebuild: `[${items.map(({ rebuild }) => rebuild).join(', ')}]`,
  };
}

/** Returns the layout of the value in the variable `name`. */
function layoutOf(type: Type, name: string, scope: CodecScope): Layout {
  const single = (field: Omit<Field, 'name'>): Layout => ({
    destructure: [],
    fields: [{ ...field, name }],
    rebuild: name,
  });
  /**
   * Delegates to `put<helper>` and `get<helper>` of `value-codec.ts`, which take one function per
   * inner type.
   */
  const viaHelper = (helper: string, ...inner: readonly Type[]): Layout => {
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
        put: (offset) => `view.setFloat64(${offset}, asInt(${name}), true)`,
        get: (offset) => `intAt(view, ${offset})`,
      });
    case 'id':
      return single({
        bytes: 4,
        put: (offset) => `view.setUint32(${offset}, asId(${name}), true)`,
        get: (offset) => `idAt(view, ${offset}, ${scope.members(type.role)})`,
      });
    case 'bool':
      return viaHelper('Bool');
    case 'string':
      return viaHelper('String');
    case 'opaque':
      return viaHelper('Any');
    case 'list':
      return viaHelper('List', type.item);
    case 'tuple': {
      const { length } = type.items;
      const items = length === 0 ? viaHelper('Unit') : itemsLayout(type.items, name, scope);
      return { ...items, destructure: [`needItems(${name}, ${length});`, ...items.destructure] };
    }
    case 'lattice': {
      const { lattice } = type;
      if (lattice.kind === 'or') return viaHelper('Bool');
      if (lattice.kind === 'set') return viaHelper('Set', lattice.of);
      if (lattice.kind === 'map') return viaHelper('Map', lattice.key, latticeType(lattice.value));
      return layoutOf(elementOf(lattice, scope.program), name, scope);
    }
  }
}
