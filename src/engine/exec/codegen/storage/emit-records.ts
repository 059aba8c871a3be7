/**
 * Emits a table's record class and its hash table with separate chaining: lookup, insertion,
 * secondary indexes, resizing and the free list.
 */

import type { Type } from '../../../../language/ir/type.ts';
import { isPrimitive } from '../emit-expression.ts';
import { block, type Lines, list, range } from '../js-source.ts';
import { emitHashFunction, emitHashUpgrade, emitRehash } from './emit-hash.ts';
import type { Index, Table } from './table.ts';

/** Emits the class of the table's records (fields: table.ts). */
export function emitRecordClass(table: Table): Lines {
  // Most indexes that share the primary chains never get their own, so their link fields are added
  // on first use.
  const inUse = table.indexes.filter(({ columns }) => !table.sharesChains(columns));
  const links = inUse.flatMap(({ at, columns }) => [
    ...(columns.length > 0 ? [`this.h${at} = 0;`] : []),
    `this.x${at} = null; this.y${at} = null;`,
  ]);
  const tuples = range(table.arity)
    .filter((column) => table.isFlattened(column))
    .map((column) => {
      const items = table.fields(column, '').map(({ name }) => `this.${name}`);
      return `get c${column}() { return ${list(items)}; }`;
    });
  const stored = ['o', 'n', 'l', ...table.supports].map((field) => `this.${field} = 0;`);
  stored.push('this.w = null; this.v = null;');
  if (table.flips.length > 0) stored.push('this.d = 0;');
  const state = table.options.isEvent ? 'this.n = 1; this.w = null;' : stored.join(' ');
  return block(`class R_${table.id}`, [
    ...block(`constructor(${withHash(table)})`, [
      'this.x = null;',
      emitAssignFields(table, 'this'),
      state,
      ...links,
    ]),
    ...tuples,
  ]);
}

/** Emits the table's variables and its functions on records. */
export function emitRecordFunctions(table: Table): Lines {
  return [
    ...variables(table),
    ...hashFunctions(table),
    ...find(table),
    ...touch(table),
    ...count(table),
    ...add(table),
    ...replace(table),
    ...resize(table),
    ...free(table),
  ];
}

function withHash(table: Table): string {
  return table.arity === 0 ? 'h' : `h, ${table.parameters}`;
}

function variables({ id, options, indexes, isPooled }: Table): Lines {
  const heads = indexes.map(({ at, columns }) =>
    columns.length === 0
      ? `let H${at}_${id} = null, Z${at}_${id} = null;`
      : `let H${at}_${id} = new Array(8).fill(null);`,
  );
  const lines: string[] = [];
  if (isPooled) {
    lines.push(options.isEvent ? `let P_${id} = null;` : `let P_${id} = null, FR_${id} = null;`);
  }
  lines.push(
    `let H_${id} = new Array(8).fill(null), M_${id} = 7, N_${id} = 0, S_${id} = 0, L_${id} = null, LT_${id} = null;`,
  );
  if (!options.isEvent)
    lines.push(`let E_${id} = null, ET_${id} = null, Q_${id} = 0, F_${id} = 0;`);
  return [...lines, ...heads];
}

/** Emits the hash functions of the primary key and of each index. */
function hashFunctions(table: Table): Lines {
  const { id, keyParameters, options } = table;
  return [
    ...emitHashFunction(id, keyParameters, table.hashes(options.keyColumns)),
    ...hashed(table).flatMap(({ at, columns }) =>
      emitHashFunction(`${id}_x${at}`, names(columns), table.hashes(columns)),
    ),
  ];
}

function hashed({ indexes }: Table): Table['indexes'] {
  return indexes.filter(({ columns }) => columns.length > 0);
}

function names(columns: readonly number[]): string {
  return columns.map((column) => `c${column}`).join(', ');
}

function find(table: Table): Lines {
  const { id, parameters, keyParameters } = table;
  const condition = emitRecordEquals(table);
  const head = `H_${id}[hash_${id}(${keyParameters}) & M_${id}]`;
  const columns = range(table.arity);
  const values = columns.map((column) => `c${column}`);
  const first = table.tail?.first(head, columns, values) ?? head;
  const touched = table.options.isEvent
    ? 'return r;'
    : `if (r.l !== T) { r.l = T; ${table.listTouched('r')} ${table.mark} } return r;`;
  return [
    ...block(
      `function get_${id}(${parameters})`,
      table.arity === 0
        ? [`return ${first};`]
        : [
            `for (let r = ${first}; r !== null; r = r.x) if (${condition}) return r;`,
            'return null;',
          ],
    ),
    ...block(`function put_${id}(${parameters})`, [
      ...emitInsertPrologue(table),
      ...block(`for (let r = H_${id}[h & M_${id}]; r !== null; r = r.x)`, [
        `if (${condition}) { ${touched} }`,
      ]),
      `return add_${id}(${withHash(table)});`,
    ]),
  ];
}

