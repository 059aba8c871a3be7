/** The side conditions under which another quorum system may stand in the place of majorities (docs/adr/0016). */

import { defined } from '../../../src/base/assert.ts';
import { atomOf, headVariables, type Literal, variablesIn } from '../../../src/ir/clause.ts';
import type { Program } from '../../../src/ir/program.ts';
import { shownBy } from '../../../src/ir/schema.ts';
import { type Holds } from '../../../src/prove/condition-result.ts';
import {
  type InvariantProof,
  proveInvariants,
} from '../../../src/prove/invariants/prove-invariants.ts';
import { overlapName } from '../../../src/prove/invariants/universe.ts';
import { atLeast, isQuorum, type Substitution } from '../../../src/rewrite/quorum-system.ts';
import { type ProgramCondition, type ProgramMatch, RATE_MIN } from '../../../src/rewrite/rule.ts';
import * as smt from '../../../src/smt/build.ts';
import type { Formula } from '../../../src/smt/formula.ts';
import { obligation } from '../../../src/smt/obligation.ts';
import type { Solver } from '../../../src/smt/solver.ts';
import { takesGroups } from '../channel/channel-use.ts';
import { hasMachines, sentOften, unwatched } from '../channel/conditions.ts';
import { no, yes } from '../conditions.ts';
import { flag, shown } from '../model/runs.ts';
import {
  answersAlike,
  maybeLost,
  mayTakeLonger,
  quorumOf,
  takesTurns,
  toldAgain,
} from './quorum-conditions.ts';
import { generalized } from './system-substitute.ts';
import {
  countsOtherwise,
  deriving,
  onlyWaits,
  type Tally,
  talliesOf,
  waitsIn,
} from './system-tallies.ts';

function substitutionOf(match: ProgramMatch): Substitution {
  return defined(quorumOf(match).substitution, 'a condition of quorum systems');
}

/** There will be more members, and `named@c(s) :~ got(s, _)` would name one that the program doesn't have. */
const hiddenMembers: ProgramCondition = {
  name: 'hidden-members',
  holds: (match) => {
    const { role } = substitutionOf(match);
    const channel = shownBy(match.before, role);
    if (channel === undefined) return yes(`clients know of no member of \`${role}\``);
    return no(`clients know the members of \`${role}\` by \`${channel.name}\``);
  },
};

/** `all(x) :- tally(n, x), n == 3` means something else of four members, and so does a count that clients are told. */
const onlyMajorities: ProgramCondition = {
  name: 'only-majorities',
  holds: (match) => {
    const { role, faults } = substitutionOf(match);
    const other = countsOtherwise(match.before, role);
    if (other !== undefined)
      return no(`\`${other.id}\` has a number that grows with the members of \`${role}\``);
    for (const tally of talliesOf(match.before, role)) {
      const place = otherUse(match.before, tally, faults);
      if (place === undefined) continue;
      return no(
        `\`${place}\` asks more of \`${tally.clause.head.relation}\` than whether it has a majority of \`${role}\``,
      );
    }
    return yes(`all that is asked of a number of \`${role}\` is whether it is a majority`);
  },
};

/** The clause or invariant to which the tally is more than a quorum. */
function otherUse(program: Program, tally: Tally, faults: number): string | undefined {
  const { role, clause, column } = tally;
  const { relation, args } = clause.head;
  const isCount = args.every((arg, at) =>
    at === column ? arg.kind === 'aggregate' && arg.fallback === null : arg.kind === 'plain',
  );
  const isAlone =
    deriving(role, relation).length === 1 &&
    role.initial.every((each) => each.relation !== relation);
  if (clause.kind !== 'now' || !isCount || !isAlone) return clause.id;
  const isWait = (literals: readonly Literal[], others: readonly string[]): boolean =>
    onlyWaits(waitsIn(program, literals, tally, faults), literals, tally, others);
  const reader = role.clauses.find(
    (each) =>
      !isWait(each.body, headVariables(each)) || takesGroups({ role, clause: each }, relation),
  );
  // An invariant speaks of the relations of this name in all roles.
  const isShared = program.roles.some(
    (each) => each !== role && deriving(each, relation).length > 0,
  );
  const watching = program.invariants.find(({ body, conclusion }) =>
    isShared
      ? [...body, ...conclusion].some((each) => atomOf(each)?.relation === relation)
      : !isWait(body, variablesIn(conclusion)) || !isWait(conclusion, variablesIn(body)),
  );
  return reader?.id ?? watching?.name;
}

/** A set of members that the solver chooses: by ordinal, whether the member is in it. */
type AnySet = (what: string) => readonly Formula[];

