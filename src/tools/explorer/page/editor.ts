/** The playground's editor: CodeMirror, with the compiler's lexer for colours. */

import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { linter, lintGutter, type Diagnostic as Marker } from '@codemirror/lint';
import { Decoration, EditorView, keymap, lineNumbers } from '@codemirror/view';
import { highlights } from './text.tsx';

/** Typing faster than this, in milliseconds per key, postpones the check. */
const checkDelayMs = 30;

const colours = EditorView.decorations.compute(['doc'], ({ doc }) =>
  Decoration.set(
    highlights(doc.toString()).map(({ start, end, style }) =>
      Decoration.mark({ class: style }).range(start, end),
    ),
  ),
);

export function createEditor(
  parent: Element,
  text: string,
  check: (text: string) => readonly Marker[],
): EditorView {
  return new EditorView({
    parent,
    doc: text,
    extensions: [
      lineNumbers(),
      history(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      colours,
      linter(({ state }) => check(state.doc.toString()), { delay: checkDelayMs }),
      lintGutter(),
      EditorView.contentAttributes.of({ 'aria-label': 'Program', tabindex: '0' }),
    ],
  });
}
