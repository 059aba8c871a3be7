/** Writes the program of a class: a sequential role that keeps one instance per key. */

import { at } from '../../base/assert.ts';
import { claimName } from '../../base/unused-name.ts';
import { type Method, SENT_AT } from '../../language/ir/method.ts';
import { sessionPrefix } from '../../language/ir/sessions.ts';
import { reservedWords } from '../../language/syntax/parse/keywords.ts';
import { sleepsMs } from './guest/alarm.ts';
import type { Call } from './guest/host.ts';
import type { ExportedClass, PublicMethod } from './read.ts';
import { generatedCalls } from './workload.ts';

const quoted = (value: unknown): string => JSON.stringify(value);

// In these clauses, `$name` stands for a name that no method has. A request calls the function in one
// clause only, because the engine may evaluate a call before its guards.
const callClauses = `
  durable relation $instance(k: string, state: string) key (k)
  $before(k, state) :- $called(_, _, k, _, _, _, _), $instance(k, state)
  $before(k, "") :- $called(_, _, k, _, _, _, _), !$instance(k, _)
  $ran(c, id, k, $invoke(m, args, state, id, t, who, ordinal(c), k)) :-
    $called(c, id, k, m, args, t, who), $before(k, state)
  $returned@c(id, outcome, value) :~ $ran(c, id, _, (_, outcome, value, _, _, _)), outcome != "waits"
  $effect(k, e) :- $ran(_, _, k, e)
  $instance(k, state) :+ $effect(k, (state, _, _, _, _, _)), state != ""
  $instance(k, state) :+ $instance(k, state), !$effect(k, _)
`;

const sleepClauses = (ms: number): string => `
  durable relation $sleeps${ms}(k: string, t: int) key (k)
  $sleeps${ms}(k, t) :+ $effect(k, (_, _, _, ${ms}, t, _))
  $sleeps${ms}(k, t) :+ $sleeps${ms}(k, t), !$effect(k, _)
  $woke(k, t) :- after ${ms} since $sleeps${ms}(k, t)
`;

const alarmClauses = `${sleepsMs.map(sleepClauses).join('')}
  $effect(k, $invoke("", "", state, 0, t, "", 0, k)) :- $woke(k, t), $instance(k, state)
`;

const replyClauses = `
  durable relation $waiting(k: string, n: int, id: int, c: client) key (k, n, id)
  $waiting(k, ordinal(c), id, c) :+ $ran(c, id, k, (_, "waits", _, _, _, _))
  $waiting(k, n, id, c) :+ $waiting(k, n, id, c), !$settled(k, n, id, _, _)
  $settled(k, n, id, outcome, value) :- $effect(k, (_, _, _, _, _, answers)),
    (n, id, outcome, value) in answers
  $returned@c(id, outcome, value) :~ $settled(k, n, id, outcome, value), $waiting(k, n, id, c)
`;

/** The time that predictions assume for a call, in microseconds. It fits an instance of a few entries. */
const callUs = 20;

const requestColumns = `c: client, id: int, key: string, arguments: string, ${SENT_AT}: int, caller: string`;

/** Names the role and the channel of each method. `own` gives the name that `$hint` stands for. */
function chooseNames(exported: ExportedClass) {
  const taken = new Set([...reservedWords, 'client']);
  const fresh = (hint: string): string => {
    const name = hint.replace(/\W/g, '_');
    const isReserved = name.startsWith('_') || name.startsWith(sessionPrefix);
    return claimName(isReserved ? `x${name}` : name, taken);
  };
  const methods = exported.methods.map((each) => ({ ...each, channel: fresh(each.name) }));
  const role = fresh(exported.name.replace(/^./, (first) => first.toLowerCase()));
  const names = new Map<string, string>();
  const own = (hint: string): string => {
    const name = names.get(hint) ?? fresh(hint);
    names.set(hint, name);
    return name;
  };
  return { role, methods, own };
}

/** `host` is the bundled code, and the workload chooses among `calls`. */
export function printRole(exported: ExportedClass, host: string, calls: readonly Call[]): string {
  const { role, methods, own } = chooseNames(exported);
  const clauses =
    callClauses +
    (exported.hasAlarm ? alarmClauses : '') +
    (exported.hasReplies ? replyClauses : '');
  const dispatch = methods.map(
    ({ name, channel }) =>
      `${own('called')}(c, id, k, ${quoted(name)}, args, t, who) :- ${channel}(c, id, k, args, t, who)`,
  );
  const requests = methods.flatMap((each) => [
    `channel ${each.channel}(${requestColumns}): client -> ${role} once`,
    `  method ${quoted(quoted(descriptionOf(each)))}`,
  ]);
  const commands = methods.flatMap(({ name, channel }) => {
    const choices = calls.filter(([method]) => method === name).map(([, args]) => quoted(args));
    if (choices.length === 0) return [];
    const request = `${channel}(me, id, key, oneOf(${choices.join(', ')}), now, oneOf("ann", "bob"))`;
    return `issue ${request} to ${role} until ${own('returned')}(id, _, _) weight ${choices.length}`;
  });
  return `// Generated from the class ${exported.name}.

role client external
role ${role} sequential {
  ${dispatch.join('\n  ')}
${clauses.replace(/\$(\w+)/g, (_, hint) => own(hint))}}

${requests.join('\n')}
channel ${own('returned')}(id: int, outcome: string, value: string): ${role} -> client

workload {
  ${commands.join('\n  ')}
  keys 100
  clients 64
  retry 500
}

function ${own('invoke')}(method: string, arguments: string, state: string, id: int, t: int, caller: string,
  n: int, k: string): (string, string, string, int, int, list<(int, int, string, string)>)
  extern cost ${callUs} javascript ${quoted(`${host}.invoke`)}
`;
}

export function descriptionOf(method: PublicMethod): Method {
  const { name, parameters, result } = method;
  const [, args] = at(generatedCalls([method]), 0);
  return { name, parameters, result, example: JSON.parse(args) };
}
