/**
 * The frame of a step: everything that its argument does not account for must be unchanged, up to
 * the spelling of clauses.
 */

import { canonicalJson } from '../../base/digest.ts';
import { type Literal, namesReadBy } from '../../language/ir/clause.ts';
import { printExpression } from '../../language/ir/print/expression.ts';
import type { Channel, Invariant, Program, Role } from '../../language/ir/program.ts';
import { isFaultChannel, rejectionPortsOf } from '../../language/ir/rejection.ts';
import { baseRole, channelNamed, relationsIn, roleNamed } from '../../language/ir/schema.ts';
import { entersFamily, familyOf, membersOf, partitionsOf } from '../../language/ir/size.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { sameTypes } from './compare.ts';
import { equivalent } from './product.ts';
import { covered, demand } from './proof.ts';
import { type Accounted, imagesOf, onlyImageOf, type Step } from './rewrite.ts';
import { relationNamed, sentBy, usesRelation } from './tick.ts';
import type { Argument } from './witness.ts';

/** Checks the declarations and the roles that the argument has not accounted for. */
export function checkFrame(step: Step, accounted: Accounted): void {
  const { before, after } = step;
  checkDefinitions(step);
  checkSpecification(step, accounted);
  checkRelationsInUse(step);
  checkRejection(step);
  const images = new Set(before.roles.flatMap((role) => imagesOf(step, role)));
  for (const role of after.roles) {
    demand(images.has(role), `the role \`${role.name}\` has no origin`);
  }
  const replacing = new Set<Role>();
  for (const role of before.roles) {
    const isAccounted = accounted.roles.includes(role.name);
    for (const image of imagesOf(step, role)) {
      checkMembers(step, role, image, accounted);
      demand(!replacing.has(image), `\`${image.name}\` replaces two roles`);
      replacing.add(image);
    }
    if (role.sequential) checkSequential(step, role, accounted);
    if (!isAccounted) checkUnchanged(step, role, accounted);
  }
  for (const { name } of [...before.channels, ...after.channels]) {
    if (!accounted.channels.includes(name)) checkChannel(step, name, accounted);
  }
  for (const name of accounted.channels) {
    const ends = [before, after].flatMap((program) => {
      const channel = channelNamed(program, name);
      return [channel?.from, channel?.to].map((end) => roleNamed(program, end ?? ''));
    });
    demand(!ends.some((end) => end?.external), `clients would see the change to \`${name}\``);
    // The arguments know nothing of groups, so none may change a channel that selects one.
    const selectsGroup = [before, after].some((program) => {
      const channel = channelNamed(program, name);
      return channel !== undefined && entersFamily(program, channel);
    });
    covered(!selectsGroup, `the step changes \`${name}\`, which selects a group`);
  }
}

function checkDefinitions({ before, after, proof }: Step): void {
  for (const { name, value } of before.parameters) {
    const kept = after.parameters.find((each) => each.name === name);
    demand(kept?.value === value, `the parameter \`${name}\` changed`);
  }
  for (const key of ['functions', 'lattices', 'opaqueTypes'] as const) {
    const kept = new Set(after[key].map((each) => JSON.stringify(each)));
    const isKept = before[key].every((each) => kept.has(JSON.stringify(each)));
    demand(isKept, 'a function, lattice or type changed');
  }
  const declared = new Set(before.functions.map(({ name }) => name));
  for (const { name, body } of after.functions) {
    // A new function could shadow a built-in one.
    demand(declared.has(name), `the function \`${name}\` is new`);
    if (body === null) proof.assume(`the external function \`${name}\` is pure`);
  }
}

/**
 * `sim`, `verify` and `run` check a plan against its own invariants and history, so a step must keep
 * them. A `now` invariant is about one tick, and may be dropped if a cut separates its relations.
 */
