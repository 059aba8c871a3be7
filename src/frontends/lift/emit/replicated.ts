/** Writes a design as a program in which every replica answers every call by itself. */

import { defined } from '../../../base/assert.ts';
import type { Call } from '../../../language/ir/notation.ts';
import { printType } from '../../../language/ir/type.ts';
import { type Design, type Summary, splitKeys, summaryCalled } from '../design.ts';
import { atKeys, type Cell, cellNamed, keyVariables, type Method } from '../model.ts';
import { describeOrder, type Specification } from '../order.ts';
import { call, subterms } from '../term.ts';
import {
  gossipChannels,
  gossipNames,
  gossipStatements,
  type Table,
  tableSuffixes,
} from './gossip.ts';
import {
  type Access,
  atom,
  Clauses,
  callsIn,
  clientInterface,
  formatted,
  keyColumns,
  lastColumn,
  Names,
  namesOf,
  requestChannels,
  requestId,
  type Service,
  sender,
  shortName,
  signature,
} from './service.ts';

/** A program, and where to find the parts of its design. */
export interface Replicated extends Service {
  /** By the name of the summary. */
  readonly tables: ReadonlyMap<string, Table>;
  /** For each size, the relation whose facts are counted. */
  readonly members: ReadonlyMap<Cell, string>;
}

export function emitReplicated(spec: Specification, { summaries, couplings }: Design): Replicated {
  const names = new Names(['replica', 'replicas', ...gossipNames]);
  const channels = requestChannels(spec, names);
  const tables = new Map(
    summaries.map((summary) => [summary.name, tableFor(summary, names, spec)]),
  );
  const tableOf = ({ name }: Summary): Table => defined(tables.get(name), 'a summary has a table');
  const members = new Map<Cell, string>();

  const access = ({ function: name, args }: Call): Access | undefined => {
    const summary = summaryCalled(summaries, name);
    if (summary !== undefined) return summaryAccess(summary, tableOf(summary).name);
    const size = spec.cells.find((cell) => cell.name === name && cell.counts);
    const coupling = couplings.get(name);
    if (size === undefined) return coupling && atKeys(coupling.value, args);
    const relation = members.get(size) ?? names.fresh(shortName(name.replace(/size$/, 'member')));
    members.set(size, relation);
    return lastColumn(relation, 'count', '0');
  };

  const handle = ([method, channel]: [Method, string]): readonly string[] => {
    const clauses = new Clauses(callsIn(channel, method), names, access);
    for (const summary of summaries) {
      const request = summary.merge === 'sum' ? [spec.served ? sender : 'c', 'req'] : [];
      const deltas = summary.deltas.filter((each) => each.method === method.name);
      for (const { keys, value, guard } of deltas) {
        clauses.add(tableOf(summary).name, [...keys, ...request, value], ':-', guard);
      }
    }
    const results = method.results.map(({ term }) => term);
    if (method.writes.length === 0) clauses.add(`${channel}Reply`, ['req', ...results], ':~');
    else {
      const done = names.fresh(`${channel}Stored`);
      const row = ['req', ...namesOf(method.results)];
      clauses.lines.push(`durable relation ${signature(done, ...requestId, ...method.results)}`);
      clauses.add(done, ['c', 'req', ...results], ':+');
      clauses.lines.push(
        `${atom(`${channel}Reply@c`, ...row)} :~ stable ${atom(done, 'c', ...row)}`,
      );
    }
    return ['', `// ${atom(method.name, ...namesOf(method.parameters))}`, ...clauses.lines];
  };

  const enumerate = ([size, relation]: [Cell, string]): readonly string[] => {
    const has = cellNamed(spec, size.counts ?? '');
    const seen = names.fresh(shortName(size.name.replace(/size$/, 'key')));
    const keys = namesOf(keyColumns(has.keys));
    const sources = new Set<Table>();
    for (const term of subterms(defined(couplings.get(has.name), 'cells are coupled').value)) {
      const summary = term.kind === 'call' ? summaryCalled(summaries, term.function) : undefined;
      if (summary?.keys.length === keys.length) sources.add(tableOf(summary));
    }
    const keyClauses = [...sources].map(({ name, columns }) => {
      const args = columns.map((_, at) => keys[at] ?? '_');
      return `${atom(seen, ...keys)} :- ${atom(name, ...args)}`;
    });
    const clauses = new Clauses({ name: seen, columns: keys, identity: keys }, names, access);
    clauses.add(relation, keys, ':-', call(has.name, ...keyVariables(keys)));
    return [
      '',
      `// The entries that ${size.name} counts.`,
      `relation ${signature(seen, ...keyColumns(has.keys))}`,
      ...keyClauses,
      ...clauses.lines,
    ];
  };

  const state = [...tables.values()];
  const text = formatted([
    `// The class ${spec.name}, lifted to lattices by \`optimize lift\`.`,
    '// A replica answers as the class would after the updates that it has seen,',
    `// ${describeOrder(spec.sorted)}.`,
    '',
    `param replicas = ${spec.served?.replicas ?? 3}`,
    '',
    'role client external',
    'role replica[replicas] {',
    ...state.map(({ name, columns }) => `durable relation ${signature(name, ...columns)}`),
    ...[...channels].flatMap(handle),
    ...[...members].flatMap(enumerate),
    '',
    ...(state.length > 0 ? [...gossipStatements(state), '}', '', ...gossipChannels(state)] : ['}']),
    ...clientInterface(spec, channels, spec.sorted?.clock ?? null),
    '',
    ...state.map(({ name, columns }) => {
      const at = (node: string): string => atom(`${name}@${node}`, ...namesOf(columns));
      return `eventually ${name}Converges: ${at('p')}, replica(q) => ${at('q')}`;
    }),
  ]);
  return { text, channels, tables, members };
}

function summaryAccess({ merge, isTimed = false }: Summary, relation: string): Access {
  if (merge !== 'sum') return lastColumn(relation, 'collect', '[]');
  // The request is part of what is summed, so that equal amounts all count.
  const aggregate = (rest: readonly string[]) => `sum<${rest.toReversed().join(', ')}> default 0`;
  return { kind: 'aggregate', relation, isTimed, rest: ['from', 'n', 'x'], aggregate };
}

function tableFor(summary: Summary, names: Names, { served }: Specification): Table {
  const request = requestId.map((column) => (served ? { ...column, type: 'int' } : column));
  const { name, merge, type } = summary;
  const [keys, position] = splitKeys(summary, summary.keys);
  const element = printType(type);
  const [version, value] = type.kind === 'tuple' ? type.items.map(printType) : [];
  const lattices = {
    max: element === 'bool' ? 'or' : `max<${element}>`,
    min: `min<${element}>`,
    lex: `lex<${version}, min<${value}>>`,
    sum: 'max<int>',
  };
  const hint = shortName(name.replace(/\.has\b/, '')) + (merge === 'sum' ? 'Changes' : 'State');
  return {
    name: names.fresh(hint, ...tableSuffixes),
    columns: [
      ...keyColumns(keys),
      ...position.map((each, at) => ({ name: at === 0 ? 'time' : 'rank', type: each })),
      ...(merge === 'sum' ? request : []),
      { name: 'x', type: lattices[merge] },
    ],
    element,
  };
}
