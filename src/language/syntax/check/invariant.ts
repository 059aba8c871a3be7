/** Checks invariants and lemmas, whose atoms may refer to the relations of any role. */

import type { Span } from '../../../base/source.ts';
import { nearestName } from '../../../base/suggest.ts';
import { type Atom, atomOf, type Literal, testsIn } from '../../ir/clause.ts';
import { type Expression, variablesOf } from '../../ir/expression.ts';
import { boundBy, computedIn } from '../../ir/pattern.ts';
import { printExpression } from '../../ir/print/expression.ts';
import type { Invariant } from '../../ir/program.ts';
import { baseRole, channelNamed, roleNamed, type Visible, visibleIn } from '../../ir/schema.ts';
import { printType } from '../../ir/type.ts';
import { syntaxMessages } from '../messages.ts';
import { checkArguments, declaredAt, nameSpan } from './atom.ts';
import { checkLiterals } from './clause.ts';
import { type Context, declarationSpan, type Environment, spanOf } from './context.ts';
import { erase } from './erase.ts';
import { infer, variableTerm } from './infer.ts';
import { boundVariables, requireBound } from './range-restriction.ts';
import { describeTerm, INT_TERM, idTerm, type Term, unify } from './unification.ts';

/**
 * One declaration that a name in an invariant can refer to: a channel, a role, or a role's
 * relation.
 */
export interface Referent {
  readonly visible: Visible;
  readonly declared: Span | null;
  /**
   * The role whose members hold the facts. Null for a role's member list, which all nodes share.
   */
  readonly holder: string | null;
}

/**
 * Returns all declarations of each name. Conflicts between them are reported where a name is used.
 */
export function invariantNames(context: Context): ReadonlyMap<string, readonly Referent[]> {
  const { program } = context;
  const names = new Map<string, Referent[]>();
  const add = (referent: Referent): void => {
    const list = names.get(referent.visible.name);
    if (list === undefined) names.set(referent.visible.name, [referent]);
    else list.push(referent);
  };
  for (const channel of program.channels) {
    const declared = declarationSpan(context, 'channel', channel.name) ?? null;
    add({ visible: { ...channel, kind: 'channel' }, declared, holder: channel.to });
  }
  for (const role of program.roles) {
    for (const visible of visibleIn(program, role).own()) {
      if (visible.kind === 'channel') continue;
      add({ visible, declared: declaredAt(context, role, visible), holder: role.name });
    }
    const columns = [{ name: 'member', type: { kind: 'id', role: role.name } as const }];
    const visible: Visible = { kind: 'members', name: role.name, columns, dependencies: [] };
    add({ visible, declared: declarationSpan(context, 'role', role.name) ?? null, holder: null });
  }
  return names;
}

/** Adds the ghost relations, which only lemmas can read. Each clause counts as a declaration. */
export function withGhostNames(
  names: ReadonlyMap<string, readonly Referent[]>,
  context: Context,
): ReadonlyMap<string, readonly Referent[]> {
  const all = new Map(names);
  for (const lemma of context.program.lemmas) {
    const { name, ghost } = lemma;
    if (ghost === undefined) continue;
    const visible: Visible = { kind: 'relation', name, columns: ghost.columns, dependencies: [] };
    const referent = { visible, declared: spanOf(context, lemma) ?? null, holder: ghost.role };
    all.set(name, [...(all.get(name) ?? []), referent]);
  }
  return all;
}

export function checkInvariant(
  invariant: Invariant,
  names: ReadonlyMap<string, readonly Referent[]>,
  context: Context,
): void {
  const { counted } = invariant;
  const implication = [...invariant.body, ...invariant.conclusion];
  const literals = [...implication, ...(counted?.body ?? [])];
  const me = invariant.scope === 'now' ? holderOf(implication, names) : null;
  const environment: Environment = {
    context,
    variables: new Map(),
    me: me === null ? null : idTerm(context.program, me),
  };
  for (const literal of literals) checkForm(literal, invariant, context);
  if (invariant.scope === 'eventually') {
    for (const literal of literals) rejectEvent(literal, names, context);
  }
  if (counted !== undefined) unify(variableTerm(counted.variable, environment), INT_TERM);
  checkLiterals(
    literals,
    'invariant',
    (literal, inner) => checkAtom(literal, names, inner),
    environment,
  );
  for (const each of counted?.of ?? []) infer(each, environment);
  const erased = erase(invariant, context);
  const bound = boundVariables(erased.body, context);
  if (invariant.ghost !== undefined) {
    // A ghost relation must be finite, because lemmas may count its facts.
    for (const arg of erased.conclusion.flatMap((head) => atomOf(head)?.args ?? []))
      requireBound(arg, bound, 'argument', context);
    for (const literal of invariant.body) checkGhostRead(literal, invariant, names, context);
  } else if (context.program.lemmas.includes(invariant)) {
    // Lemmas are never executed, so they need not be range-restricted.
    for (const name of erase(literals, context).flatMap(namedBy)) bound.add(name);
    if (counted !== undefined) bound.add(counted.variable);
  }
  checkRangeRestriction(erased, bound, context);
}

