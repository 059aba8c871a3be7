/**
 * The side conditions shared by the cuts that use batches. They examine the original clauses, not
 * the generated protocol.
 */

import {
  type Component,
  namesOf,
  readersOf,
  referencesOf,
} from '../../../src/language/analysis/component.ts';
import { eventClause, eventRelations } from '../../../src/language/analysis/events.ts';
import type { Clause, HeadArgument } from '../../../src/language/ir/clause.ts';
import type { Channel } from '../../../src/language/ir/program.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import type { Condition, Match, Proposal } from '../../../src/optimizer/rewrite/rule.ts';
import { no, noBecauseOf, yes } from '../../../src/proof/prove/condition-result.ts';
import { asComponent } from '../cut.ts';

/**
 * The moved component reads nothing that the staying one derives, and shares no input with it. With
 * two deliveries of one channel, a client could see the effect of a message on one process and its
 * absence on the other.
 */
export const moveIndependent: Condition = {
  name: 'independent(move, stay)',
  holds: (match) => {
    const { component, moved, rest, shared: replicated } = sidesOf(match);
    const read = new Set(moved.flatMap((clause) => referencesOf(component, clause)));
    const derived = new Set(moved.map((clause) => clause.head.relation));
    const foreign = rest.flatMap((clause) => [
      ...(clause.kind === 'send' ? [] : [clause.head.relation]),
      ...referencesOf(component, clause).filter((name) => !derived.has(name)),
    ]);
    const shared = foreign.find((name) => read.has(name) && !replicated.includes(name));
    if (shared === undefined) return yes();
    return no(`both components need \`${shared}\``);
  },
};

/**
 * Existence dependency: the moved component produces deltas and messages only in ticks with input.
 * With `out@c(x) :~ ready(x)` over persistent facts, a held message would be sent a second time
 * when the hold ends.
 */
export const deltasRequireInput: Condition = {
  name: 'existence',
  holds: (match) => {
    const { component, moved, crossing } = sidesOf(match);
    const silent = eventRelations(component);
    const persistent = crossing.find((name) => !silent.has(name));
    if (persistent !== undefined) {
      return no(
        `\`${persistent}\` may hold in a tick without input, so it cannot be sent as a delta`,
      );
    }
    const late = moved.find((clause) => clause.kind === 'send' && !eventClause(component, clause));
    if (late !== undefined) {
      return no(
        `\`${late.head.relation}\` is sent when \`${late.id}\` becomes true, without an input`,
      );
    }
    return yes();
  },
};

/**
 * The moved component sends only on lossy channels, because a crash can lose its outputs after the
 * staying component has completed its share of the tick. No channel is sent by both sides, which
 * could duplicate a message.
 */
export const mayBeLost: Condition = {
  name: 'may-be-lost',
  holds: (match) => {
    const { moved, rest } = sidesOf(match);
    const sent = sentBy(match, moved);
    const reliable = sent.find((channel) => !channel.flags.lossy);
    if (reliable !== undefined)
      return noBecauseOf(
        reliable,
        'lossy',
        `\`${reliable.name}\` is reliable, but a crash could lose its messages`,
      );
    const staying = new Set(sentBy(match, rest).map((channel) => channel.name));
    const both = sent.find((channel) => staying.has(channel.name));
    if (both !== undefined) return no(`\`${both.name}\` would be sent by both components`);
    return yes();
  },
};

/**
 * The outputs of the moved component tolerate being held back. Held messages are released together,
 * so they lose their order, and equal messages merge. A crash loses them. A default or an index
 * cannot be computed for a buffer, whose facts also have the number of a batch.
 */
export const mayBeHeldBack: Condition = {
  name: 'may-be-held-back',
  holds: (match) => {
    const { moved } = sidesOf(match);
    const needsGroups = (arg: HeadArgument): boolean =>
      arg.kind === 'index' || (arg.kind === 'aggregate' && arg.fallback !== null);
    const ranked = moved.find(({ kind, head }) => kind === 'send' && head.args.some(needsGroups));
    if (ranked !== undefined) return no(`\`${ranked.id}\` sends a default or an index`);
    const sent = sentBy(match, moved);
    const ordered = sent.find((channel) => channel.flags.ordered);
    if (ordered !== undefined)
      return noBecauseOf(ordered, 'ordered', `\`${ordered.name}\` is declared \`ordered\``);
    const bag = sent.find((channel) => channel.flags.bag);
    if (bag !== undefined)
      return noBecauseOf(bag, 'bag', `\`${bag.name}\` is declared \`bag\`, so duplicates matter`);
    return mayBeLost.holds(match);
  },
};

function sentBy({ site }: Match, clauses: readonly Clause[]): readonly Channel[] {
  const channels = new Map(site.program.channels.map((each) => [each.name, each]));
  return clauses.flatMap(({ kind, head }) => {
    const channel = channels.get(head.relation);
    return kind === 'send' && channel !== undefined ? [channel] : [];
  });
}

/**
 * The moved component has no durable relation, because after a crash its disk could disagree with
 * the staying component. With a moved `durable seen(x)` and a staying `known(x) :- alarm(x)`, a
 * restart could show one without the other.
 */
export const nothingOnDisk: Condition = {
  name: 'nothing-on-disk',
  holds: (match) => {
    const { moved } = sidesOf(match);
    const heads = new Set(moved.map((clause) => clause.head.relation));
    const durable = match.site.role.relations.find((each) => each.durable && heads.has(each.name));
    if (durable === undefined) return yes();
    return no(`\`${durable.name}\` is on disk`);
  },
};

/** The sides of proposals for which they cannot be recovered from clause ids. */
const registeredSides = new WeakMap<Proposal, CutSides>();

/** Records the sides of a proposal whose staying component also gets rewritten moved clauses. */
export function registerSides(proposal: Proposal, sides: CutSides): void {
  registeredSides.set(proposal, sides);
}

/** The original clauses on each side of a cut. */
export interface CutSides {
  readonly component: Component;
  readonly moved: readonly Clause[];
  readonly rest: readonly Clause[];
  /** The relations that moved clauses derive and staying clauses read. */
  readonly crossing: readonly string[];
  /** The replicated channels and relations that both sides read. */
  readonly shared: readonly string[];
}

/** Returns the sides of a match, in terms of the clauses before the cut. */
export function sidesOf({ site, stay, proposal }: Match): CutSides {
  const known = registeredSides.get(proposal);
  if (known !== undefined) return known;
  const staying = new Set(stay.component.clauses.map((clause) => clause.id));
  return sidesBy(site, (clause) => !staying.has(clause.id));
}

/** Splits the clauses of a component by a predicate. The `replicable` names never cross the cut. */
export function sidesBy(
  site: ComponentView,
  isMoved: (clause: Clause) => boolean,
  replicable: ReadonlySet<string> = new Set(),
): CutSides {
  const component = asComponent(site);
  const moved = site.component.clauses.filter(isMoved);
  const rest = site.component.clauses.filter((clause) => !isMoved(clause));
  const readers = readersOf(component);
  const isRead = (name: string): boolean =>
    readers.get(name)?.some((clause) => !isMoved(clause)) === true;
  const names = namesOf(component);
  const derived = moved.flatMap(({ kind, head }) => (kind === 'send' ? [] : [head.relation]));
  const crossing = [...new Set(derived)].filter(
    (name) => names.get(name)?.kind === 'relation' && isRead(name) && !replicable.has(name),
  );
  const used = new Set(moved.flatMap((clause) => referencesOf(component, clause)));
  const shared = [...used].filter((name) => replicable.has(name) && isRead(name));
  return { component, moved, rest, crossing, shared };
}
