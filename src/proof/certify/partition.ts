/**
 * The argument for partitioning by a key (docs/explanations/arguments.md#independent-processes).
 *
 * Three kinds of name need no key. A view is replaced by its definition. Every partition has its own
 * timers, and all facts of a relation that follows from those and from static facts. And a fact may
 * name a request instead (`requests.ts`).
 */

import { at } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { atomOf, type Clause, derivedFrom, namesReadBy } from '../../language/ir/clause.ts';
import type { Role } from '../../language/ir/program.ts';
import { inboundChannels, relationsIn } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { implies, or } from '../smt/build.ts';
import { everything, type Share } from './compare.ts';
import { someInteger } from './logic.ts';
import {
  keysOf,
  type Process,
  product,
  type RelatedTicks,
  relatedTicks,
  shareBy,
} from './product.ts';
import { demand } from './proof.ts';
import { RequestArgument } from './requests.ts';
import { type Accounted, imagesOf, oldChannel, type Step, subjectOf } from './rewrite.ts';
import {
  arbitraryTick,
  hasInitialFacts,
  isCarried,
  isDurable,
  isRead,
  isTimed,
  Tick,
} from './tick.ts';
import type { Partition } from './witness.ts';

/** The routes give the keys of channels, and the witness all others. */
export function partition(step: Step, { keys, requests }: Partition): Accounted {
  const role = subjectOf(step);
  const [image, ...others] = imagesOf(step, role);
  demand(image !== undefined && others.length === 0, `\`${role.name}\` is cut as well`);
  for (const { name } of role.timers) onlyResends(step, role, name);
  const inputs = inboundChannels(step.after, image.name).map(({ name }) => name);
  const found = keysOf(step, image, keys, inputs);
  const named = requests && new RequestArgument(step, role, { ...requests, keys, routes: found });

  const isDerivedAnew = (name: string): boolean =>
    !inputs.includes(name) &&
    [isCarried, isDurable, isTimed, hasInitialFacts].every((lasts) => !lasts(role, name));
  const scope = new Tick(step.before, role, () => null);
  const unfolded = role.relations
    .map(({ name }) => name)
    .filter((name) => !found.has(name) && isRead(role, name))
    .filter((name) => isDerivedAnew(name) && scope.isView(name));
  const share = (name: string): Share | null =>
    shareBy(found.get(name)) ??
    named?.share(name) ??
    (isDerivedAnew(name) && isRead(role, name) ? everything : null);
  const process: Process = { role: image, share, unfolded, ...(named && { unshared: named }) };
  const related = product(step, role, [process]);
  if (named !== undefined) {
    // The solver finds the row that a request writes only if no view hides the way there.
    const views = role.relations
      .map(({ name }) => name)
      .filter((name) => isDerivedAnew(name) && scope.isView(name));
    const inlined = views.filter((name) => !requests?.filter?.arrivals.includes(name));
    named.claim(relatedTicks(step, role, [{ ...process, unfolded: inlined }]));
  }
  if (role.sequential) losesNoFault(related);
  return { roles: [role.name], channels: [], partitioned: image.name };
}

/**
 * Demands that a firing of the timer leaves no trace but lossy messages. When it fires on one
 * partition, it fires for all keys in the original, which loses the messages of the others.
 * It may also leave marks, if more of them only cause more such messages.
 */
function onlyResends(step: Step, role: Role, timer: string): void {
  const local = role.clauses.filter(({ kind }) => kind !== 'send');
  const downstream = (names: readonly string[]) => reachable(names, (n) => derivedFrom(local, n));
  const affected = downstream([timer]);
  for (const name of affected) {
    // What a `:+` clause derives is gone after a few ticks, unless it feeds itself.
    const lasts = isCarried(role, name) && downstream(derivedFrom(local, name)).has(name);
    demand(
      (!lasts || isMonotone(step, role, affected)) &&
        !isDurable(role, name) &&
        !isTimed(role, name),
      `the timer \`${timer}\` changes \`${name}\` on one partition at a time`,
    );
  }
  for (const clause of role.clauses.filter(({ kind }) => kind === 'send')) {
    const { name, flags } = oldChannel(step, clause.head.relation);
    demand(
      flags.lossy || !namesReadBy(clause).some((read) => affected.has(read)),
      `the timer \`${timer}\` sends \`${name}\`, which the original cannot lose`,
    );
  }
}

/** Checks that more facts of the names only derive more facts of them, and cause more sends at the same times. */
function isMonotone({ before }: Step, role: Role, names: ReadonlySet<string>): boolean {
  const tick = arbitraryTick(before, role, () => true);
  const watched = before.invariants.flatMap(relationsIn);
  const arePlainSets = role.relations
    .filter(({ name }) => names.has(name))
    .every(
      ({ name, columns, dependencies }) =>
        !hasLattice(columns) && dependencies.length === 0 && !watched.includes(name),
    );
  const readers = role.clauses.filter((each) => namesReadBy(each).some((read) => names.has(read)));
  const isPositive = (clause: Clause): boolean =>
    clause.head.args.every(({ kind }) => kind === 'plain') &&
    clause.body.every((each) => each.kind === 'atom' || !names.has(atomOf(each)?.relation ?? '')) &&
    (clause.kind !== 'send' || tick.derivation(clause).isEvent);
  return arePlainSets && readers.every(isPositive);
}

/**
 * Shows that some partition faults whenever the original does. If the role is replicated, a fault
 * rejects its whole command, and so changes what the other clauses do.
 */
function losesNoFault({ proof, original, ticks, given = [], premises = [] }: RelatedTicks): void {
  const somewhere = someInteger((partition) => or(at(ticks, 0)(partition).faults()));
  proof.claim({
    lemma: 'faults',
    title: `a partition of \`${original.role.name}\` faults wherever the original does`,
    goal: implies(or(original.faults()), somewhere),
    given,
    premises: () => [...original.premises(original.role.clauses.flatMap(namesReadBy)), ...premises],
    isSufficient: true,
  });
}
