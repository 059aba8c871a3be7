/**
 * Aggregations that can be begun before a channel: whoever reads it folds what it carries by `min` or `max`, at
 * once or after having kept it, so that of the messages which a clause sends in one tick the best of each group is
 * enough.
 */

import { defined } from '../../../src/base/assert.ts';
import { groupBy } from '../../../src/base/order.ts';
import { type Atom, type Clause, type HeadArgument, presentAtoms } from '../../../src/ir/clause.ts';
import type { Expression } from '../../../src/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { visibleIn } from '../../../src/ir/schema.ts';
import type { Column } from '../../../src/ir/type.ts';
import type { Best, ProgramProposal } from '../../../src/rewrite/program-change.ts';
import { type ChannelUse, innerChannels } from '../../shared/channel/channel-use.ts';
import { foldingFirst, plainValues } from '../../shared/channel/folding-first.ts';
import { sendsSeveral } from '../../shared/channel/several-at-once.ts';

/** Folds of one channel that are put to the conditions of the rule, by a clause that sends it. */
const FOLDS_MAX = 4;

export function* aggregations(program: Program): Iterable<ProgramProposal> {
  for (const use of innerChannels(program)) {
    const { role } = defined(use.readers[0], 'inner channels have readers');
    const folds = foldsOf(program, role, use.channel).slice(0, FOLDS_MAX);
    for (const best of folds) yield* aggregating(program, use, best);
  }
}

function* aggregating(
  program: Program,
  { channel, senders }: ChannelUse,
  best: Best,
): Iterable<ProgramProposal> {
  for (const { role, clause } of senders) {
    const args = folded(clause, best);
    if (args === null || !sendsSeveral(program, role, clause, best.columns)) continue;
    const names = best.columns.map((at) => defined(channel.columns[at], 'its column').name);
    yield {
      at: role.name,
      change: { kind: 'aggregate', channel: channel.name, clause: clause.id, best },
      after: foldingFirst(program, clause, channel.columns, args),
      summary: `${clause.id} sends the \`${best.operator}<${names.join(', ')}>\` of each \`${channel.name}\`, as its readers fold it`,
    };
  }
}

/** The head with one aggregate in the place of the columns; null where it folds already. */
function folded(clause: Clause, { operator, columns }: Best): readonly HeadArgument[] | null {
  const values = plainValues(clause);
  if (values.length === 0) return null;
  const [first = 0] = columns;
  const of = columns.map((at) => defined(values[at], 'one argument a column'));
  return clause.head.args.flatMap((arg, at): readonly HeadArgument[] => {
    if (at === first) return [{ kind: 'aggregate', aggregate: operator, of, fallback: null }];
    return columns.includes(at) ? [] : [arg];
  });
}

/** Where the columns of a channel stand in a relation; null for what isn't a column of it. */
type Carried = readonly (number | null)[];

/** By variable, the column of the channel that it has its value from. */
type Sources = ReadonlyMap<string, number>;

type Fold = Omit<Best, 'carriers'>;

/** What the role folds of the channel, with what carries it there. */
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
        const given = handedOn(clause, sources, head.columns);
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

/** Aggregates of neighbouring columns, in their order. */
function aggregatesIn(clause: Clause, sources: Sources): readonly Fold[] {
  return clause.head.args.flatMap((arg): readonly Fold[] => {
    if (arg.kind !== 'aggregate' || (arg.aggregate !== 'min' && arg.aggregate !== 'max')) return [];
    const columns = arg.of.flatMap((each) => sourceOf(each, sources) ?? []);
    const isRow = columns.every((column, offset) => column === (columns[0] ?? 0) + offset);
    const isWhole = columns.length === arg.of.length && isRow;
    return isWhole ? [{ operator: arg.aggregate, columns }] : [];
  });
}

/** Lattice columns that keep the best. */
function mergesIn(clause: Clause, sources: Sources, head: readonly Column[]): readonly Fold[] {
  return plainValues(clause).flatMap((value, at): readonly Fold[] => {
    const column = sourceOf(value, sources);
    const type = head[at]?.type;
    const kind = type?.kind === 'lattice' ? type.lattice.kind : null;
    const isFold = column !== null && (kind === 'min' || kind === 'max');
    return isFold ? [{ operator: kind, columns: [column] }] : [];
  });
}

function handedOn(clause: Clause, sources: Sources, head: readonly Column[]): Carried {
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
