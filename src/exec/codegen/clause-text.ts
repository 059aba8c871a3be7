/** The functions of one clause: one for all that holds, or one for each relation whose changes start its join. */
import { defined } from '../../base/assert.ts';
import { printClause } from '../../ir/print-clause.ts';
import { countAll, countFunctions, countsOnDemand } from './aggregate/count-text.ts';
import { flushText, groupCall, groupText } from './aggregate/group-text.ts';
import { groupKind } from './aggregate/kept-groups.ts';
import { orderFunctions, rankedRows } from './aggregate/rank-text.ts';
import { changeWriter, ranked } from './change-text.ts';
import { typeUnder } from './expression-text.ts';
import { clauseFunction, JoinWriter, type Mode } from './join-text.ts';
import {
  type Counting,
  type ModuleContext,
  orderOf,
  produce,
  supportOf,
  targetOf,
} from './module-context.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { ownRecord } from './plan/own-goal.ts';
import { always } from './storage/dirty-text.ts';
import { block, comment, identifier, indent, type Lines, list, range } from './text.ts';

export interface ClauseText {
  /** Declarations at the level of the module. */
  readonly declared: Lines;
  /** Statements of a tick, behind their conditions. */
  readonly run: Lines;
  /** Statements that make the clause forget everything. */
  readonly wipe: Lines;
}

export function clauseText(context: ModuleContext, plan: ClausePlan): ClauseText {
  const title = comment(`${plan.clause.id}  ${printClause(plan.clause)}`);
  const written = byStrategy(context, plan);
  return { ...written, declared: [...title, ...written.declared, ''] };
}

function byStrategy(context: ModuleContext, plan: ClausePlan): ClauseText {
  switch (plan.strategy) {
    case 'event':
      return eventClause(context, plan);
    case 'delta':
      return plan.head.shape === 'plain' ? deltaClause(context, plan) : groupClause(context, plan);
    case 'again':
      return againClause(context, plan);
    case 'view':
      return { declared: rowsFunction(context, plan, 'n'), run: [], wipe: [] };
  }
}

/** The name of a function of the clause. */
export function functionName(plan: ClausePlan, part: string): string {
  return identifier(`${part}_${plan.clause.head.relation}`, plan.index);
}

/** The rows of all solutions, some perhaps more than once; nothing is counted. */
export function rowsFunction(context: ModuleContext, plan: ClausePlan, mode: Mode): Lines {
  const writer = new JoinWriter({ ...context.join, stepsMax: null });
  for (const at of orderOf(context, plan.goals, [])) {
    writer.goal({ goal: defined(plan.goals[at], 'a goal'), mode });
  }
  const row = list(plan.head.row.map((expression) => writer.expression(expression)));
  return block(`function ${functionName(plan, 'rows')}()`, [
    'const rows = [];',
    ...writer.text([`rows.push(${row});`]),
    'return rows;',
  ]);
}

/** `AT` tells a fault where it happened. */
export function guarded(plan: ClausePlan, condition: string, statement: string): string {
  return `if (${condition}) { AT = ${plan.index}; ${statement} }`;
}

/** Under which condition a slot is about to get a fact that its table doesn't have yet, if it may. */
export type Coming = (slot: number) => string | undefined;

/** By any of these changes. */
export function comingOf(
  changes: readonly { readonly slot: number; readonly when: string }[],
): Coming {
  return (slot) => {
    const conditions = changes.flatMap((change) => (change.slot === slot ? [change.when] : []));
    return conditions.length === 0 ? undefined : conditions.join(' || ');
  };
}

/** Every table that the clause can't do without has a record, or is about to get one. */
export function activeText(
  context: ModuleContext,
  plan: ClausePlan,
  coming: Coming = () => undefined,
): string {
  const slots =
    plan.overs.length > 0
      ? plan.overs.map((over) => over.slot)
      : plan.goals.flatMap((goal) => (goal.kind === 'match' ? [goal.slot] : []));
  const tables = [...new Set(slots)].map((slot) => {
    const votes = context.join.tableOf(slot).options.groups?.votes;
    const { isFilled } = context.join.tableOf(votes?.slot ?? slot);
    const when = coming(slot);
    return when === undefined ? isFilled : `(${isFilled} || ${when})`;
  });
  return tables.length === 0 ? 'true' : tables.join(' && ');
}

function eventClause(context: ModuleContext, plan: ClausePlan): ClauseText {
  const name = functionName(plan, 'run');
  // What passes is gone when the tick ends, whether or not anything else has changed.
  const isAnew = context.plan.passing.clauses.has(plan.index);
  const active = `${isAnew ? `${always} ` : ''}${activeText(context, plan)}`;
  return {
    declared: fullFunction(context, plan, name, 'once'),
    run: [guarded(plan, active, `${name}();`)],
    wipe: [],
  };
}

