/**
 * Test options that move a test or a suite out of the default tier. Every test is in exactly one
 * tier (CONTRIBUTING.md):
 *
 *     test('runs in npm test', () => {});
 *     test('runs in npm run test:soak', soak, () => {});
 *     describe('runs in npm run test:integration', integration, () => {});
 */

/** The part of vitest's test options that selects a tier. */
export interface TierOptions {
  readonly tags: string[];
}

/** Large matrices, fuzzing and long searches. */
export const soak: TierOptions = { tags: ['soak'] };

/** Tests that need another program, the package registry or root privileges. */
export const integration: TierOptions = { tags: ['integration'] };

/** Splits a matrix: the representative cases run in `npm test`, and the others in the soak tier. */
export function soakUnless(isRepresentative: boolean): TierOptions {
  return isRepresentative ? { tags: [] } : soak;
}
