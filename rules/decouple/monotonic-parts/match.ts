/**
 * The matcher of `decouple/monotonic-parts`: it cuts between relations that no clause reads
 * together. A clause stays with the relations that it reads. Facts that it derives for the other
 * side are forwarded and persisted there.
 */

import { defined } from '../../../src/base/assert.ts';
import { reachable } from '../../../src/base/graph.ts';
import { term } from '../../../src/egraph/term.ts';
import { persistenceOf } from '../../../src/language/analysis/clause-shape.ts';
import { derivations, referencesOf } from '../../../src/language/analysis/component.ts';
import {
  functionsOfPersistedState,
  logicallyPersisted,
} from '../../../src/language/analysis/monotonicity/monotonicity.ts';
import { plainArguments } from '../../../src/language/ir/clause.ts';
import { variable, variablesOf } from '../../../src/language/ir/expression.ts';
import {
  type ClausePayload,
  clauseTerm,
  columnsOf,
  type Forward,
  type Payload,
  scanOf,
  staticNames,
} from '../../../src/optimizer/rewrite/language.ts';
import {
  type DraftClause,
  type Proposal,
  RATE_MIN,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import {
  asComponent,
  draftOf,
  forwardClause,
  type KnownClause,
  limitPieces,
  readersIn,
} from '../../shared/cut.ts';

/** A set of relations that are read together, with the clauses that read them. */
interface Piece {
  readonly names: ReadonlySet<string>;
  readonly clauses: ReadonlySet<KnownClause>;
}

/** Proposes to move each piece that has enough work. */
export function* monotonicPartsCuts(site: Site): Iterable<Proposal> {
  const pieces = persistentPieces(site).filter((each) => isWorthAProcess(site, each));
  for (const piece of limitPieces(site, pieces)) yield moveApart(site, piece);
}

/** Checks that both sides have work. If the staying side only forwards, `relay` covers the cut. */
function isWorthAProcess(site: Site, piece: Piece): boolean {
  const incoming = incomingClauses(site, piece);
  const isBusy = ({ clause }: KnownClause): boolean =>
    persistenceOf(clause) === null && site.rate(clause.id) >= RATE_MIN;
  const rest = site.clauses.filter((each) => !piece.clauses.has(each) && !incoming.includes(each));
  return incoming.length > 0 && [...piece.clauses].some(isBusy) && rest.some(isBusy);
}

/**
 * Returns the finest pieces such that every clause reads from only one. A relation that is joined
 * with an event belongs to no piece, because the event is gone when a late fact arrives. A
 * transient or aggregated relation stays in the piece of its inputs.
 */
function persistentPieces(site: Site): readonly Piece[] {
  const component = asComponent(site.view);
  const kept = functionsOfPersistedState(component);
  const grows = logicallyPersisted(component);
  const tied = new Map<string, Set<string>>();
  const tie = (one: string, other: string): void => {
    tied.set(one, (tied.get(one) ?? new Set()).add(other));
    tied.set(other, (tied.get(other) ?? new Set()).add(one));
  };
  for (const { clause } of site.clauses) {
    const names = referencesOf(component, clause);
    const [first] = names;
    if (first === undefined) continue;
    for (const name of names) tie(first, kept.has(name) ? name : EVENTS);
    const { relation, args } = clause.head;
    const isSendable = grows.has(relation) && args.every(({ kind }) => kind === 'plain');
    if (clause.kind !== 'send' && !isSendable) tie(first, relation);
  }
  const placed = new Set(reachable([EVENTS], (name) => tied.get(name) ?? []));
  const pieces: Piece[] = [];
  for (const name of tied.keys()) {
    if (placed.has(name)) continue;
    const names = reachable([name], (each) => tied.get(each) ?? []);
    for (const each of names) placed.add(each);
    const clauses = [...names].flatMap((each) => readersIn(site).get(each) ?? []);
    pieces.push({ names, clauses: new Set(clauses) });
  }
  return pieces;
}

/** A graph node that stands for all channels and timers. No relation has this name. */
const EVENTS = '';

/** Returns the clauses outside the piece that derive its facts. */
function incomingClauses(site: Site, piece: Piece): readonly KnownClause[] {
  return site.clauses.filter((each) => {
    const { kind, head } = each.clause;
    return kind !== 'send' && !piece.clauses.has(each) && piece.names.has(head.relation);
  });
}

/** Returns the clauses of the piece that derive facts which are read outside it. */
function outgoingClauses(site: Site, piece: Piece): readonly KnownClause[] {
  return site.clauses.filter((each) => {
    const { kind, head } = each.clause;
    if (kind === 'send' || !piece.clauses.has(each)) return false;
    return !piece.names.has(head.relation) && readersIn(site).has(head.relation);
  });
}

function moveApart(site: Site, piece: Piece): Proposal {
  const forwards: Forward[] = [];
  const addedToStay: DraftClause[] = [];
  const addedToMove: DraftClause[] = [];
  const cut = new Set<KnownClause>();
  const kept = new Set<string>();
  const cutThrough = (known: KnownClause, from: DraftClause[], to: DraftClause[]): void => {
    const { forward, sends, arrives } = splitAtForward(site, known);
    cut.add(known);
    if (!forwards.some(({ name }) => name === forward.name)) {
      forwards.push(forward);
      from.push(sends);
    }
    to.push(arrives);
    const { relation } = known.clause.head;
    if (!kept.has(relation) && !isKept(site, relation)) to.push(persistClause(site, relation));
    kept.add(relation);
  };
  for (const each of incomingClauses(site, piece)) cutThrough(each, addedToStay, addedToMove);
  for (const each of outgoingClauses(site, piece)) cutThrough(each, addedToMove, addedToStay);

  const uncut = site.clauses.filter((each) => !cut.has(each));
  const list = [...piece.names].map((name) => `\`${name}\``).join(', ');
  return {
    kind: 'decouple',
    stay: [...uncut.filter((each) => !piece.clauses.has(each)), ...addedToStay],
    move: [...uncut.filter((each) => piece.clauses.has(each)), ...addedToMove],
    relayed: [],
    forwards,
    summary: `keeps ${list} on a process of its own`,
  };
}

/**
 * Splits a clause in two. The body is evaluated in place and its bindings are forwarded; the head
 * is derived on the side that reads it.
 */
function splitAtForward(
  site: Site,
  { clause }: KnownClause,
): { forward: Forward; sends: DraftClause; arrives: DraftClause } {
  const written = clauseTerm(clause, staticNames(site.view.program));
  const below = defined(written.children[0], 'a clause has a body');
  const used = new Set(plainArguments(clause.head).flatMap(variablesOf));
  const forward = site.forwardOf({
    body: below,
    columns: [...columnsOf(below)].filter((name) => used.has(name)),
    relays: null,
    hint: `${clause.head.relation}Forward`,
    role: site.view.component.role,
  });
  const rest = term<Payload>('clause', [scanOf(forward.name, forward.columns)], written.payload);
  return { forward, sends: forwardClause(forward, { below }), arrives: draftOf(rest) };
}

function isKept(site: Site, relation: string): boolean {
  const clauses = derivations(asComponent(site.view)).get(relation) ?? [];
  return clauses.some((clause) => persistenceOf(clause)?.kind === 'exact');
}

/**
 * Builds `persist name`. The original derives the facts again in every tick, but a forward arrives
 * only once.
 */
function persistClause(site: Site, name: string): DraftClause {
  const found = site.view.role.relations.find((relation) => relation.name === name);
  const columns = defined(found, 'it is a relation of the role').columns.map((each) => each.name);
  const args = columns.map((column) => ({ kind: 'plain', value: variable(column) }) as const);
  const payload: ClausePayload = {
    id: `${name}Stays`,
    kind: 'next',
    head: { relation: name, args, destination: null },
    written: 'persist',
  };
  return draftOf(term<Payload>('clause', [scanOf(name, columns)], payload));
}
