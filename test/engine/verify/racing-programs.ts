/**
 * Generates random programs full of races. Three members, one of them with two processes, send each
 * other a few messages depending on which others they have received.
 */
import type { Prng } from '../../../src/base/prng.ts';

const roles = ['north', 'south', 'west', 'westPart'];

/** The channel numbers. Clients send on the first two. */
const channelIds = [0, 1, 2, 3, 4, 5, 6];

const flags = ['', '', 'reliable', 'reliable', 'reliable ordered', 'ordered'];

export const racingCommands: readonly string[] = ['w0(0, 0)', '1: w1(1, 1)'];

export function racingProgram(prng: Prng): string {
  const receivers = channelIds.map(() => prng.pick(roles));
  const memberOf = (channel: number): string => `${receivers[channel]}`.replace('Part', '');
  const clauses: (readonly [channel: number, text: string])[] = [];
  const sibling = (channel: number): number =>
    prng.pick(channelIds.filter((each) => receivers[each] === receivers[channel]));
  const body = (channel: number): string => {
    const received = `w${channel}(c, x)`;
    const event = [
      received,
      received,
      received,
      received,
      received,
      `after 10 since had${channel}(c, x)`,
    ];
    const other = `had${sibling(channel)}(_, _)`;
    return `${prng.pick(event)}${prng.pick(['', '', `, ${other}`, `, !${other}`])}`;
  };
  const channels = channelIds.map((channel) => {
    const cause = channel < 2 ? null : prng.below(channel);
    // A second cause may have a higher number than the channel itself, so some programs have
    // message cycles.
    const causes = cause === null ? [] : [cause, sibling(cause)].slice(0, 1 + prng.below(2));
    for (const [value, each] of causes.entries()) {
      clauses.push([each, `w${channel}@p(c, ${value}) :~ ${body(each)}, ${memberOf(channel)}(p)`]);
    }
    const kept = prng.pick(['', '', ` until w${sibling(channel)}(_, _)`]);
    const had = `${prng.pick(['', '', 'durable '])}relation had${channel}(c: client, x: int)`;
    clauses.push([channel, `${had} had${channel}(c, x) :+ w${channel}(c, x)`]);
    clauses.push([channel, `persist had${channel}${kept && '(c, x)'}${kept}`]);
    if (prng.below(2) === 0) clauses.push([channel, `told${channel}@c(x) :~ ${body(channel)}`]);
    else if (prng.below(6) === 0) {
      const sends = `told${channel}@c(x) :~ t${channel}(), had${channel}(c, x)`;
      clauses.push([channel, `timer t${channel} every 10 ${sends}`]);
    }
    const from = cause === null ? 'client' : memberOf(cause);
    return `channel w${channel}(c: client, x: int): ${from} -> ${receivers[channel]} ${prng.pick(flags)}
      channel told${channel}(x: int): ${memberOf(channel)} -> client ${prng.pick(['', '', '', 'bag'])}`;
  });
  const texts = roles.map((role) => {
    const own = clauses.filter(([channel]) => receivers[channel] === role).map(([, text]) => text);
    return `role ${role}${role === 'westPart' ? ' of west' : ''} {\n${own.join('\n')}\n}`;
  });
  return ['role client external', ...texts, ...channels].join('\n');
}
