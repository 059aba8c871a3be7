/**
 * Emits one function per clause. It returns the derivations that the tick has inserted or retracted,
 * by the strategy that the planner chose (src/engine/exec/codegen/plan/clause-plan.ts).
 */

import { at, defined, invariant } from '../../../base/assert.ts';
import type { BoundedGoal } from '../../../engine/exec/codegen/plan/bounds.ts';
import type { ClausePlan } from '../../../engine/exec/codegen/plan/clause-plan.ts';
import {
  type DeltaJoin,
  deltaOrder,
  joinOrderIn,
  planDeltaJoin,
  startingArguments,
} from '../../../engine/exec/codegen/plan/delta-join.ts';
import { evaluable, type Goal } from '../../../engine/exec/goal.ts';
import { type Expression, variable, variablesOf } from '../../../language/ir/expression.ts';
import { emitFaultSearch } from './fault-search.ts';
import { type Found, type HeadWriter, headConstraints, headType, headWriter } from './head.ts';
import { columnReader, emitKey, JoinWriter, type View } from './join-writer.ts';
import {
  isIncremental,
  parameterOf,
  type RoleContext,
  slotsReadBy,
  sourceComment,
  storedSlot,
  tableOf,
} from './role-context.ts';
import { block, type Lines } from './rust-source.ts';
import { type Constraint, rustTypeOf, Typing } from './types.ts';

export interface ClauseCode {
  readonly plan: ClausePlan;
  /** The name of the function in `clauses.rs`, and of its fault search in `faults.rs`. */
  readonly name: string;
  /** The field of `Tables` that receives the changes. */
  readonly target: string;
  readonly lines: Lines;
  /** Emits the fault search. Null if nothing in the clause can fail. */
  readonly faultSearch: (() => Lines) | null;
}

/** The body of a clause, or the `over` of one of its defaults, while it is emitted. */
interface Emission {
  readonly context: RoleContext;
  readonly plan: ClausePlan;
  readonly found: Found;
  readonly join: () => JoinWriter;
}

/** The joins of a clause, and the conditions under each of which they have nothing to do. */
interface Evaluation {
  readonly idle: readonly string[];
  readonly joins: Lines;
}

export function emitClause(context: RoleContext, plan: ClausePlan, name: string): ClauseCode {
  const typing = new Typing(context.program, constraintsOf(context, plan));
  const head = headWriter(context, plan, name);
  const join = (): JoinWriter => new JoinWriter(context, typing);
  const { body, isIdle } = emitBody({ context, plan, found: head.found, join }, head, name);
  const tables = slotsReadBy(context, plan).map((slot) => tableOf(context, slot));
  const target = targetOf(context, plan, name);
  const when = plan.clause.kind === 'next' && !context.plan.isLattice[plan.slot] ? 'Next' : 'Now';
  const support = `Support::${when}${plan.strategy === 'event' ? 'Once' : ''}`;
  const parameters = [
    'db: &Tables',
    ...(context.recursive.has(plan) ? ['round: Round'] : []),
    ...tables.map(parameterOf),
  ];
  const lines = [
    sourceComment(context, plan, '//'),
    `pub fn ${name}(`,
    ...parameters.map((each) => `    ${each},`),
    ...block(`) -> Changes<${headType(context, plan)}>`, [
      ...tables.map((each) => `let ${each.name} = ${each.name}.read();`),
      ...(isIdle === null ? [] : block(`if ${isIdle}`, ['return Changes::NONE;'])),
      ...block(
        `db.${target}.derive(&db.context, ${plan.index}, ${support}, |join|`,
        [...body, 'Ok(())'],
        ')',
      ),
    ]),
  ];
  const canFail = body.some((line) => line.includes('join.attempt('));
  const faultSearch = canFail ? () => emitFaultSearch(context, plan, typing, name) : null;
  return { plan, name, target, lines, faultSearch };
}

/** Statements, and the Rust condition under which they can be skipped, or null for none. */
interface Guarded {
  readonly body: Lines;
  readonly isIdle: string | null;
}

