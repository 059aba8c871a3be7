/**
 * Messages that a role sends to its own member. The original receives one only after the sending
 * step is complete and on disk. Another process could act on it before that, and a crash could then
 * undo its cause (docs/explanations/arguments.md#messages-to-the-own-member).
 */

import { reachable } from '../../base/graph.ts';
import type { Clause } from '../../language/ir/clause.ts';
import type { Expression } from '../../language/ir/expression.ts';
import type { Channel, Program, Role } from '../../language/ir/program.ts';
import { baseRole, channelNamed, roleNamed } from '../../language/ir/schema.ts';
import { imagesOf, type Step, subjectOf } from './rewrite.ts';
import { usesRelation } from './tick.ts';

/** Leaves the step open if a process with a disk can cause a message to another part of the role. */
export function ownMessagesStay(step: Step): void {
  const { before, after, proof, witness } = step;
  const subject = subjectOf(step);
  const images = imagesOf(step, subject);
  const receivers = (role: Role): readonly Role[] =>
    channelsToSelf(after, role).flatMap(({ to }) => roleNamed(after, to) ?? []);
  for (const writer of images.filter(hasDisk)) {
    for (const sender of reachable([writer], receivers)) {
      for (const { name, to } of channelsToSelf(after, sender)) {
        if (channelNamed(before, name)?.to !== subject.name) continue;
        // Partitioning proves that a partition's own messages return to it.
        const returns =
          writer.parts === null || (sender === writer && witness.argument.kind === 'partition');
        if ((to === writer.name && returns) || waitsForRound(step, name)) continue;
        proof.leaveOpen(
          `\`${to}\` may receive \`${name}\` before its cause is on the disk of \`${writer.name}\``,
        );
      }
    }
  }
}

/**
 * Checks whether the channel is a replicated input of barrier rounds. Its messages then take effect
 * only after every partition has confirmed a lock, and so has flushed the tick that sent them. A
 * locked partition could send one later only if a delay expired, which the protocol excludes.
 */
function waitsForRound({ witness: { argument } }: Step, channel: string): boolean {
  if (argument.kind !== 'protocol' || argument.stream !== null) return false;
  const payloads = argument.barrier?.payloads ?? [];
  return payloads.some(({ kind, of }) => kind === 'input' && of === channel);
}

export function hasDisk(role: Role): boolean {
  return role.relations.some(({ name, durable }) => durable && usesRelation(role, name));
}

/** Returns the channels on which a role may send to its own member. */
function channelsToSelf(program: Program, role: Role): readonly Channel[] {
  return role.clauses
    .filter((clause) => clause.kind === 'send' && !skipsSelf(clause))
    .flatMap(({ head }) => channelNamed(program, head.relation) ?? [])
    .filter(({ to }) => baseRole(program, to) === baseRole(program, role.name));
}

/** Checks whether the body has the test `to != me`, where `to` is the receiver. */
function skipsSelf({ head: { destination }, body }: Clause): boolean {
  const isPair = (to: Expression, self: Expression): boolean =>
    self.kind === 'me' &&
    to.kind === 'variable' &&
    destination?.kind === 'variable' &&
    to.name === destination.name;
  return body.some((literal) => {
    if (literal.kind !== 'condition' || literal.expression.kind !== 'binary') return false;
    const { operator, left, right } = literal.expression;
    return operator === '!=' && (isPair(left, right) || isPair(right, left));
  });
}
