/** Decides whether the state of a program can move between groups, and which buckets each role gets. */

import { sum } from '../../base/collections.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { bucketCount, OPERATOR } from '../ir/buckets.ts';
import { type Design, designOf } from '../ir/design.ts';
import type { Program, Role } from '../ir/program.ts';
import { innerChannels, isReplicated, roleNamed } from '../ir/schema.ts';
import { nodesOf } from '../ir/size.ts';
import type { Bucketing } from './buckets.ts';
import { namesOf } from './rows.ts';
import { gatesOf, holdersWithoutLog, isOneNode } from './unreplicated.ts';

const builtinsOfBuckets = ['contains', 'hash', 'ordinal', 'single', 'size', 'slice', 'str'];

/** Returns the buckets by role, or the reason why the program can only have a fixed deployment. */
export function bucketsOf(
  written: Program,
  design: Design,
): Result<ReadonlyMap<string, Bucketing>, string> {
  if (!written.roles.some(({ sequential, log }) => sequential || log !== undefined)) {
    return err('it has no sequential role; --tolerate F replicates one');
  }
  if (roleNamed(written, OPERATOR) !== undefined) {
    return err('it is the text of a plan; give the plan file, or the original program');
  }
  const hidden = written.functions.find(({ name }) => builtinsOfBuckets.includes(name));
  if (hidden !== undefined) {
    return err(`the function \`${hidden.name}\` hides a built-in one that moves need; rename it`);
  }
  if (onlyRoleOf(written) === null && Object.values(design).some(({ keys }) => keys !== null)) {
    return err('it partitions one of several roles, and no node talks to another group');
  }
  const buckets = divideBuckets(written, design);
  const isCrowded = [...buckets].some(([name, { lo, hi }]) => hi - lo < nodesOf(written, name));
  return isCrowded ? err(`it has more than ${bucketCount} nodes with state`) : ok(buckets);
}

/** Returns the name of a service that is alone and has one member. Only it has buckets by key. */
export function onlyRoleOf(written: Program): string | null {
  const [only, second] = written.roles.filter(({ external }) => !external);
  if (only === undefined || second !== undefined) return null;
  return canHaveLog(written, only) ? only.name : null;
}

function canHaveLog(written: Program, { name, log, sequential }: Role): boolean {
  return log !== undefined || (sequential === true && isOneNode(written, name));
}

/**
 * The roles that have a log or can get one share the buckets, so a change of logs leaves each role its
 * own. Every other node gets one bucket. If there are only such nodes, the last gets the rest.
 */
function divideBuckets(written: Program, design: Design): ReadonlyMap<string, Bucketing> {
  const roles = [...written.roles.filter(({ log }) => log), ...holdersWithoutLog(written)];
  const shares = (role: Role): boolean => canHaveLog(written, role);
  // A new version may declare its roles in another order.
  const sharing = namesOf(roles.filter(shares)).toSorted();
  const others = namesOf(roles.filter((role) => !shares(role))).toSorted();
  const shared = bucketCount - sum(others.map((name) => nodesOf(written, name)));
  const nodes = sum(roles.map(({ name }) => nodesOf(written, name)));
  // A log carries the messages of its role to itself.
  const cooperates =
    nodes > 1 ||
    innerChannels(written).some(({ from, to }) => from !== to || !isReplicated(written));
  const buckets = new Map<string, Bucketing>();
  let lo = 0;
  const names = [...sharing, ...others];
  for (const [index, name] of names.entries()) {
    const hi = others.includes(name)
      ? lo + nodesOf(written, name)
      : Math.floor(((index + 1) * shared) / sharing.length);
    const keys = designOf(design, name)?.keys ?? null;
    const movesAsWhole = cooperates && keys === null;
    buckets.set(name, {
      keys,
      movesAsWhole,
      lo,
      hi: index === names.length - 1 ? bucketCount : hi,
    });
    lo = hi;
  }
  for (const { name } of gatesOf(written)) {
    const hi = nodesOf(written, name);
    buckets.set(name, { keys: null, movesAsWhole: true, isGate: true, lo: 0, hi });
  }
  return buckets;
}
