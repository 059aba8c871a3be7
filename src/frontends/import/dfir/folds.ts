/**
 * Folds and reductions. Sums are aggregates, and everything else is a lattice column. A `'static`
 * fold keeps only its accumulators, never its items.
 */

import { at as itemAt } from '../../../base/assert.ts';
import { type Contribution, type Update, updatesOf } from './accumulators.ts';
import { refuse, unsupported } from './messages.ts';
import { type Node, operands, optional } from './rust/syntax.ts';
import type { Runner, Site } from './site.ts';
import { type Branch, columnsOf, identityTerm, qualifiersOf, type Stream } from './streams.ts';
import {
  absent,
  apply,
  argumentsOf,
  atom,
  binary,
  type Column,
  component,
  constant,
  constantOf,
  type Literal,
  packed,
  type Relation,
  sameTerm,
  type Term,
  variablesFor,
} from './terms.ts';
import {
  columnTypes,
  filled,
  printLattice,
  printType,
  STRING,
  shapeOf,
  type Type,
  tupleType,
} from './types.ts';
import {
  assemble,
  commonType,
  conform,
  fresh,
  invoke,
  pairOf,
  placeFor,
  revealed,
  scalar,
  termsIn,
  tuple,
  typeOf,
  UNIT,
  unpack,
  type Value,
} from './values.ts';

export interface FoldKind {
  readonly keyed: boolean;
  /** A reduction starts with its first item. */
  readonly reduces: boolean;
  /** The items are merged as elements of a lattice, and there is no closure. */
  readonly merges: boolean;
}

interface Item {
  readonly branch: Branch;
  readonly key: Value;
  readonly value: Value;
}

/** An update, with the items that it applies to. */
interface Case extends Update {
  readonly item: Item;
  /** The index of the item, which tells the arms of a union apart. */
  readonly source: number;
}

/** Columns of the accumulator that are computed together. */
interface Part extends Omit<Contribution, 'term'> {
  readonly column: Column;
  /** Absent for a reduction. */
  readonly initial: Term | undefined;
}

/** The items whose keys have one shape, and the relations that they need. */
interface Group {
  readonly site: Site;
  readonly keys: readonly Column[];
  readonly cases: readonly Case[];
  /** True for a fold without keys, which has a value even without items. */
  readonly isTotal: boolean;
  /** `qualifier` is added to the name only if that is taken. */
  readonly relation: (purpose: string, columns: readonly Column[], qualifier?: string) => Relation;
}

export function fold(site: Site, kind: FoldKind): Stream {
  const { at } = site;
  const initial = kind.reduces ? undefined : initialValue(site, kind);
  // A fold without keys has a group even if it has no items.
  const groups = new Map<string, Item[]>();
  if (!kind.keyed && !kind.reduces) groups.set('', []);
  for (const branch of site.input()) {
    const [key, value] = kind.keyed
      ? pairOf(branch.value, 'the input of a keyed fold', at)
      : [UNIT, branch.value];
    const shape = kind.keyed ? shapeOf(typeOf(key, at)) : '';
    groups.set(shape, [...(groups.get(shape) ?? []), { branch, key, value }]);
  }
  return site.asSet([...groups.values()].flatMap((items) => foldGroup(site, kind, items, initial)));
}

/** Returns the closure that takes an item. */
function stepOf(site: Site, { reduces, merges }: FoldKind): Node | undefined {
  return merges ? undefined : site.argument(reduces ? 0 : 1);
}

function initialValue(site: Site, kind: FoldKind): Value {
  const { at, operator } = site;
  const step = stepOf(site, kind);
  const [parameter] = operands(step && optional(step, 'parameters'));
  const parameterType = parameter?.type === 'parameter' ? optional(parameter, 'type') : undefined;
  const annotation = parameterType ?? operator.types.at(-1);
  const type = filled(site.inferred(() => site.state.system.crate.typeAt(annotation)));
  const [only, another] = site.explore(site.always, ({ interpreter }) => {
    const [argument] = operator.args;
    const given = argument && interpreter.evaluate(argument);
    const value = given?.kind === 'function' ? invoke(given, [], at) : given;
    if (value !== undefined && value.kind !== 'default') return conform(value, type, at);
    // The closure will reveal the type.
    return type.kind === 'hole' ? scalar(constant(0), type) : interpreter.defaultFor(type, at);
  });
  if (only === undefined || only.literals.length > 0 || another !== undefined) {
    unsupported(operator.args[0] ?? at, 'an initial value that is not a constant');
  }
  return only.result;
}

