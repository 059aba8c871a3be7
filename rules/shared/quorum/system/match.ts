/**
 * Replaces majority quorums, either by a concrete quorum system for the plan or by symbolic quorum
 * sizes for the proof of the invariants (ADR 16).
 */

import {
  binary,
  call,
  count,
  is,
  now,
  plain,
  volatile,
} from '../../../../src/language/ir/build.ts';
import {
  atomOf,
  atomsOf,
  type Clause,
  type Literal,
  variablesIn,
} from '../../../../src/language/ir/clause.ts';
import { changeRole, mapClauses } from '../../../../src/language/ir/edit.ts';
import {
  type Expression,
  int,
  variable,
  WILDCARD,
} from '../../../../src/language/ir/expression.ts';
import { distinctNames, freshName } from '../../../../src/language/ir/names.ts';
import type { Invariant, Program, Relation } from '../../../../src/language/ir/program.ts';
import { membersOf } from '../../../../src/language/ir/size.ts';
import { INT } from '../../../../src/language/ir/type.ts';
import type { PassProposal } from '../../../../src/optimizer/rewrite/rule.ts';
import { broadcasts, type QuorumChange, roundRobinChange, sendToQuorum } from '../broadcast.ts';
import {
  type Demand,
  describeQuorum,
  type Phase,
  type QuorumSystem,
  type Substitution,
} from './quorum-system.ts';
import {
  countedChannels,
  lowerBoundOf,
  repliesTo,
  type Tally,
  talliesOf,
  type Wait,
  waitsIn,
} from './tallies.ts';

/** A quorum system replaces majorities. `members` counts its columns, and `quorumSize` is 1. */
export interface QuorumSystemChange extends QuorumChange {
  readonly substitution: Substitution;
}

/**
 * Proposes a substitution for each broadcast to 2f + 1 members that waits for a majority of
 * replies. That broadcast becomes the common phase and goes to one column.
 */
export function* proposeSubstitutions(
  program: Program,
  rule: string,
  systemFor: (faults: number) => QuorumSystem,
): Iterable<PassProposal<QuorumSystemChange>> {
  for (const broadcast of broadcasts(program)) {
    const { role, channel, receiver, rotationColumn } = broadcast;
    const members = membersOf(program, receiver);
    if (members < 3 || members % 2 === 0) continue;
    const faults = (members - 1) / 2;
    const replies = repliesTo(program, channel.name);
    const isAwaited = (tally: Tally): boolean =>
      tally.role.clauses.some(({ body }) => waitsIn(program, body, tally, faults).length > 0);
    const common = talliesOf(program, receiver)
      .filter((tally) => replies.some((name) => countedChannels(program, tally).has(name)))
      .filter(isAwaited)
      .map(({ clause }) => clause.id);
    if (common.length === 0) continue;
    const system = systemFor(faults);
    const substitution = { rule, role: receiver, faults, system, common };
    const change = { ...roundRobinChange(program, broadcast, 1, system.columns), substitution };
    yield {
      at: role.name,
      change,
      after: sendToQuorum(substituteQuorums(program, substitution), role.name, change),
      summary: `uses ${system.columns} columns of ${system.rows} \`${receiver}\` members instead of ${members}: \`${channel.name}\` goes to one column, round-robin by \`${channel.columns[rotationColumn]?.name}\`, and waits for ${describeQuorum(system, 'common')}; other quorums wait for ${describeQuorum(system, 'rare')}`,
    };
  }
}

function phaseOf({ common }: Substitution, { clause }: Tally): Phase {
  return common.includes(clause.id) ? 'common' : 'rare';
}

/** Grows the role, and replaces each wait for a majority by one count and test per demand. */
function substituteQuorums(program: Program, substitution: Substitution): Program {
  const { role, faults, system } = substitution;
  const size = int(system.rows * system.columns);
  let changed = changeRole(program, role, (grown) => ({ ...grown, size }));
  for (const tally of talliesOf(program, role)) {
    const before = changed;
    const demands = system.demands[phaseOf(substitution, tally)];
    const counts = demands.map((demand) => countFor(before, tally, demand, system));
    const waitForAll = ({ atom, count: first }: Wait): readonly Literal[] =>
      counts.flatMap(({ demand, relation }, index): readonly Literal[] => {
        const number = variable(index === 0 ? first : unusedVariable(before, `${first}Columns`));
        const args = atom.args.with(tally.column, number);
        if (demand.of === 'one column') args.push(WILDCARD);
        return [
          { kind: 'atom', atom: { ...atom, relation: relation.name, args } },
          is(binary(number, '>=', int(demand.least))),
        ];
      });
    const waiting = mapWaits(addCounts(before, tally, counts), tally, faults, waitForAll);
    changed = withoutUnread(waiting, tally);
  }
  return changed;
}

interface Count {
  readonly demand: Demand;
  readonly relation: Relation;
  /** Builds the clause of this count from the clause of the original tally. */
  readonly clauseFrom: (clause: Clause) => Clause;
}

