/** What `why` and `whyNot` say about each construct and each kind of fault. */

import { describe, expect, test } from 'vitest';
import { causeOf, type Step } from '../../../src/engine/provenance/explanation.ts';
import { type FaultName, harshFaultRates } from '../../../src/engine/sim/faults.ts';
import type { Explanation, SimulateOptions } from '../../../src/index.ts';
import { checkedOf, shippedSource } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { check, valueIn, type Watched, watch } from './support.ts';

/** Runs a server that receives `go(client:0, id)` for one id after the other. Its body is line 2. */
function serve(body: string, options: SimulateOptions = {}, declarations = ''): Promise<Watched> {
  const text = `role client external role server {
${body}
  ok@c(id) :~ go(c, id)
}
channel go(c: client, id: int): client -> server
channel ok(id: int): server -> client
workload { issue go(me, id) to server until ok(id) retry 50 }
${declarations}`;
  return watch(checkedOf({ name: 'test.ir', text }), { clients: 1, ...options });
}

function ask(run: Watched, fact: string): Explanation {
  const answer = valueIn(run.why(fact));
  check(run, answer);
  return answer;
}

const factsOf = ({ steps }: Explanation, kind: Step['kind']): readonly string[] =>
  steps
    .filter((step) => step.kind === kind)
    .map(({ fact }) => fact)
    .sort();

const requestsOf = ({ steps }: Explanation): readonly unknown[] =>
  steps
    .filter(({ kind }) => kind === 'request')
    .map(({ values }) => values?.[1])
    .sort();

const seen = 'seen(id) :- go(_, id) persist seen';
const restarts = { faults: ['restart'], rates: harshFaultRates, commands: 400 } as const;

describe('why', () => {
  test('collapses a chain of persistence, and names the lines and the negations', async () => {
    const run = await serve(
      'a(x) :- go(_, x) a(x) :+ a(x), !go(_, 99)\nb() :- a(1), go(_, 5), !a(9)',
    );
    const answer = ask(run, 'b()');
    expect([factsOf(answer, 'kept'), factsOf(answer, 'absent')]).toEqual([['a(1)'], ['!a(9)']]);
    expect(Object.values(answer.clauses).map(({ place }) => place)).toEqual([
      'test.ir:3',
      'test.ir:2',
    ]);
  });

  test('prints a packed sequence as a list, and reads that back', async () => {
    const run = await serve('p(concat(pack((c, x)), pack((c, 7)))) :- go(c, x)');
    const fact = 'p([(client:0, 2), (client:0, 7)])';
    const answer = ask(run, fact);
    expect([factsOf(answer, 'now'), requestsOf(answer)]).toEqual([[fact], [2]]);
  });

  test.each([
    ['a count', 'r(count<x>) :- seen(x), x > 1', 'r(3)', [2, 3, 4]],
    ['a maximum', 'r(max<x>) :- seen(x)', 'r(4)', [4]],
    ['a rank', 'r(x, index<x>) :- seen(x), x > 2', 'r(4, 1)', [3, 4]],
    [
      'a default',
      'r(x, count<y> default 0 over seen(x)) :- seen(x), seen(y), y > 9',
      'r(2, 0)',
      [2],
    ],
    ['a cycle', 'r(3) :- r(4) r(4) :- r(3) r(x) :- seen(x), x == 3', 'r(4)', [3]],
    ['an enumeration', 'r(y) :- go(_, x), y in [x * 10, x * 100]', 'r(300)', [3]],
    [
      'a set',
      'relation r(s: set<int>) r({x}) :- go(_, x), x > 1 persist r',
      'r({2, 3, 4})',
      [2, 3, 4],
    ],
    [
      'a map with overwritten entries',
      'relation r(m: map<int, max<int>>) r({x % 2: x}) :+ go(_, x) persist r',
      'r({0: 4, 1: 5})',
      [4, 5],
    ],
    [
      'a lattice that feeds itself',
      'relation r(s: set<int>) r({2}) :- seen(2) r({7}) :- r(s), contains(s, 2), seen(4)',
      'r({2, 7})',
      [2, 4],
    ],
  ])('%s rests on exactly the requests that contribute', async (_, clauses, fact, requests) => {
    expect(requestsOf(ask(await serve(`${seen} ${clauses}`), fact))).toEqual(requests);
  });

  test('follows timers and delays', async () => {
    const body = `${seen} timer t every 1 late(x) :- after 1 since seen(x) persist late r() :- t(), late(2)`;
    const answer = ask(await serve(body, { commands: 30 }), 'r');
    expect([factsOf(answer, 'timer'), factsOf(answer, 'expired'), requestsOf(answer)]).toEqual([
      ['t()'],
      ['after 1 since seen(2)'],
      [2],
    ]);
  });

  test('follows a durable fact through restarts', async () => {
    const run = await serve(
      `durable relation seen(id: int) ${seen} r() :- stable seen(1), go(_, 390)`,
      restarts,
    );
    expect(factsOf(ask(run, 'r'), 'recovered')).toContain('seen(1)');
    expect(requestsOf(ask(run, 'r'))).toEqual([1, 390]);
  });

  test('tells a duplicate from the first copy', async () => {
    const run = await serve('old(x) :+ go(_, x) persist old r(x) :- go(_, x), old(x)', {
      faults: ['duplicate'],
      commands: 200,
    });
    const answer = ask(run, 'r');
    expect(
      answer.steps
        .filter(({ kind }) => kind === 'received')
        .map(({ note }) => note)
        .sort(),
    ).toEqual(['a duplicate', undefined]);
    expect(requestsOf(answer)).toHaveLength(1);
  });

  test('a deep recursion is cut off at the limit on steps', soak, async () => {
    const { steps } = valueIn(
      (await serve('r(0) :- go(_, 1) r(x + 1) :- r(x), x < 9000')).why('r(9000)'),
    );
    expect([steps.length, steps.at(-1)?.truncated]).toEqual([5000, true]);
  });
});