function foldGroup(
  site: Site,
  kind: FoldKind,
  items: readonly Item[],
  initial: Value | undefined,
): Stream {
  const { at } = site;
  const errors = site.state.round.errors.length;
  const start = initial ?? items[0]?.value ?? UNIT;
  const { cases, type } = casesOf(site, kind, items, typeOf(start, at));
  if (site.state.round.errors.length > errors) return [];
  const initials = initial && termsIn(initial, at);
  const names = columnsOf(start, at).map(({ name }) => name);
  const parts = partsOf(cases, columnTypes(type), names, initials) ?? dependsOnOrder(site, kind);
  const keyTypes = items.map(({ key }) => typeOf(key, at));
  const keyType = commonType(kind.keyed ? keyTypes : [...keyTypes, tupleType([])], at);
  const keys = columnsOf(items[0]?.key ?? UNIT, at).map(({ name }, i) => ({
    name,
    type: columnTypes(keyType)[i] ?? keyType,
  }));
  const group: Group = {
    site,
    keys,
    cases,
    isTotal: !kind.keyed && !kind.reduces,
    relation: (purpose, columns, qualifier = '') => ({
      kind: 'relation',
      name: site.name(purpose),
      qualifiers: [...qualifiersOf(keyType), qualifier],
      columns: [...keys, ...columns],
    }),
  };
  const key = variablesFor(group.relation('', []));
  // A column that no item changes keeps its initial value.
  const terms = [...(initials ?? [])];
  const body: Literal[] = [];
  const read = (relation: Relation, held: readonly Part[]): void => {
    const args = variablesFor(relation).slice(key.length);
    for (const [index, { columns }] of held.entries()) {
      const arg = itemAt(args, index);
      for (const [i, column] of columns.entries())
        terms[column] = columns.length > 1 ? component(arg, i) : arg;
    }
    body.push(atom(relation, [...key, ...args]));
  };
  const sums = parts.filter(({ op }) => op === 'sum');
  const merged = parts.filter(({ op }) => op !== 'sum');
  if (sums.length > 0) read(emitSums(group, sums), sums);
  if (sums.length === 0 || merged.length > 0) read(emitMerges(group, merged), merged);
  const accumulator = assemble(type, terms);
  const value = kind.keyed ? tuple([assemble(keyType, key), accumulator]) : accumulator;
  const replays = site.isStatic() || group.isTotal || items.some(({ branch }) => branch.replays);
  return [{ ...site.always, body, value, replays }];
}

/** Runs the closure on a symbolic accumulator. `type` covers all values that it can take. */
function casesOf(
  site: Site,
  kind: FoldKind,
  items: readonly Item[],
  start: Type,
): { cases: Case[]; type: Type } {
  const { at } = site;
  const step = stepOf(site, kind);
  const types = [start];
  const cases = items.flatMap((item, source) => {
    const accumulator = fresh(start);
    const run = ({ interpreter }: Runner): readonly Term[] => {
      const place = { ...placeFor(accumulator), borrowed: true };
      const closure = step && interpreter.evaluate(step);
      let result = UNIT;
      if (closure === undefined) interpreter.merge(place, item.value, at);
      else if (closure.kind === 'function') result = closure.call([place, placeFor(item.value)]);
      else unsupported(step ?? at, 'a fold whose argument is not a function');
      // In old versions of DFIR the closure returns the accumulator.
      const isReturned = shapeOf(typeOf(result, at)) === shapeOf(start);
      const after = isReturned ? result : place.get();
      if (shapeOf(typeOf(after, at)) !== shapeOf(start)) changesShape(step ?? at);
      types.push(typeOf(after, at));
      return termsIn(after, at);
    };
    const updates = updatesOf(termsIn(accumulator, at), site.explore(item.branch, run));
    const itemTerms = kind.reduces ? termsIn(item.value, at) : undefined;
    if (updates === null) dependsOnOrder(site, kind);
    if (itemTerms && !updates.every((update) => reproduces(update, itemTerms)))
      dependsOnOrder(site, kind);
    return updates.map((update) => ({ ...update, item, source }));
  });
  return { cases, type: commonType(types, at) };
}

