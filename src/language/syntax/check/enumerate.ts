/**
 * Expands the enumeration of a collection into ordinary clauses. For `h :- a(k, xs), x in
 * xs, b(k, x)`, the literals that do not depend on `x` start a recursion that halves the list:
 *
 *     parts_h(k, xs) :- a(k, xs), size(xs) > 0
 *     parts_h(k, slice(ys, 0, size(ys) / 2)) :- parts_h(k, ys), size(ys) > 1
 *     parts_h(k, slice(ys, size(ys) / 2, size(ys))) :- parts_h(k, ys), size(ys) > 1
 *     each_h(k, single(ys)) :- parts_h(k, ys), size(ys) == 1
 *     h :- each_h(k, x), b(k, x)
 *
 * Both relations keep every variable that is needed later. They are therefore events exactly if `a`
 * is one, and they can be partitioned by the same key.
 */

import { repeatUntilStable } from '../../../base/collections.ts';
import { unusedName } from '../../../base/unused-name.ts';
import { binary, call, holds, is, now, variables, volatile } from '../../ir/build.ts';
import { type Clause, type Literal, variablesIn } from '../../ir/clause.ts';
import { eventRelations } from '../../ir/events.ts';
import { type Expression, int, variable, variablesOf, WILDCARD } from '../../ir/expression.ts';
import { namesIn } from '../../ir/names.ts';
import { boundBy, hasWildcard, headExpressions } from '../../ir/pattern.ts';
import { printExpression } from '../../ir/print/expression.ts';
import type { Program, Relation, Role } from '../../ir/program.ts';
import { tickDependences, unstratifiableCycles } from '../../ir/stratification.ts';
import { INT, type Type } from '../../ir/type.ts';
import { inheritSpan } from '../lower/resolve-expression.ts';
import { syntaxMessages } from '../messages.ts';
import { type Context, requireBuiltin, spanOf } from './context.ts';
import { erase } from './erase.ts';
import { boundByAtom, membershipOf } from './range-restriction.ts';
import { type Term, typeOfTerm } from './unification.ts';

/** Expands all enumerations of an erased program that has no errors. */
export function expandEnumerations(context: Context): Program {
  const { program } = context;
  if (context.variables.size === 0) return program;
  const taken = new Set(namesIn(program));
  const fresh = (hint: string): string => {
    const name = unusedName(hint, taken);
    taken.add(name);
    return name;
  };
  return { ...program, roles: program.roles.map((role) => expandRole(role, fresh, context)) };
}

function expandRole(role: Role, fresh: (hint: string) => string, context: Context): Role {
  const { names, declarations } = context.lowering;
  const events = eventRelations(context.program, role);
  const relations = [...role.relations];
  const added: Clause[] = [];
  const clauses = role.clauses.map((written) => {
    const span = declarations.get(`clause ${written.id}`) ?? { start: 0, end: 0 };
    let clause = written;
    for (;;) {
      const split = nextSplit(clause, events, context);
      if (split === null) return clause;
      const expansion = expand(clause, split, fresh, context);
      for (const relation of expansion.relations) {
        relations.push(relation);
        declarations.set(`relation ${role.name} ${relation.name}`, span);
      }
      for (const helper of expansion.clauses) {
        const id = `${role.name}.${role.clauses.length + added.length + 1}`;
        added.push(inheritSpan(written, { ...helper, id }, names));
        declarations.set(`clause ${id}`, span);
      }
      clause = inheritSpan(written, { ...clause, body: expansion.body }, names);
    }
  });
  if (added.length === 0) return role;
  for (const name of ['toList', 'slice', 'single']) requireBuiltin(name, context);
  const expanded = { ...role, relations, clauses: [...clauses, ...added] };
  // The role was stratified, so a new cycle reads a lattice value that the helpers would copy.
  for (const { dependence } of unstratifiableCycles(tickDependences(expanded))) {
    const span = spanOf(context, dependence.node) ?? spanOf(context, dependence.clause);
    context.diagnostics.push(syntaxMessages.report('IR0408', span, { name: dependence.from }));
  }
  return inheritSpan(role, expanded, names);
}

/** A body, divided at a literal that enumerates. */
interface Split {
  readonly membership: NonNullable<ReturnType<typeof membershipOf>>;
  readonly before: readonly Literal[];
  /** The variables that `before` binds. */
  readonly bound: ReadonlySet<string>;
  readonly after: readonly Literal[];
}

/** Finds a membership that must enumerate, and whose collection needs no other enumeration. */
function nextSplit({ body }: Clause, events: ReadonlySet<string>, context: Context): Split | null {
  const defined = new Set(body.flatMap((each) => (each.kind === 'bind' ? [each.variable] : [])));
  const eventAtoms = body.filter((each) => 'atom' in each && events.has(each.atom.relation));
  for (const literal of body) {
    const membership = membershipOf(literal, context);
    if (membership === null) continue;
    const { collection, pattern, isInfix } = membership;
    const outputs = (bound: ReadonlySet<string>): readonly string[] =>
      boundBy(pattern).filter((name) => !bound.has(name) && !defined.has(name));
    // For `get(ks), k in ks, cell(k, v)`, looking up each element beats testing each stored fact.
    const byEvents = boundFrom(eventAtoms, body);
    const probes = isInfix && isKnown(collection, byEvents) ? outputs(byEvents) : [];
    const isProbed = (atom: Literal) => boundByAtom(atom).some((name) => probes.includes(name));
    const atoms = body.filter((each) => isPositive(each) && !isProbed(each));
    const bound = boundFrom(atoms, body);
    const enumerates = outputs(bound).length > 0 || hasWildcard(pattern);
    if (!isKnown(collection, bound) || !enumerates) continue;
    return { membership, bound, ...divide(body, literal, { atoms, bound }, context) };
  }
  return null;
}

