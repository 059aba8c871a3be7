/**
 * Emits the functions that evaluate one clause, according to its strategy (plan/clause-plan.ts):
 * one function for a full evaluation, or one delta join per relation in the body (semi-naive
 * evaluation with counting).
 *
 * A *slot* is the index of a relation, channel or timer in its role. In the generated code, `AT` is
 * the current clause, and `sg` is 1 for an inserted derivation and -1 for a deleted one.
 */

import { defined } from '../../../base/assert.ts';
import { type Goal, isRelational } from '../goal.ts';
import { countsOnDemand, emitGlobalCount, emitVirtualCount } from './aggregate/emit-count.ts';
import { emitFlushCall, emitGroupTable, emitGroupUpdate } from './aggregate/emit-groups.ts';
import { emitRankComparators, emitRankedRows } from './aggregate/emit-rank.ts';
import { groupKind } from './aggregate/group-kind.ts';
import { ownRecord } from './carry-clause.ts';
import { deltaJoin } from './emit-delta-join.ts';
import { typeUnder } from './emit-expression.ts';
import { emitJoinFunction, JoinWriter, type Mode } from './join-writer.ts';
import { block, identifier, indent, type Lines, list, range } from './js-source.ts';
import {
  type Counting,
  emitDerivation,
  inJoinOrder,
  joinGoals,
  type ModuleContext,
  supportOf,
  targetOf,
} from './module-context.ts';
import { type ClausePlan, titleOf } from './plan/clause-plan.ts';
import { deltaOrder } from './plan/delta-join.ts';
import { matchesEvent, negatesEvent } from './plan/idle-tick.ts';
import { always } from './storage/dirty-bits.ts';

/** Generated code, split by where it goes in the module. */
export interface CodeSections {
  /** Module-level declarations. */
  readonly declared: Lines;
  /** Guarded statements for the body of a tick. */
  readonly run: Lines;
  /** Statements that clear the state. */
  readonly wipe: Lines;
}

/** Emits a clause, headed by a comment with its source. */
export function emitClause(context: ModuleContext, plan: ClausePlan): CodeSections {
  const title = titleOf(plan);
  const code = emitByStrategy(context, plan);
  return { ...code, declared: [...title, ...code.declared, ''] };
}

function emitByStrategy(context: ModuleContext, plan: ClausePlan): CodeSections {
  switch (plan.strategy) {
    case 'event':
      return emitEventClause(context, plan);
    case 'delta':
      return plan.head.shape === 'plain'
        ? emitDeltaClause(context, plan)
        : emitIncrementalAggregate(context, plan);
    case 'recompute':
      return emitRecomputedClause(context, plan);
    case 'view':
      return { declared: emitRowsFunction(context, plan, 'n'), run: [], wipe: [] };
  }
}

/** Returns the name of one of the clause's generated functions. */
export function functionName(plan: ClausePlan, part: string): string {
  return identifier(`${part}_`, plan.index, plan.clause.head.relation);
}

/** Emits a function that returns the rows of all solutions, possibly with duplicates. */
export function emitRowsFunction(context: ModuleContext, plan: ClausePlan, mode: Mode): Lines {
  const writer = new JoinWriter({ ...context.join, stepsMax: null });
  for (const goal of inJoinOrder(context, plan.goals, [])) writer.goal({ goal, mode });
  const row = list(plan.head.row.map((expression) => writer.expression(expression)));
  return block(`function ${functionName(plan, 'rows')}()`, [
    'const rows = [];',
    ...writer.text([`rows.push(${row});`]),
    'return rows;',
  ]);
}

/** Guards a statement, and sets `AT` so that a fault can name the clause. */
function guarded(plan: ClausePlan, condition: string, statement: string): string {
  return `if (${condition}) { AT = ${plan.index}; ${statement} }`;
}

/**
 * Returns the condition under which a slot is about to gain a fact that is not yet in its table, or
 * undefined if it cannot.
 */
