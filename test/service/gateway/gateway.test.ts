/** The gateway on a real port, in front of scripted nodes that decode as real ones do. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { soakUnless } from '../../support/tiers.ts';
import { card } from '../client/support.ts';
import { setUp, token } from './support.ts';

const echo = JSON.stringify({ t: { name: 'x' }, card });

test('requests get their replies, and failures get a status and a code', async () => {
  const { nodes, send, lines } = await setUp();
  const outcome = async (...args: Parameters<typeof send>): Promise<unknown> => {
    const { status, text } = await send(...args);
    const body = JSON.parse(text);
    return [status, body.error?.code ?? body];
  };
  const get = '{"name": "a"}';
  expect([
    await outcome('/v1/echo', echo),
    await outcome('/v1/get?member=1', get),
    await outcome('/v1/note', '{"text": "a"}'),
    await outcome('/v1/get', get, 'Bearer secreT'),
    await outcome('/v1/get', get, 'Bearer secret2'),
    await outcome('/v1/found', get),
    await outcome('/v1/get'),
    await outcome('/v2'),
    await outcome('/v1/get', '{'),
    await outcome('/v1/get', Buffer.from('{"name": "\xff"}', 'latin1')),
    await outcome('/v1/get', '{"name": "a", "c": 0}'),
    await outcome('/v1/get?x=1', get),
    await outcome('/v1/ping', ''),
    await outcome('/v1/get', JSON.stringify({ name: 'x'.repeat(1 << 20) })),
    await outcome('/v1/get', ' '.repeat(5 << 20)),
  ]).toEqual([
    [200, { card }],
    [200, { $reply: 'found', v: 'value' }],
    [202, {}],
    [401, 'unauthorized'],
    [401, 'unauthorized'],
    [404, 'unknown-channel'],
    [405, 'method-not-allowed'],
    [404, 'not-found'],
    [400, 'invalid-json'],
    [400, 'invalid-json'],
    [400, 'invalid-value'],
    [400, 'invalid-value'],
    [403, 'forbidden'],
    [413, 'too-large'],
    [413, 'too-large'],
  ]);
  const received = nodes.received.map(({ channel, node }) => `${channel} ${node.split('/')[0]}`);
  expect(received).toEqual(['echo shelf:0', 'get shelf:1', 'note shelf:0']);
  expect(lines.join()).not.toMatch(/secre/);
  const { text: metrics } = await send('/metrics', undefined, '');
  expect(metrics).toContain('_requests_total{channel="get",code="413",node="gateway"} 2\n');
  expect(metrics).toMatch(/_duration_seconds_count\{(node="gateway",?|channel="echo",?){2}\} 1\n/);
  expect(metrics.match(/^(# TYPE )?process_cpu_seconds_total\S*/gm)).toEqual([
    '# TYPE process_cpu_seconds_total',
    'process_cpu_seconds_total{node="gateway"}',
    'process_cpu_seconds_total{node="other"}',
  ]);
});

test('a timeout is 504, and unreachable nodes are 503 and make the gateway unready', async () => {
  const { nodes, send } = await setUp({ timeoutMs: 30 });
  const statuses = async (): Promise<number[]> => [
    (await send('/v1/put', '{"name": "a", "v": "b"}')).status,
    (await send('/readyz')).status,
    (await send('/healthz')).status,
  ];
  expect(await statuses()).toEqual([504, 200, 200]);
  for (const node of ['0/0', '0/1', '0/2', '1/0', '1/1', '1/2']) nodes.kill(`shelf:${node}`);
  while ((await send('/readyz')).status === 200);
  expect(await statuses()).toEqual([503, 503, 200]);
});

test('stopping lets a request in progress finish', async () => {
  const { nodes, gateway, send } = await setUp();
  const stopped = new Promise((resolve) => {
    nodes.onRequest = ({ fact }) => {
      resolve(gateway.stop());
      nodes.reply(fact[0], 'done', [fact[1]]);
    };
  });
  const response = await send('/v1/put', '{"name": "a", "v": "b"}');
  expect([response.status, response.headers.connection]).toEqual([200, 'close']);
  await stopped;
  await expect(send('/healthz')).rejects.toThrow();
});

