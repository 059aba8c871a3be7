/** Validity queries with arbitrary quantifiers: their scripts, and the parsing of their replies. */

import type { Obligation } from './obligation.ts';
import { lines } from './smtlib/print.ts';
import { type InstantiationStrategy, printOptions } from './smtlib/script.ts';
import type { Job, Reply } from './z3-thread.ts';

export interface Validity {
  readonly verdict: 'proved' | 'refuted' | 'unknown';
  /** The names of the hypotheses that the proof used. Empty unless a core was requested. */
  readonly core: readonly string[];
}

/**
 * The strategies to try, in order. Pure E-matching is fastest, and soon gives up if it lacks a
 * trigger. Null adds model-based instantiation, and only it can refute a goal. The last one
 * sometimes finds a proof where that diverges.
 */
export const validityStrategies: readonly (InstantiationStrategy | null)[] = [
  'deep',
  null,
  'structured',
];

interface JobOptions {
  readonly strategy: InstantiationStrategy | null;
  readonly withCore: boolean;
  readonly rlimit: number;
}

export function validityJob({ statement }: Obligation, options: JobOptions): Job {
  const { strategy, withCore, rlimit } = options;
  const script = lines([
    ...printOptions({ withCore, rlimit, instantiates: strategy }),
    // E-matching finds no trigger for a variable that occurs only in a nested quantifier.
    `(set-option :smt.pull_nested_quantifiers ${strategy === 'structured'})`,
    // `push` selects Z3's incremental core, which starts faster than its tactics.
    '(push 1)',
    ...statement.preamble,
    ...statement.hypotheses.map((text, index) =>
      withCore ? `(assert (! ${text} :named h.${index}))` : `(assert ${text})`,
    ),
    `(assert (not ${statement.goal}))`,
    '(check-sat)',
    // Options leak into the next script.
    '(set-option :smt.pull_nested_quantifiers false)',
  ]);
  return { script, onSat: '', onUnsat: withCore ? '(get-unsat-core)\n' : '' };
}

/** Parses a reply strictly: any other output than one status, such as an error, is `unknown`. */
export function readValidity({ hypotheses }: Obligation, reply: Reply): Validity {
  if (reply.kind !== 'answered' || reply.details.includes('(error')) {
    return { verdict: 'unknown', core: [] };
  }
  const status = reply.answer.trim();
  if (status !== 'unsat') return { verdict: status === 'sat' ? 'refuted' : 'unknown', core: [] };
  const used = new Set(reply.details.split(/[\s()]+/));
  const core = hypotheses.filter((_, index) => used.has(`h.${index}`)).map(({ name }) => name);
  return { verdict: 'proved', core };
}
