/**
 * Converts the rows of one version of a program to those of another
 * (docs/reference/runtime.md#upgrades).
 */

import { at, defined } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { canonicalJson } from '../../base/digest.ts';
import { evaluateEmbedded } from '../../base/embedded-code.ts';
import { memoized } from '../../base/memoized.ts';
import { withinTime } from '../../base/within-time.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { compilePartitionKey } from '../../engine/exec/topology.ts';
import type { Fact } from '../../engine/exec/value.ts';
import type { BucketRange, MovedTable, TimedRelation } from '../../language/ir/buckets.ts';
import { type ClassVersion, embeddedCodeIn } from '../../language/ir/method.ts';
import type { Upgrade } from '../client/catalog.ts';
import { declarationsOf } from '../client/service.ts';
import { dataOf, factOf } from '../client/shape.ts';
import type { Admin } from './admin.ts';
import { successorOf } from './delay-change.ts';
import type { Row } from './group-operator.ts';
import { fieldsOf, placeOf, Refusal, type Release, roleAt } from './release.ts';
import { factConversion } from './schema-change.ts';

export interface ConversionOptions {
  readonly from: Release;
  readonly to: Release;
  /** Any bucket of the role. */
  readonly bucket: number;
  /** The text of a module with a function for each relation. For a class, the name of an export. */
  readonly mapping: string | null;
  readonly rehashes: boolean;
  /** The time that mappings and added fields see, in milliseconds since 1970. */
  readonly atMs: number;
  readonly kept?: Upgrade['kept'];
  readonly admin: Pick<Admin, 'functions' | 'now'>;
}

export interface Conversion {
  /** One sentence for each change of the state. */
  readonly changes: readonly string[];
  /** Returns the added tables that neither these converted rows nor the trial's fill. They keep their initial facts. */
  readonly kept: (rows: readonly Row[]) => readonly string[];
  /** Returns distinct rows. Throws `Refusal` if one is invalid, repeats a key, or leaves the range. */
  readonly convert: (rows: readonly Row[], range: BucketRange) => readonly Row[];
  /** Checks whether the row, or something that it becomes, belongs to another bucket afterwards. */
  readonly changesBucket: (row: Row) => boolean;
}

type Convert = (fact: Fact) => readonly Row[];
type Mapping = Readonly<Record<string, (row: unknown) => unknown>>;

const seeGuide = '(docs/reference/runtime.md#upgrades)';
const unstored = 'an earlier compiler has stored no instance that equals a new one';
/** A mapping blocks the controller, and the gateway of `run`. It gets about this long for one row. */
const rowMsMax = 5000;

/** Throws `Refusal` unless the releases have the same roles and share a request. */
export function requireSameProgram(from: Release, to: Release): void {
  const layoutOf = ({ roles, facing }: Release): string =>
    `${roles.map((role) => [placeOf(role), role.lo])} ${Object.keys(facing).sort()}`;
  const requestsOf = ({ roles, service }: Release): readonly string[] =>
    service.requests
      .map(({ name }) => name)
      .filter((name) => roles.some(({ inputs }) => name in inputs));
  const old = requestsOf(from);
  const isRelated = old.length === 0 || requestsOf(to).some((name) => old.includes(name));
  if (layoutOf(from) === layoutOf(to) && isRelated) {
    requireSameRoutes(from, to);
    return;
  }
  const [had, has] = [holdersOf(from), holdersOf(to)];
  const difference = had === has ? '' : `. Its state is in ${has}, and was in ${had}`;
  throw new Refusal(
    `${to.source.name} is another program than ${from.source.name}. A new version keeps its external roles, its roles with state and their sizes, and at least one request${difference}`,
  );
}

/** Returns a text such as `primary, backup (2 nodes)`. */
function holdersOf({ roles }: Release): string {
  const texts = Array.from(
    groupBy(roles, ({ name }) => name),
    ([name, { length }]) => (length === 1 ? name : `${name} (${length} nodes)`),
  );
  return texts.join(', ');
}

/** The facts of a role with `parts` or `groups` have no declared key, so each stays in its partition. */
function requireSameRoutes(from: Release, to: Release): void {
  for (const { lo, name, partition } of from.roles) {
    const next = roleAt(to, lo).partition?.routes ?? {};
    for (const [channel, keys] of Object.entries(partition?.routes ?? {})) {
      if (!Object.hasOwn(next, channel) || next[channel] === keys) continue;
      throw new Refusal(
        `${channel} selects a partition of ${name} by (${next[channel]}), but the facts were placed by (${keys}). Keep that route, or give the channel a new name if its facts may stay where they are`,
      );
    }
  }
}

