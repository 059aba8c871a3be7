/** The clauses that one step changes, side by side and role by role. */

import { diffArrays, diffWordsWithSpace } from 'diff';
import { useMemo, useState } from 'preact/hooks';
import { at } from '../../../base/assert.ts';
import { counted } from '../../../base/counted.ts';
import { compareStrings } from '../../../base/order.ts';
import { printClause } from '../../../language/ir/print/clause.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import { printProgram } from '../../../language/ir/print/program.ts';
import type { Program } from '../../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../../language/ir/schema.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { TableHead, Toggle } from './controls.tsx';
import { originalOf, originOf, programOf } from './programs.ts';
import { Code } from './text.tsx';

interface Line {
  readonly text: string;
  /** Lines with the same key are shown beside each other. The default is the text. */
  readonly key?: string | undefined;
  readonly isGenerated?: boolean;
  /** The relation that a clause derives. */
  readonly head?: string;
}

const keyOf = ({ key, text }: Line): string => key ?? text;

interface Section {
  readonly titles: readonly [string, string];
  /** True if the lines move to another role, so that equal lines are shown too. */
  readonly isMove?: boolean;
  readonly before: readonly Line[];
  readonly after: readonly Line[];
}

export function StepDiff({ plan, index }: { plan: PlanDocument; index: number }) {
  const [showsGenerated, setShowsGenerated] = useState(false);
  const sections = useMemo(() => sectionsOf(plan, index), [plan, index]);
  const folded = (lines: readonly Line[]): readonly Line[] =>
    lines.filter(({ isGenerated }) => showsGenerated || !isGenerated);
  const generated = sections.flatMap(({ before, after }) => {
    const known = new Set(before.map(({ text }) => text));
    return after.filter(({ text, isGenerated }) => isGenerated && !known.has(text));
  });
  return (
    <section class="panel" aria-label="Changes">
      <div class="toolbar">
        <h2>Changes</h2>
        {generated.length > 0 && (
          <Toggle isOn={showsGenerated} onChange={setShowsGenerated}>
            Show {counted(generated.length, 'generated line')}
          </Toggle>
        )}
      </div>
      {sections.map(({ before, after, ...heading }) => (
        <SideBySide {...heading} before={folded(before)} after={folded(after)} />
      ))}
    </section>
  );
}

/** Clauses that move to a new role come first, then the other changes by role, then the channels. */
function sectionsOf(plan: PlanDocument, index: number): readonly Section[] {
  const step = at(plan.trace, index);
  const original = originalOf(plan).program;
  const programBefore = index === 0 ? original : programOf(at(plan.trace, index - 1));
  const before = roleLines(plan, programBefore);
  const after = roleLines(plan, programOf(step));
  const staying = new Set(after.get(step.at)?.map(keyOf));
  const moves: Section[] = [];
  for (const [name, lines] of after) {
    if (before.has(name)) continue;
    const arriving = new Set(lines.map(keyOf));
    const hasMoved = (line: Line) => arriving.has(keyOf(line)) && !staying.has(keyOf(line));
    const source = before.get(step.at) ?? [];
    const titles = [`from ${step.at}`, `to the new role ${name}`] as const;
    moves.push({ titles, isMove: true, before: source.filter(hasMoved), after: lines });
    // A moved clause is not shown again as a deletion from its old role.
    const remaining = source.filter((line) => !hasMoved(line));
    before.set(step.at, remaining);
  }
  const changes = [...before].map(([name, lines]): Section => {
    const now = after.get(name) ?? [];
    // What replaces a clause of the source stays visible, or the clause would seem to be deleted.
    const keysNow = new Set(now.map(({ key }) => key));
    const gone = lines.filter(({ key, isGenerated }) => !isGenerated && !keysNow.has(key));
    const unfolded = now.map((line) =>
      gone.some(({ head }) => head === line.head) ? { ...line, isGenerated: false } : line,
    );
    return { titles: [`${name}, before`, 'after'], before: lines, after: unfolded };
  });
  return [...moves, ...changes, channelSection(original, programBefore, programOf(step))];
}

/** A channel is folded unless its ends or its route change. Templates decide the types of a log. */
function channelSection(original: Program, before: Program, after: Program): Section {
  const wiringIn = (program: Program, name: string): string => {
    const { from, to, route = [] } = channelNamed(program, name) ?? {};
    return [from, to, ...route.map(printExpression)].join();
  };
  const isShown = (name: string): boolean =>
    [original, after].every((program) => channelNamed(program, name)) &&
    wiringIn(before, name) !== wiringIn(after, name);
  const linesOf = (program: Program): readonly Line[] =>
    declarations(program, /^channel (\w+).*/gm).map(([text, key = '']) => {
      return { text, key, isGenerated: !isShown(key) };
    });
  return { titles: ['Channels, before', 'after'], before: linesOf(before), after: linesOf(after) };
}

/** Returns the header and the clauses of each role, in source order with generated clauses last. */
function roleLines(plan: PlanDocument, program: Program): Map<string, readonly Line[]> {
  const linesByRole = new Map<string, readonly Line[]>();
  for (const [header, name = ''] of declarations(program, /^role (\w+)[^{\n]*/gm)) {
    const clauses = (roleNamed(program, name)?.clauses ?? []).map((clause) => {
      const origin = originOf(plan, program, name, clause);
      const head = clause.head.relation;
      // One statement of the source can become several clauses, with different heads.
      const key = origin === null ? undefined : `${origin.span.start} ${head}`;
      const start = origin?.span.start ?? Number.MAX_VALUE;
      return { text: printClause(clause), key, isGenerated: !origin?.isWritten, start, head };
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
export function SideBySide({ titles, isMove = false, before, after }: Section) {
  const shown = alignRows(before, after).filter(({ old, now }) => isMove || old !== now);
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
