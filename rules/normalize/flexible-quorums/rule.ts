/** The whole-program pass `normalize/flexible-quorums`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { substitutionExamples } from '../../shared/quorum/system/cases.ts';
import { quorumSystemConditions } from '../../shared/quorum/system/conditions.ts';
import { proposeSubstitutions } from '../../shared/quorum/system/match.ts';
import type { QuorumSystem } from '../../shared/quorum/system/quorum-system.ts';

const name = 'normalize/flexible-quorums';

/** Two columns of f + 1 members, with quorums of any f + 1 and any f + 2. */
function halves(faults: number): QuorumSystem {
  const half = faults + 1;
  const demands = {
    common: [{ of: 'members', least: half }],
    rare: [{ of: 'members', least: half + 1 }],
  } as const;
  return { rows: half, columns: 2, demands };
}

/**
 * Replaces majorities of 2f + 1 members by flexible quorums of 2f + 2 (Howard, Malkhi and
 * Spiegelman, "Flexible Paxos", 2016). For one more machine, each member takes part in only every
 * second command.
 *
 *     before   3 members; a command goes to all and waits for 2; an election waits for 2
 *     after    4 members; a command goes to 2 and waits for 2; an election waits for 3
 *
 * The pass is instance-checked: no general theorem covers it. Instead, the program's invariants are
 * proved from the sole assumption that quorums of different phases intersect, and these quorums are
 * proved to intersect (ADR 16). An election that still waited for f + 1 could hear only from the
 * half that did not vote.
 *
 * The conditions and their counterexamples are in `rules/shared/quorum/system/conditions.ts`.
 */
export const flexibleQuorums: PassRule = passRule({
  name,
  cites: [],
  taken: 'on-request',
  theorem:
    'instance-checked: invariants proved for any quorums whose two phases intersect hold for these sizes; nothing else is claimed about histories',
  choose: (program) => proposeSubstitutions(program, name, halves),
  where: quorumSystemConditions,
  witness: () => ({ kind: 'none' }),
  // No counterexample here: `sent-often`, `takes-turns`, `may-take-longer` and `has-machines` are
  // cost conditions. `unwatched`, `may-be-lost`, `told-again` and `answers-alike` have theirs in
  // `normalize/ask-quorum`. `quorums-meet` and `survives-as-many` check `halves`.
  examples: substitutionExamples,
});
