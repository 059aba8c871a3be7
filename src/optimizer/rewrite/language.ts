/**
 * The term language of the e-graph: clause bodies as relational algebra over named relations,
 * clauses, components and plans (ADR 2).
 *
 * Columns are the clause's own variables, so `join` is the natural join and needs no renumbering. A
 * `scan` is a leaf that is never merged with the definition of the relation that it reads, which
 * breaks every recursion in the program. Aggregation appears only in heads.
 *
 * The operators of each sort are:
 *
 * ```
 * body       unit | scan | join | anti | filter | bind
 * clause     clause<id, kind, head>(body)
 * component  component<branch, role>(clause...)       runs on one process, with one clock
 * plan       alone(component)                         implements a component
 *            | <partitioning rule><policy>(component)
 *            | <decoupling rule><forwards>(plan stay, plan move)
 * program    expansion<branch>(plan...)               joins the root of `services.ts`
 * ```
 *
 * Refinements construct plans, never components, and each plan e-node determines the component that
 * it implements (docs/explanations/scaling.md#equations-and-refinements).
 */

import { canonicalJson } from '../../base/digest.ts';
import type { NodeId } from '../../egraph/ids.ts';
import { type Term, term } from '../../egraph/term.ts';
import type { Atom, Clause, ClauseKind, Head, Literal } from '../../language/ir/clause.ts';
import type { ServiceDesign } from '../../language/ir/design.ts';
import { renameInClause } from '../../language/ir/edit.ts';
import { type Expression, variable } from '../../language/ir/expression.ts';
import { variablesOfClause } from '../../language/ir/names.ts';
import type { Keys } from '../../language/ir/partition-key.ts';
import type { Program } from '../../language/ir/program.ts';

export interface ScanPayload {
  readonly literal: 'atom' | 'stable' | 'expired';
  readonly relation: string;
  /** Variables, wildcards and constants only. */
  readonly args: readonly Expression[];
  readonly delayMs: Expression | null;
  /** Whether the relation is static, like a role's members or a static table. */
  readonly rigid: boolean;
}

export interface ClausePayload {
  /** The id of the source clause, or the channel name of a forward. Load is measured by this id. */
  readonly id: string;
  readonly kind: ClauseKind;
  readonly head: Head;
  readonly written: Clause['written'];
}

export interface ComponentPayload {
  /** The branch of the search, which decides the component's load and its conditions. */
  readonly branch?: string;
  readonly role: string;
  /**
   * Channels that this component receives through a relay instead of directly from their senders.
   */
  readonly relayed: readonly string[];
  /**
   * Relations of the role that no equation may eliminate: those with initial facts, a disk or a
   * lattice column, and those that an invariant or an aggregate's default mentions.
   */
  readonly observed: readonly string[];
  /**
   * Marks another spelling of a whole role. Without the mark, one side of a cut could be the same
   * e-node, and the role would become a part of itself.
   */
  readonly isRespelled?: true;
}

/** A channel introduced by a decoupling, between the two components of one member. */
export interface Forward {
  readonly name: string;
  readonly columns: readonly string[];
  /** The channel whose messages it relays unchanged, or null if it is not a relay. */
  readonly relays: string | null;
  /**
   * The parameter that holds the number of reading processes per member, if any clause needs it.
   */
  readonly counts?: string;
}

/** A partitioning policy: the key of every relation and channel of a component, by name. */
export type Policy = Keys;

export interface PartitionPayload {
  readonly rule: string;
  readonly policy: Policy;
  /** The e-node of the component that the policy is for, if it is not the one as written. */
  readonly spelling?: NodeId;
}

/** A name, the keys of a role's inputs and relations, or a list of names (`services.ts`). */
export type ServicePayload = string | Pick<ServiceDesign, 'keys' | 'holders'> | readonly string[];

export type Payload =
  | ServicePayload
  | ScanPayload
  | ClausePayload
  | ComponentPayload
  | { readonly relation: string; readonly args: readonly Expression[] }
  | { readonly expression: Expression }
  | { readonly variable: string; readonly value: Expression }
  | { readonly rule: string; readonly forwards: readonly Forward[] }
  | PartitionPayload;

