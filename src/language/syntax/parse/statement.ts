/** Parses the statements in the block of a role: declarations, `init`, `persist` and clauses. */

import type { Literal } from '../../ir/clause.ts';
import type { Expression } from '../../ir/expression.ts';
import type {
  InitStatement,
  PersistStatement,
  Statement,
  StaticFact,
  StaticStatement,
  TimerStatement,
} from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import { clauseKindOf, parseBody, parseClause } from './clause.ts';
import type { Cursor } from './cursor.ts';
import { close, parseArguments, parseExpression } from './expression.ts';
import { isItemStart, isStatementStart } from './lookahead.ts';
import { parseColumns, parseDependencies } from './type.ts';

/** Parses statements up to the closing `}`, recovering after each error. */
export function parseStatements(
  c: Cursor,
  role: string,
  opened: { readonly start: number; readonly end: number },
): readonly Statement[] {
  const statements: Statement[] = [];
  while (!c.accept('}')) {
    if (c.kind() === 'end' || isItemStart(c)) {
      c.report(
        syntaxMessages.report('IR0102', c.currentSpan(), {
          what: `the block of role \`${role}\``,
          opened,
          closer: '}',
        }),
      );
      return statements;
    }
    const before = c.index;
    const declared = declaredAhead(c);
    const statement = parseStatement(c);
    if (statement !== null && endsStatement(c, statement)) {
      statements.push(statement);
      continue;
    }
    if (statement !== null) statements.push(statement);
    else if (declared !== null) c.unparsedNames.add(declared);
    if (c.index === before) c.advance();
    c.nesting = 0;
    c.skipToStatement();
  }
  return statements;
}

/**
 * Checks that the statement ends here. Reports an error and returns false if recovery is needed.
 */
function endsStatement(c: Cursor, statement: Statement): boolean {
  if (c.kind() === 'end' || c.kind() === '}' || c.atClause()) return true;
  if (isStatementStart(c) || isItemStart(c)) return true;
  if (c.kind() === ';' || (c.kind() === '.' && c.kind(1) !== 'int')) {
    c.report(syntaxMessages.report('IR0109', c.currentSpan(), { found: c.word() }));
    c.advance();
    return true;
  }
  const isBody =
    statement.kind === 'clause' || (statement.kind === 'persist' && statement.args !== null);
  // This may be a malformed head, for which the clause parser gives a better message.
  if (c.kind() === 'name' && (c.kind(1) === '(' || c.kind(1) === '@')) {
    if (!isBody || c.startsLine()) return true;
  }
  if (isBody) c.report(syntaxMessages.report('IR0105', c.currentSpan(), { found: c.found() }));
  else c.unexpected('a declaration or a clause');
  return false;
}

/** Returns the name that the upcoming statement declares, in case it fails to parse. */
function declaredAhead(c: Cursor): string | null {
  const declares = ['relation', 'port', 'static', 'timer'].some((word) => c.isWord(word));
  if (declares && c.kind(1) === 'name') return c.word(1);
  if (c.isWord('durable')) return c.word(2);
  // The head of a clause may be the only declaration of its relation.
  return c.kind(1) === '(' && c.atClause() ? c.word() : null;
}

function parseStatement(c: Cursor): Statement | null {
  if (c.kind() !== 'name') return c.unexpected('a declaration or a clause');
  if (c.kind(1) === 'name') {
    switch (c.word()) {
      case 'relation':
      case 'durable':
      case 'port':
        return parseRelation(c);
      case 'static':
        return parseStatic(c);
      case 'timer':
        return parseTimer(c);
      case 'init':
        return parseInit(c);
      case 'persist':
        return parsePersist(c);
      default:
    }
  }
  return parseClause(c);
}

function parseRelation(c: Cursor): Statement | null {
  const start = c.start();
  const isPort = c.acceptWord('port');
  const durable = !isPort && c.acceptWord('durable');
  if (!isPort && !c.expectWord('relation')) return null;
  const name = c.declaredName('a relation');
  if (name === null) return null;
  const columns = parseColumns(c);
  if (columns === null) return null;
  const dependencies = parseDependencies(c);
  if (dependencies === null) return null;
  const span = c.spanFrom(start);
  return {
    kind: 'relation',
    name,
    durable,
    ...(isPort && { isPort }),
    columns,
    dependencies,
    span,
  };
}

function parseStatic(c: Cursor): StaticStatement | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a static relation');
  if (name === null) return null;
  const columns = parseColumns(c);
  if (columns === null) return null;
  const dependencies = parseDependencies(c);
  if (dependencies === null) return null;
  const opened = c.currentSpan();
  if (!c.expect('{')) return null;
  const header = c.spanFrom(start);
  const facts: StaticFact[] = [];
  if (c.kind() !== '}') {
    do {
      const factStart = c.start();
      const args = parseArguments(c);
      if (args === null) return null;
      facts.push({ args, span: c.spanFrom(factStart) });
    } while (c.accept(','));
  }
  if (!close(c, '}', 'this list of facts', opened)) return null;
  return { kind: 'static', name, columns, dependencies, facts, header, span: c.spanFrom(start) };
}

function parseTimer(c: Cursor): TimerStatement | null {
  const start = c.start();
  c.advance();
  const name = c.declaredName('a timer');
  if (name === null || !c.expectWord('every')) return null;
  const period = parseExpression(c);
  return period === null ? null : { kind: 'timer', name, period, span: c.spanFrom(start) };
}

function parseInit(c: Cursor): InitStatement | null {
  const start = c.start();
  c.advance();
  const name = c.name('a relation');
  if (name === null) return null;
  const args = parseArguments(c);
  return args === null ? null : { kind: 'init', name, args, span: c.spanFrom(start) };
}

function parsePersist(c: Cursor): PersistStatement | null {
  const start = c.start();
  c.advance();
  const name = c.name('a relation');
  if (name === null) return null;
  let args: Expression[] | null = null;
  let until: Literal[] | null = [];
  // The arguments and `until` are optional, but each requires the other.
  if (c.kind() === '(') {
    args = parseArguments(c);
    if (args === null) return null;
    if (clauseKindOf(c.kind()) !== null || !c.expectWord('until')) return null;
    until = parseBody(c);
  } else if (c.isWord('until')) {
    const help = `list the columns: \`persist ${name.text}(..) until ..\``;
    return c.unexpected(`\`(\` before \`until\``, help);
  }
  if (until === null) return null;
  return { kind: 'persist', name, args, until, span: c.spanFrom(start) };
}
