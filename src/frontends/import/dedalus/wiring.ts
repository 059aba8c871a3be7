/**
 * Reads the wiring file, which says what the Dedalus text does not
 * (docs/reference/importing.md#dedalus).
 */

import { isMap, isNode, isScalar, parseDocument, visit } from 'yaml';
import { z } from 'zod';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { type Expression, substitute, variablesOf } from '../../../language/ir/expression.ts';
import { parse } from '../../../language/syntax/parse/parser.ts';
import type { Fragment, Origin } from '../importer.ts';
import { report } from './messages.ts';

/** Marks a value that a draft could not infer. */
export const UNKNOWN = 'FILL_IN';

const text = z.string('expected text');
const name = text.regex(/^[A-Za-z_]\w*$/, 'expected a name of letters, digits and `_`');
const named = <Value extends z.ZodType>(value: Value) =>
  z.record(name, value, 'expected a map with names as keys').default({});
const fields = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.strictObject(shape, `expected a map with the keys ${Object.keys(shape).join(', ')}`);

const rows = z.union([text, z.array(z.union([text, z.array(text)]))]);

const roleSchema = fields({
  external: z.stringbool('expected `true` or `false`').default(false),
  file: text.optional(),
  block: text.regex(/^[1-9]\d*$/, 'expected a number from 1').optional(),
  rules: text.optional(),
  size: text.optional(),
  inputs: named(
    z.union(
      [rows, z.strictObject({ initially: rows })],
      'expected text, a list of rows, or `initially`',
    ),
  ),
  outputs: named(z.enum(['drop', 'keep', 'durable'], 'expected `drop`, `keep` or `durable`')),
  stable: z.array(name, 'expected a list of relations').default([]),
  resend: text.optional(),
  declare: named(text),
});

const end = z.string('expected ROLE or ROLE.RELATION').regex(/^\w+(\.\w+)?$/);

const wiringSchema = fields({
  params: named(text),
  roles: named(roleSchema),
  channels: named(
    fields({
      from: end,
      to: end,
      columns: z.record(name, text, 'expected a map from names to types').optional(),
      send: text.optional(),
      receive: text.optional(),
      declare: text.optional(),
    }),
  ),
  declare: text.optional(),
  workload: text.optional(),
});

type Named<Value> = Readonly<Record<string, Value>>;

/** One value, or a list of rows. A row of one column needs no list. */
export type Rows = string | readonly (string | readonly string[])[];

export interface RoleWiring {
  readonly external: boolean;
  readonly file?: string | undefined;
  readonly block?: string | undefined;
  readonly rules?: string | undefined;
  readonly size?: string | undefined;
  readonly inputs: Named<Rows | { readonly initially: Rows }>;
  readonly outputs: Named<'drop' | 'keep' | 'durable'>;
  readonly stable: readonly string[];
  readonly resend?: string | undefined;
  readonly declare: Named<string>;
}

interface ChannelWiring {
  readonly from: string;
  readonly to: string;
  readonly columns?: Named<string> | undefined;
  readonly send?: string | undefined;
  readonly receive?: string | undefined;
  readonly declare?: string | undefined;
}

/** The keys that lead to a value of the file. */
export type Path = readonly PropertyKey[];

export interface Wiring {
  readonly params: Named<string>;
  readonly roles: Named<RoleWiring>;
  readonly channels: Named<ChannelWiring>;
  readonly declare?: string | undefined;
  readonly workload?: string | undefined;
  /** Returns the place of a key, or of the nearest enclosing key that exists. */
  readonly keyAt: (path: Path) => Origin;
  readonly valueAt: (path: Path) => Origin;
  /** The values that still hold the mark of a draft. */
  readonly unknown: readonly Origin[];
}

/** One value of the wiring file, and where to report its errors. */
export interface Entry {
  readonly wiring: Wiring;
  readonly path: Path;
  readonly diagnostics: Diagnostic[];
}

