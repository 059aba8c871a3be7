/** The report of `optimize` names the clauses on which the bottleneck spends its time. */
import { readFileSync, writeFileSync } from 'node:fs';
import { beforeAll, expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { expectOneScreen, freshFolder, run } from './support.ts';

/** A writer whose clause in line 10 has these further literals. */
const writer = (literals: string): string => `role client external
role writer {
  durable relation next(n: int) key ()
  init next(0)
  ranked(c, id, index<c, id>) :- add(c, id)
  arrived(count<c, id>) :- add(c, id)
  next(n + k) :+ next(n), arrived(k)
  next(n) :+ next(n), !arrived(_)
  open(n + i, c, id) :+ ranked(c, id, i), next(n)
  copy@m(s) :~ open(s, _, _), ${literals}mirror(m)
  open(s, c, id) :+ open(s, c, id), !ack(s)
  added@c(id, s) :~ ack(s), open(s, c, id)
}
role mirror {
  ack@w(s) :~ copy(s), writer(w)
}
channel add(c: client, id: int): client -> writer
channel added(id: int, s: int): writer -> client
channel copy(s: int): writer -> mirror
channel ack(s: int): mirror -> writer
workload {
  issue add(me, id) to writer until added(id, _)
  clients 32
}
`;

beforeAll(() => {
  freshFolder();
});

async function optimized(file: string): Promise<{ report: string; document: PlanDocument }> {
  const { status, out, err } = await run(file, '--no-save', '--out', 'plan.json');
  expect(status, err).toBe(0);
  return { report: out, document: JSON.parse(readFileSync('plan.json', 'utf8')) };
}

function optimizedWriter(literals: string): ReturnType<typeof optimized> {
  writeFileSync('writer.ir', writer(literals));
  return optimized('writer.ir');
}

test('a clause that scans a relation is named, although no better plan was found', async () => {
  const { report, document } = await optimizedWriter('stable next(n), s != n, ');
  expectOneScreen(report, /^writer\.ir: no better plan/);
  expect(report).toMatch(/Time +writer spends \d+ % on clauses:\n +\d+ % {2}writer\.ir:10 +copy@m/);
  const [first] = document.bottleneckTime?.clauses ?? [];
  expect(first).toMatchObject({ file: 'writer.ir', line: 10 });
  expect(first?.share).toBeGreaterThan(0.5);
});

test('a comparison with a moving bound costs little', async () => {
  const bounded = await optimizedWriter('stable next(n), s < n, ');
  const free = await optimizedWriter('');
  const [slower, faster] = [bounded, free].map((each) => each.document.plan.predicted.throughput);
  expect(slower).toBeGreaterThan(0.9 * (faster ?? Infinity));
});

test('the clauses of a role that a rewrite has added keep their lines', async () => {
  const { report, document } = await optimized('voting.ir');
  const { role, clauses, messages, disk, fullTicks } = defined(document.bottleneckTime, 'a role');
  expect(document.plan.roles.find(({ name }) => name === role)?.by).not.toBe('original');
  expect(report).toMatch(/Time +\w+ spends \d+ % on receiving and sending, \d+ % on clauses:/);
  expect(clauses).toHaveLength(3);
  const lines = document.program.text.split('\n');
  let total = messages + disk + fullTicks;
  for (const { line, span, share } of clauses) {
    expect(lines[line - 1]).toContain(document.program.text.slice(span.start, span.end));
    expect(report).toContain(`voting.ir:${line}`);
    total += share;
  }
  expect(total).toBeLessThanOrEqual(1);
});
