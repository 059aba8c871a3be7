/** What the expansion of a design (`ir/design.ts`) has added to a program. */

export interface ServiceParts {
  /** The replicated role, which hosts the replicas. */
  readonly role: string;
  /** The roles that clients address, and that the batchers address. */
  readonly batcher: string;
  readonly entry: string;
  /** The roles of one group. */
  readonly family: readonly string[];
  /** The parameters that hold the numbers of batchers in a group, and of groups (null for one). */
  readonly batchers: string;
  readonly groups: string | null;
  /** The fewest batchers, of which one outlasts the log. */
  readonly batchersMin: number;
  /** By the tag of each command: its channel, and the relation through which the role reads it. */
  readonly inputs: readonly string[];
  readonly commands: readonly string[];
  /** The tags of the commands that travel in markers. */
  readonly reads: readonly number[];
  /** The relations that all replicas must keep equal. */
  readonly state: readonly string[];
  /** Returns the name that a declaration of `std/batched.ir` has in the program. */
  readonly name: (declared: string) => string;
}
