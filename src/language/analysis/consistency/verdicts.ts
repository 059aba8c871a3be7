/** The consistency of each output, as far as it follows from the clauses alone (ADR 39). */

import { componentsByNode, reachable } from '../../../base/graph.ts';
import { memoized } from '../../../base/memoized.ts';
import type { Clause } from '../../ir/clause.ts';
import type { Expression } from '../../ir/expression.ts';
import { expressionsOf, headExpressions } from '../../ir/pattern.ts';
import type { Program } from '../../ir/program.ts';
import { membersOf } from '../../ir/size.ts';
import { isAggregating } from '../clause-shape.ts';
import { isAlwaysAnswered } from './answers.ts';
import { type Request, requestOf } from './batching.ts';
import {
  type Dataflow,
  dataflowOf,
  isView,
  listed,
  type Producer,
  positiveAtoms,
  type Stream,
} from './dataflow.ts';
import { gossipCause } from './gossip-cause.ts';
import { hasHomePartition, mentionsMe } from './placement.ts';
import { type Cause, remedies, type StreamKind, streamKinds } from './properties.ts';
import { gossipGaps } from './replication.ts';
import { streamsOf } from './streams.ts';
import { hasSubterm } from './terms.ts';

export interface StaticVerdict {
  readonly channel: string;
  readonly consistency: 'confluent' | 'convergent' | 'unknown';
  readonly reason: string;
  /** What stands in the way of a verdict. It is empty unless the consistency is `unknown`. */
  readonly causes: readonly Cause[];
}

/** Returns a verdict for each channel to clients. It needs neither the solver nor a run. */
export const staticVerdicts: (program: Program) => readonly StaticVerdict[] = memoized(
  (program) => {
    const flow = dataflowOf(program);
    return flow.outputs.map((output) => verdictOf(flow, output));
  },
);

function verdictOf(flow: Dataflow, output: Stream): StaticVerdict {
  const streams = streamsOf(flow);
  const { kind, causes: races } = streams.of(output);
  const channel = output.name;
  const readers = readersBehind(flow, output);
  const snapshots = readers.flatMap((each) => streams.ofClause(each)?.snapshots ?? []);
  let causes: readonly Cause[];
  if (kind === 'racing') causes = races;
  else if (kind === 'events') causes = repetitions(flow, output);
  else {
    causes = [
      ...unanswered(flow, output),
      ...divergences(flow, snapshots),
      ...endlessGrowth(flow, snapshots),
    ];
  }
  if (causes[0] !== undefined)
    return { channel, consistency: 'unknown', reason: causes[0].text, causes };
  if (kind === 'reads') {
    const reason = `answers every request from converging state (${listed(snapshots)}), and may be stale`;
    return { channel, consistency: 'convergent', reason, causes };
  }
  const upstream = [...reachable([output], flow.sourcesOf)];
  const sealed = upstream
    .flatMap(({ producers }) => producers)
    .flatMap((each) => streams.ofClause(each)?.sealed ?? []);
  const inputs = upstream.filter(({ isInput }) => isInput);
  const monotone = inputs.length > 0 ? `is monotone in ${listed(inputs)}` : 'depends on no input';
  const reason =
    sealed.length > 0 ? `waits for a seal before it reads ${listed(sealed)}` : monotone;
  return { channel, consistency: 'confluent', reason, causes };
}

/** Returns the clauses that look at state on the way from a request to the output. */
function readersBehind(flow: Dataflow, output: Stream): readonly Producer[] {
  const streams = streamsOf(flow);
  const path = reachable([output], (each) =>
    flow.sourcesOf(each).filter((source) => streams.of(source).kind === 'reads'),
  );
  return [...path]
    .flatMap(({ producers }) => producers)
    .filter((each) => streams.ofClause(each)?.snapshots.length);
}

/** A `bag` counts repeats, so each fact must answer its own message, which must arrive once. */
function repetitions(flow: Dataflow, { channel, producers }: Stream): readonly Cause[] {
  if (!channel?.flags.bag) return [];
  const determinesMessage = ({ channel: input, copies }: Request): boolean => {
    const copied = copies.filter((column) => column !== null);
    return flow.determined(input, copied).size === input.columns.length;
  };
  const isOnce = (producer: Producer): boolean => {
    const request = requestOf(flow, producer);
    if (!request?.channel.isInput || request.channel.channel?.flags.duplicating) return false;
    return producers.length === 1 && determinesMessage(request);
  };
  return producers
    .filter((each) => !isOnce(each))
    .map(({ clause }) => ({
      clause: clause.id,
      sensitiveTo: 'duplication',
      text: 'it may send a fact several times, and a `bag` counts each',
      remedies: [],
    }));
}

function unanswered(flow: Dataflow, output: Stream): readonly Cause[] {
  const streams = streamsOf(flow);
  const isRead = (stream: Stream): boolean => streams.of(stream).kind === 'reads';
  // A clause that continues a read is covered by the one that starts it.
  const continuesRead = ({ role, clause }: Producer): boolean =>
    positiveAtoms(clause).some(({ relation }) => isRead(flow.at(role, relation)));
  const starts = readersBehind(flow, output).filter((each) => !continuesRead(each));
  return starts.flatMap((reader) => {
    // Outputs such as `found` and `notFound` answer a request together.
    const partial = flow.outputs
      .filter(isRead)
      .filter((each) => !isAlwaysAnswered(flow, reader, [each]));
    if (!partial.includes(output) || isAlwaysAnswered(flow, reader, partial)) return [];
    const answer = remedies.answer(requestOf(flow, reader)?.channel.name ?? '');
    return (streams.ofClause(reader)?.causes ?? []).map((cause) => ({
      ...cause,
      remedies: [...cause.remedies, answer],
    }));
  });
}

