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
  const overwritten: { cell: string; keyCount: number; relation: string }[] = [];
  const overwrittenRelation = (cell: string, keyCount: number): string => {
    const known = overwritten.find((entry) => entry.cell === cell && entry.keyCount === keyCount);
    if (known !== undefined) return known.relation;
    const relation = names.fresh(`${shortName(cell)}Written`);
    overwritten.push({ cell, keyCount, relation });
    return relation;
  };

  const access = ({ function: name }: Call): Access | undefined => {
    if (!relations.has(name)) return undefined;
    return lastColumn(relationOf(name), 'max', printExpression(cellNamed(model, name).initial));
  };

  const query = (method: Method, channel: string): readonly string[] => {
    const clauses = new Clauses(callsIn(channel, method), names, access);
    clauses.add(`${channel}Reply`, ['req', ...method.results.map(({ term }) => term)], ':~');
    return clauses.lines;
  };

  /** A call waits until it is the least one, runs, and is answered once its result is on disk. */
  const update = (method: Method, channel: string): readonly string[] => {
    const named = (suffix: string): string => names.fresh(channel + suffix);
    const waits = named('Waits');
    const runs = named('Runs');
    const result = named('Result');
    const due = named('Due');
    const root = callsIn(runs, method);
    const clauses = new Clauses(root, names, access);
    for (const { cell, keys, guard, value } of method.writes) {
      clauses.add(overwrittenRelation(cell, keys.length), keys, ':-', guard);
      // An initial value needs no fact, so deleted entries take no space.
      const isStored = and(guard, binary('!=', value, cellNamed(model, cell).initial));
      if (constantOf(isStored) !== false)
        clauses.add(relationOf(cell), [...keys, value], ':+', isStored);
    }
    clauses.add(result, ['c', 'req', ...method.results.map(({ term }) => term)], ':+');
    const withArgs = (name: string): string => atom(name, ...root.columns);
    const withAnyArgs = (name: string): string =>
      atom(name, 'c', 'req', ...method.parameters.map(() => '_'));
    const isDone = atom(result, 'c', 'req', ...method.results.map(() => '_'));
    const isRunning = `runningCall(c, req, "${channel}")`;
    const row = ['req', ...namesOf(method.results)];
    return [
      `durable relation ${signature(result, ...requestId, ...method.results)}`,
      `${withArgs(waits)} :- ${withArgs(channel)}, !${isDone}`,
      `${withArgs(waits)} :+ ${withArgs(waits)}, !${isRunning}`,
      `waitingCall(c, req, "${channel}") :- ${withAnyArgs(waits)}`,
      `${withArgs(runs)} :- ${withArgs(waits)}, ${isRunning}`,
      ...clauses.lines,
      `persist ${result}`,
      `${due}(c, req) :+ ${withAnyArgs(runs)}`,
      `${due}(c, req) :+ ${withAnyArgs(channel)}, ${isDone}`,
      `${atom(`${channel}Reply@c`, ...row)} :~ ${due}(c, req), stable ${atom(result, 'c', ...row)}`,
    ];
  };

  const handlers: string[] = [];
  for (const [method, channel] of channels) {
    const clauses = method.writes.length > 0 ? update(method, channel) : query(method, channel);
    handlers.push('', `// ${atom(method.name, ...namesOf(method.parameters))}`, ...clauses);
  }
  // A fact stays until a write overwrites its keys.
  const state = model.cells.flatMap(({ name, keys, type }) => {
    const columns = [...keyColumns(keys), { name: 'x', type }];
    const variables = namesOf(columns);
    const fact = atom(relationOf(name), ...variables);
    const body = [fact];
    for (const { cell, keyCount, relation } of overwritten)
      if (cell === name) body.push(`!${atom(relation, ...variables.slice(0, keyCount))}`);
    const declaration = `durable relation ${signature(relationOf(name), ...columns)}`;
    return [declaration, `${fact} :+ ${body.join(', ')}`];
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
