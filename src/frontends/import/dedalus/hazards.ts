/** Finds the rules that may behave differently here than in the macro, by looking across rules. */

import { type Expression, variablesOf } from '../../../language/ir/expression.ts';
import type { Origin } from '../importer.ts';
import { partsOf } from './normalize.ts';
import { type RoleFacts, requiredInputs } from './settled.ts';
import { atomsOf, expressionsOfRule, isPositive, type Rule, rulesOf } from './syntax.ts';

interface Role {
  readonly name: string;
  readonly statements: readonly { readonly kind: string }[];
}

/**
 * Returns a `:+` rule of each cycle whose facts may alternate without input. Such a cycle has a
 * second `:+` or a negation, and nothing keeps its facts from one tick to the next.
 */
export function alternatingRules(role: RoleFacts): readonly Rule[] {
  const inputsOf = requiredInputs(role);
  const free = role.rules.filter((rule) => inputsOf(rule).size === 0);
  const reads = (rule: Rule, names: ReadonlySet<string>, signs: 'positive' | 'all'): boolean =>
    atomsOf(rule).some((each) => names.has(each.relation) && (signs === 'all' || isPositive(each)));
  const derivedFrom = (start: Rule, rules: readonly Rule[], signs: 'positive' | 'all') => {
    const reached = new Set([start.relation]);
    for (const name of reached) {
      for (const rule of rules) if (reads(rule, new Set([name]), signs)) reached.add(rule.relation);
    }
    return reached;
  };
  const immediate = free.filter(({ operator }) => operator === ':-');
  const delayed = free.filter(({ operator }) => operator === ':+');
  const carried = delayed.filter((rule) =>
    reads(rule, derivedFrom(rule, immediate, 'positive'), 'positive'),
  );
  const kept = new Set([...role.lasting, ...carried.map(({ relation }) => relation)]);
  const transient = free.filter(({ relation }) => !kept.has(relation));
  const reported = new Set<string>();
  return transient.filter((rule) => {
    if (rule.operator !== ':+' || reported.has(rule.relation)) return false;
    const reached = derivedFrom(rule, transient, 'all');
    if (!reads(rule, reached, 'all')) return false;
    for (const name of reached) reported.add(name);
    return true;
  });
}

/** Returns the rules with a `%` of a value that a subtraction in any role may have made negative. */
export function signedRemainders(
  roles: readonly Role[],
  channels: ReadonlySet<string>,
): ReadonlySet<Origin> {
  const signed = new Set<string>();
  const found = new Set<Origin>();
  const visit = (role: Role, rule: Rule): void => {
    const key = (relation: string, column: number): string =>
      [channels.has(relation) ? '' : role.name, relation, column].join();
    const names = new Set<string>();
    const isSigned = (value: Expression): boolean =>
      variablesOf(value).some((name) => names.has(name)) ||
      partsOf(value).some(
        (part) =>
          ('operator' in part && part.operator === '-') || (part.kind === 'int' && part.value < 0),
      );
    for (const { relation, args } of rule.body.filter(isPositive)) {
      const signedArgs = args.filter((_, column) => signed.has(key(relation, column)));
      for (const name of signedArgs.flatMap(variablesOf)) names.add(name);
    }
    for (const literal of rule.body) {
      if (literal.kind !== 'each' || !isSigned(literal.list)) continue;
      for (const name of variablesOf(literal.pattern)) names.add(name);
    }
    const columns = rule.args.slice(rule.operator === ':~' ? 1 : 0);
    for (const [column, { aggregate, of }] of columns.entries()) {
      if (aggregate !== 'count' && aggregate !== 'index' && of.some(isSigned))
        signed.add(key(rule.relation, column));
    }
    const differs = (part: Expression): boolean =>
      part.kind === 'binary' && part.operator === '%' && isSigned(part);
    if (expressionsOfRule(rule).flatMap(partsOf).some(differs)) found.add(rule.origin);
  };
  for (let before = -1; before < signed.size; ) {
    before = signed.size;
    for (const role of roles) for (const rule of rulesOf(role.statements)) visit(role, rule);
  }
  return found;
}
