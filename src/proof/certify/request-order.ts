/**
 * Checks that a program keeps the order in which a waiting client issues its requests, up to a
 * duplicate filter (docs/explanations/arguments.md#requests). The argument assumes that order, and no
 * client could provide it otherwise. These checks are syntactic, so the assumption remains.
 */

import { match } from 'ts-pattern';
import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { reachable } from '../../base/graph.ts';
import {
  type Atom,
  atomOf,
  type Clause,
  derivedFrom,
  headColumns,
} from '../../language/ir/clause.ts';
import {
  type Expression,
  ME,
  subexpressions,
  variable,
  WILDCARD,
} from '../../language/ir/expression.ts';
import { keyColumn } from '../../language/ir/partition-key.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import type { DuplicateFilter, RequestHolder } from '../../language/ir/requests.ts';
import { channelNamed, roleNamed } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';
import { covered } from './proof.ts';
import { relationNamed, sentBy } from './tick.ts';

/** A role with a duplicate filter, in the program before the step. */
export interface Filtering {
  readonly program: Program;
  readonly role: Role;
  readonly holders: readonly RequestHolder[];
  readonly filter: DuplicateFilter;
}

/** Throws `NotCovered` if a request may first reach a filter after a later one of its client. */
export function checkRequestOrder(filtering: Filtering): void {
  checkOneReceiver(filtering);
  checkAnswersWait(filtering);
}

/** Another member could answer a retry, while the first copy is still on its way. */
function checkOneReceiver({ program, role, holders, filter }: Filtering): void {
  if (membersOf(program, role.name) === 1) return;
  const onEveryMember = role.clauses.filter((clause) => !selectsMember(program, clause));
  const isOwn = (name: string): boolean => role.clauses.some(({ head }) => head.relation === name);
  const fromOthers = sentBy(program.roles.filter(({ name }) => name !== role.name));
  const isReceived = (name: string): boolean => !isOwn(name) || fromOthers.includes(name);
  const received = holders.map(({ name }) => name).filter(isReceived);
  const reached = reachable(received, (name) => derivedFrom(onEveryMember, name));
  for (const name of filter.arrivals) {
    covered(!reached.has(name), `a retry of \`${name}\` may reach the filter of another member`);
  }
}

/** Checks that a table or an equation gives the member that gets the head, and not just the list of all. */
function selectsMember(program: Program, { head, body }: Clause): boolean {
  const member = head.destination ?? ME;
  if (member.kind !== 'variable' && member.kind !== 'me') return true;
  const mentions = (each: Expression): boolean =>
    isSame(each, member) || subexpressions(each).some(mentions);
  return body.some((literal) =>
    match(literal)
      .with({ kind: 'bind' }, ({ variable: name }) => isSame(variable(name), member))
      .with(
        { kind: 'condition', expression: { kind: 'binary', operator: '==' } },
        ({ expression: { left, right } }) => mentions(left) !== mentions(right),
      )
      .with({ kind: 'atom' }, { kind: 'stable' }, ({ atom }) =>
        roleNamed(program, atom.relation) ? false : atom.args.some(mentions),
      )
      .otherwise(() => false),
  );
}

/** A value in each fact of a name. `term` refers to the columns as `#0`, `#1` and so on. */
interface Place {
  /** The role of a relation, or null for a channel. */
  readonly role: Role | null;
  readonly name: string;
  readonly term: Expression;
}