/** Emits the joins of the body and of each default's `over`, within the code of the head. */
function emitBody(main: Emission, head: HeadWriter, name: string): Guarded {
  const { context, plan } = main;
  const isRecursive = context.recursive.has(plan);
  const usesDeltas = isIncremental(context, plan);
  const evaluate = usesDeltas ? incremental : fromScratch;
  const { idle, joins } = isRecursive ? semiNaive(main) : evaluate(main);
  const domainJoins = plan.defaultDomains.flatMap((over, number) => {
    const domainPlan = { ...plan, goals: evaluable([{ kind: 'match', ...over }]) };
    return evaluate({ ...main, plan: domainPlan, found: at(head.domains ?? [], number) }).joins;
  });
  const { before, after } = head.around();
  const direct = {
    body: [...before, ...joins, ...domainJoins, ...after],
    isIdle: idle.length === 0 ? null : idle.join(' || '),
  };
  const isRecomputed = plan.strategy === 'recompute' && !usesDeltas && !isRecursive;
  return isRecomputed ? recomputed(main, name, direct) : direct;
}

/** Makes a body run only after a change, and replace the result of its previous run. */
function recomputed({ context, plan }: Emission, name: string, { body, isIdle }: Guarded): Guarded {
  const result = context.names.take(`${name} result`);
  context.fields.push(`${result}: Recomputed<${headType(context, plan)}> = Recomputed::default();`);
  const tables = slotsReadBy(context, plan).map((slot) => tableOf(context, slot));
  const changes = ['db.context.is_first()', ...tables.map((each) => `${each.name}.has_changed()`)];
  const isUnchanged = `!(${changes.join(' || ')})`;
  const replace = `db.${result}.replace(join);`;
  if (isIdle === null) return { body: [...body, replace], isIdle: isUnchanged };
  return {
    body: [...block(`if !(${isIdle})`, body), replace],
    isIdle: `${isUnchanged} || (${isIdle}) && db.${result}.is_empty()`,
  };
}

/** Returns the field that receives a clause's changes, and declares it if it is new. */
function targetOf(context: RoleContext, plan: ClausePlan, name: string): string {
  const { kind, head } = plan.clause;
  if (kind !== 'send') {
    const table = tableOf(context, plan.slot);
    return kind === 'next' ? (table.next ?? table.name) : table.name;
  }
  if (plan.strategy === 'event')
    return defined(context.outboxes.get(head.relation), 'a channel').name;
  const sent = context.names.take(`${name} sent`);
  const value = 'Relation::new("sent", Kind::Sent, &[|row| hash(row)], None)';
  context.fields.push(`${sent}: Relation<${headType(context, plan)}> = ${value};`);
  return sent;
}

function constraintsOf(context: RoleContext, plan: ClausePlan): readonly Constraint[] {
  const ofAtom = ({ slot, args }: ClausePlan['defaultDomains'][number]): readonly Constraint[] =>
    args.map((expression, column) => {
      const { type } = at(at(context.plan.layout.columns, slot), column);
      return { expression, type: rustTypeOf(type, context.program) };
    });
  const ofGoal = (goal: Goal): readonly Constraint[] => {
    if (goal.kind === 'test') return [{ expression: goal.expression }];
    if (goal.kind === 'match') return ofAtom(goal);
    if (goal.kind === 'absent') {
      return [...ofAtom(goal), ...goal.tests.map((expression) => ({ expression }))];
    }
    const left = variable(goal.variable);
    return [{ expression: { kind: 'binary', operator: '==', left, right: goal.value } }];
  };
  return [
    ...plan.goals.flatMap(ofGoal),
    ...plan.defaultDomains.flatMap(ofAtom),
    ...headConstraints(context, plan),
  ];
}

/** Joins goals over the facts of this tick, after `bound` has been bound, and derives the head. */
function joinAll(
  { context, found }: Emission,
  writer: JoinWriter,
  goals: readonly Goal[],
  bound: readonly Expression[] = [],
): Lines {
  for (const next of joinOrderIn(context.plan, goals, bound.flatMap(variablesOf))) {
    writer.step({ goal: at(goals, next), isOld: false });
  }
  return found(writer, '1');
}

/** Returns the conditions that a table which the head needs is empty. */
function lacksFacts({ context, plan }: Emission): readonly string[] {
  const matches = plan.goals.filter((goal) => goal.kind === 'match');
  const needed = plan.defaultDomains.length > 0 ? plan.defaultDomains : matches;
  const tables = new Set(needed.map(({ slot }) => tableOf(context, storedSlot(context, slot))));
  return Array.from(tables, ({ name }) => `${name}.is_empty(NEW)`);
}