/** Rejects with `Refusal` if a change of the state has no mapping. */
export async function conversionOf(options: ConversionOptions): Promise<Conversion> {
  const { from, to, bucket, rehashes, admin } = options;
  const [before, after] = [roleAt(from, bucket).tables, roleAt(to, bucket).tables];
  const isClass = classOf(from) !== null && classOf(to) !== null;
  const mapping = isClass ? {} : await importMapping(options);
  const changes: string[] = [];
  const converters = new Map<string, Convert>();
  const convertsInstances = isClass && (from.version !== to.version || options.mapping !== null);
  for (const table of before) {
    const isInstance =
      convertsInstances && table.kind === 'declared' && table.columns[1]?.name === 'state';
    const { name, delay } = table;
    if (isInstance) converters.set(name, instanceConverter(options, table, changes));
    // Each instance brings its own sleep, because its alarm may change.
    else if (convertsInstances && isSleep(table)) converters.set(name, () => []);
    else if (delay) converters.set(name, expiryConverter(options, table, delay, mapping, changes));
    else converters.set(name, tableConverter(options, table, mapping, changes));
  }
  // The session of an idempotency key that has no home travels with every bucket.
  if (rehashes) converters.set('#home', () => []);
  const added = after.filter((next) => before.every((old) => !continues(old, next)));
  for (const { name, kind } of added)
    if (kind === 'declared' && !isClass) changes.push(`${name} is added`);
  const unfilled = options.kept?.[roleAt(to, bucket).lo] ?? added.map(({ name }) => name);

  const images = new WeakMap<Row, readonly Row[]>();
  const imageOf = (row: Row): readonly Row[] => {
    try {
      const image = images.get(row) ?? defined(converters.get(row[0]), 'a known table')(row[1]);
      images.set(row, image);
      return image;
    } catch (thrown) {
      throw new Refusal(
        `${rowText(row)} cannot be converted: ${Object(thrown).message ?? thrown} ${seeGuide}`,
      );
    }
  };
  const [oldBucket, newBucket] = [
    bucketsOfRows(from, bucket, admin.functions),
    bucketsOfRows(to, bucket, admin.functions),
  ];
  return {
    changes,
    kept: (rows) => unfilled.filter((name) => rows.every(([table]) => table !== name)),
    changesBucket: (row) => imageOf(row).some((each) => newBucket(each) !== oldBucket(row)),
    convert: (rows, { lo, hi }) => {
      const converted = distinct(imagesInTime(rows, imageOf, admin), after);
      const stray = converted.find(
        (row) => (newBucket(row) ?? lo) < lo || (newBucket(row) ?? lo) >= hi,
      );
      if (stray === undefined) return converted;
      throw new Refusal(
        `the mapping gives ${rowText(stray)} another key, which it did not do when it was checked`,
      );
    },
  };
}

function imagesInTime(
  rows: readonly Row[],
  imageOf: (row: Row) => readonly Row[],
  clock: Pick<Admin, 'now'>,
): readonly Row[] {
  const images: (readonly Row[])[] = [];
  // A deadline is expensive, so the rows that begin early in it share one.
  const convertSome = (): void => {
    const until = clock.now() + rowMsMax / 20;
    while (images.length < rows.length && clock.now() < until)
      images.push(imageOf(at(rows, images.length)));
  };
  while (images.length < rows.length) {
    const stuck = withinTime(rowMsMax, convertSome) === null && rows[images.length];
    if (stuck)
      throw new Refusal(
        `${rowText(stuck)} cannot be converted: the mapping takes more than ${rowMsMax / 1000} s ${seeGuide}`,
      );
  }
  return images.flat();
}

/** Returns the function that gives the bucket of a row, or null for a row of the sessions. */
export function bucketsOfRows(
  release: Release,
  bucket: number,
  functions: ExternalFunctions,
): (row: Row) => number | null {
  const declarations = declarationsOf(release.service);
  const compiled = new Map(
    roleAt(release, bucket).tables.map(({ name, columns, bucket: of }) => [
      name,
      of && compilePartitionKey(declarations, { columns, route: [of] }, functions),
    ]),
  );
  return ([table, fact]) => (compiled.get(table)?.(fact)?.[0] ?? null) as number | null;
}

function continues(old: MovedTable, next: MovedTable): boolean {
  // Earlier compilers gave some declared relations a generated name, but the same channel.
  const wasMisnamed =
    old.kind === 'generated' && next.kind === 'declared' && old.stage === next.stage;
  return old.name === next.name || wasMisnamed;
}

