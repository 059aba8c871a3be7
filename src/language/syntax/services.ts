/** Finds the logs and templates that the declarations of a program ask for. */

import { filesOf, withFile } from '../../base/linked-source.ts';
import type { Source, Span } from '../../base/source.ts';
import { bucketTemplates } from '../replication/buckets.ts';
import type { TemplateName } from '../replication/expand.ts';
import type { Item, ReplicateItem } from './ast.ts';
import { replicateText } from './format.ts';

/** The log of `replicate all` if it names none. */
export const DEFAULT_LOG = 'paxos';

/** The file of a linked text that holds the options of the command line. */
export const OPTIONS_FILE = '<options>';

/** What `--tolerate` and `--log` say. `log` is a name, or a path if it ends with `.ir`. */
export interface ReplicationOptions {
  readonly tolerate?: number | null;
  readonly log?: string | null;
}

/**
 * Appends the declaration `replicate all ..` that the options stand for. The text then says all
 * that a plan needs. A path is relative to the program's folder. Link the result again.
 */
export function withReplication(source: Source, options: ReplicationOptions): Source {
  const { tolerate = null, log = null } = options;
  if (tolerate === null && log === null) return source;
  const span = { start: 0, end: 0 };
  const named = log === null ? null : { text: log, span, isPath: log.endsWith('.ir') };
  const text = replicateText({ kind: 'replicate', log: named, tolerated: tolerate, span });
  return withFile(source, OPTIONS_FILE, `${text}\n`);
}

/** Returns what `replicate all` declares. A later declaration overrides what an earlier one says. */
export function replicateAll(items: readonly Item[]): ReplicateItem | null {
  let all: ReplicateItem | null = null;
  for (const item of items) {
    if (item.kind !== 'replicate') continue;
    const earlier: ReplicateItem = all ?? item;
    all = { ...item, log: item.log ?? earlier.log, tolerated: item.tolerated ?? earlier.tolerated };
  }
  return all;
}

type LogRequest = NonNullable<ReplicateItem['log']>;

/** Returns the logs that the program may use. The log of `replicate all` replaces the others. */
export function logRequests(items: readonly Item[]): readonly LogRequest[] {
  const all = replicateAll(items);
  if (all?.log != null) return [all.log];
  const roles = items.filter((item) => item.kind === 'role').filter(({ external }) => !external);
  const named = roles.flatMap(({ log }) => (log === null ? [] : [{ ...log, isPath: false }]));
  const needsDefault = all !== null && named.length < roles.length;
  return needsDefault ? [...named, { text: DEFAULT_LOG, span: all.span, isPath: false }] : named;
}

/** The templates that make a role without a log movable. No declaration asks for them. */
export const moveTemplates: readonly TemplateName[] = ['delays', ...bucketTemplates];

/** Returns the templates that the program may use, each with the place that asks for it. */
export function templatesFor(
  items: readonly Item[],
  source: Source,
): ReadonlyMap<TemplateName, Span> {
  const templates = new Map<TemplateName, Span>();
  const flags = items.flatMap((item) => (item.kind === 'channel' ? item.flags : []));
  const once = flags.find(({ name }) => name === 'once');
  if (once !== undefined) templates.set('sessions', once.span);
  const [log] = logRequests(items);
  if (log !== undefined) {
    const names = ['replica', 'delays', 'loopback', 'undo', 'batched', ...bucketTemplates] as const;
    for (const name of names) templates.set(name, log.span);
    const hasJavaScript = items.some((item) => item.kind === 'function' && item.code != null);
    if (hasJavaScript) templates.set('audit', log.span);
  }
  const linked = filesOf(source).map(({ path }) => path);
  if (log === undefined && moveTemplates.every((name) => linked.includes(`std/${name}.ir`))) {
    for (const name of moveTemplates) templates.set(name, { start: 0, end: 0 });
  }
  const declared = items.find((item) => item.kind === 'log');
  if (declared !== undefined || linked.includes('std/contract.ir')) {
    templates.set('contract', declared?.name.span ?? { start: 0, end: 0 });
  }
  return templates;
}
