/**
 * Finds functional tails: cuts through a clause's body such that everything above the cut depends
 * only on one forwarded fact and static data. Tails are read from the e-graph, so equations that
 * move a static join, a condition or a bind outwards expose cuts that the source text does not
 * have.
 */

import { canonicalJson } from '../../base/digest.ts';
import { by, inOrder, sorted } from '../../base/order.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import { type Term, term } from '../../egraph/term.ts';
import { componentOfRole } from '../../language/analysis/component.ts';
import { roleEvents } from '../../language/analysis/events.ts';
import { atomOf, variablesIn } from '../../language/ir/clause.ts';
import { callsIn, type Expression, variablesOf } from '../../language/ir/expression.ts';
import { isPartialLiteral } from '../../language/ir/partial-operations.ts';
import { conjuncts } from '../../language/ir/predicate.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';
import {
  type ClausePayload,
  columnsOf,
  type Forward,
  literalsOf,
  type Payload,
  type ScanPayload,
  scanOf,
} from './language.ts';
import type { Tail } from './rule.ts';
import type { SearchSpace } from './space.ts';

/** The maximum number of cuts considered per clause. */
const TAILS_MAX = 6;
/** The search for the cuts of one clause stops after this many positions in the e-graph. */
const VISITS_MAX = 64;

const bestFirst = inOrder<Tail>(
  // A condition that stays below the cut reduces the number of forwarded facts.
  by(({ moved }) => moved.filter((kind) => kind === 'filter').length),
  by(({ moved }) => -moved.length),
  by(({ columns }) => columns.length),
  by(({ below }) => canonicalJson(below)),
);

type Operator =
  | { readonly kind: 'join'; readonly scan: Term<Payload> }
  | { readonly kind: 'filter'; readonly expression: Expression }
  | { readonly kind: 'bind'; readonly variable: string; readonly value: Expression };

/**
 * Returns the tails of a sending clause, best first: fewest moved conditions, then most moved
 * operators, then fewest forwarded columns. A clause that aggregates has none.
 */
export function functionalTails(
  space: SearchSpace,
  clause: ClassId,
  role: string,
): readonly Tail[] {
  const root = space.egraph.node(space.oldest(clause));
  const payload = root.payload as ClausePayload;
  const body = root.children[0];
  if (payload.kind !== 'send' || body === undefined) return [];
  if (payload.head.args.some((arg) => arg.kind !== 'plain')) return [];
  const tails = new Map<string, Tail>();
  const seen = new Set<string>();
  const events = roleEvents(componentOfRole(space.base, role));
  const isEvent = (name: string): boolean =>
    events.has(name) || space.introduced.channels.has(name);
  const isUseful = (below: Term<Payload>, above: readonly Operator[]): boolean =>
    !readsOnlyStatic(below) &&
    movesWork(space, below, above) &&
    keepsLookups(space.base, below, above, isEvent);
  const visit = (id: ClassId, above: readonly Operator[]): void => {
    const key = `${space.egraph.find(id)}:${canonicalJson(above)}`;
    if (seen.has(key) || seen.size > VISITS_MAX) return;
    seen.add(key);
    const below = space.termOf(id);
    if (isUseful(below, above) && keepsGuards(space.base, below, above)) {
      const tail = makeTail(payload, below, above);
      tails.set(canonicalJson([tail.columns, tail.below, tail.moved]), tail);
    }
    for (const node of space.egraph.nodesOf(id)) {
      const movable = movableOperator(space, node);
      if (movable !== null) visit(movable.input, [...above, movable.operator]);
    }
  };
  visit(body, []);
  return sorted(tails.values(), bestFirst).slice(0, TAILS_MAX);
}

/** Matches a filter, a bind, or a join with static data. Only these can move above a cut. */
function movableOperator(
  space: SearchSpace,
  node: NodeId,
): { readonly operator: Operator; readonly input: ClassId } | null {
  const { op, payload, children } = space.egraph.node(node);
  const [input, joined] = children;
  if (input === undefined) return null;
  if (op === 'filter' || op === 'bind') {
    return { operator: { kind: op, ...(payload as object) } as Operator, input };
  }
  if (op !== 'join' || joined === undefined) return null;
  const scan = space.termOf(joined);
  return isStaticScan(scan) ? { operator: { kind: 'join', scan }, input } : null;
}

/**
 * A cut pays only if the moved operators multiply messages (a join with several static facts) or
 * call a function. Other cuts, and forwards of forwards, are legal but only add a hop, so they are
 * not proposed.
 */
function movesWork(space: SearchSpace, below: Term<Payload>, above: readonly Operator[]): boolean {
  if (below.op === 'scan' && space.introduced.channels.has(relationOf(below))) return false;
  return above.some((operator) => {
    if (operator.kind === 'filter') return callsIn(operator.expression).length > 0;
    if (operator.kind === 'bind') return callsIn(operator.value).length > 0;
    const role = roleNamed(space.base, relationOf(operator.scan));
    const hasOneMember = role !== undefined && role.size === null && !role.external;
    return !hasOneMember;
  });
}

/**
 * Every literal of a clause guards its partial operations. If one of those stays below the cut, no
 * operator that can be false may move.
 */