export type PendingInsertions = (slot: number) => string | undefined;

/** Combines the conditions of these insertions by slot. */
export function pendingInsertionsOf(
  changes: readonly { readonly slot: number; readonly when: string }[],
): PendingInsertions {
  return (slot) => {
    const conditions = changes.flatMap((change) => (change.slot === slot ? [change.when] : []));
    return conditions.length === 0 ? undefined : conditions.join(' || ');
  };
}

/**
 * Emits the condition that the clause can fire: every table that it requires is non-empty or is
 * about to gain a fact.
 */
export function emitCanFire(
  context: ModuleContext,
  plan: ClausePlan,
  pending: PendingInsertions = () => undefined,
): string {
  // An aggregate with a default fires for each of its groups, even if the body has no match.
  const matches = plan.goals.filter((goal) => goal.kind === 'match');
  const required = plan.defaultDomains.length > 0 ? plan.defaultDomains : matches;
  const slots = new Set(required.map(({ slot }) => slot));
  const tests = Array.from(slots, (slot) => {
    const votes = context.join.tableOf(slot).options.virtualCount?.votes;
    const { isNonEmpty } = context.join.tableOf(votes?.slot ?? slot);
    const when = pending(slot);
    return when === undefined ? isNonEmpty : `(${isNonEmpty} || ${when})`;
  });
  return tests.length === 0 ? 'true' : tests.join(' && ');
}

function emitEventClause(context: ModuleContext, plan: ClausePlan): CodeSections {
  const name = functionName(plan, 'run');
  // Transient facts vanish at the end of each tick, so the clause must run even if no table is
  // dirty.
  const isTransient = context.plan.transient.clauses.has(plan.index);
  const active = `${isTransient ? `${always} ` : ''}${emitCanFire(context, plan)}`;
  return {
    declared: emitFullEvaluation(context, plan, name, 'once'),
    run: [guarded(plan, active, `${name}();`)],
    wipe: [],
  };
}

function emitRecomputedClause(context: ModuleContext, plan: ClausePlan): CodeSections {
  const name = functionName(plan, 'recompute');
  const target = targetOf(context, plan);
  const changed = plan.reads.map((slot) => context.join.tableOf(slot).isChanged);
  const unmeter = context.measure
    ? [`METER.row(${plan.index}, -1, ${list(target.columnsOf('r'))});`]
    : [];
  const retract = block(`for (const r of P_${plan.index})`, [
    ...unmeter,
    `r.${supportOf(context, plan)} -= 1; touch_${target.id}(r);`,
  ]);
  const all = functionName(plan, 'all');
  const inner = emitFullEvaluation(context, plan, all, 'listed');
  return {
    declared: [
      `let P_${plan.index} = [];`,
      ...inner,
      ...block(`function ${name}()`, [
        ...retract,
        `P_${plan.index} = [];`,
        `if (${emitCanFire(context, plan)}) ${all}();`,
      ]),
    ],
    run: [guarded(plan, ['FIRST', ...changed].join(' || '), `${name}();`)],
    wipe: [`P_${plan.index} = [];`],
  };
}

/** Emits a function that derives all head facts of the clause in this tick. */
export function emitFullEvaluation(
  context: ModuleContext,
  plan: ClausePlan,
  name: string,
  counting: Counting,
): Lines {
  if (plan.head.shape !== 'plain') return emitFullAggregate(context, plan, name, counting);
  const writer = new JoinWriter(context.join);
  joinGoals(context, writer, plan.goals);
  const body = emitRows(context, plan, writer, counting);
  return emitJoinFunction(name, '', context.join, body);
}