describe('why not', () => {
  test.each([
    ['r(x + 1) :- seen(x)', 'r(100)', /no go@server\(_, 99\) \(no client sent it/],
    ['r(x) :- go(_, x), !seen(x - 1)', 'r(3)', /blocked by seen\(2\)/],
    ['r(x) :- seen(x), x % 2 == 0', 'r(3)', /fails as 3 % 2 == 0/],
    [
      'r() :- go(_, 2), seen(4)',
      'r',
      /seen\(4\) held in ticks .* never together with go\(client:0, 2\)/,
    ],
    [
      'a(x) :- go(_, x) persist a(_) until go(_, 3) r() :- a(1), go(_, 5)',
      'r',
      /no a\(1\).*deleted.*go\(client:0, 3\)/,
    ],
    ['r(count<x>) :- seen(x)', 'r(9)', /the aggregate was 6/],
    ['relation r(x: min<int>) r(x) :- seen(x)', 'r(4)', /merged to r\(\d\)/],
    [
      'relation m(x: max<int>) m(x) :- seen(x) r(i, x) :- go(_, i), m(x)',
      'r(2, 9)',
      /merged to m\(2\)/,
    ],
    [
      'relation m(x: max<int>) m(x) :+ seen(x) r(i, x) :- go(_, i), m(x)',
      'r(2, 9)',
      /merged to m\(1\)/,
    ],
    [
      'relation m(k: int, x: max<int>) m(0, x) :- seen(x) r(i, k, x) :- go(_, i), m(k, x)',
      'r(2, 0, 9)',
      /merged to m\(0, 2\)/,
    ],
    ['r(x, 10 / (x - 2)) :- go(_, x)', 'r(2, _)', /an operation in the head faulted/],
    ['r(x) :- go(_, x), x == 2 r(x + 1) :- r(x)', 'ok(2)', /server failed while processing it/],
    ['a(x) :+ go(_, x) r(x) :- a(x), x == 2 r(x + 1) :- r(x)', 'a(2)', /failed after this tick/],
    ['timer t every 1000000 r() :- t()', 'r', /the timer never fired/],
    ['r(x) :- after 1000000 since seen(x)', 'r(2)', /before its delay ended/],
    ['r(x, x * x) :- seen(x)', 'r(3, 8)', /but r\(3, 9\) did/],
    ['r(1) :- seen(_)', 'r(2)', /no clause can derive it/],
    ['init r(0) r(x + 1) :+ r(x), x < 3', 'r(-5)', /reached its limit/],
  ])('%s', async (clauses, fact, summary) => {
    expect(ask(await serve(`${seen} ${clauses}`), fact).summary).toMatch(summary);
  });

  test('a program without a workload is told to add one', async () => {
    const text = shippedSource('voting').text.replace(/^workload \{[^}]*\}/m, '');
    expect(ask(await watch(checkedOf({ name: 'test.ir', text })), 'reply').summary).toMatch(
      /no workload.*add a `workload`/,
    );
  });

  test('a loss is blamed only if it precedes the read and can yield the fact, seed 0', async () => {
    const run = await serve(
      `relation top(x: max<(int, int)>) relation all(s: set<int>)
      old(x) :+ go(_, x) persist old first(x) :- go(_, x), !old(x)
      echo@me(x) :~ first(x)
      top((x, x * 2)) :- echo(x) persist top
      all({x}) :- echo(x) persist all
      got(x) :- echo(x) persist got
      has(i, x) :- first(i), got(x)
      latest(i, x.1) :- first(i), top(x)
      huge(i) :- first(i), top(x), x.0 > 1000`,
      { faults: ['loss'], rates: harshFaultRates, commands: 40 },
      'channel echo(x: int): server -> server',
    );
    const blamed = (fact: string) => factsOf(ask(run, fact), 'lost');
    const ids = Array.from({ length: 30 }, (_, id) => id + 3);
    const lost = ids.filter((id) => ask(run, `got(${id})`).matches === 0);
    expect(lost).not.toEqual([]);
    for (const id of lost) {
      const echo = `echo@server(${id})`;
      expect(blamed(`has(39, ${id})`)).toEqual([echo]);
      expect(blamed(`latest(${id + 1}, ${id * 2})`)).toContain(echo);
      expect(ask(run, `has(1, ${id})`).summary).toMatch(/too late for the tick/);
      expect(blamed(`latest(1, ${id * 2})`)).toEqual([]);
      expect(blamed(`latest(39, ${id * 2})`)).toEqual([]);
    }
    for (const fact of ['latest(39, 7)', 'all({99})', 'huge(39)'])
      expect(blamed(fact), fact).toEqual([]);
  });

  test('a crash erases a volatile fact', async () => {
    const run = await serve(`${seen} r() :- seen(1), go(_, 390)`, restarts);
    expect(ask(run, 'r').summary).toMatch(/no seen\(1\) .*not on disk when server crashed/);
  });

  test.each<[FaultName, RegExp]>([
    ['loss', /the network lost it/],
    ['partition', /lost in a network partition/],
    ['restart', /crashed/],
    ['reorder', /still in flight/],
  ])(
    'each command that voting leaves unanswered under %s gets its own cause',
    async (fault, note) => {
      const limits = { traceMax: 1e6, ticksMax: fault === 'reorder' ? 200 : 20_000 };
      const run = await watch(checkedOf(shippedSource('voting')), {
        faults: [fault],
        rates: harshFaultRates,
        commands: 2000,
        limits,
      });
      expect(run.simulation.unanswered).not.toEqual([]);
      for (const id of run.simulation.unanswered) {
        const { steps } = ask(run, `reply(${id}, _)`);
        const cause = causeOf(steps[0] as Step, ({ premises: [first = -1] }) => steps[first]);
        expect([cause.fact, cause.note]).toEqual([
          expect.stringContaining(`${id}, `),
          expect.stringMatching(note),
        ]);
      }
    },
  );
});

