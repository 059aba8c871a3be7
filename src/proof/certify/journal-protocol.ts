/**
 * The obligations about the generated clauses of a journal. Each describes one tick of the sender or
 * of the receiver, from any state (docs/correctness.md#journals).
 */

import { at } from '../../base/assert.ts';
import type { Role } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { intSort, type Sort, sortKey } from '../smt/sort.ts';
import { messageSorts } from './clause.ts';
import { type CountedSet, Execution, kept, received, subsetLemma } from './execution.ts';
import { all, arbitrary, type Fact, type FactSet, hasSorts, isSubset, some } from './logic.ts';
import { covered, demand } from './proof.ts';
import type { Step } from './rewrite.ts';
import { hasInitialFacts, isCarried, relationNamed, sentBy } from './tick.ts';
import type { JournalNames } from './witness.ts';

const { and, atMost, equal, iff, implies, integer, less, not, or } = smt;

const sortsKey = (sorts: readonly Sort[]): string => sorts.map(sortKey).join();

/** One end of the journal, in a tick in which the original's relations are arbitrary. */
class End {
  readonly run: Execution;
  /** The value of the end's counter at the start of the tick. */
  readonly count: Term;
  readonly #step: Step;
  readonly #counter: string;
  readonly #generated: Role['clauses'];

