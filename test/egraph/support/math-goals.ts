/** The analyses and rule conditions for symbolic mathematics. A number is an operator name. */
import type { Analysis } from '../../../src/egraph/egraph.ts';
import { EGraph } from '../../../src/egraph/egraph.ts';
import type { Condition, Rule } from '../../../src/egraph/rule.ts';
import { mathGoalRules } from './goals.ts';
import { rule } from './read.ts';

type Fold = (left: number, right: number) => number | undefined;

const folds: ReadonlyMap<string, Fold> = new Map<string, Fold>([
  ['+', (left, right) => left + right],
  ['-', (left, right) => left - right],
  ['*', (left, right) => left * right],
  ['/', (left, right) => (right === 0 ? undefined : left / right)],
]);

/** Parses an operator name as a number, if it is one. */
export function numberOf(name: string): number | undefined {
  const value = Number(name);
  return Number.isNaN(value) ? undefined : value;
}

/** The cached interpretation of an operator name. */
type Meaning =
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'fold'; readonly fold: Fold }
  | { readonly kind: 'other' };

const meanings = new Map<string, Meaning>();

function meaningOf(name: string): Meaning {
  const known = meanings.get(name);
  if (known !== undefined) return known;
  const value = numberOf(name);
  const fold = folds.get(name);
  let meaning: Meaning = { kind: 'other' };
  if (value !== undefined) meaning = { kind: 'number', value };
  else if (fold !== undefined) meaning = { kind: 'fold', fold };
  meanings.set(name, meaning);
  return meaning;
}

/** Constant folding. An e-class with a known value keeps only its leaves. */
const values: Analysis<number, number> = {
  make: (egraph, node, of) => {
    const meaning = meaningOf(egraph.operatorName(egraph.opOf(node)));
    if (meaning.kind === 'number') return meaning.value;
    if (meaning.kind === 'other') return undefined;
    const left = of(egraph.childOf(node, 0));
    const right = left === undefined ? undefined : of(egraph.childOf(node, 1));
    if (left === undefined || right === undefined) return undefined;
    const value = meaning.fold(left, right);
    // Adding 0 turns -0 into 0, which would otherwise be distinct constants.
    return value === undefined ? undefined : value + 0;
  },
  join: (left, right) => {
    if (left !== right) throw new Error(`${left} and ${right} were made equal`);
    return left;
  },
  equals: (left, right) => left === right,
  modify: (egraph, id, value) => {
    egraph.union(id, egraph.add(String(value)));
    for (const node of egraph.nodesOf(id)) if (egraph.arityOf(node) > 0) egraph.subsume(node);
  },
};

/** Marks the e-classes that contain a variable name. */
const names: Analysis<number, true> = {
  make: (egraph, node) => {
    const isName =
      egraph.arityOf(node) === 0 &&
      meaningOf(egraph.operatorName(egraph.opOf(node))).kind === 'other';
    return isName || undefined;
  },
  join: () => true,
  equals: () => true,
};

export function mathGoalGraph(): EGraph<number> {
  const egraph = new EGraph<number>();
  egraph.attach(values);
  egraph.attach(names);
  return egraph;
}

function conditionOf(text: string): Condition<number> {
  const [name, first = '', second = ''] = text.replaceAll('?', '').split(' ');
  return (egraph, found) => {
    const id = found.class(first);
    const value = egraph.factsOf(values)?.of(id);
    const isName = (): boolean => egraph.factsOf(names)?.of(id) === true;
    switch (name) {
      case 'nonzero':
        return value !== 0;
      case 'constant':
        return value !== undefined;
      case 'name':
        return isName();
      case 'independent':
        return !egraph.same(id, found.class(second)) && (value !== undefined || isName());
      default:
        throw new Error(`no condition ${name}`);
    }
  };
}

export const mathGoalRuleSet: readonly Rule<number>[] = mathGoalRules.map(
  ({ name, left, right, when }) => {
    if (when.length === 0) return rule(name, `${left} => ${right}`);
    const conditions = when.map(conditionOf);
    return rule(name, `${left} => ${right}`, {
      when: (egraph, found, root) => conditions.every((holds) => holds(egraph, found, root)),
    });
  },
);