/** Without `ever`, a ghost reads only what its role has by then, so that its definition has no cycle. */
function checkGhostRead(
  literal: Literal,
  clause: Invariant,
  names: ReadonlyMap<string, readonly Referent[]>,
  context: Context,
): void {
  const atom = atomOf(literal);
  if (atom === null || atom.ever === true) return;
  const { lemmas } = context.program;
  const later = lemmas.slice(lemmas.findIndex(({ name }) => name === clause.name));
  const isLater = later.some(({ name, ghost }) => ghost !== undefined && name === atom.relation);
  const isForeign = names
    .get(atom.relation)
    ?.every(({ holder }) => holder !== null && holder !== clause.ghost?.role);
  if (!isLater && isForeign !== true) return;
  context.diagnostics.push(
    syntaxMessages.report('IR0601', spanOf(context, literal), { problem: 'ghost' }),
  );
}

function checkRangeRestriction(
  { scope, body, conclusion }: Invariant,
  bound: Set<string>,
  context: Context,
): void {
  for (const literal of body) requireLiteral(literal, bound, context);
  // Variables that occur only in the conclusion are existentially quantified.
  for (const literal of conclusion) {
    if (literal.kind !== 'atom' && literal.kind !== 'stable') continue;
    for (const name of literal.atom.args.flatMap(boundBy)) bound.add(name);
    if (literal.atom.at?.kind === 'variable') bound.add(literal.atom.at.name);
  }
  for (const literal of conclusion) {
    if (literal.kind === 'condition')
      requireBound(literal.expression, bound, 'conclusion', context);
    const isAbsence = literal.kind === 'negated' && scope === 'eventually';
    if (literal.kind === 'atom' || literal.kind === 'stable' || isAbsence) {
      requireLiteral(literal, bound, context);
    }
  }
}

/** Returns the variables in the arguments and the `@` of an atom, even a negated one, or of a test. */
function namedBy(literal: Literal): readonly string[] {
  const atom = atomOf(literal);
  if (atom === null) return testsIn(literal).flatMap(({ args }) => args.flatMap(boundBy));
  return [...atom.args, ...(atom.at === null ? [] : [atom.at])].flatMap(boundBy);
}

/**
 * Returns the one role that holds all relations of a `now` invariant, or null if it is not unique.
 */
function holderOf(
  literals: readonly Literal[],
  names: ReadonlyMap<string, readonly Referent[]>,
): string | null {
  let common: readonly (string | null)[] | undefined;
  for (const atom of literals.map(atomOf)) {
    if (atom === null || atom.ever === true) continue;
    const holders = (names.get(atom.relation) ?? []).map(({ holder }) => holder);
    // Every node holds the member lists.
    if (holders.includes(null)) continue;
    common = (common ?? holders).filter((role) => holders.includes(role));
  }
  const [only = null, ...others] = new Set(common);
  return others.length === 0 ? only : null;
}

/** Rejects literals that are not allowed in this kind of invariant or in its conclusion. */
function checkForm(literal: Literal, invariant: Invariant, context: Context): void {
  const isConclusion = invariant.conclusion.includes(literal);
  const report = (problem: 'time' | 'negated-ever' | 'conclusion' | 'ever'): void => {
    context.diagnostics.push(
      syntaxMessages.report('IR0601', spanOf(context, literal), { problem }),
    );
  };
  const isNegated = literal.kind === 'negated' && invariant.scope !== 'eventually';
  const isLemma = context.program.lemmas.includes(invariant);
  if (atomOf(literal)?.ever === true && !(isLemma && invariant.scope === 'now')) report('ever');
  else if (literal.kind === 'expired') report('time');
  else if (isConclusion && (isNegated || literal.kind === 'bind')) {
    report('conclusion');
  } else if (literal.kind === 'negated' && invariant.scope === 'ever' && !isLemma) {
    report('negated-ever');
  }
}

