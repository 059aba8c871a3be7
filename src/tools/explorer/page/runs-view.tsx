/** A simulated run or a counterexample as a sequence diagram, with the state at each step. */

import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { counted, grouped } from '../../../base/counted.ts';
import { reachable } from '../../../base/graph.ts';
import type { RunRecord, RunStep } from '../../../engine/sim/run-record.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import type { ExplorerDocument, TitledRun } from '../document.ts';
import {
  describeStep,
  drawLifelines,
  drawNames,
  drawStep,
  lifelinesOf,
  rowHeight,
} from '../sequence-diagram.ts';
import { Toggle } from './controls.tsx';
import { useWidth } from './graph.tsx';
import { positionIn, select, useArrowKeys } from './route.ts';
import { Code, Notice, Prose } from './text.tsx';

export interface RunViewProps {
  readonly shown: ExplorerDocument;
  /** The position of a run, and after a slash the selection within it: a step or a fact. */
  readonly argument: string;
  readonly isServed: boolean;
}

export function RunsView({ shown, argument, isServed }: RunViewProps) {
  const { runs, plan } = shown;
  const [runArgument = '', stepArgument = ''] = argument.split('/');
  const index = positionIn(runArgument, runs.length, 0);
  const { document, job } = runs[index] ?? {};
  if (document === undefined) {
    const how = '`optimize explore` simulates a plan if it has the `--functions` that it needs.';
    return <Notice text={`There is no run. ${how}`} />;
  }
  const run = recordOf(document);
  return (
    <>
      <RunChoice view="runs" {...{ runs, plan, index }} />
      {run !== undefined && run.steps.length > 0 && (
        <Run
          key={`${runs.length} ${index}`}
          run={run}
          plan={plan}
          index={index}
          start={stepArgument}
          canAsk={isServed && job !== undefined}
          startsAtEnd={isViolation(document)}
        />
      )}
    </>
  );
}

/** Selects one of the runs in a view, and shows its verdict. */
export function RunChoice({
  view,
  runs,
  plan,
  index,
}: Pick<ExplorerDocument, 'runs' | 'plan'> & { view: string; index: number }) {
  const { document, isForeign } = runs[index] ?? {};
  return (
    <div class="toolbar">
      <label>
        Run{' '}
        <select value={index} onChange={({ currentTarget }) => select(view, currentTarget.value)}>
          {runs.map(({ title }, at) => (
            <option value={at}>{title}</option>
          ))}
        </select>
      </label>
      {document && <RunVerdict document={document} />}
      {isForeign && plan !== null && (
        <p class="faint">This run may be of another program than the plan above.</p>
      )}
    </div>
  );
}

export function recordOf(document: TitledRun['document']): RunRecord | undefined {
  return 'counterexample' in document ? document.counterexample?.run : document.run;
}

function isViolation({ verdict }: TitledRun['document']): boolean {
  return ['violated', 'stalls', 'failed'].includes(verdict);
}

export function RunVerdict({ document }: Pick<TitledRun, 'document'>) {
  const isIdle = 'figures' in document && document.figures.issued === 0;
  let tone = '';
  if (isViolation(document)) tone = 'bad';
  else if (!isIdle && ['ok', 'refines'].includes(document.verdict)) tone = 'good';
  return (
    <p>
      <span class={`tag ${tone}`}>{document.verdict}</span> <Prose text={summaryOf(document)} />
    </p>
  );
}

function summaryOf(document: TitledRun['document']): string {
  if ('counterexample' in document) {
    const { counterexample, exhaustive, random } = document;
    const states = counted(exhaustive?.states ?? 0, 'state');
    const extent = exhaustive?.complete ? 'all that are within its bounds' : 'not all there are';
    const runs = counted(random?.seeds ?? 0, 'random run');
    const blame = document.culprit === 'original' ? ' The program as written is at fault.' : '';
    if (counterexample !== null) return `${counterexample.claim}${blame}`;
    return `The model checker searched ${states}, ${extent}, and ${runs}.`;
  }
  const { figures, invariants, fault, seed, linearizable, brokenDependencies } = document;
  if (figures.issued === 0 && document.verdict === 'ok') {
    return 'The program received no command, so only its start was checked. Add a `workload`.';
  }
  const violated = invariants.filter(({ verdict }) => verdict === 'violated');
  return [
    `Seed ${seed}: ${figures.answered} of ${counted(figures.commands, 'command')} answered, ${counted(figures.faults, 'fault')}.`,
    ...violated.map(({ name }) => `The invariant \`${name}\` is violated.`),
    ...(document.eventually ?? []).map(({ name, verdict, denial }) => {
      let outcome = verdict === 'held' ? verdict : `is ${verdict}`;
      if (denial && verdict === 'vacuous') outcome = 'is not violated';
      return `The eventual property \`${name}\` ${outcome}.`;
    }),
    ...brokenDependencies.map(
      (each) => `The declared \`${each.dependency}\` of \`${each.relation}\` is violated.`,
    ),
    linearizable === 'violated' ? 'The history is not linearizable.' : '',
    fault?.message ?? '',
  ].join(' ');
}

