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
  return tables.map(({ name, columns, element }) => ({
    name: `${name}Facts`,
    type: `list<${grouped([...columns.slice(0, -1).map(({ type }) => type), element])}>`,
  }));
}

export function gossipChannels(tables: readonly Table[]): readonly string[] {
  return ['gossip', 'gossipAck'].map(
    (name) => `channel ${signature(name, peer, ...payload(tables))}: replica -> replica`,
  );
}

export function gossipStatements(tables: readonly Table[]): readonly string[] {
  const lists = namesOf(payload(tables));
  const deltas = tables.map(({ name }) => `${name}Delta(r, ${name}Facts)`);
  const isNeeded = lists.map((list) => `size(${list}) > 0`).join(' || ');
  return [
    '// Gossip. One message holds all that a peer has not acknowledged, so updates arrive whole.',
    'timer gossipTimer every 100',
    `durable relation ${signature('gossipStored', peer, ...payload(tables))}`,
    'gossipPeer(r) :- gossipTimer(), replica(r), r != me',
    `${atom('gossip@r', 'me', ...lists)} :~ gossipPeer(r), ${deltas.join(', ')}, ${isNeeded}`,
    `${atom('gossipStored', 'r', ...lists)} :+ ${atom('gossip', 'r', ...lists)}`,
    `${atom('gossipAck@r', 'me', ...lists)} :~ stable ${atom('gossipStored', 'r', ...lists)}`,
    ...tables.flatMap(({ name, columns }, at) => {
      const row = namesOf(columns);
      const [fact, acked] = [atom(name, ...row), atom(`${name}Acked`, 'r', ...row)];
      const own = lists.map((_, other) => (other === at ? 'facts' : '_'));
      return [
        '',
        `relation ${signature(`${name}Acked`, peer, ...columns)}`,
        `${name}Delta(r, collect<${row.join(', ')}> default [] over gossipPeer(r)) :- gossipPeer(r), ${fact}, !${acked}`,
        `${fact} :- ${atom('gossip', '_', ...own)}, ${grouped(row)} in facts`,
        `${acked} :- ${atom('gossipAck', 'r', ...own)}, ${grouped(row)} in facts`,
        `persist ${name}`,
        `persist ${name}Acked`,
      ];
    }),
  ];
}
