/**
 * Arguments in which the original's state is the disjoint union of its processes' states: another
 * spelling, a cut with nothing in common, and partitioning (`partition.ts`).
 *
 * When one process takes a batch, the original takes the same batch. The other processes are
 * settled, so their shares of the original's tick change nothing and send nothing
 * (docs/explanations/arguments.md#independent-processes).
 */

import { at, defined } from '../../base/assert.ts';
import type { Expression } from '../../language/ir/expression.ts';
import { type Keys, keyExpression } from '../../language/ir/partition-key.ts';
import type { Relation, Role } from '../../language/ir/program.ts';
import { channelNamed, inboundChannels } from '../../language/ir/schema.ts';
import { uninterpreted } from '../prove/encode/sorts.ts';
import { and, boolean, equal, falsity, implies, not, variable } from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { intSort } from '../smt/sort.ts';
import { columnFunction, messageSorts, type Source } from './clause.ts';
import {
  type Comparison,
  derivationsOf,
  everything,
  noNewFaults,
  OTHER_PARTITION,
  PARTITION,
  type PerPartition,
  type Share,
  sameMessages,
  sameRelation,
  sameTimers,
  sameTypes,
} from './compare.ts';
import { hidesRepeats } from './delivery.ts';
import { isInRange, totalFunctions } from './expression.ts';
import { all, arbitraryFact, type Fact, type FactSet, mentions } from './logic.ts';
import { hasDisk } from './own-messages.ts';
import { demand, type Statement } from './proof.ts';
import { storesRepeats } from './redundancy.ts';
import { type Accounted, cutOf, oldChannel, type Step } from './rewrite.ts';
import {
  arbitraryTick,
  type Derivation,
  isRead,
  isTimed,
  relationNamed,
  sentBy,
  Tick,
  usesRelation,
} from './tick.ts';

/** A role after the step, and the part of the original that it runs. */
export interface Process {
  readonly role: Role;
  /** Maps the names of its relations and channels to the original's, where they differ. */
  readonly originals?: ReadonlyMap<string, string>;
  /** The facts of a relation or channel that each partition holds. Null if it has no key. */
  readonly share?: (name: string) => Share | null;
  /** True to give the solver the simulation relation as hypotheses, instead of substituting it. */
  readonly isNamed?: boolean;
  /** Returns the facts of a name that is not a share of the original's, and otherwise null. */
  readonly supplies?: (name: string, original: Tick) => FactSet | null;
  /** The views that both programs replace by their definitions. */
  readonly unfolded?: readonly string[];
  readonly unshared?: Unshared;
}

/** State of the partitions that is no share of the original's. Another argument relates the two. */
export interface Unshared {
  readonly tables: readonly string[];
  /** Returns the contents of a partition's table, or null for any other source. */
  readonly own: (source: Source, partition: Term) => FactSet | null;
  /** Returns what the other argument establishes about a tick of the original. */
  readonly given: (original: Tick) => readonly Statement[];
  /** Returns the messages of a channel that nobody observes, or null if there are none. */
  readonly ignored: (channel: string) => FactSet | null;
}

/** Shows that two roles have the same ticks. */
export function equivalent(step: Step, role: Role, image: Role): void {
  product(step, role, [{ role: image }]);
}

/** The argument for a cut whose components share no input and no relation. */
export function split(step: Step): Accounted {
  const { role, staying, moved } = cutOf(step);
  product(step, role, [{ role: staying }, { role: moved, isNamed: true }]);
  return { roles: [role.name], channels: [] };
}

/** The partition that a key selects. Nothing is assumed of it, or of the number of partitions. */
export function partitionOf(key: Fact): Term {
  return uninterpreted('partition of', key, intSort);
}

/** A number that no key selects. */
export const NO_PARTITION: Term = variable('no partition', intSort);

/** The partitioning key of a fact. */
export type Key = (fact: Fact) => Fact;

/** Returns the facts whose key selects a partition, or null if they have no key. */
export function shareBy(key: Key | undefined): Share | null {
  if (key === undefined) return null;
  return (partition) => (fact) =>
    partition === NO_PARTITION ? falsity : equal(partitionOf(key(fact)), partition);
}

/**
 * Returns the keys of the relations and of the channels `inputs` of a partitioned role. Also shows
 * that every message on those channels has a route.
 */
