/**
 * Emits a table in its final representation: a hash table of records, a linked list of events that
 * are never probed, or a plain array of messages.
 */

import { block, comment, type Lines, range } from '../js-source.ts';
import {
  emitAllocate,
  emitDetachedRecord,
  emitLink,
  emitRecordClass,
  emitRecordFunctions,
} from './emit-records.ts';
import { emitTickFunctions } from './emit-tick.ts';
import type { Table } from './table.ts';

/**
 * Emits the table's record class. All machines of a module share it, so that V8 sees one object
 * shape per table.
 */
export function emitTableClass(table: Table): Lines {
  if (table.options.isRaw) return [];
  return table.isList ? emitListClass(table) : emitRecordClass(table);
}

/** Emits the table's variables and functions. Call it after all code that accesses the table. */
export function emitTable(table: Table): Lines {
  const title = comment(table.options.title);
  if (table.options.isRaw) return [...title, ...emitRawList(table), ''];
  if (table.isList) return [...title, ...emitList(table), ''];
  return [
    ...title,
    ...emitRecordFunctions(table),
    ...emitTickFunctions(table),
    ...emitTail(table),
    '',
  ];
}

/** Emits the record class of an event list, which may hold duplicates. */
function emitListClass({ id, parameters, arity }: Table): Lines {
  const columns = range(arity).map((column) => `this.c${column} = c${column};`);
  return block(`class R_${id}`, [
    ...block(`constructor(${parameters})`, [...columns, 'this.n = 1; this.w = null;']),
  ]);
}

function emitList(table: Table): Lines {
  const { id, parameters } = table;
  return [
    `let N_${id} = 0, L_${id} = null, LT_${id} = null;`,
    ...block(`function put_${id}(${parameters})`, [
      `const r = new R_${id}(${parameters});`,
      `N_${id} += 1; ${table.listTouched('r')} ${table.mark}`,
      'return r;',
    ]),
    `function wipe_${id}() { N_${id} = 0; L_${id} = null; LT_${id} = null; }`,
    `function end_${id}() { wipe_${id}(); }`,
  ];
}

/** Emits a table that keeps the incoming message arrays as they are. */
function emitRawList({ id, mark }: Table): Lines {
  return [
    `let N_${id} = 0, L_${id} = [];`,
    `function put_${id}(f) { N_${id} += 1; L_${id}.push(f); ${mark} }`,
    `function wipe_${id}() { N_${id} = 0; L_${id} = []; }`,
    `function end_${id}() { wipe_${id}(); }`,
  ];
}

/** Emits a log's tail, `copy_id(s)`, which copies a row to a detached record, and `unpack_id`. */
function emitTail(table: Table): Lines {
  const { tail } = table;
  if (tail === null) return [];
  const { name } = tail;
  const row = [...tail.read('s'), `const h = hash_${table.id}(${table.keyParameters});`];
  return [
    `let ${name} = newTail(${tail.width});`,
    ...block(`function copy_${table.id}(s)`, [
      ...row,
      ...emitDetachedRecord(table),
      'r.o = 1; r.n = 1;',
      'return r;',
    ]),
    ...block(`function unpack_${table.id}(before)`, [
      `const end = Math.min(before, ${name}.to);`,
      `if (end <= ${name}.from) return;`,
      ...block(`for (let s = ${name}.from; s < end; s++)`, [
        ...row,
        ...emitAllocate(table),
        ...emitLink(table),
        'r.o = 1; r.n = 1; r.q = 1; r.k = 1;',
      ]),
      `${name}.dropBefore(end);`,
    ]),
  ];
}
