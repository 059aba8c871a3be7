/**
 * Shows that a role settles: its ticks without input reach a fixpoint. A role that does not could
 * reveal that its processes have separate clocks (docs/certificates.md#settling).
 */

import { at } from '../base/assert.ts';
import { reachable } from '../base/graph.ts';
import { type Clause, isMinOrMax } from '../ir/clause.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import { falsity, implies } from '../smt/build.ts';
import { all, arbitrary } from './logic.ts';
import { mayDerive } from './product.ts';
import type { Premise } from './proof.ts';
import { cutOf, type Step, subjectOf } from './rewrite.ts';
import { hasLattice, namesReadBy, pick, Tick, usesRelation } from './tick.ts';

/**
 * Shows that no relation feeds itself across ticks without input, except by keeping its own facts.
 * Once its other sources are constant, such a relation can only shrink.
 */
export function settles(step: Step): void {
  const { before, proof } = step;
  const role = subjectOf(step);
  const events = eventRelations(before, role);
  const feeding = role.clauses.filter(
    (each) => each.kind !== 'send' && !isEventClause(each, events) && !keepsOwnFacts(each),
  );
  const sources = (name: string): readonly string[] =>
    feeding.filter(({ head }) => head.relation === name).flatMap(namesReadBy);
  const quiet = new Tick(before, role, ({ kind, relation }) =>
    kind === 'expired' || events.has(relation) ? () => falsity : arbitrary(`${kind} ${relation}`),
  );
  // A batch stream does not partition or replicate the staying component, which keeps its clock.
  const { argument } = step.witness;
  const staying =
    argument.kind === 'protocol' && argument.stream !== null ? cutOf(step).staying : null;
  const copied = argument.kind === 'protocol' ? (argument.barrier?.copies ?? []) : [];
  const keepsClock = (name: string): boolean =>
    staying !== null && usesRelation(staying, name) && !copied.some(({ of }) => of === name);
  for (const clause of feeding.filter(({ head }) => !keepsClock(head.relation))) {
    const { relation } = clause.head;
    const isCyclic = (names: readonly string[]): boolean => reachable(names, sources).has(relation);
    const title = `\`${relation}\` stops changing in ticks without input`;
    const onDisk = clause.body.flatMap((each) =>
      each.kind === 'stable' ? each.atom.relation : [],
    );
    if (clause.kind === 'now' && isCyclic(onDisk)) proof.leaveOpen(`not proved: ${title}`);
    if (clause.kind === 'now' || !isCyclic(namesReadBy(clause))) continue;
    proof.claim({
      lemma: 'settles',
      title,
      goal: all(quiet.sorts(relation), (fact) =>
        implies(mayDerive(quiet.derivation(clause), fact), quiet.facts(relation)(fact)),
      ),
      premises: () => [
        ...quiet.premises(namesReadBy(clause)),
        ...namesReadBy(clause).flatMap((name) => selection(quiet, name)),
      ],
      // It may count down to a fixpoint.
      isSufficient: true,
    });
  }
}

/**
 * States that a relation which only a `min` or `max` derives holds one of the values of each group.
 * With it, `all(b) :+ best(b)` only keeps facts if `best(max<b>) :- all(b)`.
 */
function selection(tick: Tick, name: string): readonly Premise[] {
  const { role } = tick;
  const [clause, ...others] = role.clauses.filter(({ head }) => head.relation === name);
  const isInitial = role.initial.some(({ relation }) => relation === name);
  if (clause?.kind !== 'now' || others.length > 0 || isInitial) return [];
  const [fold, ...more] = clause.head.args.filter((arg) => arg.kind !== 'plain');
  if (fold?.kind !== 'aggregate' || !isMinOrMax(fold) || fold.fallback !== null) return [];
  const derivation = tick.derivation(clause);
  if (derivation.kind !== 'aggregate' || more.length > 0 || hasLattice(tick.columns(name)))
    return [];
  const { groupColumns, inputs } = derivation.aggregation;
  const formula = all(tick.sorts(name), (fact) => {
    const value = fact.filter((_, index) => !groupColumns.includes(index));
    return implies(tick.facts(name)(fact), at(inputs, 0).holds(pick(fact, groupColumns), value));
  });
  return [{ text: `\`${name}\` holds one of its group's values`, formula, standing: 'known' }];
}

/** Matches `r(x, y) :+ r(x, y), ..`. */
function keepsOwnFacts({ kind, head, body }: Clause): boolean {
  const args = JSON.stringify(head.args.map((arg) => (arg.kind === 'plain' ? arg.value : null)));
  const isHead = (literal: Clause['body'][number]): boolean =>
    literal.kind === 'atom' &&
    literal.atom.relation === head.relation &&
    JSON.stringify(literal.atom.args) === args;
  return kind === 'next' && body.some(isHead);
}
