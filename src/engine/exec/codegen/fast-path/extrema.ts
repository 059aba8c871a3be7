/**
 * Global (ungrouped) minima and maxima on the fast path. Such a relation has at most one fact,
 * which a fact derived from the input may replace.
 */

import { emitBeatsExtremum, isGlobalExtremum } from '../aggregate/emit-extremum.ts';
import { hasGroupRecords } from '../aggregate/group-kind.ts';
import type { LocalFact } from '../join-writer.ts';
import { block, identifier, type Lines } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';

/** Tracks the global extrema of one fast-path function. */
export class Extrema {
  readonly #context: ModuleContext;
  readonly #names = new Map<number, string>();

  constructor(context: ModuleContext) {
    this.#context = context;
  }

  /**
   * Emits the lookup of the current fact. The variable `replaced` holds its record once it has been
   * replaced. Returns null unless the clause is a global extremum and its head's only writer.
   */
  find(
    plan: ClausePlan,
  ): { readonly variables: Lines; readonly replaced: string; readonly lines: Lines } | null {
    const { slot, strategy } = plan;
    const { plan: role, join } = this.#context;
    const table = join.tableOf(slot);
    const isOnly = role.clauses.every((other) => other === plan || other.slot !== slot);
    const isMaintained =
      strategy === 'delta' && hasGroupRecords(plan) && table.options.virtualCount === null;
    if (!isOnly || !isMaintained || !isGlobalExtremum(plan)) return null;
    const name = identifier('extremum', slot, role.layout.names[slot] ?? '');
    this.#names.set(slot, name);
    return {
      variables: [`s_${name} = null`, `g_${name} = null`],
      replaced: `g_${name}`,
      lines: [`${table.probe('r', [], []).head} if (r.n === 1) s_${name} = r;`],
    };
  }

  /**
   * Returns the stored fact of the slot, which is absent once replaced. Null if the slot is not
   * tracked.
   */
  before(slot: number): LocalFact | null {
    const name = this.#names.get(slot);
    if (name === undefined) return null;
    return {
      when: `s_${name} !== null && g_${name} === null`,
      values: this.#context.join.tableOf(slot).columnsOf(`s_${name}`),
    };
  }

  /**
   * Emits code that runs `derive` if the row beats the stored fact. Null if the clause is not
   * tracked.
   */
  emitReplace(plan: ClausePlan, row: readonly string[], derive: Lines): Lines | null {
    const name = this.#names.get(plan.slot);
    const current = this.before(plan.slot)?.values ?? [];
    const isAhead = emitBeatsExtremum(this.#context, plan, row, current);
    if (name === undefined || isAhead === null) return null;
    return block(`if (s_${name} === null || ${isAhead})`, [`g_${name} = s_${name};`, ...derive]);
  }
}
