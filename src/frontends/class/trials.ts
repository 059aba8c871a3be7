/** Runs a class at compile time, to find what its text does not show. */

import { Prng } from '../../base/prng.ts';
import { withinTime } from '../../base/within-time.ts';
import type { Breach } from '../../language/ir/method.ts';
import type { Call, Effect, Host } from './guest/host.ts';

/** A trial ends after this many steps and stored characters, so a busy machine gives the same verdict. */
const workMax = 3_000_000;

/** The steps of built-in functions are not counted. A deployment gives up a call that never ends. */
const trialMs = 15_000;

interface Defect {
  readonly call: Call;
  readonly symptom: string;
  readonly help: string;
}

const keepInFields =
  'keep all state in fields, and copy a constant with `structuredClone` to change it';

const helpByBreach: Readonly<Record<Breach, string>> = {
  frozen: keepInFields,
  'missing-global': 'an imported module needs it; let the caller do this, and pass the result',
};

/**
 * Returns the first call that shows state outside the instance, or needs a missing global. Each call
 * is repeated at once, and then in reverse order on `other`, which stands for a replica with another past.
 */
export function findDefect(host: Host, other: Host, calls: readonly Call[]): Defect | null {
  return withinTime(trialMs, () => {
    const unequal = { symptom: 'had different effects on two equal instances', help: keepInFields };
    const made: { call: Call; differsOn(replica: Host): boolean }[] = [];
    const work = new Map<string, number>();
    let state = '';
    for (const [id, call] of calls.entries()) {
      const [method] = call;
      const spent = work.get(method) ?? 0;
      if (spent > workMax / work.size) continue;
      const input = [...call, state, id, id * 1000, 'ann', 0] as const;
      const effect: Effect = host.invoke(...input);
      const [after, outcome, value] = effect;
      work.set(method, spent + host.stepsTaken() + after.length);
      const differsOn = (replica: Host) =>
        JSON.stringify(effect) !== JSON.stringify(replica.invoke(...input));
      const differs = differsOn(host);
      const breach = outcome === 'threw' ? host.invoke.diagnose(...input)?.breach : null;
      if (breach) return { call, symptom: `threw: ${value}`, help: helpByBreach[breach] };
      if (differs) return { call, ...unequal };
      made.push({ call, differsOn });
      // A large instance would make all further calls slow.
      state = after.length > workMax / calls.length ? state : after;
    }
    const differing = made.findLast(({ differsOn }) => differsOn(other));
    return differing === undefined ? null : { call: differing.call, ...unequal };
  });
}

/** The first pairs start from a new instance, and the others after a few calls. */
const pairs = { tried: 2_000, perHistory: 200 };

/** Returns a sentence about two updates whose order a caller can tell, or null if it finds none. */
export function findConflict(host: Host, calls: readonly Call[]): string | null {
  const prng = Prng.fromSeed(0);
  let work = 0;
  const run = (call: Call, before: string) => {
    const [state, outcome, value] = host.invoke(...call, before, 0, 1e12, 'ann', 0);
    work += host.stepsTaken() + state.length;
    return { state, answer: `${outcome} ${value}` };
  };
  const conflictAfter = (start: string): string | null => {
    const [a, b, probe] = [prng.pick(calls), prng.pick(calls), prng.pick(calls)];
    const [earlyA, earlyB] = [run(a, start), run(b, start)];
    if (earlyA.state === start || earlyB.state === start) return null;
    const [lateA, lateB] = [run(a, earlyB.state), run(b, earlyA.state)];
    const pair = a[0] === b[0] ? `Two calls of ${a[0]}` : `Calls of ${a[0]} and ${b[0]}`;
    const example = `with ${a[1]} and ${b[1]}`;
    if (lateA.answer !== earlyA.answer && lateB.answer !== earlyB.answer) {
      return `${pair} do not commute: ${example}, whichever comes second gets another answer.`;
    }
    if (run(probe, lateA.state).answer === run(probe, lateB.state).answer) return null;
    return `${pair} do not commute: ${example}, ${probe[0]} can tell which came first.`;
  };
  return withinTime(trialMs, () => {
    let state = '';
    for (let tried = 1; tried <= pairs.tried && work < workMax; tried++) {
      const conflict = conflictAfter(state);
      if (conflict !== null) return conflict;
      if (tried % pairs.perHistory === 0) state = run(prng.pick(calls), state).state;
    }
    return null;
  });
}
