/**
 * Puts batchers in front of a log, with the template `std/batched.ir`. With keys, they route each
 * command to one of several groups, and each group has a log and replicas of its own.
 */

import { at, defined } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { camelCase } from '../../base/unused-name.ts';
import { binary, call, holds, is, now, variables } from '../ir/build.ts';
import type { Clause } from '../ir/clause.ts';
import { atomOf, type Literal } from '../ir/clause.ts';
import { routeOf, type ServiceDesign } from '../ir/design.ts';
import { type Expression, int, variable, WILDCARD } from '../ir/expression.ts';
import type { Keys } from '../ir/partition-key.ts';
import { hasWildcard } from '../ir/pattern.ts';
import type { Channel, Invariant, Program } from '../ir/program.ts';
import { roleNamed } from '../ir/schema.ts';
import { INT, type Type } from '../ir/type.ts';
import { typeOf } from '../ir/typing.ts';
import type { ServiceParts } from './design.ts';
import type { Expansion, Module } from './expansion.ts';
import { addLog, type CommandLog, type CommandLogOptions } from './ports.ts';
import { copyName, namesOf, tupleOf } from './rows.ts';
import { relationOf, rowOf } from './state.ts';

/** The relations of `std/batched.ir` that are also the replica's, under the same names. */
const sharedWithReplica = [
  'deliver',
  'skip',
  'missing',
  'applied',
  'truncated',
  'next',
  'execute',
  'skips',
  'serving',
  'stalled',
  'behind',
  'atBatch',
  'marked',
  'passes',
];

export interface BatchOptions extends CommandLogOptions {
  readonly template: Module;
  readonly design: ServiceDesign;
  /** The inputs that go to every group. */
  readonly broadcasts: readonly string[];
  /** The relation through which the role reads each input, and the relations of its state. */
  readonly commands: readonly string[];
  readonly state: readonly string[];
  /** Returns the preferred name of a relation of the replica. */
  readonly hint: (name: string) => string;
}

/** Adds a batched log whose host is `role`. The caller makes the inputs end at the batchers. */
export function addBatchedLog(
  expansion: Expansion,
  role: string,
  options: BatchOptions,
): CommandLog {
  const { log, template, design, layout, isQualified, inputs, commands, state } = options;
  const packed: Type = { kind: 'string', packs: layout.type };
  const payload: Type = { kind: 'tuple', items: [INT, INT, INT, INT, packed, INT] };
  const group = addLog(expansion, log, { role, payload, isQualified });
  const batchersMin = group.tolerated + 1;
  const batchers = expansion.addParameter(camelCase(role, 'batchers'), batchersMin);
  const groups = design.keys && expansion.addParameter(camelCase(role, 'groups'), 2);
  const { leader, ...logPorts } = group.hostPorts;
  const name = expansion.instantiate(template, {
    existing: {
      entry: group.entry,
      host: role,
      propose: group.propose,
      leader: group.name('leader'),
      ...Object.fromEntries(Object.entries(logPorts).map(([port, is]) => [`${port}Batch`, is])),
    },
    hint: (each) =>
      isQualified && each === 'batcher' ? camelCase(role, each) : options.hint(each),
    types: { Command: layout.type },
    constants: {
      batchers: { kind: 'parameter', name: batchers },
      queues: int(design.reads === undefined ? 1 : 2),
      ...(!design.isBatched && { batchSize: int(0) }),
    },
  });
  const routes = routesOf(expansion, options);
  const roles = { role, batcher: name('batcher'), entry: group.entry };
  const reads = inputs.flatMap((input, tag) => (design.reads?.includes(input.name) ? [tag] : []));
  const parts = { ...roles, batchers, batchersMin, groups, routes, name, commands, reads, state };
  addCommands(expansion, parts, options);
  const shared = Object.fromEntries(sharedWithReplica.map((each) => [each, name(each)]));
  const origin = rowOf(relationOf(expansion.role(role), name('origin')));
  expansion.services.push(parts);
  expansion.change(role, ({ relations }) => ({
    relations: relations.map((each) =>
      each.name === name('savedOrigin') ? { ...each, durable: true } : each,
    ),
  }));
  return {
    log: group,
    front: parts.batcher,
    frontMin: batchersMin,
    hostPorts: {
      ...shared,
      ...(leader !== undefined && { leader }),
      [copyName('saved', origin)]: name('savedOrigin'),
    },
    state: [origin],
    finish: () => {
      const family = namesOf(log.program.roles).map(group.name);
      if (groups !== null)
        expansion.program = inGroups(expansion, family, groups, design.keys ?? {});
    },
  };
}

