/** Adds the key of a request to the facts of a role that have only another name for it, and to their sources. */

import { at } from '../../../src/base/assert.ts';
import { unusedName } from '../../../src/base/unused-name.ts';
import {
  type Component,
  componentOfRole,
  readsOf,
} from '../../../src/language/analysis/component.ts';
import {
  copiesOf,
  isSameValue,
  ownerOf,
  placesOf,
  positiveAtoms,
} from '../../../src/language/analysis/partitioning/copies.ts';
import { plain } from '../../../src/language/ir/build.ts';
import {
  type Atom,
  type Clause,
  type HeadArgument,
  headColumns,
  type Literal,
} from '../../../src/language/ir/clause.ts';
import { dropUnusedVariables, mapClauses } from '../../../src/language/ir/edit.ts';
import { type Expression, variable, WILDCARD } from '../../../src/language/ir/expression.ts';
import { variablesOfClause } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Relation } from '../../../src/language/ir/program.ts';
import { relationsIn } from '../../../src/language/ir/schema.ts';
import type { Column } from '../../../src/language/ir/type.ts';
import type { KeyedFacts, NamedFacts } from '../../../src/proof/certify/witness.ts';

/** The names that have the key already, and those that get it as a last column. */
export interface Carrying {
  readonly keyed: readonly KeyedFacts[];
  readonly carriers: readonly NamedFacts[];
}

/** Returns the places that copy a request's name from the origins, and those that copy its key too. */
export function namesFrom(program: Program, origins: readonly KeyedFacts[]): Names {
  const components = program.roles.map(({ name }) => componentOfRole(program, name));
  const copies = (termsOf: (origin: KeyedFacts) => readonly number[]): readonly NamedFacts[] =>
    copiesOf(
      components,
      origins.map((each) => ({ role: each.role, name: each.name, terms: termsOf(each) })),
    ).flatMap(({ role, name, terms }) =>
      terms.every((term) => typeof term === 'number') ? [{ role, name, by: terms }] : [],
    );
  const keyed = copies(({ by, key }) => [...by, key]).map(({ role, name, by }) => {
    return { role, name, by: by.slice(0, -1), key: at(by, by.length - 1) };
  });
  return { named: copies(({ by }) => by), keyed };
}

interface Names {
  readonly named: readonly NamedFacts[];
  readonly keyed: readonly KeyedFacts[];
}

/** Returns what must carry the key so that `target` has it in the `wanted` names, or null if that fails. */
export function carryingTo(
  target: Component,
  wanted: readonly string[],
  { named, keyed }: Names,
): Carrying | null {
  const { program } = target;
  const components = program.roles.map(({ name }) => componentOfRole(program, name));
  const carriers = wanted
    .filter((name) => placesOf(keyed, target, name).length === 0)
    .flatMap((name) => {
      const candidates = placesOf(named, target, name);
      return candidates.find((each) => isJoined(target, each)) ?? candidates[0] ?? [];
    });
  // The list grows, because each clause of a carrier needs an atom that supplies the key.
  for (const carrier of carriers) {
    for (const component of components.filter(
      (each) => ownerOf(each, carrier.name) === carrier.role,
    )) {
      for (const clause of component.clauses.filter(
        (each) => each.head.relation === carrier.name,
      )) {
        const request = requestIn(headColumns(clause), carrier);
        const suppliers = (places: readonly NamedFacts[]) =>
          positiveAtoms(component, clause).flatMap(({ relation, args }) =>
            placesOf(places, component, relation).filter((p) =>
              isSameRequest(requestIn(args, p), request),
            ),
          );
        if (suppliers([...keyed, ...carriers]).length > 0) continue;
        const free = suppliers(named).find(
          ({ name }) => placesOf(carriers, component, name).length === 0,
        );
        if (free === undefined) return null;
        carriers.push(free);
      }
    }
  }
  return carriers.length === 0 || isAmbiguous(program, carriers) ? null : { keyed, carriers };
}

/** The expressions that name a request in an atom or head. */
type Request = readonly Expression[];

function requestIn(args: readonly Expression[], { by }: NamedFacts): Request {
  return by.map((column) => at(args, column));
}

function isSameRequest(one: Request, other: Request): boolean {
  return one.every((value, index) => isSameValue(value, at(other, index)));
}

function isJoined(component: Component, place: NamedFacts): boolean {
  return component.clauses.some((clause) => {
    const atoms = readsOf(component, clause).map(({ atom }) => atom);
    const isShared = (own: Atom) =>
      atoms.some(
        (each) =>
          each !== own &&
          requestIn(own.args, place).every((value) =>
            each.args.some((arg) => isSameValue(arg, value)),
          ),
      );
    return atoms.some((each) => each.relation === place.name && isShared(each));
  });
}

