/** The JSON form of a design, which plan documents and witnesses share. */

import { z } from 'zod';
import type { ServiceDesign } from './design.ts';
import type { Keys } from './partition-key.ts';

const column = z.int().nonnegative();

/** Returns the schema of one role's design, given the schema of its keys. */
export function serviceDesignSchema(keys: z.ZodType<Keys>): z.ZodType<ServiceDesign> {
  return z.object({
    isBatched: z.boolean(),
    keys: keys.nullable(),
    hasGroups: z.boolean(),
    holders: z.array(z.object({ name: z.string(), client: column, id: column })).exactOptional(),
    reads: z.array(z.string()).exactOptional(),
  });
}
