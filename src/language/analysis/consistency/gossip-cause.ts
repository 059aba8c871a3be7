/** Explains a gap in gossip, by looking for one change of the program that closes it. */

import { reachable } from '../../../base/graph.ts';
import { replaceClause } from '../../ir/edit.ts';
import { printExpression } from '../../ir/print/expression.ts';
import type { Program } from '../../ir/program.ts';
import { type Dataflow, dataflowOf, type Producer, type Stream } from './dataflow.ts';
import { isEnumeration } from './lists.ts';
import { type Cause, remedies } from './properties.ts';
import { gossipGaps, isCopy } from './replication.ts';

/** Each suspect costs another analysis of the gossip. */
const suspectsMax = 4;

/** Something that may stop gossip, and the program without it. */
interface Suspect {
  readonly clause: string;
  readonly text: string;
  readonly without: Program;
}

/** Returns the cause for a clause whose facts may not reach every member. */
export function gossipCause(flow: Dataflow, { clause, target }: Producer): Cause {
  const { name, role } = target;
  // Replicas also diverge through partitions and initial facts, for which gossip is not to blame.
  const isGap = gapsIn(flow, target).includes(clause.id);
  const copies = target.producers.filter((each) => isGap && isCopy(flow, each));
  const path = reachable(copies, (each) =>
    flow.readBy(each).flatMap(({ isPersisted, producers }) => (isPersisted ? [] : producers)),
  );
  const suspects = [
    ...[...path].flatMap((each) => losses(flow.program, each)),
    ...[...path].flatMap((each) => filters(flow.program, each)),
  ];
  // The culprit is the first suspect without which the gap closes.
  const culprit = suspects
    .slice(0, suspectsMax)
    .find(({ without }) => !gapsIn(dataflowOf(without), target).includes(clause.id));
  const detail = culprit ? `: ${culprit.text}` : '';
  return {
    clause: culprit?.clause ?? clause.id,
    sensitiveTo: 'order',
    text:
      copies.length === 0
        ? `what it adds to \`${name}\` may never reach every \`${role.name}\`, so reads need not converge`
        : `gossip is not shown to bring every write of \`${name}\` to every \`${role.name}\`${detail}`,
    remedies: [remedies.gossip(name)],
  };
}

function gapsIn(flow: Dataflow, { role, name }: Stream): readonly string[] {
  return gossipGaps(flow, flow.at(role, name)).map(({ clause }) => clause.id);
}

function losses(program: Program, { clause, target: { channel } }: Producer): readonly Suspect[] {
  if (!channel?.flags.lossy) return [];
  const channels = program.channels.map((each) =>
    each === channel ? { ...each, flags: { ...each.flags, lossy: false } } : each,
  );
  const text = `the channel \`${channel.name}\` may lose messages`;
  return [{ clause: clause.id, text, without: { ...program, channels } }];
}

function filters(program: Program, { clause, target }: Producer): readonly Suspect[] {
  if (isEnumeration(target)) return [];
  return clause.body.flatMap((literal, index) => {
    if (literal.kind !== 'condition') return [];
    const body = clause.body.toSpliced(index, 1);
    const text = `\`${printExpression(literal.expression)}\` restricts it`;
    return [
      { clause: clause.id, text, without: replaceClause(program, clause, [{ ...clause, body }]) },
    ];
  });
}
