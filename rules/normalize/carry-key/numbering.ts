/** Finds the clauses that give a request a second name, which is a number from a counter. */

import { at, defined } from '../../../src/base/assert.ts';
import { sortedBy } from '../../../src/base/order.ts';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { ownerOf } from '../../../src/language/analysis/partitioning/copies.ts';
import { holds, next, send, variables, volatile } from '../../../src/language/ir/build.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { changeRole, replaceClause } from '../../../src/language/ir/edit.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import type { Program, Relation, Role } from '../../../src/language/ir/program.ts';
import { channelNamed, isExternal } from '../../../src/language/ir/schema.ts';
import type { Column } from '../../../src/language/ir/type.ts';
import { addressedColumns } from '../../../src/language/replication/rows.ts';
import type { KeyedFacts } from '../../../src/proof/certify/witness.ts';
import { countersOf, numberColumn } from '../../shared/counters.ts';

/** A clause whose head has a number from the counter, beside a column that could be a key. */
export interface Numbering {
  readonly role: Role;
  readonly counter: Relation;
  readonly clause: Clause;
  readonly head: KeyedFacts;
  readonly key: Column;
}

/** Returns each numbering once for every possible key. Integers come first, because they spread evenly. */
export function numberingsOf(program: Program): readonly Numbering[] {
  const found = program.roles.flatMap((role) =>
    countersOf(program, role).flatMap((counter) =>
      role.clauses.flatMap((clause) => numberedBy(program, { role, counter, clause })),
    ),
  );
  return sortedBy(found, ({ key }) => Number(key.type.kind !== 'int'));
}

function numberedBy(
  program: Program,
  found: Pick<Numbering, 'role' | 'counter' | 'clause'>,
): readonly Numbering[] {
  const { role, counter, clause } = found;
  const name = clause.head.relation;
  const channel = channelNamed(program, name);
  if (channel !== undefined && isExternal(program, channel.to)) return [];
  const { columns } = defined(channel ?? role.relations.find((r) => r.name === name), 'declared');
  const number = numberColumn(clause, counter.name);
  if (columns[number]?.type.kind !== 'int') return [];
  const owner = ownerOf(componentOfRole(program, role.name), name);
  return [...columns.entries()]
    .filter(
      ([column, { type }]) => column !== number && ['int', 'id', 'string'].includes(type.kind),
    )
    .map(([column, key]) => ({
      ...found,
      key,
      head: { role: owner, name, by: [number], key: column },
    }));
}

/** Lets the clause's messages wait in a new relation, so that they leave after the flush of their tick. */
export function sentAfterFlush(
  program: Program,
  { role, clause }: Numbering,
): { readonly after: Program; readonly buffer: string } {
  const channel = defined(channelNamed(program, clause.head.relation), 'the clause sends');
  const buffer = freshName(program, `${channel.name}Due`);
  const columns = addressedColumns(channel, channel.to);
  const args = variables(columns.map(({ name }) => name));
  const to = defined(clause.head.destination, 'a message has a destination');
  const delayed = replaceClause(program, clause, [
    next(buffer, [to, ...clause.head.args], clause.body, clause.id),
    { ...send(channel.name, at(args, 0), args.slice(1), [holds(buffer, args)]), id: buffer },
  ]);
  const after = changeRole(delayed, role.name, (old) => ({
    ...old,
    relations: [...old.relations, volatile(buffer, columns)],
  }));
  return { after, buffer };
}
