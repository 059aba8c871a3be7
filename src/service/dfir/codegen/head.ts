/** Emits how the solutions of a clause's body become head facts: directly, grouped or ranked. */

import { at, defined } from '../../../base/assert.ts';
import type { HeadPart } from '../../../engine/exec/aggregate.ts';
import type { ClausePlan } from '../../../engine/exec/codegen/plan/clause-plan.ts';
import { countsSolutions, repeatsGoal } from '../../../engine/exec/codegen/plan/solutions.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import { type Code, itemOf, owned } from './expression.ts';
import { type JoinWriter, rowCode } from './join-writer.ts';
import { isIncremental, type RoleContext, tableOf } from './role-context.ts';
import { block, itemPath, type Lines, tuple, tupleType } from './rust-source.ts';
import {
  type Constraint,
  itemTypes,
  printRustType,
  type RustType,
  rowType,
  typeNamed,
} from './types.ts';

type Aggregate = Extract<HeadPart, { readonly kind: 'aggregate' }>;

/** Emits a whole join with its last step. `weight` is the number of derivations. */
export type Found = (writer: JoinWriter, weight: string) => Lines;

export interface HeadWriter {
  /** Ends a join of the body. */
  readonly found: Found;
  /** By default: ends a join of the atom after its `over`. */
  readonly domains?: readonly Found[];
  /** Returns the code before and after the joins. Call it after they have been emitted. */
  readonly around: () => { readonly before: Lines; readonly after: Lines };
}

/** Returns the types of the head's columns, which start with the destination of a message. */
function columnsOf(context: RoleContext, { clause, slot }: ClausePlan): readonly RustType[] {
  if (clause.kind !== 'send') return tableOf(context, slot).types;
  return [
    typeNamed('Id'),
    ...defined(context.outboxes.get(clause.head.relation), 'a channel').types,
  ];
}

/** Emits a head fact from its columns. A message is a pair of destination and fact. */
function factOf({ clause }: ClausePlan, columns: readonly string[], emitTuple = tuple): string {
  if (clause.kind !== 'send') return emitTuple(columns);
  return emitTuple([at(columns, 0), emitTuple(columns.slice(1))]);
}

export function headType(context: RoleContext, plan: ClausePlan): string {
  return factOf(plan, columnsOf(context, plan).map(printRustType), tupleType);
}

function isExtremum(part: HeadPart): part is Aggregate {
  return part.kind === 'aggregate' && (part.aggregate === 'min' || part.aggregate === 'max');
}

/** Combines the expressions of an aggregate into one value. */
function packed(items: readonly Expression[]): Expression {
  return items.length === 1 ? at(items, 0) : { kind: 'tuple', items };
}

function expressionOf({ head }: ClausePlan, part: HeadPart): Expression {
  return packed(head.row.slice(part.at, part.at + (part.kind === 'plain' ? 1 : part.width)));
}

/** Returns the types that the head's columns require of its expressions. */
export function headConstraints(context: RoleContext, plan: ClausePlan): readonly Constraint[] {
  const columns = columnsOf(context, plan);
  const constraints: Constraint[] = [];
  let column = 0;
  for (const [number, part] of plan.head.parts.entries()) {
    const width = isExtremum(part) ? part.width : 1;
    const types = columns.slice(column, column + width);
    column += width;
    const result = types.length === 1 ? at(types, 0) : typeNamed('tuple', ...types);
    constraints.push({ expression: expressionOf(plan, part), type: operandType(part, result) });
    const fallback = plan.head.fallbacks.find((each) => each.part === number)?.row.at(-1);
    if (fallback !== undefined) constraints.push({ expression: fallback, type: result });
  }
  return constraints;
}

/** Returns the type of a part's expression, if the type of its result determines that. */
function operandType(part: HeadPart, result: RustType): RustType | undefined {
  const name = part.kind === 'aggregate' ? part.aggregate : part.kind;
  if (name === 'count' || name === 'sum' || name === 'index') return undefined;
  return name === 'collect' ? at(itemTypes(result), 0) : result;
}

