/** `sim` counts what a class throws, and fails on what the JavaScript runtime throws. */
import { expect, test } from 'vitest';
import { defaultVerifyOptions, verify } from '../../../src/engine/verify/verify.ts';
import { simulateAndCheck } from '../../../src/tools/api/simulate.ts';
import { checkedOf } from '../../support/protocols.ts';
import { compiled, roleOf } from './support.ts';

const helper = 'export function first(xs: string[][]): string {\n  return xs[0][0];\n}';

/** The members start in line 5. */
async function cartWith(members: string) {
  const text = `import { ${members.includes('setAlarm') ? 'setAlarm' : 'caller'} } from 'compart/class';
    import { first } from './lib/helper.ts';
    export default class Cart {
      private items: { sku: string }[] = [];
      ${members}
    }`;
  return checkedOf(await roleOf(text, { 'lib/helper.ts': helper })).program;
}

const offByOne = 'newest(): string {\n return this.items[this.items.length].sku; }';

test.each([
  ['a method', offByOne, /newest .* TypeError: .*\(main.ts:6\)$/],
  ['an import', 'head(): string { return first([]); }', /TypeError: .*\(lib\/helper.ts:2\)$/],
  [
    'a chain',
    'pad(): string { return "a"\n.trim()\n.repeat(-1)\n.trim(); }',
    /RangeError: .*:7\)$/,
  ],
  [
    'a rethrow',
    'read(): void { try { JSON.parse("{"); }\ncatch (e) { throw e; } }',
    /SyntaxError: .*:5\)$/,
  ],
  [
    'an alarm',
    'arm(): void { setAlarm(Date.now() + 1); }\nalarm(): void { this.items[0].sku = ""; }',
    /^The alarm threw TypeError: .*:6\)$/,
  ],
  [
    'a constructor',
    'constructor() { if (caller()) this.items[0].sku = ""; }\nping(): void {}',
    /TypeError: .*:5\)$/,
  ],
])('an error in %s fails the run', async (_, members, expected) => {
  const { verdict, defect } = await simulateAndCheck(await cartWith(members), {});
  expect(verdict).toBe('failed');
  expect(defect?.message).toMatch(expected);
});

test('deliberate errors are only counted, whatever their class', async () => {
  const program = await cartWith(`
    typed(): void { throw new TypeError('no'); }
    plain(): void { throw 'no'; }
    again(): void { try { this.typed(); } catch (e) { throw e; } }
    handled(): void { try { first([]); } catch { throw new RangeError('no'); } }`);
  const { verdict, thrown } = await simulateAndCheck(program, { faults: ['duplicate'] });
  expect(verdict).toBe('ok');
  expect(thrown).toEqual(new Array(100).fill('no'));
});

test('verify fails too, and the lines are no part of the code', async () => {
  const program = await cartWith(`\n// A comment.\n${offByOne}`);
  const { counterexample } = verify(program, program, defaultVerifyOptions);
  expect(counterexample?.claim).toContain('(main.ts:8)');
  expect(program.functions).toEqual((await cartWith(offByOne)).functions);
});

test('an upgrade sees a function in a list as earlier compilers wrote it', async () => {
  const result = await compiled(`
    const checks = [function refuse(n: number): void { if (n) throw new Error('no'); throw 'no'; }];
    export default class Door { open(n: number): void { checks[0](n); } }`);
  const text =
    result.kind === 'ok' && JSON.parse(result.value.host.invoke.version.describe('checks.0'));
  expect(text).toBe('function refuse(n){$compartStep();if(n)throw new Error("no");throw"no"}');
});
