/** A symbolic interpreter for the Rust in closures. It inlines the functions that they call. */

import { assumption, difference, Refusal, refuse, unsupported } from '../messages.ts';
import { binary, conjuncts, connected, constant, not, type Term, test } from '../terms.ts';
import {
  ANY,
  BOOL,
  INT,
  mapFields,
  type ProductType,
  type Type,
  typeName,
  unify,
} from '../types.ts';
import {
  collection,
  conform,
  contentOf,
  defaultOf,
  fieldPlace,
  isOptional,
  literal,
  type Place,
  placeFor,
  printedSize,
  revealed,
  scalar,
  tuple,
  UNIT,
  type Value,
} from '../values.ts';
import { isEnabled } from './attributes.ts';
import { type Context, isScalar, lookUp, panic, type Scope, scopeIn } from './context.ts';
import { isDeclaration, type Member } from './crate.ts';
import { hasEffect, mayPanic, tokensHaveEffect } from './effects.ts';
import { callLibrary, formatted, libraryConstant, literalAt, refuseVarying } from './library.ts';
import { callMethod, elementAt } from './methods.ts';
import { cast, constantInteger, operate, primitive, truth } from './operations.ts';
import { type Matcher, matchPattern, matchTyped, undefinedType } from './patterns.ts';
import {
  checked,
  child,
  descendants,
  integerTypeName,
  isCapitalized,
  isMutableBorrow,
  lastName,
  type Node,
  operand,
  operands,
  optional,
  parseRange,
  SINGLETON,
  segments,
} from './syntax.ts';

/** The target of the effect of `println!` and its like. */
export const PRINTED = 'printed';

class Return extends Error {
  readonly value: Value;

  constructor(value: Value) {
    super();
    this.value = value;
  }
}

const depthMax = 32;
const rangeMax = 1000;
const partsMax = 20_000;

export class Interpreter {
  readonly #context: Context;
  #depth = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Evaluates an expression along the current path. Throws a `Refusal` if it has no translation. */
  evaluate(node: Node, scope: Scope = scopeIn(undefined)): Value {
    const value = this.#expression(node, scope);
    if (printedSize(value) <= partsMax) return value;
    refuse(
      node,
      `a value with more than ${partsMax} parts`,
      'each use of a variable repeats the expression that defines it',
      'name the stream of an intermediate result, which stores it in a relation',
    );
  }

