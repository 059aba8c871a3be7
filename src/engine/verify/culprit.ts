/**
 * Decides whether the plan or its original is at fault for a violation.
 *
 * The original is at fault if it violates the same property on its own, or if the commands make it
 * break a declared key or dependency, which the optimizer may assume. Both are shown by a run of
 * the original. If no such run is found, the plan is at fault.
 */
import type { Program } from '../../language/ir/program.ts';
import { Cluster, type TickOutput } from '../sim/cluster.ts';
import {
  type BrokenDependency,
  DependencyMonitor,
  describeBrokenDependency,
} from '../sim/dependency-monitor.ts';
import type { Counterexample } from './counterexample.ts';
import { ClientInterface } from './model/client-interface.ts';
import type { ClientCommand, CommandSet } from './model/command-set.ts';
import { makeEngine } from './model/engine.ts';
import { System } from './model/system.ts';
import { type RandomRun, type RandomSubject, violatesAlone } from './random/random-run.ts';
import { roundTask, runRound } from './random/scheduled-runs.ts';
import { schedule } from './random/scheduler.ts';
import { promptPolicy, scriptClients } from './random/script.ts';
import { type ModelCheckResult, modelCheck } from './search/model-check.ts';

/** The rounds of each kind, and the simulated seeds, that are tried on the original. */
const roundsMax = 2;
const seedsMax = 60;

/** The schedules in which the commands of a counterexample are run on the original. */
const schedulesMax = 20;

/** A stall is compared with fewer seeds, because faults can make any program stall in rare runs. */
const stallSeedsMax = 20;

/** Returns whether the original violates the property `what` in runs like the simulated `run`. */
export function simulationBlamesOriginal(
  subject: RandomSubject,
  what: string,
  run: RandomRun,
): boolean {
  if (subject.original === subject.plan) return true;
  const alone = originalAlone(subject, what);
  const seeds = what === 'an answer' ? stallSeedsMax : seedsMax;
  for (let offset = 0; offset < seeds; offset++) {
    if (violatesAlone(alone, { ...run, seed: run.seed + offset }, what)) return true;
  }
  return what.startsWith('invariant ') && findInRounds(alone, what, run.seed) !== null;
}

/** Names the culprit in the counterexample of a scheduled run. */
export function blameRound(
  subject: RandomSubject,
  what: string,
  shown: Counterexample,
): Counterexample {
  if (what === 'history') return blameHistory(subject, shown);
  if (subject.original === subject.plan) return { ...shown, culprit: 'original' };
  const { seed = 0 } = shown.replay;
  const own = findInRounds(originalAlone(subject, what), what, seed);
  if (own === null) return shown;
  // A run without replication shows the fault in the user's terms.
  const isReplicated = subject.original.groups !== undefined;
  return {
    ...(isReplicated ? { ...own, replay: { ...own.replay, seed } } : shown),
    culprit: 'original',
  };
}

/** Names the culprit in the counterexample of model checking, if there is one. */
export function blameModelCheck(
  subject: RandomSubject,
  commandSets: readonly CommandSet[] | null,
  result: ModelCheckResult,
): ModelCheckResult {
  const { counterexample: shown, report } = result;
  if (shown === null || shown.kind === 'unknown') return result;
  const outcomes = [...report.invariants, ...(report.eventual?.outcomes ?? [])];
  const broken = outcomes.find(({ verdict }) => verdict === 'violated');
  if (broken === undefined) return { ...result, counterexample: blameHistory(subject, shown) };
  const what = `invariant ${broken.name}`;
  const { original, functions, scope } = originalAlone(subject, what);
  const isOriginal =
    subject.original === subject.plan ||
    (original.invariants.length > 0 &&
      modelCheck(original, original, { scope, functions, commandSets }).verdict === 'violated');
  const counterexample: Counterexample = isOriginal
    ? { ...shown, culprit: 'original' }
    : blameRound(subject, what, shown);
  return { ...result, counterexample };
}

/** Pairs the original with itself. It keeps only the invariant that `what` names, if any. */
function originalAlone(subject: RandomSubject, what: string): RandomSubject {
  const invariants = subject.original.invariants.filter(({ name }) => `invariant ${name}` === what);
  const original: Program = { ...subject.original, invariants };
  const statesMax = Math.min(subject.scope.statesMax, 40_000);
  return { ...subject, original, plan: original, scope: { ...subject.scope, statesMax } };
}

function findInRounds(alone: RandomSubject, what: string, seed: number): Counterexample | null {
  if (what !== 'fault' && alone.original.invariants.length === 0) return null;
  for (let offset = 0; offset < roundsMax; offset++) {
    const tasks = [roundTask('compared', seed + offset, 300), roundTask('raced', seed + offset, 1)];
    for (const task of tasks) {
      const { found } = runRound(alone, task);
      if (found?.what === what) return found.shown;
    }
  }
  return null;
}

function blameHistory(subject: RandomSubject, shown: Counterexample): Counterexample {
  const broken = dependencyBrokenBy(subject, shown.replay.sent ?? []);
  if (broken === null) return shown;
  const claim = `${shown.claim} These commands make the original break ${broken}.`;
  return { ...shown, claim, culprit: 'original' };
}

/** Runs the commands on the original, and describes the first dependency that they break. */
function dependencyBrokenBy(
  { original, functions, scope }: RandomSubject,
  sent: readonly ClientCommand[],
): string | null {
  const engine = makeEngine(original, { functions, clients: scriptClients });
  const system = new System(engine, new ClientInterface(original), scope);
  const commands = sent.map((each) => {
    return { ...each, member: each.member ?? 0, isAnswer: null, restartAfter: null };
  });
  const concurrent = { ...promptPolicy, isSequential: false, delay: 0.5, batch: 0.8 };
  for (let seed = 0; seed < schedulesMax; seed++) {
    const policy = seed === 0 ? promptPolicy : concurrent;
    const script = { commands, policy, seed, followsWorkload: false };
    const limits = { restarts: [], workMax: Number.POSITIVE_INFINITY };
    const { transitions } = schedule(system, script, limits);
    const steps = transitions.map(({ move }) => move).filter((move) => move.kind === 'take');
    // The transition system shows only settled states, so a cluster repeats the steps tick by tick.
    const boots = [...engine.places.keys()].map((process) => ({ process, inputs: [] }));
    const cluster = new Cluster(engine.deployment);
    const broken: BrokenDependency[] = [];
    const monitor = new DependencyMonitor(original, (each) => broken.push(each));
    for (const { channel, fact } of sent) monitor.afterSend(channel, fact, 0);
    for (const { process, inputs } of [...boots, ...steps]) {
      const node = cluster.process(process);
      const onTick = (tick: TickOutput): void => {
        monitor.afterTick(node, cluster.machine(process));
        for (const { channel, fact } of tick.sent)
          monitor.afterSend(channel.name, fact, node.group);
      };
      const batch = inputs.map((input) => system.nodeInput(input));
      cluster.react(process, batch, { ticksMax: scope.settleTicksMax + 1, onTick });
    }
    const [first] = broken.map(describeBrokenDependency);
    if (first !== undefined) return `the declared ${first.dependency} of ${first.relation}`;
  }
  return null;
}