/** Returns the channels that rewrites have added, and that carry no commands. */
function plumbingOf(plan: PlanDocument | null): ReadonlySet<string> {
  const { traffic = [], channels = [] } = plan?.plan ?? {};
  const isIdle = (name: string): boolean => traffic.every(({ messages }) => !messages[name]);
  const plumbing = channels.filter(({ introduced, name }) => introduced && isIdle(name));
  return new Set(plumbing.map(({ name }) => name));
}

/** Returns the positions of all steps but those on `plumbing` and the timers without effect. */
function mainSteps(
  { steps, initial }: RunRecord,
  plumbing: ReadonlySet<string>,
): readonly number[] {
  const causes = new Set(steps.map(({ cause }) => cause));
  const isMinor = ({ kind, name, added, removed }: RunStep, at: number): boolean => {
    if (at === steps.length - 1) return false;
    if (kind === 'receive') return plumbing.has(name);
    const mayChangeState = initial === null || added !== undefined || removed !== undefined;
    return kind === 'timer' && !mayChangeState && !causes.has(at);
  };
  return steps.flatMap((step, at) => (isMinor(step, at) ? [] : [at]));
}

interface RunProps {
  readonly run: RunRecord;
  readonly plan: PlanDocument | null;
  /** The position of the run among the runs, and the step that the address names. */
  readonly index: number;
  readonly start: string;
  readonly startsAtEnd: boolean;
  readonly canAsk: boolean;
}

function Run({ run, plan, index, start, startsAtEnd, canAsk }: RunProps) {
  const { steps, omitted } = run;
  // Any step of a counterexample may be the one that matters.
  const [showsAll, setShowsAll] = useState(startsAtEnd);
  const main = useMemo(() => mainSteps(run, plumbingOf(plan)), [run]);
  const rows = useMemo(() => (showsAll ? [...steps.keys()] : main), [run, showsAll]);
  const isClient = (node: string): boolean => run.initial?.[node] === undefined;
  // The first reply, with its causes, shows the path of a command.
  const reply = steps.findIndex(({ kind, node }) => kind === 'receive' && isClient(node));
  const defaultPosition = startsAtEnd ? steps.length - 1 : reply;
  const [wanted, setWanted] = useState(positionIn(start, steps.length, defaultPosition));
  const nearestRow = rows.findLastIndex((at) => at <= wanted);
  const row = Math.max(0, nearestRow);
  const position = rows[row] ?? 0;
  const step = steps[position];
  const goTo = (next: number): void =>
    setWanted(rows[Math.max(0, Math.min(rows.length - 1, next))] ?? 0);
  useArrowKeys((by) => goTo(row + by));
  if (step === undefined) return null;
  const causes = reachable([step.cause], (cause) => {
    const { from = '', cause: earlier } = steps[cause ?? -1] ?? {};
    // The chain ends at a client's request.
    return isClient(from) ? [] : [earlier];
  });
  return (
    <div class="pair run">
      <Sequence {...{ run, rows, row, causes, goTo }} />
      <section class="panel list" aria-label="Step">
        <div class="toolbar">
          <button type="button" onClick={() => goTo(row - 1)}>
            Previous
          </button>
          <button type="button" onClick={() => goTo(row + 1)}>
            Next
          </button>
          <input
            type="range"
            aria-label="Position in the run"
            max={rows.length - 1}
            value={row}
            onInput={({ currentTarget }) => goTo(Number(currentTarget.value))}
          />
        </div>
        {main.length < steps.length && (
          <Toggle isOn={showsAll} onChange={setShowsAll}>
            Show {counted(steps.length - main.length, 'step')} of idle timers and generated plumbing
          </Toggle>
        )}
        <div aria-live="polite">
          <h2>
            Step {grouped(omitted + position + 1)} of {grouped(omitted + steps.length)}
            {step.atMs !== undefined && `, at ${step.atMs.toFixed(1)} ms`}
          </h2>
          <p class="wrapped">
            {describeStep(step)}. <a href={`#runs/${index}/${position}`}>Link to this step</a>
          </p>
          {canAsk && step.from !== undefined && (
            <a href={`#why/${index}/${encodeURIComponent(`${step.fact}@${step.node}`)}`}>
              Explain this message
            </a>
          )}
        </div>
        {step.cause !== undefined && (
          <p class="faint">
            It was sent in step {grouped(omitted + step.cause + 1)}. The chain of messages that
            triggered it is shaded. Other messages, such as earlier votes, may have been needed too.
          </p>
        )}
        <States run={run} position={position} />
      </section>
    </div>
  );
}

