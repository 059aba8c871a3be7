/** The whole-program pass `normalize/carry-key`. */

import { quotedList } from '../../../src/base/quoted.ts';
import { type Component, componentOfRole } from '../../../src/language/analysis/component.ts';
import { partitioningPolicies } from '../../../src/language/analysis/partitioning/policies.ts';
import { requestPartitionings } from '../../../src/language/analysis/partitioning/requests.ts';
import { keyedPart } from '../../../src/language/analysis/partitioning/uniform.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { type PassProposal, type PassRule, passRule } from '../../../src/optimizer/rewrite/rule.ts';
import type { CarriedKey, Flushed } from '../../../src/proof/certify/witness.ts';
import { carryingTo, withKey } from './carry.ts';
import { examples } from './cases.ts';
import { type Numbering, numberingsOf, sentAfterFlush } from './numbering.ts';

type Proposal = PassProposal<CarriedKey | Flushed>;

function hasKey(component: Component): boolean {
  const keyed = keyedPart(component);
  return partitioningPolicies(keyed).policies.length + requestPartitionings(keyed).length > 0;
}

/** Proposes a step only if it leads to a key for a role that has none. */
function* proposals(program: Program): Iterable<Proposal> {
  for (const numbering of numberingsOf(program)) {
    for (const { name } of program.roles.filter((role) => role !== numbering.role)) {
      const target = componentOfRole(program, name);
      const carrying = carryingTo(program, numbering, target);
      if (carrying === null || hasKey(target)) continue;
      const after = withKey(program, carrying, numbering.key, name);
      if (!hasKey(componentOfRole(after, name))) continue;
      const { role, counter, clause, key } = numbering;
      if (counter.durable && clause.kind === 'send') {
        yield flushing(program, numbering);
        continue;
      }
      const source = { role: role.name, clause: role.clauses.indexOf(clause) };
      const names = quotedList(carrying.carriers.map((each) => each.name));
      yield {
        at: name,
        change: { kind: 'carried-key', source, counter: counter.name, ...carrying },
        after,
        summary: `carries \`${key.name}\` beside the numbers of \`${counter.name}\`, in ${names}`,
      };
    }
  }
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
 * Carries a request's own key along the facts and messages that know it only by a number, such as a
 * timestamp or a transaction id. A role that uses both names can then be partitioned.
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
 *
 * The certificate checker excludes this counterexample: a counter that rises by one for a whole batch
 * gives two requests one number. In the original, a reply for either then completes both.
 */
export const carryKey: PassRule = passRule<CarriedKey | Flushed>({
  name: 'normalize/carry-key',
  cites: [],
  theorem:
    'if a counter hands out each number for one key, then facts with that key as a further column derive what the original derives',
  keepsBatches: true,
  seesThrough: 'a number stands for one request',
  choose: proposals,
  where: [],
  witness: ({ change }) => change,
  examples,
});
