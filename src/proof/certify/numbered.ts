/**
 * The argument for a cut behind a counter (docs/explanations/arguments.md#counters).
 *
 * The staying component numbers a request, and forwards it. The original does the moved component's
 * work for that number at once, and the plan does it when the forward arrives. Nobody can tell, because
 * numbers are independent, and nothing else has that number in the meantime.
 */

import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { now, volatile } from '../../language/ir/build.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { changeRole } from '../../language/ir/edit.ts';
import type { Channel, Program, Role } from '../../language/ir/program.ts';
import { inboundChannels } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import * as smt from '../smt/build.ts';
import { entriesOf, plainColumn } from './carried-key.ts';
import { isAggregating } from './clause.ts';
import { claimFreshNumbers, keepsAValue, type Numbering } from './counter.ts';
import { hidesRepeats, simulatesDetour } from './delivery.ts';
import { always, derivesOnly } from './inferred.ts';
import { arbitrary, type FactSet, someInteger } from './logic.ts';
import { partition } from './partition.ts';
import { equivalent } from './product.ts';
import { covered, demand, type Premise } from './proof.ts';
import {
  type Accounted,
  addedChannels,
  type Cut,
  cutOf,
  internalRole,
  oldChannel,
  type Step,
} from './rewrite.ts';
import {
  arbitraryTick,
  clausesOf,
  isCarried,
  isRead,
  sentBy,
  type Tick,
  usesRelation,
} from './tick.ts';
import type { Numbered, NumberedFacts } from './witness.ts';

export function numbered(step: Step, { counter, keys, elsewhere }: Numbered): Accounted {
  const { before, after, proof } = step;
  const cut = cutOf(step);
  const { role, staying, moved } = cut;
  const [forward, ...others] = addedChannels(step, [moved]);
  demand(forward !== undefined && others.length === 0, 'the cut does not have one forward');
  const clause = forwardingClause(step, cut, forward);
  const numberOf = (name: string): number => {
    const [column, ...rest] = Object.hasOwn(keys, name) ? (keys[name] ?? []) : [];
    demand(typeof column === 'number' && rest.length === 0, `\`${name}\` has no number`);
    return column;
  };

  // A crash loses the forward together with the counter's write, so it need not wait for the disk.
  const numbering = {
    program: after,
    role: staying,
    counter,
    clause,
    number: numberOf(forward.name),
  };
  claimFreshNumbers(proof, numbering, [...forward.columns.keys()]);
  const alone = { ...step.witness, subject: moved.name, roles: {} };
  const independent = { ...step, before: after, witness: alone, inferred: () => [] };
  partition(independent, { kind: 'partition', keys });

  const inputs = inboundChannels(after, moved.name).filter(({ name }) => isRead(moved, name));
  const relations = moved.relations.filter(
    ({ name }) => isRead(moved, name) && Object.hasOwn(keys, name),
  );
  const own = [
    ...inputs.map(({ name }) => ({ role: null, name, number: numberOf(name) })),
    ...relations.map(({ name }) => ({ role: moved.name, name, number: numberOf(name) })),
  ];
  const places = [...own, ...elsewhere];
  for (const { name } of places.filter(
    (each) => each.role === null && each.name !== forward.name,
  )) {
    internalRole(step, oldChannel(step, name).from);
  }
  const sent = places.filter((each) => each.role === null && each.name !== forward.name);
  claimArrived(step, after, staying, sent, []);
  claimArrived(step, after, moved, [...own, ...sent]);
  const foreign = elsewhere.filter((each) => each.role !== null);
  for (const each of before.roles.filter((other) => other !== role)) {
    claimArrived(step, before, each, [...sent, ...foreign]);
  }

  const joined = joinedRole(cut, forward, clause);
  const inferred = (tick: Tick) => belowCounter(step, tick, numbering, own);
  equivalent(
    { ...step, after: changeRole(before, role.name, () => joined), inferred },
    role,
    joined,
  );
  for (const name of sentBy([moved])) {
    const channel = oldChannel(step, name);
    const repeats = sentBy([staying]).includes(name);
    covered(!repeats || hidesRepeats(before, channel), `both components send \`${name}\``);
    simulatesDetour(proof, before, channel, { at: 'sender', flags: forward.flags, repeats });
  }
  return { roles: [role.name], channels: [forward.name] };
}

