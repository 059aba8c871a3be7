/**
 * Measures how long a replicated store gives no answer through its gateway after SIGKILL of the
 * leader. It should be at most 1.5 s. `run` restarts the process, as a cluster would.
 *
 *     npm run build && npx tsx bench/failover.ts [paxos.ir|raft.ir|PLAN] [--kills 10] [--clients 16]
 *
 * The leader is the proposer of Paxos, or the member of Raft, that sent the most messages in the
 * seconds before.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { at, defined } from '../src/base/assert.ts';
import { sampleOf, scrape } from '../src/service/measure/cpu-meter.ts';
import { median } from '../src/service/measure/statistics.ts';
import { eventually, Lab, loadFor, type PaxosStore } from './http-service.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    kills: { type: 'string', default: '10' },
    clients: { type: 'string', default: '16' },
  },
});

const load = { clients: Number(values.clients), bytes: 16 };
const beforeMs = 1000;
const afterMs = 7000;

/** Puts load on the store, and returns the member of `leading` that sends the most under it. */
async function findLeader(lab: Lab, store: PaxosStore, leading: string): Promise<number> {
  const parts = lab.nodes().filter(({ role }) => role.startsWith(leading));
  const sent: number[] = [];
  const count = async (sign: number): Promise<void> => {
    for (const { name, member } of parts) {
      const page = await scrape(defined(store.metrics.get(name), 'a node has metrics'));
      if (page.kind === 'err') throw new Error(page.error);
      const total = sampleOf(page.value, 'compart_messages_sent_total');
      sent[member] = (sent[member] ?? 0) + sign * defined(total, 'a node counts its messages');
    }
  };
  await count(-1);
  await loadFor(store, { ...load, seconds: 3 });
  await count(1);
  return sent.indexOf(Math.max(...sent));
}

await Lab.run(async (lab) => {
  const [file = 'paxos.ir'] = positionals;
  const store = await lab.startPaxos(existsSync(file) ? resolve(file) : file);
  const hasProposers = lab.nodes().some(({ role }) => role === 'proposer');
  const leading = hasProposers ? 'proposer' : 'store';
  const gaps: number[] = [];
  console.log(headerLines(['killed', 'longest time without an answer', 'failed requests']));
  while (gaps.length < Number(values.kills)) {
    const member = await eventually('the members are up', () => findLeader(lab, store, leading));
    const leader = lab.nodes().find((node) => node.role === leading && node.member === member);
    const { name, pid } = defined(leader, 'the plan keeps the name of the leading role');
    const running = loadFor(store, { ...load, seconds: (beforeMs + afterMs) / 1000 });
    await sleep(beforeMs);
    const killedAt = performance.now();
    process.kill(pid, 'SIGKILL');
    const { answeredAt, failed } = await running;
    const times = [killedAt, ...answeredAt.filter((time) => time > killedAt), performance.now()];
    const gap = times.slice(1).reduce((most, time, i) => Math.max(most, time - at(times, i)), 0);
    gaps.push(gap);
    console.log(tableLine([name, `${gap.toFixed(0)} ms`, failed]));
  }
  console.log(`\nmedian ${median(gaps).toFixed(0)} ms, longest ${Math.max(...gaps).toFixed(0)} ms`);
});