function countFor(program: Program, tally: Tally, demand: Demand, system: QuorumSystem): Count {
  const { relation: hint } = tally.clause.head;
  const columns = tally.role.relations.find(({ name }) => name === hint)?.columns ?? [];
  const column = binary(call('ordinal', tally.member), '%', int(system.columns));
  if (demand.of === 'members')
    return { demand, relation: volatile(hint, columns), clauseFrom: (clause) => clause };
  if (demand.of === 'columns') {
    const relation = volatile(freshName(program, `${hint}Columns`), columns);
    return {
      demand,
      relation,
      clauseFrom: ({ head, body }) =>
        now(relation.name, head.args.with(tally.column, count([column], null)), body),
    };
  }
  const name = distinctNames([...columns.map((each) => each.name), 'column']).at(-1) ?? '';
  const relation = volatile(freshName(program, `${hint}InColumn`), [
    ...columns,
    { name, type: INT },
  ]);
  return {
    demand,
    relation,
    clauseFrom: ({ head, body }) => now(relation.name, [...head.args, plain(column)], body),
  };
}

/** Adds the counts that differ from the original tally. */
function addCounts(program: Program, tally: Tally, counts: readonly Count[]): Program {
  const added = counts.filter(({ demand }) => demand.of !== 'members');
  const withCounts = (clause: Clause): readonly Clause[] => {
    if (clause.id !== tally.clause.id) return [clause];
    return [clause, ...added.map(({ clauseFrom }) => clauseFrom(clause))];
  };
  return changeRole(program, tally.role.name, (role) => ({
    ...role,
    relations: [...role.relations, ...added.map(({ relation }) => relation)],
    clauses: role.clauses.flatMap(withCounts),
  }));
}

/** Removes the original tally if no clause reads it any more. */
function withoutUnread(program: Program, { role: { name }, clause: { id, head } }: Tally): Program {
  return changeRole(program, name, (role) => {
    if (role.clauses.flatMap(atomsOf).some(({ relation }) => relation === head.relation))
      return role;
    const relations = role.relations.filter((each) => each.name !== head.relation);
    return { ...role, relations, clauses: role.clauses.filter((each) => each.id !== id) };
  });
}

/**
 * Builds the program with symbolic quorum sizes `commonQuorum` and `rareQuorum`, over
 * `commonQuorum + rareQuorum - 1` members. The prover treats parameters as arbitrary numbers, so a
 * proof can use only that quorums of different phases intersect (ADR 16).
 */
export function withSymbolicQuorums(program: Program, substitution: Substitution): Program {
  const { role, faults } = substitution;
  const names = {
    common: unusedVariable(program, 'commonQuorum'),
    rare: unusedVariable(program, 'rareQuorum'),
  };
  const sizeOf = (phase: Phase): Expression => ({ kind: 'parameter', name: names[phase] });
  const isQuorum = (number: string, phase: Phase): Literal =>
    is(binary(variable(number), '>=', sizeOf(phase)));
  let waiting = program;
  for (const tally of talliesOf(program, role)) {
    waiting = mapWaits(waiting, tally, faults, ({ atom, count: number }) => [
      { kind: 'atom', atom },
      isQuorum(number, phaseOf(substitution, tally)),
    ]);
  }
  // A heuristic, which the proof then checks: a lemma counts the members that have not done
  // something in order to show that no common quorum has done it.
  const lemmas = waiting.lemmas.map((lemma): Invariant => {
    if (lemma.counted === undefined) return lemma;
    const { variable: number, body } = lemma.counted;
    const phase = body.some(({ kind }) => kind === 'negated') ? 'rare' : 'common';
    const conclusion = lemma.conclusion.map((each) =>
      lowerBoundOf(program, each, number) === faults + 1 ? isQuorum(number, phase) : each,
    );
    return { ...lemma, conclusion };
  });
  const sizes = Object.values(names).map((name) => ({
    name,
    definition: int(faults + 1),
    value: faults + 1,
  }));
  const size = binary(binary(sizeOf('common'), '+', sizeOf('rare')), '-', int(1));
  return {
    ...changeRole(waiting, role, (each) => ({ ...each, size })),
    parameters: [...program.parameters, ...sizes],
    lemmas,
  };
}

/** Replaces each wait for a majority of the tally, in clauses, invariants and lemmas. */
function mapWaits(
  program: Program,
  tally: Tally,
  faults: number,
  instead: (wait: Wait) => readonly Literal[],
): Program {
  const changed = (literals: readonly Literal[]): readonly Literal[] => {
    const waits = waitsIn(program, literals, tally, faults);
    return literals.flatMap((literal) => {
      const wait = waits.find(({ atom }) => atom === atomOf(literal));
      if (wait !== undefined) return instead(wait);
      return waits.some(({ test }) => test === literal) ? [] : [literal];
    });
  };
  const mapInvariant = (each: Invariant): Invariant => ({
    ...each,
    body: changed(each.body),
    conclusion: changed(each.conclusion),
  });
  return {
    ...mapClauses(program, (clause, { name }) =>
      name === tally.role.name ? { ...clause, body: changed(clause.body) } : clause,
    ),
    invariants: program.invariants.map(mapInvariant),
    lemmas: program.lemmas.map(mapInvariant),
  };
}

/** Returns a variable name that no clause, invariant or lemma uses. */
function unusedVariable(program: Program, hint: string): string {
  const clauses = program.roles.flatMap((role) => role.clauses);
  const claims = [...program.invariants, ...program.lemmas];
  const literals = [
    ...clauses.flatMap(({ body }) => body),
    ...claims.flatMap(({ body, conclusion }) => [...body, ...conclusion]),
  ];
  return distinctNames([...variablesIn(literals), hint]).at(-1) ?? hint;
}