function checkSpecification({ before, after }: Step, accounted: Accounted): void {
  demand(canonicalJson(before.history) === canonicalJson(after.history), 'the history changed');
  const isCut = before.roles.length < after.roles.length || accounted.partitioned !== undefined;
  for (const invariant of before.invariants) {
    const kept = after.invariants.find(({ name }) => name === invariant.name);
    const mayBeDropped = isCut && invariant.scope === 'now';
    demand(
      kept === undefined ? mayBeDropped : meaningOf(kept) === meaningOf(invariant),
      `the invariant \`${invariant.name}\` is not kept`,
    );
  }
}

/** A step may add a last column to a relation, which an invariant then ignores. */
function meaningOf(invariant: Invariant): string {
  const trimmed = (literal: Literal): Literal => {
    if (!('atom' in literal)) return literal;
    const { args } = literal.atom;
    const last = args.findLastIndex(({ kind }) => kind !== 'wildcard');
    return { ...literal, atom: { ...literal.atom, args: args.slice(0, last + 1) } };
  };
  const { body, conclusion } = invariant;
  return canonicalJson({
    ...invariant,
    body: body.map(trimmed),
    conclusion: conclusion.map(trimmed),
  });
}

/**
 * The arguments compare only the relations that both programs use. A relation of one program alone must
 * not matter to an invariant, nor take over a key that the user declared for other facts.
 */
function checkRelationsInUse(step: Step): void {
  const { before, after } = step;
  const watched = after.invariants.flatMap(relationsIn);
  for (const role of before.roles) {
    for (const name of watched.filter((each) => usesRelation(role, each))) {
      const isKept = imagesOf(step, role).some((image) => usesRelation(image, name));
      covered(isKept, `an invariant needs \`${name}\``);
    }
  }
  const added = after.roles.flatMap((image) => {
    const origins = before.roles.filter((role) => imagesOf(step, role).includes(image));
    const isOld = (name: string): boolean => origins.some((role) => usesRelation(role, name));
    return image.relations.filter(({ name }) => usesRelation(image, name) && !isOld(name));
  });
  const channels = after.channels.filter(({ name }) => channelNamed(before, name) === undefined);
  for (const { name, dependencies } of [...added, ...channels]) {
    demand(
      dependencies.length === 0 && !watched.includes(name),
      `\`${name}\` is new, but has the key or the invariant of an old name`,
    );
  }
}

/**
 * The host of a replica rejects a command whose merge fails, which no clause shows. It finds the
 * command through reserved names, so those, the state and the lattices must stay on one process.
 */
function checkRejection({ before, after }: Step): void {
  const rejectionIn = (program: Program): string => {
    const replicas = program.roles.flatMap((role) => {
      const ports = partitionsOf(program, role.name) === 1 ? rejectionPortsOf(role) : null;
      if (ports === null) return [];
      const merges = (name: string) => hasLattice(relationNamed(role, name)?.columns ?? []);
      const { state, clauses, ...names } = ports;
      const lattices = [...new Set(clauses.map(({ head }) => head.relation))].filter(merges).sort();
      return canonicalJson({ ...names, state: [...state].sort(), lattices });
    });
    return replicas.sort().join();
  };
  covered(rejectionIn(before) === rejectionIn(after), 'a replica would reject other commands');
  for (const { name } of after.channels.filter(isFaultChannel)) {
    const old = channelNamed(before, name);
    demand(old !== undefined && isFaultChannel(old), `the name \`${name}\` is reserved`);
  }
}

/** An image runs in the same member and group, and has new partitions only if the argument allows them. */
function checkMembers({ before, after }: Step, role: Role, image: Role, accounted: Accounted) {
  const member = baseRole(before, role.name);
  demand(
    baseRole(after, image.name) === member &&
      image.external === role.external &&
      membersOf(after, member) === membersOf(before, member),
    `\`${image.name}\` does not have the members of \`${role.name}\``,
  );
  demand(
    familyOf(after, image.name) === familyOf(before, role.name),
    `\`${image.name}\` does not have the groups of \`${role.name}\``,
  );
  demand(
    accounted.partitioned === image.name ||
      partitionsOf(after, image.name) === partitionsOf(before, role.name),
    `the number of partitions of \`${image.name}\` changed`,
  );
}

