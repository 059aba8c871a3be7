/**
 * Compares a tick of a role with ticks of the processes that replace it, one relation at a time.
 *
 * The simulation relation says that each process holds its share of the original's facts. The
 * obligations assume this of everything that a clause reads, and show it for what the clause
 * derives. By induction on the stages of the fixpoint it then holds of the whole tick, and through
 * the `:+` clauses of the next one. The disk and the armed timers are functions of those facts
 * (docs/explanations/arguments.md#ticks).
 */

import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { type ClauseKind, namesReadBy } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import { printClause } from '../../language/ir/print/clause.ts';
import type { Column } from '../../language/ir/type.ts';
import { and, iff, implies, or, truth, variable } from '../smt/build.ts';
import { type Formula, sameTerm, type Term } from '../smt/formula.ts';
import { intSort, type Sort } from '../smt/sort.ts';
import { type Aggregation, messageSorts } from './clause.ts';
import { all, type Fact, type FactSet, mentions, someInteger } from './logic.ts';
import { type Claim, covered, demand, type Premise, type Proof } from './proof.ts';
import {
  type Derivation,
  hasInitialFacts,
  isCarried,
  relationNamed,
  type Tick,
  union,
} from './tick.ts';

/** A value for each partition of a role. An unpartitioned role ignores the argument. */
export type PerPartition<T> = (partition: Term) => T;

/** An arbitrary partition. */
export const PARTITION: Term = variable('the partition', intSort);

/** A second arbitrary partition, which may be the same one. */
export const OTHER_PARTITION: Term = variable('another partition', intSort);

/** The facts that a partition holds, out of those of the original. */
export type Share = PerPartition<FactSet>;

export const everything: Share = () => () => truth;

/** The original's side of a comparison. */
export interface Comparison {
  readonly proof: Proof;
  readonly original: Tick;
  /** What is known about the original's tick besides its clauses. */
  readonly given?: Claim['given'];
  readonly premises?: readonly Premise[];
  /** True if a correct plan may fail the comparison. */
  readonly isSufficient?: boolean;
}

/** Derivations that must agree: those of the original, and those of the processes. */
export interface Counterparts {
  readonly lemma: string;
  readonly title: string;
  readonly sorts: readonly Sort[];
  readonly originals: readonly Derivation[];
  readonly images: readonly PerPartition<Derivation>[];
  /** Null if it does not matter which partition derives a fact. */
  readonly share: Share | null;
}

/** Returns the derivations of every partition, clause by clause. */
export function derivationsOf(
  tick: PerPartition<Tick>,
  kind: ClauseKind,
  name: string,
): readonly PerPartition<Derivation>[] {
  const clauses = tick(PARTITION)
    .derivations(kind, name)
    .map(({ clause }) => clause);
  return clauses.map((clause) => (partition) => tick(partition).derivation(clause));
}

/** Shows that a process holds its share of a relation, in this tick and in the next one. */
export function sameRelation(
  comparison: Comparison,
  name: string,
  images: readonly PerPartition<Tick>[],
  share: Share | null,
  imageName: string = name,
): void {
  const { original } = comparison;
  const declared = relationNamed(original.role, name);
  const initial = ({ role }: Tick, relation: string): string =>
    JSON.stringify(role.initial.flatMap((fact) => (fact.relation === relation ? [fact.args] : [])));
  for (const image of images) {
    const tick = image(PARTITION);
    const copy = relationNamed(tick.role, imageName);
    demand(
      declared !== undefined && copy?.durable === declared.durable,
      `\`${imageName}\` must be durable exactly if \`${name}\` was`,
    );
    demand(sameTypes(copy.columns, declared.columns), `the columns of \`${name}\` changed`);
    demand(initial(tick, imageName) === initial(original, name), `\`init ${name}\` changed`);
    // The first write to disk and the restored facts depend on whether any clause keeps facts.
    const isRestoredAlike = isCarried(tick.role, imageName) === isCarried(original.role, name);
    demand(
      !declared.durable || isRestoredAlike || images.length > 1,
      `\`${name}\` is no longer restored from disk in the same way`,
    );
  }
  const sorts = original.sorts(name);
  demand(
    !hasInitialFacts(original.role, name) ||
      share === null ||
      sameTerm(all(sorts, share(PARTITION)), truth),
    `every partition would hold the initial facts of \`${name}\``,
  );
  for (const kind of ['now', 'next'] as const) {
    sameFacts(comparison, {
      lemma: kind === 'now' ? 'tick' : 'state',
      title: `\`${imageName}\` ${kind === 'now' ? 'derives' : 'keeps'} the same facts as the original`,
      sorts,
      originals: original.derivations(kind, name),
      images: images.flatMap((image) => derivationsOf(image, kind, imageName)),
      share,
    });
  }
}

