/** Edits a program, and has the server optimize, simulate or verify it. */

import type { EditorView } from '@codemirror/view';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { err, ok } from '../../../base/result.ts';
import { lineIndex, positionAt, type Source } from '../../../base/source.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { asSentence } from '../../../language/plan/wording.ts';
import { loadProgram } from '../../../language/syntax/load.ts';
import type { ExplorerDocument, JobRequest, PlaygroundFiles } from '../document.ts';
import { createEditor } from './editor.ts';
import { type JobResult, runJob } from './jobs.ts';
import { headline } from './plan-view.tsx';
import { RunVerdict, recordOf } from './runs-view.tsx';
import { Prose } from './text.tsx';

interface PlaygroundProps extends PlaygroundFiles {
  readonly isVisible: boolean;
  readonly shown: ExplorerDocument;
  readonly onShow: (update: (before: ExplorerDocument) => ExplorerDocument) => void;
}

interface CheckResult {
  readonly text: string;
  readonly diagnostics: readonly Diagnostic[];
  /** The text with its imports. Null if it has errors. */
  readonly linked: Source | null;
}

interface Job {
  readonly log: string;
  /** Null once the job has ended. */
  readonly controller: AbortController | null;
  readonly result: JobResult | null;
}

export function Playground({ files, programs, isVisible, shown, onShow }: PlaygroundProps) {
  const [file, setFile] = useState(programs[0] ?? '');
  const [checked, setChecked] = useState<CheckResult | null>(null);
  const [job, setJob] = useState<Job>({ log: '', controller: null, result: null });
  const frame = useRef<HTMLDivElement>(null);
  const form = useRef<HTMLFormElement>(null);
  const editor = useRef<EditorView | null>(null);
  /** The edited texts, so that choosing another program loses none. */
  const drafts = useRef(new Map(Object.entries(files)));
  const [explored] = useState(shown.plan);
  const models =
    explored?.cost.model === 'published' ? ['published', 'node'] : ['node', 'published'];
  // The editor is created, and the program loaded, only once the playground has been opened.
  const wasVisible = useRef(false);
  wasVisible.current ||= isVisible;

  const isExplored = wasVisible.current && file === programs[0];
  const overrides = useMemo(() => (isExplored ? overridesOf(explored) : ''), [isExplored]);

  const check = (text: string): CheckResult => {
    drafts.current.set(file, text);
    const readImport = (path: string) => {
      const found = drafts.current.get(path);
      return found === undefined ? err({ reason: 'the playground has no such file' }) : ok(found);
    };
    const loaded = loadProgram({ name: file, text }, { readImport });
    if (loaded.kind === 'err') return { text, diagnostics: loaded.error, linked: null };
    return { text, diagnostics: loaded.value.warnings, linked: loaded.value.source };
  };

  useEffect(() => {
    if (!wasVisible.current || frame.current === null) return;
    const view = createEditor(frame.current, drafts.current.get(file) ?? '', (text) => {
      const result = check(text);
      setChecked(result);
      return result.diagnostics.map((each) => ({
        ...rangeOf(each, text),
        severity: each.severity === 'note' ? 'info' : each.severity,
        message: [each.message, ...each.help].join('\n'),
      }));
    });
    editor.current = view;
    return () => view.destroy();
  }, [file, wasVisible.current]);

  const hasPlan = shown.plan !== null && shown.plan.program.text === checked?.linked?.text;

  const start = async (command: JobRequest['command']): Promise<void> => {
    const { linked } = check(editor.current?.state.doc.toString() ?? '');
    if (linked === null || form.current === null || !form.current.reportValidity()) return;
    const values = new FormData(form.current);
    const plan = command !== 'optimize' && values.get('subject') === 'plan' ? shown.plan : null;
    const set = plan === null ? (`${values.get('set')}`.match(/\w+=-?\d+/g) ?? []) : [];
    const controller = new AbortController();
    setJob({ log: '', controller, result: null });
    const request = {
      command,
      name: file.replace(/\.ir$/, ''),
      input: plan ?? linked.text,
      flags: { ...flagsOf(command, values), set },
    };
    const result = await runJob(request, controller.signal, (log) =>
      setJob({ log, controller, result: null }),
    );
    setJob(({ log }) => ({ log, controller: null, result }));
    if (result === null) return;
    // `optimize` returns a whole new document. The other commands add a run to the current one.
    if ('runs' in result) return onShow(() => result);
    const run = {
      title: `${command} of ${plan === null ? '' : 'the plan of '}${file}`,
      document: result,
      isForeign: !hasPlan,
      ...(command === 'sim' && { job: request }),
    };
    onShow((before) => ({ ...before, runs: [run, ...before.runs] }));
  };

  const action = (command: JobRequest['command'], label: string) => (
    <button
      type="button"
      class="primary"
      disabled={job.controller !== null || checked?.linked == null}
      onClick={() => void start(command)}
    >
      {label}
    </button>
  );
  const field = (name: string, label: string, min: number, value = '') => (
    <label>
      {label} <input type="number" name={name} min={min} defaultValue={value} placeholder="auto" />
    </label>
  );
  return (
    <div class="pair playground">
      <section class="panel" aria-label="Editor">
        <div class="toolbar">
          <label>
            Protocol{' '}
            <select value={file} onChange={({ currentTarget }) => setFile(currentTarget.value)}>
              {programs.map((name) => (
                <option>{name}</option>
              ))}
            </select>
          </label>
          <span class="faint">Edits stay in this page. No file is changed.</span>
        </div>
        <div class="editor" ref={frame} />
      </section>
      <div class="column">
        <form class="panel" ref={form} onSubmit={(event) => event.preventDefault()}>
          <label>
            Parameters{' '}
            <input
              key={file}
              type="text"
              name="set"
              pattern="( *\w+=-?\d+,?)* *"
              placeholder="such as f=2"
              defaultValue={overrides}
            />
          </label>
          <div class="toolbar">
            {action('optimize', 'Optimize')} {field('machines', 'Machines', 1)}
            <label>
              <input type="checkbox" name="routes" defaultChecked={explored?.cost.routeClients} />{' '}
              Clients route
            </label>
            <label>
              Cost model{' '}
              <select name="model">
                {models.map((model) => (
                  <option>{model}</option>
                ))}
              </select>
            </label>
          </div>
          <div class="toolbar">
            {action('sim', 'Simulate')} {field('commands', 'Commands', 1, '10')}
            <label>
              <input type="checkbox" name="faults" /> Faults
            </label>
          </div>
          <div class="toolbar">
            {action('verify', 'Verify')} {field('seed', 'Seed', 0, '0')}
            <label>
              Simulate and verify{' '}
              <select name="subject">
                <option value="program">the program</option>
                {hasPlan && <option value="plan">its plan</option>}
              </select>
            </label>
          </div>
        </form>
        <Problems checked={checked} editor={editor.current} />
        <Output job={job} />
      </div>
    </div>
  );
}