/** Rejects timers and messages between processes, of which a quiescent state has none. */
function rejectEvent(
  literal: Literal,
  names: ReadonlyMap<string, readonly Referent[]>,
  context: Context,
): void {
  const { program } = context;
  const name = atomOf(literal)?.relation ?? '';
  const channel = channelNamed(program, name);
  const isEvent =
    channel === undefined
      ? names.get(name)?.some(({ visible }) => visible.kind === 'timer')
      : [channel.from, channel.to].every((role) => roleNamed(program, role)?.external === false);
  if (isEvent !== true) return;
  context.diagnostics.push(
    syntaxMessages.report('IR0601', spanOf(context, literal), { problem: 'event' }),
  );
}

function checkAtom(
  literal: Literal,
  names: ReadonlyMap<string, readonly Referent[]>,
  environment: Environment,
): void {
  if (literal.kind === 'condition' || literal.kind === 'bind') return;
  const { atom } = literal;
  const { context } = environment;
  const referents = names.get(atom.relation) ?? [];
  const [referent] = referents;
  if (referent === undefined) reportUnknown(atom, names, context);
  else requireSameColumns(atom, referents, context);
  const isStable = literal.kind === 'stable' || atom.stable === true;
  if (isStable && referent !== undefined) requireDurable(atom, referent, context);
  checkArguments(atom, referent?.visible ?? null, referent?.declared ?? null, environment);
  if (atom.at !== null && referent !== undefined)
    checkHolder(atom, atom.at, referents, environment);
}

function reportUnknown(
  atom: Atom,
  names: ReadonlyMap<string, readonly Referent[]>,
  context: Context,
): void {
  if (context.scope.unparsedNames.has(atom.relation)) return;
  const nearest = nearestName(atom.relation, names.keys()) ?? null;
  const declared = nearest === null ? null : (names.get(nearest)?.[0]?.declared ?? null);
  context.diagnostics.push(
    syntaxMessages.report('IR0603', nameSpan(context, atom, atom.relation), {
      name: atom.relation,
      nearest,
      declared,
    }),
  );
}

/** Checks that `stable r` refers to a relation that is durable in some role. */
function requireDurable(atom: Atom, referent: Referent, context: Context): void {
  const isDurable = context.program.roles.some((role) =>
    role.relations.some((relation) => relation.name === atom.relation && relation.durable),
  );
  if (isDurable) return;
  const parameters = { name: atom.relation, declared: referent.declared };
  context.diagnostics.push(syntaxMessages.report('IR0404', spanOf(context, atom), parameters));
}

function requireSameColumns(atom: Atom, referents: readonly Referent[], context: Context): void {
  const [first] = referents;
  if (first === undefined) return;
  const shape = (referent: Referent): string =>
    referent.visible.columns.map((column) => printType(column.type)).join(', ');
  const other = referents.find((each) => shape(each) !== shape(first));
  if (other === undefined) return;
  context.diagnostics.push(
    syntaxMessages.report('IR0604', nameSpan(context, atom, atom.relation), {
      name: atom.relation,
      first: first.declared,
      other: other.declared,
    }),
  );
}

function checkHolder(
  atom: Atom,
  at: Expression,
  referents: readonly Referent[],
  environment: Environment,
): void {
  const { context } = environment;
  const holders = new Set(
    referents.map(({ holder }) => holder && baseRole(context.program, holder)),
  );
  const [holder] = holders;
  if (holders.size !== 1 || holder === undefined || holder === null) {
    context.diagnostics.push(
      syntaxMessages.report('IR0605', spanOf(context, at), { name: atom.relation }),
    );
    return;
  }
  const type: Term = idTerm(context.program, holder);
  const known = infer(at, environment);
  if (unify(known, type)) return;
  context.diagnostics.push(
    syntaxMessages.report('IR0301', spanOf(context, at), {
      text: printExpression(at),
      found: describeTerm(known),
      expected: describeTerm(type),
      of: `the node that holds \`${atom.relation}\``,
      declared: null,
    }),
  );
}

function requireLiteral(literal: Literal, bound: Set<string>, context: Context): void {
  if (literal.kind === 'condition') {
    requireBound(literal.expression, bound, 'condition', context);
    return;
  }
  if (literal.kind === 'bind') return;
  const { args, at } = literal.atom;
  const isNegated = literal.kind === 'negated';
  for (const arg of isNegated ? args : args.flatMap(computedIn)) {
    requireBound(arg, bound, isNegated ? 'negated' : 'argument', context);
  }
  if (isNegated && at !== null && variablesOf(at).length > 0) {
    requireBound(at, bound, 'negated', context);
  }
}