export type BodyTerm = Term<Payload>;

const UNIT: BodyTerm = term<Payload>('unit');

/**
 * Converts a clause to a term. A computed argument becomes a fresh variable with a condition on it.
 * `staticRelations` comes from `staticNames`.
 */
export function clauseTerm(clause: Clause, staticRelations: ReadonlySet<string>): Term<Payload> {
  let body: BodyTerm = UNIT;
  const later: Literal[] = [];
  const fresh = freshNames(clause);
  for (const literal of clause.body) {
    if (literal.kind === 'condition' || literal.kind === 'bind' || literal.kind === 'negated') {
      later.push(literal);
      continue;
    }
    const simple = simplified(literal.atom, fresh, later);
    const scan = scanTerm({
      literal: literal.kind,
      relation: simple.relation,
      args: simple.args,
      delayMs: literal.kind === 'expired' ? literal.delayMs : null,
      rigid: staticRelations.has(simple.relation),
    });
    body = body.op === 'unit' ? scan : term<Payload>('join', [body, scan]);
  }
  const columns = columnsOf(body);
  for (const literal of inDependencyOrder(later, fresh)) {
    body = applyLiteral(asConditionIfBound(literal, columns), body);
  }
  const { id, kind, head, written } = clause;
  return term<Payload>('clause', [body], { id, kind, head, written });
}

export function scanTerm(payload: ScanPayload): BodyTerm {
  return term<Payload>('scan', [], payload);
}

/** Builds a scan that binds one variable to each column of a relation or channel. */
export function scanOf(relation: string, variables: readonly string[]): BodyTerm {
  const args = variables.map(variable);
  return scanTerm({ literal: 'atom', relation, args, delayMs: null, rigid: false });
}

/**
 * Returns the relations that are the same at all times and on all nodes: roles and static tables.
 */
export function staticNames(program: Program): ReadonlySet<string> {
  return new Set(
    program.roles.flatMap((role) => [role.name, ...role.statics.map((table) => table.name)]),
  );
}

/** Returns the variables that a body binds. */
export function columnsOf(body: BodyTerm): ReadonlySet<string> {
  const columns = new Set(body.children.flatMap((child) => [...columnsOf(child)]));
  if (body.op === 'scan') {
    for (const arg of (body.payload as ScanPayload).args) {
      if (arg.kind === 'variable') columns.add(arg.name);
    }
  }
  if (body.op === 'bind') columns.add((body.payload as { variable: string }).variable);
  return columns;
}

/** In `slot = s + 1, log(slot)` the atom already binds `slot`, so the bind becomes a condition. */
function asConditionIfBound(literal: Literal, columns: ReadonlySet<string>): Literal {
  if (literal.kind !== 'bind' || !columns.has(literal.variable)) return literal;
  const left = variable(literal.variable);
  return {
    kind: 'condition',
    expression: { kind: 'binary', operator: '==', left, right: literal.value },
  };
}

/** Converts a term back to a clause; the inverse of `clauseTerm`. */
export function termClause(clause: Term<Payload>): Clause {
  const payload = clause.payload as ClausePayload;
  const [body] = clause.children;
  return { ...payload, body: body === undefined ? [] : literalsOf(body) };
}

/**
 * Returns a function that restores the lookups which `clauseTerm` turned into conditions, for the
 * clauses that go into a plan. Each generated variable gives way to its computed argument.
 */
export function restoringLookups(program: Program): (clause: Clause) => Clause {
  const literals = program.roles.flatMap(({ clauses }) => clauses.flatMap(({ body }) => body));
  const written = new Set(literals.map((literal) => canonicalJson(literal)));
  const restore = (clause: Clause): Clause => {
    for (const literal of clause.body) {
      const bind = literal.kind === 'bind' ? literal : equationOf(literal);
      const isGenerated = bind !== null && /^v\d+$/.test(bind.variable);
      if (!isGenerated || written.has(canonicalJson(literal))) continue;
      const rest = clause.body.filter((each) => each !== literal);
      // A bind whose lookup was removed as dead code still decides whether the clause faults.
      if (!variablesOfClause({ ...clause, body: rest }).includes(bind.variable)) continue;
      const argument = new Map([[bind.variable, bind.value]]);
      return restore(renameInClause({ ...clause, body: rest }, new Map(), argument));
    }
    return clause;
  };
  return restore;
}

