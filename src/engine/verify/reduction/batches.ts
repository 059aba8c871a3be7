/**
 * Batch reduction: selects the sets of pending inputs that a process consumes in one tick.
 *
 * A batch is *redundant* if splitting it over two ticks gives the same state and the same messages.
 * The split run has the same future, and its first outputs come earlier, which only adds ordering
 * constraints to the history. Copies of one message never share a batch, because they would merge
 * into one fact, which equals the loss of a copy.
 */
import { sortedBy } from '../../../base/order.ts';
import type { Emission } from '../model/local-steps.ts';
import { mergeSorted, sameNumbers } from '../model/sorted-lists.ts';
import { type System, streamOf } from '../model/system.ts';

/**
 * Returns the non-redundant batches of at most `max` inputs, as lists of indices into `waiting`.
 * The result is cached, because many global states share a local state and its pending inputs.
 */
export function batchesOf(
  system: System,
  process: number,
  local: number,
  waiting: readonly number[],
  max: number,
): readonly (readonly number[])[] {
  return system.cachedBatches(`${max} ${local} ${waiting.join(',')}`, () =>
    distinctBatches(waiting, max).filter(
      (places) => !isRedundant(system, process, local, taken(waiting, places)),
    ),
  );
}

/**
 * Returns the redundant batches. They still matter for a crash in mid-step, which can leave both
 * halves partly done.
 */
export function redundantBatchesOf(
  system: System,
  process: number,
  local: number,
  waiting: readonly number[],
  max: number,
): readonly (readonly number[])[] {
  return system.cachedBatches(`redundant ${max} ${local} ${waiting.join(',')}`, () => {
    const worth = new Set(batchesOf(system, process, local, waiting, max).map(String));
    return distinctBatches(waiting, max).filter((places) => !worth.has(String(places)));
  });
}

function distinctBatches(waiting: readonly number[], max: number): readonly (readonly number[])[] {
  return subsetsUpTo([...waiting.keys()], max).filter(
    (places) => new Set(taken(waiting, places)).size === places.length,
  );
}

function taken(waiting: readonly number[], places: readonly number[]): readonly number[] {
  return places.map((at) => waiting[at] as number).sort((a, b) => a - b);
}

/** Returns whether two smaller batches have the same effect. `batch` must be ascending. */
export function isRedundant(
  system: System,
  process: number,
  local: number,
  batch: readonly number[],
): boolean {
  if (batch.length < 2 || !system.reduces) return false;
  return system.redundant(local, batch, () => canSplit(system, process, local, batch));
}

function canSplit(
  system: System,
  process: number,
  local: number,
  batch: readonly number[],
): boolean {
  if (hasStreamTwice(system, batch)) return false;
  const whole = system.advance(process, local, batch);
  const last = 1 << batch.length;
  for (let subset = 1; subset < last - 1; subset++) {
    const first = batch.filter((_, at) => (subset & (1 << at)) !== 0);
    const second = batch.filter((_, at) => (subset & (1 << at)) === 0);
    if (haveSameEffect(system, whole, runInSequence(system, process, local, first, second)))
      return true;
  }
  return false;
}

/**
 * Runs two batches in sequence and combines their effects. Returns null if the second cannot follow
 * the first.
 */
export function runInSequence(
  system: System,
  process: number,
  local: number,
  first: readonly number[],
  second: readonly number[],
): (Emission & { readonly next: number }) | null {
  const one = system.advance(process, local, first);
  if (system.localState(one.next) === null) return null;
  // The first batch may have cancelled an expiry of the second.
  const own = system.ownInputs(process, one.next);
  const possible = second.every((id) => system.input(id).kind !== 'expiry' || own.includes(id));
  if (!possible) return null;
  const two = system.advance(process, one.next, second);
  return {
    next: two.next,
    flight: mergeSorted(one.flight, two.flight),
    queued: [...one.queued, ...two.queued],
    outputs: mergeSorted(one.outputs, two.outputs),
  };
}

/** Returns whether two steps reach the same local state and send the same messages and outputs. */
export function haveSameEffect(
  system: System,
  whole: Emission & { readonly next: number },
  parts: (Emission & { readonly next: number }) | null,
): boolean {
  return (
    parts !== null &&
    whole.next === parts.next &&
    sameNumbers(whole.flight, parts.flight) &&
    sameNumbers(byStream(system, whole.queued), byStream(system, parts.queued)) &&
    sameNumbers(countedOnce(system, whole.outputs), countedOnce(system, parts.outputs))
  );
}

/** Sorts by stream, because only the order within a stream is observable. */
function byStream(system: System, queued: readonly number[]): readonly number[] {
  return queued.length < 2 ? queued : sortedBy(queued, (id) => streamOf(system, id));
}

/** Drops repeated outputs, unless their channel is a bag. */
function countedOnce(system: System, outputs: readonly number[]): readonly number[] {
  return outputs.filter((id, at) => system.clients.output(id).bag || outputs.indexOf(id) === at);
}

/**
 * A batch with two messages of one stream is never redundant, because the stream constrains how it
 * can be split.
 */
function hasStreamTwice(system: System, batch: readonly number[]): boolean {
  const streams = batch.flatMap((id) => {
    const info = system.input(id);
    return info.kind === 'message' && info.stream >= 0 ? [info.stream] : [];
  });
  return new Set(streams).size !== streams.length;
}

/** Returns the non-empty subsets with at most `max` items, smaller ones first. */
export function subsetsUpTo<T>(items: readonly T[], max: number): readonly (readonly T[])[] {
  const found: (readonly T[])[] = [];
  let layer: { readonly chosen: readonly T[]; readonly from: number }[] = [{ chosen: [], from: 0 }];
  for (let size = 1; size <= max && layer.length > 0; size++) {
    layer = layer.flatMap(({ chosen, from }) =>
      items.slice(from).map((item, at) => ({ chosen: [...chosen, item], from: from + at + 1 })),
    );
    for (const { chosen } of layer) found.push(chosen);
  }
  return found;
}
