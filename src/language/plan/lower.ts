/**
 * Lowers a placement to an ordinary program. Each component becomes a role `of` its original role,
 * each channel is addressed to the component that reads it, and channels to partitioned components
 * get routes.
 */

import { at, defined } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { type Clause, namesReadBy } from '../ir/clause.ts';
import { int } from '../ir/expression.ts';
import { withoutCapture } from '../ir/names.ts';
import { keyExpression } from '../ir/partition-key.ts';
import type { Channel, Invariant, Program, Role } from '../ir/program.ts';
import { renameRelations } from '../ir/rename.ts';
import { relationsIn } from '../ir/schema.ts';
import { nameComponents } from './component-names.ts';
import type { PlacedComponent, Placement } from './placement.ts';

export interface Lowered {
  readonly program: Program;
  /** The name of each component's role, in placement order. */
  readonly roles: readonly string[];
}

/**
 * Lowers a placement of `base`. Lemmas are dropped, and so are `now` invariants whose relations do
 * not all belong to one role.
 */
export function lowerPlacement(base: Program, placement: Placement): Lowered {
  const names = nameComponents(base, placement);
  const named = placement.components.map((component, index) => ({
    component: { ...component, clauses: relayedReads(component, placement) },
    name: at(names, index),
  }));
  const namedByRole = groupBy(named, ({ component }) => component.role);
  const componentsOf = groupBy(placement.components, (component) => component.role);
  const watched = new Set(base.invariants.flatMap(relationsIn));
  const roles = base.roles.flatMap((role) => {
    const lowered = namedByRole.get(role.name);
    if (lowered === undefined) return [role];
    const siblings = componentsOf.get(role.name) ?? [];
    return lowered.map(({ component, name }) =>
      roleOf(role, component, { siblings, placement, name, watched }),
    );
  });
  const readers = new Map<string, NamedComponent>();
  for (const { component, name } of named) {
    for (const read of component.clauses.flatMap(namesReadBy))
      readers.set(read, { name, component });
  }
  const indexed: Indexed = {
    roles: new Map(base.roles.map((role) => [role.name, role])),
    components: componentsOf,
    placement,
  };
  const counts = countsOf(placement, readers);
  const channels = [...base.channels, ...usedForwards(placement)].map((channel) =>
    channelOf(sentByMember(channel, indexed), indexed, readers),
  );
  const invariants = base.invariants.filter((each) => isStillLocal(each, roles));
  const parameters = [
    ...base.parameters,
    ...counts.map(({ parameter, instances }) => {
      return { name: parameter, definition: int(instances), value: instances };
    }),
  ];
  const counted = roles.map((role): Role => {
    const count = counts.find((each) => each.role === role.name);
    if (count === undefined || role.parts === null) return role;
    return { ...role, parts: { kind: 'parameter', name: count.parameter } };
  });
  const program = { ...base, parameters, roles: counted, channels, invariants, lemmas: [] };
  return { program: withoutCapture(program), roles: names };
}

/** A component, with the name of the role that it becomes. */
interface NamedComponent {
  readonly name: string;
  readonly component: PlacedComponent;
}

interface PartitionCount {
  readonly parameter: string;
  /** The role whose number of partitions the parameter holds. */
  readonly role: string;
  readonly instances: number;
}

/** Returns the distinct parameters through which clauses refer to a number of partitions. */
function countsOf(
  { forwards }: Placement,
  readers: ReadonlyMap<string, NamedComponent>,
): readonly PartitionCount[] {
  const found = new Map<string, PartitionCount>();
  for (const { channel, counts } of forwards) {
    const reader = readers.get(channel.name);
    if (counts === undefined || reader === undefined) continue;
    const { instances } = reader.component;
    found.set(counts, { parameter: counts, role: reader.name, instances });
  }
  return [...found.values()];
}

/** A placement, with its components and the base program's roles indexed by role name. */
interface Indexed {
  readonly roles: ReadonlyMap<string, Role>;
  readonly components: ReadonlyMap<string, readonly PlacedComponent[]>;
  readonly placement: Placement;
}

/**
 * Returns a component's clauses, with each read of a relayed channel redirected to the relay's
 * output.
 */
function relayedReads(component: PlacedComponent, placement: Placement): readonly Clause[] {
  const reads = new Map<string, string>();
  for (const { relays, channel } of placement.forwards) {
    if (relays !== null && component.relayed.includes(relays)) reads.set(relays, channel.name);
  }
  if (reads.size === 0) return component.clauses;
  const renaming = { reads, disk: new Map(), heads: new Map() };
  return component.clauses.map((clause) => renameRelations(clause, renaming));
}

