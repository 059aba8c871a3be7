/** The refinement rule `partition/sealing`. */

import { readsOf } from '../../../src/language/analysis/component.ts';
import { type Atom, presentAtoms } from '../../../src/language/ir/clause.ts';
import type { Expression } from '../../../src/language/ir/expression.ts';
import type { Policy } from '../../../src/optimizer/rewrite/language.ts';
import {
  type Condition,
  type Examples,
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { redirectable } from '../../shared/conditions.ts';
import {
  candidateOf,
  coHashed,
  keepsOrder,
  keyedInputs,
  mayBeLost,
  messagesCarryKey,
  replicatedAlike,
  restoredAlike,
} from '../../shared/coordinator/conditions.ts';
import { coordinatorProposals } from '../../shared/coordinator/match.ts';
import { isTransient, sumClauses } from '../../shared/coordinator/split.ts';
import { asComponent, protocolWitness } from '../../shared/cut.ts';

/**
 * The shares of an aggregate can be combined: counted values include the key, so partitions count
 * disjoint sets, and the aggregate holds only during a barrier round.
 */
const sumsAddUp: Condition = {
  name: 'sums-add-up',
  holds: (match) => {
    const { split, policy } = candidateOf(match);
    const component = asComponent(match.site);
    for (const { relation, clause, fold, over, trigger } of split.sums) {
      const folded = fold?.operator === 'count' ? clause.head.args[fold.column] : undefined;
      const key = policy[over.relation] ?? [];
      if (folded?.kind === 'aggregate' && !includesKey(folded.of, over, key)) {
        return no(`two partitions may count the same value of \`${relation.name}\``);
      }
      const isInitial = match.site.role.initial.some((fact) => fact.relation === relation.name);
      if (isInitial || trigger === null || !isTransient(component, trigger.relation)) {
        return no(`\`${relation.name}\` may hold between barrier rounds`);
      }
    }
    const timed = [...split.sumSends, ...sumClauses(split, 'coordinator')]
      .flatMap((clause) => readsOf(component, clause))
      .find(({ source, mode }) => source === 'timer' || mode === 'expired');
    if (timed !== undefined) {
      return no(`the snapshot of a round does not record when \`${timed.relation}\` fires`);
    }
    const seals = [
      ...split.sums.map(({ relation }) => relation.name),
      ...split.sums.flatMap(({ trigger }) => trigger?.relation ?? []),
    ];
    const unsealed = split.sumSends.find((clause) =>
      seals.every((name) => presentAtoms(clause, name).length === 0),
    );
    return unsealed === undefined
      ? yes()
      : no(`\`${unsealed.id}\` reads the absence of a sum, also between barrier rounds`);
  },
};

/** Checks that the atom has a key of plain columns, and that their variables are all counted. */
function includesKey(counted: readonly Expression[], atom: Atom, key: Policy[string]): boolean {
  const names = counted.filter((value) => value.kind === 'variable').map(({ name }) => name);
  const isCounted = (keyTerm: Expression | number): boolean => {
    const arg = typeof keyTerm === 'number' ? atom.args[keyTerm] : undefined;
    return arg?.kind === 'variable' && names.includes(arg.name);
  };
  return key.length > 0 && key.every(isCounted);
}

const program = ({ size = 'count<k>', flags = '' }): string => `
role client external
role front {
  asks@s() :~ ask(), server(s)
  put@s(k, n) :~ write(k, n), server(s)
}
role server {
  relation cell(k: int, n: int)
  relation size(s: int)
  cell(k, n) :- put(k, n)
  persist cell
  other@c(k) :~ put(k, n), cell(k, m), m < n, client(c)
  size(${size} default 0 over asks()) :- asks(), cell(k, n)
  total@c(s) :~ size(s), client(c)
  item@c(k, n) :~ asks(), cell(k, n), client(c)
}
channel ask(): client -> front
channel write(k: int, n: int): client -> front
channel asks(): front -> server
channel put(k: int, n: int): front -> server
channel total(s: int): server -> client ${flags}
channel item(k: int, n: int): server -> client
channel other(k: int): server -> client
`;

const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    { program: program({ size: 'count<n>' }), role: 'server', condition: 'sums-add-up' },
    { program: program({ flags: 'reliable' }), role: 'server', condition: 'may-be-lost' },
  ],
};

/**
 * Partitions a component that sends a sealed set: some facts, and a seal that states how many there
 * are. The receiver waits for that many facts, so each partition can send its own.
 *
 *     before        size(count<k> default 0 over asks()) :- asks(), cell(k, n)
 *                   total@c(s) :~ size(s), client(c)
 *                   item@c(k, n) :~ asks(), cell(k, n), client(c)
 *
 *     partitions    send their own `item` facts; send their share of `size` to the coordinator
 *     coordinator   broadcasts `asks` in a barrier round; adds up the shares; sends `total`
 *
 * Soundness: the request is a replicated input, as in `partition/partial`. All partitions are
 * locked during its round, and number its ticks alike. The shares with one number so belong to one
 * tick of the original, and their sum is the seal of that tick. Only sending clauses may read the
 * sum. If each partition sealed its own share, a new Paxos leader would mistake part of an
 * acceptor's log for all of it and reassign an occupied slot.
 *
 * The conditions are those of `partition/partial`. One more excludes these counterexamples:
 *
 * - `sums-add-up`: `count<n>` counts a value twice if two partitions hold it. An aggregate that no
 *   replicated input triggers has no round in which to collect the shares. A clause that reads a
 *   sum runs after the round, so it cannot read a timer or a delay of that round.
 */
export const partitionSealing: RefinementRule = refinement({
  name: 'partition/sealing',
  cites: [1],
  theorem:
    'all partitions are locked during a barrier round, so their shares belong to one tick of the original, and their sum is the seal that the original sends in that tick; the rest is as for partial partitioning (technical report, B.4, with the sum computed by the sender instead of the receiver)',
  choose: sealedPartitionings,
  where: [
    redirectable,
    keyedInputs,
    replicatedAlike,
    keepsOrder,
    messagesCarryKey,
    sumsAddUp,
    mayBeLost,
    restoredAlike,
    coHashed,
  ],
  witness: protocolWitness,
  // Conditions without a rejected example here are covered by `partition/partial`: `redirectable`,
  // `keyed-inputs`, `replicated-alike`, `keeps-order`, `messages-carry-key`, `restored-alike` and
  // `co-hashing`.
  examples,
});

/** Proposes the splits in which an output reads an aggregate across partitions. */
function* sealedPartitionings(site: Site): Iterable<Proposal> {
  yield* coordinatorProposals(site, ({ sums }) => sums.length > 0);
}
