/** A program with every kind of name, and helpers for the tests of the language server. */

import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { sortedBy } from '../../../src/base/order.ts';
import { type Model, modelOf } from '../../../src/tools/lsp/model.ts';
import type { Edit } from '../../../src/tools/lsp/rename.ts';

export const sample: string = `param f = 1
param quorum = f + 1 // A majority.

type Slot = int
type Entry = { term: int, cmd: string }
type Vote = { term: int, yes: bool }
enum Status { Stale, Current }
enum Age { Old, Current }

// True if x<y.
function below(x: int, f: int): bool = x < f
lattice Top(a: int, b: int) = max(a, b)

role client external
role server[quorum] {
  relation log(s: Slot, e: Entry) key (s)
  relation votes(v: Vote, t: Top)
  static limit(n: int) { (quorum) }
  timer beat every quorum
  init votes({term: 0, yes: true}, 0)

  log(s, Entry {term, cmd}) :- append(_, s, term, cmd)
  persist log(s, _) until beat(), limit(n), below(s, n)
  newest(max<e.term>) :- log(_, e)
  fresh(s) :- ask(_, s), !log(s, _)
  sizes(s, count<e> default 0 over fresh(s)) :- log(s, e)
  status@c(s, Current) :~ ask(c, s), log(s, Entry {term}), newest(term), sizes(s, _)
  status@c(s, Status.Stale) :~ ask(c, s), votes(v, _), next = v.term + 1, next in [s]
  copy@p(s) :~ after quorum since log(s, _), backup(p)
}
role backup[2] parts 2 {
  fresh(s) :- copy(s)
  idle(s) :- fresh(s)
  persist idle
}

channel append(c: client, s: Slot, term: int, cmd: string): client -> server
channel ask(c: client, s: Slot): client -> server reliable ordered
channel status(s: Slot, is: Status): server -> client fd (s -> is)
channel copy(s: Slot): server -> backup by (s)

invariant positive: fresh(s) => s >= 0
lemma few: newest(t) => k < t where k = count<p>: idle@p(_)

history register {
  write append(_, s, _, cmd) -> status(s, _) key s value cmd
}

workload {
  issue ask(me, id) to server until status(id, Stale)
  issue ask(me, below(3)) to any server until status(_, _) weight 2
}
`;

/** Loads a text in which `§` marks the cursor. */
export function atCursor(marked: string): [Model, number] {
  if (!marked.includes('§')) throw new Error('the text has no cursor');
  return [modelOf({ name: 'main.ir', text: marked.replace('§', '') }), marked.indexOf('§')];
}

/** Loads the sample with the cursor in the first match of a marked excerpt. */
export function inSample(excerpt: string, text: string = sample): [Model, number] {
  return atCursor(text.replace(excerpt.replace('§', ''), excerpt));
}

/** Applies edits that are all in one file. */
export function edited(text: string, edits: readonly Edit[]): string {
  return sortedBy(edits, ({ span }) => -span.start).reduce(
    (whole, { span, text }) => whole.slice(0, span.start) + text + whole.slice(span.end),
    text,
  );
}

/** Writes files into a new temporary folder, and returns that folder. */
export function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'lsp é-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

/** A program that imports a library and a file of lemmas. */
export const project: Readonly<Record<'main.ir' | 'common.ir' | 'lemmas/main.ir', string>> = {
  'main.ir': `import "common.ir"
import "lemmas/main.ir"

role client external
role server {
  seen(r.id) :- ask(r), r.id < limit
  persist seen
  done@(r.from)(r.id) :~ ask(r), seen(r.id)
}

channel ask(r: Request): client -> server
channel done(id: int): server -> client
`,
  'common.ir': '// The largest id.\nparam limit = 9\ntype Request = { from: client, id: int }\n',
  'lemmas/main.ir': 'lemma small: seen(id) => id < limit\n',
};
