/** Makes kernels from generated code. Nothing here plans a role or emits code. */
import { memoized } from '../../../base/memoized.ts';
import type { Program } from '../../../language/ir/program.ts';
import type { Merging } from '../fact-set.ts';
import type { FaultHandler } from '../fault.ts';
import { type ExternalFunctions, functionTable } from '../functions.ts';
import type { NodeCode } from '../node-code.ts';
import { compareFacts } from '../value.ts';
import { instantiate } from './kernel.ts';
import type { RolePlan } from './plan/role-plan.ts';
import { GroupTable } from './runtime/group-table.ts';
import { withBlockCounts } from './runtime/meter.ts';

/** The generated code of a role, as plain data that can be sent to another process. */
export interface RoleSource extends Pick<RolePlan, 'carried' | 'isEvent' | 'watched'> {
  /** The generated JavaScript. */
  readonly text: string;
  /** The names of the functions that the code calls through `CALL`, in index order. */
  readonly calledFunctions: readonly string[];
  readonly clauses: readonly SourceClause[];
  readonly countsBlocks: boolean;
}

interface SourceClause
  extends Pick<RolePlan['clauses'][number], 'strategy' | 'slot' | 'index' | 'head'> {
  readonly id: string;
  readonly isSend: boolean;
  readonly isPersist: boolean;
  readonly hasGroupTable: boolean;
}

/** Parses lazily, because some callers only read the code. */
const build = memoized(({ text, clauses, countsBlocks }: RoleSource) => {
  const ids = clauses.map(({ id }) => id);
  return instantiate(countsBlocks ? withBlockCounts(text, ids) : text);
});

/** Returns a factory of kernels, one per machine. `mergings` is by slot, with null for no lattice. */
export function linkKernel(
  program: Program,
  source: RoleSource,
  functions: ExternalFunctions,
  mergings: readonly (Merging | null)[],
): NodeCode['kernel'] {
  const { clauses, calledFunctions } = source;
  const shared = {
    CALL: calledFunctions.map(functionTable(program, functions)),
    HEADS: Object.fromEntries(clauses.map(({ head, index }) => [index, head])),
    CLAUSES: clauses.map(({ id }) => id),
  };
  const grouped = clauses.filter(({ hasGroupTable }) => hasGroupTable);
  return (me, meter, onFault) => {
    const groups = grouped.map(({ index, head }) => [index, new GroupTable(head.parts, onFault)]);
    const merges = mergings.flatMap((merging, slot) =>
      merging === null ? [] : [[slot, totalMerge(merging, onFault)]],
    );
    return build(source)({
      ...shared,
      ME: me,
      MERGE: Object.fromEntries(merges),
      GROUPS: Object.fromEntries(groups),
      METER: meter,
      FAULT: onFault,
    });
  };
}

/** Returns a merge that keeps the greater fact if it faults, whichever of the two came first. */
function totalMerge({ merge }: Merging, onFault: FaultHandler): Merging['merge'] {
  return (a, b) => {
    try {
      return merge(a, b);
    } catch (thrown) {
      onFault(thrown);
      return compareFacts(a, b) >= 0 ? a : b;
    }
  };
}
