/**
 * Infers the properties of all streams, by abstract interpretation of the dataflow across roles.
 * The kinds follow the CALM theorem (Hellerstein and Alvaro, "Keeping CALM", CACM 2020), and the
 * growth of columns follows Bloom^L (Conway et al., SoCC 2012).
 */

import { at } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { stronglyConnected } from '../../../base/graph.ts';
import { memoized } from '../../../base/memoized.ts';
import { variablesOf } from '../../ir/expression.ts';
import { membersOf } from '../../ir/size.ts';
import { isPerMessage } from './batching.ts';
import { type ClauseProperties, clauseProperties, withoutFlush } from './clause-flow.ts';
import { type Dataflow, isLatticeColumn, type Producer, type Stream } from './dataflow.ts';
import { gossipCause } from './gossip-cause.ts';
import { type Growth, joinGrowth, mergeGrowth } from './growth.ts';
import { asWritten, withElements } from './lists.ts';
import { hasHomePartition, mentionsMe } from './placement.ts';
import {
  type Cause,
  type Properties,
  remedies,
  type StreamKind,
  streamKinds,
} from './properties.ts';
import { gossipGaps, isCopy } from './replication.ts';

class Streams {
  readonly #flow: Dataflow;
  readonly #streams = new Map<Stream, Properties>();
  readonly #clauses = new Map<Producer, ClauseProperties>();

  constructor(flow: Dataflow) {
    this.#flow = flow;
    for (const { nodes, cyclic } of stronglyConnected(flow.streams, flow.sourcesOf)) {
      let changed: boolean;
      do {
        changed = false;
        for (const stream of nodes) if (this.#update(stream)) changed = true;
      } while (changed && cyclic);
    }
  }

  readonly of = (stream: Stream): Properties => {
    const isTransient = !stream.isPersisted && stream.initial.length + stream.retainers.length > 0;
    const kind = stream.isEvent || isTransient ? 'events' : 'constant';
    return (
      this.#streams.get(stream) ?? { kind, columns: stream.columns.map(() => 'fixed'), causes: [] }
    );
  };

  /** Returns undefined for a clause that only copies state between replicas. */
  ofClause(producer: Producer): ClauseProperties | undefined {
    return this.#clauses.get(producer);
  }

  /** Recomputes the properties of a stream. Returns true if they changed. */
  #update(stream: Stream): boolean {
    const before = this.of(stream);
    // Later causes would only be echoes of the first ones around a cycle.
    if (before.kind === 'racing') return false;
    const parts = this.#contributors(stream).map((producer) => {
      const simplified = withoutFlush(this.#flow, withElements(producer));
      const derived = clauseProperties(this.#flow, simplified, this.of);
      this.#clauses.set(producer, derived);
      return this.#blamed(producer, this.#stored(producer, derived));
    });
    const after = this.#merged(stream, [before, ...parts]);
    this.#streams.set(stream, after);
    return `${before.kind} ${before.columns}` !== `${after.kind} ${after.columns}`;
  }

