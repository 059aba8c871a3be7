/**
 * The side conditions and helpers shared by the rules that partition a component. A policy gives
 * the key of each relation; the key analysis proposes it and the solver proves it.
 */

import { memoized } from '../../src/base/memoized.ts';
import { interfaceOf, namesOf } from '../../src/language/analysis/component.ts';
import { duplicateInsensitive } from '../../src/language/analysis/delivery.ts';
import { inferDependencies } from '../../src/language/analysis/dependencies/inference.ts';
import type { Finding } from '../../src/language/analysis/finding.ts';
import { messagesFollowKey } from '../../src/language/analysis/partitioning/duplicate-sends.ts';
import { partitioningPolicies } from '../../src/language/analysis/partitioning/policies.ts';
import { keyedPart, timerObstacle } from '../../src/language/analysis/partitioning/uniform.ts';
import { type Clause, readsOf } from '../../src/language/ir/clause.ts';
import { printKeys } from '../../src/language/ir/partition-key.ts';
import type { Channel } from '../../src/language/ir/program.ts';
import { channelNamed, visibleIn } from '../../src/language/ir/schema.ts';
import { type ComponentView, externalInputs } from '../../src/optimizer/rewrite/component-view.ts';
import type { Policy } from '../../src/optimizer/rewrite/language.ts';
import type {
  Condition,
  Match,
  Proposal,
  RefinementRule,
  Site,
} from '../../src/optimizer/rewrite/rule.ts';
import type { Argument } from '../../src/proof/certify/witness.ts';
import { no, noBecauseOf, yes } from '../../src/proof/prove/condition-result.ts';
import {
  type DependenciesOf,
  encodeClauses,
  encodeColumnFunction,
} from '../../src/proof/prove/encode/clause.ts';
import { dependenciesIn } from '../../src/proof/prove/encode/dependencies.ts';
import type * as smt from '../../src/proof/prove/encode/relational.ts';
import {
  columnVariable,
  coPartition,
  type PartitionKey,
} from '../../src/proof/prove/lemmas/co-partition.ts';
import { fromFinding } from '../../src/proof/prove/questions.ts';
import { cachedLemmas, keepsOrder, ownMessagesStay, wholeProgram } from './conditions.ts';
import { asComponent } from './cut.ts';

/** Maximum number of partitioning policies proposed per component. */
export const POLICIES_MAX = 4;

/** Views a component without what each partition can have for itself, such as a resend timer. */
export const keyedView: (view: ComponentView) => ComponentView = memoized((view) => {
  const { program, role, clauses } = keyedPart(asComponent(view));
  if (role === view.role) return view;
  return { ...view, program, role, component: { ...view.component, clauses } };
});

/** Applies a condition of a partitioning to the `keyedView` of its component. */
export function onKeyedPart(condition: Condition): Condition {
  return {
    ...condition,
    holds: (match) => {
      const site = keyedView(match.site);
      return condition.holds({ ...match, site, stay: site, move: site });
    },
  };
}

/** Guesses a policy: the first integer column of each referenced name, or else its first column. */
export function plausiblePolicy(view: ComponentView): Policy {
  const component = asComponent(view);
  const names = namesOf(component);
  return Object.fromEntries(
    interfaceOf(component).references.flatMap((name) => {
      const columns = names.get(name)?.columns ?? [];
      if (columns.length === 0) return [];
      const integer = columns.findIndex((column) => column.type.kind === 'int');
      return [[name, [Math.max(0, integer)]]];
    }),
  );
}

/** Prints a policy with column names, such as `cell(k), put(hash(x))`. */
export function printPolicy(site: ComponentView, policy: Policy): string {
  const visible = visibleIn(site.program, site.role);
  return printKeys(policy, (name) => (visible.get(name)?.columns ?? []).map((each) => each.name));
}

/** The senders of all inputs can route them, and nothing else brings facts into the component. */
export const routableInputs: Condition = {
  name: 'keyed-inputs',
  holds: ({ site }) => {
    const [external] = externalInputs(site);
    if (external !== undefined) return no(`clients send \`${external}\` and cannot be redirected`);
    const [timer] = site.role.timers;
    if (timer !== undefined) {
      const obstacle = timerObstacle(asComponent(site), timer.name);
      return no(obstacle?.text ?? `a firing of the timer \`${timer.name}\` has no key`);
    }
    const [fact] = site.role.initial;
    if (fact !== undefined) return no(`the initial fact of \`${fact.relation}\` has no key`);
    if (site.role.parts !== null) return no(`\`${site.role.name}\` is partitioned already`);
    return yes();
  },
};

