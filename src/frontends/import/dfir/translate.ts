/**
 * Translates the flows of all roles together. What one role sends decides what another receives,
 * and flows have cycles, so rounds are repeated until no relation changes its shape.
 */

import { at as itemAt } from '../../../base/assert.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { type Operator, upstreamOf } from './flow.ts';
import { assumption, difference, malformed, refuse } from './messages.ts';
import { hasPorts, isSingleton, operators, refusedOperators } from './operators.ts';
import { pruned } from './simplify.ts';
import { isDistinct, type RoleState, Site } from './site.ts';
import { type Branch, plain, type Stream } from './streams.ts';
import { type Role, Round, type System, type Tables } from './system.ts';
import { type Clause, type Relation, sameTerm } from './terms.ts';
import { Restart } from './types.ts';
import { termsIn } from './values.ts';
import { invalidWiring } from './wiring.ts';

export interface Translated {
  readonly round: Round;
  readonly tables: Tables;
}

/**
 * Clients send the messages that the wiring file lists. Without such a list, they send each message
 * that the roles would not send by themselves.
 */
export function translate(system: System): Translated {
  const { requests, originOf } = system.wiring;
  const everything = fixpoint(system, () => true);
  const accepted = [...everything.round.accepted];
  for (const [index, name] of (requests ?? []).entries()) {
    if (accepted.includes(name) || everything.round.errors.length > 0) continue;
    const [help = `the messages are ${accepted.join(', ')}`] = didYouMean(name, accepted);
    invalidWiring(originOf(['requests', index]), `no role takes a message \`${name}\``, help);
  }
  if (requests !== undefined) return fixpoint(system, (name) => requests.includes(name));
  const isSentByRoles = (name: string): boolean => {
    if (!everything.round.sent.has(name)) return false;
    const withoutRequest = fixpoint(system, (other) => other !== name);
    return withoutRequest.round.sent.has(name);
  };
  const internal = accepted.filter(isSentByRoles);
  const translated = fixpoint(system, (name) => !internal.includes(name));
  const socket = system.roles
    .flatMap(({ flow }) => flow.operators)
    .find(({ kind }) => kind === 'source_stream_serde');
  if (socket !== undefined && internal.length > 0) {
    const asked = accepted.filter((name) => !internal.includes(name)).join(', ') || 'nothing';
    const message = `clients are taken to send ${asked}; only flows send ${internal.join(', ')}`;
    translated.round.warnings.push(
      assumption(socket.at, message, 'to change that, list the `requests` in a wiring file'),
    );
  }
  return translated;
}

const roundsMax = 400;

function fixpoint(system: System, isRequest: Tables['isRequest']): Translated {
  const empty = (): Tables => ({
    isRequest,
    local: new Map(),
    links: new Map(),
    channels: new Map(),
    changed: false,
  });
  let tables = empty();
  for (let rounds = 0; rounds < roundsMax; rounds++) {
    const round = new Round();
    tables.changed = false;
    try {
      for (const role of system.roles) translateRole(system, tables, round, role);
      if (!tables.changed) return { round, tables };
    } catch (thrown) {
      if (!(thrown instanceof Restart)) throw thrown;
      tables = empty();
    }
  }
  const help = 'check with `cargo check` that the items of each cycle keep their type';
  refuse(itemAt(system.roles, 0).flow.at, 'this flow', 'its types grow without bound', help);
}

