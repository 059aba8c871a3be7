/**
 * Emits clause bodies as index nested-loop joins.
 *
 * Each goal probes its table with the variables bound so far, then tests and binds the remaining
 * columns. A whole join is one function, with no calls between its operators.
 */

import { defined, invariant } from '../../../base/assert.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import type { Type } from '../../../language/ir/type.ts';
import {
  type AbsentGoal,
  bindingOf,
  type Goal,
  isKnown,
  type MatchGoal,
  testsOf,
} from '../goal.ts';
import type { IsTotal } from '../total.ts';
import {
  type Bindings,
  type ExpressionContext,
  emitEquals,
  emitExpression,
  isName,
  typeUnder,
} from './emit-expression.ts';
import { block, identifier, type Lines } from './js-source.ts';
import { probedColumns } from './plan/access-patterns.ts';
import type { BoundedGoal } from './plan/bounds.ts';
import { constrainsOnly } from './plan/logs.ts';
import type { Table } from './storage/table.ts';

/** A fact held in JavaScript variables instead of a table, as on the fast path. */
export interface LocalFact {
  /** The condition that the fact is present. */
  readonly when: string;
  /** An expression for each column. */
  readonly values: readonly string[];
}

/**
 * The facts that a goal reads: `n` for the new state (this tick), `o` for the old state (the
 * previous tick), or a single local fact.
 */
export type Mode = 'n' | 'o' | LocalFact;

export interface JoinContext {
  readonly expressions: ExpressionContext;
  readonly tableOf: (slot: number) => Table;
  /** Returns the column types of a slot, with null for an unknown type. */
  readonly columnTypes: (slot: number) => readonly (Type | null)[];
  /** The number of facts that one run of a clause may examine, or null for no limit. */
  readonly stepsMax: number | null;
  readonly isTotal: IsTotal;
  /**
   * The statement that handles the error `thrown` of a failed operation, after which the join drops
   * the valuation. If null, the error leaves the join.
   */
  readonly onFailure: string | null;
}

/**
 * A bound that has moved. Only the facts between its old and new value can change sides, so the
 * goal that is compared with it can use a range scan.
 */
export interface MovedBound extends BoundedGoal {
  /** Statements that declare `low`, `high`, and `count`, the net number of added bounds. */
  readonly between: Lines;
}

export interface OrderedGoal {
  readonly goal: Goal;
  readonly mode: Mode;
}

/**
 * A piece of a join: plain lines, a column read, or the head of a block around all later pieces.
 */
type Piece =
  | { readonly kind: 'lines'; readonly lines: Lines }
  /** Emitted only if later code uses `name`. */
  | { readonly kind: 'column'; readonly name: string; readonly text: string }
  | { readonly kind: 'open'; readonly head: string };

/** The bound columns of a goal, and an expression for each. */
interface Known {
  readonly columns: readonly number[];
  readonly values: readonly string[];
}

const countStep = 'if (--steps < 0) outOfSteps();';

/** Buckets are contiguous in memory and records are not, so this many cost less than one record. */
const probesPerRecord = 8;

/** Builds one join. Add goals in evaluation order, then call `text` with the innermost code. */
export class JoinWriter {
  readonly #context: JoinContext;
  readonly #texts: Map<string, string>;
  readonly #types: Map<string, Type>;
  readonly #pieces: Piece[] = [];
  /** The counter for fresh names, shared with nested writers. */
  readonly #names: { count: number };

  /** The moving bound, if any. Set it before joining the goal that it bounds. */
  moved: MovedBound | null = null;

  /** The variable that holds each joined goal's record, keyed by the identity of its arguments. */
  readonly records: Map<readonly Expression[], string> = new Map();

  constructor(context: JoinContext, outer?: JoinWriter) {
    const bound = outer?.bindings;
    this.#context = context;
    this.#names = outer === undefined ? { count: 0 } : outer.#names;
    this.#texts = new Map(bound?.texts);
    this.#types = new Map(bound?.types);
  }