export function keysOf(
  { after, proof }: Step,
  role: Role,
  keys: Keys,
  inputs: readonly string[],
): ReadonlyMap<string, Key> {
  const scope = new Tick(after, role, () => null);
  const found = new Map<string, Key>();
  const listed = (name: string): readonly Expression[] => {
    const names = scope.columns(name).map((column) => column.name);
    const terms = Object.hasOwn(keys, name) ? (keys[name] ?? []) : [];
    return terms.map((term) => keyExpression(term, names));
  };
  const keyOf = (name: string, route: readonly Expression[]) => {
    const columns = scope.columns(name);
    const names = columns.map((column) => column.name);
    const key = columnFunction(scope, name, names, route);
    const { fact, merged } = arbitraryFact(columns);
    const isMerged = key.of(fact).some((term) => mentions(term, merged));
    demand(!isMerged, `the key of \`${name}\` uses a lattice column`);
    return key;
  };
  for (const name of inputs) {
    const channel = defined(channelNamed(after, name), 'an input is a channel');
    // A single partition has no routes, and any key will do.
    const key = keyOf(name, role.parts === null ? listed(name) : channel.route);
    if (isRead(role, name)) {
      demand(!channel.flags.ordered, `\`${name}\` is ordered, but has several receivers`);
      found.set(name, key.of);
    }
    proof.claim({
      lemma: 'routes',
      title: `the route of \`${name}\` is defined for every message`,
      goal: all(scope.sorts(name), (fact) => {
        const integers = fact.filter(({ sort }) => sort.kind === 'int');
        return implies(and(integers.map(isInRange)), not(key.isUndefined(fact)));
      }),
      premises: () => totalFunctions(after),
      // A sender may never produce the values for which the route is undefined.
      isSufficient: true,
    });
  }
  for (const name of Object.keys(keys)) {
    if (relationNamed(role, name) !== undefined) found.set(name, keyOf(name, listed(name)).of);
  }
  return found;
}

/** The ticks of the original and of its processes, related by the simulation relation. */
export interface RelatedTicks extends Comparison {
  readonly ticks: readonly PerPartition<Tick>[];
  /**
   * Returns the conditions under which a process faults, in terms of the original's facts. Those of
   * unchanged clauses then cancel out. The solver gives up on all conditions of a large role at once.
   */
  readonly faultsOf: (process: Process) => readonly Formula[];
}

/** Returns an arbitrary tick of `role`, and the ticks in which each process holds its share. */
export function relatedTicks(
  { before, after, proof, inferred }: Step,
  role: Role,
  processes: readonly Process[],
  label = '',
): RelatedTicks {
  const isShared = (name: string): boolean =>
    usesRelation(role, name) &&
    processes.some((each) => holderOf(each, name) !== undefined && !each.unfolded?.includes(name));
  const original = arbitraryTick(before, role, isShared, label);
  const tickOf = (process: Process): PerPartition<Tick> => {
    const named = new Map<string, FactSet>();
    return (partition) => {
      const tick: Tick = new Tick(after, process.role, (source) => {
        const own = ownFacts(process, source, original, partition);
        if (own) return own;
        const name = process.originals?.get(source.relation) ?? source.relation;
        const isRelation = relationNamed(process.role, source.relation) !== undefined;
        if (isRelation && !isShared(name)) return null;
        const inputs = [...inboundChannels(before, role.name), ...role.timers];
        demand(
          isRelation || inputs.some((each) => each.name === name),
          `the original does not receive \`${name}\``,
        );
        demand(
          sameTypes(tick.columns(source.relation), original.columns(name)),
          `the columns of \`${name}\` changed`,
        );
        const share = process.share === undefined ? everything : process.share(name);
        demand(share !== null, `\`${name}\` has no partitioning key`);
        const facts = original.read({ ...source, relation: name });
        const held: FactSet = (fact) => and([facts(fact), share(partition)(fact)]);
        if (process.isNamed !== true || process.share !== undefined) return held;
        const key = `${label}${source.kind} ${source.delayMs} ${source.relation}`;
        const hint = `${source.relation} at ${process.role.name}`;
        const set = named.get(key) ?? proof.define(hint, original.sorts(name), held);
        named.set(key, set);
        return set;
      });
      return tick;
    };
  };
  const faultsOf = (process: Process) => tickOf({ ...process, isNamed: false })(PARTITION).faults();
  const given = processes.flatMap(({ unshared }) => unshared?.given(original) ?? []);
  const ticks = processes.map(tickOf);
  return { proof, original, ticks, faultsOf, given, premises: inferred(original) };
}

