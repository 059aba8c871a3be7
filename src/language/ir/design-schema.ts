/** The JSON form of a design, which plan documents and witnesses share. */

import { z } from 'zod';
import type { ServiceDesign } from './design.ts';
import type { Keys } from './partition-key.ts';

/** Returns the schema of one role's design, given the schema of its keys. */
export function serviceDesignSchema(keys: z.ZodType<Keys>): z.ZodType<ServiceDesign> {
  return z.object({
    isBatched: z.boolean(),
    keys: keys.nullable(),
    hasGroups: z.boolean(),
    reads: z.array(z.string()).exactOptional(),
  });
}
