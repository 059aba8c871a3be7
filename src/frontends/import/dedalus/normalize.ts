/** Rewrites a rule into rules whose constructs mean the same in our language. */

import { at } from '../../../base/assert.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { camelCase, claimName } from '../../../base/unused-name.ts';
import {
  type Expression,
  int,
  mapSubexpressions,
  subexpressions,
  substitute,
  variable,
  variablesOf,
  WILDCARD,
} from '../../../language/ir/expression.ts';
import { isCallOf } from '../../../language/ir/notation.ts';
import { report } from './messages.ts';
import {
  atom,
  binary,
  boundIn,
  condition,
  expressionsOfRule,
  FLATTEN,
  type HeadArgument,
  isPositive,
  LESS_THAN,
  type Literal,
  mapLiteral,
  mapRule,
  plain,
  type Rule,
} from './syntax.ts';

export interface Surroundings {
  /** The words that cannot name a variable. */
  readonly reserved: ReadonlySet<string>;
  /** The value of each input that always holds exactly one fact of one column. */
  readonly constants: ReadonlyMap<string, Expression>;
  /** Reserves the name of a new relation. */
  readonly newRelation: (hint: string) => string;
  readonly diagnostics: Diagnostic[];
}

/** Returns the rule's helper rules, followed by the rule itself. */
export function normalize(written: Rule, surroundings: Surroundings): readonly Rule[] {
  const refusal = refusalOf(written);
  if (refusal !== undefined) {
    surroundings.diagnostics.push(report('DD0004', written.origin, refusal));
    return [];
  }
  const taken = new Set([...surroundings.reserved, ...variablesIn(written)]);
  const fresh: Fresh = (hint) => variable(claimName(hint, taken));
  const clashing = variablesIn(written).filter((name) => surroundings.reserved.has(name));
  const renaming = new Map(clashing.map((name) => [name, fresh(name)]));
  let rule = mapRule(written, (each) => substitute(each, renaming));
  rule = expandFlatten(rule, fresh);
  rule = closeNegations(rule);
  rule = inlineConstants(rule, surroundings.constants);
  if (countsTicks(rule)) {
    const refused = {
      what: 'a rule that counts ticks',
      why: 'a node ticks until nothing changes, so this one would never take input again',
      instead: 'advance the counter on a timer or a message, and keep it with another `:+` rule',
    };
    surroundings.diagnostics.push(report('DD0004', rule.origin, refused));
  }
  const ranges = expandRanges(rule, fresh, surroundings.newRelation);
  rule = countRows(ranges.rule, fresh);
  return [...ranges.helpers, ...splitAggregates(rule, fresh, surroundings.newRelation)];
}

type Fresh = (hint: string) => Expression;

function variablesIn(rule: Rule): readonly string[] {
  return [...new Set(expressionsOfRule(rule).flatMap(variablesOf))];
}

/** Returns an expression and all expressions inside it. */
export function partsOf(expression: Expression): readonly Expression[] {
  return [expression, ...subexpressions(expression).flatMap(partsOf)];
}

/** Returns the name of a variable once for each time that it occurs. */
export function variableUses(expressions: readonly Expression[]): readonly string[] {
  const parts = expressions.flatMap(partsOf);
  return parts.filter((part) => part.kind === 'variable').map(({ name }) => name);
}

const isRange = (literal: Literal): boolean =>
  isPositive(literal) && literal.relation === LESS_THAN;

const flattens = (expressions: readonly Expression[]): boolean =>
  expressions.flatMap(partsOf).some((part) => isCallOf(FLATTEN, part));

/** True if the result depends on how many ways the body holds, not only on distinct values. */
function dependsOnRows({ aggregate, of }: HeadArgument): boolean {
  return aggregate === 'sum' || (aggregate !== null && of.length === 0);
}

