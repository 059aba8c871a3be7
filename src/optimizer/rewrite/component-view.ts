/**
 * Components as rules, conditions and analyses see them. A component is a subset of one role's
 * clauses. Its view is an ordinary program in which the role has exactly those clauses and all
 * other roles are unchanged.
 */

import { invariant } from '../../base/assert.ts';
import { atomsOf, type Clause } from '../../language/ir/clause.ts';
import { int } from '../../language/ir/expression.ts';
import type { Channel, Parameter, Program, Relation, Role } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';

/** The clauses of one role that run together on one process. */
export interface RoleComponent {
  /** The role of the base program that the clauses belong to. */
  readonly role: string;
  /** Channels that reach this component through a relay. */
  readonly relayed: readonly string[];
  /** Relations of the role that no equation may eliminate. */
  readonly observed: readonly string[];
  readonly clauses: readonly Clause[];
}

/**
 * The declarations that rewrites have introduced. They extend the base program during the search.
 */
export interface Introduced {
  /** Forwarding channels between two components of the same member. */
  readonly channels: ReadonlyMap<string, Channel>;
  /** Relations that hold forwarded facts or other state of a cut. */
  readonly relations: ReadonlyMap<string, Relation>;
  /** Parameters for process counts, whose values are known only in a plan. */
  readonly parameters?: readonly string[];
  /** True if rewrites may give the channels that clients send a new receiver and a route. */
  readonly routeClients?: boolean;
}

/** A component, the program in which it stands for its role, and that role. */
export interface ComponentView extends Pick<Introduced, 'routeClients'> {
  readonly component: RoleComponent;
  readonly program: Program;
  readonly role: Role;
}

/** Builds the view of a component. The role keeps only the declarations that its clauses use. */
export function viewComponent(
  base: Program,
  introduced: Introduced,
  component: RoleComponent,
): ComponentView {
  const whole = roleNamed(base, component.role);
  invariant(whole !== undefined, `\`${component.role}\` is a role of the program`);
  const read = new Set(component.clauses.flatMap(atomsOf).map((atom) => atom.relation));
  const derived = new Set(component.clauses.map((clause) => clause.head.relation));
  const used = (name: string): boolean => read.has(name) || derived.has(name);
  const relations = [...whole.relations, ...introduced.relations.values()];
  const role: Role = {
    ...whole,
    relations: relations.filter((relation) => used(relation.name)),
    timers: whole.timers.filter((timer) => read.has(timer.name)),
    initial: whole.initial.filter((fact) => used(fact.relation)),
    clauses: component.clauses,
  };
  const roles = base.roles.with(base.roles.indexOf(whole), role);
  return {
    component,
    role,
    ...(introduced.routeClients === true ? { routeClients: true } : {}),
    program: {
      ...base,
      parameters: parametersOf(base, introduced),
      roles,
      channels: channelsOf(base, introduced, component, used),
    },
  };
}

/**
 * Returns the base program's own array if nothing differs, so that memoized analyses are reused.
 */
function channelsOf(
  base: Program,
  introduced: Introduced,
  component: RoleComponent,
  used: (name: string) => boolean,
): readonly Channel[] {
  const added = [...introduced.channels.values()].filter((channel) => used(channel.name));
  if (component.relayed.length === 0 && added.length === 0) return base.channels;
  return [...base.channels.map((channel) => relayedChannel(channel, component)), ...added];
}

/** Declares a parameter for a process count, with the default value 1. */
function processCountParameter(name: string): Parameter {
  return { name, definition: int(1), value: 1 };
}

function parametersOf(base: Program, { parameters = [] }: Introduced): readonly Parameter[] {
  if (parameters.length === 0) return base.parameters;
  return [...base.parameters, ...parameters.map(processCountParameter)];
}

/**
 * Returns the channels that the component reads from external roles at a fixed address. There are
 * none if clients route their own messages.
 */
export function externalInputs(view: ComponentView): readonly string[] {
  if (view.routeClients === true) return [];
  const external = new Set(
    view.program.roles.filter((role) => role.external).map((role) => role.name),
  );
  const read = new Set(view.component.clauses.flatMap(atomsOf).map((atom) => atom.relation));
  return view.program.channels
    .filter((channel) => read.has(channel.name) && external.has(channel.from))
    .map((channel) => channel.name);
}

/** A relayed channel keeps its flags: the first hop may still lose or duplicate messages. */
function relayedChannel(channel: Channel, component: RoleComponent): Channel {
  return component.relayed.includes(channel.name) ? { ...channel, from: component.role } : channel;
}
