/**
 * Makes a program go on seeing one member of a role that is about to get several. That member is
 * the first, both in the role's list of members and as its own `me`.
 */

import { claimName } from '../../base/unused-name.ts';
import { binary, call, holds, is } from '../ir/build.ts';
import { atomOf, type Literal, variablesIn } from '../ir/clause.ts';
import { mapClauses } from '../ir/edit.ts';
import { type Expression, int, variable } from '../ir/expression.ts';
import { variablesOfClause } from '../ir/names.ts';
import type { Invariant, Program } from '../ir/program.ts';
import { channelNamed } from '../ir/schema.ts';
import { bottomUp, mapClause } from './rewrite.ts';

/**
 * Restricts every mention of the role's members, and its own `me`, to the first member. The program
 * must have no `default` in the role or over its members.
 */
export function asOneMember(program: Program, role: string): Program {
  const invariants = program.invariants.map((each) => atAnyReplica(program, role, each));
  return mapClauses({ ...program, invariants }, (clause, owner) => {
    const self = variable(claimName('self', new Set(variablesOfClause(clause))));
    let usesSelf = false;
    const withoutMe = (each: Expression): Expression => {
      if (each.kind !== 'me' || owner.name !== role) return each;
      usesSelf = true;
      return self;
    };
    const { head, body } = mapClause(clause, { expression: (of) => bottomUp(of, withoutMe) });
    const added = [
      ...membersIn(clause.body, role).map(isFirst),
      ...(usesSelf ? [holds(role, [self]), isFirst(self)] : []),
    ];
    return added.length === 0 ? clause : { ...clause, head, body: [...body, ...added] };
  });
}

/** Lets any replica hold what an invariant locates at the role. The location is the first member. */
function atAnyReplica(program: Program, role: string, invariant: Invariant): Invariant {
  const owners = (name: string): readonly string[] =>
    program.roles
      .filter(({ relations }) => relations.some((each) => each.name === name))
      .map((each) => each.name);
  const isAtRole = (name: string): boolean =>
    (channelNamed(program, name)?.to ?? owners(name).join()) === role;
  const locations = new Set<string>();
  const unlocated = (literal: Literal): Literal => {
    if (!('atom' in literal) || !isAtRole(literal.atom.relation)) return literal;
    if (literal.atom.at?.kind === 'variable') locations.add(literal.atom.at.name);
    return { ...literal, atom: { ...literal.atom, at: null } };
  };
  const [body, conclusion] = [invariant.body.map(unlocated), invariant.conclusion.map(unlocated)];
  const used = variablesIn([...body, ...conclusion]).filter((name) => locations.has(name));
  const bound = [...body, ...used.map((name) => holds(role, [variable(name)]))];
  return { ...invariant, body: [...bound, ...membersIn(bound, role).map(isFirst)], conclusion };
}

function membersIn(literals: readonly Literal[], role: string): readonly Expression[] {
  const listed = literals.flatMap((each) => atomOf(each) ?? []);
  return listed
    .filter(({ relation }) => relation === role)
    .flatMap(({ args }) => args.filter(({ kind }) => kind === 'variable'));
}

function isFirst(member: Expression): Literal {
  return is(binary(call('ordinal', member), '==', int(0)));
}
