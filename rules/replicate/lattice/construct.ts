/** Builds the replicas of a store, and the gossip between them. */

import { at } from '../../../src/base/assert.ts';
import { unusedName } from '../../../src/base/unused-name.ts';
import {
  atom,
  binary,
  call,
  holds,
  is,
  lacks,
  now,
  persistWhile,
  plain,
  sendToSelf,
  variables,
  volatile,
} from '../../../src/language/ir/build.ts';
import type { Atom, Clause, HeadArgument, Literal } from '../../../src/language/ir/clause.ts';
import { changeRole, dropUnusedVariables } from '../../../src/language/ir/edit.ts';
import { type Expression, int, variable } from '../../../src/language/ir/expression.ts';
import { namesIn } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Relation } from '../../../src/language/ir/program.ts';
import { isExternal } from '../../../src/language/ir/schema.ts';
import type { Store } from '../../../src/language/ir/stale.ts';
import { type Column, INT } from '../../../src/language/ir/type.ts';
import type { GossipNames, Replicated } from '../../../src/proof/certify/witness.ts';

/** A replica merges the writes to one key for this many milliseconds, and sends them as one delta. */
export const GOSSIP_DELAY_MS = 10;

/** The names that all generated clauses share. `own` and `peer` are variables. */
interface Context {
  readonly own: string;
  readonly peer: string;
  readonly table: string;
  /** For each input and relation of the store, the relation that holds it by replica. */
  readonly indexed: ReadonlyMap<string, string>;
}

/** Returns the program in which `store` has `replicas` replicas, and the names that it adds. */
export function replicate(
  program: Program,
  store: Store,
  replicas: number,
): { readonly after: Program; readonly witness: Replicated } {
  const taken = new Set(namesIn(program));
  const fresh = (hint: string): string => {
    const name = unusedName(hint, taken);
    taken.add(name);
    return name;
  };
  const inputs = store.inputs.map(({ name }) => ({ of: name, assigned: fresh(`${name}At`) }));
  const state = store.state.map(({ name }) => ({
    of: name,
    delta: fresh(`${name}Delta`),
    dirty: fresh(`${name}Dirty`),
    due: fresh(`${name}Due`),
    gossip: fresh(`${name}Gossip`),
  }));
  const indexed = new Map([
    ...inputs.map(({ of, assigned }) => [of, assigned] as const),
    ...store.relations.map(({ name }) => [name, name] as const),
  ]);
  const context = { own: fresh('replica'), peer: fresh('peer'), table: fresh('replicas'), indexed };
  const { own, table } = context;
  const first: Column = { name: own, type: INT };
  const added = [
    ...store.inputs.map((channel, index) => {
      const { assigned } = at(inputs, index);
      const message = namesOf(channel.columns);
      const replica = binary(sessionOf(program, channel), '%', int(replicas));
      return {
        relations: [volatile(assigned, [first, ...channel.columns])],
        clauses: [now(assigned, [replica, ...message], [holds(channel.name, message)])],
        channels: [],
      };
    }),
    ...store.state.map((relation, index) => gossipOf(store, relation, at(state, index), context)),
  ];
  const rows = Array.from({ length: replicas }, (_, replica) => [int(replica)]);
  const changed = changeRole(program, store.role.name, (role) => {
    const relations = role.relations.map((each) =>
      indexed.has(each.name) ? volatile(each.name, [first, ...each.columns]) : each,
    );
    const clauses = role.clauses.map((each) =>
      store.clauses.includes(each) ? byReplica(each, context) : each,
    );
    return {
      ...role,
      relations: [...relations, ...added.flatMap((each) => each.relations)],
      statics: [...role.statics, { name: table, columns: [first], dependencies: [], facts: rows }],
      clauses: [...clauses, ...added.flatMap((each) => each.clauses)],
    };
  });
  const channels = [...program.channels, ...added.flatMap((each) => each.channels)];
  return {
    after: { ...changed, channels },
    witness: { kind: 'replicated', role: store.role.name, replicas, table, inputs, state },
  };
}

function namesOf(columns: readonly Column[]): readonly Expression[] {
  return variables(columns.map(({ name }) => name));
}

function keyOf(columns: readonly Column[]): readonly Column[] {
  return columns.filter(({ type }) => type.kind !== 'lattice');
}

/**
 * Returns the integer that selects the replica of a message. A client that names itself always gets
 * the same replica, so it reads its own writes.
 */
function sessionOf(program: Program, { columns }: Channel): Expression {
  const client = columns.find(({ type }) => type.kind === 'id' && isExternal(program, type.role));
  if (client !== undefined) return call('ordinal', variable(client.name));
  const items = namesOf(keyOf(columns));
  return call('hash', items.length > 1 ? { kind: 'tuple', items } : (items[0] ?? int(0)));
}

/** Makes a clause read and derive the facts of each replica separately. */
function byReplica(clause: Clause, { own, table, indexed }: Context): Clause {
  const replica = variable(own);
  const lift = (each: Atom): Atom => {
    const relation = indexed.get(each.relation);
    return relation === undefined ? each : atom(relation, [replica, ...each.args]);
  };
  const args = clause.head.args.map(
    (arg): HeadArgument =>
      arg.kind === 'aggregate' && arg.fallback !== null
        ? { ...arg, fallback: { ...arg.fallback, over: lift(arg.fallback.over) } }
        : arg,
  );
  const body = clause.body.map(
    (literal): Literal => ('atom' in literal ? { ...literal, atom: lift(literal.atom) } : literal),
  );
  const isBound = clause.body.some(
    (each) => each.kind === 'atom' && indexed.has(each.atom.relation),
  );
  return {
    ...clause,
    head: { ...clause.head, args: clause.kind === 'send' ? args : [plain(replica), ...args] },
    body: isBound ? body : [holds(table, [replica]), ...body],
  };
}

/** Builds the delta buffer of one relation. A delay per key keeps the role partitionable. */
function gossipOf(
  { role, writes }: Store,
  { columns }: Relation,
  { of, delta, dirty, due, gossip }: GossipNames,
  context: Context,
) {
  const all: readonly Column[] = [{ name: context.own, type: INT }, ...columns];
  const [fact, key] = [namesOf(all), namesOf(keyOf(all))];
  const [own, peer] = [variable(context.own), variable(context.peer)];
  const buffered = writes
    .filter(({ head }) => head.relation === of)
    .map((write) => byReplica(write, context))
    .map(({ head, body }, index) => now(delta, head.args, body, `${delta}.${index + 1}`));
  const flags = { lossy: false, duplicating: true, ordered: false, bag: false };
  const ends = { from: role.name, to: role.name };
  return {
    relations: [volatile(delta, all), volatile(dirty, keyOf(all)), volatile(due, keyOf(all))],
    channels: [{ name: gossip, columns: all, dependencies: [], ...ends, flags, route: [] }],
    clauses: [
      ...buffered,
      persistWhile(delta, fact, lacks(due, key)),
      dropUnusedVariables(now(dirty, key, [holds(delta, fact)])),
      now(due, key, [{ kind: 'expired', delayMs: int(GOSSIP_DELAY_MS), atom: atom(dirty, key) }]),
      sendToSelf(gossip, fact.with(0, peer), [
        holds(due, key),
        holds(delta, fact),
        holds(context.table, [peer]),
        is(binary(peer, '!=', own)),
      ]),
      now(of, fact, [holds(gossip, fact)], `${gossip}Merged`),
    ],
  };
}
