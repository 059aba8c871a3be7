/**
 * Model-checks eventual properties: a breadth-first search that continues the run to every state
 * fairly, and checks the quiescent state in which it ends.
 *
 * The reductions of the refinement check preserve client histories, which says nothing about final
 * states. This search uses only eager delivery, which reorders commuting steps and so reaches the
 * same final states.
 */
import { at } from '../../../base/assert.ts';
import type { EventualOutcome } from '../../sim/eventual-monitor.ts';
import { type Counterexample, counterexampleOf } from '../counterexample.ts';
import { ClosedLoopClients } from '../model/closed-loop-clients.ts';
import { type GlobalState, GlobalStateTable } from '../model/global-state.ts';
import type { Scope } from '../model/scope.ts';
import { trailOf } from '../model/trail.ts';
import { type Transition, transitionsOf } from '../model/transitions.ts';
import { type Configuration, environmentOf, type Systems } from '../search/configuration.ts';
import { EventualChecker, losing } from './checker.ts';

/** The statistics of the search. The JSON report includes them under these field names. */
export interface EventualReport {
  readonly states: number;
  /** True if every configuration was searched completely. */
  readonly complete: boolean;
  readonly outcomes: readonly EventualOutcome[];
}

/** All configurations are in memory at once. This many states take about 1 GB. */
const statesMax = 2_000_000;

/** The search gives up after this many steps in runs that do not become quiescent. */
const wastedStepsMax = 200_000;

/** Searches the configurations round-robin, so that a large one cannot starve the others. */
export function searchEventual(
  systems: Systems,
  configurations: readonly Configuration[],
  scope: Scope,
): { readonly report: EventualReport; readonly counterexample: Counterexample | null } {
  const checker = new EventualChecker(systems.plan);
  const open = new Set(configurations.map((each) => search(systems, each, scope, checker)));
  let states = 0;
  let counterexample: Counterexample | null = null;
  // A set's iterator also visits the elements that are added while it runs.
  for (const running of open) {
    const isOverBudget = states >= Math.min(scope.statesMax, statesMax);
    if (isOverBudget || checker.wastedSteps > wastedStepsMax) break;
    const { done, value } = running.next();
    counterexample = value;
    if (counterexample !== null) break;
    open.delete(running);
    if (done === true) continue;
    open.add(running);
    states++;
  }
  const report = { states, complete: open.size === 0, outcomes: checker.outcomes };
  return { report, counterexample };
}

interface Node {
  readonly state: number;
  /** The received commands that a property reads. A state does not say which member got them. */
  readonly sends: readonly number[];
  readonly parent: Node | null;
  /** The index of the edge from the parent. */
  readonly edge: number;
}

/** Yields after each state, and returns the first counterexample. */
function* search(
  systems: Systems,
  configuration: Configuration,
  scope: Scope,
  checker: EventualChecker,
): Generator<null, Counterexample | null> {
  const { plan } = systems;
  const { from, commandSet, assignment } = configuration;
  const edgesOf = successors(systems, configuration, scope);
  const table = new GlobalStateTable(from.nodes.length);
  const pathTo = ({ parent, edge }: Node): readonly Transition[] =>
    parent === null ? [] : [...pathTo(parent), ...at(edgesOf(table.at(parent.state)), edge)];
  const root = { state: table.idOf(from), sends: [], parent: null, edge: 0 };
  const nodes = new Map<string, Node>([[`${root.state} `, root]]);
  for (const node of nodes.values()) {
    const state = table.at(node.state);
    const found = plan.hasPendingCrash(state) ? null : checker.check(state, node.sends);
    if (found !== null) {
      const trail = trailOf(from, [...pathTo(node), ...found.steps], { marksCrashes: false });
      const replay = { commands: commandSet.commands, faults: assignment.name };
      const circumstances = { replay, violation: found.violation, warmUp: configuration.before };
      return counterexampleOf('violated', plan, from, trail, circumstances);
    }
    for (const [edge, steps] of edgesOf(state).entries()) {
      const next = table.idOf(at(steps, steps.length - 1).next);
      const sent = at(steps, 0).sends;
      const sends = sent.length === 0 ? node.sends : checker.observed([...node.sends, ...sent]);
      const key = `${next} ${sends}`;
      if (!nodes.has(key)) nodes.set(key, { state: next, sends, parent: node, edge });
    }
    yield null;
  }
  return null;
}

/**
 * Returns the successor function for closed-loop clients. An edge is one transition, or a restart
 * and the loss of the messages that were on their way to the restarted processes.
 */
function successors(
  systems: Systems,
  configuration: Configuration,
  scope: Scope,
): (state: GlobalState) => readonly (readonly Transition[])[] {
  const { plan } = systems;
  const environment = { ...environmentOf(systems, configuration, scope), losesInFlight: true };
  const clients = new ClosedLoopClients(plan.clients, configuration.commandSet);
  return (state) =>
    transitionsOf(plan, state, environment).list.flatMap((step) => {
      const { move, next } = step;
      if (!clients.allowsStep(state, next)) return [];
      // The refinement check lets a crash cut a stream forever, but here faults heal.
      if (move.kind === 'lose' && next.used.losses === state.used.losses) return [];
      if (move.kind !== 'crash' || move.target.how === 'stop') return [[step]];
      const missed = [...state.flight, ...state.queued].filter((input) => {
        const info = plan.input(input);
        return (
          info.kind === 'message' && !info.internal && move.target.processes.includes(info.process)
        );
      });
      return [[step], [step, ...losing(next, missed)]];
    });
}
