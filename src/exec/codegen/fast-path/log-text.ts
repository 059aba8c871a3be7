/** How reactions change the tail of a log (tail-text.ts): a fact comes and goes as a row only where nothing else follows from that. */
import { defined, invariant } from '../../../base/assert.ts';
import { JoinWriter } from '../join-text.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { logClause, logReaders } from '../storage/logs.ts';
import { block, type Lines } from '../text.ts';
import { atRestText } from './calm-text.ts';
import type { Loss } from './lost-text.ts';

/** `append_id(..)` does what `come_id(..)` does; `matters_id(s)` says whether anybody follows a fact of that number. */
export function appendText(context: ModuleContext, slot: number): Lines {
  const table = context.join.tableOf(slot);
  const { id, tail, parameters } = table;
  if (tail === null) return [];
  const keeps = defined(logClause(context.plan, slot), 'only logs have tails');
  const isNext = [
    `s === ${tail.name}.to`,
    ...tail.flags.map((flag) => `c${flag} === false`),
    `!matters_${id}(s)`,
  ];
  const taken = table.probeRecords('r', [tail.column], ['s']);
  const conditions = keeps.goals.filter((goal) => goal.kind !== 'match' || goal.slot !== slot);
  const followed = logReaders(context.plan, keeps).flatMap((reader) => {
    const joined = reader.goals.filter(({ kind }) => kind !== 'absent');
    return atRestText(context, numbered(context, reader, slot), joined, ['return true;']);
  });
  return [
    ...block(`function matters_${id}(s)`, [...followed, 'return false;']),
    ...block(`function append_${id}(${parameters})`, [
      `const s = c${tail.column};`,
      ...block(`asRow: if (${isNext.join(' && ')})`, [
        `${taken.head} if (${taken.test.join(' && ')}) break asRow;`,
        ...atRestText(context, numbered(context, keeps, slot), conditions, [
          ...tail.push,
          `Q_${id} += 1; F_${id} = T;`,
          'return;',
        ]),
      ]),
      `come_${id}(${parameters}); ${tail.name}.restart(s + 1);`,
    ]),
  ];
}

/** Drops the oldest rows, as far as the loss is theirs. What else it concerns is found as a record. */
export function dropText(context: ModuleContext, { plan, denied, brought }: Loss): Lines {
  const { id, tail } = context.join.tableOf(plan.slot);
  if (tail === null) return [];
  const { name } = tail;
  const writer = numbered(context, plan, plan.slot);
  writer.goal({ goal: denied, mode: brought });
  return block(`if (${brought.when})`, [
    `let s = ${name}.from;`,
    ...block(`for (; s < ${name}.to && !matters_${id}(s); s++)`, writer.text(['break;'])),
    `if (s > ${name}.from) { Q_${id} -= s - ${name}.from; F_${id} = T; ${name}.dropBefore(s); }`,
  ]);
}

/** A join in which what the clause reads of the log has the number `s`; it looks at no other column (logs.ts). */
function numbered({ join }: ModuleContext, { goals }: ClausePlan, slot: number): JoinWriter {
  const { column } = defined(join.tableOf(slot).tail, 'a log with a tail');
  const [sequence] = goals.flatMap((goal) =>
    'slot' in goal && goal.slot === slot ? [goal.args[column]] : [],
  );
  invariant(sequence?.kind === 'variable', 'the number has a name');
  // It is too late to stop.
  const writer = new JoinWriter({ ...join, stepsMax: null });
  writer.bind(sequence.name, 's', { kind: 'int' });
  return writer;
}
