/** Whether clients get the same answers of a program and of a changed one, in runs of both: evidence, and no proof. */

import { sortedStrings } from '../base/order.ts';
import type { ExternalFunctions } from '../exec/functions.ts';
import type { Program } from '../ir/program.ts';
import { membersOf } from '../ir/size.ts';
import { defaultFaultRates } from './faults.ts';
import { defaultSimulationOptions, type SimulationResult, simulate } from './simulate.ts';

/** Commands of a run: one client's, one after the other, so that their answers don't depend on what took how long. */
const commands = 30;

/** Of each role so many members stop for ever, each in a run of its own. */
const victimsMax = 3;

/** Soon enough that most commands come after it. */
const rates = { ...defaultFaultRates, betweenUs: 20_000 };

/** What differs, in the names of the program; null when nothing does. */
export function answersDiffer(
  before: Program,
  after: Program,
  { seed, functions }: { readonly seed: number; readonly functions: ExternalFunctions },
): string | null {
  const run = (program: Program, victim: string | null): SimulationResult =>
    simulate(program, {
      ...defaultSimulationOptions,
      seed,
      rates,
      victim,
      functions,
      commands,
      clients: 1,
      faults: victim === null ? [] : ['crash'],
    });
  const [old, now] = [answersOf(run(before, null)), answersOf(run(after, null))];
  const missing =
    old.find((each) => !now.includes(each)) ?? now.find((each) => !old.includes(each));
  if (missing !== undefined) return `in one of two runs only, a client gets ${missing}`;
  for (const victim of victimsOf(before)) {
    const [was, is] = [run(before, victim), run(after, victim)];
    const broken = violated(is).find((name) => !violated(was).includes(name));
    if (broken !== undefined) return `a run violates \`${broken}\``;
    const { answered } = is.figures;
    if (answered < commands && was.figures.answered === commands) {
      return `${commands - answered} of ${commands} commands are not answered after ${victim} has stopped`;
    }
  }
  return null;
}

function victimsOf(program: Program): readonly string[] {
  return program.roles
    .filter(({ external, of }) => !external && of === null)
    .flatMap(({ name }) => {
      const length = Math.min(victimsMax, membersOf(program, name));
      return Array.from({ length }, (_, member) => `${name}:${member}`);
    });
}

function violated({ invariants }: SimulationResult): readonly string[] {
  return invariants.filter(({ violation }) => violation !== null).map(({ name }) => name);
}

function answersOf({ history }: SimulationResult): readonly string[] {
  const received = history.filter(({ kind }) => kind === 'recv');
  return sortedStrings(
    new Set(received.map(({ channel, fact }) => `${channel}(${fact.join(', ')})`)),
  );
}
