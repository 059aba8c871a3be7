/** Emits the functions and lattices of a program, and the trait of its `extern` functions. */

import { defined } from '../../../base/assert.ts';
import { memberCount } from '../../../engine/exec/topology.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import type { FunctionDeclaration, Program } from '../../../language/ir/program.ts';
import {
  type Column,
  type Lattice,
  latticeType,
  printType,
  type Type,
} from '../../../language/ir/type.ts';
import { elementOf } from '../../../language/ir/typing.ts';
import { type Callee, type Code, emitExpression, local, owned, passed } from './expression.ts';
import {
  block,
  comment,
  itemPath,
  type Lines,
  Names,
  paragraphs,
  stringLiteral,
} from './rust-source.ts';
import { isScalar, printRustType, rustTypeOf, Typing } from './types.ts';

/** The parts of a Rust function, as text. */
interface Definition {
  readonly parameters: string;
  readonly returned: string;
  readonly value: string;
  readonly canFail: boolean;
}

/** Generates `functions.rs` as far as the roles call into it. */
export class Functions {
  readonly #program: Program;
  readonly #names = new Names(['attempt', 'decode', 'hash', 'partition']);
  readonly #callees = new Map<string, Callee>();
  readonly #definitions: Lines[] = [];
  /** The signature of each `extern` function in the trait, with its documentation. */
  readonly #externs: { readonly doc: string; readonly signature: string }[] = [];

  constructor(program: Program) {
    this.#program = program;
    // The trait lists all of them, so that one implementation serves every plan of a program.
    const methods = new Names();
    for (const each of program.functions) {
      if (each.body === null) this.#defineExtern(each, methods.take(each.name));
    }
  }

  /** See `Scope.callee`. */
  readonly callee = (name: string): Callee | null => {
    const known = this.#callees.get(name);
    if (known !== undefined) return known;
    const declared = this.#program.functions.find((each) => each.name === name);
    if (!declared?.body) return null;
    return this.#define(name, declared.parameters, declared.result, declared.body);
  };

