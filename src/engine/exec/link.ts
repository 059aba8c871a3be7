/** Links the generated code of a role to the `NodeCode` that its nodes run (ADR 6). */

import { defined, invariant } from '../../base/assert.ts';
import { constantIn } from '../../language/ir/constant.ts';
import type { Expression } from '../../language/ir/expression.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { gateOf, rejectionPortsOf } from '../../language/ir/rejection.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import { compileExpression, type ExpressionScope, frameOf } from './closures/expression.ts';
import { type VariableTable, variableTable } from './closures/join.ts';
import { linkKernel, type RoleSource } from './codegen/link-kernel.ts';
import { FactSet, type Merging } from './fact-set.ts';
import { type ExternalFunctions, functionTable, scopeOf } from './functions.ts';
import { withoutLatchGuards } from './latches.ts';
import { type Merge, mergingOf } from './lattice.ts';
import { type Layout, layoutOf } from './layout.ts';
import type { ExecLimits, InitialCode, NodeCode, RejectionCode } from './node-code.ts';
import { ownChannels } from './own-channels.ts';
import type { Fact, Value } from './value.ts';

export interface LinkOptions {
  readonly functions: ExternalFunctions;
  /** Returns the number of logical members of the named role. */
  readonly members: (role: string) => number;
  /** Whether to count the facts that each clause derives. This makes the code slower. */
  readonly measure: boolean;
  readonly limits: ExecLimits;
}

/**
 * Returns the code of a role. Variant 0 is the role as it is written, and each further one is the
 * previous one without its latch guards.
 */
export type SourceOf = (role: Role, variant: number) => RoleSource;

/** The code must have been generated with the same limits, and with the same value of `measure`. */
export function linkRole(
  program: Program,
  role: Role,
  options: LinkOptions,
  sourceOf: SourceOf,
): NodeCode {
  const call = functionTable(program, options.functions);
  const scope = (table: VariableTable): ExpressionScope => scopeOf(program, table.at, call);
  const constant = (expression: Expression): number => constantIn(program, expression);
  const layout = layoutOf(program, role, constant);
  const merging = mergings(program, layout, scope);
  const { measure } = options;
  const limits = limitsOf(program, role, options.limits);
  const source = sourceOf(role, 0);
  const sends = source.clauses.filter(({ isSend }) => isSend);
  const requests = program.channels.filter(({ from }) => roleNamed(program, from)?.external);
  const persists = source.clauses.filter(({ isPersist }) => isPersist);
  return {
    role: role.name,
    isSequential: role.sequential === true,
    names: layout.names,
    relationCount: layout.relationCount,
    merging,
    channels: layout.channels,
    requests: new Set(requests.map(({ name }) => name)),
    ownChannels: new Set(ownChannels(program, role)),
    timers: layout.timers,
    staticFacts: staticFacts(layout, options, scope),
    durable: durables(role, layout),
    sites: layout.sites,
    initial: initialFacts(role, layout, scope),
    heldCount: sends.filter(({ strategy }) => strategy !== 'event').length,
    sends: sends.map(({ id }) => id),
    eventSendClause: sends.find(({ strategy }) => strategy === 'event')?.id ?? null,
    carried: source.carried,
    clauseIds: role.clauses.map((clause) => clause.id),
    isEventClause: source.clauses.map(({ strategy }) => strategy === 'event'),
    isEvent: source.isEvent,
    measure,
    limits,
    rejection: limits.onFault === 'reject' ? rejectionCode(role, layout) : null,
    gate: limits.onFault === 'look-ahead' ? gateCode(program, role, layout) : null,
    kernel: linkKernel(program, source, options.functions, merging),
    get text() {
      return source.text;
    },
    persists: persists.map(({ slot, index }) => ({ slot, index })),
    watched: source.watched,
    latched: latchedCode(program, role, layout, options, sourceOf),
  };
}

/**
 * A replicated role skips nothing. It rejects the whole command, and where its clauses do not, its
 * host must. One partition of a replica cannot, because the others would execute the command.
 */
export function limitsOf(program: Program, role: Role, limits: ExecLimits): ExecLimits {
  if (gateOf(program, role) === null || partitionsOf(program, role.name) > 1) return limits;
  if (limits.onFault === 'report') return { ...limits, onFault: 'look-ahead' };
  const isDeployed = limits.onFault === 'skip' && rejectionPortsOf(role) !== null;
  return isDeployed ? { ...limits, onFault: 'reject' } : limits;
}

