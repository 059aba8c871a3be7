/** Why a fact of a simulated run held, or why it did not. */

import { useEffect, useMemo, useState } from 'preact/hooks';
import { type Explanation, isObstacle } from '../../../engine/provenance/explanation.ts';
import { outline } from '../../../engine/provenance/outline.ts';
import type { JobRequest, TitledRun } from '../document.ts';
import { TableHead, Toggle } from './controls.tsx';
import { type JobResult, runJob } from './jobs.ts';
import { positionIn } from './route.ts';
import { RunChoice, type RunViewProps } from './runs-view.tsx';
import { Code, Notice, Prose } from './text.tsx';

const titles = { why: 'Why', 'why-not': 'Why not' } as const;
const rowsMax = 40;

/** The explanations of each run that has been asked about, so that changing views loses none. */
const answered = new WeakMap<TitledRun, readonly Explanation[]>();

export function WhyView({ shown: { runs, plan }, argument, isServed }: RunViewProps) {
  const [runArgument = '', fact = ''] = argument.split('/');
  const index = positionIn(runArgument, runs.length, 0);
  const run = runs[index];
  if (run === undefined) return <Notice text="There is no run to explain." />;
  const input = run.job?.input ?? plan;
  const job = isServed && run.job && input !== null ? { ...run.job, input } : null;
  return (
    <>
      <RunChoice view="why" {...{ runs, plan, index }} />
      <Questions
        key={`${runs.length} ${index}`}
        run={run}
        job={job}
        fact={decodeURIComponent(fact)}
      />
    </>
  );
}

function Questions({ run, job, fact }: { run: TitledRun; job: JobRequest | null; fact: string }) {
  const [answers, setAnswers] = useState(answered.get(run) ?? provenanceOf(run.document));
  const [chosen, setChosen] = useState(answers[0]);
  const [text, setText] = useState(fact);
  const [error, setError] = useState('');
  const [controller, setController] = useState<AbortController | null>(null);
  useEffect(() => () => controller?.abort(), [controller]);
  const ask = async (question: Explanation['question']): Promise<void> => {
    if (job === null) return;
    const aborter = new AbortController();
    setController(aborter);
    let log = '';
    const asked = { ...job, flags: { ...job.flags, [question]: text } };
    const result = await runJob(asked, aborter.signal, (soFar) => {
      log = soFar;
    });
    const [answer] = provenanceOf(result);
    setController(null);
    setError(answer === undefined ? log : '');
    if (answer === undefined) return;
    answered.set(run, [answer, ...answers]);
    setAnswers([answer, ...answers]);
    setChosen(answer);
  };
  useEffect(() => {
    if (fact !== '') void ask('why');
  }, []);
  return (
    <div class="pair why">
      <section class="panel" aria-label="Questions">
        {job === null ? (
          <p class="faint">
            <Prose text="A page that `optimize explore` serves can explain any fact of its own runs. `explore PLAN FILE` adds the output of `sim --why FACT --json`." />
          </p>
        ) : (
          <form class="toolbar" onSubmit={(event) => event.preventDefault()}>
            <input
              type="text"
              aria-label="Fact"
              placeholder="name@node(value, _)"
              value={text}
              onInput={({ currentTarget }) => setText(currentTarget.value)}
            />
            {(['why', 'why-not'] as const).map((question) => (
              <button
                type="submit"
                class="primary"
                disabled={controller !== null}
                onClick={() => void ask(question)}
              >
                {titles[question]}?
              </button>
            ))}
            {controller !== null && <progress aria-label="The run is being explained" />}
          </form>
        )}
        {error !== '' && <pre role="alert">{error}</pre>}
        {answers.map((each) => (
          <button
            type="button"
            class="plain"
            aria-current={each === chosen}
            onClick={() => setChosen(each)}
          >
            {titles[each.question]} <code>{each.fact}</code>
          </button>
        ))}
      </section>
      {chosen && <Answer key={answers.length - answers.indexOf(chosen)} explanation={chosen} />}
    </div>
  );
}

function provenanceOf(document: JobResult | null): readonly Explanation[] {
  if (document === null || !('provenance' in document)) return [];
  return document.provenance ?? [];
}

function Answer({ explanation }: { explanation: Explanation }) {
  const { matches, summary, steps, clauses } = explanation;
  /** The steps that were unfolded, the last of which is the first row. */
  const [path, setPath] = useState<readonly number[]>([]);
  const [showsClauses, setShowsClauses] = useState(false);
  const [showsAll, setShowsAll] = useState(false);
  const rows = useMemo(
    () => outline(explanation, showsAll ? Infinity : rowsMax, path.at(-1)),
    [path, showsAll],
  );
  return (
    <section class="panel" aria-label="Explanation">
      <p aria-live="polite">
        <span class={`tag ${matches > 0 ? 'good' : 'bad'}`}>
          {matches > 0 ? 'derived' : 'missing'}
        </span>{' '}
        {summary}
      </p>
      <div class="toolbar">
        {path.length > 0 && (
          <button type="button" onClick={() => setPath(path.slice(0, -1))}>
            Back
          </button>
        )}
        <Toggle isOn={showsClauses} onChange={setShowsClauses}>
          Show clauses
        </Toggle>
        <Toggle isOn={showsAll} onChange={setShowsAll}>
          Show all steps
        </Toggle>
        <span class="faint">
          Each row is explained by the next in its column and by its branches.
        </span>
      </div>
      <table>
        <TableHead titles={['Node', 'Tick', 'Clause', 'Fact']} />
        <tbody>
          {rows.map(({ depth, startsBranch, step: position, text, note, isFolded }, row) => {
            const step = steps[position ?? -1];
            const clause = clauses[step?.clause ?? ''];
            const unfold = (): void =>
              row === 0 ? setShowsAll(true) : setPath([...path, position ?? 0]);
            return (
              <tr>
                <td>{step?.node}</td>
                <td title={step?.atMs === undefined ? undefined : `${step.atMs} ms`}>
                  {step?.tick}
                </td>
                <td title={clause?.text}>{clause?.place}</td>
                <td
                  class={startsBranch ? 'step branch' : 'step'}
                  style={{ '--depth': Math.min(depth, 24) }}
                >
                  <Code text={text} />{' '}
                  <span class={step && isObstacle(step) ? 'obstacle' : 'faint'}>{note}</span>{' '}
                  {isFolded && (
                    <button type="button" aria-label={`Unfold ${text}`} onClick={unfold}>
                      +
                    </button>
                  )}
                  {showsClauses && clause && (
                    <p class="faint">
                      <code>{clause.text}</code>
                    </p>
                  )}
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </section>
  );
}
