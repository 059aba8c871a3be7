import { type ProgramRule, programRule } from '../../../src/rewrite/rule.ts';
import { fusions } from './fuse.ts';
import { namesApart, oneProcessEach, saidByOne, unaddressedPart } from './fuse-conditions.ts';
import { boundedFuse } from './model.ts';

const program = ({ front = '', back = '', parts = '', route = '', tail = '' }): string => `
role client external
role front {
  passed@me(c, x) :~ put(c, x)
  ok@c(x) :~ done(c, x)
  ${front}
}
role back of front ${parts} {
  relation held(x: int)
  relation total(n: int)
  held(x) :- passed(_, x)
  persist held
  total(count<x>) :- held(x)
  done@b(c, x) :~ passed(c, x), back(b)
  size@c(n) :~ passed(c, _), total(n)
  ${back}
}
channel put(c: client, x: int): client -> front reliable
channel passed(c: client, x: int): front -> back reliable ${route}
channel done(c: client, x: int): back -> front reliable
channel ok(x: int): front -> client reliable
channel size(n: int): front -> client reliable bag
${tail}
`;

/**
 * The way back from a cut: a part of a member runs in the member's own process. That spares a machine and a hop, and the whole can
 * be cut anew where it pays, also across what was the border.
 *
 * A tick of both is a tick of the one that tells and then one of the other, which takes what it was told with its own inputs. While
 * one of them settles the other does too, or has empty ticks that do nothing. What they tell each other besides stays a message.
 * They were one fault domain before, so nothing fails together that didn't; roles that are no parts of one member aren't fused.
 *
 * With `parts 2`, `total(count<x>) :- held(x)` counts what one process has, and fused it would count what both had.
 */
export const fuseRoles: ProgramRule = programRule({
  name: 'normalize/fuse-roles',
  cites: [],
  taken: 'if-cheaper',
  theorem:
    'a tick of the fused role is a tick of each of the two, between which what one tells the other has arrived',
  choose: fusions,
  where: [oneProcessEach, unaddressedPart, namesApart, saidByOne],
  bounded: boundedFuse,
  examples: {
    fires: [{ program: program({}), role: 'front' }],
    declines: [
      {
        program: program({ parts: 'parts 2', route: 'by (x)' }),
        role: 'front',
        condition: 'one-process',
      },
      {
        program: program({
          back: 'size@c(0) :~ ask(c)',
          tail: 'channel ask(c: client): client -> back\nworkload { issue ask(me) to back until size(0) }',
        }),
        role: 'front',
        condition: 'redirectable',
      },
      {
        program: program({ front: 'relation held(x: int)  held(9) :- put(_, _)' }),
        role: 'front',
        condition: 'owns-its-state',
      },
      {
        program: program({ front: 'size@c(1) :~ put(c, _)' }),
        role: 'front',
        condition: 'said-in-one-place',
      },
    ],
  },
});
