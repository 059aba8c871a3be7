/**
 * A recursive-descent parser for top-level declarations. After an error it resumes at the next
 * declaration or clause, so that one run reports all errors.
 */

import type { Source, Span } from '../../../base/source.ts';
import { nearestName } from '../../../base/suggest.ts';
import type {
  Ast,
  ChannelItem,
  FlagName,
  FunctionItem,
  ImportItem,
  Item,
  LatticeItem,
  LogItem,
  Name,
  ParameterItem,
  ReplicateItem,
  RoleItem,
  TypeItem,
} from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import { Cursor } from './cursor.ts';
import { close, parseExpression, parseExpressions } from './expression.ts';
import { itemWords } from './keywords.ts';
import { decodeString, lex } from './lexer.ts';
import { isItemStart } from './lookahead.ts';
import { methodIn } from './method.ts';
import { parseGhost, parseHistory, parseInvariant, parseWorkload } from './specification.ts';
import { parseStatements } from './statement.ts';
import {
  atDependency,
  parseColumn,
  parseColumns,
  parseDependencies,
  parseDependency,
  parseType,
  parseTypeDefinition,
  parseVariants,
} from './type.ts';

/**
 * Parses a source text, or one `file` of a linked text. Always returns a tree, with the parts that
 * parsed and the diagnostics for the rest.
 */
export function parse(source: Source, file: Span = { start: 0, end: source.text.length }): Ast {
  const text = source.text.slice(0, file.end);
  const tokens = lex(text, file.start);
  const c = new Cursor(text, tokens);
  const items = parseItems(c, 'end');
  return {
    items,
    spans: c.spans,
    comments: tokens.comments,
    unparsedNames: c.unparsedNames,
    diagnostics: [...tokens.diagnostics, ...c.diagnostics],
  };
}

/** Parses declarations up to the end of the file, or up to the `}` of a log. */
function parseItems(c: Cursor, closer: 'end' | '}'): readonly Item[] {
  const items: Item[] = [];
  while (c.kind() !== 'end' && c.kind() !== closer) {
    const before = c.index;
    const declared = c.kind(1) === 'name' ? c.word(1) : null;
    const item = parseItem(c);
    if (item !== null) {
      items.push(item);
      continue;
    }
    if (declared !== null) c.unparsedNames.add(declared);
    if (c.index === before) c.advance();
    c.nesting = 0;
    c.skipToItem(before);
  }
  return items;
}

function parseItem(c: Cursor): Item | null {
  if (!isItemStart(c)) return strayItem(c);
  switch (c.word()) {
    case 'import':
      return parseImport(c);
    case 'param':
      return parseParameter(c);
    case 'type':
    case 'enum':
      return parseTypeItem(c);
    case 'function':
      return parseFunction(c);
    case 'lattice':
      return parseLattice(c);
    case 'role':
      return parseRole(c);
    case 'log':
      return parseLog(c);
    case 'replicate':
      return parseReplicate(c);
    case 'channel':
      return parseChannel(c);
    case 'invariant':
    case 'eventually':
    case 'lemma':
    case 'assume':
      return parseInvariant(c);
    case 'ghost':
      return parseGhost(c);
    case 'history':
      return parseHistory(c);
    default:
      return parseWorkload(c);
  }
}

/** Reports a top-level token that does not start a declaration. */
function strayItem(c: Cursor): null {
  if (c.atClause()) {
    return c.report(syntaxMessages.report('IR0106', c.currentSpan(), { relation: c.word() }));
  }
  if (c.kind() === ';')
    return c.report(syntaxMessages.report('IR0109', c.currentSpan(), { found: ';' }));
  if (c.kind() !== 'name') return c.unexpected('a declaration');
  const found = c.word();
  const isItemWord = itemWords.some((word) => word === found);
  if (isItemWord) {
    c.advance();
    if (found === 'import') return c.unexpected('a path in quotes', 'write `import "common.ir"`');
    if (found === 'enum') return c.unexpected('a name and `{`', 'write `enum Name { A, B }`');
    if (found === 'log') return c.unexpected('a name and `<`', 'write `log name<T> { .. }`');
    if (found === 'replicate') return c.unexpected('`all`', 'write `replicate all by paxos`');
    if (found === 'eventually') {
      return c.unexpected('a name and `:`', 'write `eventually name: body => conclusion`');
    }
    return found === 'workload' ? c.unexpected('`{`') : c.unexpected(`the name of a ${found}`);
  }
  const nearest = nearestName(found, itemWords) ?? null;
  return c.report(syntaxMessages.report('IR0114', c.currentSpan(), { found, nearest }));
}

function parseImport(c: Cursor): ImportItem {
  const start = c.start();
  c.advance();
  return { kind: 'import', path: parseQuoted(c), span: c.spanFrom(start) };
}

function parseQuoted(c: Cursor): Name {
  const quoted = { text: decodeString(c.word()) ?? '', span: c.currentSpan() };
  c.advance();
  return quoted;
}