/** Returns the clauses because of which replicas may end with different facts in `state`. */
function divergences(flow: Dataflow, state: readonly Stream[]): readonly Cause[] {
  // A local stream is computed from other state, and receives no events of its own.
  const isLocal = (stream: Stream): boolean =>
    isView(stream) ||
    flow.sourcesOf(stream).every((each) => streamsOf(flow).of(each).kind !== 'events');
  const dependsOnMember = ({ clause }: Producer): boolean => expressionsOf(clause).some(mentionsMe);
  const gapsOf = (stream: Stream): readonly Producer[] => {
    if (!isLocal(stream) && !hasHomePartition(flow, stream)) return stream.producers;
    if (membersOf(flow.program, stream.role.name) === 1) return [];
    if (stream.initial.flat().some(mentionsMe)) return stream.producers;
    return isLocal(stream) ? stream.producers.filter(dependsOnMember) : gossipGaps(flow, stream);
  };
  const upstream = reachable(state, (each) => (isLocal(each) ? flow.sourcesOf(each) : []));
  return [...upstream].flatMap(gapsOf).map((gap) => gossipCause(flow, gap));
}

/** Returns the clauses that compute new values in a cycle through time, as a clock does. */
function endlessGrowth(flow: Dataflow, state: readonly Stream[]): readonly Cause[] {
  const contributors = ({ producers }: Stream) =>
    producers.filter((each) => streamsOf(flow).ofClause(each));
  const sources = (stream: Stream) => contributors(stream).flatMap((each) => flow.readBy(each));
  const upstream = [...reachable(state, sources)];
  const cycles = componentsByNode(upstream, sources);
  const feedsBack = (producer: Producer): boolean => {
    const cycle = cycles.get(producer.target) ?? [];
    const inCycle = (step: Producer): boolean =>
      flow.readBy(step).some((read) => cycle.includes(read));
    const steps = cycle.flatMap(({ producers }) => producers).filter(inCycle);
    return inCycle(producer) && steps.some(({ clause }) => clause.kind !== 'now');
  };
  return upstream
    .flatMap(contributors)
    .filter((producer) => feedsBack(producer) && inventsValues(producer.clause))
    .map(({ clause, target: { name } }) => ({
      clause: clause.id,
      sensitiveTo: 'order',
      text: `it feeds new values back into \`${name}\`, which may never stop changing`,
      remedies: [remedies.threshold(name)],
    }));
}

function inventsValues(clause: Clause): boolean {
  const computes = (term: Expression): boolean =>
    term.kind === 'binary' ||
    (term.kind === 'call' && !['union', 'min', 'max'].includes(term.function));
  const bound = clause.body.flatMap((each) => (each.kind === 'bind' ? [each.value] : []));
  return (
    isAggregating(clause) ||
    [...headExpressions(clause.head), ...bound].some((each) => hasSubterm(each, computes))
  );
}

export interface StreamReport {
  /** The role that holds the relation or receives the channel. */
  readonly role: string;
  readonly name: string;
  readonly kind: StreamKind;
  /** The columns whose values change as messages arrive, such as lattices and counts. */
  readonly moving: readonly string[];
  /** What the facts that the stream holds over time may depend on. */
  readonly sensitiveTo: readonly Cause['sensitiveTo'][];
  /** All of the above as a phrase. */
  readonly text: string;
}

/** Reports the properties of each relation and channel. */
export const reportStreams: (program: Program) => readonly StreamReport[] = memoized((program) => {
  const flow = dataflowOf(program);
  return flow.streams
    .filter(({ kind }) => kind !== 'members')
    .map((stream) => {
      const { kind, columns, causes } = streamsOf(flow).of(stream);
      const moving = stream.columns
        .filter((_, at) => kind !== 'racing' && columns[at] !== 'fixed')
        .map(({ name }) => name);
      const sensitivities = new Set(causes.map((each) => each.sensitiveTo));
      // A duplicate is a late message, so it matters wherever an event races with other facts.
      if (kind !== 'settling' && racesWithDuplicates(flow, stream, causes)) {
        sensitivities.add('duplication');
      }
      const sensitiveTo = [...sensitivities];
      let text: string = streamKinds[kind];
      if (moving.length > 0) text += `; intermediate values of ${moving.join(', ')} vary`;
      if (sensitiveTo.length > 0) text += `; sensitive to ${sensitiveTo.join(', ')}`;
      return { role: stream.role.name, name: stream.name, kind, moving, sensitiveTo, text };
    });
});

/** Checks whether a duplicating channel reaches a clause in `causes` without being persisted. */
function racesWithDuplicates(flow: Dataflow, stream: Stream, causes: readonly Cause[]): boolean {
  const upstream = [...reachable([stream], flow.sourcesOf)].flatMap(({ producers }) => producers);
  const blamed = upstream.filter(({ clause }) => causes.some((each) => each.clause === clause.id));
  const reads = blamed.flatMap((producer) => flow.readBy(producer));
  const sources = reachable(reads, (read) => (read.isPersisted ? [] : flow.sourcesOf(read)));
  return [...sources].some(({ channel }) => channel?.flags.duplicating);
}
