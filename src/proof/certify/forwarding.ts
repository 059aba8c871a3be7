/**
 * Arguments in which a process without state forwards messages: a relay before a role, and the tail
 * of sending clauses behind it. The original's network holds each message for as long as the plan
 * has it inside the member (docs/explanations/arguments.md#forwarding).
 */

import { at } from '../../base/assert.ts';
import { namesReadBy } from '../../language/ir/clause.ts';
import type { Channel, Role } from '../../language/ir/program.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { and, equal, equalAll, falsity, iff, implies, not, or } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { isAggregating, messageSorts } from './clause.ts';
import {
  derivationsOf,
  noNewFaults,
  PARTITION,
  type PerPartition,
  sameMessages,
  sameTypes,
} from './compare.ts';
import { hidesRepeats, simulatesDetour } from './delivery.ts';
import { all, arbitrary, type Fact, type FactSet, some, sortsOf } from './logic.ts';
import { mayDerive, product, relatedTicks, sameState } from './product.ts';
import { covered, demand } from './proof.ts';
import { type Accounted, addedChannels, cutOf, oldChannel, type Step } from './rewrite.ts';
import { arbitraryTick, clausesOf, type Derivation, sentBy, Tick, union } from './tick.ts';

/** The largest role, in clauses, whose simulation relation the solver gets as hypotheses. */
const NAMED_CLAUSES_MAX = 40;

/** The argument for a relay: the staying process passes its inputs on to the moved one. */
export function relay(step: Step): Accounted {
  const { after, before, proof } = step;
  const { role, staying, moved } = cutOf(step);
  const forwards = addedChannels(step, [moved]);
  demandStateless(staying);
  const front = arbitraryTick(after, staying, () => false);
  const originals = new Map<string, string>();
  for (const name of sentBy([staying])) {
    const forward = forwards.find((each) => each.name === name);
    demand(forward !== undefined, `the relay sends \`${name}\``);
    const derivations = front.derivations('send', name);
    const input = oldChannel(step, namesReadBy(at(derivations, 0).clause)[0] ?? '');
    demand(
      sameTypes(input.columns, forward.columns) && ![...originals.values()].includes(input.name),
      `\`${name}\` is not the one copy of \`${input.name}\``,
    );
    demand(
      derivations.every(({ isEvent }) => isEvent),
      `the relay does not pass on every \`${input.name}\``,
    );
    originals.set(name, input.name);
    proof.claim({
      lemma: 'relay',
      title: `the relay passes on exactly the \`${input.name}\` messages that it receives`,
      goal: all(messageSorts(front, name), (message) => {
        const isToSelf = equal(at(message, 0), front.me);
        const wasReceived = front.facts(input.name)(message.slice(1));
        return iff(union(derivations)(message), and([isToSelf, wasReceived]));
      }),
    });
    simulatesDetour(proof, before, input, { at: 'receiver', flags: forward.flags, repeats: false });
  }
  demand(originals.size === forwards.length, 'the relay does not send on every new channel');
  proof.claim({ lemma: 'faults', title: 'the relay never faults', goal: not(or(front.faults())) });
  // With hypotheses, the query about the faults of a role like Raft's exceeds the solver's budget.
  const isNamed = role.clauses.length <= NAMED_CLAUSES_MAX;
  product(step, role, [{ role: moved, originals, isNamed }]);
  return { roles: [role.name], channels: forwards.map(({ name }) => name) };
}

/**
 * The argument for a moved tail: the moved process maps each forwarded fact to messages, whatever
 * else is in its batch.
 */
export function tail(step: Step): Accounted {
  const { before, proof } = step;
  const { role, staying, moved } = cutOf(step);
  const forwards = addedChannels(step, [moved]);
  demandStateless(moved);
  const processes = [{ role: staying }];
  const related = relatedTicks(step, role, processes);
  const front = at(related.ticks, 0)(PARTITION);
  sameState(related, processes);

  const back = new Tail(step, moved, forwards);
  const senders = forwards.flatMap((forward) => {
    demand(!hasLattice(forward.columns), `\`${forward.name}\` merges its facts on arrival`);
    return front.derivations('send', forward.name).map((sender) => {
      const sent = union([sender]);
      proof.claim({
        lemma: 'forward',
        title: `\`${forward.name}\` stays within the member`,
        goal: all(messageSorts(front, forward.name), (message) =>
          implies(sent(message), equal(at(message, 0), front.me)),
        ),
      });
      return { forward, sender, facts: (fact: Fact) => sent([front.me, ...fact]) };
    });
  });
  back.handlesFactsAlone();
  const faults: Formula[] = [];
  for (const { forward, facts } of senders) {
    for (const clause of moved.clauses) {
      const causesFault: FactSet = (fact) =>
        and([facts(fact), ...back.withFact(forward, fact).faults([clause])]);
      faults.push(some(sortsOf(forward.columns), causesFault));
    }
  }
  noNewFaults(related, moved.name, faults);

  const isOld = (name: string): boolean => forwards.every((forward) => forward.name !== name);
  demand(sentBy([moved]).every(isOld), `\`${moved.name}\` sends on a new channel`);
  for (const name of sentBy([role, staying, moved]).filter(isOld)) {
    const channel = oldChannel(step, name);
    const direct = derivationsOf(() => front, 'send', name);
    // A forwarding clause and a moved clause together stand for one clause of the original.
    const composed: PerPartition<Derivation>[] = [];
    const detours = new Set<Channel>();
    for (const { forward, sender, facts } of senders) {
      for (const clause of clausesOf(moved, 'send', name)) {
        if (!namesReadBy(clause).includes(forward.name)) continue;
        const derivation: Derivation = {
          ...back.withBatch(forward, facts).derivation(clause),
          isEvent: sender.isEvent,
          clause: { ...clause, body: [...sender.clause.body, ...clause.body] },
        };
        composed.push(() => derivation);
        detours.add(forward);
      }
    }
    sameMessages(related, name, [...direct, ...composed]);
    const repeats = hidesRepeats(before, channel);
    for (const { flags } of detours) {
      simulatesDetour(proof, before, channel, { at: 'sender', flags, repeats });
    }
    if (composed.length > 0 && !repeats) back.sendsOnce(name, direct);
  }
  return { roles: [role.name], channels: forwards.map(({ name }) => name) };
}

