/**
 * Only the group that has the session of a `once` request stores its reply. If another group sent the
 * reply and it were lost, no retry would ever be answered.
 */

import { repeatUntilStable } from '../../base/collections.ts';
import { type Atom, atomOf, type Clause, defaultAtoms, isMinOrMax } from '../ir/clause.ts';
import { type Expression, variablesOf } from '../ir/expression.ts';
import type { Keys } from '../ir/partition-key.ts';
import { boundBy } from '../ir/pattern.ts';
import type { Program, Role } from '../ir/program.ts';
import { inboundChannels, onceChannels, roleNamed } from '../ir/schema.ts';
import { repliesTo } from './once.ts';

/** The position of the request id in a request. */
const idColumn = 1;

/**
 * Returns why the keys may part a reply from its session, or null. An id that the role has kept since its
 * request stays in the group. One from any other message is *foreign*, unless it routes both.
 */
export function whyRepliesStray(written: Program, role: Role, keys: Keys): string | null {
  const requests = onceChannels(written, role.name);
  const isKeyOf = (channel: string, column: number) => `${keys[channel]}` === `${column}`;
  const isRoutedById = requests.every(({ name }) => isKeyOf(name, idColumn));
  const foreign = new Set<string>();
  for (const { name, from, columns } of inboundChannels(written, role.name)) {
    if (from === role.name) continue;
    for (const [column, { name: columnName }] of columns.entries()) {
      const isOwnId =
        roleNamed(written, from)?.external && (column === idColumn || columnName === 'id');
      if (!isOwnId && !(isRoutedById && isKeyOf(name, column))) foreign.add(`${name} ${column}`);
    }
  }
  repeatUntilStable(foreign, () => {
    for (const clause of role.clauses) {
      for (const column of foreignColumns(clause, foreign)) {
        foreign.add(`${clause.head.relation} ${column}`);
      }
    }
  });
  const stray = requests
    .flatMap((request) => repliesTo(written, request))
    .find(({ channel, id }) => foreign.has(`${channel.name} ${id}`));
  if (stray === undefined) return null;
  return `\`${stray.channel.name}\` may leave from another group than the one with its session. Keep the request in a relation until it is answered, and join the reply with that`;
}

/** Returns the columns of the head whose values no atom of the clause vouches for. */
function foreignColumns(clause: Clause, foreign: ReadonlySet<string>): readonly number[] {
  const { head, body } = clause;
  const positive = body.flatMap((each) => (each.kind === 'negated' ? [] : (atomOf(each) ?? [])));
  const ownIn = (atoms: readonly Atom[]): readonly string[] =>
    atoms.flatMap(({ relation, args }) =>
      args.filter((_, column) => !foreign.has(`${relation} ${column}`)).flatMap(boundBy),
    );
  // The groups of a default come from its `over`, whatever the body has.
  const overs = defaultAtoms(clause);
  const own = new Set(ownIn(overs.length > 0 ? overs : positive));
  const isOwn = (value: Expression): boolean => variablesOf(value).every((name) => own.has(name));
  repeatUntilStable(own, () => {
    for (const each of body) if (each.kind === 'bind' && isOwn(each.value)) own.add(each.variable);
  });
  const areOwn = head.args.flatMap((arg) => {
    if (arg.kind === 'plain') return [isOwn(arg.value)];
    return isMinOrMax(arg) ? arg.of.map(isOwn) : [arg.of.every(isOwn)];
  });
  return [...areOwn.keys()].filter((column) => !areOwn[column]);
}
