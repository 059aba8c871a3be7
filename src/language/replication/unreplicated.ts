/**
 * Lets a role without a log move between groups.
 *
 * It obeys the same orders as a group, and its disk stands for the log. Without keys, each member is a
 * bucket of its own.
 */

import { at, defined } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { claimName } from '../../base/unused-name.ts';
import { isStrict } from '../ir/buckets.ts';
import { binary, holds, lacks, next, now, send, variables } from '../ir/build.ts';
import type { Clause } from '../ir/clause.ts';
import type { ServiceDesign } from '../ir/design.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import { int, variable, variablesOf, WILDCARD } from '../ir/expression.ts';
import type { Program, Role } from '../ir/program.ts';
import {
  channelNamed,
  inboundChannels,
  innerChannels,
  isExternal,
  isReplicated,
  onceChannels,
  outboundChannels,
} from '../ir/schema.ts';
import { senderOf } from '../ir/sender.ts';
import { membersOf } from '../ir/size.ts';
import { INT } from '../ir/type.ts';
import { lowerDefaults } from './aggregates.ts';
import { type BucketOptions, Buckets } from './buckets.ts';
import type { Expansion, Module } from './expansion.ts';
import { divertSends } from './messages.ts';
import { addGroupCount } from './ports.ts';
import type { BucketIndex, Replica } from './replicate.ts';
import { addressedColumns, copyName, namesOf } from './rows.ts';
import { isCarried } from './state.ts';
import { delaysAsInputs, timersAsDelays } from './timers.ts';

function rolesWithoutLog({ roles }: Program): readonly Role[] {
  return roles.filter(({ external, log }) => !external && log === undefined);
}

/** Returns the roles without a log that get buckets: those with state, or else the sequential ones. */
export function holdersWithoutLog(program: Program): readonly Role[] {
  const hasState = ({ name, clauses }: Role): boolean =>
    clauses.some(({ kind }) => kind === 'next') || onceChannels(program, name).length > 0;
  const roles = rolesWithoutLog(program);
  const needsHolder = !isReplicated(program) && !roles.some(hasState);
  return roles.filter((role) => (needsHolder ? role.sequential : hasState(role)));
}

/** Returns the other roles that must close, so that no strict message sets out while its receiver moves. */
export function gatesOf(program: Program): readonly Role[] {
  const roles = rolesWithoutLog(program);
  const holders = namesOf(holdersWithoutLog(program));
  const strictSenders = (name: string): readonly string[] =>
    namesOf(
      roles.filter((role) =>
        outboundChannels(program, role.name).some((each) => each.to === name && isStrict(each)),
      ),
    );
  const upstream = reachable(holders, strictSenders);
  return roles.filter(
    (role) => upstream.has(role.name) && !holders.includes(role.name) && !isRelay(program, role),
  );
}

function isPartitioned({ parts, groups }: Role): boolean {
  return parts !== null || groups !== undefined;
}

/** Checks whether a role sends only in reaction to the strict messages of other nodes. */
function isRelay(program: Program, role: Role): boolean {
  const events = eventRelations(program, role);
  const reacts = (clause: Clause): boolean =>
    (clause.kind !== 'send' || isEventClause(clause, events)) &&
    clause.body.every(({ kind }) => kind !== 'expired');
  const inputs = inboundChannels(program, role.name);
  return (
    role.timers.length === 0 &&
    role.clauses.every(reacts) &&
    inputs.every((each) => isStrict(each) && !isExternal(program, each.from))
  );
}

/** Returns why such a role cannot move, or null if it can. */
export function whyImmovable(program: Program, role: Role): string | null {
  if (isPartitioned(role)) {
    return `\`${role.name}\` divides its keys by hand, and not by buckets; remove its \`parts\` or \`groups\``;
  }
  const anonymous = inboundChannels(program, role.name).find(
    (each) =>
      isExternal(program, each.from) && !each.flags.lossy && senderOf(program, each) === null,
  );
  return anonymous === undefined
    ? null
    : `a move could not hand a message on \`${anonymous.name}\` back; add a column of the type \`${anonymous.from}\``;
}

