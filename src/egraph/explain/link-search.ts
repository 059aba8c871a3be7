/**
 * Finds what equates the terms of a class: the recorded unions, and each application of a rule whose result is
 * there already. Those are searched anew when somebody asks, so that a run needn't record them.
 */

import type { EGraph } from '../egraph.ts';
import { classId } from '../ids.ts';
import { at } from '../ints.ts';
import type { CompiledRule } from '../match/compiled-pattern.ts';
import { RuleRunner } from '../match/rule-runner.ts';
import type { UnionLog } from '../union-log.ts';
import { ClassLinks } from './class-links.ts';
import type { Link, ProofLinks, RuleUse } from './proof-links.ts';
import type { ProofTerms } from './proof-terms.ts';

/** Matches of one rule in one class. */
const matchesMax = 1000;

export class LinkSearch<P> {
  readonly #egraph: EGraph<P>;
  readonly #terms: ProofTerms<P>;
  readonly #links: ProofLinks<P>;
  readonly #runners: readonly (readonly [CompiledRule<P>, RuleRunner<P>])[];
  /** By leader. */
  readonly #unions = new Map<number, number[]>();
  readonly #found = new Map<number, ClassLinks<P>>();

  constructor(egraph: EGraph<P>, log: UnionLog<P>, terms: ProofTerms<P>, links: ProofLinks<P>) {
    this.#egraph = egraph;
    this.#terms = terms;
    this.#links = links;
    this.#runners = log.rules.map((rule) => [rule, new RuleRunner(egraph, rule.rule)]);
    for (let union = 0; union < log.unionCount; union++) {
      const leader = egraph.find(classId(log.unionOf(union)[0]));
      const unions = this.#unions.get(leader);
      if (unions === undefined) this.#unions.set(leader, [union]);
      else unions.push(union);
    }
  }

  /** The links of the class that has this leader; the same object each time. */
  linksIn(leader: number): ClassLinks<P> {
    const known = this.#found.get(leader);
    if (known !== undefined) return known;
    const recorded = (this.#unions.get(leader) ?? []).map((union) => this.#links.ofUnion(union));
    const searched = this.#runners.flatMap(([rule, runner]) =>
      runner
        .knownIn(classId(leader), matchesMax)
        .flatMap((registers) => this.#linksOf(rule, registers, leader)),
    );
    const links = new ClassLinks(this.#terms, [...recorded, ...searched]);
    this.#found.set(leader, links);
    return links;
  }

  #linksOf(compiled: CompiledRule<P>, registers: Int32Array, leader: number): readonly Link<P>[] {
    const use: RuleUse<P> = {
      compiled,
      register: (slot) => at(registers, slot),
      match: undefined,
    };
    const matched =
      compiled.rule.left.kind === 'pattern' ? compiled.left?.atoms[0]?.pattern.slot : undefined;
    return (compiled.right ?? []).flatMap(({ root, pattern }) => {
      const left = use.register(matched ?? root);
      // Another atom may speak of another class.
      if (this.#egraph.find(classId(left)) !== leader) return [];
      return [this.#links.ofRule(use, left, use.register(pattern.slot))];
    });
  }
}