function fromScratch(emission: Emission): Evaluation {
  return {
    idle: lacksFacts(emission),
    joins: joinAll(emission, emission.join(), emission.plan.goals),
  };
}

/** Emits one join per positive goal, from the facts that the previous round has added to it. */
function semiNaive(emission: Emission): Evaluation {
  const { context, plan } = emission;
  const joins = plan.goals.flatMap((goal) => {
    if (goal.kind !== 'match') return [];
    const writer = emission.join();
    const { args, deferred } = startingArguments(goal.args, new Set());
    writer.each(goal, `${tableOf(context, goal.slot).name}.fresh(round)`, { matched: args });
    const others = [...plan.goals.filter((other) => other !== goal), ...deferred];
    return joinAll(emission, writer, others, args);
  });
  return { idle: [], joins };
}

function incremental(emission: Emission): Evaluation {
  const { context, plan } = emission;
  // The tables of this engine scan only the range of one plain integer bound.
  const canScanRange = ({ bound, by, slot, column, offsets }: BoundedGoal): boolean => {
    const { columnTypes } = context.plan;
    const types = [columnTypes[bound.goal.slot]?.[by], columnTypes[slot]?.[column]];
    const isPlain = bound.keyColumns.length === 0 && offsets.flat().length === 0;
    return isPlain && types.every((type) => type?.kind === 'int');
  };
  const options = { isBatch: true, holds: () => false, canScanRange };
  const joins = deltaOrder(plan.goals).flatMap((goal) =>
    emitDeltaJoin(emission, planDeltaJoin(context.plan, plan, goal, options)),
  );
  const changes = plan.reads.map((slot) => `${tableOf(context, slot).name}.has_changed()`);
  if (!plan.goals.some((goal) => goal.kind === 'match')) {
    // A body without positive atoms holds in the empty database. Derive it once; the deltas of its
    // negations may then retract it.
    const goals = plan.goals.filter((goal) => goal.kind !== 'absent');
    joins.unshift(...block('if db.context.is_first()', joinAll(emission, emission.join(), goals)));
    changes.unshift('db.context.is_first()');
  }
  return { idle: [changes.map((each) => `!${each}`).join(' && ')], joins };
}

/** Emits the join for the changes of one goal. `weight` counts the derivations gained or lost. */
function emitDeltaJoin(emission: Emission, { changed, start, steps, bounded }: DeltaJoin): Lines {
  const writer = emission.join();
  const table = tableOf(emission.context, changed.slot);
  const weigh = (weight: string): void => {
    writer.line(`let weight: i32 = ${weight};`);
    writer.require('weight != 0', 'weight == 0');
  };
  const weighNegation = (args: readonly Expression[]): void => {
    invariant(changed.kind === 'absent', 'only a negation is weighed by its matches');
    const exists = (view: View): string =>
      `i32::from(${writer.exists({ ...changed, args }, view)})`;
    weigh(`${exists('OLD')} - ${exists('NEW')}`);
  };
  if (start.kind === 'fact') {
    const pattern = (row: string): string => `(${row}, weight)`;
    writer.each(changed, `${table.name}.changes()`, { matched: start.args, pattern });
    if (changed.kind === 'absent') writer.line('let weight = -weight;');
  } else if (start.kind !== 'bound' && start.columns.length > 0) {
    const groups = `${table.name}.changes_by(|row| ${emitKey(table, start.columns)})`;
    writer.each(changed, groups, { matched: start.args });
  } else writer.open(`if ${table.name}.has_changed()`);
  if (start.kind === 'group') weighNegation(start.args);
  if (bounded !== null) {
    writer.line(`let moved = ${table.name}.moved(${columnReader(table, bounded.by)});`);
    writer.bounded = bounded;
  }
  for (const step of steps) writer.step(step);
  if (start.kind === 'negation') weighNegation(changed.args);
  if (start.kind === 'bound') {
    const tests = start.tests.flatMap((goal) => (goal.kind === 'test' ? [goal.expression] : []));
    const { row, condition } = writer.matches(table, changed.args, tests);
    weigh(`${table.name}.net_change(|${row}| ${condition})`);
  }
  return emission.found(writer, 'weight');
}
