/**
 * Emits the interface between a kernel and its `Machine`: input delivery, expiry timers, and the
 * handles that load and read each table (kernel.ts).
 */

import { defined } from '../../../base/assert.ts';
import { functionName } from './emit-clause.ts';
import { emitHeldRows } from './emit-send.ts';
import { block, factOf, indent, type Lines, literal, range } from './js-source.ts';
import type { ModuleContext } from './module-context.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { emitTable } from './storage/emit-table.ts';
import { Table } from './storage/table.ts';

/**
 * The timer table of one expiry site, with its code for the module, the end of a tick and a wipe.
 */
export interface SiteCode {
  readonly table: Table;
  readonly declared: Lines;
  readonly end: Lines;
  readonly wipe: Lines;
}

/**
 * Emits a timer table for each `after D since r`. It has a record for each fact of `r` whose timer
 * is armed (`q` is 1) or has expired (`q` is 2). A tick re-examines the facts that changed or
 * expired, and all records if `r` is an event.
 */
export function emitExpirySites(context: ModuleContext): readonly SiteCode[] {
  return context.plan.layout.sites.map((site, number) => {
    const source = defined(context.slots[site.source], 'a slot').holds;
    const firing = defined(context.slots[site.slot], 'a slot').holds;
    const isEvent = context.plan.isEvent[site.source] === true;
    const table = siteTable(context, number);
    const { id } = table;
    const put = (loop: string): string => `${loop} put_${id}(${source.columnsOf('e').join(', ')});`;
    const columns = source.columnsOf('r').join(', ');
    const decide = block(`function decide_${id}()`, [
      `let next = L_${id}; L_${id} = null; LT_${id} = null;`,
      ...block('while (next !== null)', [
        'const r = next; next = r.w; r.w = null;',
        `const from = ${source.seek}(${columns}), fire = ${firing.seek}(${columns});`,
        'const held = from !== null && from.n === 1, fires = fire !== null && fire.n === 1;',
        'const q = !held ? 0 : r.q === 2 || fires ? 2 : 1;',
        `if (q !== r.q) { CHANGED = true; F_${id} = T; r.q = q; if (q === 1) ARMED.push({ site: ${number}, fact: ${factOf('r', table.arity)} }); }`,
        ...(isEvent ? [`if (q !== 0) { r.l = T + 1; ${table.listTouched('r')} continue; }`] : []),
        `if (q === 0) free_${id}(r);`,
      ]),
    ]);
    return {
      table,
      declared: [...(number === 0 ? ['let ARMED = [];'] : []), ...emitTable(table), ...decide],
      end: [
        ...(number === 0 ? ['ARMED = [];'] : []),
        put(source.options.isEvent ? source.eachTouched('e') : source.eachChange('e')),
        put(firing.eachTouched('e')),
        `if (${table.isTouched}) decide_${id}();`,
      ],
      wipe: [`wipe_${id}();`],
    };
  });
}

function siteTable(context: ModuleContext, number: number): Table {
  const { layout } = context.plan;
  const site = defined(layout.sites[number], 'a site');
  const types = context.join.columnTypes(site.source);
  const title = layout.names[site.slot] ?? '';
  return new Table('timers', number, {
    title: `timers of ${title}`,
    types,
    keyColumns: types.map((_, column) => column),
    removedBy: [],
    isEvent: false,
    carry: 'given',
    mayRepeat: false,
    isRaw: false,
    virtualCount: null,
    isRecursive: false,
    bucketsPerFact: 1,
    isPooled: false,
    isLongLived: false,
    tailBy: null,
  });
}

