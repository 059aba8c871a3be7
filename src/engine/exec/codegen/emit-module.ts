/**
 * Emits the JavaScript module of a role. `README.md` in this folder lists the generated names.
 *
 * The module is a function body that defines the record classes and returns a factory of kernels
 * (kernel.ts). A tick is `begin`, `deliver`, `run`, `end`. Only `run` can fail, and only `end`
 * changes the carried facts.
 */

import { isPersist } from '../../../language/ir/clause.ts';
import { rejectionPortsOf } from '../../../language/ir/rejection.ts';
import { countsOnDemand } from './aggregate/emit-count.ts';
import { emitGroupClass } from './aggregate/emit-groups.ts';
import { groupKind, hasGroupRecords, isIncrementalAggregate } from './aggregate/group-kind.ts';
import { type CodeSections, emitClause } from './emit-clause.ts';
import { emitFaultChecks } from './emit-fault-check.ts';
import { emitDeliver, emitExpirySites, emitHandles } from './emit-handles.ts';
import { emitRecursiveStratum, keysOf } from './emit-recursion.ts';
import { emitOutboxSort, emitSendClauses, emitSendFunctions } from './emit-send.ts';
import { emitFastPaths } from './fast-path/emit-fast-paths.ts';
import { block, comment, factOf, indent, type Lines, literal, range } from './js-source.ts';
import { environmentNames } from './kernel.ts';
import { type ModuleContext, tablesOf } from './module-context.ts';
import type { Stratum } from './plan/role-plan.ts';
import { emitDirtyWords, guardByDirtyBits, wordCount } from './storage/dirty-bits.ts';
import { emitDiskFunctions } from './storage/emit-disk.ts';
import { emitTable, emitTableClass } from './storage/emit-table.ts';
import { emitWillBeCarried } from './storage/emit-tick.ts';
import type { Table } from './storage/table.ts';

/**
 * The module's tick variables. `T` is the tick number, `AT` the current clause, `FIRST` marks the
 * first tick after a wipe, and `OUT` is the outbox.
 */
const tickVariables: Lines = [
  'let T = 0, AT = -1, FIRST = true, CHANGED = false, FLUSHED = false, OUT = [];',
  // The messages of this tick start at `OUT[SINCE]`.
  'let SINCE = 0, RAN = true, TICK_OPEN = false, COMMITTED = false, SKIPS_RECURSION = false;',
  // The messages of the previous tick (sliced lazily), and those that a second clause derived too.
  'const NOTHING = []; let BEFORE = 0, LAST_SENT = NOTHING, DUPLICATES = [];',
  // The disk changes of this tick and of the previous one, by durable relation.
  'let CHANGES = NOTHING, OLDER = NOTHING;',
  ...block('function sentLastTick()', [
    'if (LAST_SENT === null) LAST_SENT = BEFORE === SINCE ? NOTHING : OUT.slice(BEFORE, SINCE);',
    'return LAST_SENT;',
  ]),
  // A test that allocates nothing, and is true if the previous tick sent a message to this member.
  ...block('function maySendAgain(to)', [
    'if (LAST_SENT !== null) return LAST_SENT.length !== 0;',
    'for (let at = BEFORE; at < SINCE; at++) if (OUT[at].destination === to) return true;',
    'return false;',
  ]),
  // A fast-path run: the number of handled inputs, their messages, how many of those precede the
  // first disk write, and the outbox length after the last handled input.
  'let TAKEN = 0, SENT = NOTHING, CUT = 0, DONE = 0;',
  // True while the fast path replaces a bound whose readers are up to date (emit-move.ts).
  'let MOVING = false;',
  // False while a tick runs without limits.
  'let LIMITED = true;',
  // A fast path that has committed cannot abort.
  'function outOfSteps() { if (LIMITED && !COMMITTED) tooManySteps(); }',
];

/**
 * Returns the JavaScript of a role. Emitting a reader adds indexes and fields to its tables, so
 * tables are emitted last.
 */
