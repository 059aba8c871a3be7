/**
 * E-matching modulo commutativity. A rule is expanded into one rule per permutation of the children
 * in its pattern. The results are ordinary rules, and are compiled, explained and checked as usual.
 */
import { invariant } from '../../base/assert.ts';
import { permutations } from '../../base/collections.ts';
import { type ChildPattern, type NodePattern, type Pattern, rest } from '../match/pattern.ts';
import type { Substitution } from '../match/substitution.ts';
import type { Left, Right, Rule } from '../rule.ts';

/** Maps each original rest variable to the rest variables that it was split into. */
type RestSegments = Map<string, readonly string[]>;

/**
 * Expands a rule so that it matches the children of `operators` in any order. For example,
 * `(+ ?x (neg ?x) ?others...)` then finds the two terms anywhere in a sum, and binds `?others` to
 * the remaining children. Without a rest variable, the pattern must cover all children. Throws if a
 * node of such an operator has more than one rest variable.
 */
export function inAnyOrder<P>(rule: Rule<P>, operators: readonly string[]): readonly Rule<P>[] {
  const segments: RestSegments = new Map();
  const lefts = leftsOf(rule.left, new Set(operators), segments);
  const { when } = rule;
  return lefts.map((left, index) => ({
    ...rule,
    name: lefts.length === 1 ? rule.name : `${rule.name} ${index + 1}`,
    left,
    right: rightOf(rule.right, segments),
    when: when && ((egraph, found, root) => when(egraph, rejoinSegments(found, segments), root)),
  }));
}

function leftsOf<P>(
  left: Left<P>,
  operators: ReadonlySet<string>,
  segments: RestSegments,
): readonly Left<P>[] {
  switch (left.kind) {
    case 'search':
      return [left];
    case 'pattern':
      return ordersOf(left.pattern, operators, segments).map((pattern) => ({ ...left, pattern }));
    case 'patterns': {
      const options = left.atoms.map((atom) =>
        ordersOf(atom.pattern, operators, segments).map((pattern) => ({ ...atom, pattern })),
      );
      return cartesianProduct(options).map((atoms) => ({ ...left, atoms }));
    }
  }
}

function ordersOf<P>(
  pattern: Pattern<P>,
  operators: ReadonlySet<string>,
  segments: RestSegments,
): readonly Pattern<P>[] {
  if (pattern.kind === 'variable') return [pattern];
  const options = pattern.children.map((child): readonly ChildPattern<P>[] =>
    child.kind === 'rest' ? [child] : ordersOf(child, operators, segments),
  );
  const arranged = cartesianProduct(options).map(
    (children): NodePattern<P> => ({ ...pattern, children }),
  );
  return operators.has(pattern.op)
    ? arranged.flatMap((each) => arrangements(each, segments))
    : arranged;
}

/** Every permutation of the fixed children, with a segment of the rest variable in each gap. */
function arrangements<P>(
  pattern: NodePattern<P>,
  segments: RestSegments,
): readonly NodePattern<P>[] {
  const fixed = pattern.children.filter((child) => child.kind !== 'rest');
  const [whole, ...others] = pattern.children.filter((child) => child.kind === 'rest');
  invariant(
    others.length === 0,
    `a pattern for the unordered operator \`${pattern.op}\` has at most one rest variable`,
  );
  const names = [...fixed, undefined].map((_, index) => `${whole?.name}.${index}`);
  if (whole !== undefined) segments.set(whole.name, names);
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

function rightOf<P>(right: Right<P>, segments: RestSegments): Right<P> {
  switch (right.kind) {
    case 'pattern':
      return { ...right, pattern: withSegments(right.pattern, segments) };
    case 'patterns': {
      const atoms = right.atoms.map((atom) => ({
        ...atom,
        pattern: withSegments(atom.pattern, segments),
      }));
      return { ...right, atoms };
    }
    case 'apply':
      return {
        ...right,
        apply: (egraph, found, root) => right.apply(egraph, rejoinSegments(found, segments), root),
      };
  }
}

function withSegments<P>(pattern: Pattern<P>, segments: RestSegments): Pattern<P> {
  if (pattern.kind === 'variable') return pattern;
  const children = pattern.children.flatMap((child): readonly ChildPattern<P>[] =>
    child.kind === 'rest'
      ? (segments.get(child.name)?.map(rest) ?? [child])
      : [withSegments(child, segments)],
  );
  return { ...pattern, children };
}

/** Rejoins the segments, so that conditions and appliers see the original rest variables. */
function rejoinSegments<P>(found: Substitution<P>, segments: RestSegments): Substitution<P> {
  return {
    has: (name) => segments.has(name) || found.has(name),
    class: (name) => found.class(name),
    payload: (name) => found.payload(name),
    rest: (name) =>
      segments.get(name)?.flatMap((segment) => found.rest(segment)) ?? found.rest(name),
    entries: () => found.entries(),
  };
}

/** The Cartesian product of the lists. */
function cartesianProduct<T>(options: readonly (readonly T[])[]): readonly (readonly T[])[] {
  return options.reduce<readonly (readonly T[])[]>(
    (chosen, choices) => chosen.flatMap((some) => choices.map((choice) => [...some, choice])),
    [[]],
  );
}
