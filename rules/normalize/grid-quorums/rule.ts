/** The whole-program pass `normalize/grid-quorums`. */

import { type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import { substitutionExamples } from '../../shared/quorum/system/cases.ts';
import { quorumSystemConditions } from '../../shared/quorum/system/conditions.ts';
import { proposeSubstitutions } from '../../shared/quorum/system/match.ts';
import type { QuorumSystem } from '../../shared/quorum/system/quorum-system.ts';

const name = 'normalize/grid-quorums';

/** The smallest grid in which any f failures leave a whole column and a member of every column. */
function grid(faults: number): QuorumSystem {
  const least = faults + 1;
  const column = { of: 'one column', least } as const;
  return {
    rows: least,
    columns: least,
    demands: { common: [column], rare: [column, { of: 'columns', least }] },
  };
}

/**
 * Replaces majorities of 2f + 1 members by a grid of f + 1 by f + 1 (Cheung, Ammar and Ahamad, "The
 * Grid Protocol", 1990). Each member takes part in only one of every f + 1 commands.
 *
 *     before   a command goes to all members; commands and elections wait for a majority
 *     after    a command goes to one column and waits for all of it;
 *              an election waits for a whole column and one member of every column
 *
 * The pass is instance-checked: no general theorem says that clients cannot distinguish two quorum
 * systems. Instead, the program's invariants are proved from the sole assumption that quorums of
 * different phases intersect, and the grid's quorums are proved to intersect (ADR 16). A program
 * that needs two vote quorums to intersect is rejected.
 *
 * The conditions and their counterexamples are in `rules/shared/quorum/system/conditions.ts`.
 */
export const gridQuorums: PassRule = passRule({
  name,
  cites: [],
  taken: 'on-request',
  theorem:
    'instance-checked: invariants proved for any quorums whose two phases intersect hold for a grid; nothing else is claimed about histories',
  choose: (program) => proposeSubstitutions(program, name, grid),
  where: quorumSystemConditions,
  witness: () => ({ kind: 'none' }),
  // No counterexample here: `sent-often`, `takes-turns`, `may-take-longer` and `has-machines` are
  // cost conditions. `unwatched`, `may-be-lost`, `told-again` and `answers-alike` have theirs in
  // `normalize/ask-quorum`. `quorums-meet` and `survives-as-many` check `grid`.
  examples: substitutionExamples,
});
