/** What one step changes: the summary of `trace --step`, and on request the diff by role. */

import { diffArrays, diffWordsWithSpace } from 'diff';
import { useMemo, useState } from 'preact/hooks';
import { at } from '../../../base/assert.ts';
import { compareStrings } from '../../../base/order.ts';
import { printClause } from '../../../language/ir/print/clause.ts';
import { printProgram } from '../../../language/ir/print/program.ts';
import type { Program } from '../../../language/ir/program.ts';
import { roleNamed } from '../../../language/ir/schema.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { changeTexts, type StepPrograms } from '../../api/step-changes.ts';
import { TableHead, Toggle } from './controls.tsx';
import { originalOf, originOf, programOf } from './programs.ts';
import { Code, Prose } from './text.tsx';

interface Line {
  readonly text: string;
  /** Lines with the same key are shown beside each other. The default is the text. */
  readonly key?: string | undefined;
}

const keyOf = ({ key, text }: Line): string => key ?? text;

interface Section {
  readonly titles: readonly [string, string];
  readonly before: readonly Line[];
  readonly after: readonly Line[];
}

export function StepDiff({ plan, index }: { plan: PlanDocument; index: number }) {
  const [full, setFull] = useState(false);
  const { changes, sections } = useMemo(() => {
    const original = originalOf(plan);
    const before = index === 0 ? original.program : programOf(at(plan.trace, index - 1));
    const programs = { original, before, after: programOf(at(plan.trace, index)) };
    return {
      changes: changeTexts(plan, index, programs, { full }),
      sections: full ? sectionsOf(plan, programs) : [],
    };
  }, [plan, index, full]);
  return (
    <section class="panel" aria-label="Changes">
      <div class="toolbar">
        <h2>Changes</h2>
        <Toggle isOn={full} onChange={setFull}>
          Show the diff
        </Toggle>
      </div>
      <ul>
        {changes.map((text) => (
          <li>
            <Prose text={text} />
          </li>
        ))}
      </ul>
      {sections.map((section) => (
        <SideBySide {...section} />
      ))}
    </section>
  );
}

/** Returns a section for each role, and one for the channels. */
function sectionsOf(plan: PlanDocument, { before, after }: StepPrograms): readonly Section[] {
  const [old, now] = [roleLines(plan, before), roleLines(plan, after)];
  const roles = Array.from(
    new Set([...old.keys(), ...now.keys()]),
    (name): Section => ({
      titles: [`${name}, before`, 'after'],
      before: old.get(name) ?? [],
      after: now.get(name) ?? [],
    }),
  );
  const titles = ['Channels, before', 'after'] as const;
  return [...roles, { titles, before: channelLines(before), after: channelLines(after) }];
}

function channelLines(program: Program): readonly Line[] {
  return declarations(program, /^channel (\w+).*/gm).map(([text, key]) => ({ text, key }));
}

/** Returns the header and the clauses of each role, in source order with generated clauses last. */
function roleLines(plan: PlanDocument, program: Program): Map<string, readonly Line[]> {
  const linesByRole = new Map<string, readonly Line[]>();
  for (const [header, name = ''] of declarations(program, /^role (\w+)[^{\n]*/gm)) {
    const clauses = (roleNamed(program, name)?.clauses ?? []).map((clause) => {
      const origin = originOf(plan, program, name, clause);
      // One statement of the source can become several clauses, with different heads.
      const key = origin === null ? undefined : `${origin.span.start} ${clause.head.relation}`;
      const start = origin?.span.start ?? Number.MAX_VALUE;
      return { text: printClause(clause), key, start };
    });
    clauses.sort((a, b) => a.start - b.start || compareStrings(a.key ?? '', b.key ?? ''));
    linesByRole.set(name, [{ text: header.trimEnd(), key: name }, ...clauses]);
  }
  return linesByRole;
}

function declarations(program: Program, pattern: RegExp): readonly RegExpExecArray[] {
  // The printer wraps a long declaration, and indents its continuation.
  return [...printProgram(program).replace(/\n +/g, ' ').matchAll(pattern)];
}

/** Pairs the texts with equal keys. An addition right after a removal shares its rows. */
function alignRows(before: readonly Line[], after: readonly Line[]) {
  const left = before.map(({ text }) => text);
  const right = after.map(({ text }) => text);
  const rows: { old: string | undefined; now: string | undefined }[] = [];
  const takeRows = (leftCount: number, rightCount: number): void => {
    for (let row = 0; row < Math.max(leftCount, rightCount); row++) {
      const old = row < leftCount ? left.shift() : undefined;
      const now = row < rightCount ? right.shift() : undefined;
      rows.push({ old, now });
    }
  };
  const changes = diffArrays(before.map(keyOf), after.map(keyOf));
  for (const [at, { added, removed, count }] of changes.entries()) {
    const next = changes[at + 1];
    if (removed) takeRows(count, next?.added ? next.count : 0);
    else if (!added) takeRows(count, count);
    else if (!changes[at - 1]?.removed) takeRows(0, count);
  }
  return rows;
}

/** Shows two lists of lines beside each other, or nothing if they are equal. */
export function SideBySide({ titles, before, after }: Section) {
  const shown = alignRows(before, after).filter(({ old, now }) => old !== now);
  if (shown.length === 0) return null;
  return (
    <table class="diff">
      <TableHead titles={titles} />
      <tbody>
        {shown.map(({ old, now }) => (
          <tr>
            <Cell kind="removed" text={old} other={now} />
            <Cell kind="added" text={now} other={old} />
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Shows a line, and marks the words that `other` lacks. */
function Cell(props: {
  kind: 'added' | 'removed';
  text?: string | undefined;
  other?: string | undefined;
}) {
  const { kind, text, other = text } = props;
  if (text === undefined) return <td />;
  const Mark = kind === 'added' ? 'ins' : 'del';
  const words = diffWordsWithSpace(other ?? '', text).filter(({ removed }) => !removed);
  return (
    <td class={kind}>
      {words.map(({ value, added }) =>
        added ? (
          <Mark>
            <Code text={value} />
          </Mark>
        ) : (
          <Code text={value} />
        ),
      )}
    </td>
  );
}
