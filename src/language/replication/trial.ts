/**
 * Rejects an input that would fault, before the role sees it.
 *
 * A copy of the clauses that lead from the inputs to partial operations runs first, as a trial. It
 * tests each operation with `defined`, so it never faults itself. The role gets the input only if
 * the trial finds no faulty valuation (docs/reference/language.md#partial-operations). A role
 * without partial operations needs no trial.
 */

import { defined } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { claimName } from '../../base/unused-name.ts';
import { binary, call, holds, is, lacks, now, send, variables, wildcardsFor } from '../ir/build.ts';
import {
  type Atom,
  atomsOf,
  type Clause,
  derivedFrom,
  expressionsIn,
  type Literal,
  namesReadBy,
} from '../ir/clause.ts';
import { type Expression, substitute, variable, variablesOf } from '../ir/expression.ts';
import { variablesOfClause } from '../ir/names.ts';
import { undefinedCase, undefinedCases } from '../ir/partial-operations.ts';
import { expressionsOf } from '../ir/pattern.ts';
import type { Channel, Program, Role } from '../ir/program.ts';
import { channelNamed, inboundChannels, isEmbedded, visibleIn } from '../ir/schema.ts';
import type { Expansion } from './expansion.ts';
import { mapClause } from './rewrite.ts';
import { namesOf, tupleOf } from './rows.ts';
import { relationOf, separateCarried } from './state.ts';

/** Adds the trial. A rejected `once` request is answered on the channel `error`. */
export function addTrial(expansion: Expansion, role: string, error: string): void {
  const { program } = expansion;
  const inputs = inputsOf(expansion, role);
  const { partial, tried } = sliceOf(program, expansion.role(role).clauses, inputs);
  if (partial.length === 0) return;
  const visible = visibleIn(program, expansion.role(role));
  const columnsOf = (name: string) => defined(visible.get(name), 'a clause reads it').columns;

  // The trial needs the facts that a relation carries into the tick without those that it derives.
  const derived = [...tried].filter((name) => !inputs.includes(name));
  for (const name of derived) separateCarried(expansion, role, name);
  const copies = new Map(
    derived.map((name) => [name, expansion.addStandIn(role, 'trial', name, columnsOf(name))]),
  );
  const inTrial = (clause: Clause): Clause =>
    mapClause(clause, { expression: (same) => same, relation: (name) => copies.get(name) ?? name });
  const faulty = expansion.addRelation(role, 'faulty', []);
  const sources = expansion
    .role(role)
    .clauses.filter(({ kind, head }) => kind === 'now' && copies.has(head.relation))
    .filter(hasNoDelay);
  const trial = [
    ...sources.map((clause) => inTrial(withoutFaults(program, expansion.role(role), clause))),
    ...partial.flatMap((clause) => faultsOf(expansion, role, inTrial(clause), faulty)),
  ];

  const gated = inputs.filter((name) => tried.has(name));
  gateInputs(expansion, role, gated, { faulty, error, trial });
}

/** Returns the names of the channels and timers of a role. */
export function inputsOf(expansion: Expansion, role: string): readonly string[] {
  return namesOf([...inboundChannels(expansion.program, role), ...expansion.role(role).timers]);
}

interface Gate {
  /** The relation that closes the gate. */
  readonly faulty: string;
  /** The channel that answers a rejected `once` request. */
  readonly error: string;
  /** Clauses to add, which read the inputs from before the gate. */
  readonly trial?: readonly Clause[];
}

/** Makes the role read the inputs only while the gate is open. Returns the relation for each. */
export function gateInputs(
  expansion: Expansion,
  role: string,
  inputs: readonly string[],
  { faulty, error, trial = [] }: Gate,
): readonly string[] {
  const gates: Clause[] = [];
  const relations: string[] = [];
  for (const input of inputs) {
    const channel = channelNamed(expansion.program, input);
    const columns = channel?.columns ?? [];
    const args = variables(namesOf(columns));
    const admitted = expansion.addStandIn(role, 'safe', input, columns);
    relations.push(admitted);
    expansion.readInstead(role, input, admitted);
    gates.push(now(admitted, args, [holds(input, args), lacks(faulty, [])]));
    if (channel?.flags.once !== true) continue;
    gates.push(rejection(error, [requestOn(channel), holds(faulty, [])]));
  }
  expansion.change(role, ({ clauses }) => ({ clauses: [...clauses, ...trial] }));
  expansion.addClauses(role, gates);
  return relations;
}

/** Builds the literal that matches any `once` request, and binds its client `c` and its `id`. */
export function requestOn({ name, columns }: Channel): Literal {
  return holds(name, [...variables(['c', 'id']), ...wildcardsFor(columns.slice(2))]);
}

/** Builds the clause that answers the request `id` of the client `c` with the error `fault`. */
export function rejection(error: string, body: readonly Literal[]): Clause {
  return send(error, variable('c'), [variable('id'), { kind: 'string', value: 'fault' }], body);
}

/**
 * Returns the clauses whose partial operations depend on an input of the same tick, and the inputs
 * and relations on the way to them.
 */
function sliceOf(program: Program, all: readonly Clause[], inputs: readonly string[]) {
  const clauses = all.filter(hasNoDelay);
  const deductive = clauses.filter(({ kind }) => kind === 'now');
  const affected = reachable(inputs, (name) => derivedFrom(deductive, name));
  const affectedReads = (clause: Clause) =>
    namesReadBy(clause).filter((name) => affected.has(name));
  const partial = clauses.filter(
    (clause) => affectedReads(clause).length > 0 && partialIn(program, clause).length > 0,
  );
  const tried = reachable(partial.flatMap(affectedReads), (name) =>
    deductive.filter(({ head }) => head.relation === name).flatMap(affectedReads),
  );
  return { partial, tried };
}

