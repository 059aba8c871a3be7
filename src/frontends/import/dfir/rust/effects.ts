/** Decides from its syntax whether an expression may do more than yield a value. */

import type { Crate } from './crate.ts';
import { descendants, type Node, optional, segments } from './syntax.ts';

/** The functions and methods of the libraries that change an argument, or send it. */
const mutators = [
  '(try_|unbounded_|blocking_)?(send|recv)|give',
  String.raw`(insert|push|pop|remove|fetch|swap|sort|dedup|retain|extend|replace)(_\w+)?`,
  String.raw`(compare_exchange|get_or_insert|next|write)(_\w+)?|\w+_mut`,
  'set|store|take|entry|drain|clear|append|truncate|split_off|reverse|merge|lock|exit|abort',
];
const mutator = new RegExp(`^(${mutators.join('|')})$`);

/** True if an expression may assign, send or return early, also in the functions that it calls. */
export function hasEffect(crate: Crate, node: Node, isLocal: (name: string) => boolean): boolean {
  const seen = new Set<Node>();
  const calls = (callee: Node): boolean => {
    const plain = optional(callee, 'function') ?? callee;
    const method = optional(plain, 'field')?.text;
    const name = method ?? segments(plain).at(-1) ?? '';
    if (mutator.test(name) || (plain.type === 'identifier' && isLocal(name))) return true;
    const members = crate.members.filter((each) => optional(each.node, 'name')?.text === name);
    const free = method === undefined ? crate.resolve(segments(plain), plain).items : [];
    return [...free, ...members.map((each) => each.node)].some(reachesOut);
  };
  // A function reaches its caller only through a `&mut` parameter, a channel or shared state.
  const reachesOut = (item: Node): boolean => {
    if (seen.has(item) || item.type !== 'function_item') return false;
    seen.add(item);
    if (/&\s*('\w+\s+)?mut\b/.test(optional(item, 'parameters')?.text ?? '')) return true;
    if (/\bunsafe\b|\.(\w*send|fetch_\w+|store|set|lock|borrow_mut)\(/.test(item.text)) return true;
    const callees = descendants(item).filter(({ field }) => field === 'function');
    return callees.some((callee) => crate.resolve(segments(callee), callee).items.some(reachesOut));
  };
  return descendants(node).some((each) => {
    if (/assignment|^(return|try)_expression$/.test(each.type)) return true;
    if (each.type === 'reference_expression') return /^&\s*mut\b/.test(each.text);
    if (each.type === 'token_tree') return tokensHaveEffect(each);
    return each.field === 'function' && calls(each);
  });
}

/** Like `hasEffect`, for the arguments of a macro that are not parsed. */
export function tokensHaveEffect({ children }: Node): boolean {
  return children.some((token, index) => {
    if (/^([-+*/%|&^]=|mut|return)$/.test(token.text)) return true;
    const isCalled = children[index + 1]?.text.startsWith('(');
    if (isCalled && mutator.test(token.text)) return true;
    return token.type === 'token_tree' && tokensHaveEffect(token);
  });
}

/** True if an expression has an operation that panics on some values. */
export function mayPanic(node: Node): boolean {
  return descendants(node).some((part) => {
    const unwraps = part.field === 'field' && /^(unwrap|expect)$/.test(part.text);
    const divides = /^[/%]$/.test(optional(part, 'operator')?.text ?? '');
    const mayDivideByZero = divides && optional(part, 'right')?.type !== 'integer_literal';
    return part.type === 'index_expression' || unwraps || mayDivideByZero;
  });
}
