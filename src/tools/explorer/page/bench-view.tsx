/** A benchmark: latency against throughput, and the predicted beside the measured load of each role. */

import { microseconds, rate } from '../../../base/figures.ts';
import {
  type BenchDocument,
  historyText,
  verdictSentence,
} from '../../../service/measure/bench-document.ts';
import { roleTimes } from '../../../service/measure/comparison.ts';
import { latencyChart, roleChart, sidesOf } from '../bench-charts.ts';
import { Chart } from './chart.tsx';
import { TableHead } from './controls.tsx';
import { Notice } from './text.tsx';

export function BenchView({ bench }: { bench: BenchDocument | null }) {
  if (bench === null) {
    const how = 'Run `optimize bench latest`, and then `optimize explore latest`.';
    return <Notice text={`This plan has not been measured. ${how}`} />;
  }
  const { verdict, measured } = bench;
  const sides = sidesOf(bench);
  const tone = { faster: 'good', slower: 'bad', same: '', inconclusive: '' }[verdict];
  const table = (heads: readonly string[], rows: readonly (readonly string[])[]) => (
    <table class="figures">
      <TableHead titles={heads} />
      <tbody>
        {rows.map((cells) => (
          <tr>
            {cells.map((cell) => (
              <td>{cell}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
  return (
    <>
      <p class="lead">
        <span class={`tag ${tone}`}>{verdict}</span> {verdictSentence(bench)} The prediction was{' '}
        {bench.ratio.predicted.toFixed(2)}x.
      </p>
      <div class="pair">
        <section class="panel" aria-label="Latency">
          <h2>Latency under rising load</h2>
          <Chart label="Median latency against throughput" options={latencyChart(bench)} />
          <p class="faint">Rates are scaled to one core per process. Rings are single rounds.</p>
          {table(
            ['Capacity', 'Predicted', 'Measured'],
            sides.map(([side, each]) => [
              side,
              rate(each.predicted.throughput),
              rate(each.measured.capacity),
            ]),
          )}
          {[
            ...sides.map(([side, each]) => `${side}: ${historyText(each.history)}`),
            ...measured.obstacles,
            ...measured.notes,
          ].map((text) => (
            <p class="faint">{text}</p>
          ))}
        </section>
        <section class="panel" aria-label="Load">
          <h2>The busiest process of each role</h2>
          <Chart label="CPU time per command of each role" options={roleChart(bench)} />
          <p class="faint">Bars are measured, and ticks are predicted.</p>
          {table(
            ['CPU time per command', 'Predicted', 'Measured'],
            sides.flatMap(([side, each]) =>
              [...roleTimes(each.measured)].map(([role, time]) => [
                `${side}: ${role}`,
                microseconds(each.predicted.roles[role] ?? 0),
                microseconds(time),
              ]),
            ),
          )}
        </section>
      </div>
    </>
  );
}