/** The inputs without a route belong to the sessions. */
function routesOf(
  { expiries }: Expansion,
  { design: { keys }, inputs }: BatchOptions,
): ServiceParts['routes'] {
  const routes = new Map<string, readonly Expression[] | null>();
  if (keys === null) return routes;
  for (const channel of inputs) {
    const name = expiries.get(channel.name) ?? channel.name;
    if (Object.hasOwn(keys, name)) routes.set(channel.name, routeOf({ ...channel, name }, keys));
    else if (expiries.has(channel.name)) routes.set(channel.name, null);
  }
  return routes;
}

/**
 * Makes the batchers turn each input into a command for a queue of its group. The first group hands out the
 * request ids, and all groups hear how many there are.
 */
function addCommands(expansion: Expansion, parts: ServiceParts, options: BatchOptions): void {
  const { layout, inputs, broadcasts } = options;
  const { batcher, groups, routes, name } = parts;
  let groupList: string | undefined;
  for (const [index, channel] of inputs.entries()) {
    const args = variables(namesOf(channel.columns));
    const toGroup = (group: Expression, ...body: Clause['body']): void => {
      const head = [queueOf(group, channel, options.design), layout.pack(index, args)];
      const clause = now(name('command'), head, [holds(channel.name, args), ...body]);
      expansion.addClauses(batcher, [clause], channel.name);
    };
    const route = routes.get(channel.name) ?? [];
    if (groups !== null && broadcasts.includes(channel.name)) {
      groupList ??= addGroupList(expansion, batcher, groups);
      toGroup(variable('g'), holds(groupList, [variable('g')]));
    } else if (groups === null || route.length === 0) toGroup(int(0));
    else toGroup(groupOf(expansion.program, channel, tupleOf(route), groups));
  }
}

function queueOf(group: Expression, { name }: Channel, { reads }: ServiceDesign): Expression {
  if (reads === undefined) return group;
  const first = binary(int(2), '*', group);
  return reads.includes(name) ? binary(first, '+', int(1)) : first;
}

/** As for a partition, an integer is taken modulo the number of groups, and any other key is hashed. */
function groupOf(program: Program, channel: Channel, key: Expression, groups: string): Expression {
  const role = defined(roleNamed(program, channel.to), 'a channel has a receiver');
  const types = new Map(channel.columns.map(({ name, type }) => [name, type]));
  const isInteger = typeOf(key, { program, role, types })?.kind === 'int';
  return binary(isInteger ? key : call('hash', key), '%', { kind: 'parameter', name: groups });
}

/** Adds a relation that holds the number of each group, and returns its name. */
function addGroupList(expansion: Expansion, batcher: string, groups: string): string {
  const list = expansion.addRelation(batcher, 'group', [{ name: 'g', type: INT }]);
  const successor = binary(variable('g'), '+', int(1));
  const exists = is(binary(successor, '<', { kind: 'parameter', name: groups }));
  expansion.addClauses(batcher, [
    now(list, [int(0)], [holds(batcher, [{ kind: 'me' }])]),
    now(list, [successor], [holds(list, [variable('g')]), exists]),
  ]);
  return list;
}

/**
 * Makes the roles a family of groups. The invariants of a log and of its replicas compare the
 * members of one group, and would be false across groups, so only the program's own are kept.
 */
function inGroups(
  { program, added }: Expansion,
  roles: readonly string[],
  groups: string,
  keys: Keys,
): Program {
  const names = new Set(roles);
  return {
    ...program,
    roles: program.roles.map((role) => (names.has(role.name) ? { ...role, groups } : role)),
    invariants: program.invariants.filter((each) =>
      each.scope === 'now' ? !spansGroups(each, keys) : !added.has(each.name),
    ),
  };
}

/** Checks whether a `now` invariant needs a fact that another group than its premise's may hold. */
function spansGroups({ body, conclusion }: Invariant, keys: Keys): boolean {
  const keysIn = (literals: readonly Literal[]) =>
    literals
      .flatMap((literal) => atomOf(literal) ?? [])
      .filter(({ relation }) => Object.hasOwn(keys, relation))
      .map(({ relation, args }) =>
        (keys[relation] ?? []).map((term) =>
          typeof term === 'number' ? at(args, term) : WILDCARD,
        ),
      );
  const given = keysIn(body.filter(({ kind }) => kind !== 'negated')).map(canonicalJson);
  const needed = keysIn([...body.filter(({ kind }) => kind === 'negated'), ...conclusion]);
  return needed.some((key) => key.some(hasWildcard) || !given.includes(canonicalJson(key)));
}
