/**
 * Closed-loop clients of the Paxos store, which run inside a sandbox and print their history as JSON
 * lines (docs/explanations/testing.md#client-histories): `http-clients.mjs URL COUNT PAUSE_MS`.
 *
 * A third of the commands are gets of a few shared keys, and a third are puts to these keys. The
 * other puts each have a key of their own, so that no later put hides their loss. When the standard
 * input ends, the clients read every key once more.
 */

import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const [url, count, pauseMs] = process.argv.slice(2);
const sharedKeys = 16;
// The commands of the operations guide use small keys.
const firstKey = 1000;
let nextKey = firstKey + sharedKeys;
const options = {
  method: 'POST',
  agent: new Agent({ keepAlive: true }),
  headers: { authorization: `Bearer ${process.env.TOKEN}`, 'content-type': 'application/json' },
};

async function post(channel, body) {
  const sent = request(`${url}/v1/${channel}`, { ...options, signal: AbortSignal.timeout(30_000) });
  const [response] = await once(sent.on('error', () => {}).end(JSON.stringify(body)), 'response');
  const answer = await json(response);
  if (response.statusCode !== 200) throw new Error(JSON.stringify(answer));
  return answer;
}

/** Puts `value`, or gets the key if it is null. Returns true if the command was answered. */
async function call(client, key, value) {
  const f = value === null ? 'read' : 'write';
  const record = (type, shown, error) =>
    process.stdout.write(
      `${JSON.stringify({ process: client, type, f, key, value: shown, error })}\n`,
    );
  record('invoke', value);
  try {
    const { found, v } = await (f === 'read'
      ? post('get', { k: key })
      : post('put', { k: key, v: value }));
    record('ok', value ?? (found ? v : null));
    return true;
  } catch (error) {
    const wasNeverSent = ['connect', 'getaddrinfo'].includes(error.syscall);
    record(wasNeverSent ? 'fail' : 'info', value, error.message);
    await sleep(200);
    return false;
  }
}

const unread = Array.from({ length: sharedKeys }, (_, index) => firstKey + index);
let isStopping = false;
process.stdin.resume().on('end', () => {
  isStopping = true;
});

async function load(client) {
  for (let step = client; !isStopping; step++) {
    const key = step % 3 === 0 ? nextKey++ : firstKey + (step % sharedKeys);
    const isAnswered = await call(client, key, step % 3 === 1 ? null : `${client}.${step}`);
    if (isAnswered && step % 3 === 0) unread.push(key);
    if (pauseMs > 0) await sleep(Number(pauseMs));
  }
}

async function readBack(client) {
  for (let key = unread.pop(); key !== undefined; key = unread.pop()) {
    if (!(await call(client, key, null))) unread.push(key);
  }
}

const clients = Array.from({ length: Number(count) }, (_, client) => client);
await Promise.all(clients.map(load));
await Promise.all(clients.map(readBack));
