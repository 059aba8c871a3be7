/**
 * The meaning of `stale` as a program, against which a plan's histories are checked. It has
 * no replicas and no gossip, so it does not resemble the plans that it checks.
 *
 * A store logs each write unmerged. It passes every request on to a second process, along with one
 * message for each write in the log. That process answers from the writes that happen to have
 * arrived, and then forgets them. Message delays therefore select any subset of the writes.
 */

import { at } from '../../../base/assert.ts';
import { reachable } from '../../../base/graph.ts';
import {
  componentRole,
  holds,
  lacks,
  next,
  now,
  sendToSelf,
  variables,
  volatile,
  wildcardsFor,
} from '../../../language/ir/build.ts';
import { type Clause, namesReadBy } from '../../../language/ir/clause.ts';
import { persistClause, renameInClause } from '../../../language/ir/edit.ts';
import { type Expression, int, variable } from '../../../language/ir/expression.ts';
import { freshName } from '../../../language/ir/names.ts';
import type { Channel, Program, Relation, Role } from '../../../language/ir/program.ts';
import { baseRole } from '../../../language/ir/schema.ts';
import { type Store, staleStores } from '../../../language/ir/stale.ts';
import { type Column, INT } from '../../../language/ir/type.ts';

/** Returns a program with every history that the stale reads of `program` allow, or `program`. */
export function withStaleReads(program: Program): Program {
  // A rewritten store has no stale output left, so the recursion ends.
  const [store] = staleStores(program);
  return store === undefined ? program : withStaleReads(withReader(program, store));
}

function withReader(program: Program, store: Store): Program {
  const { role } = store;
  const member = baseRole(program, role.name);
  const reader = freshName(program, `${role.name}Reader`);
  const outputs = store.reads.map(({ name }) => name);
  const views = store.clauses.filter(
    (each) => each.kind !== 'next' && !store.writes.includes(each),
  );
  const upstreamOf = (names: readonly string[]): ReadonlySet<string> =>
    reachable(names, (name) =>
      views.filter(({ head }) => head.relation === name).flatMap(namesReadBy),
    );
  const needed = upstreamOf(outputs);
  const toReader = (name: string, columns: readonly Column[]): Channel => {
    const flags = { lossy: false, duplicating: false, ordered: false, bag: false };
    const link = { from: member, to: reader, flags, route: [] };
    return { name: `${reader}_${name}`, columns, dependencies: [], ...link };
  };
  const requests = store.inputs.filter(({ name }) => needed.has(name));
  const passed = requests.map(({ name, columns }) => toReader(name, columns));
  const renamed = new Map(requests.map(({ name }, index) => [name, at(passed, index).name]));
  const logs = store.state.map((relation) => logOf(relation, requests, passed, toReader));
  const isState = (name: string): boolean => store.state.some((each) => each.name === name);

  // Without `persist`, a relation of the state holds only the writes of the current tick.
  const writing = role.clauses.flatMap((clause): readonly Clause[] => {
    if (store.writes.includes(clause)) return [{ ...clause, kind: 'now' }];
    const { relation } = clause.head;
    const dependsOnState = [...upstreamOf([relation])].some(isState);
    return dependsOnState ? [] : [clause];
  });
  const passing = requests.map(({ name, columns }, index) => {
    const message = variables(columns.map((column) => column.name));
    return sendToSelf(at(passed, index).name, message, [holds(name, message)]);
  });
  const reading = views
    .filter(({ head }) => needed.has(head.relation))
    .map((clause) => renameInClause(clause, renamed, new Map()));
  const parts: readonly Role[] = [
    {
      ...role,
      relations: [...role.relations, ...logs.map(({ log }) => log)],
      clauses: [...writing, ...passing, ...logs.flatMap(({ writer }) => writer)],
    },
    {
      ...componentRole(member, reader, [...reading, ...logs.flatMap((each) => each.reader)]),
      relations: store.relations,
      statics: role.statics,
    },
  ];
  const numbered = parts.map((part) => ({
    ...part,
    clauses: part.clauses.map((clause, index) => ({ ...clause, id: `${part.name}.${index + 1}` })),
  }));
  return {
    ...program,
    roles: program.roles.flatMap((each) => (each === role ? numbered : [each])),
    channels: [
      ...program.channels.map((each) =>
        store.reads.includes(each) ? { ...each, from: member } : each,
      ),
      ...passed,
      ...logs.map(({ offer }) => offer),
    ],
  };
}

/** Builds the log of one relation. A write is wrapped in a tuple, which keeps it from merging. */
function logOf(
  { name, columns }: Relation,
  requests: readonly Channel[],
  passed: readonly Channel[],
  toReader: (name: string, columns: readonly Column[]) => Channel,
) {
  // A tuple has at least two items.
  const items = [...columns.map(({ type }) => type), INT, INT];
  const offer = toReader(name, [{ name: 'write', type: { kind: 'tuple', items } }]);
  const log = volatile(`${offer.name}_log`, offer.columns);
  const fact = variables(columns.map((column) => column.name));
  const write = variable('write');
  const unwrapped = columns.map(
    (_, index): Expression => ({ kind: 'component', of: write, index }),
  );
  const isIdle = passed.map((each) => lacks(each.name, wildcardsFor(each.columns)));
  const offering = requests.map((request) => {
    const isRequested = holds(request.name, wildcardsFor(request.columns));
    return sendToSelf(offer.name, [write], [isRequested, holds(log.name, [write])]);
  });
  return {
    log,
    offer,
    writer: [
      now(log.name, [{ kind: 'tuple', items: [...fact, int(0), int(0)] }], [holds(name, fact)]),
      persistClause('', log.name, log),
      ...offering,
    ],
    reader: [
      now(name, unwrapped, [holds(offer.name, [write])]),
      next(name, fact, [holds(name, fact), ...isIdle]),
    ],
  };
}
