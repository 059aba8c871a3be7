/**
 * The symbolic state of a member that runs a generated protocol: the generated relations of its
 * processes, the messages between them, and the variables of the specification.
 */

import { integer } from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import type { Sort } from '../../smt/sort.ts';
import { type CountedSet, nothing } from '../execution.ts';
import type { Fact, FactSet } from '../logic.ts';

/** The two components of a cut. Only the moved one can have several partitions. */
export type Side = 'staying' | 'moved';

/** The number of the staying component's only process. */
export const ONLY: Term = integer(0);

export type Sizes = (group: Fact) => Term;

/** New values of some variables. */
export interface Update {
  readonly sets?: readonly (readonly [string, FactSet])[];
  readonly sizes?: readonly (readonly [string, Sizes])[];
}

/** The names of the variables that describe the plan itself. */
export const variableFor = {
  /** The facts that a process keeps. The partition comes first. */
  kept: (side: Side, relation: string): string => `${side} kept ${relation}`,
  inFlight: (channel: string): string => `${channel} in flight`,
  /** The partitions whose clauses without an event derived a message in their last tick. */
  remembers: (side: Side, channel: string): string => `${side} remembers ${channel}`,
};

export class State {
  /** Returns the set that a variable holds. */
  readonly set: (name: string) => FactSet;
  /** Returns the sizes of a variable that holds a finite set for each group. */
  readonly sizes: (name: string) => Sizes;

  constructor(set: State['set'], sizes: State['sizes']) {
    this.set = set;
    this.sizes = sizes;
  }

  /** The state in which a member starts, also after a crash. */
  static readonly initial: State = new State(
    () => nothing,
    () => () => integer(0),
  );

  with(updates: readonly Update[]): State {
    const sets = new Map(updates.flatMap((each) => each.sets ?? []));
    const sizes = new Map(updates.flatMap((each) => each.sizes ?? []));
    return new State(
      (name) => sets.get(name) ?? this.set(name),
      (name) => sizes.get(name) ?? this.sizes(name),
    );
  }

  holds(name: string, ...fact: Fact): Formula {
    return this.set(name)(fact);
  }

  keeps(side: Side, partition: Term, relation: string, ...fact: Fact): Formula {
    return this.holds(variableFor.kept(side, relation), partition, ...fact);
  }

  inFlight(channel: string, ...message: Fact): Formula {
    return this.holds(variableFor.inFlight(channel), ...message);
  }

  remembers(side: Side, partition: Term, channel: string): Formula {
    return this.holds(variableFor.remembers(side, channel), partition);
  }

  counted(name: string, sorts: readonly Sort[]): CountedSet {
    return {
      sorts,
      holds: (group, value) => this.holds(name, ...group, ...value),
      size: this.sizes(name),
    };
  }
}
