/** The symbolic state on one path through a method: its branch decisions, writes and objects. */

import { type Expression, int } from '../../../language/ir/expression.ts';
import { sameExpression } from '../../../language/ir/predicate.ts';
import { type Cell, type Typed, valueAfter, type Write } from '../model.ts';
import { binary, FALSE, ite, not, startsWith, TRUE, zeroOf } from '../term.ts';
import { cellsOf, mapHelp, type Shape, Unsupported } from './shape.ts';

/** A location in the state. */
export interface Place {
  readonly shape: Shape;
  readonly path: string;
  readonly keys: readonly Expression[];
}

/** A JavaScript object. While it is part of the state, its contents are in the cells at `place`. */
export interface Reference {
  readonly kind: 'record' | 'map' | 'array';
  place: Place | undefined;
  /** The fields of a record without a place. */
  fields: Map<string, Value>;
  /** What was added to a new collection. Undefined once it has had a place. */
  entries: [Typed, Value][] | undefined;
}

export type Value = Typed | Reference | null | undefined;

export interface Decision {
  readonly condition: Expression;
  readonly holds: boolean;
}

/** Ends a path on which JavaScript would compute with a value that the subset lacks. */
export class Undefined extends Unsupported {
  constructor(problem: string) {
    super(problem, 'test for this case first');
  }
}

export function create(kind: Reference['kind'], fields: Iterable<[string, Value]> = []): Reference {
  return { kind, place: undefined, fields: new Map(fields), entries: [] };
}

export function isScalar(value: Value): value is Typed {
  return value != null && 'term' in value;
}

const typeNames = {
  int: 'a number',
  bool: 'a boolean',
  string: 'a string',
  record: 'an object',
  map: 'a set or map',
  array: 'an array',
};

const operationHelp = {
  int: 'numbers have only operators, Math.max, Math.min, Math.abs and Math.floor(a / b)',
  bool: 'booleans have only logical operators and equality',
  string: 'strings can only be compared and concatenated; pass a length or a part as a parameter',
  record: mapHelp,
  map: 'sets and maps have add, set, get, has, delete, clear and size',
  array: 'arrays have push, pop and shift, and `length` and `a[i]` can be read',
};

export function scalar(value: Value, type?: Typed['type']): Typed {
  if (value == null) throw new Undefined(`a value here can be \`${value}\``);
  if (isScalar(value) && (type ?? value.type) === value.type) return value;
  const found = typeNames[isScalar(value) ? value.type : value.kind];
  const expected = type === undefined ? 'a number, string or boolean' : typeNames[type];
  throw new Unsupported(`expected ${expected}, found ${found}`, 'avoid implicit conversions');
}

export function reference(value: Value, kind?: Reference['kind']): Reference {
  if (value == null) throw new Undefined(`an object here can be \`${value}\``);
  if (!isScalar(value) && (kind ?? value.kind) === value.kind) return value;
  const found = isScalar(value) ? value.type : value.kind;
  throw new Unsupported(
    `this operation cannot be lifted for ${typeNames[found]}`,
    operationHelp[found],
  );
}

export class Heap {
  readonly decisions: Decision[] = [];
  readonly writes: Write[] = [];
  readonly #references: Reference[] = [];
  readonly #script: readonly boolean[];

  /** `script` fixes the first decisions. Later ones are true. */
  constructor(script: readonly boolean[]) {
    this.#script = script;
  }

  /** Branches on a condition, unless the path already implies it syntactically. */
  decide(condition: Expression): boolean {
    const known = this.#known(condition);
    if (known.kind === 'bool') return known.value;
    if (condition.kind === 'unary') return !this.decide(condition.operand);
    const holds = this.#script[this.decisions.length] ?? true;
    this.decisions.push({ condition, holds });
    return holds;
  }

