/**
 * Finds the clauses that hold in no run, by abstract interpretation: a relation is either empty or
 * may have facts. The analysis follows when facts exist, because that is where our ticks differ
 * from those of the imported dialects. The first tick has no input, and a node settles before each
 * input. An input therefore meets only the facts that a cycle through `:+` keeps.
 */

import { repeatUntilStable } from '../../base/collections.ts';
import { type Clause, defaultAtoms } from '../../language/ir/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';

type Names = ReadonlySet<string>;

/** Returns the relations that must have facts in a tick in which the clause derives one. */
export function neededBy(clause: Clause): readonly string[] {
  const defaults = defaultAtoms(clause);
  const atoms = clause.body.flatMap((literal) => (literal.kind === 'atom' ? [literal.atom] : []));
  return (defaults.length > 0 ? defaults : atoms).map(({ relation }) => relation);
}

/** Returns the clauses that may fire. All others never do, whatever the clients send. */
export function liveClauses(program: Program): ReadonlySet<Clause> {
  const live = new Set<Clause>();
  const clients = program.roles.filter(({ external }) => external).map(({ name }) => name);
  const requests = program.channels.filter(({ from }) => clients.includes(from));
  const members = program.roles.map(({ name }) => name);
  repeatUntilStable(live, () => {
    const sent = headsOf([...live].filter(({ kind }) => kind === 'send'));
    const messages = [...requests.map(({ name }) => name), ...sent];
    for (const role of program.roles)
      for (const clause of liveIn(role, members, messages)) live.add(clause);
  });
  return live;
}

function headsOf(clauses: readonly Clause[]): readonly string[] {
  return clauses.map(({ head }) => head.relation);
}

function firing(clauses: readonly Clause[], facts: Names): readonly Clause[] {
  return clauses.filter((clause) => neededBy(clause).every((name) => facts.has(name)));
}

function closure(clauses: readonly Clause[], base: readonly string[]): Names {
  const facts = new Set(base);
  repeatUntilStable(facts, () => {
    for (const name of headsOf(firing(clauses, facts))) facts.add(name);
  });
  return facts;
}

function liveIn(
  role: Role,
  members: readonly string[],
  messages: readonly string[],
): ReadonlySet<Clause> {
  const now = role.clauses.filter(({ kind }) => kind === 'now');
  const next = role.clauses.filter(({ kind }) => kind === 'next');
  // A durable relation may have facts in any tick, even in the first one after a restart.
  const tables = [...role.statics, ...role.relations.filter(({ durable }) => durable)];
  const always = [...members, ...tables.map(({ name }) => name)];
  const live = new Set<Clause>();
  const kept = new Set<string>();
  const carriedFrom = (facts: Names): readonly string[] => headsOf(firing(next, facts));

  /** Follows a tick with these facts, and the ticks without input after it. */
  const react = (given: readonly string[]): void => {
    const first = closure(now, [...always, ...given]);
    const later = closure([...now, ...next], [...always, ...carriedFrom(first)]);
    for (const facts of [first, later])
      for (const clause of firing(role.clauses, facts)) live.add(clause);
    // A greatest fixpoint: the facts of a settled node carry themselves into the next tick.
    let settled = carriedFrom(later);
    for (let before = Infinity; settled.length < before; ) {
      before = settled.length;
      settled = carriedFrom(closure(now, [...always, ...settled]));
    }
    for (const name of settled) kept.add(name);
  };

  react(role.initial.map(({ relation }) => relation));
  const inputs = [...messages, ...role.timers.map(({ name }) => name)];
  repeatUntilStable(kept, () => react([...kept, ...inputs]));
  return live;
}
