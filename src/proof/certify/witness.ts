/**
 * Witnesses: what a rule tells the certificate checker about one step. Nothing in a witness is
 * trusted. A wrong one can only make the proof fail.
 */

import { z } from 'zod';
import { err, ok, type Result } from '../../base/result.ts';
import type { Design } from '../../language/ir/design.ts';
import { serviceDesignSchema } from '../../language/ir/design-schema.ts';
import type { Expression } from '../../language/ir/expression.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import type { Requests } from '../../language/ir/requests.ts';

/** The checker's own symbols have a space, a dot or a quote, so no witness can refer to them. */
const symbol = z.string().regex(/^[^\s."]+$/);

const name = z.string();

const expression: z.ZodType<Expression> = z.lazy(() =>
  z.discriminatedUnion('kind', [
    z.object({ kind: z.enum(['variable', 'parameter']), name: symbol }),
    z.object({ kind: z.enum(['wildcard', 'me']) }),
    z.object({ kind: z.literal('int'), value: z.int() }),
    z.object({ kind: z.literal('bool'), value: z.boolean() }),
    z.object({ kind: z.literal('string'), value: z.string() }),
    z.object({
      kind: z.literal('binary'),
      operator: z.enum(['+', '-', '*', '/', '%', '==', '!=', '<', '<=', '>', '>=', '&&', '||']),
      left: expression,
      right: expression,
    }),
    z.object({ kind: z.literal('unary'), operator: z.enum(['-', '!']), operand: expression }),
    z.object({
      kind: z.literal('if'),
      condition: expression,
      then: expression,
      otherwise: expression,
    }),
    z.object({ kind: z.literal('call'), function: symbol, args: list(expression) }),
    z.object({ kind: z.enum(['tuple', 'set']), items: list(expression) }),
    z.object({ kind: z.literal('component'), of: expression, index: z.int().nonnegative() }),
    z.object({
      kind: z.literal('map'),
      entries: list(z.object({ key: expression, value: expression })),
    }),
  ]),
);

function list<T extends z.ZodType>(item: T) {
  return z.array(item).readonly();
}

/** An object with a value for each name. `z.record` would drop the name `__proto__`. */
function byName<T>(value: z.ZodType<T>) {
  return z
    .custom<object>((json) => typeof json === 'object' && json !== null && !Array.isArray(json))
    .transform((json): unknown => Object.entries(json))
    .pipe(z.array(z.tuple([name, value])))
    .transform((entries) => Object.fromEntries(entries));
}

const column = z.int().nonnegative();

const keyTerm = z.union([column, expression]);

/** The partitioning key of each relation (`ir/partition-key.ts`). */
const keys = byName(list(keyTerm));

const requests: z.ZodType<Requests> = z.object({
  holders: list(z.object({ name, client: column, id: keyTerm, key: keyTerm.exactOptional() })),
  filter: z
    .object({
      arrivals: list(name),
      arrived: list(name),
      tables: list(name),
      latest: name,
      replies: list(z.object({ channel: name, id: column })),
    })
    .nullable(),
});

const columns = list(column);

const order = z.object({ operator: z.enum(['min', 'max']), ranked: columns, free: columns });

/** An object with a name in each of the fields. */
function names<const K extends string>(...fields: K[]) {
  return z.object(
    Object.fromEntries(fields.map((field) => [field, name])) as Record<K, typeof name>,
  );
}

const numberedFacts = z.object({ role: name.nullable(), name, number: column });
const namedFacts = z.object({ role: name.nullable(), name, by: columns });

const counter = names('counts', 'number', 'counted');
const transfer = names('of', 'sent', 'received', 'receivedCount', 'size');

const barrier: z.ZodType<BarrierNames> = z.object({
  coordinator: names(
    'begun',
    'each',
    'busy',
    'lockedBy',
    'lockedCount',
    'round',
    'takenBy',
    'takenCount',
    'ends',
  ),
  process: names('free', 'locking', 'unlocked', 'takes', 'opens', 'started'),
  channel: names('lock', 'locked', 'settled', 'unlock', 'turn', 'taken'),
  payloads: list(
    transfer.extend({
      kind: z.enum(['input', 'seed', 'disk']),
      fresh: name.exactOptional(),
      taken: name,
      now: name,
      held: name,
    }),
  ),
  gates: list(names('of', 'now', 'held')),
  copies: list(names('of', 'copy')),
  diskCopies: list(names('of', 'copy')),
  sums: list(
    transfer.extend({ trigger: name, shares: name, total: name, gathers: name.exactOptional() }),
  ),
  snapshots: list(names('of', 'copy').extend({ isStable: z.boolean() })),
  counters: z.object({ coordinator: counter, process: counter }),
  recoveryTicks: z.literal([0, 1, 2]),
});

const stream: z.ZodType<StreamNames> = names(
  'opens',
  'last',
  'batch',
  'wakeUp',
  'size',
  'taking',
).extend({
  crossings: list(transfer.extend({ delta: name, applied: name })),
  acknowledgements: names('open', 'closed', 'waits', 'done', 'taken')
    .extend({ held: list(names('of', 'copy')) })
    .nullable(),
});

const argument: z.ZodType<Argument> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('none') }),
  z.object({ kind: z.literal('equivalent') }),
  z.object({ kind: z.literal('dead-code'), role: name, empty: list(name), unread: list(name) }),
  z.object({ kind: z.literal('triggered'), role: name, channel: name, record: name }),
  names('role', 'channel', 'buffer').extend({ kind: z.literal('flushed') }),
  z.object({
    kind: z.literal('carried-key'),
    source: z.object({ role: name, clause: column, counter: name }).nullable(),
    keyed: list(namedFacts.extend({ key: column })),
    carriers: list(namedFacts),
  }),
  z.object({ kind: z.literal('split') }),
  z.object({ kind: z.literal('numbered'), counter: name, keys, elsewhere: list(numberedFacts) }),
  z.object({ kind: z.literal('relay') }),
  z.object({ kind: z.literal('tail') }),
  z.object({ kind: z.literal('lagging') }),
  names('role', 'channel', 'shared', 'ready', 'waiting', 'raise').extend({
    kind: z.literal('slow-path'),
    order,
  }),
  names('role', 'table').extend({
    kind: z.literal('replicated'),
    replicas: z.int().positive(),
    inputs: list(names('of', 'assigned')),
    state: list(names('of', 'delta', 'dirty', 'due', 'gossip')),
  }),
  z.object({ kind: z.literal('partition'), keys, requests: requests.exactOptional() }),
  z.object({ kind: z.literal('design'), design: byName(serviceDesignSchema(keys)) }),
  z.object({
    kind: z.literal('protocol'),
    keys,
    barrier: barrier.nullable(),
    stream: stream.nullable(),
  }),
]);