/** Emits a full evaluation of an aggregate or `index` head. */
function emitFullAggregate(
  context: ModuleContext,
  plan: ClausePlan,
  name: string,
  counting: Counting,
): Lines {
  const writer = new JoinWriter(context.join);
  joinGoals(context, writer, plan.goals);
  // The row comes first, because even a count that ignores it must notice that it fails.
  const row = list(plan.head.row.map((expression) => writer.expression(expression)));
  if (counting === 'once') {
    const counted = emitGlobalCount(context, plan, (found) => writer.text(found));
    if (counted !== null) return emitJoinFunction(name, '', context.join, counted);
  }
  if (plan.head.shape === 'index') {
    const { bindings } = writer;
    const types = plan.head.row.map((each) => typeUnder(each, bindings, context.join.expressions));
    const emit = (values: readonly string[]): Lines =>
      emitDerivation(context, plan, values, counting);
    return [
      ...emitRankComparators(plan, types),
      ...emitJoinFunction(name, '', context.join, [
        'const rows = [];',
        ...writer.text([`rows.push(${row});`]),
        ...emitRankedRows(plan, emit),
      ]),
    ];
  }
  const fallbacks = plan.defaultDomains.map(({ slot, args }, at) => {
    const over = new JoinWriter(context.join);
    over.goal({ goal: { kind: 'match', slot, args }, mode: 'n' });
    const fallback = defined(plan.head.fallbacks[at], 'an `over` belongs to a default');
    const values = fallback.row.map((expression) => over.expression(expression));
    // This join reuses variable names, so it gets its own block.
    const found = indent(over.text([`over${at}.push(${list(values)});`]));
    return [`const over${at} = [];`, '{', ...found, '}'];
  });
  const domainRows = list(plan.defaultDomains.map((_, at) => `over${at}`));
  return emitJoinFunction(name, '', context.join, [
    'const rows = [];',
    ...writer.text([`rows.push(${row});`]),
    ...fallbacks.flat(),
    ...block(`for (const f of heads(HEADS[${plan.index}], rows, ${domainRows}, FAULT))`, [
      ...emitDerivation(context, plan, valuesOf('f', headWidth(context, plan)), counting),
    ]),
  ]);
}

/** Emits an incrementally maintained clause with a plain head. */
function emitDeltaClause(context: ModuleContext, plan: ClausePlan): CodeSections {
  const variants = emitDeltaJoins(context, plan, (writer) =>
    emitRows(context, plan, writer, 'signed'),
  );
  return { ...variants, wipe: [] };
}

/**
 * Emits an incrementally maintained aggregate: deltas update the groups, and a flush updates the
 * head.
 */
function emitIncrementalAggregate(context: ModuleContext, plan: ClausePlan): CodeSections {
  const { index } = plan;
  const { virtualCount } = targetOf(context, plan).options;
  const counts = virtualCount === null ? [] : emitVirtualCount(context, plan, virtualCount);
  if (countsOnDemand(context, plan)) return { declared: counts, run: [], wipe: [] };
  const kind = groupKind(context, plan);
  if (kind !== null) {
    const rows = emitDeltaJoins(context, plan, (writer) => {
      const row = plan.head.row.map((expression) => writer.expression(expression));
      return writer.text([emitGroupUpdate(plan, row, 'sg')]);
    });
    const flush = emitFlushCall(plan, kind);
    return {
      declared: [...emitGroupTable(context, plan, kind), ...counts, ...rows.declared],
      run: [
        ...rows.run,
        ...(flush === null ? [] : [guarded(plan, flush.condition, flush.statement)]),
      ],
      wipe: [`wipe_group_${index}();`],
    };
  }
  const variants = emitDeltaJoins(context, plan, (writer) => {
    const row = plan.head.row.map((expression) => writer.expression(expression));
    return writer.text([`GROUPS[${index}].change(sg, ${list(row)});`]);
  });
  const name = functionName(plan, 'flush');
  const values = valuesOf('f', headWidth(context, plan));
  const flush = block(`function ${name}(sg, f)`, emitDerivation(context, plan, values, 'signed'));
  return {
    declared: [...variants.declared, ...flush],
    run: [
      ...variants.run,
      guarded(plan, `GROUPS[${index}].isDirty`, `GROUPS[${index}].flush(${name});`),
    ],
    wipe: [`GROUPS[${index}].clear();`],
  };
}