/**
 * Shows that the processes together derive the original's messages on a channel. A clause without
 * an event remembers what it derived in the previous tick, so each such clause needs a counterpart
 * of its own.
 */
export function sameMessages(
  comparison: Comparison,
  channel: string,
  images: readonly PerPartition<Derivation>[],
  originals: readonly Derivation[] = comparison.original.derivations('send', channel),
): void {
  const common = {
    lemma: 'messages',
    title: `the same \`${channel}\` messages are sent`,
    sorts: messageSorts(comparison.original, channel),
    share: null,
  };
  sameFacts(comparison, {
    ...common,
    originals: originals.filter(({ isEvent }) => isEvent),
    images: images.filter((image) => image(PARTITION).isEvent),
  });
  const pairs = pairUp(
    originals.filter(({ isEvent }) => !isEvent),
    images.filter((image) => !image(PARTITION).isEvent),
    `the clauses that send \`${channel}\` without an event do not correspond`,
  );
  for (const { old, image } of pairs) {
    sameFacts(comparison, { ...common, originals: [old], images: [image] });
  }
}

/** Shows that derivations agree. Aggregates agree if their groups and their inputs do. */
export function sameFacts(comparison: Comparison, counterparts: Counterparts): void {
  const { proof, original, given = [], premises = [], isSufficient = false } = comparison;
  const { lemma, title, sorts, originals, images, share } = counterparts;
  const isPlain = ({ kind }: Derivation): boolean => kind === 'plain';
  const plainImages = images.filter((image) => isPlain(image(PARTITION)));
  const expected = union(originals.filter(isPlain));
  const actual: Share = (partition) => union(plainImages.map((image) => image(partition)));
  const pairs = pairUp(
    originals.filter((each) => !isPlain(each)),
    images.filter((image) => !isPlain(image(PARTITION))),
    `the aggregates differ, so it is not true that ${title}`,
  );
  const goal = and([
    agree(sorts, expected, actual, share),
    ...pairs.map(({ old, image }) => {
      const wanted = aggregationIn(old);
      const found: PerPartition<Aggregation> = (partition) => aggregationIn(image(partition));
      demand(found(PARTITION).shape === wanted.shape, `an aggregate changed: ${title}`);
      return sameAggregation(sorts, wanted, found, share);
    }),
  ]);
  const names = originals.flatMap(({ clause }) => namesReadBy(clause));
  proof.claim({
    lemma,
    title,
    goal,
    given,
    premises: () => [...original.premises(names), ...premises],
    isSufficient,
  });
}

/** States that each partition derives its share. Without shares, any may derive a fact. */
function agree(sorts: readonly Sort[], expected: FactSet, actual: Share, share: Share | null) {
  return all(sorts, (fact) => {
    const isDerived = actual(PARTITION)(fact);
    if (share !== null) return iff(isDerived, and([expected(fact), share(PARTITION)(fact)]));
    if (!mentions(isDerived, [PARTITION])) return iff(isDerived, expected(fact));
    return iff(
      someInteger((partition) => actual(partition)(fact)),
      expected(fact),
    );
  });
}

