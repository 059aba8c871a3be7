/**
 * Where a plan stores the durable relations of its original. The witnesses of the plan's
 * steps say so: they name the roles that replace each role, the keys of partitioned relations, and
 * the generated relations.
 */

import { defined } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Topology, TopologyNode } from '../../engine/exec/topology.ts';
import { readsOf } from '../../language/ir/clause.ts';
import type { KeyTerm } from '../../language/ir/partition-key.ts';
import type { Program, Relation, Role } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { type Column, printType } from '../../language/ir/type.ts';
import { parseWitness, type Witness } from '../../proof/certify/witness.ts';
import type { Lineage } from '../runtime/volume.ts';
import { type FactCodec, factCodec } from '../wire/fact-codec.ts';
import { type Division, type RequestStore, requestStore } from './requests.ts';

/** A durable relation of the deployed program. */
export interface Store {
  readonly role: string;
  readonly relation: Relation;
  /** Its position among the durable relations of the role, which is its position on disk. */
  readonly index: number;
}

/** The durable relation of the original whose facts a store holds. */
export interface Origin {
  readonly role: string;
  readonly relation: string;
}

/** A generated durable relation: the messages on a slow path. The original has none of its facts. */
type Generated = 'waiting';

export interface OriginalStore extends Store {
  readonly kind: 'original';
  readonly origin: Origin;
  /** The key that divides the facts. Null if the plan has the same partitions as the original. */
  readonly key: readonly KeyTerm[] | null;
  /** The last columns, which the original lacks. Each holds a key that the plan carries along. */
  readonly carried: readonly Column[];
  /** Set if the facts have no key, but are on the partition of the request that they name. */
  readonly request: RequestStore | null;
}

export interface Storage {
  readonly stores: readonly (OriginalStore | (Store & { readonly kind: Generated }))[];
}

/** A relation on its way through the steps: its name, and the roles that may declare it. */
interface Tracked {
  readonly content: Origin | Generated;
  readonly name: string;
  readonly roles: readonly string[];
  /** The step that has divided each of these roles. */
  readonly divisions: ReadonlyMap<string, Division>;
  /** The number of columns that steps have added. */
  readonly added: number;
}

/** Accounts for every durable relation of the deployed program, or says which one it cannot. */
export function storageOf(lineage: Lineage): Result<Storage, string> {
  const { original, program, steps } = lineage;
  let tracked = original.roles.flatMap((role) =>
    durableRelations(role).map(({ name }) =>
      track({ role: role.name, relation: name }, name, [role.name]),
    ),
  );
  for (const [at, step] of steps.entries()) {
    const witness = parseWitness(step.witness);
    if (witness.kind === 'err') {
      const advice = 'migrate with the version of compart that made the plan';
      return err(`this version cannot read step ${at + 1} (${witness.error}); ${advice}`);
    }
    tracked = [...tracked.map((each) => follow(each, witness.value)), ...added(witness.value)];
  }
  const stores: Storage['stores'][number][] = [];
  for (const role of program.roles) {
    for (const [index, relation] of durableRelations(role).entries()) {
      const found = tracked.filter(
        ({ name, roles }) => name === relation.name && roles.includes(role.name),
      );
      const store = explain(original, role, { role: role.name, relation, index }, found);
      if (store.kind === 'err') return err(`\`${relation.name}\` of ${role.name} ${store.error}`);
      stores.push(store.value);
    }
  }
  return ok({ stores });
}

/** Returns the codec of each relation on a node's disk. A node without a disk has none. */
export function diskCodecs(topology: Topology, { role }: TopologyNode): readonly FactCodec[] {
  const declared = defined(roleNamed(topology.program, role), 'a node has a role');
  return durableRelations(declared).map(({ columns }) => factCodec(columns, topology));
}

/** Returns the durable relations of a role, in the order in which its disk holds them. */
function durableRelations({ relations }: Role): readonly Relation[] {
  return relations.filter(({ durable }) => durable);
}

function track(content: Tracked['content'], name: string, roles: readonly string[]): Tracked {
  return { content, name, roles, divisions: new Map(), added: 0 };
}

function successors({ roles }: Witness, role: string): readonly string[] {
  return (Object.hasOwn(roles, role) ? roles[role] : undefined) ?? [role];
}

function follow(tracked: Tracked, witness: Witness): Tracked {
  const { name, roles } = tracked;
  const { argument, subject } = witness;
  const divisions = new Map<string, Division>();
  for (const role of roles) {
    const own = role === subject && 'keys' in argument ? argument : tracked.divisions.get(role);
    if (own === undefined) continue;
    for (const successor of successors(witness, role)) divisions.set(successor, own);
  }
  const carriers = argument.kind === 'carried-key' ? argument.carriers : [];
  const isWidened = carriers.some((each) => each.name === name && roles.includes(each.role ?? ''));
  return {
    ...tracked,
    roles: roles.flatMap((role) => successors(witness, role)),
    divisions,
    added: tracked.added + Number(isWidened),
  };
}

function added({ argument }: Witness): readonly Tracked[] {
  return argument.kind === 'slow-path' ? [track('waiting', argument.waiting, [argument.role])] : [];
}

function explain(
  original: Program,
  role: Role,
  store: Store,
  found: readonly Tracked[],
): Result<Storage['stores'][number], string> {
  const [first, ...others] = found;
  if (first === undefined) return err('is on disk, but no step of the plan says what it holds');
  if (typeof first.content === 'string') return ok({ ...store, kind: first.content });
  if (others.length > 0) return err('stands for several relations of the original');
  const origin = first.content;
  const { name, columns } = store.relation;
  const originRole = roleNamed(original, origin.role);
  const before = originRole?.relations.find((each) => each.name === origin.relation);
  const width = columns.length - first.added;
  if (before === undefined || typesOf(before.columns) !== typesOf(columns.slice(0, width))) {
    return err(`has other columns than \`${origin.relation}\` of the original`);
  }
  const carried = columns.slice(width);
  const kept = { ...store, kind: 'original', origin, carried, request: null } as const;
  if (role.parts === null || originRole?.parts !== null) {
    return ok({ ...kept, key: null });
  }
  const division = first.divisions.get(role.name) ?? { keys: {} };
  const key = (Object.hasOwn(division.keys, name) ? division.keys[name] : undefined) ?? [];
  // It does not matter where the facts of a relation are that no clause reads.
  const isRead = role.clauses.some((clause) => readsOf(clause).includes(name));
  if (key.length > 0 || !isRead) return ok({ ...kept, key });
  const request = requestStore(role, division, store.relation);
  return request === null ? err('is partitioned without a key') : ok({ ...kept, key, request });
}

function typesOf(columns: readonly Column[]): string {
  return columns.map(({ type }) => printType(type)).join(', ');
}
