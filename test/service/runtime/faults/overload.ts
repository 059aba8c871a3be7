/**
 * Measures goodput under overload. Closed-loop clients first find the peak rate. Open-loop clients
 * then send at a multiple of that rate, and the rate of replies is the goodput.
 */
import { Prng } from '../../../../src/base/prng.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import { ClientConnection } from '../../../../src/service/client/connection.ts';
import { defaultRuntimeLimits } from '../../../../src/service/runtime/limits.ts';
import type { Supervisor } from '../../../../src/service/runtime/supervisor/supervisor.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { pause } from './fault-cluster.ts';

export interface Overload {
  /** The reply rate with closed-loop clients. `goodput` is the rate under overload. */
  readonly peak: Rate;
  readonly goodput: Rate;
  readonly offered: number;
  /** Requests per second that the client dropped because of back-pressure. */
  readonly shed: number;
  readonly residentMax: number;
}

export interface Rate {
  readonly perSecond: number;
  /** Replies per CPU second of all processes together, which does not depend on other load. */
  readonly perCpuSecond: number;
}

export interface OverloadOptions {
  readonly supervisor: Supervisor;
  readonly channel: string;
  readonly fact: (client: number, id: number) => Fact;
  readonly factor: number;
  readonly clients: number;
  readonly peakMs: number;
  readonly overloadMs: number;
}

const closedClients = 512;
const retryMs = 500;

export async function overload(options: OverloadOptions): Promise<Overload> {
  const { supervisor, clients, factor, peakMs, overloadMs } = options;
  const ids = new Uint32Array(clients);
  /**
   * The last answered request id of each client, because several nodes may reply to one request.
   */
  const done = new Uint32Array(clients);
  const issuedAt = new Float64Array(clients);
  let answered = 0;
  let onReply = (client: number): void => void issue(client);
  const connection = new ClientConnection({
    topology: supervisor.topology,
    plan: supervisor.plan,
    addresses: () => supervisor.addresses,
    role: 'client',
    first: 0,
    count: clients,
    token: 'overload',
    onAnswer: (client, _, fact) => {
      const id = Number(fact[0]);
      if (id <= (done[client] ?? 0)) return;
      done[client] = id;
      answered += 1;
      onReply(client);
    },
    limits: defaultRuntimeLimits,
    dial: supervisor.dial,
    clock: systemClock,
    prng: Prng.fromSeed(1),
    defer: setImmediate,
  });
  const issue = (client: number): boolean => {
    const id = (ids[client] ?? 0) + 1;
    ids[client] = id;
    issuedAt[client] = systemClock.now();
    return connection.send(options.channel, 0, options.fact(client, id));
  };
  await connection.ready();
  // There are no replies until a leader is elected.
  while (answered === 0) {
    issue(0);
    await pause(100);
  }
  for (let client = 1; client < closedClients; client++) issue(client);
  let isClosedLoop = true;
  const retry = (): void => {
    const now = systemClock.now();
    for (let client = 0; client < closedClients; client++) {
      if (now - (issuedAt[client] ?? 0) > retryMs) issue(client);
    }
    if (isClosedLoop) systemClock.after(50, retry);
  };
  retry();
  const cpuUs = (): number =>
    supervisor.nodes.reduce((sum, { status }) => sum + (status?.cpuUs ?? 0), 0);
  const rate = async (ms: number): Promise<Rate> => {
    const [before, began, cpuBefore] = [answered, systemClock.now(), cpuUs()];
    await pause(ms);
    const seconds = (systemClock.now() - began) / 1000;
    const answers = answered - before;
    return {
      perSecond: answers / seconds,
      perCpuSecond: (1e6 * answers) / Math.max(1, cpuUs() - cpuBefore),
    };
  };
  await rate(peakMs / 2);
  const peak = await rate(peakMs);
  isClosedLoop = false;
  // Switch to an open loop: a reply no longer triggers the next request.
  onReply = () => undefined;
  let next = 0;
  let sent = 0;
  let shed = 0;
  const began = systemClock.now();
  let isOver = false;
  const generate = (): void => {
    if (isOver) return;
    const due = ((systemClock.now() - began) / 1000) * peak.perSecond * factor;
    while (sent + shed < due) {
      if (issue(next % clients)) sent += 1;
      else shed += 1;
      next += 1;
    }
    systemClock.after(2, generate);
  };
  generate();
  await rate(overloadMs / 4);
  const goodput = await rate(overloadMs);
  isOver = true;
  const seconds = (systemClock.now() - began) / 1000;
  const resident = supervisor.nodes.map(({ status }) => status?.residentBytes ?? 0);
  connection.close();
  const offered = (sent + shed) / seconds;
  return { peak, goodput, offered, shed: shed / seconds, residentMax: Math.max(...resident) };
}
