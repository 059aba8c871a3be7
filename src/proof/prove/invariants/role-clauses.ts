/**
 * The encoded clauses of one role, grouped by their heads. A send becomes a same-tick clause for a
 * relation of outgoing messages.
 */

import { defined } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { reachable } from '../../../base/graph.ts';
import { now } from '../../../language/ir/build.ts';
import { atomOf, type Clause, expressionsIn } from '../../../language/ir/clause.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import type {
  InitialFact,
  Invariant,
  Program,
  Relation,
  Role,
} from '../../../language/ir/program.ts';
import { inboundChannels, outboundChannels, visibleIn } from '../../../language/ir/schema.ts';
import { type Column, hasLattice } from '../../../language/ir/type.ts';
import type { Term } from '../../smt/formula.ts';
import { encodeClauses, encodeExpression, type Scope } from '../encode/clause.ts';
import * as smt from '../encode/relational.ts';
import { sortOf } from '../encode/sorts.ts';
import { type CoveredRuns, definednessOf } from './definedness.ts';
import { withSumsAsCounts } from './sums.ts';

/**
 * Returns the name of the relation of outgoing messages. The space prevents a clash with program
 * names.
 */
export function sentName(channel: string): string {
  return `sent ${channel}`;
}

/**
 * An encoded clause. The default case of an aggregate applies only to groups for which `unless` has
 * no row.
 */
export interface RoleClause extends smt.Clause {
  readonly unless?: smt.Clause;
}

export class RoleClauses {
  /**
   * The role, extended by a relation for each outbound channel, with the destination as first
   * column.
   */
  readonly scope: Scope;
  readonly now: ReadonlyMap<string, readonly RoleClause[]>;
  readonly next: ReadonlyMap<string, readonly RoleClause[]>;
  readonly initial: readonly smt.Atom[];
  /** The inbound channels whose messages arrive as they were sent, because no lattice merges them. */
  readonly channels: ReadonlySet<string>;
  readonly mayOverflow: boolean;

  constructor(program: Program, role: Role, runs: CoveredRuns) {
    const sent = outboundChannels(program, role.name).map(({ name, columns, to }): Relation => {
      const addressee: Column = { name: 'to', type: { kind: 'id', role: to } };
      const all = [addressee, ...columns];
      return { name: sentName(name), columns: all, dependencies: [], durable: false };
    });
    const scope = { program, role: { ...role, relations: [...role.relations, ...sent] } };
    const encode = (clauses: readonly Clause[]): readonly RoleClause[] =>
      clauses.flatMap((clause) => encodeExactly(scope, clause, runs));
    const byHead = (clauses: readonly Clause[]): ReadonlyMap<string, readonly RoleClause[]> =>
      groupBy(encode(clauses), ({ head }) => head.relation.name);
    const clauses = runs === 'all' ? role.clauses : withSumsAsCounts(role);
    this.scope = scope;
    this.mayOverflow = runs === 'all';
    this.now = byHead(clauses.filter(({ kind }) => kind !== 'next').map(asDerivation));
    this.next = byHead(clauses.filter(({ kind }) => kind === 'next'));
    this.initial = encode(role.initial.map(asClause)).map(({ head }) => head);
    this.channels = new Set(
      inboundChannels(program, role.name).flatMap(({ name, columns }) =>
        hasLattice(columns) ? [] : name,
      ),
    );
  }

  /** Checks that the role can read every single-tick atom of the invariant. */
  canEvaluate({ body, conclusion }: Invariant): boolean {
    return [...body, ...conclusion].every((literal) => {
      const atom = atomOf(literal);
      return (
        atom === null ||
        atom.ever === true ||
        visibleIn(this.scope.program, this.scope.role).get(atom.relation) !== undefined
      );
    });
  }

  /**
   * Checks that each lattice column of a relation is the greatest or least of the values that one tick
   * derives. A cycle would also read values that are later replaced, and messages merge elsewhere.
   */
  hasExtremes({ name, columns }: Relation): boolean {
    const sources = (of: string): readonly string[] =>
      (this.now.get(of) ?? []).flatMap(({ body }) =>
        body.flatMap(({ relation }) => (relation.earlier ? [] : [relation.name])),
      );
    return (
      columns.every(
        ({ type }) => type.kind !== 'lattice' || ['min', 'max'].includes(type.lattice.kind),
      ) &&
      !name.startsWith(sentName('')) &&
      !reachable(sources(name), sources).has(name)
    );
  }

  /** Returns the kind of a name in the role, such as `relation`, `static` or `members`. */
  kindOf(name: string): string {
    return visibleIn(this.scope.program, this.scope.role).get(name)?.kind ?? 'relation';
  }

  /** Returns the columns of a channel that every sending clause fills with `me`. */
  senderColumns(channel: string): readonly number[] {
    const heads = (this.now.get(sentName(channel)) ?? []).map(({ head }) => head.args);
    const isMe = (arg?: Term): boolean => arg?.kind === 'variable' && arg.name === 'me';
    // Column 0 is the destination.
    const columns = [...(heads[0] ?? []).keys()].slice(1);
    return columns.filter((column) => heads.every((args) => isMe(args[column])));
  }
}

export function encodedRelation({
  name,
  columns,
}: Pick<Relation, 'name' | 'columns'>): smt.Relation {
  return smt.relation(
    name,
    columns.map((column) => [column.name, sortOf(column.type)] as const),
  );
}

/** Encodes a clause so that a valuation in which an operation fails derives nothing. */
function encodeExactly(scope: Scope, clause: Clause, runs: CoveredRuns): readonly RoleClause[] {
  const { head, body } = clause;
  const areDefined = (expressions: readonly Expression[]): readonly smt.Condition[] =>
    definednessOf(scope.program, expressions, runs).map((test) => ({
      formula: encodeExpression(scope, test, body),
      text: printExpression(test),
    }));
  const ofGroup = areDefined(
    head.args.flatMap((arg) => {
      if (arg.kind === 'plain') return [arg.value];
      const fallback = arg.kind === 'aggregate' ? arg.fallback : null;
      return fallback === null ? [] : [fallback.value, ...fallback.over.args];
    }),
  );
  const folded = head.args.flatMap((arg) => (arg.kind === 'plain' ? [] : arg.of));
  const ofRow = areDefined([...body.flatMap(expressionsIn), ...folded]);
  const [rows, withoutRows] = encodeClauses(scope, clause, () => []);
  const total = defined(rows, 'a clause has an encoding');
  const withRows = { ...total, conditions: [...total.conditions, ...ofRow, ...ofGroup] };
  if (withoutRows === undefined) return [withRows];
  return [withRows, { ...withoutRows, negated: [], conditions: ofGroup, unless: withRows }];
}

function asClause({ relation, args }: InitialFact): Clause {
  return now(relation, args, [], `init ${relation}`);
}

/** Turns a send into a clause that derives the outgoing message in the same tick. */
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
