/** The operators through which a flow meets the world: sockets, streams, timers and printing. */

import { at as itemAt } from '../../../base/assert.ts';
import { camelCase } from '../../../base/unused-name.ts';
import { declarationOf } from './captures.ts';
import type { Operator } from './flow.ts';
import { PANICS, refuse, unsupported } from './messages.ts';
import { isScalar } from './rust/context.ts';
import { PRINTED } from './rust/interpreter.ts';
import { itemOf, primitive } from './rust/operations.ts';
import { descendants, lastName, operands, optional } from './rust/syntax.ts';
import { continued, type Site } from './site.ts';
import { type Branch, columnsOf, qualifiersOf, readEntry, type Stream, Table } from './streams.ts';
import { membersOf } from './system.ts';
import {
  type Atom,
  apply,
  atom,
  constant,
  type Literal,
  ME,
  type Relation,
  type Term,
  type Variable,
  variable,
  variablesOf,
} from './terms.ts';
import {
  ANY,
  alternatives,
  alternativesMax,
  CLIENT,
  filled,
  halves,
  holesOf,
  INT,
  mapFields,
  NATURAL,
  printType,
  STRING,
  shapeOf,
  type Type,
  typeName,
  unify,
} from './types.ts';
import { fresh, pairOf, scalar, termsIn, tuple, typeOf, type Value } from './values.ts';

const CLIENT_ADDRESS: Type = { kind: 'address', role: CLIENT };

/** The name by which the wiring file's `requests` refers to a message. */
function messageName(type: Type): string {
  return (type.kind === 'product' && (type.variant || type.name)) || 'message';
}

function lowerFirst(name: string): string {
  return `${name.charAt(0).toLowerCase()}${name.slice(1)}`;
}

/** The addresses inside a client's message are taken to be those of clients. */
function fromClient(type: Type): Type {
  if (type.kind === 'address') return CLIENT_ADDRESS;
  if (type.kind === 'product') return { ...type, fields: mapFields(type.fields, fromClient) };
  return 'item' in type ? { ...type, item: fromClient(type.item) } : type;
}

/**
 * Returns a branch for each kind of message of `type` that clients send. `stream` names a channel
 * within the process. `toItem` makes the item of the branch.
 */
function requests(
  site: Site,
  type: Type,
  stream: string | undefined,
  toItem: (message: Value, sender: Value) => Value,
): Stream {
  const { system, tables, round, role } = site.state;
  const kinds = alternatives(type).map(fromClient);
  if (kinds.length > alternativesMax) {
    const why = 'each combination of the variants in it becomes a channel';
    refuse(site.at, `a message type with over ${alternativesMax} forms`, why, 'nest fewer enums');
  }
  if (holesOf(type).length > 0) {
    const help = 'to change that, annotate the parameter of the next closure';
    site.warnOfAssumption('values whose type no use reveals are taken to be integers', help);
  }
  return kinds.flatMap((message) => {
    const name = messageName(message);
    const isLocal = stream !== undefined;
    if (!isLocal) round.accepted.add(name);
    if (!isLocal && !tables.isRequest(name)) return [];
    const value = fresh(message);
    const sender = variable('sender', CLIENT_ADDRESS);
    const id = variable('id', NATURAL);
    const isVariant = message.kind === 'product' && message.variant !== '';
    // The variables are the columns, so a pattern that names one later also names its column.
    const fields = termsIn(value, site.at).flatMap(variablesOf);
    const columns = [...fields.map(asSent), sender, id];
    const direction = system.roles.length > 1 ? [camelCase('To', role.name)] : [];
    const relation: Relation = {
      kind: 'channel',
      name: isLocal && !isVariant ? stream : lowerFirst(name),
      qualifiers: [...qualifiersOf(message), ...direction],
      columns,
    };
    tables.channels.set(relation, { from: CLIENT, to: role.name, isLocal, message, at: site.at });
    const identity = { terms: [sender, id], lasting: true };
    const request = atom(relation, columns);
    const sets = fields.flatMap((field, index) =>
      field.type.kind === 'set' ? [gathered(site, request, index, field)] : [],
    );
    const item = toItem(value, scalar(sender, CLIENT_ADDRESS));
    return [{ ...site.always, body: [request, ...sets], value: item, identity, replays: false }];
  });
}