/**
 * Selects the argument that shows a step to be a refinement
 * (docs/explanations/correctness.md#certificates).
 */
export type Argument =
  /** The checker has no argument for the rule, so the step stays uncertified. */
  | { readonly kind: 'none' }
  /** The program is the expansion of the original by this design. */
  | { readonly kind: 'design'; readonly design: Design }
  /** Only the spelling of clauses changed. */
  | { readonly kind: 'equivalent' }
  | DeadCode
  | Triggered
  | Flushed
  | CarriedKey
  | { readonly kind: 'split' }
  | Numbered
  | { readonly kind: 'relay' }
  | { readonly kind: 'tail' }
  | { readonly kind: 'lagging' }
  | SlowPath
  | ProtocolWitness
  | Replicated
  | Partition;

/** Every partition runs the role's clauses, on the facts of its keys. */
export interface Partition {
  readonly kind: 'partition';
  readonly keys: Keys;
  /** The facts that follow the key of a client's request. */
  readonly requests?: Requests;
}

/** The role loses clauses that never fire, or whose results nothing observes. */
export interface DeadCode {
  readonly kind: 'dead-code';
  readonly role: string;
  /** The relations and inbound channels that never hold a fact. */
  readonly empty: readonly string[];
  /** The relations on which no message, disk or invariant depends. */
  readonly unread: readonly string[];
}

/** The role sends on `channel` when an event occurs, instead of when a body becomes true. */
export interface Triggered {
  readonly kind: 'triggered';
  readonly role: string;
  readonly channel: string;
  /** The new relation that holds what the previous tick derived. */
  readonly record: string;
}