/** What holds of all sets of the members that there will be. */
function ofAllSets(
  name: string,
  claim: string,
  goalOf: (substitution: Substitution, anySet: AnySet) => Formula,
): ProgramCondition {
  return {
    name,
    holds: (match) => {
      const substitution = substitutionOf(match);
      const { rule, role, system } = substitution;
      const flags: Formula[] = [];
      const goal = goalOf(substitution, (what) => {
        const set = Array.from({ length: system.rows * system.columns }, (_, member) =>
          flag(`${role} ${member} ${what}`),
        );
        flags.push(...set);
        return set;
      });
      const title = `of ${system.columns} columns of ${system.rows} \`${role}\`, ${claim}`;
      const asked = obligation({
        rule,
        lemma: name,
        kind: 'instance',
        title,
        hypotheses: [],
        goal,
        show: flags.map(shown),
      });
      return { kind: 'ask', claim: title, obligations: [asked] };
    },
  };
}

/** Of 2 by 2, any two promises miss a whole column that has voted, and two values are decided (docs/theory.md#pitfalls). */
const quorumsMeet = ofAllSets(
  'quorums-meet',
  'each quorum of the rare phase meets each of the common one, and is one itself',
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

/** One vote and three promises of three meet, too, and no leader is elected once a member has stopped. */
const survivesAsMany = ofAllSets(
  'survives-as-many',
  'stops that left a majority leave a quorum of each phase',
  ({ system, faults }, anySet) => {
    const stopped = anySet('has stopped');
    const left = stopped.map(smt.not);
    const goesOn = smt.and([isQuorum(system, 'common', left), isQuorum(system, 'rare', left)]);
    return smt.or([atLeast(faults + 1, stopped), goesOn]);
  },
);

/**
 * Any two majorities meet, and two quorums of the common phase needn't: of a program in which each member votes for one value,
 * two columns would each elect their own. What the quorums are for only the program can say.
 */
const invariantsKept: ProgramCondition = {
  name: 'invariants-kept',
  holds: (match) => ({
    kind: 'inquiry',
    run: (solver, signal) => provedOfAnyQuorums(match, solver, signal),
  }),
};

async function provedOfAnyQuorums(
  match: ProgramMatch,
  solver: Solver,
  signal: AbortSignal | undefined,
): Promise<readonly Holds[]> {
  const { before } = match;
  const substitution = substitutionOf(match);
  const proofs = await proveInvariants(generalized(before, substitution), solver, signal);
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
        `\`${lost}\` is proved of majorities, and not where only quorums of different phases meet`,
      ),
    ];
  const resting = restingOn(proofs, overlapName(substitution.role));
  const names = before.invariants.map(({ name }) => name).filter((name) => resting.has(name));
  if (names.length === 0)
    return [
      no(
        `no invariant is proved from the quorums of \`${substitution.role}\`, so nothing says what they are for`,
      ),
    ];
  const obligations = proofs.flatMap(({ outcome }) =>
    outcome.kind === 'proved' ? outcome.answered.map((each) => each.obligation) : [],
  );
  return [
    { kind: 'ask', claim: `${names.join(', ')}: of any quorums whose phases meet`, obligations },
    ...open.map(
      (name): Holds => ({
        kind: 'seen',
        claim: `\`${name}\`, which is not proved of majorities either`,
      }),
    ),
  ];
}

function unproved(proofs: readonly InvariantProof[]): readonly string[] {
  return proofs
    .filter(({ outcome }) => outcome.kind !== 'proved')
    .map(({ invariant }) => invariant.name);
}

/** Invariants and lemmas whose proofs use the hypothesis, or one that does. */
function restingOn(proofs: readonly InvariantProof[], hypothesis: string): ReadonlySet<string> {
  const proved = proofs.flatMap(({ invariant, outcome }) =>
    outcome.kind === 'proved' ? [{ name: invariant.name, ...outcome }] : [],
  );
  const direct = proved.filter(({ answered }) =>
    answered.some(({ verdict }) => verdict.kind === 'proved' && verdict.core.includes(hypothesis)),
  );
  const resting = new Set(direct.map(({ name }) => name));
  for (const used of resting) {
    for (const { name, restsOn } of proved) if (restsOn.includes(used)) resting.add(name);
  }
  return resting;
}

/** Those of asking a column alone, then those of the system; what takes longest comes last. */
export const substitutable: readonly ProgramCondition[] = [
  sentOften(RATE_MIN),
  takesTurns,
  mayTakeLonger,
  hasMachines,
  unwatched,
  maybeLost,
  toldAgain,
  hiddenMembers,
  onlyMajorities,
  quorumsMeet,
  survivesAsMany,
  answersAlike,
  invariantsKept,
];
