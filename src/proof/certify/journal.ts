/**
 * The argument for a durable state machine that follows its role through a journal on disk
 * (docs/correctness.md#journals). The original takes each tick when the staying process does. Its
 * state machine is the moved one's after the rest of the journal, and its network holds the outputs
 * that this will cause.
 */

import { at } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { mayAddressSelf, namesReadBy } from '../../language/ir/clause.ts';
import type { Role } from '../../language/ir/program.ts';
import { baseRole, inboundChannels } from '../../language/ir/schema.ts';
import { printType } from '../../language/ir/type.ts';
import * as smt from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { intSort } from '../smt/sort.ts';
import { messageSorts } from './clause.ts';
import { derivationsOf, PARTITION, sameFacts, sameMessages, sameTypes } from './compare.ts';
import { buffered, hidesRepeats, simulatesDetour } from './delivery.ts';
import { Execution, nothing } from './execution.ts';
import { receiverFollows, senderRecords } from './journal-protocol.ts';
import { all, arbitrary, type FactSet, isSameSet, some } from './logic.ts';
import { relatedTicks, sameState } from './product.ts';
import { covered, demand, type Premise } from './proof.ts';
import { type Accounted, addedChannels, cutOf, oldChannel, type Step } from './rewrite.ts';
import {
  clausesOf,
  hasInitialFacts,
  isCarried,
  relationNamed,
  sentBy,
  type Tick,
  usesRelation,
} from './tick.ts';
import type { JournalNames } from './witness.ts';

const { and, implies, not, or } = smt;

export function journal(step: Step, names: JournalNames): Accounted {
  const { before, after, proof } = step;
  const cut = cutOf(step);
  const added = addedChannels(step, [cut.staying, cut.moved]).map(({ name }) => name);
  const taken = names.crossings.map((each) => each.taken);
  /** Returns a component without the generated protocol. `inputs` stay declared. */
  const withoutJournal = (role: Role, inputs: readonly string[]): Role => {
    const isOld = (name: string): boolean => relationNamed(cut.role, name) !== undefined;
    return {
      ...role,
      relations: role.relations.filter(({ name }) => isOld(name) || inputs.includes(name)),
      clauses: role.clauses.filter(({ kind, head }) =>
        kind === 'send' ? !added.includes(head.relation) : isOld(head.relation),
      ),
    };
  };
  const front = withoutJournal(cut.staying, []);
  const machine = withoutJournal(cut.moved, taken);
  demand(
    inboundChannels(after, machine.name).every(({ name }) => added.includes(name)) &&
      machine.timers.length === 0 &&
      taken.every((name) => relationNamed(cut.role, name) === undefined),
    `\`${machine.name}\` has an input besides the journal`,
  );
  demand(new Set(taken).size === taken.length, 'two crossings have one copy');
  for (const { of } of names.crossings) {
    // Otherwise the original's view would be compared, and not the facts that the plan derives.
    const isDerived = relationNamed(cut.role, of) === undefined || usesRelation(front, of);
    demand(isDerived, `\`${front.name}\` does not derive \`${of}\``);
  }

  const supplies = (name: string, original: Tick): FactSet | null => {
    const of = names.crossings.find((each) => each.taken === name)?.of;
    if (of === undefined) return null;
    demand(
      !usesRelation(machine, of) &&
        sameTypes(original.columns(of), relationNamed(machine, name)?.columns ?? []),
      `\`${name}\` is not a copy of \`${of}\``,
    );
    return original.facts(of);
  };
  const processes = [{ role: front }, { role: machine, supplies }];
  const related = relatedTicks(step, cut.role, processes);
  sameState(related, processes);
  for (const name of sentBy([cut.role, front, machine])) {
    const isLate = sentBy([machine]).includes(name);
    const images = derivationsOf(at(related.ticks, isLate ? 1 : 0), 'send', name);
    if (!isLate) {
      sameMessages(related, name, images);
      continue;
    }
    const channel = oldChannel(step, name);
    covered(!sentBy([front]).includes(name), `two processes may send the same \`${name}\` message`);
    covered(
      baseRole(before, channel.to) !== baseRole(before, cut.role.name) ||
        !clausesOf(machine, 'send', name).some(mayAddressSelf),
      `a crash loses \`${name}\` within the member, but the journal would send it again`,
    );
    // Whether a clause sends a message again does not matter, because the plan may repeat it anyway.
    demand(hidesRepeats(before, channel), `a lost flush would send \`${name}\` twice`);
    sameFacts(related, {
      lemma: 'messages',
      title: `the same \`${name}\` messages are derived`,
      sorts: messageSorts(at(related.ticks, 1)(PARTITION), name),
      originals: related.original.derivations('send', name),
      images,
      share: null,
    });
    simulatesDetour(proof, before, channel, { at: 'sender', flags: buffered, repeats: true });
  }

  const sender = senderRecords(step, names, cut.staying, front);
  receiverFollows(step, names, cut.moved, machine);
  demand(
    added.every((name) => [names.header.sent, names.ack].includes(name) || isRow(names, name)),
    'the step adds a channel besides those of the journal',
  );
  idlesWithoutEntry(step, names, machine, sender);
  settlesWithoutEntry(step, names, cut.staying, front);
  return { roles: [cut.role.name], channels: added };
}

