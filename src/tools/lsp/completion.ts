/**
 * Proposes names and keywords. The statement at the cursor rarely parses, so its context comes from
 * its tokens, and the names come from the rest of the program.
 */

import type { Span } from '../../base/source.ts';
import { builtinNames, isBuiltin } from '../../language/ir/builtins.ts';
import type { Name, RoleItem } from '../../language/syntax/ast.ts';
import { resolved, typeNameOf } from '../../language/syntax/check/unification.ts';
import {
  aggregateWords,
  expressionWords,
  itemWords,
  reservedWords,
  statementWords,
} from '../../language/syntax/parse/keywords.ts';
import { lex } from '../../language/syntax/parse/lexer.ts';
import { flagNames } from '../../language/syntax/parse/parser.ts';
import { entryWords } from '../../language/syntax/parse/specification.ts';
import { typeConstructors } from '../../language/syntax/parse/type.ts';
import { builtinText, declarationOf } from './hover.ts';
import { type Model, modelOf, type Namespace, namespaceAt } from './model.ts';
import { type Definition, type Kind, membersOf, namesOf } from './names.ts';
import { roleAt, wordAt } from './navigation.ts';

/** A proposal. The editor filters them by what has been typed. */
export interface Completion {
  readonly label: string;
  readonly kind: Kind | 'keyword';
  readonly detail?: string;
}

/** Returns the proposals for the word at the cursor. */
export function completionsAt(model: Model, offset: number): readonly Completion[] {
  const { text } = model.source;
  const word = wordAt(text, offset);
  const line = text.slice(text.slice(0, word.start).lastIndexOf('\n') + 1, word.start);
  if (endsInCommentOrString(line) || /\d/.test(text.charAt(word.start))) return [];
  if (line.endsWith('.')) return proposed(model, membersAfter(model, word.start - 1));

  // Without a word at the cursor, the parser would take the next clause for the rest of this one.
  const filled = replaced(model, word, 'x');
  const role = roleAt(filled, word.start);
  const { before, after } = statementAround(filled, word.start, role);
  // After an operator or a comma, a new line continues the statement.
  const followsOperator = /^[^\w)\]}"]/.test(before.at(-1) ?? '');
  const startsLine = line.trim() === '' && !followsOperator;
  if (role !== undefined)
    return proposalsBetween(filled, word.start, startsLine ? [] : before, after);
  const isInLog = namespaceAt(filled, word.start).log !== null;
  const startsItem = before.length === 0 || (startsLine && line === (isInLog ? '  ' : ''));
  return startsItem ? keywords(itemWords) : proposalsBetween(filled, word.start, before, after);
}

/** A name that is appended to a comment or an open string does not become a token. */
function endsInCommentOrString(line: string): boolean {
  // The last token marks the end of the text.
  const lastWordStart = lex(`${line} x`, 0).starts.at(-2);
  return lastWordStart !== line.length + 1;
}

/** Returns the proposals for a word between the other tokens of its statement. */
function proposalsBetween(
  model: Model,
  offset: number,
  before: readonly string[],
  after: readonly string[],
): readonly Completion[] {
  const first = before[0] ?? '';
  const previous = before.at(-1) ?? '';
  const namespace = namespaceAt(model, offset);
  const role = roleAt(model, offset);
  const visible = visibleIn(model, namespace, role);
  const named = (...kinds: Kind[]): readonly Completion[] => {
    const names = visible.filter(({ kind }) => kinds.includes(kind)).map(({ name }) => name);
    return proposed(model, names);
  };
  if (before.length === 0) return [...named('relation', 'channel'), ...keywords(statementWords)];
  if (previous === 'persist' || previous === 'init') return named('relation');
  if (before.length === 1 && reservedWords.has(first)) {
    return previous === 'durable' ? keywords(['relation']) : [];
  }
  // The roles of a channel follow the `) :` after its columns, and its `->`.
  const isEndpoint = first === 'channel' && /(\) :|->)$/.test(before.slice(-2).join(' '));
  const isReceiver = first === 'workload' && ['to', 'any'].includes(previous);
  if (isEndpoint || isReceiver || (first === 'role' && previous === 'of')) return named('role');
  if (isTypeNext(before)) {
    const builtIn = ['int', 'bool', 'string', 'or', ...typeConstructors.keys()];
    return [...named('type', 'lattice', 'role'), ...keywords(builtIn)];
  }
  const fields = ['{', ','].includes(previous) ? membersOf(namespace, openRecord(before)) : [];
  if (fields.length > 0) return proposed(model, fields);
  const variables = variablesIn([...before, '', ...after], visible);
  if (['relation', 'durable', 'channel'].includes(first)) {
    return [...variables, ...keywords(['key', 'fd', ...(role ? [] : ['by', ...flagNames])])];
  }
  if (first === 'workload') return [...named('channel'), ...keywords([...entryWords, 'until'])];
  return [
    ...variables,
    ...named('relation', 'static', 'timer', 'channel', 'role'),
    ...named('parameter', 'function', 'variant', 'type'),
    ...builtinNames.map(
      (label) => ({ label, kind: 'function', detail: builtinText(label) }) as const,
    ),
    ...keywords([...expressionWords, ...aggregateWords].filter((word) => !isBuiltin(word))),
  ];
}

function replaced({ source }: Model, { start, end }: Span, text: string): Model {
  return modelOf({ ...source, text: source.text.slice(0, start) + text + source.text.slice(end) });
}

