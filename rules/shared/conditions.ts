/**
 * The side conditions that rules of several families share, and helpers for writing conditions. A
 * condition decides whether a match is sound and explains its result.
 */

import { repeatUntilStable } from '../../src/base/collections.ts';
import { canonicalJson } from '../../src/base/digest.ts';
import { memoized } from '../../src/base/memoized.ts';
import { quotedList } from '../../src/base/quoted.ts';
import { type Component, referencesOf } from '../../src/language/analysis/component.ts';
import { duplicateInsensitive } from '../../src/language/analysis/delivery.ts';
import { type Finding, HOLDS } from '../../src/language/analysis/finding.ts';
import { independent, mutuallyIndependent } from '../../src/language/analysis/independence.ts';
import { atomsOf, type Clause, readsOf } from '../../src/language/ir/clause.ts';
import { type Expression, substitute, WILDCARD } from '../../src/language/ir/expression.ts';
import { keyExpression } from '../../src/language/ir/partition-key.ts';
import type { Channel, Program, Role } from '../../src/language/ir/program.ts';
import { channelNamed, roleNamed } from '../../src/language/ir/schema.ts';
import { type ComponentView, externalInputs } from '../../src/optimizer/rewrite/component-view.ts';
import type { Policy } from '../../src/optimizer/rewrite/language.ts';
import type { Condition, Match } from '../../src/optimizer/rewrite/rule.ts';
import {
  type ConditionResult,
  no,
  noBecauseOf,
  yes,
} from '../../src/proof/prove/condition-result.ts';
import type { Obligation } from '../../src/proof/smt/obligation.ts';
import { asComponent } from './cut.ts';

/** No sender outside the program has to learn a new address. */
export const redirectable: Condition = {
  name: 'redirectable',
  holds: ({ move }) => {
    const [external] = externalInputs(move);
    if (external === undefined) return yes();
    return no(`clients send \`${external}\` and cannot be redirected`);
  },
};

/**
 * Neither component reads what the other reads or derives. Shared inputs matter too: after the cut,
 * `o@c(x) :~ in(x)` could answer before the other process has received `in(x)`.
 */
export const mutualIndependence: Condition = {
  name: 'mutually-independent',
  holds: (match) => {
    const [stay, move] = bothSides(match);
    const verdict = mutuallyIndependent(stay, move);
    if (verdict.kind === 'independent') return yes();
    return no(describeSharing(verdict.shared, verdict.consumed));
  },
};

/**
 * The staying component neither reads what the moved one derives nor shares a reference with it.
 */
export const stayIndependent: Condition = {
  name: 'independent(stay, move)',
  holds: (match) => {
    const [stay, move] = bothSides(match);
    const verdict = independent(stay, move);
    if (verdict.kind === 'independent') return yes();
    return no(describeSharing(verdict.shared, verdict.consumed));
  },
};

/**
 * Every `ordered` channel keeps a single sending and a single receiving process, because two
 * processes of a member have no common order. Its messages must not pass through forwards either,
 * which can overtake each other: `put(1)` and `put(2)` could be sent on as `copy(2)`, `copy(1)`.
 */
export const keepsOrder: Condition = {
  name: 'keeps-order',
  holds: (match) => {
    const ordered = match.site.program.channels.filter((channel) => channel.flags.ordered);
    const touched = ordered.find((channel) => mayReorder(match, channel));
    if (touched === undefined) return yes();
    return noBecauseOf(
      touched,
      'ordered',
      `\`${touched.name}\` is declared \`ordered\`, but separate processes have no common order`,
    );
  },
};

function mayReorder(match: Match, channel: Channel): boolean {
  const { site, move, stay, proposal } = match;
  if (proposal.kind === 'partition') return isRead(site, channel.name) || sends(site, channel);
  if (proposal.relayed.includes(channel.name)) return true;
  if (sends(move, channel) && sends(stay, channel)) return true;
  const forwardsBindings = proposal.forwards.some(({ relays }) => relays === null);
  return forwardsBindings && lateSends(match).some(({ head }) => head.relation === channel.name);
}

/**
 * A process with a disk sends no message of the original to another process of its member. With
 * `log(k) :- put(k)` and `hop@me(k) :~ put(k)`, the receiver could answer `hop` although a crash
 * then loses `log(k)` (docs/explanations/arguments.md#real-crashes).
 */