function refusalOf(rule: Rule): { what: string; why: string; instead: string } | undefined {
  const bound = boundIn(rule.body.filter((literal) => !isRange(literal)));
  const generated = boundIn(rule.body.filter(isRange));
  for (const literal of rule.body) {
    if (!('relation' in literal)) continue;
    if (literal.relation === LESS_THAN && (!isRange(literal) || literal.args.length !== 2)) {
      const why = '`less_than(x, n)` generates the integers from 0 to n - 1';
      const instead = 'write a comparison, as in `(x >= n)`';
      return { what: 'this use of `less_than`', why, instead };
    }
    if (literal.kind !== 'negated') continue;
    const what = `the negation of \`${literal.relation}\``;
    const free = variableUses(literal.args).filter((name) => !bound.has(name));
    if (free.some((name) => generated.has(name))) {
      const why =
        'the macro negates before `less_than` binds its variable, and so ignores the value';
      return { what, why, instead: 'move `less_than` into a rule of its own' };
    }
    if (new Set(free).size < free.length || flattens(literal.args)) {
      const why = 'a negated atom cannot flatten a list or repeat an unbound variable';
      return { what, why, instead: 'derive the matching facts in another rule, and negate those' };
    }
  }
  if (rule.args.some(dependsOnRows) && flattens(expressionsOfRule(rule))) {
    const why = 'equal elements of a list would count once';
    const instead = 'flatten the list in a rule of its own';
    return { what: '`sum`, `count(*)` or `index()` over a flattened list', why, instead };
  }
  return undefined;
}

/** True for a rule like `t(n + 1) :+ t(n)`, which nothing stops. */
function countsTicks({ operator, relation, args, body }: Rule): boolean {
  const isFree = (literal: Literal): boolean =>
    isPositive(literal) &&
    literal.relation === relation &&
    literal.args.every(({ kind }) => kind === 'variable');
  const isStep = (value: Expression): boolean =>
    value.kind === 'binary' && value.operator === '+' && variablesOf(value).length > 0;
  return (
    operator === ':+' &&
    body.length === 1 &&
    body.every(isFree) &&
    args.some(({ of }) => of.some(isStep))
  );
}

/** `r(*x)` becomes `r(list), x in list`. */
function expandFlatten(rule: Rule, fresh: Fresh): Rule {
  const body = rule.body.flatMap((literal) => {
    const enumerations: Literal[] = [];
    const expand = (pattern: Expression): Expression => {
      const inner = mapSubexpressions(pattern, expand);
      if (!isCallOf(FLATTEN, inner)) return inner;
      const list = fresh('items');
      enumerations.unshift({ kind: 'each', pattern: at(subexpressions(inner), 0), list });
      return list;
    };
    return [mapLiteral(literal, expand), ...enumerations];
  });
  return { ...rule, body };
}

/** A variable that occurs only under `!` matches any value. */
function closeNegations(rule: Rule): Rule {
  const bound = boundIn(rule.body);
  const free = variablesIn(rule).filter((name) => !bound.has(name));
  const wildcards = new Map(free.map((name) => [name, WILDCARD]));
  const body = rule.body.map((literal) =>
    literal.kind === 'negated' ? mapLiteral(literal, (arg) => substitute(arg, wildcards)) : literal,
  );
  return { ...rule, body };
}

/** Removes the atoms of constants, and puts their values in place of their variables. */
function inlineConstants(rule: Rule, constants: Surroundings['constants']): Rule {
  const values = new Map<string, Expression>();
  const body = rule.body.flatMap((literal): readonly Literal[] => {
    if (!('relation' in literal)) return [literal];
    const value = constants.get(literal.relation);
    if (value === undefined) return [literal];
    const arg = at(literal.args, 0);
    if (literal.kind === 'negated') {
      const never: Expression = { kind: 'bool', value: false };
      return [condition(arg.kind === 'wildcard' ? never : binary(arg, '!=', value))];
    }
    if (arg.kind === 'wildcard') return [];
    if (arg.kind !== 'variable' || values.has(arg.name))
      return [condition(binary(arg, '==', value))];
    values.set(arg.name, value);
    return [];
  });
  return mapRule({ ...rule, body }, (each) => substitute(each, values));
}

