/**
 * Only the group that has the session of a `once` request stores its reply. If another group sent the
 * reply and it were lost, no retry would ever be answered.
 *
 * Facts never leave their group. So a reply is safe if its receiver and its id are both copied from one
 * request. This file follows those values backwards through the clauses, as a greatest fixpoint.
 */

import { at } from '../../base/assert.ts';
import { repeatUntilStable } from '../../base/collections.ts';
import { leavesOf } from '../ir/expression.ts';
import type { Keys } from '../ir/partition-key.ts';
import type { Channel, Program, Role } from '../ir/program.ts';
import { inboundChannels, onceChannels } from '../ir/schema.ts';
import { type Fields, fieldPath, RECEIVER, sourcesOf } from './copied-fields.ts';
import { repliesTo } from './once.ts';

/** The language puts the client and the request id of a `once` request into these columns. */
const sessionColumns = [0, 1];

/** Returns why the keys may part a reply from its session, or null. */
export function whyRepliesStray(written: Program, role: Role, keys: Keys): string | null {
  const requests = onceChannels(written, role.name);
  const inputs = inboundChannels(written, role.name);
  const routing = routingColumns(requests, keys);
  // If the client or the id alone selects the group, the key of any input leads to the session.
  const routed = inputs.map(({ name }) => ({
    relation: name,
    paths: (keys[name] ?? []).map((term) => (typeof term === 'number' ? fieldPath(term) : '')),
  }));
  const named = inputs.flatMap((input) => requestFields(written, input) ?? []);
  const stray = requests
    .flatMap((request) => repliesTo(written, request))
    .find(({ channel: { name: relation }, id }) => {
      const paths = [RECEIVER, fieldPath(id)];
      if (comesOnlyFrom(role, { relation, paths }, named)) return false;
      if (routing === null) return true;
      const selecting = routing.map((column) => at(paths, column));
      return !comesOnlyFrom(role, { relation, paths: selecting }, routed);
    });
  if (stray === undefined) return null;
  return `\`${stray.channel.name}\` may leave from another group than the one with its session. Keep the client and the id of the request in one relation until it is answered, and join the reply with both`;
}

/** Returns the key of all requests, if they share one that consists of `sessionColumns`. */
function routingColumns(requests: readonly Channel[], keys: Keys): readonly number[] | null {
  const isShared = (columns: readonly number[]): boolean =>
    requests.every(({ name }) => `${keys[name]}` === `${columns}`);
  return [[0], [1], [0, 1], [1, 0]].find(isShared) ?? null;
}

/**
 * Returns where an input has its sender and an id of its own, or null. An input that is not `once` has
 * them only if the workload always fills them in. Such an id names no other request.
 */
function requestFields({ workload }: Program, { name, flags }: Channel): Fields | null {
  if (flags.once)
    return { relation: name, paths: sessionColumns.map((column) => fieldPath(column)) };
  const issued = (workload?.commands ?? []).filter(({ send }) => send.relation === name);
  const [first, ...others] = issued.map(({ send: { args } }) => {
    const leaves = leavesOf(args);
    const senders = leaves.filter(({ leaf }) => leaf.kind === 'me');
    const ids = leaves.filter(({ leaf }) => leaf.kind === 'variable' && leaf.name === 'id');
    // Of two fields with the same value, a caller may choose one.
    if (senders.length !== 1 || ids.length !== 1) return null;
    return [...senders, ...ids].map(({ path }) => fieldPath(...path));
  });
  if (!first || others.some((paths) => `${paths}` !== `${first}`)) return null;
  return { relation: name, paths: first };
}

/** Checks whether every derivation copies the fields together from one of the `origins`. */
function comesOnlyFrom(role: Role, goal: Fields, origins: readonly Fields[]): boolean {
  const nameOf = ({ relation, paths }: Fields): string => `${relation} ${paths}`;
  const accepted = new Set(origins.map(nameOf));
  const claims = new Map([[nameOf(goal), goal]]);
  const refuted = new Set<string>();
  const mayHold = (source: Fields): boolean => {
    if (accepted.has(nameOf(source))) return true;
    if (!isOnlyDerived(role, source)) return false;
    claims.set(nameOf(source), source);
    return !refuted.has(nameOf(source));
  };
  repeatUntilStable(refuted, () => {
    // The map grows while it is read.
    for (const [name, { relation, paths }] of claims) {
      const clauses = role.clauses.filter(({ head }) => head.relation === relation);
      if (!clauses.every((clause) => sourcesOf(clause, paths).some(mayHold))) refuted.add(name);
    }
  });
  return !refuted.has(nameOf(goal));
}

/** Every group has the initial facts, and a lattice merges the values of several derivations. */
function isOnlyDerived({ relations, initial }: Role, { relation, paths }: Fields): boolean {
  const columns = relations.find(({ name }) => name === relation)?.columns;
  if (columns === undefined || initial.some((fact) => fact.relation === relation)) return false;
  return paths.every((path) => at(columns, Number.parseInt(path, 10)).type.kind !== 'lattice');
}
