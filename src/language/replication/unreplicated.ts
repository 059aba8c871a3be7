/**
 * Lets a role that has state and no log move between groups.
 *
 * Each member is a bucket of its own. It obeys the same orders as a group, and its disk stands for the log.
 */

import { at, defined } from '../../base/assert.ts';
import { holds, send, variables } from '../ir/build.ts';
import type { Clause } from '../ir/clause.ts';
import { int } from '../ir/expression.ts';
import type { Program, Role } from '../ir/program.ts';
import { channelNamed, onceChannels } from '../ir/schema.ts';
import { membersOf } from '../ir/size.ts';
import { lowerDefaults } from './aggregates.ts';
import { type BucketOptions, Buckets } from './buckets.ts';
import type { Expansion, Module } from './expansion.ts';
import { divertSends } from './messages.ts';
import { addressedColumns, namesOf } from './rows.ts';
import { delaysAsInputs, timersAsDelays } from './timers.ts';

export function unreplicatedWithState(program: Program): readonly Role[] {
  const hasState = ({ name, clauses }: Role): boolean =>
    clauses.some(({ kind }) => kind === 'next') || onceChannels(program, name).length > 0;
  return program.roles.filter((role) => role.log === undefined && hasState(role));
}

/** Returns why such a role cannot move, or null if it can. */
export function whyImmovable(
  { channels }: Program,
  { name, of, parts, groups }: Role,
): string | null {
  if (of !== null || parts !== null || groups !== undefined) {
    return `\`${name}\` has state, no log, and several processes for each member`;
  }
  const strict = channels.find(
    ({ from, to, flags }) =>
      [from, to].includes(name) && (!flags.lossy || !flags.duplicating || flags.ordered),
  );
  return strict === undefined
    ? null
    : `a move of \`${name}\` can lose and repeat messages, which the flags of \`${strict.name}\` forbid`;
}

/** `delays` is `std/delays.ir`. */
export function addMemberBuckets(
  expansion: Expansion,
  options: BucketOptions,
  delays: Module,
): void {
  const { name } = options.written;
  lowerDefaults(expansion, name);
  const own = namesOf(expansion.role(name).relations);
  // As messages, timers and delays stop at the gate while the member does not own its bucket.
  timersAsDelays(expansion, name);
  delaysAsInputs(expansion, name, delays);
  // A restart starts all delays again, as it does for the written role.
  expansion.change(name, ({ relations }) => ({
    sequential: true,
    relations: relations.map((each) =>
      own.includes(each.name) ? each : { ...each, durable: false },
    ),
  }));
  const buckets = new Buckets(expansion, { ...options, isByMember: true });
  for (const channel of buckets.acknowledgements) sendAfterFlush(expansion, name, channel);
  const all = buckets.inspect({ ports: { entry: name } });
  const last = all.lo + membersOf(expansion.program, name) - 1;
  for (let lo = all.lo; lo <= last; lo++) {
    const hi = lo === last ? all.hi : lo + 1;
    const tables = all.tables.map((each) => ({ ...each, bucket: each.bucket && int(lo) }));
    const inputs = Object.fromEntries(Object.keys(all.inputs).map((input) => [input, int(lo)]));
    expansion.movable.push({ ...all, member: lo - all.lo, lo, hi, tables, inputs });
  }
}

/** A message waits only for the flushes of earlier ticks, so it leaves one tick later. */
function sendAfterFlush(expansion: Expansion, role: string, name: string): void {
  const channel = defined(channelNamed(expansion.program, name), 'the template declares it');
  const columns = addressedColumns(channel, channel.to);
  const flushing = expansion.addRelation(role, `flushing_${name}`, columns);
  divertSends(expansion, role, name, flushing);
  const delayed = (clause: Clause): Clause =>
    clause.head.relation === flushing ? { ...clause, kind: 'next' } : clause;
  expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(delayed) }));
  const args = variables(namesOf(columns));
  expansion.addClauses(role, [send(name, at(args, 0), args.slice(1), [holds(flushing, args)])]);
}
