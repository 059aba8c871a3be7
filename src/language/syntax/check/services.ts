/** Checks that `once` and `replicated by` stand where their expansion can keep their promises. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import { constantIn } from '../../ir/constant.ts';
import { callsIn, type Expression, subexpressions } from '../../ir/expression.ts';
import { expressionsOf } from '../../ir/pattern.ts';
import type { Channel, Program, Role } from '../../ir/program.ts';
import { baseRole, isExternal, isReplicated, onceChannels, roleNamed } from '../../ir/schema.ts';
import { sessionChannelNames } from '../../ir/sessions.ts';
import { repliesTo } from '../../replication/once.ts';
import type { Log } from '../../replication/ports.ts';
import type { ReplicateItem } from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import { DEFAULT_LOG } from '../services.ts';
import type { Unit } from '../unit.ts';

/**
 * Returns the program with the roles that `replicate all` replicates. `log` is the name of its log,
 * or null if it names none.
 */
export function withAllReplicated(program: Program, log: string | null): Program {
  const roles = program.roles.map((role): Role => {
    const hasState = role.clauses.some(({ kind }) => kind === 'next');
    const isChosen = role.log !== undefined || (hasState && multiplicityOf(program, role) === null);
    return isChosen ? { ...role, log: log ?? role.log ?? DEFAULT_LOG } : role;
  });
  return { ...program, roles };
}

/**
 * Reports the functions of the program that would replace a built-in one inside a log, and so change what
 * was proved. Only the stand-ins for signatures are meant to be replaced.
 */
export function checkHiddenBuiltins({ program }: Log, { scope }: Unit): readonly Diagnostic[] {
  const expressions = [
    ...program.roles.flatMap(({ clauses }) => clauses.flatMap(expressionsOf)),
    ...program.functions.flatMap(({ body }) => body ?? []),
  ];
  const exempt = ['sign', 'verify', ...program.functions.map(({ name }) => name)];
  // The decoder of the commands calls `single`.
  return [...new Set(['single', ...expressions.flatMap(callsIn)])].flatMap((name) => {
    const hiding = exempt.includes(name) ? undefined : scope.functions.get(name);
    return hiding ? syntaxMessages.report('IR0206', hiding.name.span, { name }) : [];
  });
}

/** `program` is that of the unit, after `withAllReplicated` if `all` is not null. */
export function checkServices(
  program: Program,
  unit: Unit,
  all: ReplicateItem | null,
): readonly Diagnostic[] {
  const found = program.roles.flatMap((role) => [
    ...(role.log === undefined ? [] : checkReplicated(program, role, unit)),
    ...onceChannels(program, role.name).flatMap((each) => checkOnce(program, each, unit)),
  ]);
  if (all !== null && !isReplicated(program)) {
    const first = program.roles.find(({ external }) => !external);
    found.push(syntaxMessages.report('IR0807', unit.spans.role(first?.name ?? ''), {}));
  }
  const hasSessions = program.channels.some(({ flags }) => flags.once === true);
  const locals = [...unit.scope.locals.values()].flatMap((each) => [...each.values()]);
  for (const { name } of hasSessions ? [...unit.scope.channels.values(), ...locals] : []) {
    if (!Object.values(sessionChannelNames).some((each) => name.text.startsWith(each))) continue;
    found.push(syntaxMessages.report('IR0814', name.span, { name: name.text }));
  }
  return found;
}

/** Says what makes a role more than one process, or returns null if nothing does. */
function multiplicityOf(program: Program, role: Role): string | null {
  const members = role.size === null ? 1 : constantIn(program, role.size);
  if (role.external) return 'only clients';
  if (members > 1) return `${members} members`;
  if (role.parts !== null) return 'partitions';
  if (role.groups !== undefined) return 'groups';
  const isSplit = role.of !== null || program.roles.some(({ of }) => of === role.name);
  return isSplit ? 'other components in its member' : null;
}

function checkReplicated(
  program: Program,
  role: Role,
  { spans, scope }: Unit,
): readonly Diagnostic[] {
  const has = multiplicityOf(program, role);
  if (has !== null) {
    const parameters = { role: role.name, construct: 'replicated by', has } as const;
    return [syntaxMessages.report('IR0801', spans.role(role.name), parameters)];
  }
  const found: Diagnostic[] = [];
  for (const { name, from, to, flags } of program.channels) {
    if (from !== role.name && to !== role.name) continue;
    // The sessions remove the duplicates of a `once` request.
    const isKept = flags.lossy && !flags.ordered && (flags.duplicating || flags.once === true);
    const promises = ['ordered', 'reliable', flags.lossy ? 'lossy' : 'duplicating'];
    const flag = scope.channels.get(name)?.flags.find((each) => promises.includes(each.name));
    if (isKept || flag === undefined) continue;
    found.push(
      syntaxMessages.report('IR0808', flag.span, { name, role: role.name, promise: flag.name }),
    );
  }
  const hasMe = (of: Expression): boolean => of.kind === 'me' || subexpressions(of).some(hasMe);
  const facts = [
    ...role.initial.map(({ args }) => args),
    ...role.statics.flatMap((table) => table.facts),
  ];
  for (const value of facts.flat().filter(hasMe)) {
    found.push(
      syntaxMessages.report('IR0810', spans.node(value) ?? spans.role(role.name), {
        role: role.name,
      }),
    );
  }
  return found;
}

function checkOnce(
  program: Program,
  channel: Channel,
  { spans, scope }: Unit,
): readonly Diagnostic[] {
  const { name, from, to, columns } = channel;
  const span = scope.channels.get(name)?.flags.find((flag) => flag.name === 'once')?.span;
  const isFromClient = isExternal(program, from);
  const [client, id] = columns.map(({ type }) => type);
  const hasIds = client?.kind === 'id' && client.role === from && id?.kind === 'int';
  const issued = program.workload?.commands.filter(({ send }) => send.relation === name) ?? [];
  const issuesIds = issued.every(
    ({
      send: {
        args: [me, fresh],
      },
    }) => me?.kind === 'me' && fresh?.kind === 'variable' && fresh.name === 'id',
  );
  if (!isFromClient || !hasIds || !issuesIds) {
    return [syntaxMessages.report('IR0805', span, { name, from, isFromClient })];
  }
  const receiver = roleNamed(program, to);
  const has = receiver?.log === undefined && receiver ? multiplicityOf(program, receiver) : null;
  if (has !== null)
    return [syntaxMessages.report('IR0801', span, { role: to, construct: 'once', has })];
  const other = onceChannels(program, to)[0]?.from ?? from;
  if (other !== from) return [syntaxMessages.report('IR0813', span, { name, role: to, other })];
  return repliesTo(program, channel).flatMap(({ channel: reply, id: place }) => {
    const sender = baseRole(program, reply.from);
    if (sender === to && place !== -1) return [];
    const declared = spans.channel(reply.name) ?? null;
    return [
      syntaxMessages.report('IR0806', span, {
        request: name,
        role: to,
        reply: reply.name,
        from: sender,
        declared,
      }),
    ];
  });
}
