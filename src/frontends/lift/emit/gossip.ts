/**
 * Anti-entropy with acknowledged deltas (Almeida, Shoker and Baquero, "Delta State Replicated Data
 * Types", 2018). One message carries all facts that the peer has not acknowledged, and the peer has
 * the others on disk. Merging the message therefore equals merging the sender's whole state.
 */

import { atom, type Column, namesOf, signature } from './service.ts';

/** A relation whose last column `x` is a lattice with elements of type `element`. */
export interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly element: string;
}

export const gossipNames: readonly string[] = [
  'gossip',
  'gossipAck',
  'gossipTimer',
  'gossipPeer',
  'gossipStored',
];
export const tableSuffixes: readonly string[] = ['Acked', 'Delta'];

function grouped(items: readonly string[]): string {
  return items.length === 1 ? `${items[0]}` : atom('', ...items);
}

const peer: Column = { name: 'r', type: 'replica' };

function payload(tables: readonly Table[]): readonly Column[] {
  return tables.map(({ name, columns, element }) => {
    const keyTypes = columns.slice(0, -1).map(({ type }) => type);
    const rowType = grouped([...keyTypes, element]);
    return { name: `${name}Facts`, type: `list<${rowType}>` };
  });
}

export function gossipChannels(tables: readonly Table[]): readonly string[] {
  return ['gossip', 'gossipAck'].map(
    (name) => `channel ${signature(name, peer, ...payload(tables))}: replica -> replica`,
  );
}

/** `lists` are the arguments that bind this table's part of a message to `facts`. */
function tableStatements({ name, columns }: Table, lists: readonly string[]): readonly string[] {
  const row = namesOf(columns);
  const ackedName = `${name}Acked`;
  const fact = atom(name, ...row);
  const acked = atom(ackedName, 'r', ...row);
  const collected = `collect<${row.join(', ')}> default [] over gossipPeer(r)`;
  return [
    '',
    `relation ${signature(ackedName, peer, ...columns)}`,
    `${name}Delta(r, ${collected}) :- gossipPeer(r), ${fact}, !${acked}`,
    `${fact} :- ${atom('gossip', '_', ...lists)}, ${grouped(row)} in facts`,
    `${acked} :- ${atom('gossipAck', 'r', ...lists)}, ${grouped(row)} in facts`,
    `persist ${name}`,
    `persist ${ackedName}`,
  ];
}

export function gossipStatements(tables: readonly Table[]): readonly string[] {
  const lists = namesOf(payload(tables));
  const deltas = tables.map(({ name }) => `${name}Delta(r, ${name}Facts)`);
  const isNeeded = lists.map((list) => `size(${list}) > 0`).join(' || ');
  const stored = atom('gossipStored', 'r', ...lists);
  const perTable = tables.flatMap((table, index) => {
    const ownListOnly = lists.map((_, position) => (position === index ? 'facts' : '_'));
    return tableStatements(table, ownListOnly);
  });
  return [
    '// Gossip. One message holds all that a peer has not acknowledged, so updates arrive whole.',
    'timer gossipTimer every 100',
    `durable relation ${signature('gossipStored', peer, ...payload(tables))}`,
    'gossipPeer(r) :- gossipTimer(), replica(r), r != me',
    `${atom('gossip@r', 'me', ...lists)} :~ gossipPeer(r), ${deltas.join(', ')}, ${isNeeded}`,
    `${stored} :+ ${atom('gossip', 'r', ...lists)}`,
    `${atom('gossipAck@r', 'me', ...lists)} :~ stable ${stored}`,
    ...perTable,
  ];
}
