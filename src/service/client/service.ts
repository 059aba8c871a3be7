/**
 * The service description: everything that a client must know about a program or a plan, as plain
 * JSON. `describe.ts` derives it, and docs/reference/clients.md#the-wire-format explains its
 * fields.
 */

import type { Expression } from '../../language/ir/expression.ts';
import type { Method } from '../../language/ir/method.ts';
import type { Program } from '../../language/ir/program.ts';

export const SERVICE_SCHEMA = 'compart/service@1';

/** The type of a value. A lattice is described by the type of its elements. */
export type ValueType =
  | { readonly kind: 'int' | 'bool' | 'string' }
  /** A member of `role`, from 0 to `count - 1`. */
  | { readonly kind: 'id'; readonly role: string; readonly count: number }
  | { readonly kind: 'enum'; readonly name: string; readonly variants: readonly string[] }
  | { readonly kind: 'opaque'; readonly name: string }
  | { readonly kind: 'tuple'; readonly items: readonly ValueType[] }
  | { readonly kind: 'record'; readonly name: string; readonly fields: readonly Field[] }
  | { readonly kind: 'list' | 'set'; readonly item: ValueType }
  | { readonly kind: 'map'; readonly key: ValueType; readonly value: ValueType };

export interface Field {
  readonly name: string;
  readonly type: ValueType;
}

/** A place in a message: the index of a column, then indexes into nested tuples and records. */
export type Path = readonly number[];

export function includesPath(paths: readonly (Path | null)[], path: Path): boolean {
  return paths.some((other) => other?.join() === path.join());
}

/** A channel between clients and nodes. */
export interface ServiceChannel {
  readonly name: string;
  /** The tag of its frames. */
  readonly tag: number;
  /** The external role that sends or receives it. */
  readonly role: string;
  readonly columns: readonly Field[];
}

export interface RequestChannel extends ServiceChannel {
  /** The names of the receiving nodes, by member and then by partition. */
  readonly receivers: readonly (readonly string[])[];
  /** The expressions over the columns that select the partition. */
  readonly key: readonly Expression[];
  /** True if requests should be spread over the members. Otherwise they start at member 0. */
  readonly toAny: boolean;
  /** Present if the members are batchers. A process then keeps to one, so that its batches are large. */
  readonly toBatchers?: true;
  /** The place of the sender's client id, if there is one. */
  readonly client: Path | null;
  /** The place of the request id, if there is one. */
  readonly id: Path | null;
  /** The place of the column `caller`, if there is one. It gets the name of who calls. */
  readonly caller?: Path;
  /** Milliseconds without a reply until the request is sent again, or null if that is not safe. */
  readonly retryMs: number | null;
  /** The replies that complete a request. A channel without any is one-way. */
  readonly until: readonly Completion[];
  /** Present if the channel forbids duplicates, and no session removes them. */
  readonly isAtMostOnce?: true;
  /** The reply without columns by which a managed group says that it has taken the request. */
  readonly receipt?: string;
  /** Present if the request names no sender. A managed group takes it with the sender as its last column. */
  readonly signed?: ServiceChannel;
  /** Present for a `once` request: the position of its session in `Service.sessions`. */
  readonly session?: number;
  /** Present if the client id selects the group, so that two client ids share no session. */
  readonly isGroupedByClient?: true;
  /** Present if the request calls a method of a class. Applications then see this, not the columns. */
  readonly method?: Method;
}

/** Returns the name by which applications call a request. */
export function publicName({ name, method }: RequestChannel): string {
  return method?.name ?? name;
}

/** The channels with which a client gets request ids, and learns that a request was rejected. */
export interface Session {
  readonly open: RequestChannel;
  /** Lets the service drop stored replies. It must reach every group. */
  readonly ack?: RequestChannel;
  /** The names of two of the service's replies. */
  readonly opened: string;
  readonly error: string;
}

/** A reply on `channel` completes a request if all of its conditions hold. */
export interface Completion {
  readonly channel: string;
  readonly where: readonly Condition[];
}

