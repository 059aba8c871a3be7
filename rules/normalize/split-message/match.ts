/**
 * Finds a predicate that separates the readers of a channel, and gives the messages that satisfy it
 * their own channel.
 */

import { camelCase } from '../../../src/base/unused-name.ts';
import { type Atom, type Clause, type Literal, readsOf } from '../../../src/language/ir/clause.ts';
import { renameInClause, replaceClauses } from '../../../src/language/ir/edit.ts';
import { type Expression, variablesOf } from '../../../src/language/ir/expression.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import {
  conjunction,
  conjuncts,
  distinctExpressions,
  isConstant,
  isTriviallyTrue,
  sameExpression,
} from '../../../src/language/ir/predicate.ts';
import { printClause } from '../../../src/language/ir/print/clause.ts';
import { printExpression } from '../../../src/language/ir/print/expression.ts';
import type { Channel, Program } from '../../../src/language/ir/program.ts';
import { roleNamed } from '../../../src/language/ir/schema.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import type { ChannelImage } from '../../../src/proof/certify/witness.ts';
import type { FilterChange } from '../../shared/channel/channel-use.ts';
import {
  type ChannelUse,
  internalChannels,
  type Reader,
  sends,
} from '../../shared/channel/channel-use.ts';
import { wholeRoleView } from '../../shared/channel/encoding.ts';
import {
  predicateAtReader,
  predicateAtSender,
  predicatesOnMessage,
  withSendGuard,
} from '../../shared/channel/predicates.ts';
import { independentGroups } from '../../shared/cut.ts';

/** Messages that satisfy a predicate move to a new channel. */
export interface ChannelSplit extends FilterChange {
  /** The name of the new channel. */
  readonly apart: string;
  /** A Boolean expression over the channel's column names. */
  readonly isApart: Expression;
  /** What each of the two channels carries. */
  readonly images: readonly ChannelImage[];
}

/** The maximum number of predicates tried per channel. */
const GUESSES_MAX = 4;

/**
 * Makes up to two proposals per predicate. The first assumes that no sender sends both kinds. The
 * second divides each sender that might into two clauses.
 */
export function* proposeSplits(program: Program): Iterable<PassProposal<ChannelSplit>> {
  for (const use of internalChannels(program)) {
    const predicates = new Map(use.readers.map((each) => [each, predicatesOf(each, use.channel)]));
    // A reader without a predicate uses every kind.
    if (predicates.size < 2 || [...predicates.values()].some((each) => each.length === 0)) continue;
    for (const isApart of kindsOf([...predicates.values()]).slice(0, GUESSES_MAX)) {
      const takes = (each: Reader): boolean => testsAll(predicates.get(each) ?? [], isApart);
      const apartReaders = new Set(use.readers.filter(takes).map(({ clause }) => clause));
      const rest = use.readers.filter(({ clause }) => !apartReaders.has(clause));
      if (
        rest.length === 0 ||
        !rest.every((each) => sharesColumn(predicates.get(each) ?? [], isApart))
      ) {
        continue;
      }
      for (const isDivided of [false, true]) {
        const proposal = split(program, use, { isApart, apartReaders, isDivided });
        if (proposal !== null) yield proposal;
      }
    }
  }
}

/** Returns the predicates that a reader applies to every message that it reads. */
function predicatesOf({ clause, atoms }: Reader, channel: Channel): readonly Expression[] {
  return atoms
    .map((atom) => predicatesOnMessage(clause, atom, channel))
    .reduce((shared, each) =>
      shared.filter((one) => each.some((other) => sameExpression(one, other))),
    );
}

/**
 * Candidates are each reader's conjunction and each single predicate, which more readers may share.
 */
function kindsOf(predicates: readonly (readonly Expression[])[]): readonly Expression[] {
  return distinctExpressions([...predicates.map(conjunction), ...predicates.flat()]);
}

function testsAll(predicates: readonly Expression[], kind: Expression): boolean {
  return conjuncts(kind).every((each) => predicates.some((other) => sameExpression(each, other)));
}

/** Whether the predicates share a column with `kind`, which they need in order to contradict it. */
function sharesColumn(predicates: readonly Expression[], kind: Expression): boolean {
  const names = variablesOf(kind);
  return predicates.some((each) => variablesOf(each).some((name) => names.includes(name)));
}

interface Kind {
  readonly isApart: Expression;
  /** The clauses that read this kind. */
  readonly apartReaders: ReadonlySet<Clause>;
  /** Whether a clause that may send both kinds is divided in two. */
  readonly isDivided: boolean;
}

/**
 * Returns null if the split gains nothing: one kind is never sent, no sender needs dividing, or the
 * two groups of readers still share a relation.
 */
