/** Finds the rules that may behave differently here than in the macro, by looking across rules. */

import { repeatUntilStable } from '../../../base/collections.ts';
import { reachable } from '../../../base/graph.ts';
import { type Expression, variablesOf } from '../../../language/ir/expression.ts';
import type { Origin } from '../importer.ts';
import { partsOf } from './normalize.ts';
import { type RoleFacts, requiredInputs } from './settled.ts';
import {
  atomsOf,
  expressionsOfRule,
  headColumns,
  isPositive,
  type Rule,
  rulesOf,
} from './syntax.ts';

interface Role {
  readonly name: string;
  readonly statements: readonly { readonly kind: string }[];
}

type Reads = (rule: Rule, relation: string) => boolean;

function reads(rule: Rule, relation: string): boolean {
  return atomsOf(rule).some((atom) => atom.relation === relation);
}

function readsPositively(rule: Rule, relation: string): boolean {
  return atomsOf(rule).some((atom) => atom.relation === relation && isPositive(atom));
}

/** Returns the head of `start` and the relations that `rules` derive from it, transitively. */
function derivedFrom(start: Rule, rules: readonly Rule[], dependsOn: Reads): readonly string[] {
  const reached = reachable([start.relation], (relation) => {
    const readers = rules.filter((rule) => dependsOn(rule, relation));
    return readers.map((reader) => reader.relation);
  });
  return [...reached];
}

/** True if a rule computes new values, and no comparison bounds them. */
function counts(rule: Rule): boolean {
  const computes = rule.args.some(({ of }) => of.some(({ kind }) => kind === 'binary'));
  return computes && !rule.body.some(({ kind }) => kind === 'condition');
}

/** Returns the relations that a `:+` rule keeps as they are, without negation. */
function carriedRelations(rules: readonly Rule[]): readonly string[] {
  const immediate = rules.filter(({ operator }) => operator === ':-');
  const delayed = rules.filter((rule) => rule.operator === ':+' && !counts(rule));
  const carrying = delayed.filter((rule) => {
    const derived = derivedFrom(rule, immediate, readsPositively);
    return derived.some((relation) => readsPositively(rule, relation));
  });
  return carrying.map(({ relation }) => relation);
}

/**
 * Returns a `:+` rule of each cycle whose facts may alternate without input. Such a cycle has a
 * second `:+`, a negation or a counter, and nothing keeps its facts from one tick to the next.
 */
export function alternatingRules(role: RoleFacts): readonly Rule[] {
  const inputsOf = requiredInputs(role);
  const withoutInput = role.rules.filter((rule) => inputsOf(rule).size === 0);
  const kept = new Set([...role.lasting, ...carriedRelations(withoutInput)]);
  const transient = withoutInput.filter(({ relation }) => !kept.has(relation));
  const alternating: Rule[] = [];
  const reported = new Set<string>();
  for (const rule of transient) {
    if (rule.operator !== ':+' || reported.has(rule.relation)) continue;
    const derived = derivedFrom(rule, transient, reads);
    const isOnCycle = derived.some((relation) => reads(rule, relation));
    if (!isOnCycle) continue;
    alternating.push(rule);
    for (const relation of derived) reported.add(relation);
  }
  return alternating;
}

/** A rule with the scope of its relations. All roles share a channel. */
interface ScopedRule {
  readonly rule: Rule;
  readonly columnKey: (relation: string, column: number) => string;
}

function scopedRules(role: Role, channels: ReadonlySet<string>): readonly ScopedRule[] {
  const columnKey = (relation: string, column: number): string => {
    const scope = channels.has(relation) ? '' : role.name;
    return [scope, relation, column].join();
  };
  return rulesOf(role.statements).map((rule) => ({ rule, columnKey }));
}

/** A value is signed if it may be negative. */
function isSigned(value: Expression, signedNames: ReadonlySet<string>): boolean {
  const parts = partsOf(value);
  const hasMinus = parts.some((part) => 'operator' in part && part.operator === '-');
  const hasNegativeLiteral = parts.some((part) => part.kind === 'int' && part.value < 0);
  return hasMinus || hasNegativeLiteral || variablesOf(value).some((name) => signedNames.has(name));
}

function signedVariables(
  { rule, columnKey }: ScopedRule,
  columns: ReadonlySet<string>,
): ReadonlySet<string> {
  const names = new Set<string>();
  for (const { relation, args } of rule.body.filter(isPositive)) {
    const signedArgs = args.filter((_, column) => columns.has(columnKey(relation, column)));
    for (const name of signedArgs.flatMap(variablesOf)) names.add(name);
  }
  for (const literal of rule.body) {
    if (literal.kind !== 'each' || !isSigned(literal.list, names)) continue;
    for (const name of variablesOf(literal.pattern)) names.add(name);
  }
  return names;
}

function markSignedHeadColumns(scoped: ScopedRule, columns: Set<string>): void {
  const { rule, columnKey } = scoped;
  const names = signedVariables(scoped, columns);
  for (const [column, { aggregate, of }] of headColumns(rule).entries()) {
    if (aggregate === 'count' || aggregate === 'index') continue;
    if (of.some((value) => isSigned(value, names))) columns.add(columnKey(rule.relation, column));
  }
}

function hasSignedRemainder(rule: Rule, signedNames: ReadonlySet<string>): boolean {
  const parts = expressionsOfRule(rule).flatMap(partsOf);
  const remainders = parts.filter((part) => part.kind === 'binary' && part.operator === '%');
  return remainders.some((remainder) => isSigned(remainder, signedNames));
}

/** Returns the rules with a `%` of a value that a subtraction in any role may have made negative. */
export function signedRemainders(
  roles: readonly Role[],
  channels: ReadonlySet<string>,
): ReadonlySet<Origin> {
  const rules = roles.flatMap((role) => scopedRules(role, channels));
  const signedColumns = new Set<string>();
  const found = new Set<Origin>();
  repeatUntilStable(signedColumns, () => {
    for (const scoped of rules) {
      const names = signedVariables(scoped, signedColumns);
      if (hasSignedRemainder(scoped.rule, names)) found.add(scoped.rule.origin);
      markSignedHeadColumns(scoped, signedColumns);
    }
  });
  return found;
}
