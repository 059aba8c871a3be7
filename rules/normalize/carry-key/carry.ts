/** Adds the key of a number to all facts of a role that have only the number, and to their sources. */

import { at } from '../../../src/base/assert.ts';
import { unusedName } from '../../../src/base/unused-name.ts';
import {
  type Component,
  componentOfRole,
  interfaceOf,
  readsOf,
} from '../../../src/language/analysis/component.ts';
import {
  copiesOf,
  headColumns,
  isSameValue,
  numbersFrom,
  ownerOf,
  placesOf,
  positiveAtoms,
} from '../../../src/language/analysis/partitioning/copies.ts';
import { plain } from '../../../src/language/ir/build.ts';
import type { Atom, Clause, HeadArgument, Literal } from '../../../src/language/ir/clause.ts';
import { dropUnusedVariables, mapClauses } from '../../../src/language/ir/edit.ts';
import { type Expression, variable, WILDCARD } from '../../../src/language/ir/expression.ts';
import { variablesOfClause } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Relation } from '../../../src/language/ir/program.ts';
import { relationsIn } from '../../../src/language/ir/schema.ts';
import type { Column } from '../../../src/language/ir/type.ts';
import type { KeyedFacts, NumberedFacts } from '../../../src/proof/certify/witness.ts';
import type { Numbering } from './numbering.ts';

/** The names that have the key already, and those that get it as a last column. */
export interface Carrying {
  readonly keyed: readonly KeyedFacts[];
  readonly carriers: readonly NumberedFacts[];
}

/** Returns what must carry the key so that all numbered facts of `target` have it, or null if that fails. */
export function carryingTo(
  program: Program,
  { head }: Numbering,
  target: Component,
): Carrying | null {
  const components = program.roles.map(({ name }) => componentOfRole(program, name));
  const source = { role: head.role, name: head.name, terms: [head.number, head.key] };
  const keyed = copiesOf(components, [source]).flatMap(({ role, name, terms: [number, key] }) =>
    typeof number === 'number' && typeof key === 'number' ? [{ role, name, number, key }] : [],
  );
  const numbered = numbersFrom(components, [head]);
  const carriers = interfaceOf(target)
    .references.filter((name) => placesOf(keyed, target, name).length === 0)
    .flatMap((name) => {
      const candidates = placesOf(numbered, target, name);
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
        const value = at(headColumns(clause), carrier.number);
        const suppliers = (places: readonly NumberedFacts[]) =>
          positiveAtoms(component, clause).flatMap(({ relation, args }) =>
            placesOf(places, component, relation).filter((p) =>
              isSameValue(at(args, p.number), value),
            ),
          );
        if (suppliers([...keyed, ...carriers]).length > 0) continue;
        const free = suppliers(numbered).find(
          ({ name }) => placesOf(carriers, component, name).length === 0,
        );
        if (free === undefined) return null;
        carriers.push(free);
      }
    }
  }
  return carriers.length === 0 || isAmbiguous(program, carriers) ? null : { keyed, carriers };
}

function isJoined(component: Component, { name, number }: NumberedFacts): boolean {
  return component.clauses.some((clause) => {
    const atoms = readsOf(component, clause).map(({ atom }) => atom);
    const isShared = (own: Atom) =>
      atoms.some(
        (each) => each !== own && each.args.some((arg) => isSameValue(arg, at(own.args, number))),
      );
    return atoms.some((each) => each.relation === name && isShared(each));
  });
}

/** An invariant ranges over all relations of one name, so those must keep the same columns. */
function isAmbiguous({ invariants, roles }: Program, carriers: readonly NumberedFacts[]): boolean {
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
    const number = at(columns, carrier.number).name;
    return {
      ...declared,
      columns: [...columns, { name: added, type: key.type }],
      dependencies: dependencies.map(({ from, to }) => ({
        from,
        to: [...from, ...to].includes(number) ? [...to, added] : to,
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
  /** True if all atoms with one number share the key. Otherwise the key is only passed on. */
  readonly joinsOnKey: boolean;
}

function clauseWithKey(component: Component, clause: Clause, rewriting: Rewriting): Clause {
  const { keyed, carriers, key, joinsOnKey } = rewriting;
  const slotsOf = ({ relation, args }: Atom) =>
    [
      ...placesOf(keyed, component, relation),
      ...placesOf(carriers, component, relation).map((each) => ({ ...each, key: args.length })),
    ].map((each) => ({
      number: at(args, each.number),
      column: each.key,
      known: args[each.key] ?? WILDCARD,
    }));
  const supplied = positiveAtoms(component, clause).flatMap((atom) =>
    slotsOf(atom).map((slot) => ({ ...slot, atom })),
  );
  const used = new Set(variablesOfClause(clause));
  const names = new Map<object, Expression>();
  const supplierOf = (number: Expression) => {
    const equal = supplied.filter((each) => isSameValue(each.number, number));
    return equal.find(({ known }) => known.kind !== 'wildcard') ?? equal[0];
  };
  const keyOf = (number: Expression): Expression => {
    const supplier = supplierOf(number);
    if (supplier?.known.kind !== 'wildcard') return supplier?.known ?? WILDCARD;
    const fresh = unusedName(key.name, used);
    if (!names.has(supplier)) names.set(supplier, variable(fresh));
    used.add(fresh);
    return names.get(supplier) ?? WILDCARD;
  };
  const widened = (atom: Atom): Atom => {
    const args = [...atom.args];
    for (const { number, column, known } of slotsOf(atom).filter(
      (each) => each.known.kind === 'wildcard',
    )) {
      const isNamed = joinsOnKey || supplierOf(number)?.atom === atom;
      if (args[column]?.kind !== 'variable') args[column] = isNamed ? keyOf(number) : known;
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
  const added = carrier ? [plain(keyOf(at(headColumns(clause), carrier.number)))] : [];
  const body = clause.body.map((each) =>
    'atom' in each ? { ...each, atom: widened(each.atom) } : each,
  );
  return dropUnusedVariables({
    ...clause,
    head: { ...clause.head, args: [...args, ...added] },
    body,
  });
}
