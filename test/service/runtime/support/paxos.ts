/** The shipped Paxos store and a plan of it, for the tests on real processes. */

import { optimizeText, shippedText } from '../../../../bench/shipped.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { programOf } from './values.ts';

export type PaxosForm = 'original' | 'plan';

/** The plan for this many machines splits the proposer in two. */
const machines = 10;

let planText: string | null = null;

/** Returns the store as shipped, or as a plan. The optimizer runs once per test file. */
export async function paxosAs(form: PaxosForm): Promise<Program> {
  const text = shippedText('paxos');
  if (form === 'original') return programOf(text, 'paxos');
  if (planText === null) {
    const { document } = await optimizeText({ name: 'paxos', machines, keepsLog: true }, text);
    if (document.plan.machines !== machines) throw new Error('the plan splits no role');
    planText = document.ir;
  }
  return programOf(planText, 'paxos');
}

/** Returns the value in a reply of the store. It is empty after a put, and for a missing key. */
export function valueInReply(channel: string, fact: Fact): string {
  if (channel === 'done') return '';
  if (channel === 'value') return String(fact[2]);
  throw new Error(`the store replied ${channel}(${fact.join(', ')})`);
}
