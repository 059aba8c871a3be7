/** Finds messages that raise shared state besides their own work, and builds their two paths. */

import { at } from '../../../src/base/assert.ts';
import { reachable } from '../../../src/base/graph.ts';
import { persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import {
  binary,
  holds,
  is,
  lacks,
  next,
  now,
  persistWhile,
  sendToSelf,
  variables,
  volatile,
} from '../../../src/language/ir/build.ts';
import { type Clause, type Literal, readsOf } from '../../../src/language/ir/clause.ts';
import { changeRole } from '../../../src/language/ir/edit.ts';
import { type Expression, variable, variablesOf } from '../../../src/language/ir/expression.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Relation, Role } from '../../../src/language/ir/program.ts';
import { renameRelations } from '../../../src/language/ir/rename.ts';
import { inboundChannels } from '../../../src/language/ir/schema.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import type { Order, SlowPath } from '../../../src/proof/certify/witness.ts';

export interface SlowPathChange {
  readonly witness: SlowPath;
  /** For each column of the shared relation, the column of the channel that fills it. */
  readonly columns: readonly number[];
}

/** The clause `shared(b) :- channel(_, b, _)`. */
interface Raising {
  readonly role: Role;
  readonly channel: Channel;
  readonly clause: Clause;
  readonly shared: Relation;
  readonly columns: readonly number[];
}

/** The test that the shared state already has a fact, or a better one. */
interface Guard {
  readonly order: Order;
  readonly covers: (fact: readonly Expression[]) => readonly Literal[];
}

export function* proposeSlowPaths(program: Program): Iterable<PassProposal<SlowPathChange>> {
  for (const role of program.roles.filter(({ parts }) => parts === null)) {
    for (const channel of inboundChannels(program, role.name)) {
      const readers = role.clauses.filter((clause) => readsOf(clause).includes(channel.name));
      if (readers.length < 2) continue;
      for (const clause of readers) {
        const raising = asRaising(role, channel, clause);
        if (raising === null) continue;
        // State that the rest of the message affects could not be replicated anyway.
        if (affectedBy(raising).has(raising.shared.name)) continue;
        const guard = guardOf(raising);
        if (guard !== null) yield withSlowPath(program, raising, guard);
      }
    }
  }
}

/** Matches a clause that copies some, but not all, columns of every message into a relation. */
function asRaising(role: Role, channel: Channel, clause: Clause): Raising | null {
  const [only, ...more] = clause.body;
  const shared = role.relations.find(({ name }) => name === clause.head.relation);
  if (clause.kind !== 'now' || only?.kind !== 'atom' || more.length > 0 || !shared) return null;
  const { args } = only.atom;
  const names = args.flatMap(variablesOf);
  const takesAll =
    args.every(({ kind }) => kind === 'variable' || kind === 'wildcard') &&
    new Set(names).size === names.length;
  const columns = clause.head.args.map((head) =>
    head.kind === 'plain' ? columnOf(args, head.value) : -1,
  );
  const isProjection = !columns.includes(-1) && new Set(columns).size < args.length;
  return takesAll && isProjection ? { role, channel, clause, shared, columns } : null;
}

/** Returns the position of a variable among the arguments, or -1. */
function columnOf(args: readonly Expression[], value: Expression): number {
  if (value.kind !== 'variable') return -1;
  return args.findIndex((arg) => arg.kind === 'variable' && arg.name === value.name);
}

/** Returns the relations that depend on the channel through its other readers. */
function affectedBy({ role, channel, clause }: Raising): ReadonlySet<string> {
  const others = role.clauses.filter((each) => each !== clause && each.kind !== 'send');
  return reachable([channel.name], (name) =>
    others.filter((each) => readsOf(each).includes(name)).map(({ head }) => head.relation),
  );
}

/** A relation that keeps all its facts is asked directly. Otherwise its maximum is. */
function guardOf({ role, shared }: Raising): Guard | null {
  const keepsAll = role.clauses
    .map(persistenceOf)
    .some((each) => each?.kind === 'exact' && each.relation === shared.name);
  if (keepsAll) {
    const order = { operator: 'max', ranked: [], free: [] } as const;
    return { order, covers: (fact) => [holds(shared.name, fact)] };
  }
  for (const clause of role.clauses) {
    const guard = guardByBest(clause, shared);
    if (guard !== null) return guard;
  }
  return null;
}

/** Returns null unless the clause takes the `min` or `max` of all columns of `shared`. */
function guardByBest({ kind, head, body }: Clause, shared: Relation): Guard | null {
  if (kind !== 'now' || body.length > 1 || head.args.length > 1) return null;
  const [only] = body;
  if (only?.kind !== 'atom' || only.atom.relation !== shared.name) return null;
  const [best] = head.args;
  if (best?.kind !== 'aggregate' || best.fallback !== null) return null;
  const operator = best.aggregate;
  if (operator !== 'max' && operator !== 'min') return null;
  const ranked = best.of.map((value) => columnOf(only.atom.args, value));
  const ranksAll = shared.columns.every((_, column) => ranked.includes(column));
  if (ranked.includes(-1) || !ranksAll) return null;

  const top = ranked.map((_, index) => variable(`best${index + 1}`));
  const covers = (fact: readonly Expression[]): readonly Literal[] => {
    const own = ranked.map((column) => at(fact, column));
    const isNoBetter = operator === 'max' ? isAtMost(own, top) : isAtMost(top, own);
    return [holds(head.relation, top), is(isNoBetter)];
  };
  return { order: { operator, ranked, free: [] }, covers };
}

/** Compares two non-empty lists of values lexicographically. */
function isAtMost(left: readonly Expression[], right: readonly Expression[]): Expression {
  const [one, other] = [at(left, 0), at(right, 0)];
  if (left.length === 1) return binary(one, '<=', other);
  const rest = binary(binary(one, '==', other), '&&', isAtMost(left.slice(1), right.slice(1)));
  return binary(binary(one, '<', other), '||', rest);
}

function withSlowPath(
  program: Program,
  raising: Raising,
  { order, covers }: Guard,
): PassProposal<SlowPathChange> {
  const { role, channel, clause, shared, columns } = raising;
  const ready = freshName(program, `${channel.name}Ready`);
  const waiting = freshName(program, `${channel.name}Waiting`);
  const raise = freshName(program, `${channel.name}Raises`);
  const message = variables(channel.columns.map((_, index) => `x${index + 1}`));
  const fact = columns.map((column) => at(message, column));
  const raised = variables(shared.columns.map((_, index) => `x${index + 1}`));
  const isNotReady = [holds(channel.name, message), lacks(ready, message)];
  const paths = [
    now(ready, message, [holds(channel.name, message), ...covers(fact)], `${ready}AtOnce`),
    now(ready, message, [holds(waiting, message), ...covers(fact)], `${ready}Later`),
    next(waiting, message, isNotReady),
    persistWhile(waiting, message, lacks(ready, message)),
    sendToSelf(raise, fact, isNotReady),
    now(shared.name, raised, [holds(raise, raised)], `${raise}Stored`),
  ];
  const renaming = { reads: new Map([[channel.name, ready]]), disk: new Map(), heads: new Map() };
  // If both the shared and the keyed state are on disk, a crash must not leave one without the other.
  const affected = affectedBy(raising);
  const durable = shared.durable && role.relations.some((r) => r.durable && affected.has(r.name));
  const changed = changeRole(program, role.name, () => ({
    ...role,
    relations: [
      ...role.relations,
      volatile(ready, channel.columns),
      { ...volatile(waiting, channel.columns), durable },
    ],
    clauses: role.clauses.flatMap((each) =>
      each === clause ? paths : renameRelations(each, renaming),
    ),
  }));
  const added: Channel = {
    name: raise,
    columns: shared.columns,
    dependencies: [],
    from: role.name,
    to: role.name,
    // Several partitions may ask for the same fact.
    flags: { lossy: false, duplicating: true, ordered: false, bag: false },
    route: [],
  };
  const names = { role: role.name, channel: channel.name, shared: shared.name };
  return {
    at: role.name,
    change: { witness: { kind: 'slow-path', ...names, order, ready, waiting, raise }, columns },
    after: { ...changed, channels: [...changed.channels, added] },
    summary: `handles \`${channel.name}\` at once unless it changes \`${shared.name}\`, and otherwise raises that first`,
  };
}
