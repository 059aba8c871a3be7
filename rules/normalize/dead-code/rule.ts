/** The equation rule `normalize/dead-code`. */

import { readsOf } from '../../../src/ir/clause.ts';
import { isSilent, withoutDeadCode } from '../../../src/ir/dead-code.ts';
import { inboundChannels } from '../../../src/ir/schema.ts';
import {
  type EquationRule,
  equation,
  type Respelling,
  type Site,
} from '../../../src/rewrite/rule.ts';

function* removeDeadCode({ view: { program, role } }: Site): Iterable<Respelling> {
  const read = new Set(role.clauses.flatMap(readsOf));
  const silent = inboundChannels(program, role.name)
    .filter((channel) => read.has(channel.name) && isSilent(program, channel))
    .map(({ name }) => name);
  const { clauses } = withoutDeadCode(program, role, silent);
  const changed = role.clauses.filter((clause) => !clauses.includes(clause));
  if (changed.length === 0 || clauses.length === 0) return;
  const heads = [...new Set(changed.map(({ head }) => `\`${head.relation}\``))];
  yield {
    clauses,
    argument: { kind: 'dead-code', role: role.name, silent },
    summary: `removes dead code from the clauses of ${heads.join(', ')}`,
  };
}

const program = (clauses: string, rest = ''): string => `
role client external
role server {
  ${clauses}
  ok@c(x) :~ put(c, x)
}
channel put(c: client, x: int): client -> server
channel ok(x: int): server -> client
${rest}
`;

const stored = 'relation seen(x: int)  seen(x) :- put(_, x)  persist seen';

/**
 * Removes the clauses that can never fire, and the relations that nothing observes. Such code can
 * tie a role together although it has no effect.
 *
 *     before   storage(v) :- store(_, _, v)
 *              persist storage
 *              vote@l(id) :~ store(l, id, _)
 *     after    vote@l(id) :~ store(l, id, _)
 *
 * A clause never fires if it needs a constant condition that is false, a channel without a sender,
 * or a relation that only such clauses derive. A relation is observed if a message, a durable
 * relation or an invariant depends on it.
 */
export const deadCode: EquationRule = equation({
  name: 'normalize/dead-code',
  cites: [],
  law: 'a clause that derives nothing, or nothing observable, can be left out',
  rewrites: [],
  respell: removeDeadCode,
  examples: {
    fires: [
      program(stored),
      program(
        'relation n(i: int)  init n(0)  n(i + 1) :+ n(i), put(_, _)  n(i) :+ n(i), !put(_, _)',
      ),
      program('ok@c(0) :~ put(c, _), debug == 1', 'param debug = 0'),
      program(
        'relation off()  off() :- stop()  persist off  ok@c(0) :~ put(c, _), !off()',
        'channel stop(): server -> server',
      ),
    ].map((text) => ({ program: text, role: 'server' })),
    rejects: [
      { program: program(`durable ${stored}`), role: 'server', condition: 'it is not on disk' },
      {
        program: program(stored, 'invariant asked: seen(x) => put(_, x)'),
        role: 'server',
        condition: 'no invariant refers to it',
      },
      {
        program: program('ok@c(0) :~ put(c, _), debug == 1', 'param debug = 1'),
        role: 'server',
        condition: 'the condition is false',
      },
    ],
  },
});
