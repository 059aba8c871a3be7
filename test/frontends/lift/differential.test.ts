/**
 * Runs generated programs in the simulator under faults, and compares every reply with the real
 * class. What a replica has seen is derived from the messages alone, never from its state.
 */
import ts from 'typescript';
import { afterAll, expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { compareFacts, type Fact } from '../../../src/engine/exec/value.ts';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import type { TraceEvent } from '../../../src/engine/sim/trace.ts';
import { readClass } from '../../../src/frontends/lift/class/read.ts';
import { lift } from '../../../src/frontends/lift/lift.ts';
import { updatesOf } from '../../../src/frontends/lift/model.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { format } from '../../../src/language/syntax/format.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { soak } from '../../support/tiers.ts';
import { type Case, otherClasses, shippedClasses } from './classes.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

type Instance = Record<string, unknown>;
interface Request {
  readonly channel: string;
  readonly fact: Fact;
}

function constructorOf({ text }: Case): new () => Instance {
  const code = ts.transpile(text.replace('export ', ''), { target: ts.ScriptTarget.ES2022 });
  return new Function(`${code}; return ${/class (\w+)/.exec(code)?.[1]}`)();
}

/** Calls the class, and returns the reply's columns. Those that are absent must be zero. */
function invoke(object: Instance, { channel, fact }: Request): Instance {
  try {
    const member = object[channel];
    if (!(channel in object)) object[channel.slice(3).toLowerCase()] = fact[2];
    const value = typeof member === 'function' ? member.apply(object, fact.slice(2)) : member;
    if (value == null) return {};
    if (value === -Infinity) return { defined: true, infinity: -1 };
    if (typeof value !== 'object') return { defined: true, value };
    const fields = Object.entries(value).map(([name, each]) => [`value${name}`, each]);
    return { defined: true, ...Object.fromEntries(fields) };
  } catch {
    return { threw: true };
  }
}

function columnsOf(program: Program, channel: string): readonly string[] {
  return (
    program.channels.find(({ name }) => name === channel)?.columns.map(({ name }) => name) ?? []
  );
}

function expectReply(program: Program, reply: Request, expected: Instance, seed: number): void {
  const names = columnsOf(program, reply.channel).slice(1);
  const plain = (value: unknown) => value || 0;
  expect(reply.fact.slice(1).map(plain), `seed ${seed}: ${reply.channel}(${reply.fact})`).toEqual(
    names.map((name) => plain(expected[name.toLowerCase()])),
  );
}

async function outcomeOf(source: Case) {
  const result = await lift(source, solver);
  if (result.kind === 'err') throw new Error(result.error.message);
  return result.value;
}

function programOf(text: string): Program {
  expect(format({ name: 'lifted.ir', text })).toEqual({ kind: 'ok', value: text });
  // Timestamps that tie and run backwards are harder than those of the workload.
  const harder = text
    .replace(/(issue \w+\(me, id.*), id\b(.* to )/g, '$1, below(6)$2')
    .replace('keys 8', 'keys 3');
  const loaded = loadProgram({ name: 'lifted.ir', text: harder.replace('every 100', 'every 10') });
  if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
  expect(loaded.value.warnings).toEqual([]);
  return loaded.value.program;
}

const commands = 80;

function run(program: Program, seed: number): readonly TraceEvent[] {
  const result = simulate(program, {
    ...defaultSimulationOptions,
    seed,
    commands,
    faults: ['loss', 'duplicate', 'reorder', 'restart'],
    limits: { ...defaultSimulationOptions.limits, traceMax: 1e6 },
  });
  expect(result, `seed ${seed}`).toMatchObject({ stop: 'done', violations: [], unanswered: [] });
  expect(result.eventually.filter(({ verdict }) => !['held', 'vacuous'].includes(verdict))).toEqual(
    [],
  );
  return result.lastEvents;
}

function updateNames(source: Case): readonly string[] {
  const model = readClass(source);
  return model.kind === 'ok' ? updatesOf(model.value).map(({ name }) => name) : [];
}

function checkReplicated(source: Case, program: Program, order: string, seed: number): void {
  const [Class, updates] = [constructorOf(source), updateNames(source)];
  const criteria = order.startsWith('sorted')
    ? order.replace('sorted by ', '').split(', then by ')
    : [];
  const position = ({ channel, fact }: Request): Fact =>
    criteria.map((criterion) => {
      if (criterion === 'arguments') return fact.slice(2);
      return (
        fact[columnsOf(program, channel).indexOf(criterion)] ??
        criterion.split(' < ').indexOf(channel)
      );
    });
  const requests = new Map<unknown, Request>();
  const request = (id: unknown): Request => defined(requests.get(id), 'the request was received');
  /** By node, and by gossip message: the ids of the updates that have reached it. */
  const seen = new Map<string | number, readonly unknown[]>();
  let [replies, merges] = [0, 0];
  for (const event of run(program, seed)) {
    if (!event.node.startsWith('replica') || !('channel' in event) || event.channel === 'gossipAck')
      continue;
    const own = seen.get(event.node) ?? [];
    const learn = (ids: readonly unknown[] = []) =>
      seen.set(event.node, [...new Set([...own, ...ids])]);
    const step = `${event.kind} ${event.channel}`;
    if (step === 'send gossip') seen.set(event.message, own);
    else if (step === 'receive gossip') {
      learn(seen.get(event.message));
      merges++;
    } else if (event.kind === 'receive') {
      requests.set(event.fact[1], event);
      if (updates.includes(event.channel)) learn([event.fact[1]]);
    } else if (event.kind === 'send') {
      const object = new Class();
      const history = own.map(request).sort((a, b) => compareFacts(position(a), position(b)));
      for (const update of history) invoke(object, update);
      expectReply(program, event, invoke(object, request(event.fact[0])), seed);
      replies++;
    }
  }
  expect(replies).toBeGreaterThanOrEqual(commands);
  expect(merges).toBeGreaterThan(0);
}

async function check(source: Case, seeds: readonly number[]): Promise<void> {
  let outcome = await outcomeOf(source);
  expect(outcome.verdict).toBe(source.verdict);
  if (outcome.verdict === 'needs-order') {
    const tagged = `/** @order ${outcome.orders[0]?.order} */\n$&`;
    const text = source.text.replace(/^ *(export )?(default )?class /m, tagged);
    outcome = await outcomeOf({ ...source, text });
    expect(outcome.verdict).toBe('lifted');
  }
  if (outcome.verdict !== 'lifted') return;
  for (const seed of seeds) checkReplicated(source, programOf(outcome.ir), outcome.order, seed);
}

/** These run in `npm test`, and the others in the soak tier. */
const representative = [
  'add-wins-set.ts',
  'account.ts',
  'queue.ts',
  'Stamped',
  'Likes',
  'Aliases',
  'Pages',
];

for (const source of [...shippedClasses, ...otherClasses]) {
  const title = `${source.name} is ${source.verdict}, and a lifted program answers as it does`;
  if (representative.includes(source.name)) test(title, () => check(source, [1]));
  else test(title, soak, () => check(source, [1, 2, 3]));
}