function gateCode(program: Program, role: Role, layout: Layout): NodeCode['gate'] {
  const { rejected, next } = defined(gateOf(program, role), 'only a role with a gate looks ahead');
  return {
    rejected: slotNamed(layout, rejected),
    next: next === null ? null : slotNamed(layout, next),
  };
}

function rejectionCode(role: Role, layout: Layout): RejectionCode {
  const ports = defined(rejectionPortsOf(role), 'only a replica rejects commands');
  return {
    rejected: slotNamed(layout, ports.rejected),
    next: slotNamed(layout, ports.next),
    executed: slotNamed(layout, ports.executed),
    serving: slotNamed(layout, ports.serving),
    clauses: new Set(ports.clauses.map(({ id }) => id)),
  };
}

function slotNamed({ slotOf }: Layout, relation: string): number {
  return defined(slotOf.get(relation), 'a relation has a slot');
}

function latchedCode(
  program: Program,
  role: Role,
  layout: Layout,
  options: LinkOptions,
  sourceOf: SourceOf,
): NodeCode['latched'] {
  const special = options.measure ? null : withoutLatchGuards(role);
  if (special === null) return null;
  return {
    slots: special.latches.map((name) => slotNamed(layout, name)),
    compile: () =>
      linkRole(program, special.role, options, (each, variant) => sourceOf(each, variant + 1)),
  };
}

function evaluateAlone(
  expression: Expression,
  me: number,
  scope: (table: VariableTable) => ExpressionScope,
): Value {
  const table = variableTable();
  const evaluate = compileExpression(expression, scope(table));
  invariant(table.count() === 0, 'the checker allows no variables here');
  return evaluate(frameOf([], me));
}

function mergings(
  program: Program,
  layout: Layout,
  scope: (table: VariableTable) => ExpressionScope,
): readonly (Merging | null)[] {
  const declared = (name: string): Merge => {
    const lattice = program.lattices.find((each) => each.name === name);
    const { parameters, merge } = defined(lattice, `the checker resolves the lattice \`${name}\``);
    const table = variableTable();
    for (const parameter of parameters) table.at(parameter);
    const evaluate = compileExpression(merge, scope(table));
    return (a, b) => evaluate(frameOf([a, b]));
  };
  return layout.columns.map((columns) => mergingOf(columns, declared));
}

function durables(role: Role, layout: Layout): NodeCode['durable'] {
  const carried = new Set(
    role.clauses.flatMap(({ kind, head }) => (kind === 'next' ? [head.relation] : [])),
  );
  return Array.from(layout.stable, ([slot, stableSlot]) => ({
    slot,
    stableSlot,
    carried: carried.has(layout.names[slot] ?? ''),
  }));
}

function initialFacts(
  role: Role,
  layout: Layout,
  scope: (table: VariableTable) => ExpressionScope,
): readonly InitialCode[] {
  return role.initial.map((initial) => {
    const slot = defined(
      layout.slotOf.get(initial.relation),
      'the checker resolves every relation name',
    );
    const fact = (me: number): Fact => initial.args.map((arg) => evaluateAlone(arg, me, scope));
    return { slot, durable: layout.stable.has(slot), fact };
  });
}

/** Returns a function from a member to its static tables and member lists, memoized per member. */
function staticFacts(
  layout: Layout,
  options: LinkOptions,
  scope: (table: VariableTable) => ExpressionScope,
): NodeCode['staticFacts'] {
  const byMember = new Map<number, ReturnType<NodeCode['staticFacts']>>();
  const make = (me: number): ReturnType<NodeCode['staticFacts']> => {
    const evaluateRow = (row: readonly Expression[]) =>
      row.map((each) => evaluateAlone(each, me, scope));
    const tables = layout.statics.map(({ slot, table }) => ({
      slot,
      facts: FactSet.of(table.facts.map(evaluateRow)),
    }));
    const memberLists = layout.members.map(({ slot, role }) => {
      const members = Array.from({ length: options.members(role) }, (_, member) => [member]);
      return { slot, facts: FactSet.of(members) };
    });
    return [...tables, ...memberLists];
  };
  return (me) => {
    const found = byMember.get(me) ?? make(me);
    byMember.set(me, found);
    return found;
  };
}
