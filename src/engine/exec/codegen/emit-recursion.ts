/**
 * Emits recursive strata: relations that depend on each other within a tick.
 *
 * While its inputs only grow, a stratum is extended by semi-naive evaluation. After a deletion it
 * is recomputed from scratch, and only the difference is propagated. Counting does not work here,
 * because a cycle of derivations would support itself.
 */

import { defined } from '../../../base/assert.ts';
import type { CodeSections } from './emit-clause.ts';
import { emitCanFire, emitFullEvaluation, emitRows, functionName } from './emit-clause.ts';
import { emitJoinFunction, JoinWriter } from './join-writer.ts';
import { block, factOf, type Lines, list, range } from './js-source.ts';
import { joinGoals, type ModuleContext, tablesOf } from './module-context.ts';
import { type ClausePlan, titleOf } from './plan/clause-plan.ts';
import { startingArguments } from './plan/delta-join.ts';
import type { Stratum } from './plan/role-plan.ts';

/** Emits a recursive stratum. `number` is its position among the strata. */
export function emitRecursiveStratum(
  context: ModuleContext,
  stratum: Stratum,
  number: number,
): CodeSections {
  const clauses = stratum.clauses.flatMap((plan) => [
    ...titleOf(plan),
    ...emitFullEvaluation(context, plan, functionName(plan, 'all'), 'found'),
    ...variantsOf(context, plan).flatMap(({ at, name }) => emitVariant(context, plan, at, name)),
    '',
  ]);
  const changes = inputsOf(context, stratum).map(({ table }) => table.isChanged);
  const own = stratum.slots.map((slot) => tablesOf(context, slot).derived.isTouched);
  const events = stratum.clauses.flatMap((plan) =>
    plan.strategy === 'event' ? [`(${emitCanFire(context, plan)})`] : [],
  );
  const redo = `REDO_${number}`;
  return {
    declared: [
      `let ${redo} = true, DERIVED_${number} = 0, SKIPPED_${number} = false;`,
      ...stratum.slots.flatMap((slot) => emitInsert(context, slot, number)),
      ...clauses,
      ...emitStratumFunction(context, stratum, number),
      '',
    ],
    run: [`if (${[redo, ...own, ...changes, ...events].join(' || ')}) stratum_${number}();`],
    wipe: [`${redo} = true; SKIPPED_${number} = false;`],
  };
}

function isLattice(context: ModuleContext, slot: number): boolean {
  return context.plan.isLattice[slot] === true;
}

interface Input {
  readonly table: ModuleContext['slots'][number]['holds'];
  /** Whether the input is negated or aggregated, so that an insertion may cause a deletion. */
  readonly isNonMonotone: boolean;
}

/** Returns the stored relations outside the stratum that it reads. */
function inputsOf(context: ModuleContext, stratum: Stratum): readonly Input[] {
  const inputs = new Map<number, boolean>();
  for (const plan of stratum.clauses) {
    const isAggregate = plan.head.shape !== 'plain';
    const negated = new Set(
      plan.goals.flatMap((goal) => (goal.kind === 'absent' ? [goal.slot] : [])),
    );
    for (const slot of plan.reads) {
      if (stratum.slots.includes(slot) || context.plan.isPerTick[slot] === true) continue;
      inputs.set(slot, inputs.get(slot) === true || isAggregate || negated.has(slot));
    }
  }
  return Array.from(inputs, ([slot, isNonMonotone]) => ({
    table: tablesOf(context, slot).holds,
    isNonMonotone,
  }));
}

interface Variant {
  readonly at: number;
  readonly name: string;
  readonly slot: number;
}

/**
 * Returns the semi-naive variants of a clause: one for each positive goal over a stored relation.
 */
function variantsOf(context: ModuleContext, plan: ClausePlan): readonly Variant[] {
  if (plan.head.shape !== 'plain') return [];
  return plan.goals.flatMap((goal, at) =>
    goal.kind === 'match' && context.plan.isPerTick[goal.slot] !== true
      ? [{ at, slot: goal.slot, name: functionName(plan, `with${at}`) }]
      : [],
  );
}