/** Replaces `less_than(x, n)` by a relation that counts up to each `n` of the other atoms. */
function expandRanges(
  rule: Rule,
  fresh: Fresh,
  newRelation: Surroundings['newRelation'],
): { readonly rule: Rule; readonly helpers: readonly Rule[] } {
  const helpers: Rule[] = [];
  const known = rule.body.filter(
    (each) => !isRange(each) && (isPositive(each) || each.kind === 'each'),
  );
  const body = rule.body.flatMap((literal): readonly Literal[] => {
    if (!isRange(literal) || !('args' in literal)) return [literal];
    const [value, limit] = [at(literal.args, 0), at(literal.args, 1)];
    const bound = boundIn(known);
    if (value.kind !== 'wildcard' && variablesOf(value).every((name) => bound.has(name))) {
      return [condition(binary(int(0), '<=', value)), condition(binary(value, '<', limit))];
    }
    const relation = newRelation(camelCase(rule.relation, 'range'));
    const [i, n] = [fresh('i'), fresh('limit')];
    const next = binary(i, '+', int(1));
    const helper = { ...rule, operator: ':-', relation } as const;
    helpers.push(
      {
        ...helper,
        args: [plain(int(0)), plain(limit)],
        body: [...known, condition(binary(int(0), '<', limit))],
      },
      {
        ...helper,
        args: [plain(next), plain(n)],
        body: [atom(relation, [i, n]), condition(binary(next, '<', n))],
      },
    );
    known.push(atom(relation, literal.args));
    return [atom(relation, literal.args)];
  });
  return { rule: { ...rule, body }, helpers };
}

/**
 * `count(*)`, `sum` and `index()` see one row for each way in which the body holds. Our aggregates
 * see distinct values, so they get all variables of the body, including those written `_`.
 */
function countRows(rule: Rule, fresh: Fresh): Rule {
  if (!rule.args.some(dependsOnRows)) return rule;
  const nameWildcards = (arg: Expression): Expression =>
    arg.kind === 'wildcard' ? fresh('any') : mapSubexpressions(arg, nameWildcards);
  const body = rule.body.map((literal) =>
    isPositive(literal) ? mapLiteral(literal, nameWildcards) : literal,
  );
  const groups = rule.args.filter(({ aggregate }) => aggregate === null).flatMap(({ of }) => of);
  const args = rule.args.map((arg) => {
    if (!dependsOnRows(arg)) return arg;
    const implied = arg.aggregate === 'index' ? [] : [...groups, ...arg.of];
    const impliedNames = variableUses(implied.filter(({ kind }) => kind === 'variable'));
    const others = [...boundIn(body)].filter((name) => !impliedNames.includes(name));
    const of = [...arg.of, ...others.map(variable)];
    return { ...arg, of: of.length > 0 ? of : [int(0)] };
  });
  return { ...rule, args, body };
}

/**
 * Computes the aggregates in a helper rule if our heads cannot express them: an aggregated address,
 * an `index()` of groups, or several `choose`, which must take their values from the same row.
 */
function splitAggregates(
  rule: Rule,
  fresh: Fresh,
  newRelation: Surroundings['newRelation'],
): readonly Rule[] {
  const having = (aggregate: string | null) =>
    rule.args.filter((arg) => arg.aggregate === aggregate);
  const indexes = having('index');
  const choices = having('choose');
  const hasGroups = indexes.length + having(null).length < rule.args.length;
  const hasComputedAddress = rule.operator === ':~' && rule.args[0]?.aggregate !== null;
  const indexesGroups = indexes.length > 0 && hasGroups;
  if (!hasComputedAddress && !indexesGroups && choices.length < 2) return [rule];

  // The helper computes all arguments except an `index()` that numbers its groups.
  const moved = hasGroups ? rule.args.filter((arg) => !indexes.includes(arg)) : rule.args;
  const results = new Map(moved.map((arg) => [arg, fresh(arg.aggregate ?? 'group')]));
  const resultOf = (arg: HeadArgument): Expression => results.get(arg) ?? WILDCARD;
  const together = choices.length > 1 ? choices : [];
  const columns = moved.filter((arg) => !together.includes(arg));
  const patterns = columns.map(resultOf);
  if (together.length > 0) {
    columns.push({ aggregate: 'choose', of: together.flatMap(({ of }) => of) });
    patterns.push({ kind: 'tuple', items: together.map(resultOf) });
  }
  const relation = newRelation(camelCase(rule.relation, 'groups'));
  const args = rule.args.map((arg) =>
    results.has(arg) ? plain(resultOf(arg)) : { ...arg, of: [...results.values()] },
  );
  return [
    { ...rule, operator: ':-', relation, args: columns },
    ...splitAggregates({ ...rule, args, body: [atom(relation, patterns)] }, fresh, newRelation),
  ];
}