describe('facts', () => {
  const run = serve(
    'r(Entry {id: -x, is: Open}, [x], c, true) :- go(c, x)',
    {},
    'enum State { Shut, Open } type Entry = { id: int, is: State } param two = 2',
  );

  test.each([
    ['r', 6],
    ['r@server(Entry {is: State.Open}, _, client:0, true)', 6],
    ['r({id: -2, is: Open}, [two], 0, _)@server:0', 1],
    ['r((_, Shut), _, _, _)', 0],
    ['ok@client:0(3)', 1],
  ])('%s has %i matches', async (fact, matches) => {
    expect(ask(await run, fact).matches).toBe(matches);
  });

  test.each([
    ['', '', 'the name of a channel'],
    ['oc(1)', 'oc', 'not a channel or relation'],
    ['go(_)', ')', '2 values, but found 1'],
    ['ok(1, 2)', ',', 'after 1 value'],
    ['ok(id)', 'id', 'of type `int`'],
    ['ok(1) x', 'x', 'the end of the fact'],
    ['ok(99999999999999999999)', '99999999999999999999', 'too large'],
    ['ok@server(1)', 'server', 'not a node that receives'],
    ['go(client:4, _)', 'client:4', 'not a member'],
    ['r(Entry {di: 1}, _, _, _)', 'di', 'not a field'],
    ['r(_, [_], _, _)', '_', 'inside a collection'],
  ])('`%s` is refused at `%s`', async (fact, culprit, message) => {
    const answer = (await run).why(fact);
    const [first] = answer.kind === 'err' ? answer.error : [];
    expect(first?.message).toContain(message);
    expect(fact.slice(first?.span?.start, first?.span?.end)).toBe(culprit);
  });
});
