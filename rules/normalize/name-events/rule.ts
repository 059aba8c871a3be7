/** The equation rule `normalize/name-events`. */

import { defined } from '../../../src/base/assert.ts';
import { canonicalJson } from '../../../src/base/digest.ts';
import { camelCase } from '../../../src/base/unused-name.ts';
import { isAggregating } from '../../../src/language/analysis/clause-shape.ts';
import { holds, now, variables, volatile } from '../../../src/language/ir/build.ts';
import {
  atomOf,
  type Clause,
  type Literal,
  readsOf,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { eventRelations } from '../../../src/language/ir/events.ts';
import { variablesOfClause } from '../../../src/language/ir/names.ts';
import { isPartialLiteral } from '../../../src/language/ir/partial-operations.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import { variableTypes } from '../../../src/language/ir/typing.ts';
import {
  type EquationRule,
  equation,
  type Respelling,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import { readersIn } from '../../shared/cut.ts';

function* nameRareEvents(site: Site): Iterable<Respelling> {
  const named: string[] = [];
  const clauses = site.view.component.clauses.flatMap((clause) => {
    const filter = rareFilterOf(site, clause);
    if (filter === null) return [clause];
    const rest = { ...clause, body: clause.body.filter((each) => !filter.includes(each)) };
    const needed = variablesOfClause(rest);
    const columns = [...new Set(variablesIn(filter))].filter((name) => needed.includes(name));
    const { measured } = site.construct(canonicalJson(['event', clause]), (fresh) => {
      const name = fresh(camelCase(clause.head.relation, 'On', atomOf(filter[0])?.relation ?? ''));
      const types = variableTypes(site.view.program, site.view.role, filter);
      const typed = columns.map((each) => ({
        name: each,
        type: defined(types.get(each), 'bound'),
      }));
      const relations = [volatile(name, typed)];
      return { relations, channels: [], measured: [now(name, variables(columns), filter)] };
    });
    const events = measured.map(({ head }) => holds(head.relation, variables(columns)));
    named.push(`\`${clause.head.relation}\``);
    return [...measured, { ...rest, body: [...events, ...rest.body] }];
  });
  if (named.length === 0) return;
  const summary = `names the rare messages that lead to ${[...new Set(named)].join(', ')}`;
  yield { clauses, argument: { kind: 'equivalent' }, summary };
}

/**
 * Returns the atom of a busy channel with the tests on it, if the clause has not fired in the profile, and ties that
 * channel to state that other inputs feed.
 */
function rareFilterOf(site: Site, clause: Clause): readonly [Literal, ...Literal[]] | null {
  const { program, role } = site.view;
  if (clause.kind === 'send' || isAggregating(clause) || site.rate(clause.id) > 0) return null;
  const isBusy = (name: string): boolean =>
    channelNamed(program, name)?.columns.every(({ type }) => type.kind !== 'lattice') === true &&
    (readersIn(site).get(name) ?? []).some((each) => site.rate(each.clause.id) > 0);
  const input = clause.body.find((each) => each.kind === 'atom' && isBusy(each.atom.relation));
  if (input?.kind !== 'atom') return null;
  const bound = variablesIn([input]);
  const tests = clause.body.filter(
    (each) =>
      each.kind === 'condition' &&
      !isPartialLiteral(program, each) &&
      variablesIn([each]).every((name) => bound.includes(name)),
  );
  const isSelective =
    tests.length > 0 ||
    input.atom.args.some(({ kind }) => !['variable', 'wildcard'].includes(kind));
  const isNamed =
    eventRelations(program, role).has(clause.head.relation) &&
    role.clauses
      .filter(({ head }) => head.relation === clause.head.relation)
      .every((each) => readsOf(each).every((name) => name === input.atom.relation));
  return isSelective && !isNamed ? [input, ...tests] : null;
}

const program = (clauses: string): string => `
role client external
role front {
  report@s(c, x) :~ vote(c, x), server(s)
}
role server {
  relation raised(x: int)
  ${clauses}
  persist raised
  told@c(x) :~ report(c, x)
  state@c(x) :~ ask(c), raised(x)
}
channel vote(c: client, x: int): client -> front
channel ask(c: client): client -> server
channel report(c: client, x: int): front -> server
channel told(x: int): server -> client
channel state(x: int): server -> client
`;

/**
 * Gives a name to the few messages of a busy channel that affect other state. The named relation is
 * an event, so asymmetric decoupling can send it across a cut and move the channel's other readers.
 *
 *     before   seen(n) :- vote(_, n, m), n > m
 *     after    seenOnVote(n) :- vote(_, n, m), n > m
 *              seen(n) :- seenOnVote(n)
 *
 * This is the folding step of Tamaki and Sato (1984), and the inverse of `normalize/fuse-clauses`.
 */
export const nameEvents: EquationRule = equation({
  name: 'normalize/name-events',
  cites: [],
  law: 'a part of a body equals a new relation that is derived from that part',
  rewrites: [],
  respell: nameRareEvents,
  examples: {
    fires: [{ program: program('raised(x) :- report(_, x), x < 0'), role: 'server' }],
    rejects: [
      {
        program: program(
          'relation low(x: int)  low(x) :- report(_, x), x < 0  raised(x) :- low(x)',
        ),
        role: 'server',
        condition: 'the messages have no name yet',
      },
      {
        program: program('raised(x) :- report(_, x)'),
        role: 'server',
        condition: 'a test selects the messages',
      },
    ],
  },
});
