/**
 * The clauses that `decouple/asymmetric-partitioned` generates. It combines two shared
 * protocols: an acknowledged batch stream per key, and barrier rounds for the inputs without a key,
 * which the staying component coordinates.
 */

import { unusedName } from '../../../src/base/unused-name.ts';
import type { PartitioningPolicy } from '../../../src/language/analysis/partitioning/policies.ts';
import { holds, lacks, next, wildcardsFor } from '../../../src/language/ir/build.ts';
import {
  type Clause,
  type Literal,
  readsOf,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { type Expression, ME, variable } from '../../../src/language/ir/expression.ts';
import type { Channel, Program, Relation, Role } from '../../../src/language/ir/program.ts';
import type { Column, Type } from '../../../src/language/ir/type.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import type { Construction, Fresh } from '../../../src/optimizer/rewrite/rule.ts';
import type { ProtocolWitness } from '../../../src/proof/certify/witness.ts';
import {
  buildAckStream,
  type DeltaRelation,
  type KeyedClause,
  type KeyedSend,
} from '../../shared/batching/acknowledged.ts';
import { toOne } from '../../shared/coordinator/names.ts';
import { buildCoordinated, type Coordinated } from '../../shared/coordinator/protocol.ts';
import type { Split } from '../../shared/coordinator/split.ts';

/** One way to partition a moved component. */
export interface KeyedForm {
  /** The moved clauses as a standalone component (see `deltasAsMessages`). */
  readonly view: ComponentView;
  readonly split: Split;
  readonly policy: PartitioningPolicy;
  readonly spec: KeyedStreamsSpec;
}

/** The input of `buildKeyedStreams`. */
export interface KeyedStreamsSpec {
  /** The moved component (see `deltasAsMessages`), with a variable for every key column. */
  readonly view: ComponentView;
  readonly split: Split;
  readonly copies: readonly Clause[];
  /** The columns that identify a stream. */
  readonly key: readonly Column[];
  /** By clause id: the key of the deltas or messages that the clause produces. */
  readonly keys: ReadonlyMap<string, readonly Expression[]>;
  readonly crossings: readonly Relation[];
  readonly sent: (clause: Clause) => {
    readonly columns: readonly Column[];
    readonly address: Type;
  };
}

export interface KeyedStreams extends Construction {
  /** Clauses added to the staying component. */
  readonly stay: readonly Clause[];
  readonly move: readonly Clause[];
  /**
   * Channels between the coordinator and the partitions. Their first column is a partition number.
   */
  readonly numbered: readonly Channel[];
  readonly broadcasts: readonly string[];
  /** The acknowledgement channel. Its leading columns are the key. */
  readonly taken: string;
  readonly witness: Pick<ProtocolWitness, 'barrier' | 'stream'>;
}

/**
 * Generates the barrier protocol, if there are replicated inputs, and wraps the clauses of a
 * partition in one acknowledged stream per key. `otherReaders` are the staying clauses that read a
 * replicated input, and the result includes them.
 */
export function buildKeyedStreams(
  spec: KeyedStreamsSpec,
  otherReaders: readonly Clause[],
  fresh: Fresh,
): KeyedStreams {
  const { view, split, copies, key, crossings } = spec;
  const barrier =
    split.replicatedInputs.length === 0
      ? null
      : buildCoordinated(view, split, copies, fresh, otherReaders);
  const process = barrier === null ? split.partitioned : barrier.move;
  const byId = new Map(view.component.clauses.map((clause) => [clause.id, clause]));
  const relationByChannel = new Map(crossings.map(({ name }) => [deltaChannelName(name), name]));
  const keyed = (clause: Clause): KeyedClause => {
    return { clause, key: spec.keys.get(clause.id) ?? [] };
  };
  const isSent = (clause: Clause): boolean => clause.kind === 'send' && byId.has(clause.id);
  const deltas = crossings.map((relation): DeltaRelation => {
    const senders = process.filter(
      ({ head }) => relationByChannel.get(head.relation) === relation.name,
    );
    const clauses = senders.map((each) => keyed(asLocalClause(each, relation.name)));
    return { relation, clauses };
  });
  const sends = process
    .filter((each) => isSent(each) && !relationByChannel.has(each.head.relation))
    .map((clause): KeyedSend => ({ ...keyed(clause), ...spec.sent(clause) }));
  const inner = process.filter((each) => !isSent(each));
  const built = buildAckStream({ role: split.role, key, deltas, sends, inner }, fresh);
  const { receivers, names } = built;
  if (barrier === null) {
    return {
      relations: built.relations,
      channels: built.channels,
      parameters: [],
      measured: built.measured,
      stay: receivers,
      move: built.move,
      numbered: [],
      broadcasts: [],
      taken: names.taken,
      witness: { barrier: null, stream: built.witness },
    };
  }
  const anyBatch = [...wildcardsFor(key), variable('b')];
  return {
    relations: [...barrier.relations, ...built.relations],
    channels: [...barrier.channels, ...built.channels],
    parameters: barrier.parameters ?? [],
    measured: [...barrier.measured, ...built.measured],
    stay: [...barrier.stay, ...receivers],
    move: confirmLockWhenDrained(built.move, barrier, names.alive, anyBatch),
    numbered: barrier.numbered,
    broadcasts: barrier.broadcasts,
    taken: names.taken,
    witness: { barrier: barrier.witness, stream: built.witness },
  };
}

function asLocalClause(clause: Clause, relation: string): Clause {
  return { ...clause, kind: 'now', head: { ...clause.head, relation, destination: null } };
}

/**
 * Delays a partition's lock confirmation until none of its batches is pending. A barrier round then
 * comes after all earlier ticks of every partition in the equivalent run of the original.
 */
function confirmLockWhenDrained(
  move: readonly Clause[],
  { names: { process, channel } }: Coordinated,
  alive: string,
  batch: readonly Expression[],
): readonly Clause[] {
  const p = variable('p');
  return [
    ...move.map((clause) => {
      if (clause.id !== toOne(channel.locked)) return clause;
      return { ...clause, body: [...clause.body, lacks(alive, wildcardsFor(batch))] };
    }),
    next(
      process.locking,
      [p],
      [holds(process.locking, [p]), holds(alive, wildcardsFor(batch))],
      `${process.locking}Stays`,
    ),
  ];
}

export interface WithKey extends KeyedClause {
  /** The relation and the columns that supply the key. */
  readonly from: { readonly relation: string; readonly columns: readonly number[] };
}

/**
 * Binds a variable to every key column of the first keyed atom, and returns the clause with its
 * key. Returns null if the clause reads no keyed relation.
 */
export function withKey(clause: Clause, policy: PartitioningPolicy): WithKey | null {
  const at = clause.body.findIndex(
    (literal) => literal.kind === 'atom' && (policy[literal.atom.relation] ?? []).length > 0,
  );
  const found = clause.body[at];
  if (found?.kind !== 'atom') return null;
  const columns = policy[found.atom.relation] ?? [];
  const used = new Set(variablesIn(clause.body));
  const args = found.atom.args.map((arg, index): Expression => {
    if (arg.kind !== 'wildcard' || !columns.includes(index)) return arg;
    const name = unusedName('k', used);
    used.add(name);
    return variable(name);
  });
  const key = columns.flatMap((column) => args[column] ?? []);
  const atom: Literal = { kind: 'atom', atom: { ...found.atom, args } };
  const body = clause.body.with(at, atom);
  const from = { relation: found.atom.relation, columns };
  return { clause: { ...clause, body }, key, from };
}

/**
 * Names the pseudo-channel for the deltas of a relation. The space rules out clashes with user
 * names.
 */
function deltaChannelName(relation: string): string {
  return `told ${relation}`;
}

export function isDeltaChannel(channel: string): boolean {
  return channel.startsWith(deltaChannelName(''));
}

/**
 * Views the moved clauses as a standalone component that sends each crossing relation as a message.
 * The partitioning conditions then demand no key of the staying component. The pseudo-channels may
 * duplicate, because two batches are applied in two ticks.
 */
export function deltasAsMessages(
  { component: original, role, program, ...view }: ComponentView,
  moved: readonly Clause[],
  crossing: ReadonlySet<string>,
): ComponentView {
  const clauses = moved.map((clause): Clause => {
    const { kind, head } = clause;
    if (kind === 'send' || !crossing.has(head.relation)) return clause;
    const deltas = { ...head, relation: deltaChannelName(head.relation), destination: ME };
    return { ...clause, kind: 'send', head: deltas, written: 'clause' };
  });
  const used = new Set(clauses.flatMap((clause) => [clause.head.relation, ...readsOf(clause)]));
  const own: Role = {
    ...role,
    relations: role.relations.filter(({ name }) => used.has(name)),
    timers: role.timers.filter(({ name }) => used.has(name)),
    initial: role.initial.filter(({ relation }) => used.has(relation)),
    clauses,
  };
  const flags = { lossy: true, duplicating: true, ordered: false, bag: false };
  const deltas = role.relations
    .filter(({ name }) => crossing.has(name))
    .map(({ name, columns }): Channel => {
      const ends = { from: role.name, to: role.name };
      return { name: deltaChannelName(name), columns, dependencies: [], ...ends, flags, route: [] };
    });
  const whole: Program = {
    ...program,
    roles: program.roles.map((each) => (each.name === role.name ? own : each)),
    channels: [...program.channels, ...deltas],
  };
  return { ...view, component: { ...original, clauses }, role: own, program: whole };
}
