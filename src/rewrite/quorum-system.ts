/**
 * Quorum systems of two phases (Howard, Malkhi, Spiegelman: Flexible Paxos, 2016). Members stand in columns, by their ordinal
 * modulo the number of columns, and each column is a quorum of the phase that every command has.
 */

import * as smt from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';

/** `common`: what every command waits for, as votes; `rare`: what must learn of all of these, as an election. */
export type Phase = 'common' | 'rare';

/** At least so many members, members of one column, or columns with a member. */
export interface Demand {
  readonly of: 'members' | 'one column' | 'columns';
  readonly least: number;
}

export interface QuorumSystem {
  readonly rows: number;
  readonly columns: number;
  /** A quorum meets all demands of its phase. */
  readonly demands: Readonly<Record<Phase, readonly Demand[]>>;
}

/** A system in the place of the majorities of a role. */
export interface Substitution {
  /** The rule that asks. */
  readonly rule: string;
  readonly role: string;
  /** So many stopped members leave a majority. */
  readonly faults: number;
  readonly system: QuorumSystem;
  /** Ids of the clauses that count for the common phase; all others count for the rare one. */
  readonly common: readonly string[];
}

/** Of the set that has the members for which `has`, by ordinal, is true. */
export function isQuorum(
  { columns, demands }: QuorumSystem,
  phase: Phase,
  has: readonly Formula[],
): Formula {
  const byColumn = Array.from({ length: columns }, (_, column) =>
    has.filter((__, member) => member % columns === column),
  );
  return smt.and(
    demands[phase].map(({ of, least }) => {
      if (of === 'members') return atLeast(least, has);
      if (of === 'columns') return atLeast(least, byColumn.map(smt.or));
      return smt.or(byColumn.map((column) => atLeast(least, column)));
    }),
  );
}

export function atLeast(least: number, formulas: readonly Formula[]): Formula {
  const ones = formulas.map((each) => smt.ite(each, smt.integer(1), smt.integer(0)));
  return smt.atMost(smt.integer(least), smt.add(ones));
}

export function describeQuorum({ demands }: QuorumSystem, phase: Phase): string {
  const texts = demands[phase].map(({ of, least }) => {
    if (of === 'members') return `any ${least}`;
    return of === 'columns' ? `one each of ${least} columns` : `${least} of one column`;
  });
  return texts.join(' and ');
}
