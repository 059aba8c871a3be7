/** The check of instances refuses wrong texts by itself, also if the witness agrees with them. */

import { expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import type { Design } from '../../../src/language/ir/design.ts';
import { changeRole } from '../../../src/language/ir/edit.ts';
import { int } from '../../../src/language/ir/expression.ts';
import { printClause } from '../../../src/language/ir/print/clause.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { layersOf } from '../../../src/language/replication/expand.ts';
import type { Encoding, Layer, Layers } from '../../../src/language/replication/layers.ts';
import type { Checked } from '../../../src/language/syntax/load.ts';
import { checkInstances } from '../../../src/proof/certify/instance/check.ts';
import { checkedOf, programOf, shippedSource } from '../../support/protocols.ts';
import { designed, loadService, withTemplateChange } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';

const paxos = checkedOf(shippedSource('paxos'));
const keys = { cell: [0], put: [2], remove: [2], get: [2] };
const design: Design = { store: { isBatched: true, hasGroups: true, keys } };
const plan = designed(paxos, design).program;
const witness = layersOf(plan);

function problemOf(emitted: Program, layers = witness, original = paxos, by = design): string {
  const found = checkInstances(original, emitted, by, layers);
  return found.kind === 'err' ? found.error : 'accepted';
}

/** Replaces the first occurrence of a text in the plan. */
function edited(from: string, to: string): Program {
  const text = printProgram(plan);
  expect(text).toContain(from);
  return programOf({ name: 'plan.ir', text: text.replace(from, to) });
}

function forged<K extends keyof Layers>(
  kind: K,
  change: (layer: Layers[K]) => Partial<Layers[K]>,
  layers = witness,
): readonly Layer[] {
  return layers.map((each) =>
    each.kind === kind ? { ...each, ...change(each as Layer & Layers[K]) } : each,
  );
}

test('the default plan of Paxos consists of instances, and trusts no layer', () => {
  const templates = [
    'sessions',
    'handover',
    'transfer',
    'moved-sessions',
    'batched',
    'replica',
    'inspection',
  ];
  expect(checkInstances(paxos, plan, design, witness)).toEqual({
    kind: 'ok',
    value: { templates, logs: ['paxos'], trusted: [] },
  });
});

test('the layers that are taken on trust are named', () => {
  const bank = loadService('accounts');
  const found = checkInstances(bank, bank.program, {}, layersOf(bank.program));
  expect(found).toMatchObject({ value: { trusted: expect.arrayContaining(['trial']) } });
});

const edits: Readonly<Record<string, readonly [from: string, to: string, named: string]>> = {
  'a removal goes to group 0': [
    'k: int): client -> batcher\n  group (k %',
    'k: int): client -> batcher\n  group (0 %',
    'the channel `remove`',
  ],
  'the encoder drops the value': [
    '(0, [c], id, k, v, [])',
    '(0, [c], id, k, "", [])',
    'put(c, id, k, v)',
  ],
  'a growing batch drops its commands': ['grown(q, concat(b, p),', 'grown(q, p,', 'grown(q, p, n'],
  'a retry is executed again': ['last < id', 'last <= id', 'last <= id'],
  'a row survives a restore': [
    'new_put(_, _, k, v), !restore()',
    'new_put(_, _, k, v)',
    'cell(k, v)',
  ],
  'the role bypasses the sessions': [
    'cell(k, v) :+ new_put(',
    'cell(k, v) :+ safe_put(',
    'safe_put',
  ],
  'a decoder swaps two columns': [
    'safe_get(single(x.1), x.2, x.3)',
    'safe_get(single(x.1), x.3, x.2)',
    'safe_get',
  ],
  'the checkpoint is volatile': [
    'durable relation saved_cell',
    'relation saved_cell',
    '`saved_cell`',
  ],
  'the batcher takes several commands in a tick': [' sequential {', ' {', 'the role `batcher`'],
  'a channel may lose messages': [
    'store -> store reliable',
    'store -> store',
    'the channel `begin`',
  ],
  'phase 1 needs one acceptor': ['phase1 = acceptors - phase2 + 1', 'phase1 = 1', '`phase1`'],
  'a function differs': ['n > m || n == m', 'n >= m || n == m', 'the function `above`'],
  'an initial fact is missing': ['  init savedAt(0)\n', '', 'savedAt(0)'],
};

test.for(Object.entries(edits))('a text in which %s is refused', ([, [from, to, named]]) => {
  expect(problemOf(edited(from, to))).toContain(named);
});

test('a text that lacks a clause, or the last literal of one, is refused', soak, () => {
  for (const { name, clauses } of plan.roles) {
    for (const [index, clause] of [...clauses.entries()].filter(([place]) => place % 20 === 0)) {
      const shorter: Clause = { ...clause, body: clause.body.slice(0, -1), written: 'clause' };
      for (const mutant of [clauses.toSpliced(index, 1), clauses.with(index, shorter)]) {
        const emitted = changeRole(plan, name, (role) => ({ ...role, clauses: mutant }));
        expect(problemOf(emitted)).toContain(clause.head.relation);
      }
    }
  }
});

function withEncodingOfPut(change: (put: Encoding, next: Encoding) => Partial<Encoding>) {
  return forged('commands', ({ encodings }) => {
    const [put, remove] = [at(encodings, 0), at(encodings, 1)];
    return { encodings: encodings.with(0, { ...put, ...change(put, remove) }) };
  });
}

test('an encoding that loses a value is refused', () => {
  const layers = withEncodingOfPut(({ command }) => {
    const items = command.kind === 'tuple' ? command.items : [];
    return { command: { kind: 'tuple', items: items.with(4, { kind: 'string', value: '' }) } };
  });
  const emitted = edited('(0, [c], id, k, v, [])', '(0, [c], id, k, "", [])');
  expect(problemOf(emitted, layers)).toContain('`run_put` does not get the message back');
});

test('a decoder that takes the commands of another channel is refused', () => {
  const layers = withEncodingOfPut((_, remove) => ({ test: remove.test }));
  expect(problemOf(plan, layers)).toContain('`run_put` has the wrong test');
});

test('every note of a changed key is needed', soak, () => {
  const notes = defined(
    witness.find((each) => each.kind === 'notes'),
    'the store has notes',
  );
  for (const note of notes.clauses) {
    const layers = forged('notes', () => ({
      clauses: notes.clauses.filter((each) => each !== note),
    }));
    expect(problemOf(plan, layers), printClause(note)).toContain('a change is never saved');
  }
});

test('the keys of initial facts must be noted', () => {
  const layers = forged('notes', ({ initial }) => ({ initial: initial.slice(1) }));
  expect(problemOf(edited('  init changed_ledger()\n', ''), layers)).toContain('initial facts');
});

test('two relations cannot share a name, nor two tables a number', () => {
  const merged = forged('instance', ({ names }) => ({
    names: new Map(names).set('stale', 'cell'),
  }));
  expect(problemOf(plan, merged)).toBe('the name `cell` is used twice');
  const unnumbered = forged('instance', ({ tables }) => ({
    tables: new Map([...tables].map(([name, { key }]) => [name, { key, number: 0 }])),
  }));
  expect(problemOf(plan, unnumbered)).toContain('have the same number');
});

test('an input cannot bypass the gate of its bucket', () => {
  const layers = forged('gate', ({ inputs }) => ({ inputs: inputs.slice(1) }));
  expect(problemOf(plan, layers)).toBe('`put` passes no gate');
});

test('a role that needs several ticks for a command must be paced', () => {
  const text = `role client external
role relay replicated by paxos {
  waiting(c, id) :+ ask(c, id)
  answer@c(id) :~ waiting(c, id)
}
channel ask(c: client, id: int): client -> relay
channel answer(id: int): relay -> client`;
  const relay = checkedOf({ name: 'relay.ir', text });
  const unpaced = forged(
    'instance',
    ({ constants }) => ({ constants: { ...constants, isPaced: int(0) } }),
    layersOf(relay.program),
  );
  expect(problemOf(relay.program, unpaced, relay, {})).toContain('`waiting` loses its facts');
});

/** Changes to `std/sessions.ir`, which the expander and the checker both instantiate. */
const impure: Readonly<Record<string, readonly [from: string, to: string, problem: string]>> = {
  'is not saved': ['durable relation session(', 'relation session(', 'its facts are not saved'],
  'depends on who answers': [
    'stored(s, y) :+ stores(s, y)',
    'stored(s, y) :+ stores(s, y), !silent()',
    'differs between replicas',
  ],
  'depends on the replica': [
    'raised(w), ledger(n, _, t)',
    'raised(w), ledger(n, _, t), ordinal(me) == 0',
    'or `me`',
  ],
  'changes without a command': [
    'ledger(n, w, t) :+ ledger(n, w, t), !',
    'ledger(n, w, t + 1) :+ ledger(n, w, t), !',
    'without a command',
  ],
};

test.for(Object.entries(impure))('state that %s is refused', ([, [from, to, problem]]) => {
  const store: Checked = loadService('store', undefined, withTemplateChange('sessions', from, to));
  expect(problemOf(store.program, layersOf(store.program), store, {})).toContain(problem);
});
