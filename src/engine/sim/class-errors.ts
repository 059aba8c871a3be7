/** Finds what the calls of a class have thrown in a run (docs/reference/classes.md). */

import { evaluateEmbedded } from '../../base/embedded-code.ts';
import { memoized } from '../../base/memoized.ts';
import type { RuntimeError } from '../../language/ir/method.ts';
import type { FunctionDeclaration, Program } from '../../language/ir/program.ts';
import type { ExternalFunctions } from '../exec/functions.ts';
import type { Value } from '../exec/value.ts';
import type { History } from './history.ts';

/** Stack traces get a context of their own, because a class could read them. */
const diagnoserOf = memoized(({ code }: FunctionDeclaration) => {
  type Embedded = { diagnose?: (...args: Value[]) => RuntimeError | null };
  return (evaluateEmbedded(code ?? '({})', { stackFrames: 50 }) as Embedded).diagnose;
});

/** Wraps the function of a class, so that it reports the errors that the class did not throw itself. */
export function watchingErrors(
  { functions: declarations, written }: Program,
  functions: ExternalFunctions,
  report: (problem: string) => void,
): ExternalFunctions {
  const declared = declarations.find(({ code }) => code !== undefined);
  const call = declared && functions[declared.name];
  if (declared === undefined || call === undefined) return functions;
  const watched = (...args: Value[]): unknown => {
    const effect = call(...args);
    // The method "" fires an alarm, which has no caller to throw to.
    const mayHaveThrown = args[0] === '' || (Array.isArray(effect) && effect[1] === 'threw');
    const error = mayHaveThrown && diagnoserOf(declared)?.(...args);
    if (error) {
      const place = placeOf(error.stack, written?.codePlaces ?? []);
      report(`${error.origin} threw ${error.text}${place ? ` (${place})` : ''}`);
    }
    return effect;
  };
  return { ...functions, [declared.name]: watched };
}

/** Returns the place of the innermost frame that is in the user's files. */
function placeOf(stack: string, places: NonNullable<Program['codePlaces']>): string | undefined {
  const frames = stack.matchAll(/evalmachine\.<anonymous>:(\d+):(\d+)/g);
  return Array.from(frames, ([, line, column]) =>
    places.findLast((start) => (start[0] - Number(line) || start[1] - Number(column)) <= 0),
  ).find((start) => start?.[2])?.[2];
}

/** Returns the message of each call that a class has answered with an error. */
export function thrownIn({ functions }: Program, history: History): readonly string[] {
  if (functions.every(({ code }) => code === undefined)) return [];
  const answers = history.filter(({ kind, command }) => kind === 'recv' && command !== null);
  return answers.filter(({ fact }) => fact[1] === 'threw').map(({ fact }) => String(fact[2]));
}
