/**
 * Solves the word problem for commutative monoids: it decides which multisets are equal under a set
 * of equations. The equations are completed to a rewrite system with unique normal forms (Kapur, "A
 * Modular Associative Commutative (AC) Congruence Closure Algorithm", FSCD 2021). This is
 * Buchberger's algorithm for differences of monomials. It always terminates, but the problem is
 * exponential, so work is limited. Results within the limits are sound.
 *
 * Elements are integers, and rules rewrite greater multisets to lesser ones. An element that is
 * greater than its summands is simply replaced by them everywhere. Only elements that equal several
 * different sums cause real work.
 */

/** Elements in descending order. */
export type Multiset = readonly number[];

/** One use of an input equation, given by its index, from left to right or in reverse. */
export type EquationUse = { readonly equation: number; readonly isForward: boolean };

/** Justifies an equality by the index of an input equation or by a sequence of steps. */
type Reason = number | readonly Step[];
type Step = { readonly reason: Reason; readonly isForward: boolean };

type Equation = { readonly left: Multiset; readonly right: Multiset; readonly reason: Reason };

export type NormalForm = { readonly multiset: Multiset; readonly steps: readonly Step[] };

export type CompletionLimits = {
  /** The maximum number of derived equations to process. */
  readonly derivedMax: number;
  /** The maximum size of a multiset, counting repetitions. */
  readonly elementsMax: number;
};

export class MultisetCompletion {
  /** False once a limit has been reached. Equal multisets may then have different normal forms. */
  isComplete = true;
  readonly #isIdempotent: boolean;
  readonly #limits: CompletionLimits;
  /** The rewrite rules, indexed by the greatest element of their left side. */
  readonly #rules = new Map<number, readonly Equation[]>();
  /** The rules with several elements on the left. Only these few can form critical pairs. */
  #longRules: readonly Equation[] = [];

  /** Runs the completion. With `isIdempotent`, repeated elements count once, as in sets. */
  constructor(
    equations: readonly (readonly [left: Multiset, right: Multiset])[],
    isIdempotent: boolean,
    limits: CompletionLimits,
  ) {
    this.#isIdempotent = isIdempotent;
    this.#limits = limits;
    const derived = new EquationQueue();
    const enter = (equation: Equation): void => {
      const rule = this.#orient(equation);
      if (rule !== undefined) for (const each of this.#addRule(rule)) derived.add(each);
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

  /** Removes repetitions if the operator is idempotent. */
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

  /**
   * Normalizes both sides of an equation and orients it from the greater to the lesser. Returns
   * `undefined` if they are equal.
   */
  #orient({ left, right, reason }: Equation): Equation | undefined {
    const from = this.normalForm(left);
    const to = this.normalForm(right);
    const order = compare(from.multiset, to.multiset);
    if (order === 0) return undefined;
    const steps = [...reverseSteps(from.steps), { reason, isForward: true }, ...to.steps];
    return order > 0
      ? { left: from.multiset, right: to.multiset, reason: steps }
      : { left: to.multiset, right: from.multiset, reason: reverseSteps(steps) };
  }

  /**
   * Adds a rule. Returns the equations to process next: the rules it replaces, and its critical
   * pairs.
   */
  #addRule(rule: Equation): readonly Equation[] {
    const replaced = this.#longRules.filter(({ left }) => contains(left, rule.left));
    for (const old of replaced)
      this.#setRules(old, (rules) => rules.filter((each) => each !== old));
    this.#setRules(rule, (rules) => [...rules, rule]);
    this.#longRules = this.#longRules.filter((each) => !replaced.includes(each));
    if (rule.left.length === 1) return replaced;
    const overlaps = this.#longRules
      .filter(({ left }) => left.some((each) => rule.left.includes(each)))
      .map((other) => this.#criticalPair(rule, other));
    this.#longRules = [...this.#longRules, rule];
    const absorptions = this.#isIdempotent ? this.#absorptions(rule) : [];
    const nontrivial = [...overlaps, ...absorptions].filter(
      (each) => compare(each.left, each.right) !== 0,
    );
    return [...replaced, ...nontrivial];
  }

  #setRules(rule: Equation, change: (rules: readonly Equation[]) => readonly Equation[]): void {
    const greatest = rule.left[0] ?? -1;
    this.#rules.set(greatest, change(this.#rules.get(greatest) ?? []));
  }

  /** Rewrites the least multiset that contains both left sides with each of the two rules. */
  #criticalPair(rule: Equation, other: Equation): Equation {
    return {
      left: this.#sum(difference(other.left, rule.left), rule.right),
      right: this.#sum(difference(rule.left, other.left), other.right),
      reason: [
        { reason: rule.reason, isForward: false },
        { reason: other.reason, isForward: true },
      ],
    };
  }

  /**
   * Critical pairs with idempotence: the right side absorbs a second copy of any element of the
   * left side.
   */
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

/** Pending equations, smallest first, because their rules simplify the larger ones. */
class EquationQueue {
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

/** Flattens steps into the sequence of input equations that they use. */
export function usesOf(steps: readonly Step[]): readonly EquationUse[] {
  const uses: EquationUse[] = [];
  const open = steps.toReversed();
  for (let step = open.pop(); step !== undefined; step = open.pop()) {
    const { reason, isForward } = step;
    if (typeof reason === 'number') uses.push({ equation: reason, isForward });
    else open.push(...(isForward ? reason : reverseSteps(reason)).toReversed());
  }
  return uses;
}

/** Reverses a derivation. */
export function reverseSteps(steps: readonly Step[]): readonly Step[] {
  return steps.toReversed().map(({ reason, isForward }) => ({ reason, isForward: !isForward }));
}

/**
 * The multiset order, which compares greatest elements first. Adding the same elements to both
 * sides preserves it.
 */
function compare(left: Multiset, right: Multiset): number {
  const length = Math.min(left.length, right.length);
  for (let index = 0; index < length; index++) {
    const order = (left[index] ?? 0) - (right[index] ?? 0);
    if (order !== 0) return order;
  }
  return left.length - right.length;
}

/** Multiset difference. */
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
