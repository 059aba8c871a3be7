/** Makes the timers and delays of a role fire through its log (`std/delays.ir`), or pause for a move. */

import { canonicalJson } from '../../base/digest.ts';
import { atom, binary, holds, lacks, next, now, variables, volatile } from '../ir/build.ts';
import type { Clause, Literal } from '../ir/clause.ts';
import { type Expression, int, variable, WILDCARD } from '../ir/expression.ts';
import { printExpression } from '../ir/print/expression.ts';
import { INT } from '../ir/type.ts';
import type { Expansion, Module } from './expansion.ts';
import { copyName, namesOf, type Row } from './rows.ts';
import { relationOf, rowOf } from './state.ts';

/** Replaces each periodic timer by a delay on a round number, which its expiry increments. */
export function timersAsDelays(expansion: Expansion, role: string): void {
  const { timers } = expansion.role(role);
  for (const { name, periodMs } of timers) {
    const round = expansion.addRelation(role, `round_${name}`, [{ name: 'n', type: INT }]);
    expansion.change(role, ({ relations, initial }) => ({
      relations: [...relations, volatile(name, [])],
      initial: [...initial, { relation: round, args: [int(0)] }],
    }));
    const n = variable('n');
    expansion.addClauses(role, [
      now(name, [], [{ kind: 'expired', delayMs: periodMs, atom: atom(round, [WILDCARD]) }]),
      next(round, [binary(n, '+', int(1))], [holds(name, []), holds(round, [n])]),
      next(round, [n], [holds(round, [n]), lacks(name, [])]),
    ]);
  }
  expansion.change(role, () => ({ timers: [] }));
}

type Delay = Extract<Literal, { readonly kind: 'expired' }>;

/** Replaces each `after .. since r(..)` by a relation that an entry of the log derives. */
export function delaysAsInputs(expansion: Expansion, role: string, template: Module): void {
  replaceDelays(expansion, role, (delayMs, row, expires) => {
    const name = expansion.instantiate(template, {
      existing: {
        server: role,
        [copyName('timed', row)]: row.name,
        [copyName('expires', row)]: expires,
      },
      constants: { delayMs },
      rows: { Row: [row] },
    });
    expansion.expiries.set(name(copyName('expiry', row)), row.name);
    return name(copyName('spent', row));
  });
}

/** Makes the delays of a node without a log run only while the returned relation `()` holds. */
export function pauseDelays(expansion: Expansion, role: string): string {
  const serving = expansion.addRelation(role, 'delays_run', []);
  replaceDelays(expansion, role, (delayMs, { name, columns }, expires) => {
    const spent = expansion.addRelation(role, `spent_${name}`, columns);
    const running = expansion.addRelation(role, `running_${name}`, columns);
    const args = variables(namesOf(columns));
    const [isTimed, isServing] = [holds(name, args), holds(serving, [])];
    expansion.addClauses(role, [
      now(running, args, [isTimed, lacks(spent, args), isServing]),
      now(expires, args, [{ kind: 'expired', delayMs, atom: atom(running, args) }, isServing]),
      next(spent, args, [holds(expires, args), isTimed]),
      next(spent, args, [holds(spent, args), isTimed]),
    ]);
    return spent;
  });
  return serving;
}

/** `derive` defines the relation `expires`, and returns that of the facts which have expired. */
function replaceDelays(
  expansion: Expansion,
  role: string,
  derive: (delayMs: Expression, row: Row, expires: string) => string,
): void {
  const keyOf = ({ delayMs, atom }: Delay): string => canonicalJson([delayMs, atom.relation]);
  const literals = expansion.role(role).clauses.flatMap(({ body }) => body);
  const delays = new Map(
    literals.filter((each) => each.kind === 'expired').map((each) => [keyOf(each), each]),
  );
  for (const [key, { delayMs, atom }] of delays) {
    const row = rowOf(relationOf(expansion.role(role), atom.relation));
    const expires = expansion.addStandIn(role, 'expires', row.name, row.columns);
    const replaced = (each: Literal): Literal =>
      each.kind === 'expired' && keyOf(each) === key ? holds(expires, each.atom.args) : each;
    const withoutDelay = (clause: Clause): Clause => ({
      ...clause,
      body: clause.body.map(replaced),
    });
    expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(withoutDelay) }));
    const duration = printExpression(delayMs);
    expansion.spent.set(derive(delayMs, row, expires), { relation: row.name, duration });
  }
}
