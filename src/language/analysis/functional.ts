/**
 * Checks that a component is functional: each output fact comes from a single input fact,
 * regardless of state and tick. Such a component is stateless and may receive its inputs with any
 * delay.
 *
 * `done(x) :- vote(x), !stop(x)` is not functional, because on another process it may answer before
 * `stop` arrives. Neither is `hit@c(x) :~ a(x), b(x)`, because forwarded facts of `a` and `b` need
 * not arrive in one tick. State is excluded too, because it would be lost in a separate restart.
 */

import { stronglyConnected } from '../../base/graph.ts';
import { sortedStrings } from '../../base/order.ts';
import { quotedList } from '../../base/quoted.ts';
import type { Clause } from '../ir/clause.ts';
import { hasLattice } from './clause-shape.ts';
import { type Component, derivations, readsOf, referencesOf, relationOf } from './component.ts';
import { type Finding, finding, type Reason, reason } from './finding.ts';

export function functional(component: Component): Finding {
  return finding([
    ...component.clauses.flatMap((clause) => nonFunctionalReasons(component, clause)),
    ...recursionReasons(component),
    ...stateReasons(component),
  ]);
}

/** Checks that one clause maps each fact of a single relation to facts of its head. */
export function functionalClause(component: Component, clause: Clause): Finding {
  return finding(nonFunctionalReasons(component, clause));
}

function nonFunctionalReasons(component: Component, clause: Clause): readonly Reason[] {
  const reasons: Reason[] = [];
  const reads = readsOf(component, clause);
  const name = clause.head.relation;
  for (const arg of clause.head.args) {
    if (arg.kind === 'aggregate') {
      const text = `\`${name}\` aggregates a group of facts with \`${arg.aggregate}\``;
      reasons.push(reason('aggregate', clause.id, [name], text));
    } else if (arg.kind === 'index') {
      reasons.push(reason('index', clause.id, [name], `\`${name}\` numbers the facts of a tick`));
    }
  }
  for (const read of reads) {
    if (read.mode === 'negated') {
      const text = `it negates \`${read.relation}\``;
      reasons.push(reason('negation', clause.id, [read.relation], text));
    } else if (read.mode === 'expired') {
      const text = `it waits for a timeout of \`${read.relation}\`, which is state`;
      reasons.push(reason('timer', clause.id, [read.relation], text));
    }
  }
  if (reads.length > 1) {
    const names = reads.map((read) => read.relation);
    const text = `it joins ${quotedList(names)}`;
    reasons.push(reason('join', clause.id, names, text));
  }
  const touched = sortedStrings([name, ...referencesOf(component, clause)]);
  for (const relation of touched.filter((each) => hasLattice(component, each))) {
    const text = `\`${relation}\` merges its facts in a lattice column`;
    reasons.push(reason('lattice', clause.id, [relation], text));
  }
  return reasons;
}

/**
 * Reports recursive relations. Recursion across ticks is state, and recursion within a tick is not
 * a single step.
 */
function recursionReasons(component: Component): readonly Reason[] {
  const derived = derivations(component);
  const reads = (name: string): readonly string[] =>
    (derived.get(name) ?? []).flatMap((clause) => referencesOf(component, clause));
  return stronglyConnected([...derived.keys()], reads)
    .filter((scc) => scc.cyclic)
    .map((scc) => {
      const names = sortedStrings(scc.nodes);
      const clauses = names.flatMap((name) => derived.get(name) ?? []);
      const carried = clauses.find((clause) => clause.kind === 'next');
      const list = quotedList(names);
      return carried === undefined
        ? reason('recursion', clauses[0]?.id ?? null, names, `${list} depends on itself`)
        : reason('state', carried.id, names, `${list} is kept from tick to tick`);
    });
}

function stateReasons(component: Component): readonly Reason[] {
  return [...derivations(component).keys()].flatMap((name) => {
    const reasons: Reason[] = [];
    if (relationOf(component, name)?.durable === true) {
      reasons.push(reason('state', null, [name], `\`${name}\` is durable state`));
    }
    if (component.role.initial.some((fact) => fact.relation === name)) {
      reasons.push(reason('initial-fact', null, [name], `\`${name}\` has initial facts`));
    }
    return reasons;
  });
}
