/** Sentences about a plan that the terminal reports and the explorer share. */

import { counted } from '../base/counted.ts';
import type { BlockedRewrite, PlanDocument } from './document.ts';

/** States the predicted value of the objective. For `machines`, that is the throughput. */
export function gainText({ original, plan, cost }: PlanDocument): string {
  const [before, after] = [original.predicted, plan.predicted];
  const factor = (from = 0, to = 0): string =>
    `${(from === to ? 1 : to / from).toFixed(2)}x predicted`;
  if (cost.objective === 'latency') return `${factor(before.latencyMs, after.latencyMs)} latency`;
  if (cost.objective === 'dollars')
    return `${factor(before.dollarsPerHour, after.dollarsPerHour)} cost`;
  return `${factor(before.throughput, after.throughput)} throughput`;
}

/** Counts the certified rewrites and their obligations. */
export function proofText({ trace }: PlanDocument): string {
  const certified = trace.filter(({ status }) => status === 'certified');
  const queries = certified
    .flatMap(({ obligations }) => obligations)
    .filter(({ verdict }) => verdict === 'proved');
  const proved = `for runs of any length; Z3 proved ${counted(queries.length, 'obligation')}`;
  const count = `${certified.length} of ${counted(trace.length, 'rewrite')} certified`;
  return certified.length === 0 ? count : `${count} ${proved}`;
}

/** Names a blocked rewrite and its gain. */
export function blockedHeading({ cost }: PlanDocument, blocked: BlockedRewrite): string {
  const { rule, role, basis, gainIfUnblocked, machines, option, togetherWith = [] } = blocked;
  const what = `${rule.startsWith('partition/') ? 'Partitioning' : 'Splitting'} ${role}`;
  const gain = `${gainIfUnblocked.toFixed(2)}x`;
  const isOver = machines > (cost.machinesMax ?? machines);
  const size = `on ${counted(machines, 'machine')}${isOver ? ' (over the limit)' : ''}`;
  if (basis === 'prediction') {
    return `${what}, with ${option ?? 'the edit below'}: ${gain} predicted ${size}`;
  }
  const names = togetherWith.map((other) => (other === role ? `the rest of ${role}` : other));
  const others = names.length === 0 ? '' : ` along with ${names.join(' and ')}`;
  return `${what}${others}: at most ${gain} ${size}, with an even split`;
}

/** Returns null if the counterexample has fewer than two facts. */
export function counterexampleText({ counterexample }: BlockedRewrite): string | null {
  if (counterexample.length < 2) return null;
  return `For example, ${counterexample.join(' and ')} must be on one process.`;
}

export function asSentence(text: string): string {
  return `${text.replace(/^[a-z]/, (first) => first.toUpperCase())}.`;
}
