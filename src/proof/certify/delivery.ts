/**
 * The obligation about messages in flight. It follows one arbitrary message, and counts its copies
 * in the original and in the plan (docs/explanations/arguments.md#messages-in-flight).
 */

import type { Channel, ChannelFlags, Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { boolSort, intSort } from '../smt/sort.ts';
import { someInteger } from './logic.ts';
import { demand, type Proof } from './proof.ts';

/** How the plan delays a channel's messages inside a member. */
export interface Detour {
  /** Whether the member is the receiver or the sender of the channel. */
  readonly at: 'receiver' | 'sender';
  /** The guarantees of the extra stage: an internal channel, or a buffer. */
  readonly flags: Pick<ChannelFlags, 'lossy' | 'duplicating'>;
  /** True if the plan may send again a message that the original has already sent. */
  readonly repeats: boolean;
  /** True if a correct plan may fail the obligation, for a reason that it does not model. */
  readonly isSufficient?: boolean;
}

/** The guarantees of a relation that buffers messages. */
export const buffered: Detour['flags'] = { lossy: false, duplicating: false };

/**
 * Checks whether nobody can observe that a message is sent again. A duplicating channel may deliver
 * it again anyway, and a history has only the first arrival of an output.
 */
export function hidesRepeats(program: Program, { flags, to }: Channel): boolean {
  return roleNamed(program, to)?.external === true ? !flags.bag : flags.duplicating;
}

/**
 * Checks that the original can match a plan that sends two equal messages as one. It must lose one
 * of them, or receive both in one batch.
 */
function checkMerging(program: Program, { name, flags, to }: Channel): void {
  demand(
    flags.lossy || roleNamed(program, to)?.sequential !== true,
    `equal \`${name}\` messages may merge, but \`${to}\` takes each in a tick of its own`,
  );
}

/** Shows that the original's channel can do whatever the channel and the detour do together. */
export function simulatesDetour(
  proof: Proof,
  program: Program,
  channel: Channel,
  detour: Detour,
): void {
  demand(!channel.flags.ordered, `\`${channel.name}\` is ordered, but its messages may overtake`);
  // A detour inside a sequential receiver is sequential too (frame.ts), so it merges nothing.
  if (detour.at === 'sender') checkMerging(program, channel);
  const { add, and, atMost, boolean, equal, implies, integer, less, or, subtract, variable } = smt;
  const [zero, one] = [integer(0), integer(1)];
  const count = (name: string): Term => variable(name, intSort);
  const [copies, first, second] = [count('original'), count('first stage'), count('second stage')];
  const [firstNext, secondNext] = [count('first stage, next'), count('second stage, next')];
  const wasSent = variable('was sent', boolSort);
  const batch = count('copies in the batch');
  const mayRepeat = hidesRepeats(program, channel);
  const { lossy } = channel.flags;
  const [early, late] =
    detour.at === 'receiver' ? [channel.flags, detour.flags] : [detour.flags, channel.flags];

  /** The simulation relation between the numbers of copies in flight in the two programs. */
  const related = (original: Term, plan: Term, sent: Formula): Formula =>
    and([
      atMost(zero, original),
      implies(less(zero, plan), sent),
      or([boolean(mayRepeat), atMost(plan, original)]),
      // Progress: a message that the original must deliver is still on its way in the plan.
      or([boolean(lossy), implies(less(zero, original), less(zero, plan))]),
    ]);
  // In the plan, a copy passes two stages: the channel and the detour, in the order of `at`.
  const becomes = (a: Term, b: Term): Formula => and([equal(firstNext, a), equal(secondNext, b)]);
  const takes = (stage: Term): Formula => and([atMost(one, batch), atMost(batch, stage)]);
  const more = (count: Term): Term => add([count, one]);
  const fewer = (count: Term): Term => subtract(count, one);
  // The original may lose copies silently only on a lossy channel.
  const keeps = (expected: Term) => (next: Term) =>
    lossy ? atMost(next, expected) : equal(next, expected);
  const simulated: Formula[] = [];
  /** Demands that the original can match a step of the plan, and that both stay related. */
  const simulate = (
    plan: Formula,
    original: (next: Term) => Formula,
    sent: Formula = wasSent,
  ): void => {
    const isMatched = someInteger((next) =>
      and([original(next), related(next, add([firstNext, secondNext]), sent)]),
    );
    simulated.push(implies(plan, isMatched));
  };
  const unchanged = keeps(copies);
  // The message is sent, or sent again.
  simulate(becomes(more(first), second), keeps(more(copies)), smt.truth);
  simulate(and([boolean(detour.repeats), wasSent, becomes(more(first), second)]), unchanged);
  // Copies that share a batch pass to the second stage as one.
  simulate(and([takes(first), becomes(subtract(first, batch), more(second))]), unchanged);
  // A stage loses a copy.
  simulate(and([boolean(early.lossy), takes(first), becomes(fewer(first), second)]), unchanged);
  simulate(and([boolean(late.lossy), takes(second), becomes(first, fewer(second))]), unchanged);
  // A stage duplicates a copy.
  const earlyDuplicates = boolean(early.duplicating && !channel.flags.duplicating);
  const lateDuplicates = boolean(late.duplicating && !channel.flags.duplicating);
  simulate(and([earlyDuplicates, takes(first), becomes(more(first), second)]), unchanged);
  simulate(and([lateDuplicates, takes(second), becomes(first, more(second))]), unchanged);
  // The receiver gets the message in both programs.
  const delivers = and([takes(second), becomes(first, subtract(second, batch))]);
  if (mayRepeat) simulate(delivers, (next) => and([wasSent, atMost(next, copies)]));
  else simulate(delivers, (next) => less(next, copies));
  // The member crashes and loses the detour. The original loses only messages addressed to it.
  if (detour.at === 'receiver') {
    const crashes = and([
      atMost(zero, firstNext),
      atMost(firstNext, first),
      equal(secondNext, zero),
    ]);
    simulate(crashes, (next) => atMost(next, copies));
  } else simulate(becomes(zero, second), unchanged);
  proof.claim({
    lemma: 'in-flight',
    title: `the original can delay, lose and repeat \`${channel.name}\` as the plan does, also in a crash`,
    goal: and(simulated),
    given: [
      {
        text: 'the copies in flight are related',
        formula: and([
          atMost(zero, first),
          atMost(zero, second),
          related(copies, add([first, second]), wasSent),
        ]),
      },
    ],
    isSufficient: detour.isSufficient ?? false,
  });
}
