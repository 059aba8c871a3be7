/**
 * Recognizes and emits sweeps. A sweep marks all facts of a relation at once, as a retransmission
 * timer does:
 *
 *     r(x, old)  :+ r(x, old), .., !timer()
 *     r(x, true) :+ r(x, _),   .., timer()
 *
 * A full tick would allocate a second record for each fact and free the first. The fast path
 * overwrites the existing records.
 */

import { type Expression, variablesOf } from '../../../../language/ir/expression.ts';
import { printClause, printLiteral } from '../../../../language/ir/print/clause.ts';
import { printExpression } from '../../../../language/ir/print/expression.ts';
import type { Goal } from '../../goal.ts';
import { namesIn } from '../../goal.ts';
import { ownGoal } from '../carry-clause.ts';
import { emitCanFire } from '../emit-clause.ts';
import { JoinWriter } from '../join-writer.ts';
import { block, comment, type Lines } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { carriersOf, countGoalsOn } from '../plan/idle-tick.ts';
import { isConstant } from '../plan/solutions.ts';

/** The two clauses of a sweep. */
export interface Sweep {
  /** Carries the facts unchanged while the input is absent. */
  readonly keeps: ClausePlan;
  /** Carries the same facts when the input arrives, with constants in some columns. */
  readonly marks: ClausePlan;
}

/** Returns the sweeps that the channel or timer of slot `input` triggers. */
export function sweepsOf(context: ModuleContext, input: number): readonly Sweep[] {
  const { plan } = context;
  return plan.clauses.flatMap((keeps) => {
    const isCarrier = keeps.clause.kind === 'next' && keeps.strategy === 'delta';
    if (!isCarrier || keeps.head.shape !== 'plain' || !reads(keeps, 'absent', input)) return [];
    const { carry } = context.join.tableOf(keeps.slot).options;
    if (carry !== 'next' || ownGoal(context, keeps) === null) return [];
    const conditions = ({ clause }: ClausePlan): string => {
      const names = [keeps.slot, input].map((slot) => plan.layout.names[slot]);
      const others = clause.body.filter(
        (literal) =>
          !(
            (literal.kind === 'atom' || literal.kind === 'negated') &&
            names.includes(literal.atom.relation)
          ),
      );
      return others.map(printLiteral).sort().join();
    };
    const marks = plan.clauses.find(
      (each) =>
        each.clause.kind === 'next' &&
        each.slot === keeps.slot &&
        reads(each, 'match', input) &&
        countGoalsOn(plan, each, each.slot) === 1 &&
        setsConstants({ keeps, marks: each }) &&
        conditions(each) === conditions(keeps),
    );
    return marks === undefined ? [] : [{ keeps, marks }];
  });
}

/** Whether the clause reads the slot exactly once, in a goal of this kind with only wildcards. */
function reads({ goals }: ClausePlan, kind: Goal['kind'], slot: number): boolean {
  const [goal, ...more] = goals.filter((each) => 'slot' in each && each.slot === slot);
  if (goal?.kind !== kind || more.length > 0 || !('args' in goal)) return false;
  const isTested = goal.kind === 'absent' && goal.tests.length > 0;
  return !isTested && goal.args.every((arg) => arg.kind === 'wildcard');
}

/**
 * Whether each column is either copied or set to a constant, and carrying does not depend on the
 * columns that are set.
 */
function setsConstants({ keeps, marks }: Sweep): boolean {
  const from = marks.goals.find((goal) => goal.kind === 'match' && goal.slot === marks.slot);
  if (from?.kind !== 'match' || marks.head.shape !== 'plain') return false;
  const used = keeps.goals.flatMap(namesIn);
  const isIgnored = (kept: Expression): boolean =>
    variablesOf(kept).every((name) => used.indexOf(name) === used.lastIndexOf(name));
  return keeps.head.row.every((kept, column) => {
    const [was, is] = [from.args[column], marks.head.row[column]];
    if (was === undefined || is === undefined) return false;
    if (was.kind === 'wildcard') return isConstant(is) && isIgnored(kept);
    return [was, is].every((each) => printExpression(each) === printExpression(kept));
  });
}

/**
 * Returns the conditions under which another clause may carry a fact of the relation. While none
 * holds, the body of `keeps` holds for every record.
 */
export function sweepBlockers(context: ModuleContext, { keeps }: Sweep): readonly string[] {
  return carriersOf(context.plan, keeps.slot)
    .filter((each) => each !== keeps)
    .map((each) => emitCanFire(context, each));
}

/** Emits the loop that marks each record. A record whose marked fact already exists is deleted. */
export function emitSweep({ join }: ModuleContext, { marks }: Sweep): Lines {
  const table = join.tableOf(marks.slot);
  const writer = new JoinWriter(join);
  const { row } = marks.head;
  const set = new Map(
    row.flatMap((value, at) =>
      isConstant(value) ? [[at, writer.expression(value)] as const] : [],
    ),
  );
  const values = row.map((_, at) => `c${at} = ${set.get(at) ?? table.column('r', at)}`);
  const { id, parameters } = table;
  return [
    ...comment(printClause(marks.clause)),
    ...(table.tail?.sweep(set) ?? []),
    ...block(table.probeRecords('r', [], []).head, [
      `const ${[...values, `marked = ${table.seek}(${parameters})`].join(', ')};`,
      `if (marked === null) ${table.replace}(r, ${parameters});`,
      `else if (marked !== r) retract_${id}(r);`,
    ]),
  ];
}
