/** The numbers of batchers and groups, which `service-counts.ts` solves. */

/** A number that extraction may choose. */
export interface Count {
  /** The parameter that holds it. The program was profiled with the least value, `min`. */
  readonly parameter: string;
  readonly min: number;
  /** The role whose members it counts. Null if it counts the groups of the parameter's family. */
  readonly role: string | null;
  /** Returns the busiest copy's share of the work. It does not increase with the number. */
  readonly shareOf: (count: number) => number;
}

/** The values of counts, by parameter. */
export type Counts = Readonly<Record<string, number>>;
