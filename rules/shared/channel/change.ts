/**
 * The fields that shared side conditions need from a change to a channel. Each pass extends these
 * types in its own `match.ts`.
 */

import { defined } from '../../../src/base/assert.ts';
import type { PassMatch } from '../../../src/rewrite/rule.ts';
import { type ChannelUse, channelUse, type LocatedClause } from './channel-use.ts';

/** A change to one channel. */
export interface ChannelChange {
  readonly channel: string;
}

/** A change to one clause that sends on a channel. */
export interface ClauseChange extends ChannelChange {
  /** The id of the sending clause. */
  readonly clause: string;
}

/** A change that drops or aggregates some columns of a channel. */
export interface ColumnsChange extends ChannelChange {
  /** Zero-based column positions. */
  readonly columns: readonly number[];
}

/** A change that makes the senders of a channel test each message before they send it. */
export interface FilterChange extends ChannelChange {
  /** The names of the channel's columns that the test uses. */
  readonly testedColumns: readonly string[];
}

/** Returns the changed channel with its senders and readers, as they were before the change. */
export function changedChannel({ before, change }: PassMatch<ChannelChange>): ChannelUse {
  const channel = before.channels.find((each) => each.name === change.channel);
  return channelUse(before, defined(channel, 'the changed channel exists'));
}

/** Returns the changed sending clause as it was before the change. */
export function changedSender(match: PassMatch<ClauseChange>): LocatedClause {
  const { change } = match;
  const sender = changedChannel(match).senders.find(({ clause }) => clause.id === change.clause);
  return defined(sender, 'the changed clause exists');
}
