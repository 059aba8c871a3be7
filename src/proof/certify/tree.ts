/**
 * The argument for a broadcast through branches. The root numbers its ticks, and a branch forwards
 * the messages of one number per tick. Each receiver therefore gets its messages in the old order
 * (docs/correctness.md#broadcast-trees).
 */

import { at } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { binary, call } from '../../language/ir/build.ts';
import { namesReadBy } from '../../language/ir/clause.ts';
import { int, variable } from '../../language/ir/expression.ts';
import type { Channel, Role } from '../../language/ir/program.ts';
import { baseRole, roleNamed, visibleIn } from '../../language/ir/schema.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import { hasLattice } from '../../language/ir/type.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { intSort, type Sort } from '../smt/sort.ts';
import { columnFunction, isInRange, messageSorts } from './clause.ts';
import { PARTITION } from './compare.ts';
import { all, arbitrary, type Fact, type FactSet, some, sortsOf } from './logic.ts';
import { relatedTicks, sameOutputs, sameState } from './product.ts';
import { covered, demand } from './proof.ts';
import {
  type Accounted,
  addedChannels,
  demandedMessages,
  oldChannel,
  onlyImageOf,
  type Step,
} from './rewrite.ts';
import {
  arbitraryTick,
  clausesOf,
  type Derivation,
  relationNamed,
  sentBy,
  Tick,
  union,
} from './tick.ts';
import type { BroadcastTree } from './witness.ts';

const { and, equalAll, iff, implies, not, or } = smt;

interface Tree {
  readonly channel: Channel;
  /** The channel to the branches. Its rows are a number, a branch and a message. */
  readonly down: Channel;
  /** States that a receiver gets a message from these rows of `down`. */
  readonly delivers: (rows: FactSet) => FactSet;
}

/** The argument for sending a broadcast through the partitions of a new role. */
export function tree(step: Step, names: BroadcastTree): Accounted {
  const { before, after } = step;
  const [root, branch] = [roleNamed(before, names.root), roleNamed(after, names.branch)];
  demand(
    root !== undefined &&
      branch?.of === baseRole(before, root.name) &&
      roleNamed(before, branch.name) === undefined,
    'the branches are not new processes of the sending member',
  );
  const channel = oldChannel(step, names.channel);
  const { name, flags, columns } = channel;
  covered(partitionsOf(before, root.name) === 1, `\`${root.name}\` is partitioned`);
  covered(flags.lossy, `\`${name}\` is reliable, but a crash loses what the branches hold`);
  covered(!hasLattice(columns), `\`${name}\` merges its messages`);
  covered(demandedMessages(step, name).length === 0, `an invariant needs \`${name}\` to be sent`);

  const [down, ...others] = addedChannels(step, [branch]);
  demand(down !== undefined && others.length === 0, 'one channel must lead to the branches');
  const sorts = [intSort, intSort, ...sortsOf(columns)];
  demand(
    JSON.stringify([sortsOf(down.columns), down.route]) ===
      JSON.stringify([sorts, [variable(down.columns[1]?.name ?? '')]]) && !hasLattice(down.columns),
    `\`${down.name}\` does not carry numbered messages, routed by their branch`,
  );
  demand(
    down.flags.ordered && !down.flags.lossy && !down.flags.duplicating,
    `\`${down.name}\` is not reliable and ordered`,
  );

  const scope = new Tick(after, branch, () => null);
  const members = baseRole(after, channel.to);
  demand(visibleIn(after, branch).get(members)?.kind === 'members', `\`${members}\` is shadowed`);
  const share = binary(
    call('ordinal', variable('.to')),
    '%',
    int(partitionsOf(after, branch.name)),
  );
  const branchOf = columnFunction(scope, members, ['.to'], [share]).of;
  const delivers = (rows: FactSet) => (message: Fact) => {
    const [to, fact] = [message.slice(0, 1), message.slice(1)];
    const isSent = some([intSort], (number) => rows([...number, ...branchOf(to), ...fact]));
    return and([scope.facts(members)(to), isSent]);
  };
  checkRoot(step, root, { channel, down, delivers }, names.counter);
  checkBranch(step, branch, { channel, down, delivers }, names);
  return { roles: [root.name], channels: [down.name], added: [branch.name] };
}