function emitVariant(context: ModuleContext, plan: ClausePlan, at: number, name: string): Lines {
  const goal = defined(plan.goals[at], 'a goal');
  if (goal.kind !== 'match') return [];
  const writer = new JoinWriter(context.join);
  const { args, deferred } = startingArguments(goal.args, writer.bound);
  writer.unifyFirst('e', goal.slot, goal.args, args);
  const rest = [...plan.goals.filter((_, other) => other !== at), ...deferred];
  joinGoals(context, writer, rest);
  return emitJoinFunction(name, 'e', context.join, emitRows(context, plan, writer, 'found'));
}

/** Emits `insert_slot(..)`, which adds a new fact to the table and to the worklist `W_slot`. */
function emitInsert(context: ModuleContext, slot: number, number: number): Lines {
  const { holds } = tablesOf(context, slot);
  const limit = context.limits.factsPerTickMax;
  const add = ['if (r.n === 1) return;', `r.n = 1; W_${slot}.push(r);`];
  if (Number.isFinite(limit))
    add.push(`if (++DERIVED_${number} > ${limit} && LIMITED) tooManyFacts(${limit});`);
  const head = `function insert_${slot}(${holds.parameters})`;
  const worklist = `let W_${slot} = [];`;
  if (!isLattice(context, slot)) {
    return [worklist, ...block(head, [`const r = put_${holds.id}(${holds.parameters});`, ...add])];
  }
  const keys = keysOf(context, slot);
  const parameterOf = (column: number): string => `c${column}`;
  const { head: loop, test } = holds.probe('v', keys, keys.map(parameterOf));
  const mergedColumns = range(holds.arity).map((column) => `f[${column}]`);
  const putMerged = `const r = put_${holds.id}(${mergedColumns});`;
  return [
    worklist,
    ...block(head, [
      `let f = ${list(range(holds.arity).map(parameterOf))};`,
      ...block(loop, [
        `if (${['v.n === 1', ...test].join(' && ')}) {`,
        `  f = MERGE[${slot}](${factOf('v', holds.arity)}, f);`,
        `  ${putMerged}`,
        '  if (r === v) return;',
        `  v.n = 0; touch_${holds.id}(v);`,
        '  break;',
        '}',
      ]),
      putMerged,
      ...add,
    ]),
  ];
}

/** Returns the non-lattice columns of a slot. */
export function keysOf(context: ModuleContext, slot: number): readonly number[] {
  const columns = context.plan.layout.columns[slot] ?? [];
  return range(columns.length).filter((at) => columns[at]?.type.kind !== 'lattice');
}

function emitStratumFunction(context: ModuleContext, stratum: Stratum, number: number): Lines {
  const redo = `REDO_${number}`;
  const { slots } = stratum;
  const eventClauses = stratum.clauses.filter(({ strategy }) => strategy === 'event');
  const plainSlots = slots.filter((slot) => !isLattice(context, slot));
  // The fixpoint is extended if facts were only added. These tests find all other cases.
  const recomputeTests = eventClauses.map(
    (plan) => `if (${emitCanFire(context, plan)}) { recompute = true; ${redo} = true; }`,
  );
  if (plainSlots.length < slots.length) recomputeTests.push('recompute = true;');
  for (const slot of plainSlots) {
    const loop = tablesOf(context, slot).derived.eachTouched('r');
    recomputeTests.push(
      `if (!recompute) ${loop} if (r.o === 1 && r.q !== 1 && r.t !== T) recompute = true;`,
    );
  }
  for (const { table, isNonMonotone } of inputsOf(context, stratum)) {
    if (isNonMonotone) recomputeTests.push(`if (${table.isChanged}) recompute = true;`);
    else
      recomputeTests.push(
        `if (!recompute) ${table.eachChange('e')} if (e.n === 0) recompute = true;`,
      );
  }
  return block(`function stratum_${number}()`, [
    `let recompute = ${redo} || SKIPPED_${number}; ${redo} = false; DERIVED_${number} = 0;`,
    ...slots.map((slot) => `W_${slot}.length = 0;`),
    ...recomputeTests,
    ...emitFixpoint(context, stratum, number),
    ...slots.flatMap((slot) => differences(context, slot)),
  ]);
}

/**
 * Emits the evaluation to a fixpoint. A stratum that is skipped for exceeding a limit keeps only
 * its base facts, and is not tried again until its inputs change. If it then still fails, the
 * inputs of that tick are not to blame, so it is skipped again.
 */
