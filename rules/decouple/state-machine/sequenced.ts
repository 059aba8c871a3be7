/**
 * What state-machine decoupling adds to two parts. The staying part takes all messages. What a tick of it has for the
 * moved part, messages included, goes over as one numbered batch, and the moved part takes one whole batch a tick, in
 * order. Nothing waits for anything: the moved part is behind, and everything that reaches it is as far behind.
 */

import { holds, kept, lacks, next, variables } from '../../../src/ir/build.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import type { Channel, Relation } from '../../../src/ir/program.ts';
import type { Construction, Fresh } from '../../../src/rewrite/rule.ts';
import {
  relation,
  type Stream,
  type StreamNames,
  streamChannels,
  streamNames,
  streamRelations,
} from '../../shared/batching/names.ts';
import { sendsBatches } from '../../shared/batching/sender.ts';
import { takesBatches } from '../../shared/batching/taker.ts';
import { renamed } from '../../shared/coordinator/rename.ts';

export interface SequencedParts {
  readonly role: string;
  /** Relations, channels and timers that the moved clauses read and don't derive. */
  readonly inputs: readonly Pick<Relation | Channel, 'name' | 'columns' | 'dependencies'>[];
  readonly moved: readonly Clause[];
}

export interface Sequenced extends Construction {
  /** What the staying part has besides its own clauses. */
  readonly senders: readonly Clause[];
  readonly move: readonly Clause[];
}

export function sequencedParts({ role, inputs, moved }: SequencedParts, fresh: Fresh): Sequenced {
  const crossings = inputs.map(({ name, columns, dependencies }) => {
    const taken = { ...relation(fresh(`${name}Taken`), columns), dependencies };
    return { of: name, news: name, relation: taken };
  });
  const stream: Stream = { role, key: [], crossings };
  const names = streamNames(stream, fresh);
  const senders = [...sendsBatches(names), ...counts(names)];
  const takers = takesBatches(stream, names);
  const reads = new Map(crossings.map((each) => [each.news, each.relation.name]));
  const none = new Map<string, string>();
  return {
    relations: [...streamRelations(stream, names), ...crossings.map((each) => each.relation)],
    channels: streamChannels(stream, names),
    observed: [...senders, ...takers],
    senders,
    move: [...takers, ...moved.map((each) => renamed(each, { reads, disk: none, heads: none }))],
  };
}

/** The number of the last batch is kept until the next one: nobody says when a batch was taken. */
function counts({ crosses, opens, last }: StreamNames): readonly Clause[] {
  const b = variables(['b']);
  return [next(last, b, [holds(opens, b)]), kept(last, b, lacks(crosses, []))];
}