/** Reads the flags of one command from the form. An empty field leaves the command's default. */
function flagsOf(command: JobRequest['command'], values: FormData): JobRequest['flags'] {
  const number = (name: string) => (values.get(name) === '' ? undefined : Number(values.get(name)));
  if (command === 'verify') return { seed: number('seed') };
  if (command === 'sim') {
    const faults = values.has('faults') ? 'all' : undefined;
    return { seed: number('seed'), commands: number('commands'), faults };
  }
  const model = values.get('model') === 'published' ? 'published' : undefined;
  return { machines: number('machines'), 'route-clients': values.has('routes'), model };
}

/** Returns the parameters of a plan that differ from their definitions, as in `f=2`. */
function overridesOf(plan: PlanDocument | null): string {
  const { text = '', parameters = {} } = plan?.program ?? {};
  const loaded = loadProgram({ name: 'plan.ir', text });
  return (loaded.kind === 'ok' ? loaded.value.program.parameters : [])
    .filter(({ name, value }) => parameters[name] !== value)
    .map(({ name }) => `${name}=${parameters[name]}`)
    .join(' ');
}

/** A diagnostic in an imported file, or without a place, is shown at the start of the text. */
function rangeOf({ span }: Diagnostic, text: string): { from: number; to: number } {
  if (span === undefined || span.start > text.length) return { from: 0, to: 0 };
  return { from: span.start, to: Math.min(span.end, text.length) };
}

function Problems({ checked, editor }: { checked: CheckResult | null; editor: EditorView | null }) {
  if (checked === null) return null;
  const { text, diagnostics } = checked;
  const index = lineIndex(text);
  const show = (anchor: number): void => {
    editor?.dispatch({ selection: { anchor }, scrollIntoView: true });
    editor?.focus();
  };
  return (
    <section class="panel problems" aria-label="Diagnostics" aria-live="polite">
      {diagnostics.length === 0 && <span class="tag good">✓ no errors or warnings</span>}
      {diagnostics.slice(0, 20).map((each) => {
        const { from } = rangeOf(each, text);
        return (
          <button type="button" class="plain" onClick={() => show(from)}>
            <span class={`tag ${each.severity === 'error' ? 'bad' : ''}`}>{each.severity}</span>{' '}
            Line {positionAt(index, from).line}:{' '}
            <Prose text={[each.message, ...each.help].join('; ')} />
          </button>
        );
      })}
    </section>
  );
}

function Output({ job: { log, controller, result } }: { job: Job }) {
  if (log === '' && controller === null && result === null) return null;
  const plan = result !== null && 'runs' in result ? result.plan : null;
  return (
    <section class="panel" aria-label="Job">
      <div class="toolbar" aria-live="polite">
        {controller !== null && (
          <>
            <progress aria-label="The job is running" />
            <button type="button" onClick={() => controller.abort()}>
              Cancel
            </button>
          </>
        )}
        {plan !== null && (
          <p>
            {asSentence(headline(plan))} <a href="#plan">See the plan.</a>
          </p>
        )}
        {result !== null && !('runs' in result) && (
          <>
            <RunVerdict document={result} />
            {recordOf(result) !== undefined && <a href="#runs/0">See the run.</a>}
          </>
        )}
      </div>
      <pre>{log.replace(/ {3,}/g, '  ')}</pre>
    </section>
  );
}
