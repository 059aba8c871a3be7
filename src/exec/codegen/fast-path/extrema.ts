/**
 * The least or the greatest of everything, while a reaction is written: there is one fact of it all the time, and what a message
 * brings may take its place.
 */

import { takesPlace } from '../aggregate/extremum-text.ts';
import { hasRecords } from '../aggregate/kept-groups.ts';
import type { Brought } from '../join-text.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { block, identifier, type Lines } from '../text.ts';

export class Extrema {
  readonly #context: ModuleContext;
  readonly #names = new Map<number, string>();

  constructor(context: ModuleContext) {
    this.#context = context;
  }

  /** Text that finds the fact; `replaced` is its record once another one takes its place. Null where the clause says no such fact. */
  find(
    plan: ClausePlan,
  ): { readonly variables: Lines; readonly replaced: string; readonly lines: Lines } | null {
    const { slot, strategy } = plan;
    const { plan: role, join } = this.#context;
    const table = join.tableOf(slot);
    const isOnly = role.clauses.every((other) => other === plan || other.slot !== slot);
    const isKept = strategy === 'delta' && hasRecords(plan) && table.options.groups === null;
    if (!isOnly || !isKept || takesPlace(this.#context, plan, [], []) === null) return null;
    const name = identifier(role.layout.names[slot] ?? '', slot);
    this.#names.set(slot, name);
    return {
      variables: [`s_${name} = null`, `g_${name} = null`],
      replaced: `g_${name}`,
      lines: [`${table.probe('r', [], []).head} if (r.n === 1) s_${name} = r;`],
    };
  }

  /** The fact of the slot that the state has, unless it is replaced. */
  before(slot: number): Brought | null {
    const name = this.#names.get(slot);
    if (name === undefined) return null;
    return {
      when: `s_${name} !== null && g_${name} === null`,
      values: this.#context.join.tableOf(slot).columnsOf(`s_${name}`),
    };
  }

  /** Brings the row if it is ahead of the fact that is there. */
  takePlace(plan: ClausePlan, row: readonly string[], bring: Lines): Lines | null {
    const name = this.#names.get(plan.slot);
    const there = this.before(plan.slot)?.values ?? [];
    const isAhead = takesPlace(this.#context, plan, row, there);
    if (name === undefined || isAhead === null) return null;
    return block(`if (s_${name} === null || ${isAhead})`, [`g_${name} = s_${name};`, ...bring]);
  }
}
