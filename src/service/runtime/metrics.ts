/**
 * The Prometheus metrics and the health checks of a node (docs/reference/runtime.md#monitoring).
 */

import { X509Certificate } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import { Counter, exponentialBuckets, Gauge, type Metric, Registry } from 'prom-client';
import type { Credentials } from '../wire/identity.ts';
import type { Counters, NodeStatus, Timings } from './status.ts';

type Total = Exclude<keyof Counters, 'refused' | 'lastFault' | 'hasDiverged'>;

/** The name, without `compart_` and `_total`, and the help text of each counter. */
const totals: Readonly<Record<Total, readonly [string, string]>> = {
  received: ['messages_received', 'Messages received from other nodes.'],
  sent: ['messages_sent', 'Messages sent to other nodes.'],
  fromClients: ['requests', 'Requests received from clients.'],
  toClients: ['replies', 'Replies sent to clients.'],
  dropped: ['messages_dropped', 'Lossy messages dropped because the peer was away or too slow.'],
  lostWithPeer: ['messages_lost_with_peer', 'Reliable messages that a dead peer may have lost.'],
  resent: ['messages_resent', 'Reliable messages retransmitted after a reconnection.'],
  unknownClient: ['replies_dropped', 'Replies dropped because their client was not connected.'],
  shed: ['requests_shed', 'Requests dropped because they waited too long for admission.'],
  pauses: ['pauses', 'Times that the node paused because a sibling did not respond.'],
  faults: ['faults', 'Faults of the program that the node has survived.'],
  ticks: ['ticks', 'Ticks evaluated.'],
  batches: ['batches', 'Groups of inputs that were evaluated together.'],
  timers: ['timer_events', 'Timer and expiry events.'],
  flushes: ['flushes', 'Completed flushes of the log.'],
  reconnects: ['reconnects', 'Links that were opened again.'],
  malformed: ['connections_malformed', 'Connections closed after a violation of the protocol.'],
  timedOut: ['connections_timed_out', 'Connections closed because a frame took too long.'],
  cutOff: ['connections_cut_off', 'Connections closed because the peer stopped reading.'],
};

type GaugeRow = readonly [name: string, help: string, read: (status: NodeStatus) => number];

const gauges: readonly GaugeRow[] = [
  ['ready', 'Whether the node can serve.', ({ waitsFor }) => Number(waitsFor === null)],
  ['incarnation', "The incarnation of the node's member.", ({ incarnation }) => incarnation],
  ['inbox_messages', 'Inputs that wait for admission or for a tick.', ({ inbox }) => inbox],
  ['queued_bytes', 'Bytes queued for peers and clients.', ({ queued }) => queued],
  ['held_messages', 'Messages that wait for a flush of the log.', ({ held }) => held],
  ['connections', 'Open inbound connections.', ({ connections }) => connections],
];

const durations: Readonly<Record<keyof Timings, string>> = {
  batch: 'Time to evaluate one batch of inputs.',
  flush: 'Time until a write to the log is durable.',
  quota: 'Time in which the whole deployment finishes the requests that were admitted together.',
};

export interface NodeMetrics {
  readonly registry: Registry;
  readonly timings: Timings;
  /** Serves `/metrics`, `/healthz` and `/readyz` once it is made to listen. */
  readonly server: Server;
}

/** `status` is called for each scrape. Every series has the label `node`. */
export function nodeMetrics(node: string, status: () => NodeStatus): NodeMetrics {
  const registry = new Registry();
  registry.setDefaultLabels({ node });
  const registers = [registry];
  const { counter, gauge } = sampledMetrics(registry);
  for (const [key, [name, help]] of Object.entries(totals)) {
    counter(`compart_${name}_total`, help, () => status().counters[key as Total]);
  }
  for (const [name, help, read] of gauges) gauge(`compart_${name}`, help, () => read(status()));
  const restarts = 'Restarts with this folder, in a new process or in place.';
  counter('compart_restarts_total', restarts, () => status().starts - 1);
  // The library's default metrics would wake an idle process a hundred times a second.
  counter('process_cpu_seconds_total', 'User and system CPU time.', () => cpuUs() / 1e6);
  gauge('process_resident_memory_bytes', 'Resident memory.', () => process.memoryUsage.rss());
  gauge('process_start_time_seconds', 'Start time since 1970.', () => performance.timeOrigin / 1e3);
  const refused: Counter = new Counter({
    name: 'compart_connections_refused_total',
    help: 'Connections refused, by reason.',
    labelNames: ['reason'],
    registers,
    collect: () => {
      refused.reset();
      for (const [reason, count] of Object.entries(status().counters.refused)) {
        refused.inc({ reason }, count);
      }
    },
  });
  const timing = (name: keyof Timings) =>
    addDurations(registry, `compart_${name}_duration_seconds`, durations[name], bucketSeconds)({});
  const timings = { batch: timing('batch'), flush: timing('flush'), quota: timing('quota') };
  const server = metricsServer({
    metrics: () => registry.metrics(),
    waitsFor: (needsLinks) => awaitedBy(status(), needsLinks),
    runs: () => true,
  });
  return { registry, timings, server };
}

