/**
 * Parses the solver's output strictly. Any output that does not have the expected form is an error,
 * never a verdict.
 */

import { parseValues } from '../model.ts';
import type { Obligation } from '../obligation.ts';
import type { Verdict } from '../verdict.ts';
import { parseSExpressions } from './s-expression.ts';

const checkPattern =
  /^#vacuity\n(sat|unsat|unknown)\n#main\n(sat|unsat|unknown)\n\(:reason-unknown "(.*)"\)\n*$/;

/**
 * Parses the output of `smtScript`. `details` is the model after `sat`, or the core after `unsat`.
 */
export function readVerdict(obligation: Obligation, answer: string, details: string): Verdict {
  const problem = reportedError(answer) ?? reportedError(details);
  if (problem !== null) return { kind: 'error', message: problem };
  const [, vacuity, main, reason] = checkPattern.exec(answer) ?? [];
  if (main === undefined)
    return { kind: 'error', message: `unexpected answer: ${excerpt(answer)}` };
  if (vacuity === 'unsat') return { kind: 'vacuous' };
  if (main === 'sat') {
    const values = parseValues(obligation, details);
    if (values !== null) return { kind: 'refuted', values };
    return { kind: 'error', message: `unexpected values: ${excerpt(details)}` };
  }
  if (main === 'unknown') return { kind: 'unknown', reason: explain(reason ?? '') };
  if (vacuity === 'unknown') {
    return { kind: 'unknown', reason: 'the hypotheses may contradict each other' };
  }
  const core = parseCore(obligation, details);
  if (core !== null) return { kind: 'proved', core };
  return { kind: 'error', message: `unexpected core: ${excerpt(details)}` };
}

/**
 * Returns the names of the hypotheses in an unsat core, in the obligation's order. Returns null for
 * a core without the goal, because that would contradict the vacuity check.
 */
function parseCore(obligation: Obligation, text: string): readonly string[] | null {
  const core = parseSExpressions(text)?.[0];
  if (core === undefined || typeof core === 'string' || !core.includes('goal')) return null;
  const members = new Set(core);
  return obligation.hypotheses
    .filter((_, index) => members.has(`h.${index}`))
    .map((hypothesis) => hypothesis.name);
}

/** Finds an error in the output. After a parse error, Z3 skips the assertion and still answers. */
function reportedError(output: string): string | null {
  return /\(error.*/.exec(output)?.[0] ?? null;
}

function explain(reason: string): string {
  return reason === 'canceled' || reason.includes('resource limit')
    ? "the solver's budget is used up"
    : reason;
}

function excerpt(text: string): string {
  return JSON.stringify(text.slice(0, 200));
}
