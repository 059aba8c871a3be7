/**
 * Checks that partitioning does not duplicate messages.
 *
 * With a persistent `r`, the clause `out@c(x) :~ r(x, y)` sends out(1) only for the first of r(1,
 * a) and r(1, b). If `r` is partitioned by `y`, two partitions each send it. This is harmless if
 * the channel tolerates duplicates. Otherwise the message must determine the partitioning key, in
 * the same way in all clauses that send it.
 */

import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import type { Clause } from '../../ir/clause.ts';
import type { Keys } from '../../ir/partition-key.ts';
import type { Channel } from '../../ir/program.ts';
import { channelNamed, roleNamed } from '../../ir/schema.ts';
import { type Component, readsOf } from '../component.ts';
import { duplicateInsensitive } from '../delivery.ts';
import { keyTerm } from '../dependencies/clause-terms.ts';
import { termsOverColumns } from '../dependencies/column-equations.ts';
import { scopeOf, termKey } from '../dependencies/congruence.ts';
import { type Dependencies, inferDependencies, termsOf } from '../dependencies/inference.ts';
import { type Finding, finding, HOLDS, type Question, type Reason, reason } from '../finding.ts';

/**
 * Checks that each channel carries the partitioning key or tolerates duplicates. `absorbed` checks
 * whether the receiver of a channel is insensitive to duplicates. A caller overrides it if the
 * component's program does not contain all readers.
 */
export function messagesFollowKey(
  component: Component,
  policy: Keys,
  dependencies: Dependencies = inferDependencies(component.program),
  absorbed: (channel: Channel) => Finding = (channel) =>
    duplicateInsensitive(component.program, channel),
): Finding {
  const sends = component.clauses.filter((clause) => clause.kind === 'send');
  const byChannel = groupBy(sends, (clause) => clause.head.relation);
  const questions: Question[] = [];
  const reasons: Reason[] = [];
  for (const [channel, clauses] of byChannel) {
    const tolerance = toleratesDuplicates(component, channel, absorbed);
    if (tolerance.kind === 'holds') continue;
    const keys = clauses.map((clause) =>
      keyTermsInMessage(component, clause, policy, dependencies),
    );
    if (agreeOnKey(keys)) continue;
    const text = `two partitions may each send the same \`${channel}\`, because it does not carry the key`;
    if (tolerance.kind === 'open') questions.push(...tolerance.questions);
    else reasons.push(reason('repeats', at(clauses, 0).id, [channel], text));
  }
  return finding(reasons, questions);
}

/** For each element of a key, the terms over a message's columns that compute it. */
type KeyInMessage = readonly ReadonlySet<string>[];

/** Checks that all clauses have a common term for each element of the key. */
function agreeOnKey(keys: readonly KeyInMessage[]): boolean {
  const isInAll = (term: string, element: number): boolean =>
    keys.every((key) => key[element]?.has(term));
  return at(keys, 0).every((terms, element) => [...terms].some((term) => isInAll(term, element)));
}

/** Checks that a channel may duplicate anyway, or that its receiver absorbs duplicates. */
function toleratesDuplicates(
  component: Component,
  name: string,
  absorbed: (channel: Channel) => Finding,
): Finding {
  const channel = channelNamed(component.program, name);
  if (channel === undefined) return finding([reason('repeats', null, [name], 'unknown')]);
  const receiver = roleNamed(component.program, channel.to);
  if (channel.flags.duplicating && receiver?.external !== true) return HOLDS;
  return absorbed(channel);
}

/** The destination counts as an extra last column of the message. */
function keyTermsInMessage(
  component: Component,
  clause: Clause,
  policy: Keys,
  dependencies: Dependencies,
): KeyInMessage {
  const terms = termsOf(dependencies, component, clause, 'ever');
  const { congruence, head, destination } = terms;
  const read = readsOf(component, clause).find((each) => policy[each.relation] !== undefined);
  if (read === undefined) return [];
  const args = terms.arguments(read.atom);
  const keys = (policy[read.relation] ?? []).map((part) => keyTerm(component.program, part, args));
  for (const key of keys) congruence.add(key);
  const sent = head.map(({ kind, term }) => (kind === 'plain' ? term : null));
  const overColumns = termsOverColumns(congruence, [...sent, destination]);
  return keys.map((key) => {
    const known = overColumns.get(congruence.add(key)) ?? [];
    return new Set(known.filter((term) => scopeOf(term) !== 'tick').map(termKey));
  });
}
