/**
 * Matching where the children of an operator have no order: a rule becomes one rule for each order of what
 * it looks for. These are ordinary rules, compiled, explained and checked as all others.
 */
import { invariant } from '../../base/assert.ts';
import { permutations } from '../../base/order.ts';
import { type ChildPattern, type NodePattern, type Pattern, rest } from '../match/pattern.ts';
import type { Substitution } from '../match/substitution.ts';
import type { Left, Right, Rule } from '../rule.ts';

/** The names between which the children that a rest variable stood for are now divided. */
type Parts = Map<string, readonly string[]>;

/**
 * `(+ ?x (neg ?x) ?others...)` then finds the two anywhere among the children of `+`, and `?others` is what is left.
 * A node of such an operator has one rest variable at most; without one its children are all there are.
 */
export function inAnyOrder<P>(rule: Rule<P>, operators: readonly string[]): readonly Rule<P>[] {
  const parts: Parts = new Map();
  const lefts = leftsOf(rule.left, new Set(operators), parts);
  const { when } = rule;
  return lefts.map((left, index) => ({
    ...rule,
    name: lefts.length === 1 ? rule.name : `${rule.name} ${index + 1}`,
    left,
    right: rightOf(rule.right, parts),
    when: when && ((egraph, found, root) => when(egraph, joined(found, parts), root)),
  }));
}

function leftsOf<P>(
  left: Left<P>,
  operators: ReadonlySet<string>,
  parts: Parts,
): readonly Left<P>[] {
  switch (left.kind) {
    case 'search':
      return [left];
    case 'pattern':
      return ordersOf(left.pattern, operators, parts).map((pattern) => ({ ...left, pattern }));
    case 'patterns': {
      const options = left.atoms.map((atom) =>
        ordersOf(atom.pattern, operators, parts).map((pattern) => ({ ...atom, pattern })),
      );
      return combinations(options).map((atoms) => ({ ...left, atoms }));
    }
  }
}

function ordersOf<P>(
  pattern: Pattern<P>,
  operators: ReadonlySet<string>,
  parts: Parts,
): readonly Pattern<P>[] {
  if (pattern.kind === 'variable') return [pattern];
  const options = pattern.children.map((child): readonly ChildPattern<P>[] =>
    child.kind === 'rest' ? [child] : ordersOf(child, operators, parts),
  );
  const arranged = combinations(options).map(
    (children): NodePattern<P> => ({ ...pattern, children }),
  );
  return operators.has(pattern.op)
    ? arranged.flatMap((each) => arrangements(each, parts))
    : arranged;
}

/** Every order of the children that aren't a rest, with a part of the rest before, between and behind them. */
function arrangements<P>(pattern: NodePattern<P>, parts: Parts): readonly NodePattern<P>[] {
  const fixed = pattern.children.filter((child) => child.kind !== 'rest');
  const [whole, ...others] = pattern.children.filter((child) => child.kind === 'rest');
  invariant(others.length === 0, `\`${pattern.op}\` without an order has one rest at most`);
  const names = [...fixed, undefined].map((_, index) => `${whole?.name}.${index}`);
  if (whole !== undefined) parts.set(whole.name, names);
  const rests = whole === undefined ? [] : names.map(rest);
  return permutations([...fixed.keys()]).map((order) => ({
    ...pattern,
    children: [
      ...rests.slice(0, 1),
      ...order.flatMap((child, index) => [
        ...fixed.slice(child, child + 1),
        ...rests.slice(index + 1, index + 2),
      ]),
    ],
  }));
}

function rightOf<P>(right: Right<P>, parts: Parts): Right<P> {
  switch (right.kind) {
    case 'pattern':
      return { ...right, pattern: withParts(right.pattern, parts) };
    case 'patterns': {
      const atoms = right.atoms.map((atom) => ({
        ...atom,
        pattern: withParts(atom.pattern, parts),
      }));
      return { ...right, atoms };
    }
    case 'apply':
      return {
        ...right,
        apply: (egraph, found, root) => right.apply(egraph, joined(found, parts), root),
      };
  }
}

function withParts<P>(pattern: Pattern<P>, parts: Parts): Pattern<P> {
  if (pattern.kind === 'variable') return pattern;
  const children = pattern.children.flatMap((child): readonly ChildPattern<P>[] =>
    child.kind === 'rest'
      ? (parts.get(child.name)?.map(rest) ?? [child])
      : [withParts(child, parts)],
  );
  return { ...pattern, children };
}

/** The substitution that functions of the host's expect: with the rests that the rule was written with. */
function joined<P>(found: Substitution<P>, parts: Parts): Substitution<P> {
  return {
    has: (name) => parts.has(name) || found.has(name),
    class: (name) => found.class(name),
    payload: (name) => found.payload(name),
    rest: (name) => parts.get(name)?.flatMap((part) => found.rest(part)) ?? found.rest(name),
    entries: () => found.entries(),
  };
}

/** One of each list, in every way. */
function combinations<T>(options: readonly (readonly T[])[]): readonly (readonly T[])[] {
  return options.reduce<readonly (readonly T[])[]>(
    (chosen, choices) => chosen.flatMap((some) => choices.map((choice) => [...some, choice])),
    [[]],
  );
}
