/** The lemmas of semi-joins before a channel: nobody misses what is kept back, and nothing else is. */

import { defined, invariant } from '../../../src/base/assert.ts';
import { type Atom, type Literal, presentAtoms } from '../../../src/ir/clause.ts';
import { type Expression, substitute as substituted } from '../../../src/ir/expression.ts';
import { keyColumn } from '../../../src/ir/key.ts';
import { showAtoms } from '../../../src/prove/encode/relational.ts';
import type { JoinedRow } from '../../../src/rewrite/program-change.ts';
import type { ProgramCondition, ProgramMatch } from '../../../src/rewrite/rule.ts';
import * as smt from '../../../src/smt/build.ts';
import type { Term, Variable } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import { substitute, substitution } from '../../../src/smt/substitute.ts';
import { type Place, wholeRole } from '../../shared/channel/channel-use.ts';
import { usedBefore } from '../../shared/channel/conditions.ts';
import { changed, encoded, roleAfter, withoutWildcards } from '../../shared/channel/lemmas.ts';
import { trimmed } from '../../shared/channel/project.ts';
import { bodyHolds, sameBindings } from '../../shared/cut-lemma.ts';
import { literalsOf, tableIn } from './semi-join.ts';

/** Where a clause makes anything of a message, there is a row of its table that the message joins. */
export const readersJoin: ProgramCondition = {
  name: 'every-reader-asks',
  holds: (match) => {
    const { channel, readers } = usedBefore(match);
    return {
      kind: 'ask',
      claim: `every clause that reads \`${channel.name}\` joins it with the table`,
      obligations: readers.flatMap((place) =>
        presentAtoms(withoutWildcards(place.clause, channel), channel.name).map((atom) =>
          joins(match, place, atom),
        ),
      ),
    };
  },
};

/** The rows that the clause reads are the only ones that it says to be there, so one of them has to be such a row. */
function joins(match: ProgramMatch, { role, clause }: Place, message: Atom): Obligation {
  const { channel } = usedBefore(match);
  const { of, args } = rowOf(match);
  const reader = withoutWildcards(clause, channel);
  const own = encoded(match.before, role, reader);
  const row = { relation: of.name, args: args.map((_, at) => keyColumn(at)), at: null };
  const asked = encoded(match.before, role, {
    ...reader,
    body: [...reader.body, { kind: 'atom', atom: row }, ...askedOf(match, message)],
  });
  const columns = defined(asked.body.at(-1), 'the row stands last').args;
  const conditions = asked.conditions.slice(own.conditions.length);
  const rows = own.body.filter(({ relation }) => relation.name === of.name);
  const isSuch = rows.map((known) => {
    const values = columns.flatMap((column, at): readonly (readonly [Variable, Term])[] =>
      column.kind === 'variable' ? [[column, defined(known.args[at], 'of one table')]] : [],
    );
    return smt.and(conditions.map(({ formula }) => substitute(formula, substitution(values))));
  });
  return obligation({
    rule: 'normalize/push-semi-join',
    lemma: 'every-reader-asks',
    kind: 'instance',
    title: `${clause.id} takes of \`${channel.name}\` only what is sent`,
    hypotheses: [],
    goal: smt.implies(bodyHolds(own), smt.or(isSuch)),
    show: showAtoms(own.body, ''),
  });
}

/** What is asked of a row that the message joins, over the columns of the row. */
function askedOf(match: ProgramMatch, message: Atom): readonly Literal[] {
  const { channel } = usedBefore(match);
  const { args, conditions } = rowOf(match);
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

/** The sender keeps back what joins no such row, and nothing else. */
export const senderJoins: ProgramCondition = {
  name: 'sends-what-is-asked',
  holds: (match) => {
    const { channel, senders } = usedBefore(match);
    const row = rowOf(match);
    const joining = senders.flatMap(({ role, clause }) => {
      const after = changed(match.after, clause);
      return after === clause ? [] : [{ role, clause, after }];
    });
    return {
      kind: 'ask',
      claim: 'what is sent is what was sent and joins the table',
      obligations: joining.map(({ role, clause, after }) => {
        const view = wholeRole(match.after, roleAfter(match, role));
        const literals = literalsOf(clause, channel, row, tableIn(match.before, role, row.of));
        const asked = trimmed({ ...clause, body: [...clause.body, ...literals] });
        return sameBindings([view, asked], [view, after], {
          rule: 'normalize/push-semi-join',
          lemma: 'sends-what-is-asked',
          title: `${clause.id} sends what joins the table, as before`,
          show: [],
        });
      }),
    };
  },
};

function rowOf({ change }: ProgramMatch): JoinedRow {
  invariant(change.kind === 'semi-join', 'a lemma of semi-joins');
  return change.row;
}
