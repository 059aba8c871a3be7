/** Finds the fields of a clause's body that its head copies unchanged. */

import { type Clause, defaultAtoms, type Head, isMinOrMax, widthOf } from '../ir/clause.ts';
import { type Expression, WILDCARD } from '../ir/expression.ts';

/** Fields of one fact. The path `2.` is column 2, and `2.0.` is the first component of that tuple. */
export interface Fields {
  readonly relation: string;
  readonly paths: readonly string[];
}

/** Returns the path of a column, or of a component inside it. A part has the path of its whole as a prefix. */
export function fieldPath(...indexes: readonly number[]): string {
  return `${indexes.join('.')}.`;
}

/** The path of the node to which a message is sent. */
export const RECEIVER = '@.';

/** Two paths with equal values. Each starts with a variable, or with `#` and a part of the clause. */
type Equation = readonly [string, string];

/** Returns the fields of single atoms that equal the head's fields at `paths` in every derivation. */
export function sourcesOf(clause: Clause, paths: readonly string[]): readonly Fields[] {
  // The groups of a default come from its `over`, whatever the body has.
  const overs = defaultAtoms(clause).map((atom) => ({ kind: 'atom', atom }) as const);
  const literals = overs.length > 0 ? overs : clause.body;
  const equations = [
    ...equate('#head.', { kind: 'tuple', items: copiedValues(clause.head) }),
    ...equate(`#head.${RECEIVER}`, clause.head.destination ?? WILDCARD),
    ...literals.flatMap((literal, index) => {
      if (literal.kind === 'negated') return [];
      if (literal.kind === 'bind') return equate(`${literal.variable}.`, literal.value);
      if (literal.kind === 'condition') return impliedBy(`#${index}`, literal.expression);
      return equate(`#${index}.`, { kind: 'tuple', items: literal.atom.args });
    }),
  ];
  const classes = paths.map((path) => equalPaths(`#head.${path}`, equations));
  return literals.flatMap((literal, index) => {
    if (!('atom' in literal)) return [];
    let choices: readonly (readonly string[])[] = [[]];
    for (const equal of classes) {
      const inAtom = equal.flatMap((path) => withoutPrefix(path, `#${index}.`) ?? []);
      choices = choices.flatMap((chosen) => inAtom.map((path) => [...chosen, path]));
    }
    return choices.map((chosen) => ({ relation: literal.atom.relation, paths: chosen }));
  });
}

/** Returns one expression per column. Two aggregates may select different facts, so only one counts. */
function copiedValues({ args }: Head): readonly Expression[] {
  const selecting = args.find(
    (arg) =>
      arg.kind === 'aggregate' &&
      arg.fallback === null &&
      (isMinOrMax(arg) || (arg.aggregate === 'choose' && arg.of.length === 1)),
  );
  return args.flatMap((arg) => {
    if (arg.kind === 'plain') return [arg.value];
    return arg === selecting ? arg.of : new Array<Expression>(widthOf(arg)).fill(WILDCARD);
  });
}

function equate(path: string, value: Expression): readonly Equation[] {
  if (value.kind === 'tuple') {
    return value.items.flatMap((item, index) => equate(`${path}${index}.`, item));
  }
  const other = pathOf(value);
  return other === null ? [] : [[path, other]];
}

function pathOf(value: Expression): string | null {
  if (value.kind === 'variable') return `${value.name}.`;
  if (value.kind !== 'component') return null;
  const whole = pathOf(value.of);
  return whole === null ? null : `${whole}${value.index}.`;
}

function impliedBy(name: string, condition: Expression): readonly Equation[] {
  if (condition.kind !== 'binary') return [];
  const sides = [condition.left, condition.right];
  if (condition.operator === '==') return sides.flatMap((side) => equate(`${name}.`, side));
  if (condition.operator !== '&&') return [];
  return sides.flatMap((side, index) => impliedBy(`${name}&${index}`, side));
}

/** No type contains itself, so the closure is finite. */
function equalPaths(start: string, equations: readonly Equation[]): readonly string[] {
  const bothWays = [...equations, ...equations.map(([left, right]) => [right, left] as const)];
  const equal = new Set([start]);
  for (const path of equal) {
    for (const [from, to] of bothWays) {
      const rest = withoutPrefix(path, from);
      if (rest !== null) equal.add(to + rest);
    }
  }
  return [...equal];
}

function withoutPrefix(path: string, prefix: string): string | null {
  return path.startsWith(prefix) ? path.slice(prefix.length) : null;
}