/** True if an item contributes itself. Otherwise it matters which item starts a reduction. */
function reproduces({ guard, contributions }: Update, item: readonly Term[]): boolean {
  const isOwn = ({ columns, term }: Contribution): boolean =>
    sameTerm(term, packed(columns.map((column) => item[column] ?? term)));
  const covered = contributions.flatMap(({ columns }) => columns);
  return guard.length === 0 && covered.length === item.length && contributions.every(isOwn);
}

function dependsOnOrder(site: Site, kind: FoldKind): never {
  refuse(
    stepOf(site, kind) ?? site.at,
    'a fold that may depend on the order of its items',
    'the items of a tick are a set, so only sums, minima, maxima, set insertions and lattice merges carry over',
    'to keep the last write, let the writer send a version and keep the greatest `(version, value)`, so that ties are decided too; to gather values, use a `HashSet`',
  );
}

function changesShape(at: Node): never {
  const why = 'each variant, and the addresses of each role, are a relation of their own';
  const help = 'use `reduce` in place of an `Option`';
  refuse(at, 'an accumulator that changes its variant', why, help);
}

/** Returns null if two cases combine one column in different ways. */
function partsOf(
  cases: readonly Case[],
  types: readonly Type[],
  names: readonly string[],
  initials: readonly Term[] | undefined,
): readonly Part[] | null {
  const parts: Part[] = [];
  for (const { op, columns, term } of cases.flatMap(({ contributions }) => contributions)) {
    const other = parts.find((part) => part.columns.some((column) => columns.includes(column)));
    if (other !== undefined) {
      if (other.op !== op || other.columns.join() !== columns.join()) return null;
      continue;
    }
    const ownTypes = columns.flatMap((column) => types[column] ?? []);
    const isSingle = ownTypes.length === 1;
    const type = isSingle ? itemAt(ownTypes, 0) : tupleType(ownTypes);
    const variableName = term.kind === 'variable' ? term.name : '';
    const sourceName = isSingle ? names[itemAt(columns, 0)] || variableName : '';
    const name = sourceName || (op === 'sum' ? 'total' : 'value');
    const lattice = op === 'merge' ? printLattice(type) : `${op}<${printType(type)}>`;
    const column = op === 'sum' || lattice === null ? { name, type } : { name, type, lattice };
    const initial = initials && packed(columns.flatMap((each) => initials[each] ?? []));
    parts.push({ op, columns, column, initial });
  }
  return parts;
}

function contributionTo({ columns }: Part, { contributions }: Case): Term | undefined {
  return contributions.find((each) => each.columns[0] === columns[0])?.term;
}

function bodyOf({ item, guard }: Case): readonly Literal[] {
  return [...item.branch.body, ...guard];
}

/** Emits the relation whose lattice columns hold the parts. */
function emitMerges({ site, cases, isTotal, relation }: Group, parts: readonly Part[]): Relation {
  const columns = parts.map(({ column }) => column);
  const state = relation('', columns, 'merged');
  const initials = parts.flatMap(({ initial }) => initial ?? []);
  if (isTotal) {
    const isInitialFact = site.isStatic() && initials.every(({ kind }) => kind === 'constant');
    site.emit(isInitialFact ? 'init' : ':-', atom(state, initials), []);
  }
  for (const each of cases) {
    const { key, branch } = each.item;
    const derive = (terms: readonly Term[]): void =>
      site.emit(':-', atom(state, [...termsIn(key, site.at), ...terms]), bodyOf(each), branch.at);
    if (isTotal && parts.every((part) => contributionTo(part, each) === undefined)) continue;
    derive(parts.flatMap((part) => contributionTo(part, each) ?? part.initial ?? []));
    if (!isTotal && !parts.every(startsAtBottom)) derive(initials);
  }
  if (site.isStatic()) site.persist(state);
  return state;
}