/** The reply's value `at` a place equals a place of the request, or a constant. */
export type Condition =
  | { readonly at: Path; readonly request: Path }
  | { readonly at: Path; readonly value: number | string | boolean };

/** Returns the places at which a reply repeats one of these places of its request. */
export function echoesOf({ where }: Completion, places: readonly (Path | null)[]): readonly Path[] {
  return where
    .filter((condition) => 'request' in condition && includesPath(places, condition.request))
    .map(({ at }) => at);
}

/** Whether a reply repeats the request id, which is at the place `id` of the request. */
export function repeatsId(completion: Completion, id: Path | null): boolean {
  return echoesOf(completion, [id]).length > 0;
}

/**
 * Returns why the request cannot be called, or null if it can. Without the request id, a late or
 * repeated reply would complete the next call of the same client id, even in another process.
 */
export function whyAmbiguous({ name, until, id }: RequestChannel): string | null {
  const reply = until.find((completion) => !repeatsId(completion, id))?.channel;
  if (reply === undefined) return null;
  const advice = `give both an id column, as in \`issue ${name}(me, id, ..) .. until ${reply}(id, ..)\``;
  return `${reply} does not repeat the request id of ${name}, so calls could swap replies; ${advice}`;
}

/** Whether the last column is a timestamp that orders the updates of a lifted class. */
export function isStamped({ method, columns }: RequestChannel): boolean {
  // The client, the request id and the key precede the parameters.
  return method?.lifted !== undefined && columns.length > 3 + method.lifted.defaults.length;
}

/** Returns why an idempotency key would not make the request execute once, or null if it would. */
export function whyNotIdempotent(channel: RequestChannel): string | null {
  const { name, session, isGroupedByClient, method } = channel;
  if (method?.lifted) {
    return isStamped(channel)
      ? `a retry of ${name} would get a later time; make the time a parameter`
      : null;
  }
  if (session === undefined) return `only a \`once\` channel can recognize it, and ${name} is none`;
  return isGroupedByClient ? `the plan routes ${name} by client id; use --no-partition` : null;
}

/** A node that receives requests or sends replies. */
export interface ServiceNode {
  readonly name: string;
  readonly role: string;
  readonly member: number;
  /** Absent for group 0. */
  readonly group?: number;
}

/** The input and output of each request channel, as TypeScript types. */
export type Operations = Record<string, { readonly input: unknown; readonly output: unknown }>;

export interface Service<Typed extends Operations = Operations> {
  readonly schema: typeof SERVICE_SCHEMA;
  readonly name: string;
  /** The plan hash, which the nodes compare in the handshake. */
  readonly plan: string;
  readonly nodes: readonly ServiceNode[];
  readonly requests: readonly RequestChannel[];
  readonly replies: readonly ServiceChannel[];
  /** Absent if the program has no `once` request. */
  readonly sessions?: readonly Session[];
  /** What computed partition keys may refer to. Absent if every key consists of columns. */
  readonly declarations?: Pick<Program, 'parameters' | 'functions' | 'lattices' | 'roles'>;
  /** Never present. It carries the types that `emit --format client` writes. */
  readonly typed?: Typed;
}

/** Returns a program that has only the declarations of a service. */
export function declarationsOf({ name, declarations }: Service): Program {
  const empty = { parameters: [], functions: [], lattices: [], roles: [], opaqueTypes: [] };
  const rest = { channels: [], invariants: [], lemmas: [], history: null, workload: null };
  return { name, ...empty, ...rest, ...declarations };
}

/** The client ids of one default gateway. Processes within such a block share a batcher. */
const idsPerBatcher = 1024;

/** Returns the member that a process tries first, given its first client id. */
export function firstMemberOf({ toBatchers, receivers }: RequestChannel, firstId: number): number {
  return toBatchers ? Math.floor(firstId / idsPerBatcher) % receivers.length : 0;
}

/** Checks whether each request goes to a random member. */
export function isSpread({ toAny, toBatchers }: RequestChannel): boolean {
  return toAny && !toBatchers;
}
