/** Both engines do the same in every tick of random programs. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { codeOf } from '../../engine/exec/role-runner.ts';
import { messages } from '../../engine/exec/support/compare-reference.ts';
import { partialRole, randomClause, randomInputs } from '../../engine/exec/support/partial-role.ts';
import { randomRole } from '../../engine/exec/support/random-role.ts';
import { integration } from '../../support/tiers.ts';
import { expectSameEffects } from './support/compare.ts';
import { type Case, type Disk, Script } from './support/scripts.ts';

/** Set these to search further than the integration tier does. */
const { COMPART_SEED = 1, COMPART_PROGRAMS = 30 } = process.env;
const [seed, programs] = [Number(COMPART_SEED), Number(COMPART_PROGRAMS)];

/** Adds clauses to the role `n` that send all facts of these relations when `look()` arrives. */
function observed(text: string, receiver: string, arities: Record<string, number>): Program | null {
  const observers = Object.entries(arities).map(([name, arity], number) => {
    const [atom, fact] = arity === 1 ? ['x', 'x, 0'] : ['x, y', 'x, y'];
    return `shown@p(${number}, ${fact}) :~ look(), ${name}(${atom}), ${receiver}(p)`;
  });
  const channels = `channel look(): ${receiver} -> n\nchannel shown(r: int, x: int, y: int): n -> ${receiver} ordered`;
  const whole = `${text.replace('role n {', `role n {\n${observers.join('\n')}`)}\n${channels}`;
  const loaded = loadProgram({ name: 'random.ir', text: whole });
  return loaded.kind === 'ok' ? loaded.value.program : null;
}

const look: NodeInput = { kind: 'message', channel: 'look', fact: [] };

test(`stratified programs with crashes and delays (seed ${seed})`, integration, async () => {
  const prng = Prng.fromSeed(seed);
  const cases = fc
    .sample(randomRole, { seed, numRuns: 10 * programs })
    .flatMap(({ text }) => observed(text, 'other', { a: 1, b: 2, c: 2, m: 2, d: 2, e: 1 }) ?? [])
    .slice(0, programs)
    .map((program, number): Case => ({ name: `program ${number}`, program, scripts: [] }));
  const inputOf = (script: Script): readonly NodeInput[] => {
    const armed = script.machine.armed();
    const expiry = armed[prng.below(armed.length + 1)];
    const [x, y] = [prng.below(4), prng.below(4)];
    const choices = [
      messages([['one', x]]),
      messages([['two', x, y]]),
      messages([['tick']]),
      [look],
    ];
    return choices[prng.below(5)] ?? (expiry === undefined ? [] : [{ kind: 'expiry', ...expiry }]);
  };
  for (const its of cases) {
    const code = codeOf(its.program, 'n');
    let disk: Disk | null = null;
    for (let run = 0; run < 20; run++) {
      const script: Script = new Script(its, code, {
        me: 0,
        clients: 2,
        disk: prng.chance(0.5) ? disk : null,
      });
      for (let tick = 0; tick < 25; tick++) {
        script.tick(Array.from({ length: prng.below(5) }, () => inputOf(script)).flat());
      }
      disk = script.inspect();
    }
  }
  expect(cases).toHaveLength(programs);
  expect(await expectSameEffects(cases)).toBeGreaterThan(300 * programs);
});

test(
  `operations that can fail, with both reactions to a fault (seed ${seed})`,
  integration,
  async () => {
    const prng = Prng.fromSeed(seed);
    const cases: Case[] = [];
    while (cases.length < programs) {
      const { head, body } = randomClause(prng);
      const program = observed(partialRole(`${head} ${body.join(', ')}`), 'left', { a: 1, h: 2 });
      if (program !== null) cases.push({ name: `program ${cases.length}`, program, scripts: [] });
    }
    let faults = 0;
    for (const its of cases) {
      for (const onFault of ['stop', 'skip'] as const) {
        const code = codeOf(its.program, 'n', { limits: { onFault } });
        for (let run = 0; run < 20; run++) {
          const script = new Script(its, code, { me: 0, clients: 2, disk: null });
          for (let tick = 0; tick < 12; tick++) {
            const inputs = [
              ...messages(randomInputs(prng, prng.below(4))),
              ...(prng.chance(0.5) ? [look] : []),
            ];
            if (script.tick(inputs).fault === null) continue;
            faults += 1;
            break;
          }
        }
      }
    }
    expect(faults).toBeGreaterThan(programs);
    await expectSameEffects(cases);
  },
);
