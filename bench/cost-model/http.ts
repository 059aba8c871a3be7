/**
 * Measures `httpMicroseconds` of the cost model `node`: the gateway's CPU time per request, in front of
 * a role that only answers. It needs a build and an idle machine, and takes a minute.
 *
 *     npx tsx bench/cost-model/http.ts
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defined } from '../../src/base/assert.ts';
import { median } from '../../src/service/measure/statistics.ts';
import { type HttpStore, Lab, loadFor } from '../http-service.ts';

const echo = `role client external
role echo {
  done@c(id) :~ put(c, id, _, _)
}
channel put(c: client, id: int, k: int, v: string): client -> echo
channel done(id: int): echo -> client
workload {
  issue put(me, id, key, bytes(16)) to echo until done(id)
}
`;

const load = { clients: 256, bytes: 16, seconds: 5 };
const rounds = 7;

async function gatewaySeconds({ port, headers }: HttpStore): Promise<number> {
  const page = await (await fetch(`http://127.0.0.1:${port}/metrics`, { headers })).text();
  const [, seconds] = /^process_cpu_seconds_total\{[^}]*gateway[^}]*\} (\S+)/m.exec(page) ?? [];
  return Number(defined(seconds, 'the gateway reports its CPU time'));
}

await Lab.run(async (lab) => {
  writeFileSync(join(lab.folder, 'echo.ir'), echo);
  const store = await lab.serve('echo.ir', '--fixed');
  await loadFor(store, { ...load, seconds: 15 });
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const before = await gatewaySeconds(store);
    const { answeredAt } = await loadFor(store, load);
    times.push((1e6 * ((await gatewaySeconds(store)) - before)) / answeredAt.length);
  }
  const [middle, least, most] = [median(times), Math.min(...times), Math.max(...times)].map(
    Math.round,
  );
  console.log(`${middle} µs per request (${least} to ${most} µs in ${rounds} rounds)`);
});
