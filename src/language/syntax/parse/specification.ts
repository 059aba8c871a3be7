/** Parses invariants, eventual properties, lemmas, the history and the workload. */

import { quotedList } from '../../../base/quoted.ts';
import { nearestName } from '../../../base/suggest.ts';
import type { Counted } from '../../ir/program.ts';
import type {
  HistoryItem,
  InvariantItem,
  Name,
  SurfaceOperation,
  WorkloadEntry,
  WorkloadItem,
} from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import { parseAggregated, parseAtom, parseBody } from './clause.ts';
import type { Cursor } from './cursor.ts';
import { isItemStart } from './lookahead.ts';
import { parseColumns } from './type.ts';

export function parseInvariant(c: Cursor): InvariantItem | null {
  const start = c.start();
  const assumed = c.isWord('assume') && ({ isAssumed: true } as const);
  const kind = assumed || c.isWord('lemma') ? 'lemma' : 'invariant';
  const isEventual = c.isWord('eventually');
  c.advance();
  const noun = isEventual ? 'a property' : 'an invariant';
  const name = c.declaredName(kind === 'lemma' ? 'a lemma' : noun);
  if (name === null) return null;
  let scope: InvariantItem['scope'] = 'ever';
  if (isEventual) scope = 'eventually';
  else if (c.acceptWord('now')) scope = 'now';
  if (!c.expect(':', '`:` or `now`')) return null;
  const body = parseBody(c, kind);
  if (body === null || !c.expect('=>', '`,` or `=>`')) return null;
  const conclusion = parseBody(c, kind);
  if (conclusion === null) return null;
  const item = { kind, name, scope, body, conclusion, ...assumed } as const;
  if (kind === 'invariant') return { ...item, span: c.spanFrom(start) };
  const counted = c.acceptWord('where') ? parseCounted(c) : undefined;
  const uses = counted !== null && c.acceptWord('by') ? parseUses(c) : undefined;
  if (counted === null || uses === null) return null;
  return { ...item, ...(counted && { counted }), ...(uses && { uses }), span: c.spanFrom(start) };
}

/** Parses `(a, b)`, which follows `by`. */
function parseUses(c: Cursor): readonly Name[] | null {
  if (!c.expect('(')) return null;
  const names: Name[] = [];
  if (c.accept(')')) return names;
  do {
    const name = c.name('a lemma');
    if (name === null) return null;
    names.push(name);
  } while (c.accept(','));
  return c.expect(')', '`,` or `)`') ? names : null;
}

/** Parses `ghost r(x: int) of role: body` as the lemma `body => r(x)`. */
export function parseGhost(c: Cursor): InvariantItem | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a ghost relation');
  const columns = name && parseColumns(c);
  if (name === null || columns === null) return null;
  const spanned = <T extends object>(node: T): T => c.withSpan(node, name.span.start);
  const args = columns.map((each) => spanned({ kind: 'variable', name: each.name.text } as const));
  const atom = spanned({ relation: name.text, args, at: null });
  const conclusion = [spanned({ kind: 'atom', atom } as const)];
  const role = c.expectWord('of') ? c.name('a role') : null;
  const body = role !== null && c.expect(':') ? parseBody(c, 'lemma') : null;
  if (role === null || body === null) return null;
  const ghost = { role, columns };
  return { kind: 'lemma', name, scope: 'now', body, conclusion, ghost, span: c.spanFrom(start) };
}

/** Parses `n = count<a>: body`, which follows `where`. */
function parseCounted(c: Cursor): Counted | null {
  const variable = c.name('a variable');
  if (variable === null || !c.expect('=')) return null;
  if (!c.isWord('count') || c.kind(1) !== '<') return c.unexpected('`count<..>`');
  const of = parseAggregated(c);
  if (of === null || !c.expect(':')) return null;
  const body = parseBody(c, 'lemma');
  return body && c.withSpan({ variable: variable.text, of, body }, variable.span.start);
}