function emitFixpoint(context: ModuleContext, stratum: Stratum, number: number): Lines {
  const evaluate = [
    ...block('if (recompute)', rebuild(context, stratum)),
    ...block('else', grow(context, stratum)),
    ...iterate(context, stratum),
  ];
  if (context.limits.onFault !== 'skip') return evaluate;
  const skipped = `SKIPPED_${number}`;
  return [
    ...block('try', [...evaluate, `${skipped} = false;`]),
    ...block('catch (thrown)', [
      `if (!SKIPS_RECURSION && !${skipped}) throw thrown;`,
      `FAULT(thrown); ${skipped} = true; recompute = true; DERIVED_${number} = 0;`,
      ...resetToBase(context, stratum),
    ]),
  ];
}

/** Emits code that leaves only the base facts of the stratum, and puts them on the worklists. */
function resetToBase(context: ModuleContext, stratum: Stratum): Lines {
  return stratum.slots.flatMap((slot) => {
    const { holds, derived } = tablesOf(context, slot);
    const { head } = holds.probe('r', [], []);
    if (!isLattice(context, slot)) {
      const base = 'r.n = r.q === 1 || r.t === T ? 1 : 0;';
      return block(head, [base, `if (r.n === 1) W_${slot}.push(r);`]);
    }
    const raw = derived.probe('r', [], []);
    const values = derived.columnsOf('r').join(', ');
    return [
      ...block(head, ['r.n = 0;']),
      ...block(raw.head, [`if (r.n === 1) insert_${slot}(${values});`]),
    ];
  });
}

/** Emits the recomputation: resets the stratum to its base facts and evaluates every clause. */
function rebuild(context: ModuleContext, stratum: Stratum): Lines {
  const meters = context.measure ? stratum.clauses.map(({ index }) => `METER.redo(${index});`) : [];
  const all = stratum.clauses.map(
    (plan) =>
      `if (${emitCanFire(context, plan)}) { AT = ${plan.index}; ${functionName(plan, 'all')}(); }`,
  );
  return [...resetToBase(context, stratum), ...meters, ...all];
}

/** Emits the incremental case: seeds the worklists from new base facts and new input facts. */
function grow(context: ModuleContext, stratum: Stratum): Lines {
  const own = stratum.slots.flatMap((slot) => {
    if (isLattice(context, slot)) return [];
    const { derived } = tablesOf(context, slot);
    const isNew = 'r.n === 0 && (r.q === 1 || r.t === T)';
    return [`${derived.eachTouched('r')} if (${isNew}) { r.n = 1; W_${slot}.push(r); }`];
  });
  const inputs: string[] = [];
  for (const plan of stratum.clauses) {
    for (const { slot, name } of variantsOf(context, plan)) {
      if (stratum.slots.includes(slot)) continue;
      const { holds } = tablesOf(context, slot);
      const run = `{ AT = ${plan.index}; ${holds.eachChange('e')} ${name}(e); }`;
      inputs.push(`if (${holds.isChanged}) ${run}`);
    }
  }
  return [...own, ...inputs];
}

/**
 * Emits the semi-naive loop, which joins each new fact with the tables until the worklists are
 * empty.
 */
function iterate(context: ModuleContext, stratum: Stratum): Lines {
  const steps = stratum.slots.flatMap((slot) => {
    const variants: string[] = [];
    for (const plan of stratum.clauses) {
      for (const variant of variantsOf(context, plan)) {
        if (variant.slot === slot) variants.push(`AT = ${plan.index}; ${variant.name}(e);`);
      }
    }
    return block(`for (; at_${slot} < W_${slot}.length; more = true)`, [
      `const e = W_${slot}[at_${slot}++];`,
      ...(variants.length === 0 ? [] : block('if (e.n === 1)', variants)),
    ]);
  });
  return [
    ...stratum.slots.map((slot) => `let at_${slot} = 0;`),
    ...block('for (let more = true; more;)', ['more = false;', ...steps]),
  ];
}

/** Emits the code that lists the slot's changed records, once the fixpoint is reached. */
function differences(context: ModuleContext, slot: number): Lines {
  const { holds } = tablesOf(context, slot);
  const { id } = holds;
  const differs = `if (r.n !== r.o) { touch_${id}(r); ${holds.listChange('r')} }`;
  const { head } = holds.probe('r', [], []);
  return [
    ...block('if (recompute)', block(head, [differs])),
    `else for (const r of W_${slot}) ${differs}`,
    `W_${slot}.length = 0;`,
  ];
}
