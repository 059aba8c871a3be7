/**
 * Finds the candidate steps for short proofs within an e-class: the recorded unions, and every rule
 * application whose result already exists. These applications are found by e-matching on demand, so
 * saturation does not have to record them.
 */

import { defined } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import type { EGraph } from '../egraph.ts';
import { classId } from '../ids.ts';
import type { CompiledRule } from '../match/compiled-pattern.ts';
import { RuleRunner } from '../match/rule-runner.ts';
import { at } from '../typed-arrays.ts';
import {
  type Link,
  type ProofLinks,
  pairKey,
  type RuleApplication,
  type RuleLog,
  reversed,
} from './proof-links.ts';
import type { ProofTerms } from './proof-terms.ts';

/** The maximum number of matches per rule and e-class. */
const matchesMax = 1000;

export class LinkSearch<P> {
  readonly #terms: ProofTerms<P>;
  readonly #links: ProofLinks<P>;
  readonly #runners: readonly RuleRunner<P>[];
  /** The indices of the recorded unions, by leader. */
  readonly #unions: ReadonlyMap<number, readonly number[]>;
  readonly #found = new Map<number, ClassLinks<P>>();

  constructor(egraph: EGraph<P>, log: RuleLog<P>, terms: ProofTerms<P>, links: ProofLinks<P>) {
    this.#terms = terms;
    this.#links = links;
    this.#runners = log.rules.map(({ rule }) => new RuleRunner(egraph, rule));
    const unions = Array.from({ length: log.unionCount }, (_, union) => union);
    this.#unions = groupBy(unions, (union) => egraph.find(classId(log.unionOf(union)[0])));
  }

  /** Returns the cached proof graph of a leader's e-class. */
  linksIn(leader: number): ClassLinks<P> {
    const known = this.#found.get(leader);
    if (known !== undefined) return known;
    const recorded = (this.#unions.get(leader) ?? []).map((union) => this.#links.ofUnion(union));
    const searched = this.#runners.flatMap((runner) =>
      runner
        .existingInstancesIn(classId(leader), matchesMax)
        .map((registers) => this.#linkOf(runner.compiled, registers)),
    );
    const links = new ClassLinks(this.#terms, [...recorded, ...searched]);
    this.#found.set(leader, links);
    return links;
  }

  #linkOf(compiled: CompiledRule<P>, registers: Int32Array): Link<P> {
    const use: RuleApplication<P> = { compiled, register: (slot) => at(registers, slot) };
    const right = defined(compiled.right, 'only a pattern has existing instances');
    return this.#links.ofRule(use, use.register(compiled.left.slot), use.register(right.slot));
  }
}

/** The proof graph of one e-class: its terms are the vertices, and links are the edges. */
class ClassLinks<P> {
  readonly #terms: ProofTerms<P>;
  /** The rule links and given links, indexed by source term. */
  readonly #links = new Map<number, Link<P>[]>();
  /** Groups of mutually congruent terms, indexed by congruence key. */
  readonly #groups = new Map<string, number[]>();

  constructor(terms: ProofTerms<P>, links: readonly Link<P>[]) {
    this.#terms = terms;
    const direct = new Set<number>();
    for (const link of links) {
      this.add(link.from);
      this.add(link.to);
      if (link.kind === 'congruence' || link.from === link.to) continue;
      // Rule links and given links all cost the same, so one for each pair suffices.
      if (direct.has(pairKey(link.from, link.to))) continue;
      direct.add(pairKey(link.from, link.to));
      direct.add(pairKey(link.to, link.from));
      this.#links.get(link.from)?.push(link);
      this.#links.get(link.to)?.push(reversed(link));
    }
  }

  add(term: number): void {
    if (this.#links.has(term)) return;
    this.#links.set(term, []);
    const key = this.#terms.congruenceKey(term);
    const group = this.#groups.get(key);
    if (group === undefined) this.#groups.set(key, [term]);
    else group.push(term);
  }

  from(term: number): readonly Link<P>[] {
    return this.#links.get(term) ?? [];
  }

  congruencesFrom(term: number): readonly Link<P>[] {
    const group = this.#groups.get(this.#terms.congruenceKey(term)) ?? [];
    return group.flatMap((to) => (to === term ? [] : [{ kind: 'congruence', from: term, to }]));
  }
}