function againClause(context: ModuleContext, plan: ClausePlan): ClauseText {
  const name = functionName(plan, 'again');
  const target = targetOf(context, plan);
  const changed = plan.reads.map((slot) => context.join.tableOf(slot).isChanged);
  const unmeter = context.measure
    ? [`METER.row(${plan.index}, -1, ${list(target.columnsOf('r'))});`]
    : [];
  const takeBack = block(`for (const r of P_${plan.index})`, [
    ...unmeter,
    `r.${supportOf(context, plan)} -= 1; touch_${target.id}(r);`,
  ]);
  const inner = fullFunction(context, plan, `${name}_all`, 'listed');
  return {
    declared: [
      `let P_${plan.index} = [];`,
      ...inner,
      ...block(`function ${name}()`, [
        ...takeBack,
        `P_${plan.index} = [];`,
        `if (${activeText(context, plan)}) ${name}_all();`,
      ]),
    ],
    run: [guarded(plan, ['FIRST', ...changed].join(' || '), `${name}();`)],
    wipe: [`P_${plan.index} = [];`],
  };
}

/** All head facts of the clause in this tick. */
export function fullFunction(
  context: ModuleContext,
  plan: ClausePlan,
  name: string,
  counting: Counting,
): Lines {
  if (plan.head.shape !== 'plain') return headsFunction(context, plan, name, counting);
  const writer = new JoinWriter(context.join);
  for (const at of orderOf(context, plan.goals, [])) {
    writer.goal({ goal: defined(plan.goals[at], 'a goal'), mode: 'n' });
  }
  const body = emitRows(context, plan, writer, counting);
  return clauseFunction(name, '', context.join, body);
}

/** Aggregates and ranks over the rows of this tick. */
function headsFunction(
  context: ModuleContext,
  plan: ClausePlan,
  name: string,
  counting: Counting,
): Lines {
  const writer = new JoinWriter(context.join);
  for (const at of orderOf(context, plan.goals, [])) {
    writer.goal({ goal: defined(plan.goals[at], 'a goal'), mode: 'n' });
  }
  if (counting === 'once') {
    const counted = countAll(context, plan, (found) => writer.text(found));
    if (counted !== null) return clauseFunction(name, '', context.join, counted);
  }
  const row = list(plan.head.row.map((expression) => writer.expression(expression)));
  if (plan.head.shape === 'index') {
    const { bindings } = writer;
    const types = plan.head.row.map((each) => typeUnder(each, bindings, context.join.expressions));
    const emit = (values: readonly string[]): Lines => produce(context, plan, values, counting);
    return [
      ...orderFunctions(plan, types),
      ...clauseFunction(name, '', context.join, [
        'const rows = [];',
        ...writer.text([`rows.push(${row});`]),
        ...rankedRows(plan, emit),
      ]),
    ];
  }
  const fallbacks = plan.overs.map(({ slot, args }, at) => {
    const over = new JoinWriter(context.join);
    over.goal({ goal: { kind: 'match', slot, args }, mode: 'n' });
    const fallback = defined(plan.head.fallbacks[at], 'an `over` belongs to a default');
    const values = fallback.row.map((expression) => over.expression(expression));
    // In a block: names of the rows are given anew.
    const found = indent(over.text([`over${at}.push(${list(values)});`]));
    return [`const over${at} = [];`, '{', ...found, '}'];
  });
  const overs = list(plan.overs.map((_, at) => `over${at}`));
  return clauseFunction(name, '', context.join, [
    'const rows = [];',
    ...writer.text([`rows.push(${row});`]),
    ...fallbacks.flat(),
    ...block(`for (const f of heads(HEADS[${plan.index}], rows, ${overs}))`, [
      ...produce(context, plan, valuesOf('f', headWidth(context, plan)), counting),
    ]),
  ]);
}

/** What a change of one relation adds and takes back. */
function deltaClause(context: ModuleContext, plan: ClausePlan): ClauseText {
  const variants = deltaFunctions(context, plan, (writer) =>
    emitRows(context, plan, writer, 'signed'),
  );
  return { ...variants, wipe: [] };
}

