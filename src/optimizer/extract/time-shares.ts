/** Divides the predicted time of one process among its clauses, its messages and its disk. */

import { sum } from '../../base/collections.ts';
import type { Clause } from '../../language/ir/clause.ts';
import type { RoleLoad } from '../../language/plan/load-profile.ts';
import type { ComponentView } from '../rewrite/component-view.ts';
import type { PlacedLeaf } from './cheapest-plan.ts';
import { componentLoad, type Measured } from './component-load.ts';
import { fixedTimeOf, mapWork, timeOf, type Work, type WorkTerm } from './cost-model.ts';
import { clauseFunctionTimes } from './function-time.ts';
import type { PlanTable } from './plan-table.ts';

/** What a unit of work is charged to. The clauses pay for their `facts` and their `code`. */
type Account = 'messages' | 'disk' | 'fullTicks' | 'facts' | 'code';

const accounts: Readonly<Record<WorkTerm, Account>> = {
  wake: 'messages',
  receive: 'messages',
  send: 'messages',
  fromClient: 'messages',
  toClient: 'messages',
  held: 'messages',
  byte: 'messages',
  own: 'messages',
  batch: 'messages',
  socket: 'messages',
  sync: 'disk',
  record: 'disk',
  recordByte: 'disk',
  flush: 'disk',
  fullTick: 'fullTicks',
  clause: 'fullTicks',
  fact: 'facts',
  aggregate: 'facts',
  stored: 'facts',
  replaced: 'facts',
  inserted: 'facts',
  retained: 'facts',
  retainedByte: 'facts',
  pack: 'facts',
  packedByte: 'facts',
  timeout: 'facts',
  block: 'code',
};

/** Shares of a process's time. They add up to 1. */
export interface TimeShares {
  readonly clauses: ReadonlyMap<Clause, number>;
  readonly messages: number;
  readonly disk: number;
  readonly fullTicks: number;
}

/** Returns the shares of the leaf's busiest process, or null if it has no work. */
export function timeSharesOf(
  { leaf, period }: PlacedLeaf,
  { searched, model }: PlanTable,
  measured: Measured,
): TimeShares | null {
  const view = searched.space.viewOf(leaf.component);
  const load = measured.profile.roles.find(({ role }) => role === view.component.role);
  if (load === undefined || period === 0) return null;
  const costsOf = (account: Account): Work =>
    mapWork((term) => (accounts[term] === account ? model.work[term] : 0));
  const { work, functionTime } = leaf.load;
  // Partitions and groups divide all work but the fixed part.
  const divisible = timeOf(work, model.work) + functionTime - fixedTimeOf(work, model.work);
  const scale = divisible === 0 ? 0 : (period - leaf.fixed) / divisible;
  const shareOf = (account: Account): number => {
    const fixed = fixedTimeOf(work, costsOf(account));
    return (1e6 * fixed + scale * (timeOf(work, costsOf(account)) - fixed)) / period;
  };
  const { clauses } = view.component;
  const factTimes = clauses.map((clause) =>
    timeOf(workOfFacts(clause, view, load, measured), costsOf('facts')),
  );
  const parts = [
    divided(shareOf('facts'), factTimes),
    divided(shareOf('code'), blocksByClause(clauses, load, measured)),
    divided((scale * functionTime) / period, clauseFunctionTimes(view, load, measured.routeTimes)),
  ];
  const shareAt = (index: number): number => sum(parts.map((part) => part[index] ?? 0));
  return {
    clauses: new Map(clauses.map((clause, index) => [clause, shareAt(index)])),
    messages: shareOf('messages'),
    disk: shareOf('disk'),
    fullTicks: shareOf('fullTicks'),
  };
}

function divided(total: number, weights: readonly number[]): readonly number[] {
  const all = sum(weights);
  return weights.map((weight) => (all === 0 ? 0 : (total * weight) / all));
}

/** Returns the work that the component would have if only this clause derived facts. */
function workOfFacts(
  { id }: Clause,
  view: ComponentView,
  load: RoleLoad,
  measured: Measured,
): Work {
  const facts = load.derived[id] ?? 0;
  if (facts === 0) return mapWork(() => 0);
  const roles = [{ ...load, derived: { [id]: facts } }];
  return componentLoad(view, { ...measured, profile: { ...measured.profile, roles } }).work;
}

/**
 * Returns the blocks of each clause's own code. The other blocks belong to the tables, and are
 * added in proportion to the facts and messages that the clauses derive.
 */
function blocksByClause(
  clauses: readonly Clause[],
  load: RoleLoad,
  { profile }: Measured,
): readonly number[] {
  const own = profile.saturation?.clauseBlocks[load.role] ?? {};
  const others = (profile.saturation?.ticks[load.role]?.blocks ?? 0) - sum(Object.values(own));
  const messages = Object.values(load.sent).map((traffic) => traffic.messages);
  const results = sum([...Object.values(load.derived), ...messages]);
  const perResult = results === 0 ? 0 : others / results;
  return clauses.map(
    ({ id }) => (own[id] ?? 0) + perResult * (load.derived[id] ?? load.sent[id]?.messages ?? 0),
  );
}
