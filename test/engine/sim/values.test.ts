/** Values and limits in whole programs: the answers and faults of test/cases/values. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import {
  type SimulateOptions,
  type Simulation,
  simulateAndCheck,
} from '../../../src/tools/api/simulate.ts';
import { root } from '../../support/files.ts';
import { programOf } from '../../support/protocols.ts';

function textOf(name: string): string {
  return readFileSync(join(root, `test/cases/values/${name}.ir`), 'utf8');
}

function run(text: string, options: SimulateOptions = {}): Promise<Simulation> {
  return simulateAndCheck(programOf({ name: 'case.ir', text }), { commands: 1, ...options });
}

test.each([
  ['guard-before-division', [0, 25]],
  ['guard-before-overflow', [0, 4]],
  ['sum-loses-digits', [0, 2]],
  ['sim-stops-what-run-does', [0]],
])('%s answers %j', async (name, answer) => {
  const { verdict, history } = await run(textOf(name));
  expect(verdict).toBe('ok');
  expect(history.slice(1).map(({ fact }) => fact)).toEqual([answer]);
});

test('a sum out of range is a fault and is not sent', async () => {
  const { verdict, fault, figures } = await run(textOf('sum-beyond-range'));
  expect([verdict, fault?.message, figures.answered]).toEqual([
    'failed',
    'an integer exceeds 2^53',
    0,
  ]);
});

test('a state transfer may exceed a frame, but a request that nodes refuse is a fault', async () => {
  const text = textOf('state-transfer-too-large');
  expect(await run(text, { commands: 8 })).toMatchObject({ fault: null, figures: { answered: 8 } });
  const { fault } = await run(text.replace('bytes(1000000)', 'bytes(1048576)'), { commands: 1 });
  expect(fault).toMatchObject({ kind: 'message-too-large' });
});

test('half a character in a literal is refused, and a whole one is accepted', () => {
  const text = textOf('wire-half-character');
  const loaded = loadProgram({ name: 'case.ir', text });
  expect(loaded.kind === 'err' && loaded.error.map(({ code }) => code)).toEqual([
    'IR0007',
    'IR0007',
  ]);
  const whole = text.replaceAll('\\ud83d', '\\ud83d\\ude00');
  expect(loadProgram({ name: 'case.ir', text: whole }).kind).toBe('ok');
});

test('a chain beyond the limit on ticks leaves the run unfinished, not failed', async () => {
  const text = textOf('sim-stops-what-run-does');
  expect(await run(text, { limitTicks: 1000 })).toMatchObject({
    verdict: 'unfinished',
    stop: 'ticks',
    fault: null,
  });
  expect((await run(text, { limitTicks: 2000 })).verdict).toBe('ok');
});

test('long chains that end in answers do not use up the budget of a run', async () => {
  const options = { commands: 5, limits: { ticksMax: 1000 } };
  expect((await run(textOf('sim-stops-what-run-does'), options)).verdict).toBe('ok');
});

test.each([
  ['share@c(id, y), z = 1 / id, id != 0 => z > y', 'ok'],
  ['share@c(id, y) => y / id > 0', 'violated'],
])('an undefined literal of the invariant `%s` does not hold', async (invariant, verdict) => {
  const text = `${textOf('guard-before-division')}invariant claim: ${invariant}`;
  expect((await run(text)).verdict).toBe(verdict);
});

test('an undefined static fact is a fault, even if an invariant reads it', async () => {
  const text = textOf('guard-before-division').replace('(4)', '(4 / 0)');
  const { fault } = await run(`${text}invariant claim: share@c(_, y), weight(y) => y > 0`);
  expect(fault?.message).toBe('division by zero');
});