/** The moved process of a tail cut. */
class Tail {
  readonly #step: Step;
  readonly #role: Role;
  readonly #forwards: readonly Channel[];

  constructor(step: Step, role: Role, forwards: readonly Channel[]) {
    this.#step = step;
    this.#role = role;
    this.#forwards = forwards;
  }

  /** Returns the tick that receives these facts of one forward, and nothing else. */
  withBatch(forward: Channel, facts: FactSet): Tick {
    return this.#receiving((name) => (name === forward.name ? facts : () => falsity));
  }

  withFact(forward: Channel, fact: Fact): Tick {
    return this.withBatch(forward, (each) => equalAll(each, fact));
  }

  /** Shows that the messages and faults of a batch are those of its facts, each received alone. */
  handlesFactsAlone(): void {
    const batch = this.#receiving((name) => arbitrary(`received ${name}`));
    const ofSomeFact = (holds: (alone: Tick) => Formula): Formula =>
      or(
        this.#forwards.map((forward) =>
          some(sortsOf(forward.columns), (fact) =>
            and([batch.facts(forward.name)(fact), holds(this.withFact(forward, fact))]),
          ),
        ),
      );
    for (const clause of this.#role.clauses) {
      const { relation } = clause.head;
      demand(!isAggregating(clause), `\`${this.#role.name}\` aggregates over a batch`);
      const sends = (tick: Tick): FactSet => union([tick.derivation(clause)]);
      const faults = (tick: Tick): Formula => or(tick.faults([clause]));
      this.#step.proof.claim({
        lemma: 'functional',
        title: `\`${this.#role.name}\` sends \`${relation}\` for each forwarded fact, in any batch`,
        goal: and([
          all(messageSorts(batch, relation), (message) =>
            iff(
              sends(batch)(message),
              ofSomeFact((alone) => sends(alone)(message)),
            ),
          ),
          implies(faults(batch), ofSomeFact(faults)),
        ]),
      });
    }
  }

  /**
   * Shows that a message determines its forwarded fact, and that none of the staying clauses
   * `direct` sends it. One message of the original then cannot become two.
   */
  sendsOnce(channel: string, direct: readonly PerPartition<Derivation>[]): void {
    const yields = (forward: Channel, fact: Fact, message: Fact): Formula =>
      union(this.withFact(forward, fact).derivations('send', channel))(message);
    const isOnlySource = (forward: Channel, fact: Fact, message: Fact): Formula => {
      const notDirect = direct.map((image) => not(mayDerive(image(PARTITION), message)));
      const noOtherFact = this.#forwards.map((other) =>
        all(sortsOf(other.columns), (second) => {
          const isSameFact = other === forward ? equalAll(fact, second) : falsity;
          return implies(yields(other, second, message), isSameFact);
        }),
      );
      return and([...notDirect, ...noOtherFact]);
    };
    const isUniqueOn = (forward: Channel, message: Fact): Formula =>
      all(sortsOf(forward.columns), (fact) =>
        implies(yields(forward, fact, message), isOnlySource(forward, fact, message)),
      );
    this.#step.proof.claim({
      lemma: 'one-sender',
      title: `each \`${channel}\` message comes from one forwarded fact`,
      goal: all(messageSorts({ program: this.#step.after }, channel), (message) =>
        and(this.#forwards.map((forward) => isUniqueOn(forward, message))),
      ),
      // The receiver may ignore duplicates.
      isSufficient: true,
    });
  }

  #receiving(batch: (forward: string) => FactSet): Tick {
    return new Tick(this.#step.after, this.#role, ({ relation }) => {
      const isForward = this.#forwards.some(({ name }) => name === relation);
      demand(isForward, `\`${this.#role.name}\` reads \`${relation}\`, which is not forwarded`);
      return batch(relation);
    });
  }
}

function demandStateless({ name, clauses, initial, timers }: Role): void {
  demand(
    clauses.every(({ kind }) => kind === 'send') && timers.length === 0,
    `\`${name}\` does more than forward messages`,
  );
  demand(
    clauses.every(({ body }) => body.every(({ kind }) => kind !== 'stable' && kind !== 'expired')),
    `\`${name}\` reads a disk or a delay`,
  );
  covered(
    initial.every(({ relation }) => clauses.every((each) => !namesReadBy(each).includes(relation))),
    `\`${name}\` reads initial facts`,
  );
}
