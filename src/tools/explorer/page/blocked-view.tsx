/** The source of the original, with each blocked rewrite drawn at the text that blocks it. */

import { useEffect, useMemo, useRef } from 'preact/hooks';
import { groupBy } from '../../../base/collections.ts';
import { filesOf, locationOf } from '../../../base/linked-source.ts';
import { sortedBy } from '../../../base/order.ts';
import { lineIndex, lineSpan, positionAt, type Span } from '../../../base/source.ts';
import { applyReplacements } from '../../../language/plan/changes.ts';
import type { BlockedRewrite, Obstacle, PlanDocument } from '../../../language/plan/document.ts';
import { asSentence, blockedHeading, counterexampleText } from '../../../language/plan/wording.ts';
import { originalOf, placeOf } from './programs.ts';
import { positionIn, type ViewProps } from './route.ts';
import { SideBySide } from './step-diff.tsx';
import { Code, Prose } from './text.tsx';

/** `argument` is an offset into the text. */
export function BlockedView({ plan, argument }: ViewProps) {
  const { blocked, program } = plan;
  const others = useMemo(() => otherObstacles(plan), [plan]);
  const first = (blocked[0] ?? others[0])?.span.start ?? 0;
  const offset = positionIn(argument, program.text.length, first);
  const link = (each: Obstacle, text: string) => (
    <li>
      <a href={`#blocked/${each.span.start}`} aria-current={each.span.start === offset}>
        <Prose text={text} /> <span class="faint">{placeOf(plan, each.span)}</span>
      </a>
    </li>
  );
  return (
    <div class="pair sidebar">
      <section class="panel list" aria-label="Obstacles">
        <h2>Blocked rewrites, with gains over the original</h2>
        {blocked.length === 0 && <p>No blocked rewrite would relieve the bottleneck.</p>}
        <ul>{blocked.map((each) => link(each, blockedHeading(plan, each)))}</ul>
        {others.length > 0 && <h2>Why the roles are not divided further</h2>}
        <ul>{others.map((each) => link(each, obstacleHeading(each)))}</ul>
      </section>
      <Source plan={plan} others={others} offset={offset} />
    </div>
  );
}

type RoleObstacle = Obstacle & { readonly role: string };

/** Returns the distinct obstacles that no blocked rewrite mentions, in the order of the source. */
function otherObstacles({ blocked, diagnoses }: PlanDocument): readonly RoleObstacle[] {
  const key = ({ span, reason }: Obstacle): string => `${span.start} ${reason}`;
  const byKey = new Map<string, RoleObstacle>();
  for (const { role, obstacles } of diagnoses) {
    for (const each of obstacles) byKey.set(key(each), { ...each, role });
  }
  for (const each of blocked) byKey.delete(key(each));
  return sortedBy(byKey.values(), ({ span }) => span.start);
}

function obstacleHeading({ rule, role, reason }: RoleObstacle): string {
  return `${rule.startsWith('partition/') ? 'Partitioning' : 'Splitting'} ${role}: ${reason}.`;
}

/** Shows the file that contains `offset`, and scrolls to its line. */
function Source(props: { plan: PlanDocument; others: readonly Obstacle[]; offset: number }) {
  const { plan, others, offset } = props;
  const { source } = originalOf(plan);
  const file = filesOf(source).findLast(({ start }) => start <= offset) ?? { start: 0, end: 0 };
  const { name, index } = locationOf(source, { start: offset, end: offset });
  const lineOf = (at: number): number | null =>
    at < file.start || at > file.end ? null : positionAt(index, at - file.start).line;
  const obstacles = groupBy([...plan.blocked, ...others], ({ span }) => lineOf(span.start));
  const frame = useRef<HTMLElement>(null);
  useEffect(() => {
    const line = frame.current?.querySelector<HTMLElement>('.current');
    frame.current?.scrollTo({ top: (line?.offsetTop ?? 0) - frame.current.clientHeight / 3 });
  }, [offset]);
  return (
    <section class="panel source" ref={frame} aria-label={name} tabIndex={0}>
      {index.starts.map((_, at) => {
        const number = at + 1;
        const { start, end } = lineSpan(index, number);
        const here = obstacles.get(number) ?? [];
        const chosen = here.find(({ span }) => span.start === offset) ?? here[0];
        const line = { start: file.start + start, end: file.start + end };
        return (
          <div key={at} class={number === lineOf(offset) ? 'current' : ''}>
            <div class="line" data-number={number}>
              <Line text={source.text} line={line} marked={chosen?.span} />
            </div>
            {here.map((each) => (
              <Remark plan={plan} obstacle={each} />
            ))}
          </div>
        );
      })}
    </section>
  );
}

function Line({ text, line, marked }: { text: string; line: Span; marked: Span | undefined }) {
  if (marked === undefined) return <Code text={text.slice(line.start, line.end)} />;
  const end = Math.min(marked.end, line.end);
  return (
    <>
      <Code text={text.slice(line.start, marked.start)} />
      <mark>
        <Code text={text.slice(marked.start, end)} />
      </mark>
      <Code text={text.slice(end, line.end)} />
    </>
  );
}

function Remark({ plan, obstacle }: { plan: PlanDocument; obstacle: Obstacle | BlockedRewrite }) {
  const reason = <Prose text={asSentence(obstacle.reason)} />;
  if (!('basis' in obstacle)) return <p class="remark minor">{reason}</p>;
  const { suggestion, edits = [] } = obstacle;
  const lines = (text: string) => {
    const index = lineIndex(text);
    return index.starts.map((start, at) => ({
      text: text.slice(start, lineSpan(index, at + 1).end),
    }));
  };
  const edited = applyReplacements(plan.program.text, edits);
  return (
    <div class="remark">
      <b>{blockedHeading(plan, obstacle)}</b>
      <p>{reason}</p>
      <p>{counterexampleText(obstacle)}</p>
      <p>
        <b>Suggestion:</b> <Prose text={suggestion ?? 'No edit is known that lifts this.'} />
      </p>
      <SideBySide
        titles={['The source, before', 'after']}
        before={lines(plan.program.text)}
        after={lines(edited)}
      />
    </div>
  );
}
