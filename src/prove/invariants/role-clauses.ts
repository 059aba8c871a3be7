/** The clauses of a role for the solver, by what they derive: in a tick, for the next one, or as messages. */

import { groupBy } from '../../base/order.ts';
import { atomOf, type Clause } from '../../ir/clause.ts';
import type { InitialFact, Invariant, Program, Relation, Role } from '../../ir/program.ts';
import { inboundChannels, outboundChannels, visibleIn } from '../../ir/schema.ts';
import type { Column } from '../../ir/type.ts';
import { encodeClauses, type Scope } from '../encode/clause.ts';
import * as smt from '../encode/relational.ts';
import { sortOf } from '../encode/sorts.ts';
import type { History } from './history.ts';

/** Messages that leave in a tick, with the addressee in front; no name of the program has a blank in it. */
export function sentName(channel: string): string {
  return `sent ${channel}`;
}

/** A clause, for the values that another one has nothing for: what an aggregate gives to an empty group. */
export interface RoleClause extends smt.Clause {
  readonly unless?: smt.Clause;
}

export class RoleClauses {
  /** The role, with a relation for each channel that it sends. */
  readonly scope: Scope;
  readonly now: ReadonlyMap<string, readonly RoleClause[]>;
  readonly next: ReadonlyMap<string, readonly RoleClause[]>;
  readonly initial: readonly smt.Atom[];
  /** That it reads. */
  readonly channels: ReadonlySet<string>;

  constructor(program: Program, role: Role) {
    const sent = outboundChannels(program, role.name).map(({ name, columns, to }): Relation => {
      const addressee: Column = { name: 'to', type: { kind: 'id', role: to } };
      const all = [addressee, ...columns];
      return { name: sentName(name), columns: all, dependencies: [], durable: false };
    });
    const scope = { program, role: { ...role, relations: [...role.relations, ...sent] } };
    const encode = (clauses: readonly Clause[]): readonly RoleClause[] =>
      clauses.flatMap((clause): readonly RoleClause[] => {
        const [first, empty] = encodeClauses(scope, clause, () => []);
        if (first === undefined || empty === undefined) return first === undefined ? [] : [first];
        return [first, { ...empty, negated: [], unless: first }];
      });
    const byHead = (clauses: readonly Clause[]): ReadonlyMap<string, readonly RoleClause[]> =>
      groupBy(encode(clauses), ({ head }) => head.relation.name);
    this.scope = scope;
    this.now = byHead(role.clauses.filter(({ kind }) => kind !== 'next').map(asDerivation));
    this.next = byHead(role.clauses.filter(({ kind }) => kind === 'next'));
    this.initial = encode(role.initial.map(asClause)).map(({ head }) => head);
    this.channels = new Set(inboundChannels(program, role.name).map(({ name }) => name));
  }

  /** All that the invariant says of one tick may be said of a node of the role. */
  has({ body, conclusion }: Invariant): boolean {
    return [...body, ...conclusion].every((literal) => {
      const atom = atomOf(literal);
      return (
        atom === null ||
        atom.ever === true ||
        visibleIn(this.scope.program, this.scope.role).get(atom.relation) !== undefined
      );
    });
  }

  /** Relations that a tick leaves something of to the next one, as the history calls them. */
  keptIn(history: History): readonly string[] {
    const { role } = this.scope;
    return role.relations
      .filter(({ name }) => this.next.has(name))
      .map(({ name }) => history.nameOf(role, name));
  }

  /** The clause needs what it derives, within one tick. */
  isRecursive({ head, body }: smt.Clause): boolean {
    const seen = new Set(body.map(({ relation }) => relation.name));
    for (const each of seen) {
      if (each === head.relation.name) return true;
      for (const clause of this.now.get(each) ?? []) {
        for (const { relation } of clause.body) seen.add(relation.name);
      }
    }
    return false;
  }

  /** What the name stands for in the role. */
  kindOf(name: string): string {
    return visibleIn(this.scope.program, this.scope.role).get(name)?.kind ?? 'relation';
  }

  /** Columns of a channel in which every message says who sent it. */
  senderColumns(channel: string): readonly number[] {
    const [first, ...others] = (this.now.get(sentName(channel)) ?? []).map(({ head }) =>
      head.args.map((arg) => arg.kind === 'variable' && arg.name === 'me'),
    );
    return (first ?? []).flatMap((isMe, at) =>
      isMe && at > 0 && others.every((each) => each[at] === true) ? [at] : [],
    );
  }
}

export function encodedRelation({ name, columns }: Relation): smt.Relation {
  return smt.relation(
    name,
    columns.map((column) => [column.name, sortOf(column.type)] as const),
  );
}

function asClause({ relation, args }: InitialFact): Clause {
  const head = {
    relation,
    args: args.map((value) => ({ kind: 'plain', value }) as const),
    destination: null,
  };
  return { id: `init ${relation}`, kind: 'now', head, body: [], written: 'clause' };
}

/** A message is a fact of the tick that sends it. */
function asDerivation(clause: Clause): Clause {
  const { relation, args, destination } = clause.head;
  if (destination === null) return clause;
  const to = { kind: 'plain', value: destination } as const;
  return {
    ...clause,
    kind: 'now',
    head: { relation: sentName(relation), args: [to, ...args], destination: null },
  };
}
