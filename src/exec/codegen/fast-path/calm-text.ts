/** Derived relations while the machine is at rest (followers.ts): what was touched is decided at once, with no tick around it. */
import { defined } from '../../../base/assert.ts';
import type { Goal } from '../../goal.ts';
import type { JoinWriter } from '../join-text.ts';
import { type ModuleContext, orderOf } from '../module-context.ts';
import { released } from '../storage/record-text.ts';
import type { Table } from '../storage/table.ts';
import { block, indent, type Lines } from '../text.ts';
import { isFleeting } from './at-rest.ts';

/** Decides what holds of a derived relation, and follows what changed. */
export function calm(table: Table): Lines {
  const { id } = table;
  const counts = table.supports.map((field) => `r.${field} === 0`);
  return block(`function calm_${id}()`, [
    ...eachOnce(table, [
      `const n = ${table.supported(['t', 's'], null)} ? 1 : 0;`,
      `if (n !== r.n) { r.n = n; F_${id} = T; follow_${id}(r); r.o = n; }`,
      ...block(`if (${['n === 0', ...counts].join(' && ')})`, released(table)),
    ]),
  ]);
}

/** As `calm`, for all changes at once. */
export function calmTogether(table: Table): Lines {
  const { id } = table;
  const counts = table.supports.map((field) => `r.${field} === 0`);
  return block(`function calm_${id}()`, [
    ...eachOnce(table, [
      `r.n = ${table.supported(['t', 's'], null)} ? 1 : 0;`,
      // A record that is listed is looked at below.
      table.listChange('r'),
    ]),
    `F_${id} = T; follow_${id}();`,
    `next = E_${id}; E_${id} = null; ET_${id} = null;`,
    ...block('while (next !== null)', [
      'const r = next; next = r.v; r.v = null; r.o = r.n;',
      ...block(`if (${['r.n === 0', ...counts].join(' && ')})`, released(table)),
    ]),
  ]);
}

/** A loop over the touched records, which aren't any more. */
export function eachOnce(table: Table, body: Lines): Lines {
  const { id, word, bit } = table;
  return [
    `let next = L_${id}; L_${id} = null; LT_${id} = null; D${word} &= ~${bit};`,
    ...block('while (next !== null)', [
      'const r = next; next = r.w; r.w = null; r.l = 0;',
      ...body,
    ]),
  ];
}

/** A block that runs `found` for each solution that the goals have in the state alone. */
export function atRestText(
  context: ModuleContext,
  writer: JoinWriter,
  goals: readonly Goal[],
  found: Lines,
): Lines {
  if (goals.some((goal) => goal.kind === 'match' && isFleeting(context.plan, goal.slot))) return [];
  for (const at of orderOf(context, goals, writer.bound)) {
    const goal = defined(goals[at], 'a goal');
    if (goal.kind !== 'absent' || !isFleeting(context.plan, goal.slot))
      writer.goal({ goal, mode: 'n' });
  }
  return ['{', ...indent(writer.text(found)), '}'];
}