interface SequenceProps {
  readonly run: RunRecord;
  /** The position of the step in each row. */
  readonly rows: readonly number[];
  /** The selected row, and the positions of the steps whose messages have led to it. */
  readonly row: number;
  readonly causes: ReadonlySet<number | undefined>;
  readonly goTo: (row: number) => void;
}

/** Draws only the rows that are in view, so that the length of a run does not matter. */
function Sequence({ run, rows, row, causes, goTo }: SequenceProps) {
  const frame = useRef<HTMLElement>(null);
  const room = useWidth(frame);
  const lifelines = useMemo(() => {
    const active = new Set(run.steps.flatMap(({ node, from }) => [node, from]));
    const nodes = run.nodes.filter((node) => active.has(node));
    return lifelinesOf(nodes, room - 4);
  }, [run, room]);
  const { width, headerHeight } = lifelines;
  const [top, setTop] = useState(0);
  useEffect(() => {
    const element = frame.current;
    if (element === null) return;
    const lowest = (row + 2) * rowHeight + headerHeight - element.clientHeight;
    element.scrollTop = Math.max(lowest, Math.min(element.scrollTop, (row - 1) * rowHeight));
  }, [row, headerHeight]);
  const first = Math.max(0, Math.floor(top / rowHeight) - 10);
  const visible = rows.slice(first, first + Math.ceil(innerHeight / rowHeight) + 20);
  const height = (rows.length + 1) * rowHeight;
  const shadeRow = (at: number, style: string) => (
    <rect class={style} y={at * rowHeight} width={width} height={rowHeight} />
  );
  const onKeyDown = (event: KeyboardEvent): void => {
    const next = { ArrowUp: row - 1, ArrowDown: row + 1, Home: 0, End: rows.length }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    goTo(next);
  };
  const onClick = ({ clientY, currentTarget }: MouseEvent): void => {
    const y = clientY - (currentTarget as Element).getBoundingClientRect().top;
    goTo(Math.floor(y / rowHeight));
  };
  return (
    <section
      class="panel sequence"
      ref={frame}
      aria-label="Sequence diagram; the arrow keys step through it"
      tabIndex={0}
      onKeyDown={onKeyDown}
      onScroll={({ currentTarget }) => setTop(currentTarget.scrollTop)}
    >
      <svg class="names" width={width} height={headerHeight} aria-hidden="true">
        {drawNames(lifelines)}
      </svg>
      <svg width={width} height={height} onClick={onClick} aria-hidden="true">
        {visible.map((at, offset) => causes.has(at) && shadeRow(first + offset, 'cause'))}
        {shadeRow(row, 'current')}
        {drawLifelines(lifelines, height)}
        {visible.map((at, offset) => {
          const step = run.steps[at];
          return step && drawStep(lifelines, step, run.omitted + at + 1, first + offset);
        })}
      </svg>
    </section>
  );
}

/** The most facts that are listed for one process, after those that the step changes. */
const factsMax = 200;

/** The facts of each process after a step. The step's own process comes first. */
function States({ run, position }: { run: RunRecord; position: number }) {
  const { nodes, initial, steps } = run;
  const [opened, setOpened] = useState<string | null>(null);
  if (initial === null) return <p class="faint">The run was too long to record its states.</p>;
  const states = new Map(Object.entries(initial).map(([node, facts]) => [node, new Set(facts)]));
  for (const { node, added = [], removed = [] } of steps.slice(0, position + 1)) {
    for (const fact of removed) states.get(node)?.delete(fact);
    for (const fact of added) states.get(node)?.add(fact);
  }
  const { node: stepNode = '', added = [], removed = [] } = steps[position] ?? {};
  const list = (facts: readonly string[], style: string) =>
    facts.slice(0, factsMax).map((fact) => (
      <li class={style}>
        <Code text={fact} />
      </li>
    ));
  const factsOf = (node: string) => {
    const fresh = new Set(node === stepNode ? added : []);
    const rest = [...(states.get(node) ?? [])].filter((fact) => !fresh.has(fact)).sort();
    return (
      <ul class="facts">
        {node === stepNode && [list(added, 'added'), list(removed, 'removed')]}
        {list(rest, '')}
        {rest.length > factsMax && <li>and {grouped(rest.length - factsMax)} more</li>}
      </ul>
    );
  };
  const size = (node: string): string => counted(states.get(node)?.size ?? 0, 'fact');
  return (
    <>
      {states.has(stepNode) && [
        <h2>{`${stepNode} now keeps ${size(stepNode)}`}</h2>,
        factsOf(stepNode),
      ]}
      <h2>Other processes</h2>
      {nodes
        .filter((node) => node !== stepNode && states.has(node))
        .map((node) => (
          <div key={node}>
            <button
              type="button"
              class="plain"
              aria-expanded={node === opened}
              onClick={() => setOpened(node === opened ? null : node)}
            >
              {node} <span class="faint">{size(node)}</span>
            </button>
            {node === opened && factsOf(node)}
          </div>
        ))}
    </>
  );
}