/** Shows that the root has its old ticks, but sends the broadcast down with a growing number. */
function checkRoot(step: Step, role: Role, tree: Tree, counter: string): void {
  const { channel, down, delivers } = tree;
  const { proof } = step;
  const image = onlyImageOf(step, role);
  const initial = image.initial.filter(({ relation }) => relation === counter);
  demand(
    relationNamed(image, counter)?.durable === false &&
      visibleIn(step.before, role).get(counter) === undefined &&
      clausesOf(image, 'now', counter).length === 0 &&
      JSON.stringify(initial.map(({ args }) => args)) === JSON.stringify([[int(0)]]),
    `\`${counter}\` is not a new counter that starts at 0`,
  );
  const number = smt.variable('the number', intSort);
  const following = smt.add([number, smt.integer(1)]);
  const supplies = (name: string) => (name === counter ? (f: Fact) => equalAll(f, [number]) : null);
  const processes = [{ role: image, supplies }];
  const sorts = messageSorts({ program: step.before }, channel.name);
  proof.assume(`\`${role.name}\` broadcasts \`${channel.name}\` in fewer than 2^53 ticks`);
  const given = [{ text: 'the counter does not overflow', formula: isInRange(following) }];
  const related = { ...relatedTicks(step, role, processes), given };
  sameState(related, processes, [counter]);
  sameOutputs(step, related, [channel.name, down.name]);
  const tick = at(related.ticks, 0)(PARTITION);

  const broadcasts = related.original.derivations('send', channel.name);
  const forwards = tick.derivations('send', down.name);
  covered(!sentBy([image]).includes(channel.name), `a \`${channel.name}\` bypasses the branches`);
  covered(
    [...broadcasts, ...forwards].every(({ isEvent }) => isEvent),
    `\`${channel.name}\` is sent without an event`,
  );
  const rowsOf = (of: Tick) => (row: Fact) =>
    union(of.derivations('send', down.name))([of.me, ...row]);
  // Counting holds for any contents of the other relations, so the solver need not unfold them.
  const any = arbitraryTick(step.after, image, () => true);
  const counting = new Tick(
    step.after,
    image,
    (source) => supplies(source.relation) ?? any.read(source),
  );
  const isBusy = some(sortsOf(down.columns), rowsOf(counting));
  const claim = (title: string, goal: Formula): void =>
    proof.claim({ lemma: 'tree', title, goal, given: [...given, ...rowsOfTables(tick)] });
  claim(
    `\`${down.name}\` stays within the member and carries the current number`,
    all(messageSorts(tick, down.name), (message) =>
      implies(union(forwards)(message), equalAll(message.slice(0, 2), [tick.me, number])),
    ),
  );
  claim(
    `the branch of each receiver gets exactly its \`${channel.name}\` messages`,
    sameSets(sorts, union(broadcasts), delivers(rowsOf(tick))),
  );
  claim(
    `\`${counter}\` counts the ticks that send \`${down.name}\``,
    sameSets([intSort], union(counting.derivations('next', counter)), (fact) =>
      equalAll(fact, [smt.ite(isBusy, following, number)]),
    ),
  );
}

/** Lists the rows of the role's tables of integers, which are otherwise arbitrary sets. */
function rowsOfTables(tick: Tick) {
  return tick.role.statics.flatMap(({ name, columns, facts }) => {
    const rows = facts.map((row) =>
      row.flatMap((x) => (x.kind === 'int' ? smt.integer(x.value) : [])),
    );
    if (hasLattice(columns) || rows.some(({ length }) => length !== columns.length)) return [];
    const listed: FactSet = (fact) => or(rows.map((row) => equalAll(fact, row)));
    return {
      text: `the rows of ${name}`,
      formula: sameSets(tick.sorts(name), tick.facts(name), listed),
    };
  });
}

