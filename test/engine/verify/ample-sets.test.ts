/**
 * Ample sets lose no history: small programs are searched with and without partial-order reduction.
 */
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { tinyProgram } from '../../rules/support/tiny-programs.ts';
import { expectCovered, faults, runsOf, systemOf } from './all-runs.ts';

/** Clauses for a collector that receives from two workers. Some of them commute and some do not. */
const collectors = {
  each: 'done@c(id, s) :~ got(s, c, id)',
  both: `seen(s, c, id) :- got(s, c, id) persist seen
    tally(count<s>, c, id) :- seen(s, c, id)
    agreed@c(id, n) :~ got(_, c, id), tally(n, c, id), n > 1`,
  ample: `seen(s, c, id) :- got(s, c, id), !decided(c, id) persist seen
    decided(c, id) :+ seen(_, c, id) persist decided
    done@c(id, s) :~ seen(s, c, id), !decided(c, id)`,
  numbered: `init next(0)
    seen(s, c, id) :- got(s, c, id) next(n + 1) :+ next(n), seen(_, _, _)
    next(n) :+ next(n), !seen(_, _, _)
    told@c(s, n) :~ seen(s, c, id), next(n)`,
  expiring: `seen(s, c, id) :- got(s, c, id) persist seen(_, c, id) until late(c, id)
    late(c, id) :- after 10 since seen(_, c, id)
    tally(count<s>, c, id) :- seen(s, c, id)
    told@c(s, n) :~ got(s, c, id), tally(n, c, id)`,
};

const flags = ['reliable', 'lossy', 'duplicating', 'reliable ordered', 'ordered'];

function program(collector: string, flag: string): string {
  return `role client external
    role front { ask@w(c, id) :~ put(c, id), worker(w) }
    role worker[2] { got@s(me, c, id) :~ ask(c, id), collector(s) }
    role collector {
      relation seen(s: worker, c: client, id: int) relation decided(c: client, id: int)
      relation next(n: int) relation tally(n: int, c: client, id: int) relation late(c: client, id: int)
      ${collector}
    }
    channel put(c: client, id: int): client -> front
    channel ask(c: client, id: int): front -> worker reliable
    channel got(s: worker, c: client, id: int): worker -> collector ${flag}
    channel done(id: int, s: worker): collector -> client
    channel agreed(id: int, n: int): collector -> client
    channel told(s: worker, n: int): collector -> client`;
}

const cases = Object.entries(collectors).flatMap(([name, collector]) =>
  flags.flatMap((flag) => Object.keys(faults).map((fault) => ({ name, collector, flag, fault }))),
);

test.each(cases)(
  'no history is lost with collector $name, channel $flag and fault $fault',
  (each) => {
    const system = systemOf(program(each.collector, each.flag));
    expectCovered(runsOf(system, each.fault, true), runsOf(system, each.fault, false));
  },
);

/**
 * Two processes that number their inputs from the front end and from each other, and report the
 * order to the client.
 */
function pair(name: string): string {
  const role = (own: string, other: string): string => `
    role ${own} {
      init next(0)
      relation next(n: int)
      relation had(c: client, id: int)
      had(c, id) :- to${own}(c, id)
      had(c, id) :- from${other}(c, id)
      next(n + 1) :+ next(n), had(_, _)
      next(n) :+ next(n), !had(_, _)
      from${own}@s(c, id) :~ to${own}(c, id), ${other}(s)
      asked${own}@c(id, n) :~ to${own}(c, id), next(n)
      heard${own}@c(id, n) :~ from${other}(c, id), next(n)
    }
    channel to${own}(c: client, id: int): front -> ${own} reliable
    channel from${own}(c: client, id: int): ${own} -> ${other} reliable
    channel asked${own}(id: int, n: int): ${own} -> client
    channel heard${own}(id: int, n: int): ${own} -> client`;
  return role(`${name}1`, `${name}2`) + role(`${name}2`, `${name}1`);
}

test('two processes that receive only from each other form a closed set', () => {
  const system = systemOf(`role client external
    role front {
      tonorth1@s(c, id) :~ put(c, id), north1(s)
      tonorth2@s(c, id) :~ put(c, id), north2(s)
      tosouth1@s(c, id) :~ put(c, id), south1(s)
      tosouth2@s(c, id) :~ put(c, id), south2(s)
    }
    channel put(c: client, id: int): client -> front
    ${pair('north')}${pair('south')}`);
  const full = runsOf(system, 'none', false);
  const reduced = runsOf(system, 'none', true);
  expectCovered(reduced, full);
  // The two pairs run one after the other instead of interleaving.
  expect(reduced.states).toBeLessThan(full.states / 3);
  const sets = reduced.committed.filter((ample) => ample.kind === 'processes');
  expect(sets.some((ample) => ample.processes.length === 2)).toBe(true);
});

