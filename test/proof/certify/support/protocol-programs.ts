/** Programs for the rules that generate barrier rounds and batch streams. */
import { at, defined } from '../../../../src/base/assert.ts';
import type { Solver } from '../../../../src/proof/smt/solver.ts';
import { load } from '../../../engine/verify/support.ts';
import type { SingleStep } from './single-steps.ts';
import { ruleNamed, stepsOf } from './steps.ts';

export const follower = 'decouple/state-machine';
export const upstream = 'decouple/asymmetric';
export const keyed = 'decouple/asymmetric-partitioned';
export const partial = 'partition/partial';
export const sealing = 'partition/sealing';
export const names: readonly string[] = [follower, upstream, keyed, partial, sealing];

export function example(name: string): string {
  const rule = ruleNamed(name);
  return at(rule.kind === 'equation' ? [] : rule.examples.fires, 0).program;
}

/** Returns the rule's first step on the server, which has partitions if the rule makes any. */
export async function stepOn(name: string, text: string, solver: Solver): Promise<SingleStep> {
  const steps = await stepsOf(ruleNamed(name), load(text), solver);
  return defined(
    steps.find(({ witness }) => witness.subject === 'server'),
    'the rule applies',
  );
}

export const program = (server: string, key = 'int'): string => `
role client external
role front {
  raise@s(c, n) :~ up(c, n), server(s)
  put@s(c, k, x) :~ write(c, k, x), server(s)
  get@s(c, k) :~ read(c, k), server(s)
  reset@s() :~ clear(), server(s)
}
role server {
  ${server.replaceAll('KEY', key)}
}
channel up(c: client, n: int): client -> front
channel write(c: client, k: ${key}, x: int): client -> front
channel read(c: client, k: ${key}): client -> front
channel clear(): client -> front
channel ask(c: client): client -> server
channel raise(c: client, n: int): front -> server
channel put(c: client, k: ${key}, x: int): front -> server
channel get(c: client, k: ${key}): front -> server
channel reset(): front -> server
channel level(n: int): server -> client
channel answer(k: ${key}, x: int): server -> client
channel total(a: int, b: int): server -> client
`;

export const cells = 'relation cell(k: KEY, x: int)  cell(k, x) :- put(_, k, x)  persist cell';
export const reads = 'answer@c(k, x) :~ get(c, k), cell(k, x)';
export const ranks = `relation raised(n: int)  raised(n) :- raise(_, n)  persist raised
  total@c(n, m) :~ raise(c, n), raised(m)`;
export const ranked: string = `${ranks}  ${cells}  ${reads}, raised(x)`;
export const sized: string = `${cells}  relation size(n: int, c: client)
  size(count<k>, c) :- raise(c, _), cell(k, _)`;
export const alarms: string = `${cells}  ${reads}  relation alarm(x: int)  relation alarms(x: int)
  alarms(x) :- alarm(x)  persist alarms  level@c(x) :~ ask(c), alarms(x)`;

export const collectsGarbage: string = program(
  `durable ${ranks}  durable ${cells}(k, x) until raised(x)  ${reads}, !raised(x)`,
);
export const gathering: string =
  program(`${cells}  weight(sum<x, k>) :- raise(_, _), cell(k, x), x > 0
  level@c(n) :~ raise(c, _), weight(n)  level@c(0) :~ raise(c, _), !weight(_)  ${reads}`);
export const delayedAlarms: string = program(`${alarms}  alarm(x) :- after 5 since cell(_, x)`);
export const beating: string = program(`${cells}  timer beat every 9  level@c(k) :~ put(c, k, _)
  answer@c(k, x) :~ beat(), cell(k, x), client(c)`);