/** True if merging the initial value changes nothing, so that it needs no clause. */
function startsAtBottom({ op, column: { type }, initial }: Part): boolean {
  if (initial === undefined) return true;
  return op === 'min' ? constantOf(initial) === true : isLeast(unpack(initial, type));
}

function isLeast(value: Value): boolean {
  if (value.kind === 'product') return [...value.fields.values()].every(isLeast);
  if (value.kind !== 'scalar') return false;
  const { term, type } = value;
  if (type.kind === 'max' || type.kind === 'lex') return isLeast(revealed(value));
  if (type.kind === 'min') return false;
  const isEmpty = ['{}', '{:}'].some((each) => argumentsOf(term, each)?.length === 0);
  const least = type.kind === 'int' && type.natural ? [0] : [false, ''];
  return isEmpty || least.some((each) => each === constantOf(term));
}

/** Emits the relation that holds the sums: those of this tick, added to those before it. */
function emitSums(group: Group, parts: readonly Part[]): Relation {
  const { site, keys, cases, isTotal, relation } = group;
  site.requireIdentities(cases.map(({ item }) => item.branch));
  const columns = parts.map(({ column }) => column);
  const items = relation('items', [...columns, { name: 'item', type: STRING }]);
  const added = relation('added', columns);
  const before = relation('before', columns);
  const total = relation('', columns, 'sum');
  const isUnion = cases.some(({ source }) => source > 0);
  for (const each of cases) {
    const { key, branch } = each.item;
    const { identity } = branch;
    if (identity === undefined || (branch.replays && site.isStatic())) uncountable(site, branch);
    const amounts = parts.map((part) => contributionTo(part, each) ?? constant(0));
    const item = identityTerm(identity, isUnion ? [each.source] : []);
    const head = atom(items, [...termsIn(key, site.at), ...amounts, item]);
    site.emit(':-', head, bodyOf(each), branch.at);
  }
  const row = variablesFor(items);
  const key = row.slice(0, keys.length);
  const amounts = row.slice(keys.length, -1);
  const item = row.slice(-1);
  const fact = (target: Relation, terms: readonly Term[]) => atom(target, [...key, ...terms]);
  const lacks = (target: Relation): Literal =>
    absent(target, [...key, ...variablesFor(target).slice(key.length)]);
  const plusAmounts = (terms: readonly Term[]): readonly Term[] =>
    amounts.map((amount, i) => binary('+', itemAt(terms, i), amount));
  const initials = parts.map(({ initial }) => initial ?? constant(0));
  const sums = amounts.map((amount) => apply('sum<>', amount, ...item));
  // With nothing to add them to, the sums of this tick are the result.
  const isPlain = !site.isStatic() && !isTotal && initials.every((term) => constantOf(term) === 0);
  site.emit(':-', fact(isPlain ? total : added, sums), [atom(items, row)]);
  if (isPlain) return total;
  const noEarlierTotal = site.isStatic() ? [lacks(before)] : [];
  site.emit(':-', fact(total, plusAmounts(initials)), [fact(added, amounts), ...noEarlierTotal]);
  if (isTotal) site.emit(':-', fact(total, initials), [lacks(added), ...noEarlierTotal]);
  if (site.isStatic()) {
    const old = columns.map(({ type }): Term => ({ kind: 'variable', name: 'old', type }));
    site.emit(':-', fact(total, plusAmounts(old)), [fact(added, amounts), fact(before, old)]);
    site.emit(':-', fact(total, old), [fact(before, old), lacks(added)]);
    site.emit(':+', fact(before, amounts), [fact(total, amounts)]);
  }
  return total;
}

function uncountable(site: Site, { replays }: Branch): never {
  if (replays && site.isStatic()) {
    refuse(
      site.at,
      "a `'static` sum of items that are replayed in every tick",
      'its value depends on the number of ticks',
      "use `'tick` on the remembered items, or sum the items before they are remembered",
    );
  }
  refuse(
    site.at,
    'a sum of items that cannot be told apart',
    'our relations are sets, and these items lose their identity in a cycle or when they are remembered',
    "put `unique()` before the sum, or let a `'static` fold do the remembering",
  );
}
