/** The Prometheus metrics of a gateway. */

import { AggregatorRegistry, Counter, Registry } from 'prom-client';
import type { ClientStatistics } from '../client/client.ts';
import { addDurations, cpuUs, sampledMetrics } from '../runtime/metrics.ts';

/** The metrics of other processes, as `Registry.getMetricsAsJSON` returns them. */
export type MoreMetrics = () => Promise<readonly object[]>;

export class GatewayMetrics {
  readonly contentType: string = Registry.PROMETHEUS_CONTENT_TYPE;
  readonly #registry = new Registry();
  readonly #requests: Counter<'channel' | 'code'>;
  readonly #addTimer: ReturnType<typeof addDurations>;
  /** By channel. */
  readonly #timers = new Map<string, (ms: number) => void>();
  /** Requests by channel and status. They reach the counter at a scrape, which costs less. */
  readonly #counts = new Map<string, Map<number, number>>();

  constructor(name: string, statistics: () => ClientStatistics) {
    const registers = [this.#registry];
    this.#registry.setDefaultLabels({ node: name });
    this.#requests = new Counter({
      name: 'compart_gateway_requests_total',
      help: 'HTTP requests by channel and status. The channel is empty if there is no such channel.',
      labelNames: ['channel', 'code'],
      registers,
    });
    this.#addTimer = addDurations(
      this.#registry,
      'compart_gateway_request_duration_seconds',
      'Time from the headers of a request to its response.',
      [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    );
    const { counter, gauge } = sampledMetrics(this.#registry);
    const of = (field: keyof ClientStatistics) => (): number => statistics()[field];
    gauge('compart_gateway_requests_in_flight', 'Requests that await a reply.', of('inFlight'));
    gauge('compart_gateway_requests_queued', 'Requests that await a client id.', of('queued'));
    counter('compart_gateway_retries_total', 'Requests that were sent again.', of('retries'));
    gauge('compart_gateway_node_connections', 'Open connections to nodes.', of('connections'));
    const cpuHelp = 'Total user and system CPU time spent in seconds.';
    counter('process_cpu_seconds_total', cpuHelp, () => cpuUs() / 1e6);
    gauge('process_resident_memory_bytes', 'Resident memory size in bytes.', () =>
      process.memoryUsage.rss(),
    );
  }

  record(channel: string, status: number, elapsedMs: number): void {
    const counts = this.#counts.get(channel) ?? new Map<number, number>();
    counts.set(status, (counts.get(status) ?? 0) + 1);
    this.#counts.set(channel, counts);
    if (channel === '') return;
    const timer = this.#timers.get(channel) ?? this.#addTimer({ channel });
    this.#timers.set(channel, timer);
    timer(elapsedMs);
  }

  asJson(): ReturnType<MoreMetrics> {
    for (const [channel, counts] of this.#counts) {
      for (const [code, count] of counts) this.#requests.inc({ channel, code }, count);
    }
    this.#counts.clear();
    return this.#registry.getMetricsAsJSON();
  }

  /** Returns the exposition text, in which each family appears once for all processes. */
  async text(more: MoreMetrics = async () => []): Promise<string> {
    return AggregatorRegistry.aggregate(await Promise.all([this.asJson(), more()])).metrics();
  }
}
