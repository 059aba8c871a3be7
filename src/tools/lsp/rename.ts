/**
 * Renames without changing the meaning of any program. It edits the text, loads it again, and
 * requires that no error appears and that every occurrence refers to the same declaration as before.
 */

import { basename } from 'node:path';
import { at } from '../../base/assert.ts';
import { groupBy, groupByEach } from '../../base/collections.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { reachable } from '../../base/graph.ts';
import { sortedBy } from '../../base/order.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { lineIndex, positionAt, type Span, textAt } from '../../base/source.ts';
import { expressionWords, reservedWords } from '../../language/syntax/parse/keywords.ts';
import { type Model, modelOf, type Place, placeOf } from './model.ts';
import { type Definition, namesOf, type Occurrence } from './names.ts';
import { occurrenceAt, placeKey } from './navigation.ts';

/** Replaces the text at a place. */
export interface Edit extends Place {
  readonly text: string;
}

/** Returns the name at the cursor with its definition, or the reason why it cannot be renamed. */
export function renameTarget(
  model: Model,
  offset: number,
): Result<{ readonly occurrence: Occurrence; readonly definition: Definition }, string> {
  const occurrence = occurrenceAt(model, offset);
  const [target] = occurrence?.targets ?? [];
  const definition = target && namesOf(model).definitions.get(target);
  if (occurrence === undefined || definition === undefined) {
    return err('Only names that the program declares can be renamed.');
  }
  return ok({ occurrence, definition });
}

/**
 * Returns the edits that rename the name at the cursor, or the reason for a refusal. `models` holds
 * `model` and all programs that share files with it.
 */
export function rename(
  model: Model,
  offset: number,
  name: string,
  models: readonly Model[],
): Result<readonly Edit[], string> {
  const target = renameTarget(model, offset);
  if (target.kind === 'err') return target;
  const { occurrence, definition } = target.value;
  const refuse = (reason: string): Result<never, string> =>
    err(`Cannot rename \`${definition.name.text}\` to \`${name}\`: ${reason}.`);
  if (!/^(?!_$)[A-Za-z_]\w*$/.test(name)) {
    return refuse('a name consists of letters, digits and `_`, and does not start with a digit');
  }
  const isLocal = ['variable', 'column', 'field'].includes(definition.kind);
  if ((isLocal ? expressionWords : reservedWords).has(name)) return refuse('it is a keyword');
  const edits = new Map<string, Edit>();
  for (const [each, found] of connected(keysOf(model, occurrence), models)) {
    const old = definition.name.text;
    const changes = found.map((one) => {
      const texts = { field: `${name}: ${old}`, value: `${old}: ${name}`, plain: name };
      return { ...one, text: texts[name === old ? 'plain' : (one.pun ?? 'plain')] };
    });
    const problem = hiddenUses(each, definition) ?? conflict(each, changes);
    if (problem !== null) return refuse(problem);
    for (const change of changes) {
      edits.set(placeKey(each, change), { ...placeOf(each, change.span), text: change.text });
    }
  }
  const shipped = [...edits.values()].find(({ file }) => file.isShipped);
  if (shipped === undefined) return ok([...edits.values()]);
  return refuse(`it occurs in ${shipped.file.name}, which is part of compart`);
}

function keysOf(model: Model, occurrence: Occurrence): readonly string[] {
  const own = `${occurrence.pun === 'field' ? 'field ' : ''}${placeKey(model, occurrence)}`;
  return [own, ...occurrence.targets.map((name) => placeKey(model, name))];
}

/**
 * Returns the occurrences that must change together. One occurrence ties several declarations if
 * it is in an invariant over several roles, or in a file that several programs import.
 */
function connected(
  seeds: readonly string[],
  models: readonly Model[],
): ReadonlyMap<Model, readonly Occurrence[]> {
  const all = models.flatMap((model) =>
    namesOf(model).occurrences.map((occurrence) => {
      return { model, occurrence, keys: keysOf(model, occurrence) };
    }),
  );
  const byKey = groupByEach(all, ({ keys }) => keys);
  const reached = reachable(seeds, (key) => byKey.get(key)?.flatMap(({ keys }) => keys) ?? []);
  const found = all.filter(({ keys }) => reached.has(at(keys, 0)));
  return new Map(
    [...groupBy(found, ({ model }) => model)].map(([model, group]) => [
      model,
      group.map(({ occurrence }) => occurrence),
    ]),
  );
}

/** Describes an error that may hide occurrences: unread text, or an unknown type of a record. */
function hiddenUses(model: Model, { kind }: Definition): string | null {
  const needsTypes = kind === 'field' || kind === 'variant';
  const [error] = errorsOf(model).filter(
    ({ code }) => needsTypes || code === 'IR0217' || model.ast.diagnostics.length > 0,
  );
  return error === undefined ? null : `fix the error at ${lineOf(model, error.span)} first`;
}

/** Describes how the changes would break a program or alter its meaning, if they would. */
function conflict(
  model: Model,
  changes: readonly { readonly span: Span; readonly text: string }[],
): string | null {
  let { text } = model.source;
  for (const change of sortedBy(changes, ({ span }) => -span.start)) {
    text = text.slice(0, change.span.start) + change.text + text.slice(change.span.end);
  }
  const renamed = modelOf({ ...model.source, text });
  const before = bindingsOf(model);
  const after = bindingsOf(renamed);
  const known = errorsOf(model);
  const error = errorsOf(renamed).find(({ code }, index) => known[index]?.code !== code);
  const duplicate = errorsOf(renamed).find(({ code }) => code === 'IR0205');
  const changed = before.findIndex((binding, index) => binding !== after[index]);
  if (error !== undefined && (changed < 0 || duplicate !== undefined)) {
    return (duplicate ?? error).message;
  }
  if (changed < 0) return null;
  const { span } = at(namesOf(model).occurrences, changed);
  return `\`${textAt(model.source, span)}\` at ${lineOf(model, span)} would change its meaning`;
}

/** Describes the targets of each occurrence by their first occurrences, so without names. */
function bindingsOf(model: Model): readonly string[] {
  const first = new Map<object, string>();
  return namesOf(model).occurrences.map(({ targets }, index) => {
    for (const [rank, name] of targets.entries()) {
      if (!first.has(name)) first.set(name, `${index}.${rank}`);
    }
    return targets.map((name) => first.get(name)).join();
  });
}

function errorsOf({ diagnostics }: Model): readonly Diagnostic[] {
  return diagnostics.filter(({ severity }) => severity === 'error');
}

function lineOf(model: Model, linked: Span = { start: 0, end: 0 }): string {
  const { file, span } = placeOf(model, linked);
  return `${basename(file.name)}:${positionAt(lineIndex(file.text), span.start).line}`;
}