/** Emits one delta join per relational goal. `found` emits the code for each solution. */
export function emitDeltaJoins(
  context: ModuleContext,
  plan: ClausePlan,
  found: (writer: JoinWriter) => Lines,
): Omit<CodeSections, 'wipe'> {
  const declared: string[] = [];
  const run: string[] = [];
  for (const at of deltaOrder(plan.goals)) {
    const goal = defined(plan.goals[at], 'a goal');
    if (!isRelational(goal)) continue;
    const name = functionName(plan, `change${at}`);
    const writer = deltaJoin(context, plan, at, 'each');
    declared.push(...emitJoinFunction(name, '', context.join, found(writer)));
    const table = context.join.tableOf(goal.slot);
    run.push(guarded(plan, table.isChanged, `${name}();`));
  }
  if (!plan.goals.some((goal) => goal.kind === 'match')) {
    // A body without positive atoms holds in the empty database. Derive it once; the deltas of its
    // negations may then retract it.
    const name = functionName(plan, 'first');
    const writer = new JoinWriter(context.join);
    const goals = plan.goals.filter((goal) => goal.kind !== 'absent');
    joinGoals(context, writer, goals);
    declared.push(...block(`function ${name}()`, ['const sg = 1;', ...found(writer)]));
    run.push(guarded(plan, 'FIRST', `${name}();`));
  }
  return { declared, run };
}

/**
 * Emits the join with the derivation of a head fact innermost. If the join reads the table that it
 * writes, the facts are buffered first, because an insertion can rehash the table during the scan.
 */
export function emitRows(
  context: ModuleContext,
  plan: ClausePlan,
  writer: JoinWriter,
  counting: Counting,
): Lines {
  const values = plan.head.row.map((expression) => writer.expression(expression));
  const readsTarget = (goal: Goal): boolean =>
    isRelational(goal) && context.join.tableOf(goal.slot) === targetOf(context, plan);
  const writesWhatItReads =
    counting === 'found' || (plan.clause.kind !== 'send' && plan.goals.some(readsTarget));
  if (!writesWhatItReads) return writer.text(emitDerivation(context, plan, values, counting));
  const own = ownRecord(context, plan, writer);
  if (own !== null && (counting === 'once' || counting === 'signed')) {
    return writer.text(emitDerivation(context, plan, values, counting, own));
  }
  const sign = counting === 'signed' ? ['sg'] : [];
  const width = values.length;
  const read = [
    ...(sign.length > 0 ? [`const sg = f[${width}];`] : []),
    ...emitDerivation(context, plan, valuesOf('f', width), counting),
  ];
  return [
    'const found = [];',
    ...writer.text([`found.push(${list([...values, ...sign])});`]),
    ...block('for (const f of found)', read),
  ];
}

function valuesOf(name: string, width: number): readonly string[] {
  return range(width).map((column) => `${name}[${column}]`);
}

/** Returns the number of columns of a head fact, including the destination of a message. */
function headWidth(context: ModuleContext, plan: ClausePlan): number {
  if (plan.clause.kind !== 'send') return context.join.tableOf(plan.slot).arity;
  const table = context.out.get(plan.clause.head.relation);
  return defined(table, 'a channel that the role sends').arity;
}

/**
 * Emits a block that runs `found` for each solution that the goals have in an idle tick, which is a
 * tick without input (plan/idle-tick.ts).
 */
export function emitIdleJoin(
  context: ModuleContext,
  writer: JoinWriter,
  goals: readonly Goal[],
  found: Lines,
): Lines {
  if (goals.some((goal) => matchesEvent(context.plan, goal))) return [];
  for (const goal of inJoinOrder(context, goals, writer.bound)) {
    if (!negatesEvent(context.plan, goal)) writer.goal({ goal, mode: 'n' });
  }
  return ['{', ...indent(writer.text(found)), '}'];
}
