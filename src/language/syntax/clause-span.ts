/** Finds the place in the user's text that a clause stands for. */

import { locationOf } from '../../base/linked-source.ts';
import type { Span } from '../../base/source.ts';
import type { Clause } from '../ir/clause.ts';
import { channelNamed } from '../ir/schema.ts';
import type { Checked } from './load.ts';

/** A template that sends one of the user's messages stands for the declaration of that channel. */
export function spanOfClause(
  { source, spans, written }: Checked,
  { id, head: { relation } }: Clause,
): Span | undefined {
  const span = spans.clause(id);
  const channel = channelNamed(written, relation) && spans.channel(relation);
  const fileOf = (each: Span): string => locationOf(source, each).name;
  return span && channel && fileOf(span) !== fileOf(channel) ? channel : span;
}
