/** The obligations of the expressions by which senders select a bucket or a group. */

import { at, defined } from '../../base/assert.ts';
import type { MovableRole } from '../../language/ir/buckets.ts';
import { routeOf } from '../../language/ir/design.ts';
import type { Expression } from '../../language/ir/expression.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../language/ir/schema.ts';
import type { Family } from '../../language/replication/design.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { columnFunction } from './clause.ts';
import { all, type Fact, hasSorts } from './logic.ts';
import type { Proof } from './proof.ts';
import { arbitraryTick } from './tick.ts';

/** A channel, and the expression over its columns that selects a bucket or a group. */
type Selector = readonly [Channel, Expression];

/** Every input has one of the role's buckets, and equal keys have the same one. */
export function claimBuckets(proof: Proof, program: Program, role: MovableRole, keys: Keys): void {
  const selectors = Object.entries(role.inputs).map(
    ([name, bucket]): Selector => [defined(channelNamed(program, name), 'an input'), bucket],
  );
  const isOwn = (bucket: Term): Formula =>
    smt.and([smt.atMost(smt.integer(role.lo), bucket), smt.less(bucket, smt.integer(role.hi))]);
  proof.claimAll({ lemma: 'routing', title: 'commands fall into the buckets of their keys' }, [
    ...selectors.map((selector) => ({
      title: `every \`${selector[0].name}\` has a bucket of \`${role.name}\``,
      goal: everyInput(program, selector, keys, (_, bucket) => isOwn(bucket)),
    })),
    ...agreements(program, selectors, keys, 'bucket'),
  ]);
}

/** Inputs with equal keys go to the same group. */
export function claimGroups(proof: Proof, program: Program, { front }: Family, keys: Keys): void {
  const selectors = program.channels.flatMap((channel): Selector[] =>
    channel.to === front && channel.group !== undefined ? [[channel, channel.group]] : [],
  );
  const title = 'commands go to the groups of their keys';
  proof.claimAll({ lemma: 'routing', title }, agreements(program, selectors, keys, 'group'));
}

function agreements(program: Program, selectors: readonly Selector[], keys: Keys, what: string) {
  const keyed = selectors.filter(([{ name }]) => Object.hasOwn(keys, name));
  return keyed.flatMap((one, index) =>
    keyed.slice(index).map((other) => ({
      title: `\`${one[0].name}\` and \`${other[0].name}\` have the same ${what} if their keys are equal`,
      goal: everyInput(program, one, keys, (key, selected) =>
        everyInput(program, other, keys, (otherKey, otherSelected) => {
          const sorts = key.map(({ sort }) => sort);
          const isSame = hasSorts(otherKey, sorts) ? smt.equalAll(key, otherKey) : smt.falsity;
          return smt.implies(isSame, smt.equal(selected, otherSelected));
        }),
      ),
    })),
  );
}

function everyInput(
  program: Program,
  [channel, selector]: Selector,
  keys: Keys,
  holds: (key: Fact, selected: Term) => Formula,
): Formula {
  const receiver = defined(roleNamed(program, channel.to), 'a channel has a receiver');
  const tick = arbitraryTick(program, receiver, () => true);
  const names = channel.columns.map(({ name }) => name);
  const valuesOf = (expressions: readonly Expression[], input: Fact): Fact =>
    columnFunction(tick, channel.name, names, expressions).of(input);
  return all(tick.sorts(channel.name), (input) =>
    holds(valuesOf(routeOf(channel, keys), input), at(valuesOf([selector], input), 0)),
  );
}
