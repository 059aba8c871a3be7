/** Decides from its syntax whether an expression may do more than yield a value. */

import { reachable } from '../../../../base/graph.ts';
import type { Crate } from './crate.ts';
import { descendants, isMutableBorrow, lastName, type Node, optional, segments } from './syntax.ts';

/** The names of library functions and methods that have an effect, by what they act on. */
const effectfulNames = {
  channels: '(try_|unbounded_|blocking_)?(send|recv)|give',
  collections: 'entry|drain|clear|append|truncate|split_off|reverse|merge',
  collectionsWithSuffix: String.raw`(insert|push|pop|remove|sort|dedup|retain|extend)(_\w+)?`,
  cellsAndOptions: String.raw`set|take|(swap|replace|get_or_insert)(_\w+)?`,
  atomicsAndLocks: String.raw`store|lock|(fetch|compare_exchange)(_\w+)?`,
  iteratorsAndWriters: String.raw`(next|write)(_\w+)?`,
  mutableBorrows: String.raw`\w+_mut`,
  process: 'exit|abort',
};
const effectfulName = new RegExp(`^(${Object.values(effectfulNames).join('|')})$`);

/** `x = y`, `x += y`, `return` and `?`. */
const assignmentOrExit = /assignment|^(return|try)_expression$/;

/** True if an expression may assign, send or return early, also in the functions that it calls. */
export function hasEffect(crate: Crate, node: Node, isLocal: (name: string) => boolean): boolean {
  const callees: Node[] = [];
  for (const part of descendants(node)) {
    if (assignmentOrExit.test(part.type) || isMutableBorrow(part)) return true;
    if (part.type === 'token_tree' && tokensHaveEffect(part)) return true;
    if (part.field === 'function') callees.push(part);
  }
  const definitions: Node[] = [];
  for (const callee of callees) {
    const withoutTypeArguments = optional(callee, 'function') ?? callee;
    const method = optional(withoutTypeArguments, 'field')?.text;
    const name = method ?? lastName(withoutTypeArguments);
    // A local variable holds a closure, which may change the variables that it captured.
    const isClosure = withoutTypeArguments.type === 'identifier' && isLocal(name);
    if (isClosure || effectfulName.test(name)) return true;
    if (method === undefined) definitions.push(...itemsAt(crate, withoutTypeArguments));
    // Types are not known here, so the callee may be any member of an `impl` with this name.
    for (const { node: member } of crate.members) {
      if (optional(member, 'name')?.text === name) definitions.push(member);
    }
  }
  const reached = reachable(definitions.filter(isFunction), (item) => calledByPath(crate, item));
  return [...reached].some(mayAffectCaller);
}

function itemsAt(crate: Crate, path: Node): readonly Node[] {
  return crate.resolve(segments(path), path).items;
}

function isFunction({ type }: Node): boolean {
  return type === 'function_item';
}

/** The functions that `item` calls by a path. `mayAffectCaller` checks its methods by name only. */
function calledByPath(crate: Crate, item: Node): readonly Node[] {
  const callees = descendants(item).filter(({ field }) => field === 'function');
  return callees.flatMap((callee) => itemsAt(crate, callee)).filter(isFunction);
}

/** `&mut T` or `&'a mut T`. */
const mutableReference = /&\s*('\w+\s+)?mut\b/;
/** `unsafe`, or a method that acts through a shared reference: on a channel, cell or lock. */
const sharedStateAccess = /\bunsafe\b|\.(\w*send|fetch_\w+|store|set|lock|borrow_mut)\(/;

/**
 * A function affects its caller only through a `&mut` parameter, a channel or shared state. This
 * test is narrower than `effectfulName`, because a function may freely change its own variables.
 */
function mayAffectCaller(item: Node): boolean {
  const parameters = optional(item, 'parameters')?.text ?? '';
  return mutableReference.test(parameters) || sharedStateAccess.test(item.text);
}

/** A plain `=` is missing, because in the macros of `tracing` it names a field. */
const effectfulTokens = new Set(['+=', '-=', '*=', '/=', '%=', '|=', '&=', '^=', 'mut', 'return']);

/** Like `hasEffect`, for the arguments of a macro that are not parsed. */
export function tokensHaveEffect({ children }: Node): boolean {
  return children.some((token, index) => {
    if (effectfulTokens.has(token.text)) return true;
    const isCalled = children[index + 1]?.text.startsWith('(');
    if (isCalled && effectfulName.test(token.text)) return true;
    return token.type === 'token_tree' && tokensHaveEffect(token);
  });
}

/** True if an expression has an operation that panics on some values. */
export function mayPanic(node: Node): boolean {
  return descendants(node).some((part) => {
    const unwraps = part.field === 'field' && ['unwrap', 'expect'].includes(part.text);
    const divides = ['/', '%'].includes(optional(part, 'operator')?.text ?? '');
    const mayDivideByZero = divides && optional(part, 'right')?.type !== 'integer_literal';
    return part.type === 'index_expression' || unwraps || mayDivideByZero;
  });
}