/** Emits `deliver(inbox)`, which inserts a tick's messages, timer events and expiries. */
export function emitDeliver(context: ModuleContext): Lines {
  const { layout } = context.plan;
  const input = (slot: number): string => emitInput(defined(context.slots[slot], 'a slot'));
  const messages = Array.from(
    layout.channels,
    ([name, slot]) => `case ${literal(name)}: ${input(slot)} break;`,
  );
  const timers = Array.from(
    layout.timers,
    ([name, { slot }]) => `case ${literal(name)}: ${input(slot)} break;`,
  );
  const expiries = layout.sites.map(({ slot }, site) => `case ${site}: ${input(slot)} break;`);
  return block('function deliver(inbox)', [
    ...block('for (let at = 0; at < inbox.length; at++)', [
      'const input = inbox[at];',
      "if (input.kind === 'message') {",
      '  const f = input.fact;',
      ...indent(block('switch (input.channel)', [...messages, 'default: unknownInput();'])),
      "} else if (input.kind === 'timer') {",
      ...indent(block('switch (input.timer)', [...timers, 'default: unknownInput();'])),
      '} else {',
      '  const f = input.fact;',
      ...indent(block('switch (input.site)', [...expiries, 'default: unknownInput();'])),
      '}',
    ]),
  ]);
}

function emitInput({ holds, derived }: ModuleContext['slots'][number]): string {
  if (holds.options.isRaw) return `put_${holds.id}(f);`;
  const put = `put_${derived.id}(${factArguments(derived)})`;
  return holds.options.isEvent ? `${put};` : `${derived.support(put, 't')} = T;`;
}

/** Emits the kernel's properties `slots`, `held`, `sites` and `armed`. */
export function emitHandles(context: ModuleContext, timers: readonly Table[]): Lines {
  const { clauses, role } = context.plan;
  const initial = new Set(role.initial.map(({ relation }) => relation));
  const slots = context.slots.map(({ holds, derived }, slot) => {
    const views = clauses.filter((plan) => plan.slot === slot && plan.strategy === 'view');
    if (views.length > 0) return viewHandle(rowsOf(views));
    return slotHandle(holds, derived, initial.has(context.plan.layout.names[slot] ?? ''));
  });
  const held = Array.from(context.held, ([index, table]) => {
    const plan = context.plan.clauses.find((each) => each.index === index);
    return heldHandle(table, emitHeldRows(context, defined(plan, 'a clause of the role')));
  });
  const sites = timers.map(siteHandle);
  return [
    'slots: [',
    ...indent(slots.flat()),
    '],',
    'held: [',
    ...indent(held.flat()),
    '],',
    'sites: [',
    ...indent(sites.flat()),
    '],',
    `armed: () => ${sites.length > 0 ? 'ARMED' : '[]'},`,
  ];
}

function slotHandle(holds: Table, derived: Table, isInitial: boolean): Lines {
  const { virtualCount } = holds.options;
  if (virtualCount !== null) return viewHandle(`counts_${virtualCount.index}`);
  if (holds.isList || holds.options.isRaw) return listHandle(holds);
  const emitMembers = holds.options.isEvent ? eventMembers : stateMembers;
  return ['{', ...indent(emitMembers(holds, derived, isInitial)), '},'];
}

/** The members of the handle of a table whose facts last one tick. */
function eventMembers(holds: Table, derived: Table, isInitial: boolean): Lines {
  const put = `put_${derived.id}(${factArguments(derived)})`;
  const toFact = `(r) => ${factOf('r', holds.arity)}`;
  return [
    `input: (f) => { ${isInitial ? put : 'unknownInput()'}; },`,
    `load: (f) => { ${put}; },`,
    `facts: () => gather(${holds.heads}, (r) => r.n === 1, ${toFact}),`,
    'carried: () => [],',
    `changed: () => L_${holds.id} !== null,`,
    'flippedAt: () => 0,',
    `added: () => pick(L_${holds.id}, 'w', 1, ${toFact}),`,
    'removed: () => [],',
    `count: () => N_${holds.id},`,
    'carriedCount: () => 0,',
  ];
}

