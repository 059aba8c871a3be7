/** Mounts a chart of Observable Plot. */

import * as Plot from '@observablehq/plot';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useWidth } from './graph.tsx';

/** `label` describes the chart. A table beside it should have its data. */
export function Chart({ label, options }: { label: string; options: Plot.PlotOptions }) {
  const frame = useRef<HTMLDivElement>(null);
  const width = useWidth(frame);
  useLayoutEffect(() => {
    if (width === 0) return;
    const style = { fontSize: '12px', background: 'none' };
    const chart = Plot.plot({ width, height: 340, marginBottom: 45, style, ...options });
    // Plot names its groups, which only confuses a screen reader that is told of one image.
    for (const each of chart.querySelectorAll('[aria-label]')) each.removeAttribute('aria-label');
    frame.current?.replaceChildren(chart);
  }, [width, options]);
  return <div class="chart" ref={frame} role="img" aria-label={label} />;
}
