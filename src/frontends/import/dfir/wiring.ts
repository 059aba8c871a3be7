/** The optional wiring file, which overrides what the importer would assume. */

import { isNode, parseDocument } from 'yaml';
import { z } from 'zod';
import type { Source } from '../../../base/source.ts';
import { located, type Origin } from '../importer.ts';
import { dfirMessages, Refusal } from './messages.ts';

const name = z.string().regex(/^[A-Za-z_]\w*$/, 'expected a name');

/** How a captured variable refers to the members of a role. */
const selections = ['first', 'next', 'seed', 'all', 'others'] as const;

const setting = z.union(
  [
    z.int(),
    z.boolean(),
    z.string(),
    z.strictObject({ own: z.enum(['address', 'index', 'name']) }),
    z
      .partialRecord(z.enum(selections), name)
      .refine((chosen) => Object.keys(chosen).length === 1, 'expected exactly one selection'),
  ],
  `expected a constant, \`{own: address|index|name}\` or \`{${selections.join('|')}: ROLE}\``,
);

const role = z.strictObject({
  name: name.optional(),
  members: z.int().min(1).optional(),
  external: z.boolean().optional(),
});

const schema = z.strictObject({
  roles: z.record(z.string(), role).default({}),
  values: z.record(z.string(), setting).default({}),
  requests: z.array(name).optional(),
  delivery: z.array(z.enum(['reliable', 'lossy', 'duplicating', 'ordered'])).default([]),
  persistence: z.enum(['tick', 'static']).optional(),
  workload: z.string().optional(),
});

export type Setting =
  | number
  | boolean
  | string
  | { own: 'address' | 'index' | 'name' }
  | Partial<Record<(typeof selections)[number], string>>;

type Optional<T> = { readonly [Key in keyof T]?: T[Key] | undefined };

export interface Wiring
  extends Optional<{
    requests: readonly string[];
    persistence: 'tick' | 'static';
    workload: string;
  }> {
  readonly roles: Record<string, Optional<{ name: string; members: number; external: boolean }>>;
  readonly values: Record<string, Setting>;
  readonly delivery: readonly ('reliable' | 'lossy' | 'duplicating' | 'ordered')[];
  /** Returns the place of an entry, or undefined if there is no wiring file. */
  readonly originOf: (path: readonly PropertyKey[]) => Origin | undefined;
}

export function invalidWiring(at: Origin | undefined, message: string, help: string): never {
  const diagnostic = dfirMessages.report('DF0003', undefined, { message, help });
  throw new Refusal(at === undefined ? diagnostic : located(diagnostic, at));
}

/** Reads a wiring file. Throws a `Refusal` if it is invalid. */
export function readWiring(source: Source | undefined): Wiring {
  if (source === undefined) return { ...schema.parse({}), originOf: () => undefined };
  const help = `the keys are ${Object.keys(schema.shape).join(', ')}; see docs/reference/importing.md#dfir`;
  const document = parseDocument(source.text, { prettyErrors: false });
  const [error] = document.errors;
  if (error !== undefined) {
    const [start, end] = error.pos;
    invalidWiring({ source, span: { start, end } }, error.message, help);
  }
  const originOf = (path: readonly PropertyKey[]): Origin => {
    const node = document.getIn(path, true);
    if (!isNode(node) && path.length > 0) return originOf(path.slice(0, -1));
    const [start, end] = (isNode(node) && node.range) || [0, 0];
    return { source, span: { start, end } };
  };
  let content: unknown;
  try {
    content = document.toJS();
  } catch (thrown) {
    invalidWiring(originOf([]), String(thrown), help);
  }
  const parsed = schema.safeParse(content ?? {});
  if (parsed.success) return { ...parsed.data, originOf };
  const [issue] = parsed.error.issues;
  const path = [...(issue?.path ?? []), ...(issue?.code === 'unrecognized_keys' ? issue.keys : [])];
  invalidWiring(originOf(path), `${path.join('.') || 'wiring'}: ${issue?.message}`, help);
}
