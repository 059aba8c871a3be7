/** The side conditions of `normalize/push-semi-join` that the solver proves. */

import { defined } from '../../../src/base/assert.ts';
import { type Atom, type Literal, presentAtoms } from '../../../src/language/ir/clause.ts';
import { type Expression, substitute as substituted } from '../../../src/language/ir/expression.ts';
import { keyColumn } from '../../../src/language/ir/partition-key.ts';
import type { PassCondition, PassMatch } from '../../../src/optimizer/rewrite/rule.ts';
import { showAtoms } from '../../../src/proof/prove/encode/relational.ts';
import * as smt from '../../../src/proof/smt/build.ts';
import type { Term, Variable } from '../../../src/proof/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/proof/smt/obligation.ts';
import { substitute, substitution } from '../../../src/proof/smt/substitute.ts';
import type { LocatedClause } from '../../shared/channel/channel-use.ts';
import { changedChannel } from '../../shared/channel/channel-use.ts';
import { bodyHolds, encodeInRole, withoutWildcards } from '../../shared/channel/encoding.ts';
import type { SemiJoin } from './match.ts';

/** A reader uses a message only if the message joins a row of the table. */
export const readersJoin: PassCondition<SemiJoin> = {
  name: 'every-reader-asks',
  holds: (match) => {
    const { channel, readers } = changedChannel(match);
    return {
      kind: 'ask',
      obligations: readers.flatMap((place) =>
        presentAtoms(withoutWildcards(place.clause, channel), channel.name).map((atom) =>
          readerJoins(match, place, atom),
        ),
      ),
    };
  },
};

/** The reader's own table atoms are the only rows known to exist, so one of them must match. */
function readerJoins(
  match: PassMatch<SemiJoin>,
  { role, clause }: LocatedClause,
  message: Atom,
): Obligation {
  const { channel } = changedChannel(match);
  const { of, args } = match.change.row;
  const reader = withoutWildcards(clause, channel);
  const own = encodeInRole(match.before, role, reader);
  const row = { relation: of.name, args: args.map((_, at) => keyColumn(at)), at: null };
  const withJoin = encodeInRole(match.before, role, {
    ...reader,
    body: [...reader.body, { kind: 'atom', atom: row }, ...joinConditions(match, message)],
  });
  const columns = defined(withJoin.body.at(-1), 'the row is the last atom').args;
  const conditions = withJoin.conditions.slice(own.conditions.length);
  const rows = own.body.filter(({ relation }) => relation.name === of.name);
  const matches = rows.map((known) => {
    const values = columns.flatMap((column, at): readonly (readonly [Variable, Term])[] =>
      column.kind === 'variable'
        ? [[column, defined(known.args[at], 'both rows belong to one table')]]
        : [],
    );
    return smt.and(conditions.map(({ formula }) => substitute(formula, substitution(values))));
  });
  return obligation({
    rule: 'normalize/push-semi-join',
    lemma: 'every-reader-asks',
    title: `${clause.id} uses only the \`${channel.name}\` messages that are still sent`,
    hypotheses: [],
    goal: smt.implies(bodyHolds(own), smt.or(matches)),
    show: showAtoms(own.body, ''),
  });
}

/** Returns the conditions under which the message joins a row, over the row's columns. */
function joinConditions(match: PassMatch<SemiJoin>, message: Atom): readonly Literal[] {
  const { channel } = changedChannel(match);
  const { args, conditions } = match.change.row;
  const given = new Map<string, Expression>();
  for (const [at, arg] of args.entries()) {
    if (arg.kind === 'variable' && !given.has(arg.name)) given.set(arg.name, keyColumn(at));
  }
  for (const [at, { name }] of channel.columns.entries()) {
    given.set(name, defined(message.args[at], 'checked arity'));
  }
  const equations = args.flatMap((arg, at): readonly Expression[] => {
    const [left, right] = [keyColumn(at), substituted(arg, given)];
    return arg.kind === 'wildcard' ? [] : [{ kind: 'binary', operator: '==', left, right }];
  });
  return [...equations, ...conditions.map((each) => substituted(each, given))].map(
    (expression): Literal => ({ kind: 'condition', expression }),
  );
}