/**
 * Shows that a branch forwards and forgets its rows with the least number, and then rests for one
 * tick. Its clauses have no event, so they would not send a message twice in a row.
 */
function checkBranch(step: Step, role: Role, tree: Tree, { queue, pause }: BroadcastTree): void {
  const { channel, down, delivers } = tree;
  const defining = (name: string) => clausesOf(role, 'now', name).flatMap(namesReadBy);
  demand(
    role.initial.length + role.timers.length === 0 &&
      sentBy([role]).every((name) => name === channel.name) &&
      role.clauses.every(
        ({ kind, head }) => kind !== 'next' || [queue, pause].includes(head.relation),
      ) &&
      role.relations.every(
        ({ name, durable, columns }) =>
          !durable && !hasLattice(columns) && !reachable(defining(name), defining).has(name),
      ),
    `\`${role.name}\` does more than queue \`${channel.name}\` messages`,
  );
  const [batch, waiting, rests] = [arbitrary('arrives'), arbitrary('waits'), arbitrary('rests')];
  const tick: Tick = new Tick(step.after, role, ({ kind, relation }) => {
    const isOwn = relationNamed(role, relation) !== undefined;
    demand(kind === 'atom' && (isOwn || relation === down.name), `a branch reads \`${relation}\``);
    if (!isOwn) return batch;
    const carried = relation === queue ? [waiting] : relation === pause ? [rests] : [];
    const parts = [...carried, ...tick.derivations('now', relation).map(withMinimum)];
    return (fact) => or(parts.map((part) => part(fact)));
  });
  const sorts = sortsOf(down.columns);
  demand(
    JSON.stringify([tick.sorts(queue), tick.sorts(pause)]) === JSON.stringify([sorts, []]),
    `\`${queue}\` or \`${pause}\` has the wrong columns`,
  );
  const pending: FactSet = (row) => or([waiting(row), batch(row)]);
  const due: FactSet = (row) =>
    and([not(rests([])), pending(row), isLeast(at(row, 0), sorts, pending)]);
  const claim = (title: string, goal: Formula): void =>
    step.proof.claim({ lemma: 'tree', title: `\`${role.name}\` ${title}`, goal });
  claim(
    'forwards the rows with the least number, unless it rests',
    sameSets(
      messageSorts(tick, channel.name),
      union(tick.derivations('send', channel.name)),
      delivers(due),
    ),
  );
  claim(
    'keeps exactly the rows that it has not forwarded',
    sameSets(sorts, union(tick.derivations('next', queue)), (row) =>
      and([pending(row), not(due(row))]),
    ),
  );
  claim(
    'rests exactly after it has forwarded',
    iff(union(tick.derivations('next', pause))([]), some(sorts, due)),
  );
  claim('never faults', not(or(tick.faults())));
}

/** Returns the facts of a clause that is plain, or whose head is the `min` of one integer. */
function withMinimum(derivation: Derivation): FactSet {
  if (derivation.kind === 'plain') return derivation.facts;
  const [only, ...others] = derivation.clause.head.args;
  const [input, ...defaults] = derivation.aggregation.inputs;
  demand(
    only?.kind === 'aggregate' &&
      only.aggregate === 'min' &&
      others.length + defaults.length === 0 &&
      input?.sorts.map(({ kind }) => kind).join() === 'int',
    'a branch aggregates more than the least number',
  );
  const values: FactSet = (value) => input.holds([], value);
  return (fact) => and([values(fact), isLeast(at(fact, 0), [intSort], values)]);
}

/** States that no fact starts with a smaller number. */
function isLeast(number: Term, sorts: readonly Sort[], facts: FactSet): Formula {
  return all(sorts, (other) => implies(facts(other), smt.atMost(number, at(other, 0))));
}

function sameSets(sorts: readonly Sort[], one: FactSet, other: FactSet): Formula {
  return all(sorts, (fact) => iff(one(fact), other(fact)));
}