/** Returns why a design needs a log that the role lacks, or null if it does not. */
export function whyNotWithoutLog(
  written: Program,
  role: Role,
  { isBatched, keys }: ServiceDesign,
): string | null {
  if (isBatched) return `\`${role.name}\` has no log that could order batches`;
  if (keys === null) return null;
  if (membersOf(written, role.name) > 1) return `\`${role.name}\` has several members`;
  const inner = innerChannels(written).find(isStrict);
  if (inner !== undefined)
    return `\`${inner.name}\` has flags, so \`${role.name}\` moves as a whole`;
  // The written role loses all its volatile facts at once, and groups crash one at a time.
  const volatile = role.relations.find(({ name, durable }) => !durable && isCarried(role, name));
  return volatile === undefined
    ? null
    : `\`${volatile.name}\` is not durable, so a crash of one group would erase only a part of it`;
}

export interface MemberOptions extends BucketOptions {
  readonly hasGroups: boolean;
}

/** `delays` is `std/delays.ir`. */
export function addMemberBuckets(
  expansion: Expansion,
  options: MemberOptions,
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
  const buckets = new Buckets(expansion, { ...options, isByMember: options.keys === null });
  for (const channel of buckets.acknowledgements) sendAfterFlush(expansion, name, channel);
  const counter = options.keys && countCommands(expansion, name, buckets.routed);
  const all = buckets.inspect({ ports: { entry: name, ...counter } });
  if (options.hasGroups) {
    const groups = addGroupCount(expansion, name);
    expansion.families.push({ role: name, roles: [name], front: name, groups });
  }
  if (buckets.index !== null) {
    addIndex(expansion, name, buckets.index);
    expansion.movable.push({ ...all, member: 0 });
    return;
  }
  const last = all.lo + membersOf(expansion.program, name) - 1;
  for (let lo = all.lo; lo <= last; lo++) {
    const hi = lo === last ? all.hi : lo + 1;
    const tables = all.tables.map((each) => ({ ...each, bucket: each.bucket && int(lo) }));
    const inputs = Object.fromEntries(Object.keys(all.inputs).map((input) => [input, int(lo)]));
    const member = { ...all, member: lo - all.lo, lo, hi, tables, inputs };
    expansion.movable.push(
      options.isGate ? { ...member, lo: 0, hi: 0, tables: [], inputs: {} } : member,
    );
  }
}

/** Numbers the commands as a log would, so that the status has the load of each bucket. */
function countCommands(expansion: Expansion, role: string, routed: string): Replica['ports'] {
  const [x, s] = [
    { name: 'x', type: INT },
    { name: 's', type: INT },
  ];
  const position = expansion.addRelation(role, 'position', [s]);
  const execute = expansion.addRelation(role, 'execute', [x, s]);
  expansion.change(role, ({ initial }) => ({
    initial: [...initial, { relation: position, args: [int(0)] }],
  }));
  const n = variable('s');
  const [isAt, executes] = [holds(position, [n]), holds(routed, [WILDCARD])];
  const clauses = [
    now(execute, [int(0), n], [executes, isAt]),
    next(position, [binary(n, '+', int(1))], [executes, isAt]),
    next(position, [n], [isAt, lacks(routed, [WILDCARD])]),
  ];
  expansion.addClauses(role, clauses, role);
  return { next: position, execute };
}

/** A replica finds the facts of a bucket in its checkpoint. Without one, a view has the keys by bucket. */
function addIndex(expansion: Expansion, role: string, { rows, ports }: BucketIndex): void {
  const port = (name: string): string => defined(ports[name], 'the transfer has the port');
  for (const row of rows) {
    const bucket = defined(row.bucket, 'an indexed row has a bucket');
    const key = row.columns.filter(({ name }) => variablesOf(bucket).includes(name));
    const name = claimName('b', new Set(namesOf(row.columns)));
    const index = expansion.addRelation(role, `located_${row.name}`, [{ name, type: INT }, ...key]);
    const [b, args] = [variable(name), variables(namesOf(row.columns))];
    const live = holds(row.name, args);
    const isScanned = [holds(port('scans'), [b]), holds(index, [b, ...variables(namesOf(key))])];
    const clauses = [
      now(index, [bucket, ...variables(namesOf(key))], [live]),
      now(port(copyName('scanned', row)), args, [...isScanned, live]),
    ];
    expansion.addClauses(role, clauses, role);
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
