/** Messages of several kinds under one name: a kind that has readers of its own can have a channel of its own. */

import type { Atom, Clause, Literal } from '../../../src/ir/clause.ts';
import { type Expression, variablesOf } from '../../../src/ir/expression.ts';
import { printExpression } from '../../../src/ir/print-expression.ts';
import type { Channel, Program } from '../../../src/ir/program.ts';
import { roleNamed } from '../../../src/ir/schema.ts';
import { readsOf } from '../../../src/rewrite/part.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import {
  type ChannelUse,
  freshName,
  innerChannels,
  type Reader,
  replaceClauses,
  sends,
  wholeRole,
} from '../../shared/channel/channel-use.ts';
import {
  asRead,
  conditionsOn,
  conjunction,
  conjuncts,
  distinct,
  guarded,
  isConstant,
  isSame,
  isTrue,
  selected,
} from '../../shared/channel/select.ts';
import { renamed } from '../../shared/channel/share.ts';
import { independentGroups } from '../../shared/group.ts';

/** Kinds of messages of one channel that are put to the conditions of the rule. */
const GUESSES_MAX = 4;

/**
 * For each kind of message that some readers ask for: first as if no sender sent both, then with the clauses that may
 * divided in two.
 */
export function* splits(program: Program): Iterable<ProgramProposal> {
  for (const use of innerChannels(program)) {
    const asked = new Map(use.readers.map((each) => [each, askedBy(each, use.channel)]));
    // Who asks for nothing takes every kind.
    if (asked.size < 2 || [...asked.values()].some((each) => each.length === 0)) continue;
    for (const isApart of kindsOf([...asked.values()]).slice(0, GUESSES_MAX)) {
      const takes = (each: Reader): boolean => asksAll(asked.get(each) ?? [], isApart);
      const taking = new Set(use.readers.filter(takes).map(({ clause }) => clause));
      const rest = use.readers.filter(({ clause }) => !taking.has(clause));
      if (rest.length === 0 || !rest.every((each) => speaksOf(asked.get(each) ?? [], isApart))) {
        continue;
      }
      for (const isDivided of [false, true]) {
        const proposal = split(program, use, { isApart, taking, isDivided });
        if (proposal !== null) yield proposal;
      }
    }
  }
}

/** What a clause asks of every message that it reads. */
function askedBy({ clause, atoms }: Reader, channel: Channel): readonly Expression[] {
  return atoms
    .map((atom) => conditionsOn(clause, atom, channel))
    .reduce((shared, each) => shared.filter((one) => each.some((other) => isSame(one, other))));
}

/** All that a reader asks, and each condition by itself: others of its kind may ask for less. */
function kindsOf(asked: readonly (readonly Expression[])[]): readonly Expression[] {
  return distinct([...asked.map(conjunction), ...asked.flat()]);
}

function asksAll(asked: readonly Expression[], kind: Expression): boolean {
  return conjuncts(kind).every((each) => asked.some((other) => isSame(each, other)));
}

/** Nothing else can contradict it. */
function speaksOf(asked: readonly Expression[], kind: Expression): boolean {
  const names = variablesOf(kind);
  return asked.some((each) => variablesOf(each).some((name) => names.includes(name)));
}

interface Kind {
  readonly isApart: Expression;
  /** The clauses that read this kind. */
  readonly taking: ReadonlySet<Clause>;
  /** Whether a clause that may send both kinds becomes two. */
  readonly isDivided: boolean;
}