/** Returns the variables that some atoms of a body bind, and those that it computes from them. */
function boundFrom(atoms: readonly Literal[], body: readonly Literal[]): ReadonlySet<string> {
  const binds = body.filter((literal) => literal.kind === 'bind');
  const bound = new Set(atoms.flatMap(boundByAtom));
  for (const bind of binds) bound.delete(bind.variable);
  repeatUntilStable(bound, () => {
    for (const bind of binds) if (isKnown(bind.value, bound)) bound.add(bind.variable);
  });
  return bound;
}

/** Divides the literals other than `enumeration` by whether `atoms` bind all of their variables. */
function divide(
  body: readonly Literal[],
  enumeration: Literal,
  { atoms, bound }: { readonly atoms: readonly Literal[]; readonly bound: ReadonlySet<string> },
  context: Context,
): Pick<Split, 'before' | 'after'> {
  const before: Literal[] = [];
  const after: Literal[] = [];
  for (const literal of body.filter((each) => each !== enumeration)) {
    const membership = membershipOf(literal, context);
    const isBound = variablesIn([literal]).every((name) => bound.has(name));
    if (isBound && (membership === null || !hasWildcard(membership.pattern))) {
      before.push(literal);
      continue;
    }
    after.push(literal);
    // An atom with an argument that depends on the element binds its other variables first, and is
    // matched again afterwards.
    if (atoms.includes(literal) && isPositive(literal)) {
      const args = literal.atom.args.map((arg) => relaxed(arg, bound));
      before.push({ ...literal, atom: { ...literal.atom, args } });
    }
  }
  return { before, after };
}

function isPositive(
  literal: Literal,
): literal is Extract<Literal, { readonly kind: 'atom' | 'stable' | 'expired' }> {
  return literal.kind === 'atom' || literal.kind === 'stable' || literal.kind === 'expired';
}

function isKnown(expression: Expression, bound: ReadonlySet<string>): boolean {
  return variablesOf(expression).every((name) => bound.has(name));
}

/** Replaces the parts of a pattern that need unbound variables by `_`. */
function relaxed(arg: Expression, bound: ReadonlySet<string>): Expression {
  if (arg.kind === 'tuple') return tuple(...arg.items.map((item) => relaxed(item, bound)));
  return isKnown(arg, bound) ? arg : WILDCARD;
}

function tuple(...items: readonly Expression[]): Expression {
  return { kind: 'tuple', items };
}

/** Returns the two helper relations of a split, their clauses, and the new body of the clause. */
function expand(
  clause: Clause,
  { membership, before, bound, after }: Split,
  fresh: (hint: string) => string,
  context: Context,
): { relations: readonly Relation[]; clauses: readonly Clause[]; body: readonly Literal[] } {
  const { of, collection, pattern } = membership;
  const typeOf = (term: Term | undefined, what: string): Type => {
    const type = term && typeOfTerm(term);
    if (type != null) return erase(type, context);
    const help = 'derive it into a declared relation, and read it from there';
    context.diagnostics.push(
      syntaxMessages.report('IR0320', spanOf(context, clause), { what, help }),
    );
    return INT;
  };
  const needed = [pattern, ...headExpressions(clause.head)].flatMap(variablesOf);
  const kept = [...bound].filter((name) => [...needed, ...variablesIn(after)].includes(name));
  const columns = kept.map((name) => ({
    name,
    type: typeOf(context.variables.get(clause.id)?.get(name), `\`${name}\``),
  }));
  const item = typeOf(membership.item, `the elements of \`${printExpression(collection)}\``);
  // A lattice column would merge the values of different facts, so a tuple encloses such a value.
  const stored = (type: Type): Type =>
    type.kind === 'lattice' ? { kind: 'tuple', items: [type, INT] } : type;
  const enclosed = (value: Expression, type: Type, filler: Expression): Expression =>
    type.kind === 'lattice' ? tuple(value, filler) : value;
  const keptWith = (filler: Expression): readonly Expression[] =>
    columns.map(({ name, type }) => enclosed(variable(name), type, filler));
  const storedColumns = columns.map(({ name, type }) => ({ name, type: stored(type) }));

  const parts = fresh(`parts_${clause.head.relation}`);
  const each = fresh(`each_${clause.head.relation}`);
  const name = unusedName('items', namesIn(context.program));
  const list = variable(name);
  const whole = of === 'list' ? collection : call('toList', collection);
  const size = call('size', list);
  const half = binary(size, '/', int(2));
  const part = holds(parts, [...variables(kept), list]);
  const halved = (from: Expression, to: Expression): Clause =>
    now(
      parts,
      [...variables(kept), call('slice', list, from, to)],
      [part, is(binary(size, '>', int(1)))],
    );
  const element = enclosed(call('single', list), item, int(0));
  const matched = of === 'keys' ? tuple(pattern, WILDCARD) : pattern;
  return {
    relations: [
      volatile(parts, [...storedColumns, { name, type: { kind: 'list', item } }]),
      volatile(each, [...storedColumns, { name, type: stored(item) }]),
    ],
    clauses: [
      now(
        parts,
        [...keptWith(int(0)), whole],
        [...before, is(binary(call('size', collection), '>', int(0)))],
      ),
      halved(int(0), half),
      halved(half, size),
      now(each, [...variables(kept), element], [part, is(binary(size, '==', int(1)))]),
    ],
    body: [holds(each, [...keptWith(WILDCARD), enclosed(matched, item, WILDCARD)]), ...after],
  };
}
