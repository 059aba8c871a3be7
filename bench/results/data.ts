/** The recorded runs. Each file has one entry of JSON per line, and new entries go to its end. */

import { readFileSync, writeFileSync } from 'node:fs';
import { currentCommit } from '../commit.ts';

/** Consecutive runs of one command. All figures are the plan's capacity over the original's. */
export interface Series {
  /** The arguments of `optimize bench`, or the description of a run that was set up by hand. */
  readonly command: string;
  readonly commit: string;
  /** The processes and the prediction were not recorded for the oldest runs. */
  readonly machines?: readonly [original: number, plan: number];
  readonly predicted?: number;
  readonly groups?: number;
  readonly runs: readonly Run[];
}

/** One run of `optimize bench`. Older runs lack the optional fields. */
interface Run {
  readonly ratio: number;
  /** `reported` means that the verdict was not kept. */
  readonly verdict: string;
  /** The 95 % confidence interval of the ratio. */
  readonly interval?: readonly number[];
  /** The reasons for an `inconclusive` verdict. */
  readonly obstacles?: readonly string[];
}

/** A list holds repeated measurements of one figure. */
export type Cell = string | number | readonly number[];

/** Cells by the title of their column. */
export type Row = Readonly<Record<string, Cell>>;

/** One run of any other benchmark. Its rows need not have the same columns. */
interface Experiment {
  readonly name: string;
  readonly commit: string;
  readonly rows: readonly Row[];
}

/** One run of `optimize bench` in a cell of `matrix.ts`. */
export interface MatrixRun extends Run {
  readonly cell: string;
  readonly commit: string;
  readonly side: 'chosen' | 'rival';
  readonly shape: string;
  readonly machines: number;
  /** The oldest runs lack it. */
  readonly originalMachines?: number;
  readonly predicted: number;
}

class DataFile<Entry> {
  readonly #url: URL;

  constructor(name: string) {
    this.#url = new URL(name, import.meta.url);
  }

  read(): readonly Entry[] {
    const lines = readFileSync(this.#url, 'utf8').trimEnd().split('\n');
    return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
  }

  /**
   * Returns a function that writes a new last entry, and replaces it on later calls. A script saves
   * after each step, so that an interrupt cannot hide a bad result.
   */
  startEntry(): (entry: Entry) => void {
    const earlier = readFileSync(this.#url, 'utf8');
    return (entry) => writeFileSync(this.#url, `${earlier}${JSON.stringify(entry)}\n`);
  }
}

export const seriesFile: DataFile<Series> = new DataFile('series.jsonl');
export const matrixFile: DataFile<MatrixRun> = new DataFile('matrix.jsonl');
export const experimentsFile: DataFile<Experiment> = new DataFile('experiments.jsonl');

/** Starts a run of an experiment. Returns a function that prints and saves one row. */
export function startRecording(name: string): (row: Row) => void {
  const save = experimentsFile.startEntry();
  const commit = currentCommit();
  const rows: Row[] = [];
  return (row) => {
    console.log(row);
    rows.push(row);
    save({ name, commit, rows });
  };
}
