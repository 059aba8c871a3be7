/**
 * The report of a test run: one line per file, the errors, the slowest files, and a last line
 * `N passed, N failed`. Vitest's own reporters count the tests of other tiers as skipped. This one
 * leaves them out, and counts a skipped test of the running tier as failed.
 */

import { relative } from 'node:path';
import type { Reporter, SerializedError, TestCase, TestModule, Vitest } from 'vitest/node';
import { root } from '../support/files.ts';
import { recordDurations } from './durations.ts';
import { filesOf, type Tier, tierOf } from './tier-selection.ts';

interface Failure {
  readonly title: string;
  readonly errors: readonly SerializedError[];
}

const slowestFilesShown = 10;

const { COMPART_RECORD_DURATIONS } = process.env;

const pathOf = (file: TestModule): string => relative(root, file.moduleId);

function secondsOf(file: TestModule): number {
  const { duration, collectDuration } = file.diagnostic();
  return (duration + collectDuration) / 1000;
}

const timedPath = (file: TestModule): string =>
  `${secondsOf(file).toFixed(1).padStart(6)} s  ${pathOf(file)}`;

/** Creates the reporter for a run of `tier`, or of all tiers if `tier` is null. */
export function tierReporter(tier: Tier | null): Reporter {
  const loaded = { integration: filesOf('integration'), soak: filesOf('soak') };
  const failures: Failure[] = [];
  let passed = 0;
  let vitest: Vitest;

  function record(test: TestCase): void {
    const path = pathOf(test.module);
    const title = `${path} > ${test.fullName}`;
    const home = tierOf(test.tags);
    const { state, errors = [] } = test.result();
    const isSelected = vitest.config.testNamePattern?.test(test.fullName.replaceAll(' > ', ' '));
    if (home !== 'default' && !loaded[home].includes(path)) {
      failures.push({ title: `${title}: import \`${home}\` from tiers.ts in this file`, errors });
    } else if (state === 'passed') passed++;
    else if (state === 'failed') failures.push({ title, errors });
    else if (home === (tier ?? home) && isSelected !== false) {
      failures.push({ title: `${title} (skipped)`, errors });
    }
  }

  return {
    onInit(context) {
      vitest = context;
    },
    onUserConsoleLog({ content }) {
      vitest.logger.log(content.trimEnd());
    },
    onTestModuleEnd(file) {
      const [passedBefore, failedBefore] = [passed, failures.length];
      for (const test of file.children.allTests()) record(test);
      for (const suite of [file, ...file.children.allSuites()]) {
        const errors = suite.errors();
        if (errors.length > 0) failures.push({ title: `${pathOf(file)} (set-up)`, errors });
      }
      // The titles are printed at once, because a long run may never reach its summary.
      const titles = failures.slice(failedBefore).map(({ title }) => `       ${title}`);
      if (titles.length > 0) vitest.logger.log([`FAIL ${timedPath(file)}`, ...titles].join('\n'));
      else if (passed > passedBefore) vitest.logger.log(`ok   ${timedPath(file)}`);
    },
    onTestRunEnd(files, unhandled) {
      const { logger } = vitest;
      if (unhandled.length > 0) failures.push({ title: 'unhandled errors', errors: unhandled });
      for (const { title, errors } of failures) {
        logger.log(`\nFAIL ${title}`);
        for (const error of errors) logger.printError(error);
      }
      if (files.length > slowestFilesShown) {
        const slowest = files.toSorted((a, b) => secondsOf(b) - secondsOf(a));
        logger.log(
          ['\nSlowest files:', ...slowest.slice(0, slowestFilesShown).map(timedPath)].join('\n'),
        );
      }
      if (tier !== null && COMPART_RECORD_DURATIONS !== undefined) {
        const measured = files.map((file) => [pathOf(file), secondsOf(file)]);
        recordDurations(tier, Object.fromEntries(measured));
      }
      logger.log(`\n${passed} passed, ${failures.length} failed`);
      if (failures.length > 0) process.exitCode = 1;
    },
  };
}
