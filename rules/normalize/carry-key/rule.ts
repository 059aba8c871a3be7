/** The whole-program pass `normalize/carry-key`. */

import { at } from '../../../src/base/assert.ts';
import { groupBy } from '../../../src/base/collections.ts';
import { canonicalJson } from '../../../src/base/digest.ts';
import { quotedList } from '../../../src/base/quoted.ts';
import {
  type Component,
  componentOfRole,
  interfaceOf,
} from '../../../src/language/analysis/component.ts';
import { partitioningPolicies } from '../../../src/language/analysis/partitioning/policies.ts';
import {
  issuedRequests,
  requestPartitionings,
} from '../../../src/language/analysis/partitioning/requests.ts';
import { keyedPart } from '../../../src/language/analysis/partitioning/uniform.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import type { Column } from '../../../src/language/ir/type.ts';
import { type PassProposal, type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import type { CarriedKey, Flushed } from '../../../src/proof/certify/witness.ts';
import { type Carrying, carryingTo, namesFrom, withKey } from './carry.ts';
import { examples } from './cases.ts';
import { type Numbering, numberingsOf, sentAfterFlush } from './numbering.ts';

type Proposal = PassProposal<CarriedKey | Flushed>;

function hasKey(component: Component): boolean {
  const keyed = keyedPart(component);
  return partitioningPolicies(keyed).policies.length + requestPartitionings(keyed).length > 0;
}

function* proposals(program: Program): Iterable<Proposal> {
  yield* besideNumbers(program);
  yield* besideIds(program);
}

/** Returns the step that gives a key to a role that has none, or null. */
function stepFor(target: Component, carrying: Carrying | null, key: Column, beside: string) {
  const { program, role } = target;
  if (carrying === null || hasKey(target)) return null;
  const after = withKey(program, carrying, key, role.name);
  if (!hasKey(componentOfRole(after, role.name))) return null;
  const names = quotedList(carrying.carriers.map(({ name }) => name));
  const summary = `carries \`${key.name}\` beside ${beside}, in ${names}`;
  const change = { kind: 'carried-key', source: null, ...carrying } as const;
  return { at: role.name, change, after, summary };
}

function* besideNumbers(program: Program): Iterable<Proposal> {
  for (const numbering of numberingsOf(program)) {
    const { role, counter, clause, head, key } = numbering;
    const names = namesFrom(program, [head]);
    for (const { name } of program.roles.filter((each) => each !== role)) {
      const target = componentOfRole(program, name);
      const carrying = carryingTo(target, interfaceOf(target).references, names);
      const step = stepFor(target, carrying, key, `the numbers of \`${counter.name}\``);
      if (step === null) continue;
      const source = {
        role: role.name,
        clause: role.clauses.indexOf(clause),
        counter: counter.name,
      };
      const mayRepeat = counter.durable && clause.kind === 'send';
      yield mayRepeat
        ? flushing(program, numbering)
        : { ...step, change: { ...step.change, source } };
    }
  }
}

/** Only inputs need the key, because `partition/requests` places the other facts of a request. */
function* besideIds(program: Program): Iterable<Proposal> {
  for (const { origins, key } of requestKeysOf(program)) {
    const names = namesFrom(program, origins);
    for (const { name } of program.roles) {
      const target = componentOfRole(program, name);
      const carrying = carryingTo(target, interfaceOf(target).inputs, names);
      const step = stepFor(target, carrying, key, 'the ids of requests');
      if (step !== null) yield step;
    }
  }
}

/** Returns each column that could be a key of requests, with the channels of clients that have it. */
function requestKeysOf(program: Program) {
  const found = issuedRequests(program).flatMap(({ name, terms }) => {
    const by = terms.filter((term) => typeof term === 'number');
    return [...(channelNamed(program, name)?.columns ?? []).entries()]
      .filter(([column, { type }]) => !by.includes(column) && ['int', 'string'].includes(type.kind))
      .map(([column, key]) => ({ key, origin: { role: null, name, by, key: column } }));
  });
  return [...groupBy(found, ({ key }) => canonicalJson(key)).values()].map((same) => ({
    key: at(same, 0).key,
    origins: same.map(({ origin }) => origin),
  }));
}

function flushing(program: Program, numbering: Numbering): Proposal {
  const { role, counter, head } = numbering;
  const { after, buffer } = sentAfterFlush(program, numbering);
  return {
    at: role.name,
    change: { kind: 'flushed', role: role.name, channel: head.name, buffer },
    after,
    summary: `sends \`${head.name}\` once \`${counter.name}\` is on disk, so that no crash repeats a number`,
  };
}

/**
 * Carries a request's own key along the facts and messages that know it only by another name: a
 * number such as a timestamp, or its client and id. A role that uses both can then be partitioned.
 *
 *     before   prepare@s(t) :~ numbered(c, id, t), store(s)
 *              done@c(id) :~ prepared(t), open(c, id, t)
 *
 *     after    prepare@s(t, id) :~ numbered(c, id, t), store(s)
 *              done@c(id) :~ prepared(t, id), open(c, id, t)
 *
 * Soundness: a counter hands out each number once, so the number determines the key. The new column
 * then changes no join. A crash could undo a durable counter's last write, so a first step makes its
 * messages wait for the disk. Of a volatile counter, the certificate assumes that it is never reset.
 * Of clients, it assumes that they use an id for one request.
 *
 * The certificate checker excludes this counterexample: a counter that rises by one for a whole batch
 * gives two requests one number. In the original, a reply for either then completes both.
 */
export const carryKey: PassRule = passRule<CarriedKey | Flushed>({
  name: 'normalize/carry-key',
  cites: [],
  theorem:
    'if a number or an id stands for one key, then facts with that key as a further column derive what the original derives',
  keepsBatches: true,
  seesThrough: 'a number or an id stands for one request',
  choose: proposals,
  where: [],
  witness: ({ change }) => change,
  examples,
});
