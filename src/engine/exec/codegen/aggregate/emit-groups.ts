/**
 * Emits the hash table of an aggregate whose groups are generated records.
 *
 * A group is found by the hash of its plain values and updated in place for each inserted or
 * deleted row. Changed groups are flushed to the head relation once per tick.
 */
import { defined } from '../../../../base/assert.ts';
import { emitEquals } from '../emit-expression.ts';
import { block, type Lines } from '../js-source.ts';
import { emitDerivation, type ModuleContext, targetOf } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { countsSolutions } from '../plan/solutions.ts';
import { emitHashFunction, emitHashUpgrade, emitRehash, hashesOf } from '../storage/emit-hash.ts';
import { emitClearField } from '../storage/emit-records.ts';

/** The fields and update code of one kind of aggregate, as JavaScript over the group record `r`. */
export interface GroupKind {
  /** Statements that initialize the fields of an empty group. */
  readonly fields: string;
  /** Parameter names for the aggregated values of a row. */
  readonly parameters: readonly string[];
  /** Statements that insert the row (`sg` is 1) or delete it (`sg` is -1). */
  readonly update: Lines;
  /**
   * Statements that report the group's change since the last flush to the head relation. Empty if
   * readers use only the current value.
   */
  readonly flush: Lines;
  /** The condition that the group has no rows. It is evaluated after `flush`. */
  readonly isEmpty: string;
  /** An expression for the number of facts that the group stores. */
  readonly size: string;
}

/** Returns the positions of the grouping values in a raw row. */
export function groupColumns({ head }: ClausePlan): readonly number[] {
  return head.parts.flatMap((part) => (part.kind === 'plain' ? [part.at] : []));
}

function groupNames(plan: ClausePlan): readonly string[] {
  return groupColumns(plan).map((_, at) => `g${at}`);
}

/** Emits the class of a clause's group records. */
export function emitGroupClass(plan: ClausePlan, kind: GroupKind): Lines {
  const names = groupNames(plan);
  return block(`class C_${plan.index}`, [
    ...block(`constructor(${['h', ...names].join(', ')})`, [
      ...names.map((name) => `this.${name} = ${name};`),
      `${kind.fields}${needsFlush(kind) ? ' this.isDirty = false; this.w = null;' : ''} this.h = h; this.x = null;`,
    ]),
  ]);
}

/** Whether changed groups are queued and flushed after all changes of the tick. */
function needsFlush(kind: GroupKind): boolean {
  return kind.flush.length > 0;
}

/** Emits the call that flushes changed groups, and its guard. Null if the kind never flushes. */
export function emitFlushCall(
  { index }: ClausePlan,
  kind: GroupKind,
): { readonly condition: string; readonly statement: string } | null {
  if (!needsFlush(kind)) return null;
  return { condition: `CD_${index} !== null`, statement: `flush_${index}();` };
}

/**
 * Emits the deletion (-1) or insertion (1) of the head fact of group `r`. `aggregates` are the
 * values of its aggregate columns, in head order.
 */
export function emitHeadChange(
  context: ModuleContext,
  plan: ClausePlan,
  sign: '-1' | '1',
  aggregates: readonly string[],
): Lines {
  let group = 0;
  let next = 0;
  const values: string[] = [];
  for (const column of targetOf(context, plan).options.types.keys()) {
    if (isGroupColumn(plan, column)) values.push(`r.g${group++}`);
    else values.push(defined(aggregates[next++], 'a value'));
  }
  return [`const sg = ${sign};`, ...emitDerivation(context, plan, values, 'signed')];
}

/** Whether a column of the head relation holds a plain value. An extremum may fill several. */
function isGroupColumn({ head }: ClausePlan, column: number): boolean {
  let end = 0;
  for (const part of head.parts) {
    end += part.kind === 'aggregate' && part.aggregate !== 'count' ? part.width : 1;
    if (column < end) return part.kind === 'plain';
  }
  return false;
}

/**
 * Emits the group table of clause `i`. `group_i(sg, ..)` applies a row, `flush_i()` reports changed
 * groups, `wipe_group_i()` clears the table, and `size_i()` counts the stored facts.
 *
 * `CH_i` has the buckets and `CM_i` their mask. `CN_i` counts the groups, and `CE_i` the deletions
 * from a sparse table. `CP_i` is the pool of freed records. `CD_i` and `CT_i` are the first and the
 * last changed group.
 */