/** Clients send a set as a list, because a workload cannot make sets. */
function asSent(field: Variable): Variable {
  const { name, type } = field;
  return type.kind === 'set' ? variable(name, { kind: 'list', item: type.item }) : field;
}

/** Returns an atom that binds `set` to the items of the list in column `index` of a request. */
function gathered(site: Site, request: Atom, index: number, set: Variable): Atom {
  // A request ends in its sender and its id.
  const key = request.args.slice(-2).flatMap(variablesOf);
  const column = { name: set.name, type: set.type, lattice: printType(set.type) };
  const name = `${request.relation.name}_${set.name || 'set'}`;
  const relation: Relation = { kind: 'relation', name, columns: [...key, column] };
  const item = variable('x', ANY);
  const each: Literal = { kind: 'each', pattern: item, of: itemAt(request.args, index) };
  site.emit(':-', atom(relation, [...key, apply('{}')]), [request]);
  site.emit(':-', atom(relation, [...key, apply('{}', item)]), [request, each]);
  return atom(relation, [...key, set]);
}

function succeeded(value: Value): Value {
  return tuple([value], 'Result', 'Ok');
}

/** `source_stream_serde`: the requests of clients, and the messages that any role sends here. */
export function receive(site: Site): Stream {
  const { system, role } = site.state;
  const type = filled(site.inferred(() => system.crate.typeAt(site.operator.types[0])));
  system.crate.checkSerialized(type);
  const otherSockets = role.flow.operators.filter(
    (other) => other.kind === site.operator.kind && other !== site.operator,
  );
  const takesSameType = (socket: Operator): boolean =>
    typeName(filled(system.inferred.get(socket) ?? ANY)) === typeName(type);
  if (typeName(type) !== '' && otherSockets.some(takesSameType)) {
    const why = 'a member has one address, and the type of a message selects its socket';
    const help = 'give each socket its own enum';
    refuse(site.at, 'a second socket for one type of message', why, help);
  }
  const delivered = fromRoles(site, type, otherSockets.length === 0);
  const requested = requests(site, type, undefined, (message, sender) => tuple([message, sender]));
  const messages = [...requested, ...delivered];
  return expectsPairs(site)
    ? messages
    : messages.map((branch) => ({ ...branch, value: succeeded(branch.value) }));
}

/** Returns the messages of `type` that roles send here. They reveal the type of a sole socket. */
function fromRoles(site: Site, type: Type, isSoleSocket: boolean): Stream {
  const { system, tables, role } = site.state;
  const links = [...tables.links.values()].filter(({ to }) => to === role.name);
  const entries = links.flatMap(({ table }) => [...table.entries.values()]);
  return entries.flatMap((entry) => {
    const [message] = halves(entry.type);
    const name = typeName(message);
    if (type.kind === 'hole' && isSoleSocket) {
      unify(type, name === '' ? message : system.crate.typeNamed(name));
    }
    if (name !== typeName(type)) return [];
    const branch = readEntry(entry, site.operator.statement);
    const sender = termsIn(branch.value, site.at).slice(-1);
    const identity = branch.identity && {
      ...branch.identity,
      terms: [...sender, ...branch.identity.terms],
    };
    return [{ ...branch, identity, replays: false, messages: [shapeOf(message)] }];
  });
}