/** Returns the one clause that sends the forward, after checking that each forward arrives as it is. */
function forwardingClause({ after }: Step, { staying, moved }: Cut, forward: Channel): Clause {
  const [clause, ...others] = after.roles.flatMap((role) => clausesOf(role, 'send', forward.name));
  demand(
    clause?.head.destination?.kind === 'me' &&
      staying.clauses.includes(clause) &&
      others.length === 0,
    `\`${forward.name}\` is not sent by one clause, to its own member`,
  );
  const { lossy, duplicating } = forward.flags;
  const isExact = !lossy && !duplicating && !hasLattice(forward.columns) && !isAggregating(clause);
  demand(isExact, `\`${forward.name}\` does not arrive exactly once`);
  const { isEvent } = arbitraryTick(after, staying, () => true).derivation(clause);
  demand(isEvent, `\`${forward.name}\` is not sent on an event`);
  // A crash would leave a gap in the numbers on disk, which the original never has.
  const durable = moved.relations.find((each) => each.durable && usesRelation(moved, each.name));
  demand(durable === undefined, `\`${durable?.name}\` is on disk`);
  return clause;
}

/** Returns both components as one role, in which the forward is a view. */
function joinedRole({ role, staying, moved }: Cut, forward: Channel, clause: Clause): Role {
  const relations = [
    ...staying.relations,
    ...moved.relations,
    volatile(forward.name, forward.columns),
  ];
  const tables = [...staying.statics, ...moved.statics];
  const statics = [...new Map(tables.map((each) => [canonicalJson(each), each])).values()];
  const timers = [...staying.timers, ...moved.timers];
  const names = [...relations, ...statics, ...timers].map(({ name }) => name);
  demand(new Set(names).size === names.length, 'both components declare one name');
  const view = now(forward.name, clause.head.args, clause.body);
  const clauses = [
    ...staying.clauses.map((each) => (each === clause ? view : each)),
    ...moved.clauses,
  ];
  return {
    ...role,
    relations,
    statics,
    timers,
    initial: [...staying.initial, ...moved.initial],
    clauses,
  };
}

/** Claims that a role derives a number only if its forward has arrived, given that of what it reads. */
function claimArrived(
  { proof }: Step,
  program: Program,
  role: Role,
  places: readonly NumberedFacts[],
  assumed: readonly NumberedFacts[] = places,
): void {
  const tick = arbitraryTick(program, role, () => true);
  const isKnown = (each: NumberedFacts) => entriesOf(places, role, each.name).includes(each);
  const hasArrived =
    ({ number }: NumberedFacts): FactSet =>
    (fact) =>
      arbitrary('its forward has arrived')([at(fact, number)]);
  const given = assumed
    .filter((each) => isKnown(each) && isRead(role, each.name))
    .map((each) => {
      plainColumn(tick, each.name, each.number);
      const formula = always(tick, each.name, hasArrived(each));
      return { text: `the number of each \`${each.name}\` has arrived`, formula };
    });
  proof.claimAll(
    {
      lemma: 'induction',
      title: `\`${role.name}\` uses no number before its forward`,
      given,
      isSufficient: true,
    },
    places.filter(isKnown).map((each) => ({
      title: `each \`${each.name}\` has a number whose forward has arrived`,
      goal: derivesOnly(tick, each.name, hasArrived(each)),
    })),
  );
}

/** A number that an earlier tick handed out is below the counter, in memory and on disk. */
function belowCounter(
  { proof }: Step,
  tick: Tick,
  numbering: Numbering,
  own: readonly NumberedFacts[],
): readonly Premise[] {
  const { counter } = numbering;
  const isKept = ({ role, name }: NumberedFacts): boolean =>
    role !== null && isCarried(tick.role, name) && clausesOf(tick.role, 'now', name).length === 0;
  const below = (['atom', 'stable'] as const).flatMap((kind) =>
    own.filter(isKept).map(({ name, number }) =>
      always(tick, name, (fact) =>
        someInteger((value) => {
          const isValue = tick.read({ kind, relation: counter, delayMs: 0 })([value]);
          return smt.and([isValue, smt.less(at(fact, number), value)]);
        }),
      ),
    ),
  );
  const induction = () => [keepsAValue(proof, numbering)];
  const text = `\`${counter}\` does not overflow`;
  return [{ text, formula: smt.and(below), standing: 'assumed', induction }];
}
