/** The matcher of `partition/dependencies`: it proposes policies with functions of columns. */

import { at } from '../../../src/base/assert.ts';
import { canonicalJson } from '../../../src/base/digest.ts';
import {
  type FunctionSearch,
  functionPolicies,
} from '../../../src/language/analysis/partitioning/key-functions.ts';
import { binary, call } from '../../../src/language/ir/build.ts';
import { type Expression, int } from '../../../src/language/ir/expression.ts';
import { keyColumn } from '../../../src/language/ir/partition-key.ts';
import { visibleIn } from '../../../src/language/ir/schema.ts';
import { typeOf } from '../../../src/language/ir/typing.ts';
import type { ComponentView } from '../../../src/optimizer/rewrite/component-view.ts';
import type { Policy } from '../../../src/optimizer/rewrite/language.ts';
import type { Proposal, Site } from '../../../src/optimizer/rewrite/rule.ts';
import { asComponent } from '../../shared/cut.ts';
import {
  keyedView,
  POLICIES_MAX,
  plausiblePolicy,
  printPolicy,
} from '../../shared/partitioning.ts';

/**
 * Proposes policies with functions of columns, unless a policy by plain columns is finer. If there
 * is none but some relations have candidate functions, proposes a plausible policy with those, so
 * that the solver produces a counterexample.
 */
export function* functionPartitionings(site: Site): Iterable<Proposal> {
  const view = keyedView(site.view);
  const limits = { policiesMax: POLICIES_MAX, stepsMax: 20_000 };
  const component = asComponent(view);
  const found = functionPolicies(component, undefined, limits);
  const proposed = found.policies.length > 0 ? found.policies : plausibleFunctions(view, found);
  for (const policy of proposed.map((each) => asGrid(view, each) ?? each)) {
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

/** The number of rows of a grid. It is a prime, so that keys with a stride use all rows. */
const ROWS = 65_521;

/**
 * Rewrites a key `(e % n, k)` as the integer `k * n + e % n`, or returns null for any other key. The
 * n shares of one `k`, such as its replicas, then go to consecutive partitions. A hash of the pair
 * would put some of them on the same one.
 */
function asGrid({ program, role }: ComponentView, policy: Policy): Policy | null {
  const keys = Object.values(policy);
  if (keys.some((key) => key.length !== 2)) return null;
  const remainderAt = (term: Expression | number, position: number) => {
    const width = typeof term === 'number' ? null : modulusOf(term);
    return width?.kind === 'int' ? [{ position, width }] : [];
  };
  const [remainder] = keys.flatMap((key) => key.flatMap(remainderAt));
  if (remainder === undefined) return null;
  const { position, width } = remainder;
  const entries = Object.entries(policy).map(([name, key]) => {
    const terms = key.map((term) => (typeof term === 'number' ? keyColumn(term) : term));
    const columns = visibleIn(program, role).get(name)?.columns ?? [];
    const types = new Map(columns.map(({ type }, index) => [`#${index}`, type]));
    const below = (term: Expression, bound: Expression): Expression => {
      const modulus = modulusOf(term);
      if (modulus !== null && canonicalJson(modulus) === canonicalJson(bound)) return term;
      const isInteger = typeOf(term, { program, role, types })?.kind === 'int';
      return binary(isInteger ? term : call('hash', term), '%', bound);
    };
    const row = binary(below(at(terms, 1 - position), int(ROWS)), '*', width);
    const column = below(at(terms, position), width);
    return [name, [binary(row, '+', column)]];
  });
  return Object.fromEntries(entries);
}

/** Returns `n` for the term `e % n`, and otherwise null. */
function modulusOf(term: Expression): Expression | null {
  return term.kind === 'binary' && term.operator === '%' ? term.right : null;
}
