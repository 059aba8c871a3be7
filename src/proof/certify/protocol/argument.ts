/**
 * The argument for cuts whose components run a generated protocol: barrier rounds, a batch stream,
 * or both (docs/explanations/arguments.md#protocols). It has two halves, and both read the emitted
 * clauses:
 *
 * - The original's clauses, as the components have them, compute their shares of the original's
 *   tick, provided that the protocol gives them the right inputs.
 * - The generated clauses give them the right inputs at the right time (`induction.ts`).
 */

import { type Clause, namesReadBy } from '../../../language/ir/clause.ts';
import { partitionsOf } from '../../../language/ir/size.ts';
import { hasLattice } from '../../../language/ir/type.ts';
import * as smt from '../../smt/build.ts';
import { intSort } from '../../smt/sort.ts';
import { messageSorts } from '../clause.ts';
import {
  derivationsOf,
  everything,
  OTHER_PARTITION,
  PARTITION,
  sameMessages,
  sameRelation,
  sameTimers,
} from '../compare.ts';
import { buffered, hidesRepeats, simulatesDetour } from '../delivery.ts';
import { all } from '../logic.ts';
import { mayDerive, senderExists } from '../product.ts';
import { covered, demand } from '../proof.ts';
import { type Accounted, addedChannels, oldChannel, type Step } from '../rewrite.ts';
import {
  type Derivation,
  hasDelays,
  hasInitialFacts,
  isCarried,
  isRead,
  relationNamed,
  sentBy,
  usesRelation,
} from '../tick.ts';
import type { ProtocolWitness } from '../witness.ts';
import { barrierSpecification } from './barrier.ts';
import { barrierHints } from './barrier-invariants.ts';
import { deltasAgree, outputsAreHeldBack } from './batches.ts';
import { faultsAgree, withUnboundedCounters } from './faults.ts';
import { proveProtocol } from './induction.ts';
import { Layout, type Ticks } from './layout.ts';
import type { Member } from './member.ts';
import { isSilentInRounds, recovers } from './recovery.ts';
import { droppedInputsAreAbsorbed, replicasAgree, waitsForFirstRound } from './replicas.ts';
import type { Side } from './state.ts';
import { hasNone, streamOf, streamSpecification, streamVariable } from './stream.ts';
import { hasOpenBatches, streamHints } from './stream-invariants.ts';
import { sumRelations, sumsAgree } from './sums.ts';

export function protocol(step: Step, witness: ProtocolWitness): Accounted {
  const layout = new Layout(withUnboundedCounters(step, witness), witness);
  const { barrier, stream, cut } = layout;
  const isUpstream = stream?.acknowledgements != null;
  demand(barrier !== null || stream !== null, 'the witness names no protocol');
  demand(isUpstream || stream === null || layout.keys === null, 'a follower has no partitions');
  covered(stream === null || (barrier?.sums.length ?? 0) === 0, 'sums with a batch stream');
  const member = memberOf(layout);
  const ticks = layout.ticks();
  relationsAgree(layout, ticks);
  if (stream !== null) deltasAgree(layout, stream, ticks);
  const sumClauses = barrier === null ? [] : sumsAgree(layout, barrier, ticks);
  for (const name of sentBy([cut.role, cut.staying, cut.moved])) {
    if (!member.channels.some((each) => each.name === name))
      messagesAgree(layout, ticks, name, sumClauses);
  }
  faultsAgree(layout, member, ticks, sumClauses);
  if (barrier !== null) {
    replicasAgree(barrier, ticks);
    droppedInputsAreAbsorbed(layout, barrier, ticks);
    waitsForFirstRound(layout, barrier, member);
    recovers(layout, barrier);
    const replicated = barrier.payloads.filter(({ kind }) => kind === 'input');
    for (const { of } of [...barrier.gates, ...replicated]) {
      const detour = { at: 'receiver', flags: buffered, repeats: false } as const;
      simulatesDetour(step.proof, step.before, oldChannel(step, of), detour);
    }
  }
  proveGeneratedClauses(layout, member);
  return {
    roles: [cut.role.name],
    channels: member.channels.map(({ name }) => name),
    ...(layout.keys === null ? {} : { partitioned: cut.moved.name }),
  };
}

