/** The lines that `sim` and `verify` print about their runs with the directory and the controller. */

import { sum } from '../../../base/collections.ts';
import { counted, grouped } from '../../../base/counted.ts';
import type { MoveSimulation } from '../../../service/simulate/moves.ts';
import type { Tone } from './common.ts';

/** Returns the first run that has found a defect. */
export function failedMoves(runs: readonly MoveSimulation[]): MoveSimulation | undefined {
  return runs.find(({ problem }) => problem !== null);
}

/** Adds the runs to a JSON document. One that has found a defect decides its verdict. */
export function withMoves<T extends { readonly verdict: string }>(
  document: T,
  moves: readonly MoveSimulation[],
): T {
  if (moves.length === 0) return document;
  return { ...document, verdict: failedMoves(moves)?.verdict ?? document.verdict, moves };
}

export function movesConclusion({
  verdict,
}: MoveSimulation): [tag: string, tone: Tone, sentence: string] {
  const what = {
    violated: 'produced a history that is not linearizable',
    stalls: 'stopped making progress',
  }[verdict as string];
  return [verdict, 'bad', `The plan ${what ?? 'failed'} while \`apply\` replaced its groups.`];
}

export function movesTexts(runs: readonly MoveSimulation[]): readonly string[] {
  if (runs.length === 0) return [];
  const total = (field: 'moves' | 'faults' | 'issued' | 'answered'): number =>
    sum(runs.map((run) => run[field]));
  const changes = runs.some(({ verdict }) => verdict === 'unfinished') ? ', interrupted' : '';
  const failed = failedMoves(runs);
  return [
    `${counted(runs.length, 'run')} with the directory and the controller${changes}: ${counted(total('moves'), 'move')}, ${counted(total('faults'), 'fault')}`,
    `${grouped(total('answered'))} of ${counted(total('issued'), 'command')} answered; ${historyText(runs)}`,
    ...(failed === undefined ? [] : [`seed ${failed.seed}: ${failed.problem}`]),
  ];
}

function historyText(runs: readonly MoveSimulation[]): string {
  const checks = runs.map(({ linearizable }) => linearizable);
  if (checks.some((check) => check?.kind === 'violated')) return 'not linearizable';
  const open = checks.find((check) => check?.kind !== 'linearizable');
  if (open === undefined) return 'linearizable';
  return `the answers are not checked: ${open?.problem ?? 'the program has no `history`'}`;
}
