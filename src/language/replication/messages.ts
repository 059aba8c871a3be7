/** Makes the send clauses of a role derive relations, so that a template decides what is sent. */

import { holds, lacks, next, now, plain, variables } from '../ir/build.ts';
import { type Clause, plainArguments } from '../ir/clause.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import { type Expression, int } from '../ir/expression.ts';
import type { Channel } from '../ir/program.ts';
import { type Column, hasLattice, INT } from '../ir/type.ts';
import { separateAggregates } from './aggregates.ts';
import type { Expansion } from './expansion.ts';
import { addressedColumns, copyName, namesOf, type Row, tupleOf } from './rows.ts';

/** What a template needs to know of a role: its schemas, and the relation of each port. */
export interface Diverted {
  readonly rows: readonly Row[];
  readonly ports: Readonly<Record<string, string>>;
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

/**
 * Makes the send clauses of the channels derive the port `sends` instead. A clause that reads only
 * state sends when its head becomes derivable, unless the relation `silent` holds in that tick.
 */
export function divertMessages(
  expansion: Expansion,
  role: string,
  channels: readonly Channel[],
  silent: string | null = null,
): Diverted {
  const ports: Record<string, string> = {};
  const rows = channels.map((channel): Row => {
    const { name } = channel;
    const columns = addressedColumns(
      { columns: boxLattices(expansion, role, channel) },
      channel.to,
    );
    const sends = expansion.addStandIn(role, 'sends', name, columns);
    const onState = expansion.addStandIn(role, 'onState', name, columns);
    const wasOnState = expansion.addRelation(role, `wasOnState_${name}`, columns);
    const events = eventRelations(expansion.program, expansion.role(role));
    divertSends(expansion, role, name, sends, (clause) => isEventClause(clause, events));
    divertSends(expansion, role, name, onState);

    const message = variables(namesOf(columns));
    const isNew = [holds(onState, message), lacks(wasOnState, message)];
    const edge = [
      now(sends, message, silent === null ? isNew : [...isNew, lacks(silent, [])]),
      next(wasOnState, message, [holds(onState, message)]),
    ];
    expansion.addClauses(role, edge, name);
    const row = { name, columns, key: [] };
    ports[copyName('sends', row)] = sends;
    return row;
  });
  return { rows, ports };
}

/** Returns variables for the columns of a diverted message, and the values that it stands for. */
export function divertedMessage(
  channel: Channel,
): Record<'args' | 'values', readonly Expression[]> {
  const args = variables(namesOf(addressedColumns(channel, channel.to)));
  const values = mapLattices(channel, variables(namesOf(channel.columns)), unboxed);
  return { args, values };
}

type ValueMap = (value: Expression) => Expression;

const boxed: ValueMap = (value) => tupleOf([value, int(0)]);
const unboxed: ValueMap = (of) => ({ kind: 'component', of, index: 0 });

/** Changes the values of a message that stand in lattice columns. */
function mapLattices(
  { columns }: Channel,
  values: readonly Expression[],
  change: ValueMap,
): readonly Expression[] {
  return values.map((value, index) =>
    columns[index]?.type.kind === 'lattice' ? change(value) : value,
  );
}

function sendsOn({ kind, head }: Clause, channel: Channel): boolean {
  return kind === 'send' && head.relation === channel.name;
}

function mapSentLattices(
  expansion: Expansion,
  role: string,
  channel: Channel,
  change: ValueMap,
): void {
  const changed = (clause: Clause): Clause => {
    if (!sendsOn(clause, channel)) return clause;
    const args = mapLattices(channel, plainArguments(clause.head), change).map(plain);
    return { ...clause, head: { ...clause.head, args } };
  };
  expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(changed) }));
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
  for (const clause of expansion.role(role).clauses) {
    if (sendsOn(clause, channel)) separateAggregates(expansion, role, clause);
  }
  mapSentLattices(expansion, role, channel, boxed);
  return channel.columns.map(({ name, type }) => ({
    name,
    type: type.kind === 'lattice' ? { kind: 'tuple', items: [type, INT] } : type,
  }));
}

/** Makes the role send the lattice values that `boxLattices` has put into tuples. */
export function unboxLattices(expansion: Expansion, role: string, channel: Channel): void {
  mapSentLattices(expansion, role, channel, unboxed);
}