/** Returns the member, after checking that its generated relations are plain sets in memory. */
function memberOf(layout: Layout): Member {
  const { step, cut, barrier, stream } = layout;
  const acknowledgements = stream?.acknowledgements ?? null;
  const upstream = acknowledgements === null ? [] : (stream?.crossings ?? []);
  const copies = [...(barrier?.copies ?? []), ...(barrier?.diskCopies ?? [])];
  const held = acknowledgements?.held ?? [];
  for (const { of } of held) demand(sentBy([cut.role]).includes(of), `\`${of}\` is never sent`);
  /** The generated relations whose contents follow from a tick of the original. */
  const determined: Readonly<Record<Side, readonly string[]>> = {
    staying: sumRelations(barrier, 'staying'),
    moved: [
      ...[...copies, ...held].map(({ copy }) => copy),
      ...upstream.map(({ delta }) => delta),
      ...sumRelations(barrier, 'moved'),
    ],
  };
  const originals = { staying: layout.relationsAt('staying'), moved: layout.relationsAt('moved') };
  // Without sums, no obligation constrains what the witness calls a counter or a snapshot.
  const unchecked = barrier?.sums.length === 0 && { counters: null, snapshots: null };
  const named = new Set(stringsIn([{ ...barrier, ...unchecked }, stream]));
  for (const side of ['staying', 'moved'] as const) {
    const role = cut[side];
    for (const name of determined[side]) {
      demand(
        relationNamed(role, name) && !originals[side].includes(name),
        `\`${name}\` is not generated`,
      );
    }
    for (const { name, durable, columns } of role.relations) {
      if (originals[side].includes(name) || !usesRelation(role, name)) continue;
      covered(
        !durable && !hasInitialFacts(role, name),
        `the generated \`${name}\` is durable or has initial facts`,
      );
      covered(
        !isCarried(role, name) || named.has(name),
        `\`${name}\` keeps facts, but is no part of the protocol, so it may grow for ever`,
      );
      const isCopy = side === 'moved' && copies.some(({ copy }) => copy === name);
      covered(isCopy || !hasLattice(columns), `the generated \`${name}\` has a lattice column`);
    }
  }
  const channels = addedChannels(step, [cut.staying, cut.moved]);
  for (const { name, columns, route } of channels) {
    covered(!hasLattice(columns), `the generated \`${name}\` has a lattice column`);
    covered(
      route.every(({ kind }) => kind === 'variable'),
      `the route of \`${name}\` may be undefined`,
    );
  }
  const { parts } = cut.moved;
  return {
    step,
    roles: cut,
    channels,
    partitions:
      parts?.kind === 'parameter'
        ? smt.variable(parts.name, intSort)
        : smt.integer(partitionsOf(step.after, cut.moved.name)),
    isControl: (side, relation) => ![...originals[side], ...determined[side]].includes(relation),
  };
}

function stringsIn(json: unknown): readonly string[] {
  return typeof json === 'string' ? [json] : Object.values(json ?? {}).flatMap(stringsIn);
}

/** Shows that each relation of the original is at the staying process or divided among the moved. */
function relationsAgree(layout: Layout, ticks: Ticks): void {
  const { cut, barrier, stream } = layout;
  const [staying, moved] = [layout.relationsAt('staying'), layout.relationsAt('moved')];
  for (const { name, durable } of cut.role.relations) {
    if (!usesRelation(cut.role, name) || layout.isAssembled(name)) continue;
    const [stays, moves] = [staying.includes(name), moved.includes(name)];
    covered(!(stays && moves), `both components have \`${name}\``);
    demand(stays || moves || !durable, `\`${name}\` is no longer written to disk`);
    if (stays) sameRelation(ticks, name, [() => ticks.staying], everything);
    if (!moves) continue;
    const isUnread = !isRead(cut.moved, name) && layout.keys?.has(name) === false;
    sameRelation(ticks, name, [ticks.moved], isUnread ? null : layout.share(name));
    // After a crash, the disk could reflect a tick that the original has not taken, or lack one.
    demand(!durable || stream === null, `\`${name}\` is on the disk of a process that runs apart`);
  }
  const isOnTime = barrier === null && stream?.acknowledgements != null;
  covered(
    isOnTime || !hasDelays(cut.moved),
    `a delay of \`${cut.moved.name}\` may expire while it is behind`,
  );
  sameTimers(ticks.original, [ticks.staying, ticks.moved(PARTITION)]);
  demand(cut.moved.timers.length === 0 || layout.keys === null, 'a timer has no key');
}