  #expression(node: Node, scope: Scope): Value {
    const all = (): readonly Value[] => operands(node).map((each) => this.evaluate(each, scope));
    switch (node.type) {
      case 'identifier':
      case 'self':
      case 'field_expression':
        return this.#place(node, scope).get();
      case 'scoped_identifier':
      case 'generic_function':
        return this.#path(node, scope);
      case 'parenthesized_expression':
      case 'reference_expression':
      case 'else_clause':
        return this.evaluate(operand(node), scope);
      case 'unit_expression':
      case 'tuple_expression':
        return tuple(all());
      case 'array_expression':
        if (optional(node, 'length') !== undefined) unsupported(node, 'a repeated element');
        return { kind: 'sequence', items: all() };
      case 'range_expression':
        return range(node, all());
      case 'struct_expression':
        return this.#struct(node, scope);
      case 'unary_expression':
        return this.#unary(node, scope);
      case 'binary_expression':
        return this.#binary(node, scope);
      case 'type_cast_expression':
        return cast(this.#context, this.evaluate(child(node, 'value'), scope), child(node, 'type'));
      case 'index_expression': {
        const [owner = UNIT, index = UNIT] = all();
        const found = elementAt(this.#context, owner, index, node);
        return (isOptional(found) && contentOf(found)) || panic(this.#context, node);
      }
      case 'call_expression':
        return this.#call(node, scope);
      case 'macro_invocation':
        return this.#macro(node, scope);
      case 'closure_expression':
        return { kind: 'function', call: (args) => this.#enter(node, args, scopeIn(scope)) };
      default:
        return node.type.endsWith('_literal') ? literalAt(node) : this.#control(node, scope);
    }
  }

  #control(node: Node, scope: Scope): Value {
    switch (node.type) {
      case 'block':
        return this.#block(node, scopeIn(scope));
      case 'if_expression': {
        const inner = scopeIn(scope);
        if (this.#holds(child(node, 'condition'), inner)) {
          return this.evaluate(child(node, 'consequence'), inner);
        }
        const otherwise = optional(node, 'alternative');
        return otherwise === undefined ? UNIT : this.evaluate(otherwise, scope);
      }
      case 'match_expression':
        return this.#match(node, scope);
      case 'assignment_expression':
      case 'compound_assignment_expr': {
        const right = this.evaluate(child(node, 'right'), scope);
        const place = this.#place(child(node, 'left'), scope);
        const op = optional(node, 'operator')?.text.slice(0, -1);
        place.set(op ? operate(this.#context, op, place.get(), right, node) : right, node);
        return UNIT;
      }
      case 'return_expression':
        throw new Return(operands(node).length === 0 ? UNIT : this.evaluate(operand(node), scope));
      case 'try_expression': {
        const value = this.evaluate(operand(node), scope);
        if (!isOptional(value)) unsupported(node, '`?` on this value');
        const content = contentOf(value);
        if (content === undefined) throw new Return(value);
        return content;
      }
      case 'for_expression':
        return this.#loop(node, scope);
      default:
        unsupported(node, `this ${node.type.replaceAll('_', ' ')}`);
    }
  }

  #loop(node: Node, scope: Scope): Value {
    const over = this.evaluate(child(node, 'value'), scope);
    if (over.kind !== 'sequence') {
      const why = 'its length is not known at import time';
      refuse(node, 'a loop over this collection', why, 'stream its items with `flat_map`');
    }
    for (const item of over.items) {
      const inner = scopeIn(scope);
      matchPattern(this.#matcher(inner), child(node, 'pattern'), placeFor(item));
      this.evaluate(child(node, 'body'), inner);
    }
    return UNIT;
  }

  #matcher(scope: Scope): Matcher {
    return { context: this.#context, scope, evaluate: (node) => this.evaluate(node, scope) };
  }

  #block(node: Node, outer: Scope): Value {
    let result = UNIT;
    let scope = outer;
    if (node.children.some(isDeclaration)) this.#context.crate.add(node);
    for (const statement of operands(node)) {
      result = UNIT;
      this.#assumeEnabled(statement);
      if (statement.type === 'let_declaration') {
        const value = optional(statement, 'value');
        const place = value ? this.#argument(value, scope) : placeFor({ kind: 'default' });
        // A new scope keeps a name that is shadowed visible to the closures that captured it.
        scope = scopeIn(scope);
        const matches = matchTyped(this.#matcher(scope), statement, place);
        if (!this.#context.path.holds(matches))
          this.evaluate(child(statement, 'alternative'), scope);
      } else if (statement.type === 'expression_statement') {
        const value = this.evaluate(operand(statement), scope);
        if (!statement.text.endsWith(';')) result = value;
      } else if (!isDeclaration(statement) && statement.type !== 'empty_statement') {
        result = this.evaluate(statement, scope);
      }
    }
    return result;
  }

  #assumeEnabled({ attributes }: Node): void {
    for (const each of attributes.filter(({ text }) => isEnabled(text) === undefined)) {
      const help = 'remove the code if your build leaves it out';
      this.#context.warn(assumption(each, `\`${each.text}\` is taken to hold`, help));
    }
  }

  #hasEffect(node: Node, scope: Scope): boolean {
    const { crate, declares } = this.#context;
    return hasEffect(crate, node, (name) => !!lookUp(scope, name) || declares(name, node));
  }

  /** Decides a condition. The names that its `let` binds go to `scope`. */
  #holds(node: Node, scope: Scope): boolean {
    if (node.type === 'let_chain') return operands(node).every((each) => this.#holds(each, scope));
    const { path } = this.#context;
    if (node.type !== 'let_condition') return path.holds(truth(this.evaluate(node, scope), node));
    const place = this.#argument(child(node, 'value'), scope);
    return path.holds(matchPattern(this.#matcher(scope), child(node, 'pattern'), place));
  }

  #match(node: Node, scope: Scope): Value {
    const place = this.#argument(child(node, 'value'), scope);
    for (const arm of operands(child(node, 'body'))) {
      const pattern = child(arm, 'pattern');
      const inner = scopeIn(scope);
      this.#assumeEnabled(arm);
      const guard = optional(pattern, 'condition');
      const matches = matchPattern(this.#matcher(inner), operand(pattern), place);
      if (this.#context.path.holds(matches) && (guard === undefined || this.#holds(guard, inner))) {
        return this.evaluate(child(arm, 'value'), inner);
      }
    }
    // Rust's matches are exhaustive, so no value takes this path.
    return this.#context.path.discard();
  }

  #unary(node: Node, scope: Scope): Value {
    const value = this.evaluate(operand(node), scope);
    if (node.text.startsWith('*')) return value;
    if (node.text.startsWith('!')) return scalar(not(truth(value, node)), BOOL);
    return scalar(binary('-', constant(0), primitive(value, INT, node).term), INT);
  }

  #binary(node: Node, scope: Scope): Value {
    const op = child(node, 'operator').text;
    const right = child(node, 'right');
    const left = this.evaluate(child(node, 'left'), scope);
    if (op !== '&&' && op !== '||') {
      return operate(this.#context, op, left, this.evaluate(right, scope), node);
    }
    const first = truth(left, node);
    const second = (): Term => truth(this.evaluate(right, scope), right);
    // A right side that branches or assigns must run only if the left side does not decide.
    const mayAssign = descendants(right).some(({ type }) => /block|try|return|mutable/.test(type));
    if (first.kind !== 'constant' && !mayAssign && !this.#hasEffect(right, scope)) {
      const { path } = this.#context;
      const undecided = conjuncts(op === '&&' ? first : not(first)).map(test);
      const [only, another] = path.explore(() => {
        path.body.push(...undecided);
        return second();
      });
      const isBranchFree = only?.literals.length === undecided.length && another === undefined;
      if (isBranchFree) return scalar(connected(op, [first, only.result]), BOOL);
    }
    const shortCircuitsOn = op === '||';
    if (this.#context.path.holds(first) === shortCircuitsOn) return literal(shortCircuitsOn);
    return scalar(second(), BOOL);
  }

  #struct(node: Node, scope: Scope): Value {
    const path = child(node, 'name');
    const found = this.#context.crate.constructorAt(segments(path), scope.generics, path);
    const { type } = found ?? undefinedType(path);
    const given = new Map<string, Value>();
    let base: Value = UNIT;
    for (const part of operands(child(node, 'body'))) {
      const value = this.evaluate(optional(part, 'value') ?? operand(part), scope);
      if (part.type === 'base_field_initializer') base = conform(value, type, part);
      else given.set(operand(part).text, value);
    }
    const inherited = placeFor(base);
    const field = (name: string) => given.get(name) ?? fieldPlace(inherited, name, node).get();
    return construct(type, field, node);
  }

  /** Evaluates an expression that a name is bound to, which is a reference if it is a `&mut`. */
  #argument(node: Node, scope: Scope): Place {
    if (isMutableBorrow(node)) {
      return { ...this.#place(operand(node), scope), borrowed: true };
    }
    const named = lookUp(scope, node.text);
    return named?.borrowed ? named : placeFor(this.evaluate(node, scope));
  }

  #place(node: Node, scope: Scope): Place {
    const isDereference = node.type === 'unary_expression' && node.text.startsWith('*');
    if (isDereference || node.type === 'parenthesized_expression') {
      return this.#place(operand(node), scope);
    }
    if (!['identifier', 'self', 'field_expression'].includes(node.type)) {
      return readOnly(this.evaluate(node, scope));
    }
    const [root = ''] = node.text.split(/\s*\./);
    const local = lookUp(scope, root);
    if (local !== undefined && node.type !== 'field_expression') return local;
    if (node.text === root && root.startsWith(SINGLETON)) {
      return readOnly(this.#context.singleton(root.slice(1), node));
    }
    const captured = local === undefined ? this.#context.captured(node) : undefined;
    if (captured !== undefined) return readOnly(captured);
    return node.type === 'field_expression'
      ? this.#field(node, scope)
      : readOnly(this.#path(node, scope));
  }

  #field(node: Node, scope: Scope): Place {
    const owner = this.#place(child(node, 'value'), scope);
    const name = child(node, 'field').text;
    const value = owner.get();
    if (isScalar(value, 'lex') && (name === 'key' || name === 'val')) {
      return fieldPlace(readOnly(revealed(value)), name === 'key' ? '0' : '1', node);
    }
    if (isScalar(value, 'hole')) {
      const { crate } = this.#context;
      const [struct, another] = crate.ownersOf(name, 'struct_item');
      if (struct !== undefined && another === undefined) unify(value.type, crate.typeNamed(struct));
      const why = 'the type of its owner is not stated';
      refuse(node, `the field \`${name}\``, why, 'annotate the parameter of the closure');
    }
    return fieldPlace(owner, name, node);
  }

  /** Evaluates the name of a constant, a variant or a function. */
  #path(node: Node, scope: Scope): Value {
    const { crate } = this.#context;
    const path = segments(node);
    const { items, rest } = crate.resolve(path, node);
    // An alias of a library's function stands for its full path.
    const full = items.length === 0 && rest.length > 0 ? rest : path;
    const [name = '', ownerName = ''] = full.toReversed();
    if (items.length === 0) refuseVarying(full.join('::'), node);
    const type = crate.constructorAt(path, scope.generics, node)?.type;
    if (type !== undefined) {
      const call = (args: readonly Place[]): Value =>
        construct(type, (index) => args[Number(index)]?.get() ?? UNIT, node);
      return type.fields.size === 0 ? call([]) : { kind: 'function', call };
    }
    const ownerNode = optional(optional(node, 'function') ?? node, 'path');
    // The name of a type is capitalized, unless it is an integer type.
    const isType = ownerNode !== undefined && /^[A-Z]|^[ui]\d|^.size/.test(ownerName);
    const owner = isType && ownerName !== 'Default' ? crate.typeAt(ownerNode, scope.generics) : ANY;
    const members = crate.membersNamed(typeName(owner), name, node);
    const item = members[0]?.node ?? (isType ? undefined : crate.item(path, node));
    if (item !== undefined && item.type !== 'function_item') return this.#constant(item);
    const call = (args: readonly Place[]): Value => {
      const member = overload(members, args[0]?.get());
      if (member !== undefined) return this.#member(member, args);
      if (item !== undefined && members.length === 0)
        return this.#enter(checked(item), args, scopeIn(undefined));
      return this.#library(owner, full, node, args);
    };
    const isFunctionName = /^[a-z_]/.test(name);
    if (item !== undefined || isFunctionName) return { kind: 'function', call };
    return libraryConstant(full.slice(-2)) ?? undefinedType(node);
  }

  #constant(item: Node): Value {
    if (item.children.some(({ type }) => type === 'mutable_specifier'))
      unsupported(item, 'a `static mut`');
    const value = this.#nested(item, () => this.evaluate(child(checked(item), 'value')));
    return conform(value, this.#context.crate.typeAt(optional(item, 'type')), item);
  }

  #library(owner: Type, path: readonly string[], node: Node, args: readonly Place[]): Value {
    const [name = '', ownerName = ''] = path.toReversed();
    const values = args.map((arg) => arg.get());
    const [first, ...others] = args;
    const isSingleton = ownerName.includes('Singleton') && name !== 'default';
    if (isSingleton && (owner.kind === 'set' || owner.kind === 'map')) {
      const [only = UNIT] = values;
      return isScalar(only, owner.kind) ? only : collection(owner.kind, [only], node);
    }
    const result = callLibrary(this.#context, owner, name, values, node);
    if (result !== undefined) return result;
    const isConstructor = /^(new|from|default)/.test(name);
    if (isConstructor) unsupported(node, `\`${node.text}\``);
    // `Result::unwrap` and `cmp::max` are methods of their first argument.
    const isPrimitive = integerTypeName.test(ownerName) || ['str', 'bool'].includes(ownerName);
    const isMethod = isCapitalized(ownerName) || isPrimitive || ownerName === 'cmp';
    const isBareExtreme = path.length === 1 && (name === 'max' || name === 'min');
    if (first === undefined || !(isMethod || isBareExtreme)) undefinedType(node);
    return this.#method(name, first, others, ANY, node);
  }

  #call(node: Node, scope: Scope): Value {
    const callee = child(node, 'function');
    const args = (): readonly Place[] =>
      operands(child(node, 'arguments')).map((arg) => this.#argument(arg, scope));
    const plain = callee.type === 'generic_function' ? child(callee, 'function') : callee;
    if (/^Singleton(Set|Map)$/.test(lastName(plain))) {
      const values = args().map((arg) => arg.get());
      return values.length === 1
        ? collection('set', values, node)
        : collection('map', [tuple(values)], node);
    }
    if (plain.type !== 'field_expression') {
      const isItem =
        plain.type === 'identifier' &&
        !lookUp(scope, plain.text) &&
        !this.#context.declares(plain.text, plain);
      const target = isItem ? this.#path(callee, scope) : this.evaluate(callee, scope);
      return target.kind === 'function' ? target.call(args()) : unsupported(callee, 'this call');
    }
    const [receiver, method] = [child(plain, 'value'), child(plain, 'field')];
    refuseVarying(`.${method.text}`, method);
    const isChannel = /^(unbounded_|try_)?send$/.test(method.text) && !lookUp(scope, receiver.text);
    if (method.text === 'give' || isChannel) {
      // The target is the last name of the receiver, such as `out` in `self.out`.
      const target = receiver.text.replace(/.*\W/s, '');
      this.#context.path.effects.push({ target, value: args()[0]?.get() ?? UNIT, at: method });
      return isChannel ? tuple([UNIT], 'Result', 'Ok') : UNIT;
    }
    const [generic] = operands(optional(callee, 'type_arguments'));
    const type = this.#context.crate.typeAt(generic, scope.generics);
    return this.#method(method.text, this.#place(receiver, scope), args(), type, method);
  }

  #method(name: string, place: Place, args: readonly Place[], type: Type, at: Node): Value {
    const context = this.#context;
    const { crate } = context;
    const self = place.get();
    if (isScalar(self, 'hole') && name !== 'merge') {
      // A method that only one type has reveals the type of its receiver.
      const named = crate.members.filter(({ node }) => optional(node, 'name')?.text === name);
      const [only, another] = named.filter(({ trait }) => !trait);
      if (only && !another) unify(self.type, crate.typeNamed(only.owner));
    }
    const [member] = self.kind === 'product' ? crate.membersNamed(self.name, name, at) : [];
    if (member !== undefined) return this.#member(member, [place, ...args]);
    if (name === 'into') {
      const [only, another] = crate.members.filter(({ trait }) => trait && converts(trait, self));
      if (another !== undefined) unsupported(at, '`into`, for which several `From` fit,');
      if (only !== undefined) return this.#member(only, [place]);
    }
    const [a = UNIT, b = UNIT] = args.map((arg) => arg.get());
    const isStruct = self.kind === 'product' && self.variant === '';
    if (name === 'merge' && isStruct && a.kind === 'product') {
      // A derived lattice merges field by field, and a field may have a hand-written `Merge`.
      for (const [key, field] of a.fields) this.merge(fieldPlace(place, key, at), field, at);
      return UNIT;
    }
    return callMethod({ context, name, place, a, b, type, at });
  }

  /** Merges `other` into `place`, by the `Merge` of its type. */
  merge(place: Place, other: Value, at: Node): void {
    this.#method('merge', place, [placeFor(other)], ANY, at);
  }

  /** Returns the `Default` of a type, which may be written by hand. */
  defaultFor(type: Type, at: Node): Value {
    const [member] = this.#context.crate.membersNamed(typeName(type), 'default', at);
    return member === undefined ? defaultOf(type, at) : this.#member(member, []);
  }

  #member({ node, owner }: Member, args: readonly Place[]): Value {
    const self = this.#context.crate.typeNamed(owner);
    return this.#enter(checked(node), args, scopeIn(undefined, new Map([['Self', self]])));
  }

  /** Runs a function or a closure. */
  #enter(node: Node, args: readonly Place[], scope: Scope): Value {
    for (const [index, parameter] of operands(child(node, 'parameters')).entries()) {
      const place = args[index];
      // The ports of `demux` are known by their names.
      if (place === undefined) continue;
      if (parameter.type === 'self_parameter') {
        const isBorrowed = /&.*mut/.test(parameter.text);
        scope.names.set('self', isBorrowed ? { ...place, borrowed: true } : placeFor(place.get()));
      } else matchPattern(this.#matcher(scope), parameter, place);
    }
    const result = this.#nested(node, () => {
      try {
        return this.evaluate(child(node, 'body'), scope);
      } catch (thrown) {
        if (thrown instanceof Return) return thrown.value;
        throw thrown;
      }
    });
    const type = this.#context.crate.typeAt(optional(node, 'return_type'), scope.generics);
    return conform(result, type, node);
  }

  #nested(node: Node, run: () => Value): Value {
    if (this.#depth === depthMax) {
      const why = 'our functions cannot call themselves';
      refuse(optional(node, 'name') ?? node, 'recursion', why, 'write it as a cycle of operators');
    }
    this.#depth += 1;
    try {
      return run();
    } finally {
      this.#depth -= 1;
    }
  }

  /** Runs the arguments of a printing macro that have effects. The others may be any Rust. */
  #printArguments(macro: Node, list: () => Node, scope: Scope): void {
    const refuseEffect = (at: Node): never => {
      const why = 'whether it runs depends on the level of the log';
      refuse(at, 'a side effect in a log message', why, 'move it into a `let` before the macro');
    };
    let args: readonly Node[] = [];
    try {
      args = operands(list());
    } catch (thrown) {
      // The fields of `tracing`, such as `%key`, are not expressions.
      if (!(thrown instanceof Refusal)) throw thrown;
      if (tokensHaveEffect(operand(macro, 1))) refuseEffect(macro);
    }
    for (const arg of args) {
      const value = arg.type === 'assignment_expression' ? child(arg, 'right') : arg;
      if (this.#hasEffect(value, scope)) {
        if (!lastName(child(macro, 'macro')).includes('print')) refuseEffect(value);
        this.evaluate(value, scope);
      } else if (mayPanic(value)) {
        const message = 'an item is kept even if printing this would panic';
        const help = 'to discard the item, compute the value in a `let` before the macro';
        this.#context.warn(difference(value, message, help));
      }
    }
  }

  #macro(node: Node, scope: Scope): Value {
    const context = this.#context;
    const name = lastName(child(node, 'macro'));
    const tokens = operand(node, 1);
    // The grammar leaves the arguments of a macro as tokens, so they are parsed as a constant.
    const parsed = (start: number, prefix: string, suffix: string): Node => {
      const last = tokens.children.at(-2);
      const span = { start, end: last?.type === ',' ? last.span.start : tokens.span.end - 1 };
      const opening = `const C:T=${prefix}`;
      const root = parseRange(context.parse, node.source, span, opening, `\n${suffix};`);
      return child(operand(root), 'value');
    };
    const list = (): Node => parsed(tokens.span.start + 1, '[', ']');
    const argument = (index: number): Value => this.evaluate(operand(list(), index), scope);
    if (/^(e?print(ln)?|trace|debug|info|warn|error)$/.test(name)) {
      this.#printArguments(node, list, scope);
      context.path.effects.push({ target: PRINTED, value: UNIT, at: child(node, 'macro') });
      return UNIT;
    }
    if (/^(panic|unreachable|unimplemented|todo)$/.test(name)) return panic(context, node);
    if (name === 'vec') return this.evaluate(list(), scope);
    if (/^(dbg|morphism|monotonic_fn)$/.test(name)) return argument(0);
    if (/^(debug_)?assert(_eq|_ne)?$/.test(name)) {
      const op = name.endsWith('_eq') ? '==' : '!=';
      const claim = name.endsWith('assert')
        ? argument(0)
        : operate(context, op, argument(0), argument(1), node);
      return context.path.holds(truth(claim, node)) ? UNIT : panic(context, node);
    }
    if (name === 'format') {
      const named = operands(list()).find(({ type }) => type === 'assignment_expression');
      if (named !== undefined) unsupported(named, 'a named argument of `format!`');
      // A key is a variable or a position. Positions count from the argument after the template.
      return formatted(operand(list()), (key) =>
        /^\d/.test(key)
          ? argument(Number(key) + 1)
          : this.evaluate({ ...node, type: 'identifier', text: key }, scope),
      );
    }
    const comma = tokens.children.find(({ type }) => type === ',');
    if (name !== 'matches' || comma === undefined) unsupported(node, `the macro \`${name}!\``);
    const subject = node.source.text.slice(tokens.span.start + 1, comma.span.start);
    const asMatch = parsed(comma.span.end, `match (${subject}) {`, '=> true, _ => false }');
    return this.evaluate(asMatch, scope);
  }
}

