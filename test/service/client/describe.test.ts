/** Which reply completes a request, and whether the request may be sent again. */
import { expect, test } from 'vitest';
import { describeService } from '../../../src/service/client/describe.ts';
import { shipped, shippedNames } from '../../support/protocols.ts';
import { directoryText, serviceOf } from './support.ts';

function summary({ requests }: ReturnType<typeof serviceOf>): Record<string, string> {
  return Object.fromEntries(
    requests.map(({ name, client, id, until, retryMs }) => [
      name,
      `client ${client} id ${id} until ${until.map(({ channel }) => channel)} retry ${retryMs}`,
    ]),
  );
}

test('every request of a shipped protocol has a reply', () => {
  const requests = shippedNames().flatMap((name) =>
    describeService(shipped(name)).requests.map((request) => ({ protocol: name, ...request })),
  );
  expect(requests.filter(({ until, id }) => until.length === 0 || id === null)).toEqual([]);
  const once = requests.filter(({ retryMs }) => retryMs === null);
  expect(once.map(({ protocol }) => protocol)).toEqual(['2pc', 'voting']);
});

test('an undeclared request is completed by the replies that its id flows into', () => {
  expect(summary(serviceOf(directoryText))).toEqual({
    put: 'client 0 id 1 until done retry 500',
    get: 'client 0 id 1 until found,missing retry 500',
    echo: 'client 0,0 id 0,1 until echoed retry 500',
    // The channel promises the program that there are no copies.
    count: 'client 0 id 1 until counted retry null',
    note: 'client 0 id null until  retry null',
    ping: 'client 0 id 1 until pong retry 500',
  });
});

const store = (declarations: string): string => `
type Order = { to: client, by: client, seq: int }
role client external
role server {
  done@c(n, true) :~ put(c, n, _, _)
  value@c(k, k) :~ get(c, k)
  done@(o.by)(o.seq, false) :~ give(o, _)
}
channel put(c: client, n: int, k: int, v: int): client -> server
channel get(c: client, k: int): client -> server
channel give(o: Order, id: int): client -> server
channel done(n: int, ok: bool): server -> client
channel value(k: int, v: int): server -> client
${declarations}`;

test('a history names the replies, and a reply without an id forbids retries', () => {
  const service = serviceOf(
    store(`history h {
      write put(c, n, k, v) -> done(n, _) key k value v
      read get(c, k) -> value(k, v) key k value v
    }
    workload { issue give(Order {to: me, by: me, seq: id}, 0) to server until done(id, true) retry 9 }`),
  );
  expect(summary(service)).toMatchObject({
    put: 'client 0 id 1 until done retry 9',
    get: 'client 0 id null until value retry null',
  });
  expect(service.requests.slice(1).map(({ until }) => until[0]?.where)).toEqual([
    [{ at: [0], request: [1] }],
    [
      { at: [0], request: [0, 2] },
      { at: [1], value: true },
    ],
  ]);
});

test('without declarations, a request whose id reaches no reply is one-way', () => {
  expect(summary(serviceOf(store('')))).toMatchObject({
    put: 'client 0 id null until  retry null',
    give: 'client 0,0 id 1 until  retry null',
  });
});

test('replication changes neither the replies of a request nor whether it is `once`', () => {
  const requestsOf = (annotation: string) =>
    serviceOf(`
      role client external
      role store ${annotation} {
        seen(k) :+ put(_, _, k)
        persist seen
        value@c(id) :~ get(c, id, k), seen(k)
      }
      channel put(c: client, id: int, k: int): client -> store once
      channel get(c: client, id: int, k: int): client -> store
      channel value(id: int): store -> client
    `).requests.map(({ name, until, session }) => [name, until.length, session]);
  for (const annotation of ['sequential', 'replicated by paxos']) {
    expect(requestsOf(annotation)).toEqual([
      ['put', 0, 0],
      ['get', 1, undefined],
    ]);
  }
});