function isRow({ crossings }: JournalNames, channel: string): boolean {
  return crossings.some(({ sent }) => sent === channel);
}

/**
 * Shows that the state machine is a function of its disk and one entry. It does nothing in a tick of
 * the original without an entry, nor in the plan between two entries.
 */
function idlesWithoutEntry(step: Step, names: JournalNames, machine: Role, sender: Execution) {
  for (const { name, durable } of machine.relations) {
    demand(
      durable || !isCarried(machine, name),
      `a crash would lose \`${name}\`, but not the journal`,
    );
    covered(
      isCarried(machine, name) || !hasInitialFacts(machine, name),
      `\`${name}\` holds only in the first tick`,
    );
  }
  covered(
    machine.clauses.every(({ body }) =>
      body.every(({ kind }) => !['stable', 'expired'].includes(kind)),
    ),
    `\`${machine.name}\` reads its disk or has a delay`,
  );
  const kept = (name: string): FactSet => arbitrary(`state ${name}`);
  const run = (label: string, entry: (of: string) => FactSet): Execution =>
    new Execution(step.proof, step.after, machine, {
      label,
      kept,
      input: () => nothing,
      override: ({ relation }) => {
        const of = names.crossings.find(({ taken }) => taken === relation)?.of;
        return of === undefined ? null : entry(of);
      },
    });
  const isIdle = (of: Execution): Formula =>
    and([
      ...machine.relations.map(({ name, durable }) => {
        const sorts = of.tick.sorts(name);
        if (isCarried(machine, name)) return isSameSet(sorts, of.next(name), kept(name));
        return durable ? not(some(sorts, of.facts(name))) : smt.truth;
      }),
      ...sentBy([machine]).map((name) =>
        not(some(messageSorts(of.tick, name), of.union(of.tick.derivations('send', name)))),
      ),
    ]);
  const original = run('original', (of) => sender.facts(of));
  const between = run('idle', () => nothing);
  step.proof.claim({
    lemma: 'tick',
    title: `\`${machine.name}\` changes nothing and sends nothing in a tick without an entry`,
    goal: and([
      or([sender.facts(names.writes)([]), isIdle(original)]),
      isIdle(between),
      implies(or(between.tick.faults()), or(original.tick.faults())),
    ]),
    // The counterexample may start in a state that no run reaches.
    isSufficient: true,
  });
}

/** Shows that the staying process writes no entry once the original's clauses have settled. */
function settlesWithoutEntry(step: Step, names: JournalNames, staying: Role, front: Role): void {
  const kept = (name: string): FactSet => arbitrary(`settled ${name}`);
  const run = new Execution(step.proof, step.after, staying, {
    label: 'settled',
    kept,
    input: () => nothing,
  });
  const upstream = reachable([names.writes], (name) =>
    clausesOf(staying, 'now', name).flatMap(namesReadBy),
  );
  const carried = front.relations.filter(
    ({ name }) => upstream.has(name) && isCarried(front, name),
  );
  /** States that no derived value exceeds the maximum. */
  const bounds = (maximum: FactSet, derived: FactSet): Formula =>
    all([intSort, intSort], (pair) =>
      implies(
        and([derived(pair.slice(0, 1)), maximum(pair.slice(1))]),
        smt.atMost(at(pair, 0), at(pair, 1)),
      ),
    );
  // Without this, a position that advances could have settled on an infinite set.
  const finite = carried
    .filter(({ columns }) => columns.map(({ type }) => printType(type)).join() === 'int')
    .map(({ name }): Premise => {
      const least = smt.variable(`the least ${name}`, intSort);
      const formula = all([intSort], (fact) =>
        implies(kept(name)(fact), and([kept(name)([least]), smt.atMost(least, at(fact, 0))])),
      );
      return { text: `\`${name}\` has a least fact, if any`, standing: 'known', formula };
    });
  const settled = carried.map(({ name, columns }): Premise => {
    // `Execution` leaves lattices arbitrary, but a position in a log is often a maximum.
    const isMaximum = columns.map(({ type }) => printType(type)).join() === 'max<int>';
    const formula = isMaximum
      ? bounds(run.facts(name), run.union(run.tick.derivations('next', name)))
      : isSameSet(run.tick.sorts(name), run.next(name), kept(name));
    return { text: `\`${name}\` has settled`, standing: 'known', formula };
  });
  step.proof.claim({
    lemma: 'protocol',
    title: `\`${staying.name}\` writes no entry when it has settled`,
    goal: not(run.facts(names.writes)([])),
    premises: () => [
      ...settled,
      ...finite,
      ...run.tick.premises([names.writes]).filter(({ standing }) => standing === 'assumed'),
    ],
    isSufficient: true,
  });
}
