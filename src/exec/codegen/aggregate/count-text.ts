/**
 * Counts whose rows differ from solution to solution: they count solutions. Nothing is remembered of a row then; a group is
 * its plain values and a number.
 */

import { defined } from '../../../base/assert.ts';
import { JoinWriter } from '../join-text.ts';
import { type ModuleContext, produce, targetOf } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { countsSolutions } from '../plan/solutions.ts';
import { block, type Lines, list } from '../text.ts';
import type { GroupsOfTable } from './group-table.ts';
import { emit, type GroupKind, groupColumns } from './group-text.ts';

/** How many rows a group has, and how many it had. */
export function countKind(context: ModuleContext, plan: ClausePlan): GroupKind {
  // Whoever asks finds the group.
  const isKept = targetOf(context, plan).options.groups !== null;
  return {
    fields: 'this.count = 0; this.was = 0;',
    parameters: [],
    take: ['r.count += sg;'],
    tell: isKept
      ? []
      : block('if (r.count !== r.was)', [
          ...block('if (r.was !== 0)', emit(context, plan, '-1', ['r.was'])),
          ...block('if (r.count !== 0)', emit(context, plan, '1', ['r.count'])),
          'r.was = r.count;',
        ]),
    isEmpty: 'r.count === 0',
    size: '1',
  };
}

/** Nothing is kept of the clause's groups (group-table.ts). */
export function countsOnDemand(context: ModuleContext, plan: ClausePlan): boolean {
  return (context.slots[plan.slot]?.holds.options.groups?.votes ?? null) !== null;
}

/** `count_i(..)` is how many rows a group has, and `counts_i()` the facts of all groups, for who asks from outside. */
export function countFunctions(
  context: ModuleContext,
  plan: ClausePlan,
  { index, columns, votes }: GroupsOfTable,
): Lines {
  const names = columns.map((_, at) => `g${at}`);
  const group = names.join(', ');
  const factOf = (values: readonly string[]): string =>
    list(
      plan.head.parts.map(
        (_, column) => values[columns.indexOf(column)] ?? `count_${index}(${values.join(', ')})`,
      ),
    );
  if (votes === null) {
    return [
      `function count_${index}(${group}) { return find_group_${index}(hash_group_${index}(${group}), ${group})?.count ?? 0; }`,
      `function counts_${index}() { return gather(CH_${index}, () => true, (r) => ${factOf(names.map((name) => `r.${name}`))}); }`,
    ];
  }
  const table = context.join.tableOf(votes.slot);
  const join = { ...context.join, stepsMax: null };
  const [one, each] = [new JoinWriter(join), new JoinWriter(join)];
  const row = groupColumns(plan).map((at) => defined(plan.head.row[at], 'a column'));
  for (const [at, value] of row.entries())
    if (value.kind === 'variable') one.bind(value.name, `g${at}`, null);
  one.goal({ goal: votes, mode: 'n' });
  each.meet('r', votes.slot, votes.args);
  return [
    ...block(`function count_${index}(${group})`, [
      'let count = 0;',
      ...one.text(['count += 1;']),
      'return count;',
    ]),
    ...block(`function counts_${index}()`, [
      'const facts = [];',
      ...block(
        `for (const r of gather(H_${table.id}, (r) => r.n === 1, (r) => r))`,
        each.text([`facts.push(${factOf(row.map((value) => each.expression(value)))});`]),
      ),
      'return facts;',
    ]),
  ];
}

/** All of an event's tick at once, where there is only one group: the number of solutions. */
export function countAll(
  context: ModuleContext,
  plan: ClausePlan,
  join: (found: Lines) => Lines,
): Lines | null {
  if (groupColumns(plan).length > 0 || !countsSolutions(plan)) return null;
  return [
    'let count = 0;',
    ...join(['count += 1;']),
    ...block('if (count !== 0)', produce(context, plan, ['count'], 'once')),
  ];
}
