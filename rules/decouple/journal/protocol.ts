/**
 * Generates a journal: a queue on the staying component's disk that the moved one applies in order
 * (ADR 30).
 *
 * The sender writes an entry together with the rest of its tick, and sends it once it is on disk. An
 * entry is the facts of each crossing, and a header that counts them. The receiver applies one
 * complete entry per tick, and writes the number of applied entries together with its own state. It
 * acknowledges that number once it is on disk, and the sender then deletes those entries. Both ends
 * send what is on their disk, so a restart sends everything again.
 */

import { camelCase } from '../../../src/base/unused-name.ts';
import {
  atom,
  binary,
  count,
  holds,
  is,
  lacks,
  next,
  now,
  persistWhile,
  sendToSelf,
  variables,
  wildcardsFor,
} from '../../../src/language/ir/build.ts';
import type { Clause, Literal } from '../../../src/language/ir/clause.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/language/ir/expression.ts';
import type { Channel, Relation } from '../../../src/language/ir/program.ts';
import { type Column, INT } from '../../../src/language/ir/type.ts';
import type { Construction, Fresh } from '../../../src/optimizer/rewrite/rule.ts';
import type { JournalNames, JournalPart } from '../../../src/proof/certify/witness.ts';
import { relation } from '../../shared/cut.ts';

/** A relation, channel or timer that the moved clauses read but do not derive. */
export interface Crossing {
  readonly name: string;
  readonly columns: readonly Column[];
  /** True if its facts cause an entry. The others only accompany one. */
  readonly isTrigger: boolean;
}

export interface Journal extends Construction {
  readonly sender: readonly Clause[];
  readonly receiver: readonly Clause[];
  readonly witness: JournalNames;
}

const [n, m] = [variable('n'), variable('m')];
const NUMBER: Column = { name: 'entry', type: INT };

