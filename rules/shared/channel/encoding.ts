/** Helpers for proof obligations that compare a clause before and after a pass. */

import { defined } from '../../../src/base/assert.ts';
import type { Clause, Literal } from '../../../src/language/ir/clause.ts';
import { variable } from '../../../src/language/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import {
  type ComponentView,
  viewComponent,
} from '../../../src/optimizer/rewrite/component-view.ts';
import type { PassMatch } from '../../../src/optimizer/rewrite/rule.ts';
import { encodeClause } from '../../../src/proof/prove/encode/clause.ts';
import type { Clause as EncodedClause } from '../../../src/proof/prove/encode/relational.ts';
import * as smt from '../../../src/proof/smt/build.ts';
import type { Formula, Term } from '../../../src/proof/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/proof/smt/obligation.ts';
import { boolSort, functionSymbol } from '../../../src/proof/smt/sort.ts';

/** Returns a view of the whole role as one component, in which clauses can be encoded. */
export function wholeRoleView(program: Program, role: Role): ComponentView {
  const none = { channels: new Map(), relations: new Map() };
  const { name, clauses } = role;
  return viewComponent(program, none, { role: name, relayed: [], observed: [], clauses });
}

export function encodeInRole(program: Program, role: Role, clause: Clause): EncodedClause {
  return encodeClause(wholeRoleView(program, role), clause, () => []);
}

/** Looks up a role in the rewritten program. */
export function roleAfter({ after }: PassMatch, { name }: Role): Role {
  return defined(
    after.roles.find((each) => each.name === name),
    'a change to a channel keeps all roles',
  );
}

/** Looks up a clause, by id, in the rewritten program. */
export function clauseAfter(after: Program, { id }: Clause): Clause {
  const clauses = after.roles.flatMap((role) => role.clauses);
  return defined(
    clauses.find((each) => each.id === id),
    'clauses keep their ids',
  );
}

/** Replaces wildcards in the channel's atoms by variables, so that predicates can refer to them. */
export function withoutWildcards(clause: Clause, channel: Channel): Clause {
  const body = clause.body.map((literal, at): Literal => {
    if (literal.kind !== 'atom' || literal.atom.relation !== channel.name) return literal;
    const args = literal.atom.args.map((arg, column) =>
      arg.kind === 'wildcard' ? variable(`${channel.columns[column]?.name} of ${at}`) : arg,
    );
    return { ...literal, atom: { ...literal.atom, args } };
  });
  return { ...clause, body };
}

/**
 * Builds the obligation that two clauses have equivalent bodies and equal heads, for any contents
 * of the relations.
 */
export function sameBindings(
  [view, clause]: readonly [ComponentView, Clause],
  [otherView, other]: readonly [ComponentView, Clause],
  named: Pick<Obligation, 'rule' | 'lemma' | 'title' | 'show'>,
): Obligation {
  const before = encodeClause(view, clause, () => []);
  const after = encodeClause(otherView, other, () => []);
  return obligation({
    ...named,
    hypotheses: [],
    goal: smt.and([
      smt.iff(bodyHolds(before), bodyHolds(after)),
      smt.equalAll(before.head.args, after.head.args),
    ]),
  });
}

/**
 * Encodes a clause body as a formula over its variables, with relations as uninterpreted
 * predicates.
 */
export function bodyHolds(clause: EncodedClause): Formula {
  return smt.and([
    ...clause.body.map(({ relation, args }) => member(relation.name, args)),
    ...clause.negated.map(({ relation, args }) => smt.not(member(relation.name, args))),
    ...clause.conditions.map(({ formula }) => formula),
  ]);
}

/**
 * Encodes that a relation contains a fact. A null argument is a wildcard. The wildcard positions
 * are part of the predicate's name, which then means that some fact has the remaining columns.
 */
export function member(relation: string, args: readonly (Term | null)[]): Formula {
  const known = args.filter((arg) => arg !== null);
  const pattern = args.map((arg) => (arg === null ? '_' : '.')).join('');
  const symbol = functionSymbol(
    `${relation}/${pattern}`,
    known.map((arg) => arg.sort),
    boolSort,
  );
  return smt.apply(symbol, known);
}
