/**
 * Random programs that are all races: three members, one in two parts, which send each other a few words depending on which
 * others they have heard by then.
 */
import type { Prng } from '../../src/base/prng.ts';

const roles = ['north', 'south', 'west', 'westPart'];

/** The first two come from clients. */
const words = [0, 1, 2, 3, 4, 5, 6];

const flags = ['', '', 'reliable', 'reliable', 'reliable ordered', 'ordered'];

export const racingCommands: readonly string[] = ['w0(0, 0)', '1: w1(1, 1)'];

export function racingProgram(prng: Prng): string {
  const hearers = words.map(() => prng.pick(roles));
  const memberOf = (word: number): string => `${hearers[word]}`.replace('Part', '');
  const clauses: (readonly [word: number, text: string])[] = [];
  const beside = (word: number): number =>
    prng.pick(words.filter((each) => hearers[each] === hearers[word]));
  const body = (word: number): string => {
    const heard = `w${word}(c, x)`;
    const event = [heard, heard, heard, heard, heard, `after 10 since had${word}(c, x)`];
    const other = `had${beside(word)}(_, _)`;
    return `${prng.pick(event)}${prng.pick(['', '', `, ${other}`, `, !${other}`])}`;
  };
  const channels = words.map((word) => {
    const cause = word < 2 ? null : prng.below(word);
    // A second cause may come later than the word itself: some programs talk in circles.
    const causes = cause === null ? [] : [cause, beside(cause)].slice(0, 1 + prng.below(2));
    for (const [value, each] of causes.entries()) {
      clauses.push([each, `w${word}@p(c, ${value}) :~ ${body(each)}, ${memberOf(word)}(p)`]);
    }
    const kept = prng.pick(['', '', ` until w${beside(word)}(_, _)`]);
    const had = `${prng.pick(['', '', 'durable '])}relation had${word}(c: client, x: int)`;
    clauses.push([word, `${had} had${word}(c, x) :+ w${word}(c, x)`]);
    clauses.push([word, `persist had${word}${kept && '(c, x)'}${kept}`]);
    if (prng.below(2) === 0) clauses.push([word, `told${word}@c(x) :~ ${body(word)}`]);
    else if (prng.below(6) === 0) {
      const tells = `told${word}@c(x) :~ t${word}(), had${word}(c, x)`;
      clauses.push([word, `timer t${word} every 10 ${tells}`]);
    }
    const from = cause === null ? 'client' : memberOf(cause);
    return `channel w${word}(c: client, x: int): ${from} -> ${hearers[word]} ${prng.pick(flags)}
      channel told${word}(x: int): ${memberOf(word)} -> client ${prng.pick(['', '', '', 'bag'])}`;
  });
  const texts = roles.map((role) => {
    const own = clauses.filter(([word]) => hearers[word] === role).map(([, text]) => text);
    return `role ${role}${role === 'westPart' ? ' of west' : ''} {\n${own.join('\n')}\n}`;
  });
  return ['role client external', ...texts, ...channels].join('\n');
}