export function emitGroupTable(context: ModuleContext, plan: ClausePlan, kind: GroupKind): Lines {
  const { index } = plan;
  const names = groupNames(plan);
  const types = targetOf(context, plan).options.types;
  const typeAt = types.filter((_, column) => isGroupColumn(plan, column));
  const hashes = hashesOf(typeAt, names);
  const groupOf = (record: string): string => names.map((name) => `${record}.${name}`).join(', ');
  const same = ['r.h === h'].concat(
    names.map((name, at) => emitEquals(typeAt[at] ?? null, `r.${name}`, name)),
  );
  const cleared = names.flatMap((name, at) => emitClearField(name, typeAt[at] ?? null));
  const hashAndKey = ['h', ...names];
  const hashAndKeyList = hashAndKey.join(', ');
  const reinitialize = hashAndKey.map((name) => `r.${name} = ${name};`).join(' ');
  const reset = [kind.fields.replaceAll('this.', 'r.'), ...cleared].join(' ');
  const forgetDirty = needsFlush(kind) ? `CD_${index} = null; ` : '';
  return [
    ...emitHashFunction(`group_${index}`, names.join(', '), hashes),
    `let CH_${index} = new Array(8).fill(null), CM_${index} = 7, CN_${index} = 0, CE_${index} = 0, CP_${index} = null;`,
    ...block(`function find_group_${index}(${hashAndKeyList})`, [
      `let r = CH_${index}[h & CM_${index}];`,
      `while (r !== null && !(${same.join(' && ')})) r = r.x;`,
      'return r;',
    ]),
    ...block(`function group_${index}(${['sg', ...names, ...kind.parameters].join(', ')})`, [
      `const h = hash_group_${index}(${names.join(', ')});`,
      `let r = find_group_${index}(${hashAndKeyList});`,
      ...block('if (r === null)', [
        `r = CP_${index};`,
        `if (r === null) r = new C_${index}(${hashAndKeyList});`,
        `else { CP_${index} = r.x; ${reinitialize} }`,
        `r.x = CH_${index}[h & CM_${index}]; CH_${index}[h & CM_${index}] = r;`,
        `if (++CN_${index} * ${context.plan.bucketsPerFact} > CM_${index}) grow_group_${index}();`,
      ]),
      ...kind.update,
      needsFlush(kind)
        ? `if (!r.isDirty) { r.isDirty = true; if (CD_${index} === null) CD_${index} = r; else CT_${index}.w = r; CT_${index} = r; }`
        : `if (${kind.isEmpty}) drop_group_${index}(r);`,
    ]),
    ...block(`function grow_group_${index}()`, [
      ...emitHashUpgrade(`group_${index}`, hashes, `CH_${index}`, 'x'),
      `resize_group_${index}(2 * (CM_${index} + 1));`,
    ]),
    ...block(`function resize_group_${index}(size)`, [
      `const old = CH_${index};`,
      `CH_${index} = new Array(size).fill(null); CM_${index} = size - 1;`,
      ...block('for (let head of old)', [
        ...block('while (head !== null)', [
          'const r = head; head = r.x;',
          ...emitRehash(`group_${index}`, hashes, 'h', groupOf('r')),
          `const at = r.h & CM_${index}; r.x = CH_${index}[at]; CH_${index}[at] = r;`,
        ]),
      ]),
    ]),
    ...block(`function drop_group_${index}(r)`, [
      `const at = r.h & CM_${index};`,
      `if (CH_${index}[at] === r) CH_${index}[at] = r.x;`,
      `else { let p = CH_${index}[at]; while (p.x !== r) p = p.x; p.x = r.x; }`,
      `CN_${index} -= 1;`,
      `${reset} r.x = CP_${index}; CP_${index} = r;`,
      // Shrink only after enough deletions to amortize the resize.
      `if (CM_${index} > 63 && CN_${index} < (CM_${index} >> 4) && ++CE_${index} > CM_${index}) { CE_${index} = 0; CP_${index} = null; resize_group_${index}((CM_${index} + 1) >> 1); }`,
    ]),
    ...(needsFlush(kind) ? emitFlushFunction(index, kind) : []),
    `function wipe_group_${index}() { CH_${index} = new Array(8).fill(null); CM_${index} = 7; CN_${index} = 0; ${forgetDirty}}`,
    ...block(`function size_${index}()`, [
      'let size = 0;',
      `for (const head of CH_${index}) for (let r = head; r !== null; r = r.x) size += ${kind.size};`,
      'return size;',
    ]),
  ];
}

function emitFlushFunction(index: number, kind: GroupKind): Lines {
  return [
    // The dirty list is intrusive: it usually has one group, and V8 frees the backing store of an
    // emptied array.
    `let CD_${index} = null, CT_${index} = null;`,
    ...block(`function flush_${index}()`, [
      `let next = CD_${index}; CD_${index} = null;`,
      ...block('while (next !== null)', [
        'const r = next; next = r.w; r.w = null; r.isDirty = false;',
        ...kind.flush,
        `if (${kind.isEmpty}) drop_group_${index}(r);`,
      ]),
    ]),
  ];
}

/** Emits the call that applies a row to its group. */
export function emitGroupUpdate(plan: ClausePlan, row: readonly string[], sign: string): string {
  const group = groupColumns(plan).map((at) => defined(row[at], 'a column of the row'));
  const rest = plan.head.parts.flatMap((part) =>
    part.kind === 'aggregate' && !countsSolutions(plan)
      ? row.slice(part.at, part.at + part.width)
      : [],
  );
  return `group_${plan.index}(${[sign, ...group, ...rest].join(', ')});`;
}
