/**
 * The answer to `--why` or `--why-not`: an acyclic graph of steps
 * (docs/reference/tools.md#provenance).
 */

import type { Fact } from '../exec/value.ts';
import type { Row } from './pattern.ts';

/** The kinds of step that say why something held. */
type Reason =
  /** The body of a `:-`, `:+` or `:~` clause held in this tick. */
  | 'now'
  | 'next'
  | 'send'
  /** The fact of the premise was read here, persisted until here, or read from disk at a restart. */
  | 'received'
  | 'kept'
  | 'recovered'
  /** The fact is the least upper bound of the premises. */
  | 'merged'
  /** The fact of the premise was on disk, or its delay ended. */
  | 'stable'
  | 'expired'
  /** These have no premises. `absent` is a negated atom that held. */
  | 'request'
  | 'timer'
  | 'initial'
  | 'rejected'
  | 'static'
  | 'member'
  | 'absent';

/** The kinds of step that say why something did not hold. */
const obstacles = [
  /** Each premise is a way in which the fact could have come about. */
  'missing',
  /** A clause lacked a premise: always, or in the ticks in which the others held. */
  'premise',
  'timing',
  /** A clause failed on a negated atom or on a condition. */
  'blocked',
  'condition',
  /** An aggregate or a lattice had another value. */
  'differs',
  /** A message was sent, but not read. */
  'lost',
  'in-flight',
  /** A crash erased the fact. */
  'crashed',
  /** A run-time fault ended the tick that would have read the fact. */
  'failed',
  /** No client sent the request, or the timer, delay or tick that was needed never came. */
  'no-input',
  /** The program has no way to derive the fact at this node. */
  'underivable',
  /** The clause needs a fact whose absence is already being explained. */
  'circular',
] as const;

/** The obstacles that stand for a message that was sent, but not read. */
export const unreadKinds: readonly Step['kind'][] = ['lost', 'in-flight', 'failed'];

export function isObstacle({ kind }: Pick<Step, 'kind'>): boolean {
  return obstacles.some((each) => each === kind);
}

/** Returns the last obstacle on the path of first premises. */
export function causeOf<S extends Pick<Step, 'kind'>>(
  obstacle: S,
  firstPremise: (step: S) => S | undefined,
): S {
  let cause = obstacle;
  for (let next = firstPremise(cause); next && isObstacle(next); next = firstPremise(cause))
    cause = next;
  return cause;
}

export interface Step {
  readonly kind: Reason | (typeof obstacles)[number];
  /** The fact or the pattern, in source syntax. */
  readonly fact: string;
  /** For a fact that held: the name under which a body reads it, and its columns. */
  readonly relation?: string;
  readonly values?: Fact;
  readonly node?: string;
  /** The tick of `node`, from 0 and across restarts, and the simulated time in milliseconds. */
  readonly tick?: number;
  readonly atMs?: number;
  /** A key of `Explanation.clauses`. */
  readonly clause?: string;
  /** A phrase with the details. */
  readonly note?: string;
  /** Positions in `Explanation.steps`. The premise that matters most comes first. */
  readonly premises: readonly number[];
  /** Present if a limit kept the premises from being listed. */
  readonly truncated?: true;
}

export interface ClauseSource {
  /** `file:line`. */
  readonly place: string;
  readonly text: string;
  /** Present if the expansion of `once` or `replicated by` has added the clause. */
  readonly isAdded?: true;
}

export interface Explanation {
  readonly question: 'why' | 'why-not';
  readonly fact: string;
  /** The number of matching facts, summed over the nodes. The earliest one is explained. */
  readonly matches: number;
  /** The answer in a sentence or two. */
  readonly summary: string;
  /** The first step is the root: a derivation if `matches` is positive, and else an obstacle. */
  readonly steps: readonly Step[];
  readonly clauses: Readonly<Record<string, ClauseSource>>;
}

/** A step whose premises are computed on demand, because a derivation can span the whole run. */
export interface LazyStep extends Omit<Step, 'premises'> {
  readonly premises?: () => readonly LazyStep[];
  /** For `absent`: the facts that the negation excludes. */
  readonly pattern?: { readonly slot: number; readonly row: Row };
}

const branchSteps = 12;

/** Numbers about `stepsMax` steps. Those with the fewest turns from a first premise go first. */
export function listSteps(root: LazyStep, stepsMax: number): readonly Step[] {
  const numbers = new Map([[root, 0]]);
  const expanded = new Map<LazyStep, readonly number[]>();
  const numberOf = (step: LazyStep): number => {
    if (!numbers.has(step)) numbers.set(step, numbers.size);
    return numbers.get(step) ?? 0;
  };
  for (const start of numbers.keys()) {
    let step: LazyStep | undefined = start;
    // One long branch must not use up the limit. Its rest gets a later turn.
    const limit = start === root ? stepsMax : Math.min(stepsMax, numbers.size + branchSteps);
    while (step !== undefined && !expanded.has(step) && numbers.size < limit) {
      const premises: readonly LazyStep[] = [...new Set(step.premises?.())];
      expanded.set(step, premises.map(numberOf));
      const first: LazyStep | undefined = premises[0];
      step = first !== undefined && isObstacle(first) === isObstacle(start) ? first : undefined;
    }
  }
  return Array.from(numbers.keys(), (step) => {
    const { pattern: _pattern, ...fields } = step;
    const isCut = step.premises !== undefined && !expanded.has(step);
    return { ...fields, premises: expanded.get(step) ?? [], ...(isCut && { truncated: true }) };
  });
}