/** Shows that the member sends the original's messages on a channel, though perhaps later. */
function messagesAgree(
  layout: Layout,
  ticks: Ticks,
  name: string,
  sumClauses: readonly Clause[],
): void {
  const { step, cut, barrier, stream } = layout;
  const channel = oldChannel(step, name);
  const readsSum = ({ clause }: Derivation): boolean => sumClauses.includes(clause);
  const originals = ticks.original.derivations('send', name);
  const staying = derivationsOf(() => ticks.staying, 'send', name).filter(
    (each) => !readsSum(each(PARTITION)),
  );
  const moved = derivationsOf(ticks.moved, 'send', name);
  const direct = originals.filter((each) => !readsSum(each));
  if (stream?.acknowledgements == null) {
    sameMessages(ticks, name, [...staying, ...moved], direct);
    if (barrier !== null) senderExists(step, name, moved);
  } else {
    const isOnlyAtMoved = (read: string): boolean =>
      layout.isMoved(read) && !stream.crossings.some(({ of }) => of === read);
    const onlyMovedSends = staying.length === 0 && moved.length > 0;
    const isLate = ({ clause }: Derivation): boolean =>
      namesReadBy(clause).some(isOnlyAtMoved) || onlyMovedSends;
    const immediate = direct.filter((each) => !isLate(each));
    sameMessages(ticks, name, staying, immediate);
    outputsAreHeldBack(layout, stream.acknowledgements, ticks, name, direct.filter(isLate));
  }

  const hasSums = originals.some(readsSum);
  // The rest is about messages that the plan may send late, or from several processes.
  if (moved.length === 0 && !hasSums) return;
  const isOnlySender = stream?.acknowledgements === null && staying.length === 0;
  const repeats = hidesRepeats(step.before, channel);
  if (stream === null && !hasSums && !channel.flags.lossy) {
    demand(!channel.flags.ordered, `\`${name}\` is ordered, but has several senders`);
    isSilentInRounds(layout, 'send', name);
  } else {
    // A single process that follows the original's ticks keeps the order of their messages.
    const flags = { ...channel.flags, ordered: channel.flags.ordered && !isOnlySender };
    const detour = { at: 'sender', flags: buffered, repeats } as const;
    simulatesDetour(step.proof, step.before, { ...channel, flags }, detour);
  }
  if (repeats) return;
  covered(
    hasSums ? originals.length === 1 : staying.length === 0,
    `two processes may send the same \`${name}\` message`,
  );
  if (barrier === null || hasSums || cut.moved.parts === null) return;
  onePartitionSends(layout, ticks, name);
}

/** Shows that no two partitions derive the same message, in the same tick or in different ones. */
function onePartitionSends(layout: Layout, ticks: Ticks, name: string): void {
  const earlier = derivationsOf(ticks.moved, 'send', name);
  const later = derivationsOf(layout.ticks('later ').moved, 'send', name);
  layout.step.proof.claim({
    lemma: 'one-sender',
    title: `two partitions never send the same \`${name}\` message`,
    goal: all(messageSorts(ticks.original, name), (message) => {
      const oneSends = smt.or(earlier.map((image) => mayDerive(image(PARTITION), message)));
      const otherSends = smt.or(later.map((image) => mayDerive(image(OTHER_PARTITION), message)));
      return smt.implies(smt.and([oneSends, otherSends]), smt.equal(PARTITION, OTHER_PARTITION));
    }),
    isSufficient: true,
  });
}

function proveGeneratedClauses(layout: Layout, member: Member): void {
  const { barrier } = layout;
  const stream = layout.stream === null ? null : streamOf(member, layout.stream);
  demand(layout.keys !== null || !stream?.keySorts.length, 'the batches have a key');
  const specifications = [];
  const hints = [];
  if (barrier !== null) {
    specifications.push(
      barrierSpecification(member, barrier, (state) =>
        stream === null ? smt.truth : hasNone(state, stream, streamVariable.queued),
      ),
    );
    hints.push(
      barrierHints(member, barrier, (state, partition) =>
        stream === null ? smt.falsity : hasOpenBatches(stream, state, partition),
      ),
    );
  }
  if (stream !== null) {
    // `deltasAgree` has shown that a delta needs an input, and with a barrier a keyed one.
    specifications.push(
      streamSpecification(stream, (transition) =>
        barrier === null
          ? transition.hasInput
          : smt.or(barrier.gates.map(({ now }) => transition.any(now))),
      ),
    );
    hints.push(streamHints(member, stream));
  }
  proveProtocol(member, specifications, hints);
}
