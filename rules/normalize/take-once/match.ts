/**
 * Finds clauses that copy columns of every message into a persisted relation, and makes them derive
 * each fact only once.
 */

import { persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import {
  holds,
  lacks,
  next,
  now,
  persistWhile,
  variables,
  volatile,
  wildcardsFor,
} from '../../../src/language/ir/build.ts';
import {
  type Clause,
  plainArguments,
  presentAtoms,
  readsOf,
} from '../../../src/language/ir/clause.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import type { Program, Relation, Role } from '../../../src/language/ir/program.ts';
import { inboundChannels } from '../../../src/language/ir/schema.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';

/** A clause that reads `channel` omits the facts that it derived last. */
export interface TakeOnce {
  readonly role: string;
  readonly channel: string;
  /** The id of the deriving clause. */
  readonly clause: string;
  /** The new relation that holds the facts first derived in this tick. */
  readonly delta: string;
  /** The new relation that records the latest facts of `delta`. */
  readonly derived: string;
}

export function* proposeTakeOnce(program: Program): Iterable<PassProposal<TakeOnce>> {
  for (const role of program.roles) {
    const channels = new Set(inboundChannels(program, role.name).map(({ name }) => name));
    const kept = new Set(role.clauses.flatMap((each) => persistenceOf(each)?.relation ?? []));
    for (const clause of role.clauses) {
      const [channel, ...others] = readsOf(clause);
      if (clause.kind !== 'now' || channel === undefined || others.length > 0) continue;
      if (!channels.has(channel) || !kept.has(clause.head.relation)) continue;
      // The rewrite helps only by separating this clause from other readers of the channel.
      const isAlone = role.clauses.every(
        (each) => each === clause || !readsOf(each).includes(channel),
      );
      const relation = role.relations.find(({ name }) => name === clause.head.relation);
      if (isAlone || relation === undefined || copiedColumns(clause, channel) === null) continue;
      yield recordDerived(program, role, { clause, channel, relation });
    }
  }
}

/**
 * Returns the message column that each head argument copies, or null if one is not a plain copy.
 */
export function copiedColumns(clause: Clause, channel: string): readonly number[] | null {
  const [read] = presentAtoms(clause, channel);
  const columns = clause.head.args.map((arg) => {
    const value = arg.kind === 'plain' && arg.value.kind === 'variable' ? arg.value : null;
    return (read?.args ?? []).findIndex(
      (given) => given.kind === 'variable' && given.name === value?.name,
    );
  });
  return columns.length > 0 && !columns.includes(-1) ? columns : null;
}

interface Repeating {
  readonly clause: Clause;
  readonly channel: string;
  readonly relation: Relation;
}

function recordDerived(
  program: Program,
  role: Role,
  { clause, channel, relation }: Repeating,
): PassProposal<TakeOnce> {
  const delta = freshName(program, `${relation.name}News`);
  const derived = freshName(program, `${relation.name}Told`);
  const columns = variables(relation.columns.map(({ name }) => name));
  const fromDelta = [holds(delta, columns)];
  const added: readonly Clause[] = [
    {
      ...clause,
      head: { ...clause.head, relation: delta },
      body: [...clause.body, lacks(derived, plainArguments(clause.head))],
    },
    now(relation.name, columns, fromDelta, `${clause.id}Derives`),
    next(derived, columns, fromDelta, `${clause.id}Tells`),
    persistWhile(derived, columns, lacks(delta, wildcardsFor(columns))),
  ];
  const changed: Role = {
    ...role,
    relations: [
      ...role.relations,
      volatile(delta, relation.columns),
      volatile(derived, relation.columns),
    ],
    clauses: role.clauses.flatMap((each) => (each === clause ? added : [each])),
  };
  return {
    at: role.name,
    change: { role: role.name, channel, clause: clause.id, delta, derived },
    after: { ...program, roles: program.roles.map((each) => (each === role ? changed : each)) },
    summary: `derives each \`${relation.name}\` fact from \`${channel}\` only once`,
  };
}