/** In early versions of Hydroflow a socket yields pairs, not `Result`s. The next closure tells. */
function expectsPairs({ state, operator }: Site): boolean {
  const next = state.role.flow.operators.find(({ inputs }) =>
    inputs.some(({ from }) => from === operator),
  );
  const closureOfTuple = /^(move\s*)?\|\s*&?\(/;
  return closureOfTuple.test(next?.args[0]?.text ?? '');
}

/** `source_stream`: a channel within the process, whose other end becomes the clients. */
export function receiveLocally(site: Site): Stream {
  const { system, role } = site.state;
  const argument = site.argument(0);
  const name = argument.text.replace(/\W+/g, '_').replace(/^[\d_]+|_+$/g, '') || 'input';
  const type = site.inferred(() => {
    const declaration = declarationOf(role, argument.text, argument);
    const generic =
      declaration && descendants(declaration).find((node) => node.type === 'type_arguments');
    const [item] = operands(generic);
    return system.crate.typeAt(item?.type === 'type_binding' ? optional(item, 'type') : item);
  });
  const help = 'to connect two flows, use `dest_sink_serde` and `source_stream_serde`';
  site.warnOfAssumption(`clients are taken to feed \`${name}\``, help, argument);
  return requests(site, filled(type), name, (message) => message);
}

/** `source_stdin`: each line is a request. */
export function readLines(site: Site): Stream {
  return requests(site, STRING, 'stdin', succeeded);
}

export function interval(site: Site): Stream {
  const argument = site.argument(0);
  const periods = site.explore(site.always, ({ interpreter }) =>
    primitive(interpreter.evaluate(argument), INT, argument),
  );
  return periods.map(({ literals, result }) => {
    if (literals.length > 0) unsupported(argument, 'a period that is not a constant');
    const name = site.operator.label === undefined ? 'interval' : site.name('timer');
    const timer: Relation = { kind: 'timer', name, columns: [], period: result.term };
    const identity = { terms: [], lasting: false };
    return { ...site.always, body: [atom(timer, [])], identity, replays: false };
  });
}

/** `source_iter` and `initialize`: items of the first tick. */
export function firstTick(site: Site): Stream {
  const { start } = site.state;
  const first: Branch = {
    ...site.always,
    body: [atom(start, [])],
    identity: { terms: [], lasting: true },
    replays: false,
  };
  site.emit('init', atom(start, []), []);
  if (site.operator.kind === 'initialize') return [first];
  const argument = site.argument(0);
  const stream = site.transform([first], (_, { interpreter, context }) =>
    itemOf(context, interpreter.evaluate(argument), argument),
  );
  const isData = ({ body, value }: Branch): boolean =>
    body.length === 1 && termsIn(value, site.at).every(({ kind }) => kind === 'constant');
  if (stream.length === 0 || !stream.every(isData)) return stream;
  const table = site.table('');
  const isCounted = site.state.system.givesIdentity.has(site.operator);
  for (const [index, branch] of stream.entries()) {
    const identity = isCounted ? { terms: [constant(index)], lasting: true } : undefined;
    site.emit('init', table.headFor({ ...branch, identity }, []), []);
  }
  return table.read(site.operator.statement);
}

/** Emits the clause that sends the items of a branch. `stream` names a channel within the process. */
function sendTo(
  site: Site,
  branch: Branch,
  to: string,
  destination: Term,
  source: readonly number[],
  stream?: string,
): void {
  const { system, tables, role, clauses } = site.state;
  const message = typeOf(branch.value, site.at);
  const key = [role.name, to, stream].join();
  // The table creates the channel without a name, which it gets below.
  const describe = (): Omit<Relation, 'columns'> => ({ kind: 'channel', name: '' });
  const changed = (): void => {
    tables.changed = true;
  };
  const link = tables.links.get(key) ?? { to, table: new Table(describe, changed) };
  tables.links.set(key, link);
  const sender = scalar(ME, { kind: 'address', role: role.name });
  const value = to === CLIENT ? branch.value : tuple([branch.value, sender]);
  const head = link.table.headFor({ ...branch, value }, source);
  const { relation } = head;
  const hasTypeName = typeName(message) !== '';
  const name = hasTypeName ? lowerFirst(messageName(message)) : camelCase(role.name, 'to', to);
  relation.name = stream ?? name;
  const ends = [camelCase('From', role.name), camelCase('To', to)];
  const direction = system.roles.length > 1 ? ends : [to === CLIENT ? 'Reply' : 'FromPeer'];
  relation.qualifiers = [...qualifiersOf(message), ...direction];
  const senderColumn =
    to === CLIENT ? undefined : relation.columns[columnsOf(branch.value, site.at).length];
  if (senderColumn !== undefined) senderColumn.name = 'sender';
  const isLocal = stream !== undefined;
  tables.channels.set(relation, { from: role.name, to, isLocal, message, at: site.at });
  clauses.push({ kind: ':~', head, destination, body: branch.body, at: branch.at });
  if (branch.replays) {
    const help =
      'an item that stays true is not sent again; to send it again, `cross_join` it with a request or a `source_interval`';
    const warning = 'DFIR repeats this output in every tick, and the import sends it once';
    site.warnOfDifference(warning, help, branch.at);
  }
}

/** `dest_sink_serde`: each kind of message, sender role and receiver role is a channel. */
export function send(site: Site): Stream {
  const { system, round, role } = site.state;
  const input = site.input();
  for (const [index, branch] of input.entries()) {
    round.attempt(() => {
      const [message, address] = pairOf(branch.value, 'the input of `dest_sink_serde`', site.at);
      if (address.kind === 'scalar') unify(address.type, CLIENT_ADDRESS);
      if (!isScalar(address, 'address')) {
        const help = 'declare it as a `SocketAddr`, or give its value in a wiring file';
        refuse(branch.at, 'this destination', 'it is not known to be an address', help);
      }
      const type = typeOf(message, site.at);
      system.crate.checkSerialized(type);
      round.sent.add(messageName(type));
      const isCounted = address.type.role !== CLIENT && system.countedMessages.has(shapeOf(type));
      if (isCounted) site.requireIdentities([branch]);
      const sent = { ...branch, value: message, identity: isCounted ? branch.identity : undefined };
      const source = [role.flow.operators.indexOf(site.operator), index];
      sendTo(site, sent, address.type.role, address.term, source);
      return [];
    });
  }
  return [];
}

/** Sends the items of a branch to every client. */
function publish(site: Site, branch: Branch, name: string): void {
  const client = variable('c', CLIENT_ADDRESS);
  const body = [...branch.body, atom(membersOf(CLIENT), [client])];
  sendTo(site, { ...branch, body, identity: undefined }, CLIENT, client, [], name);
}

/** `dest_sink`: a channel within the process, whose other end becomes the clients. */
export function sendLocally(site: Site): Stream {
  const argument = site.argument(0);
  const name = argument.type === 'identifier' ? lastName(argument) : 'output';
  for (const branch of site.input()) publish(site, branch, name);
  return [];
}

/** `for_each` and `inspect`. Printing is the output of a flow only if it has no other. */
export function effects(site: Site): Stream {
  const { operators } = site.state.role.flow;
  const prints =
    site.operator.kind === 'for_each' && !operators.some(({ kind }) => kind.startsWith('dest_'));
  const { warnings } = site.state.round;
  return site.input().flatMap((branch) => {
    const takes = (target: string): boolean => prints || target !== PRINTED;
    const before = warnings.length;
    const outcomes = site.explore(branch, (runner) => site.call(runner, branch.value), takes);
    const panics = warnings.slice(before).some(({ message }) => message === PANICS);
    for (const outcome of outcomes) {
      for (const { target, value } of outcome.effects) {
        const isPrint = target === PRINTED;
        const name = isPrint ? site.name(PRINTED) : target;
        publish(site, continued(branch, outcome, isPrint ? branch.value : value), name);
      }
    }
    return panics ? outcomes.map((each) => continued(branch, each, branch.value)) : [branch];
  });
}