/** Reads the condition `x == e` as the bind `x = e`. Returns null for any other literal. */
function equationOf(literal: Literal): (Literal & { readonly kind: 'bind' }) | null {
  if (literal.kind !== 'condition' || literal.expression.kind !== 'binary') return null;
  const { operator, left, right } = literal.expression;
  if (operator !== '==' || left.kind !== 'variable') return null;
  return { kind: 'bind', variable: left.name, value: right };
}

/** Flattens a body into literals, ordered so that every variable is bound before it is used. */
export function literalsOf(body: BodyTerm): readonly Literal[] {
  const inner = body.children.flatMap(literalsOf);
  switch (body.op) {
    case 'scan': {
      const { literal, relation, args, delayMs } = body.payload as ScanPayload;
      const atom: Atom = { relation, args, at: null };
      if (literal === 'expired') return [{ kind: literal, atom, delayMs: delayMs as Expression }];
      return [{ kind: literal, atom }];
    }
    case 'anti': {
      const { relation, args } = body.payload as { relation: string; args: readonly Expression[] };
      return [...inner, { kind: 'negated', atom: { relation, args, at: null } }];
    }
    case 'filter': {
      const { expression } = body.payload as { expression: Expression };
      return [...inner, { kind: 'condition', expression }];
    }
    case 'bind': {
      const bind = body.payload as { variable: string; value: Expression };
      return [...inner, { kind: 'bind', variable: bind.variable, value: bind.value }];
    }
    default:
      return inner;
  }
}

/** Wraps a body in the operator for a negation, condition or bind. Other literals are ignored. */
function applyLiteral(literal: Literal, body: BodyTerm): BodyTerm {
  switch (literal.kind) {
    case 'negated':
      return term<Payload>('anti', [body], {
        relation: literal.atom.relation,
        args: literal.atom.args,
      });
    case 'condition':
      return term<Payload>('filter', [body], { expression: literal.expression });
    case 'bind':
      return term<Payload>('bind', [body], { variable: literal.variable, value: literal.value });
    default:
      return body;
  }
}

export const payloadKey: (payload: Payload) => string = canonicalJson;

function isSimple(expression: Expression): boolean {
  return ['variable', 'wildcard', 'int', 'bool', 'string', 'parameter', 'me'].includes(
    expression.kind,
  );
}

/** Replaces computed arguments by fresh variables, and appends their conditions to `later`. */
function simplified(atom: Atom, fresh: () => string, later: Literal[]): Atom {
  const args = atom.args.map((arg): Expression => {
    if (isSimple(arg)) return arg;
    const name = fresh();
    const left = variable(name);
    later.push({
      kind: 'condition',
      expression: { kind: 'binary', operator: '==', left, right: arg },
    });
    return left;
  });
  return { ...atom, args };
}

/** Orders binds first, then conditions, then negations, whose arguments may use the binds. */
function inDependencyOrder(later: readonly Literal[], fresh: () => string): readonly Literal[] {
  const binds = later.filter((literal) => literal.kind === 'bind');
  const conditions = later.filter((literal) => literal.kind === 'condition');
  const negated: Literal[] = [];
  const computed: Literal[] = [];
  for (const literal of later) {
    if (literal.kind !== 'negated') continue;
    const args = literal.atom.args.map((arg): Expression => {
      if (isSimple(arg)) return arg;
      const name = fresh();
      computed.push({ kind: 'bind', variable: name, value: arg });
      return variable(name);
    });
    negated.push({ kind: 'negated', atom: { ...literal.atom, args } });
  }
  return [...binds, ...computed, ...conditions, ...negated];
}

/** Generates `v1`, `v2`, and so on. It skips every name that occurs in the clause. */
function freshNames(clause: Clause): () => string {
  const taken = canonicalJson({ head: clause.head, body: clause.body });
  let next = 0;
  return () => {
    for (;;) {
      next += 1;
      const name = `v${next}`;
      if (!taken.includes(`"${name}"`)) return name;
    }
  };
}
