/**
 * Finds the state that takes a borrowed client id for the name of a caller
 * (docs/reference/clients.md#callers).
 */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { reachable } from '../../base/graph.ts';
import {
  type Atom,
  atomOf,
  type Clause,
  derivedFrom,
  variablesIn,
} from '../../language/ir/clause.ts';
import { eventRelations } from '../../language/ir/events.ts';
import { variablesOf } from '../../language/ir/expression.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { columnsWithIds } from '../../service/client/describe.ts';
import { apiMessages } from './messages.ts';

/** Returns the arguments of an atom into which the client id, or the id, of a request can flow. */
type Holding = (atom: Atom, place: 'client' | 'id') => Atom['args'];

/**
 * Returns a warning for each stored relation whose client id a clause compares with another, while it
 * ignores the request id. With that id, such state is the address of a reply, or a filter of duplicates.
 */
export function findBorrowedIds({ written, writtenSpans }: Checked): readonly Diagnostic[] {
  const reached = columnsWithIds(written);
  return written.roles.flatMap((role) => {
    const holding: Holding = ({ relation, args }, place) =>
      args.filter((_, column) =>
        [`${role.name}.`, ''].some((owner) => reached[place].has(`${owner}${relation} ${column}`)),
      );
    const events = eventRelations(written, role);
    const views = role.clauses.filter(
      ({ kind, head }) => kind === 'now' && !events.has(head.relation),
    );
    const stored = role.clauses
      .filter(({ kind }) => kind === 'next')
      .map(({ head }) => head.relation);
    return [...new Set(stored)].flatMap((name) => {
      const state = reachable([name], (each) => derivedFrom(views, each));
      const culprit = role.clauses
        .filter(({ head }) => head.relation !== name)
        .find((clause) => comparesClients(clause, state, events, holding));
      return culprit
        ? [apiMessages.report('CF0065', writtenSpans.clause(culprit.id), { name })]
        : [];
    });
  });
}

function comparesClients(
  { body }: Clause,
  state: ReadonlySet<string>,
  events: ReadonlySet<string>,
  holding: Holding,
): boolean {
  const present = body.flatMap((each) => (each.kind === 'atom' ? each.atom : []));
  const links = body.filter((each) => atomOf(each) === null).map((each) => variablesIn([each]));
  const clientsIn = (atom: Atom): readonly string[] => holding(atom, 'client').flatMap(variablesOf);
  return body.some((literal) => {
    const atom = atomOf(literal);
    if (atom === null || !state.has(atom.relation)) return false;
    const ids = holding(atom, 'id');
    // `!last(c, _)` only asks whether this is the first request.
    const usesId = (literal.kind === 'negated' ? ids : ids.flatMap(variablesOf)).length > 0;
    if (usesId) return false;
    const linked = reachable(clientsIn(atom), (name) =>
      links.filter((names) => names.includes(name)).flat(),
    );
    const others = present.filter(
      (each) => each !== atom && (ids.length === 0 || events.has(each.relation)),
    );
    return others.flatMap(clientsIn).some((name) => linked.has(name));
  });
}
