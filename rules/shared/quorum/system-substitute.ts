/** Programs that wait for other quorums than majorities: those of one system, to be run, and any, to be proved. */

import { binary, call, count, is, now, plain, volatile } from '../../../src/ir/build.ts';
import { atomOf, type Clause, type Literal, variablesIn } from '../../../src/ir/clause.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/ir/expression.ts';
import type { Invariant, Program, Relation } from '../../../src/ir/program.ts';
import { membersOf } from '../../../src/ir/size.ts';
import { INT } from '../../../src/ir/type.ts';
import { atomsOf } from '../../../src/rewrite/part.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import {
  type Demand,
  describeQuorum,
  type Phase,
  type QuorumSystem,
  type Substitution,
} from '../../../src/rewrite/quorum-system.ts';
import { changeRole, freshName, freshVariables, mapClauses } from '../channel/channel-use.ts';
import { asking, broadcasts, takingTurns } from './quorum.ts';
import {
  answersOf,
  leastOf,
  repliesTo,
  type Tally,
  talliesOf,
  type Wait,
  waitsIn,
} from './system-tallies.ts';

/** For each broadcast to 2f + 1 members of whose answers a majority is waited for: that is the common phase, and asks a column. */
export function* substitutions(
  program: Program,
  rule: string,
  systemFor: (faults: number) => QuorumSystem,
): Iterable<ProgramProposal> {
  for (const broadcast of broadcasts(program)) {
    const { role, channel, receiver, turn } = broadcast;
    const members = membersOf(program, receiver);
    if (members < 3 || members % 2 === 0) continue;
    const faults = (members - 1) / 2;
    const replies = repliesTo(program, channel.name);
    const common = talliesOf(program, receiver)
      .filter((tally) => replies.some((name) => answersOf(program, tally).has(name)))
      .filter((tally) =>
        tally.role.clauses.some(({ body }) => waitsIn(program, body, tally, faults).length > 0),
      )
      .map(({ clause }) => clause.id);
    if (common.length === 0) continue;
    const system = systemFor(faults);
    const substitution = { rule, role: receiver, faults, system, common };
    const change = { ...takingTurns(broadcast, 1, system.columns), substitution };
    yield {
      at: role.name,
      change,
      after: asking(substituted(program, substitution), role.name, change),
      summary: `has ${system.columns} columns of ${system.rows} \`${receiver}\` in the place of ${members}: \`${channel.name}\` goes to one, in turn by \`${channel.columns[turn]?.name}\`, and waits for ${describeQuorum(system, 'common')}; all else for ${describeQuorum(system, 'rare')}`,
    };
  }
}

function phaseOf({ common }: Substitution, { clause }: Tally): Phase {
  return common.includes(clause.id) ? 'common' : 'rare';
}

/** Each demand of a phase has a count of its own, and who waited for a majority waits for all of them. */
function substituted(program: Program, substitution: Substitution): Program {
  const { role, faults, system } = substitution;
  const grown = changeRole(program, role, (each) => ({
    ...each,
    size: int(system.rows * system.columns),
  }));
  return talliesOf(program, role).reduce((before, tally) => {
    const counts = system.demands[phaseOf(substitution, tally)].map((demand) =>
      countFor(before, tally, demand, system),
    );
    const waiting = mapWaits(
      counting(before, tally, counts),
      tally,
      faults,
      ({ atom, count: number }) =>
        counts.flatMap(({ demand, relation }, at): readonly Literal[] => {
          const own = variable(at === 0 ? number : unusedVariable(before, `${number}Columns`));
          const args = [
            ...atom.args.with(tally.column, own),
            ...(demand.of === 'one column' ? [WILDCARD] : []),
          ];
          return [
            { kind: 'atom', atom: { ...atom, relation: relation.name, args } },
            is(binary(own, '>=', int(demand.least))),
          ];
        }),
    );
    return withoutUnread(waiting, tally);
  }, grown);
}

interface Count {
  readonly demand: Demand;
  readonly relation: Relation;
  /** Of the tally's clause. */
  readonly made: (clause: Clause) => Clause;
}