/** Parses a word that a string follows, and returns the string. Returns null at anything else. */
function acceptQuoted(c: Cursor, word: string): Name | null {
  return c.kind(1) === 'string' && c.acceptWord(word) ? parseQuoted(c) : null;
}

function parseParameter(c: Cursor): ParameterItem | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a parameter');
  if (name === null || !c.expect('=')) return null;
  const definition = parseExpression(c);
  return definition && { kind: 'parameter', name, definition, span: c.spanFrom(start) };
}

function parseTypeItem(c: Cursor): TypeItem | null {
  const start = c.start();
  const isEnum = c.isWord('enum');
  c.advance();
  const name = c.declaredName('a type');
  if (name === null) return null;
  if (!isEnum && c.kind() === '{')
    return c.unexpected('`=`', `write \`type ${name.text} = { .. }\``);
  if (!isEnum && !c.accept('=')) {
    return { kind: 'type', name, definition: null, span: c.spanFrom(start) };
  }
  const definition = isEnum ? parseVariants(c) : parseTypeDefinition(c);
  return definition && { kind: 'type', name, definition, span: c.spanFrom(start) };
}

function parseFunction(c: Cursor): FunctionItem | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a function');
  if (name === null) return null;
  const parameters = parseColumns(c);
  if (parameters === null || !c.expect(':')) return null;
  const result = parseType(c);
  if (result === null) return null;
  let body: FunctionItem['body'] = null;
  if (!c.acceptWord('extern')) {
    if (!c.expect('=', '`= ..` or `extern`')) return null;
    body = parseExpression(c);
    if (body === null) return null;
  }
  const hasCost = body === null && c.acceptWord('cost');
  const cost = hasCost ? c.decimal('the microseconds that one call takes') : null;
  if (hasCost && cost === null) return null;
  const code = body === null ? acceptQuoted(c, 'javascript') : null;
  const dependencies = parseDependencies(c);
  if (dependencies === null) return null;
  if (c.isWord('cost')) {
    const parameters = { isExtern: body === null };
    return c.report(syntaxMessages.report('IR0118', c.currentSpan(), parameters));
  }
  return {
    kind: 'function',
    name,
    parameters,
    result,
    body,
    cost,
    code: code?.text ?? null,
    dependencies,
    span: c.spanFrom(start),
  };
}

function parseLattice(c: Cursor): LatticeItem | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a lattice');
  const opened = c.currentSpan();
  if (name === null || !c.expect('(')) return null;
  const first = parseColumn(c);
  if (first === null || !c.expect(',')) return null;
  const second = parseColumn(c);
  if (second === null || !close(c, ')', 'this list', opened) || !c.expect('=')) return null;
  const merge = parseExpression(c);
  if (merge === null) return null;
  return { kind: 'lattice', name, parameters: [first, second], merge, span: c.spanFrom(start) };
}

function parseRole(c: Cursor): RoleItem | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a role');
  if (name === null) return null;
  let size: RoleItem['size'] = null;
  if (c.kind() === '[') {
    const opened = c.currentSpan();
    c.advance();
    size = parseExpression(c);
    if (size === null || !close(c, ']', 'the size of the role', opened)) return null;
  }
  const placement = parsePlacement(c);
  if (placement === null) return null;
  const sequential = c.acceptWord('sequential');
  const isReplicated = c.acceptWord('replicated');
  if (isReplicated && !c.expectWord('by')) return null;
  const log = isReplicated ? c.name('the name of a log, such as `paxos`') : null;
  if (isReplicated && log === null) return null;
  const external = !sequential && !isReplicated && c.acceptWord('external');
  const opened = c.currentSpan();
  if (external && c.kind() === '{') {
    return c.report(syntaxMessages.report('IR0501', opened, { role: name.text }));
  }
  const expected = sequential || isReplicated ? '`{`' : '`{` or `external`';
  if (!external && !c.expect('{', expected)) return null;
  const header = c.spanFrom(start);
  const statements = external ? [] : parseStatements(c, name.text, opened);
  return {
    kind: 'role',
    name,
    external,
    size,
    ...placement,
    sequential,
    log,
    statements,
    header,
    span: c.spanFrom(start),
  };
}

function parsePlacement(c: Cursor): Pick<RoleItem, 'of' | 'parts' | 'groups'> | null {
  const of = c.acceptWord('of') ? c.name('a role') : undefined;
  if (of === null) return null;
  const parts = c.acceptWord('parts') ? parseExpression(c) : undefined;
  if (parts === null) return null;
  const groups = c.acceptWord('groups') ? c.name('the name of a parameter') : undefined;
  if (groups === null) return null;
  return { of: of ?? null, parts: parts ?? null, groups: groups ?? null };
}

