/**
 * The arguments for carrying a key beside another name of its request
 * (docs/explanations/arguments.md#two-names).
 *
 * A counter hands out each number for one key, and a client uses each id for one. Some function thus
 * gives the key of every name. The plan has the original's facts, and some of them have the value of
 * that function as a last column.
 */

import { at, defined } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { holds, next, send, variables, volatile } from '../../language/ir/build.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { changeRole } from '../../language/ir/edit.ts';
import type { Channel, Relation, Role } from '../../language/ir/program.ts';
import { channelNamed, isExternal } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { uninterpreted } from '../prove/encode/sorts.ts';
import { and, equal } from '../smt/build.ts';
import type { Sort } from '../smt/sort.ts';
import { headSorts, isAggregating, withOperators } from './clause.ts';
import { type Comparison, everything, noNewFaults, sameFacts } from './compare.ts';
import { claimFreshNumbers } from './counter.ts';
import { buffered, simulatesDetour } from './delivery.ts';
import { always, derivesOnly } from './inferred.ts';
import { type Fact, type FactSet, some } from './logic.ts';
import { equivalent } from './product.ts';
import { covered, demand } from './proof.ts';
import { assumeIdentity } from './requests.ts';
import { type Accounted, internalRole, oldChannel, onlyImageOf, type Step } from './rewrite.ts';
import {
  arbitraryTick,
  clausesOf,
  type Derivation,
  isDurable,
  isRead,
  relationNamed,
  Tick,
} from './tick.ts';
import type { CarriedKey, Flushed, KeyedFacts, NamedFacts } from './witness.ts';

/** The argument for sending a message one tick later, when the tick that derived it is on disk. */
export function flushed(step: Step, { role: name, channel: sent, buffer }: Flushed): Accounted {
  const role = internalRole(step, name);
  const channel = oldChannel(step, sent);
  const [clause, ...others] = clausesOf(role, 'send', sent);
  demand(clause !== undefined && relationNamed(role, buffer) === undefined, 'nothing is delayed');
  // A tick without input follows each event, so the buffer is empty between two batches.
  const { isEvent } = arbitraryTick(step.before, role, () => true).derivation(clause);
  const isPlain = isEvent && !isAggregating(clause) && !hasLattice(channel.columns);
  covered(isPlain, `\`${sent}\` is not simply sent on an event`);
  const columns = [
    { name: '', type: { kind: 'id', role: channel.to } } as const,
    ...channel.columns,
  ];
  const args = variables(columns.map((_, index) => `v${index}`));
  const to = defined(clause.head.destination, 'a message has a destination');
  const delayed: Role = {
    ...role,
    relations: [...role.relations, volatile(buffer, columns)],
    clauses: [
      ...role.clauses.filter((each) => each !== clause),
      next(buffer, [to, ...clause.head.args], clause.body),
      send(sent, at(args, 0), args.slice(1), [holds(buffer, args)]),
    ],
  };
  const before = changeRole(step.before, name, () => delayed);
  equivalent({ ...step, before }, delayed, onlyImageOf(step, role));
  const detour = { at: 'sender', flags: buffered, repeats: others.length > 0 } as const;
  simulatesDetour(step.proof, step.before, channel, detour);
  return { roles: [name], channels: [] };
}

/** The argument for adding the key of a request to relations and channels. */
export function carriedKey(step: Step, witness: CarriedKey): Accounted {
  const { source, keyed, carriers } = witness;
  const clause = source && numberingClause(step, source, keyed);
  if (source === null) assumeKeyedRequests(step, keyed);

  const channels = carriers.filter((each) => each.role === null).map(({ name }) => name);
  for (const name of channels) {
    const kept = channelNamed(step.after, name);
    const isKept =
      kept && declarationOf(kept, true) === declarationOf(oldChannel(step, name), false);
    demand(isKept, `\`${name}\` has not just gained a column`);
  }
  for (const { name } of [...(source ? keyed : []), ...carriers].filter((e) => e.role === null)) {
    internalRole(step, oldChannel(step, name).from);
  }
  const roles = step.before.roles.filter(({ external }) => !external);
  for (const each of roles) compareRole(step, witness, each, clause);
  return { roles: roles.map(({ name }) => name), channels };
}

/** Returns the clause that hands out the numbers, and claims that each of them has one key. */
function numberingClause(
  step: Step,
  { role: name, clause: index, counter }: NonNullable<CarriedKey['source']>,
  keyed: readonly KeyedFacts[],
): Clause {
  const role = internalRole(step, name);
  const clause = role.clauses[index];
  demand(clause !== undefined, 'the witness names no clause');
  const [origin] = entriesOf(keyed, role, clause.head.relation);
  demand(origin?.by.length === 1, `\`${clause.head.relation}\` has no number and key`);
  const numbering = { program: step.before, role, counter, clause, number: at(origin.by, 0) };
  claimFreshNumbers(step.proof, numbering, [origin.key]);
  covered(
    clause.kind === 'next' || !isDurable(role, counter),
    `a crash may undo \`${counter}\` after its number has left`,
  );
  return clause;
}

/** No clause sends on a channel of clients, so the keys of its messages are an assumption. */
function assumeKeyedRequests(step: Step, keyed: readonly KeyedFacts[]): void {
  const sent = keyed.filter(
    ({ role, name }) => role === null && isExternal(step.before, oldChannel(step, name).from),
  );
  const names = sent.map(({ name }) => name);
  demand(new Set(names).size === names.length, 'a request has two keys');
  const requests = sent.map(({ name, by: [client, id, ...rest] }) => {
    demand(client !== undefined && id !== undefined && rest.length === 0, `\`${name}\` has no id`);
    return { name, client, id };
  });
  assumeIdentity(step, requests);
}

