/**
 * Decides which multisets are equal under given equations between multisets: the word problem of
 * commutative monoids, by completion to rewrite rules with unique normal forms (Kapur, "A Modular
 * Associative Commutative (AC) Congruence Closure Algorithm", FSCD 2021; the same as Buchberger's
 * algorithm for differences of monomials). It always ends, but the problem is exponential, so there are
 * limits; what is found within them is right.
 *
 * Elements are numbers, and rules go from greater ones to lesser. A sum that is greater than what it is
 * made of is thus replaced by its parts everywhere, and takes part in nothing else: only elements that are
 * equal to several sums cost work.
 */

/** Elements in falling order. */
export type Multiset = readonly number[];

/** Equation number `equation`, used from left to right or back. */
export type Use = { readonly equation: number; readonly isForward: boolean };

/** Why two multisets are equal: a given equation, or steps one after the other. */
type Reason = number | readonly Step[];
type Step = { readonly reason: Reason; readonly isForward: boolean };

type Equation = { readonly left: Multiset; readonly right: Multiset; readonly reason: Reason };

export type NormalForm = { readonly multiset: Multiset; readonly steps: readonly Step[] };

export type CompletionLimits = {
  /** Equations looked at that follow from the given ones. */
  readonly derivedMax: number;
  /** Elements of a multiset, each as often as it occurs. */
  readonly elementsMax: number;
};

export class MultisetCompletion {
  /** False once a limit was reached: equal multisets may then have different normal forms. */
  isComplete = true;
  readonly #isIdempotent: boolean;
  readonly #limits: CompletionLimits;
  /** Rules by the greatest element of their left side. */
  readonly #rules = new Map<number, readonly Equation[]>();
  /** The rules with several elements on the left, which may overlap; most have one. */
  #longRules: readonly Equation[] = [];

  /** `isIdempotent`: an element counts once, as in sets. */
  constructor(
    equations: readonly (readonly [left: Multiset, right: Multiset])[],
    isIdempotent: boolean,
    limits: CompletionLimits,
  ) {
    this.#isIdempotent = isIdempotent;
    this.#limits = limits;
    const derived = new Agenda();
    const enter = (equation: Equation): void => {
      const rule = this.#ruleOf(equation);
      if (rule !== undefined) for (const each of this.#enter(rule)) derived.add(each);
    };
    for (const [reason, [left, right]] of equations.entries()) {
      enter({ left: this.elementsOf(left), right: this.elementsOf(right), reason });
    }
    let count = 0;
    for (let next = derived.take(); next !== undefined; next = derived.take()) {
      if (count++ === limits.derivedMax) {
        this.isComplete = false;
        return;
      }
      enter(next);
    }
  }

  /** The multiset itself, or without repetitions where these don't count. */
  elementsOf(multiset: Multiset): Multiset {
    return this.#isIdempotent ? [...new Set(multiset)] : multiset;
  }

  normalForm(multiset: Multiset): NormalForm {
    const steps: Step[] = [];
    let current = multiset;
    for (let rule = this.#match(current); rule !== undefined; rule = this.#match(current)) {
      const next = this.#sum(difference(current, rule.left), rule.right);
      if (next.length > this.#limits.elementsMax) {
        this.isComplete = false;
        break;
      }
      current = next;
      steps.push({ reason: rule.reason, isForward: true });
    }
    return { multiset: current, steps };
  }

  #match(multiset: Multiset): Equation | undefined {
    for (const element of multiset) {
      const rule = this.#rules.get(element)?.find(({ left }) => contains(multiset, left));
      if (rule !== undefined) return rule;
    }
    return undefined;
  }

