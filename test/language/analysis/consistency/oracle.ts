/** Tests a verdict on the model checker's runs for some inputs, within small bounds. */
import { at, defined } from '../../../../src/base/assert.ts';
import { ClientInterface } from '../../../../src/engine/verify/model/client-interface.ts';
import { conflicts } from '../../../../src/engine/verify/model/client-values.ts';
import { makeEngine } from '../../../../src/engine/verify/model/engine.ts';
import {
  type GlobalState,
  GlobalStateTable,
  stopped,
} from '../../../../src/engine/verify/model/global-state.ts';
import { defaultScope } from '../../../../src/engine/verify/model/scope.ts';
import { System, withMessage } from '../../../../src/engine/verify/model/system.ts';
import { transitionsOf } from '../../../../src/engine/verify/model/transitions.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { channelNamed } from '../../../../src/language/ir/schema.ts';
import type { Input, Sample } from './random-programs.ts';

type Claim = 'confluent' | 'convergent';

/** `silent` means that the claim holds only because nothing is sent. */
export type Outcome = 'holds' | 'silent' | 'undecided' | 'contradicted';

const statesMax = 4_000;

export function modelCheck(program: Program, { inputSets, text }: Sample, claim: Claim): Outcome {
  const engine = makeEngine(program, { functions: {}, clients: 1 });
  const system = new System(engine, new ClientInterface(program), {
    ...defaultScope,
    reductions: 'none',
  });
  const clash = ([name, , ...fact]: Input, [other, , ...its]: Input): boolean =>
    name === other && conflicts(defined(channelNamed(program, name), 'an input'), fact, its);
  const outcomes = inputSets
    .filter((inputs) => !inputs.some((a) => inputs.some((b) => clash(a, b))))
    .map((inputs) => check(system, inputs, claim, text.includes(':~ q(x, _), ')));
  return (
    (['contradicted', 'undecided', 'holds'] as const).find((each) => outcomes.includes(each)) ??
    'silent'
  );
}

function sent(system: System, state: GlobalState, [channel, member, ...fact]: Input): GlobalState {
  const send = system.clients.sendOf({ client: 0, channel, fact, member }, member);
  return withMessage(system, state, defined(system.inputOfSend(send), 'a member'));
}

/** If `answersAll`, the program accepts every `q` as a request, so each must get an answer. */
function check(
  system: System,
  inputs: readonly Input[],
  claim: Claim,
  answersAll: boolean,
): Outcome {
  const ends = finalStates(system, inputs);
  if (ends === null) return 'undecided';
  const lossless = ends.filter(({ used }) => used.losses === 0);
  const differ = (all: readonly unknown[]): boolean => new Set(all.map(String)).size > 1;
  if (claim === 'confluent') {
    const all = lossless[0]?.emitted ?? [];
    const isSubset = ends.every(({ emitted }) => emitted.every((id) => all.includes(id)));
    if (!isSubset || differ(lossless.map(({ emitted }) => emitted))) return 'contradicted';
    return all.length > 0 ? 'holds' : 'silent';
  }
  const answers = (state: GlobalState, key: number): readonly (readonly number[])[] =>
    state.nodes.map(
      (_, member) =>
        atRest(system, sent(system, { ...state, emitted: [] }, ['q', member, key, 1]))?.emitted ??
        [],
    );
  const isWrong = (key: number): boolean =>
    differ(lossless.flatMap((state) => answers(state, key))) ||
    ends.some(
      (state) =>
        differ(answers(state, key)) || (answersAll && at(answers(state, key), 0).length === 0),
    );
  return [1, 2].some(isWrong) ? 'contradicted' : 'holds';
}

/** Explores all orders and batches of up to 3, with one timer, expiry, and duplicate or loss. */
function finalStates(system: System, inputs: readonly Input[]): readonly GlobalState[] | null {
  const ends = new Map<string, GlobalState>();
  for (const losses of [0, 1]) {
    const bounds = {
      firings: 1,
      expiries: 1,
      firingMember: null,
      duplicates: 1 - losses,
      losses,
      crashes: 0,
      batch: 3,
    };
    const environment = { bounds, crashes: [], choices: [], losesInFlight: true };
    const states = new GlobalStateTable(system.engine.places.length);
    states.idOf(inputs.reduce((state, input) => sent(system, state, input), system.start()));
    for (let id = 0; id < states.size; id++) {
      const state = states.at(id);
      if (id > statesMax || state.nodes.includes(stopped)) return null;
      for (const { next } of transitionsOf(system, state, environment).list) states.idOf(next);
      if (state.flight.length > 0) continue;
      const end = atRest(system, state);
      if (end === null) return null;
      ends.set(`${end.nodes} ${end.emitted} ${end.used.losses}`, end);
    }
  }
  return [...ends.values()];
}

/** Delivers messages and fires timers until nothing changes. Returns null if that does not happen. */
function atRest(system: System, from: GlobalState): GlobalState | null {
  let state = from;
  const take = (input: number): void => {
    const { process } = system.input(input);
    if (state.nodes[process] === stopped) return;
    const step = system.advance(process, at(state.nodes, process), [input]);
    state = system.applied(state, process, step.next, step);
  };
  for (let round = 0; round < 20 && state.flight.length < 100; round++) {
    const before = `${state.nodes} ${state.emitted} ${state.flight}`;
    const { flight } = state;
    state = { ...state, flight: [] };
    flight.forEach(take);
    state.nodes.flatMap((local, process) => system.ownInputs(process, local)).forEach(take);
    if (before === `${state.nodes} ${state.emitted} ${state.flight}`) return state;
  }
  return null;
}
