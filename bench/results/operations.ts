/** Records and presents all runs of `bench/operations.ts` and `bench/buckets.ts`. */

import { readFileSync, writeFileSync } from 'node:fs';
import { currentCommit } from '../commit.ts';

interface Run {
  readonly command: string;
  readonly commit: string;
  readonly lines: readonly string[];
}

const file = new URL('operations.json', import.meta.url);

const recordedRuns = (): readonly Run[] => JSON.parse(readFileSync(file, 'utf8'));

/** Returns a function that prints and records a line at once, so that an aborted run is published too. */
export function startRecording(command: string): (line: string) => void {
  const earlier = recordedRuns();
  const run = { command, commit: currentCommit(), lines: [] as string[] };
  return (line) => {
    console.log(line);
    run.lines.push(line);
    writeFileSync(file, `${JSON.stringify([...earlier, run], null, 2)}\n`);
  };
}

export function operationsRuns(): string {
  const textOf = ({ command, commit, lines }: Run): string =>
    [`\`${command}\`, commit ${commit}:`, '', ...lines.map((line) => `- ${line}`)].join('\n');
  return recordedRuns().map(textOf).join('\n\n');
}
