/** The equation rule `normalize/edge-trigger`. */

import { defined } from '../../../src/base/assert.ts';
import { canonicalJson } from '../../../src/base/digest.ts';
import { camelCase } from '../../../src/base/unused-name.ts';
import { isAggregating, persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import { holds, lacks, next, now, variables, volatile } from '../../../src/language/ir/build.ts';
import {
  type Atom,
  type Clause,
  headColumns,
  headVariables,
  type Literal,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { dropUnusedVariables } from '../../../src/language/ir/edit.ts';
import { eventRelations, isEventClause } from '../../../src/language/ir/events.ts';
import { type Expression, WILDCARD } from '../../../src/language/ir/expression.ts';
import type { Relation, Role } from '../../../src/language/ir/program.ts';
import { isStatic, roleNamed, visibleIn } from '../../../src/language/ir/schema.ts';
import { variableTypes } from '../../../src/language/ir/typing.ts';
import {
  type EquationRule,
  equation,
  type Respelling,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';

/** Proposes a trigger for each busy clause without an event. */
function* addTriggers(site: Site): Iterable<Respelling> {
  const { program, role } = site.view;
  const events = eventRelations(program, role);
  for (const clause of role.clauses) {
    const isLevel = clause.kind === 'send' && !isEventClause(clause, events);
    if (!isLevel || isAggregating(clause) || site.rate(clause.id) === 0) continue;
    const causes = causesOf(site, clause, (name) => name, []);
    if (causes === null || causes.length === 0) continue;
    yield triggered(site, clause, causes);
  }
}

/**
 * Returns the inputs from which a clause can get a new solution, as atoms over the variables of the
 * sending clause. `outer` translates the clause's variables to those. Returns null if a solution
 * can appear in a later tick than its input.
 */
function causesOf(
  site: Site,
  clause: Clause,
  outer: (variable: string) => string | undefined,
  above: readonly string[],
): readonly Atom[] | null {
  const { program, role } = site.view;
  const causes: Atom[] = [];
  for (const literal of clause.body) {
    if (literal.kind === 'stable' || literal.kind === 'expired') return null;
    if (literal.kind !== 'atom' || above.includes(literal.atom.relation)) continue;
    const { relation } = literal.atom;
    const args = literal.atom.args.map((arg): Expression => {
      const name = arg.kind === 'variable' ? outer(arg.name) : undefined;
      return name === undefined ? WILDCARD : { kind: 'variable', name };
    });
    const kind = visibleIn(program, role).get(relation)?.kind;
    if (kind === undefined || isStatic(kind)) continue;
    if (kind !== 'relation') {
      causes.push({ relation, args, at: null });
      continue;
    }
    for (const deriver of deriversOf(role, relation)) {
      if (deriver.kind === 'next') return null;
      const found = causesOf(site, deriver, headBinding(deriver, args), [...above, relation]);
      if (found === null) return null;
      causes.push(...found);
    }
  }
  const distinct = new Map(causes.map((each) => [canonicalJson(each), each]));
  return [...distinct.values()];
}

function deriversOf({ clauses }: Role, relation: string): readonly Clause[] {
  return clauses.filter((each) => each.head.relation === relation && persistenceOf(each) === null);
}

/** Maps the plain variables of a head to the variables that an atom has in their columns. */
function headBinding(clause: Clause, args: readonly Expression[]) {
  const columns = headColumns(clause);
  return (name: string): string | undefined => {
    const column = columns.findIndex((each) => each.kind === 'variable' && each.name === name);
    const arg = args[column];
    return arg?.kind === 'variable' ? arg.name : undefined;
  };
}

/**
 * Guards a sending clause by its causes, and by a record of its results in the previous tick.
 * The record keeps the `sent` variables. The trigger keeps those that all causes have (`shared`).
 */
function triggered(site: Site, clause: Clause, causes: readonly Atom[]): Respelling {
  const { role, program } = site.view;
  const channel = clause.head.relation;
  // The record leaves out a join with the receivers, which would multiply its facts.
  const isBroadcast = (literal: Literal): boolean => {
    if (literal.kind !== 'atom') return false;
    const isMemberList = roleNamed(program, literal.atom.relation) !== undefined;
    const usedElsewhere = variablesIn(clause.body.filter((each) => each !== literal));
    return isMemberList && !variablesIn([literal]).some((name) => usedElsewhere.includes(name));
  };
  const body = clause.body.filter((each) => !isBroadcast(each));
  const sent = [...new Set(headVariables(clause))].filter((name) =>
    variablesIn(body).includes(name),
  );
  const literals = causes.map((atom): Literal => ({ kind: 'atom', atom }));
  const shared = sent.filter((name) =>
    literals.every((each) => variablesIn([each]).includes(name)),
  );
  const built = site.construct(canonicalJson(['trigger', clause]), (fresh) => {
    const event = fresh(camelCase(channel, 'Trigger'));
    const record = fresh(camelCase(channel, 'Before'));
    const triggers = literals.map((each, at) =>
      dropUnusedVariables(now(event, variables(shared), [each], `${event}${at + 1}`)),
    );
    // A single cause guards the clause directly. Several are first collected in `event`.
    const onlyCause = triggers.length === 1 ? triggers[0]?.body[0] : undefined;
    const recording = next(record, variables(sent), body);
    return {
      relations: [relationOver(site, event, body, shared), relationOver(site, record, body, sent)],
      channels: [],
      measured: onlyCause === undefined ? [...triggers, recording] : [recording],
      guards: [onlyCause ?? holds(event, variables(shared)), lacks(record, variables(sent))],
      record,
    };
  });
  const edge = { ...clause, body: [...built.guards, ...clause.body] };
  const inputs = [...new Set(causes.map(({ relation }) => `\`${relation}\``))];
  return {
    clauses: [...role.clauses.map((each) => (each === clause ? edge : each)), ...built.measured],
    argument: { kind: 'triggered', role: role.name, channel, record: built.record },
    summary: `sends \`${channel}\` on the arrival of ${inputs.join(' or ')}, instead of on a change`,
  };
}

/** Declares a relation whose columns are variables that `body` binds. */
function relationOver(
  { view: { program, role } }: Site,
  name: string,
  body: readonly Literal[],
  columns: readonly string[],
): Relation {
  const types = variableTypes(program, role, body);
  const typed = columns.map((each) => ({
    name: each,
    type: defined(types.get(each), 'it is bound'),
  }));
  return volatile(name, typed);
}

const program = (keep: string): string => `
role client external
role server {
  relation votes(id: int, c: client)
  relation tally(n: int, id: int)
  relation chosen(id: int)
  ${keep}
  tally(count<c>, id) :- votes(id, c)
  chosen(id) :- tally(n, id), n >= 2
  done@c(id) :~ chosen(id), client(c)
}
channel vote(c: client, id: int): client -> server
channel done(id: int): server -> client
`;

const counted = 'votes(id, c) :- vote(c, id)';

/**
 * Turns a level-triggered send, which fires when its body becomes true, into an edge-triggered one,
 * which fires on an input. Only the latter can wait for a batch in asymmetric decoupling.
 *
 *     before   out@r(x, s) :~ commit(x, s), replica(r)
 *     after    out@r(x, s) :~ vote(_, x, s), !outBefore(x, s), commit(x, s), replica(r)
 *              outBefore(x, s) :+ commit(x, s)
 *
 * The record of the previous tick suppresses repeats. The rule only guesses the inputs. The
 * certificate checker decides whether the body can become true without one of them.
 */
export const edgeTrigger: EquationRule = equation({
  name: 'normalize/edge-trigger',
  cites: [],
  law: 'a body that becomes true only in ticks with some input can name that input',
  rewrites: [],
  respell: addTriggers,
  examples: {
    fires: [
      { program: program(`${counted}  persist votes(id, _) until chosen(id)`), role: 'server' },
      { program: program(`${counted}  persist votes`), role: 'server' },
    ],
    rejects: [
      {
        program: program(`${counted}  votes(id + 1, c) :+ vote(c, id)  persist votes`),
        role: 'server',
        condition: 'the body becomes true in the tick of an input',
      },
      {
        program: program(`${counted}  persist votes`).replace('relation votes', 'durable $&'),
        role: 'server',
        condition: 'a restart sends nothing',
      },
    ],
  },
});
