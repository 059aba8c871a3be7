import type { QuorumSystem } from '../../../src/rewrite/quorum-system.ts';
import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { gridsMeet } from '../../shared/model/quorum-systems.ts';
import { substitutable } from '../../shared/quorum/system-conditions.ts';
import { substitutionExamples } from '../../shared/quorum/system-example.ts';
import { substitutions } from '../../shared/quorum/system-substitute.ts';

const name = 'normalize/grid-quorums';

/** The smallest grid of which f stopped members leave a whole column, and one of each column. */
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
 * A grid of f + 1 by f + 1 members in the place of majorities of 2f + 1 (Cheung, Ammar, Ahamad, 1990). A command asks one column and
 * waits for all of it, so a member takes part in one command of f + 1. An election waits for one of each column besides.
 *
 * **Instance-checked.** No theorem says that clients can't tell one quorum system from another. What is proved, of this program, is
 * that its invariants need no more of quorums than that the two phases meet (docs/adr/0016), and that these do. An election that
 * waits for *any* two of 2 by 2 misses the column that has voted; a program that needs two votes to meet is refused.
 */
export const gridQuorums: ProgramRule = programRule({
  name,
  cites: [],
  taken: 'on-request',
  theorem:
    'instance-checked: invariants that are proved of any quorums whose two phases meet hold of a grid; of histories nothing is claimed beyond them',
  choose: (program) => substitutions(program, name, grid),
  where: substitutable,
  bounded: gridsMeet,
  // `sent-often`, `takes-turns`, `may-take-longer` and `has-machines` are about cost. `unwatched`, `may-be-lost`, `told-again` and
  // `answers-alike` are those of `normalize/ask-quorum`. `quorums-meet` and `survives-as-many` decline nothing while `grid` is right.
  examples: substitutionExamples,
});
