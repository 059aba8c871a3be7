/**
 * Decides whether a request touches only one fact of the state, by following a symbolic message
 * through the clauses. Facts that differ only in lattice columns are one fact.
 */

import { at } from '../../base/assert.ts';
import { atomsOf, type Clause, namesReadBy, widthOf } from './clause.ts';
import { type Expression, substitute, variable, variablesOf } from './expression.ts';
import { keyColumn } from './partition-key.ts';
import { hasWildcard } from './pattern.ts';
import { printExpression } from './print/expression.ts';
import type { Channel, Relation } from './program.ts';
import { plainColumns } from './type.ts';

/** A value that the request does not determine. */
const UNKNOWN = variable('?');

/** A recursion makes ever longer values, so both their text and their number are limited. */
const limits = { characters: 120, facts: 500 };

/**
 * Returns true if all atoms and heads of `state` that a message on `input` reaches through `clauses`
 * have one relation, and one key that the message determines. The test is conservative.
 */
export function touchesSingleFact(
  input: Channel,
  clauses: readonly Clause[],
  state: readonly Relation[],
  events: ReadonlySet<string>,
): boolean {
  const message = { relation: input.name, args: input.columns.map((_, index) => keyColumn(index)) };
  // A worklist of symbolic facts by their text. It grows during the iteration.
  const facts = new Map([['message', message]]);
  const touched = new Set<string>();
  for (const fact of facts.values()) {
    for (const clause of clauses.filter((each) => namesReadBy(each).includes(fact.relation))) {
      const evaluate = evaluatorFor(clause, fact.args, events);
      if (evaluate === null || facts.size > limits.facts) return false;
      const head = symbolicHead(clause, evaluate);
      facts.set(JSON.stringify(head), head);
      for (const { relation, args } of [head, ...atomsOf(clause)]) {
        const columns = state.find(({ name }) => name === relation)?.columns;
        if (columns === undefined) continue;
        const key = plainColumns(columns).map((column) => evaluate(at(args, column)));
        if (key.includes(UNKNOWN)) return false;
        touched.add(JSON.stringify({ relation, key }));
      }
    }
  }
  return touched.size <= 1;
}

/** Returns the fact that a clause derives. The results of aggregates are unknown. */
function symbolicHead({ head }: Clause, evaluate: (of: Expression) => Expression) {
  const args = head.args.flatMap((arg) =>
    arg.kind === 'plain' ? [evaluate(arg.value)] : Array<Expression>(widthOf(arg)).fill(UNKNOWN),
  );
  return { relation: head.relation, args };
}

/** Binds a clause's event to `values`. Returns null if the clause may combine several requests. */
function evaluatorFor(
  clause: Clause,
  values: readonly Expression[],
  events: ReadonlySet<string>,
): ((of: Expression) => Expression) | null {
  const event = clause.body.find((each) => each.kind === 'atom' && events.has(each.atom.relation));
  const count = namesReadBy(clause).filter((name) => events.has(name)).length;
  if (event?.kind !== 'atom' || count > 1) return null;
  const bound = new Map<string, Expression>();
  const bind = (pattern: Expression, value: Expression): void => {
    if (pattern.kind === 'variable') bound.set(pattern.name, value);
    if (pattern.kind !== 'tuple') return;
    for (const [index, item] of pattern.items.entries())
      bind(item, { kind: 'component', of: value, index });
  };
  const evaluate = (of: Expression): Expression => {
    const value = substitute(of, bound);
    // Only the columns of the message have names that start with `#`.
    const isKnown = !hasWildcard(value) && variablesOf(value).every((name) => name.startsWith('#'));
    return isKnown && printExpression(value).length <= limits.characters ? value : UNKNOWN;
  };
  for (const [index, arg] of event.atom.args.entries()) bind(arg, values[index] ?? UNKNOWN);
  for (const each of clause.body)
    if (each.kind === 'bind') bound.set(each.variable, evaluate(each.value));
  return evaluate;
}
