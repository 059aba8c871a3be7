/**
 * Emits `count` aggregates. If all solutions have distinct rows, a group stores only its plain
 * values and a counter. Otherwise it also stores the counted values.
 */

import { defined } from '../../../../base/assert.ts';
import { JoinWriter } from '../join-writer.ts';
import { block, type Lines, list, range } from '../js-source.ts';
import { emitDerivation, type ModuleContext, targetOf } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { countsSolutions } from '../plan/solutions.ts';
import type { VirtualCount } from '../plan/virtual-counts.ts';
import { emitHeadChange, type GroupKind, groupColumns } from './emit-groups.ts';

/** The group layout of a count: the current count, and the count last reported to the head. */
export function countKind(context: ModuleContext, plan: ClausePlan): GroupKind {
  // Readers of a virtual count look up the group, so no head facts are produced.
  const isVirtual = targetOf(context, plan).options.virtualCount !== null;
  const counted = range(plan.head.row.length - groupColumns(plan).length).map((at) => `v${at}`);
  const value = counted.length === 1 ? 'v0' : list(counted);
  const rows = countsSolutions(plan)
    ? { fields: '', parameters: [], update: ['r.count += sg;'], size: '1' }
    : {
        fields: ' this.seen = null;',
        parameters: counted,
        update: [`r.count += (r.seen ??= newMultiset()).change(sg, ${value});`],
        size: '1 + r.count',
      };
  return {
    ...rows,
    fields: `this.count = 0; this.was = 0;${rows.fields}`,
    flush: isVirtual
      ? []
      : block('if (r.count !== r.was)', [
          ...block('if (r.was !== 0)', emitHeadChange(context, plan, '-1', ['r.was'])),
          ...block('if (r.count !== 0)', emitHeadChange(context, plan, '1', ['r.count'])),
          'r.was = r.count;',
        ]),
    isEmpty: 'r.count === 0',
  };
}

/** Whether the clause stores no groups and counts at each lookup (plan/virtual-counts.ts). */
export function countsOnDemand(context: ModuleContext, plan: ClausePlan): boolean {
  return (context.slots[plan.slot]?.holds.options.virtualCount?.votes ?? null) !== null;
}

/**
 * Emits the readers of a virtual count. `count_i(..)` returns the size of one group, and
 * `counts_i()` lists the facts of all groups for outside observers.
 */
export function emitVirtualCount(
  context: ModuleContext,
  plan: ClausePlan,
  { index, columns, votes }: VirtualCount,
): Lines {
  const names = columns.map((_, at) => `g${at}`);
  const group = names.join(', ');
  // The one column that is not part of the group holds the count.
  const factOf = (values: readonly string[]): string => {
    const count = `count_${index}(${values.join(', ')})`;
    return list(plan.head.parts.map((_, column) => values[columns.indexOf(column)] ?? count));
  };
  if (votes === null) {
    return [
      `function count_${index}(${group}) { return find_group_${index}(hash_group_${index}(${group}), ${group})?.count ?? 0; }`,
      `function counts_${index}() { return gather(CH_${index}, () => true, (r) => ${factOf(names.map((name) => `r.${name}`))}); }`,
    ];
  }
  const table = context.join.tableOf(votes.slot);
  const join = { ...context.join, stepsMax: null };
  const votesOfGroup = new JoinWriter(join);
  const groupOfVote = new JoinWriter(join);
  const row = groupColumns(plan).map((at) => defined(plan.head.row[at], 'a column'));
  for (const [at, value] of row.entries())
    if (value.kind === 'variable') votesOfGroup.bind(value.name, `g${at}`, null);
  votesOfGroup.goal({ goal: votes, mode: 'n' });
  groupOfVote.unify('r', votes.slot, votes.args);
  const fact = factOf(row.map((value) => groupOfVote.expression(value)));
  return [
    ...block(`function count_${index}(${group})`, [
      'let count = 0;',
      ...votesOfGroup.text(['count += 1;']),
      'return count;',
    ]),
    ...block(`function counts_${index}()`, [
      'const facts = [];',
      ...block(
        `for (const r of gather(H_${table.id}, (r) => r.n === 1, (r) => r))`,
        groupOfVote.text([`facts.push(${fact});`]),
      ),
      'return facts;',
    ]),
  ];
}

/**
 * Emits the count of an event clause with a single group, which is the number of solutions in this
 * tick. Returns null for any other clause.
 */
export function emitGlobalCount(
  context: ModuleContext,
  plan: ClausePlan,
  join: (found: Lines) => Lines,
): Lines | null {
  if (groupColumns(plan).length > 0 || !countsSolutions(plan)) return null;
  return [
    'let count = 0;',
    ...join(['count += 1;']),
    ...block('if (count !== 0)', emitDerivation(context, plan, ['count'], 'once')),
  ];
}
