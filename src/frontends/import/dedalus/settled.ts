/**
 * Decides which rules need input to hold. The macro's `:~` sends in every tick in which its body
 * holds, and ours only when the body becomes true or reads an event. The two agree, up to
 * duplicates, if the body is false in every settled state: one that a tick without input repeats.
 */

import { groupBy } from '../../../base/collections.ts';
import { type Expression, mapSubexpressions, variable } from '../../../language/ir/expression.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import { type Atom, atomsOf, isPositive, type Literal, type Rule } from './syntax.ts';

export interface RoleFacts {
  /** The `:-` and `:+` rules. */
  readonly rules: readonly Rule[];
  /** The channels and timers. */
  readonly inputs: ReadonlySet<string>;
  /** The relations that hold facts without a rule: tables, roles and persisted relations. */
  readonly lasting: ReadonlySet<string>;
}

/** Returns the inputs that must arrive in the tick in which the body of a rule holds. */
export function requiredInputs(role: RoleFacts): (rule: Rule) => ReadonlySet<string> {
  const required = new Map<string, ReadonlySet<string>>();
  const ofAtom = ({ relation }: Atom): readonly string[] => [...(required.get(relation) ?? [])];
  const ofRule = ({ body }: Rule) => new Set(body.filter(isPositive).flatMap(ofAtom));
  const derivations = groupBy(role.rules, ({ relation }) => relation);
  for (const name of role.inputs) required.set(name, new Set([name]));
  // A greatest fixpoint: each relation starts with all inputs, and loses those that a rule lacks.
  for (const [name, rules] of derivations) {
    const isCarried = role.lasting.has(name) || rules.some(({ operator }) => operator === ':+');
    required.set(name, isCarried ? new Set() : role.inputs);
  }
  for (let isChanged = true; isChanged; ) {
    isChanged = false;
    for (const rule of role.rules) {
      const before = required.get(rule.relation) ?? new Set<string>();
      const needed = ofRule(rule);
      const after = new Set([...before].filter((name) => needed.has(name)));
      required.set(rule.relation, after);
      isChanged ||= after.size < before.size;
    }
  }
  return ofRule;
}

/** Bounds the rules that one proof unfolds. Beyond it, the body counts as possibly true. */
const stepsMax = 10_000;

type Known = Literal & Atom;

/**
 * Tries to prove that a body is false in every settled state. In such a state the inputs are empty,
 * and `:+` means the same as `:-`. The proof assumes the body, and unfolds one of its atoms through
 * all its rules until each case contains an input or contradicts a negation.
 */
export function isFalseWhenSettled(rule: Rule, role: RoleFacts): boolean {
  const derivations = groupBy(role.rules, ({ relation }) => relation);
  let steps = 0;
  let variables = 0;
  const freshVariable = (): Expression => variable(`v${variables++}`);
  /** Whether the proof may unfold a relation within those on `path`. Doing so costs one step. */
  const tryUnfold = (relation: string, path: readonly string[]): boolean =>
    !path.includes(relation) && steps++ <= stepsMax;

  /** Returns the body of a rule that derives `fact`, with new names for its other variables. */
  const instance = (deriving: Rule, fact: readonly Expression[]): readonly Known[] => {
    const values = new Map<string, Expression>();
    for (const [column, { aggregate, of }] of deriving.args.entries()) {
      const [arg, value] = [of[0], fact[column]];
      if (aggregate === null && arg?.kind === 'variable' && value) values.set(arg.name, value);
    }
    return atomsOf(deriving).map((literal) => {
      const rename = (arg: Expression): Expression => {
        if (arg.kind === 'wildcard' && isPositive(literal)) return freshVariable();
        if (arg.kind !== 'variable') return mapSubexpressions(arg, rename);
        if (!values.has(arg.name)) values.set(arg.name, freshVariable());
        return values.get(arg.name) ?? arg;
      };
      return { ...literal, args: literal.args.map(rename) };
    });
  };

  /** Whether the assumptions imply that a relation has a fact. */
  const isInhabited = (name: string, known: readonly Known[], path: readonly string[]): boolean => {
    if (known.some((each) => isPositive(each) && each.relation === name)) return true;
    if (!tryUnfold(name, path)) return false;
    const isImplied = (literal: Known): boolean => {
      if (isPositive(literal)) return isInhabited(literal.relation, known, [...path, name]);
      return known.some((each) => each.relation === literal.relation && saysEmpty(each));
    };
    const rules = derivations.get(name) ?? [];
    return rules.some((rule) => onlyTestsEmptiness(rule) && atomsOf(rule).every(isImplied));
  };

  const isContradictory = (known: readonly Known[]): boolean => {
    const isViolated = (negated: Known): boolean => {
      if (saysEmpty(negated)) return isInhabited(negated.relation, known, []);
      return known.some((fact) => isPositive(fact) && excludes(negated, fact));
    };
    return known.some((literal) => !isPositive(literal) && isViolated(literal));
  };

  const isRefuted = (
    body: readonly Known[],
    assumed: readonly Known[],
    path: readonly string[],
  ): boolean => {
    const known = [...assumed, ...body];
    const facts = body.filter(isPositive);
    if (facts.some(({ relation }) => role.inputs.has(relation)) || isContradictory(known))
      return true;
    return facts.some(({ relation, args }) => {
      if (role.lasting.has(relation) || !tryUnfold(relation, path)) return false;
      return (derivations.get(relation) ?? []).every((deriving) =>
        isRefuted(instance(deriving, args), known, [...path, relation]),
      );
    });
  };

  return requiredInputs(role)(rule).size > 0 || isRefuted(instance(rule, []), [], []);
}

function saysEmpty(literal: Known): boolean {
  return !isPositive(literal) && literal.args.every(({ kind }) => kind === 'wildcard');
}

function excludes(negated: Atom, fact: Atom): boolean {
  const values = fact.args.map(printExpression);
  return (
    negated.relation === fact.relation &&
    negated.args.every((arg, at) => arg.kind === 'wildcard' || printExpression(arg) === values[at])
  );
}

/** True if a body has no condition, no constant and no join. */
function onlyTestsEmptiness(rule: Rule): boolean {
  const atoms = atomsOf(rule);
  const args = atoms.flatMap((each) => each.args).filter(({ kind }) => kind !== 'wildcard');
  const names = new Set(args.flatMap((arg) => (arg.kind === 'variable' ? [arg.name] : [])));
  return atoms.length === rule.body.length && names.size === args.length;
}