  get bindings(): Bindings {
    return { texts: this.#texts, types: this.#types };
  }

  get bound(): ReadonlySet<string> {
    return new Set(this.#texts.keys());
  }

  /** Emits an expression. One that can fail is evaluated here, even if its value is not used. */
  expression(expression: Expression): string {
    const { expressions, isTotal, onFailure } = this.#context;
    const text = emitExpression(expression, this.bindings, expressions);
    if (isTotal(expression)) return text;
    const name = this.fresh('x');
    if (onFailure === null) this.line(`const ${name} = ${text};`);
    else {
      this.line(`let ${name}; try { ${name} = ${text}; } catch (thrown) { ${onFailure} }`);
      this.open(`if (${name} !== undefined)`);
    }
    return name;
  }

  line(text: string): void {
    this.#pieces.push({ kind: 'lines', lines: [text] });
  }

  open(head: string): void {
    this.#pieces.push({ kind: 'open', head });
  }

  /** Returns a new local identifier, with `name` as a hint. */
  fresh(name: string): string {
    this.#names.count += 1;
    return identifier('v', this.#names.count, name);
  }

  bind(name: string, text: string, type: Type | null): void {
    // Reuse a plain identifier, so that equal values can be recognized by their names.
    const isIdentifier = /^\w+$/.test(text);
    const local = isIdentifier ? text : this.fresh(name);
    if (!isIdentifier) {
      if (isName(text)) this.#pieces.push({ kind: 'column', name: local, text });
      else this.line(`const ${local} = ${text};`);
    }
    this.#texts.set(name, local);
    if (type !== null) this.#types.set(name, type);
  }

  goal({ goal, mode }: OrderedGoal): void {
    switch (goal.kind) {
      case 'test': {
        const binding = bindingOf(goal, this.bound);
        if (binding !== null) this.#bindGoal(binding.variable, binding.value);
        else this.open(`if (${this.expression(goal.expression)} === true)`);
        break;
      }
      case 'bind':
        this.#bindGoal(goal.variable, goal.value);
        break;
      case 'match':
        this.#match(goal.slot, goal.args, this.#sourceOf(goal, mode));
        break;
      case 'absent':
        this.#absent(goal, this.#sourceOf(goal, mode));
        break;
    }
  }

  /** Matches the arguments against a record, except in the `probed` columns. */
  unify(
    record: string,
    slot: number,
    args: readonly Expression[],
    probed: readonly number[] = [],
  ): void {
    const table = this.#context.tableOf(slot);
    const types = this.#context.columnTypes(slot);
    for (const [column, arg] of args.entries()) {
      if (probed.includes(column)) continue;
      this.#unifyValue(table.column(record, column), arg, types[column] ?? null);
    }
  }

  /** Like `unify`, for the record that a join starts from. `simple` is from `startingArguments`. */
  unifyFirst(
    record: string,
    slot: number,
    args: readonly Expression[],
    simple: readonly Expression[],
  ): void {
    this.records.set(args, record);
    this.unify(record, slot, simple);
  }

  /** Returns the join's code, with `found` as the innermost lines. */
  text(found: Lines): Lines {
    let inner = found;
    for (const piece of this.#pieces.toReversed()) {
      if (piece.kind === 'open') inner = block(piece.head, inner);
      else if (piece.kind === 'lines') inner = piece.lines.concat(inner);
      else if (inner.some((line) => line.includes(piece.name)))
        inner = [`const ${piece.name} = ${piece.text};`, ...inner];
    }
    return inner;
  }

  /** Replaces the new state of a virtual count, which has no records, by a lookup of its group. */
  #sourceOf({ slot, args }: MatchGoal | AbsentGoal, mode: Mode): Mode {
    const table = this.#context.tableOf(slot);
    return mode === 'n' && !table.isSeekable ? emitCountLookup(this, table, args) : mode;
  }

  #bindGoal(name: string, value: Expression): void {
    const text = this.expression(value);
    const type = typeUnder(value, this.bindings, this.#context.expressions);
    const existing = this.#texts.get(name);
    if (existing === undefined) this.bind(name, text, type);
    else this.open(`if (${emitEquals(type ?? this.#types.get(name) ?? null, existing, text)})`);
  }

  #match(slot: number, args: readonly Expression[], mode: Mode): void {
    if (typeof mode === 'object') {
      this.#matchLocal(mode, slot, args);
      return;
    }
    const table = this.#context.tableOf(slot);
    const record = this.fresh('r');
    this.records.set(args, record);
    const { columns, values } = this.#known(args, this.bound, table.options.isEvent);
    if (columns.length === table.arity) {
      this.line(`const ${record} = ${table.seek}(${values.join(', ')});`);
      this.open(`if (${[`${record} !== null`, ...table.holds(record, mode)].join(' && ')})`);
      return;
    }
    const { moved } = this;
    const isNear =
      moved?.args === args &&
      !columns.includes(moved.column) &&
      moved.offsets.flat().every(({ value }) => isKnown(value, this.bound));
    const { head, test } = isNear
      ? this.#rangeScan(moved, table, record, { columns, values })
      : table.probe(record, columns, values);
    this.open(head);
    const tests = [...table.holds(record, mode), ...test];
    if (tests.length > 0) this.open(`if (${tests.join(' && ')})`);
    // Dead records and hash collisions differ between replicas, so they must not count.
    this.#countStep();
    this.unify(record, slot, args, columns);
  }

  /**
   * Emits a range scan. If as many bounds were added as removed, facts outside `from..to` cannot
   * change sides.
   */
  #rangeScan(
    { between, column, offsets }: MovedBound,
    table: Table,
    record: string,
    { columns, values }: Known,
  ): ReturnType<Table['probe']> {
    for (const text of between) this.line(text);
    const shifts = offsets.map((terms) =>
      terms.map(({ sign, value }) => ` ${sign} (${this.expression(value)})`).join(''),
    );
    const shifted = (end: string, pick: 'min' | 'max'): string =>
      shifts.length === 1 ? end + shifts[0] : `Math.${pick}(${shifts.map((by) => end + by)})`;
    this.line(`const from = ${shifted('low', 'min')}, to = ${shifted('high', 'max')};`);
    // If an offset may overflow, every fact must meet the bound, so that the fault is noticed.
    const terms = offsets.flat().map(({ value }) => this.expression(value));
    const sizes = ['low', 'high', ...terms].map((term) => `Math.abs(${term})`).join(' + ');
    const isMoved = terms.length === 0 ? 'count === 0' : `count === 0 && ${sizes} < 2 ** 53`;
    const { tail } = table;
    if (tail !== null) {
      // Rows beyond the range can stay in the tail if the range is one of sequence numbers.
      const before = tail.column === column ? `${isMoved} ? to + 1 : Infinity` : undefined;
      this.line(`${tail.unpack(before)};`);
    }
    if (columns.length === 0) {
      this.line(`const isNear = ${isMoved} && to - from < ${probesPerRecord} * N_${table.id};`);
    } else {
      // The number of records with these values is unknown, so count as many as it takes.
      const { head } = table.probe('r', columns, values);
      this.line(`let gap = ${isMoved} ? to - from : Infinity;`);
      this.line(`if (gap < Infinity) ${head} if ((gap -= ${probesPerRecord}) < 0) break;`);
      this.line('const isNear = gap < 0;');
    }
    return table.probeNear(record, column, columns, values);
  }

