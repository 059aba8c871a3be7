/** Declared function costs, compared with the calls that the evaluator really makes. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { defaultLoadOptions, measureLoad } from '../../../src/engine/sim/profile/profiler.ts';
import { type OptimizeOptions, optimize, type PlanDocument, rules } from '../../../src/index.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { format } from '../../../src/language/syntax/format.ts';
import { componentLoad } from '../../../src/optimizer/extract/component-load.ts';
import { root } from '../../support/files.ts';
import { programOf } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

/** Returns the predicted and the real calls of `f` per command at the server. */
function callsOf(clauses: string, route = 'x'): { predicted: number; real: number } {
  const text = `
function f(x: int): int extern cost 1
function twice(x: int): int = f(f(x))
role client external
role server {
  ${clauses}
  ok@c(id) :~ ask(c, id)
}
role sink parts 2 { relation got(x: int) got(x) :- out(x) }
channel ask(c: client, id: int): client -> server
channel ok(id: int): server -> client
channel out(x: int): server -> sink by (${route})
workload { issue ask(me, id) to server until ok(id) }
`;
  const program = programOf({ name: 'calls.ir', text });
  const run = (commands: number) => {
    let calls = 0;
    const f = (x: unknown): unknown => {
      calls += 1;
      return x;
    };
    const profile = measureLoad(program, { ...defaultLoadOptions, commands, functions: { f } });
    if (profile.kind === 'err') throw new Error(profile.error.message);
    return { calls, profile: profile.value };
  };
  const [short, { calls, profile }] = [run(20), run(40)];
  const role = program.roles.find(({ name }) => name === 'server');
  if (role === undefined) throw new Error('no server');
  const component = { role: 'server', relayed: [], observed: [], clauses: role.clauses };
  const load = componentLoad({ component, program, role }, { program, profile });
  return { predicted: load.functionTime, real: (calls - short.calls) / 20 };
}

test.each([
  ['in a head', 1, 'out@s(f(x)) :~ ask(_, x), sink(s)'],
  ['in a head after a filter', 0.25, 'out@s(f(x)) :~ ask(_, x), x % 4 == 0, sink(s)'],
  ['in a filter', 1, 'out@s(x) :~ ask(_, x), f(x) % 4 == 0, sink(s)'],
  ['through a defined function', 2, 'out@s(twice(x)) :~ ask(_, x), sink(s)'],
  ['in a binding before a filter', 1, 'out@s(y) :~ ask(_, x), y = f(x), y % 4 == 0, sink(s)'],
  [
    'in a binding after a filter',
    0.25,
    'relation r(y: int) r(y) :- ask(_, x), x % 4 == 0, y = f(x) out@s(y) :~ r(y), sink(s)',
  ],
  [
    'whose results repeat',
    1,
    'relation r(y: int) r(f(x) % 2) :- ask(_, x) persist r out@s(y) :~ r(y), sink(s)',
  ],
])('a call %s is counted as the evaluator makes it', (_, calls, clauses) => {
  expect(callsOf(clauses)).toEqual({ predicted: calls, real: calls });
});

test('the sender pays for a call in a route', () => {
  expect(callsOf('out@s(x) :~ ask(_, x), sink(s)', 'f(x)')).toEqual({ predicted: 1, real: 1 });
});

test('a program may declare its own `sign`, with a cost', () => {
  const text = `function sign(x: string): string extern cost 0.25

role a {
  relation r(x: string)

  r(sign(x)) :+ r(x)
}
`;
  const source = { name: 'sign.ir', text };
  expect(programOf(source).functions[0]?.cost).toBe(0.25);
  expect(printProgram(programOf(source))).toBe(text);
  expect(format(source)).toEqual({ kind: 'ok', value: text });
  expect(() => programOf({ ...source, text: text.replace('0.25', '0.0000001') })).toThrow();
  expect(() => programOf({ ...source, text: text.replace('0.25', '99999999') })).toThrow('at most');
});

async function planOf(text: string, options: OptimizeOptions): Promise<PlanDocument> {
  const found = await optimize({ name: 'costly.ir', text }, options);
  if (found.kind === 'err') throw new Error(found.error[0]?.message);
  return found.value.document;
}

/** The store can be partitioned only by `shelf(k)`, which the front must then compute too. */
const shelves = (cost: number): string => `
function shelf(k: int): int extern cost ${cost}
function seal(k: int): int extern cost 100
role client external
role front { store@s(c, id, k) :~ put(c, id, k), back(s) }
role back {
  relation used(h: int)
  used(h) :+ store(_, _, k), h = shelf(k)
  persist used
  ok@c(id, seal(id)) :~ store(c, id, k), !used(h), h = shelf(k)
}
channel put(c: client, id: int, k: int): client -> front
channel store(c: client, id: int, k: int): front -> back
channel ok(id: int, s: int): back -> client
workload { issue put(me, id, id) to front until ok(id, _) }
`;

test('a plan that partitions by an expensive function pays for it', async () => {
  const { plan } = await planOf(shelves(50), {
    functions: { shelf: (k) => k, seal: (k) => k },
    rules: rules.filter(({ name }) => name === 'partition/dependencies'),
    machinesMax: 20,
    model: publishedModel,
  });
  expect(plan.roles.find(({ name }) => name === 'back')?.partitionKey).toEqual(['shelf(k)']);
  expect(plan.predicted.bottleneck).toBe('front');
  expect(plan.predicted.throughput).toBeLessThan(1e6 / 50);
});

test('expensive functions get a certified responder', soak, async () => {
  const text = readFileSync(join(root, 'test/cases/scaling/costly-functions.ir'), 'utf8');
  const functions = { decrypt: (x: unknown) => x, encrypt: (x: unknown) => x };
  const { original, plan, certificate } = await planOf(text, { functions, machinesMax: 3 });
  expect(plan.predicted.throughput / original.predicted.throughput).toBeGreaterThan(1.7);
  expect(certificate.verdict).toBe('certified');
});
