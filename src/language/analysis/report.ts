/**
 * Collects the results of all analyses of a program. `analyze --json` prints this structure, so its
 * field names and values are part of the public interface.
 */

import { at } from '../../base/assert.ts';
import type { Program, Relation } from '../ir/program.ts';
import { persistenceOf } from './clause-shape.ts';
import {
  type Component,
  type ComponentInterface,
  componentOfRole,
  interfaceOf,
} from './component.ts';
import { reportStreams, type StreamReport } from './consistency/verdicts.ts';
import { type Delivery, deliveries } from './delivery.ts';
import { columnsOf, type Equation } from './dependencies/congruence.ts';
import { closure, equationsOf, inferDependencies } from './dependencies/inference.ts';
import { ephemeralRelations } from './ephemeral.ts';
import { existence, noChange, stateMachine } from './events.ts';
import { type Finding, HOLDS } from './finding.ts';
import { functional } from './functional.ts';
import { type GarbageCollection, garbageCollections } from './garbage-collection.ts';
import type { Direction } from './monotonicity/direction.ts';
import { logicallyPersisted, monotone } from './monotonicity/monotonicity.ts';
import { monotoneRelations } from './monotonicity/relations.ts';
import { messagesFollowKey } from './partitioning/duplicate-sends.ts';
import { type KeySearch, partitioningPolicies } from './partitioning/policies.ts';
import { recoverable } from './recoverability.ts';

export interface DependencyReport {
  readonly from: readonly string[];
  readonly to: readonly string[];
  readonly scope: 'tick' | 'ever';
  /** `declared` if the dependency relies on a declaration on an internal relation or channel. */
  readonly origin: 'inferred' | 'declared';
}

export interface ColumnsReport {
  readonly name: string;
  /** The minimal sets of columns that determine all others within one tick. */
  readonly keys: readonly (readonly string[])[];
  readonly dependencies: readonly DependencyReport[];
}

export interface RelationReport extends ColumnsReport {
  /**
   * Whether the relation only grows when inputs grow. `moving` lists the columns that then change.
   */
  readonly monotone: Finding;
  readonly moving: readonly { readonly column: string; readonly direction: Direction }[];
  /** Whether the relation is empty in a tick without input. */
  readonly existence: Finding;
  /** Whether the relation is empty or unchanged in a tick without input. */
  readonly noChange: Finding;
  /**
   * The lifetime of a fact: persistent, persistent until deleted, carried over for one tick, or
   * recomputed in each tick.
   */
  readonly lasts: 'for ever' | 'until forgotten' | 'for one tick' | 'within a tick';
  readonly durable: boolean;
}

export interface ChannelReport extends ColumnsReport {
  readonly delivery: Delivery;
}

export interface RoleReport {
  readonly name: string;
  readonly interface: ComponentInterface;
  readonly relations: readonly RelationReport[];
  readonly monotone: Finding;
  readonly functional: Finding;
  readonly stateMachine: Finding;
  readonly recoverable: Finding;
  /** The role's garbage collection clauses. */
  readonly forgettings: readonly GarbageCollection[];
  readonly keys: KeySearch;
  /** For each policy in `keys`, whether two partitions never send the same message observably. */
  readonly messagesFollowKey: readonly Finding[];
}

export interface ProgramReport {
  readonly program: string;
  readonly roles: readonly RoleReport[];
  readonly channels: readonly ChannelReport[];
  readonly streams: readonly StreamReport[];
}

/** Runs all analyses. External roles have no clauses and are omitted. */
export function analyzeProgram(program: Program): ProgramReport {
  const roles = program.roles.filter((role) => !role.external);
  return {
    program: program.name,
    roles: roles.map((role) => reportRole(componentOfRole(program, role.name))),
    channels: reportChannels(program),
    streams: reportStreams(program),
  };
}

/** Reports the delivery guarantees, keys and dependencies of each channel. */
export function reportChannels(program: Program): readonly ChannelReport[] {
  const delivered = deliveries(program);
  return program.channels.map((channel, index) => ({
    ...reportColumns(program, channel.to, channel),
    delivery: at(delivered, index),
  }));
}