  /** If every new fact reaches every replica, the timing of further copies cannot matter. */
  readonly #contributors = memoized((stream: Stream): readonly Producer[] => {
    const flow = this.#flow;
    const { isPersisted, producers, initial } = stream;
    const writes = producers.filter((each) => !isPersisted || !isCopy(flow, each));
    const hasCopies = writes.length < producers.length;
    const readsEvent = (write: Producer) => flow.readBy(write).some(({ isEvent }) => isEvent);
    if (!hasCopies || !writes.some(readsEvent)) return producers;
    const mayDiverge = initial.flat().some(mentionsMe) || !hasHomePartition(flow, stream);
    return mayDiverge || gossipGaps(flow, stream).length > 0 ? producers : writes;
  });

  /** The timing of a copy matters only because gossip has a gap, so the gap is the cause. */
  #blamed(producer: Producer, stored: Properties): Properties {
    const flow = this.#flow;
    const { target, role } = producer;
    const isReplicated = target.isPersisted && membersOf(flow.program, role.name) > 1;
    if (stored.kind !== 'racing' || !isReplicated || !isCopy(flow, producer)) return stored;
    const causes = gossipGaps(flow, target).map((gap) => gossipCause(flow, gap));
    return causes.length > 0 ? { ...stored, causes } : stored;
  }

  /** Accounts for what happens to a derived fact: a send or a store makes it irrevocable. */
  #stored(producer: Producer, derived: Properties): Properties {
    const { clause, target } = producer;
    const { kind, columns } = derived;
    const isCarried = target.isPersisted || target.retainers.length > 0 || clause.kind === 'next';
    const isRevocable = !isCarried && clause.kind === 'now' && kind !== 'events';
    if (kind === 'racing' || isRevocable) return derived;
    if (kind === 'settling' || (kind === 'reads' && isCarried))
      return { ...derived, kind: 'racing' };
    const routed = target.channel?.route.flatMap(variablesOf) ?? [];
    // A moving column is exposed if its intermediate values leave a trace that no merge erases.
    const exposed = target.columns.find(({ name, type }, column) => {
      const growth = columns[column];
      if (growth === 'fixed') return false;
      if (isCarried || isLatticeColumn(target, column)) return growth !== mergeGrowth(type);
      return growth === 'mixed' || target.role.external || routed.includes(name);
    });
    if (exposed !== undefined)
      return { kind: 'racing', columns, causes: [this.#exposure(producer, exposed.name)] };
    if (clause.kind === 'send') return { ...derived, kind: kind === 'reads' ? kind : 'events' };
    const grows = kind === 'constant' ? clause.kind === 'next' : target.isPersisted;
    return grows ? { ...derived, kind: 'growing' } : derived;
  }

  #exposure(producer: Producer, column: string): Cause {
    const reads = this.#flow.readBy(producer).flatMap((each) => asWritten(this.#flow, each));
    const { name } =
      reads.find((each) => this.of(each).columns.some((growth) => growth !== 'fixed')) ??
      reads.at(-1) ??
      producer.target;
    const verb = producer.clause.kind === 'send' ? 'sends' : 'keeps';
    return {
      clause: producer.clause.id,
      sensitiveTo: 'order',
      text: `it ${verb} each intermediate value of \`${column}\` while \`${name}\` changes`,
      remedies: [remedies.threshold(name), remedies.seal(name)],
    };
  }

  /** Returns the properties of the union of several streams, whose lattice columns are merged. */
  #merged(stream: Stream, parts: readonly Properties[]): Properties {
    const has = (kind: StreamKind): boolean => parts.some((each) => each.kind === kind);
    // `streamKinds` lists the kinds from the best to the worst.
    const worst = (Object.keys(streamKinds) as StreamKind[]).findLast(has) ?? 'constant';
    const worstFirst = [...parts.filter(({ kind }) => kind === worst), ...parts];
    const allCauses = worstFirst.flatMap(({ causes }) => causes);
    const byClause = groupBy(allCauses, ({ clause }) => clause);
    const causes = Array.from(byClause.values(), (group) => at(group, 0));
    const joined = stream.columns.map((_, column) =>
      parts.map(({ columns }) => columns[column] ?? 'fixed').reduce(joinGrowth),
    );
    const key = [...joined.keys()].filter((column) => !isLatticeColumn(stream, column));
    const columns = joined.map((growth, column): Growth => {
      if (key.includes(column) || worst === 'constant') return growth;
      if (key.some((each) => joined[each] !== 'fixed')) return 'mixed';
      const isSingle =
        growth === 'fixed' &&
        (isPerMessage(this.#flow, stream) || this.#flow.determined(stream, key).has(column));
      return isSingle ? growth : joinGrowth(growth, mergeGrowth(stream.columns[column]?.type));
    });
    const clashes = (worst === 'reads' && !stream.isEvent) || (has('settling') && has('events'));
    return { kind: clashes ? 'racing' : worst, columns, causes };
  }
}

export const streamsOf: (flow: Dataflow) => Streams = memoized(
  (flow: Dataflow) => new Streams(flow),
);
