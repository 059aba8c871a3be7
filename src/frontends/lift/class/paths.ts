/**
 * Symbolic execution of a method (King, 1976). The method runs once for each path, and the outcomes
 * are merged along the tree of branch decisions.
 */

import type ts from 'typescript';
import { groupBy } from '../../../base/collections.ts';
import { camelCase } from '../../../base/unused-name.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import { sameExpression } from '../../../language/ir/predicate.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import {
  type Cell,
  type Hazard,
  type Method,
  type Typed,
  valueAfter,
  type Write,
} from '../model.ts';
import { call, FALSE, ite, literal, nth, replaceCalls, startsWith, TRUE, zeroOf } from '../term.ts';
import { Heap, isScalar, reference, Undefined, type Value } from './heap.ts';
import { Interpreter, Thrown } from './interpreter.ts';
import { type Shape, spanOf, Unsupported } from './shape.ts';

const pathsMax = 512;

export interface Subject {
  readonly declaration: ts.ClassDeclaration;
  /** The type of `this`. */
  readonly shape: Shape;
  readonly cells: readonly Cell[];
}

export interface Behaviour extends Pick<Method, 'writes' | 'results' | 'hazards'> {
  /** Each operand of arithmetic, with the condition under which it is used. */
  readonly operands: readonly (Omit<Hazard, 'problem'> & { readonly term: Expression })[];
}

interface Path {
  readonly heap: Heap;
  readonly results: Map<string, Typed>;
  readonly operands: Interpreter['operands'];
  failure?: Undefined;
}

type Body = (interpreter: Interpreter, heap: Heap, self: Value) => Value;
/** Combines one expression per path. Undefined means that any value will do on that path. */
type Merge = (pick: (path: Path) => Expression | undefined) => Expression;

export function execute(subject: Subject, body: Body): Behaviour {
  const paths: Path[] = [];
  for (let script: readonly boolean[] = []; ; ) {
    const path = follow(subject, body, script);
    paths.push(path);
    if (paths.length > pathsMax) {
      throw new Unsupported(`this method has more than ${pathsMax} paths`, 'split it');
    }
    const taken = path.heap.decisions.map(({ holds }) => holds);
    // Depth-first search: the next path flips the last decision that was true.
    if (!taken.includes(true)) break;
    script = [...taken.slice(0, taken.lastIndexOf(true)), false];
  }
  const merge: Merge = (pick) => mergeFrom(0, paths, pick, subject.cells) ?? FALSE;
  const hazards: Hazard[] = [];
  const operands: Behaviour['operands'][number][] = [];
  for (const path of paths) {
    const { failure } = path;
    const when = merge((other) => literal(other === path));
    if (failure?.node) hazards.push({ when, span: spanOf(failure.node), problem: failure.message });
    for (const { term, node } of path.operands) operands.push({ term, when, span: spanOf(node) });
  }
  return { writes: writesOf(paths, merge), results: resultsOf(paths, merge), hazards, operands };
}

function follow({ declaration, shape }: Subject, body: Body, script: readonly boolean[]): Path {
  const heap = new Heap(script);
  const self = reference(heap.load({ shape, path: 'this', keys: [] }));
  const interpreter = new Interpreter(heap, declaration, self);
  const path: Path = { heap, results: new Map(), operands: interpreter.operands };
  try {
    const returned = body(interpreter, heap, self);
    if (returned !== self) flatten(returned, [], path);
  } catch (thrown) {
    if (thrown instanceof Thrown) path.results.set('threw', { term: TRUE, type: 'bool' });
    else if (thrown instanceof Undefined && thrown.node) path.failure = thrown;
    else throw thrown;
  }
  return path;
}

function flatten(value: Value, fields: readonly string[], path: Path): void {
  if (value == null) return;
  path.results.set(camelCase('defined', ...fields), { term: TRUE, type: 'bool' });
  if (isScalar(value)) path.results.set(camelCase('value', ...fields), value);
  else if (value.kind === 'record') {
    for (const [name, field] of path.heap.fields(value)) flatten(field, [...fields, name], path);
  } else throw new Unsupported('this method returns a collection', 'return an entry or the size');
}

function mergeFrom(
  depth: number,
  paths: readonly Path[],
  pick: Parameters<Merge>[0],
  cells: readonly Cell[],
): Expression | undefined {
  const condition = nth(paths, 0).heap.decisions[depth]?.condition;
  if (condition === undefined) return pick(nth(paths, 0));
  const [then, otherwise] = [true, false].map((side) => {
    const onSide = paths.filter(({ heap }) => heap.decisions[depth]?.holds === side);
    return mergeFrom(depth + 1, onSide, pick, cells);
  });
  if (then === undefined || otherwise === undefined) return then ?? otherwise;
  // The cells of an absent entry are zero, so `m.get(k) ?? 0` need not read whether `m` has `k`.
  const ifAbsent = replaceCalls(then, (read) => {
    const cell = cells.find(({ name }) => name === read.function);
    if (condition.kind !== 'call' || !cell?.presence?.includes(condition.function))
      return undefined;
    const isSameEntry = sameExpression(startsWith(read.args, condition.args), TRUE);
    return isSameEntry ? zeroOf(cell.type) : undefined;
  });
  return sameExpression(ifAbsent, otherwise) ? then : ite(condition, then, otherwise);
}

function writesOf(paths: readonly Path[], merge: Merge): readonly Write[] {
  const all = paths.flatMap((path) => path.heap.writes.map((write) => ({ path, write })));
  const byTarget = groupBy(all, ({ write }) => printExpression(call(write.cell, ...write.keys)));
  const merged: Write[] = [];
  for (const group of byTarget.values()) {
    const { cell, keys } = nth(group, 0).write;
    const writers = new Set(group.map(({ path }) => path));
    const finalValue = ({ heap }: Path): Expression => {
      const covering = heap.writes.filter((write) => write.keys.length <= keys.length);
      return valueAfter(covering, cell, keys);
    };
    const guard = merge((path) => (path.failure ? undefined : literal(writers.has(path))));
    const value = merge((path) => (writers.has(path) ? finalValue(path) : undefined));
    merged.push({ cell, keys, guard, value });
  }
  // Resets have fewer keys, and come first.
  return merged.sort((a, b) => a.keys.length - b.keys.length);
}

function resultsOf(all: readonly Path[], merge: Merge): Method['results'] {
  const paths = all.filter(({ failure }) => failure === undefined);
  const columns = groupBy(
    paths.flatMap(({ results }) => [...results]),
    ([name]) => name,
  );
  const returning = paths.filter(({ results }) => !results.has('threw'));
  return [...columns].flatMap(([name, values]) => {
    const { type } = nth(values, 0)[1];
    if (values.some(([, value]) => value.type !== type)) {
      throw new Unsupported('this method returns values of several types', 'return one type');
    }
    // A `defined` column says nothing if it holds whenever the method returns, or returns a value.
    const implied = name === 'defined' ? returning : columns.get('defined');
    if (name.startsWith('defined') && values.length === implied?.length) return [];
    const term = merge(({ failure, results }) =>
      failure ? undefined : (results.get(name)?.term ?? zeroOf(type)),
    );
    return [{ name, type, term }];
  });
}
