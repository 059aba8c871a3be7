/** Records of a table: their class, the chains that find them, and how they come and go. */

import { isPrimitive } from '../expression-text.ts';
import { block, type Lines, list, range } from '../text.ts';
import type { Index, Table } from './table.ts';
import { betterHash, hashAgain, hashFunction } from './table-options.ts';

export function recordClass(table: Table): Lines {
  // Most indexes that share chains never get their own. A record gets their links when it is first linked.
  const inUse = table.indexes.filter(({ columns }) => !table.sharesChains(columns));
  const links = inUse.flatMap(({ at, columns }) => [
    ...(columns.length > 0 ? [`this.h${at} = 0;`] : []),
    `this.x${at} = null; this.y${at} = null;`,
  ]);
  const tuples = range(table.arity)
    .filter((column) => table.isSpread(column))
    .map((column) => {
      const items = table.fields(column, '').map(({ name }) => `this.${name}`);
      return `get c${column}() { return ${list(items)}; }`;
    });
  const state = table.options.isEvent
    ? 'this.n = 1; this.w = null;'
    : ['o', 'n', 'l', ...table.supports]
        .map((field) => `this.${field} = 0;`)
        .concat('this.w = null; this.v = null;', table.flips.length > 0 ? 'this.d = 0;' : [])
        .join(' ');
  return block(`class R_${table.id}`, [
    ...block(`constructor(${withHash(table)})`, [
      'this.x = null;',
      filled(table, 'this'),
      state,
      ...links,
    ]),
    ...tuples,
  ]);
}

export function recordText(table: Table): Lines {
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
  return [
    ...(isPooled ? [`let P_${id} = null${options.isEvent ? '' : `, FR_${id} = null`};`] : []),
    `let H_${id} = new Array(8).fill(null), M_${id} = 7, N_${id} = 0, S_${id} = 0, L_${id} = null, LT_${id} = null;`,
    ...(options.isEvent ? [] : [`let E_${id} = null, ET_${id} = null, Q_${id} = 0, F_${id} = 0;`]),
    ...heads,
  ];
}

/** The hash of the whole fact and those of its indexes, each over the columns that it needs. */
function hashFunctions(table: Table): Lines {
  const { id, keyParameters, options } = table;
  return [
    ...hashFunction(id, keyParameters, table.hashes(options.keyColumns)),
    ...hashed(table).flatMap(({ at, columns }) =>
      hashFunction(`${id}_x${at}`, names(columns), table.hashes(columns)),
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
  const condition = same(table);
  const head = `H_${id}[hash_${id}(${keyParameters}) & M_${id}]`;
  const columns = range(table.arity);
  const first =
    table.tail?.first(
      head,
      columns,
      columns.map((column) => `c${column}`),
    ) ?? head;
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
      ...beforeAdding(table),
      ...block(`for (let r = H_${id}[h & M_${id}]; r !== null; r = r.x)`, [
        `if (${condition}) { ${touched} }`,
      ]),
      `return add_${id}(${withHash(table)});`,
    ]),
  ];
}