export function emitModule(context: ModuleContext): string {
  const parts = [
    ...emitViews(context),
    ...emitBaseRelations(context),
    ...emitStrata(context),
    ...emitSendClauses(context),
    ...emitNextClauses(context),
  ];
  const sites = emitExpirySites(context);
  const timers = sites.map((site) => site.table);
  const handles = emitHandles(context, timers);
  const fastPaths = emitFastPaths(context);
  const deliver = emitDeliver(context);
  const faultChecks = emitFaultChecks(context);
  const tables = allTables(context);
  const withTimers = [...tables, ...timers];
  const grouped = context.plan.clauses.filter(
    (each) => isIncrementalAggregate(each) && !countsOnDemand(context, each),
  );
  const sizes = [
    ...withTimers.map(({ size }) => size),
    ...grouped.map((each) =>
      hasGroupRecords(each) ? `size_${each.index}()` : `GROUPS[${each.index}].size`,
    ),
  ];
  const merged = new Map(context.slots.map(({ holds, derived }) => [holds, derived]));
  const run = parts.flatMap((part) => part.run);
  const phases = splitIntoPhases(guardByDirtyBits(run, tables, merged));
  const body: Lines = [
    ...tickVariables,
    ...emitDirtyWords(withTimers),
    ...context.functions.texts,
    ...fastPaths.declared(),
    ...tables.flatMap((table) => emitTable(table)),
    ...sites.flatMap((site) => site.declared),
    ...emitSendFunctions(context),
    ...emitDiskFunctions(context),
    ...emitStableViewUpdates(context),
    ...parts.flatMap((part) => part.declared),
    ...faultChecks,
    ...phases.declared,
    ...emitBegin(tables),
    ...deliver,
    ...fastPaths.dispatcher(withTimers),
    ...block('function run(skipsRecursion, isLimited)', [
      'SKIPS_RECURSION = skipsRecursion; LIMITED = isLimited;',
      ...tables.flatMap(({ tail }) => (tail === null ? [] : [`${tail.unpack()};`])),
      ...phases.run,
      'if (SUSPECTS !== null) checkSuspects();',
      'AT = -1; LIMITED = true;',
    ]),
    ...emitEnd(
      context,
      tables,
      sites.flatMap((site) => site.end),
    ),
    ...emitWipe(
      tables,
      parts.flatMap((part) => part.wipe),
      sites.flatMap((site) => site.wipe),
    ),
    'return {',
    ...indent([
      'begin, deliver, run, end, wipe, runFastPath, endFastPath,',
      'isTickOpen: () => TICK_OPEN, fastPathOutbox: () => SENT, earlySendCount: () => CUT,',
      'now: () => T, diskChanges: (tick) => (tick === T ? CHANGES : OLDER),',
      'at: () => AT, changed: () => CHANGED, flushed: () => FLUSHED, sent: () => OUT,',
      `idle: () => ${emitIsIdle(context, tables, sites)},`,
      `records: () => ${sizes.join(' + ') || 0},`,
      ...handles,
    ]),
    '};',
  ];
  const classes = [
    ...withTimers.flatMap((table) => emitTableClass(table)),
    ...grouped.flatMap((plan) => {
      const kind = groupKind(context, plan);
      return kind === null ? [] : emitGroupClass(plan, kind);
    }),
  ];
  return assembleModule(context, classes, body);
}

/** Assembles the record classes and the kernel factory. */
function assembleModule(context: ModuleContext, classes: Lines, body: Lines): string {
  return [
    "'use strict';",
    ...comment(`role ${context.plan.role.name}`),
    ...classes,
    // V8 compiles a function in parentheses at once, instead of parsing it twice.
    `return (function ({ ${environmentNames.join(', ')} }) {`,
    // V8 checks for the temporal dead zone at each use of a captured `let`, but not of a `var`.
    ...body.map((line) => line.replace(/^let /, 'var ')),
    '});',
    '',
  ].join('\n');
}

/** Emits the inlined views, which only outside observers evaluate. */
function emitViews(context: ModuleContext): readonly CodeSections[] {
  const views = context.plan.clauses.filter(({ strategy }) => strategy === 'view');
  return views.map((plan) => emitClause(context, plan));
}

/**
 * Settles the relations that no `:-` clause derives: inputs, static tables, carried facts and
 * stable views.
 */
function emitBaseRelations(context: ModuleContext): readonly CodeSections[] {
  const derived = new Set(context.plan.strata.flatMap((stratum) => stratum.slots));
  const heads = new Set(
    context.plan.strata.flatMap((stratum) => (stratum.recursive ? stratum.slots : [])),
  );
  return context.slots.flatMap((_, slot): readonly CodeSections[] => {
    if (heads.has(slot)) return [settleRaw(context, slot)];
    return derived.has(slot) ? [] : [settleSlot(context, slot)];
  });
}

/** Settles the unmerged base facts of a recursive lattice relation. Its stratum does the rest. */
function settleRaw(context: ModuleContext, slot: number): CodeSections {
  const { derived, holds } = tablesOf(context, slot);
  if (derived === holds) return { declared: [], run: [], wipe: [] };
  return { declared: [], run: [derived.settleCall], wipe: [] };
}

