/**
 * The limits on values that can be sent or stored. The wire format needs them, and the simulator
 * and the model checker apply them too, so that a program has the same faults everywhere.
 */

import { sum } from '../../base/collections.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { latticeType, type Type } from '../../language/ir/type.ts';
import { elementOf } from '../../language/ir/typing.ts';
import type { RuntimeFault } from './fault.ts';
import { entriesOf, itemsOf } from './lattice.ts';
import { type Fact, isTuple, type Value } from './value.ts';

/** The maximum size of an encoded message, including its tag and the address of a client. */
export const messageBytesMax: number = 64 << 20;

/**
 * The maximum size of a message from a client. It is far lower, so that nodes can still send what
 * they derive from a request that they have accepted.
 */
export const requestBytesMax: number = 1 << 20;

/** The maximum nesting of an opaque value. The program fixes the depth of all other types. */
export const opaqueDepthMax = 32;

/**
 * Returns the fault of a message that is too large to send, or null. A test checks that the sizes
 * are those of the wire format.
 */
export function oversizeFault(
  program: Program,
  { channel, toClients }: { readonly channel: Channel; readonly toClients: boolean },
  fact: Fact,
): RuntimeFault | null {
  // The tag takes 2 bytes, and the address of a client 4.
  let bytes = toClients ? 6 : 2;
  for (const [at, { type }] of channel.columns.entries()) {
    bytes += encodedBytes(fact[at] as Value, type, program);
  }
  // Most messages are within the lower limit, which saves looking up their sender.
  if (bytes <= requestBytesMax) return null;
  const bytesMax = roleNamed(program, channel.from)?.external ? requestBytesMax : messageBytesMax;
  if (bytes <= bytesMax) return null;
  const message = `cannot send \`${channel.name}\`: ${oversizeText(bytes, bytesMax)}`;
  return { kind: 'message-too-large', message, clause: null, node: null };
}

/** Explains why a message of this size is refused. */
export function oversizeText(bytes: number, bytesMax: number): string {
  return `the message has ${bytes} bytes, but at most ${bytesMax} are allowed`;
}

function encodedBytes(value: Value, type: Type, program: Program): number {
  if (type.kind === 'opaque') return opaqueBytes(value);
  if (type.kind === 'id') return 4;
  if (type.kind === 'list') return typedListBytes(value as Fact, type.item, program);
  if (type.kind === 'tuple') {
    const items = value as Fact;
    const sizes = type.items.map((item, at) => encodedBytes(items[at] as Value, item, program));
    // The empty tuple takes one byte.
    return Math.max(1, sum(sizes));
  }
  if (type.kind !== 'lattice') return scalarBytes(value as number | boolean | string);
  const { lattice } = type;
  if (lattice.kind === 'or') return 1;
  if (lattice.kind === 'set') return typedListBytes(itemsOf(value), lattice.of, program);
  if (lattice.kind !== 'map') return encodedBytes(value, elementOf(lattice, program), program);
  const entry: Type = { kind: 'tuple', items: [lattice.key, latticeType(lattice.value)] };
  return typedListBytes(entriesOf(value), entry, program);
}

function typedListBytes(items: readonly Value[], itemType: Type, program: Program): number {
  return listBytes(items, (item) => encodedBytes(item, itemType, program));
}

/** An opaque value has a tag byte before each of its parts. A boolean is only a tag. */
function opaqueBytes(value: Value): number {
  if (typeof value === 'boolean') return 1;
  if (typeof value !== 'object') return 1 + scalarBytes(value);
  if (isTuple(value)) return 1 + listBytes(value, opaqueBytes);
  if (value.kind === 'set') return 1 + listBytes(value.items, opaqueBytes);
  return 1 + listBytes(value.entries, ([key, held]) => opaqueBytes(key) + opaqueBytes(held));
}

function scalarBytes(value: number | boolean | string): number {
  if (typeof value !== 'string') return typeof value === 'number' ? 8 : 1;
  const bytes = Buffer.byteLength(value, 'utf8');
  return countBytes(bytes) + bytes;
}

function listBytes<T>(items: readonly T[], sizeOf: (item: T) => number): number {
  return items.reduce((bytes, item) => bytes + sizeOf(item), countBytes(items.length));
}

/** A count takes one byte for every 7 bits. With `| 1`, the count 0 has one bit too. */
function countBytes(count: number): number {
  const bits = 32 - Math.clz32(count | 1);
  return Math.ceil(bits / 7);
}