/** An aggregate that keeps its groups: rows come and go, and groups that changed have new heads. */
function groupClause(context: ModuleContext, plan: ClausePlan): ClauseText {
  const { index } = plan;
  const { groups } = targetOf(context, plan).options;
  const counts = groups === null ? [] : countFunctions(context, plan, groups);
  if (countsOnDemand(context, plan)) return { declared: counts, run: [], wipe: [] };
  const kind = groupKind(context, plan);
  if (kind !== null) {
    const rows = deltaFunctions(context, plan, (writer) => {
      const row = plan.head.row.map((expression) => writer.expression(expression));
      return writer.text([groupCall(plan, row, 'sg')]);
    });
    const flush = flushText(plan, kind);
    return {
      declared: [...groupText(context, plan, kind), ...counts, ...rows.declared],
      run: [
        ...rows.run,
        ...(flush === null ? [] : [guarded(plan, flush.condition, flush.statement)]),
      ],
      wipe: [`wipe_group_${index}();`],
    };
  }
  const variants = deltaFunctions(context, plan, (writer) => {
    const row = plan.head.row.map((expression) => writer.expression(expression));
    return writer.text([`GROUPS[${index}].change(sg, ${list(row)});`]);
  });
  const name = functionName(plan, 'flush');
  const values = valuesOf('f', headWidth(context, plan));
  const flush = block(`function ${name}(sg, f)`, produce(context, plan, values, 'signed'));
  return {
    declared: [...variants.declared, ...flush],
    run: [
      ...variants.run,
      guarded(plan, `GROUPS[${index}].isDirty`, `GROUPS[${index}].flush(${name});`),
    ],
    wipe: [`GROUPS[${index}].clear();`],
  };
}

/** A function for each relation whose changes start the join. */
export function deltaFunctions(
  context: ModuleContext,
  plan: ClausePlan,
  found: (writer: JoinWriter) => Lines,
): Omit<ClauseText, 'wipe'> {
  const declared: string[] = [];
  const run: string[] = [];
  for (const at of ranked(plan.goals)) {
    const goal = defined(plan.goals[at], 'a goal');
    if (goal.kind !== 'match' && goal.kind !== 'absent') continue;
    const name = functionName(plan, `change${at}`);
    const writer = changeWriter(context, plan, at, 'each');
    declared.push(...clauseFunction(name, '', context.join, found(writer)));
    const table = context.join.tableOf(goal.slot);
    run.push(guarded(plan, table.isChanged, `${name}();`));
  }
  if (!plan.goals.some((goal) => goal.kind === 'match')) {
    // Without a fact to begin with, the clause held before there was any: what it negates takes it back.
    const name = functionName(plan, 'first');
    const writer = new JoinWriter(context.join);
    const goals = plan.goals.filter((goal) => goal.kind !== 'absent');
    for (const at of orderOf(context, goals, [])) {
      writer.goal({ goal: defined(goals[at], 'a goal'), mode: 'n' });
    }
    declared.push(...block(`function ${name}()`, ['const sg = 1;', ...found(writer)]));
    run.push(guarded(plan, 'FIRST', `${name}();`));
  }
  return { declared, run };
}

/**
 * The innermost lines: the head of each solution. Where the loops read the table that heads go to, they are gathered
 * first, since a table that grows moves its records.
 */
export function emitRows(
  context: ModuleContext,
  plan: ClausePlan,
  writer: JoinWriter,
  counting: Counting,
): Lines {
  const values = plan.head.row.map((expression) => writer.expression(expression));
  const isOwn =
    counting === 'found' ||
    (plan.clause.kind !== 'send' &&
      plan.goals.some(
        (goal) =>
          (goal.kind === 'match' || goal.kind === 'absent') &&
          context.join.tableOf(goal.slot) === targetOf(context, plan),
      ));
  if (!isOwn) return writer.text(produce(context, plan, values, counting));
  const own = ownRecord(context, plan, writer);
  if (own !== null && (counting === 'once' || counting === 'signed')) {
    return writer.text(produce(context, plan, values, counting, own));
  }
  const sign = counting === 'signed' ? ['sg'] : [];
  const width = values.length;
  const read = [
    ...(sign.length > 0 ? [`const sg = f[${width}];`] : []),
    ...produce(context, plan, valuesOf('f', width), counting),
  ];
  return [
    'const found = [];',
    ...writer.text([`found.push(${list([...values, ...sign])});`]),
    'for (const f of found) {',
    ...indent(read),
    '}',
  ];
}

export function valuesOf(name: string, width: number): readonly string[] {
  return range(width).map((column) => `${name}[${column}]`);
}

/** Columns of a head fact; the destination of a message counts. */
function headWidth(context: ModuleContext, plan: ClausePlan): number {
  if (plan.clause.kind !== 'send') return context.join.tableOf(plan.slot).arity;
  const table = context.out.get(plan.clause.head.relation);
  return defined(table, 'a channel that the role sends').arity;
}