const bucketSeconds = exponentialBuckets(1 / 2 ** 14, 4, 9);

/**
 * Adds a histogram, and returns a function that adds a series with some labels. That returns the function
 * which counts a duration in milliseconds. The library's own histogram would hash the labels each time.
 */
export function addDurations(
  registry: Registry,
  name: string,
  help: string,
  boundsInSeconds: readonly number[],
): (labels: object) => (ms: number) => void {
  const readers: (() => readonly object[])[] = [];
  const get = async () => {
    const values = readers.flatMap((read) => read());
    return { name, help, type: 'histogram', aggregator: 'sum', values };
  };
  // A registry reads only these two members.
  registry.registerMetric({ name, get } as unknown as Metric);
  return (labels) => {
    const buckets = [...boundsInSeconds, Infinity].map((bound) => ({ bound, count: 0 }));
    let [sum, count] = [0, 0];
    const sample = (suffix: string, value: number, more = {}) => {
      return { metricName: `${name}_${suffix}`, value, labels: { ...labels, ...more } };
    };
    readers.push(() => [
      ...buckets.map(({ bound, count }) =>
        sample('bucket', count, { le: bound === Infinity ? '+Inf' : bound }),
      ),
      sample('sum', sum),
      sample('count', count),
    ]);
    return (ms) => {
      const seconds = ms / 1000;
      sum += seconds;
      count += 1;
      for (const bucket of buckets) if (seconds <= bucket.bound) bucket.count += 1;
    };
  };
}

type AddMetric = (name: string, help: string, read: () => number) => void;

/** Returns the functions that add a metric whose value is read at each scrape. */
export function sampledMetrics(registry: Registry): { counter: AddMetric; gauge: AddMetric } {
  const registers = [registry];
  return {
    counter: (name, help, read) => {
      const collect = (): void => {
        metric.reset();
        metric.inc(read());
      };
      const metric = new Counter({ name, help, registers, collect });
    },
    gauge: (name, help, read) => {
      const metric: Gauge = new Gauge({ name, help, registers, collect: () => metric.set(read()) });
    },
  };
}

/** Adds the time at which the certificate expires, since nothing renews it. */
export function addExpiry(registry: Registry, { cert }: Credentials): void {
  const name = 'compart_certificate_expiry_timestamp_seconds';
  const gauge = new Gauge({ name, help: 'When the certificate expires.', registers: [registry] });
  gauge.set(Date.parse(new X509Certificate(cert).validTo) / 1000);
}

/** Returns the user and system CPU time of this process, in microseconds. */
export function cpuUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** Returns what keeps a node from being ready, or null. */
export function awaitedBy({ waitsFor, connected }: NodeStatus, needsLinks: boolean): string | null {
  return waitsFor ?? (needsLinks && !connected ? 'a link' : null);
}

/** One node, or a host with all its nodes. */
export interface Monitored {
  readonly metrics: () => Promise<string>;
  /** Returns null if it is ready. */
  readonly waitsFor: (needsLinks: boolean) => string | null;
  /** Answers `/healthz?node=NAME`, because a host outlives a node that has failed. */
  readonly runs: (node: string) => boolean;
}

export function metricsServer({ metrics, waitsFor, runs }: Monitored): Server {
  const limits = { headersTimeout: 5000, requestTimeout: 5000, connectionsCheckingInterval: 5000 };
  const server = createServer(limits, async ({ url = '' }, response) => {
    const reply = (code: number, text: string, type = 'text/plain'): void =>
      void response.writeHead(code, { 'content-type': type }).end(text);
    const [path, query] = url.split('?');
    const node = new URLSearchParams(query).get('node');
    if (path === '/metrics') reply(200, await metrics(), Registry.PROMETHEUS_CONTENT_TYPE);
    else if (path === '/healthz' && node !== null && !runs(node)) reply(503, 'the node is down\n');
    else if (path === '/healthz') reply(200, 'ok\n');
    else if (path === '/readyz' || path === '/readyz/links') {
      const awaited = waitsFor(path === '/readyz/links');
      if (awaited === null) reply(200, 'ok\n');
      else reply(503, `waiting for ${awaited}\n`);
    } else reply(404, 'the paths are /metrics, /healthz and /readyz\n');
  });
  // Strangers must not use up the file descriptors that the log and the peers need.
  server.maxConnections = 256;
  return server;
}
