/** The whole-program pass `normalize/slow-path`. */

import { readsOf } from '../../../src/language/ir/clause.ts';
import { roleNamed } from '../../../src/language/ir/schema.ts';
import {
  type Examples,
  type PassCondition,
  type PassRule,
  passRule,
} from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { proposeSlowPaths, type SlowPathChange } from './match.ts';

/** The least share of the messages that must carry the most frequent value of a shared column. */
const STEADY_SHARE_MIN = 0.5;

/** Cost condition: the channel is busy, and most of its messages take the fast path. */
const mostlyFast: PassCondition<SlowPathChange> = {
  name: 'mostly-fast',
  holds: ({ before, change: { witness, columns }, facts }) => {
    const { role, channel, shared } = witness;
    const clauses = roleNamed(before, role)?.clauses ?? [];
    const readers = clauses.filter((each) => readsOf(each).includes(channel));
    // A rare message that writes to the state of busy ones must be partitioned with them.
    const written = readers.flatMap(({ kind, head }) =>
      kind === 'send' || head.relation === shared ? [] : head.relation,
    );
    const related = clauses.filter(
      (clause) => readers.includes(clause) || written.includes(clause.head.relation),
    );
    const isBusy = related.some(({ id }) => (facts.rate(role, id) ?? 1) > 0);
    if (!isBusy) return no(`\`${channel}\` carries too few messages to be partitioned`);
    const isSteady = columns.every(
      (column) => (facts.topValueShare(channel, column) ?? 1) >= STEADY_SHARE_MIN,
    );
    return isSteady ? yes() : no(`most \`${channel}\` messages change \`${shared}\``);
  },
};

const program = ({ kept = 'persist terms', flags = '', also = '' }): string => `
role client external
role front {
  raise@s(n) :~ up(n), server(s)
  put@s(c, k, n) :~ write(c, k, n), server(s)
}
role server {
  durable relation terms(n: int)
  durable relation cell(k: int, n: int)
  terms(n) :- raise(n)
  terms(n) :- put(_, _, n)
  term(max<n>) :- terms(n)
  ${kept}
  cell(k, n) :- put(_, k, n), term(n)
  persist cell
  stored@c(k, n) :~ put(c, k, n), term(n)
  refused@c(k, m) :~ put(c, k, n), term(m), n < m
  listed@c(k, n) :~ raise(_), cell(k, n), client(c)
  ${also}
}
channel up(n: int): client -> front
channel write(c: client, k: int, n: int): client -> front
channel raise(n: int): front -> server
channel put(c: client, k: int, n: int): front -> server ${flags}
channel stored(k: int, n: int): server -> client
channel refused(k: int, m: int): server -> client
channel listed(k: int, n: int): server -> client
`;

const rejected = (changes: Parameters<typeof program>[0]): Examples['rejects'][number] => ({
  program: program(changes),
  role: 'server',
  condition: 'certificate',
});

/**
 * Separates the two effects of a message that does keyed work and also raises a shared maximum, as
 * `accept` does in textbook Paxos.
 *
 *     before   terms(n) :- put(_, _, n)
 *              cell(k, n) :- put(_, k, n), term(n)
 *
 *     after    putReady(c, k, n) :- put(c, k, n), terms(n)
 *              putRaises@me(n) :~ put(c, k, n), !putReady(c, k, n)
 *              terms(n) :- putRaises(n)
 *              cell(k, n) :- putReady(_, k, n), term(n)
 *
 * A message that is not ready waits in `putWaiting`, and is handled in the tick that raises `terms`.
 * The shared state then depends on no keyed message, so `partition/partial` can replicate it. Only
 * the slow path needs a barrier round.
 *
 * The certificate checker is the side condition (docs/explanations/arguments.md#slow-paths). It
 * excludes:
 *
 * - a maximum that can fall, because a late request would raise it without a message;
 * - a maximum that rises in a tick without input, in which the original can take no message;
 * - an `ordered` channel, because a message on the fast path overtakes a waiting one;
 * - a channel that never duplicates, if a waiting message is on disk and may be handled twice.
 */
export const slowPath: PassRule = passRule({
  name: 'normalize/slow-path',
  cites: [],
  theorem:
    'a message that waits until the shared state covers it is only delayed, and it is handled in the tick in which it would have raised that state',
  choose: proposeSlowPaths,
  where: [mostlyFast],
  witness: ({ change }) => change.witness,
  // No counterexample: `mostly-fast` is a cost condition.
  examples: {
    fires: [
      { program: program({}), role: 'server' },
      { program: program({ kept: 'terms(n) :+ term(n)' }), role: 'server' },
      { program: program({ kept: 'persist terms(n) until term(m), n < m' }), role: 'server' },
    ],
    rejects: [
      rejected({ kept: 'terms(n) :+ term(n), !raise(_)' }),
      rejected({ also: 'terms(n + 1) :+ raise(n)' }),
      rejected({ flags: 'ordered' }),
      rejected({ flags: 'lossy' }),
    ],
  },
});
