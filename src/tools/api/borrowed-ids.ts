/** Finds the state that takes a borrowed client id for the name of a caller (docs/clients.md#callers). */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { atomOf, type Clause, presentAtoms, variablesIn } from '../../language/ir/clause.ts';
import { type Expression, variablesOf } from '../../language/ir/expression.ts';
import type { Relation } from '../../language/ir/program.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { columnsReachedBy } from '../../service/client/column-flow.ts';
import { describeService } from '../../service/client/describe.ts';
import type { RequestChannel } from '../../service/client/service.ts';
import { apiMessages } from './messages.ts';

/**
 * Returns a warning for each stored relation that has a client id without a request id, or that is
 * looked up by the client id alone. With a request id, it is an address or a filter of duplicates.
 */
export function findBorrowedIds({ written, writtenSpans }: Checked): readonly Diagnostic[] {
  const requests = describeService(written).requests.filter(({ client, id }) => client && id);
  const reachedBy = (place: 'client' | 'id'): ReadonlySet<string> =>
    new Set(
      requests.flatMap((each) => [...columnsReachedBy(written, each.name, each[place] ?? [])]),
    );
  const [clients, ids] = [reachedBy('client'), reachedBy('id')];
  return written.roles.flatMap((role) =>
    role.relations.flatMap((relation) => {
      const { name, columns } = relation;
      const among = (reached: ReadonlySet<string>): readonly number[] =>
        [...columns.keys()].filter((column) => reached.has(`${role.name}.${name} ${column}`));
      const own = {
        clients: among(clients).filter((each) => columns[each]?.type.kind === 'id'),
        ids: among(ids),
      };
      const storing = role.clauses.find(
        ({ kind, head }) => kind === 'next' && head.relation === name,
      );
      if (storing === undefined || own.clients.length === 0) return [];
      if (!role.clauses.some((clause) => readsAsData(clause, name, own.clients))) return [];
      const culprit =
        own.ids.length === 0
          ? storing
          : role.clauses.find((clause) => looksUpByClient(clause, relation, own, requests));
      if (culprit === undefined) return [];
      return [apiMessages.report('CF0065', writtenSpans.clause(culprit.id), { name })];
    }),
  );
}

/** `own` has the columns of the relation that hold client ids and request ids. */
function looksUpByClient(
  clause: Clause,
  { name }: Relation,
  own: Readonly<Record<'clients' | 'ids', readonly number[]>>,
  requests: readonly RequestChannel[],
): boolean {
  const senders = requests.flatMap((request) =>
    presentAtoms(clause, request.name).flatMap(({ args }) =>
      variablesAt(args, request.client?.slice(0, 1) ?? []),
    ),
  );
  return presentAtoms(clause, name).some(
    ({ args }) =>
      variablesAt(args, own.ids).length === 0 &&
      variablesAt(args, own.clients).some((each) => senders.includes(each)),
  );
}

/** Checks whether a clause does more with these columns than to keep them, or to send to them. */
function readsAsData(
  { head, body }: Clause,
  relation: string,
  columns: readonly number[],
): boolean {
  if (head.relation === relation) return false;
  const results = head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : arg.of));
  return body.some((literal) => {
    const atom = atomOf(literal);
    const others = [
      ...variablesIn(body.filter((each) => each !== literal)),
      ...results.flatMap(variablesOf),
    ];
    return (
      atom?.relation === relation &&
      variablesAt(atom.args, columns).some((each) => others.includes(each))
    );
  });
}

function variablesAt(args: readonly Expression[], columns: readonly number[]): readonly string[] {
  return args.filter((_, column) => columns.includes(column)).flatMap(variablesOf);
}
