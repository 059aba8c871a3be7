/**
 * Writes the explorer as one HTML text, with its script, its style and its data.
 *
 * This module must stay three folders below the package root, at the depth of the bundled chunks in
 * `dist/src/shared/chunks`, so that the path of the page's bundle is valid in both layouts.
 */

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { ExplorerDocument, PlaygroundFiles } from './document.ts';

/** `playground` is given only for a page that is served. */
export function pageText(
  document: ExplorerDocument,
  playground: PlaygroundFiles | null = null,
): string {
  const asset = (extension: string): string =>
    readFileSync(new URL(`../../tools/explorer/page.${extension}`, import.meta.url), 'utf8');
  // The HTML parser would replace a raw null character, and treats `<!--` in a script specially.
  const script = asset('js').replaceAll('\0', '\\x00').replaceAll('<!--', '\\x3c!--');
  // Only this script may run, and nothing may be loaded. Graphviz is WebAssembly.
  const policy = [
    "default-src 'none'",
    `script-src 'sha256-${createHash('sha256').update(script).digest('base64')}' 'wasm-unsafe-eval'`,
    "style-src 'unsafe-inline'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    ...(playground === null ? [] : ["connect-src 'self'"]),
  ];
  // Without `<`, no text of a program can end the element.
  const data = JSON.stringify({ document, playground }).replaceAll('<', '\\u003c');
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="referrer" content="no-referrer">
<meta http-equiv="Content-Security-Policy" content="${policy.join('; ')}">
<link rel="icon" href="data:,">
<title>compart</title>
<style>${asset('css')}</style>
</head>
<body>
<div id="page"><p class="notice">The explorer is starting. It needs JavaScript and a complete file.</p></div>
<script type="application/json" id="data">${data}</script>
<script type="module">${script}</script>
</body>
</html>
`;
}
