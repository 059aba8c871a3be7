/** The refinement rule `decouple/counter`. */

import { at, defined } from '../../../src/base/assert.ts';
import { reachable } from '../../../src/base/graph.ts';
import { memoized } from '../../../src/base/memoized.ts';
import {
  channelsReadBy,
  componentOfRole,
  derivations,
  isDurable,
} from '../../../src/language/analysis/component.ts';
import { numbersFrom } from '../../../src/language/analysis/partitioning/copies.ts';
import {
  type PartitioningPolicy,
  partitioningPolicies,
} from '../../../src/language/analysis/partitioning/policies.ts';
import { keyedPart } from '../../../src/language/analysis/partitioning/uniform.ts';
import { readsOf } from '../../../src/language/ir/clause.ts';
import {
  type Condition,
  type Match,
  type RefinementRule,
  refinement,
} from '../../../src/optimizer/rewrite/rule.ts';
import type { NumberedFacts } from '../../../src/proof/certify/witness.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { keepsOrder, lateSendsMayBeLost } from '../../shared/conditions.ts';
import { countersOf } from '../../shared/counters.ts';
import { asComponent } from '../../shared/cut.ts';
import { examples } from './cases.ts';
import { counterCuts } from './match.ts';

function forwardOf({ proposal }: Match): string {
  return proposal.kind === 'decouple' ? at(proposal.forwards, 0).name : '';
}

/** Returns the partitioning of the moved component by the number, which is the forward's first column. */
const policyOf = memoized((match: Match): PartitioningPolicy | undefined => {
  const { policies } = partitioningPolicies(keyedPart(asComponent(match.move)));
  return policies.find((each) => `${each[forwardOf(match)]}` === '0');
});

/** Returns the places in the program whose numbers all come from the forward. */
const numbersOf = memoized((match: Match): readonly NumberedFacts[] => {
  const { program } = match.move;
  const components = program.roles.map(({ name }) => componentOfRole(program, name));
  return numbersFrom(components, [{ role: null, name: forwardOf(match), number: 0 }]);
});

const onlyNumbersCross: Condition = {
  name: 'only-numbers-cross',
  holds: ({ stay, move }) => {
    const [staying, moved] = [asComponent(stay), asComponent(move)];
    const front = new Set([...derivations(staying).keys(), ...channelsReadBy(staying)]);
    for (const clause of moved.clauses) {
      const early = readsOf(clause).find((name) => front.has(name));
      const late = readsOf(clause).find((name) => derivations(moved).has(name));
      if (early === undefined) continue;
      const both = late === undefined ? '' : `, and \`${late}\` from behind it`;
      return no(`\`${clause.head.relation}\` needs \`${early}\` from before the counter${both}`);
    }
    return yes();
  },
};

const byNumber: Condition = {
  name: 'by-number',
  holds: (match) =>
    policyOf(match) === undefined
      ? no('facts with different numbers meet behind the counter')
      : yes(),
};

const numbersComeBack: Condition = {
  name: 'numbers-come-back',
  holds: (match) => {
    const policy = policyOf(match) ?? {};
    const comesBack = (name: string): boolean =>
      numbersOf(match).some((each) => each.name === name && each.number === policy[name]?.[0]);
    const early = [...channelsReadBy(asComponent(match.move))].find((name) => !comesBack(name));
    return early === undefined
      ? yes()
      : no(`\`${early}\` may have a number that is still on its way`);
  },
};

const nothingOnDisk: Condition = {
  name: 'nothing-on-disk',
  holds: ({ move }) => {
    const component = asComponent(move);
    const durable = [...derivations(component).keys()].find((name) => isDurable(component, name));
    return durable === undefined ? yes() : no(`\`${durable}\` is on disk`);
  },
};

/**
 * Leaves a counter alone with the requests that it numbers, and moves the work for each number to
 * another process, which other rules can partition.
 *
 *     before   next(n + 1) :+ add(_, _), next(n)
 *              open(n, c, id) :+ add(c, id), next(n)
 *              added@c(id, n) :~ ack(n), open(n, c, id)
 *
 *     stays    next(n + 1) :+ add(_, _), next(n)
 *              nextForward@me(n, c, id) :~ add(c, id), next(n)
 *     moves    open(n, c, id) :+ nextForward(n, c, id)
 *              added@c(id, n) :~ ack(n), open(n, c, id)
 *
 * Soundness: a number is new when it is forwarded, and leaves the member only from the moved
 * component. Nothing can ask for it before the forward arrives, so a late forward looks like late
 * messages.
 *
 * The conditions exclude these counterexamples:
 *
 * - `only-numbers-cross`: a retry that asks whether its request is still open could overtake the
 *   forward of that request, and be told that it is done.
 * - `by-number`: forwards overtake each other, so a clause that compares two numbers could see the
 *   later one first.
 * - `numbers-come-back`: a client that has seen number 5 could ask for 4, and find nothing.
 * - `nothing-on-disk`: a crash could lose the forward of 4 and keep the facts of 5.
 * - `may-be-lost`: a crash loses the messages of a number whose forward is in flight.
 */
export const decoupleCounter: RefinementRule = refinement({
  name: 'decouple/counter',
  cites: [],
  theorem:
    'if numbers are fresh and independent, and reach other processes only through the moved component, then its work for a number commutes with everything that happens while the forward is in flight',
  seesThrough: 'the work behind the counter can move',
  choose: counterCuts,
  where: [
    onlyNumbersCross,
    byNumber,
    numbersComeBack,
    nothingOnDisk,
    keepsOrder,
    lateSendsMayBeLost,
  ],
  keepsBatches: true,
  witness: (match) => {
    const { program, role } = match.stay;
    const forward = defined(
      role.clauses.find(({ head }) => head.relation === forwardOf(match)),
      'it stays',
    );
    const read = reachable(readsOf(forward), (name) =>
      role.clauses
        .filter(({ kind, head }) => kind === 'now' && head.relation === name)
        .flatMap(readsOf),
    );
    const counter = defined(
      countersOf(program, role).find(({ name }) => read.has(name)),
      'it is numbered',
    );
    const elsewhere = numbersOf(match).filter(
      (each) => each.role !== role.name && each.name !== forwardOf(match),
    );
    return { kind: 'numbered', counter: counter.name, keys: policyOf(match) ?? {}, elsewhere };
  },
  // `keeps-order` is shared with `decouple/functional`, and tested there.
  examples,
});
