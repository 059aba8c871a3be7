/** Shows that a request is answered in every state, by case analysis over symbolic ticks. */

import { reachable } from '../../../base/graph.ts';
import { type Literal, variablesIn } from '../../ir/clause.ts';
import { type Expression, ME } from '../../ir/expression.ts';
import { type Dataflow, type Producer, requiredAtoms, type Stream } from './dataflow.ts';
import { evaluateTick, merged, type Tick } from './symbolic-tick.ts';
import { Unknowns } from './terms.ts';

const ticksMax = 256;

/** Checks that each request that the clause `reader` accepts leads to one of the `outputs`. */
export function isAlwaysAnswered(
  flow: Dataflow,
  reader: Producer,
  outputs: readonly Stream[],
): boolean {
  const { role, clause } = reader;
  const relevant = reachable(outputs, (each) => (each.isPersisted ? [] : flow.sourcesOf(each)));
  const unknowns = new Unknowns();
  let ticks = 0;
  const answers = (tick: Tick): boolean => {
    if (ticks++ > ticksMax) return false;
    const { sent, undecided } = evaluateTick(flow, tick);
    const isPassedOn = sent.some(({ to, fact }) => {
      const channel = flow.at(tick.role, fact.relation);
      const arrival = { ...tick, role: channel.role, me: to, id: unknowns.fresh() };
      if (outputs.includes(channel)) return true;
      if (!relevant.has(channel)) return false;
      return answers({ ...arrival, present: [merged(channel, fact.args, arrival.id)], absent: [] });
    });
    if (isPassedOn) return true;
    // Split on the first undecided test that matters. Both cases must lead to an answer.
    const question = undecided.find((each) =>
      relevant.has(flow.at(tick.role, each.clause.head.relation)),
    )?.question;
    if (question === undefined) return false;
    if ('relation' in question) {
      return (
        answers({ ...tick, absent: [...tick.absent, question] }) &&
        answers({ ...tick, present: [...tick.present, unknowns.filled(question)] })
      );
    }
    const negation: Expression = { kind: 'unary', operator: '!', operand: question };
    return [question, negation].every((each) =>
      answers({ ...tick, conditions: [...tick.conditions, each] }),
    );
  };
  const request = requiredAtoms(clause)
    .filter(({ relation }) => flow.at(role, relation).isEvent)
    .map((atom): Literal => ({ kind: 'atom', atom }));
  const bound = variablesIn(request);
  const filters = clause.body.filter(
    (each) =>
      each.kind === 'condition' && variablesIn([each]).every((name) => bound.includes(name)),
  );
  const premises = unknowns.instance([...request, ...filters]);
  return answers({ ...premises, role, me: ME, id: unknowns.fresh(), membership: 'generic' });
}