export const ownMessagesStay: Condition = {
  name: 'own-messages-stay',
  holds: ({ stay, move, proposal }) => {
    const staysInPartition = (clause: Clause): boolean =>
      proposal.kind === 'partition' && keepsKey(clause, proposal.policy);
    const isForOwnRole = ({ head }: Clause): boolean =>
      stay.program.channels.some(
        ({ name, to }) => name === head.relation && to === stay.component.role,
      );
    const between = [...sendsFromDisk(stay, move), ...sendsFromDisk(move, stay)];
    const first = between.find((clause) => isForOwnRole(clause) && !staysInPartition(clause));
    if (first === undefined) return yes();
    return no(
      `another process could receive \`${first.head.relation}\` before its cause is on disk`,
    );
  },
};

/** Returns the clauses by which a component with a disk may send to `to` in its own member. */
function sendsFromDisk(from: ComponentView, to: ComponentView): readonly Clause[] {
  if (!from.role.relations.some(({ durable }) => durable)) return [];
  return from.component.clauses.filter(
    (each) => each.kind === 'send' && isRead(to, each.head.relation) && mayAddressSelf(each),
  );
}

/** Checks whether the head has the same partitioning key as an atom of the body. */
function keepsKey(clause: Clause, policy: Policy): boolean {
  const keyOf = (name: string, args: readonly Expression[]): string => {
    const columns = new Map(args.map((arg, index) => [`#${index}`, arg]));
    const key = policy[name]?.map((term) => substitute(keyExpression(term, []), columns));
    return canonicalJson(key ?? name);
  };
  const headArgs = clause.head.args.map((arg) => (arg.kind === 'plain' ? arg.value : WILDCARD));
  const headKey = keyOf(clause.head.relation, headArgs);
  return atomsOf(clause).some((atom) => keyOf(atom.relation, atom.args) === headKey);
}

/** Every relation that is read is derived on only one side of the cut. */
export const ownsState: Condition = {
  name: 'owns-its-state',
  holds: ({ stay, move, site, proposal }) => {
    if (proposal.kind === 'partition') return yes();
    const own = new Set(site.role.relations.map((relation) => relation.name));
    const derived = new Set(stay.component.clauses.map((clause) => clause.head.relation));
    const both = move.component.clauses.find(
      ({ head }) =>
        derived.has(head.relation) && own.has(head.relation) && isRead(site, head.relation),
    );
    if (both === undefined) return yes();
    return no(`\`${both.head.relation}\` would be derived in two places`);
  },
};

/**
 * Late messages go on lossy channels, because a crash loses the forwards in flight. A client could
 * otherwise receive the staying `stored@c(x) :~ put(c, x)` but never the moved
 * `told@c(x) :~ known(x)`. Forwarding from disk does not help: the fact may have been deleted, and
 * the member may never restart.
 */
export const lateSendsMayBeLost: Condition = {
  name: 'may-be-lost',
  holds: (match) => {
    const sent = new Set(lateSends(match).map(({ head }) => head.relation));
    const reliable = match.site.program.channels.find(
      ({ name, flags }) => sent.has(name) && !flags.lossy,
    );
    if (reliable === undefined) return yes();
    return noBecauseOf(
      reliable,
      'lossy',
      `\`${reliable.name}\` is reliable, but a crash could lose its messages`,
    );
  },
};

/** Checks that nobody can observe a message that the plan sends more often than the original. */
export function repeatsUnobservable(base: Program, channel: Channel, view: ComponentView): Finding {
  // Clients of a `bag` count the duplicates that the program sends, whatever the network does.
  if (channel.flags.duplicating && !channel.flags.bag) return HOLDS;
  return duplicateInsensitive(wholeProgram(base, channel, view), channel);
}

/**
 * Returns a program that contains all readers of the channel. That is the base program for a
 * declared channel, because a view has only some clauses of its role, and the view's program for a
 * generated one.
 */
export function wholeProgram(base: Program, channel: Channel, view: ComponentView): Program {
  return channelNamed(base, channel.name) === undefined ? view.program : base;
}

/** Returns the ids of the role's other original clauses that send on the clause's channel. */
export function otherSenders(base: Program, role: string, clause: Clause): readonly string[] {
  return (roleNamed(base, role)?.clauses ?? [])
    .filter(({ kind, head }) => kind === 'send' && head.relation === clause.head.relation)
    .map(({ id }) => id)
    .filter((id) => id !== clause.id);
}

/** Rejects a cut that separates a clause from `others`, which may send the same message. */
export function sentTwice(
  channel: Channel,
  clause: Clause,
  others: readonly string[],
): ConditionResult {
  return noBecauseOf(
    channel,
    'repeats',
    `\`${clause.id}\` and ${quotedList(others)} may send one \`${channel.name}\` in one tick, which its reader would get twice`,
  );
}