/** The arguments in which each batch of the original is the batch of one process of the plan. */
const sameBatches: readonly Argument['kind'][] = [
  'dead-code',
  'triggered',
  'flushed',
  'carried-key',
  'split',
  'numbered',
  'partition',
  'relay',
  'tail',
];

/** The original can match a run of the plan only if it never needs two inputs in one tick. */
function checkSequential(step: Step, role: Role, accounted: Accounted): void {
  for (const { name, sequential } of imagesOf(step, role)) {
    demand(
      sequential === true,
      `\`${role.name}\` is sequential, but its replacement \`${name}\` is not`,
    );
  }
  const { kind } = step.witness.argument;
  covered(
    !accounted.roles.includes(role.name) || sameBatches.includes(kind),
    `the argument may give the sequential role \`${role.name}\` several inputs in one tick`,
  );
}

function checkUnchanged(step: Step, role: Role, accounted: Accounted): void {
  const image = onlyImageOf(step, role);
  const used = [role, image].flatMap((each) => [
    ...sentBy([each]),
    ...each.clauses.flatMap(namesReadBy).filter((name) => !isLocal(each, name)),
  ]);
  const changed = used.find((name) => accounted.channels.includes(name));
  demand(changed === undefined, `\`${role.name}\` uses \`${changed}\`, which the step changes`);
  if (textOf(role) !== textOf(image)) equivalent(step, role, image);
}

function isLocal({ relations, statics, timers }: Role, name: string): boolean {
  return [...relations, ...statics, ...timers].some((each) => each.name === name);
}

function textOf(role: Role): string {
  return JSON.stringify({ ...role, clauses: role.clauses.map((each) => ({ ...each, id: '' })) });
}

function checkChannel(step: Step, name: string, accounted: Accounted): void {
  const { before, after } = step;
  const [old, kept] = [channelNamed(before, name), channelNamed(after, name)];
  demand(old !== undefined, `the channel \`${name}\` is new`);
  demand(kept !== undefined, `the channel \`${name}\` is missing`);
  demand(
    sameTypes(old.columns, kept.columns) &&
      flagsOf(old) === flagsOf(kept) &&
      baseRole(before, old.from) === baseRole(after, kept.from),
    `the declaration of \`${name}\` changed`,
  );
  const receiver = roleNamed(before, old.to);
  demand(
    receiver !== undefined && imagesOf(step, receiver).some((image) => image.name === kept.to),
    `\`${name}\` has another receiver`,
  );
  demand(groupKeyText(old) === groupKeyText(kept), `the group of \`${name}\` changed`);
  const isSameRoute = routeOf(before, old) === routeOf(after, kept);
  demand(isSameRoute || accounted.partitioned === kept.to, `the route of \`${name}\` changed`);
  if (roleNamed(before, old.from)?.external !== true) return;
  if (step.isOfDesign || (isSameRoute && kept.to === old.to)) return;
  // The arguments hold for any sender that follows the plan's text, which a client need not do.
  demand(step.witness.routeClients, `clients send \`${name}\` and cannot be redirected`);
  // A later step may rename the receiver, so the assumption does not name it.
  if (kept.to !== old.to)
    step.proof.assume(`clients send \`${name}\` to the component that reads it`);
  if (isSameRoute || kept.route.length === 0) return;
  step.proof.assume(`clients route \`${name}\` by ${kept.route.map(printExpression).join(', ')}`);
}

function flagsOf({ flags }: Channel): string {
  return [flags.lossy, flags.duplicating, flags.ordered, flags.bag, flags.stale].join();
}

function routeOf(program: Program, { route, columns, to }: Channel): string {
  if (partitionsOf(program, to) === 1) return '';
  return JSON.stringify([route, columns.map(({ name }) => name)]);
}

function groupKeyText({ group, columns }: Channel): string {
  return group === undefined ? '' : JSON.stringify([group, columns.map(({ name }) => name)]);
}
