/**
 * Times patterns with repeated variables under backtracking, generic join and the estimate's
 * choice. It reports the best of three interleaved runs, in milliseconds.
 *
 *     npx tsx bench/egraph/joins.ts [--json]
 */
import { invariant } from '../../src/base/assert.ts';
import { Query } from '../../src/egraph/match/query.ts';
import { joinCases } from '../../test/egraph/support/join-cases.ts';
import { headerLines, tableLine } from '../markdown-table.ts';

const methods = ['backtracking', 'generic', 'estimated'] as const;

const rows = joinCases.flatMap(({ name, atoms, graph, matches }) =>
  [1_000, 10_000].map((size) => {
    const egraph = graph(size);
    const milliseconds = { backtracking: Infinity, generic: Infinity, estimated: Infinity };
    for (const method of [...methods, ...methods, ...methods]) {
      const started = performance.now();
      const found = new Query(atoms, method).matchesIn(egraph);
      milliseconds[method] = Math.min(milliseconds[method], performance.now() - started);
      invariant(found.length === matches(size), 'every method finds all matches');
    }
    return { name, size, milliseconds };
  }),
);

if (process.argv.includes('--json')) {
  console.log(JSON.stringify({ schema: 'compart/joins-bench@1', rows }));
} else {
  console.log(headerLines(['e-graph', 'leaves', ...methods]));
  for (const { name, size, milliseconds } of rows) {
    console.log(tableLine([name, size, ...methods.map((each) => milliseconds[each].toFixed(1))]));
  }
}
