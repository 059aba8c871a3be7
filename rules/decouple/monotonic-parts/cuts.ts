/**
 * Cuts between relations that no clause reads together. A clause stays with what it reads; what it derives of the other
 * part's relations goes there as a message and is kept. So each part may have a key of its own.
 */

import { derivations, referencesOf } from '../../../src/analysis/component.ts';
import { logicallyPersisted, readFromKept } from '../../../src/analysis/monotonicity.ts';
import { keepingOf } from '../../../src/analysis/shape.ts';
import { defined } from '../../../src/base/assert.ts';
import { reachable } from '../../../src/base/graph.ts';
import { type Term, term } from '../../../src/egraph/term.ts';
import { type Expression, variablesOf } from '../../../src/ir/expression.ts';
import {
  type ClausePayload,
  clauseTerm,
  columnsOf,
  type Forward,
  type Payload,
  rigidNames,
  scanOf,
  termClause,
} from '../../../src/rewrite/language.ts';
import { type DraftClause, type Proposal, RATE_MIN, type Site } from '../../../src/rewrite/rule.ts';
import { asComponent } from '../../shared/conditions.ts';
import { bounded, forwarding } from '../../shared/cut.ts';
import { readersIn } from '../../shared/readers-in.ts';

type KnownClause = Site['clauses'][number];

/** Relations that are read together, and the clauses that read them. */
interface Piece {
  readonly names: ReadonlySet<string>;
  readonly clauses: ReadonlySet<KnownClause>;
}

export function* apartCuts(site: Site): Iterable<Proposal> {
  for (const piece of bounded(
    site,
    keptPieces(site).filter((each) => isWorthAPlace(site, each)),
  )) {
    yield moveApart(site, piece);
  }
}

/** Both parts have work, and the staying one does more than to pass on what arrives: that is a relay's. */
function isWorthAPlace(site: Site, piece: Piece): boolean {
  const told = crossing(site, piece, 'in');
  const isBusy = ({ clause }: KnownClause): boolean =>
    keepingOf(clause) === null && site.rate(clause.id) >= RATE_MIN;
  const rest = site.clauses.filter((each) => !piece.clauses.has(each) && !told.includes(each));
  return told.length > 0 && [...piece.clauses].some(isBusy) && rest.some(isBusy);
}

/**
 * The finest pieces such that every clause reads one of them. What is read with an event belongs to no piece: the event
 * is gone when a late fact arrives. A relation that isn't kept, or folds what it reads, stays with what it is made of.
 */
function keptPieces(site: Site): readonly Piece[] {
  const component = asComponent(site.view);
  const kept = readFromKept(component);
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

/** Stands for all channels and timers; no relation has this name. */
const EVENTS = '';

/** Clauses on one side that derive what the other reads. */
function crossing(site: Site, piece: Piece, way: 'in' | 'out'): readonly KnownClause[] {
  return site.clauses.filter((each) => {
    const { kind, head } = each.clause;
    if (kind === 'send' || piece.clauses.has(each) !== (way === 'out')) return false;
    if (way === 'in') return piece.names.has(head.relation);
    return !piece.names.has(head.relation) && readersIn(site).has(head.relation);
  });
}

function moveApart(site: Site, piece: Piece): Proposal {
  const forwards: Forward[] = [];
  const sides = { in: [] as DraftClause[], out: [] as DraftClause[] };
  const cut = new Set<KnownClause>();
  const kept = new Set<string>();
  for (const way of ['in', 'out'] as const) {
    const [from, to] = way === 'in' ? [sides.out, sides.in] : [sides.in, sides.out];
    for (const each of crossing(site, piece, way)) {
      const { forward, sends, arrives } = throughForward(site, each);
      cut.add(each);
      if (!forwards.some(({ name }) => name === forward.name)) {
        forwards.push(forward);
        from.push(sends);
      }
      to.push(arrives);
      const { relation } = each.clause.head;
      if (!kept.has(relation) && !isKept(site, relation)) to.push(keeping(site, relation));
      kept.add(relation);
    }
  }
  const whole = site.clauses.filter((each) => !cut.has(each));
  const list = [...piece.names].map((name) => `\`${name}\``).join(', ');
  return {
    kind: 'decouple',
    stay: [...whole.filter((each) => !piece.clauses.has(each)), ...sides.out],
    move: [...whole.filter((each) => piece.clauses.has(each)), ...sides.in],
    relayed: [],
    forwards,
    summary: `keeps ${list} on a process of its own`,
  };
}

/** The clause in two halves: its body is evaluated where it is, and its head derived where it is read. */
function throughForward(
  site: Site,
  { clause }: KnownClause,
): { forward: Forward; sends: DraftClause; arrives: DraftClause } {
  const written = clauseTerm(clause, rigidNames(site.view.program));
  const below = defined(written.children[0], 'a clause has a body');
  const used = new Set(
    clause.head.args.flatMap((arg) => (arg.kind === 'plain' ? variablesOf(arg.value) : [])),
  );
  const forward = site.forwardOf({
    body: below,
    columns: [...columnsOf(below)].filter((name) => used.has(name)),
    relays: null,
    hint: `${clause.head.relation}Forward`,
    role: site.view.part.role,
  });
  const rest = term<Payload>('clause', [scanOf(forward.name, forward.columns)], written.payload);
  return { forward, sends: forwarding(forward, { below }), arrives: drafted(rest) };
}

function isKept(site: Site, relation: string): boolean {
  const clauses = derivations(asComponent(site.view)).get(relation) ?? [];
  return clauses.some((clause) => keepingOf(clause)?.kind === 'exact');
}

/** What was derived anew in every tick arrives once. */
function keeping(site: Site, name: string): DraftClause {
  const found = site.view.role.relations.find((relation) => relation.name === name);
  const columns = defined(found, 'it is a relation of the role').columns.map((each) => each.name);
  const args = columns.map((column) => {
    const value: Expression = { kind: 'variable', name: column };
    return { kind: 'plain', value } as const;
  });
  const payload: ClausePayload = {
    id: `${name}Stays`,
    kind: 'next',
    head: { relation: name, args, destination: null },
    written: 'persist',
  };
  return drafted(term<Payload>('clause', [scanOf(name, columns)], payload));
}

function drafted(made: Term<Payload>): DraftClause {
  return { kind: 'new', term: made, clause: termClause(made) };
}
