/** The worked example of docs/egraph.md. docs.test.ts keeps the two identical. */
// example: begin
import {
  checkProof,
  EGraph,
  explain,
  extractTree,
  node,
  payloadVariable,
  printTerm,
  type Rule,
  rewrite,
  saturate,
  variable,
} from '../../../src/egraph/index.ts';

// A toy query language. Payloads are plain data, compared by their canonical JSON.
type Payload = { readonly columns: readonly string[] };

const rules: readonly Rule<Payload>[] = [
  // A filter may run before a projection that keeps every column it reads.
  rewrite<Payload>(
    'push-filter',
    node(
      'filter',
      [node('project', [variable('x')], payloadVariable('kept'))],
      payloadVariable('read'),
    ),
    node(
      'project',
      [node('filter', [variable('x')], payloadVariable('read'))],
      payloadVariable('kept'),
    ),
    {
      when: (_, found) =>
        found.payload('read').columns.every((name) => found.payload('kept').columns.includes(name)),
    },
  ),
  // Two nested projections fuse into one. Here the right side is a function.
  rewrite<Payload>(
    'fuse-projections',
    node(
      'project',
      [node('project', [variable('x')], payloadVariable('inner'))],
      payloadVariable('outer'),
    ),
    (egraph, found) => egraph.add('project', [found.class('x')], found.payload('outer')),
  ),
  // A filter that reads the table itself can use its index.
  rewrite<Payload>(
    'use-index',
    node('filter', [node('table')], payloadVariable('read')),
    node('lookup', [node('table')], payloadVariable('read')),
  ),
];

export function example(): readonly string[] {
  const egraph = new EGraph<Payload>();
  const table = egraph.add('table');
  const wide = egraph.add('project', [table], { columns: ['a', 'b'] });
  const narrow = egraph.add('project', [wide], { columns: ['a'] });
  const query = egraph.add('filter', [narrow], { columns: ['a'] });

  const { stop, iterations } = saturate(egraph, rules, { nodesMax: 1000 });

  const best = extractTree(egraph, (each, costs) =>
    costs.reduce((sum, cost) => sum + cost, each.op === 'filter' ? 5 : 1),
  );
  const plan = best.nodeOf(query) ?? query;

  const proof = explain(egraph, query, plan);
  const checked =
    proof && checkProof(proof, rules, { custom: new Map([['fuse-projections', () => true]]) });

  return [
    `${stop.kind} after ${iterations.length} iterations`,
    `${egraph.nodeCount} e-nodes in ${egraph.classCount} e-classes`,
    printTerm(best.termOf(query), ({ columns }) => columns.join()),
    ...(proof?.steps ?? []).map((step) => (step.kind === 'rule' ? step.rule : step.kind)),
    checked?.kind ?? 'no proof',
  ];
}
// example: end
