/**
 * Emits the per-tick functions of a table: deciding which records hold, carrying them into the next
 * tick, and freeing the rest.
 */

import { block, type Lines } from '../js-source.ts';
import { emitClearFields } from './emit-records.ts';
import type { Table } from './table.ts';

/**
 * Emits `wipe_id` and `end_id`, and for stored relations also `settle_id` and `clear_delta_id`.
 */
export function emitTickFunctions(table: Table): Lines {
  return [
    ...wipe(table),
    ...(table.options.isEvent
      ? endOfEvents(table)
      : [...settle(table), ...forgetChanges(table), ...end(table)]),
  ];
}

function emptyIndexes({ id, indexes }: Table): Lines {
  return indexes.map(({ at, columns }) =>
    columns.length === 0 ? `H${at}_${id} = null; Z${at}_${id} = null;` : `H${at}_${id}.fill(null);`,
  );
}

function wipe(table: Table): Lines {
  const { id, options, indexes } = table;
  const hashed = indexes.filter(({ columns }) => columns.length > 0);

  const lists = options.isEvent
    ? `L_${id} = null; LT_${id} = null;`
    : `L_${id} = null; LT_${id} = null; E_${id} = null; ET_${id} = null; Q_${id} = 0;`;
  const fresh = hashed.map(({ at }) => `H${at}_${id} = new Array(8);`).join(' ');
  return block(`function wipe_${id}()`, [
    `if (M_${id} > 255) { H_${id} = new Array(8); M_${id} = 7; ${fresh} }`,
    `H_${id}.fill(null); N_${id} = 0;`,
    ...emptyIndexes(table),
    ...(table.tail === null ? [] : [`${table.tail.name}.restart(0);`]),
    lists,
    ...(table.isPooled && !options.isEvent ? [`FR_${id} = null;`] : []),
  ]);
}

/**
 * Emits the clearing of an event table. After a small tick it clears bucket by bucket, because
 * filling the array costs its full capacity.
 */
function endOfEvents(table: Table): Lines {
  const { id } = table;
  const links = table.indexes.map(({ at, columns }) =>
    columns.length === 0
      ? `H${at}_${id} = null; Z${at}_${id} = null;`
      : `H${at}_${id}[r.h${at} & M_${id}] = null;`,
  );
  const clearFields = emitClearFields(table);
  return block(`function end_${id}()`, [
    `const n = N_${id};`,
    ...block(`if (n > (M_${id} >> 3))`, [
      `H_${id}.fill(null);`,
      ...emptyIndexes(table),
      ...(clearFields === '' ? [] : [`${table.eachTouched('r')} { ${clearFields} }`]),
    ]),
    `else ${table.eachTouched('r')} { H_${id}[r.h & M_${id}] = null; ${links.join(' ')} ${clearFields} }`,
    ...(table.isPooled ? [`LT_${id}.w = P_${id}; P_${id} = L_${id};`] : []),
    `N_${id} = 0; L_${id} = null; LT_${id} = null;`,
    shrink(table, 'n'),
  ]);
}

/** Emits the shrinking of a table, which waits for 100 consecutive sparse ticks. */
function shrink({ id, isPooled }: Table, count: string): string {
  return `if (${count} > (M_${id} >> 4)) S_${id} = 0; else if (M_${id} > 63 && ++S_${id} > 100) { S_${id} = 0; resize_${id}((M_${id} + 1) >> 1);${isPooled ? ` P_${id} = null;` : ''} }`;
}

/** Emits `settle_id()`, which decides which touched records hold once all derivations are in. */
function settle(table: Table): Lines {
  return block(`function settle_${table.id}()`, [
    ...block(table.eachTouched('r'), [
      `const n = ${table.supported(['t', 's'], table.isCarried ? 'r.q === 1' : null)} ? 1 : 0;`,
      'r.n = n;',
      ...block('if (n !== r.o)', [table.listChange('r')]),
    ]),
  ]);
}

/**
 * Emits the clearing of the changed list. Records are unlinked one by one, or a surviving record
 * would keep its whole list alive.
 */
function forgetChanges(table: Table): Lines {
  const { id } = table;
  const free = [
    `next = FR_${id}; FR_${id} = null;`,
    `while (next !== null) { const r = next; next = r.w; ${emitClearFields(table)} r.w = P_${id}; P_${id} = r; }`,
  ];
  return block(`function clear_delta_${id}()`, [
    `let next = E_${id}; E_${id} = null; ET_${id} = null;`,
    'while (next !== null) { const r = next; next = r.v; r.v = null; }',
    ...(table.isPooled ? free : []),
  ]);
}

function end(table: Table): Lines {
  const { id } = table;
  const { carry } = table.options;
  const flip = [
    `const q = ${emitWillBeCarried(table, 'r.n === 1')} ? 1 : 0;`,
    ...block('if (q !== r.q)', [
      `r.q = q; CHANGED = true; F_${id} = T; Q_${id} += q === 1 ? 1 : -1;`,
      ...table.flips,
    ]),
  ];
  const rest = ['n', ...table.supports.filter((field) => field !== 't' && field !== 'u')];
  return block(`function end_${id}()`, [
    `let next = L_${id}; L_${id} = null; LT_${id} = null;`,
    ...block('while (next !== null)', [
      'const r = next; next = r.w; r.w = null;',
      ...(carry === 'given' || !table.isCarried ? [] : flip),
      'r.o = r.n;',
      `if (${isUnsettled(table)}) { r.l = T + 1; ${table.listTouched('r')} }`,
      `else if (${rest.map((field) => `r.${field} === 0`).join(' && ')}) free_${id}(r);`,
    ]),
    `if (L_${id} !== null) A${table.word} |= ${table.bit};`,
    shrink(table, `N_${id}`),
  ]);
}

/**
 * Emits the condition that record `r` is carried into the next tick. `holds` is the condition that
 * it holds now.
 */
export function emitWillBeCarried(table: Table, holds: string): string {
  return table.supported(['k', 'u'], table.options.carry === 'persist' ? holds : null);
}

/** Emits the condition that record `r` will change in the next tick even if nothing touches it. */
function isUnsettled(table: Table): string {
  const { carry, isRecursive } = table.options;
  // The stratum decides what holds, so it must see every record whose base support changed.
  if (isRecursive) return `r.t === T || r.u === T || F_${table.id} === T`;
  const holds = table.supported(['s'], table.isCarried ? 'r.q === 1' : null);
  const changes = `${holds} !== (r.n === 1)`;
  if (carry === 'given' || carry === 'none') return changes;
  const carried = table.supported(['k'], carry === 'persist' ? holds : null);
  return `${changes} || ${carried} !== (r.q === 1)`;
}
