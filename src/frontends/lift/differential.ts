/**
 * Differential testing of a generated program, run by the engine, against the real class, run by
 * JavaScript. It covers what the proof trusts: symbolic execution, the encoding and the gossip.
 */

import { invariant } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { Prng } from '../../base/prng.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { defaultExecLimits } from '../../engine/exec/node-code.ts';
import type { NodeInput } from '../../engine/exec/node-state.ts';
import type { Fact } from '../../engine/exec/value.ts';
import { Cluster, type TickOutput } from '../../engine/sim/cluster.ts';
import { defaultDeployOptions, deploy } from '../../engine/sim/deployment.ts';
import { loadProgram } from '../../language/syntax/load.ts';
import { type Answer, realClass } from './class/real.ts';
import type { Service } from './emit/service.ts';
import { type Invocation, printCalls, samples } from './histories.ts';
import { liftMessages } from './messages.ts';
import type { Method } from './model.ts';
import { type Specification, sortKey } from './order.ts';
import { compareData, evaluate, nth } from './term.ts';

export interface Tested {
  /** The number of calls whose replies were compared. */
  readonly tested: number;
}

const sampleCount = 100;
/** The calls that follow the updates of each sample. */
const callsPerMethod = 6;

/**
 * Sends sample calls to random replicas, which gossip at random. Each reply must be the answer of
 * the class after the updates that its replica has seen. The error shows the first that is not.
 */
export function compareWithClass(
  spec: Specification,
  { text, channels }: Service,
): Result<Tested, Diagnostic> {
  const loaded = loadProgram({ name: '<lifted>', text });
  invariant(loaded.kind === 'ok', `the program loads:\n${text}`);
  const deployment = deploy(loaded.value.program, {
    ...defaultDeployOptions,
    limits: defaultExecLimits,
  });
  const answerOf = realClass(spec);
  const prng = Prng.fromSeed(0);
  let tested = 0;
  // The long histories are yielded several times each, and one run of them is enough.
  const draws = new Map(
    [...samples(spec, sampleCount)].map(({ history, draw }) => [history, draw]),
  );
  for (const [history, draw] of draws) {
    const cluster = new Cluster(deployment);
    let seen = deployment.processes.map((): readonly Invocation[] => []);
    const length = callsPerMethod * spec.methods.length;
    const calls = [...history, ...Array.from({ length }, () => draw(spec.methods))];
    const updateCalls = calls.filter(({ method }) => method.writes.length > 0);
    const positions = new Map(
      updateCalls.map((call) => [call, evaluate(sortKey(spec, call.method), call.args)]),
    );
    for (const [id, call] of calls.entries()) {
      const { method, args } = call;
      const at = prng.below(seen.length);
      const updates = nth(seen, at);
      const sorted = updates.toSorted((a, b) =>
        compareData(positions.get(a) ?? 0, positions.get(b) ?? 0),
      );
      const answer = answerOf([...sorted, call]);
      if (answer === 'overflow') break;
      const channel = `${channels.get(method)}`;
      const inputs: NodeInput[] = [{ kind: 'message', channel, fact: [0, id, ...args.values()] }];
      if (positions.has(call)) seen[at] = [...updates, call];
      if (deployment.processes[at]?.code.timers.has('gossipTimer') && prng.chance(0.4)) {
        inputs.push({ kind: 'timer', timer: 'gossipTimer' });
        const sent = nth(seen, at);
        seen = seen.map((own) => [...new Set([...own, ...sent])]);
      }
      const expected = printReply(expectedReply(method, answer));
      const actual = deliver(cluster, at, inputs);
      if (actual !== expected) {
        const problem = `the generated program gives ${actual || 'no reply'}, and the class ${expected}`;
        return err(
          liftMessages.report('LF0005', method.span, {
            problem,
            calls: printCalls(...sorted, call),
          }),
        );
      }
      tested++;
    }
  }
  return ok({ tested });
}

function expectedReply({ results }: Method, answer: Answer): readonly unknown[] {
  const zeros = { int: 0, bool: false, string: '' };
  const values = results.map(({ name, type }) => answer.get(name) ?? zeros[type]);
  // A reply lacks the `defined` columns that always hold. Any other missing column is a difference.
  const hasColumn = (name: string) => results.some((column) => column.name === name);
  const missing = [...answer].filter(([name]) => !hasColumn(name) && !name.startsWith('defined'));
  return [...values, ...missing];
}

function printReply(fact: readonly unknown[]): string {
  return `the reply (${fact.map((value) => JSON.stringify(value)).join(', ')})`;
}

/** Delivers inputs, and all messages that follow from them. Describes the replies or the fault. */
function deliver(cluster: Cluster, first: number, inputs: readonly NodeInput[]): string {
  const replies: Fact[] = [];
  const queue = [{ process: first, inputs }];
  const onTick = ({ sent }: TickOutput): void => {
    for (const { address, channel, fact } of sent) {
      const message = { kind: 'message', channel: channel.name, fact } as const;
      if (address.kind === 'client') replies.push(fact.slice(1));
      else queue.push({ process: address.process, inputs: [message] });
    }
  };
  for (const next of queue) {
    const { fault } = cluster.react(next.process, next.inputs, { ticksMax: null, onTick });
    if (fault !== null) return `a fault (${fault.message})`;
  }
  return replies.map(printReply).join(' and ');
}