/** The inputs are routable, and everything that the component reads has a key. */
export const keyedInputs: Condition = {
  name: routableInputs.name,
  holds: (match) => {
    const { site, proposal } = match;
    const routable = routableInputs.holds(match);
    if (routable.kind === 'no') return routable;
    const policy = proposal.kind === 'partition' ? proposal.policy : {};
    const missing = interfaceOf(asComponent(site)).references.find(
      (name) => policy[name] === undefined,
    );
    if (missing !== undefined) return no(`\`${missing}\` has no key`);
    return yes();
  },
};

/**
 * Two partitions never both send a message that the original sends once. With a persistent `r`,
 * `out@c(x) :~ r(x, y)` sends `out(1)` only for the first of `r(1, a)` and `r(1, b)`. Partitioned
 * by `y`, it sends it for both.
 */
export const messagesCarryKey: Condition = {
  name: 'messages-carry-key',
  isConservative: true,
  holds: ({ base, site, proposal }) => {
    const policy = proposal.kind === 'partition' ? proposal.policy : {};
    const absorbed = (channel: Channel): Finding =>
      duplicateInsensitive(wholeProgram(base, channel, site), channel);
    const component = asComponent(site);
    const dependencies = inferDependencies(component.program);
    const found = messagesFollowKey(component, policy, dependencies, absorbed);
    const result = fromFinding(found, base);
    if (found.kind !== 'fails' || result.kind !== 'no') return result;
    const [blamed] = found.reasons.flatMap(({ relations }) => relations);
    const channel = blamed === undefined ? undefined : channelNamed(base, blamed);
    return channel === undefined ? result : noBecauseOf(channel, 'repeats', result.reason);
  },
};

/** Facts that meet in a clause, including its head if local, are on the same partition. */
export const coHashLemma: Condition = {
  name: 'co-hashing',
  holds: (match) => {
    const { site, proposal } = match;
    const policy = proposal.kind === 'partition' ? proposal.policy : {};
    const dependencies = dependenciesIn(asComponent(site));
    const lemmasOf = (clause: Clause) =>
      encodeClauses(site, clause, dependencies).map((encoded) => {
        const keys = keysOf(site, encoded, policy);
        return coPartition({ rule: 'partition/co-hashing', clause: encoded, keys });
      });
    const obligations = site.component.clauses.flatMap((clause) => {
      const cacheKey = `co-hashed ${lemmaCacheKey(clause, policy, dependencies)}`;
      return cachedLemmas(clause, cacheKey, () => lemmasOf(clause));
    });
    return { kind: 'ask', obligations };
  },
};

/**
 * Encodes the key of each relation in a clause. Static relations are on every partition and outputs
 * are not in the policy, so neither gets a key.
 */
export function keysOf(
  site: ComponentView,
  clause: smt.Clause,
  policy: Policy,
): ReadonlyMap<string, PartitionKey> {
  const keys = new Map<string, PartitionKey>();
  for (const { relation } of [...clause.body, ...clause.negated, clause.head]) {
    const key = policy[relation.name];
    if (key === undefined || relation.constant) continue;
    const terms = key.map((keyTerm) =>
      typeof keyTerm === 'number'
        ? columnVariable(relation, keyTerm)
        : encodeColumnFunction(site, relation.name, keyTerm),
    );
    keys.set(relation.name, terms);
  }
  return keys;
}

/**
 * Returns a cache key for a clause's lemma: the keys and dependencies of the relations in the
 * clause.
 */
export function lemmaCacheKey(
  clause: Clause,
  policy: Policy,
  dependencies: DependenciesOf,
): string {
  const names = [...readsOf(clause), clause.head.relation];
  return JSON.stringify(names.map((name) => [name, policy[name] ?? null, dependencies(name)]));
}

/** The witness of a partitioning: the key of each relation. */
export function partitionWitness({ proposal }: Match): Argument {
  return { kind: 'partition', keys: proposal.kind === 'partition' ? proposal.policy : {} };
}

/** Proposes the policies by plain columns that the key analysis finds. */
function* columnPartitionings(site: Site): Iterable<Proposal> {
  const limits = { policiesMax: POLICIES_MAX, stepsMax: 20_000 };
  const view = keyedView(site.view);
  const found = partitioningPolicies(asComponent(view), undefined, limits).policies;
  // If there is none, propose a plausible policy anyway. Its refutation shows the user two facts
  // that must meet but would be on different partitions.
  const proposed = found.length > 0 ? found : [plausiblePolicy(view)];
  for (const policy of proposed) {
    const text = printPolicy(site.view, policy);
    yield { kind: 'partition', policy, summary: `partitions its facts by ${text}` };
  }
}

/** Partitioning by plain columns. `partition/co-hashing` explains its conditions. */
export const byColumns: Pick<RefinementRule, 'choose' | 'where' | 'witness'> = {
  choose: columnPartitionings,
  where: [
    onKeyedPart(keyedInputs),
    keepsOrder,
    ownMessagesStay,
    onKeyedPart(messagesCarryKey),
    onKeyedPart(coHashLemma),
  ],
  witness: partitionWitness,
};
