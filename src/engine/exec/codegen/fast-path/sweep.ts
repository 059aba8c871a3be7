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
import { printLiteral } from '../../../../language/ir/print/clause.ts';
import { printExpression } from '../../../../language/ir/print/expression.ts';
import { type Goal, isRelational, namesIn } from '../../goal.ts';
import { ownGoal } from '../carry-clause.ts';
import { emitCanFire } from '../emit-clause.ts';
import { JoinWriter } from '../join-writer.ts';
import { block, type Lines } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import { type ClausePlan, titleOf } from '../plan/clause-plan.ts';
import { carriersOf, countGoalsOn } from '../plan/idle-tick.ts';
import { isConstant, occursOnce } from '../plan/solutions.ts';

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
  const sweeps: Sweep[] = [];
  const carriers = plan.clauses.filter(({ clause }) => clause.kind === 'next');
  for (const keeps of carriers) {
    if (keeps.strategy !== 'delta' || keeps.head.shape !== 'plain') continue;
    if (!reads(keeps, 'absent', input)) continue;
    const { carry } = context.join.tableOf(keeps.slot).options;
    if (carry !== 'next' || ownGoal(context, keeps) === null) continue;
    const swept = [keeps.slot, input].map((slot) => plan.layout.names[slot]);
    const marks = carriers.find(
      (other) =>
        other.slot === keeps.slot &&
        reads(other, 'match', input) &&
        countGoalsOn(plan, other, other.slot) === 1 &&
        setsConstants({ keeps, marks: other }) &&
        conditionsText(other, swept) === conditionsText(keeps, swept),
    );
    if (marks !== undefined) sweeps.push({ keeps, marks });
  }
  return sweeps;
}

/**
 * Prints the body without its atoms of the `ignored` relations. Two clauses get the same text if
 * their other literals are the same, in any order.
 */
function conditionsText({ clause }: ClausePlan, ignored: readonly (string | undefined)[]): string {
  const conditions = clause.body.filter((literal) => {
    const isAtom = literal.kind === 'atom' || literal.kind === 'negated';
    return !isAtom || !ignored.includes(literal.atom.relation);
  });
  return conditions.map(printLiteral).sort().join();
}

/** Whether the clause reads the slot exactly once, in a goal of this kind with only wildcards. */
function reads({ goals }: ClausePlan, kind: Goal['kind'], slot: number): boolean {
  const [goal, ...more] = goals.filter(isRelational).filter((each) => each.slot === slot);
  if (goal?.kind !== kind || more.length > 0) return false;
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
    variablesOf(kept).every((name) => occursOnce(name, used));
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
  const constants = new Map<number, string>();
  for (const [column, value] of row.entries()) {
    if (isConstant(value)) constants.set(column, writer.expression(value));
  }
  const values = row.map((_, at) => `c${at} = ${constants.get(at) ?? table.column('r', at)}`);
  const { id, parameters } = table;
  return [
    ...titleOf(marks),
    ...(table.tail?.sweep(constants) ?? []),
    ...block(table.probeRecords('r', [], []).head, [
      `const ${[...values, `marked = ${table.seek}(${parameters})`].join(', ')};`,
      `if (marked === null) ${table.replace}(r, ${parameters});`,
      `else if (marked !== r) retract_${id}(r);`,
    ]),
  ];
}
