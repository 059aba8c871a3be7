/** Finds the clauses behind a counter, and builds the forward that gives them their numbers. */

import { at } from '../../../src/base/assert.ts';
import { reachable } from '../../../src/base/graph.ts';
import { quotedList } from '../../../src/base/quoted.ts';
import { unusedName } from '../../../src/base/unused-name.ts';
import {
  type Component,
  derivations,
  referencesOf,
} from '../../../src/language/analysis/component.ts';
import { isSameValue } from '../../../src/language/analysis/partitioning/copies.ts';
import { holds, lacks, plain, sendToSelf, variables } from '../../../src/language/ir/build.ts';
import {
  type Atom,
  atomOf,
  type Clause,
  headColumns,
  type Literal,
  presentAtoms,
  readsOf,
  variablesIn,
} from '../../../src/language/ir/clause.ts';
import { dropUnusedVariables } from '../../../src/language/ir/edit.ts';
import { eventRelations, isEventClause } from '../../../src/language/ir/events.ts';
import {
  type Expression,
  substitute,
  variable,
  variablesOf,
  WILDCARD,
} from '../../../src/language/ir/expression.ts';
import { variablesOfClause } from '../../../src/language/ir/names.ts';
import { visibleIn } from '../../../src/language/ir/schema.ts';
import { clauseTerm, staticNames } from '../../../src/optimizer/rewrite/language.ts';
import { drafterFor, type Proposal, type Site } from '../../../src/optimizer/rewrite/rule.ts';
import { countersOf, numberColumn } from '../../shared/counters.ts';
import { asComponent, forwardClause, readsGeneratedChannel } from '../../shared/cut.ts';

/** What the staying component forwards: the bindings of `body`, of which `number` is computed. */
interface Crossing {
  readonly body: readonly Literal[];
  readonly number: Expression;
}

export function* counterCuts(site: Site): Iterable<Proposal> {
  const { program, role, component } = site.view;
  // The counter's process is a relay too, so a second one would only add a hop.
  if (component.relayed.length > 0 || readsGeneratedChannel(site)) return;
  const events = eventRelations(program, role);
  for (const { name: counter } of countersOf(program, role)) {
    const sources = role.clauses.filter(
      (each) => isEventClause(each, events) && numberColumn(each, counter) >= 0,
    );
    const proposals = sources.flatMap((each) => cutBehind(site, counter, each) ?? []);
    const best = proposals.find(({ isClean }) => isClean) ?? proposals[0];
    if (best !== undefined) yield best.proposal;
  }
}

/** A cut is clean if the moved clauses need only the forward. */
function cutBehind(site: Site, counter: string, source: Clause) {
  const component = asComponent(site.view);
  const { clauses } = component;
  const isView =
    source.kind === 'now' && derivations(component).get(source.head.relation)?.length === 1;
  const inputsOf = (name: string): readonly string[] =>
    (derivations(component).get(name) ?? []).flatMap((each) => referencesOf(component, each));
  const front = reachable(
    isView ? [source.head.relation] : referencesOf(component, source),
    inputsOf,
  );
  const rest = clauses.filter(({ kind, head }) => kind === 'send' || !front.has(head.relation));
  const isNumbered = (clause: Clause): boolean =>
    isView
      ? referencesOf(component, clause).includes(source.head.relation)
      : numberColumn(clause, counter) >= 0 &&
        referencesOf(component, source).every((name) =>
          referencesOf(component, clause).includes(name),
        );
  const behind = connected(component, rest, rest.filter(isNumbered), front);
  // A tail without state is for `decouple/functional`.
  if (behind.every(({ kind }) => kind !== 'next')) return null;

  const crossing = isView
    ? viewCrossing(site, source, counter)
    : inlineCrossing(source, counter, front);
  const bound = variablesIn(crossing.body);
  const isNamed = crossing.number.kind === 'variable';
  const number = isNamed
    ? at(variablesOf(crossing.number), 0)
    : unusedName('number', new Set(bound));
  const columns = [number, ...bound.filter((each) => each !== number)];
  const binding: Literal = { kind: 'bind', variable: number, value: crossing.number };
  const sent = sendToSelf(
    '',
    variables(columns),
    isNamed ? crossing.body : [...crossing.body, binding],
  );
  const below = at(clauseTerm(sent, staticNames(site.base)).children, 0);
  const request = { body: below, columns, relays: null, role: component.role.name };
  const forward = site.forwardOf({ ...request, hint: `${counter}Forward` });
  // A clause that needs more than the forward stays as it is, so that a condition can name it.
  const moved = behind.map(
    (each) =>
      readingForward(withoutBound(each, counter), front, crossing, { ...forward, columns }) ?? each,
  );
  const heads = [
    ...new Set(behind.filter(({ kind }) => kind === 'send').map(({ head }) => head.relation)),
  ];
  const draft = drafterFor(site);
  const proposal: Proposal = {
    kind: 'decouple',
    stay: [
      ...clauses.filter((each) => !behind.includes(each)).map(draft),
      forwardClause(forward, { below }),
    ],
    move: moved.map(draft),
    relayed: [],
    forwards: [forward],
    summary: `leaves the counter \`${counter}\` alone, and sends ${quotedList(heads)} from another process`,
  };
  return { proposal, isClean: moved.flatMap(readsOf).every((name) => !front.has(name)) };
}

