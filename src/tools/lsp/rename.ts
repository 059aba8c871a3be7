/**
 * Renames without changing the meaning of any program. It edits the text, loads it again, and
 * requires that no error appears and that every occurrence refers to the same declaration as before.
 */

import { basename } from 'node:path';
import { at } from '../../base/assert.ts';
import { groupByEach } from '../../base/collections.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { reachable } from '../../base/graph.ts';
import { sortedBy } from '../../base/order.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { lineIndex, positionAt, type Span, textAt } from '../../base/source.ts';
import { expressionWords, reservedWords } from '../../language/syntax/parse/keywords.ts';
import { type Model, modelOf, type Place, placeOf } from './model.ts';
import { type Definition, namesOf, type Occurrence } from './names.ts';
import { occurrenceAt, placeKey } from './navigation.ts';

const duplicateNameCode = 'IR0205';
const unreadImportCode = 'IR0217';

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
  const keys = connectedKeys(keysOf(model, occurrence), models);
  for (const related of models) {
    const changes = namesOf(related)
      .occurrences.filter((other) => keys.has(occurrenceKey(related, other)))
      .map((other) => ({ ...other, text: replacement(other, definition.name.text, name) }));
    if (changes.length === 0) continue;
    const problem = hiddenUses(related, definition) ?? conflict(related, changes);
    if (problem !== null) return refuse(problem);
    for (const change of changes) {
      edits.set(placeKey(related, change), { ...placeOf(related, change.span), text: change.text });
    }
  }
  const shipped = [...edits.values()].find(({ file }) => file.isShipped);
  if (shipped === undefined) return ok([...edits.values()]);
  return refuse(`it occurs in ${shipped.file.name}, which is part of compart`);
}

/** A pun such as `{term}` is written out, because only its field or only its value is renamed. */
function replacement({ pun }: Occurrence, oldName: string, newName: string): string {
  if (pun === undefined || newName === oldName) return newName;
  return pun === 'field' ? `${newName}: ${oldName}` : `${oldName}: ${newName}`;
}

/** Identifies an occurrence across programs. A punned field has the same place as its value. */
function occurrenceKey(model: Model, occurrence: Occurrence): string {
  return `${occurrence.pun === 'field' ? 'field ' : ''}${placeKey(model, occurrence)}`;
}

/** Returns the keys of an occurrence and of its declarations. */
function keysOf(model: Model, occurrence: Occurrence): readonly string[] {
  const declarations = occurrence.targets.map((name) => placeKey(model, name));
  return [occurrenceKey(model, occurrence), ...declarations];
}

/**
 * Returns the keys of the occurrences that must change together. One occurrence ties several
 * declarations if it is in an invariant over several roles, or in a file that several programs
 * import.
 */
function connectedKeys(seeds: readonly string[], models: readonly Model[]): ReadonlySet<string> {
  const ties = models.flatMap((model) =>
    namesOf(model).occurrences.map((occurrence) => keysOf(model, occurrence)),
  );
  const tiesByKey = groupByEach(ties, (keys) => keys);
  return reachable(seeds, (key) => tiesByKey.get(key)?.flat() ?? []);
}

/** Describes an error that may hide occurrences: unread text, or an unknown type of a record. */
function hiddenUses(model: Model, { kind }: Definition): string | null {
  const needsTypes = kind === 'field' || kind === 'variant';
  const anyErrorHides = needsTypes || model.ast.diagnostics.length > 0;
  const error = errorsOf(model).find(({ code }) => anyErrorHides || code === unreadImportCode);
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
  const oldErrors = errorsOf(model);
  const newError = errorsOf(renamed).find(({ code }, index) => oldErrors[index]?.code !== code);
  const duplicate = errorsOf(renamed).find(({ code }) => code === duplicateNameCode);
  if (newError !== undefined && duplicate !== undefined) return duplicate.message;
  const firstRebound = before.findIndex((binding, index) => binding !== after[index]);
  if (firstRebound < 0) return newError?.message ?? null;
  const { span } = at(namesOf(model).occurrences, firstRebound);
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
