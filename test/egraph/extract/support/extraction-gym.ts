/** Loads the graphs of extraction-gym and the results of its published extractors. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import type { ChoiceGraph } from '../../../../src/egraph/extract/dag/choice-graph.ts';
import { choicesOfSerialized } from '../../../../src/egraph/extract/dag/convert.ts';
import { readSerialized } from '../../../../src/egraph/serialize.ts';

const folder = new URL('../../../data/extraction-gym/', import.meta.url);

export type Reference = {
  readonly file: string;
  readonly roots: number;
  /** The optimal tree cost. */
  readonly tree: number;
  /** The DAG cost of the best published heuristic. */
  readonly greedy: number;
  /** The DAG cost of the published ILP extractor. It is optimal if `isProved`. */
  readonly program: number;
  readonly programMs: number;
  readonly isProved: boolean;
};

export function readReferences(csv: string): readonly Reference[] {
  return csv
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => {
      const fields = line.split(',');
      const number = (column: number): number => Number(fields[column]);
      return {
        file: fields[0] ?? '',
        roots: number(3),
        tree: number(4),
        greedy: number(8),
        program: number(9),
        programMs: number(10) / 1000,
        isProved: number(11) === 1,
      };
    });
}

export const references: readonly Reference[] = readReferences(
  readFileSync(new URL('reference.csv', folder), 'utf8'),
);

function graphOf(text: string): ChoiceGraph {
  const read = readSerialized(text);
  if (read.kind === 'err') throw new Error(JSON.stringify(read.error));
  const choices = choicesOfSerialized(read.value);
  if (choices.kind === 'err') throw new Error(JSON.stringify(choices.error));
  return choices.value.graph;
}

export function publishedGraph(file: string): ChoiceGraph {
  return graphOf(gunzipSync(readFileSync(new URL(`${file}.gz`, folder))).toString('utf8'));
}