function usedForwards(placement: Placement): readonly Channel[] {
  const sent = new Set(
    placement.components.flatMap((component) =>
      component.clauses.map((clause) => clause.head.relation),
    ),
  );
  return placement.forwards.map((each) => each.channel).filter((each) => sent.has(each.name));
}

interface RoleContext {
  readonly siblings: readonly PlacedComponent[];
  readonly placement: Placement;
  readonly name: string;
  /** The relations that invariants mention. */
  readonly watched: ReadonlySet<string>;
}

function roleOf(
  role: Role,
  component: PlacedComponent,
  { siblings, placement, name, watched }: RoleContext,
): Role {
  const read = new Set(component.clauses.flatMap(namesReadBy));
  const derived = new Set(component.clauses.map((clause) => clause.head.relation));
  const used = (each: string): boolean => read.has(each) || derived.has(each);
  const elsewhere = new Set(
    siblings
      .filter((other) => other !== component && !isSameComponent(other, component))
      .flatMap((other) => other.clauses.map((clause) => clause.head.relation)),
  );
  // A relation that an equation has removed disappears, unless an invariant needs it.
  const isRemoved = (each: string): boolean =>
    !watched.has(each) && role.clauses.some(({ head }) => head.relation === each);
  const owned = (each: string): boolean =>
    used(each) || (component.home && !elsewhere.has(each) && !isRemoved(each));
  const relations = [
    ...role.relations.filter((relation) => owned(relation.name)),
    ...placement.kept.filter((relation) => used(relation.name)),
  ];
  const { statics, timers, initial, external } = role;
  const inheritedParts = component.home ? role.parts : null;
  return {
    name,
    external,
    size: component.home ? role.size : null,
    of: component.home ? role.of : (role.of ?? role.name),
    parts: component.instances > 1 ? int(component.instances) : inheritedParts,
    ...(component.home && role.groups !== undefined && { groups: role.groups }),
    ...(role.sequential && { sequential: true }),
    relations,
    statics: statics.filter((table) => read.has(table.name)),
    timers: timers.filter((timer) => read.has(timer.name)),
    initial: initial.filter((fact) => relations.some((each) => each.name === fact.relation)),
    clauses: component.clauses.map((clause, index) => ({ ...clause, id: `${name}.${index + 1}` })),
  };
}

function isSameComponent(a: PlacedComponent, b: PlacedComponent): boolean {
  return a.role === b.role && a.home === b.home && a.clauses[0]?.id === b.clauses[0]?.id;
}

function channelOf(
  channel: Channel,
  { roles, components: componentsOf, placement }: Indexed,
  readers: ReadonlyMap<string, NamedComponent>,
): Channel {
  const reader = readers.get(channel.name);
  if (reader === undefined) return routeUnread(channel, componentsOf);
  const { component, name } = reader;
  if (component.policy === null || component.instances <= 1) {
    const parts = roles.get(component.role)?.parts ?? null;
    return { ...channel, to: name, route: parts === null ? [] : channel.route };
  }
  const relays = placement.forwards.find((each) => each.channel.name === channel.name)?.relays;
  const key = defined(
    component.policy[channel.name] ?? component.policy[relays ?? ''],
    `the policy names \`${channel.name}\``,
  );
  const columns = channel.columns.map((column) => column.name);
  const terms = key.length === 0 ? [0] : key;
  return {
    ...channel,
    to: name,
    route: terms.map((term) => keyExpression(term, columns)),
  };
}

/**
 * If a role is itself a component, the components cut from it belong to the same member. A channel
 * that one of them sends is therefore declared as coming from the member's role.
 */
function sentByMember(channel: Channel, { roles, components }: Indexed): Channel {
  const whole = roles.get(channel.from)?.of ?? null;
  const moved = (components.get(channel.from) ?? []).filter(({ home }) => !home);
  const sends = ({ kind, head }: Clause): boolean =>
    kind === 'send' && head.relation === channel.name;
  const isSentByMoved = moved.some(({ clauses }) => clauses.some(sends));
  return whole !== null && isSentByMoved ? { ...channel, from: whole } : channel;
}

/** A channel that no clause reads may go to any partition, so it gets a constant route. */
function routeUnread(channel: Channel, componentsOf: Indexed['components']): Channel {
  const home = componentsOf.get(channel.to)?.find((component) => component.home);
  const needsRoute = home !== undefined && home.instances > 1 && channel.route.length === 0;
  return needsRoute ? { ...channel, route: [int(0)] } : channel;
}

/**
 * A `now` invariant is about one process, so it survives only if one role has all its relations.
 */
function isStillLocal(invariant: Invariant, roles: readonly Role[]): boolean {
  if (invariant.scope !== 'now') return true;
  const names = relationsIn(invariant);
  return roles.some(({ relations }) => {
    const declared = relations.map(({ name }) => name);
    return names.every((name) => declared.includes(name));
  });
}