/** An expiry has a tick of its own, so a clause with a delay never fires in the tick of an input. */
function hasNoDelay({ body }: Clause): boolean {
  return body.every(({ kind }) => kind !== 'expired');
}

/** Returns the expressions of a clause that may be undefined. */
export function partialIn(program: Program, clause: Clause): readonly Expression[] {
  return expressionsOf(clause).filter((each) => isTested(program, each));
}

/** The function of a class never throws, so the failures of JavaScript are left to the host (limits.ts). */
function isTested(program: Program, of: Expression): boolean {
  return undefinedCase(program, of, (name) => isEmbedded(program, name)) !== null;
}

const isDefined = (operands: readonly Expression[]): Expression =>
  call('defined', tupleOf(operands));
const not = (operand: Expression): Expression => ({ kind: 'unary', operator: '!', operand });

/**
 * Returns a clause that derives the same facts, and skips each faulty valuation. The test is not
 * monotone, so it leaves out operations on a lattice value that is still growing. A deployed replica
 * finds those faults by itself (limits.ts).
 */
export function withoutFaults(program: Program, role: Role, clause: Clause): Clause {
  const { flat, operations } = flattened(program, clause);
  const growing = growingIn(role, clause);
  const tested = operations.filter((each) => !variablesOf(each).some((v) => growing.includes(v)));
  if (tested.length === 0) return clause;
  return { ...flat, body: [...flat.body, is(isDefined(tested))] };
}

/** Returns the atoms of a clause that depend on its head within a tick. */
export function recursiveAtoms(role: Role, clause: Clause): readonly Atom[] {
  if (clause.kind !== 'now') return [];
  const deductive = role.clauses.filter(({ kind }) => kind === 'now');
  const effects = reachable([clause.head.relation], (name) => derivedFrom(deductive, name));
  return atomsOf(clause).filter(({ relation }) => effects.has(relation));
}

/** Returns the variables of a clause for the lattice columns of the recursion that it is in. */
function growingIn(role: Role, clause: Clause): readonly string[] {
  return recursiveAtoms(role, clause).flatMap(({ relation, args }) => {
    const { columns } = relationOf(role, relation);
    return args.filter((_, index) => columns[index]?.type.kind === 'lattice').flatMap(variablesOf);
  });
}

/** Returns clauses that derive `faulty()` if the clause has a faulty valuation, and notes its test. */
export function faultsOf(
  expansion: Expansion,
  role: string,
  clause: Clause,
  faulty: string,
): readonly Clause[] {
  const { program } = expansion;
  const { flat, operations } = flattened(program, clause);
  // No literal is false: each is true, or has an undefined operand.
  let bodies: readonly (readonly Literal[])[] = [[]];
  for (const literal of flat.body) {
    const partial = expressionsIn(literal).filter((each) => isTested(program, each));
    const ways = partial.length === 0 ? [[literal]] : notFalse(literal, isDefined(partial));
    bodies = bodies.flatMap((body) => ways.map((way) => [...body, ...way]));
  }
  const fails = is(not(isDefined(operations)));
  const relation = expansion.addRelation(role, 'faults', []);
  const cases = new Set(operations.flatMap((each) => [...undefinedCases(program, each)]));
  const cause = [...cases].join(' or ');
  expansion.faultTests.push({ role, relation, cause, origin: clause.id });
  return [
    ...bodies.map((body) => now(relation, [], [...body, fails], clause.id)),
    now(faulty, [], [holds(relation, [])], clause.id),
  ];
}

/** Returns the ways in which a literal with partial operands is not false. */
function notFalse(literal: Literal, hasOperands: Expression): readonly (readonly Literal[])[] {
  if (literal.kind !== 'condition') return [[is(not(hasOperands))], [is(hasOperands), literal]];
  return [[is(binary(not(hasOperands), '||', literal.expression))]];
}

/**
 * Substitutes the bindings of a clause, and moves partial arguments of positive atoms into
 * conditions. Returns it with its partial operations, which include those of unused bindings.
 */
function flattened(program: Program, clause: Clause) {
  const bindings = new Map<string, Expression>();
  for (const each of clause.body) if (each.kind === 'bind') bindings.set(each.variable, each.value);
  const expression = (of: Expression): Expression => {
    // Bindings have no cycle, so each round resolves at least one more of them.
    let resolved = of;
    for (const _ of bindings) resolved = substitute(resolved, bindings);
    return resolved;
  };
  const body = clause.body.filter(({ kind }) => kind !== 'bind');
  const substituted = mapClause({ ...clause, body }, { expression });
  const taken = new Set(variablesOfClause(clause));
  const equations: Literal[] = [];
  const matched = (arg: Expression): Expression => {
    if (!isTested(program, arg)) return arg;
    const value = variable(claimName('value', taken));
    equations.push(is(binary(value, '==', arg)));
    return value;
  };
  const literals = substituted.body.map((literal): Literal => {
    if (!('atom' in literal) || literal.kind === 'negated') return literal;
    return { ...literal, atom: { ...literal.atom, args: literal.atom.args.map(matched) } };
  });
  const flat: Clause = { ...substituted, body: [...literals, ...equations] };
  return { flat, operations: partialIn(program, clause).map(expression) };
}