  /** An equation from its greater side to its lesser one, both normal; `undefined` if they are one. */
  #ruleOf({ left, right, reason }: Equation): Equation | undefined {
    const from = this.normalForm(left);
    const to = this.normalForm(right);
    const order = compare(from.multiset, to.multiset);
    if (order === 0) return undefined;
    const steps = [...inReverse(from.steps), { reason, isForward: true }, ...to.steps];
    return order > 0
      ? { left: from.multiset, right: to.multiset, reason: steps }
      : { left: to.multiset, right: from.multiset, reason: inReverse(steps) };
  }

  /** Adds a rule; returns the rules that it replaces and the equations that follow from overlaps. */
  #enter(rule: Equation): readonly Equation[] {
    const replaced = this.#longRules.filter(({ left }) => contains(left, rule.left));
    for (const old of replaced)
      this.#setRules(old, (rules) => rules.filter((each) => each !== old));
    this.#setRules(rule, (rules) => [...rules, rule]);
    this.#longRules = this.#longRules.filter((each) => !replaced.includes(each));
    if (rule.left.length === 1) return replaced;
    const overlaps = this.#longRules
      .filter(({ left }) => left.some((each) => rule.left.includes(each)))
      .map((other) => this.#overlap(rule, other));
    this.#longRules = [...this.#longRules, rule];
    const absorptions = this.#isIdempotent ? this.#absorptions(rule) : [];
    const news = [...overlaps, ...absorptions].filter(
      (each) => compare(each.left, each.right) !== 0,
    );
    return [...replaced, ...news];
  }

  #setRules(rule: Equation, change: (rules: readonly Equation[]) => readonly Equation[]): void {
    const greatest = rule.left[0] ?? -1;
    this.#rules.set(greatest, change(this.#rules.get(greatest) ?? []));
  }

  /** The least multiset that has both left sides, rewritten by either rule. */
  #overlap(rule: Equation, other: Equation): Equation {
    return {
      left: this.#sum(difference(other.left, rule.left), rule.right),
      right: this.#sum(difference(rule.left, other.left), other.right),
      reason: [
        { reason: rule.reason, isForward: false },
        { reason: other.reason, isForward: true },
      ],
    };
  }

  /** In a set, an element of the left side can be there twice, and is absorbed by the right side. */
  #absorptions({ left, right, reason }: Equation): readonly Equation[] {
    return left.map((element) => ({
      left: this.#sum([element], right),
      right,
      reason: [
        { reason, isForward: false },
        { reason, isForward: true },
      ],
    }));
  }

  #sum(left: Multiset, right: Multiset): Multiset {
    return this.elementsOf(multisetOf([...left, ...right]));
  }
}

/** Equations to look at, small ones first: their rules make the others smaller. */
class Agenda {
  readonly #bySize: Equation[][] = [];

  add(equation: Equation): void {
    const size = Math.max(equation.left.length, equation.right.length);
    while (this.#bySize.length <= size) this.#bySize.push([]);
    this.#bySize[size]?.push(equation);
  }

  take(): Equation | undefined {
    return this.#bySize.find((equations) => equations.length > 0)?.pop();
  }
}

export function multisetOf(elements: readonly number[]): Multiset {
  return elements.toSorted((left, right) => right - left);
}

/** The given equations that lead along the steps, in order. */
export function usesOf(steps: readonly Step[]): readonly Use[] {
  const uses: Use[] = [];
  const open = steps.toReversed();
  for (let step = open.pop(); step !== undefined; step = open.pop()) {
    const { reason, isForward } = step;
    if (typeof reason === 'number') uses.push({ equation: reason, isForward });
    else open.push(...(isForward ? reason : inReverse(reason)).toReversed());
  }
  return uses;
}

/** The same way back. */
export function inReverse(steps: readonly Step[]): readonly Step[] {
  return steps.toReversed().map(({ reason, isForward }) => ({ reason, isForward: !isForward }));
}

/** By the greatest elements first: an order that adding the same to both sides keeps. */
function compare(left: Multiset, right: Multiset): number {
  const length = Math.min(left.length, right.length);
  for (let index = 0; index < length; index++) {
    const order = (left[index] ?? 0) - (right[index] ?? 0);
    if (order !== 0) return order;
  }
  return left.length - right.length;
}

/** What is left of `from` without the elements of `part`, as far as it has them. */
function difference(from: Multiset, part: Multiset): Multiset {
  let next = 0;
  return from.filter((element) => {
    while ((part[next] ?? -1) > element) next++;
    if (part[next] !== element) return true;
    next++;
    return false;
  });
}

function contains(whole: Multiset, part: Multiset): boolean {
  return whole.length - difference(whole, part).length === part.length;
}