function readOnly(value: Value): Place {
  const set: Place['set'] = (_, at) =>
    refuse(
      at,
      'a change to a value outside the closure',
      'such state depends on the order in which the operators run',
      "keep the state in `fold`, `fold_keyed` or `persist::<'static>`",
    );
  return { get: () => value, set, borrowed: false };
}

function construct(type: ProductType, field: (name: string) => Value, at: Node): Value {
  return {
    ...type,
    fields: mapFields(type.fields, (each, name) => conform(field(name), each, at)),
  };
}

/** True if the trait is `From<T>` for the struct, enum or tuple type of the value. */
function converts(trait: Node, value: Value | undefined): boolean {
  const [from] = operands(optional(trait, 'type_arguments'));
  if (lastName(trait) !== 'From' || from === undefined || value?.kind !== 'product') return false;
  if (from.type !== 'tuple_type') return lastName(optional(from, 'type') ?? from) === value.name;
  const items = operands(from);
  const fits = (item: Node, index: number): boolean => {
    const field = value.fields.get(String(index));
    return field?.kind !== 'product' || field.name === '' || field.name === lastName(item);
  };
  return value.name === '' && items.length === value.fields.size && items.every(fits);
}

/** Chooses among the functions of one name, which only implementations of `From` share. */
function overload(members: readonly Member[], argument: Value | undefined): Member | undefined {
  if (members.length <= 1) return members[0];
  return members.find(({ trait }) => trait !== undefined && converts(trait, argument));
}

function range(node: Node, [from, to]: readonly Value[]): Value {
  const first = constantInteger(from, 'a range', node);
  const isClosed = node.children.some(({ type }) => type === '..=');
  const length = constantInteger(to, 'a range', node) - first + (isClosed ? 1 : 0);
  if (length > rangeMax) unsupported(node, `a range of more than ${rangeMax} numbers`);
  return { kind: 'sequence', items: Array.from({ length }, (_, index) => literal(first + index)) };
}