function tableConverter(
  options: ConversionOptions,
  table: MovedTable,
  mapping: Mapping,
  changes: string[],
): Convert {
  const { from, to, bucket } = options;
  const { name, kind } = table;
  const fields = fieldsOf(from, table);
  const tableNamed = (wanted: unknown) =>
    roleAt(to, bucket).tables.find((each) => each.name === wanted);
  const map = Object.hasOwn(mapping, name) ? mapping[name] : undefined;
  if (map !== undefined) {
    changes.push(`${name} goes through the mapping`);
    const rowOf = (result: unknown): Row => {
      if (Object(result) !== result)
        throw new Error(`the mapping returns ${result}; return a row, or [] for none`);
      const { $relation = name, ...columns } = result as Record<string, unknown>;
      const next = tableNamed($relation);
      if (next?.kind !== kind) throw new Error(`the new version stores no relation ${$relation}`);
      return [
        next.name,
        factOf({ kind: 'record', fields: fieldsOf(to, next) }, columns, next.name),
      ];
    };
    return (fact) => [map(dataOf({ kind: 'record', fields }, fact))].flat().map(rowOf);
  }
  const next = tableNamed(name) ?? roleAt(to, bucket).tables.find((each) => continues(table, each));
  const convert = next && factConversion(fields, fieldsOf(to, next));
  if (
    convert &&
    kind === 'declared' &&
    canonicalJson(fields) !== canonicalJson(fieldsOf(to, next))
  ) {
    changes.push(`${name} carries over by name; what is added starts at zero or empty`);
  }
  if (convert) return (fact) => [[next.name, convert(fact)]];
  if (kind === 'outbox') {
    return () => {
      throw new Error('this message is in flight. Say what becomes of it with --mapping');
    };
  }
  // A retry whose reply is dropped gets no answer, but it is not executed again.
  if (kind !== 'declared' || (classOf(to) !== null && options.mapping !== null)) return () => [];
  const what = next === undefined ? 'is removed' : 'has other columns or types';
  throw new Refusal(
    `the relation ${name} ${what}. Say what becomes of its facts with --mapping ${seeGuide}`,
  );
}

/** A fact that has expired follows its delay, and goes through the mapping of the delay's relation. */
function expiryConverter(
  options: ConversionOptions,
  table: MovedTable,
  delay: TimedRelation,
  mapping: Mapping,
  changes: string[],
): Convert {
  const { from, to, bucket } = options;
  const [before, after] = [roleAt(from, bucket).tables, roleAt(to, bucket).tables];
  const next = successorOf(delay, delay.relation, before, after);
  if (next?.delay && next.delay.duration !== delay.duration) {
    changes.push(
      `the delay on ${delay.relation} changes from ${delay.duration} to ${next.delay.duration} ms; what has expired does not expire again`,
    );
  }
  const timed = before.find(({ name }) => name === delay.relation);
  if (timed !== undefined && Object.hasOwn(mapping, timed.name)) {
    const map = tableConverter(options, timed, mapping, []);
    const successors = new Map<string, MovedTable | undefined>();
    return (fact) =>
      map(fact).flatMap(([relation, image]): readonly Row[] => {
        if (!successors.has(relation))
          successors.set(relation, successorOf(delay, relation, before, after));
        const successor = successors.get(relation);
        return successor === undefined ? [] : [[successor.name, image]];
      });
  }
  const convert = next && factConversion(fieldsOf(from, table), fieldsOf(to, next));
  return (fact) => (convert ? [[next.name, convert(fact)]] : []);
}

/** A class with alarms has a table for each length of a sleep, such as `sleeps500(k, t)`. */
function isSleep({ kind, name }: MovedTable): boolean {
  return kind === 'declared' && name.startsWith('sleeps');
}

