/** The clauses that one step changes, side by side and role by role. */

import { diffArrays, diffWordsWithSpace } from 'diff';
import { useMemo, useState } from 'preact/hooks';
import { at } from '../../../base/assert.ts';
import { counted } from '../../../base/counted.ts';
import { compareStrings } from '../../../base/order.ts';
import { printClause } from '../../../language/ir/print/clause.ts';
import { printProgram } from '../../../language/ir/print/program.ts';
import type { Program } from '../../../language/ir/program.ts';
import { roleNamed } from '../../../language/ir/schema.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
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

interface Section {
  readonly titles: readonly [string, string];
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
      {sections.map(({ titles, before, after }) => (
        <SideBySide titles={titles} before={folded(before)} after={folded(after)} />
      ))}
    </section>
  );
}

/** Clauses that move to a new role come first, then the other changes by role, then the channels. */
function sectionsOf(plan: PlanDocument, index: number): readonly Section[] {
  const step = at(plan.trace, index);
  const original = originalOf(plan).program;
  const programs = [index === 0 ? original : programOf(at(plan.trace, index - 1)), programOf(step)];
  const before = roleLines(plan, at(programs, 0));
  const after = roleLines(plan, at(programs, 1));
  const moves = [...after].flatMap(([name, lines]): Section[] => {
    if (before.has(name)) return [];
    const [from, stay] = [before, after].map((side) => side.get(step.at) ?? []);
    const has = (all: readonly Line[] = [], { key, text }: Line): boolean =>
      all.some((each) => (each.key ?? each.text) === (key ?? text));
    const moved = from?.filter((line) => has(lines, line) && !has(stay, line)) ?? [];
    before.set(step.at, from?.filter((line) => !moved.includes(line)) ?? []);
    return [
      { titles: [`from ${step.at}`, `to the new role ${name}`], before: moved, after: lines },
    ];
  });
  const changes = [...before].map(([name, lines]): Section => {
    const now = after.get(name) ?? [];
    // What replaces a clause of the source stays visible, or the clause would seem to be deleted.
    const gone = lines.filter(
      ({ key }) => key !== undefined && now.every((each) => each.key !== key),
    );
    const unfolded = now.map((line) =>
      gone.some(({ head }) => head === line.head) ? { ...line, isGenerated: false } : line,
    );
    return { titles: [`${name}, before`, 'after'], before: lines, after: unfolded };
  });
  const own = new Set(original.channels.map(({ name }) => name));
  const [channels = [], channelsAfter = []] = programs.map((program) =>
    declarations(program, /^channel (\w+).*/gm).map(([text, key = '']) => {
      return { text, key, isGenerated: !own.has(key) };
    }),
  );
  const titles = ['Channels, before', 'after'] as const;
  return [...moves, ...changes, { titles, before: channels, after: channelsAfter }];
}

/** Returns the header and the clauses of each role. The clauses are in the order of the source. */
function roleLines(plan: PlanDocument, program: Program): Map<string, readonly Line[]> {
  return new Map(
    declarations(program, /^role (\w+)[^{\n]*/gm).map(([header, name = '']) => {
      const clauses = (roleNamed(program, name)?.clauses ?? []).map((clause) => {
        const { start = Number.MAX_VALUE } = originOf(plan, program, name, clause)?.span ?? {};
        const isGenerated = start === Number.MAX_VALUE;
        // One statement of the source can become several clauses, with different heads.
        const key = isGenerated ? undefined : `${start} ${clause.head.relation}`;
        return { text: printClause(clause), key, isGenerated, start, head: clause.head.relation };
      });
      clauses.sort((a, b) => a.start - b.start || compareStrings(a.key ?? '', b.key ?? ''));
      return [name, [{ text: header.trimEnd(), key: name }, ...clauses]];
    }),
  );
}

function declarations(program: Program, pattern: RegExp): readonly RegExpExecArray[] {
  // The printer wraps a long declaration, and indents its continuation.
  return [...printProgram(program).replace(/\n +/g, ' ').matchAll(pattern)];
}

/** Shows two lists of lines beside each other, or nothing if they are equal. */
export function SideBySide({ titles, before, after }: Section) {
  const [left, right] = [before, after].map((lines) => lines.map(({ text }) => text));
  const keys = (lines: readonly Line[]) => lines.map(({ key, text }) => key ?? text);
  const pairs = diffArrays(keys(before), keys(after)).flatMap(
    ({ added, removed, count }, at, all) => {
      // An addition right after a removal shares its rows.
      if (added && all[at - 1]?.removed) return [];
      const replacing = removed && all[at + 1]?.added ? (all[at + 1]?.count ?? 0) : 0;
      const old = left?.splice(0, added ? 0 : count) ?? [];
      const now = right?.splice(0, removed ? replacing : count) ?? [];
      return Array.from({ length: Math.max(old.length, now.length) }, (_, row) => [
        old[row],
        now[row],
      ]);
    },
  );
  const isMove = titles[1] !== 'after';
  const shown = pairs.filter(([old, now]) => isMove || old !== now);
  if (shown.length === 0) return null;
  return (
    <table class="diff">
      <thead>
        <tr>
          <th>{titles[0]}</th>
          <th>{titles[1]}</th>
        </tr>
      </thead>
      <tbody>
        {shown.map(([old, now]) => (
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