/** Returns the facts of a source that is not a share of the original's, and otherwise null. */
function ownFacts(process: Process, source: Source, original: Tick, partition: Term) {
  const supplied = source.kind === 'atom' ? process.supplies?.(source.relation, original) : null;
  return supplied ?? process.unshared?.own(source, partition) ?? null;
}

/** Returns the process's name for a relation of the original, or undefined if it has none. */
function holderOf({ role, originals }: Process, name: string): string | undefined {
  return role.relations
    .map((relation) => relation.name)
    .find((local) => (originals?.get(local) ?? local) === name && usesRelation(role, local));
}

/**
 * Shows that the processes keep their shares of the original's state, and add no fault. The caller
 * accounts for the relations `except`, which only one of the programs has.
 */
export function sameState(
  related: RelatedTicks,
  processes: readonly Process[],
  except: readonly string[] = [],
): void {
  const { original, ticks } = related;
  for (const relation of original.role.relations) {
    if (!usesRelation(original.role, relation.name) || except.includes(relation.name)) continue;
    holdersAgree(related, processes, relation);
  }
  for (const [index, process] of processes.entries()) {
    const tick = at(ticks, index)(PARTITION);
    for (const { name, durable, dependencies } of process.role.relations) {
      // Later steps would assume the key of a new view.
      const isPlainView = !durable && dependencies.length === 0 && tick.isView(name);
      const isState = usesRelation(process.role, name) && !isPlainView;
      const isOld = usesRelation(original.role, process.originals?.get(name) ?? name);
      demand(
        !isState || isOld || except.includes(name),
        `\`${name}\` has no counterpart in the original`,
      );
    }
    noNewFaults(related, process.role.name, related.faultsOf(process));
  }
  sameTimers(
    original,
    ticks.map((tick) => tick(PARTITION)),
  );
}

/** Compares a relation of the original with its counterparts in the processes that hold it. */
function holdersAgree(
  related: RelatedTicks,
  processes: readonly Process[],
  { name, durable }: Relation,
): void {
  const { original, ticks } = related;
  const holders = processes.flatMap((process, index) => {
    const localName = holderOf(process, name);
    return localName === undefined ? [] : [{ process, localName, tick: at(ticks, index) }];
  });
  demand(holders.length > 0 || !durable, `\`${name}\` is no longer written to disk`);
  if (holders.length === 0) return;
  const isUnread = holders.every(({ process, localName }) => !isRead(process.role, localName));
  const keepsName = holders.every(({ localName }) => localName === name);
  // If neither program reads the relation, it does not matter which process derives a fact.
  if (isUnread && keepsName && !isRead(original.role, name)) {
    const images = holders.map(({ tick }) => tick);
    sameRelation(related, name, images, null);
    return;
  }
  for (const { process, localName, tick } of holders) {
    const share = process.share === undefined ? everything : process.share(name);
    demand(share !== null || isUnread, `\`${name}\` has no partitioning key`);
    sameRelation(related, name, [tick], share, localName);
  }
  const isCopied = holders.length > 1 && (durable || isTimed(original.role, name));
  demand(!isCopied, `several processes have the disk or the delays of \`${name}\``);
}

/** Shows that one process sends the original's messages on all channels but `except`. */
export function sameOutputs(step: Step, related: RelatedTicks, except: readonly string[]): void {
  const tick = at(related.ticks, 0);
  for (const name of sentBy([related.original.role, tick(PARTITION).role])) {
    if (except.includes(name)) continue;
    sameMessages(related, oldChannel(step, name).name, derivationsOf(tick, 'send', name));
  }
}

/** Shows that the processes together have the ticks of the original. */
export function product(step: Step, role: Role, processes: readonly Process[]): RelatedTicks {
  const related = relatedTicks(step, role, processes);
  const except = processes.flatMap(({ unfolded = [], unshared }) => [
    ...unfolded,
    ...(unshared?.tables ?? []),
  ]);
  sameState(related, processes, except);
  for (const name of sentBy([role, ...processes.map((process) => process.role)])) {
    const channel = oldChannel(step, name);
    const images = related.ticks.flatMap((tick) => derivationsOf(tick, 'send', name));
    const [ignored] = processes.flatMap(({ unshared }) => unshared?.ignored(name) ?? []);
    const observed = (each: Derivation): Derivation =>
      ignored === undefined || each.kind !== 'plain'
        ? each
        : { ...each, facts: (message) => and([each.facts(message), not(ignored(message))]) };
    sameMessages(
      related,
      name,
      images.map((image) => (partition) => observed(image(partition))),
      related.original.derivations('send', name).map(observed),
    );
    if (processes.some(({ share }) => share !== undefined)) senderExists(step, name, images);
    for (const process of processes) returnsToSender(step, process, name, images);
    const senders = processes.filter((process) => sentBy([process.role]).includes(name));
    if (senders.length <= 1 && senders.every(({ share }) => share === undefined)) continue;
    demand(!channel.flags.ordered, `\`${name}\` is ordered, but has several senders`);
    if (hidesRepeats(step.before, channel) || storesRepeats(step, channel)) continue;
    oneSender(step, role, processes, name);
  }
  return related;
}

