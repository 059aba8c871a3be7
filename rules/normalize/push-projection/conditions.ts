/** The side conditions specific to `normalize/push-projection`. */

import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { duplicateInsensitive } from '../../../src/language/analysis/delivery.ts';
import {
  inferDependencies,
  termsOf,
} from '../../../src/language/analysis/dependencies/inference.ts';
import { eventClause } from '../../../src/language/analysis/events.ts';
import { variablesOf } from '../../../src/language/ir/expression.ts';
import type { Channel, Program } from '../../../src/language/ir/program.ts';
import { baseRole } from '../../../src/language/ir/schema.ts';
import type { PassCondition } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import {
  changedChannel,
  columnArguments,
  type LocatedClause,
} from '../../shared/channel/channel-use.ts';
import { unwatchedAtoms } from '../../shared/channel/conditions.ts';
import type { Projection } from './match.ts';

/** No invariant refers to the dropped column, as `copy(_, x, y) => y == hash(x)` does to `y`. */
export const columnUnwatched: PassCondition<Projection> = unwatchedAtoms(
  ({ channel, columns: [column] }, { relation, args }) =>
    relation === channel && args[column]?.kind !== 'wildcard',
);

/**
 * The column does not separate groups. Without `k`, `copy@n(k, count<x>)` would count all groups
 * together, and a lattice column would merge messages that differed only in `k`. Nor does the column
 * supply groups, as `count<x> default 0 over d(k)` does.
 */
export const keepsGroups: PassCondition<Projection> = {
  name: 'keeps-groups',
  holds: (match) => {
    const [column] = match.change.columns;
    const { channel, senders } = changedChannel(match);
    const rest = channel.columns.filter((_, at) => at !== column);
    const merging = rest.find(({ type }) => type.kind === 'lattice');
    if (merging !== undefined)
      return no(
        `the lattice column \`${merging.name}\` would merge messages that differ in the column`,
      );
    const grouping = senders.find(({ clause }) => {
      const args = columnArguments(clause, channel);
      const folds = clause.head.args.some((arg, at) => arg.kind !== 'plain' && at !== column);
      return args.length === 0 || (folds && args[column]?.kind === 'plain');
    });
    const supplying = senders.find(({ clause }) => {
      const arg = columnArguments(clause, channel)[column];
      return arg?.kind === 'aggregate' && arg.fallback !== null;
    });
    if (supplying !== undefined)
      return no(`\`${supplying.clause.id}\` takes its groups from the default of the column`);
    if (grouping === undefined) return yes();
    return no(`\`${grouping.clause.id}\` groups its facts by the column`);
  },
};

/**
 * Merging messages that differ only in the column is unobservable. On a lossy channel, merging
 * removes a chance to arrive. If the clause sends only new facts, the second message is not sent at
 * all, which a counting reader observes. Nothing merges if the other columns and the destination
 * determine the column.
 */
export const oneMessageEach: PassCondition<Projection> = {
  name: 'one-message-each',
  holds: (match) => {
    const { channel, senders } = changedChannel(match);
    const [column] = match.change.columns;
    const name = channel.columns[column]?.name ?? '';
    if (isDetermined(match.before, channel, senders, column)) {
      return yes();
    }
    if (channel.flags.lossy) {
      return no(
        `messages that differ only in \`${name}\` would merge, and \`${channel.name}\` may lose the merged one`,
      );
    }
    const stateDriven = senders.find(
      ({ role, clause }) => !eventClause(componentOfRole(match.before, role.name), clause),
    );
    if (stateDriven === undefined) return yes();
    if (duplicateInsensitive(match.before, channel).kind !== 'holds') {
      return no(
        `\`${stateDriven.clause.id}\` would send messages that differ only in \`${name}\` once, and the reader can observe that`,
      );
    }
    return yes();
  },
};

/** Whether a message's other columns and destination determine the column, for each sender. */
function isDetermined(
  program: Program,
  channel: Channel,
  senders: readonly LocatedClause[],
  column: number,
): boolean {
  const bases = senders.map(({ role }) => baseRole(program, role.name));
  const closed = senders.map(({ clause }) => columnArguments(clause, channel)[column]);
  const [first] = closed;
  const isClosed = first?.kind === 'plain' && variablesOf(first.value).length === 0;
  if (isClosed && closed.every((each) => JSON.stringify(each) === JSON.stringify(first)))
    return true;
  if (new Set(bases).size !== bases.length) return false;
  const dependencies = inferDependencies(program);
  return senders.every(({ role, clause }) => {
    const component = componentOfRole(program, role.name);
    const { congruence, head, destination } = termsOf(dependencies, component, clause, 'ever');
    const wanted = head[column];
    // An aggregate has one row per group, and an event-triggered clause sends its rows every time.
    if (wanted?.kind === 'aggregate') return eventClause(component, clause);
    if (wanted === undefined || wanted.kind !== 'plain') return false;
    const plain = head.filter(({ kind }, at) => kind === 'plain' && at !== column);
    const known = [
      ...plain.map(({ term }) => term),
      ...(destination === null ? [] : [destination]),
    ];
    return congruence.determinedBy(known)(wanted.term);
  });
}

/**
 * Cost condition: another column is distributed at least as evenly. Otherwise this column may be
 * the best partitioning key for the receiver, and is worth its bytes.
 */
export const keepsPartitioningKey: PassCondition<Projection> = {
  name: 'keeps-spread',
  holds: (match) => {
    const { channel } = changedChannel(match);
    const [column] = match.change.columns;
    const shares = channel.columns.map((_, at) => match.facts.topValueShare(channel.name, at) ?? 1);
    const own = shares[column] ?? 1;
    const rest = shares.filter((_, at) => at !== column);
    if (own >= 1 || Math.min(1, ...rest) <= own) return yes();
    const name = channel.columns[column]?.name ?? '';
    return no(
      `\`${name}\` is a better partitioning key for \`${channel.name}\` than any other column`,
    );
  },
};
