/** The matcher of `decouple/monotonic`: it moves a sending clause and copies its inputs. */

import { term } from '../../../src/egraph/term.ts';
import type { Clause, Literal } from '../../../src/language/ir/clause.ts';
import { variable } from '../../../src/language/ir/expression.ts';
import { isStatic, visibleIn } from '../../../src/language/ir/schema.ts';
import {
  clauseTerm,
  type Forward,
  type Payload,
  scanOf,
  scanTerm,
  staticNames,
} from '../../../src/optimizer/rewrite/language.ts';
import type { DraftClause, Proposal, Site } from '../../../src/optimizer/rewrite/rule.ts';
import { draftOf, forwardClause, isForwarding, type KnownClause } from '../../shared/cut.ts';

/**
 * Proposes to move each busy sending clause, together with copies of the relations that it reads.
 */
export function* monotonicCuts(site: Site): Iterable<Proposal> {
  for (const clause of site.clauses) {
    if (clause.clause.kind !== 'send' || isForwarding(site, clause)) continue;
    if (site.rate(clause.clause.id) === 0) continue;
    const proposal = moveWithCopies(site, clause);
    if (proposal !== null) yield proposal;
  }
}

type InputLiteral = Extract<Literal, { readonly kind: 'atom' | 'stable' }>;

/**
 * Returns the literals that read a relation of the role, in memory or through `stable`. Returns
 * null if the clause has any other non-static input, or if there is nothing new to copy.
 */
function copyableInputs(site: Site, clause: Clause): readonly InputLiteral[] | null {
  const visible = visibleIn(site.view.program, site.view.role);
  const found = new Map<string, InputLiteral>();
  for (const literal of clause.body) {
    if (literal.kind === 'condition' || literal.kind === 'bind') continue;
    const kind = visible.get(literal.atom.relation)?.kind;
    if (kind !== undefined && isStatic(kind) && literal.kind === 'atom') continue;
    if (kind !== 'relation' || (literal.kind !== 'atom' && literal.kind !== 'stable')) return null;
    found.set(inputKey(literal), literal);
  }
  const inputs = [...found.values()];
  // Without this check the rule would copy its own copies forever.
  const isCopy = ({ atom }: InputLiteral): boolean =>
    site.view.component.clauses.some((each) => each.id === `${atom.relation}Stays`);
  return inputs.length === 0 || inputs.every(isCopy) ? null : inputs;
}

function inputKey({ kind, atom }: InputLiteral): string {
  return `${kind} ${atom.relation}`;
}

function moveWithCopies(site: Site, moved: KnownClause): Proposal | null {
  const inputs = copyableInputs(site, moved.clause);
  if (inputs === null) return null;
  const forwards: Forward[] = [];
  const stay: DraftClause[] = site.clauses.filter((clause) => clause.id !== moved.id);
  const move: DraftClause[] = [];
  const kept = new Map<string, string>();
  for (const input of inputs) {
    const { relation } = input.atom;
    const visible = visibleIn(site.view.program, site.view.role).get(relation);
    const columns = (visible?.columns ?? []).map((column) => column.name);
    const args = columns.map(variable);
    const below = scanTerm({ literal: input.kind, relation, args, delayMs: null, rigid: false });
    const forward = site.forwardOf({
      body: below,
      columns,
      relays: null,
      hint: `${relation}Forward`,
      role: site.view.component.role,
    });
    const store = site.keptOf(forward);
    forwards.push(forward);
    stay.push(forwardClause(forward, { below }));
    move.push(...persistCopy(forward, store));
    kept.set(inputKey(input), store);
  }
  const rest = clauseTerm(overCopies(moved.clause, kept), staticNames(site.view.program));
  move.push(draftOf(rest));
  const list = inputs.map(({ atom }) => `\`${atom.relation}\``).join(', ');
  return {
    kind: 'decouple',
    stay,
    move,
    relayed: [],
    forwards,
    summary: `sends \`${moved.clause.head.relation}\` from a process that keeps copies of ${list}`,
  };
}

/**
 * Rewrites the clause to read the copies. A `stable` literal becomes a plain atom over its copy.
 */
function overCopies(clause: Clause, kept: ReadonlyMap<string, string>): Clause {
  const body = clause.body.map((literal): Literal => {
    if (literal.kind !== 'atom' && literal.kind !== 'stable') return literal;
    const relation = kept.get(inputKey(literal));
    if (relation === undefined) return literal;
    return { kind: 'atom', atom: { ...literal.atom, relation } };
  });
  return { ...clause, body };
}

/** Builds `store :- forward` and `persist store`. */
function persistCopy(forward: Forward, store: string): readonly DraftClause[] {
  const args = forward.columns.map((name) => ({ kind: 'plain', value: variable(name) }) as const);
  const head = { relation: store, args, destination: null };
  const arrive = term<Payload>('clause', [scanOf(forward.name, forward.columns)], {
    id: `${store}Arrives`,
    kind: 'now',
    head,
    written: 'clause',
  });
  const stays = term<Payload>('clause', [scanOf(store, forward.columns)], {
    id: `${store}Stays`,
    kind: 'next',
    head,
    written: 'persist',
  });
  return [arrive, stays].map(draftOf);
}
