import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import {
  readAsPresent,
  readerStutters,
  senderDecides,
  unwatched,
} from '../../shared/channel/conditions.ts';
import { boundedSelection } from '../../shared/model/selection.ts';
import { semiJoins } from './semi-join.ts';
import { readersJoin, senderJoins } from './semi-join-lemmas.ts';

const program = ({
  copy = 'copy@n(c, x) :~ put(c, x), store(n)',
  also = '',
  invariant = '',
}): string => `
role client external
role server {
  ${copy}
}
role store {
  relation many(n: int)
  static wanted(x: int, least: int) { (1, 1), (2, 3) }
  big@c(x) :~ copy(c, x), wanted(x, y), x >= y
  ${also}
}
channel put(c: client, x: int): client -> server
channel ask(c: client): client -> store
channel copy(c: client, x: int): server -> store
channel big(x: int): store -> client
${invariant}
`;

/**
 * Where every reader of a channel joins its messages with a table that never changes, the senders have the table,
 * too, and keep back what joins no row of it: of `big@c(x) :~ copy(c, x), wanted(x, y), x >= y` the sender of
 * copy(c, 2) knows.
 *
 * With state it is not so: a fact that the reader gets later may join a message that is still on its way. A sender that
 * told the reader all of that state would know what joins nothing yet, but only until it restarts. Otherwise as for
 * conditions (`normalize/push-selection`).
 */
export const pushSemiJoin: ProgramRule = programRule({
  name: 'normalize/push-semi-join',
  cites: [],
  taken: 'always',
  theorem:
    'a message that joins no row leaves its reader as an empty tick does, so a history without it is one with it, taken in a tick of its own',
  choose: semiJoins,
  where: [unwatched, readAsPresent, senderDecides, readerStutters, readersJoin, senderJoins],
  bounded: () => boundedSelection('normalize/push-semi-join'),
  // The sender's clause is made by adding the row: `sends-what-is-asked` declines nothing while that is right.
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    declines: [
      {
        program: program({ invariant: 'invariant told: put(_, x) => copy(_, x)' }),
        role: 'server',
        condition: 'unwatched',
      },
      {
        program: program({ also: 'big@c(0) :~ ask(c), !copy(_, 2)' }),
        role: 'server',
        condition: 'read-as-present',
      },
      {
        program: program({ copy: 'copy@n(c, max<x>) :~ put(c, x), store(n)' }),
        role: 'server',
        condition: 'sender-decides',
      },
      {
        program: program({
          also: 'init many(0)  many(n + 1) :+ many(n)  big@c(n) :~ ask(c), many(n)',
        }),
        role: 'server',
        condition: 'stutter-insensitive',
      },
      {
        program: program({ also: 'big@c(0) :~ copy(c, x), x < 1' }),
        role: 'server',
        condition: 'every-reader-asks',
      },
    ],
  },
});
