/**
 * Two-phase quorum systems (Howard, Malkhi and Spiegelman, "Flexible Paxos", 2016). Members are
 * arranged in columns by their ordinal modulo the number of columns. Each column is a quorum of the
 * common phase.
 */

import * as smt from '../../../../src/proof/smt/build.ts';
import type { Formula } from '../../../../src/proof/smt/formula.ts';

/**
 * Every command runs the `common` phase, like voting in Paxos. The `rare` phase, like leader
 * election, must learn the outcome of every common phase.
 */
export type Phase = 'common' | 'rare';

/** A lower bound on a set's members, its members in some one column, or the columns it touches. */
export interface Demand {
  readonly of: 'members' | 'one column' | 'columns';
  readonly least: number;
}

export interface QuorumSystem {
  readonly rows: number;
  readonly columns: number;
  /** A quorum satisfies all demands of its phase. */
  readonly demands: Readonly<Record<Phase, readonly Demand[]>>;
}

/** The replacement of a role's majority quorums by a quorum system. */
export interface Substitution {
  /** The name of the proposing rule, for labelling obligations. */
  readonly rule: string;
  readonly role: string;
  /** The number of stopped members that majorities tolerate: f of 2f + 1. */
  readonly faults: number;
  readonly system: QuorumSystem;
  /** The ids of the counting clauses of the common phase. All others belong to the rare phase. */
  readonly common: readonly string[];
}

/** Encodes that a set is a quorum of the phase. `has[i]` means that member `i` is in the set. */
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

/** Encodes that at least `least` of the formulas hold. */
export function atLeast(least: number, formulas: readonly Formula[]): Formula {
  const indicators = formulas.map((each) => smt.ite(each, smt.integer(1), smt.integer(0)));
  return smt.atMost(smt.integer(least), smt.add(indicators));
}

/** Describes the quorums of a phase in words, for a plan's trace. */
export function describeQuorum({ demands }: QuorumSystem, phase: Phase): string {
  const texts = demands[phase].map(({ of, least }) => {
    if (of === 'members') return `any ${least}`;
    return of === 'columns' ? `one member in each of ${least} columns` : `${least} of one column`;
  });
  return texts.join(' and ');
}