/** An invariant ranges over all relations of one name, so those must keep the same columns. */
function isAmbiguous({ invariants, roles }: Program, carriers: readonly NamedFacts[]): boolean {
  const declared = roles.flatMap(({ relations }) => relations.map(({ name }) => name));
  const watched = invariants.flatMap(relationsIn);
  return carriers.some(
    ({ name }) => watched.includes(name) && declared.indexOf(name) !== declared.lastIndexOf(name),
  );
}

/** Returns the program in which the carriers have the key. */
export function withKey(
  program: Program,
  carrying: Carrying,
  key: Column,
  target: string,
): Program {
  const { carriers } = carrying;
  const widened = <T extends Relation | Channel>(declared: T, role: string | null): T => {
    const { name, columns, dependencies } = declared;
    const carrier = carriers.find((each) => each.name === name && each.role === role);
    if (carrier === undefined) return declared;
    const added = unusedName(key.name, new Set(columns.map((column) => column.name)));
    const request = carrier.by.map((column) => at(columns, column).name);
    return {
      ...declared,
      columns: [...columns, { name: added, type: key.type }],
      dependencies: dependencies.map(({ from, to }) => ({
        from,
        to: request.every((each) => [...from, ...to].includes(each)) ? [...to, added] : to,
      })),
    };
  };
  const ignoringKey = (literal: Literal): Literal => {
    if (!('atom' in literal) || carriers.every(({ name }) => name !== literal.atom.relation))
      return literal;
    return { ...literal, atom: { ...literal.atom, args: [...literal.atom.args, WILDCARD] } };
  };
  const { roles } = mapClauses(program, (clause, { name }) =>
    clauseWithKey(componentOfRole(program, name), clause, {
      ...carrying,
      key,
      joinsOnKey: name === target,
    }),
  );
  return {
    ...program,
    roles: roles.map((role) => ({
      ...role,
      relations: role.relations.map((r) => widened(r, role.name)),
    })),
    channels: program.channels.map((channel) => widened(channel, null)),
    invariants: program.invariants.map((each) => ({
      ...each,
      body: each.body.map(ignoringKey),
      conclusion: each.conclusion.map(ignoringKey),
    })),
  };
}

interface Rewriting extends Carrying {
  readonly key: Column;
  /** True if all atoms with one request share the key. Otherwise the key is only passed on. */
  readonly joinsOnKey: boolean;
}

function clauseWithKey(component: Component, clause: Clause, rewriting: Rewriting): Clause {
  const { keyed, carriers, key, joinsOnKey } = rewriting;
  const slotsOf = ({ relation, args }: Atom) =>
    [
      ...placesOf(keyed, component, relation),
      ...placesOf(carriers, component, relation).map((each) => ({ ...each, key: args.length })),
    ].map((each) => ({
      request: requestIn(args, each),
      column: each.key,
      known: args[each.key] ?? WILDCARD,
    }));
  const supplied = positiveAtoms(component, clause).flatMap((atom) =>
    slotsOf(atom).map((slot) => ({ ...slot, atom })),
  );
  const used = new Set(variablesOfClause(clause));
  const names = new Map<object, Expression>();
  const supplierOf = (request: Request) => {
    const equal = supplied.filter((each) => isSameRequest(each.request, request));
    return equal.find(({ known }) => known.kind !== 'wildcard') ?? equal[0];
  };
  const keyOf = (request: Request): Expression => {
    const supplier = supplierOf(request);
    if (supplier?.known.kind !== 'wildcard') return supplier?.known ?? WILDCARD;
    const fresh = unusedName(key.name, used);
    if (!names.has(supplier)) names.set(supplier, variable(fresh));
    used.add(fresh);
    return names.get(supplier) ?? WILDCARD;
  };
  const widened = (atom: Atom): Atom => {
    const args = [...atom.args];
    for (const { request, column, known } of slotsOf(atom).filter(
      (each) => each.known.kind === 'wildcard',
    )) {
      const isNamed = joinsOnKey || supplierOf(request)?.atom === atom;
      if (args[column]?.kind !== 'variable') args[column] = isNamed ? keyOf(request) : known;
    }
    return { ...atom, args };
  };
  const [carrier] = placesOf(carriers, component, clause.head.relation);
  const touched = readsOf(component, clause).some((read) => slotsOf(read.atom).length > 0);
  if (!touched) return clause;
  const args = clause.head.args.map((arg): HeadArgument => {
    if (arg.kind !== 'aggregate' || arg.fallback === null) return arg;
    return { ...arg, fallback: { ...arg.fallback, over: widened(arg.fallback.over) } };
  });
  const added = carrier ? [plain(keyOf(requestIn(headColumns(clause), carrier)))] : [];
  const body = clause.body.map((each) =>
    'atom' in each ? { ...each, atom: widened(each.atom) } : each,
  );
  return dropUnusedVariables({
    ...clause,
    head: { ...clause.head, args: [...args, ...added] },
    body,
  });
}
