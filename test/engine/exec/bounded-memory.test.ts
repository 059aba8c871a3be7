/** Garbage-collected facts are freed, so the memory of a process does not grow with the history. */
import { expect, test } from 'vitest';
import { CompiledEvaluator, type EvaluatorFactory } from '../../../src/engine/exec/evaluator.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { programOf, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { recordInputs } from './support/recorded-inputs.ts';

/**
 * Paxos with a report every 10 ms (100 commands here), and so few keys that all are soon written. A busy
 * replica saves a checkpoint every 8 reports, so the log reaches its full length within 1,000 commands.
 */
function paxos(change: (text: string) => string): Program {
  const source = shippedSource('paxos');
  const text = change(
    source.text
      .replace('param remindMs = 100', 'param remindMs = 10')
      .replace('param reportMs = 100', 'param reportMs = 10')
      .replace('keys 100', 'keys 10'),
  );
  return programOf({ ...source, text });
}

/**
 * Returns, by role, the peak number of records in one process over the second half of the batches.
 */
function peakRecords(program: Program, commands: number): ReadonlyMap<string, number> {
  const most = new Map<string, number>();
  let batches = 0;
  const counts: { readonly role: string; readonly batch: number; readonly records: number }[] = [];
  const make: EvaluatorFactory = (code, me, recovered) => {
    const machine = new CompiledEvaluator(code, me, recovered);
    return {
      evaluate: (inputs) => {
        const result = machine.evaluate(inputs);
        batches += 1;
        counts.push({ role: code.role, batch: batches, records: machine.records() });
        return result;
      },
      durableFacts: () => machine.durableFacts(),
      newlyArmed: () => machine.newlyArmed(),
      isArmed: (site, fact) => machine.isArmed(site, fact),
    };
  };
  recordInputs(program, { role: 'proposer', commands, clients: 4, make });
  for (const { role, batch, records } of counts) {
    if (batch > batches / 2) most.set(role, Math.max(most.get(role) ?? 0, records));
  }
  return most;
}

test('Paxos holds about as many records after ten times as many commands', soak, () => {
  const program = paxos((text) => text);
  const few = peakRecords(program, 1000);
  const many = peakRecords(program, 10_000);
  expect([...many.keys()].sort()).toEqual(['acceptor', 'proposer', 'store']);
  for (const [role, records] of many) {
    expect(records, role).toBeLessThan(1.2 * (few.get(role) ?? 0));
  }
});

test('the test detects a proposer that never deletes its decisions', soak, () => {
  const clause = 'persist decided(_, s) until lowest(w), s < w';
  const program = paxos((text) => {
    expect(text).toContain(clause);
    return text.replace(clause, 'persist decided');
  });
  const few = peakRecords(program, 1000);
  const many = peakRecords(program, 10_000);
  expect(many.get('proposer')).toBeGreaterThan(3 * (few.get('proposer') ?? 0));
});