function instanceConverter(
  { from, to, bucket, mapping, atMs }: ConversionOptions,
  { name }: MovedTable,
  changes: string[],
): Convert {
  const [old, next] = [defined(classOf(from), 'a class'), defined(classOf(to), 'a class')];
  const { sleepOf, breakingChange, changedInitialFields } = next;
  if (!sleepOf || !breakingChange || !changedInitialFields)
    throw new Refusal(
      `an earlier compiler has made ${to.source.name}. Compile its class again, and apply that`,
    );
  if (mapping !== null && !next.mappings.includes(mapping)) {
    throw new Refusal(
      `for a class, --mapping names a function that its file exports, and whose name starts with \`upgrade\` ${seeGuide}`,
    );
  }
  const breaking = mapping === null && breakingChange(old);
  if (breaking) {
    throw new Refusal(
      `${breaking}. Export a function \`upgrade(old, next)\`, and give --mapping upgrade ${seeGuide}`,
    );
  }
  const added = Object.keys(next.fields).filter((field) => !Object.hasOwn(old.fields, field));
  changes.push(...added.map((field) => `the field ${field} is added`));
  if (mapping !== null) changes.push(`each instance goes through ${mapping}()`);
  const sleeps = roleAt(to, bucket).tables.filter(isSleep);
  const hadAlarms = roleAt(from, bucket).tables.some(isSleep);
  const context = { atMs, hadAlarms, hasAlarms: sleeps.length > 0 };
  if (hadAlarms && !context.hasAlarms) changes.push('all alarms are cancelled');
  const change = changeOfUnstored(() => changedInitialFields(mapping, old, context));
  if (old.initial === undefined) {
    if (change !== null)
      throw new Refusal(
        `${unstored}, and those ${change}. To accept that, apply or restore into the unchanged class first ${seeGuide}`,
      );
    changes.push(`${unstored}, so those count as never written`);
  } else if (change !== null)
    changes.push(`keys that no call has written start anew; they ${change}`);
  return (fact) => {
    const [key, stored] = fact as readonly [string, string];
    const state = next.upgrade(key, stored, mapping, old, context);
    const instance: Row = [name, [key, state]];
    const sleep = sleepOf(state);
    if (sleep === null) return [instance];
    const table = sleeps.find((each) => each.name.match(`^sleeps${sleep.sleepMs}(?!0)`));
    return [instance, [defined(table, 'each sleep has a table').name, [key, sleep.wakesAtMs]]];
  };
}

/** Says how instances without storage change, or returns null. The search runs the user's code. */
function changeOfUnstored(findFields: () => readonly string[]): string | null {
  try {
    const fields = withinTime(rowMsMax, findFields);
    if (fields === null) return 'cannot be converted';
    return fields.length === 0 ? null : `get the new initial value of ${fields.join(', ')}`;
  } catch (thrown) {
    return `cannot be converted: ${Object(thrown).message ?? thrown}`;
  }
}

/** Returns null unless the release was made from a class. */
export const classOf: (release: Release) => ClassVersion | null = memoized((release: Release) => {
  if (release.service.requests.every(({ method }) => method === undefined)) return null;
  const code = embeddedCodeIn(release.text);
  return (code && Object(evaluateEmbedded(code)).version) || null;
});

async function importMapping({ from, mapping, atMs }: ConversionOptions): Promise<Mapping> {
  if (mapping === null) return {};
  const stoppedClock = `const Date = new Proxy(globalThis.Date, {
    get: (Real, name) => (name === 'now' ? () => ${atMs} : Real[name]),
    apply: (Real) => String(new Real(${atMs})),
    construct: (Real, args, New) => Reflect.construct(Real, args.length ? args : [${atMs}], New),
  });`;
  const text = encodeURIComponent(stoppedClock + mapping.replace(/^#!.*/, ''));
  const loaded: Mapping = await import(`data:text/javascript,${text}`).catch(({ message }) => {
    throw new Refusal(
      `the mapping must be a JavaScript module that imports no files: ${message.replace(/ from "?data:.*/s, '')}`,
    );
  });
  const known = from.roles
    .flatMap(({ tables }) => tables.filter(({ kind }) => kind === 'declared' || kind === 'outbox'))
    .map(({ name }) => name);
  const unknown = Object.keys(loaded).find(
    (name) => !known.includes(name) || typeof loaded[name] !== 'function',
  );
  if (unknown === undefined) return loaded;
  throw new Refusal(
    `the mapping exports ${unknown}. It may export a function for each of: ${[...new Set(known)].join(', ')}`,
  );
}

/** The sessions of several groups may repeat a key. The target merges those. */
function distinct(rows: readonly Row[], tables: readonly MovedTable[]): readonly Row[] {
  const keys = new Map(
    tables.filter(({ kind }) => kind !== 'sessions').map(({ name, key }) => [name, key]),
  );
  const found = new Map<string, Row>();
  for (const row of rows) {
    const [table, fact] = row;
    const key = JSON.stringify([table, keys.get(table)?.map((column) => fact[column]) ?? fact]);
    const earlier = found.get(key);
    if (earlier !== undefined && JSON.stringify(earlier) !== JSON.stringify(row)) {
      throw new Refusal(
        `the new version cannot hold both ${rowText(earlier)} and ${rowText(row)}, because they have the same key`,
      );
    }
    found.set(key, row);
  }
  return [...found.values()];
}

/** Clients can read the controller's problems, so only the first column is shown. */
function rowText([table, [first, ...others]]: Row): string {
  return `${table}(${JSON.stringify(first)?.slice(0, 60) ?? ''}${others.length > 0 ? ', ..' : ''})`;
}