function sameAggregation(
  sorts: readonly Sort[],
  wanted: Aggregation,
  found: PerPartition<Aggregation>,
  share: Share | null,
): Formula {
  const { groupColumns } = wanted;
  const groupSorts = groupColumns.map((column) => at(sorts, column));
  const groupShare = share === null ? null : shareOfGroups(sorts, groupColumns, share);
  const image = found(PARTITION);
  const sameInputsOf = (group: Fact): readonly Formula[] =>
    wanted.inputs.map(({ sorts: valueSorts, holds }, index) => {
      const imageInput = at(image.inputs, index);
      return all(valueSorts, (value) => iff(imageInput.holds(group, value), holds(group, value)));
    });
  const sameInputs = all(groupSorts, (group) =>
    implies(image.groups(group), and(sameInputsOf(group))),
  );
  const groups: Share = (partition) => found(partition).groups;
  return and([agree(groupSorts, wanted.groups, groups, groupShare), sameInputs]);
}

/** Returns the groups of an aggregate that each partition holds, whatever their results are. */
function shareOfGroups(sorts: readonly Sort[], columns: readonly number[], share: Share): Share {
  const results = sorts.map((sort, index) => variable(`result ${index}`, sort));
  return (partition) => (group) => {
    const fact = results.map((result, index) => group[columns.indexOf(index)] ?? result);
    const isOwn = share(partition)(fact);
    covered(!mentions(isOwn, results), 'a key uses the result of an aggregate');
    return isOwn;
  };
}

function aggregationIn(derivation: Derivation): Aggregation {
  demand(derivation.kind === 'aggregate', 'an aggregate has no counterpart');
  return derivation.aggregation;
}

interface Pair {
  readonly old: Derivation;
  readonly image: PerPartition<Derivation>;
}

/**
 * Pairs each original with the most similar image. The pairing is only a guess: the obligations
 * about the pairs decide.
 */
function pairUp(
  originals: readonly Derivation[],
  images: readonly PerPartition<Derivation>[],
  problem: string,
): readonly Pair[] {
  demand(originals.length === images.length, problem);
  const candidates = originals.flatMap((old) =>
    images.map((image) => ({ old, image, score: similarity(old, image(PARTITION)) })),
  );
  const pairs: Pair[] = [];
  for (const { old, image } of candidates.toSorted((a, b) => b.score - a.score)) {
    const isTaken = pairs.some((pair) => pair.old === old || pair.image === image);
    if (!isTaken) pairs.push({ old, image });
  }
  return pairs;
}

/** Scores two clauses by the share of words that they have in common. Equal texts score highest. */
function similarity(one: Derivation, other: Derivation): number {
  const left = printClause(one.clause).split(/\s+/);
  const right = printClause(other.clause).split(/\s+/);
  if (left.join() === right.join()) return 2;
  return left.filter((word) => right.includes(word)).length / (left.length + right.length);
}

/** Shows that a process faults only in a tick in which the original faults too. */
export function noNewFaults(
  { proof, original, given = [], premises = [], isSufficient = false }: Comparison,
  role: string,
  faults: readonly Formula[],
): void {
  const old = original.faults();
  const added = faults.filter((fault) => !old.some((each) => sameTerm(each, fault)));
  proof.claim({
    lemma: 'faults',
    title: `\`${role}\` divides by zero or overflows only where the original does`,
    goal: implies(or(added), or(old)),
    given,
    premises: () => [...original.premises(original.role.clauses.flatMap(namesReadBy)), ...premises],
    isSufficient,
  });
}

/** Demands that each timer fires in one component, with its old period. */
export function sameTimers(original: Tick, images: readonly Tick[]): void {
  const seen = new Set<string>();
  for (const { program, role } of images) {
    for (const { name, periodMs } of role.timers) {
      const old = original.role.timers.find((timer) => timer.name === name);
      demand(
        old !== undefined &&
          constantIn(original.program, old.periodMs) === constantIn(program, periodMs),
        `the timer \`${name}\` changed`,
      );
      demand(!seen.has(name), `several processes have the timer \`${name}\``);
      seen.add(name);
    }
  }
}

export function sameTypes(left: readonly Column[], right: readonly Column[]): boolean {
  const types = (columns: readonly Column[]): string =>
    canonicalJson(columns.map(({ type }) => type));
  return types(left) === types(right);
}
