/** Runs one call many times by loop acceleration, so that samples reach constants of any size. */

import type { Expression } from '../../language/ir/expression.ts';
import { type Invocation, State } from './histories.ts';
import { type ClassModel, readsState, termsOf } from './model.ts';
import { binary, compareData, subterms } from './term.ts';

const phasesMax = 16;

/**
 * The state of a new object after `times` equal calls. In a phase, each call takes the same branches
 * and adds the same amounts, so bisection finds its end. Returns undefined if there are too many
 * phases, or if a number overflows.
 */
export function afterRepeating(
  model: ClassModel,
  call: Invocation,
  times: number,
): State | undefined {
  const fixed = [
    ...termsOf(call.method).flatMap(subterms).flatMap(fixedInPhase),
    ...call.method.writes.flatMap(({ keys }) => keys),
  ];
  /** Returns the writes of the next call. `step` is the amount by which each changes its cell. */
  const changes = (from: State) => {
    const written = from.after(call).entries.slice(from.entries.length);
    return written.map(({ cell, keys, value }) => {
      const old = from.read(cell, keys);
      const step = typeof old === 'number' ? Number(value) - old : compareData(value, old);
      return { cell, keys, value, step };
    });
  };
  const behaviour = (from: State): string =>
    JSON.stringify([
      fixed.map((term) => from.evaluate(term, call.args)),
      changes(from).map(({ step }) => step),
    ]);
  let state = new State(model);
  let left = times;
  for (let phase = 0; phase < phasesMax && left > 0; phase++) {
    const { entries } = state;
    const first = changes(state);
    const expected = behaviour(state);
    const after = (count: number): State =>
      new State(model, [
        ...entries,
        ...first.map(({ step, value, ...place }) => ({
          ...place,
          value: typeof value === 'number' ? value + step * (count - 1) : value,
        })),
      ]);
    const isLinear = first.every(({ value, step }) => typeof value === 'number' || step === 0);
    let low = 1;
    let high = isLinear ? left : 1;
    while (low < high) {
      const middle = low + Math.ceil((high - low) / 2);
      if (behaviour(after(middle - 1)) === expected) low = middle;
      else high = middle - 1;
    }
    state = after(low);
    left -= low;
  }
  const overflows = state.entries.some(
    ({ value }) => typeof value === 'number' && !Number.isSafeInteger(value),
  );
  return left > 0 || overflows ? undefined : state;
}

/** What must keep its value for an operation to be a linear function of the state. */
function fixedInPhase(term: Expression): readonly Expression[] {
  if (term.kind === 'call') return term.args;
  if (term.kind !== 'binary') return [];
  const { operator, left, right } = term;
  if (operator === '/' || operator === '%') return [binary('/', left, right), right];
  if (operator === '*') return readsState(left) ? [right] : [];
  return /[<=>]/.test(operator) ? [binary('<', left, right), binary('>', left, right)] : [];
}
