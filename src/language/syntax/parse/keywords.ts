/** The keywords of the language. */

/** Keywords that start a top-level declaration. */
export const itemWords = [
  'import',
  'param',
  'type',
  'enum',
  'function',
  'lattice',
  'role',
  'log',
  'replicate',
  'channel',
  'invariant',
  'eventually',
  'lemma',
  'assume',
  'ghost',
  'history',
  'workload',
] as const;

/** Keywords that start a statement in a role. */
export const statementWords = [
  'relation',
  'durable',
  'port',
  'static',
  'timer',
  'init',
  'persist',
] as const;

/**
 * Keywords that occur inside expressions and literals, so they cannot name variables or columns.
 */
export const expressionWords: ReadonlySet<string> = new Set([
  'true',
  'false',
  'me',
  'if',
  'then',
  'else',
  'stable',
  'after',
]);

/** The tokens after one of these words tell a declaration from a name. */
const contextualWords = ['import', 'enum', 'eventually', 'ghost', 'log', 'replicate', 'port'];

/**
 * Words that cannot be declared as names. Clauses have no terminator, so such a name would make the
 * start of the next clause or declaration ambiguous.
 */
export const reservedWords: ReadonlySet<string> = new Set([
  ...[...itemWords, ...statementWords].filter((word) => !contextualWords.includes(word)),
  ...expressionWords,
  'key',
  'fd',
  'by',
  'int',
  'bool',
  'string',
  'or',
]);

export const aggregateWords: ReadonlySet<string> = new Set([
  'count',
  'sum',
  'min',
  'max',
  'collect',
  'choose',
]);
