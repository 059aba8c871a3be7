/**
 * Takes back a command that faults after its first tick, with the template `std/undo.ir`.
 *
 * The trial (trial.ts) is cheaper, but sees only the tick of an input. Here the role's own clauses
 * skip their faulty valuations and report them, and the template decides what is kept and sent.
 */

import { at } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { holds, now, send, variables } from '../ir/build.ts';
import { type Clause, derivedFrom, readsOf } from '../ir/clause.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import type { Program, Role } from '../ir/program.ts';
import { onceChannels, outboundChannels } from '../ir/schema.ts';
import type { Expansion, Module } from './expansion.ts';
import { type Diverted, divertedMessage, divertMessages } from './messages.ts';
import { copyName, namesOf, type Row } from './rows.ts';
import { isCarried, keptBy, relationOf, rowOf, separateCarried } from './state.ts';
import { faultsOf, partialIn, rejection, requestOn, withoutFaults } from './trial.ts';

/** Checks whether a tick that the trial does not see can fault, or can be followed by endless more. */
export function canFaultLate(program: Program, role: Role): boolean {
  // An expiry is an event, but no input. The trial sees nothing that follows from it.
  const clauses = role.clauses.map((clause) => ({
    ...clause,
    body: clause.body.filter(({ kind }) => kind !== 'expired'),
  }));
  const events = eventRelations(program, { ...role, clauses });
  const late = clauses.filter((each) => !isEventClause(each, events));
  return late.some((each) => partialIn(program, each).length > 0 || canRepeat(late, each));
}

/** Checks whether a `:+` clause feeds its own body with facts that it does not merely keep. */
function canRepeat(clauses: readonly Clause[], clause: Clause): boolean {
  if (clause.kind !== 'next' || keptBy(clause) !== null) return false;
  const local = clauses.filter(({ kind }) => kind !== 'send');
  const effects = reachable([clause.head.relation], (name) => derivedFrom(local, name));
  return readsOf(clause).some((name) => effects.has(name));
}

/** Adds the undo log. A `once` request that is taken back is answered on the channel `error`. */
export function addUndo(expansion: Expansion, role: string, template: Module, error: string): void {
  const { program } = expansion;
  const faulty = expansion.addRelation(role, 'faulty', []);
  const old = expansion.role(role);
  const total = (clause: Clause): readonly Clause[] =>
    partialIn(program, clause).length === 0
      ? [clause]
      : [withoutFaults(program, old, clause), ...faultsOf(expansion, role, clause, faulty)];
  const clauses = old.clauses.flatMap(total);
  expansion.change(role, () => ({ clauses }));

  const state = divertState(expansion, role);
  const outputs = outboundChannels(program, role);
  const undone = expansion.addRelation(role, 'undone', []);
  // The messages of a restored state were sent when it first held.
  const messages = divertMessages(expansion, role, outputs, undone);
  const requests = onceChannels(program, role);
  const [first] = requests;
  const row: Row = { name: 'request', columns: first?.columns.slice(0, 2) ?? [], key: [] };
  const instance = expansion.instantiate(template, {
    existing: { server: role, faulty, undone, ...state.ports, ...messages.ports },
    rows: { Row: state.rows, Message: messages.rows, Caller: first === undefined ? [] : [row] },
  });
  const cause = 'the role does not settle within `commandTicksMax` ticks';
  expansion.faultTests.push({ role, relation: instance('runsOn'), cause, origin: role });
  for (const message of outputs) {
    const { args, values } = divertedMessage(message);
    const released = holds(instance(copyName('released', message)), args);
    expansion.addClauses(role, [send(message.name, at(args, 0), values, [released])]);
  }
  if (first === undefined) return;

  const caller = variables(['c', 'id']);
  const calls = requests.map((each) =>
    now(instance(copyName('calls', row)), caller, [requestOn(each)]),
  );
  const fails = holds(instance(copyName('fails', row)), caller);
  expansion.addClauses(role, [...calls, rejection(error, [fails])]);
}

/** Makes the `:+` clauses derive the port `coming`. */
function divertState(expansion: Expansion, role: string): Diverted {
  const old = expansion.role(role);
  const carried = namesOf(old.relations).filter((name) => isCarried(old, name));
  const ports: Record<string, string> = {};
  const rows = carried.map((name) => {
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
    ports[copyName('live', row)] = live;
    ports[copyName('coming', row)] = coming;
    return row;
  });
  return { rows, ports };
}
