/** Static checks of the shipped protocols and their mutants. */

import { expect, test } from 'vitest';
import { format } from '../../src/language/syntax/format.ts';
import { loadProgram } from '../../src/language/syntax/load.ts';
import { protocolMutants, shipped, shippedNames, shippedSource } from '../support/protocols.ts';

const names = shippedNames();

test('every documented protocol is shipped', () => {
  expect(names).toEqual(
    expect.arrayContaining([
      '2pc',
      '2pc-recovery',
      '2pc-replicated',
      'abd',
      'blob-store',
      'chain',
      'corfu',
      'kvs',
      'paxos',
      'primary-backup',
      'quota',
      'raft',
      'tickets',
      'verified-kvs',
      'voting',
      'vr',
    ]),
  );
});

test.each(names)('%s loads without a warning', (name) => {
  const loaded = loadProgram(shippedSource(name));
  if (loaded.kind === 'err') throw new Error(loaded.error.map((d) => d.message).join('\n'));
  expect(loaded.value.warnings).toEqual([]);
});

test.each(names)('%s is formatted as `fmt` would format it', (name) => {
  expect(format(shippedSource(name))).toEqual({ kind: 'ok', value: shippedSource(name).text });
});

test.each(names)('the header of %s gives its source, scope, invariants and workload', (name) => {
  const { text } = shippedSource(name);
  // The comment above a log describes the protocol, and the first one the service on top of it.
  const [aboveLog = ''] = /^(\/\/.*\n)+(?=log )/m.exec(text) ?? [];
  const header = (text.split('\n\n')[0] ?? '') + aboveLog;
  for (const part of ['Source', 'Modelled:', 'Left out:', 'Invariants:', 'Workload:']) {
    expect(header).toContain(part);
  }
});

test.each(names)('%s declares invariants and a workload', (name) => {
  const program = shipped(name);
  expect(program.invariants.length).toBeGreaterThan(0);
  expect(program.workload?.commands.length).toBeGreaterThan(0);
});

test.each([
  ['paxos', 1, 8],
  ['paxos', 2, 13],
])('%s has the published number of machines for f = %i', (name, f, machines) => {
  const program = shipped(name, { set: { f } });
  const sizes = { store: 2 * f + 1, proposer: f + 1, acceptor: 2 * f + 1 };
  const internal = program.roles.filter((role) => !role.external).map((role) => role.name);
  expect(internal).toEqual(Object.keys(sizes));
  expect(Object.values(sizes).reduce((sum, size) => sum + size, 0)).toBe(machines);
});

test('every mutant loads and differs from its original', () => {
  const broken = protocolMutants();
  expect(broken.length).toBeGreaterThan(20);
  for (const { name, base, source } of broken) {
    const loaded = loadProgram(source);
    expect(loaded.kind, name).toBe('ok');
    expect(source.text, name).not.toBe(shippedSource(base).text);
  }
});
