/**
 * Follows values that clauses copy together, such as a client and its request id. A place has them if
 * every clause that derives it takes all of them from one fact of another such place.
 */

import { at } from '../../../base/assert.ts';
import { repeatUntilStable } from '../../../base/collections.ts';
import { canonicalJson } from '../../../base/digest.ts';
import { type Atom, type Clause, headColumns } from '../../ir/clause.ts';
import { type Expression, int, WILDCARD } from '../../ir/expression.ts';
import { columnsOfKey, type KeyTerm, keyColumn } from '../../ir/partition-key.ts';
import { type Component, readsOf, relationOf } from '../component.ts';

/** Where the facts of a name have the values: in a column, in a component, or as a column minus 1. */
export interface Place {
  /** The role of a relation, or null for a channel. */
  readonly role: string | null;
  readonly name: string;
  readonly terms: readonly KeyTerm[];
}

/** Returns the sources, followed by the places that only copy from them (a greatest fixpoint). */
export function copiesOf(components: readonly Component[], sources: readonly Place[]): Place[] {
  const places = new Map(sources.map((each) => [canonicalJson(each), each]));
  const clauses = components.flatMap((component) =>
    component.clauses
      .filter(({ head }) => placesOf(sources, component, head.relation).length === 0)
      .map((clause) => ({ component, clause })),
  );
  const copiedBy = (component: Component, clause: Clause): readonly Place[] =>
    positiveAtoms(component, clause).flatMap(({ relation, args }) =>
      placesOf([...places.values()], component, relation).flatMap((place) =>
        placesInHead(component, clause, valuesAt(place, args)),
      ),
    );
  repeatUntilStable(places, () => {
    for (const { component, clause } of clauses) {
      for (const place of copiedBy(component, clause)) places.set(canonicalJson(place), place);
    }
  });
  repeatUntilStable(places, () => {
    for (const { component, clause } of clauses) {
      const confirmed = copiedBy(component, clause).map(canonicalJson);
      const claimed = placesOf([...places.values()], component, clause.head.relation);
      for (const key of claimed.map(canonicalJson))
        if (!confirmed.includes(key)) places.delete(key);
    }
  });
  return [...places.values()];
}

/** A place of one number, which is a column. */
type NumberPlace = Omit<Place, 'terms'> & { readonly number: number };

/** Like `copiesOf`, for one value that stays a column of its own. */
export function numbersFrom(
  components: readonly Component[],
  sources: readonly NumberPlace[],
): readonly NumberPlace[] {
  const places = sources.map(({ role, name, number }) => ({ role, name, terms: [number] }));
  return copiesOf(components, places).flatMap(({ role, name, terms: [number] }) =>
    typeof number === 'number' ? [{ role, name, number }] : [],
  );
}

/** Returns the role that owns a name in a component, or null if the name is a channel. */
export function ownerOf(component: Component, name: string): string | null {
  return relationOf(component, name) === null ? null : component.role.name;
}

/** Returns the places in what a component knows by this name. */
export function placesOf<P extends Pick<Place, 'role' | 'name'>>(
  places: readonly P[],
  component: Component,
  name: string,
): readonly P[] {
  return places.filter((each) => each.name === name && each.role === ownerOf(component, name));
}

export function positiveAtoms(component: Component, clause: Clause): readonly Atom[] {
  return readsOf(component, clause).flatMap(({ mode, atom }) => (mode === 'negated' ? [] : atom));
}

/** Returns the arguments of an atom or head that stand at a place. */
export function valuesAt(
  { terms }: Pick<Place, 'terms'>,
  args: readonly Expression[],
): readonly Expression[] {
  return terms.map((term) => {
    const column = at(args, at(columnsOfKey(term), 0));
    if (typeof term === 'number') return column;
    return term.kind === 'component' ? itemOf(column, term.index) : predecessorOf(column);
  });
}

/** Checks whether two arguments are the same value. Wildcards never are. */
export function isSameValue(one: Expression, other: Expression): boolean {
  return one.kind !== 'wildcard' && canonicalJson(one) === canonicalJson(other);
}

function itemOf(of: Expression, index: number): Expression {
  if (of.kind === 'wildcard') return of;
  return of.kind === 'tuple' ? (of.items[index] ?? WILDCARD) : { kind: 'component', of, index };
}

/** A duplicate filter may store the id that it expects next. */
function predecessorOf(of: Expression): Expression {
  if (of.kind === 'wildcard') return of;
  const isSuccessor = of.kind === 'binary' && of.operator === '+' && isSameValue(of.right, int(1));
  return isSuccessor ? of.left : { kind: 'binary', operator: '-', left: of, right: int(1) };
}

function placesInHead(component: Component, clause: Clause, values: readonly Expression[]) {
  const termsFor = (value: Expression): readonly KeyTerm[] =>
    headColumns(clause).flatMap((arg, column): KeyTerm[] => {
      if (isSameValue(arg, value)) return [column];
      if (isSameValue(predecessorOf(arg), value)) return [predecessorOf(keyColumn(column))];
      const written = arg.kind === 'tuple' ? [...arg.items.keys()] : [];
      const indices = value.kind === 'component' ? [value.index, ...written] : written;
      const index = indices.find((each) => isSameValue(itemOf(arg, each), value));
      return index === undefined ? [] : [itemOf(keyColumn(column), index)];
    });
  let choices: (readonly KeyTerm[])[] = [[]];
  for (const value of values) {
    choices = choices.flatMap((chosen) => termsFor(value).map((term) => [...chosen, term]));
  }
  const name = clause.head.relation;
  return choices.map((terms): Place => ({ role: ownerOf(component, name), name, terms }));
}
