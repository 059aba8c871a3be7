/**
 * The entry point of a load generator process. It is forked by `LoadChild`, controlled over IPC,
 * and exits when its parent disconnects.
 */

import { randomInt } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Prng } from '../../base/prng.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { type Topology, wireTopology } from '../../engine/exec/topology.ts';
import { roleModelOf } from '../../engine/verify/history/role-model.ts';
import type { Contact } from '../client/catalog.ts';
import { ClockIds } from '../client/clock-ids.ts';
import { ClientConnection, type ClientOptions } from '../client/connection.ts';
import { Directory } from '../client/directory.ts';
import { pause } from '../client/group-link.ts';
import { Router } from '../client/router.ts';
import { importFunctions } from '../runtime/functions-file.ts';
import { defaultRuntimeLimits } from '../runtime/limits.ts';
import { makeFolder } from '../runtime/make-folder.ts';
import { systemClock } from '../wire/event-loop.ts';
import { dialer, wallClockMs } from '../wire/sockets.ts';
import type { Address } from '../wire/stream.ts';
import { checkHistory, checkLaterHistory, checkRoleHistory } from './history-check.ts';
import { LoadGenerator } from './load-generator.ts';
import type { FromLoad, LoadControl, StartLoad, ToLoad } from './load-protocol.ts';
import { CallRecorder, Recorder } from './recorder.ts';

export const LOAD_ENTRY: string = fileURLToPath(import.meta.url);
/**
 * The argument that makes this module run as a load generator. Without it, importing the module
 * starts nothing.
 */
export const LOAD_ROLE = '--compart-load';

/** A whole history may exceed the maximum length of a string. */
const eventsPerWrite = 100_000;
/** Bounds the memory of a long run, and the time that its check takes. */
const callsMax = 100_000;
const progressMs = 250;
const connectMs = 3000;
/** The polling interval for retries and timeouts. */
const pollMs = 5;

type Connection = Pick<ClientConnection, 'send' | 'ready' | 'problemOf' | 'close'>;

interface Running {
  readonly topology: Topology;
  readonly isDeployed: boolean;
  readonly generator: LoadGenerator;
  readonly connection: Connection;
  readonly recorder: Recorder | CallRecorder | null;
  readonly functions: ExternalFunctions;
  isLoadEndless: boolean;
  /** True while the parent waits for the outstanding commands to finish. */
  isDraining: boolean;
}

let running: Running | null = null;
let addresses: readonly (Address | null)[] = [];

function sendToParent(message: FromLoad): void {
  if (process.connected) process.send?.(message);
}

async function start(settings: StartLoad): Promise<void> {
  const { program, retryPolicy, token, deployed } = settings;
  const functions = await importFunctions(settings.functionsFile);
  const topology = wireTopology(program, functions);
  // The clients are the role that sends the first command of the workload.
  const requestChannel = program.workload?.commands[0]?.send.relation;
  const role = program.channels.find(({ name }) => name === requestChannel)?.from;
  if (role === undefined) {
    sendToParent({ kind: 'failed', message: 'the program declares no workload' });
    return;
  }
  addresses = settings.addresses;
  const count = Math.min(settings.clients, topology.members(role));
  const recorder = settings.records ? recorderFor(settings) : null;
  const prng = Prng.fromSeed(settings.seed);
  const { directory = [] } = settings;
  // A deployment may remember the request ids of earlier runs, so new ones come from its clock.
  const clockIds = new ClockIds(wallClockMs);
  const options: ClientOptions = {
    topology,
    plan: settings.plan,
    addresses: () => addresses,
    role,
    first: deployed?.firstClient ?? 0,
    count,
    token,
    onAnswer: (client, channel, fact, node) => generator.receive(client, channel, fact, node),
    onNodeTime: clockIds.observe,
    limits: defaultRuntimeLimits,
    dial: dialer(settings.credentials),
    clock: systemClock,
    prng: prng.split(),
    defer: settings.single ? null : setImmediate,
  };
  const connection =
    directory.length > 0 ? routed(options, directory, functions) : new ClientConnection(options);
  const generator = new LoadGenerator({
    program,
    members: topology.members,
    // The processes of one member form one fault domain.
    memberOf: (node) => topology.nodes[node]?.domain ?? node,
    clients: count,
    retryPolicy,
    prng,
    now: systemClock.now,
    send: (channel, member, fact) => connection.send(channel, member, fact),
    recorder,
    deployed: deployed && { ...deployed, nextId: clockIds.next },
    drawNonce: settings.opensSessions ? () => randomInt(2 ** 47) : undefined,
  });
  const isDeployed = deployed !== undefined;
  running = {
    topology,
    isDeployed,
    generator,
    connection,
    recorder,
    functions,
    isLoadEndless: false,
    isDraining: false,
  };
  poll(running);
  reportProgress(running);
  // Some nodes of a deployment may be down, so the wait for its connections has a time limit.
  await new Promise<void>((resolve) => {
    void connection.ready().then(resolve);
    if (isDeployed) systemClock.after(connectMs, resolve);
  });
  sendToParent({ kind: 'ready' });
}

