/** The dataflow of a whole program: its streams, and the clauses that connect them across roles. */

import { defined } from '../../../base/assert.ts';
import { repeatUntilStable } from '../../../base/collections.ts';
import { memoized } from '../../../base/memoized.ts';
import {
  type Atom,
  type Clause,
  defaultAtoms,
  headColumns,
  isPersist,
  namesReadBy,
} from '../../ir/clause.ts';
import { eventRelations } from '../../ir/events.ts';
import { type Expression, WILDCARD } from '../../ir/expression.ts';
import type { Channel, Program, Role } from '../../ir/program.ts';
import { channelNamed, isExternal, type Visible, visibleIn } from '../../ir/schema.ts';
import { type Column, plainColumns } from '../../ir/type.ts';
import { persistenceOf } from '../clause-shape.ts';
import { closure, equationsOf, inferDependencies } from '../dependencies/inference.ts';

/** The facts of a relation, channel, timer or table over time. */
export interface Stream {
  readonly kind: Visible['kind'];
  readonly name: string;
  readonly columns: readonly Column[];
  /** The lattice columns, without those of a channel that its other columns determine. */
  readonly merged: readonly number[];
  /** The role that reads the stream. */
  readonly role: Role;
  readonly channel: Channel | null;
  /** True for a channel on which clients send. */
  readonly isInput: boolean;
  /** True if the stream is empty in a tick without input. */
  readonly isEvent: boolean;
  /** True if a clause keeps every fact for ever. */
  readonly isPersisted: boolean;
  /** The clauses that keep facts under a condition. */
  readonly retainers: readonly Clause[];
  readonly initial: readonly (readonly Expression[])[];
  /** The clauses that add facts. */
  readonly producers: Producer[];
}

export interface Producer {
  readonly role: Role;
  readonly clause: Clause;
  readonly target: Stream;
}

export class Dataflow {
  readonly program: Program;
  readonly #streams = new Map<string, Stream>();

  constructor(program: Program) {
    this.program = program;
    for (const role of program.roles) {
      const events = eventRelations(program, role);
      for (const each of visibleIn(program, role).own()) {
        this.#add(role, each, events.has(each.name));
      }
    }
    for (const role of program.roles) {
      for (const clause of role.clauses.filter((each) => persistenceOf(each) === null)) {
        const target = this.at(role, clause.head.relation);
        target.producers.push({ role, clause, target });
      }
    }
  }

  get streams(): readonly Stream[] {
    return [...this.#streams.values()];
  }

  /** The channels from processes to clients. */
  get outputs(): readonly Stream[] {
    return this.streams.filter(({ role, isInput }) => role.external && !isInput);
  }

  /** Looks up a name that a clause of the role reads or derives. */
  at(role: Role, name: string): Stream {
    return (
      this.#streams.get(`${role.name}/${name}`) ??
      this.#streams.get(name) ??
      this.#add(role, defined(visibleIn(this.program, role).get(name), 'a list of members'), false)
    );
  }

  readBy({ role, clause }: Producer): readonly Stream[] {
    return namesReadBy(clause).map((name) => this.at(role, name));
  }

  readonly sourcesOf = (stream: Stream): readonly Stream[] =>
    stream.producers.flatMap((producer) => this.readBy(producer));

  /**
   * Returns the columns that `from` determines among all facts of a run. Only the declarations of
   * inputs and tables are trusted.
   */
  determined(
    { role, name }: Pick<Stream, 'role' | 'name'>,
    from: readonly number[],
  ): ReadonlySet<number> {
    const dependencies = inferDependencies(this.program, 'environment');
    return closure(equationsOf(dependencies, role.name, name, 'ever'), from);
  }

  #add(role: Role, { kind, name, columns }: Visible, isEvent: boolean): Stream {
    const { program } = this;
    const channel = kind === 'channel' ? channelNamed(program, name) : undefined;
    const keeping = role.clauses.filter((each) => persistenceOf(each)?.relation === name);
    const isPersisted = keeping.some(isPersist);
    const key = plainColumns(columns);
    const isSingle = (at: number): boolean =>
      key.includes(at) ||
      (kind === 'channel' && (role.external || this.determined({ role, name }, key).has(at)));
    const stream: Stream = {
      merged: [...columns.keys()].filter((at) => !isSingle(at)),
      kind,
      name,
      columns,
      role,
      isEvent,
      isPersisted,
      channel: channel ?? null,
      isInput: channel !== undefined && isExternal(program, channel.from),
      retainers: isPersisted ? [] : keeping,
      initial: role.initial.filter(({ relation }) => relation === name).map(({ args }) => args),
      producers: [],
    };
    this.#streams.set(channel === undefined ? `${role.name}/${name}` : name, stream);
    return stream;
  }
}

export const dataflowOf: (program: Program) => Dataflow = memoized(
  (program: Program) => new Dataflow(program),
);

/** Checks that a relation is recomputed in each tick, and holds nothing else. */
export function isView({ kind, isPersisted, retainers, initial, producers }: Stream): boolean {
  const isCarried = isPersisted || retainers.length + initial.length > 0;
  return kind === 'relation' && !isCarried && producers.every((p) => p.clause.kind === 'now');
}

/** Checks whether different values of a column may be merged, in a relation or in a batch. */
export function isLatticeColumn({ merged }: Stream, column: number): boolean {
  return merged.includes(column);
}

export function positiveAtoms({ body }: Pick<Clause, 'body'>): readonly Atom[] {
  return body.flatMap((literal) => (literal.kind === 'atom' ? [literal.atom] : []));
}

/** Returns the atoms without which a clause derives nothing. */
export function requiredAtoms(clause: Clause): readonly Atom[] {
  return defaultAtoms(clause).length > 0 ? defaultAtoms(clause) : positiveAtoms(clause);
}

/** Like `headColumns`, but also with `_` for each value that is merged with others. */
export function groupColumns({ clause, target }: Producer): readonly Expression[] {
  return headColumns(clause).map((each, at) => (isLatticeColumn(target, at) ? WILDCARD : each));
}

/** Lists the distinct names of streams for a message. */
export function listed(streams: readonly Stream[]): string {
  return [...new Set(streams.map(({ name }) => `\`${name}\``))].join(', ');
}

/** Returns the ids of the clauses that can derive a fact if only these channels carry messages. */
export function clausesReachedBy(flow: Dataflow, channels: readonly string[]): ReadonlySet<string> {
  const reached = new Set<string>();
  const mayHold = ({ kind, name, initial, producers }: Stream): boolean => {
    if (kind === 'channel') return channels.includes(name);
    if (kind !== 'relation' || initial.length > 0) return true;
    return producers.some(({ clause }) => reached.has(clause.id));
  };
  repeatUntilStable(reached, () => {
    for (const { role, clause } of flow.streams.flatMap(({ producers }) => producers)) {
      if (requiredAtoms(clause).every(({ relation }) => mayHold(flow.at(role, relation))))
        reached.add(clause.id);
    }
  });
  return reached;
}