/** The role's first clause for `channel` fills the new relation `buffer`, which the next tick sends. */
export interface Flushed extends Names<'role' | 'channel' | 'buffer'> {
  readonly kind: 'flushed';
}

/** A relation of `role`, or a channel if that is null, whose column `number` comes from a counter. */
export interface NumberedFacts {
  readonly role: string | null;
  readonly name: string;
  readonly number: number;
}

/** The columns `by` name a request: they are a number from a counter, or a client and an id. */
export interface NamedFacts extends Omit<NumberedFacts, 'number'> {
  readonly by: readonly number[];
}

/** The request determines the column `key`. */
export interface KeyedFacts extends NamedFacts {
  readonly key: number;
}

/** The `carriers` get the key of their request as a last column. The `keyed` names have it already. */
export interface CarriedKey {
  readonly kind: 'carried-key';
  /** The position of the clause that hands out the numbers, whose head is keyed. Null if clients name the requests. */
  readonly source: {
    readonly role: string;
    readonly clause: number;
    readonly counter: string;
  } | null;
  readonly keyed: readonly KeyedFacts[];
  readonly carriers: readonly NamedFacts[];
}

/** A cut whose one forward has a number from `counter`. `keys` has the number of each moved name. */
export interface Numbered {
  readonly kind: 'numbered';
  readonly counter: string;
  readonly keys: Keys;
  /** The channels and the relations of other roles through which the numbers come back. */
  readonly elsewhere: readonly NumberedFacts[];
}

/**
 * A fact is as good as another if its `ranked` columns are lexicographically no worse, and all
 * others except the `free` ones are equal. Columns are counted from 0.
 */
export interface Order {
  readonly operator: 'min' | 'max';
  readonly ranked: readonly number[];
  readonly free: readonly number[];
}

/**
 * The role's clauses read `ready` instead of `channel`. A message that would change the relation
 * `shared` stays in `waiting` until the role has sent itself the new fact on `raise`.
 */
export interface SlowPath
  extends Names<'role' | 'channel' | 'shared' | 'ready' | 'waiting' | 'raise'> {
  readonly kind: 'slow-path';
  /** A fact changes nothing if `shared` has one that is as good. */
  readonly order: Order;
}

/** A cut whose components run a generated protocol: barrier rounds, a batch stream, or both. */
export interface ProtocolWitness {
  readonly kind: 'protocol';
  readonly keys: Keys;
  readonly barrier: BarrierNames | null;
  readonly stream: StreamNames | null;
}

type Names<K extends string> = Readonly<Record<K, string>>;

/** A generated relation `copy` that stands for the original's relation or channel `of`. */
export type Copy = Names<'of' | 'copy'>;

/**
 * The transfer of a set of facts of `of`. The sender counts them (`size`) and sends them (`sent`).
 * The receiver buffers them (`received`) and counts them too (`receivedCount`).
 */
export type Transfer = Names<'of' | 'size' | 'sent' | 'received' | 'receivedCount'>;

/** A counter of the ticks in which `counts` holds. `number` is its value, and `counted` keeps it. */
export type CounterNames = Names<'counts' | 'number' | 'counted'>;

/** The generated names of barrier rounds, as `rules/shared/coordinator/names.ts` describes them. */
export interface BarrierNames {
  readonly coordinator: Names<
    | 'begun'
    | 'each'
    | 'busy'
    | 'lockedBy'
    | 'lockedCount'
    | 'round'
    | 'takenBy'
    | 'takenCount'
    | 'ends'
  >;
  readonly process: Names<'free' | 'locking' | 'unlocked' | 'takes' | 'opens' | 'started'>;
  readonly channel: Names<'lock' | 'locked' | 'settled' | 'unlock' | 'turn' | 'taken'>;
  /**
   * What a round broadcasts. The coordinator applies `taken`, and a partition applies `now`. If an
   * input has a relation `fresh`, only the messages in it wait for a round.
   */
  readonly payloads: readonly (Transfer &
    Names<'taken' | 'now' | 'held'> & {
      readonly kind: 'input' | 'seed' | 'disk';
      readonly fresh?: string;
    })[];
  /** The keyed inputs. A partition buffers them in `held`, and applies `now`. */
  readonly gates: readonly Names<'of' | 'now' | 'held'>[];
  readonly copies: readonly Copy[];
  readonly diskCopies: readonly Copy[];
  /**
   * The aggregates across partitions. Each holds only together with its replicated `trigger`. With
   * `gathers`, the shares are the facts of that relation, and the coordinator aggregates them.
   */
  readonly sums: readonly (Transfer &
    Names<'trigger' | 'shares' | 'total'> & { readonly gathers?: string })[];
  readonly snapshots: readonly (Copy & { readonly isStable: boolean })[];
  readonly counters: Readonly<Record<'coordinator' | 'process', CounterNames>>;
  /**
   * The ticks after a restart in which a partition makes up for a round that it missed. It is 0 if
   * no round changes the disk of a partition.
   */
  readonly recoveryTicks: 0 | 1 | 2;
}

