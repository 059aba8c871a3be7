/** Writes the program of a class: a sequential role that keeps one instance per key. */

import { at } from '../../base/assert.ts';
import { claimName } from '../../base/unused-name.ts';
import type { Method } from '../../language/ir/method.ts';
import { sessionChannelNames } from '../../language/ir/sessions.ts';
import { reservedWords } from '../../language/syntax/parse/keywords.ts';
import { sleepsMs } from './guest/alarm.ts';
import type { Call } from './guest/host.ts';
import type { ExportedClass, PublicMethod } from './read.ts';
import { generatedCalls } from './workload.ts';

const quoted = (value: unknown): string => JSON.stringify(value);

/** `host` is the bundled code, and the workload chooses among `calls`. */
export function printRole(exported: ExportedClass, host: string, calls: readonly Call[]): string {
  const taken = new Set([...reservedWords, ...Object.values(sessionChannelNames), 'client']);
  const fresh = (hint: string): string =>
    claimName(hint.replace(/\W/g, '_').replace(/^_/, 'x_'), taken);
  const methods = exported.methods.map((each) => ({ ...each, channel: fresh(each.name) }));
  const role = fresh(exported.name.replace(/^./, (first) => first.toLowerCase()));
  const [instance, called, before, ran, effect, returned, invoke, woke] = [
    'instance',
    'called',
    'before',
    'ran',
    'effect',
    'returned',
    'invoke',
    'woke',
  ].map(fresh);
  const sleeps = sleepsMs.map((ms) => {
    const relation = fresh(`sleeps${ms}`);
    return `
  durable relation ${relation}(k: string, t: int) key (k)
  ${relation}(k, t) :+ ${effect}(k, (_, _, _, ${ms}, t))
  ${relation}(k, t) :+ ${relation}(k, t), !${effect}(k, _)
  ${woke}(k, t) :- after ${ms} since ${relation}(k, t)`;
  });
  const alarms = `${sleeps.join('')}
  ${effect}(k, ${invoke}("", "", state, 0, t)) :- ${woke}(k, t), ${instance}(k, state)
`;
  const dispatch = methods.map(
    ({ name, channel }) =>
      `${called}(c, id, k, ${quoted(name)}, args, t) :- ${channel}(c, id, k, args, t)`,
  );
  const requests = methods.flatMap((each) => [
    `channel ${each.channel}(c: client, id: int, key: string, arguments: string, sentAt: int): client -> ${role} once`,
    `  method ${quoted(quoted(descriptionOf(each)))}`,
  ]);
  const commands = methods.flatMap(({ name, channel }) => {
    const choices = calls.filter(([method]) => method === name).map(([, args]) => quoted(args));
    if (choices.length === 0) return [];
    const request = `${channel}(me, id, key, oneOf(${choices.join(', ')}), now)`;
    return `issue ${request} to ${role} until ${returned}(id, _, _) weight ${choices.length}`;
  });
  // A request calls the function in one clause only. The engine may evaluate a call before its guards.
  return `// Generated from the class ${exported.name}.

role client external
role ${role} sequential {
  durable relation ${instance}(k: string, state: string) key (k)

  ${dispatch.join('\n  ')}
  ${before}(k, state) :- ${called}(_, _, k, _, _, _), ${instance}(k, state)
  ${before}(k, "") :- ${called}(_, _, k, _, _, _), !${instance}(k, _)
  ${ran}(c, id, k, ${invoke}(m, args, state, id, t)) :- ${called}(c, id, k, m, args, t), ${before}(k, state)
  ${returned}@c(id, outcome, value) :~ ${ran}(c, id, _, (_, outcome, value, _, _))
  ${effect}(k, e) :- ${ran}(_, _, k, e)
  ${instance}(k, state) :+ ${effect}(k, (state, _, _, _, _)), state != ""
  ${instance}(k, state) :+ ${instance}(k, state), !${effect}(k, _)
${exported.hasAlarm ? alarms : ''}}

${requests.join('\n')}
channel ${returned}(id: int, outcome: string, value: string): ${role} -> client

workload {
  ${commands.join('\n  ')}
  keys 100
  clients 64
  retry 500
}

function ${invoke}(method: string, arguments: string, state: string, id: int, t: int):
  (string, string, string, int, int)
  extern javascript ${quoted(`${host}.invoke`)}
`;
}

function descriptionOf(method: PublicMethod): Method {
  const { name, parameters, result } = method;
  const [, args] = at(generatedCalls([method]), 0);
  return { name, parameters, result, example: JSON.parse(args) };
}
