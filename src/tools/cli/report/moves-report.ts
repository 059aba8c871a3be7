/** The lines that `sim` and `verify` print about their runs with the directory and the controller. */

import { sum } from '../../../base/collections.ts';
import { counted, grouped } from '../../../base/counted.ts';
import type { MoveSimulation } from '../../../service/simulate/moves.ts';
import type { Tone } from './common.ts';

/** Returns the first run that has found a defect. */
export function failedMoves(runs: readonly MoveSimulation[]): MoveSimulation | undefined {
  return runs.find(({ problem }) => problem !== null);
}

/** Returns the run that decides the verdict: a failed one, or else any that would make `ok` untrue. */
export function decisiveMoves(
  runs: readonly MoveSimulation[],
  verdict: string,
): MoveSimulation | undefined {
  return failedMoves(runs) ?? runs.find((run) => verdict === 'ok' && run.verdict !== 'ok');
}

/** Adds the runs to a JSON document. */
export function withMoves<T extends { readonly verdict: string }>(
  document: T,
  moves: readonly MoveSimulation[],
): T {
  if (moves.length === 0) return document;
  return {
    ...document,
    verdict: decisiveMoves(moves, document.verdict)?.verdict ?? document.verdict,
    moves,
  };
}

const outcomes: Readonly<Record<MoveSimulation['verdict'], readonly [Tone, string]>> = {
  ok: ['good', 'answered every command'],
  violated: ['bad', 'produced a history that is not linearizable'],
  failed: ['bad', 'failed'],
  stalls: ['bad', 'stopped making progress'],
  unanswered: ['undecided', 'lost messages, and left commands unanswered,'],
  unfinished: ['undecided', 'was interrupted'],
};

export function movesConclusion({
  verdict,
}: MoveSimulation): [tag: string, tone: Tone, sentence: string] {
  const [tone, what] = outcomes[verdict];
  return [verdict, tone, `The plan ${what} while \`apply\` replaced its groups.`];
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
  const open = checks.filter((check) => check?.kind !== 'linearizable');
  if (open.length === 0) return 'linearizable';
  const why = open[0]?.problem ?? 'the program has no `history`';
  if (open.length === runs.length) return `the answers are not checked: ${why}`;
  return `linearizable, but ${open.length} not checked: ${why}`;
}