function settleSlot(context: ModuleContext, slot: number): CodeSections {
  const { derived, holds } = tablesOf(context, slot);
  const { isEvent, virtualCount } = holds.options;
  if (isEvent || virtualCount !== null) return { declared: [], run: [], wipe: [] };
  if (derived === holds) return { declared: [], run: [holds.settleCall], wipe: [] };
  return emitLatticeMerge(context, slot, derived, holds);
}

/**
 * Returns the clause that a fault of a whole relation names: the last that can add facts to it. In a
 * replica that is a clause of the role, and never the one that restores the relation.
 */
function blamedFor({ plan }: ModuleContext, slot: number): number {
  const own = rejectionPortsOf(plan.role)?.clauses.map(({ id }) => id);
  const writers = plan.clauses.filter(
    (each) => each.slot === slot && (own?.includes(each.clause.id) ?? true),
  );
  const adds = writers.findLast(({ goals }) =>
    goals.some((goal) => goal.kind === 'match' && goal.slot !== slot),
  );
  return (adds ?? writers.at(-1))?.index ?? -1;
}

/** Merging this many facts again costs less than remembering their group. */
const smallGroupMax = 8;

/** Emits the merge of facts that agree on all non-lattice columns. */
function emitLatticeMerge(
  context: ModuleContext,
  slot: number,
  from: Table,
  to: Table,
): CodeSections {
  const keys = keysOf(context, slot);
  const values = keys.map((column) => `e.c${column}`);
  const unmerged = from.probe('r', keys, values);
  const old = to.probe('v', keys, values);
  const columns = range(to.arity);
  const same = columns.map((column) => to.equal('old', column, `f[${column}]`));
  const name = `merge_${to.id}`;
  const fact = factOf('r', from.arity);
  const putMerged = `put_${to.id}(${columns.map((column) => `f[${column}]`).join(', ')})`;
  return {
    declared: block(`function ${name}()`, [
      // A large group is merged once, not once per change. Its first record identifies it.
      `let merged = null; AT = ${blamedFor(context, slot)};`,
      ...block(`changes: ${from.eachChange('e')}`, [
        'let f = null, old = null, first = null, size = 0;',
        ...block(unmerged.head, [
          ...unmerged.test.map((test) => `if (!(${test})) continue;`),
          'if (size++ === 0) { first = r; if (merged?.has(r)) continue changes; }',
          `if (r.n === 1) f = f === null ? ${fact} : MERGE[${slot}](f, ${fact});`,
        ]),
        `if (size > ${smallGroupMax}) (merged ??= new Set()).add(first);`,
        ...block(old.head, [
          `if (${[`${to.support('v', 's')} === 1`, ...old.test].join(' && ')}) old = v;`,
        ]),
        `if (old !== null && f !== null && ${same.join(' && ')}) continue;`,
        `if (old !== null) { old.s = 0; touch_${to.id}(old); }`,
        `if (f !== null) ${to.support(putMerged, 's')} = 1;`,
      ]),
    ]),
    run: [from.settleCall, `if (${from.isChanged}) ${name}();`, to.settleCall],
    wipe: [],
  };
}

function emitStrata(context: ModuleContext): readonly CodeSections[] {
  return context.plan.strata.map((stratum, number) =>
    stratum.recursive
      ? emitRecursiveStratum(context, stratum, number)
      : emitPlainStratum(context, stratum),
  );
}

function emitPlainStratum(context: ModuleContext, stratum: Stratum): CodeSections {
  const clauses = stratum.clauses.map((plan) => emitClause(context, plan));
  const settled = stratum.slots.map((slot) => settleSlot(context, slot));
  return {
    declared: [...clauses, ...settled].flatMap((part) => part.declared),
    run: [...clauses, ...settled].flatMap((part) => part.run),
    wipe: clauses.flatMap((part) => part.wipe),
  };
}

/**
 * Emits `flip_slot(r, q)`, which mirrors a change of a durable relation's carried facts into its
 * stable view for the next tick.
 */
function emitStableViewUpdates(context: ModuleContext): Lines {
  const { plan } = context;
  return Array.from(plan.layout.stable).flatMap(([slot, stable]) => {
    if (!plan.carried.has(slot) || !plan.watched.has(stable)) return [];
    const table = tablesOf(context, stable).derived;
    const { id } = table;
    const columns = table.columnsOf('r').join(', ');
    return block(`function flip_${slot}(r, q)`, [
      `let m = ${table.seek}(${columns});`,
      `if (m === null) { m = put_${id}(${columns}); m.l = T + 1; }`,
      `else if (m.l !== T + 1) { m.l = T + 1; ${table.listTouched('m')} }`,
      `m.q = q; A${table.word} |= ${table.bit};`,
    ]);
  });
}

