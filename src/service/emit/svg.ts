/** Renders diagrams as SVG. Graphviz runs as WebAssembly, so it need not be installed. */

import { Graphviz } from '@hpcc-js/wasm-graphviz';
import type { Diagram } from './diagram.ts';
import { diagramFont, printDot } from './dot.ts';

/** The viewer's font list: one as wide as the layout font first, then narrower ones. */
const viewerFonts = `Verdana,${diagramFont},Helvetica,Arial,sans-serif`;

export async function drawSvg(diagram: Diagram): Promise<string> {
  const graphviz = await Graphviz.load();
  const svg = graphviz.dot(printDot(diagram));
  return svg.replaceAll(`font-family="${diagramFont}"`, `font-family="${viewerFonts}"`);
}
