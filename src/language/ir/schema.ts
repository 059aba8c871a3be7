/** Name lookup in a program: roles, channels, and the relations that a role's clauses can read. */

import { groupBy } from '../../base/collections.ts';
import { reachable } from '../../base/graph.ts';
import { memoized } from '../../base/memoized.ts';
import { isOperator } from './buckets.ts';
import { atomOf } from './clause.ts';
import { callsIn, type Expression } from './expression.ts';
import type { Channel, Dependency, Invariant, Program, Role } from './program.ts';
import { type Column, printType } from './type.ts';

/** The role that stands for the other layers in a proof, and sends the facts of the input ports. */
export const ENVIRONMENT = 'the environment';

/** The schema of something that a body atom can read. `members` is the member list of a role. */
export interface Visible {
  readonly kind: 'relation' | 'channel' | 'timer' | 'members' | 'static';
  readonly name: string;
  readonly columns: readonly Column[];
  readonly dependencies: readonly Dependency[];
}

/** Returns the role that `role` is a component of, or `role` itself if it is not a component. */
export function baseRole({ roles }: Program, role: string): string {
  return rolesByName(roles).get(role)?.of ?? role;
}

// These indexes keep lookups constant-time in programs with thousands of roles.
const rolesByName = memoized(
  (roles: readonly Role[]) => new Map(roles.map((role) => [role.name, role])),
);
const channelsByName = memoized(
  (channels: readonly Channel[]) => new Map(channels.map((channel) => [channel.name, channel])),
);
const channelsTo = memoized((channels: readonly Channel[]) => groupBy(channels, ({ to }) => to));
const channelsFrom = memoized((channels: readonly Channel[]) =>
  groupBy(channels, ({ from }) => from),
);

export function roleNamed({ roles }: Pick<Program, 'roles'>, name: string): Role | undefined {
  return rolesByName(roles).get(name);
}

/** Checks whether the role stands for clients. */
export function isExternal(program: Pick<Program, 'roles'>, role: string): boolean {
  return roleNamed(program, role)?.external === true;
}

/** Checks whether a written program has a role with a log. */
export function isReplicated({ roles }: Pick<Program, 'roles'>): boolean {
  return roles.some(({ log }) => log !== undefined);
}

/** Checks whether the role stands for applications. The operator is external, but is no client. */
export function isClient(program: Pick<Program, 'roles'>, role: string): boolean {
  return isExternal(program, role) && !isOperator(role);
}

export function clientRoles(program: Pick<Program, 'roles'>): readonly Role[] {
  return program.roles.filter(({ name }) => isClient(program, name));
}

/** Returns the roles that may connect to a deployment. Only a managed one admits the operator. */
export function admittedRoles(program: Program, isManaged: boolean): readonly Role[] {
  return isManaged ? program.roles.filter(({ external }) => external) : clientRoles(program);
}

/** Checks whether the name is that of a channel on which clients send. */
export function isRequest(program: Program, name: string): boolean {
  const channel = channelNamed(program, name);
  return channel !== undefined && isExternal(program, channel.from);
}

export function channelNamed({ channels }: Program, name: string): Channel | undefined {
  return channelsByName(channels).get(name);
}

/** Returns the columns of a channel or relation, with types that print a command as a message. */
export function shownColumns(
  { display }: Program,
  name: string,
  columns: readonly Column[],
): readonly Column[] {
  // Another role may have a relation of the same name, and a rewrite may add columns.
  const types = (of: readonly Column[]): string => of.map(({ type }) => printType(type)).join();
  const isSame = (each: Pick<Channel, 'name' | 'columns'>): boolean =>
    each.name === name && types(each.columns) === types(columns);
  return display?.carriers.find(isSame)?.columns ?? columns;
}

/** Returns the channels that the role receives. */
export function inboundChannels({ channels }: Program, role: string): readonly Channel[] {
  return channelsTo(channels).get(role) ?? [];
}

/** Returns the channels between nodes. */
export function innerChannels(program: Program): readonly Channel[] {
  return program.channels.filter(
    ({ from, to }) => ![from, to].some((end) => isExternal(program, end)),
  );
}

/** Returns the channels that the role may send on: its own and those of its base role. */
export function outboundChannels(program: Program, role: string): readonly Channel[] {
  const { channels } = program;
  const base = baseRole(program, role);
  const own = channelsFrom(channels).get(role) ?? [];
  if (own.length === 0 || base === role) return channelsFrom(channels).get(base) ?? [];
  return channels.filter(({ from }) => from === role || from === base);
}

/**
 * Returns a channel that exposes the role's members to clients, or undefined if there is none. Such
 * a channel has an external role at one end, and has `role` at an end or in a column type.
 */
export function channelExposing(program: Program, role: string): Channel | undefined {
  return program.channels.find(({ from, to, columns }) => {
    const ends = [from, to].map((end) => baseRole(program, end));
    const named = columns.flatMap(({ type }) => printType(type).split(/\W+/));
    const touchesClient = ends.some((end) => roleNamed(program, end)?.external === true);
    return touchesClient && [...ends, ...named].includes(role);
  });
}