function emitNextClauses(context: ModuleContext): readonly CodeSections[] {
  const { plan } = context;
  const next = plan.clauses.filter(({ clause }) => clause.kind === 'next');
  const clauses = next
    .filter(({ clause }) => !isPersist(clause))
    .map((each) => emitClause(context, each));
  const lattices = [...plan.carried].flatMap((slot): readonly CodeSections[] => {
    if (plan.isLattice[slot] !== true) return [];
    const { holds, derived, nextDerived, nextHolds } = tablesOf(context, slot);
    const stays = emitCountChanges(holds, nextDerived, 's');
    const carries = emitCountChanges(nextHolds, derived, 'k');
    const merged = emitLatticeMerge(context, slot, nextDerived, nextHolds);
    const persist = plan.persisted.has(slot) ? [stays] : [];
    return [{ ...merged, run: [...persist, ...merged.run, carries] }];
  });
  // A durable relation that no clause carries writes whatever holds, through its stable view.
  const diskWrites = Array.from(plan.layout.stable).flatMap(
    ([slot, stable]): readonly CodeSections[] => {
      if (plan.carried.has(slot)) return [];
      const from = tablesOf(context, slot).holds;
      const to = tablesOf(context, stable).derived;
      return [{ declared: [], run: [emitCountChanges(from, to, 'k')], wipe: [] }];
    },
  );
  return [...clauses, ...lattices, ...diskWrites, emitCarryLimit(context)];
}

/** Emits a loop that adds each change of `from` to a support count of the same fact in `to`. */
function emitCountChanges(from: Table, to: Table, support: 's' | 'k'): string {
  const record = `put_${to.id}(${from.columnsOf('e').join(', ')})`;
  return `${from.eachChange('e')} ${to.support(record, support)} += e.n - e.o;`;
}

/**
 * Emits the check of `factsHeldMax`. It runs while the tick can still fail. If faults are skipped,
 * as in a deployment, it limits growth and not size: a relation may exceed the largest one of the
 * previous tick by that many facts. A replica can thus restore a state of any size in one tick.
 */
function emitCarryLimit(context: ModuleContext): CodeSections {
  const { factsHeldMax } = context.limits;
  if (!Number.isFinite(factsHeldMax)) return { declared: [], run: [], wipe: [] };
  const { program, role, layout } = context.plan;
  const standIns = new Map(program.display?.standIns);
  // Whether a command is rejected must depend on the replicated state alone.
  const ports = context.limits.onFault === 'reject' ? rejectionPortsOf(role) : null;
  const slots = [...context.plan.carried].filter(
    (slot) => ports?.state.has(layout.names[slot] ?? '') ?? true,
  );
  const sizes = slots.map((slot) => `Q_${tablesOf(context, slot).derived.id}`);
  const isDeployed = ['skip', 'reject'].includes(context.limits.onFault);
  const allowed = isDeployed ? `Math.max(${sizes.join(', ')})` : '0';
  const checks = slots.flatMap((slot) => {
    const { derived } = tablesOf(context, slot);
    const at = blamedFor(context, slot);
    const carried = emitWillBeCarried(derived, 'r.n === 1');
    const name = layout.names[slot] ?? '';
    const error = `tooManyHeld(${literal(standIns.get(name) ?? name)}, ${factsHeldMax})`;
    return [
      `if (N_${derived.id} > ${factsHeldMax} && LIMITED) {`,
      `  let held = Q_${derived.id};`,
      `  ${derived.eachTouched('r')} held += (${carried} ? 1 : 0) - r.q;`,
      `  if (held > ${factsHeldMax} + ${allowed}) { AT = ${at}; throw ${error}; }`,
      '}',
    ];
  });
  return { declared: [], run: checks, wipe: [] };
}

/**
 * Emits the condition that no record is pending for the next tick and this tick wrote nothing to
 * disk.
 */