export function buildJournal(role: string, inputs: readonly Crossing[], fresh: Fresh): Journal {
  const named = (suffix: string, stem = role): string => fresh(camelCase(stem, suffix));
  const partOf = (stem: string, columns: readonly Column[]) => ({
    stored: named('stored', stem),
    sent: named('sent', stem),
    received: named('got', stem),
    columns: relation(stem, [NUMBER, ...columns]).columns,
    x: variables(columns.map((_, at) => `x${at + 1}`)),
  });
  // The header has one count per input. In a part, `x` are the variables for its columns.
  const header = partOf(
    camelCase(role, 'header'),
    inputs.map((_, at) => ({ name: `n${at + 1}`, type: INT })),
  );
  const rows = inputs.map((input, at) => ({
    ...partOf(input.name, input.columns),
    input,
    size: named('size', input.name),
    receivedCount: named('have', input.name),
    taken: named('taken', input.name),
    // The variable for this input's count in the header.
    k: variable(`x${at + 1}`),
  }));
  const parts = [header, ...rows];
  // At the sender: this tick `writes` the entry `number`, after `written` earlier ones.
  const [writes, written, number] = [named('writes'), named('written'), named('number')];
  // At the receiver: this tick `takes` the entry that is `due`, after `applied` earlier ones.
  const [applied, due, takes] = [named('applied'), named('due'), named('takes')];
  const [ack, acked] = [named('ack'), named('acked')];
  const writing = holds(writes, []);

  const triggers = rows.flatMap(({ input, x }, at) =>
    input.isTrigger ? now(writes, [], [holds(input.name, wildcardsFor(x))], `${writes}${at}`) : [],
  );
  const entry = [
    ...rows.flatMap(({ input, x, stored, size }) => [
      now(size, [count(x, atom(writes, []))], [writing, holds(input.name, x)]),
      next(stored, [n, ...x], [writing, holds(number, [n]), holds(input.name, x)]),
    ]),
    next(
      header.stored,
      [n, ...header.x],
      [holds(number, [n]), ...rows.map(({ size, k }) => holds(size, [k]))],
    ),
  ];
  const stable = (name: string, args: readonly Expression[]): Literal => ({
    kind: 'stable',
    atom: atom(name, args),
  });
  const sender = [
    ...triggers,
    ...counter(written, number, writes),
    ...entry,
    now(
      acked,
      [n],
      [holds(ack, [m]), holds(header.stored, [n, ...wildcardsFor(rows)]), is(binary(n, '<', m))],
    ),
    ...parts.flatMap(({ stored, sent, x }) => [
      persistWhile(stored, [n, ...x], lacks(acked, [n])),
      sendToSelf(sent, [n, ...x], [stable(stored, [n, ...x])]),
    ]),
  ];

  const assembly = [
    ...parts.map(({ received, sent, x }) => now(received, [n, ...x], [holds(sent, [n, ...x])])),
    ...rows.flatMap(({ received, receivedCount, taken, x }) => [
      now(
        receivedCount,
        [count(x, atom(due, [WILDCARD]))],
        [holds(due, [n]), holds(received, [n, ...x])],
      ),
      now(taken, x, [holds(takes, []), holds(due, [n]), holds(received, [n, ...x])]),
    ]),
    now(
      takes,
      [],
      [
        holds(due, [n]),
        holds(header.received, [n, ...header.x]),
        ...rows.map(({ receivedCount, k }) => holds(receivedCount, [k])),
      ],
    ),
  ];
  const receiver = [
    ...counter(applied, due, takes),
    ...assembly,
    ...parts.map(({ received, x }) =>
      next(
        received,
        [n, ...x],
        [holds(received, [n, ...x]), holds(due, [m]), is(binary(m, '<=', n))],
        `${received}Stays`,
      ),
    ),
    sendToSelf(ack, [n], [stable(applied, [n])]),
  ];

  // The profiling run has no disk for the journal, so every entry has the number 0 and passes at once.
  const zero = int(0);
  const measured = [
    ...triggers,
    now(number, [zero], [writing], `${number}Later`),
    next(written, [zero], [writing]),
    ...entry,
    sendToSelf(
      header.sent,
      [zero, ...header.x],
      rows.map(({ size, k }) => holds(size, [k])),
    ),
    ...rows.map(({ input, sent, x }) =>
      sendToSelf(sent, [zero, ...x], [writing, holds(input.name, x)]),
    ),
    now(due, [zero], [writing], `${due}Later`),
    ...assembly,
    next(applied, [zero], [writing]),
    sendToSelf(ack, [zero], [writing]),
    now(acked, [zero], [writing]),
  ];
  const durable = (name: string, columns: readonly Column[]): Relation => ({
    ...relation(name, columns),
    durable: true,
  });
  const flags = { lossy: false, duplicating: false, ordered: false, bag: false };
  const channel = (name: string, columns: readonly Column[]): Channel => {
    return { name, columns, dependencies: [], from: role, to: role, flags, route: [] };
  };
  const namesOf = ({ stored, sent, received }: JournalPart) => ({ stored, sent, received });
  return {
    sender,
    receiver,
    measured,
    relations: [
      ...[writes, takes].map((name) => relation(name, [])),
      ...[number, due, acked].map((name) => relation(name, [NUMBER])),
      ...[written, applied].map((name) => durable(name, [NUMBER])),
      ...parts.flatMap(({ stored, received, columns }) => [
        durable(stored, columns),
        relation(received, columns),
      ]),
      ...rows.flatMap(({ input, size, receivedCount, taken }) => [
        ...[size, receivedCount].map((name) => relation(name, [{ name: 'n', type: INT }])),
        relation(taken, input.columns),
      ]),
    ],
    channels: [...parts.map(({ sent, columns }) => channel(sent, columns)), channel(ack, [NUMBER])],
    witness: {
      kind: 'journal',
      ...{ writes, written, applied, ack },
      header: namesOf(header),
      crossings: rows.map((row) => {
        const { input, size, receivedCount, taken } = row;
        return { ...namesOf(row), of: input.name, size, receivedCount, taken };
      }),
    },
  };
}

/** Generates a counter on disk. `value` is 0 until the first tick in which `advances` holds. */
function counter(stored: string, value: string, advances: string): readonly Clause[] {
  return [
    now(value, [int(0)], [lacks(stored, [WILDCARD])], `${value}First`),
    now(value, [n], [holds(stored, [n])], `${value}Later`),
    next(stored, [binary(n, '+', int(1))], [holds(value, [n]), holds(advances, [])]),
    persistWhile(stored, [n], lacks(advances, [])),
  ];
}
