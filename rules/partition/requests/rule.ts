/** The refinement rule `partition/requests`. */

import { defined } from '../../../src/base/assert.ts';
import { canonicalJson } from '../../../src/base/digest.ts';
import { reachable } from '../../../src/base/graph.ts';
import { quotedList } from '../../../src/base/quoted.ts';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import {
  answeredEarly,
  requestPartitionings,
} from '../../../src/language/analysis/partitioning/requests.ts';
import { type Clause, derivedFrom, expressionsIn } from '../../../src/language/ir/clause.ts';
import { type Expression, subexpressions } from '../../../src/language/ir/expression.ts';
import type { Requests } from '../../../src/language/ir/requests.ts';
import { membersOf } from '../../../src/language/ir/size.ts';
import {
  type Condition,
  type Match,
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { keepsOrder, ownMessagesStay } from '../../shared/conditions.ts';
import { asComponent } from '../../shared/cut.ts';
import { keyedView, onKeyedPart, printPolicy, routableInputs } from '../../shared/partitioning.ts';
import { examples } from './cases.ts';

function* partitionings({ view }: Site): Iterable<Proposal> {
  for (const { policy, requests } of requestPartitionings(asComponent(keyedView(view)))) {
    const tables = requests.filter?.tables ?? [];
    const own = tables.length === 0 ? '' : `; each partition has its own ${quotedList(tables)}`;
    const summary = `partitions its facts by ${printPolicy(view, policy)}${own}`;
    yield { kind: 'partition', policy, summary };
  }
}

function requestsOf({ site, proposal }: Match): Requests {
  const policy = canonicalJson(proposal.kind === 'partition' ? proposal.policy : {});
  const found = requestPartitionings(asComponent(keyedView(site))).find(
    (each) => canonicalJson(each.policy) === policy,
  );
  return defined(found, 'the analysis has proposed the policy').requests;
}

/** All copies of a request reach the filter of one member, because a clause selects that member. */
const oneReceiver: Condition = {
  name: 'one-receiver',
  holds: (match) => {
    const { program, role } = match.site;
    const { holders, filter } = requestsOf(match);
    if (filter === null || membersOf(program, role.name) === 1) return yes();
    const unguarded = role.clauses.filter((each) => each.kind === 'now' && !selectsMember(each));
    const isOwn = (name: string) => role.clauses.some(({ head }) => head.relation === name);
    const sent = holders.map(({ name }) => name).filter((name) => !isOwn(name));
    const reached = reachable(sent, (name) => derivedFrom(unguarded, name));
    const open = filter.arrivals.find((name) => reached.has(name));
    if (open === undefined) return yes();
    return no(`a retry of \`${open}\` may reach the filter of another member`);
  },
};

/** A client that has its answer may go on, so its request must have reached the filter by then. */
const answersWait: Condition = {
  name: 'answers-wait',
  holds: (match) => {
    // The view lacks the other components of the role, and one of them may send the answer.
    const whole = componentOfRole(match.base, match.site.role.name);
    const early = answeredEarly(whole, requestsOf(match));
    if (early === null) return yes();
    return no(`\`${early}\` may be sent before its request has reached the filter`);
  },
};

function selectsMember({ body }: Clause): boolean {
  const usesMe = (each: Expression): boolean =>
    each.kind === 'me' || subexpressions(each).some(usesMe);
  return body.flatMap(expressionsIn).some(usesMe);
}

/**
 * Partitions a component by the key of its requests, although some facts have only a client and an
 * id. A duplicate filter by client is not divided. Each partition gets its own.
 *
 *     before   old(c, id) :- put(c, id, _, _), lastId(c, l), id <= l
 *              cell(k, x) :+ put(c, id, k, x), !old(c, id)
 *
 *     after    the same clauses on every partition; senders route `put` by `k`
 *
 * Soundness: a request has one key, so all its copies reach one partition. That partition calls a
 * request old exactly if it has seen it. So does the original, unless a request first arrives after a
 * later one of its client. The certificate lists both assumptions.
 *
 * The conditions are those of `partition/co-hashing`, but only the certificate checker decides
 * whether facts meet. Two more exclude these counterexamples:
 *
 * - `one-receiver`: a client retries `put(1)` at a second member, gets its answer, and sends
 *   `put(2)` to the first. There the original drops the late `put(1)`, and a partition executes it.
 * - `answers-wait`: a proxy answers `put(1)` at once, and `put(2)` overtakes it. The same happens.
 */
export const partitionRequests: RefinementRule = refinement({
  name: 'partition/requests',
  cites: [],
  theorem:
    "if a request has one key, and first arrives before its client's later ones, then the filter of its partition decides as the original's does",
  seesThrough: 'all facts of a request follow its key',
  choose: partitionings,
  where: [onKeyedPart(routableInputs), keepsOrder, ownMessagesStay, oneReceiver, answersWait],
  keepsBatches: true,
  witness: (match) => ({
    kind: 'partition',
    keys: match.proposal.kind === 'partition' ? match.proposal.policy : {},
    requests: requestsOf(match),
  }),
  // `keyed-inputs`, `keeps-order` and `own-messages-stay` are tested with `partition/co-hashing`.
  examples,
});
