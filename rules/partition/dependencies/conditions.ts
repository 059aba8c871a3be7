/**
 * The side conditions that are specific to `partition/dependencies`, and the equations between
 * columns that their proofs use.
 */

import {
  equationsOf,
  inferDependencies,
} from '../../../src/language/analysis/dependencies/inference.ts';
import { expressionOf } from '../../../src/language/analysis/partitioning/key-functions.ts';
import { atomOf, type Clause, type Literal, readsOf } from '../../../src/language/ir/clause.ts';
import type { Expression } from '../../../src/language/ir/expression.ts';
import { undefinedCase } from '../../../src/language/ir/partial-operations.ts';
import { keyExpression } from '../../../src/language/ir/partition-key.ts';
import { expressionsOf } from '../../../src/language/ir/pattern.ts';
import { printExpression } from '../../../src/language/ir/print/expression.ts';
import type { Program, Role } from '../../../src/language/ir/program.ts';
import { calledFunctions, roleNamed, visibleIn } from '../../../src/language/ir/schema.ts';
import type { Condition, Match } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import {
  encodeClauses,
  encodeColumnFunction,
  type Scope,
} from '../../../src/proof/prove/encode/clause.ts';
import { dependenciesIn } from '../../../src/proof/prove/encode/dependencies.ts';
import {
  coPartition,
  type EquationsOf,
  type RelationEquation,
} from '../../../src/proof/prove/lemmas/co-partition.ts';
import { equationHolds } from '../../../src/proof/prove/lemmas/equation.ts';
import type { Obligation } from '../../../src/proof/smt/obligation.ts';
import { cachedLemmas } from '../../shared/conditions.ts';
import { asComponent } from '../../shared/cut.ts';
import { keysOf, lemmaCacheKey } from '../../shared/partitioning.ts';

const RULE = 'partition/dependencies';

/**
 * Facts that meet in a clause, including its head if local, have equal keys, given the equations
 * between columns.
 */
export const dependencyLemma: Condition = {
  name: 'dependencies',
  holds: ({ site, proposal }: Match) => {
    const policy = proposal.kind === 'partition' ? proposal.policy : {};
    const dependencies = dependenciesIn(asComponent(site));
    const equations = equationsIn(site);
    const lemmasOf = (clause: Clause): readonly Obligation[] => {
      const known = readsOf(clause).map((name) => equations(name).map(({ text }) => text));
      const policyKey = lemmaCacheKey(clause, policy, dependencies);
      const cacheKey = `${RULE} ${policyKey} ${JSON.stringify(known)}`;
      return cachedLemmas(clause, cacheKey, () =>
        encodeClauses(site, clause, dependencies).map((encoded) => {
          const keys = keysOf(site, encoded, policy);
          return coPartition({ rule: RULE, clause: encoded, keys, equations });
        }),
      );
    };
    const { clauses } = site.component;
    const read = new Set(clauses.flatMap(readsOf));
    const obligations = [...equationLemmas(RULE, site, read), ...clauses.flatMap(lemmasOf)];
    return { kind: 'ask', obligations };
  },
};

/**
 * The key function is defined for every message. A clause can guard a partial function, as in
 * `cell(x / n) :- put(x, n), n > 0`, but the sender of `put(1, 0)` must still choose a partition.
 * Without a key the message is lost, along with everything that other clauses derive from it.
 */
export const totalKeys: Condition = {
  name: 'total-keys',
  holds: ({ base, site, proposal }) => {
    const policy = proposal.kind === 'partition' ? proposal.policy : {};
    const assumed = new Set<string>();
    const assumeTotal = (name: string): boolean => {
      assumed.add(`\`${name}\` gives a value for all arguments`);
      return isCalledUnguarded(base, name);
    };
    for (const [name, key] of Object.entries(policy)) {
      for (const keyFunction of key.filter((term) => typeof term !== 'number')) {
        const partial = undefinedCase(site.program, keyFunction, assumeTotal);
        if (partial !== null) return no(`the key of \`${name}\` has no value where ${partial}`);
      }
    }
    return yes([...assumed]);
  },
};

/** A function that the program calls only under guards is probably partial. */
function isCalledUnguarded(program: Program, name: string): boolean {
  const canBeFalse = (literal: Literal): boolean =>
    literal.kind !== 'bind' && roleNamed(program, atomOf(literal)?.relation ?? '') === undefined;
  return program.roles
    .flatMap(({ clauses }) => clauses)
    .filter(({ body }) => body.filter(canBeFalse).length === 1)
    .some((clause) => calledFunctions(program, expressionsOf(clause)).has(name));
}

/**
 * Returns the equations between the columns of each relation or channel that a role reads, such as
 * `h == hash(v)` in every `stored(h, v)`. The dependency analysis proposes them, and
 * `equationLemmas` proves them. A relation with initial facts has none.
 */
function equationsIn(scope: Scope): EquationsOf {
  const { program, role } = scope;
  const dependencies = inferDependencies(program, 'environment');
  const initial = new Set(role.initial.map((fact) => fact.relation));
  const known = new Map<string, readonly RelationEquation[]>();
  return (relation) => {
    const found = known.get(relation) ?? (initial.has(relation) ? [] : find(relation));
    known.set(relation, found);
    return found;
  };

  function find(relation: string): readonly RelationEquation[] {
    const columns = (visibleIn(program, role).get(relation)?.columns ?? []).map((c) => c.name);
    return equationsOf(dependencies, role.name, relation, 'ever').flatMap(({ column, term }) => {
      // An equation between two plain columns has no function and cannot define a key by itself.
      const value = term.kind === 'apply' ? expressionOf(term) : null;
      if (value === null) return [];
      return [encoded(relation, column, value, columns)];
    });
  }

  function encoded(
    relation: string,
    column: number,
    value: Expression,
    columns: readonly string[],
  ): RelationEquation {
    const text = `${columns[column] ?? column} == ${printExpression(keyExpression(value, columns))}`;
    return { column, value: encodeColumnFunction(scope, relation, value), text };
  }
}

/**
 * Returns the obligations that prove the equations of these relations and of all that they depend
 * on: one per equation and deriving clause, including the senders of a channel. Together they form
 * an induction over ticks and strata.
 */
function equationLemmas(
  rule: string,
  scope: Scope,
  relations: Iterable<string>,
): readonly Obligation[] {
  const { program } = scope;
  const pending = [...relations].map((relation) => ({ role: scope.role, relation }));
  const done = new Set<string>();
  const found: Obligation[] = [];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const { role, relation } = next;
    const key = JSON.stringify([role.name, relation]);
    if (done.has(key)) continue;
    done.add(key);
    const claimed = equationsIn({ program, role })(relation);
    if (claimed.length === 0) continue;
    for (const deriver of deriversOf(role, relation)) {
      const deriving = { program, role: deriver };
      const equations = equationsIn(deriving);
      for (const written of deriver.clauses.filter(({ head }) => head.relation === relation)) {
        for (const clause of encodeClauses(deriving, written, () => [])) {
          found.push(
            ...claimed.map((equation) => equationHolds({ rule, clause, equation, equations })),
          );
        }
        pending.push(...readsOf(written).map((name) => ({ role: deriver, relation: name })));
      }
    }
  }
  return found;

  function deriversOf(role: Role, relation: string): readonly Role[] {
    const isChannel = program.channels.some((channel) => channel.name === relation);
    return isChannel ? program.roles : [role];
  }
}
