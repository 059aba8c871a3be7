/** What the expansion of a design (`ir/design.ts`) has added to a program. */

import type { Expression } from '../ir/expression.ts';

export interface ServiceParts {
  /** The replicated role, which hosts the replicas. */
  readonly role: string;
  /** The roles that clients address, and that the batchers address. */
  readonly batcher: string;
  readonly entry: string;
  /** The parameters that hold the numbers of batchers and groups. The latter is null for one group. */
  readonly batchers: string;
  readonly groups: string | null;
  /** The fewest batchers, of which one outlasts the log. */
  readonly batchersMin: number;
  /**
   * If there are groups, the key of each channel that brings commands to one of them. It is null for
   * a generated channel whose facts have no key.
   */
  readonly routes: ReadonlyMap<string, readonly Expression[] | null>;
  /** The relation through which the role reads each command, by the command's tag. */
  readonly commands: readonly string[];
  /** The tags of the commands that travel in markers. */
  readonly reads: readonly number[];
  /** The relations that all replicas must keep equal. */
  readonly state: readonly string[];
  /** Returns the name that a declaration of `std/batched.ir` has in the program. */
  readonly name: (declared: string) => string;
}
