/** The end of a reaction (reaction.ts): nothing can stop it any more, and facts come into the tables and go. */

import { comingOf } from '../clause-text.ts';
import type { Brought } from '../join-text.ts';
import type { ModuleContext } from '../module-context.ts';
import { block, type Lines } from '../text.ts';
import { carriersOf, goalsAbout } from './at-rest.ts';
import type { Followers } from './followers.ts';
import { giveUp } from './locals.ts';
import { dropText } from './log-text.ts';
import { type Loss, lostText } from './lost-text.ts';
import { type Sweep, sweepBlocks, sweepText } from './sweep.ts';

/** A fact that the next tick begins with, as `Brought` is one of this tick. */
export interface Change extends Brought {
  readonly slot: number;
}

export interface Changes {
  readonly comes: readonly Change[];
  /** Facts that aren't carried on. */
  readonly losses: readonly Loss[];
}

/** The end of the tick, and all that follows from it. */
export function endText(
  context: ModuleContext,
  followers: Followers,
  all: Changes,
  sweeps: readonly Sweep[],
): Lines {
  const blocked = all.comes.flatMap(({ slot, when }) => {
    const reasons = followers.blocks(slot, comingOf(all.comes));
    return reasons.map((reason) => `if (${when} && ${reason}) ${giveUp}`);
  });
  const unswept = sweeps
    .flatMap((sweep) => sweepBlocks(context, sweep))
    .map((reason) => `if (${reason}) ${giveUp}`);
  const { slots, clashes } = inTurn(context, all);
  for (const slot of [...slots, ...sweeps.map(({ keeps }) => keeps.slot)]) followers.follow(slot);
  const changes = slots.flatMap((slot) => {
    const { id, tail } = context.join.tableOf(slot);
    const its = {
      comes: all.comes.filter((change) => change.slot === slot),
      losses: all.losses.filter(({ plan }) => plan.slot === slot),
    };
    if (tail !== null && its.losses.length === 0) {
      return its.comes.map(
        ({ when, values }) => `if (${when}) append_${id}(${values.join(', ')});`,
      );
    }
    return block(`of_${id}:`, [
      ...(followers.canReplace(slot) ? inPlace(context, id, its) : []),
      ...oneByOne(context, id, its),
    ]);
  });
  const swept = sweeps.flatMap((sweep) => sweepText(context, sweep));
  return [...blocked, ...unswept, ...clashes, 'turnOver();', ...swept, ...changes];
}

/**
 * The changes are of one moment, and are made one after the other. What a relation carries must be decided from the state as it
 * was, so it is changed before those that its clauses read. Where two wait for each other and both change, `clashes` gives up.
 */
function inTurn(
  { plan }: ModuleContext,
  { comes, losses }: Changes,
): { readonly slots: readonly number[]; readonly clashes: Lines } {
  const changes = [
    ...losses.map((loss) => ({ slot: loss.plan.slot, when: loss.brought.when })),
    ...comes,
  ];
  const whenOf = comingOf(changes);
  const waiting = new Set(changes.map(({ slot }) => slot));
  const carriers = [...waiting].flatMap((slot) => carriersOf(plan, slot));
  const readers = new Map(
    Array.from(waiting, (slot) => {
      const its = carriers.filter((each) => each.slot !== slot && goalsAbout(plan, each, slot) > 0);
      return [slot, [...new Set(its.map((each) => each.slot))]];
    }),
  );
  const readersOf = (slot: number): readonly number[] =>
    (readers.get(slot) ?? []).filter((other) => waiting.has(other));
  const slots: number[] = [];
  const clashes: string[] = [];
  while (waiting.size > 0) {
    const next = [...waiting].reduce((a, b) => (readersOf(b).length < readersOf(a).length ? b : a));
    for (const other of readersOf(next))
      clashes.push(`if ((${whenOf(next)}) && (${whenOf(other)})) ${giveUp}`);
    slots.push(next);
    waiting.delete(next);
  }
  return { slots, clashes };
}

/** The only fact of a table goes and one comes: its record stays, and says the new one. */
function inPlace(context: ModuleContext, id: string, { comes, losses }: Changes): Lines {
  const [come, ...others] = comes;
  if (come === undefined || others.length > 0) return [];
  const replace = (record: string): string =>
    `if (${record}.l !== T) { ${context.join.tableOf(come.slot).replace}(${[record, ...come.values].join(', ')}); break of_${id}; }`;
  return losses.flatMap((loss) =>
    block(`if (${come.when} && N_${id} === 1)`, lostText(context, loss, replace)),
  );
}

function oneByOne(context: ModuleContext, id: string, { comes, losses }: Changes): Lines {
  const go = (record: string): string =>
    [...comes.map((_, at) => `if (${record} !== come${at})`), `go_${id}(${record});`].join(' ');
  return [
    ...comes.map(
      ({ when, values }, at) =>
        `const come${at} = ${when} ? come_${id}(${values.join(', ')}) : null;`,
    ),
    ...losses.flatMap((loss) => [...dropText(context, loss), ...lostText(context, loss, go)]),
  ];
}