function translateRole(system: System, tables: Tables, round: Round, role: Role): void {
  const streams = new Map<string, Stream | 'pending'>();
  const portOf = (operator: Operator, written: string): string =>
    hasPorts(operator) ? written : '';
  const keyOf = (operator: Operator, port: string): string =>
    `${role.flow.operators.indexOf(operator)} ${port}`;
  const output = (operator: Operator, written: string): Stream => {
    const port = portOf(operator, written);
    const key = keyOf(operator, port);
    const site = new Site(state, operator);
    const known = streams.get(key);
    // A cycle reads what the round before stored under the name.
    if (known === 'pending' && operator.isNamed)
      return site.table(port, `[${port}]`).read(operator.statement);
    if (known !== undefined && known !== 'pending') return known;
    streams.set(key, 'pending');
    const stream = round.attempt(() => outputOf(site, port));
    streams.set(key, stream);
    return stream;
  };
  const singleton: RoleState['singleton'] = (name, at) => {
    const operator = role.flow.outputs.get(name);
    if (operator === undefined || !isSingleton(operator)) {
      const why = 'it does not name a `fold`, a `reduce` or a `state`';
      refuse(at, `\`#${name}\``, why, 'join with the stream instead');
    }
    if (streams.get(keyOf(operator, portOf(operator, 'state'))) === 'pending') {
      const why = 'the state is read while it is computed';
      refuse(at, `\`#${name}\``, why, 'put `defer_tick()` after it, and join with that');
    }
    return output(operator, 'state');
  };
  const start: Relation = { kind: 'relation', name: 'start', columns: [] };
  const state: RoleState = { system, tables, round, role, clauses: [], start, output, singleton };
  round.clauses.set(role.name, state.clauses);
  // The translation starts at the sinks, and each operator asks for its inputs.
  const edges = role.flow.operators.flatMap(({ inputs }) => inputs);
  const feeders = new Set(edges.map(({ from }) => from));
  const clausesOf = new Map<Operator, readonly Clause[]>();
  for (const operator of role.flow.operators) {
    const before = state.clauses.length;
    if (!feeders.has(operator) && !hasPorts(operator)) output(operator, '');
    clausesOf.set(operator, state.clauses.slice(before));
  }
  // An output that no item reaches has no clause in the result, so only its source can show it.
  const sent = new Set(
    pruned(state.clauses)
      .filter(({ kind }) => kind === ':~')
      .map(({ head }) => head),
  );
  for (const [{ kind, args, at }, clauses] of clausesOf) {
    const isOutput =
      kind.startsWith('dest_') || (kind === 'for_each' && /send\w*\(/.test(`${args[0]?.text}`));
    if (!isOutput || clauses.some(({ head }) => sent.has(head))) continue;
    const message = 'this output can never fire, and is left out';
    round.warnings.push(difference(at, message, 'check that some source feeds it'));
  }
}

/** Translates an operator, and stores its output in a relation if the source gives it a name. */
function outputOf(site: Site, port: string): Stream {
  const { operator, state } = site;
  const translation = operators.get(operator.kind) ?? unknown(operator);
  // An identity would grow with each pass through a cycle, unless an operator on it makes a set.
  const hasIdentity =
    state.system.givesIdentity.has(operator) &&
    (isDistinct(operator) || !upstreamOf(operator, isDistinct).has(operator));
  const stream = translation(site, port).map((branch) => (hasIdentity ? branch : plain(branch)));
  const isCyclic = upstreamOf(operator).has(operator);
  if (!operator.isNamed || (!isCyclic && !deservesRelation(operator, stream))) return stream;
  return site.store(site.table(port, `[${port}]`), stream);
}

/** A name needs no relation if it stands for several channels, or for a relation of that name. */
function deservesRelation(operator: Operator, stream: Stream): boolean {
  const isCopy = ({ body: [only, another], value }: Branch): boolean =>
    only?.kind === 'atom' &&
    another === undefined &&
    only.relation.name === operator.label &&
    termsIn(value, operator.at).every((term, index) => sameTerm(term, only.args[index]));
  const isSocket = [...upstreamOf(operator), operator].every(({ kind }) =>
    /^(source_stream\w*|map|inspect|tee)$/.test(kind),
  );
  const isWrapped = stream.some(({ value }) => value.kind === 'sequence');
  const isSeveralChannels = isSocket && stream.length > 1;
  return !hasPorts(operator) && !isWrapped && !stream.every(isCopy) && !isSeveralChannels;
}

function unknown({ kind, at }: Operator): never {
  const [, why, instead] = refusedOperators.find(([kinds]) => kinds.includes(kind)) ?? [];
  if (why !== undefined && instead !== undefined) refuse(at, `\`${kind}\``, why, instead);
  const [help] = didYouMean(kind, operators.keys());
  if (help !== undefined) malformed(at, `the importer knows no operator \`${kind}\``, help);
  // Each release of DFIR adds operators, so an unknown name may well be valid.
  const list = 'docs/reference/importing.md#operators lists those that are imported';
  refuse(at, `\`${kind}\``, 'this operator is unsupported', list);
}