/** JSON texts that tend to break parsers, validators and encoders. */
const nasty = fc.oneof(
  fc.json({ maxDepth: 3, stringUnit: 'binary' }),
  fc.constantFrom(
    ...['1e999', '-0', '1.5', '9007199254740992', '-9007199254740991', '4294967296', '1', '0'],
    ...['"\\ud800"', '"\\udc00\\ud800"', '"\\u0000"', '"Small"', '"constructor"', 'null', '[]'],
    ...['{"__proto__": {"only": 1}}', '{"set": [2, 1, 1]}', '{"map": [[1, 1], [1, 2]]}'],
    ...[
      '{"set": {"length": 1}}',
      '{"kind": "set", "items": []}',
      '{"toString": 1}',
      '[[2, 1], [1, 1]]',
    ],
  ),
  fc.constantFrom(31, 32, 33, 34, 100_000).map((depth) => '['.repeat(depth) + ']'.repeat(depth)),
);

/** A valid body in which one value is replaced. */
const mutated = fc.tuple(fc.nat(), nasty).map(([choice, replacement]) => {
  let count = 0;
  JSON.stringify(JSON.parse(echo), (_, value) => ++count && value);
  let index = 0;
  const marked = JSON.stringify(JSON.parse(echo), (_, value) =>
    index++ === choice % count ? '@' : value,
  );
  return marked.replace('"@"', () => replacement);
});

const garbage = fc.oneof(
  fc.uint8Array({ maxLength: 200 }),
  fc
    .tuple(
      fc.constantFrom('POST', 'GET', 'HEAD', 'CONNECT', 'OPTIONS', 'post'),
      fc.oneof(
        fc.constantFrom('/v1/get', '/v1/__proto__', '/v1/%ff', '*', '/metrics', '/v1/get?member=9'),
        fc.webPath(),
        fc.string({ unit: 'binary' }),
      ),
      fc.array(
        fc.oneof(
          fc.constantFrom(
            ...['Content-Length: 9', 'Content-Length: -1', 'Content-Length: 99999999999'],
            ...['Transfer-Encoding: chunked', 'Expect: 100-continue', 'Expect: x'],
            ...['Connection: upgrade\r\nUpgrade: h2c', `X: ${'x'.repeat(20_000)}`],
          ),
          fc.constant(`Authorization: Bearer ${token}`),
          fc.string({ unit: 'binary' }).map((text) => `Authorization: Bearer ${text}`),
        ),
        { maxLength: 4 },
      ),
      fc.oneof(fc.constant('2\r\n{}\r\n0\r\n\r\n'), fc.string()),
    )
    .map(([method, path, headers, body]) =>
      [`${method} ${path} HTTP/1.1`, 'Host: x', ...headers, '', body].join('\r\n'),
    ),
);

for (const numRuns of [150, 10_000]) {
  test(`fuzzing, ${numRuns} runs with seed 28`, soakUnless(numRuns === 150), async () => {
    const { nodes, lines, send, raw } = await setUp();
    const { paths, components } = JSON.parse((await send('/openapi.json', undefined, '')).text);
    const { requestBody, responses } = paths['/v1/echo'].post;
    const validator = ({ content }: typeof requestBody) => {
      const whole = { ...content['application/json'].schema, $defs: components.schemas };
      return z.fromJSONSchema(
        JSON.parse(JSON.stringify(whole).replaceAll('components/schemas', '$defs')),
      );
    };
    const [input, output] = [validator(requestBody), validator(responses[200])];
    let accepted = 0;
    const bodies = fc.asyncProperty(mutated, async (body) => {
      const { status, text } = await send('/v1/echo', body);
      if (status === 200) {
        accepted += 1;
        input.parse(JSON.parse(body));
        output.parse(JSON.parse(text));
        return;
      }
      const { code, message } = JSON.parse(text).error;
      expect([status, code]).toEqual([400, 'invalid-value']);
      // The document cannot express these three rules, and deep nesting overflows the validator.
      if (/surrogates|nested|same key/.test(message) || body.length > 10_000) return;
      expect(input.safeParse(JSON.parse(body)).success).toBe(false);
    });
    await fc.assert(bodies, { numRuns, seed: 28 });
    expect(accepted).toBeGreaterThan(numRuns / 20);
    const streams = fc.asyncProperty(garbage, async (bytes) => {
      expect(await raw(bytes)).not.toMatch(/^HTTP\/1.1 5/);
    });
    await fc.assert(streams, { numRuns, seed: 28 });
    // A retry repeats a request id.
    expect(new Set(nodes.received.map(({ fact }) => `${fact[0]}`)).size).toBe(accepted);
    expect((await send('/v1/echo', echo)).status).toBe(200);
    expect(lines.filter((line) => line.includes('internal'))).toEqual([]);
  });
}