/** An answer must take its id from a request that has arrived, or from one that never will. */
function checkAnswersWait({ program, role, holders, filter }: Filtering): void {
  const idsIn = (names: readonly string[]): readonly Place[] =>
    holders
      .filter(({ name }) => names.includes(name))
      .map(({ name, id }) => ({
        role: channelNamed(program, name) === undefined ? role : null,
        name,
        term: typeof id === 'number' ? keyColumn(id) : id,
      }));
  const commands = program.workload?.commands ?? [];
  const requests = commands.flatMap(({ send }) => idsOfCommand(send));
  const bypasses = (name: string): boolean => {
    const others = requests.filter((each) => each.name !== name);
    return idsIn(filter.arrivals).every((id) => isCopied(program, id, others));
  };
  const sources = [
    ...idsIn([...filter.arrivals, ...filter.arrived, ...filter.tables]),
    ...requests.filter(({ name }) => bypasses(name)),
  ];
  for (const { until } of commands.filter(({ send }) => !bypasses(send.relation))) {
    covered(
      idsOfCommand(until).some((id) => isCopied(program, id, sources)),
      `\`${until.relation}\` may be sent before its request has reached the filter`,
    );
  }
}

function idsOfCommand({ relation, args }: Pick<Atom, 'relation' | 'args'>): readonly Place[] {
  const terms = termsFor({ kind: 'variable', name: 'id' }, args);
  return terms.map((term) => ({ role: null, name: relation, term }));
}

/** Checks that every clause which fills the place copies its value from a source, in any number of steps. */
function isCopied(program: Program, start: Place, sources: readonly Place[]): boolean {
  const keyOf = ({ role, name, term }: Place): string =>
    canonicalJson([role?.name ?? null, name, term]);
  const given = new Set(sources.map(keyOf));
  const refuted = new Set<string>();
  // A cycle adds no value, so the places on the path count as copies.
  const holds = (place: Place, path: readonly string[]): boolean => {
    const key = keyOf(place);
    if (path.includes(key) || given.has(key)) return true;
    if (refuted.has(key)) return false;
    const origins = originsOf(program, place);
    const isCopy = (origin: Place): boolean => holds(origin, [...path, key]);
    if (origins.length > 0 && origins.every((each) => each.some(isCopy))) return true;
    refuted.add(key);
    return false;
  };
  return holds(start, []);
}

/** Returns, for each clause that fills the place, the places in its body that have the same value. */
function originsOf(program: Program, place: Place): readonly (readonly Place[])[] {
  return (place.role === null ? program.roles : [place.role]).flatMap((role) =>
    role.clauses
      .filter(({ head }) => head.relation === place.name)
      .map((clause) =>
        positiveAtomsOf(clause).flatMap(({ relation: name, args }) => {
          const owner = relationNamed(role, name) === undefined ? null : role;
          const terms = termsFor(valueInHead(clause, place.term), args);
          return terms.map((term) => ({ role: owner, name, term }));
        }),
      ),
  );
}

function positiveAtomsOf({ body }: Clause): readonly Atom[] {
  return body.filter(({ kind }) => kind !== 'negated').flatMap((each) => atomOf(each) ?? []);
}

/** Returns a wildcard if an aggregate or any other operation computes the value. */
function valueInHead(clause: Clause, term: Expression): Expression {
  if (term.kind === 'component') {
    const of = valueInHead(clause, term.of);
    return of.kind === 'tuple' ? at(of.items, term.index) : { ...term, of };
  }
  return headColumns(clause).find((_, index) => isSame(keyColumn(index), term)) ?? WILDCARD;
}

/** Returns the terms that select the value from a fact which matches these arguments. */
function termsFor(value: Expression, args: readonly Expression[]): readonly Expression[] {
  if (value.kind === 'wildcard') return [];
  const within = (pattern: Expression, term: Expression): readonly Expression[] => {
    if (isSame(pattern, value)) return [term];
    const items = pattern.kind === 'tuple' ? pattern.items : [];
    return items.flatMap((item, index) => within(item, { kind: 'component', of: term, index }));
  };
  const matched = args.flatMap((arg, column) => within(arg, keyColumn(column)));
  if (value.kind !== 'component') return matched;
  return [...matched, ...termsFor(value.of, args).map((of) => ({ ...value, of }))];
}

function isSame(one: Expression, other: Expression): boolean {
  return canonicalJson(one) === canonicalJson(other);
}
