/** E-matching outside of saturation: queries and goals. */

import { invariant } from '../../base/assert.ts';
import type { EGraph } from '../egraph.ts';
import type { ClassId } from '../ids.ts';
import type { Match, Rule } from '../rule.ts';
import type { Atom, ChildPattern, Pattern } from './pattern.ts';
import type { JoinMethod } from './relational-query.ts';
import { RuleRunner } from './rule-runner.ts';

/** The applier of a rule that is only searched. */
const applyNothing = (): null => null;

/** A multi-pattern that is compiled once and can be searched on any number of e-graphs. */
export class Query<P> {
  readonly #rule: Rule<P>;
  readonly #join: JoinMethod;

  constructor(atoms: readonly Atom<P>[], join: JoinMethod = 'estimated') {
    this.#join = join;
    this.#rule = {
      name: 'search',
      left: { kind: 'patterns', atoms },
      right: { kind: 'apply', apply: applyNothing },
      when: undefined,
      reads: 'match',
    };
  }

  /**
   * Returns up to `matchesMax` matches in a rebuilt e-graph. There is one match per choice of
   * e-nodes, so a pattern with a wildcard payload can yield the same substitution repeatedly.
   */
  matchesIn(egraph: EGraph<P>, matchesMax: number = Number.MAX_SAFE_INTEGER): readonly Match<P>[] {
    const runner = new RuleRunner(egraph, this.#rule, this.#join);
    runner.search(matchesMax);
    const matches = runner.matches();
    runner.clear();
    return matches;
  }

  /** Tests whether there is a match whose root is the given e-class. */
  holdsFor(egraph: EGraph<P>, id: ClassId): boolean {
    const runner = new RuleRunner(egraph, this.#rule);
    const count = runner.search(1, id);
    runner.clear();
    return count > 0;
  }
}

/** Compiles and runs a `Query` once. */
export function matchesOf<P>(
  egraph: EGraph<P>,
  atoms: readonly Atom<P>[],
  matchesMax?: number,
): readonly Match<P>[] {
  return new Query(atoms).matchesIn(egraph, matchesMax);
}

/** Tests whether an e-class matches all of some patterns, like the goals in egg's tests. */
export class Goal<P> {
  readonly #tests: readonly ((egraph: EGraph<P>, id: ClassId) => boolean)[];

  constructor(patterns: readonly Pattern<P>[]) {
    this.#tests = patterns.map((pattern) => {
      if (!isTerm(pattern)) {
        const query = new Query([{ variable: '', pattern }]);
        return (egraph, id) => query.holdsFor(egraph, id);
      }
      // A hashcons lookup suffices. A search would index the e-graph again, at its largest size.
      return (egraph, id) => {
        const found = lookUp(egraph, pattern);
        return found !== undefined && egraph.same(found, id);
      };
    });
  }

  /** Tests the goal for an e-class. The e-graph must be rebuilt. */
  holdsIn(egraph: EGraph<P>, id: ClassId): boolean {
    invariant(egraph.isRebuilt, 'searching needs a rebuilt e-graph');
    return this.#tests.every((holds) => holds(egraph, id));
  }
}

/** Tests whether a pattern has no variables or wildcards. */
function isTerm<P>(pattern: ChildPattern<P>): boolean {
  if (pattern.kind !== 'node') return false;
  return ['none', 'literal'].includes(pattern.payload.kind) && pattern.children.every(isTerm);
}

function lookUp<P>(egraph: EGraph<P>, term: ChildPattern<P>): ClassId | undefined {
  invariant(term.kind === 'node', 'a term has no variables');
  const children: ClassId[] = [];
  for (const child of term.children) {
    const found = lookUp(egraph, child);
    if (found === undefined) return undefined;
    children.push(found);
  }
  const { op, payload } = term;
  return egraph.lookup(op, children, payload.kind === 'literal' ? payload.value : undefined);
}
