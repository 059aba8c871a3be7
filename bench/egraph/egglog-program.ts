/** Translates rules and terms to an egglog program, with one constructor per operator. */
import type { Pattern } from '../../src/egraph/match/pattern.ts';

type PlainRule = { readonly left: Pattern<number>; readonly right: Pattern<number> };

/** The program runs for at most `iterations` iterations. */
export function egglogProgram(
  terms: readonly Pattern<number>[],
  rules: readonly PlainRule[],
  iterations: number,
): string {
  const constructors = new Set<string>();
  const print = (pattern: Pattern<number>): string => {
    if (pattern.kind === 'variable') return `?${pattern.name}`;
    const children = pattern.children.map(print);
    // The prefix avoids clashes with egglog's literals and primitives.
    const name = `op${pattern.op}`;
    constructors.add(`(constructor ${name} (${children.map(() => 'Term').join(' ')}) Term)`);
    return `(${[name, ...children].join(' ')})`;
  };
  const rewrites = rules.map(({ left, right }) => `(rewrite ${print(left)} ${print(right)})`);
  const actions = terms.map(print);
  return ['(sort Term)', ...constructors, ...rewrites, ...actions, `(run ${iterations})`].join(
    '\n',
  );
}
