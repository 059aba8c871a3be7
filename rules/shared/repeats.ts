/** Follows a repeated fact through a role, for the passes that stop repeating it. */

import { reachable } from '../../src/base/graph.ts';
import { persistenceOf } from '../../src/language/analysis/clause-shape.ts';
import { presentAtoms, readsOf } from '../../src/language/ir/clause.ts';
import type { Role } from '../../src/language/ir/program.ts';
import type { Order, Orders } from '../../src/proof/certify/witness.ts';
import { type ConditionResult, no, yes } from '../../src/proof/prove/condition-result.ts';
import type { ChannelUse } from './channel/channel-use.ts';

/**
 * The reader sends nothing in answer to a repeated message. The original would have to deliver that
 * answer too, or could use it as a retransmission.
 */
export function repeatsUnanswered({ channel, readers }: ChannelUse): ConditionResult {
  for (const role of new Set(readers.map((each) => each.role))) {
    const answer = [...reachedFrom(role, channel.name)].find((name) => name.startsWith('@'));
    if (answer === undefined) continue;
    return no(`each repeated \`${channel.name}\` message sends \`${answer.slice(1)}\` again`);
  }
  return yes();
}

/**
 * Guesses, for a witness, in which order garbage collection keeps the best facts of each relation
 * that stores facts of `source`.
 */
export function collectedOrders(role: Role, source: string): Orders {
  const collected = [...reachedFrom(role, source)].filter((name) => {
    const kinds = persistenceKinds(role, name);
    return kinds.includes('guarded') && !kinds.includes('exact');
  });
  return Object.fromEntries(
    collected.flatMap((name) => ordersOver(role, name).map((order) => [name, order])),
  );
}

/** Returns the heads that a fact reaches until it is persisted. Messages are marked with `@`. */
function reachedFrom(role: Role, source: string): ReadonlySet<string> {
  return reachable([source], (name) =>
    role.clauses
      .filter((each) => readsOf(each).includes(name) && persistenceKinds(role, name).length === 0)
      .map(({ kind, head }) => (kind === 'send' ? `@${head.relation}` : head.relation)),
  );
}

function persistenceKinds({ clauses }: Role, relation: string): readonly string[] {
  return clauses
    .map(persistenceOf)
    .flatMap((each) => (each?.relation === relation ? each.kind : []));
}

function ordersOver({ clauses }: Role, relation: string): readonly Order[] {
  return clauses.flatMap((clause) =>
    presentAtoms(clause, relation).flatMap(({ args }) =>
      clause.head.args.flatMap((arg): readonly Order[] => {
        if (arg.kind !== 'aggregate') return [];
        const { aggregate: operator, of } = arg;
        const ranked = of.map((value) =>
          args.findIndex((each) => JSON.stringify(each) === JSON.stringify(value)),
        );
        if ((operator !== 'min' && operator !== 'max') || ranked.includes(-1)) return [];
        const free = [...args.keys()].filter((column) => args[column]?.kind === 'wildcard');
        return [{ operator, ranked, free }];
      }),
    ),
  );
}
