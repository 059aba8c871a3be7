/**
 * Diagnostics: errors and warnings about the user's input, as plain data.
 *
 * Each subsystem defines its codes and their texts in a table built with `defineMessages`, for
 * example `src/language/syntax/messages.ts`. `diagnostic-text.ts` and `diagnostic-json.ts` format
 * the results.
 *
 * `npm run reference` lists all codes in docs/reference/diagnostics.md.
 */
import { compareNumbers, compareStrings, inOrder, sorted } from './order.ts';
import type { Source, Span } from './source.ts';

export type Severity = 'error' | 'warning' | 'note';

/** A secondary location, drawn in the same snippet as the primary one. */
export type Label = { readonly span: Span; readonly message: string };

/** A remark below the snippet. A note with a span gets its own snippet. */
export type Note = { readonly message: string; readonly span?: Span };

export type Diagnostic = {
  readonly code: string;
  readonly severity: Severity;
  /** The problem, in one sentence without a final period. */
  readonly message: string;
  /** The primary location. Absent if the diagnostic does not refer to a location. */
  readonly span?: Span;
  /** For a program with imports, the linked text that all spans refer to. */
  readonly source?: Source;
  /** The text next to the caret. May be empty. */
  readonly label: string;
  readonly labels: readonly Label[];
  readonly notes: readonly Note[];
  /** Suggested fixes. */
  readonly help: readonly string[];
  /** The values that the texts were rendered from, for tools and tests. */
  readonly parameters: Readonly<Record<string, unknown>>;
};

/** The rendered texts of one diagnostic. Omitted fields default to empty. */
export type MessageText = {
  readonly message: string;
  readonly label?: string;
  readonly labels?: readonly Label[];
  readonly notes?: readonly Note[];
  readonly help?: readonly string[];
};

/** What docs/reference/diagnostics.md says about a code. `severity` defaults to `error`. */
export type CodeDescription = {
  readonly title: string;
  readonly remedy: string;
  readonly severity?: Severity;
};

/** The definition of one code. */
export type Message<Parameters> = CodeDescription & {
  readonly render: (parameters: Parameters) => MessageText;
};

type ParameterTypes<Table> = { readonly [Code in keyof Table]: object };

export type MessageTable<Table extends ParameterTypes<Table>> = {
  readonly [Code in keyof Table]: Message<Table[Code]>;
};

/** Creates the diagnostics of one message table. */
export type Messages<Table extends ParameterTypes<Table>> = {
  /** Creates a diagnostic with the given code. */
  readonly report: <Code extends keyof Table & string>(
    code: Code,
    span: Span | undefined,
    parameters: Table[Code],
  ) => Diagnostic;
  /** Maps each code to its description, in table order. */
  readonly descriptions: ReadonlyMap<string, CodeDescription>;
};

/**
 * Defines a message table. `Table` maps each code to the type of its parameters, so a code without
 * a text, a text without a code and wrong parameters are all compile errors:
 *
 *     defineMessages<{ IR0201: { name: string } }>()({ IR0201: { title, remedy, render } })
 */
export function defineMessages<Table extends ParameterTypes<Table>>(): (
  table: MessageTable<Table>,
) => Messages<Table> {
  return (table) => ({
    report: (code, span, parameters) => createDiagnostic(code, table[code], span, parameters),
    descriptions: new Map(Object.entries<CodeDescription>(table)),
  });
}

/**
 * Sorts diagnostics by location, those without one first. Drops duplicates, and keeps only the
 * first error at each span.
 */
export function inSourceOrder(diagnostics: readonly Diagnostic[]): readonly Diagnostic[] {
  const firstByKey = new Map<string, Diagnostic>();
  for (const diagnostic of sorted(diagnostics, bySource)) {
    const key = deduplicationKey(diagnostic);
    if (!firstByKey.has(key)) firstByKey.set(key, diagnostic);
  }
  return [...firstByKey.values()];
}

export function hasErrors(diagnostics: readonly Diagnostic[]): boolean {
  return diagnostics.some((diagnostic) => diagnostic.severity === 'error');
}

const bySource = inOrder<Diagnostic>(
  (a, b) => compareNumbers(a.span?.start ?? -1, b.span?.start ?? -1),
  (a, b) => compareNumbers(a.span?.end ?? -1, b.span?.end ?? -1),
  (a, b) => compareStrings(a.code, b.code),
);

/** Returns a key that two diagnostics share if the second one is redundant. */
function deduplicationKey(diagnostic: Diagnostic): string {
  const location =
    diagnostic.span === undefined ? '' : `${diagnostic.span.start}:${diagnostic.span.end}`;
  return diagnostic.severity === 'error' && location !== ''
    ? `error ${location}`
    : `${diagnostic.severity} ${location} ${diagnostic.code} ${diagnostic.message}`;
}

function createDiagnostic<Parameters extends object>(
  code: string,
  message: Message<Parameters>,
  span: Span | undefined,
  parameters: Parameters,
): Diagnostic {
  const text = message.render(parameters);
  return {
    code,
    severity: message.severity ?? 'error',
    message: truncate(text.message),
    ...(span === undefined ? {} : { span }),
    label: truncate(text.label ?? ''),
    labels: (text.labels ?? []).map((each) => ({ ...each, message: truncate(each.message) })),
    notes: (text.notes ?? []).map((each) => ({ ...each, message: truncate(each.message) })),
    help: (text.help ?? []).map(truncate),
    parameters: Object.fromEntries(Object.entries(parameters)),
  };
}

const charactersMax = 2000;

/** Cuts the middle out of an overlong text, such as one that quotes a huge identifier. */
function truncate(text: string): string {
  if (text.length <= charactersMax) return text;
  const half = charactersMax / 2;
  return `${text.slice(0, half)} … ${text.slice(-half)}`;
}