/** Null where nothing is won: one kind is never sent, nobody sends both, or the readers have something in common. */
function split(
  program: Program,
  { channel, senders, readers }: ChannelUse,
  { isApart, taking, isDivided }: Kind,
): ProgramProposal | null {
  const reader = readers.find(({ clause }) => taking.has(clause))?.clause.head.relation ?? '';
  const suffix = `${reader.charAt(0).toUpperCase()}${reader.slice(1)}`;
  const apart = freshName(program, `${channel.name}${suffix}`);
  const known = senders.map(({ clause }) => kindSent(clause, channel, isApart));
  if (isDivided && !known.includes('open')) return null;
  const renaming = new Map([[channel.name, apart]]);
  const sentApart = (clause: Clause): Clause => ({
    ...clause,
    head: { ...clause.head, relation: apart },
  });
  const changed = replaceClauses(program, (clause) => {
    const reading = taking.has(clause) ? renamed(clause, renaming, new Map()) : clause;
    if (!sends(clause, channel.name)) return [reading];
    const kind = kindSent(clause, channel, isApart);
    if (kind === 'apart') return [sentApart(reading)];
    if (kind === 'rest' || !isDivided) return [reading];
    const others = guarded(reading, channel, negation(isApart));
    const own = guarded(reading, channel, isApart);
    return [others, { ...sentApart(own), id: `${clause.id}Apart` }];
  });
  const after = {
    ...changed,
    invariants: changed.invariants.map((each) => ({
      ...each,
      body: each.body.map((literal) => watching(literal, channel, { isApart, apart })),
      conclusion: each.conclusion.map((literal) => watching(literal, channel, { isApart, apart })),
    })),
    channels: changed.channels.flatMap((each) =>
      each === channel ? [channel, { ...channel, name: apart }] : [each],
    ),
  };
  const sent = new Set(
    after.roles.flatMap((role) => role.clauses.map(({ head }) => head.relation)),
  );
  if (!sent.has(apart) || !sent.has(channel.name) || isTogether(after, channel, apart)) return null;
  return {
    at: senders[0]?.role.name ?? channel.from,
    change: { kind: 'split', channel: channel.name, apart, isApart },
    after,
    summary: `sends \`${channel.name}\` with \`${printExpression(isApart)}\` as \`${apart}\`, which has readers of its own`,
  };
}

/** An invariant about messages that are apart now. */
function watching(
  literal: Literal,
  channel: Channel,
  { isApart, apart }: { readonly isApart: Expression; readonly apart: string },
): Literal {
  if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
  const { atom } = literal;
  const isOfApart = kindWatched(atom, channel, isApart) === 'apart';
  return isOfApart ? { ...literal, atom: { ...atom, relation: apart } } : literal;
}

type KindOf = 'apart' | 'rest' | 'open';

/** What the clause sends as far as its arguments say. */
function kindSent(clause: Clause, channel: Channel, isApart: Expression): KindOf {
  if (guarded(clause, channel, isApart) === clause) return 'apart';
  return isRefuted(selected(clause, channel, isApart)) ? 'rest' : 'open';
}

/** Of which kind an invariant speaks, as far as its arguments say; null where it is about something else. */
export function kindWatched(atom: Atom, channel: Channel, isApart: Expression): KindOf | null {
  if (atom.relation !== channel.name) return null;
  const asked = asRead(atom, channel, isApart);
  if (conjuncts(asked).every(isTrue)) return 'apart';
  return isRefuted(asked) ? 'rest' : 'open';
}

/** `1 == 0`, among other conditions. */
function isRefuted(expression: Expression): boolean {
  return conjuncts(expression).some(
    (each) =>
      each.kind === 'binary' &&
      each.operator === '==' &&
      isConstant(each.left) &&
      isConstant(each.right) &&
      !isSame(each.left, each.right),
  );
}

export function negation(of: Expression): Expression {
  return of.kind === 'binary' && of.operator === '=='
    ? { ...of, operator: '!=' }
    : { kind: 'unary', operator: '!', operand: of };
}

/** Whether clauses that read one kind and clauses that read the other still have to run on one process. */
function isTogether(program: Program, { name, to }: Channel, apart: string): boolean {
  const role = roleNamed(program, to);
  if (role === undefined) return true;
  const clauses = role.clauses.map((clause) => ({ clause }));
  return independentGroups({ view: wholeRole(program, role), clauses }).some((group) => {
    const read = new Set(group.flatMap(({ clause }) => readsOf(clause)));
    return read.has(name) && read.has(apart);
  });
}