/** Returns the entries for what a role knows by this name. */
export function entriesOf<T extends Omit<NamedFacts, 'by'>>(
  entries: readonly T[],
  role: Role,
  name: string,
): readonly T[] {
  const owner = relationNamed(role, name) === undefined ? null : role.name;
  return entries.filter((each) => each.name === name && each.role === owner);
}

/** Tests that a fact has the key of its request. */
function hasKey(by: readonly number[], key: number): FactSet {
  return (fact) => {
    const column = at(fact, key);
    const request = by.map((index) => at(fact, index));
    return equal(column, uninterpreted('key of', request, column.sort));
  };
}

/** Prints a declaration without its dependencies, and without the last column of a carrier. */
function declarationOf(declared: Relation | Channel, isCarrier: boolean): string {
  const columns = isCarrier ? declared.columns.slice(0, -1) : declared.columns;
  return canonicalJson({ ...declared, columns, dependencies: [] });
}

function compareRole(
  step: Step,
  { keyed, carriers }: CarriedKey,
  role: Role,
  source: Clause | null,
) {
  const { before, after, proof } = step;
  const image = onlyImageOf(step, role);
  const carrierOf = (name: string): NamedFacts | undefined => entriesOf(carriers, role, name)[0];
  const outlineOf = (each: Role, isImage: boolean): string =>
    canonicalJson({
      ...each,
      relations: each.relations.map((r) => declarationOf(r, isImage && !!carrierOf(r.name))).sort(),
      clauses: each.clauses.map(({ kind, head }) => [kind, head.relation]),
    });
  demand(outlineOf(role, false) === outlineOf(image, true), `\`${role.name}\` has changed`);

  const original = arbitraryTick(before, role, () => true);
  const plan: Tick = new Tick(after, image, (read) => {
    const [facts, carrier] = [original.read(read), carrierOf(read.relation)];
    if (carrier === undefined) return facts;
    const last = plainColumn(plan, read.relation, -1);
    const isKeyed = hasKey(plainColumns(plan, carrier), last);
    return (fact) => and([facts(fact.slice(0, last)), isKeyed(fact)]);
  });
  const own = keyed.filter((each) => entriesOf(keyed, role, each.name).includes(each));
  const given = own
    .filter(({ name }) => isRead(role, name))
    .map((each) => {
      const { name, key } = each;
      const isKeyed = hasKey(plainColumns(original, each), plainColumn(original, name, key));
      return { text: `each \`${name}\` has its key`, formula: always(original, name, isKeyed) };
    });

  // The source defines the function. Every other clause must respect it.
  const others = { ...role, clauses: role.clauses.filter((each) => each !== source) };
  const [defining] =
    source && role.clauses.includes(source) ? entriesOf(keyed, role, source.head.relation) : [];
  const invariants = [
    ...own.map((each) => {
      const tick = each === defining ? arbitraryTick(before, others, () => true) : original;
      return { name: each.name, goal: derivesOnly(tick, each.name, hasKey(each.by, each.key)) };
    }),
    ...carriers
      .filter((each) => each === carrierOf(each.name))
      .map(({ name, by }) => {
        const isKeyed: FactSet = (fact) => hasKey(by, fact.length - 1)(fact);
        return { name, goal: derivesOnly(plan, name, isKeyed) };
      }),
  ];
  proof.claimAll(
    { lemma: 'induction', title: `\`${role.name}\` keeps each request with its key`, given },
    invariants.map(({ name, goal }) => ({ title: `each \`${name}\` has its key`, goal })),
  );

  const comparison: Comparison = { proof, original, given };
  for (const [index, old] of role.clauses.entries()) {
    const found = plan.derivation(at(image.clauses, index));
    const wanted = original.derivation(old);
    const name = old.head.relation;
    demand(found.isEvent === wanted.isEvent, `\`${name}\` is sent at other times`);
    const added = carrierOf(name) && headSorts(plan, found.clause).at(-1);
    sameFacts(comparison, {
      lemma: 'tick',
      title: `a clause for \`${name}\` derives the same facts as the original`,
      sorts: headSorts(original, old),
      originals: [wanted],
      images: [() => (added ? withoutLast(found, added) : found)],
      share: everything,
    });
  }
  noNewFaults(comparison, role.name, plan.faults());
}

/** Returns the index of a column that no merge changes. -1 stands for the last. */
export function plainColumn(tick: Tick, name: string, index: number): number {
  const columns = tick.columns(name);
  const column = columns.at(index);
  demand(column !== undefined && !hasLattice([column]), `\`${name}\` merges its number or key`);
  return columns.indexOf(column);
}

function plainColumns(tick: Tick, { name, by }: NamedFacts): readonly number[] {
  return by.map((index) => plainColumn(tick, name, index));
}

/** Projects the key away. The request determines it, so no two facts or groups become one. */
function withoutLast(derivation: Derivation, sort: Sort): Derivation {
  const project =
    (facts: FactSet): FactSet =>
    (fact) =>
      some([sort], (key) => facts([...fact, ...key]));
  if (derivation.kind === 'plain') return { ...derivation, facts: project(derivation.facts) };
  const { shape, groupColumns, groups, inputs } = derivation.aggregation;
  const { args, relation } = derivation.clause.head;
  covered(
    args.at(-1)?.kind === 'plain' && groupColumns.length > 0,
    `\`${relation}\` ranks its key`,
  );
  const aggregation = {
    shape: withOperators(shape, (operators) => operators.slice(0, -1)),
    groupColumns: groupColumns.slice(0, -1),
    groups: project(groups),
    inputs: inputs.map(({ sorts, holds }) => ({
      sorts,
      holds: (group: Fact, value: Fact) => project((whole) => holds(whole, value))(group),
    })),
  };
  return { ...derivation, aggregation };
}