/** Emits the prologue of a function that may insert its parameters. It declares their hash `h`. */
export function emitInsertPrologue({ id, keyParameters, tail }: Table): Lines {
  return [
    ...(tail === null ? [] : [`${tail.unpack()};`]),
    `const h = hash_${id}(${keyParameters});`,
  ];
}

function touch(table: Table): Lines {
  if (table.options.isEvent) return [];
  return block(`function touch_${table.id}(r)`, [
    `if (r.l !== T) { r.l = T; ${table.listTouched('r')} ${table.mark} }`,
  ]);
}

/**
 * Emits the counting functions. Only a count that leaves or reaches zero touches the record, since
 * other changes cannot affect whether it holds.
 */
function count(table: Table): Lines {
  const { id, counts, parameters } = table;
  if (counts.length === 0) return [];
  return [
    ...block(`function intern_${id}(${parameters})`, [
      ...emitInsertPrologue(table),
      `for (let r = H_${id}[h & M_${id}]; r !== null; r = r.x) if (${emitRecordEquals(table)}) return r;`,
      `return add_${id}(${withHash(table)});`,
    ]),
    ...counts.flatMap((by) =>
      block(`function count_${by}_${id}(r, sg)`, [
        `const was = r.${by}, is = was + sg; r.${by} = is;`,
        `if (was === 0 || is === 0) touch_${id}(r);`,
      ]),
    ),
  ];
}

/** Emits the condition that record `r` equals the parameters `c0, c1, ..`. */
export function emitRecordEquals(table: Table): string {
  const columns = range(table.arity).map((column) => table.equal('r', column, `c${column}`));
  return columns.length === 0 ? 'true' : columns.join(' && ');
}

function add(table: Table): Lines {
  return block(`function add_${table.id}(${withHash(table)})`, [
    ...emitAllocate(table),
    ...(table.options.isEvent ? [] : ['r.l = T;']),
    ...emitLink(table),
    `${table.listTouched('r')} ${table.mark}`,
    'return r;',
  ]);
}

/** Emits the insertion of record `r`, with hash `h`, into all chains. */
export function emitLink(table: Table): Lines {
  const { id } = table;
  return [
    ...link(table, table.indexes),
    `if (++N_${id} * ${table.options.bucketsPerFact} > M_${id}) grow_${id}();`,
  ];
}

function link({ id }: Table, indexes: readonly Index[]): Lines {
  return [
    `const at = h & M_${id}; r.x = H_${id}[at]; H_${id}[at] = r;`,
    ...inEach(indexes, ({ at, columns }) =>
      columns.length === 0
        ? [
            `r.x${at} = null; r.y${at} = Z${at}_${id};`,
            `if (Z${at}_${id} === null) H${at}_${id} = r; else Z${at}_${id}.x${at} = r;`,
            `Z${at}_${id} = r;`,
          ]
        : [`r.h${at} = hash_${id}_x${at}(${names(columns)});`, `link${at}_${id}(r);`],
    ),
  ];
}

/** Emits statements for each index, guarded by the predicate of a partial index. */
function inEach(indexes: readonly Index[], text: (index: Index) => Lines): Lines {
  return indexes.flatMap((index) =>
    index.predicate === null ? text(index) : block(`if (${index.predicate})`, text(index)),
  );
}

/**
 * Emits `replace_id(r, ..)`, which overwrites a record with a fact that has none. The record keeps
 * its support.
 */
function replace(table: Table): Lines {
  if (!table.isReplaced) return [];
  const { id, parameters, keyParameters } = table;
  return block(`function replace_${id}(r, ${parameters})`, [
    `const h = hash_${id}(${keyParameters}); F_${id} = T;`,
    ...(hashed(table).length === 0
      ? [`if (h === r.h) { ${emitAssignFields(table)} return; }`]
      : []),
    ...unlink(table, hashed(table)),
    emitAssignFields(table),
    ...link(table, hashed(table)),
  ]);
}

/** Emits the assignment of the hash `h` and the parameters to a record. */
function emitAssignFields(table: Table, record = 'r'): string {
  const fields = range(table.arity).flatMap((column) => table.fields(column, `c${column}`));
  return [
    `${record}.h = h;`,
    ...fields.map(({ name, value }) => `${record}.${name} = ${value};`),
  ].join(' ');
}

/**
 * Emits the allocation of record `r`, from the pool if possible. Pooled records have no support.
 */
export function emitAllocate(table: Table): Lines {
  const { id } = table;
  const fresh = `new R_${id}(${withHash(table)})`;
  if (!table.isPooled) return [`const r = ${fresh};`];
  return [
    `let r = P_${id};`,
    `if (r === null) r = ${fresh};`,
    `else { P_${id} = r.w; r.w = null; ${emitAssignFields(table)} }`,
  ];
}

