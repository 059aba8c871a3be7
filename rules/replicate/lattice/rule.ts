/** The whole-program pass `replicate/lattice`. */

import type { Clause } from '../../../src/language/ir/clause.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { relationsIn } from '../../../src/language/ir/schema.ts';
import { isStale, type Store, storesOf } from '../../../src/language/ir/stale.ts';
import { NO_FACTS, type ProgramFacts } from '../../../src/optimizer/rewrite/program-facts.ts';
import {
  type PassCondition,
  type PassProposal,
  type PassRule,
  passRule,
} from '../../../src/optimizer/rewrite/rule.ts';
import type { Replicated } from '../../../src/proof/certify/witness.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { examples } from './cases.ts';
import { GOSSIP_DELAY_MS, replicate } from './construct.ts';

interface Change {
  readonly store: Store;
  readonly witness: Replicated;
}

function* proposeReplicas(
  program: Program,
  { replicas }: ProgramFacts = NO_FACTS,
): Iterable<PassProposal<Change>> {
  if (!program.channels.some(isStale)) return;
  for (const store of storesOf(program)) {
    const gossips = store.outputs.some((channel) => store.inputs.includes(channel));
    if (gossips || !store.reads.some(isStale)) continue;
    const { after, witness } = replicate(program, store, replicas);
    const state = store.state.map(({ name }) => `\`${name}\``).join(', ');
    const summary = `keeps ${replicas} replicas of ${state}, which gossip deltas after ${GOSSIP_DELAY_MS} ms`;
    yield { at: store.role.name, change: { store, witness }, after, summary };
  }
}

const mergeOfWrites: PassCondition<Change> = {
  name: 'merge-of-writes',
  holds: ({ change: { store } }) => (store.obstacle === null ? yes() : no(store.obstacle)),
};

const staleReads: PassCondition<Change> = {
  name: 'stale-reads',
  holds: ({ change: { store } }) => {
    const exact = store.reads.find((channel) => !isStale(channel));
    return exact ? no(`\`${exact.name}\` reads the same state, and is not \`stale\``) : yes();
  },
};

const groupsByReplica: PassCondition<Change> = {
  name: 'groups-by-replica',
  holds: ({ change: { store } }) => {
    const replicated = new Set([...store.inputs, ...store.relations].map(({ name }) => name));
    const mixesReplicas = ({ kind, head }: Clause): boolean =>
      head.args.some((arg) => {
        if (arg.kind === 'plain') return false;
        if (arg.kind === 'index' || kind === 'send') return true;
        // A default needs its groups from a relation that has the replica's column.
        return arg.fallback !== null && !replicated.has(arg.fallback.over.relation);
      });
    const mixing = store.clauses.find(mixesReplicas);
    if (mixing === undefined) return yes();
    const remedy = mixing.kind === 'send' ? '; aggregate into a relation, and send that' : '';
    return no(`\`${mixing.head.relation}\` would aggregate the facts of all replicas${remedy}`);
  },
};

const unwatched: PassCondition<Change> = {
  name: 'unwatched',
  holds: ({ before, change: { store } }) => {
    for (const { name } of [...store.relations, ...store.reads]) {
      const invariant = before.invariants.find((each) => relationsIn(each).includes(name));
      if (invariant) return no(`the invariant \`${invariant.name}\` refers to \`${name}\``);
      if (before.history?.operations.some(({ reply }) => reply.relation === name))
        return no(`the \`history\` block requires \`${name}\` to be linearizable`);
    }
    return yes();
  },
};

/**
 * Replicates lattice state whose reads are declared `stale`, as in Anna (Wu et al., ICDE 2018).
 * Every replica takes reads and writes, and sends its writes to the others as deltas (Almeida,
 * Shoker and Baquero, "Delta State Replicated Data Types", 2018).
 *
 *     before   cell(k, x) :- put(c, k, x)
 *
 *     after    putAt(ordinal(c) % 4, c, k, x) :- put(c, k, x)
 *              cell(replica, k, x) :- putAt(replica, c, k, x)
 *              cell(replica, k, x) :- cellGossip(replica, k, x)
 *
 * The replicas are still in one process. The new column is a key, by which the partitioning rules
 * then distribute them.
 *
 * The conditions exclude:
 *
 * - `merge-of-writes`: state that shrinks or whose writes read it, on which replicas would disagree,
 *   and a request with several writes, of which a read could see a part.
 * - `stale-reads`: an output that must see every acknowledged write.
 * - `groups-by-replica`: an aggregate whose groups cannot get the replica's column.
 * - `unwatched`: a property that was stated, and perhaps proved, for one copy of the state.
 */
export const replicateLattice: PassRule = passRule({
  name: 'replicate/lattice',
  cites: [],
  label: 'replicas',
  replicates: true,
  theorem:
    'each replica runs the original clauses on the merge of some writes, and holds the merge of all writes once no delta is buffered or in flight',
  choose: proposeReplicas,
  where: [mergeOfWrites, staleReads, groupsByReplica, unwatched],
  witness: ({ change }) => change.witness,
  examples,
});