function keepsGuards(program: Program, below: Term<Payload>, above: readonly Operator[]): boolean {
  if (!literalsOf(below).some((literal) => isPartialLiteral(program, literal))) return true;
  const bound = new Set(columnsOf(below));
  // Variables that range over several members. One test `v != me` for each cannot be false.
  const overSeveralMembers = new Set<string>();
  for (const operator of above.toReversed()) {
    if (operator.kind === 'bind') {
      bound.add(operator.variable);
    } else if (operator.kind === 'filter') {
      const tested = variableOtherThanMe(operator.expression);
      if (tested === null || !overSeveralMembers.has(tested)) return false;
      overSeveralMembers.delete(tested);
    } else {
      if (!listsMembers(program, operator.scan, bound)) return false;
      const hasSeveral = membersOf(program, relationOf(operator.scan)) > 1;
      for (const name of columnsOf(operator.scan)) {
        bound.add(name);
        if (hasSeveral) overSeveralMembers.add(name);
      }
    }
  }
  return true;
}

/** Checks whether a scan lists all members of a role. It cannot be false, as no role is empty. */
function listsMembers(program: Program, scan: Term<Payload>, bound: ReadonlySet<string>): boolean {
  const { relation, args } = scan.payload as ScanPayload;
  const isFree = (arg: Expression): boolean =>
    arg.kind === 'wildcard' || (arg.kind === 'variable' && !bound.has(arg.name));
  return roleNamed(program, relation) !== undefined && args.every(isFree);
}

/** Returns `v` for the test `v != me`, and otherwise null. */
function variableOtherThanMe(test: Expression): string | null {
  if (test.kind !== 'binary' || test.operator !== '!=') return null;
  const { left, right } = test;
  if (left.kind === 'variable' && right.kind === 'me') return left.name;
  return left.kind === 'me' && right.kind === 'variable' ? right.name : null;
}

/**
 * A moved equation or table may supply the key by which a stored relation below the cut is looked
 * up, as in `ask(c, k), cell(k + 1, x)`. The staying side would then scan that relation.
 */
function keepsLookups(
  program: Program,
  below: Term<Payload>,
  above: readonly Operator[],
  isEvent: (relation: string) => boolean,
): boolean {
  const literals = literalsOf(below);
  const atoms = literals.filter(
    (literal) => literal.kind !== 'negated' && atomOf(literal) !== null,
  );
  const keys = above.flatMap((operator) => {
    if (operator.kind === 'bind') return [];
    if (operator.kind === 'filter') return equatedVariables(operator.expression);
    const isTable = roleNamed(program, relationOf(operator.scan)) === undefined;
    // A single atom is not looked up: its changes drive the clause.
    return isTable && atoms.length > 1 ? [...columnsOf(operator.scan)] : [];
  });
  return keys.every((name) => {
    const [only, ...others] = atoms.filter((literal) => variablesIn([literal]).includes(name));
    const relation = only === undefined ? undefined : atomOf(only)?.relation;
    return relation === undefined || others.length > 0 || isEvent(relation);
  });
}

/** Returns the variables that are a whole side of an equation in a filter. */
function equatedVariables(filter: Expression): readonly string[] {
  const sides = conjuncts(filter).flatMap((test) =>
    test.kind === 'binary' && test.operator === '==' ? [test.left, test.right] : [],
  );
  return sides.filter((side) => side.kind === 'variable').map(({ name }) => name);
}

function relationOf(scan: Term<Payload>): string {
  return (scan.payload as ScanPayload).relation;
}

function isStaticScan(body: Term<Payload>): boolean {
  return body.op === 'scan' && (body.payload as ScanPayload).rigid;
}

function readsOnlyStatic(body: Term<Payload>): boolean {
  if (body.op === 'scan') return isStaticScan(body);
  return body.children.every(readsOnlyStatic);
}

function makeTail(payload: ClausePayload, below: Term<Payload>, above: readonly Operator[]): Tail {
  const needed = new Set([
    ...payload.head.args.flatMap((arg) => (arg.kind === 'plain' ? variablesOf(arg.value) : [])),
    ...(payload.head.destination === null ? [] : variablesOf(payload.head.destination)),
    ...above.flatMap(variablesUsed),
  ]);
  const columns = [...columnsOf(below)].filter((name) => needed.has(name));
  return {
    below,
    columns,
    rest: (forward: Forward) => {
      let body = scanOf(forward.name, forward.columns);
      for (const operator of [...above].reverse()) body = apply(operator, body);
      return term<Payload>('clause', [body], payload);
    },
    moved: above.map((operator) => operator.kind),
  };
}

function apply(operator: Operator, body: Term<Payload>): Term<Payload> {
  if (operator.kind === 'join') return term<Payload>('join', [body, operator.scan]);
  const { kind, ...payload } = operator;
  return term<Payload>(kind, [body], payload);
}

function variablesUsed(operator: Operator): readonly string[] {
  if (operator.kind === 'join') return [...columnsOf(operator.scan)];
  return variablesOf(operator.kind === 'filter' ? operator.expression : operator.value);
}