export function parseHistory(c: Cursor): HistoryItem | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a history');
  const opened = c.currentSpan();
  if (name === null || !c.expect('{')) return null;
  const header = c.spanFrom(start);
  const operations: SurfaceOperation[] = [];
  while (!c.accept('}')) {
    if (endsBlock(c)) return unclosed(c, `the block of history \`${name.text}\``, opened);
    const operation = parseOperation(c);
    if (operation === null) return null;
    operations.push(operation);
  }
  return { kind: 'history', name, operations, header, span: c.spanFrom(start) };
}

function parseOperation(c: Cursor): SurfaceOperation | null {
  const start = c.start();
  if (!c.isWord('read') && !c.isWord('write')) return c.unexpected('`read` or `write`');
  const kind = c.word() === 'read' ? 'read' : 'write';
  c.advance();
  const call = parseAtom(c, 'the channel of the call');
  if (call === null || !c.expect('->')) return null;
  const reply = parseAtom(c, 'the channel of the reply');
  if (reply === null || !c.expectWord('key')) return null;
  const key = c.name('the variable that holds the key');
  if (key === null || !c.expectWord('value')) return null;
  const value = c.name('the variable that holds the value');
  if (value === null) return null;
  return { kind, call, reply, key, value, span: c.spanFrom(start) };
}

/** Keywords that start an entry of the workload. */
export const entryWords = ['issue', 'keys', 'clients', 'retry'] as const;

export function parseWorkload(c: Cursor): WorkloadItem | null {
  const start = c.start();
  c.advance();
  const opened = c.currentSpan();
  if (!c.expect('{')) return null;
  const header = c.spanFrom(start);
  const entries: WorkloadEntry[] = [];
  while (!c.accept('}')) {
    if (endsBlock(c)) return unclosed(c, 'the block of the workload', opened);
    const entry = parseEntry(c);
    if (entry !== null) entries.push(entry);
    else skipToEntry(c);
  }
  return { kind: 'workload', entries, header, span: c.spanFrom(start) };
}

function parseEntry(c: Cursor): WorkloadEntry | null {
  const start = c.start();
  const word = c.word();
  if (c.acceptWord('issue')) return parseIssue(c, start);
  if (word === 'keys' || word === 'clients' || word === 'retry') {
    c.advance();
    const value = parseInteger(c);
    if (value === null) return null;
    if (word !== 'keys' || !c.acceptWord('zipf'))
      return { kind: word, value, span: c.spanFrom(start) };
    const zipf = c.decimal('the exponent of the distribution');
    return zipf === null ? null : { kind: word, value, zipf, span: c.spanFrom(start) };
  }
  if (word === 'zipf') return c.unexpected('a workload entry', 'write `keys 100 zipf 0.99`');
  if (c.kind() !== 'name') return c.unexpected('a workload entry');
  const nearest = nearestName(word, entryWords) ?? null;
  const known = quotedList(entryWords);
  return c.report(syntaxMessages.report('IR0116', c.currentSpan(), { word, nearest, known }));
}

function parseIssue(c: Cursor, start: number): WorkloadEntry | null {
  const send = parseAtom(c, 'the channel of the command');
  if (send === null || !c.expectWord('to')) return null;
  // In `to any until ..`, the role is named `any`.
  const toAny = !c.isWord('until', 1) && c.acceptWord('any');
  const to = c.name('the role that receives the command');
  if (to === null || !c.expectWord('until')) return null;
  const until = parseAtom(c, 'the channel of the reply');
  if (until === null) return null;
  const weight = c.acceptWord('weight') ? parseInteger(c) : undefined;
  if (weight === null) return null;
  return { kind: 'issue', send, to, toAny, until, weight: weight ?? null, span: c.spanFrom(start) };
}

function parseInteger(c: Cursor): number | null {
  const value = Number(c.word());
  return c.expect('int', 'an integer') ? value : null;
}

function skipToEntry(c: Cursor): void {
  while (!endsBlock(c) && c.kind() !== '}') {
    c.advance();
    if (c.kind() === 'name' && entryWords.some((word) => word === c.word())) return;
  }
}

function endsBlock(c: Cursor): boolean {
  return c.kind() === 'end' || isItemStart(c);
}

function unclosed(
  c: Cursor,
  what: string,
  opened: { readonly start: number; readonly end: number },
): null {
  return c.report(syntaxMessages.report('IR0102', c.currentSpan(), { what, opened, closer: '}' }));
}
