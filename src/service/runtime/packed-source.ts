/** The code of a role has megabytes. V8 keeps its own copy, so all others are compressed. */

import { deflateSync, inflateSync } from 'node:zlib';
import type { RoleSource } from '../../engine/exec/codegen/link-kernel.ts';

export interface PackedSource extends Omit<RoleSource, 'text'> {
  readonly packedText: Uint8Array;
}

export function packSource({ text, ...rest }: RoleSource): PackedSource {
  return { ...rest, packedText: deflateSync(text, { level: 1 }) };
}

/** The result inflates its text whenever that is read. */
export function unpackSource(packed: PackedSource): RoleSource {
  return {
    ...packed,
    get text() {
      return inflateSync(packed.packedText).toString();
    },
  };
}