  #known(term: Expression): Expression {
    for (const { condition, holds } of this.decisions) {
      if (sameExpression(term, condition)) return holds ? TRUE : FALSE;
      if (sameExpression(term, not(condition))) return holds ? FALSE : TRUE;
    }
    return term;
  }

  read({ path, keys }: Place, suffix: string): Expression {
    return valueAfter(this.writes, path + suffix, keys);
  }

  write({ path, keys }: Place, suffix: string, value: Expression): void {
    this.writes.push({ cell: path + suffix, keys, guard: TRUE, value });
  }

  load(place: Place): Value {
    const { shape } = place;
    if (shape.kind === 'scalar') return { term: this.read(place, ''), type: shape.type };
    if (shape.kind === 'optional') {
      return this.decide(this.read(place, '.has'))
        ? this.load(child(place, 'value', shape.value))
        : shape.absent;
    }
    const known = this.#references.find(
      ({ place: other }) => other?.path === place.path && this.#isWithin(other, place),
    );
    return known ?? this.#attach(create(shape.kind), place);
  }

  /** `isEmpty` says that the place holds no old entries which would have to be reset. */
  store(place: Place, value: Value, isEmpty = false): void {
    const { shape } = place;
    if (shape.kind === 'scalar') this.write(place, '', scalar(value, shape.type).term);
    else if (shape.kind !== 'optional') this.#move(reference(value, shape.kind), place, isEmpty);
    else if (value === shape.absent) this.reset(place);
    else this.#fill(place, shape.value, value);
  }

  #fill(place: Place, shape: Shape, value: Value): void {
    const isEmpty = sameExpression(this.#known(this.read(place, '.has')), FALSE);
    this.write(place, '.has', TRUE);
    this.store(child(place, 'value', shape), value, isEmpty);
  }

  #move(object: Reference, place: Place, isEmpty: boolean): void {
    if (object.place?.path === place.path && this.#isWithin(object.place, place)) return;
    const { shape } = place;
    const { fields, entries } = object;
    if (object.place !== undefined || (shape.kind !== 'record' && entries === undefined)) {
      throw new Unsupported('one object is stored in two places', 'store a new object');
    }
    if (shape.kind === 'record') {
      // The empty records of a set cannot be observed, so they need no identity.
      if (shape.fields.size === 0) return;
      this.#detach(place);
      for (const [name, field] of shape.fields) {
        this.store(child(place, name, field), fields.get(name), isEmpty);
      }
    } else if (!isEmpty) this.reset(place);
    this.#attach(object, place);
    for (const [key, value] of entries ?? []) this.put(object, key, value);
  }

  #attach(object: Reference, place: Place): Reference {
    object.place = place;
    object.entries = undefined;
    this.#references.push(object);
    return object;
  }

  /** Objects that leave the state keep their fields, because variables may still refer to them. */
  #detach(place: Place): void {
    for (const object of this.#references) {
      if (object.place === undefined || !this.#isWithin(object.place, place)) continue;
      if (object.kind === 'record') object.fields = new Map(this.fields(object));
      object.place = undefined;
    }
  }

  #isWithin(inner: Place, outer: Place): boolean {
    return (
      inner.keys.length >= outer.keys.length &&
      `${inner.path}.`.startsWith(`${outer.path}.`) &&
      this.decide(startsWith(inner.keys, outer.keys))
    );
  }

  /** Removes everything that is stored in a place. */
  reset(place: Place): void {
    this.#detach(place);
    const cells: readonly Cell[] = cellsOf(place.shape, '', []);
    for (const { name, type } of cells) this.write(place, name, zeroOf(type));
  }

  fields(record: Reference): readonly [string, Value][] {
    const shape = record.place?.shape;
    const names = (shape?.kind === 'record' ? shape : record).fields.keys();
    return [...names].map((name) => [name, this.field(record, name)]);
  }

  field({ place, fields }: Reference, name: string): Value {
    return place === undefined ? fields.get(name) : this.load(fieldPlace(place, name));
  }

  setField({ place, fields }: Reference, name: string, value: Value): void {
    if (place === undefined) fields.set(name, value);
    else this.store(fieldPlace(place, name), value);
  }

  size(collection: Reference): Expression {
    if (collection.entries?.length === 0) return int(0);
    const place = placeOf(collection);
    if (collection.kind === 'map') return this.read(place, '.size');
    return binary('-', this.read(place, '.end'), this.read(place, '.start'));
  }

  has(map: Reference, key: Typed): Expression {
    return map.entries?.length === 0 ? FALSE : this.read(entryOf(map, key), '.has');
  }

  /** Reads the entry of a map, or the element of an array. */
  get(collection: Reference, key: Typed): Value {
    if (collection.entries?.length === 0) return undefined;
    if (collection.kind === 'map') return this.load(entryOf(collection, key));
    const { term } = scalar(key, 'int');
    const isInside =
      this.decide(binary('>=', term, int(0))) &&
      this.decide(binary('<', term, this.size(collection)));
    const position = binary('+', this.read(placeOf(collection), '.start'), term);
    return isInside ? this.load(elementOf(collection, position)) : undefined;
  }

  /** Sets the entry of a map, or appends to an array, which ignores the key. */
  put(collection: Reference, key: Typed, value: Value): void {
    if (collection.entries !== undefined) {
      collection.entries.push([key, value]);
      return;
    }
    const place = placeOf(collection);
    if (collection.kind === 'array') {
      this.store(elementOf(collection, this.read(place, '.end')), value);
      this.#increase(place, '.end', int(1));
    } else {
      const entry = entryOf(collection, key);
      this.#increase(place, '.size', ite(this.has(collection, key), int(0), int(1)));
      this.#fill(entry, entry.shape.value, value);
    }
  }

  /** Deletes the entry of a map, and returns whether there was one. */
  delete(map: Reference, key: Typed): Expression {
    const had = this.has(map, key);
    this.#increase(placeOf(map), '.size', ite(had, int(-1), int(0)));
    this.reset(entryOf(map, key));
    return had;
  }

  clear(map: Reference): void {
    const place = placeOf(map);
    this.reset(place);
    this.#attach(map, place);
  }

  /** Removes and returns the first or last element of an array. */
  take(array: Reference, side: '.start' | '.end'): Value {
    if (!this.decide(binary('>', this.size(array), int(0)))) return undefined;
    const place = placeOf(array);
    const isLast = side === '.end';
    // `.start` is the position of the first element, and `.end` is the one after the last.
    const element = elementOf(array, binary('-', this.read(place, side), int(isLast ? 1 : 0)));
    const value = this.load(element);
    this.reset(element);
    this.#increase(place, side, int(isLast ? -1 : 1));
    return value;
  }

  #increase(place: Place, suffix: string, by: Expression): void {
    this.write(place, suffix, binary('+', this.read(place, suffix), by));
  }
}

function child({ path, keys }: Place, name: string, shape: Shape): Place {
  return { shape, path: `${path}.${name}`, keys };
}

function fieldPlace(place: Place, name: string): Place {
  const shape = place.shape.kind === 'record' ? place.shape.fields.get(name) : undefined;
  if (shape === undefined) throw new Unsupported(`there is no field \`${name}\``, 'declare it');
  return child(place, name, shape);
}

function placeOf({ place }: Reference): Place & { shape: { key: Typed['type']; value: Shape } } {
  if (place !== undefined && 'key' in place.shape) return { ...place, shape: place.shape };
  throw new Unsupported('this collection is not part of the state', 'store it in a field first');
}

function entryOf(map: Reference, key: Typed): Place & { shape: { value: Shape } } {
  const { shape, path, keys } = placeOf(map);
  return {
    shape: { kind: 'optional', absent: undefined, value: shape.value },
    path,
    keys: [...keys, scalar(key, shape.key).term],
  };
}

function elementOf(array: Reference, position: Expression): Place {
  const entry = entryOf(array, { term: position, type: 'int' });
  return child(entry, 'value', entry.shape.value);
}