  /**
   * `bare` is the role without its generated clauses. `durable` starts with the counter. Only it
   * and `buffers` may outlive a tick.
   */
  constructor(
    step: Step,
    role: Role,
    bare: Role,
    state: Readonly<Record<'durable' | 'buffers' | 'sends', readonly string[]>>,
  ) {
    const { durable, buffers, sends } = state;
    this.#step = step;
    this.#counter = at(durable, 0);
    this.#generated = role.clauses.filter((clause) => !bare.clauses.includes(clause));
    this.count = smt.variable(`the value of ${this.#counter}`, intSort);
    const isOld = (name: string): boolean =>
      step.before.roles.some(
        (each) => each.name === step.witness.subject && relationNamed(each, name) !== undefined,
      );
    const stateful = [...durable, ...buffers];
    const generated = role.relations.filter(({ name }) => !isOld(name));
    demand(
      new Set(stateful).size === stateful.length &&
        stateful.every((name) => generated.some((each) => each.name === name)),
      `the witness does not name the state of \`${role.name}\``,
    );
    for (const { name, columns, durable: isOnDisk } of generated) {
      demand(
        isOnDisk === durable.includes(name) &&
          isCarried(role, name) === stateful.includes(name) &&
          !hasInitialFacts(role, name),
        `\`${name}\` is not stored as the journal requires`,
      );
      covered(!hasLattice(columns), `the generated \`${name}\` has a lattice column`);
    }
    const sent = sentBy([{ ...role, clauses: this.#generated }]);
    demand(
      sent.toSorted().join() === sends.toSorted().join(),
      `\`${role.name}\` does not send the messages of its end of the journal`,
    );
    for (const name of sends) {
      const channel = channelNamed(step.after, name);
      demand(
        channel?.flags.lossy === false && channel.to !== role.name && !hasLattice(channel.columns),
        `\`${name}\` does not reliably reach the other end of the journal`,
      );
    }
    this.run = new Execution(step.proof, step.after, role, {
      label: role.name,
      kept,
      input: received,
      override: ({ kind, relation }) => {
        covered(kind !== 'expired' || isOld(relation), `a delay reads \`${relation}\``);
        return isOld(relation) ? arbitrary(`${kind} ${relation}`) : null;
      },
    });
  }

  /** States that a counter has a value. It has no fact until its first increment. */
  #counts(facts: FactSet, value: Term): Formula {
    demand(hasSorts([value], this.run.tick.sorts(this.#counter)), 'a counter is not an integer');
    return all([intSort], (fact) =>
      iff(facts(fact), and([equal(at(fact, 0), value), less(integer(0), value)])),
    );
  }

  claim(title: string, goals: readonly Formula[], given: readonly Formula[] = []): void {
    const { count } = this;
    const isInRange = and([atMost(integer(0), count), atMost(count, integer(2 ** 52))]);
    const counter = and([this.#counts(kept(this.#counter), count), isInRange]);
    this.#step.proof.claim({
      lemma: 'protocol',
      title,
      goal: and(goals),
      given: [counter, ...given].map((formula) => ({ text: 'the state of the journal', formula })),
    });
  }

  /** Shows that the counter grows by one exactly if `advances` holds, and that nothing faults. */
  countsIf(advances: Formula, given: readonly Formula[] = []): void {
    const value = smt.ite(advances, smt.add([this.count, integer(1)]), this.count);
    const faults = or(this.run.tick.faults(this.#generated));
    this.claim(
      `\`${this.#counter}\` counts the entries`,
      [this.#counts(this.run.next(this.#counter), value), not(faults)],
      given,
    );
  }

  /** Shows that a channel carries each fact of a relation once it is on disk, and after a restart. */
  sendsFromDisk(channel: string, stored: string): void {
    const { tick } = this.run;
    const [only, ...others] = tick.derivations('send', channel);
    const sorts = messageSorts(tick, channel);
    demand(
      only?.isEvent === false &&
        others.length === 0 &&
        sortsKey(sorts.slice(1)) === sortsKey(tick.sorts(stored)),
      `\`${channel}\` is not sent by one clause without an event`,
    );
    this.claim(`\`${channel}\` carries the facts of \`${stored}\` that are on disk`, [
      all(sorts, (message) =>
        iff(
          this.run.union([only])(message),
          and([equal(at(message, 0), tick.me), kept(stored)(message.slice(1))]),
        ),
      ),
    ]);
  }
}

/**
 * Shows that the sender appends the facts of a tick to its disk, and keeps each entry until it is
 * acknowledged. Returns the tick.
 */
export function senderRecords(step: Step, names: JournalNames, role: Role, bare: Role): Execution {
  const parts = [names.header, ...names.crossings];
  const end = new End(step, role, bare, {
    durable: [names.written, ...parts.map(({ stored }) => stored)],
    buffers: [],
    sends: parts.map(({ sent }) => sent),
  });
  const { run, count } = end;
  const writes = run.facts(names.writes)([]);
  end.countsIf(writes);
  const counted = names.crossings.map(({ size }) => run.counted(size));
  const sizes = counted.map(({ size }) => size([]));
  const entry: readonly FactSet[] = [
    (fact) => {
      const sizeSorts = sizes.map(({ sort }) => sort);
      demand(hasSorts(fact, sizeSorts), 'the header does not hold the sizes');
      return smt.equalAll(fact, sizes);
    },
    ...names.crossings.map(({ of }) => run.facts(of)),
  ];
  for (const [index, { stored, sent }] of parts.entries()) {
    const isKept = all(run.tick.sorts(stored), (fact) => {
      const number = at(fact, 0);
      const isNew = and([writes, equal(number, count), at(entry, index)(fact.slice(1))]);
      const isApplied = some([intSort], (ack) =>
        and([run.facts(names.ack)(ack), less(number, at(ack, 0))]),
      );
      const wasStored = kept(stored)(fact);
      const isStored = run.next(stored)(fact);
      return and([
        implies(or([isNew, and([wasStored, not(isApplied)])]), isStored),
        implies(isStored, or([isNew, wasStored])),
      ]);
    });
    end.claim(`\`${stored}\` gains the new entry, and loses only acknowledged ones`, [isKept]);
    end.sendsFromDisk(sent, stored);
  }
  end.claim(
    'the header counts the facts of the entry',
    names.crossings.map(({ of }, index) => {
      const { sorts, holds } = at(counted, index);
      const facts = factsAsCounted(run.facts(of), run.tick.sorts(of).length);
      return implies(
        writes,
        all(sorts, (value) => iff(holds([], value), facts(value))),
      );
    }),
  );
  return run;
}

/** A relation without columns is counted as `count<1>`. */
function factsAsCounted(facts: FactSet, columns: number): FactSet {
  return columns > 0 ? facts : (value) => and([facts([]), smt.equalAll(value, [integer(1)])]);
}

/** Shows that the receiver applies the next entry exactly when all of it has arrived. */
export function receiverFollows(step: Step, names: JournalNames, role: Role, bare: Role): void {
  const { header, crossings, applied } = names;
  const parts = [header, ...crossings];
  const end = new End(step, role, bare, {
    durable: [applied],
    buffers: parts.map((each) => each.received),
    sends: [names.ack],
  });
  const { run, count } = end;
  // Part 0 is the header, and part `index + 1` holds the facts of crossing `index`.
  const hasArrived = (part: number, fact: Fact): Formula => {
    const { received: buffer, sent } = at(parts, part);
    return or([kept(buffer)(fact), run.facts(sent)(fact)]);
  };
  const dueHeader: FactSet = (fact) => hasArrived(0, [count, ...fact]);
  const dueFacts =
    (index: number): FactSet =>
    (fact) =>
      hasArrived(index + 1, [count, ...fact]);
  /** The entry that is due, as the sender wrote it. */
  const entry = crossings.map(({ taken }) => ({
    sorts: run.tick.sorts(taken),
    facts: arbitrary(`the entry's ${taken}`),
    size: smt.variable(`the size of ${taken}`, intSort),
  }));
  const sizes = entry.map(({ size }) => size);
  const sizeSorts = sizes.map(({ sort }) => sort);
  const given = [
    isSubset(sizeSorts, dueHeader, (fact) => smt.equalAll(fact, sizes)),
    ...entry.flatMap(({ sorts, facts, size }, index) => {
      const inner = run.counted(at(crossings, index).receivedCount);
      const holds = factsAsCounted(facts, sorts.length);
      const outer: CountedSet = {
        sorts: inner.sorts,
        holds: (_, value) => holds(value),
        size: () => size,
      };
      demand(
        sortsKey(inner.sorts) === sortsKey(sorts.length > 0 ? sorts : [intSort]),
        `\`${at(crossings, index).receivedCount}\` does not count the facts of an entry`,
      );
      return [isSubset(sorts, dueFacts(index), facts), subsetLemma([], inner, outer)];
    }),
  ];
  const isComplete = and([
    dueHeader(sizes),
    ...entry.map(({ sorts, facts }, index) => isSubset(sorts, facts, dueFacts(index))),
  ]);
  end.countsIf(isComplete, given);
  for (const [index, { sorts, facts }] of entry.entries()) {
    const { taken } = at(crossings, index);
    const isTaken = all(sorts, (fact) =>
      iff(run.facts(taken)(fact), and([isComplete, facts(fact)])),
    );
    end.claim(`\`${taken}\` holds the facts of a complete entry`, [isTaken], given);
  }
  for (const [index, { received: buffer }] of parts.entries()) {
    const isKept = all(run.tick.sorts(buffer), (fact) => {
      const isPending = hasArrived(index, fact);
      const isBuffered = run.next(buffer)(fact);
      const isUnapplied = and([isPending, atMost(count, at(fact, 0))]);
      return and([implies(isUnapplied, isBuffered), implies(isBuffered, isPending)]);
    });
    end.claim(`\`${buffer}\` keeps what has arrived until it is applied`, [isKept]);
  }
  end.sendsFromDisk(names.ack, applied);
}