function parseLog(c: Cursor): LogItem | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a log');
  if (name === null || !c.expect('<')) return null;
  const payload = c.declaredName('a type');
  if (payload === null || !c.expect('>')) return null;
  const opened = c.currentSpan();
  if (!c.expect('{')) return null;
  const header = c.spanFrom(start);
  const items = c.descend(() => parseItems(c, '}'));
  if (items === null) return null;
  close(c, '}', `the log \`${name.text}\``, opened);
  return { kind: 'log', name, payload, items, header, span: c.spanFrom(start) };
}

function parseReplicate(c: Cursor): ReplicateItem | null {
  const start = c.start();
  c.advance();
  c.advance();
  let log: ReplicateItem['log'] = null;
  if (c.acceptWord('by')) {
    const isPath = c.kind() === 'string';
    const name = isPath ? parseQuoted(c) : c.name('the name of a log, or a path in quotes');
    if (name === null) return null;
    log = { ...name, isPath };
  }
  let tolerated: number | null = null;
  if (c.acceptWord('tolerating')) {
    tolerated = Number(c.word());
    if (!c.expect('int', 'the number of members that may fail')) return null;
  }
  return { kind: 'replicate', log, tolerated, span: c.spanFrom(start) };
}

function parseChannel(c: Cursor): ChannelItem | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a channel');
  if (name === null) return null;
  const columns = parseColumns(c);
  if (columns === null || !c.expect(':', '`: SENDER -> RECEIVER`')) return null;
  const from = c.name('the sending role');
  if (from === null || !c.expect('->')) return null;
  const to = c.name('the receiving role');
  if (to === null) return null;
  const options = parseChannelOptions(c);
  if (options === null) return null;
  const described = acceptQuoted(c, 'method');
  const channel = {
    kind: 'channel',
    name,
    columns,
    from,
    to,
    ...options,
    span: c.spanFrom(start),
  } as const;
  if (described === null) return channel;
  const method = methodIn(described.text);
  return method
    ? { ...channel, method }
    : c.report(syntaxMessages.report('IR0119', described.span, {}));
}

type ChannelOptions = Pick<ChannelItem, 'flags' | 'dependencies' | 'route' | 'group'>;

/** The flags of a channel. */
export const flagNames: readonly FlagName[] = [
  'reliable',
  'lossy',
  'duplicating',
  'ordered',
  'bag',
  'stale',
  'once',
];

function parseChannelOptions(c: Cursor): ChannelOptions | null {
  const flags: ChannelItem['flags'][number][] = [];
  const dependencies: ChannelItem['dependencies'][number][] = [];
  let route: ChannelItem['route'] | null = [];
  let group: ChannelItem['group'] | null;
  const seen = new Map<string, Span>();
  const atOption = (flag: 'by' | 'group'): boolean => {
    if (!c.isWord(flag)) return false;
    const first = seen.get(flag);
    if (first) c.report(syntaxMessages.report('IR0113', c.currentSpan(), { flag, first }));
    seen.set(flag, c.currentSpan());
    return true;
  };
  while (route !== null && group !== null) {
    if (atDependency(c)) {
      const dependency = parseDependency(c);
      if (dependency === null) return null;
      dependencies.push(dependency);
    } else if (atOption('by')) route = parseOptionValue(c, 'by', parseExpressions);
    else if (atOption('group')) group = parseOptionValue(c, 'group', parseExpression);
    else {
      const name = flagNames.find((flag) => c.isWord(flag));
      if (name === undefined)
        return endsChannelOptions(c) ? { flags, dependencies, route, group } : null;
      addFlag(c, flags, name);
      c.advance();
    }
  }
  return null;
}

/** Parses `option (value)`. */
function parseOptionValue<T>(c: Cursor, option: string, parse: (c: Cursor) => T | null): T | null {
  c.advance();
  const opened = c.currentSpan();
  if (!c.expect('(')) return null;
  const value = c.descend(() => parse(c));
  return value !== null && close(c, ')', `this \`${option}\``, opened) ? value : null;
}

/** The flags that say whether a channel loses or duplicates messages. */
export const faultFlags: ReadonlySet<FlagName> = new Set(['reliable', 'lossy', 'duplicating']);

function addFlag(c: Cursor, flags: ChannelItem['flags'][number][], name: FlagName): void {
  // `reliable` contradicts both faults, but a channel may be `lossy` and `duplicating`.
  const contradicts = (other: FlagName): boolean =>
    faultFlags.has(name) && faultFlags.has(other) && [name, other].includes('reliable');
  const earlier = flags.find((flag) => flag.name === name || contradicts(flag.name));
  if (earlier !== undefined) {
    c.report(syntaxMessages.report('IR0113', c.currentSpan(), { flag: name, first: earlier.span }));
  }
  flags.push({ name, span: c.currentSpan() });
}

function endsChannelOptions(c: Cursor): boolean {
  if (c.kind() === 'end' || isItemStart(c) || c.kind() !== 'name' || c.atClause()) return true;
  const found = c.word();
  const nearest = nearestName(found, [...flagNames, 'key', 'fd', 'by', 'group']);
  if (nearest === undefined) return true;
  c.unexpected('a channel flag', `did you mean \`${nearest}\`?`);
  return false;
}
