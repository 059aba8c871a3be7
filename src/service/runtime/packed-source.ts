/** The code of a role has megabytes. V8 keeps its own copy, so all others are compressed. */

import { deflateSync, inflateSync } from 'node:zlib';
import { memoized } from '../../base/memoized.ts';
import type { RoleSource } from '../../engine/exec/codegen/link-kernel.ts';

export interface PackedSource extends Omit<RoleSource, 'text'> {
  /** In base64. A buffer would keep the whole message that has carried it in memory. */
  readonly packedText: string;
}

export function packSource({ text, ...rest }: RoleSource): PackedSource {
  return { ...rest, packedText: deflateSync(text, { level: 4 }).toString('base64') };
}

/** The result inflates its text whenever that is read. All kernels of one result share their machine code. */
export const unpackSource: (packed: PackedSource) => RoleSource = memoized(
  (packed: PackedSource) => ({
    ...packed,
    get text() {
      return inflateSync(Buffer.from(packed.packedText, 'base64')).toString();
    },
  }),
);