function split(
  program: Program,
  { channel, senders, readers }: ChannelUse,
  { isApart, apartReaders, isDivided }: Kind,
): PassProposal<ChannelSplit> | null {
  const reader = readers.find(({ clause }) => apartReaders.has(clause))?.clause.head.relation ?? '';
  const suffix = camelCase('', reader);
  const apart = freshName(program, `${channel.name}${suffix}`);
  const known = senders.map(({ clause }) => kindSent(clause, channel, isApart));
  if (isDivided && !known.includes('open')) return null;
  const renaming = new Map([[channel.name, apart]]);
  const sentApart = (clause: Clause): Clause => ({
    ...clause,
    head: { ...clause.head, relation: apart },
  });
  const changed = replaceClauses(program, (clause) => {
    const reading = apartReaders.has(clause) ? renameInClause(clause, renaming, new Map()) : clause;
    if (!sends(clause, channel.name)) return [reading];
    const kind = kindSent(clause, channel, isApart);
    if (kind === 'apart') return [sentApart(reading)];
    if (kind === 'rest' || !isDivided) return [reading];
    const others = withSendGuard(reading, channel, negation(isApart));
    const own = withSendGuard(reading, channel, isApart);
    return [others, { ...sentApart(own), id: `${clause.id}Apart` }];
  });
  const after = {
    ...changed,
    invariants: changed.invariants.map((each) => ({
      ...each,
      body: each.body.map((literal) => redirectLiteral(literal, channel, { isApart, apart })),
      conclusion: each.conclusion.map((literal) =>
        redirectLiteral(literal, channel, { isApart, apart }),
      ),
    })),
    channels: changed.channels.flatMap((each) =>
      each === channel ? [channel, { ...channel, name: apart }] : [each],
    ),
  };
  const sent = new Set(
    after.roles.flatMap((role) => role.clauses.map(({ head }) => head.relation)),
  );
  if (!sent.has(apart) || !sent.has(channel.name) || isTogether(after, channel, apart)) return null;
  const sendersOf = (...kinds: readonly KindOf[]): readonly string[] =>
    senders
      .filter((_, at) => kinds.includes(known[at] ?? 'open'))
      .map(({ clause }) => printClause(clause));
  const images = [
    { channel: channel.name, where: [negation(isApart)], neverSentBy: sendersOf('apart') },
    {
      channel: apart,
      where: [isApart],
      neverSentBy: isDivided ? sendersOf('rest') : sendersOf('rest', 'open'),
    },
  ];
  return {
    at: senders[0]?.role.name ?? channel.from,
    change: { channel: channel.name, apart, isApart, images, testedColumns: variablesOf(isApart) },
    after,
    summary: `moves \`${channel.name}\` messages with \`${printExpression(isApart)}\` to the new channel \`${apart}\``,
  };
}

/** Redirects an invariant's literal to the new channel if it is about the moved kind. */
function redirectLiteral(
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

/** Classifies syntactically which kind a clause sends. `open` means that it may send both. */
function kindSent(clause: Clause, channel: Channel, isApart: Expression): KindOf {
  if (withSendGuard(clause, channel, isApart) === clause) return 'apart';
  return isRefuted(predicateAtSender(clause, channel, isApart)) ? 'rest' : 'open';
}

/** Classifies an invariant's atom by its arguments. Returns null for atoms of other relations. */
export function kindWatched(atom: Atom, channel: Channel, isApart: Expression): KindOf | null {
  if (atom.relation !== channel.name) return null;
  const predicates = predicateAtReader(atom, channel, isApart);
  if (conjuncts(predicates).every(isTriviallyTrue)) return 'apart';
  return isRefuted(predicates) ? 'rest' : 'open';
}

/** Recognizes a conjunct that equates different constants, such as `1 == 0`. */
function isRefuted(expression: Expression): boolean {
  return conjuncts(expression).some(
    (each) =>
      each.kind === 'binary' &&
      each.operator === '==' &&
      isConstant(each.left) &&
      isConstant(each.right) &&
      !sameExpression(each.left, each.right),
  );
}

export function negation(of: Expression): Expression {
  return of.kind === 'binary' && of.operator === '=='
    ? { ...of, operator: '!=' }
    : { kind: 'unary', operator: '!', operand: of };
}

/** Whether the readers of the two channels still have to run on one process. */
function isTogether(program: Program, { name, to }: Channel, apart: string): boolean {
  const role = roleNamed(program, to);
  if (role === undefined) return true;
  const clauses = role.clauses.map((clause) => ({ clause }));
  return independentGroups({ view: wholeRoleView(program, role), clauses }).some((group) => {
    const read = new Set(group.flatMap(({ clause }) => readsOf(clause)));
    return read.has(name) && read.has(apart);
  });
}
