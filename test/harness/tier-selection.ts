/** Which test files and tests belong to each tier. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesUnder, root } from '../support/files.ts';

export type Tier = 'default' | 'integration' | 'soak';

/** Vitest tag expressions. They are disjoint and cover every test. */
export const tagFilters: Readonly<Record<Tier, string>> = {
  default: '!integration && !soak',
  integration: 'integration',
  soak: 'soak && !integration',
};

/** The tier of a test with these tags. */
export function tierOf(tags: readonly string[]): Tier {
  if (tags.includes('integration')) return 'integration';
  return tags.includes('soak') ? 'soak' : 'default';
}

/** The test files whose text matches `pattern`, as paths from the project root. */
export function testFilesMatching(pattern: RegExp): string[] {
  return filesUnder('test', ['.test.ts']).filter((path) =>
    pattern.test(readFileSync(join(root, path), 'utf8')),
  );
}

/**
 * The files that a run of the tier loads. The slower tiers load only files that import their
 * option from `tiers.ts`. The reporter fails a test that this shortcut would lose.
 */
export function filesOf(tier: Tier): string[] {
  return testFilesMatching(
    tier === 'default' ? /^/ : new RegExp(`import {[^}]*\\b${tier}[^}]*} from '[./\\w]*/tiers.ts'`),
  );
}
