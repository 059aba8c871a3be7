/** Makes the replicas of a role compare their states, with the template `std/audit.ir`. */

import { call, holds, lacks, next, now } from '../ir/build.ts';
import type { Clause } from '../ir/clause.ts';
import { eventRelations } from '../ir/events.ts';
import { callsIn, int, variable, WILDCARD } from '../ir/expression.ts';
import { expressionsOf } from '../ir/pattern.ts';
import { divergenceCause } from '../ir/rejection.ts';
import { isEmbedded } from '../ir/schema.ts';
import { INT } from '../ir/type.ts';
import type { Expansion, Instance, Module } from './expansion.ts';
import { tupleOf } from './rows.ts';

/**
 * Adds the digest to the state of a role, and returns its name. It covers the `:-` clauses that call
 * JavaScript at an event. Returns null if there are none.
 */
export function addChain(expansion: Expansion, role: string): string | null {
  const { program } = expansion;
  const events = eventRelations(program, expansion.role(role));
  const calling = expansion.role(role).clauses.filter((each) =>
    expressionsOf(each)
      .flatMap(callsIn)
      .some((name) => isEmbedded(program, name)),
  );
  const results = expansion
    .role(role)
    .relations.filter(
      ({ name }) => events.has(name) && calling.some(({ head }) => head.relation === name),
    );
  if (results.length === 0) return null;
  const add = (hint: string): string =>
    expansion.addRelation(role, hint, [{ name: 'd', type: INT }]);
  const [chain, links] = [add('chain'), add('links')];
  expansion.change(role, ({ relations, initial }) => ({
    relations: relations.map((each) =>
      each.name === chain
        ? { ...each, durable: true, dependencies: [{ from: [], to: ['d'] }] }
        : each,
    ),
    initial: [...initial, { relation: chain, args: [int(0)] }],
  }));
  const digest = variable('d');
  const linking = results.map(({ name, columns }) => {
    const args = columns.map((_, index) => variable(`x${index}`));
    return now(
      links,
      [call('hash', tupleOf([digest, ...args]))],
      [holds(name, args), holds(chain, [digest])],
    );
  });
  // A command of a class has one result, even if several relations hold it.
  const greatest = { kind: 'aggregate', aggregate: 'max', of: [digest], fallback: null } as const;
  const link = add('link');
  expansion.addClauses(role, [
    ...linking,
    now(link, [greatest], [holds(links, [digest])]),
    next(chain, [digest], [holds(link, [digest])]),
    next(chain, [digest], [holds(chain, [digest]), lacks(link, [WILDCARD])]),
  ]);
  return chain;
}

export interface Audited {
  /** The instance of `std/replica.ir`. */
  readonly replica: Instance;
  readonly chain: string;
  /** The channels on which the role itself sends, as opposed to its log. */
  readonly outputs: readonly string[];
}

/** Returns the relation that holds while the replica is fenced. */
export function addAudit(
  expansion: Expansion,
  role: string,
  template: Module,
  { replica, chain, outputs }: Audited,
): string {
  const { size } = expansion.role(role);
  const shared = ['execute', 'next', 'serving', 'report'].map((name) => [name, replica(name)]);
  const audit = expansion.instantiate(template, {
    existing: { replica: role, chain, ...Object.fromEntries(shared) },
    constants: { groupSize: size ?? int(1) },
  });
  const fenced = audit('fenced');
  // Without its progress reports, the others take over its turns in answering.
  const withheld = new Set([...outputs, replica('offer'), replica('progress')]);
  const guarded = (clause: Clause): Clause =>
    withheld.has(clause.head.relation)
      ? { ...clause, body: [...clause.body, lacks(fenced, [])] }
      : clause;
  expansion.change(role, (old) => ({ clauses: old.clauses.map(guarded) }));
  expansion.faultTests.push({ role, relation: fenced, cause: divergenceCause, origin: role });
  return fenced;
}
