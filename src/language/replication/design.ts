/**
 * Designs: how the optimizer wants each replicated role to be expanded (ADR 46). A role without a
 * design gets the direct expansion, with one group and one slot per command.
 */

import type { Keys } from '../ir/partition-key.ts';

/** A role with a design is reached through batchers, which also route its commands. */
export interface ServiceDesign {
  /** False if each batch has one command. */
  readonly isBatched: boolean;
  /** The key of each input and relation, by which commands go to groups. Null for one group. */
  readonly keys: Keys | null;
}

/** By the name of the role. */
export type Design = Readonly<Record<string, ServiceDesign>>;

/** What the expansion of a design has added to the program. */
export interface ServiceParts {
  /** The replicated role, which hosts the replicas. */
  readonly role: string;
  readonly batcher: string;
  /** The parameters that hold the number of batchers, and that of groups if there are keys. */
  readonly batchers: string;
  readonly groups: string | null;
  /** Returns the name that a declaration of `std/batched.ir` has in the program. */
  readonly name: (declared: string) => string;
}