function routed(
  options: ClientOptions,
  contacts: readonly Contact[],
  functions: ExternalFunctions,
): Connection {
  const { role, first, count, onAnswer } = options;
  const prng = Prng.fromSeed(randomInt(2 ** 32));
  const directory = new Directory({ ...options, prng }, () => contacts);
  const router = new Router({
    directory,
    range: { role, first, count },
    functions,
    onAnswer,
    onChange: () => undefined,
  });
  return {
    send: (name, member, fact) => router.sendTo(member, { name }, fact),
    ready: async () => {
      while (!router.isReady) await pause(systemClock, pollMs);
    },
    problemOf: () => router.problemOf(),
    close: () => router.close(),
  };
}

/** A role is no model for a deployment with a past, because its state at the start is unknown. */
function recorderFor({ program, deployed }: StartLoad): Running['recorder'] {
  if (program.history !== null) return new Recorder(program);
  const model = deployed === undefined ? roleModelOf(program) : null;
  return model?.kind === 'ok' ? new CallRecorder(model.value, callsMax) : null;
}

function poll(state: Running): void {
  const { generator } = state;
  generator.poll();
  if (state.isDraining && generator.isDrained) {
    state.isDraining = false;
    sendToParent({ kind: 'drained' });
  }
  systemClock.after(pollMs, () => poll(state));
}

function reportProgress(state: Running): void {
  const { answered, retried } = state.generator.totals;
  sendToParent({ kind: 'progress', answered, retried });
  systemClock.after(progressMs, () => reportProgress(state));
}

/** Checks the recorded history, and writes that of a store to `file` unless it is linearizable. */
function check({ recorder, generator, isDeployed, functions }: Running, file: string): void {
  const { totals } = generator;
  if (recorder instanceof CallRecorder) {
    sendToParent({ kind: 'checked', verdict: checkRoleHistory(recorder, totals, functions) });
    return;
  }
  const recorded = recorder?.events ?? null;
  // A deployment may hold data of earlier runs, which `checkLaterHistory` adds as first writes.
  const { events, verdict } =
    isDeployed && recorded !== null
      ? checkLaterHistory(recorded, totals)
      : { events: recorded ?? [], verdict: checkHistory(recorded, totals) };
  if (verdict.verdict !== 'linearizable' && events.length > 0) writeHistory(file, events);
  sendToParent({ kind: 'checked', verdict });
}

function writeHistory(file: string, events: readonly object[]): void {
  makeFolder(dirname(file));
  for (let at = 0; at < events.length; at += eventsPerWrite) {
    const lines = events
      .slice(at, at + eventsPerWrite)
      .map((event) => `${JSON.stringify(event)}\n`);
    appendFileSync(file, lines.join(''), { flag: at === 0 ? 'w' : 'a' });
  }
}

function sendReading({ generator, connection, topology }: Running): void {
  const { user, system } = process.cpuUsage();
  const atMs = wallClockMs();
  const problems = topology.nodes.flatMap(({ index, name }) => {
    const problem = connection.problemOf(index);
    return problem === null ? [] : [[name, problem]];
  });
  const extra = { atMs, cpuUs: user + system, disconnected: Object.fromEntries(problems) };
  sendToParent({ kind: 'reading', reading: { ...generator.read(), ...extra } });
}

function stop(): void {
  running?.connection.close();
  process.exit(0);
}

function handleMessage(message: ToLoad): void {
  if (message.kind === 'start') start(message).catch(fail);
  else if (message.kind === 'stop') stop();
  else if (running !== null) handleControl(running, message);
}

function handleControl(state: Running, message: LoadControl): void {
  switch (message.kind) {
    case 'addresses':
      addresses = message.addresses;
      break;
    case 'retryPolicy':
      state.generator.setRetryPolicy(message.retryPolicy);
      break;
    case 'target':
      state.generator.setTarget(message.member);
      break;
    case 'load':
      state.isLoadEndless = message.load.kind === 'closed' && message.load.commands === null;
      state.generator.start(message.load);
      break;
    case 'read':
      sendReading(state);
      break;
    case 'check':
      check(state, message.file);
      break;
    case 'drain':
      // A finite load runs to completion. Only an endless one is stopped.
      if (state.isLoadEndless) state.generator.pause();
      state.isDraining = true;
      break;
  }
}

function fail(thrown: unknown): void {
  const message = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
  if (!process.connected || process.send === undefined) process.exit(1);
  process.send({ kind: 'failed', message } satisfies FromLoad, () => process.exit(1));
}

if (process.argv[2] === LOAD_ROLE && process.send !== undefined) {
  process.on('message', handleMessage);
  process.on('disconnect', () => process.exit(0));
  // A signal may reach the whole process group. The parent decides how to shut down.
  process.on('SIGINT', () => undefined);
  process.on('SIGTERM', () => undefined);
  process.on('uncaughtException', fail);
  process.on('unhandledRejection', fail);
}
