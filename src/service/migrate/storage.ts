/**
 * Where a plan stores the durable relations of its original. The witnesses of the plan's
 * steps say so: they name the roles that replace each role, the keys of partitioned relations, and
 * the generated relations.
 */

import { defined } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Topology, TopologyNode } from '../../engine/exec/topology.ts';
import { readsOf } from '../../language/ir/clause.ts';
import type { Keys, KeyTerm } from '../../language/ir/partition-key.ts';
import type { Program, Relation, Role } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { printType } from '../../language/ir/type.ts';
import { parseWitness, type Witness } from '../../proof/certify/witness.ts';
import type { Lineage } from '../runtime/volume.ts';
import { type FactCodec, factCodec } from '../wire/fact-codec.ts';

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
}

export interface Storage {
  readonly stores: readonly (OriginalStore | (Store & { readonly kind: Generated }))[];
}

/** A relation on its way through the steps: its name, and the roles that may declare it. */
interface Tracked {
  readonly content: Origin | Generated;
  readonly name: string;
  readonly roles: readonly string[];
  readonly keys: ReadonlyMap<string, Keys>;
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
  return { content, name, roles, keys: new Map() };
}

function successors({ roles }: Witness, role: string): readonly string[] {
  return (Object.hasOwn(roles, role) ? roles[role] : undefined) ?? [role];
}

function follow({ content, name, roles, keys }: Tracked, witness: Witness): Tracked {
  const { argument, subject } = witness;
  const keysAfter = new Map<string, Keys>();
  for (const role of roles) {
    const own = role === subject && 'keys' in argument ? argument.keys : keys.get(role);
    if (own === undefined) continue;
    for (const successor of successors(witness, role)) keysAfter.set(successor, own);
  }
  const rolesAfter = roles.flatMap((role) => successors(witness, role));
  return { content, name, roles: rolesAfter, keys: keysAfter };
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
  const { name } = store.relation;
  const originRole = roleNamed(original, origin.role);
  const before = originRole?.relations.find((each) => each.name === origin.relation);
  if (before === undefined || typesOf(before) !== typesOf(store.relation)) {
    return err(`has other columns than \`${origin.relation}\` of the original`);
  }
  const kept = { ...store, kind: 'original', origin } as const;
  if (role.parts === null || originRole?.parts !== null) {
    return ok({ ...kept, key: null });
  }
  const keys = first.keys.get(role.name) ?? {};
  const key = (Object.hasOwn(keys, name) ? keys[name] : undefined) ?? [];
  // Only a relation that no clause reads may lack a key, and it does not matter where its facts are.
  const isRead = role.clauses.some((clause) => readsOf(clause).includes(name));
  return key.length === 0 && isRead ? err('is partitioned without a key') : ok({ ...kept, key });
}

function typesOf({ columns }: Relation): string {
  return columns.map(({ type }) => printType(type)).join(', ');
}
