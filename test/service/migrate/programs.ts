/** Small durable programs, each with the rules that change where or how its state is stored. */
import type { Fact, SetValue } from '../../../src/engine/exec/value.ts';

export interface Case {
  readonly name: string;
  readonly text: string;
  readonly rules: readonly string[];
  /**
   * Returns two values that are equal whenever the original is killed. `stored` gives the facts of
   * a relation at a node, and `acknowledged` the ids of the answered commands.
   */
  readonly invariant: (
    stored: (node: string, relation: string) => readonly Fact[],
    acknowledged: readonly number[],
  ) => readonly [unknown, unknown];
}

const column = (facts: readonly Fact[], at: number): number[] =>
  facts.map((fact) => Number(fact[at]));

const missing = (ids: readonly number[], from: readonly number[]): number[] =>
  ids.filter((id) => !from.includes(id));

/** Clients reach `server` through `front`, so that it can be partitioned without a relay. */
const behindFront = (server: string, more = ''): string => `
role client external
role front {
  put@s(c, id, k) :~ write(c, id, k), server(s)
}
role server {
  ${server}
}
channel write(c: client, id: int, k: int): client -> front
channel put(c: client, id: int, k: int): front -> server
channel done(id: int): server -> client
${more}
workload {
  issue write(me, id, key) to front until done(id)
  keys 7
}`;

/** Every command has a higher term than the one before, so it takes the slow path. */
export const slowPath: Case = {
  name: 'a slow path and barrier rounds',
  rules: ['normalize/slow-path', 'partition/partial'],
  text: behindFront(`durable relation terms(n: int)
    durable relation cell(k: int, n: int)
    terms(n) :- put(_, n, _)
    term(max<n>) :- terms(n)
    persist terms
    cell(k, n) :- put(_, n, k), term(n)
    persist cell
    done@c(n) :~ put(c, n, k), term(m), n <= m`),
  invariant: (stored) => [
    column(stored('server', 'cell'), 1).sort((a, b) => b - a)[0],
    column(stored('server', 'terms'), 0).at(-1),
  ],
};

export const coHashing: Case = {
  name: 'a key column and a lattice',
  rules: ['partition/co-hashing'],
  text: behindFront(`durable relation ids(k: int, all: set<int>)
    ids(k, {id}) :- put(_, id, k)
    persist ids
    done@c(id) :~ put(c, id, k), ids(k, _)`),
  invariant: (stored, acknowledged) => {
    const sets = stored('server', 'ids').map(([, all]) => all as SetValue);
    const ids = sets.flatMap(({ items }) => items.map(Number));
    return [missing(acknowledged, ids), []];
  },
};

const holdsAcknowledged =
  (node: string, relation: string): Case['invariant'] =>
  (stored, acknowledged) => [missing(acknowledged, column(stored(node, relation), 0)), []];

/** Each partition gets its own `lastId`. */
export const duplicateFilter: Case = {
  name: 'a duplicate filter',
  rules: ['partition/requests'],
  text: behindFront(`durable relation lastId(c: client, id: int) key (c)
    durable relation cell(id: int, k: int, c: client)
    old(c, id) :- put(c, id, _), lastId(c, l), id <= l
    fresh(c, id, k) :- put(c, id, k), !old(c, id)
    lastId(c, id) :+ fresh(c, id, _)
    lastId(c, id) :+ lastId(c, id), !fresh(c, _, _)
    cell(id, k, c) :+ fresh(c, id, k), !cell(id, k, _)
    persist cell
    done@c(id) :~ put(c, id, _)`).replace('role server', 'role server sequential'),
  invariant: (stored) => {
    const byId = stored('server', 'cell').map(([id, , client]) => [client, id] as const);
    return [stored('server', 'lastId'), [...new Map(byId)].sort()];
  },
};

/** `logged` and `asked` get the key of their request as a further column. */
export const carriedKey = `
role client external
role bank {
  owner(k, c) :- claim(c, _, k)
  persist owner
  waiting(c, id, k) :- claim(c, id, k)
  waiting(c, id, k) :+ waiting(c, id, k), !logged(c, id)
  record@a(c, id, k) :~ claim(c, id, k), auditor(a)
  rival@c(id, o) :~ logged(c, id), waiting(c, id, k), owner(k, o)
}
role auditor {
  durable relation asked(c: client, id: int)
  asked(c, id) :- record(c, id, _)
  persist asked
  logged@b(c, id) :~ stable asked(c, id), bank(b)
}
channel claim(c: client, id: int, k: int): client -> bank
channel record(c: client, id: int, k: int): bank -> auditor
channel logged(c: client, id: int): auditor -> bank
channel rival(id: int, o: client): bank -> client
workload {
  issue claim(me, id, key) to bank until rival(id, _)
  keys 8
}`;

export const cases: readonly Case[] = [
  slowPath,
  coHashing,
  duplicateFilter,
  {
    name: 'a key that is an expression',
    rules: ['partition/dependencies'],
    text: behindFront(
      `durable relation cell(id: int)
      cell(id) :- put(_, id, _)
      persist cell
      done@c(id) :~ put(c, id, _)
      found@c(id) :~ ask(c, segment), cell(id), segment == id / 3`,
      'channel ask(c: client, segment: int): front -> server\nchannel found(id: int): server -> client',
    ),
    invariant: holdsAcknowledged('server', 'cell'),
  },
  {
    name: 'a relation that no clause carries',
    rules: ['partition/co-hashing'],
    text: behindFront(`durable relation log(id: int, c: client)
      log(id, c) :- put(c, id, _)
      done@c(id) :~ stable log(id, c)`),
    invariant: (stored) => [stored('server', 'log'), []],
  },
  {
    name: 'partitions that the program declares, and one name in two roles',
    rules: ['relay'],
    text: `
      role client external
      role front {
        durable relation held(id: int)
        held(id + 100) :- write(_, id)
        persist held
        passed@me(c, id) :~ write(c, id)
      }
      role back of front parts 2 {
        durable relation held(id: int)
        held(id) :- passed(_, id)
        persist held
        done@c(id) :~ passed(c, id)
      }
      channel write(c: client, id: int): client -> front
      channel passed(c: client, id: int): front -> back by (id)
      channel done(id: int): back -> client
      workload { issue write(me, id) to front until done(id) }`,
    invariant: (stored, acknowledged) => {
      const held = (id: number): boolean =>
        column(stored(`back/${id % 2}`, 'held'), 0).includes(id);
      const misplaced = column(stored('front', 'held'), 0).filter((id) => id < 100);
      return [[...acknowledged.filter((id) => !held(id)), ...misplaced], []];
    },
  },
];
