/** Tests that `pop` undoes every kind of change since `push`. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Analysis } from '../../src/egraph/egraph.ts';
import { EGraph } from '../../src/egraph/egraph.ts';
import { explain, originOf } from '../../src/egraph/explain/explain.ts';
import type { NodeId } from '../../src/egraph/ids.ts';
import type { Rule } from '../../src/egraph/rule.ts';
import { Saturation } from '../../src/egraph/saturate.ts';
import { backoffScheduler } from '../../src/egraph/scheduler.ts';
import { checkInvariants } from './support/invariants.ts';
import { build, type Command, commands } from './support/random-graph.ts';
import { rule } from './support/read.ts';
import { someRules } from './support/rule-pool.ts';

/** The size of the smallest term. It makes unions, so that it also occurs in explanations. */
const smallest: Analysis<number, number> = {
  name: 'smallest',
  make: (egraph, node, of) => {
    const sizes = egraph.childrenOf(node).map(of);
    return sizes.some((size) => size === undefined)
      ? undefined
      : sizes.reduce<number>((sum, size) => sum + (size ?? 0), 1);
  },
  join: Math.min,
  equals: (left, right) => left === right,
  modify: (egraph, id, size) => {
    if (size > 6) egraph.union(id, egraph.add('large'));
  },
};

/** An e-graph with a saturation run in progress, and everything observable about both. */
class Subject {
  readonly egraph = new EGraph<number>();
  readonly #ids: readonly NodeId[];
  readonly #sizes = this.egraph.attach(smallest);
  readonly #run: Saturation<number>;

  constructor(script: readonly Command[], rules: readonly Rule<number>[]) {
    this.#ids = build(this.egraph, script);
    this.#run = new Saturation(this.egraph, rules, {
      matching: 'new',
      nodesMax: 300,
      scheduler: backoffScheduler({ matchesMax: 4, banLength: 1 }),
    });
  }

  steps(count: number): void {
    for (let step = 0; step < count; step++) this.#run.step();
  }

  observed(): unknown {
    const { egraph } = this;
    const known = egraph.classes().flatMap((id) => egraph.nodesOf(id));
    const [first, ...others] = this.#ids;
    return {
      counts: [egraph.nodeCount, egraph.classCount, egraph.liveBytes, egraph.symbols.opNames()],
      classes: egraph.classes().map((id) => [id, egraph.nodesOf(id), egraph.parentsOf(id)]),
      nodes: known.map((id) => egraph.node(id)),
      facts: egraph.classes().map(this.#sizes.of),
      leaders: this.#ids.map((id) => egraph.find(id)),
      proofs: others.slice(0, 6).map((id) => first !== undefined && explain(egraph, first, id)),
      origins: known.slice(0, 20).map((id) => originOf(egraph, id)),
      iterations: [...this.#run.iterations],
    };
  }
}

/** Makes every kind of change, and leaves the e-graph not rebuilt. */
function mutate(subject: Subject, script: readonly Command[], rules: readonly Rule<number>[]) {
  const { egraph } = subject;
  egraph.operator('only here');
  const ids = build(egraph, script);
  subject.steps(2);
  const [first, last] = [ids[0], ids.at(-1)];
  for (const id of ids.slice(0, 3)) egraph.remove(id);
  egraph.attach({ ...smallest, name: 'of the scope' });
  new Saturation(egraph, rules, { nodesMax: 300 }).step();
  if (first === undefined || last === undefined) return;
  egraph.subsume(last);
  egraph.union(first, egraph.add('new', [last], 77), 'late');
}

test('after `pop`, an e-graph and its runs behave as if the scope had never existed', () => {
  let mutated = 0;
  fc.assert(
    fc.property(commands, commands, someRules, someRules, (script, other, rules, otherRules) => {
      const subject = new Subject(script, rules);
      const untouched = new Subject(script, rules);
      for (const each of [subject, untouched]) each.steps(2);
      const before = subject.observed();
      subject.egraph.push();
      mutate(subject, other, otherRules);
      subject.egraph.rebuild();
      const between = subject.egraph.nodeCount;
      subject.egraph.push();
      mutate(subject, script, otherRules);
      subject.egraph.pop();
      expect(subject.egraph.nodeCount).toBe(between);
      mutate(subject, script, rules);
      subject.egraph.pop();
      expect(subject.observed()).toEqual(before);
      expect(checkInvariants(subject.egraph)).toEqual([]);
      for (const each of [subject, untouched]) {
        build(each.egraph, other);
        each.steps(3);
      }
      expect(subject.observed()).toEqual(untouched.observed());
      if (between !== untouched.egraph.nodeCount) mutated++;
    }),
    { seed: 20261218, numRuns: 100 },
  );
  expect(mutated).toBeGreaterThan(50);
});

test('`push` needs a rebuilt e-graph, `pop` needs a `push`, and a run ends with its scope', () => {
  const egraph = new EGraph<number>();
  expect(() => egraph.pop()).toThrow('a matching `push`');
  const [x, y] = [egraph.add('x'), egraph.add('y')];
  for (const id of [x, y]) egraph.add('f', [id]);
  egraph.union(x, y);
  expect(() => egraph.push()).toThrow('rebuilt');
  egraph.rebuild();
  const version = egraph.version;
  egraph.push();
  const saturation = new Saturation(egraph, [rule('rename', '(f ?x) => (g ?x)')]);
  saturation.step();
  egraph.pop();
  expect(egraph.version).not.toBe(version);
  expect(() => saturation.step()).toThrow('not used after the `pop`');
});
