/**
 * Applies the whole-program passes to a fixed point, before the e-graph gets the program.
 *
 * A component describes only its own clauses, so a rewrite that changes both ends of a channel
 * gives a branch of its own. Each round takes
 * the first proposal whose conditions hold, and then starts over on the rewritten program.
 */

import { defined } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { CERTIFICATE_CONDITION, type RejectedRewrite } from '../../base/search-record.ts';
import { withoutCapture } from '../../language/ir/names.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { inboundChannels, roleNamed } from '../../language/ir/schema.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { decide, type Outcome, regroupsInputs } from './decide.ts';
import { NO_FACTS, type ProgramFacts } from './program-facts.ts';
import type { PassMatch, PassRule } from './rule.ts';

/** Limits on the work per program. Proposals that they exclude are counted in `cutOff`. */
const limits = {
  /** The number of steps. */
  steps: 64,
  /**
   * Program size in clauses times the number of steps. The program is simulated after each step.
   */
  stepClauses: 16_000,
  /** Program size in clauses times the number of proposals. Conditions may inspect every clause. */
  inspectedClauses: 1_000_000,
  /** Proposals decided in one batch. The first that is accepted invalidates the others. */
  batchSize: 16,
};

/** One application of a pass. The resulting program is `match.after`. */
export interface PassStep {
  readonly rule: PassRule;
  readonly match: PassMatch;
  readonly at: string;
  readonly summary: string;
  /** What the side conditions assume of external functions. */
  readonly assumed: readonly string[];
}

export interface Normalized {
  readonly program: Program;
  readonly steps: readonly PassStep[];
  /** The proposals for the final program that were rejected. */
  readonly declined: readonly RejectedRewrite[];
  /** The size of the batch that a limit or an interrupt left undecided; 0 at a fixed point. */
  readonly cutOff: number;
}

export interface NormalizeOptions {
  readonly rules: readonly PassRule[];
  readonly solver: Solver;
  readonly facts?: ProgramFacts;
  readonly signal?: AbortSignal;
}

/** Applies passes until none applies, a limit is reached or the signal is aborted. */
export async function normalize(base: Program, options: NormalizeOptions): Promise<Normalized> {
  const { solver, signal } = options;
  const steps: PassStep[] = [];
  const declined = new Map<string, RejectedRewrite>();
  const size = base.roles.reduce((sum, role) => sum + role.clauses.length, 0);
  const stepsMax = Math.min(limits.steps, Math.floor(limits.stepClauses / Math.max(1, size)));
  let inspectedClauses = 0;
  for (;;) {
    const program = steps.at(-1)?.match.after ?? base;
    let taken: PassStep | null = null;
    for (const batch of batched(candidatesIn(program, options), limits.batchSize)) {
      const isOver = steps.length >= stepsMax || signal?.aborted === true;
      inspectedClauses += batch.length * size;
      if (isOver || inspectedClauses > limits.inspectedClauses) {
        return { program, steps, declined: [...declined.values()], cutOff: batch.length };
      }
      const decided = await decide<PassMatch, PassRule>(batch, solver, signal);
      // Take one step per round, because the other proposals were made for the old program.
      for (const [index, { rule, match, outcome: filtered }] of decided.entries()) {
        const { at, summary, key } = defined(batch[index], 'there is one decision per candidate');
        const step = { rule, match: { ...match, after: withoutCapture(match.after) }, at, summary };
        const outcome = await checked(step, filtered, options);
        if (outcome.kind === 'accepted') {
          taken = { ...step, assumed: outcome.assumed };
          break;
        }
        const { kind: _kind, ...rejection } = outcome;
        declined.set(key, { rule: rule.name, at, ...rejection });
      }
      if (taken !== null) break;
    }
    if (taken === null) {
      return { program, steps, declined: [...declined.values()], cutOff: 0 };
    }
    steps.push(taken);
    // The step may have removed the reason for an earlier rejection.
    declined.clear();
  }
}

/** Finds a sequential role that a pass changes, or whose reliable inputs it may merge. */
function disturbedSequentialRole({ before, after }: PassMatch): Role | undefined {
  const isChanged = (role: Role): boolean =>
    canonicalJson(role) !== canonicalJson(roleNamed(after, role.name) ?? null);
  const sendsReliablyTo = (sender: Role, receiver: Role): boolean =>
    inboundChannels(before, receiver.name).some(
      ({ name, flags }) =>
        !flags.lossy && sender.clauses.some(({ head }) => head.relation === name),
    );
  return before.roles.find((role) => {
    if (!role.sequential) return false;
    const senders = before.roles.filter((sender) => sendsReliablyTo(sender, role));
    return [role, ...senders].some(isChanged);
  });
}

/** Applies the checks that all passes share to a step that its own conditions accept. */
async function checked(
  { rule, match }: Pick<PassStep, 'rule' | 'match'>,
  outcome: Outcome,
  { solver, signal }: NormalizeOptions,
): Promise<Outcome> {
  if (outcome.kind === 'declined') return outcome;
  const disturbed = rule.keepsBatches ? undefined : disturbedSequentialRole(match);
  if (disturbed !== undefined) return regroupsInputs(disturbed.name);
  const { before, after, facts } = match;
  const witness = { subject: null, roles: {}, argument: rule.witness(match) };
  const certificate = await facts.certify?.(before, after, witness, solver, signal);
  const [reason] = certificate?.problems ?? ['the certificate checker is unavailable'];
  if (reason === undefined) return outcome;
  return {
    kind: 'declined',
    condition: CERTIFICATE_CONDITION,
    reason,
    verdict: 'unknown',
    counterexample: [],
    ...(certificate?.unproved !== undefined && { unproved: certificate.unproved }),
  };
}

/** Returns the facts or messages that a clause produces per command, on the busiest member. */
type Rate = (role: string, clause: string) => number;

/**
 * Extends `rate` to the clauses that the passes added. The original program does not have them, so
 * they are measured in a run of the rewritten one.
 */
export function rateAfter(
  { steps, program }: Normalized,
  { rate, facts = NO_FACTS }: { readonly rate: Rate; readonly facts?: ProgramFacts },
): Rate {
  const ids = ({ roles }: Program): readonly string[] =>
    roles.flatMap(({ clauses }) => clauses.map(({ id }) => id));
  const written = new Set(ids(steps[0]?.match.before ?? program));
  const added = new Set(ids(program).filter((id) => !written.has(id)));
  return (role, id) =>
    (added.has(id) ? facts.rateWithTimeouts(program, role, id) : null) ?? rate(role, id);
}

interface Candidate {
  readonly rule: PassRule;
  readonly match: PassMatch;
  readonly at: string;
  readonly summary: string;
  /** Identifies the proposal in the list of rejections. */
  readonly key: string;
}

/** Yields candidates lazily, because each holds a whole program. */
function* candidatesIn(
  before: Program,
  { rules, facts = NO_FACTS }: NormalizeOptions,
): Iterable<Candidate> {
  for (const rule of rules) {
    for (const { at, change, after, summary } of rule.choose(before, facts)) {
      const key = JSON.stringify([rule.name, summary]);
      // Lemmas describe the original relations, which a pass may move or remove.
      const match = { before, after: { ...after, lemmas: [] }, change, facts };
      yield { rule, match, at, summary, key };
    }
  }
}

function* batched<T>(values: Iterable<T>, size: number): Iterable<readonly T[]> {
  let batch: T[] = [];
  for (const value of values) {
    batch.push(value);
    if (batch.length < size) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}
