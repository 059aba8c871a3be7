/** Finds the name at the cursor, its definition and its references. */

import { pathBeside } from '../../base/linked-source.ts';
import { type Span, textAt } from '../../base/source.ts';
import type { Name, RoleItem } from '../../language/syntax/ast.ts';
import { type Model, namespaceAt, type Place, placeOf, touches } from './model.ts';
import { callees, namesOf, type Occurrence } from './names.ts';

/** Returns the name at the cursor. Of a punned field and its value, it returns the value. */
export function occurrenceAt(model: Model, offset: number): Occurrence | undefined {
  const found = namesOf(model).occurrences.findLast(({ span }) => touches(span, offset));
  const { ast, source } = model;
  if (found !== undefined || ast.diagnostics.length === 0) return found;
  if (ast.comments.some(({ span }) => touches(span, offset))) return undefined;
  // The clause may have failed to parse, so its names are looked up without their context.
  const span = wordAt(source.text, offset);
  const word = textAt(source, span);
  const namespace = namespaceAt(model, offset);
  const global = namespace.scope.parameters.get(word) ?? namespace.scope.types.get(word);
  const role = roleAt(model, offset)?.name.text ?? null;
  return { span, targets: global === undefined ? callees(namespace, role, word) : [global.name] };
}

/** Returns the span of the letters, digits and underscores around an offset. It may be empty. */
export function wordAt(text: string, offset: number): Span {
  let [start, end] = [offset, offset];
  while (/\w/.test(text.charAt(start - 1))) start--;
  while (/\w/.test(text.charAt(end))) end++;
  return { start, end };
}

/** Returns the role whose block contains an offset. An unclosed block ends at the next item. */
export function roleAt(model: Model, offset: number): RoleItem | undefined {
  const item = namespaceAt(model, offset).items.findLast(({ span }) => span.start < offset);
  if (item?.kind !== 'role' || item.external || offset < item.header.end) return undefined;
  return offset < item.span.end || model.source.text[item.span.end - 1] !== '}' ? item : undefined;
}

/** Returns the declarations of the name at the cursor, or the start of an imported file. */
export function definitionsAt(model: Model, offset: number): readonly Place[] {
  const item = namespaceAt(model, offset).items.find(({ span }) => touches(span, offset));
  if (item?.kind === 'import') {
    const importer = model.files.findLast(({ start }) => start <= offset);
    const path = pathBeside(importer?.path ?? '', item.path.text);
    const files = model.files.filter((file) => file.path === path);
    return files.map((file) => ({ file, span: { start: 0, end: 0 } }));
  }
  const found = occurrenceAt(model, offset);
  if (found === undefined) return [];
  // A punned field and its value are two occurrences at one place.
  const here = found.pun
    ? namesOf(model).occurrences.filter(({ span }) => span.start === found.span.start)
    : [found];
  return here.flatMap(({ targets }) => targets).map(({ span }) => placeOf(model, span));
}

/** Identifies a place in a file across all programs that include the file. */
export function placeKey(model: Model, { span }: Name | Occurrence): string {
  const { file, span: local } = placeOf(model, span);
  return `${local.start} ${file.name}`;
}

/** Returns the occurrences of the name at the cursor in `models`, each place once. */
export function referencesAt(
  model: Model,
  offset: number,
  models: readonly Model[],
  { includeDeclaration }: { readonly includeDeclaration: boolean },
): readonly Place[] {
  const wanted = new Set(occurrenceAt(model, offset)?.targets.map((name) => placeKey(model, name)));
  const places = new Map<string, Place>();
  for (const related of models) {
    for (const occurrence of namesOf(related).occurrences) {
      if (!occurrence.targets.some((name) => wanted.has(placeKey(related, name)))) continue;
      const key = placeKey(related, occurrence);
      if (includeDeclaration || !wanted.has(key))
        places.set(key, placeOf(related, occurrence.span));
    }
  }
  return [...places.values()];
}
