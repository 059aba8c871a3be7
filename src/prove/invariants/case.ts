/**
 * The induction. A claim is about facts, and each of these came about by some clause out of facts that were there before it. So
 * a claim holds of a history if it holds in each such case, where all claims may be used of facts that are *earlier*: of any
 * that replace at least one premise by what it was derived from. (The order on multisets of Dershowitz and Manna, 1979.)
 */

import { and, implies, or, truth } from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { type Obligation, obligation } from '../../smt/obligation.ts';
import { ordersIn } from '../encode/order-axioms.ts';
import {
  type Atom,
  fdInstances,
  merge,
  pairs,
  type Relation,
  showAtoms,
} from '../encode/relational.ts';
import { applied, type Claim, type Conclusion, Fitting, renamed, type Way } from './claim.ts';
import { heldName } from './history.ts';

export interface Case {
  readonly claim: Claim;
  /** How each premise came about. */
  readonly ways: readonly Way[];
  /** What the claim says here, and what is given besides. */
  readonly given: readonly Formula[];
  readonly conclusion: Conclusion;
}

/** Every way in which the premises of the claim may have come about. */
export function casesOf(
  claim: Claim,
  waysOf: (relation: Relation, copy: string) => readonly Way[],
): readonly Case[] {
  let all: readonly (readonly Way[])[] = [[]];
  for (const [at, { relation }] of claim.premises.entries()) {
    const ways = waysOf(relation, `${at}`);
    all = all.flatMap((before) => ways.map((way) => [...before, way]));
  }
  return all.map((ways) => {
    const here = applied(
      claim,
      ways.map((way) => way.head),
    );
    const given = [...here.given, ...ways.flatMap((way) => way.given)];
    return { claim, ways, given, conclusion: here.conclusion };
  });
}

/** A fact of the history; `of` is the premise that it is, or that was derived from it. */
interface Fact {
  readonly atom: Atom;
  readonly of: number;
  readonly isEarlier: boolean;
}

/** A fact that is there if the formula holds. */
interface Possible {
  readonly atom: Atom;
  readonly if: Formula;
}

export interface Usable {
  /** Claims that hold of every history. */
  readonly proved: readonly Claim[];
  /** Claims that may be used of earlier facts. */
  readonly assumed: readonly Claim[];
}

/** The case as a question. Null: there is nothing to ask. */
export function questionOf(found: Case, { proved, assumed }: Usable): Obligation | null {
  const { claim, ways, given, conclusion } = found;
  const facts = ways
    .flatMap(({ head, body }, of): readonly Fact[] => [
      { atom: head, of, isEarlier: false },
      ...body.map((atom) => ({ atom, of, isEarlier: true })),
    ])
    .flatMap(withHeld);
  const possible: Possible[] = facts.map(({ atom }) => ({ atom, if: truth }));
  const known: Named[] = [];
  const use = (each: Claim, chosen: readonly Fact[]): void => {
    const copy = renamed(each, `by${known.length}`);
    const used = applied(
      copy,
      chosen.map(({ atom }) => atom),
    );
    const holds = and(used.given);
    const { atoms, formula } = used.conclusion;
    known.push({ name: each.name, formula: implies(holds, formula) });
    possible.push(...atoms.map((atom) => ({ atom, if: holds })));
  };
  for (const each of proved) for (const chosen of choices(each.premises, facts)) use(each, chosen);
  for (const each of assumed) {
    for (const chosen of choices(each.premises, facts)) {
      if (areEarlier(chosen, ways.length)) use(each, chosen);
    }
  }
  const goal = implies(and(given), or(matches(conclusion, claim, possible)));
  if (goal.kind === 'boolean' && goal.value) return null;
  return obligation({
    rule: 'invariant',
    lemma: claim.name,
    kind: 'instance',
    title: `${claim.name}, by ${ways.map((way) => way.clause).join(' and ')}`,
    hypotheses: [...merge([...known, ...promises(possible)]), ...ordersIn([goal])],
    goal,
    show: showAtoms(
      facts.map(({ atom }) => atom),
      '',
    ),
  });
}

interface Named {
  readonly name: string;
  readonly formula: Formula;
}

/** What is on disk was held before. */
function withHeld(fact: Fact): readonly Fact[] {
  const { relation, args } = fact.atom;
  const name = heldName(relation.name);
  if (name === null) return [fact];
  return [fact, { ...fact, isEarlier: true, atom: { relation: { ...relation, name }, args } }];
}

/** What clients promise of their messages, wherever there are two of them. */
function promises(possible: readonly Possible[]): readonly Named[] {
  const sent = possible.filter(({ atom }) => atom.relation.dependencies.length > 0);
  return pairs(sent).flatMap(([one, other]) =>
    fdInstances([one.atom, other.atom]).map(({ name, formula }) => ({
      name,
      formula: implies(and([one.if, other.if]), formula),
    })),
  );
}

/** All ways to take a fact for each premise. */
function choices(premises: readonly Atom[], facts: readonly Fact[]): readonly (readonly Fact[])[] {
  let all: readonly (readonly Fact[])[] = [[]];
  for (const { relation } of premises) {
    const fitting = facts.filter(({ atom }) => atom.relation.name === relation.name);
    all = all.flatMap((before) => fitting.map((fact) => [...before, fact]));
  }
  return all;
}

/** Some premises of a case replaced by facts that they were derived from, and the others taken once. */
function areEarlier(chosen: readonly Fact[], width: number): boolean {
  const kept = chosen.filter((fact) => !fact.isEarlier).map(({ of }) => of);
  const replaced = chosen.filter((fact) => fact.isEarlier).map(({ of }) => of);
  const isOnce = new Set(kept).size === kept.length;
  return isOnce && kept.length < width && replaced.every((of) => !kept.includes(of));
}

/** Each way in which facts that may be there are those of the conclusion. */
function matches(
  { atoms, formula }: Conclusion,
  { some }: Claim,
  possible: readonly Possible[],
): readonly Formula[] {
  let all: readonly { readonly facts: readonly Possible[] }[] = [{ facts: [] }];
  for (const { relation } of atoms) {
    const fitting = possible.filter(({ atom }) => atom.relation.name === relation.name);
    all = all.flatMap(({ facts }) => fitting.map((fact) => ({ facts: [...facts, fact] })));
  }
  return all.map(({ facts }) => {
    const match = new Fitting(some);
    for (const [at, { args }] of atoms.entries()) match.add(args, facts[at]?.atom.args ?? []);
    return and([...facts.map((fact) => fact.if), ...match.equations, match.of(formula)]);
  });
}
