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
  'channel',
  'invariant',
  'eventually',
  'lemma',
  'history',
  'workload',
] as const;

/** Keywords that start a statement in a role. */
export const statementWords = [
  'relation',
  'durable',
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

/**
 * Words that cannot be declared as names. Clauses have no terminator, so such a name would make the
 * start of the next clause or declaration ambiguous.
 */
export const reservedWords: ReadonlySet<string> = new Set([
  // The tokens after these three tell a declaration from a name.
  ...itemWords.filter((word) => !['import', 'enum', 'eventually'].includes(word)),
  ...statementWords,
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