  /** Emits the merge of the values that the references `a` and `b` point to. It may contain `?`. */
  merge(lattice: Lattice, a: string, b: string): string {
    if (lattice.kind === 'map' || lattice.kind === 'lex') {
      return `merge::${lattice.kind}(${a}, ${b}, |a, b| Ok(${this.merge(lattice.value, 'a', 'b')}))?`;
    }
    if (lattice.kind !== 'declared') {
      return `merge::${lattice.kind === 'or' ? 'max' : lattice.kind}(${a}, ${b})`;
    }
    const found = this.#program.lattices.find(({ name }) => name === lattice.name);
    const { element, parameters, merge } = defined(found, 'the checker resolves every lattice');
    const name = `merge ${lattice.name}`;
    const columns = parameters.map((each) => ({ name: each, type: element }));
    const { path, canFail } =
      this.#callees.get(name) ?? this.#define(name, columns, element, merge);
    const type = rustTypeOf(element, this.#program);
    const args = [a, b].map((text) => passed({ text, type, form: 'reference', canFail: false }));
    return `${path}(${args.join(', ')})${canFail ? '?' : ''}`;
  }

  /** Returns the text of `functions.rs`. Call it after the roles have been emitted. */
  module(): Lines {
    const methods = this.#externs.map(({ doc, signature }) => [doc, `${signature};`]);
    const externs = [
      '/// The `extern` functions, which `externs.rs` implements. Each must be pure. An error or a',
      '/// panic makes the call undefined.',
      ...block('pub trait Externs', paragraphs(methods)),
      '',
      'pub struct Implementation;',
    ];
    return paragraphs([
      ['//! The functions and lattices of the program.'],
      ['use crate::functions;', 'use compart_flow::*;'],
      methods.length > 0 ? externs : [],
      ...this.#definitions,
    ]);
  }

  /** Returns a draft of `externs.rs`, which does not compile until it is filled in. */
  draft(): Lines {
    const methods = this.#externs.map(({ doc, signature }) => [
      doc,
      ...block(signature, ['compile_error!("implement this function in src/externs.rs")']),
    ]);
    return paragraphs([
      ['//! The implementation of the `extern` functions.'],
      ['use crate::functions::{Externs, Implementation};', 'use compart_flow::*;'],
      block('impl Externs for Implementation', paragraphs(methods)),
    ]);
  }

  #parameters(columns: readonly Column[]): { variables: Map<string, Code>; text: string } {
    const names = new Names();
    const variables = new Map(
      columns.map(({ name, type }) => [name, local(names.take(name), this.#typeOf(type))]),
    );
    const texts = Array.from(
      variables.values(),
      ({ text, type }) => `${text}: ${isScalar(type) ? '' : '&'}${printRustType(type)}`,
    );
    return { variables, text: texts.join(', ') };
  }

  #typeOf(type: Type): Code['type'] {
    return rustTypeOf(type, this.#program);
  }

  #define(name: string, columns: readonly Column[], result: Type, body: Expression): Callee {
    const program = this.#program;
    const { variables, text } = this.#parameters(columns);
    const types = new Map(Array.from(variables, ([each, { type }]) => [each, type]));
    const typing = new Typing(program, [{ expression: body, type: this.#typeOf(result) }], types);
    const code = emitExpression(body, { program, typing, variables, callee: this.callee });
    const returned = printRustType(this.#typeOf(result));
    const value = code.canFail ? `Ok(${owned(code)})` : owned(code);
    return this.#add(name, { parameters: text, returned, value, canFail: code.canFail });
  }

  #add(name: string, { parameters, returned, value, canFail }: Definition): Callee {
    const identifier = this.#names.take(name);
    const result = canFail ? `Result<${returned}, Undefined>` : returned;
    this.#definitions.push(block(`pub fn ${identifier}(${parameters}) -> ${result}`, [value]));
    const callee = { path: `functions::${identifier}`, canFail };
    this.#callees.set(name, callee);
    return callee;
  }

  #defineExtern({ name, parameters, result }: FunctionDeclaration, method: string): void {
    const { variables, text } = this.#parameters(parameters);
    const returned = printRustType(this.#typeOf(result));
    const source = parameters.map((each) => `${each.name}: ${printType(each.type)}`).join(', ');
    this.#externs.push({
      doc: comment('///', `\`function ${name}(${source}): ${printType(result)}\``),
      signature: `fn ${method}(${text}) -> Result<${returned}, String>`,
    });
    const args = Array.from(variables.values(), passed).join(', ');
    const call = `|| <Implementation as Externs>::${method}(${args})`;
    const isValid = `|value| ${this.#isValid(result, '(*value)') ?? 'true'}`;
    const value = `builtin::call_extern(${stringLiteral(name)}, ${call}, ${isValid})`;
    this.#add(name, { parameters: text, returned, value, canFail: true });
  }

  /** Emits the condition that a place holds a value of the type, or null if its Rust type says so. */
  #isValid(type: Type, place: string): string | null {
    const everyItem = (iterator: string, inner: Type): string | null => {
      const test = this.#isValid(inner, '(*item)');
      return test === null ? null : `${place}.0.${iterator}().all(|item| ${test})`;
    };
    const all = (tests: readonly (string | null)[]): string | null => {
      const needed = tests.filter((test) => test !== null);
      return needed.length === 0 ? null : needed.join(' && ');
    };
    if (type.kind === 'int') return `int::is_valid(${place})`;
    if (type.kind === 'opaque') return `${place}.is_valid()`;
    if (type.kind === 'id')
      return `${place}.0 < ${memberCount(this.#program, type.role, 2 ** 32 - 1)}`;
    if (type.kind === 'list') return everyItem('iter', type.item);
    if (type.kind === 'tuple') {
      const { items } = type;
      return all(items.map((item, at) => this.#isValid(item, place + itemPath(at, items.length))));
    }
    if (type.kind !== 'lattice' || type.lattice.kind === 'or') return null;
    const { lattice } = type;
    if (lattice.kind === 'set') return everyItem('iter', lattice.of);
    if (lattice.kind !== 'map') return this.#isValid(elementOf(lattice, this.#program), place);
    return all([everyItem('keys', lattice.key), everyItem('values', latticeType(lattice.value))]);
  }
}
