/** The matcher of `partition/dependencies`: it proposes policies with functions of columns. */

import {
  type FunctionSearch,
  functionPolicies,
} from '../../../src/analysis/partitioning/key-functions.ts';
import type { ComponentView } from '../../../src/rewrite/component-view.ts';
import type { Policy } from '../../../src/rewrite/language.ts';
import type { Proposal, Site } from '../../../src/rewrite/rule.ts';
import { asComponent } from '../../shared/cut.ts';
import { POLICIES_MAX, plausiblePolicy, printPolicy } from '../../shared/partitioning.ts';

/**
 * Proposes policies with functions of columns, unless a policy by plain columns is finer. If there
 * is none but some relations have candidate functions, proposes a plausible policy with those, so
 * that the solver produces a counterexample.
 */
export function* functionPartitionings(site: Site): Iterable<Proposal> {
  const { view } = site;
  const limits = { policiesMax: POLICIES_MAX, stepsMax: 20_000 };
  const component = asComponent(view);
  const found = functionPolicies(component, undefined, limits);
  const proposed = found.policies.length > 0 ? found.policies : plausibleFunctions(view, found);
  for (const policy of proposed) {
    const text = printPolicy(view, policy);
    yield { kind: 'partition', policy, summary: `partitions its facts by ${text}` };
  }
}

function plausibleFunctions(
  view: ComponentView,
  { candidates }: FunctionSearch,
): readonly Policy[] {
  const functions = [...candidates].flatMap(([name, [first]]): [string, Policy[string]][] =>
    first === undefined ? [] : [[name, [first]]],
  );
  if (functions.length === 0) return [];
  return [{ ...plausiblePolicy(view), ...Object.fromEntries(functions) }];
}
