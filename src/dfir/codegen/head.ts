/** Emits how the solutions of a clause's body become head facts: directly, grouped or ranked. */

import { at, defined } from '../../base/assert.ts';
import type { HeadPart } from '../../exec/aggregate.ts';
import type { ClausePlan } from '../../exec/codegen/plan/clause-plan.ts';
import { repeatsGoal } from '../../exec/codegen/plan/solutions.ts';
import type { Expression } from '../../ir/expression.ts';
import { type Code, itemOf, owned } from './expression.ts';
import { type JoinWriter, rowCode } from './join-writer.ts';
import { type RoleContext, tableOf } from './role-context.ts';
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

export interface HeadWriter {
  /** Emits a whole join that ends in the head. `weight` is the number of derivations. */
  readonly found: (writer: JoinWriter, weight: string) => Lines;
  /** Returns the code before and after the joins. Call it after `found`. */
  readonly around: (join: () => JoinWriter) => { readonly before: Lines; readonly after: Lines };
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
  const bagOf = (part: Aggregate): string =>
    `bags${itemPath(aggregates.indexOf(part), aggregates.length)}`;
  let keyTypes: readonly RustType[] = [];
  let valueTypes: readonly RustType[] = [];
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
    return factOf(plan, columns.map(owned));
  };
  const reference = (part: Aggregate, text: string): Code => {
    const isValue = isExtremum(part) || part.aggregate === 'choose';
    const item = at(valueTypes, aggregates.indexOf(part));
    const other = part.aggregate === 'collect' ? typeNamed('List', item) : typeNamed('i64');
    return { text, type: isValue ? item : other, form: 'reference', canFail: false };
  };
  const computed = (part: Aggregate): Code => {
    // Any value is correct for `choose`. The Node engine takes the least too.
    const method = part.aggregate === 'choose' ? 'min' : part.aggregate;
    const code = reference(part, `${bagOf(part)}.${method}()${method === 'sum' ? '?' : ''}`);
    return method === 'min' || method === 'max' ? code : { ...code, form: 'value' };
  };
  const withDefaults = (join: () => JoinWriter): Lines => {
    const lists = fallbacks.map(() => context.names.take('defaults'));
    const values = fallbacks.map(() => context.names.take('default'));
    const domains = plan.defaultDomains.flatMap((over, number) => {
      const writer = join();
      writer.step({ goal: { kind: 'match', ...over }, isOld: false });
      const row = at(fallbacks, number).row.map((each) => owned(writer.value(each)));
      const insert = `${lists[number]}.insert(${tuple(row.slice(0, -1))}, ${row.at(-1)});`;
      return [`let mut ${lists[number]} = Defaults::default();`, ...writer.text([insert])];
    });
    const fallback = (part: Aggregate): Code =>
      reference(
        part,
        at(
          values,
          fallbacks.findIndex((each) => parts[each.part] === part),
        ),
      );
    return [
      ...domains,
      ...block(`for key in ${lists[0]}.keys()`, [
        ...lists.map((list, at) => `let Some(${values[at]}) = ${list}.get(key) else { continue };`),
        ...block(
          'let fact = attempt(|| match groups.get(key)',
          [`Some(bags) => Ok(${fact(computed)}),`, `None => Ok(${fact(fallback)}),`],
          ');',
        ),
        'if let Some(fact) = join.or_fault(fact) { join.derive(fact, 1); }',
      ]),
      'groups.clear();',
    ];
  };
  return {
    found: (writer, weight) => {
      const key = plain.map((part) => writer.value(expressionOf(plan, part)));
      const values = aggregates.map((part) => writer.value(expressionOf(plan, part)));
      [keyTypes, valueTypes] = [key.map(({ type }) => type), values.map(({ type }) => type)];
      const adds = aggregates.map((part, number) => {
        const value = at(values, number);
        if (part.aggregate !== 'sum') return `${bagOf(part)}.add(${owned(value)}, ${weight});`;
        const addend = part.width === 1 ? value : itemOf(value, 0);
        return `${bagOf(part)}.add_to_sum(${owned(addend)}, ${owned(value)}, ${weight});`;
      });
      return writer.text([
        `let bags = groups.update(${tuple(key.map(owned))}, ${weight});`,
        ...adds,
      ]);
    },
    around: (join) => {
      const field = context.names.take(`${name} groups`);
      const bags = tuple(
        valueTypes.map((type) => `Bag<${printRustType(type)}>`),
        true,
      );
      const type = `Groups<${rowType(keyTypes)}, ${bags}, ${headType(context, plan)}>`;
      context.fields.push(`${field}: ${type} = Groups::default();`);
      const method = plan.strategy === 'delta' ? 'flush' : 'drain';
      const derive = `groups.${method}(join, |key, bags| Ok(${fact(computed)}));`;
      return {
        before: [`let mut groups = db.${field}.open();`],
        after: fallbacks.length > 0 ? withDefaults(join) : [derive],
      };
    },
  };
}