/** `name` is that of the clause's function. */
export function headWriter(context: RoleContext, plan: ClausePlan, name: string): HeadWriter {
  if (plan.head.shape === 'aggregate') return new AggregateHead(context, plan, name);
  return plan.head.shape === 'index' ? rankedHead(plan) : plainHead(context, plan);
}

function plainHead(context: RoleContext, plan: ClausePlan): HeadWriter {
  const table = plan.clause.kind === 'next' ? tableOf(context, plan.slot) : null;
  // A `next` clause that repeats a fact of its own relation keeps that row, and does not copy it.
  const repeated = plan.goals.find(
    (goal) => goal.kind === 'match' && goal.slot === plan.slot && repeatsGoal(plan, goal),
  );
  return {
    found: (writer, weight) => {
      const row = repeated?.kind === 'match' ? writer.rows.get(repeated.args) : undefined;
      // A recomputed clause must remember its facts, and not their positions.
      if (row !== undefined && table?.isLattice === false && plan.strategy !== 'recompute') {
        return writer.text([`join.keep(&${table.name}, ${row}, ${weight});`]);
      }
      const columns = plan.head.row.map((each) => owned(writer.value(each)));
      return writer.text([`join.derive(${factOf(plan, columns)}, ${weight});`]);
    },
    around: () => ({ before: [], after: [] }),
  };
}

function rankedHead(plan: ClausePlan): HeadWriter {
  const { parts } = plan.head;
  const plain = parts.filter(({ kind }) => kind === 'plain');
  const ranked = parts.flatMap((part) => (part.kind === 'plain' ? [] : [expressionOf(plan, part)]));
  const column = (part: HeadPart): string =>
    part.kind === 'plain' ? `key${itemPath(plain.indexOf(part), plain.length)}.clone()` : 'rank';
  return {
    found: (writer) => {
      const key = tuple(plain.map((part) => owned(writer.value(expressionOf(plan, part)))));
      const order = owned(writer.value(packed(ranked)));
      return writer.text([`ranks.push(${order}, ${key});`]);
    },
    around: () => ({
      before: ['let mut ranks = Ranks::default();'],
      after: block('for (rank, key) in ranks.ranked()', [
        `join.derive(${factOf(plan, parts.map(column))}, 1);`,
      ]),
    }),
  };
}

/** A group has one bag per aggregate, followed by one with the values of each default. */
class AggregateHead implements HeadWriter {
  readonly #context: RoleContext;
  readonly #plan: ClausePlan;
  readonly #name: string;
  readonly #keyParts: readonly HeadPart[];
  readonly #aggregates: readonly Aggregate[];
  /** Distinct solutions have distinct values then, so none needs to be stored. */
  readonly #isCounter: boolean;
  /** The types are known once the joins have been emitted. */
  readonly #bagTypes: RustType[] = [];
  #keyTypes: readonly RustType[] = [];

  constructor(context: RoleContext, plan: ClausePlan, name: string) {
    this.#context = context;
    this.#plan = plan;
    this.#name = name;
    this.#keyParts = plan.head.parts.filter(({ kind }) => kind === 'plain');
    this.#aggregates = plan.head.parts.filter((part) => part.kind === 'aggregate');
    this.#isCounter = countsSolutions(plan);
  }