export function readWiring(source: Source): Result<Wiring, readonly Diagnostic[]> {
  // In the failsafe schema every scalar is text, as expressions and types are.
  const document = parseDocument(source.text, { schema: 'failsafe', prettyErrors: false });
  const malformed = (origin: Origin, problem: string, ...help: readonly string[]): Diagnostic =>
    report('DD0010', origin, { problem, help });
  const originOf = (node: unknown): Origin | undefined =>
    isNode(node) && node.range
      ? { source, span: { start: node.range[0], end: node.range[1] } }
      : undefined;
  const keyAt = (path: Path): Origin => {
    if (path.length === 0) return { source, span: { start: 0, end: 0 } };
    const parent = document.getIn(path.slice(0, -1), true);
    const pair = isMap(parent)
      ? parent.items.find(({ key }) => isScalar(key) && key.value === path.at(-1))
      : undefined;
    return originOf(pair?.key) ?? keyAt(path.slice(0, -1));
  };
  const valueAt = (path: Path): Origin => originOf(document.getIn(path, true)) ?? keyAt(path);

  const errors = document.errors
    .slice(0, 1)
    .map(({ message, pos: [start, end] }) =>
      malformed({ source, span: { start, end } }, `the wiring file is not valid YAML: ${message}`),
    );
  const unknown: Origin[] = [];
  visit(document, {
    Scalar: (_, node) => {
      if (String(node.value).includes(UNKNOWN)) unknown.push(originOf(node) ?? keyAt([]));
    },
    Alias: (_, node) => {
      const problem = 'the wiring file cannot use aliases';
      errors.push(malformed(originOf(node) ?? keyAt([]), problem, 'write the value out'));
    },
  });
  if (errors.length > 0) return err(errors);
  const parsed = wiringSchema.safeParse(document.toJS());
  if (parsed.success) return ok({ ...parsed.data, keyAt, valueAt, unknown });
  return err(
    parsed.error.issues.flatMap((issue) => {
      const { path, message } = issue;
      if (issue.code !== 'unrecognized_keys') {
        return [malformed(keyAt(path), `${path.join('.') || 'the wiring file'}: ${message}`)];
      }
      return issue.keys.map((key) => {
        const guess = didYouMean(key, message.split(/\W+/));
        return malformed(keyAt([...path, key]), `unknown key \`${key}\``, ...guess, message);
      });
    }),
  );
}

/** Splits `.ir` text from the wiring file into lines that point back at themselves. */
export function linesAt(
  wiring: Wiring,
  path: Path,
  value: string | undefined,
): readonly Fragment[] {
  const { source, span } = wiring.valueAt(path);
  let from = span.start;
  return (value?.trimEnd().split('\n') ?? []).map((line) => {
    const start = source.text.indexOf(line, from);
    if (start < 0 || start > span.end) return { text: line, origin: { source, span } };
    from = start + line.length;
    return { text: line, origin: { source, span: { start, end: from } } };
  });
}

/**
 * Parses an expression of our language, whose names are parameters or among `variables`. Adds an
 * error to `diagnostics` and returns undefined if it is malformed.
 */
export function readExpression(
  written: string,
  scope: Entry,
  variables: readonly string[] | 'any' = [],
): Expression | undefined {
  if (written.includes(UNKNOWN)) return undefined;
  const { wiring, path, diagnostics } = scope;
  const { items, diagnostics: errors } = parse({ name: '', text: `param x = ${written}` });
  const [item, ...others] = items;
  // IR0112 says only that the text is not a whole program.
  const isMalformed = others.length > 0 || errors.some(({ code }) => code !== 'IR0112');
  if (item?.kind !== 'parameter' || isMalformed) {
    const help = ['expressions are those of .ir programs, such as `2 * f + 1` or `\'"text"\'`'];
    const problem = `\`${written}\` is not an expression`;
    diagnostics.push(report('DD0010', wiring.valueAt(path), { problem, help }));
    return undefined;
  }
  const known = Object.keys(wiring.params);
  const free = variablesOf(item.definition).find(
    (name) => variables !== 'any' && !known.includes(name) && !variables.includes(name),
  );
  if (free !== undefined) {
    diagnostics.push(
      report('DD0011', wiring.valueAt(path), { kind: 'parameter', name: free, known }),
    );
    return undefined;
  }
  // A variable hides a parameter of its name.
  const visible = known.filter((name) => variables !== 'any' && !variables.includes(name));
  return substitute(
    item.definition,
    new Map(visible.map((name) => [name, { kind: 'parameter', name }])),
  );
}