/** Returns the clauses that share a name outside `front` with the seeds, directly or through others. */
function connected(
  component: Component,
  clauses: readonly Clause[],
  seeds: readonly Clause[],
  front: ReadonlySet<string>,
) {
  const namesOf = (clause: Clause): readonly string[] => [
    ...referencesOf(component, clause).filter((name) => !front.has(name)),
    ...(clause.kind === 'send' ? [] : [clause.head.relation]),
  ];
  const found = reachable(seeds, (clause) =>
    clauses.filter((each) => namesOf(each).some((name) => namesOf(clause).includes(name))),
  );
  return clauses.filter((each) => found.has(each));
}

/** A named relation has the number, so its facts cross. */
function viewCrossing({ view }: Site, source: Clause, counter: string): Crossing {
  const { relation } = source.head;
  const columns = visibleIn(view.program, view.role).get(relation)?.columns ?? [];
  const args = variables(columns.map(({ name }) => name));
  return { body: [holds(relation, args)], number: at(args, numberColumn(source, counter)) };
}

/** The clauses read the counter themselves. Other clauses may need what this one ignores. */
function inlineCrossing(source: Clause, counter: string, front: ReadonlySet<string>): Crossing {
  const used = new Set(variablesOfClause(source));
  const named = (arg: Expression): Expression => {
    if (arg.kind !== 'wildcard') return arg;
    const name = unusedName('x', used);
    used.add(name);
    return variable(name);
  };
  const body = frontLiterals(source, front).map((each) =>
    each.kind === 'atom'
      ? { ...each, atom: { ...each.atom, args: each.atom.args.map(named) } }
      : each,
  );
  return { body, number: at(headColumns(source), numberColumn(source, counter)) };
}

/** Returns the atoms of `front`, and the conditions and bindings that need nothing else. */
function frontLiterals({ body }: Clause, front: ReadonlySet<string>): readonly Literal[] {
  const found = body.filter((each) => front.has(atomOf(each)?.relation ?? ''));
  for (const each of body.filter((literal) => atomOf(literal) === null)) {
    const needs = each.kind === 'bind' ? variablesOf(each.value) : variablesIn([each]);
    if (found.length > 0 && needs.every((name) => variablesIn(found).includes(name)))
      found.push(each);
  }
  return found;
}

/** Drops `stable counter(n), s < n`, which holds of every number that has been forwarded. */
function withoutBound(clause: Clause, counter: string): Clause {
  const read = clause.body.find((each) => atomOf(each)?.relation === counter);
  const [value] = read === undefined ? [] : variablesIn([read]);
  const isBound = (literal: Literal): boolean => {
    if (literal.kind !== 'condition' || literal.expression.kind !== 'binary') return false;
    const { operator, left, right } = literal.expression;
    const upper = { '<': right, '>': left }[operator as string];
    return upper?.kind === 'variable' && upper.name === value;
  };
  const body = clause.body.filter((each) => each !== read && !isBound(each));
  const without = { ...clause, body };
  return clause.body.some(isBound) && !variablesOfClause(without).includes(value ?? '')
    ? without
    : clause;
}

/** Replaces what a clause reads of `front` by the forward. Returns null if that is not the crossing. */
function readingForward(
  clause: Clause,
  front: ReadonlySet<string>,
  crossing: Crossing,
  { name, columns }: { readonly name: string; readonly columns: readonly string[] },
): Clause | null {
  const literals = frontLiterals(clause, front);
  const [only, ...others] = literals;
  if (only === undefined) return clause;
  const isNegated = only.kind === 'negated' && others.length === 0 && crossing.body.length === 1;
  const atoms = crossing.body.flatMap((each): Atom[] => (each.kind === 'atom' ? [each.atom] : []));
  const args = new Map<string, Expression>();
  for (const { relation, args: pattern } of atoms) {
    const own = isNegated ? atomOf(only) : presentAtoms(clause, relation)[0];
    if (own?.relation !== relation) return null;
    for (const [column, value] of own.args.entries()) {
      const [known] = variablesOf(at(pattern, column));
      if (known !== undefined && value.kind !== 'wildcard') args.set(known, value);
    }
  }
  // A named relation may be read with further conditions. Those of an inlined one are in the forward.
  const isView = crossing.body.length === 1;
  const replaced = isView ? [only] : literals;
  const number = substitute(crossing.number, args);
  const fresh = variable(unusedName(at(columns, 0), new Set(variablesOfClause(clause))));
  if (number.kind !== 'variable') args.set(at(columns, 0), fresh);
  const bindings = replaced.flatMap((each) => (each.kind === 'bind' ? each.variable : []));
  for (const each of bindings) args.set(each, variable(each));
  const forwarded = columns.map((column) => args.get(column) ?? WILDCARD);
  const body = clause.body.filter((each) => !replaced.includes(each));
  if (body.some((each) => front.has(atomOf(each)?.relation ?? ''))) return null;
  const headArgs = clause.head.args.map((arg) =>
    arg.kind === 'plain' && number.kind !== 'variable' && isSameValue(arg.value, number)
      ? plain(fresh)
      : arg,
  );
  return dropUnusedVariables({
    ...clause,
    head: { ...clause.head, args: headArgs },
    body: [(isNegated ? lacks : holds)(name, forwarded), ...body],
  });
}
