import type { QuorumSystem } from '../../../src/rewrite/quorum-system.ts';
import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { thresholdsMeet } from '../../shared/model/quorum-systems.ts';
import { substitutable } from '../../shared/quorum/system-conditions.ts';
import { substitutionExamples } from '../../shared/quorum/system-example.ts';
import { substitutions } from '../../shared/quorum/system-substitute.ts';

const name = 'normalize/flexible-quorums';

function halves(faults: number): QuorumSystem {
  const half = faults + 1;
  const demands = {
    common: [{ of: 'members', least: half }],
    rare: [{ of: 'members', least: half + 1 }],
  } as const;
  return { rows: half, columns: 2, demands };
}

/**
 * 2f + 2 members in the place of 2f + 1 (Howard, Malkhi, Spiegelman, 2016). A command asks one half of them and waits for any f + 1,
 * an election for f + 2: one machine more, and a member takes part in every second command.
 *
 * **Instance-checked**, as `normalize/grid-quorums` is. An election that still waited for f + 1 could hear of the other half alone.
 */
export const flexibleQuorums: ProgramRule = programRule({
  name,
  cites: [],
  taken: 'on-request',
  theorem:
    'instance-checked: invariants that are proved of any quorums whose two phases meet hold of these sizes; of histories nothing is claimed beyond them',
  choose: (program) => substitutions(program, name, halves),
  where: substitutable,
  bounded: thresholdsMeet,
  // `sent-often`, `takes-turns`, `may-take-longer` and `has-machines` are about cost. `unwatched`, `may-be-lost`, `told-again` and
  // `answers-alike` are those of `normalize/ask-quorum`. `quorums-meet` and `survives-as-many` decline nothing while `halves` is right.
  examples: substitutionExamples,
});
