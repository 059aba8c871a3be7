/**
 * The table of all diagnostics about program text. Each file in `messages/` defines one or two
 * ranges of codes, and docs/reference/language.md lists them all.
 */

import { defineMessages, type Messages } from '../../base/diagnostic.ts';
import { type GrammarTable, grammarMessages } from './messages/grammar.ts';
import { type NameTable, nameMessages } from './messages/name.ts';
import { type PlacementTable, placementMessages } from './messages/placement.ts';
import { type ReplicationTable, replicationMessages } from './messages/replication.ts';
import { type SpecificationTable, specificationMessages } from './messages/specification.ts';
import { type TimeTable, timeMessages } from './messages/time.ts';
import { type TypeTable, typeMessages } from './messages/type.ts';

export type SyntaxTable = GrammarTable &
  NameTable &
  TypeTable &
  TimeTable &
  PlacementTable &
  SpecificationTable &
  ReplicationTable;

export const syntaxMessages: Messages<SyntaxTable> = defineMessages<SyntaxTable>()({
  ...grammarMessages,
  ...nameMessages,
  ...typeMessages,
  ...timeMessages,
  ...placementMessages,
  ...specificationMessages,
  ...replicationMessages,
});
