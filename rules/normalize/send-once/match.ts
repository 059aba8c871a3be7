/**
 * Finds clauses that resend the same state on every event, and makes them record what they have
 * sent.
 */

import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { eventClause, roleEvents } from '../../../src/language/analysis/events.ts';
import { type Clause, headVariables, type Literal } from '../../../src/language/ir/clause.ts';
import { persistClause } from '../../../src/language/ir/edit.ts';
import { variablesOf } from '../../../src/language/ir/expression.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';
import type { ClauseChange } from '../../shared/channel/channel-use.ts';
import { columnArguments, internalChannels } from '../../shared/channel/channel-use.ts';

/** The clause sends only messages that it has not sent before. */
export interface SendOnce extends ClauseChange {
  /** The new relation that records the messages sent so far. */
  readonly sent: string;
}

export function* proposeSendOnce(program: Program): Iterable<PassProposal<SendOnce>> {
  for (const { channel, senders } of internalChannels(program)) {
    for (const { role, clause } of senders) {
      if (repeatsState(program, role, clause, channel)) {
        yield recordSent(program, role, clause, channel);
      }
    }
  }
}

/**
 * Whether an event triggers the clause, while state alone determines the message and destination.
 */
function repeatsState(program: Program, role: Role, clause: Clause, channel: Channel): boolean {
  const component = componentOfRole(program, role.name);
  const args = columnArguments(clause, channel);
  if (args.length === 0 || !args.every((arg) => arg.kind === 'plain')) return false;
  if (!eventClause(component, clause)) return false;
  const events = roleEvents(component);
  const isState = (literal: Literal): boolean =>
    literal.kind === 'atom' && !events.has(literal.atom.relation);
  const ofState = clause.body.filter(isState);
  const bound = new Set(
    ofState.flatMap((literal) =>
      literal.kind === 'atom' ? literal.atom.args.flatMap(variablesOf) : [],
    ),
  );
  const isRewritten = clause.body.some(
    (literal) =>
      literal.kind === 'negated' && literal.atom.relation.startsWith(`${channel.name}Sent`),
  );
  return (
    ofState.length > 0 && !isRewritten && headVariables(clause).every((name) => bound.has(name))
  );
}

function recordSent(
  program: Program,
  role: Role,
  clause: Clause,
  channel: Channel,
): PassProposal<SendOnce> {
  const sent = freshName(program, `${channel.name}Sent`);
  const relation = {
    name: sent,
    columns: channel.columns,
    dependencies: channel.dependencies,
    durable: false,
  };
  const args = clause.head.args;
  const values = args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : []));
  const notYetSent: Literal = { kind: 'negated', atom: { relation: sent, args: values, at: null } };
  const head = { relation: sent, args, destination: null };
  const added: readonly Clause[] = [
    { id: `${clause.id}Tells`, kind: 'next', head, body: clause.body, written: 'clause' },
    persistClause(`${clause.id}Told`, sent, channel),
  ];
  const clauses = role.clauses.flatMap((each) =>
    each === clause ? [{ ...clause, body: [...clause.body, notYetSent] }, ...added] : [each],
  );
  const roles = program.roles.map((each) =>
    each === role ? { ...role, relations: [...role.relations, relation], clauses } : each,
  );
  return {
    at: role.name,
    change: { channel: channel.name, clause: clause.id, sent },
    after: { ...program, roles },
    summary: `sends each \`${channel.name}\` of ${clause.id} once`,
  };
}
