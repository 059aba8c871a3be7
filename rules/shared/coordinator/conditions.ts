/**
 * The side conditions shared by the rules that partition with a coordinator. They examine the
 * original clauses, not the generated protocol.
 */

import { defined } from '../../../src/base/assert.ts';
import { groupBy, repeatUntilStable } from '../../../src/base/collections.ts';
import { hasLattice, persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import { readsOf } from '../../../src/language/analysis/component.ts';
import { atomOf, type Clause } from '../../../src/language/ir/clause.ts';
import type { Channel } from '../../../src/language/ir/program.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import type { Policy } from '../../../src/optimizer/rewrite/language.ts';
import type { Condition, Match, Proposal } from '../../../src/optimizer/rewrite/rule.ts';
import { no, noBecauseOf, yes } from '../../../src/proof/prove/condition-result.ts';
import { keepsOrder as plainKeepsOrder } from '../conditions.ts';
import { asComponent } from '../cut.ts';
import {
  coHashLemma,
  keyedInputs as plainKeyedInputs,
  messagesCarryKey as plainMessagesCarryKey,
} from '../partitioning.ts';
import { neededCopies, partitionedView, type Split } from './split.ts';

/** The split and the policy from which a proposal was built. */
export interface Candidate {
  readonly split: Split;
  readonly policy: Policy;
}

const proposals = new WeakMap<Proposal, Candidate>();

/** Records the candidate behind a proposal for the conditions below, and returns the proposal. */
export function registerCandidate(proposal: Proposal, found: Candidate): Proposal {
  proposals.set(proposal, found);
  return proposal;
}

export function candidateOf({ proposal }: Match): Candidate {
  return defined(proposals.get(proposal), 'the matcher registers every proposal');
}

const views = new WeakMap<Split, ComponentView>();

/** Restates the match as a plain partitioning in which the replicated state is a static table. */
export function partitionedMatch(match: Match): Match {
  const { split, policy } = candidateOf(match);
  const view = views.get(split) ?? partitionedView(match.site, split);
  views.set(split, view);
  const proposal = { kind: 'partition', policy, summary: '' } as const;
  return { ...match, site: view, stay: view, move: view, proposal };
}

/**
 * This condition and the next two are those of `partition/co-hashing`, applied to the partitioned
 * clauses.
 */
export const keyedInputs: Condition = {
  name: 'keyed-inputs',
  holds: (match) => plainKeyedInputs.holds(partitionedMatch(match)),
};

export const messagesCarryKey: Condition = {
  name: 'messages-carry-key',
  isConservative: true,
  holds: (match) => plainMessagesCarryKey.holds(partitionedMatch(match)),
};

export const coHashed: Condition = {
  name: 'co-hashing',
  holds: (match) => coHashLemma.holds(partitionedMatch(match)),
};

/**
 * Applies to the whole component, because consecutive replicated inputs may share a round, and
 * buffered inputs may share a tick.
 */
export const keepsOrder: Condition = {
  name: 'keeps-order',
  holds: (match) => {
    const { policy } = candidateOf(match);
    return plainKeepsOrder.holds({
      ...match,
      proposal: { kind: 'partition', policy, summary: '' },
    });
  },
};

/**
 * Every partition derives the same replicated state from the same inputs. Timers and delays fire
 * separately on each partition, `choose` may choose differently, and a clause without a positive
 * input would fire before the partition has received the recovered state.
 */
export const replicatedAlike: Condition = {
  name: 'replicated-alike',
  holds: (match) => {
    const { split } = candidateOf(match);
    const { replicatedInputs, inputs, sums } = split;
    const component = asComponent(match.site);
    // The other clauses of the coordinator run only there.
    const replicated = neededCopies(split, component);
    const reported = sums.map((sum) => sum.reported);
    const counted = [
      ...[...replicatedInputs, ...inputs, ...reported].map(({ name }) => name),
      ...replicated.map((clause) => clause.head.relation),
    ];
    // Two broadcast facts could merge on arrival, and the round would wait forever for the full
    // count.
    const merged = counted.find((name) => hasLattice(component, name));
    if (merged !== undefined) return no(`\`${merged}\` merges its facts in a lattice column`);
    for (const clause of replicated) {
      const reads = readsOf(component, clause);
      const timer = reads.find((read) => read.source === 'timer' || read.mode === 'expired');
      if (timer !== undefined) {
        return no(`\`${timer.relation}\` fires separately on each partition`);
      }
      const chooses = clause.head.args.some(
        (arg) => arg.kind === 'aggregate' && arg.aggregate === 'choose',
      );
      if (chooses) return no(`each partition would choose its own \`${clause.head.relation}\``);
      if (!reads.some((read) => read.mode !== 'negated')) {
        return no(`\`${clause.head.relation}\` is derived without any positive input`);
      }
    }
    return yes();
  },
};

/**
 * Outputs that partitions send in a round, and outputs that read a sum, go on lossy channels. After
 * a crash during a round, a client may have the coordinator's `level@c(m) :~ raise(c), top(m)` but
 * not a partition's `item@c(k) :~ raise(c), cell(k)`. Also, a channel is sent from only one place
 * unless duplicates are harmless, because the original merges equal messages of a tick.
 */
export const mayBeLost: Condition = {
  name: 'may-be-lost',
  holds: (match) => {
    const { replicatedSends, partitioned, sumSends, inputs } = candidateOf(match).split;
    const { program } = match.site;
    const channelOf = ({ head }: Clause): Channel =>
      defined(channelNamed(program, head.relation), 'a sending clause names a declared channel');
    const sends = partitioned.filter(({ kind }) => kind === 'send');
    const sentInRounds = [...sends.filter((clause) => !readsOne(clause, inputs)), ...sumSends];
    const reliable = sentInRounds.map(channelOf).find(({ flags }) => !flags.lossy);
    if (reliable !== undefined)
      return noBecauseOf(
        reliable,
        'lossy',
        `\`${reliable.name}\` is reliable, but a crash could lose its messages`,
      );
    const counted = sumSends.map(channelOf).find(({ flags }) => flags.bag);
    if (counted !== undefined)
      return noBecauseOf(
        counted,
        'bag',
        `\`${counted.name}\` is declared \`bag\`, so duplicates matter`,
      );
    const groups = [replicatedSends, sends, sumSends].map((clauses) => clauses.map(channelOf));
    const twice = groups.flatMap((channels, at) => {
      const sentLater = groups.slice(at + 1).flat();
      return channels.filter((each) => sentLater.includes(each));
    });
    const external = new Set(program.roles.filter((role) => role.external).map(({ name }) => name));
    const repeated = twice.find(({ flags, to }) => !flags.duplicating || external.has(to));
    if (repeated !== undefined)
      return noBecauseOf(
        repeated,
        'duplicating',
        `\`${repeated.name}\` would be sent from two places`,
      );
    return yes();
  },
};

function readsOne(clause: Clause, channels: readonly Channel[]): boolean {
  return clause.body.some(
    (literal) =>
      literal.kind === 'atom' && channels.some(({ name }) => name === literal.atom.relation),
  );
}

/**
 * The processes of a member write their disks independently, so after a crash the coordinator's
 * disk may reflect a round that a partition's disk does not. Whatever a round changes on a
 * partition's disk must therefore be derivable again from the coordinator's disk. A delay must not
 * write to that disk either: it may expire on a locked partition, whose flush no round waits for.
 */
export const restoredAlike: Condition = {
  name: 'restored-alike',
  isConservative: true,
  holds: (match) => {
    const { split } = candidateOf(match);
    const { relations } = match.site.role;
    const durable = new Set(relations.flatMap((each) => (each.durable ? [each.name] : [])));
    const replicated = split.replicated.map((clause) => clause.head.relation);
    const restored = new Set(replicated.filter((name) => isRestored(name, split, durable)));
    const shared = new Set([...replicated, ...split.replicatedInputs.map(({ name }) => name)]);
    const coordinatorHasDisk = replicated.some((name) => durable.has(name));
    const inputDriven = inputDrivenNames(match.site, split);
    const written = split.partitioned.filter(
      ({ kind, head }) => kind !== 'send' && durable.has(head.relation),
    );
    for (const clause of written) {
      const { relation } = clause.head;
      if (persistenceOf(clause) === null) {
        if (requiresInput(clause, inputDriven)) continue;
        return no(`a partition may write \`${relation}\` to its disk during a barrier round`);
      }
      const guards = clause.body.filter((literal) => atomOf(literal)?.relation !== relation);
      if (guards.some(({ kind }) => kind !== 'negated' && kind !== 'condition')) {
        return no(`\`${relation}\` is kept only as long as something else holds`);
      }
      const start = guards.flatMap((each) => atomOf(each)?.relation ?? []);
      const reached = upstreamOf(match.site, start, restored);
      const lost = reached.find((name) => shared.has(name) && !restored.has(name));
      if (lost !== undefined && coordinatorHasDisk) {
        return no(`deletions from \`${relation}\` depend on \`${lost}\`, which a crash loses`);
      }
    }
    return yes();
  },
};

/** Checks whether the clause reads one of the input-driven names. */
function requiresInput({ body }: Clause, inputDriven: ReadonlySet<string>): boolean {
  return body.some((literal) => literal.kind === 'atom' && inputDriven.has(literal.atom.relation));
}

/** Returns the keyed inputs and the relations that hold only in ticks with such an input. */
function inputDrivenNames(
  site: ComponentView,
  { inputs, partitioned }: Split,
): ReadonlySet<string> {
  const inputDriven = new Set(inputs.map(({ name }) => name));
  const initial = new Set(site.role.initial.map(({ relation }) => relation));
  const derived = groupBy(
    partitioned.filter(({ kind, head }) => kind !== 'send' && !initial.has(head.relation)),
    ({ head }) => head.relation,
  );
  repeatUntilStable(inputDriven, () => {
    for (const [name, clauses] of derived) {
      const isInputDriven = clauses.every(
        (clause) => clause.kind === 'now' && requiresInput(clause, inputDriven),
      );
      if (isInputDriven) inputDriven.add(name);
    }
  });
  return inputDriven;
}

/**
 * Checks whether a name survives a restart: it is durable, or derived within a tick from durable
 * and static data.
 */
function isRestored(
  name: string,
  split: Split,
  durable: ReadonlySet<string>,
  above: readonly string[] = [],
): boolean {
  const { replicated, replicatedInputs } = split;
  if (durable.has(name)) return true;
  if (above.includes(name)) return false;
  const derivers = replicated.filter((clause) => clause.head.relation === name);
  if (derivers.length === 0) return !replicatedInputs.some((input) => input.name === name);
  const names = derivers.flatMap(({ body }) =>
    body.flatMap((each) => atomOf(each)?.relation ?? []),
  );
  return (
    derivers.every(({ kind }) => kind === 'now') &&
    names.every((each) => isRestored(each, split, durable, [...above, name]))
  );
}

/** Returns the names and everything that they depend on, stopping at restored names. */
function upstreamOf(
  site: ComponentView,
  names: readonly string[],
  restored: ReadonlySet<string>,
): readonly string[] {
  const component = asComponent(site);
  const reached = new Set(names);
  for (const name of reached) {
    if (restored.has(name)) continue;
    for (const clause of component.clauses) {
      if (clause.kind === 'send' || clause.head.relation !== name) continue;
      for (const read of readsOf(component, clause)) reached.add(read.relation);
    }
  }
  return [...reached];
}
