/** Writes a class as a durable state machine on one server, which runs one update in each tick. */

import { defined } from '../../../base/assert.ts';
import type { Call } from '../../../language/ir/notation.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import { type ClassModel, cellNamed, type Method } from '../model.ts';
import { and, binary, constantOf } from '../term.ts';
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
  shortName,
  signature,
} from './service.ts';

export function emitSingleServer(model: ClassModel): Service {
  const names = new Names(['server', 'waitingCall', 'runningCall']);
  const channels = requestChannels(model, names);
  const relations = new Map(
    model.cells.map(({ name }) => [name, names.fresh(`${shortName(name)}State`)]),
  );
  const relationOf = (cell: string): string => defined(relations.get(cell), 'cells have relations');
  /** For each cell and number of keys, the relation that lists what this tick overwrites. */
  const overwritten = new Map(model.cells.map(({ name }) => [name, new Map<number, string>()]));

  const access = ({ function: name }: Call): Access | undefined => {
    if (!relations.has(name)) return undefined;
    return lastColumn(relationOf(name), 'max', printExpression(cellNamed(model, name).initial));
  };

  const query = (method: Method, channel: string): readonly string[] => {
    const clauses = new Clauses(callsIn(channel, method), names, access);
    clauses.add(`${channel}Reply`, ['req', ...method.results.map(({ term }) => term)], ':~');
    return clauses.lines;
  };

  const update = (method: Method, channel: string): readonly string[] => {
    const named = (suffix: string): string => names.fresh(channel + suffix);
    const waits = named('Waits');
    const runs = named('Runs');
    const result = named('Result');
    const due = named('Due');
    const root = callsIn(runs, method);
    const clauses = new Clauses(root, names, access);
    for (const { cell, keys, guard, value } of method.writes) {
      const byLength = overwritten.get(cell);
      const old = byLength?.get(keys.length) ?? names.fresh(`${shortName(cell)}Written`);
      byLength?.set(keys.length, old);
      clauses.add(old, keys, ':-', guard);
      // An initial value needs no fact, so deleted entries take no space.
      const isStored = and(guard, binary('!=', value, cellNamed(model, cell).initial));
      if (constantOf(isStored) !== false)
        clauses.add(relationOf(cell), [...keys, value], ':+', isStored);
    }
    clauses.add(result, ['c', 'req', ...method.results.map(({ term }) => term)], ':+');
    const whole = (name: string): string => atom(name, ...root.columns);
    const any = (name: string): string =>
      atom(name, 'c', 'req', ...method.parameters.map(() => '_'));
    const isDone = atom(result, 'c', 'req', ...method.results.map(() => '_'));
    const row = ['req', ...namesOf(method.results)];
    return [
      `durable relation ${signature(result, ...requestId, ...method.results)}`,
      `${whole(waits)} :- ${whole(channel)}, !${isDone}`,
      `${whole(waits)} :+ ${whole(waits)}, !runningCall(c, req, "${channel}")`,
      `waitingCall(c, req, "${channel}") :- ${any(waits)}`,
      `${whole(runs)} :- ${whole(waits)}, runningCall(c, req, "${channel}")`,
      ...clauses.lines,
      `persist ${result}`,
      `${due}(c, req) :+ ${any(runs)}`,
      `${due}(c, req) :+ ${any(channel)}, ${isDone}`,
      `${atom(`${channel}Reply@c`, ...row)} :~ ${due}(c, req), stable ${atom(result, 'c', ...row)}`,
    ];
  };

  const handlers = [...channels].flatMap(([method, channel]) => [
    '',
    `// ${atom(method.name, ...namesOf(method.parameters))}`,
    ...(method.writes.length > 0 ? update : query)(method, channel),
  ]);
  const state = model.cells.flatMap(({ name, keys, type }) => {
    const columns = [...keyColumns(keys), { name: 'x', type }];
    const fact = atom(relationOf(name), ...namesOf(columns));
    const unchanged = [...(overwritten.get(name) ?? [])].map(
      ([length, old]) => `!${atom(old, ...namesOf(columns).slice(0, length))}`,
    );
    return [
      `durable relation ${signature(relationOf(name), ...columns)}`,
      `${fact} :+ ${[fact, ...unchanged].join(', ')}`,
    ];
  });
  const text = formatted([
    `// The class ${model.name} on one server, written by \`optimize lift --single-server\`.`,
    '// Each tick runs one update. Its result is kept, so a retry does not run it again.',
    '',
    'role client external',
    'role server {',
    ...state,
    'runningCall(min<c, req, method>) :- waitingCall(c, req, method)',
    ...handlers,
    '}',
    '',
    ...clientInterface(model, channels, 'server', null),
  ]);
  return { text, channels };
}
