/** Finds the instances that fail in a structure, and chooses which of them the solver gets next. */

import { at } from '../../../base/assert.ts';
import { memoized } from '../../../base/memoized.ts';
import { sortedBy } from '../../../base/order.ts';
import type { Formula, Term } from '../formula.ts';
import { type Environment, keyOf, symbolOf } from './assignment.ts';
import { addsFacts, applicationsIn, generatorsOf, hasWitnesses } from './generators.ts';
import { type Axiom, bodyOf, type Instance, type Instances } from './instances.ts';
import { isUniversal } from './normal-form.ts';
import type { Structure } from './structure.ts';

/** A check costs about as much as this many steps, in which the structure is extended by guessing. */
const stepsPerCheck = 6;
/** Deeper instances are left out, because witnesses can demand further witnesses without end. */
const depthMax = 12;

/** A formula gets more expensive with this many instances, so that it cannot starve the others. */
const usesPerCost = 4;

const deferralCost = 8;
/** The cost of each definition between an axiom and the goal, after the first. */
const distanceCost = 3;

interface Violation {
  readonly axiom: Axiom;
  readonly environment: Environment;
  readonly terms: ReadonlyMap<string, Term>;
  /** Identifies the terms. */
  readonly key: string;
  readonly depth: number;
  readonly cost: number;
}

export class Violations {
  /** True if the last call of `repair` left out an instance because of its depth. */
  isCutOff = false;
  readonly #hypotheses: readonly Axiom[];
  readonly #instances: Instances;
  /** The keys of the instances that the solver has. */
  readonly #added = new Map<Axiom, Set<string>>();
  /** Deferral ends with the first deferred instance that is more than a constraint. */
  #defers = true;
  readonly #uses = new Map<Formula, number>();

  constructor(hypotheses: readonly Axiom[], instances: Instances) {
    this.#hypotheses = hypotheses;
    this.#instances = instances;
  }

  /** Adds failing instances, the shallowest first, and returns them. This changes the structure. */
  repair(structure: Structure): readonly Instance[] {
    const added: Instance[] = [];
    const satisfied = new Set<Axiom>();
    const conflicting = new Set<Axiom>();
    for (let step = 0; step < stepsPerCheck && conflicting.size === 0; step += 1) {
      const all = this.#findAll(structure, satisfied);
      const failing = sortedBy(
        all.filter(({ depth }) => depth <= depthMax),
        ({ cost }) => cost,
      );
      this.isCutOff = failing.length < all.length;
      if (failing.length === 0) break;
      for (const { axiom, environment, terms, key, depth, cost } of failing) {
        if (cost > at(failing, 0).cost) break;
        const keys = this.#added.get(axiom) ?? new Set<string>();
        const isRepaired = keys.has(key) || structure.holds(bodyOf(axiom), environment);
        if (isRepaired || conflicting.has(axiom)) continue;
        this.#added.set(axiom, keys.add(key));
        const instance = this.#instances.add(axiom, terms, depth);
        this.#uses.set(axiom.formula, (this.#uses.get(axiom.formula) ?? 0) + 1);
        if (axiom.isDeferred && addsFacts(axiom.formula)) this.#defers = false;
        added.push(instance);
        if (!structure.extend(instance)) conflicting.add(axiom);
      }
    }
    return added;
  }

  /** `satisfied` has the axioms that held at the previous call, and is brought up to date. */
  #findAll(structure: Structure, satisfied: Set<Axiom>): readonly Violation[] {
    const changed = structure.takeChanges();
    return [...this.#hypotheses, ...structure.active].flatMap((axiom) => {
      if (satisfied.has(axiom) && !tablesOf(axiom.formula).some((each) => changed.has(each))) {
        return [];
      }
      const found = this.#find(axiom, structure);
      if (found.length === 0) satisfied.add(axiom);
      else satisfied.delete(axiom);
      return found;
    });
  }

  #find(axiom: Axiom, structure: Structure): readonly Violation[] {
    const { formula, context } = axiom;
    const found: Violation[] = [];
    const test = (environment: Environment): false => {
      if (structure.holds(bodyOf(axiom), environment)) return false;
      if (structure.assignment.hasAlias(environment)) return false;
      const terms = new Map<string, Term>();
      for (const [name, bound] of environment) if (bound !== null) terms.set(name, bound.term);
      const key = [...terms.values()].map(keyOf).join();
      if (this.#added.get(axiom)?.has(key) === true) return false;
      const depths = [...terms.values()].map((term) => this.#instances.depthOf(term));
      const depth = 1 + Math.max(0, ...depths);
      const delay = axiom.isDeferred && this.#defers ? deferralCost : 0;
      const wear = Math.floor((this.#uses.get(formula) ?? 0) / usesPerCost);
      // A constraint can only make the structure smaller.
      const cost = addsFacts(formula) ? costOf(axiom, terms, depth) + delay + wear : -1;
      found.push({ axiom, environment: new Map(environment), terms, key, depth, cost });
      return false;
    };
    if (isUniversal(formula)) structure.someMatch(formula, structure.environmentOf(context), test);
    else test(new Map());
    return found;
  }
}

/** Ranks an instance, in units of depth. The figures were tuned on the proofs in `protocols`. */
function costOf(
  { formula, distance = 0 }: Axiom,
  terms: ReadonlyMap<string, Term>,
  depth: number,
): number {
  // A broadcast to one member is mostly enough.
  const isBeyondSample =
    isUniversal(formula) &&
    generatorsOf(formula).some(
      ({ args, sample }) => sample && terms.get(keyOf(at(args, 0))) !== sample,
    );
  const own = hasWitnesses(formula) ? depth : Math.max(0, depth - 3);
  return own + distanceCost * Math.max(0, distance - 1) + (isBeyondSample ? 5 : 0);
}

/** Returns the tables in which a new row can give a formula a new failing instance. */
const tablesOf = memoized((formula: Formula) =>
  isUniversal(formula)
    ? generatorsOf(formula).flatMap(({ tables }) => tables)
    : applicationsIn(formula).map(symbolOf),
);