/** The members of the handle of a table that is maintained from tick to tick. */
function stateMembers(holds: Table, derived: Table, isInitial: boolean): Lines {
  const put = `put_${derived.id}(${factArguments(derived)})`;
  const toFact = `(r) => ${factOf('r', holds.arity)}`;
  const input = isInitial ? `${derived.support(put, 't')} = T` : 'unknownInput()';
  const load = derived.isCarried ? `${put}.q = 1; Q_${derived.id} += 1` : 'unknownInput()';
  const carried = `gather(${derived.heads}, (r) => r.q === 1, (r) => ${factOf('r', derived.arity)})`;
  return [
    `input: (f) => { ${input}; },`,
    `load: (f) => { ${load}; },`,
    `facts: () => gather(${holds.heads}, (r) => r.n === 1, ${toFact}),`,
    `carried: () => ${derived.isCarried ? carried : '[]'},`,
    `changed: () => E_${holds.id} !== null,`,
    `flippedAt: () => F_${derived.id},`,
    `added: () => pick(E_${holds.id}, 'v', 1, ${toFact}),`,
    `removed: () => pick(E_${holds.id}, 'v', 0, ${toFact}),`,
    `count: () => tally(${holds.heads}, (r) => r.n === 1),`,
    `carriedCount: () => Q_${derived.id},`,
  ];
}

/** Emits the handle of a table stored as a list. Reading it removes duplicates. */
function listHandle(table: Table): Lines {
  const { id } = table;
  const { isRaw } = table.options;
  const records = `pick(L_${id}, 'w', 1, (r) => ${factOf('r', table.arity)})`;
  const facts = `distinct(${isRaw ? `L_${id}` : records})`;
  const put = `(f) => { put_${id}(${isRaw ? 'f' : factArguments(table)}); }`;
  return [
    '{',
    ...indent([
      `input: ${put}, load: ${put}, facts: () => ${facts}, added: () => ${facts},`,
      `changed: () => N_${id} !== 0, count: () => ${facts}.length,`,
      'carried: () => [], removed: () => [], flippedAt: () => 0, carriedCount: () => 0,',
    ]),
    '},',
  ];
}

/** Emits a function expression that returns the rows of all clauses of an inlined view. */
function rowsOf(views: readonly ClausePlan[]): string {
  const names = views.map((view) => functionName(view, 'rows'));
  const [name = ''] = names;
  return names.length === 1
    ? name
    : `(() => [].concat(${names.map((each) => `${each}()`).join(', ')}))`;
}

/** Emits the handle of a relation that is computed on demand. It reports no changes. */
function viewHandle(rows: string): Lines {
  return [
    '{',
    ...indent([
      `input: () => unknownInput(), load: () => unknownInput(), facts: () => distinct(${rows}()), count: () => distinct(${rows}()).length,`,
      'added: () => [], removed: () => [], changed: () => false,',
      'carried: () => [], flippedAt: () => 0, carriedCount: () => 0,',
    ]),
    '},',
  ];
}

function heldHandle(table: Table, rows: string | null): Lines {
  const { id } = table;
  return [
    '{',
    ...indent([
      `load: (f) => { put_${id}(${factArguments(table)}).o = 1; },`,
      `facts: () => ${rows ?? `gather(H_${id}, (r) => r.o === 1, (r) => ${factOf('r', table.arity)})`},`,
      `flippedAt: () => F_${id},`,
    ]),
    '},',
  ];
}

function siteHandle(table: Table): Lines {
  const { id } = table;
  return [
    '{',
    ...indent([
      `load: (f, q) => { put_${id}(${factArguments(table)}).q = q; },`,
      `facts: (q) => gather(H_${id}, (r) => r.q === q, (r) => ${factOf('r', table.arity)}),`,
      `flippedAt: () => F_${id},`,
      `has: (f) => { const r = ${table.seek}(${factArguments(table)}); return r !== null && r.q === 1; },`,
    ]),
    '},',
  ];
}

function factArguments(table: Table): string {
  return range(table.arity)
    .map((column) => `f[${column}]`)
    .join(', ');
}