/** The names in scope in a role. Role names have the lowest priority and are listed last. */
export interface VisibleNames {
  readonly get: (name: string) => Visible | undefined;
  readonly keys: () => readonly string[];
  /** Lists everything in scope except the roles. */
  readonly own: () => Iterable<Visible>;
}

const scopeCache = new WeakMap<Role, { program: Program; names: VisibleNames }>();

/**
 * Returns the names that a role's clauses can read: relations, static relations, timers, inbound
 * channels and roles.
 */
export function visibleIn(program: Program, role: Role): VisibleNames {
  // Cached, because this is called for every clause and programs are immutable.
  const cached = scopeCache.get(role);
  if (cached?.program === program) return cached.names;
  const own = ownNames(program, role);
  const names: VisibleNames = {
    get: (name) => own.get(name) ?? memberLists(program.roles).get(name),
    keys: () => [...new Set([...own.keys(), ...memberLists(program.roles).keys()])],
    own: () => own.values(),
  };
  scopeCache.set(role, { program, names });
  return names;
}

function ownNames(program: Program, role: Role): ReadonlyMap<string, Visible> {
  const names = new Map<string, Visible>();
  const add = (visible: Visible): void => {
    if (!names.has(visible.name)) names.set(visible.name, visible);
  };
  for (const relation of role.relations) add({ kind: 'relation', ...relation });
  for (const table of role.statics) add({ kind: 'static', ...table });
  for (const timer of role.timers) {
    add({ kind: 'timer', name: timer.name, columns: [], dependencies: [] });
  }
  for (const channel of inboundChannels(program, role.name)) {
    add({ ...channel, kind: 'channel' });
  }
  return names;
}

/**
 * The member lists of all roles. All scopes share this map; a copy per role would take quadratic
 * space.
 */
const memberLists = memoized((roles: readonly Role[]): ReadonlyMap<string, Visible> => {
  const byName = new Map<string, Visible>();
  for (const { name, of } of roles) {
    if (byName.has(name)) continue;
    const columns = [{ name: 'member', type: { kind: 'id', role: of ?? name } as const }];
    byName.set(name, { kind: 'members', name, columns, dependencies: [] });
  }
  return byName;
});

/**
 * Returns true if the facts never change. Every node has a copy of them, so reading them does not
 * tie a clause to a component (docs/explanations/correctness.md#refinement).
 */
export function isStatic(kind: Visible['kind']): boolean {
  return kind === 'static' || kind === 'members';
}

/** Returns the relations and channels that an invariant mentions. */
export function relationsIn({ body, conclusion }: Invariant): readonly string[] {
  return [...body, ...conclusion].flatMap((literal) => atomOf(literal)?.relation ?? []);
}

/** Returns the declared invariants, which must hold at every moment of a run. */
export function safetyProperties({ invariants }: Program): readonly Invariant[] {
  return invariants.filter(({ scope }) => scope !== 'eventually');
}

/** Returns the `eventually` properties, which must hold in quiescent states. */
export function eventualProperties({ invariants }: Program): readonly Invariant[] {
  return invariants.filter(({ scope }) => scope === 'eventually');
}

export function withoutEventualProperties(program: Program): Program {
  const invariants = safetyProperties(program);
  return invariants.length === program.invariants.length ? program : { ...program, invariants };
}

/** Names the `now` invariants that a plan lacks, because none of its processes has all their facts. */
export function droppedInvariants(original: Program, plan: Program): readonly string[] {
  const kept = new Set(plan.invariants.map(({ name }) => name));
  const declared = (original.written ?? original).invariants.filter(({ scope }) => scope === 'now');
  return declared.map(({ name }) => name).filter((name) => !kept.has(name));
}

/** Returns the channels to the role that are `once`. */
export function onceChannels(program: Program, role: string): readonly Channel[] {
  return inboundChannels(program, role).filter(({ flags }) => flags.once === true);
}

/** Checks whether a function is declared `extern javascript`. */
export function isEmbedded({ functions }: Program, name: string): boolean {
  return functions.some((each) => each.name === name && each.code !== undefined);
}

export function hasJavaScript({ functions }: Program): boolean {
  return functions.some(({ code }) => code !== undefined);
}

export function hasExterns({ functions }: Program): boolean {
  return functions.some(({ body }) => body === null);
}

/** Returns the functions that the expressions call, directly or through declared functions. */
export function calledFunctions(
  { functions }: Program,
  expressions: readonly Expression[],
): ReadonlySet<string> {
  return reachable(expressions.flatMap(callsIn), (name) => {
    const body = functions.find((each) => each.name === name)?.body;
    return body == null ? [] : callsIn(body);
  });
}

/** Returns the channels from a role to itself. */
export function loopbackChannels(program: Program, role: string): readonly Channel[] {
  return inboundChannels(program, role).filter(({ from }) => from === role);
}

/** Returns the expressions by which a channel selects a group and a partition. */
export function selectorsOf(channel: {
  readonly route: readonly Expression[];
  readonly group?: Expression | undefined;
}): readonly Expression[] {
  return channel.group === undefined ? channel.route : [channel.group, ...channel.route];
}