/** Emits a detached record `r`, which is the end of each of its chains. */
export function emitDetachedRecord(table: Table): Lines {
  return [
    `const r = new R_${table.id}(${withHash(table)});`,
    ...inEach(hashed(table), ({ at }) => [`r.x${at} = null;`]),
  ];
}

function resize(table: Table): Lines {
  const { id, options } = table;
  const indexes = hashed(table);
  const hashes = table.hashes(options.keyColumns);
  const valuesOf = (columns: readonly number[]): string =>
    columns.map((column) => `r.c${column}`).join(', ');
  return [
    ...indexes.flatMap(({ at }) =>
      block(`function link${at}_${id}(r)`, [
        `const at = r.h${at} & M_${id}, head = H${at}_${id}[at];`,
        `r.y${at} = null; r.x${at} = head;`,
        `if (head !== null) head.y${at} = r;`,
        `H${at}_${id}[at] = r;`,
      ]),
    ),
    ...block(`function resize_${id}(size)`, [
      `const old = H_${id};`,
      `H_${id} = new Array(size).fill(null); M_${id} = size - 1;`,
      ...indexes.map(({ at }) => `H${at}_${id} = new Array(size).fill(null);`),
      ...block('for (let head of old)', [
        ...block('while (head !== null)', [
          'const r = head; head = r.x;',
          ...emitRehash(id, hashes, 'h', valuesOf(options.keyColumns)),
          `const at = r.h & M_${id}; r.x = H_${id}[at]; H_${id}[at] = r;`,
          ...inEach(indexes, ({ at, columns }) => [
            `r.h${at} = hash_${id}_x${at}(${valuesOf(columns)}); link${at}_${id}(r);`,
          ]),
        ]),
      ]),
    ]),
    ...block(`function grow_${id}()`, [
      ...emitHashUpgrade(id, hashes, `H_${id}`, 'x'),
      // An index that shared the abandoned hash must abandon it too.
      ...indexes
        .filter(({ columns }) => table.sharesChains(columns) && table.hashes(columns).length > 1)
        .map(({ at }) => `if (W_${id} !== 0 && W_${id}_x${at} === 0) W_${id}_x${at} = 1;`),
      ...indexes.flatMap(({ at, columns }) =>
        emitHashUpgrade(`${id}_x${at}`, table.hashes(columns), `H${at}_${id}`, `x${at}`),
      ),
      `resize_${id}(2 * (M_${id} + 1));`,
    ]),
  ];
}

function free(table: Table): Lines {
  if (table.options.isEvent) return [];
  const { id } = table;
  return block(`function free_${id}(r)`, [
    ...emitUnlink(table),
    ...(table.isPooled ? [`r.w = FR_${id}; FR_${id} = r;`] : []),
  ]);
}

/**
 * Emits statements that clear the references of record `r`, so that the pool keeps no values alive.
 */
export function emitClearFields(table: Table): string {
  return range(table.arity)
    .flatMap((column) => table.fields(column, ''))
    .flatMap(({ name, type }) => emitClearField(name, type))
    .join(' ');
}

/** Emits the statement, if one is needed, that clears a field of record `r`. */
export function emitClearField(name: string, type: Type | null): Lines {
  if (type?.kind === 'string') return [`r.${name} = '';`];
  return isPrimitive(type) ? [] : [`r.${name} = null;`];
}

/** Emits the removal of record `r` and returns it to the pool immediately. */
export function emitRelease(table: Table): Lines {
  const { id, isPooled } = table;
  return [
    ...emitUnlink(table),
    ...(isPooled ? [`${emitClearFields(table)} r.w = P_${id}; P_${id} = r;`] : []),
  ];
}

/** Emits the removal of record `r` from all chains. */
function emitUnlink(table: Table): Lines {
  return [...unlink(table, table.indexes), `N_${table.id} -= 1;`];
}

function unlink({ id }: Table, indexes: readonly Index[]): Lines {
  const links = inEach(indexes, ({ at, columns }) => {
    const first =
      columns.length === 0
        ? `H${at}_${id} = r.x${at};`
        : `H${at}_${id}[r.h${at} & M_${id}] = r.x${at};`;
    const last = columns.length === 0 ? ` else Z${at}_${id} = r.y${at};` : '';
    return [
      `if (r.y${at} !== null) r.y${at}.x${at} = r.x${at}; else ${first}`,
      `if (r.x${at} !== null) r.x${at}.y${at} = r.y${at};${last}`,
    ];
  });
  return [
    `const from = r.h & M_${id};`,
    `if (H_${id}[from] === r) H_${id}[from] = r.x;`,
    `else { let p = H_${id}[from]; while (p.x !== r) p = p.x; p.x = r.x; }`,
    ...links,
  ];
}
