/** E-matching outside of saturation. */
import type { EGraph } from '../egraph.ts';
import type { ClassId } from '../ids.ts';
import { rewrite } from '../rule.ts';
import type { Pattern } from './pattern.ts';
import { type Match, RuleRunner } from './rule-runner.ts';

/**
 * Returns the matches of a pattern in a rebuilt e-graph, or only those in the e-class `root`. There
 * is one match per choice of e-nodes, so a wildcard payload can repeat a substitution.
 */
export function matchesOf<P>(
  egraph: EGraph<P>,
  pattern: Pattern<P>,
  root?: ClassId,
): readonly Match<P>[] {
  const applyNothing = (): null => null;
  const runner = new RuleRunner(egraph, rewrite('search', pattern, applyNothing));
  runner.search(Number.MAX_SAFE_INTEGER, root);
  return runner.matches();
}
