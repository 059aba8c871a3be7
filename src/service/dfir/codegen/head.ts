/** Emits how the solutions of a clause's body become head facts: directly, grouped or ranked. */

import { at, defined } from '../../../base/assert.ts';
import type { HeadPart } from '../../../engine/exec/aggregate.ts';
import type { ClausePlan } from '../../../engine/exec/codegen/plan/clause-plan.ts';
import { countsSolutions, repeatsGoal } from '../../../engine/exec/codegen/plan/solutions.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import { type Code, itemOf, owned } from './expression.ts';
import { type JoinWriter, rowCode } from './join-writer.ts';
import { isIncremental, type RoleContext, tableOf } from './role-context.ts';
import { block, itemPath, type Lines, tuple } from './rust-source.ts';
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
function factOf({ clause }: ClausePlan, columns: readonly string[], isType = false): string {
  if (clause.kind !== 'send') return tuple(columns, isType);
  return tuple([at(columns, 0), tuple(columns.slice(1), isType)]);
}

export function headType(context: RoleContext, plan: ClausePlan): string {
  return factOf(plan, columnsOf(context, plan).map(printRustType), true);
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
  const columns = [...columnsOf(context, plan)];
  return plan.head.parts.flatMap((part, number): readonly Constraint[] => {
    const types = columns.splice(0, isExtremum(part) ? part.width : 1);
    const result = types.length === 1 ? at(types, 0) : typeNamed('tuple', ...types);
    const name = part.kind === 'aggregate' ? part.aggregate : part.kind;
    const item = name === 'collect' ? at(itemTypes(result), 0) : result;
    const fallback = plan.head.fallbacks.find((each) => each.part === number)?.row.at(-1);
    const own: Constraint = [
      expressionOf(plan, part),
      ['count', 'sum', 'index'].includes(name) ? null : item,
    ];
    return fallback === undefined ? [own] : [own, [fallback, result]];
  });
}

/** `name` is that of the clause's function. */
export function headWriter(context: RoleContext, plan: ClausePlan, name: string): HeadWriter {
  if (plan.head.shape === 'aggregate') return aggregateHead(context, plan, name);
  return plan.head.shape === 'index' ? rankedHead(plan) : plainHead(context, plan);
}

function plainHead(context: RoleContext, plan: ClausePlan): HeadWriter {
  const table = plan.clause.kind === 'next' ? tableOf(context, plan.slot) : null;
  const own = plan.goals.find(
    (goal) => goal.kind === 'match' && goal.slot === plan.slot && repeatsGoal(plan, goal),
  );
  return {
    found: (writer, weight) => {
      const row = own?.kind === 'match' ? writer.rows.get(own.args) : undefined;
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
      return writer.text([`ranks.push(${owned(writer.value(packed(ranked)))}, ${key});`]);
    },
    around: () => ({
      before: ['let mut ranks = Ranks::default();'],
      after: block('for (rank, key) in ranks.ranked()', [
        `join.derive(${factOf(plan, parts.map(column))}, 1);`,
      ]),
    }),
  };
}

function aggregateHead(context: RoleContext, plan: ClausePlan, name: string): HeadWriter {
  const { parts, fallbacks } = plan.head;
  const plain = parts.filter(({ kind }) => kind === 'plain');
  const aggregates = parts.filter((part) => part.kind === 'aggregate');
  // A group has one bag per aggregate, followed by one with the values of each default.
  const bagTypes: RustType[] = [];
  const bag = (number: number): string =>
    `bags${itemPath(number, aggregates.length + fallbacks.length)}`;
  // Distinct solutions have distinct values then, so none needs to be stored.
  const isCounter = countsSolutions(plan);
  let keyTypes: readonly RustType[] = [];
  const read = (number: number, method: string): Code => {
    const isValue = method === 'min' || method === 'max';
    // Only the form matters of a result that is not one of the values.
    return {
      text: `${bag(number)}.${method}()${method === 'sum' ? '?' : ''}`,
      type: at(bagTypes, number),
      form: isValue ? 'reference' : 'value',
      canFail: method === 'sum',
    };
  };
  // Any value is correct for `choose`. The Node engine takes the least too.
  const computed = (part: Aggregate): Code =>
    isCounter
      ? { ...read(0, 'count'), text: `i64::from(${bag(0)})` }
      : read(aggregates.indexOf(part), part.aggregate === 'choose' ? 'min' : part.aggregate);
  const fallback = (part: Aggregate): Code =>
    read(aggregates.length + fallbacks.findIndex((each) => parts[each.part] === part), 'min');
  /** Emits the head fact of a group. `resultOf` gives the result of each aggregate. */
  const fact = (resultOf: (part: Aggregate) => Code): string => {
    const columns = parts.flatMap((part): readonly Code[] => {
      if (part.kind !== 'aggregate') {
        return [itemOf(rowCode('key', { types: keyTypes }), plain.indexOf(part))];
      }
      const result = resultOf(part);
      if (!isExtremum(part) || part.width === 1) return [result];
      return Array.from({ length: part.width }, (_, item) => itemOf(result, item));
    });
    return `Ok(Some(${factOf(plan, columns.map(owned))}))`;
  };
  const update = (writer: JoinWriter, weight: string, key: readonly Expression[]): string => {
    const codes = key.map((each) => writer.value(each));
    keyTypes = codes.map(({ type }) => type);
    return `let bags = groups.update(${tuple(codes.map(owned))}, ${weight});`;
  };
  return {
    found: (writer, weight) => {
      const group = update(
        writer,
        weight,
        plain.map((part) => expressionOf(plan, part)),
      );
      const adds = aggregates.map((part, number) => {
        const value = writer.value(expressionOf(plan, part));
        bagTypes[number] = value.type;
        if (isCounter) return `${bag(number)} += ${weight};`;
        if (part.aggregate !== 'sum') return `${bag(number)}.add(${owned(value)}, ${weight});`;
        const addend = part.width === 1 ? value : itemOf(value, 0);
        return `${bag(number)}.add_to_sum(${owned(addend)}, ${owned(value)}, ${weight});`;
      });
      return writer.text([group, ...adds]);
    },
    domains: fallbacks.map(({ row }, number) => (writer, weight) => {
      const group = update(writer, weight, row.slice(0, -1));
      const value = writer.value(at(row, row.length - 1));
      bagTypes[aggregates.length + number] = value.type;
      const add = `${bag(aggregates.length + number)}.add(${owned(value)}, ${weight});`;
      return writer.text([group, add]);
    }),
    around: () => {
      const field = context.names.take(`${name} groups`);
      const bags = tuple(
        bagTypes.map((type) => (isCounter ? 'i32' : `Bag<${printRustType(type)}>`)),
        true,
      );
      const type = `Groups<${rowType(keyTypes)}, ${bags}, ${headType(context, plan)}>`;
      context.fields.push(`${field}: ${type} = Groups::default();`);
      const isEmpty = (number: number): string => `${bag(number)}.count() == 0`;
      const isOutside = fallbacks.map((_, number) => isEmpty(aggregates.length + number));
      const defaults = () => [
        `if ${isOutside.join(' || ')} { return Ok(None); }`,
        `if ${isEmpty(0)} { return ${fact(fallback)}; }`,
      ];
      const method = isIncremental(context, plan) ? 'flush' : 'drain';
      const head = [...(fallbacks.length > 0 ? defaults() : []), fact(computed)];
      return {
        before: [`let mut groups = db.${field}.open();`],
        after: block(`groups.${method}(join, |key, bags|`, head, ');'),
      };
    },
  };
}
