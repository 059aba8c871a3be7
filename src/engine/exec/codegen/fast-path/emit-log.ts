/**
 * Emits the fast path's updates of a log tail (storage/tail-emitter.ts). A fact is appended or
 * dropped as a row only if no other clause is affected by it.
 */

import { defined, invariant } from '../../../../base/assert.ts';
import { isRelational } from '../../goal.ts';
import { emitIdleJoin } from '../emit-clause.ts';
import { JoinWriter } from '../join-writer.ts';
import { block, type Lines } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { logClause, logReaders } from '../plan/logs.ts';
import type { Retraction } from './emit-retraction.ts';

/**
 * Emits `append_id(..)`, which is `carry_id(..)` for a log with a tail, and `has_readers_id(s)`,
 * which tests whether a fact with sequence number `s` would affect another clause.
 */
export function emitAppend(context: ModuleContext, slot: number): Lines {
  const table = context.join.tableOf(slot);
  const { id, tail, parameters } = table;
  if (tail === null) return [];
  const keeps = defined(logClause(context.plan, slot), 'only logs have tails');
  const isNext = [
    `s === ${tail.name}.to`,
    ...tail.flags.map((flag) => `c${flag} === false`),
    `!has_readers_${id}(s)`,
  ];
  const taken = table.probeRecords('r', [tail.column], ['s']);
  const conditions = keeps.goals.filter((goal) => goal.kind !== 'match' || goal.slot !== slot);
  const readerTests = logReaders(context.plan, keeps).flatMap((reader) => {
    const joined = reader.goals.filter(({ kind }) => kind !== 'absent');
    return emitIdleJoin(context, joinBySequence(context, reader, slot), joined, ['return true;']);
  });
  return [
    ...block(`function has_readers_${id}(s)`, [...readerTests, 'return false;']),
    ...block(`function append_${id}(${parameters})`, [
      `const s = c${tail.column};`,
      ...block(`asRow: if (${isNext.join(' && ')})`, [
        `${taken.head} if (${taken.test.join(' && ')}) break asRow;`,
        ...emitIdleJoin(context, joinBySequence(context, keeps, slot), conditions, [
          ...tail.push,
          `Q_${id} += 1; F_${id} = T;`,
          'return;',
        ]),
      ]),
      `carry_${id}(${parameters}); ${tail.name}.restart(s + 1);`,
    ]),
  ];
}

/**
 * Emits code that drops the oldest rows while the retraction covers them. Any other facts that it
 * covers are found as records.
 */
export function emitDropRows(context: ModuleContext, { plan, negated, local }: Retraction): Lines {
  const { id, tail } = context.join.tableOf(plan.slot);
  if (tail === null) return [];
  const { name } = tail;
  const writer = joinBySequence(context, plan, plan.slot);
  writer.goal({ goal: negated, mode: local });
  return block(`if (${local.when})`, [
    `let s = ${name}.from;`,
    ...block(`for (; s < ${name}.to && !has_readers_${id}(s); s++)`, writer.text(['break;'])),
    `if (s > ${name}.from) { Q_${id} -= s - ${name}.from; F_${id} = T; ${name}.dropBefore(s); }`,
  ]);
}

/**
 * Starts a join with the log's sequence number bound to `s`. The clause depends on no other column
 * of the log (plan/logs.ts).
 */
function joinBySequence({ join }: ModuleContext, { goals }: ClausePlan, slot: number): JoinWriter {
  const { column } = defined(join.tableOf(slot).tail, 'a log with a tail');
  const logGoal = goals.filter(isRelational).find((goal) => goal.slot === slot);
  const sequence = logGoal?.args[column];
  invariant(sequence?.kind === 'variable', 'the sequence number is a variable');
  // The fast path has committed, so the step limit does not apply.
  const writer = new JoinWriter({ ...join, stepsMax: null });
  writer.bind(sequence.name, 's', { kind: 'int' });
  return writer;
}