  #matchLocal({ when, values }: LocalFact, slot: number, args: readonly Expression[]): void {
    if (when !== 'true') this.open(`if (${when})`);
    const types = this.#context.columnTypes(slot);
    for (const [column, arg] of args.entries()) {
      this.#unifyValue(defined(values[column], 'a column'), arg, types[column] ?? null);
    }
  }

  #absent(goal: AbsentGoal, mode: Mode): void {
    if (typeof mode === 'object') {
      const none = this.fresh('none');
      const inner = new JoinWriter(this.#context, this);
      inner.#matchLocal(mode, goal.slot, goal.args);
      for (const condition of testsOf(goal)) inner.goal({ goal: condition, mode: 'n' });
      this.#pieces.push({
        kind: 'lines',
        lines: [`let ${none} = true;`, ...inner.text([`${none} = false;`])],
      });
      this.open(`if (${none})`);
      return;
    }
    const table = this.#context.tableOf(goal.slot);
    const record = this.fresh('r');
    const { columns, values } = this.#known(goal.args, this.bound);
    if (columns.length === table.arity && goal.tests.length === 0) {
      this.line(`const ${record} = ${table.seek}(${values.join(', ')});`);
      const holds = table.holds(record, mode).map((test) => `!(${test})`);
      this.open(`if (${[`${record} === null`, ...holds].join(' || ')})`);
      return;
    }
    const { tail } = table;
    // Testing the tail first avoids copying a row.
    if (tail !== null && columns.length === 1 && constrainsOnly(goal, tail.column)) {
      this.open(`if (!${tail.name}.has(${values[0]}))`);
    }
    const none = this.fresh('none');
    this.line(`let ${none} = true;`);
    const holds = table.holds(record, mode).map((test) => `if (${test}) `);
    const found = [`${holds.join('')}{ ${none} = false; break; }`];
    this.#scanMatches(goal, record, { columns, values }, found);
    this.open(`if (${none})`);
  }

  /**
   * Sets `sg` to the change in a negated goal's truth between the old and the new state, and
   * continues if it is not zero.
   */
  absentChange(goal: AbsentGoal): void {
    const record = this.fresh('r');
    this.line('let was = 0, is = 0;');
    const found = [`was |= ${record}.o; is |= ${record}.n;`];
    this.#scanMatches(goal, record, this.#known(goal.args, this.bound), found);
    this.open('if (was !== is)');
    this.line('const sg = was - is;');
  }

  /**
   * Sets `sg` to the net change in the number of facts that match the goal and pass the tests, and
   * continues if it is not zero. `each` emits a loop over the changed records.
   */
  matchChange(goal: MatchGoal, tests: readonly Goal[], each: (record: string) => string): void {
    const record = this.fresh('e');
    const inner = new JoinWriter(this.#context, this);
    inner.#countStep();
    inner.unify(record, goal.slot, goal.args);
    for (const test of tests) inner.goal({ goal: test, mode: 'n' });
    const found = inner.text([`sg += ${record}.n - ${record}.o;`]);
    this.#pieces.push({ kind: 'lines', lines: ['let sg = 0;', ...block(each(record), found)] });
    this.open('if (sg !== 0)');
  }

  /** Emits a loop over the records that match the goal, whether old or new. */
  #scanMatches(goal: AbsentGoal, record: string, { columns, values }: Known, found: Lines): void {
    const table = this.#context.tableOf(goal.slot);
    const { head, test } = table.probe(record, columns, values);
    // A nested writer keeps the goal's existential variables local.
    const inner = new JoinWriter(this.#context, this);
    inner.unify(record, goal.slot, goal.args, columns);
    for (const condition of testsOf(goal)) inner.goal({ goal: condition, mode: 'n' });
    const body = inner.text(found);
    const lines = test.length === 0 ? body : block(`if (${test.join(' && ')})`, body);
    this.#pieces.push({ kind: 'lines', lines: block(head, lines) });
  }

  /** Returns the goal's bound columns. Compound expressions are hoisted out of the loop. */
  #known(args: readonly Expression[], bound: ReadonlySet<string>, isEvent = false): Known {
    const known = args.flatMap((arg, column) => (isKnown(arg, bound) ? [column] : []));
    const columns = isEvent ? probedColumns(args, known) : known;
    const values: string[] = [];
    for (const column of columns) {
      const arg = defined(args[column], 'a column of the goal');
      const text = this.expression(arg);
      if (/^[\w."-]*$/.test(text)) values.push(text);
      else {
        const name = this.fresh('k');
        this.line(`const ${name} = ${text};`);
        values.push(name);
      }
    }
    return { columns, values };
  }

  /**
   * Matches one argument against a value: binds a variable, tests equality or destructures a tuple.
   */
  #unifyValue(value: string, arg: Expression, type: Type | null): void {
    if (arg.kind === 'wildcard') return;
    if (arg.kind === 'variable' && !this.#texts.has(arg.name)) {
      this.bind(arg.name, value, type);
      return;
    }
    if (isKnown(arg, this.bound)) {
      const known = this.expression(arg);
      if (known !== value) this.open(`if (${emitEquals(type, value, known)})`);
      return;
    }
    invariant(arg.kind === 'tuple', 'orderGoals waits until an argument can be matched');
    this.open(`if (isTuple(${value}, ${arg.items.length}))`);
    for (const [at, item] of arg.items.entries()) {
      const itemType = type?.kind === 'tuple' ? (type.items[at] ?? null) : null;
      this.#unifyValue(`${value}[${at}]`, item, itemType);
    }
  }

  #countStep(): void {
    if (this.#context.stepsMax !== null) this.line(countStep);
  }
}

