/** The sending end of a stream: what a tick has for the other part goes over as one numbered batch. */

import {
  any,
  atom,
  binary,
  count,
  holds,
  lacks,
  now,
  tell,
  variables,
} from '../../../src/ir/build.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import { int, variable, WILDCARD } from '../../../src/ir/expression.ts';
import type { StreamNames } from './names.ts';

const b = variable('b');

/** A batch is its facts, and a message that says how many they are. Its number follows that of `last`. */
export function sendsBatches(names: StreamNames): readonly Clause[] {
  const { crossings, crosses, opens, last, batch } = names;
  const k = variables(names.key);
  const over = crossings.length > 1 ? atom(crosses, k) : null;
  const perCrossing = crossings.flatMap((own, at): readonly Clause[] => {
    const x = variables(own.columns);
    return [
      now(crosses, k, [holds(own.news, [...k, ...any(x)])], `${crosses}${at + 1}`),
      now(own.count, [...k, count(x, over)], [holds(own.news, [...k, ...x])]),
      tell(own.sent, [...k, b, ...x], [holds(opens, [...k, b]), holds(own.news, [...k, ...x])]),
    ];
  });
  const sizes = crossings.map((_, at) => variable(`n${at + 1}`));
  const counted = crossings.map((own, at) => holds(own.count, [...k, sizes[at] ?? WILDCARD]));
  return [
    ...perCrossing,
    now(opens, [...k, int(0)], [holds(crosses, k), lacks(last, [...k, WILDCARD])], `${opens}1`),
    now(
      opens,
      [...k, binary(b, '+', int(1))],
      [holds(crosses, k), holds(last, [...k, b])],
      `${opens}2`,
    ),
    tell(batch, [...k, b, ...sizes], [holds(opens, [...k, b]), ...counted]),
  ];
}
