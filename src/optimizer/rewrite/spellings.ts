/**
 * Saturates the e-class of a role with the equations that rewrite it as a whole.
 *
 * Every refinement is tried on every spelling, and extraction chooses among the results. A spelling
 * therefore appears in a plan only if it gains, or if a cut needs it.
 */

import type { NodeId } from '../../egraph/ids.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Witness } from '../../proof/certify/witness.ts';
import type { ComponentView } from './component-view.ts';
import { drafterFor, type EquationRule, type Site } from './rule.ts';
import type { SearchSpace } from './space.ts';

/** Resolves to true if the certificate checker proves that `after` refines `before`. */
export type Certifies = (before: Program, after: Program, witness: Witness) => Promise<boolean>;

/** One application of an equation to a role. */
export interface RespellingStep {
  readonly rule: string;
  readonly summary: string;
  readonly witness: Witness;
  /** The role after the step. */
  readonly view: ComponentView;
}

export interface SpellingOptions {
  readonly equations: readonly EquationRule[];
  readonly certifies: Certifies;
  readonly siteOf: (component: NodeId) => Site;
}

/** Each spelling repeats the search for cuts, and k independent equations give 2^k of them. */
const SPELLINGS_MAX = 8;

/**
 * Adds the other spellings of `written` to its e-class. Returns the steps that lead to each.
 *
 * The search is depth-first, so the spelling with all equations applied is found before the limit.
 */
export async function addSpellings(
  space: SearchSpace,
  written: NodeId,
  { equations, certifies, siteOf }: SpellingOptions,
): Promise<ReadonlyMap<NodeId, readonly RespellingStep[]>> {
  const found = new Map<NodeId, readonly RespellingStep[]>();
  const visit = async (node: NodeId, steps: readonly RespellingStep[]): Promise<void> => {
    const site = siteOf(node);
    for (const { name: rule, respell } of equations) {
      for (const respelling of respell?.(site) ?? []) {
        if (found.size >= SPELLINGS_MAX) return site.cutOff('spellings of a role');
        const { argument, summary } = respelling;
        const witness = { subject: null, roles: {}, argument };
        const drafts = respelling.clauses.map(drafterFor(site));
        const view = space.viewOfDraft({
          ...site.view.component,
          clauses: drafts.map(({ clause }) => clause),
        });
        if (!(await certifies(site.view.program, view.program, witness))) continue;
        const { role, relayed, observed } = site.view.component;
        const added = space.addComponent(
          { role, relayed, observed, isRespelled: true },
          drafts.map((each) => space.addDraft(each)),
        );
        if (!found.has(added)) {
          const path = [...steps, { rule, summary, witness, view }];
          found.set(added, path);
          space.egraph.union(written, added);
          await visit(added, path);
        }
        // Only the first certified spelling of each equation is used.
        break;
      }
    }
  };
  await visit(written, []);
  space.egraph.rebuild();
  return found;
}