function keywords(words: readonly string[]): readonly Completion[] {
  return words.map((label) => ({ label, kind: 'keyword' }));
}

function proposed(model: Model, names: readonly Name[]): readonly Completion[] {
  const definitions = names.flatMap((name) => namesOf(model).definitions.get(name) ?? []);
  return definitions.map((definition) => ({
    label: definition.name.text,
    kind: definition.kind,
    detail: declarationOf(model, definition),
  }));
}

/** Returns the declarations that a role can use, or all of them outside roles. */
function visibleIn(
  model: Model,
  namespace: Namespace,
  role: RoleItem | undefined,
): readonly Definition[] {
  return [...namesOf(model).definitions.values()].filter(({ kind, name, parent }) => {
    if (kind === 'variable' || kind === 'column' || kind === 'field') return false;
    if (namespaceAt(model, name.span.start) !== namespace) return false;
    if (role === undefined || kind === 'variant') return true;
    const channel = kind === 'channel' ? namespace.scope.channels.get(name.text) : undefined;
    if (channel === undefined) return parent === null || parent === role.name;
    const { from, to } = channel;
    return to.text === role.name.text || [role.name.text, role.of?.text].includes(from.text);
  });
}

/** Returns the tokens of the statement or item around the one-letter word at `start`. */
function statementAround(
  model: Model,
  start: number,
  role: RoleItem | undefined,
): { readonly before: readonly string[]; readonly after: readonly string[] } {
  const { text } = model.source;
  const spans = (role?.statements ?? namespaceAt(model, start).items).map(({ span }) => span);
  const end = start + 1;
  // The word may continue the last statement on its line. Otherwise it follows that statement.
  const last = spans.findLast((span) => span.start <= start);
  const isContinued = last !== undefined && /^([ \t]*|\s*,\s*)$/.test(text.slice(last.end, start));
  const from = (isContinued ? last.start : last?.end) ?? role?.header.end ?? 0;
  const next = spans.find((span) => span.start >= end)?.start ?? role?.span.end ?? text.length;
  const words = (from: number, to: number): readonly string[] => {
    const { starts, ends } = lex(text.slice(0, to), from);
    return starts.slice(0, -1).map((offset, index) => text.slice(offset, ends[index]));
  };
  return { before: words(from, start), after: words(end, next) };
}

/** Returns true if the tokens are the start of a declaration, and a type comes next. */
function isTypeNext(tokens: readonly string[]): boolean {
  const [first = ''] = tokens;
  if (first === 'type' && !tokens.includes('{')) return tokens.includes('=');
  const declares = ['relation', 'durable', 'static', 'channel', 'function', 'lattice', 'type'];
  if (!declares.includes(first) || (first !== 'type' && tokens.includes('='))) return false;
  // A type continues after its `:` for as long as it has an open bracket.
  const type = tokens.slice(tokens.lastIndexOf(':') + 1);
  let depth = 0;
  for (const token of type) {
    if (token === '(' || token === '<') depth++;
    else if (token === ')' || token === '>') depth--;
    if (depth < 0 || (depth === 0 && token === ',')) return false;
  }
  return tokens.includes(':') && (type.length === 0 || depth > 0);
}

/** Returns the name before the innermost open bracket, if that is a brace. */
function openRecord(tokens: readonly string[]): string | undefined {
  const open: number[] = [];
  for (const [index, token] of tokens.entries()) {
    if ('([{'.includes(token)) open.push(index);
    else if (')]}'.includes(token)) open.pop();
  }
  const index = open.at(-1) ?? -1;
  // An earlier brace belongs to a declaration, as in `type Entry {`.
  return tokens[index] === '{' && index > 2 ? tokens[index - 1] : undefined;
}

/** Returns the names among the tokens that can only be variables or columns. */
function variablesIn(tokens: readonly string[], visible: readonly Definition[]): Completion[] {
  const constants = ['parameter', 'variant', 'type', 'invariant', 'lemma'];
  const taken = new Set(
    visible.filter(({ kind }) => constants.includes(kind)).map(({ name }) => name.text),
  );
  const names = tokens.filter((token, index) => {
    const [previous, next = ''] = [tokens[index - 1], tokens[index + 1]];
    const isCalled = previous !== '@' && (next === '(' || next === '@');
    const isAggregate = next === '<' && aggregateWords.has(token);
    const isName = /^(?!_$)[A-Za-z_]/.test(token) && !reservedWords.has(token) && !taken.has(token);
    return isName && !isCalled && !isAggregate && previous !== '.';
  });
  return [...new Set(names)].map((label) => ({ label, kind: 'variable' }));
}

/** Returns the fields or variants that may follow the `.` at `dot`. */
function membersAfter(model: Model, dot: number): readonly Name[] {
  const { text } = model.source;
  const operand = text.slice(wordAt(text, dot).start, dot);
  if (/^\d/.test(operand)) return [];
  const namespace = namespaceAt(model, dot);
  if (namespace.scope.types.has(operand)) return membersOf(namespace, operand);
  // The operand has a type only if its statement parses, so try to finish the statement.
  const { end } = wordAt(text, dot + 1);
  for (const closers of ['', ')', '))', '})']) {
    const type = replaced(model, { start: dot + 1, end }, `x${closers}`).typeAt(dot);
    if (type !== undefined && resolved(type).kind !== 'hole') {
      return membersOf(namespace, typeNameOf(type));
    }
  }
  const all = [...namesOf(model).definitions.values()];
  return all.filter(({ kind }) => kind === 'field').map(({ name }) => name);
}
