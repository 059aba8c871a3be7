/** Helpers for proof obligations that compare a clause before and after a pass. */

import { defined } from '../../../src/base/assert.ts';
import type { Clause, Literal } from '../../../src/ir/clause.ts';
import { variable } from '../../../src/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { encodeClause } from '../../../src/prove/encode/clause.ts';
import type { Clause as EncodedClause } from '../../../src/prove/encode/relational.ts';
import { type ComponentView, viewComponent } from '../../../src/rewrite/component-view.ts';
import type { PassMatch } from '../../../src/rewrite/rule.ts';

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
