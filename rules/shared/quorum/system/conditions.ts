/**
 * Side conditions for replacing majorities by another quorum system (ADR 16).
 *
 * The protocol has two phases. Every command runs the *common* phase, like voting in Paxos. The
 * *rare* phase, like leader election, must learn the outcome of every common phase.
 */

import { defined } from '../../../../src/base/assert.ts';
import { headVariables, type Literal, variablesIn } from '../../../../src/language/ir/clause.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { channelExposing, relationsIn } from '../../../../src/language/ir/schema.ts';
import {
  type PassCondition,
  type PassMatch,
  RATE_MIN,
} from '../../../../src/optimizer/rewrite/rule.ts';
import type { ConditionResult } from '../../../../src/proof/prove/condition-result.ts';
import { no, yes } from '../../../../src/proof/prove/condition-result.ts';
import { quorumIntersectionName } from '../../../../src/proof/prove/invariants/axioms.ts';
import {
  type InvariantProof,
  proveInvariants,
} from '../../../../src/proof/prove/invariants/prove-invariants.ts';
import * as smt from '../../../../src/proof/smt/build.ts';
import type { Formula, Variable } from '../../../../src/proof/smt/formula.ts';
import { obligation } from '../../../../src/proof/smt/obligation.ts';
import type { Solver } from '../../../../src/proof/smt/solver.ts';
import { boolSort } from '../../../../src/proof/smt/sort.ts';
import { isDefaultDomain } from '../../channel/channel-use.ts';
import { hasMachines, sentOften, unwatched } from '../../channel/conditions.ts';
import {
  maybeLost,
  mayTakeLonger,
  retransmits,
  rotationBalanced,
  sameReplies,
} from '../conditions.ts';
import { type QuorumSystemChange, withSymbolicQuorums } from './match.ts';
import { atLeast, isQuorum, type Substitution } from './quorum-system.ts';
import {
  definingClauses,
  findOtherCount,
  onlyWaits,
  type Tally,
  talliesOf,
  waitsIn,
} from './tallies.ts';

/**
 * Clients never see the role's members. The role grows, so `named@c(s) :~ got(s, _)` would reveal a
 * member that the original does not have.
 */
const hiddenMembers: PassCondition<QuorumSystemChange> = {
  name: 'hidden-members',
  holds: (match) => {
    const { role } = match.change.substitution;
    const channel = channelExposing(match.before, role);
    if (channel === undefined) return yes();
    return no(`clients see the members of \`${role}\` through \`${channel.name}\``);
  },
};

/**
 * Counts of members are used only to wait for a majority. With four members,
 * `all(x) :- tally(n, x), n == 3` changes its meaning, and so does a count sent to clients.
 */
const onlyMajorities: PassCondition<QuorumSystemChange> = {
  name: 'only-majorities',
  holds: (match) => {
    const { role, faults } = match.change.substitution;
    const other = findOtherCount(match.before, role);
    if (other !== undefined)
      return no(`\`${other.id}\` computes a number that grows with the members of \`${role}\``);
    for (const tally of talliesOf(match.before, role)) {
      const place = otherUse(match.before, tally, faults);
      if (place === undefined) continue;
      return no(
        `\`${place}\` uses \`${tally.clause.head.relation}\` for more than waiting for a majority of \`${role}\``,
      );
    }
    return yes();
  },
};

/** Returns a clause or invariant that uses the tally for more than a majority test. */
function otherUse(program: Program, tally: Tally, faults: number): string | undefined {
  const { role, clause, column } = tally;
  const { relation, args } = clause.head;
  const isCount = args.every((arg, at) =>
    at === column ? arg.kind === 'aggregate' && arg.fallback === null : arg.kind === 'plain',
  );
  const isAlone =
    definingClauses(role, relation).length === 1 &&
    role.initial.every((each) => each.relation !== relation);
  if (clause.kind !== 'now' || !isCount || !isAlone) return clause.id;
  const isWait = (literals: readonly Literal[], others: readonly string[]): boolean =>
    onlyWaits(waitsIn(program, literals, tally, faults), literals, tally, others);
  const reader = role.clauses.find(
    (each) =>
      !isWait(each.body, headVariables(each)) || isDefaultDomain({ role, clause: each }, relation),
  );
  // An invariant refers to the relations of this name in all roles.
  const isShared = program.roles.some(
    (each) => each !== role && definingClauses(each, relation).length > 0,
  );
  const watching = program.invariants.find((invariant) => {
    if (isShared) return relationsIn(invariant).includes(relation);
    const { body, conclusion } = invariant;
    return !isWait(body, variablesIn(conclusion)) || !isWait(conclusion, variablesIn(body));
  });
  return reader?.id ?? watching?.name;
}

/** Creates a symbolic set of members: one Boolean variable per ordinal. */
type AnySet = (what: string) => readonly Formula[];