/** Wraps a body in a function, and declares the step budget if the body uses it. */
export function emitJoinFunction(
  name: string,
  parameters: string,
  context: Pick<JoinContext, 'stepsMax'>,
  body: Lines,
): Lines {
  const counts = body.some((line) => line.trim() === countStep);
  const steps = counts ? [`let steps = ${defined(context.stepsMax, 'steps are counted')};`] : [];
  return block(`function ${name}(${parameters})`, [...steps, ...body]);
}

/**
 * Emits a lookup of a virtual count, and returns the stored fact of the group that `args` name.
 * That fact is absent if the fast path has derived `instead` for the same group.
 */
export function emitCountLookup(
  writer: JoinWriter,
  { options }: Table,
  args: readonly Expression[],
  instead?: LocalFact,
): LocalFact {
  const { index, columns } = defined(options.virtualCount, 'a table of counts');
  const count = writer.fresh('counted');
  const values = args.map((arg, column) =>
    columns.includes(column) ? writer.expression(arg) : count,
  );
  const lookup = `count_${index}(${columns.map((column) => values[column]).join(', ')})`;
  const isSame = ({ when, values: other }: LocalFact): string => {
    const tests = columns
      .filter((at) => values[at] !== other[at])
      .map((at) => emitEquals(options.types[at] ?? null, `${values[at]}`, `${other[at]}`));
    return [when, ...tests].join(' && ');
  };
  const stored = instead === undefined ? lookup : `${isSame(instead)} ? 0 : ${lookup}`;
  writer.line(`const ${count} = ${stored};`);
  return { when: `${count} !== 0`, values };
}
