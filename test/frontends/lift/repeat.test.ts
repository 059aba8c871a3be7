/** Compares loop acceleration with making the calls one by one. */
import { expect, test } from 'vitest';
import { readClass } from '../../../src/frontends/lift/class/read.ts';
import { State } from '../../../src/frontends/lift/histories.ts';
import { afterRepeating } from '../../../src/frontends/lift/repeat.ts';
import { nth } from '../../../src/frontends/lift/term.ts';

test.each([
  'if (this.n !== 37) this.n++;',
  'this.n = (this.n + 3) % 100;',
  'this.n += this.n > 20 && this.n < 30 ? 4 : 1;',
  'this.n = Math.max(this.n - 7, -200);',
])('%s is accelerated exactly', (body) => {
  const model = readClass({ name: 'a.ts', text: `class A { n = 0; f() { ${body} } }` });
  if (model.kind === 'err') throw new Error(model.error.message);
  const call = { method: nth(model.value.methods, 0), args: new Map() };
  let state = new State(model.value);
  for (let times = 0; times < 100; times++, state = state.after(call)) {
    expect(afterRepeating(model.value, call, times)?.read('this.n', []), `${times} calls`).toBe(
      state.read('this.n', []),
    );
  }
});
