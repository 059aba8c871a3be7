/**
 * Replays the recorded inputs of one Paxos process and prints its CPU time per command.
 *
 * bench/handwritten.ts starts this script with a file that holds a serialized `ReplayJob`. Each
 * replay gets its own process, because running other roles first would make V8's inline caches
 * polymorphic.
 */
import { readFileSync } from 'node:fs';
import { deserialize } from 'node:v8';
import { CompiledEvaluator, type EvaluatorFactory } from '../../src/engine/exec/evaluator.ts';
import type { NodeInput } from '../../src/engine/exec/node-state.ts';
import { defaultDeployOptions, deploy } from '../../src/engine/sim/deployment.ts';
import { loadProgram } from '../../src/language/syntax/load.ts';
import { baselineText } from '../shipped.ts';
import { handwritten } from './process.ts';

export interface ReplayJob {
  readonly kind: 'compiled' | 'by hand';
  /** The index of the process in the deployment. */
  readonly index: number;
  readonly clients: number;
  readonly batches: readonly (readonly NodeInput[])[];
  /** The index of the first timed batch. `commands` counts the commands from there on. */
  readonly from: number;
  readonly commands: number;
  readonly repeats: number;
}

const [file = ''] = process.argv.slice(2);
const { kind, index, clients, batches, from, commands, repeats } = deserialize(
  readFileSync(file),
) as ReplayJob;
const loaded = loadProgram({ name: 'paxos.ir', text: baselineText() });
if (loaded.kind === 'err') throw new Error('the baseline loads');
const target = deploy(loaded.value.program, { ...defaultDeployOptions, clients }).processes[index];
if (target === undefined) throw new Error('a process of the deployment');
const make: EvaluatorFactory =
  kind === 'by hand'
    ? handwritten
    : (code, me, recovered) => new CompiledEvaluator(code, me, recovered);

/** Replays all batches and returns the CPU time per command, in microseconds. */
function replay(code: NonNullable<typeof target>): number {
  const machine = make(code.code, code.member, null);
  let start = process.cpuUsage();
  for (const [at, inputs] of batches.entries()) {
    if (at === from) start = process.cpuUsage();
    const { fault } = machine.evaluate(inputs);
    if (fault !== null) throw new Error(fault.message);
  }
  const { user, system } = process.cpuUsage(start);
  return (user + system) / commands;
}

const times = Array.from({ length: repeats + 1 }, () => replay(target));
// The first replay only warms up the JIT compiler.
console.log(JSON.stringify(times.slice(1)));