  readonly found: Found = (writer, weight) => {
    const key = this.#keyParts.map((part) => expressionOf(this.#plan, part));
    const lines = [this.#openGroup(writer, weight, key)];
    for (const [number, part] of this.#aggregates.entries()) {
      const value = writer.value(expressionOf(this.#plan, part));
      this.#bagTypes[number] = value.type;
      lines.push(this.#add(this.#bag(number), part, value, weight));
    }
    return writer.text(lines);
  };

  get domains(): readonly Found[] {
    return this.#plan.head.fallbacks.map(({ row }, number) => (writer, weight) => {
      const group = this.#openGroup(writer, weight, row.slice(0, -1));
      const value = writer.value(at(row, row.length - 1));
      const bagNumber = this.#aggregates.length + number;
      this.#bagTypes[bagNumber] = value.type;
      return writer.text([group, `${this.#bag(bagNumber)}.add(${owned(value)}, ${weight});`]);
    });
  }

  around(): { readonly before: Lines; readonly after: Lines } {
    const context = this.#context;
    const field = context.names.take(`${this.#name} groups`);
    const bags = this.#bagTypes.map((type) =>
      this.#isCounter ? 'i32' : `Bag<${printRustType(type)}>`,
    );
    const types = [rowType(this.#keyTypes), tupleType(bags), headType(context, this.#plan)];
    context.fields.push(`${field}: Groups<${types.join(', ')}> = Groups::default();`);
    const method = isIncremental(context, this.#plan) ? 'flush' : 'drain';
    const head = [...this.#defaults(), this.#fact((part) => this.#result(part))];
    return {
      before: [`let mut groups = db.${field}.open();`],
      after: block(`groups.${method}(join, |key, bags|`, head, ');'),
    };
  }

  #bag(number: number): string {
    return `bags${itemPath(number, this.#aggregates.length + this.#plan.head.fallbacks.length)}`;
  }

  #openGroup(writer: JoinWriter, weight: string, key: readonly Expression[]): string {
    const codes = key.map((each) => writer.value(each));
    this.#keyTypes = codes.map(({ type }) => type);
    return `let bags = groups.update(${tuple(codes.map(owned))}, ${weight});`;
  }

  #add(bag: string, part: Aggregate, value: Code, weight: string): string {
    if (this.#isCounter) return `${bag} += ${weight};`;
    if (part.aggregate !== 'sum') return `${bag}.add(${owned(value)}, ${weight});`;
    const addend = part.width === 1 ? value : itemOf(value, 0);
    return `${bag}.add_to_sum(${owned(addend)}, ${owned(value)}, ${weight});`;
  }

  #read(number: number, method: string): Code {
    const canFail = method === 'sum';
    // `type` is exact only for `min` and `max`. Callers need just the form of other results.
    return {
      text: `${this.#bag(number)}.${method}()${canFail ? '?' : ''}`,
      type: at(this.#bagTypes, number),
      form: method === 'min' || method === 'max' ? 'reference' : 'value',
      canFail,
    };
  }

  #result(part: Aggregate): Code {
    if (this.#isCounter) return { ...this.#read(0, 'count'), text: `i64::from(${this.#bag(0)})` };
    // Any value is correct for `choose`. The Node engine takes the least too.
    const method = part.aggregate === 'choose' ? 'min' : part.aggregate;
    return this.#read(this.#aggregates.indexOf(part), method);
  }

  /** Emits the early returns for a group outside the `over` atoms, and for one without solutions. */
  #defaults(): Lines {
    const { parts, fallbacks } = this.#plan.head;
    if (fallbacks.length === 0) return [];
    const first = this.#aggregates.length;
    const isEmpty = (number: number): string => `${this.#bag(number)}.count() == 0`;
    const isOutside = fallbacks.map((_, number) => isEmpty(first + number));
    const defaultOf = (part: Aggregate): Code => {
      const number = fallbacks.findIndex((fallback) => parts[fallback.part] === part);
      return this.#read(first + number, 'min');
    };
    return [
      `if ${isOutside.join(' || ')} { return Ok(None); }`,
      `if ${isEmpty(0)} { return ${this.#fact(defaultOf)}; }`,
    ];
  }

  /** Emits the head fact of a group. `resultOf` gives the result of each aggregate. */
  #fact(resultOf: (part: Aggregate) => Code): string {
    const key = rowCode('key', { types: this.#keyTypes });
    const columns = this.#plan.head.parts.flatMap((part): readonly Code[] => {
      if (part.kind !== 'aggregate') return [itemOf(key, this.#keyParts.indexOf(part))];
      const result = resultOf(part);
      if (!isExtremum(part) || part.width === 1) return [result];
      return Array.from({ length: part.width }, (_, item) => itemOf(result, item));
    });
    return `Ok(Some(${factOf(this.#plan, columns.map(owned))}))`;
  }
}
