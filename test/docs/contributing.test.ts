/** The rule that CONTRIBUTING.md develops compiles and behaves as its examples say. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import type { EquationRule } from '../../src/optimizer/rewrite/rule.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { load } from '../engine/verify/support.ts';
import { search } from '../rules/support/apply-rules.ts';
import { compiledPath } from '../support/compiled.ts';
import { codeBlocks } from '../support/markdown.ts';

test('the worked example applies to its example and not to its counterexample', async () => {
  const text = codeBlocks('CONTRIBUTING.md').find(({ info }) => info[0] === 'ts')?.text ?? '';
  const linked = text.replace(/(?:\.\.\/){3}(src\/[\w/-]+\.ts)/g, (_, path) => compiledPath(path));
  const file = join(mkdtempSync(join(tmpdir(), 'compart-')), 'rule.mjs');
  writeFileSync(file, transformSync(linked, { loader: 'ts' }).code);
  const rule: EquationRule = (await import(file)).swapFilters;

  const solver = createSolver({ workersMax: 1 });
  onTestFinished(() => solver.dispose());
  const applies = async ({ program }: { readonly program: string }): Promise<boolean> =>
    ((await search(load(program), [rule], solver)).report.rules[rule.name] ?? 0) > 0;
  expect(await Promise.all(rule.examples.fires.map(applies))).toEqual([true]);
  expect(await Promise.all(rule.examples.rejects.map(applies))).toEqual([false]);
});
