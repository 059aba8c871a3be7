/** Searching by hand: the matches of patterns, without a rule. */

import { invariant } from '../../base/assert.ts';
import type { EGraph } from '../egraph.ts';
import type { ClassId } from '../ids.ts';
import type { Match, Rule } from '../rule.ts';
import type { Atom, ChildPattern, Pattern } from './pattern.ts';
import type { JoinMethod } from './relational-query.ts';
import { RuleRunner } from './rule-runner.ts';

/** An applier for rules that are only searched. */
const applyNothing = (): null => null;

/** Patterns to search repeatedly, on any e-graphs: they are compiled once. */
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
   * The matches of all atoms at once on a rebuilt e-graph, at most `matchesMax`. A match is listed once
   * for each choice of e-nodes, so patterns that ignore payloads can list a substitution repeatedly.
   */
  matchesIn(egraph: EGraph<P>, matchesMax: number = Number.MAX_SAFE_INTEGER): readonly Match<P>[] {
    const runner = new RuleRunner(egraph, this.#rule, this.#join);
    runner.search(matchesMax);
    const matches = runner.matches();
    runner.clear();
    return matches;
  }

  /** Whether a match has the class for its first atom. */
  holdsFor(egraph: EGraph<P>, id: ClassId): boolean {
    const runner = new RuleRunner(egraph, this.#rule);
    const count = runner.search(1, id);
    runner.clear();
    return count > 0;
  }
}

/** Searches once. */
export function matchesOf<P>(
  egraph: EGraph<P>,
  atoms: readonly Atom<P>[],
  matchesMax?: number,
): readonly Match<P>[] {
  return new Query(atoms).matchesIn(egraph, matchesMax);
}

/** Whether a class holds terms of all patterns: what egg calls a goal. */
export class Goal<P> {
  readonly #tests: readonly ((egraph: EGraph<P>, id: ClassId) => boolean)[];

  constructor(patterns: readonly Pattern<P>[]) {
    this.#tests = patterns.map((pattern) => {
      if (!isTerm(pattern)) {
        const query = new Query([{ variable: '', pattern }]);
        return (egraph, id) => query.holdsFor(egraph, id);
      }
      // A search would have the whole e-graph indexed, for the last time when it is largest.
      return (egraph, id) => {
        const found = lookUp(egraph, pattern);
        return found !== undefined && egraph.same(found, id);
      };
    });
  }

  /** Of a rebuilt e-graph. */
  holdsIn(egraph: EGraph<P>, id: ClassId): boolean {
    invariant(egraph.isRebuilt, 'searching needs a rebuilt e-graph');
    return this.#tests.every((holds) => holds(egraph, id));
  }
}

/** It leaves nothing open. */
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
