/** The explorer's page (ADR 36): its header, its navigation, and the view that the address names. */

import { isEarlyStop } from '../../../base/search-record.ts';
import './page.css';
import { type ComponentChildren, render } from 'preact';
import { useEffect, useErrorBoundary, useState } from 'preact/hooks';
import { counted } from '../../../base/counted.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { logText, proofText } from '../../../language/plan/wording.ts';
import type { ExplorerDocument, PlaygroundFiles } from '../document.ts';
import { BenchView } from './bench-view.tsx';
import { BlockedView } from './blocked-view.tsx';
import { EGraphView } from './egraph-view.tsx';
import { loadLayoutEngine } from './layout.ts';
import { headline, PlanView } from './plan-view.tsx';
import { Playground } from './playground.tsx';
import { useRoute } from './route.ts';
import { RunsView, type RunViewProps } from './runs-view.tsx';
import { Notice, Prose } from './text.tsx';
import { TraceView } from './trace-view.tsx';
import { TradeOffsView } from './trade-offs-view.tsx';
import { WhyView } from './why-view.tsx';

interface PageData {
  readonly document: ExplorerDocument;
  readonly playground: PlaygroundFiles | null;
}

const titles = {
  plan: 'Plan',
  trace: 'Trace',
  blocked: 'Blocked rewrites',
  'trade-offs': 'Trade-offs',
  'e-graph': 'E-graph',
  runs: 'Runs',
  why: 'Why',
  benchmark: 'Benchmark',
  playground: 'Playground',
} as const;

type ViewName = keyof typeof titles;

function Page({ document: initial, playground }: PageData) {
  const [shown, setShown] = useState(initial);
  const { plan } = shown;
  const route = useRoute();
  const names = (Object.keys(titles) as ViewName[]).filter(
    (name) => name !== 'playground' || playground !== null,
  );
  const view = names.find((name) => name === route.view) ?? defaultView(shown, names);
  useEffect(() => {
    document.title = [titles[view], plan?.program.name, 'compart'].filter(Boolean).join(' · ');
    scrollTo(0, 0);
  }, [view, plan]);
  return (
    <>
      <header>
        <Guard>{plan === null ? <h1>compart</h1> : <Verdict plan={plan} shown={shown} />}</Guard>
        <nav aria-label="Views">
          {names.map((name) => (
            <a key={name} href={`#${name}`} aria-current={name === view ? 'page' : undefined}>
              {titles[name]}
            </a>
          ))}
        </nav>
      </header>
      <main>
        <Guard key={`${view} ${plan?.certificate.digest}`}>
          <View
            name={view}
            shown={shown}
            argument={route.argument}
            isServed={playground !== null}
          />
        </Guard>
        {/* The playground keeps its text and its job while another view is shown. */}
        {playground !== null && (
          <div hidden={view !== 'playground'}>
            <Playground
              {...playground}
              isVisible={view === 'playground'}
              shown={shown}
              onShow={setShown}
            />
          </div>
        )}
      </main>
    </>
  );
}

/** The view for an address that names none. The last of `names` is the playground, if it exists. */
function defaultView({ plan, runs }: ExplorerDocument, names: readonly ViewName[]): ViewName {
  if (plan !== null) return 'plan';
  if (runs.length > 0) return 'runs';
  return names.at(-1) ?? 'plan';
}

function View(props: RunViewProps & { name: ViewName }) {
  const { name, shown, argument } = props;
  const { plan, egraph, bench } = shown;
  if (name === 'playground') return null;
  if (name === 'runs') return <RunsView {...props} />;
  if (name === 'why') return <WhyView {...props} />;
  if (name === 'benchmark') return <BenchView bench={bench} />;
  if (plan === null) return <Notice text="There is no plan yet. Optimize a program first." />;
  if (name === 'e-graph') return <EGraphView plan={plan} egraph={egraph} />;
  const Shown = {
    plan: PlanView,
    trace: TraceView,
    blocked: BlockedView,
    'trade-offs': TradeOffsView,
  }[name];
  return <Shown plan={plan} argument={argument} edit={shown.edit} />;
}

function Verdict({ plan, shown }: { plan: PlanDocument; shown: ExplorerDocument }) {
  const { edit, bench } = shown;
  const { program, trace, certificate, cost, search, brokenDependencies } = plan;
  // The proof does not cover a plan that was edited, or one whose declared dependencies are false.
  const proofApplies = edit === null && brokenDependencies === undefined;
  const isCertified = proofApplies && certificate.verdict === 'certified';
  const assumed = certificate.assumptions.length;
  return (
    <div class="verdict">
      <h1>
        {program.name}: {headline(plan)}
      </h1>
      {edit !== null && (
        <p class="tag bad">
          <Prose text={`✕ The plan does not match its certificate: ${edit}`} />
        </p>
      )}
      {brokenDependencies !== undefined && (
        <p class="tag bad">✕ Do not deploy this plan: a run violated a declared dependency</p>
      )}
      {proofApplies && trace.length > 0 && (
        <a class={`tag ${isCertified ? 'good' : 'bad'}`} href="#trace">
          {isCertified ? '✓' : '!'} {proofText(plan)}
          {assumed > 0 && `; ${counted(assumed, 'assumption')}`}
        </a>
      )}
      {plan.logs?.map(
        (log) =>
          log.proof === 'none' && (
            <p key={log.name} class="tag bad">
              ! Log {logText(log)}
            </p>
          ),
      )}
      <p class="faint">
        Predicted by the cost model <code>{cost.model}</code>
        {bench === null ? ', not measured' : '. '}
        {bench !== null && (
          <a href="#benchmark">
            Measured: {bench.ratio.capacity.toFixed(2)}x, {bench.verdict}
          </a>
        )}
        {isEarlyStop(search.stop) && `. The search stopped early (${search.stop})`}
      </p>
    </div>
  );
}

/** Shows an error in place of a view, so that damaged data does not blank the whole page. */
function Guard({ children }: { children: ComponentChildren }) {
  const [thrown] = useErrorBoundary();
  return thrown === undefined ? children : <Damaged thrown={thrown} />;
}

function Damaged({ thrown }: { thrown: unknown }) {
  const reason = thrown instanceof Error ? thrown.message : String(thrown);
  const advice = 'Write the page again with `optimize explore PROGRAM --out FILE`.';
  return (
    <Notice text={`This cannot be shown, because its data is damaged (${reason}). ${advice}`} />
  );
}

const root = document.getElementById('page') ?? document.body;
let content: ComponentChildren;
try {
  const data: PageData = JSON.parse(document.getElementById('data')?.textContent ?? '');
  await loadLayoutEngine();
  content = <Page {...data} />;
} catch (thrown) {
  content = <Damaged thrown={thrown} />;
}
root.replaceChildren();
render(<Guard>{content}</Guard>, root);