function emitIsIdle(
  context: ModuleContext,
  tables: readonly Table[],
  sites: readonly { readonly table: Table }[],
): string {
  const redo = context.plan.strata.flatMap((stratum, at) =>
    stratum.recursive ? [`!REDO_${at}`] : [],
  );
  const touched = sites.map(({ table }) => `L_${table.id} === null`);
  const words = wordCount([...tables, ...sites.map(({ table }) => table)]);
  const marks = range(words).map((word) => `A${word}`);
  const negated = negatedEventSlots(context).map(
    (slot) => `N_${context.join.tableOf(slot).id} === 0`,
  );
  const tests = [`(${marks.join(' | ')}) === 0`, 'CHANGES.length === 0', ...redo, ...touched];
  return [...tests, ...negated].join(' && ');
}

/**
 * Returns the per-tick slots that a transient clause negates. While one has facts, the machine is
 * not idle: they vanish in the next tick, and the clause may then derive more.
 */
function negatedEventSlots({ plan }: ModuleContext): readonly number[] {
  const transient = plan.clauses.filter(({ index }) => plan.transient.clauses.has(index));
  const goals = transient.flatMap((clause) => clause.goals);
  const negated = goals.flatMap((goal) => (goal.kind === 'absent' ? [goal.slot] : []));
  return [...new Set(negated)].filter((slot) => plan.isPerTick[slot] === true);
}

/** Splits the tick into functions small enough for V8 to optimize, called in sequence. */
function splitIntoPhases(run: Lines): { readonly declared: Lines; readonly run: Lines } {
  const size = 120;
  const count = Math.ceil(run.length / size);
  const declared = range(count).flatMap((at) =>
    block(`function phase_${at}()`, sliceStatements(run, at * size, (at + 1) * size)),
  );
  return { declared, run: range(count).map((at) => `phase_${at}();`) };
}

/** Returns the lines from `from` to `to`, with both ends moved forward to statement boundaries. */
function sliceStatements(run: Lines, from: number, to: number): Lines {
  const start = nextStatementStart(run, from);
  return run.slice(start, nextStatementStart(run, to));
}

function nextStatementStart(run: Lines, at: number): number {
  let place = Math.min(at, run.length);
  while (place < run.length && /^(\s|\})/.test(run[place] ?? '')) place += 1;
  return place;
}

function allTables(context: ModuleContext): readonly Table[] {
  const slots = context.slots.flatMap((slot) => [
    slot.holds,
    slot.derived,
    slot.nextDerived,
    slot.nextHolds,
  ]);
  const all = new Set([...slots, ...context.held.values(), ...context.out.values()]);
  return [...all].filter(({ options }) => options.virtualCount === null);
}

function emitBegin(tables: readonly Table[]): Lines {
  const forget = tables.map(({ id, options, isChanged, isPooled }) => {
    if (options.isEvent) return `if (N_${id} !== 0) end_${id}();`;
    const hasDelta = isPooled ? `${isChanged} || FR_${id} !== null` : isChanged;
    return `if (${hasDelta}) clear_delta_${id}();`;
  });
  return block('function begin()', [
    'if (TICK_OPEN) { TICK_OPEN = false; resume(); return; }',
    'T += 1; CHANGED = false; FLUSHED = false; OUT = []; SINCE = 0; OLDER = CHANGES; CHANGES = NOTHING;',
    'SENT = NOTHING; LAST_SENT = NOTHING; if (DUPLICATES.length !== 0) DUPLICATES = [];',
    ...guardByDirtyBits(forget, tables, new Map()),
    'swapDirtyBits();',
    'if (!RAN) resume();',
  ]);
}

/**
 * Emits `end()`. Stable views end first, because ending their relations updates them for the next
 * tick.
 */
function emitEnd(context: ModuleContext, tables: readonly Table[], sites: Lines): Lines {
  const stable = new Set(
    [...context.plan.layout.stable.values()].map((slot) => context.slots[slot]?.derived),
  );
  const kept = tables.filter((table) => !table.options.isEvent);
  const ordered = [
    ...kept.filter((table) => stable.has(table)),
    ...kept.filter((table) => !stable.has(table)),
  ];
  return block('function end()', [
    ...sites,
    ...guardByDirtyBits(
      ordered.map((table) => `if (${table.isTouched}) end_${table.id}();`),
      tables,
      new Map(),
    ),
    ...emitOutboxSort(context),
    'CHANGES = written(); FIRST = false; RAN = true;',
  ]);
}

function emitWipe(tables: readonly Table[], clauses: Lines, sites: Lines): Lines {
  return block('function wipe()', [
    'FIRST = true; AT = -1; TICK_OPEN = false; SUSPECTS = null;',
    ...tables.map((table) => `if (${table.size} !== 0 || ${table.isTouched}) wipe_${table.id}();`),
    ...clauses,
    ...sites,
  ]);
}
