/**
 * Finds channels whose reader takes a `min` or `max` of their columns, either directly or after
 * copying them into other relations, and adds that aggregate to a sender.
 */

import { defined } from '../../../src/base/assert.ts';
import { groupBy } from '../../../src/base/collections.ts';
import {
  type Atom,
  type Clause,
  type HeadArgument,
  presentAtoms,
} from '../../../src/language/ir/clause.ts';
import type { Expression } from '../../../src/language/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { visibleIn } from '../../../src/language/ir/schema.ts';
import type { Column } from '../../../src/language/ir/type.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import type { ClauseChange } from '../../shared/channel/channel-use.ts';
import { type ChannelUse, internalChannels } from '../../shared/channel/channel-use.ts';
import { sendsSeveral } from '../../shared/channel/multiplicity.ts';
import { aggregateBeforeSending, plainValues } from '../../shared/channel/pre-aggregation.ts';

/** Of the messages of one tick that differ only in `columns`, the clause sends only the best. */
export interface Aggregation extends ClauseChange {
  readonly operator: 'min' | 'max';
  /** Zero-based column positions, compared lexicographically. */
  readonly columns: readonly number[];
  /**
   * The channel, and the reader's relations that hold its values before aggregation. Each maps to
   * the position of each of `columns` in that relation, or null where the relation lacks the
   * column.
   */
  readonly carriers: ReadonlyMap<string, readonly (number | null)[]>;
}

/** The maximum number of aggregates tried per channel. */
const FOLDS_MAX = 4;

export function* proposeAggregations(program: Program): Iterable<PassProposal<Aggregation>> {
  for (const use of internalChannels(program)) {
    const { role } = defined(use.readers[0], 'an internal channel has a reader');
    const folds = foldsOf(program, role, use.channel).slice(0, FOLDS_MAX);
    for (const best of folds) yield* proposeForSenders(program, use, best);
  }
}

function* proposeForSenders(
  program: Program,
  { channel, senders }: ChannelUse,
  best: Best,
): Iterable<PassProposal<Aggregation>> {
  for (const { role, clause } of senders) {
    const args = aggregatingHead(clause, best);
    if (args === null || !sendsSeveral(program, role, clause, best.columns)) continue;
    const names = best.columns.map((at) => defined(channel.columns[at], 'its column').name);
    yield {
      at: role.name,
      change: { channel: channel.name, clause: clause.id, ...best },
      after: aggregateBeforeSending(program, clause, channel.columns, args),
      summary: `${clause.id} sends only the \`${best.operator}<${names.join(', ')}>\` of each group of \`${channel.name}\` messages`,
    };
  }
}

/**
 * Replaces the columns in the head by one aggregate. Returns null if the head already aggregates.
 */
function aggregatingHead(
  clause: Clause,
  { operator, columns }: Best,
): readonly HeadArgument[] | null {
  const values = plainValues(clause);
  if (values.length === 0) return null;
  const [first = 0] = columns;
  const of = columns.map((at) => defined(values[at], 'one argument a column'));
  return clause.head.args.flatMap((arg, at): readonly HeadArgument[] => {
    if (at === first) return [{ kind: 'aggregate', aggregate: operator, of, fallback: null }];
    return columns.includes(at) ? [] : [arg];
  });
}

/** For each column of a relation, the channel column that it copies, or null. */
type Carried = readonly (number | null)[];

/** For each variable, the channel column that binds it. */
type Sources = ReadonlyMap<string, number>;

/** An aggregation by the reader, before a sending clause is chosen. */
type Best = Omit<Aggregation, keyof ClauseChange>;

type Fold = Omit<Best, 'carriers'>;

/** Follows the channel's columns through the role's relations, and collects their aggregates. */
function foldsOf(program: Program, role: Role, channel: Channel): readonly Best[] {
  const carried = new Map<string, Carried>([[channel.name, [...channel.columns.keys()]]]);
  const found: Fold[] = [];
  for (const [relation, columns] of carried) {
    for (const clause of role.clauses) {
      for (const atom of presentAtoms(clause, relation)) {
        const sources = sourcesIn(atom, columns);
        found.push(...aggregatesIn(clause, sources));
        const name = clause.head.relation;
        const head = visibleIn(program, role).get(name);
        if (clause.kind === 'send' || head === undefined) continue;
        found.push(...mergesIn(clause, sources, head.columns));
        const given = carriedColumns(clause, sources, head.columns);
        if (given.some((each) => each !== null) && !carried.has(name)) carried.set(name, given);
      }
    }
  }
  const distinct = groupBy(found, (each) => JSON.stringify(each));
  return [...distinct.values()].flatMap(([fold]) =>
    fold === undefined ? [] : [{ ...fold, carriers: carriersOf(carried, fold.columns) }],
  );
}

function carriersOf(
  carried: ReadonlyMap<string, Carried>,
  columns: readonly number[],
): Best['carriers'] {
  const places = [...carried].map(([relation, own]) => {
    const at = columns.map((column) => (own.includes(column) ? own.indexOf(column) : null));
    return [relation, at] as const;
  });
  return new Map(places.filter(([, at]) => at.some((each) => each !== null)));
}

/** Finds `min` and `max` aggregates over consecutive columns of the channel. */
function aggregatesIn(clause: Clause, sources: Sources): readonly Fold[] {
  return clause.head.args.flatMap((arg): readonly Fold[] => {
    if (arg.kind !== 'aggregate' || (arg.aggregate !== 'min' && arg.aggregate !== 'max')) return [];
    const columns = arg.of.flatMap((each) => sourceOf(each, sources) ?? []);
    const isRow = columns.every((column, offset) => column === (columns[0] ?? 0) + offset);
    const isWhole = columns.length === arg.of.length && isRow;
    return isWhole ? [{ operator: arg.aggregate, columns }] : [];
  });
}

/** Finds columns of the channel that flow into a `min` or `max` lattice column. */
function mergesIn(clause: Clause, sources: Sources, head: readonly Column[]): readonly Fold[] {
  return plainValues(clause).flatMap((value, at): readonly Fold[] => {
    const column = sourceOf(value, sources);
    const type = head[at]?.type;
    const kind = type?.kind === 'lattice' ? type.lattice.kind : null;
    const isFold = column !== null && (kind === 'min' || kind === 'max');
    return isFold ? [{ operator: kind, columns: [column] }] : [];
  });
}

function carriedColumns(clause: Clause, sources: Sources, head: readonly Column[]): Carried {
  return plainValues(clause).map((value, at) =>
    head[at]?.type.kind === 'lattice' ? null : sourceOf(value, sources),
  );
}

function sourcesIn(atom: Atom, columns: Carried): Sources {
  return new Map(
    atom.args.flatMap((arg, at) => {
      const column = columns[at] ?? null;
      return arg.kind === 'variable' && column !== null ? [[arg.name, column] as const] : [];
    }),
  );
}

function sourceOf(value: Expression, sources: Sources): number | null {
  return value.kind === 'variable' ? (sources.get(value.name) ?? null) : null;
}
