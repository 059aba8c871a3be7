/** Estimates of a component's load from the profile of the whole program. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { defaultLoadOptions, measureLoad } from '../../../src/engine/sim/profile/profiler.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { ME, variable } from '../../../src/language/ir/expression.ts';
import type { Channel, Program } from '../../../src/language/ir/program.ts';
import { componentLoad, type Measured } from '../../../src/optimizer/extract/component-load.ts';
import type { Work } from '../../../src/optimizer/extract/cost-model.ts';
import { instrument } from '../../../src/optimizer/extract/instrument.ts';
import type { Introduced, RoleComponent } from '../../../src/optimizer/rewrite/component-view.ts';
import { viewComponent } from '../../../src/optimizer/rewrite/component-view.ts';
import { root } from '../../support/files.ts';
import { programOf, shipped } from '../../support/protocols.ts';

function measure(program: Program): Measured {
  const profile = measureLoad(program, defaultLoadOptions);
  if (profile.kind === 'err') throw new Error(profile.error.message);
  return { program, profile: profile.value };
}

const nothing: Introduced = { channels: new Map(), relations: new Map() };

/** Returns the work of the component whose clauses derive `heads`. */
function workOf(
  measured: Measured,
  role: string,
  heads: readonly string[],
  relayed: readonly string[] = [],
): Work {
  const clauses = (measured.program.roles.find((each) => each.name === role)?.clauses ?? []).filter(
    (clause) => heads.includes(clause.head.relation),
  );
  expect(clauses.length).toBeGreaterThan(0);
  const component: RoleComponent = { role, relayed, observed: [], clauses };
  return componentLoad(viewComponent(measured.program, nothing, component), measured).work;
}

function calibration(name: string): Measured {
  const file = `cost-models/calibration/${name}.ir`;
  return measure(programOf({ name: file, text: readFileSync(join(root, file), 'utf8') }));
}

test('the estimated work of a component equals its work as a separate role', () => {
  const whole = measure(shipped('voting'));
  const cut = calibration('voting-plan');
  const collector = ['votes', 'tally', 'done', 'reply'];
  expect(workOf(whole, 'leader', collector)).toEqual(workOf(cut, 'collector', collector));
  const behindRelay = workOf(whole, 'leader', ['ask'], ['req']);
  expect(behindRelay).toEqual(workOf(cut, 'broadcaster', ['ask']));
  expect(workOf(whole, 'leader', ['ask']).fromClient).toBe(1);
  expect(behindRelay.fromClient).toBe(0);
});

test('only messages that wait for a flush count as held', () => {
  const whole = measure(shipped('2pc'));
  const cut = calibration('2pc-plan');
  const committer = ['votes', 'tally', 'refused', 'decided', 'outcome'];
  const work = workOf(whole, 'coordinator', committer);
  expect(work).toEqual(workOf(cut, 'committer', committer));
  expect([work.send, work.held, work.sync]).toEqual([3, 3, 1]);
  const ender = workOf(whole, 'coordinator', ['acks', 'ackTally', 'ended', 'reply']);
  expect([ender.send, ender.held, ender.sync, ender.toClient]).toEqual([1, 0, 1, 1]);
});

test('instrumentation measures a forward, and a second forward that reads it', () => {
  const base = shipped('voting');
  const leader = base.roles.find((role) => role.name === 'leader');
  const done = leader?.clauses.find((clause) => clause.head.relation === 'reply')?.body ?? [];
  const columns = [{ name: 'id', type: { kind: 'int' } }] as const;
  const channel = (name: string): Channel => ({
    name,
    columns,
    dependencies: [],
    from: 'leader',
    to: 'leader',
    flags: { lossy: false, duplicating: false, ordered: false, bag: false },
    route: [],
  });
  const forward = (name: string, body: Clause['body']) => ({
    forward: { name, columns: ['id'], relays: null },
    role: 'leader',
    clause: {
      id: name,
      kind: 'send',
      head: {
        relation: name,
        args: [{ kind: 'plain', value: variable('id') }],
        destination: ME,
      },
      body,
      written: 'clause',
    } satisfies Clause,
  });
  const atom = { relation: 'first', args: [variable('id')], at: null };
  const introduced: Introduced = {
    channels: new Map([
      ['first', channel('first')],
      ['second', channel('second')],
    ]),
    relations: new Map(),
  };
  const forwards = [forward('first', done), forward('second', [{ kind: 'atom', atom }])];
  const { profile } = measure(instrument(base, forwards, [], introduced));
  const measured: Measured = { program: base, profile };
  for (const name of ['first', 'second']) {
    const reader: Clause = {
      id: 'moved',
      kind: 'send',
      head: { relation: 'ask', args: [], destination: ME },
      body: [{ kind: 'atom', atom: { ...atom, relation: name } }],
      written: 'clause',
    };
    const component: RoleComponent = {
      role: 'leader',
      relayed: [],
      observed: [],
      clauses: [reader],
    };
    const { arrivals, work } = componentLoad(viewComponent(base, introduced, component), measured);
    expect(arrivals.map((arrival) => [arrival.channel, arrival.messages])).toEqual([[name, 1]]);
    expect(arrivals[0]?.keys[0]?.distinct).toBe(profile.commands);
    expect([work.receive, work.byte]).toEqual([1, 8]);
  }
  // Instrumentation does not change the program's own behaviour.
  const plain = measure(base).profile.roles.find((role) => role.role === 'leader');
  const observed = profile.roles.find((role) => role.role === 'leader');
  expect(observed?.received).toEqual(plain?.received);
  expect(observed?.syncs).toEqual(plain?.syncs);
});

test('an event that never occurs does not change what a table costs', () => {
  const tableWork = (keeps: string): readonly number[] => {
    const text = `
      channel note(c: client, id: int): client -> server
      channel clear(id: int): client -> server
      channel done(id: int): server -> client
      workload { issue note(me, id) to server until done(id) }
      role client external
      role server {
        cleared(id) :- clear(id)
        notes(c, id) :+ note(c, id)
        notes(c, id) :+ notes(c, id)${keeps}
        done@c(id) :~ note(c, id), !notes(c, id), !cleared(id)
      }`;
    const measured = measure(programOf({ name: 'notes.ir', text }));
    const { inserted, retained } = workOf(measured, 'server', ['cleared', 'notes', 'done']);
    return [inserted, retained];
  };
  expect(tableWork('')).toEqual([1, 1]);
  expect(tableWork(', !cleared(id)')).toEqual([1, 1]);
});
