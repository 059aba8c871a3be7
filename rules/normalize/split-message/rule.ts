import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { notOrdered, readAsPresent, senderDecides } from '../../shared/channel/conditions.ts';
import { boundedSplitMessage } from './model.ts';
import { splits } from './split.ts';
import { sentByKind, takesOneKind, watchedByKind } from './split-conditions.ts';

const program = ({
  sends = 'entry@b(c, 0, x) :~ put(c, x), books(b)',
  flags = '',
  sold = 'entry(c, 1, x)',
  also = '',
  invariant = '',
}): string => `
role client external
role front {
  ${sends}
  entry@b(c, 1, x) :~ buy(c, x), books(b)
}
role books {
  relation paid(x: int)
  relation sold(x: int)
  paid(x) :- entry(_, 0, x)
  persist paid
  receipt@c(x) :~ entry(c, 0, x), paid(x)
  sold(x) :- ${sold}
  persist sold
  bought@c(x) :~ entry(c, 1, x), sold(x)
  ${also}
}
channel put(c: client, x: int): client -> front
channel buy(c: client, x: int): client -> front
channel ask(c: client): client -> books
channel entry(c: client, kind: int, x: int): front -> books ${flags}
channel receipt(x: int): books -> client
channel bought(x: int): books -> client
${invariant}
`;

/**
 * Messages of two kinds under one name, `entry(c, 0, x)` and `entry(c, 1, x)`, get a channel each, where each kind has readers of
 * its own. Nothing else ties those readers together, so they may then run apart, each spread by a key of its own.
 *
 * A reader that takes every message, or asks for the absence of any, would see half of them.
 */
export const splitMessage: ProgramRule = programRule({
  name: 'normalize/split-message',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a message is on its way, arrives and is lost as before, under a name that says what its readers ask of it anyway',
  choose: splits,
  where: [watchedByKind, readAsPresent, notOrdered, senderDecides, takesOneKind, sentByKind],
  bounded: boundedSplitMessage,
  // A sender of both kinds is divided in two where `sent-by-kind` declines that it sends one of them, so it stops nothing.
  examples: {
    fires: [
      {
        program: program({ invariant: 'invariant paid: entry(c, 0, x) => put(c, x)' }),
        role: 'front',
      },
      {
        program: program({
          sends: 'entry@b(c, x % 2, x) :~ put(c, x), books(b)',
        }),
        role: 'front',
      },
    ],
    declines: [
      {
        program: program({ invariant: 'invariant told: entry(c, k, x), k < 1 => put(c, x)' }),
        role: 'front',
        condition: 'unwatched',
      },
      {
        program: program({ also: 'bought@c(0) :~ ask(c), !entry(_, 1, _)' }),
        role: 'front',
        condition: 'read-as-present',
      },
      { program: program({ flags: 'ordered' }), role: 'front', condition: 'keeps-order' },
      {
        program: program({ sends: 'entry@b(c, min<x>, 0) :~ put(c, x), books(b)' }),
        role: 'front',
        condition: 'sender-decides',
      },
      {
        program: program({ sold: 'entry(c, k, x), k < 2' }),
        role: 'front',
        condition: 'takes-one-kind',
      },
    ],
  },
});