test('two waiting workers deny a quorum, so they form a closed set without the chief', () => {
  const system = systemOf(`role client external
    role front {
      ask@w(c, id) :~ put(c, id), worker(w)
      order@w(c, id) :~ put(c, id), worker(w)
    }
    role worker[3] {
      init next(0)
      relation next(n: int)
      relation had()
      had() :- ask(_, _)
      had() :- order(_, _)
      next(n + 1) :+ next(n), had()
      next(n) :+ next(n), !had()
      vote@s(me, c, id) :~ ask(c, id), chief(s)
      told@c(id, n) :~ turn(c, id), next(n)
    }
    role chief {
      relation votes(w: worker, c: client, id: int)
      relation tally(n: int, c: client, id: int)
      votes(w, c, id) :- vote(w, c, id) persist votes
      tally(count<w>, c, id) :- votes(w, c, id)
      turn@w(c, id) :~ vote(_, c, id), tally(2, c, id), worker(w)
    }
    channel put(c: client, id: int): client -> front
    channel ask(c: client, id: int): front -> worker reliable
    channel order(c: client, id: int): front -> worker reliable
    channel vote(w: worker, c: client, id: int): worker -> chief reliable
    channel turn(c: client, id: int): chief -> worker reliable
    channel told(id: int, n: int): worker -> client`);
  const full = runsOf(system, 'none', false);
  const reduced = runsOf(system, 'none', true);
  expectCovered(reduced, full);
  const sets = reduced.committed.flatMap((ample) =>
    ample.kind === 'processes'
      ? [ample.processes.map((process) => system.place(process).role).join(' ')]
      : [],
  );
  expect(sets).toContain('worker worker');
  expect(reduced.states).toBeLessThan(full.states / 2);
});

test('votes are reduced more than messages that are numbered on arrival', () => {
  const sizes = (name: keyof typeof collectors): readonly number[] => {
    const system = systemOf(program(collectors[name], 'reliable'));
    return [false, true].map(
      (isReduced) => runsOf(system, 'none', isReduced, ['put(0, 1)', '1: put(1, 2)']).states,
    );
  };
  const [votes = 0, votesReduced = 0] = sizes('both');
  expect(votesReduced).toBeLessThan(votes);
  const [numbered = 0, numberedReduced = 0] = sizes('numbered');
  expect(numberedReduced / numbered).toBeGreaterThan(votesReduced / votes);
});

/**
 * A member with a barrier: it locks its two partitions, and forwards its pending inputs once both
 * are ready.
 */
function member(name: string): string {
  return `
    role ${name} {
      relation held(c: client, id: int)
      relation locked(p: ${name}Part)
      relation count(n: int)
      relation all()
      held(c, id) :- order${name}(c, id) persist held(c, id) until all()
      lock${name}@p() :~ order${name}(_, _), ${name}Part(p)
      locked(p) :- ready${name}(p) persist locked(p) until all()
      count(count<p>) :- locked(p)
      all() :- count(2)
      turn${name}@p(c, id) :~ all(), held(c, id), ${name}Part(p)
    }
    role ${name}Part[2] {
      relation epoch(c: client, id: int)
      ready${name}@m(me) :~ lock${name}(), ${name}(m)
      epoch(c, id) :- turn${name}(c, id) persist epoch
      told${name}@c(id, me) :~ ask${name}(c, id), epoch(_, _)
      early${name}@c(id, me) :~ ask${name}(c, id), !epoch(_, _)
    }
    channel order${name}(c: client, id: int): front -> ${name} reliable
    channel ask${name}(c: client, id: int): front -> ${name}Part reliable
    channel lock${name}(): ${name} -> ${name}Part reliable
    channel ready${name}(p: ${name}Part): ${name}Part -> ${name} reliable
    channel turn${name}(c: client, id: int): ${name} -> ${name}Part reliable
    channel told${name}(id: int, p: ${name}Part): ${name}Part -> client
    channel early${name}(id: int, p: ${name}Part): ${name}Part -> client`;
}

test('the barrier rounds of two members barely interleave, because each message arrives once', () => {
  const system = systemOf(`role client external
    role front {
      ordernorth@m(c, id) :~ put(c, id), north(m)
      ordersouth@m(c, id) :~ put(c, id), south(m)
      asknorth@p(c, id) :~ put(c, id), northPart(p)
    }
    channel put(c: client, id: int): client -> front
    ${member('north')}${member('south')}`);
  const full = runsOf(system, 'none', false);
  const reduced = runsOf(system, 'none', true);
  expectCovered(reduced, full);
  expect(reduced.states).toBeLessThan(full.states / 10);
});

test.each([...Array(30).keys()])('no history is lost in random program %i', (seed) => {
  const text = tinyProgram(Prng.fromSeed(seed));
  const [write, read] = text.includes('channel write') ? ['write', 'read'] : ['put', 'get'];
  const commands = [`${write}(0, 1, 1)`, `1: ${read}(1, 1)`];
  const system = systemOf(text);
  const full = runsOf(system, 'none', false, commands);
  const reduced = runsOf(system, 'none', true, commands);
  expectCovered(reduced, full);
});
