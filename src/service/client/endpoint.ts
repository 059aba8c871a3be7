/** A request channel, compiled from its description: validation, encoding, routing and matching. */
import { at, defined } from '../../base/assert.ts';
import { canonicalJson, sha256 } from '../../base/digest.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { oversizeText, requestBytesMax } from '../../engine/exec/message-limits.ts';
import { partitionOf } from '../../engine/exec/route.ts';
import { compilePartitionKey } from '../../engine/exec/topology.ts';
import { equalValues, type Fact, type Value } from '../../engine/exec/value.ts';
import { INT, latticeType, type Type } from '../../language/ir/type.ts';
import { ByteWriter, TAG_BYTES } from '../wire/byte-writer.ts';
import { factCodec } from '../wire/fact-codec.ts';
import { CHANNEL_0 } from '../wire/handshake.ts';
import type { ClientCodec } from './connection.ts';
import { ClientError } from './errors.ts';
import {
  type Condition,
  declarationsOf,
  isStamped,
  type Path,
  publicName,
  type RequestChannel,
  type Service,
  type ServiceChannel,
  type ValueType,
  whyAmbiguous,
} from './service.ts';
import {
  dataOf,
  factOf,
  inputShape,
  outputShapes,
  padded,
  REPLY_FIELD,
  type RecordShape,
} from './shape.ts';

/** A valid request, which still lacks its client and request ids. */
export interface Prepared {
  readonly fact: Value[];
  readonly bytes: number;
}

export class Endpoint {
  readonly channel: RequestChannel;
  readonly codec: ClientCodec;
  readonly #ambiguity: string | null;
  /** The member that gets first attempts, which is the last one that took over. */
  readonly preferred: { member: number };
  /** A moving average of the size of the replies. */
  replyBytes = 0;
  /** Indexes into the service's nodes, by member and then by partition. */
  readonly #receivers: readonly (readonly number[])[];
  readonly #input: RecordShape;
  readonly #outputs: ReadonlyMap<string, RecordShape>;
  readonly #keyOf: (fact: Fact) => Fact | null;
  readonly #scratch = new ByteWriter();

  constructor(
    service: Service,
    channel: RequestChannel,
    shared: { readonly functions: ExternalFunctions; readonly preferred: { member: number } },
  ) {
    const { receivers, columns, key } = channel;
    this.channel = channel;
    this.codec = codecOf(service, channel);
    this.#ambiguity = whyAmbiguous(channel);
    this.preferred = shared.preferred;
    this.#receivers = receivers.map((parts) =>
      parts.map((name) => service.nodes.findIndex((node) => node.name === name)),
    );
    this.#input = inputShape(channel);
    this.#outputs = outputShapes(service, channel);
    const program = declarationsOf(service);
    this.#keyOf = compilePartitionKey(program, { columns, route: key }, shared.functions);
  }

  /** Checks the input of a call. Throws `ClientError`. */
  prepare(input: unknown, caller: string): Prepared {
    if (this.#ambiguity !== null) throw new ClientError('ambiguous', this.#ambiguity);
    const name = publicName(this.channel);
    const fact = factOf(this.#input, input, name);
    if (this.channel.caller !== undefined) setValue(fact, this.channel.caller, caller);
    this.codec.codec.encode(fact, this.#scratch);
    const bytes = TAG_BYTES + this.#scratch.at;
    this.#scratch.reset();
    if (bytes <= requestBytesMax) return { fact, bytes };
    throw new ClientError('too-large', `${name}: ${oversizeText(bytes, requestBytesMax)}`);
  }

  /** Fills in the ids and the timestamp. Returns the partition, or null if its key is undefined. */
  complete(fact: Value[], client: number, id: number): number | null {
    const { channel } = this;
    if (channel.client !== null) setValue(fact, channel.client, client);
    if (channel.id !== null) setValue(fact, channel.id, id);
    if (isStamped(channel)) fact[fact.length - 1] = id;
    const partitions = at(this.#receivers, 0).length;
    if (partitions === 1) return 0;
    const key = this.#keyOf(fact);
    return key === null ? null : partitionOf(key, partitions);
  }

  nodeOf(member: number, partition: number): number {
    return at(at(this.#receivers, member), partition);
  }

  /** Returns the result of `request` if this reply completes it, and null otherwise. A receipt has none. */
  resultOf(
    request: Fact,
    channel: string,
    reply: Fact,
    hasKey: boolean,
  ): object | undefined | null {
    if (this.channel.until.length === 0 && channel === this.channel.receipt) return undefined;
    const holds = (condition: Condition): boolean => {
      // The stored reply of an idempotency key may repeat the client id of an earlier attempt.
      if (hasKey && 'request' in condition && condition.request[0] === 0) return true;
      const expected = 'value' in condition ? condition.value : valueAt(request, condition.request);
      return equalValues(valueAt(reply, condition.at), expected);
    };
    const completes = this.channel.until.some(
      (completion) => completion.channel === channel && completion.where.every(holds),
    );
    if (!completes) return null;
    const shape = defined(this.#outputs.get(channel), 'a completion names a reply channel');
    const result = dataOf(shape, reply) as object;
    return this.#outputs.size === 1 ? result : { [REPLY_FIELD]: channel, ...result };
  }
}

export function codecOf(
  service: Service,
  channel: ServiceChannel & Partial<RequestChannel>,
): ClientCodec {
  const counts = new Map<string, number>();
  const typeOf = (type: ValueType): Type => {
    switch (type.kind) {
      case 'id':
        counts.set(type.role, type.count);
        return type;
      case 'enum':
        return INT;
      case 'tuple':
        return { kind: 'tuple', items: type.items.map(typeOf) };
      case 'record': {
        const items = type.fields.map((field) => typeOf(field.type));
        return { kind: 'tuple', items: padded(items, INT) };
      }
      case 'list':
        return { kind: 'list', item: typeOf(type.item) };
      case 'set':
        return latticeType({ kind: 'set', of: typeOf(type.item) });
      case 'map':
        // The encoding does not depend on how values merge.
        return latticeType({
          kind: 'map',
          key: typeOf(type.key),
          value: { kind: 'max', of: typeOf(type.value) },
        });
      default:
        return type;
    }
  };
  const columns = channel.columns.map(({ name, type }) => ({ name, type: typeOf(type) }));
  const scope = {
    program: declarationsOf(service),
    members: (role: string) => counts.get(role) ?? 0,
  };
  const info = { index: channel.tag - CHANNEL_0, toClients: service.replies.includes(channel) };
  const replies = service.replies.filter(({ name }) =>
    channel.until?.some((each) => each.channel === name),
  );
  const signature = sha256(canonicalJson([channel, ...replies].map((each) => each.columns))).slice(
    0,
    12,
  );
  return { name: channel.name, info, codec: factCodec(columns, scope), signature };
}

export function valueAt(fact: Fact, path: Path): Value {
  let value: Value = fact;
  for (const index of path) value = (value as Fact)[index] as Value;
  return value;
}

function setValue(fact: Value[], path: Path, value: Value): void {
  let parent = fact;
  for (let depth = 0; depth < path.length - 1; depth++) parent = parent[at(path, depth)] as Value[];
  parent[at(path, path.length - 1)] = value;
}
