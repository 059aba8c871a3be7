/** Makes the send clauses of a role derive relations, so that a template decides what is sent. */

import { unusedName } from '../../base/unused-name.ts';
import { plain, variables } from '../ir/build.ts';
import { type Clause, plainArguments } from '../ir/clause.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import { type Expression, int } from '../ir/expression.ts';
import type { Channel } from '../ir/program.ts';
import { type Column, hasLattice, INT } from '../ir/type.ts';
import { separateAggregates } from './aggregates.ts';
import type { Expansion } from './expansion.ts';
import { copyName, namesOf, type Row, tupleOf } from './rows.ts';

/** What a template needs to know of a role: its schemas, and the relation of each port. */
export interface Diverted {
  readonly rows: readonly Row[];
  readonly ports: Readonly<Record<string, string>>;
}

/** Returns the columns of a message, after one for its receiver, a member of `role`. */
export function addressedColumns({ columns }: Pick<Row, 'columns'>, role: string): Column[] {
  const name = unusedName('to', new Set(namesOf(columns)));
  return [{ name, type: { kind: 'id', role } }, ...columns];
}

/** Makes the selected clauses that send on `channel` derive `relation`, with `addressedColumns`. */
export function divertSends(
  expansion: Expansion,
  role: string,
  channel: string,
  relation: string,
  isSelected: (clause: Clause) => boolean = () => true,
): void {
  expansion.addressed.push(relation);
  const diverted = (clause: Clause): Clause => {
    const { relation: sent, args, destination } = clause.head;
    if (sent !== channel || destination === null || !isSelected(clause)) return clause;
    const head = { relation, args: [plain(destination), ...args], destination: null };
    return { ...clause, kind: 'now', head };
  };
  expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(diverted) }));
}

/** Makes the send clauses of the channels derive the ports `onEvent` and `onState` instead. */
export function divertMessages(
  expansion: Expansion,
  role: string,
  channels: readonly Channel[],
): Diverted {
  const ports: Record<string, string> = {};
  const rows = channels.map((channel): Row => {
    const { name } = channel;
    const columns = boxLattices(expansion, role, channel);
    const row = { name, columns: addressedColumns({ columns }, channel.to), key: [] };
    const port = (prefix: string): string => {
      const relation = expansion.addStandIn(role, prefix, name, row.columns);
      ports[copyName(prefix, row)] = relation;
      return relation;
    };
    const events = eventRelations(expansion.program, expansion.role(role));
    divertSends(expansion, role, name, port('onEvent'), (clause) => isEventClause(clause, events));
    divertSends(expansion, role, name, port('onState'));
    return row;
  });
  return { rows, ports };
}

/** Returns variables for the columns of a diverted message, and the values that it stands for. */
export function divertedMessage(
  channel: Channel,
): Record<'args' | 'values', readonly Expression[]> {
  const args = variables(namesOf(addressedColumns(channel, channel.to)));
  const values = variables(namesOf(channel.columns)).map(
    (of, index): Expression =>
      isLattice(channel, index) ? { kind: 'component', of, index: 0 } : of,
  );
  return { args, values };
}

function isLattice({ columns }: Channel, index: number): boolean {
  return columns[index]?.type.kind === 'lattice';
}

/**
 * Puts each lattice value that the role sends on the channel into a tuple, and returns the new
 * columns. A relation would otherwise merge messages that the channel keeps apart.
 */
export function boxLattices(
  expansion: Expansion,
  role: string,
  channel: Channel,
): readonly Column[] {
  if (!hasLattice(channel.columns)) return channel.columns;
  const sends = ({ kind, head }: Clause) => kind === 'send' && head.relation === channel.name;
  for (const clause of expansion.role(role).clauses.filter(sends)) {
    separateAggregates(expansion, role, clause);
  }
  const boxed = (clause: Clause): Clause => {
    if (!sends(clause)) return clause;
    const args = plainArguments(clause.head).map((value, index) =>
      plain(isLattice(channel, index) ? tupleOf([value, int(0)]) : value),
    );
    return { ...clause, head: { ...clause.head, args } };
  };
  expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(boxed) }));
  return channel.columns.map(({ name, type }) => ({
    name,
    type: type.kind === 'lattice' ? { kind: 'tuple', items: [type, INT] } : type,
  }));
}

/** Makes the role send the lattice values that `boxLattices` has put into tuples. */
export function unboxLattices(expansion: Expansion, role: string, channel: Channel): void {
  const unboxed = (clause: Clause): Clause => {
    if (clause.kind !== 'send' || clause.head.relation !== channel.name) return clause;
    const args = plainArguments(clause.head).map((of, index) =>
      plain(isLattice(channel, index) ? { kind: 'component', of, index: 0 } : of),
    );
    return { ...clause, head: { ...clause.head, args } };
  };
  expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(unboxed) }));
}