/** Begins a function that adds the record of its parameters unless there is one: `h` is their hash. */
export function beforeAdding({ id, keyParameters, tail }: Table): Lines {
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

/** Another derivation beside those that there are changes nothing: such a record needn't be looked at when the tick ends. */
function count(table: Table): Lines {
  const { id, counts, parameters } = table;
  if (counts.length === 0) return [];
  return [
    ...block(`function have_${id}(${parameters})`, [
      ...beforeAdding(table),
      `for (let r = H_${id}[h & M_${id}]; r !== null; r = r.x) if (${same(table)}) return r;`,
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

/** Says that record `r` is the fact that the parameters are. */
export function same(table: Table): string {
  const columns = range(table.arity).map((column) => table.equal('r', column, `c${column}`));
  return columns.length === 0 ? 'true' : columns.join(' && ');
}

function add(table: Table): Lines {
  return block(`function add_${table.id}(${withHash(table)})`, [
    ...made(table),
    ...(table.options.isEvent ? [] : ['r.l = T;']),
    ...linked(table),
    `${table.listTouched('r')} ${table.mark}`,
    'return r;',
  ]);
}

/** Puts record `r` with hash `h` into all chains. */
export function linked(table: Table): Lines {
  const { id } = table;
  return [...link(table, table.indexes), `if (++N_${id} > M_${id}) grow_${id}();`];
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

/** Statements for each index that record `r` belongs in. */
function inEach(indexes: readonly Index[], text: (index: Index) => Lines): Lines {
  return indexes.flatMap((index) =>
    index.has === null ? text(index) : block(`if (${index.has})`, text(index)),
  );
}

/** `replace_id(r, ..)` makes a record say another fact, which has none; what supports it stays. */
function replace(table: Table): Lines {
  if (!table.isReplaced) return [];
  const { id, parameters, keyParameters } = table;
  return block(`function replace_${id}(r, ${parameters})`, [
    ...unlink(table, hashed(table)),
    `const h = hash_${id}(${keyParameters});`,
    `${filled(table)} F_${id} = T;`,
    ...link(table, hashed(table)),
  ]);
}

/** Gives a record the hash `h` and the parameters. */
function filled(table: Table, record = 'r'): string {
  const fields = range(table.arity).flatMap((column) => table.fields(column, `c${column}`));
  return [
    `${record}.h = h;`,
    ...fields.map(({ name, value }) => `${record}.${name} = ${value};`),
  ].join(' ');
}

/** Record `r`, new or used again. What waits for use has nothing that supports it. */
export function made(table: Table): Lines {
  const { id } = table;
  const fresh = `new R_${id}(${withHash(table)})`;
  if (!table.isPooled) return [`const r = ${fresh};`];
  return [
    `let r = P_${id};`,
    `if (r === null) r = ${fresh};`,
    `else { P_${id} = r.w; r.w = null; ${filled(table)} }`,
  ];
}

/** Record `r`, which is in no table: each of its chains ends with it. */
export function copied(table: Table): Lines {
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
          ...hashAgain(id, hashes, 'h', valuesOf(options.keyColumns)),
          `const at = r.h & M_${id}; r.x = H_${id}[at]; H_${id}[at] = r;`,
          ...inEach(indexes, ({ at, columns }) => [
            `r.h${at} = hash_${id}_x${at}(${valuesOf(columns)}); link${at}_${id}(r);`,
          ]),
        ]),
      ]),
    ]),
    ...block(`function grow_${id}()`, [
      ...betterHash(id, hashes, `H_${id}`, 'x'),
      // The first hash has failed those that shared it, too.
      ...indexes
        .filter(({ columns }) => table.sharesChains(columns) && table.hashes(columns).length > 1)
        .map(({ at }) => `if (W_${id} !== 0 && W_${id}_x${at} === 0) W_${id}_x${at} = 1;`),
      ...indexes.flatMap(({ at, columns }) =>
        betterHash(`${id}_x${at}`, table.hashes(columns), `H${at}_${id}`, `x${at}`),
      ),
      `resize_${id}(2 * (M_${id} + 1));`,
    ]),
  ];
}

function free(table: Table): Lines {
  if (table.options.isEvent) return [];
  const { id } = table;
  return block(`function free_${id}(r)`, [
    ...unlinked(table),
    ...(table.isPooled ? [`r.w = FR_${id}; FR_${id} = r;`] : []),
  ]);
}

/** Statements that make record `r` forget what it said, so that what waits for use keeps no text alive. */
export function blank(table: Table): string {
  return range(table.arity)
    .flatMap((column) => table.fields(column, ''))
    .flatMap(({ name, type }) => {
      if (type?.kind === 'string') return [`r.${name} = '';`];
      return isPrimitive(type) ? [] : [`r.${name} = null;`];
    })
    .join(' ');
}

/** Record `r` is gone, and may be used again at once. */
export function released(table: Table): Lines {
  const { id, isPooled } = table;
  return [...unlinked(table), ...(isPooled ? [`${blank(table)} r.w = P_${id}; P_${id} = r;`] : [])];
}

/** Takes record `r` out of all chains. */
function unlinked(table: Table): Lines {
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