/** Builds a condition that the solver proves for all sets of the new members. */
function forAllSets(
  name: string,
  claim: string,
  goalOf: (substitution: Substitution, anySet: AnySet) => Formula,
): PassCondition<QuorumSystemChange> {
  return {
    name,
    holds: (match) => {
      const { substitution } = match.change;
      const { rule, role, system } = substitution;
      const flags: Variable[] = [];
      const goal = goalOf(substitution, (what) => {
        const set = Array.from({ length: system.rows * system.columns }, (_, member) =>
          smt.variable(`${role} ${member} ${what}`, boolSort),
        );
        flags.push(...set);
        return set;
      });
      const title = `with ${system.columns} columns of ${system.rows} \`${role}\` members, ${claim}`;
      const lemma = obligation({
        rule,
        lemma: name,
        title,
        hypotheses: [],
        goal,
        show: flags.map((term) => ({ label: term.name, term })),
      });
      return { kind: 'ask', obligations: [lemma] };
    },
  };
}

/**
 * Quorums of different phases intersect. In a 2 by 2 grid, two arbitrary promises can miss the
 * column that voted, and two values are then decided (docs/correctness.md#pitfalls).
 */
const quorumsIntersect = forAllSets(
  'quorums-meet',
  'every rare quorum intersects every common quorum, and is itself a common quorum',
  ({ system }, anySet) => {
    const [common, rare] = [anySet('is in the common quorum'), anySet('is in the rare quorum')];
    const meet = smt.or(
      common.map((each, at) => smt.and([each, defined(rare[at], 'the same members')])),
    );
    const isCommon = (set: readonly Formula[]): Formula => isQuorum(system, 'common', set);
    return smt.implies(
      isQuorum(system, 'rare', rare),
      smt.and([isCommon(rare), smt.implies(isCommon(common), meet)]),
    );
  },
);

/**
 * The system tolerates as many failures as majorities do. With three members, quorums of one vote
 * and three promises intersect too, but no leader can be elected once a member has stopped.
 */
const survivesAsMany = forAllSets(
  'survives-as-many',
  'any failures that leave a majority also leave a quorum of each phase',
  ({ system, faults }, anySet) => {
    const stopped = anySet('has stopped');
    const left = stopped.map(smt.not);
    const hasBothQuorums = smt.and([
      isQuorum(system, 'common', left),
      isQuorum(system, 'rare', left),
    ]);
    return smt.or([atLeast(faults + 1, stopped), hasBothQuorums]);
  },
);

/**
 * The invariants need only that quorums of different phases intersect. Any two majorities
 * intersect, but two common quorums may not: if each member votes for one value, two columns could
 * each elect their own. The invariants are the only specification of what the quorums are for, so
 * at least one proof must use the intersection.
 */
const invariantsKept: PassCondition<QuorumSystemChange> = {
  name: 'invariants-kept',
  holds: (match) => ({
    kind: 'inquiry',
    run: (solver, signal) => proveForAnyQuorums(match, solver, signal),
  }),
};

async function proveForAnyQuorums(
  match: PassMatch<QuorumSystemChange>,
  solver: Solver,
  signal: AbortSignal | undefined,
): Promise<readonly ConditionResult[]> {
  const { before } = match;
  const { substitution } = match.change;
  const proofs = await proveInvariants(withSymbolicQuorums(before, substitution), solver, signal);
  const open = unproved(proofs).filter((name) =>
    before.invariants.some((each) => each.name === name),
  );
  const openBefore =
    open.length === 0 ? [] : unproved(await proveInvariants(before, solver, signal));
  if (signal?.aborted === true) return [no('not shown: interrupted')];
  const lost = open.find((name) => !openBefore.includes(name));
  if (lost !== undefined)
    return [
      no(
        `\`${lost}\` is proved for majorities, but not when only quorums of different phases intersect`,
      ),
    ];
  const dependents = dependentsOf(proofs, quorumIntersectionName(substitution.role));
  const names = before.invariants.map(({ name }) => name).filter((name) => dependents.has(name));
  if (names.length === 0)
    return [
      no(
        `no invariant is proved from the quorums of \`${substitution.role}\`, so their purpose is unspecified`,
      ),
    ];
  return [yes()];
}

function unproved(proofs: readonly InvariantProof[]): readonly string[] {
  return proofs
    .filter(({ outcome }) => outcome.kind !== 'proved')
    .map(({ invariant }) => invariant.name);
}

/** Returns the invariants and lemmas whose proofs use the hypothesis, directly or transitively. */
function dependentsOf(proofs: readonly InvariantProof[], hypothesis: string): ReadonlySet<string> {
  const proved = proofs.flatMap(({ invariant, outcome }) =>
    outcome.kind === 'proved' ? [{ name: invariant.name, ...outcome }] : [],
  );
  const direct = proved.filter(({ answered }) =>
    answered.some(({ verdict }) => verdict.kind === 'proved' && verdict.core.includes(hypothesis)),
  );
  const dependents = new Set(direct.map(({ name }) => name));
  for (const used of dependents) {
    for (const { name, restsOn } of proved) if (restsOn.includes(used)) dependents.add(name);
  }
  return dependents;
}

/**
 * The conditions for sending to one column, then those of the quorum system. The slowest are last.
 */
export const quorumSystemConditions: readonly PassCondition<QuorumSystemChange>[] = [
  sentOften(RATE_MIN),
  rotationBalanced,
  mayTakeLonger,
  hasMachines,
  unwatched,
  maybeLost,
  retransmits,
  hiddenMembers,
  onlyMajorities,
  quorumsIntersect,
  survivesAsMany,
  sameReplies,
  invariantsKept,
];