function reportRole(component: Component): RoleReport {
  const keys = partitioningPolicies(component);
  return {
    name: component.role.name,
    interface: interfaceOf(component),
    relations: reportRelations(component),
    monotone: monotone(component),
    functional: functional(component),
    stateMachine: stateMachine(component),
    recoverable: recoverable(component),
    forgettings: garbageCollections(component),
    keys,
    messagesFollowKey: keys.policies.map((policy) => messagesFollowKey(component, policy)),
  };
}

/** Reports the monotonicity, lifetime, keys and dependencies of each relation of a component. */
export function reportRelations(component: Component): readonly RelationReport[] {
  const { program, role } = component;
  const grows = monotoneRelations(component);
  const exists = existence(component);
  const unchanged = noChange(component);
  const lasts = lifetimeOf(component);
  return role.relations.map((relation) => {
    const { name, columns, durable } = relation;
    return {
      ...reportColumns(program, role.name, relation),
      monotone: grows.get(name)?.finding ?? HOLDS,
      moving: columns.flatMap((column, index) => {
        const direction = grows.get(name)?.columns[index] ?? 'fixed';
        return direction === 'fixed' ? [] : [{ column: column.name, direction }];
      }),
      existence: exists.get(name) ?? HOLDS,
      noChange: exists.get(name)?.kind === 'holds' ? HOLDS : (unchanged.get(name) ?? HOLDS),
      lasts: lasts(relation),
      durable,
    };
  });
}

function lifetimeOf(component: Component): (relation: Relation) => RelationReport['lasts'] {
  const ephemeral = ephemeralRelations(component);
  const kept = logicallyPersisted(component);
  const guarded = new Set(
    component.clauses.flatMap((clause) => persistenceOf(clause)?.relation ?? []),
  );
  const carried = new Set(
    component.clauses.filter((each) => each.kind === 'next').map((each) => each.head.relation),
  );
  return ({ name }) => {
    if (kept.has(name)) return 'for ever';
    if (guarded.has(name)) return 'until forgotten';
    if (ephemeral.has(name)) return 'for one tick';
    return carried.has(name) ? 'until forgotten' : 'within a tick';
  };
}

/**
 * Reports the dependencies of a relation or channel by column name, and the keys that they imply.
 */
function reportColumns(
  program: Program,
  role: string,
  { name, columns }: Pick<Relation, 'name' | 'columns'>,
): ColumnsReport {
  const declared = inferDependencies(program);
  const unconditional = inferDependencies(program, 'environment');
  const all = equationsOf(declared, role, name, 'tick');
  const ever = new Set(equationsOf(declared, role, name, 'ever').map(dependencyKey));
  const inferred = new Set(equationsOf(unconditional, role, name, 'tick').map(dependencyKey));
  const named = (index: number): string => columns[index]?.name ?? String(index);
  const byKey = new Map(all.map((equation) => [dependencyKey(equation), equation]));
  const dependencies = [...byKey].map(
    ([key, { column, term }]): DependencyReport => ({
      from: columnsOf(term).map(named),
      to: [named(column)],
      scope: ever.has(key) ? 'ever' : 'tick',
      origin: inferred.has(key) ? 'inferred' : 'declared',
    }),
  );
  const keys = smallestKeys(columns.length, (from) => closure(all, from).size === columns.length);
  return { name, keys: keys.map((key) => key.map(named)), dependencies };
}

function dependencyKey({ column, term }: Equation): string {
  return `${columnsOf(term).join(',')}>${column}`;
}

/** Keys are not enumerated for wider relations. All columns together are reported as the key. */
const keyColumnsMax = 12;

/**
 * Returns all minimal sets that satisfy `isKey`, smallest first. The set of all columns is always a
 * key.
 */
function smallestKeys(
  width: number,
  isKey: (columns: readonly number[]) => boolean,
): readonly (readonly number[])[] {
  const everything = Array.from({ length: width }, (_, index) => index);
  if (width > keyColumnsMax) return [everything];
  const found: (readonly number[])[] = [];
  for (let size = 0; size <= width; size++) {
    for (const chosen of choose(everything, size)) {
      const isMinimal = !found.some((key) => key.every((column) => chosen.includes(column)));
      if (isMinimal && (size === width || isKey(chosen))) found.push(chosen);
    }
  }
  return found;
}

function choose(items: readonly number[], size: number): readonly (readonly number[])[] {
  if (size === 0) return [[]];
  return items.flatMap((item, at) =>
    choose(items.slice(at + 1), size - 1).map((rest) => [item, ...rest]),
  );
}