/** Returns both sides as components of one role that contains the clauses of both. */
function bothSides({ stay, move }: Match): readonly [Component, Component] {
  const role: Role = {
    ...stay.role,
    relations: [...new Set([...stay.role.relations, ...move.role.relations])],
    timers: [...new Set([...stay.role.timers, ...move.role.timers])],
    initial: [...new Set([...stay.role.initial, ...move.role.initial])],
    clauses: [...stay.component.clauses, ...move.component.clauses],
  };
  const roles = stay.program.roles.map((each) => (each.name === role.name ? role : each));
  const program = { ...stay.program, roles };
  return [
    { program, role, clauses: stay.component.clauses },
    { program, role, clauses: move.component.clauses },
  ];
}

function sends(view: ComponentView, channel: Channel): boolean {
  return view.component.clauses.some((clause) => clause.head.relation === channel.name);
}

/** Checks whether some clause of the view mentions the relation or channel in an atom. */
function isRead(view: ComponentView, relation: string): boolean {
  return view.component.clauses.some((clause) => readsOf(clause).includes(relation));
}

function describeSharing(shared: readonly string[], consumed: readonly string[]): string {
  const phrases: string[] = [];
  if (shared.length > 0) phrases.push(`both components read ${quotedList(shared)}`);
  if (consumed.length > 0)
    phrases.push(`one component reads ${quotedList(consumed)}, which the other derives`);
  return phrases.join('; ');
}

/**
 * Returns the clauses whose results a cut delays: the whole moved component, and the staying
 * clauses downstream of a forward from it. Most cuts have no such forward. Empty components are
 * omitted.
 */
export const lateComponents: (match: Match) => readonly Component[] = memoized(({ stay, move }) => {
  const downstream = downstreamClauses(asComponent(stay), internalSends(move));
  return [asComponent(move), { ...asComponent(stay), clauses: downstream }].filter(
    ({ clauses }) => clauses.length > 0,
  );
});

/** Returns the delayed clauses that send on a channel which existed before the cut. */
export function lateSends(match: Match): readonly Clause[] {
  const known = new Set(match.site.program.channels.map(({ name }) => name));
  return lateComponents(match).flatMap(({ clauses }) =>
    clauses.filter(({ kind, head }) => kind === 'send' && known.has(head.relation)),
  );
}

/** Returns the channels on which the component sends to its own role. */
function internalSends({ component, program }: ComponentView): readonly string[] {
  const { role, clauses } = component;
  const sent = clauses.filter(({ kind }) => kind === 'send').map(({ head }) => head.relation);
  return sent.filter((name) => {
    const channel = channelNamed(program, name);
    return channel?.from === role && channel.to === role;
  });
}

/** Returns the clauses that depend on one of the names, directly or transitively. */
function downstreamClauses(component: Component, names: readonly string[]): readonly Clause[] {
  const reached = new Set(names);
  const found = new Set<Clause>();
  repeatUntilStable(found, () => {
    for (const clause of component.clauses) {
      if (!referencesOf(component, clause).some((name) => reached.has(name))) continue;
      found.add(clause);
      if (clause.kind !== 'send') reached.add(clause.head.relation);
    }
  });
  return component.clauses.filter((clause) => found.has(clause));
}

const lemmaCache = new WeakMap<Clause, Map<string, readonly Obligation[]>>();

/**
 * Caches the lemmas of a clause, which occurs in many candidate components. `cacheKey` must cover
 * everything besides the clause that the lemmas depend on.
 */
export function cachedLemmas(
  clause: Clause,
  cacheKey: string,
  make: () => readonly Obligation[],
): readonly Obligation[] {
  const known = lemmaCache.get(clause) ?? new Map<string, readonly Obligation[]>();
  lemmaCache.set(clause, known);
  const found = known.get(cacheKey) ?? make();
  known.set(cacheKey, found);
  return found;
}

/** Checks whether a sending clause can address its own member. It cannot if it tests `to != me`. */
function mayAddressSelf({ head: { destination }, body }: Clause): boolean {
  if (destination?.kind !== 'variable') return true;
  const isDestination = (term: Expression): boolean =>
    term.kind === 'variable' && term.name === destination.name;
  const excludesSelf = (test: Expression): boolean => {
    if (test.kind !== 'binary' || test.operator !== '!=') return false;
    const sides = [test.left, test.right];
    return sides.some(isDestination) && sides.some(({ kind }) => kind === 'me');
  };
  return !body.some((literal) => literal.kind === 'condition' && excludesSelf(literal.expression));
}