/**
 * Shows that a partition without facts derives only the messages that every partition derives.
 * `sameMessages` finds a partition for each message, but there may be none with that number.
 */
export function senderExists(
  step: Step,
  channel: string,
  images: readonly PerPartition<Derivation>[],
): void {
  const isAlsoSent = (image: PerPartition<Derivation>, message: Fact): Formula =>
    implies(mayDerive(image(NO_PARTITION), message), mayDerive(image(PARTITION), message));
  step.proof.claim({
    lemma: 'messages',
    title: `no \`${channel}\` message needs a partition without facts`,
    goal: all(messageSorts({ program: step.before }, channel), (message) =>
      and(images.map((image) => isAlsoSent(image, message))),
    ),
  });
}

/** Shows that a partition with a disk itself receives what it sends to its own member. */
function returnsToSender(
  step: Step,
  { role, share }: Process,
  channel: string,
  images: readonly PerPartition<Derivation>[],
): void {
  const isOwn = channelNamed(step.after, channel)?.to === role.name ? share?.(channel) : null;
  if (isOwn == null || !hasDisk(role)) return;
  const { me } = new Tick(step.after, role, () => null);
  const sorts = messageSorts({ program: step.after }, channel).slice(1);
  const staysHere = (image: PerPartition<Derivation>, fact: Fact): Formula =>
    implies(mayDerive(image(PARTITION), [me, ...fact]), isOwn(PARTITION)(fact));
  step.proof.claim({
    lemma: 'crash',
    title: `a \`${channel}\` message to the own member stays on its partition`,
    goal: all(sorts, (fact) => and(images.map((image) => staysHere(image, fact)))),
    isSufficient: true,
  });
}

/**
 * Shows that a message which is sent when it becomes derivable can be derived by only one process,
 * in whichever ticks. Otherwise a second process would send it again.
 */
function oneSender(step: Step, role: Role, processes: readonly Process[], channel: string) {
  const sorts = messageSorts({ program: step.before }, channel);
  const earlierTicks = relatedTicks(step, role, processes);
  const laterTicks = relatedTicks(step, role, processes, 'later ');
  const withoutEvent = ({ ticks }: RelatedTicks) =>
    ticks.flatMap((tick, process) =>
      derivationsOf(tick, 'send', channel)
        .filter((image) => !image(PARTITION).isEvent)
        .map((image) => ({ process, image })),
    );
  const earlier = withoutEvent(earlierTicks);
  const later = withoutEvent(laterTicks);
  const goal = all(sorts, (message) => {
    const cases: Formula[] = [];
    for (const first of earlier) {
      for (const second of later) {
        const bothDerive = and([
          mayDerive(first.image(PARTITION), message),
          mayDerive(second.image(OTHER_PARTITION), message),
        ]);
        const isPartitioned = at(processes, second.process).share !== undefined;
        const samePartition = isPartitioned ? equal(PARTITION, OTHER_PARTITION) : boolean(true);
        const sameProcess = and([boolean(first.process === second.process), samePartition]);
        cases.push(implies(bothDerive, sameProcess));
      }
    }
    return and(cases);
  });
  step.proof.claim({
    lemma: 'one-sender',
    title: `two processes never send the same \`${channel}\` message`,
    goal,
    premises: () => [earlierTicks, laterTicks].flatMap(({ premises = [] }) => premises),
    // The receiver may ignore duplicates.
    isSufficient: true,
  });
}

/** States a necessary condition for deriving the fact. */
export function mayDerive(derivation: Derivation, fact: Fact): Formula {
  if (derivation.kind === 'plain') return derivation.facts(fact);
  const { groups, groupColumns } = derivation.aggregation;
  return groups(groupColumns.map((column) => at(fact, column)));
}
