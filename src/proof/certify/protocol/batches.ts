/**
 * What a batch stream carries: the facts of the original that cross the cut, and the outputs that
 * wait for them (docs/explanations/arguments.md#batch-streams).
 */

import { namesReadBy } from '../../../language/ir/clause.ts';
import { eventRelations } from '../../../language/ir/events.ts';
import { channelNamed } from '../../../language/ir/schema.ts';
import { and, equal, iff, implies, not, or, truth } from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { messageSorts } from '../clause.ts';
import { everything, PARTITION, sameRelation } from '../compare.ts';
import { all, type Fact, type FactSet, some, someInteger } from '../logic.ts';
import { partitionOf } from '../product.ts';
import { covered, demand } from '../proof.ts';
import { type Derivation, sentBy, type Tick, union } from '../tick.ts';
import type { StreamNames } from '../witness.ts';
import type { Layout, Ticks } from './layout.ts';
import { isSilentInRounds } from './recovery.ts';
import { behavesAs } from './registers.ts';
import type { Acknowledgements } from './stream.ts';

/** Shows that the sender puts the original's facts into the batches of their keys. */
export function deltasAgree(layout: Layout, stream: StreamNames, ticks: Ticks): void {
  const { original, proof } = ticks;
  const events = eventRelations(original.program, original.role);
  if (stream.acknowledgements === null) staysBehindInCrash(layout, ticks);
  for (const { of, delta } of stream.crossings) {
    // A batch stands for a tick with input. The receiver repeats the ticks without input by itself.
    demand(events.has(of), `\`${of}\` may hold in a tick without input`);
    if (stream.acknowledgements === null) continue;
    if (layout.keys === null) sameRelation(ticks, of, [ticks.moved], everything, delta);
    else {
      const originals = original.derivations('now', of);
      const byKey = splitByKey(layout, ticks, of, original.sorts(of), originals);
      const width = keySortsOf(layout, ticks).length;
      behavesAs(proof, ticks.moved(PARTITION), delta, `holds the facts of \`${of}\` by key`, {
        now: (fact) => byKey(fact.slice(0, width), fact.slice(width)),
      });
      if (layout.barrier !== null) isSilentInRounds(layout, 'now', of);
    }
  }
}

/**
 * A follower may settle a batch although the staying process has crashed in the batch's tick. It
 * must then send nothing after that tick, or else the crash must be able to pass for a later one.
 */
function staysBehindInCrash({ step, cut }: Layout, { staying, moved }: Ticks): void {
  const sentLate = (tick: Tick) =>
    sentBy([tick.role])
      .filter((name) => tick.derivations('send', name).some(({ isEvent }) => !isEvent))
      .flatMap((name) => channelNamed(step.before, name) ?? []);
  const [late] = sentLate(moved(PARTITION));
  const hidesCrash =
    cut.staying.relations.every(({ durable }) => !durable) &&
    sentLate(staying).every(({ flags }) => flags.lossy);
  covered(
    late === undefined || hidesCrash,
    `\`${late?.name}\` may be sent in a tick that \`${cut.staying.name}\` has not reached when it crashes`,
  );
}

function keySortsOf({ stream }: Layout, ticks: Ticks): readonly Sort[] {
  return ticks
    .moved(PARTITION)
    .sorts(stream?.opens ?? '')
    .slice(0, -1);
}

/**
 * Shows that each fact of the derivations follows from the moved facts of a single key. Returns the
 * facts that follow from each key of the partition.
 */
function splitByKey(
  layout: Layout,
  ticks: Ticks,
  name: string,
  sorts: readonly Sort[],
  derivations: readonly Derivation[],
): (key: Fact, fact: Fact) => Formula {
  const { original, proof } = ticks;
  const ofKey = (key: Fact): FactSet =>
    union(derivations.map(({ clause }) => layout.restricted(original, key).derivation(clause)));
  proof.claim({
    lemma: 'tick',
    title: `each fact of \`${name}\` follows from the facts of one key`,
    goal: all(sorts, (fact) =>
      iff(
        union(derivations)(fact),
        some(keySortsOf(layout, ticks), (key) => ofKey(key)(fact)),
      ),
    ),
    premises: () => original.premises(derivations.flatMap(({ clause }) => namesReadBy(clause))),
  });
  return (key, fact) =>
    and([layout.keys === null ? truth : equal(partitionOf(key), PARTITION), ofKey(key)(fact)]);
}

/**
 * Shows that the moved component sends a message at once if its key waits for no batch. Otherwise
 * it holds the message until that batch is closed. `originals` are the clauses that moved.
 */
export function outputsAreHeldBack(
  layout: Layout,
  { held, waits, closed }: Acknowledgements,
  ticks: Ticks,
  channel: string,
  originals: readonly Derivation[],
): void {
  const tick = ticks.moved(PARTITION);
  const sends = tick.derivations('send', channel);
  const buffers = held.filter(({ of }) => of === channel).map(({ copy }) => copy);
  demand(
    [...originals, ...sends].every(({ isEvent }) => isEvent),
    `\`${channel}\` is sent without an event, so a message that is held back could be sent twice`,
  );
  const [keySorts, sorts] = [keySortsOf(layout, ticks), messageSorts(tick, channel)];
  const batchSorts = [...keySorts, intSort];
  const derives = splitByKey(layout, ticks, channel, sorts, originals);
  const inBuffers = (facts: (buffer: string) => FactSet, fact: Fact): Formula =>
    or(buffers.map((buffer) => facts(buffer)(fact)));
  const isHeld = (batch: Fact, message: Fact) =>
    inBuffers((each) => tick.facts(each), [...batch, ...message]);
  const derived = (kind: 'now' | 'next') => (buffer: string) =>
    union(tick.derivations(kind, buffer));
  const isSentWhenDue = (message: Fact): Formula => {
    const isSent = union(sends)(message);
    const needsNoBatch = some(keySorts, (key) => {
      const isDerived = derives(key, message);
      const mustWait = someInteger((number) => tick.facts(waits)([...key, number]));
      return and([isDerived, not(mustWait)]);
    });
    const isReleased = some(batchSorts, (batch) =>
      and([isHeld(batch, message), tick.facts(closed)(batch)]),
    );
    return iff(isSent, or([needsNoBatch, isReleased]));
  };
  const isHeldUntilClosed = (batch: Fact, message: Fact): Formula => {
    const entry = [...batch, ...message];
    const isOnlyCarried = not(inBuffers(derived('now'), entry));
    const isOpen = (): Formula => not(tick.facts(closed)(batch));
    // A message that moved between buffers would keep the process from settling.
    const staysInItsBuffer = buffers.map((buffer) =>
      implies(and([tick.facts(buffer)(entry), isOpen()]), derived('next')(buffer)(entry)),
    );
    const isHeldNext = inBuffers(derived('next'), entry);
    const startsWaiting = and([derives(batch.slice(0, -1), message), tick.facts(waits)(batch)]);
    const keepsWaiting = and([isHeld(batch, message), isOpen()]);
    return and([
      isOnlyCarried,
      ...staysInItsBuffer,
      iff(isHeldNext, or([startsWaiting, keepsWaiting])),
    ]);
  };
  ticks.proof.claim({
    lemma: 'messages',
    title: `each \`${channel}\` message is sent at once, or held until the batch that it waits for is closed`,
    goal: all(sorts, (message) =>
      and([isSentWhenDue(message), all(batchSorts, (batch) => isHeldUntilClosed(batch, message))]),
    ),
  });
}
