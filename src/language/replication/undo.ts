/**
 * Takes back a command that faults after its first tick, with the template `std/undo.ir`.
 *
 * The trial (trial.ts) is cheaper, but sees only the tick of an input. Here the role's own clauses
 * skip their faulty valuations and report them, and the template decides what is kept and sent.
 */

import { at } from '../../base/assert.ts';
import { holds, now, send, variables, wildcardsFor } from '../ir/build.ts';
import type { Clause } from '../ir/clause.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import type { Program, Role } from '../ir/program.ts';
import { outboundChannels } from '../ir/schema.ts';
import type { Expansion, Module } from './expansion.ts';
import { addressedColumns, divertSends, onceChannels } from './once.ts';
import { copyName, namesOf, type Row } from './rows.ts';
import { isCarried, relationOf, rowOf, separateCarried } from './state.ts';
import { faultsOf, partialIn, rejection, withoutFaults } from './trial.ts';

/** Checks whether a partial operation can be evaluated in a tick that the trial does not see. */
export function canFaultLate(program: Program, role: Role): boolean {
  // An expiry is an event, but no input. The trial sees nothing that follows from it.
  const clauses = role.clauses.map((clause) => ({
    ...clause,
    body: clause.body.filter(({ kind }) => kind !== 'expired'),
  }));
  const events = eventRelations(program, { ...role, clauses });
  return clauses.some(
    (each) => partialIn(program, each).length > 0 && !isEventClause(each, events),
  );
}

/** Adds the undo log. A `once` request that is taken back is answered on the channel `error`. */
export function addUndo(expansion: Expansion, role: string, template: Module, error: string): void {
  const { program } = expansion;
  const faulty = expansion.addRelation(role, 'faulty', []);
  const total = (clause: Clause): readonly Clause[] =>
    partialIn(program, clause).length === 0
      ? [clause]
      : [withoutFaults(program, clause), ...faultsOf(program, clause, faulty)];
  expansion.change(role, ({ clauses }) => ({ clauses: clauses.flatMap(total) }));

  const existing: Record<string, string> = { server: role, faulty };
  const state = divertState(expansion, role, existing);
  const messages = divertMessages(expansion, role, existing);
  const requests = onceChannels(program, role);
  const [first] = requests;
  const row: Row = { name: 'request', columns: first?.columns.slice(0, 2) ?? [], key: [] };
  const instance = expansion.instantiate(template, {
    existing,
    rows: { Row: state, Message: messages, Caller: first === undefined ? [] : [row] },
  });
  if (first === undefined) return;

  const caller = variables(['c', 'id']);
  const calls = requests.map(({ name, columns }) => {
    const request = holds(name, [...caller, ...wildcardsFor(columns.slice(2))]);
    return now(instance(copyName('calls', row)), caller, [request]);
  });
  const fails = holds(instance(copyName('fails', row)), caller);
  expansion.addClauses(role, [...calls, rejection(error, [fails])]);
}

/** Makes the `:+` clauses derive the port `coming`. Binds the ports of the state in `existing`. */
function divertState(expansion: Expansion, role: string, existing: Record<string, string>): Row[] {
  const old = expansion.role(role);
  const carried = namesOf(old.relations).filter((name) => isCarried(old, name));
  return carried.map((name) => {
    const isDerived = old.clauses.some(
      ({ kind, head }) => kind === 'now' && head.relation === name,
    );
    const live = (isDerived && separateCarried(expansion, role, name)) || name;
    const row = rowOf(relationOf(expansion.role(role), live));
    const coming = expansion.addStandIn(role, 'coming', live, row.columns);
    const diverted = (clause: Clause): Clause =>
      clause.kind === 'next' && clause.head.relation === live
        ? { ...clause, kind: 'now', head: { ...clause.head, relation: coming }, written: 'clause' }
        : clause;
    expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(diverted) }));
    existing[copyName('live', row)] = live;
    existing[copyName('coming', row)] = coming;
    return row;
  });
}

/** Makes the role send only what the template releases. Binds the ports of messages in `existing`. */
function divertMessages(
  expansion: Expansion,
  role: string,
  existing: Record<string, string>,
): Row[] {
  const events = eventRelations(expansion.program, expansion.role(role));
  return outboundChannels(expansion.program, role).map((channel) => {
    const { name } = channel;
    const row = { name, columns: addressedColumns(channel, channel.to), key: [] };
    const port = (prefix: string): string => {
      const relation = expansion.addStandIn(role, prefix, name, row.columns);
      existing[copyName(prefix, row)] = relation;
      return relation;
    };
    divertSends(expansion, role, name, port('onEvent'), (clause) => isEventClause(clause, events));
    divertSends(expansion, role, name, port('onState'));
    const args = variables(namesOf(row.columns));
    const release = send(name, at(args, 0), args.slice(1), [holds(port('released'), args)]);
    expansion.addClauses(role, [release]);
    return row;
  });
}
