/**
 * Differential testing of a rewritten program against its original: both are simulated, and the
 * answers that a client receives are compared. Agreement is evidence, not proof.
 */

import { sortedStrings } from '../../../src/base/order.ts';
import type { ExternalFunctions } from '../../../src/engine/exec/functions.ts';
import { nameInGroup } from '../../../src/engine/exec/topology.ts';
import { defaultFaultRates } from '../../../src/engine/sim/faults.ts';
import {
  defaultSimulationOptions,
  type SimulationResult,
  simulate,
} from '../../../src/engine/sim/simulate.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { membersOf } from '../../../src/language/ir/size.ts';

/** Commands per run. One client issues them in sequence, so the answers do not depend on timing. */
const commands = 30;

/** The most members of each role that are crashed, each in a separate run. */
const victimsMax = 3;

/** The crash comes within 20 ms, so that most commands follow it. */
const rates = { ...defaultFaultRates, betweenUs: 20_000 };

/**
 * Describes the first difference between the two programs, or returns null if none is found.
 * Fault-free runs must give the same answers. With one member crashed, `after` must keep the
 * invariants that `before` keeps, and answer all commands if `before` does.
 */
export function findAnswerDifference(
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
  const answersBefore = answersOf(run(before, null));
  const answersAfter = answersOf(run(after, null));
  const missing =
    answersBefore.find((each) => !answersAfter.includes(each)) ??
    answersAfter.find((each) => !answersBefore.includes(each));
  if (missing !== undefined)
    return `a client receives ${missing} from only one of the two programs`;
  for (const victim of victimsOf(before)) {
    const [runBefore, runAfter] = [run(before, victim), run(after, victim)];
    const broken = violatedInvariants(runAfter).find(
      (name) => !violatedInvariants(runBefore).includes(name),
    );
    if (broken !== undefined) return `a run violates \`${broken}\``;
    const { answered } = runAfter.figures;
    if (answered < commands && runBefore.figures.answered === commands) {
      return `${commands - answered} of ${commands} commands are unanswered after ${victim} crashes`;
    }
  }
  return null;
}

function victimsOf(program: Program): readonly string[] {
  return program.roles
    .filter(({ external, of }) => !external && of === null)
    .flatMap(({ name }) => {
      const length = Math.min(victimsMax, membersOf(program, name));
      return Array.from({ length }, (_, member) => `${nameInGroup(program, name, 0)}:${member}`);
    });
}

function violatedInvariants({ invariants }: SimulationResult): readonly string[] {
  return invariants.filter(({ violation }) => violation !== null).map(({ name }) => name);
}

function answersOf({ history }: SimulationResult): readonly string[] {
  const received = history.filter(({ kind }) => kind === 'recv');
  return sortedStrings(
    new Set(received.map(({ channel, fact }) => `${channel}(${fact.join(', ')})`)),
  );
}
