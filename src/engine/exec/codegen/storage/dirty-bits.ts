/**
 * Emits dirty bits, which let a tick skip the statements about untouched tables in groups.
 *
 * A table's bit is set whenever one of its records is touched. A statement's guard tests the
 * changed list `E_`, the touched list `L_` or the event count `N_`, so it can hold only if the bit
 * is set.
 */

import { block, type Lines, range } from '../js-source.ts';
import type { Table } from './table.ts';

/** The number of statements that share one test of the dirty bits. */
const groupSize = 6;

/** Declares the bit words: `D` for this tick, and `A` for the start of the next. */
export function emitDirtyWords(tables: readonly Table[]): Lines {
  const words = range(wordCount(tables));
  const variables = words.map((word) => `D${word} = -1, A${word} = 0`);
  const swaps = words.map((word) => `D${word} = FIRST ? -1 : A${word}; A${word} = 0;`);
  return [`let ${variables.join(', ')};`, ...block('function swapDirtyBits()', swaps)];
}

/** Returns the number of bit words, which is at least 1. */
export function wordCount(tables: readonly Table[]): number {
  return Math.max(0, ...tables.map((table) => table.word)) + 1;
}

/** Groups the statements, and guards each group by the dirty bits of the tables that it names. */
export function guardByDirtyBits(run: Lines, tables: readonly Table[], aliases: Aliases): Lines {
  const byId = new Map(tables.map((table) => [table.id, table]));
  const lines: string[] = [];
  let group: Lines[] = [];
  let bits = new Map<number, number>();
  const close = (): void => {
    if (group.length === 0) return;
    const tests = Array.from(bits, ([word, mask]) => `(D${word} & ${mask})`);
    lines.push(...block(`if ((${tests.join(' | ')}) !== 0)`, group.flat()));
    group = [];
    bits = new Map();
  };
  for (const statement of statementsOf(run)) {
    const named = tablesIn(statement, byId, aliases);
    const isSameClause =
      clauseOf(statement) !== null && clauseOf(statement) === clauseOf(group.at(-1));
    if (named.length === 0 && isSameClause) {
      // An aggregate's flush names no table. Only the delta joins before it change its groups, so
      // it shares their guard.
      group.push(statement);
      continue;
    }
    if (named.length === 0 || isUnconditional(statement)) {
      close();
      lines.push(...statement);
      continue;
    }
    if (group.length >= groupSize && !isSameClause) close();
    group.push(statement);
    for (const table of named) bits.set(table.word, (bits.get(table.word) ?? 0) | table.bit);
  }
  close();
  return lines;
}

/**
 * Maps a merged table to its unmerged source, whose bit must be tested too: the source can change
 * while the merged table does not.
 */
export type Aliases = ReadonlyMap<Table, Table>;

/** Returns the clause index that a statement assigns to `AT`, or null. */
function clauseOf(statement: Lines | undefined): string | null {
  return /\bAT = (\d+);/.exec(statement?.join(' ') ?? '')?.[1] ?? null;
}

/** Marks a statement that must run even if no table that it names is dirty. */
export const always = '/* always */';

function isUnconditional(statement: Lines): boolean {
  return statement[0]?.includes('REDO_') === true || statement[0]?.includes(always) === true;
}

/** Returns the tables whose lists or counts a statement mentions, with their unmerged sources. */
function tablesIn(
  statement: Lines,
  byId: ReadonlyMap<string, Table>,
  aliases: Aliases,
): readonly Table[] {
  const tables = new Set<Table>();
  for (const [, id = ''] of statement.join('\n').matchAll(/\b(?:E|N|L|FR)_(\w+)\b/g)) {
    const table = byId.get(id);
    if (table === undefined) continue;
    tables.add(table);
    tables.add(aliases.get(table) ?? table);
  }
  return [...tables];
}

/** Splits lines into top-level statements by their indentation. */
function statementsOf(run: Lines): readonly Lines[] {
  const statements: string[][] = [];
  for (const line of run) {
    const last = statements.at(-1);
    if (last !== undefined && /^(\s|\})/.test(line)) last.push(line);
    else statements.push([line]);
  }
  return statements;
}
