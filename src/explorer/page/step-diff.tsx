/** The clauses that one step changes, side by side and role by role. */

import { diffArrays } from 'diff';
import { useMemo, useState } from 'preact/hooks';
import { at } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import { printClause } from '../../ir/print/clause.ts';
import { printProgram } from '../../ir/print/program.ts';
import type { Program } from '../../ir/program.ts';
import { roleNamed } from '../../ir/schema.ts';
import type { PlanDocument } from '../../plan/document.ts';
import { originalOf, originOf, programOf } from './programs.ts';
import { Code } from './text.tsx';

interface Line {
  readonly text: string;
  readonly isGenerated: boolean;
}

interface Section {
  readonly title: string;
  readonly before: readonly Line[];
  readonly after: readonly Line[];
}

export function StepDiff({ plan, index }: { plan: PlanDocument; index: number }) {
  const [showsGenerated, setShowsGenerated] = useState(false);
  const sections = useMemo(() => sectionsOf(plan, index), [plan, index]);
  const folded = (lines: readonly Line[]): readonly string[] =>
    lines.filter(({ isGenerated }) => showsGenerated || !isGenerated).map(({ text }) => text);
  const generated = sections.flatMap(({ before, after }) => {
    const known = new Set(before.map(({ text }) => text));
    return after.filter(({ text, isGenerated }) => isGenerated && !known.has(text));
  });
  return (
    <section class="panel" aria-label="Changes">
      <div class="toolbar">
        <h2>Changes</h2>
        {generated.length > 0 && (
          <label>
            <input
              type="checkbox"
              checked={showsGenerated}
              onChange={() => setShowsGenerated(!showsGenerated)}
            />{' '}
            Show {counted(generated.length, 'generated line')}
          </label>
        )}
      </div>
      {sections.map(({ title, before, after }) => (
        <SideBySide key={title} title={title} before={folded(before)} after={folded(after)} />
      ))}
    </section>
  );
}

function sectionsOf(plan: PlanDocument, index: number): readonly Section[] {
  const original = originalOf(plan).program;
  const before = index === 0 ? original : programOf(at(plan.trace, index - 1));
  const after = programOf(at(plan.trace, index));
  const section = (title: string, linesOf: (program: Program) => readonly Line[]): Section => {
    return { title, before: linesOf(before), after: linesOf(after) };
  };
  const roles = new Set([...before.roles, ...after.roles].map(({ name }) => name));
  const channels = new Set(original.channels.map(({ name }) => name));
  // The printer wraps a long declaration, and indents its continuation.
  const declarations = (program: Program, pattern: RegExp): readonly RegExpExecArray[] => [
    ...printProgram(program).replace(/\n +/g, ' ').matchAll(pattern),
  ];
  const headers = new Map(
    [before, after].map((program) => [program, declarations(program, /^role (\w+)[^{\n]*/gm)]),
  );
  return [
    ...[...roles].map((name) =>
      section(name, (program) => [
        ...(headers.get(program) ?? [])
          .filter((header) => header[1] === name)
          .map(([text]) => ({ text: text.trimEnd(), isGenerated: false })),
        ...(roleNamed(program, name)?.clauses ?? []).map((clause) => ({
          text: printClause(clause),
          isGenerated: originOf(plan, program, name, clause) === null,
        })),
      ]),
    ),
    section('Channels', (program) =>
      declarations(program, /^channel (\w+).*/gm).map(([text, name = '']) => {
        return { text, isGenerated: !channels.has(name) };
      }),
    ),
  ];
}

/** Shows the lines that differ, or nothing if there are none. */
export function SideBySide(props: {
  title: string;
  before: readonly string[];
  after: readonly string[];
}) {
  const parts = diffArrays([...props.before], [...props.after]);
  if (parts.every(({ added, removed }) => !added && !removed)) return null;
  const rows = parts.flatMap(({ added, removed, value }, index) => {
    if (!added && !removed) {
      return (
        <tr class="same">
          <td colSpan={2}>{counted(value.length, 'unchanged line')}</td>
        </tr>
      );
    }
    // An addition right after a removal shares its rows.
    if (added && parts[index - 1]?.removed) return [];
    const next = parts[index + 1];
    const [left, right] = added ? [[], value] : [value, next?.added ? next.value : []];
    return Array.from({ length: Math.max(left.length, right.length) }, (_, row) => (
      <tr>
        <Cell kind="removed" text={left[row]} />
        <Cell kind="added" text={right[row]} />
      </tr>
    ));
  });
  return (
    <table class="diff">
      <thead>
        <tr>
          <th>{props.title}, before</th>
          <th>after</th>
        </tr>
      </thead>
      <tbody>{rows}</tbody>
    </table>
  );
}

function Cell({ kind, text }: { kind: string; text: string | undefined }) {
  return text === undefined ? (
    <td />
  ) : (
    <td class={kind}>
      <Code text={text} />
    </td>
  );
}