function countFor(program: Program, tally: Tally, demand: Demand, system: QuorumSystem): Count {
  const { relation: hint } = tally.clause.head;
  const columns = tally.role.relations.find(({ name }) => name === hint)?.columns ?? [];
  const column = binary(call('ordinal', tally.member), '%', int(system.columns));
  if (demand.of === 'members')
    return { demand, relation: volatile(hint, columns), made: (clause) => clause };
  if (demand.of === 'columns') {
    const relation = volatile(freshName(program, `${hint}Columns`), columns);
    return {
      demand,
      relation,
      made: ({ head, body }) =>
        now(relation.name, head.args.with(tally.column, count([column], null)), body),
    };
  }
  const name =
    freshVariables(program, [...columns.map((each) => each.name), 'column']).at(-1) ?? '';
  const relation = volatile(freshName(program, `${hint}InColumn`), [
    ...columns,
    { name, type: INT },
  ]);
  return {
    demand,
    relation,
    made: ({ head, body }) => now(relation.name, [...head.args, plain(column)], body),
  };
}

/** With the counts that the tally isn't itself. */
function counting(program: Program, tally: Tally, counts: readonly Count[]): Program {
  const added = counts.filter(({ demand }) => demand.of !== 'members');
  return changeRole(program, tally.role.name, (role) => ({
    ...role,
    relations: [...role.relations, ...added.map(({ relation }) => relation)],
    clauses: role.clauses.flatMap((each) =>
      each.id === tally.clause.id ? [each, ...added.map(({ made }) => made(each))] : [each],
    ),
  }));
}

function withoutUnread(program: Program, { role: { name }, clause: { id, head } }: Tally): Program {
  return changeRole(program, name, (role) => {
    if (role.clauses.flatMap(atomsOf).some(({ relation }) => relation === head.relation))
      return role;
    const relations = role.relations.filter((each) => each.name !== head.relation);
    return { ...role, relations, clauses: role.clauses.filter((each) => each.id !== id) };
  });
}

/**
 * The program that waits for `commonQuorum` and `rareQuorum` members, of one less than both together. Parameters may be any numbers to
 * who proves its invariants, so all that a proof can use is that a quorum of one phase meets each of the other (docs/adr/0016).
 */
export function generalized(program: Program, substitution: Substitution): Program {
  const { role, faults } = substitution;
  const names = {
    common: unusedVariable(program, 'commonQuorum'),
    rare: unusedVariable(program, 'rareQuorum'),
  };
  const sizeOf = (phase: Phase): Expression => ({ kind: 'parameter', name: names[phase] });
  const isQuorum = (number: string, phase: Phase): Literal =>
    is(binary(variable(number), '>=', sizeOf(phase)));
  const waiting = talliesOf(program, role).reduce(
    (before, tally) =>
      mapWaits(before, tally, faults, ({ atom, count: number }) => [
        { kind: 'atom', atom },
        isQuorum(number, phaseOf(substitution, tally)),
      ]),
    program,
  );
  // A guess, which only a proof bears out: those who haven't done something are counted to show that no common quorum has.
  const lemmas = waiting.lemmas.map((lemma): Invariant => {
    if (lemma.counted === undefined) return lemma;
    const { variable: number, body } = lemma.counted;
    const phase = body.some(({ kind }) => kind === 'negated') ? 'rare' : 'common';
    const conclusion = lemma.conclusion.map((each) =>
      leastOf(program, each, number) === faults + 1 ? isQuorum(number, phase) : each,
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

/** With other literals in the place of each wait for a majority of the tally: in clauses, invariants and lemmas. */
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
  const said = (each: Invariant): Invariant => ({
    ...each,
    body: changed(each.body),
    conclusion: changed(each.conclusion),
  });
  return {
    ...mapClauses(program, (clause, { name }) =>
      name === tally.role.name ? { ...clause, body: changed(clause.body) } : clause,
    ),
    invariants: program.invariants.map(said),
    lemmas: program.lemmas.map(said),
  };
}

/** No clause, invariant or lemma has it. */
function unusedVariable(program: Program, hint: string): string {
  const literals = [
    ...program.roles.flatMap(({ clauses }) => clauses.flatMap(({ body }) => body)),
    ...[...program.invariants, ...program.lemmas].flatMap(({ body, conclusion }) => [
      ...body,
      ...conclusion,
    ]),
  ];
  return freshVariables(program, [...variablesIn(literals), hint]).at(-1) ?? hint;
}
