/** Measures the CPU time of another process through its Prometheus metrics. */
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { err, ok, type Result } from '../../base/result.ts';
import { type Address, printAddress } from '../wire/stream.ts';

const scrapeMs = 2000;

/** Adds up `process_cpu_seconds_total` from the first sample to the last, across restarts. */
export class CpuMeter {
  readonly #address: Address;
  #last: { readonly cpu: number; readonly start: number | null } | null = null;
  #seconds = 0;
  #firstProblem: string | null = null;
  #lastProblem: string | null = null;
  /** The restarts that were noticed. Each loses the CPU time since the sample before it. */
  restarts = 0;

  constructor(address: Address) {
    this.#address = address;
  }

  /** The CPU time in seconds, or the reason why the first or the last sample is missing. */
  get seconds(): Result<number, string> {
    const problem = this.#lastProblem ?? this.#firstProblem;
    return problem === null ? ok(this.#seconds) : err(problem);
  }

  async sample(): Promise<void> {
    const page = await scrape(this.#address);
    const cpu = page.kind === 'ok' ? sampleOf(page.value, 'process_cpu_seconds_total') : null;
    const last = this.#last;
    if (page.kind === 'err' || cpu === null) {
      const reason = page.kind === 'err' ? page.error : 'no process_cpu_seconds_total';
      this.#lastProblem = `${printAddress(this.#address)}: ${reason}`;
      if (last === null) this.#firstProblem = this.#lastProblem;
      return;
    }
    const start = sampleOf(page.value, 'process_start_time_seconds');
    this.#last = { cpu, start };
    this.#lastProblem = null;
    if (last === null) return;
    // A new process may already have used more CPU time than the old one.
    const isNew = cpu < last.cpu || start !== last.start;
    this.#seconds += isNew ? cpu : cpu - last.cpu;
    if (isNew) this.restarts += 1;
  }
}

/** Fetches `/metrics`. The error is a system error code or an HTTP status. */
export function scrape(address: Address): Promise<Result<string, string>> {
  const endpoint =
    address.kind === 'unix'
      ? { socketPath: address.path }
      : { host: address.host, port: address.port };
  const signal = AbortSignal.timeout(scrapeMs);
  return new Promise((resolve) => {
    const fail = (error: NodeJS.ErrnoException): void =>
      resolve(err(signal.aborted ? `no answer in ${scrapeMs} ms` : (error.code ?? error.message)));
    get({ ...endpoint, path: '/metrics', agent: false, signal }, (response) => {
      const { statusCode } = response;
      text(response).then(
        (page) => resolve(statusCode === 200 ? ok(page) : err(`HTTP status ${statusCode}`)),
        fail,
      );
    }).on('error', fail);
  });
}

/** Returns the value of a metric's first series on a page in Prometheus' text format, or null. */
export function sampleOf(page: string, name: string): number | null {
  const value = Number(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)`, 'm').exec(page)?.[1]);
  return Number.isFinite(value) ? value : null;
}
