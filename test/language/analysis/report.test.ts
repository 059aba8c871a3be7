/** Tests the analysis report. */

import { expect, test } from 'vitest';
import { analyzeProgram } from '../../../src/language/analysis/report.ts';
import { protocol, summarize } from './support.ts';

const voting = analyzeProgram(protocol('voting'));
const [leader, participant] = voting.roles;

test('external roles are omitted from the report', () => {
  expect(voting.roles.map((role) => role.name)).toEqual(['leader', 'participant']);
});

test('a relation reports its keys and dependencies with their scope and origin', () => {
  const votes = leader?.relations.find((relation) => relation.name === 'votes');
  expect(votes?.keys).toEqual([['src', 'c', 'id']]);
  expect(votes?.dependencies).toEqual([
    { from: ['src', 'c', 'id'], to: ['x'], scope: 'tick', origin: 'declared' },
    { from: ['c', 'id'], to: ['x'], scope: 'ever', origin: 'inferred' },
  ]);
  expect(votes?.lasts).toBe('until forgotten');
});

test('a count is monotonic with a moving column', () => {
  const tally = leader?.relations.find((relation) => relation.name === 'tally');
  expect(tally).toMatchObject({
    monotone: { kind: 'holds' },
    moving: [{ column: 'n', direction: 'up' }],
  });
});

test('the report lists the properties of each role of voting', () => {
  expect(leader).toMatchObject({
    monotone: { kind: 'fails' },
    recoverable: { kind: 'fails' },
  });
  expect(leader?.forgettings.map((each) => summarize(each.finding))).toEqual([['holds']]);
  expect(participant).toMatchObject({
    functional: { kind: 'holds' },
    monotone: { kind: 'holds' },
    recoverable: { kind: 'holds' },
    stateMachine: { kind: 'holds' },
  });
});

test('the report of each protocol is deterministic', () => {
  for (const name of ['voting', '2pc', '2pc-recovery', 'paxos', 'kvs', 'verified-kvs']) {
    const program = protocol(name);
    const report = analyzeProgram(program);
    expect(report.channels).toHaveLength(program.channels.length);
    expect(JSON.stringify(analyzeProgram(protocol(name)))).toBe(JSON.stringify(report));
  }
});
