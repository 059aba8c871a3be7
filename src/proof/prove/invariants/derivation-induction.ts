/**
 * The induction step for proofs by induction on derivations. Every fact is derived by some
 * clause from earlier facts, so a claim has one case for each choice of clauses for its premises.
 *
 * A case may assume any claim for earlier facts, meaning that at least one premise is replaced by
 * facts from which it was derived. This order is well-founded (Dershowitz and Manna, "Proving
 * Termination with Multiset Orderings", CACM 1979).
 */

import { and, implies, or, truth } from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { type Obligation, obligation } from '../../smt/obligation.ts';
import { orderAxioms } from '../encode/order-axioms.ts';
import {
  type Atom,
  conjoinByName,
  fdInstances,
  type NamedFormula,
  pairs,
  type Relation,
  showAtoms,
} from '../encode/relational.ts';
import {
  type Claim,
  type Conclusion,
  type Derivation,
  instantiate,
  Matcher,
  renameClaim,
} from './claim.ts';
import { unstableName } from './history.ts';

export interface Case {
  readonly claim: Claim;
  /** The derivation of each premise. */
  readonly derivations: readonly Derivation[];
  /** The conditions of the claim and of the derivations. */
  readonly given: readonly Formula[];
  readonly conclusion: Conclusion;
}

/** Returns one case for each combination of derivations of the claim's premises. */
export function casesOf(
  claim: Claim,
  derivationsOf: (relation: Relation, copy: string) => readonly Derivation[],
): readonly Case[] {
  const options = claim.premises.map(({ relation }, at) => derivationsOf(relation, `${at}`));
  return cartesianProduct(options).map((derivations) => {
    const heads = derivations.map(({ head }) => head);
    const here = instantiate(claim, heads);
    const given = [...here.given, ...derivations.flatMap((derivation) => derivation.given)];
    return { claim, derivations, given, conclusion: here.conclusion };
  });
}

/** A fact of the history. */
interface Fact {
  readonly atom: Atom;
  /** The index of the premise that this fact is, or that was derived from it. */
  readonly premise: number;
  readonly isEarlier: boolean;
}

/** A fact that is in the history if the formula holds. */
interface ConditionalFact {
  readonly atom: Atom;
  readonly if: Formula;
}

/** The claims that a case may assume. */
export interface Assumptions {
  /** Claims that hold of every history. */
  readonly proved: readonly Claim[];
  /** Induction hypotheses, which apply only to earlier facts. */
  readonly assumed: readonly Claim[];
}

/** Builds the obligation of a case. Returns null if its goal simplifies to true. */
export function obligationOf(found: Case, { proved, assumed }: Assumptions): Obligation | null {
  const { claim, derivations, given, conclusion } = found;
  const facts = derivations
    .flatMap(({ head, body }, premise): readonly Fact[] => [
      { atom: head, premise, isEarlier: false },
      ...body.map((atom) => ({ atom, premise, isEarlier: true })),
    ])
    .flatMap(withFlushedSource);
  const possible: ConditionalFact[] = facts.map(({ atom }) => ({ atom, if: truth }));
  const known: NamedFormula[] = [];
  const use = (each: Claim, chosen: readonly Fact[]): void => {
    const copy = renameClaim(each, `by${known.length}`);
    const chosenAtoms = chosen.map(({ atom }) => atom);
    const used = instantiate(copy, chosenAtoms);
    const holds = and(used.given);
    const { atoms, formula } = used.conclusion;
    known.push({ name: each.name, formula: implies(holds, formula) });
    possible.push(...atoms.map((atom) => ({ atom, if: holds })));
  };
  for (const each of proved) for (const chosen of choices(each.premises, facts)) use(each, chosen);
  for (const each of assumed) {
    for (const chosen of choices(each.premises, facts)) {
      if (areEarlier(chosen, derivations.length)) use(each, chosen);
    }
  }
  const goal = implies(and(given), or(matches(conclusion, claim, possible)));
  if (goal.kind === 'boolean' && goal.value) return null;
  return obligation({
    rule: 'invariant',
    lemma: claim.name,
    title: `${claim.name}, by ${derivations.map((derivation) => derivation.clause).join(' and ')}`,
    hypotheses: [
      ...conjoinByName([...known, ...clientKeyInstances(possible)]),
      ...orderAxioms([goal]),
    ],
    goal,
    show: showAtoms(
      facts.map(({ atom }) => atom),
      '',
    ),
  });
}

/** Adds, for a `stable` fact, the earlier fact that was flushed. */
function withFlushedSource(fact: Fact): readonly Fact[] {
  const { relation, args } = fact.atom;
  const name = unstableName(relation.name);
  if (name === null) return [fact];
  return [fact, { ...fact, isEarlier: true, atom: { relation: { ...relation, name }, args } }];
}

/** Instantiates the declared keys of client channels for each pair of messages. */
function clientKeyInstances(possible: readonly ConditionalFact[]): readonly NamedFormula[] {
  const sent = possible.filter(({ atom }) => atom.relation.dependencies.length > 0);
  return pairs(sent).flatMap(([one, other]) =>
    fdInstances([one.atom, other.atom]).map(({ name, formula }) => ({
      name,
      formula: implies(and([one.if, other.if]), formula),
    })),
  );
}

/** Returns all ways to choose, for each atom, one fact of its relation. */
function choices<F extends { readonly atom: Atom }>(
  atoms: readonly Atom[],
  facts: readonly F[],
): readonly (readonly F[])[] {
  const factsOf = ({ relation }: Atom) =>
    facts.filter(({ atom }) => atom.relation.name === relation.name);
  return cartesianProduct(atoms.map(factsOf));
}

/** Returns all ways to choose one item of each list. */
export function cartesianProduct<T>(lists: readonly (readonly T[])[]): readonly (readonly T[])[] {
  let tuples: readonly (readonly T[])[] = [[]];
  for (const list of lists)
    tuples = tuples.flatMap((tuple) => list.map((item) => [...tuple, item]));
  return tuples;
}

/**
 * Checks the multiset order: at least one premise is replaced by earlier facts, and each other
 * premise is used at most once.
 */
function areEarlier(chosen: readonly Fact[], premiseCount: number): boolean {
  const kept = chosen.filter((fact) => !fact.isEarlier).map(({ premise }) => premise);
  const replaced = chosen.filter((fact) => fact.isEarlier).map(({ premise }) => premise);
  const isOnce = new Set(kept).size === kept.length;
  return (
    isOnce && kept.length < premiseCount && replaced.every((premise) => !kept.includes(premise))
  );
}

/** Returns one formula for each way to match the conclusion against the possible facts. */
function matches(
  { atoms, formula }: Conclusion,
  { existentials }: Claim,
  possible: readonly ConditionalFact[],
): readonly Formula[] {
  return choices(atoms, possible).map((facts) => {
    const match = new Matcher(existentials);
    for (const [at, { args }] of atoms.entries()) match.add(args, facts[at]?.atom.args ?? []);
    return and([...facts.map((fact) => fact.if), ...match.equations, match.of(formula)]);
  });
}