/** The generated names of a batch stream, as `rules/shared/batching` describes them. */
export interface StreamNames
  extends Names<'opens' | 'last' | 'batch' | 'wakeUp' | 'size' | 'taking'> {
  /** What a batch carries: `delta` at the sender, and `applied` at the receiver. */
  readonly crossings: readonly (Transfer & Names<'delta' | 'applied'>)[];
  /** Null if the staying component sends the batches. `held` buffers the moved one's outputs. */
  readonly acknowledgements:
    | (Names<'open' | 'closed' | 'waits' | 'done' | 'taken'> & { readonly held: readonly Copy[] })
    | null;
}

/** The writes to `of` wait in `delta`. Their key is `dirty` until it is `due` to be sent on `gossip`. */
export type GossipNames = Names<'of' | 'delta' | 'dirty' | 'due' | 'gossip'>;

/** The generated names of a replicated store. The static relation `table` lists the replicas. */
export interface Replicated extends Names<'role' | 'table'> {
  readonly kind: 'replicated';
  readonly replicas: number;
  /** `assigned` holds each message of the channel `of`, with the replica that takes it. */
  readonly inputs: readonly Names<'of' | 'assigned'>[];
  readonly state: readonly GossipNames[];
}

/** A column of every fact of a role's relation, or of every message that the role receives. */
export interface ColumnEquation {
  readonly role: string;
  readonly relation: string;
  readonly column: number;
  /**
   * The column's value, over the variables `#0`, `#1` and so on. The function `key:put:0,1:2` gives
   * column 2 of a `put` message from columns 0 and 1, if the channel declares that dependency.
   */
  readonly value: Expression;
}

/** A functional dependency among the facts that a role holds in one tick. */
export interface TickDependency extends Names<'role' | 'relation'> {
  readonly from: readonly number[];
  readonly to: number;
}

/** What the rule may have inferred about the program before the step. */
export interface Inferred {
  readonly equations: readonly ColumnEquation[];
  readonly dependencies: readonly TickDependency[];
}

/** The witness of one step. */
export interface Witness {
  /**
   * The roles after the step that replace each role before it, such as the staying and the moved
   * component of a cut. Roles that are not listed keep their names.
   */
  readonly roles: Readonly<Record<string, readonly string[]>>;
  /** The role before the step that a refinement rewrote, or null for a pass. */
  readonly subject: string | null;
  readonly argument: Argument;
  readonly inferred?: Inferred;
  /** Allows the step to redirect clients. The certificate then lists each redirect. */
  readonly routeClients?: true;
}

const inferred = z.object({
  equations: list(z.object({ role: name, relation: name, column, value: expression })),
  dependencies: list(z.object({ role: name, relation: name, from: columns, to: column })),
});

const witness = z.object({
  roles: byName(list(name)),
  subject: name.nullable(),
  argument,
  inferred: inferred.exactOptional(),
  routeClients: z.literal(true).exactOptional(),
});

/** Reads a witness from a plan document. The error names the first field that is wrong. */
export function parseWitness(json: unknown): Result<Witness, string> {
  const parsed = witness.safeParse(json);
  if (parsed.success) return ok(parsed.data);
  const [issue] = parsed.error.issues;
  return err(`${['witness', ...(issue?.path ?? [])].join('.')}: ${issue?.message}`);
}
