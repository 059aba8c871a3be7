/** The text reports of `optimize`, `trace` and `verify`, on hand-written results. */

import { expect, test } from 'vitest';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import type { ExhaustiveReport } from '../../../src/engine/verify/search/model-check.ts';
import type { BlockedRewrite } from '../../../src/language/plan/document.ts';
import type { PlanProofs } from '../../../src/tools/api/plan-proofs.ts';
import { optimizeReport } from '../../../src/tools/cli/report/optimize-report.ts';
import { planReport } from '../../../src/tools/cli/report/prove-report.ts';
import { traceReport } from '../../../src/tools/cli/report/trace-report.ts';
import { verifyReport } from '../../../src/tools/cli/report/verify-report.ts';
import { whyNotReport } from '../../../src/tools/cli/report/why-not-report.ts';
import { styleOf } from '../../../src/tools/cli/terminal/terminal.ts';
import { samplePlan } from '../../support/sample-plan.ts';
import { expectOneScreen } from './support.ts';

const stream = (columns: number, hasColor = false) => ({
  write: () => undefined,
  style: styleOf(hasColor),
  columns,
  isTerminal: false,
  unicode: true,
});

const context = {
  file: 'sample.ir',
  isDefaultLimit: false,
  reached: true,
  saved: null,
  commandLine: 'optimize sample.ir',
  verbose: false,
};
const verbose = { ...context, verbose: true };

const verifyView = { input: 'p.json', original: 'p', isProgram: false, verbose: false };

const summary = `sample.ir: 2.50x predicted throughput on 10 machines (was 6)

    role    processes  what it does
  ~ server  1          internal messages
  + worker  2          internal messages  split from server, partitioned by x
  ~ store   3 x 2      internal messages  partitioned by x
  = log     1          unchanged

               original       plan
  throughput   1.00 k/s   2.50 k/s   bottleneck: server -> worker
  latency       1.00 ms    1.50 ms   one command, no load
  cost          $1.20/h    $2.00/h
  All figures are predictions of the cost model \`throughput\`, not measurements.

  Rewrites     1 applied, 0 rejected
  Proof        1 of 1 rewrite certified for runs of any length; Z3 proved 1 obligation
  Survives     the same crashes as the protocol as written; no Byzantine fault
  Search       optimal in the searched space
  Pareto front 1.00 k/s on 6, 2.50 k/s on 10 (plan)
`;

const details = `sample.ir: 2.50x predicted throughput on 10 machines (was 6)

    role    processes  what it does
  ~ server  1          internal messages
  + worker  2          internal messages  split from server, partitioned by x
  ~ store   3 x 2      internal messages  partitioned by x
  = log     1          unchanged

  ~ server   1            keeps its address                          step 1
      moves 1 clause to worker: c
      adds  f@me(x) :~ a(x)
  + worker   2            split from server by decouple/functional   step 1
      key   x
      runs  c@d(x) :~ f(x)
  ~ store    3 -> 3 x 2   partition/co-hashing                       step 1
      key   x   (3 members, 2 partitions each)
  = log      1            unchanged

  1 role added, 2 changed, 1 unchanged; machines 6 -> 10

                original       plan   change
  throughput    1.00 k/s   2.50 k/s    +150%   bottleneck: server -> worker
  latency        1.00 ms    1.50 ms     +50%   one command, no load
  cost           $1.20/h    $2.00/h     +67%
  machines             6         10     +67%
  per machine     167 /s     250 /s     +50%
  All figures are predictions of the cost model \`throughput\`, not measurements.

  Rewrites     1 applied, 0 rejected
  Proof        1 of 1 rewrite certified for runs of any length; Z3 proved 1 obligation
  Survives     the same crashes as the protocol as written; no Byzantine fault
  Search       saturated: 2 iterations, 10 e-nodes, 5 e-classes
               plan 9ba464 is optimal in the searched space
  Pareto front 1.00 k/s on 6, 2.50 k/s on 10 (plan)
  Repeat       optimize sample.ir
`;

test('the optimize report shows the roles, and --verbose adds clauses and search statistics', () => {
  expect(optimizeReport(samplePlan, context, stream(90))).toBe(summary);
  expect(optimizeReport(samplePlan, verbose, stream(90)).replace(/ +$/gm, '')).toBe(details);
});

test('the report says why a faster plan within the limit was not chosen', () => {
  const frontier = [...samplePlan.frontier, { machines: 12, throughput: 2600 }];
  const reportWithin = (machinesMax: number): string => {
    const cost = { ...samplePlan.cost, machinesMax };
    return optimizeReport({ ...samplePlan, frontier, cost }, context, stream(90));
  };
  const reason = "further processes gain less than the model's error";
  expect(reportWithin(12)).toContain(reason);
  expect(reportWithin(11)).not.toContain(reason);
});

test('moved, rewritten and dropped clauses are told apart', () => {
  const change = (
    before: readonly string[],
    after: readonly string[],
    other: readonly string[],
  ) => {
    const [server, worker, ...rest] = samplePlan.plan.roles;
    const [old, ...others] = samplePlan.original.roles;
    if (server === undefined || worker === undefined || old === undefined) return '';
    return optimizeReport(
      {
        ...samplePlan,
        original: { ...samplePlan.original, roles: [{ ...old, clauses: before }, ...others] },
        plan: {
          ...samplePlan.plan,
          roles: [{ ...server, clauses: after }, { ...worker, clauses: other }, ...rest],
        },
      },
      verbose,
      stream(90),
    );
  };
  const sends = ['out@c(x) :~ a(x), client(c)', 'out@c(x) :~ b(x)'];
  const cut = ['out@c(x) :~ b(x)', 'outForward@me(x) :~ a(x)'];
  const forwarded = change(sends, cut, ['out@c(x) :~ outForward(x), client(c)']);
  expect(forwarded).toContain('moves 1 clause to worker: out\n');
  expect(forwarded).toContain('adds  outForward@me(x) :~ a(x)\n');
  const relayed = change(['a(x) :- b(x)', 'z(x) :- b(x)'], ['a(x) :- bRelayed(x)'], []);
  expect(relayed).toContain('reads a(x) :- bRelayed(x)\n');
  expect(relayed).toContain('drops z(x) :- b(x)\n');
  expect(relayed).not.toContain('moves');
});

test('no line is wider than the terminal, as long as its words fit', () => {
  for (const columns of [50, 60, 80, 120]) {
    const report = optimizeReport(samplePlan, { ...verbose, saved: 'runs/1' }, stream(columns));
    const trace = traceReport(samplePlan, stream(columns));
    const lines = [...report.split('\n').slice(1), ...trace.split('\n')];
    const wide = lines.filter((line) => line.length > Math.max(columns, 68));
    expect(wide).toEqual([]);
    const prose = lines.filter((line) =>
      /^ {15}\S|^ {2}[+~=-] |^ {2}(Proof|Search|Pareto front)/.test(line),
    );
    expect(prose.length).toBeGreaterThan(6);
    expect(prose.filter((line) => line.length > columns)).toEqual([]);
  }
});

test('the headline wraps in a narrow terminal', () => {
  const [first, second] = optimizeReport(samplePlan, context, stream(40)).split('\n');
  expect([first, second]).toEqual([
    'sample.ir: 2.50x predicted throughput on',
    '  10 machines (was 6)',
  ]);
});

test('colour does not change the text', () => {
  const code = new RegExp(`${String.fromCharCode(27)}\\[\\d+m`, 'g');
  const colored = optimizeReport(samplePlan, context, stream(90, true));
  expect(colored).not.toBe(optimizeReport(samplePlan, context, stream(90)));
  expect(colored.replace(code, '')).toBe(optimizeReport(samplePlan, context, stream(90)));
});

test('a missed target and an early stop appear in the headline', () => {
  const { original, cost } = samplePlan;
  const plan = { ...original, channels: [] };
  const same = { ...samplePlan, plan, trace: [], cost: { ...cost, target: 9000 } };
  const missed = optimizeReport(same, { ...context, reached: false }, stream(90));
  expect(missed).toMatch(
    /^sample\.ir: no plan reaches 9\.00 k\/s on 12 machines; the original is shown below\n/,
  );
  const fewest = { ...same, cost: { objective: 'throughput', model: 'm', target: 9000 } as const };
  expect(
    optimizeReport(fewest, { ...context, reached: false, isDefaultLimit: true }, stream(90)),
  ).toMatch(/^sample\.ir: no plan reaches 9\.00 k\/s; the original/);
  const cut = { ...same, search: { ...same.search, stop: 'interrupted' as const } };
  expect(optimizeReport(cut, context, stream(90))).toMatch(
    /^sample\.ir: no better plan was found; the search stopped early \(interrupted\)\n/,
  );
});

const sourceLine = `  total(n + 1) :+ ${'long(x), '.repeat(14)}total(n)`;
const blockedPlan = (count: number): typeof samplePlan => {
  const start = 1 + sourceLine.lastIndexOf('total(n)');
  const blocked = Array.from(
    { length: count },
    (_, at): BlockedRewrite => ({
      rule: 'partition/co-hashing',
      role: `role${at}`,
      line: 2,
      span: { start, end: start + 'total(n)'.length },
      reason: 'the facts of `total` meet',
      counterexample: ['total(0)', 'total(1)'],
      gainIfUnblocked: 9 - at,
      basis: 'prediction',
      throughput: 1000 * (9 - at),
      machines: 12,
      suggestion: 'Edit it. '.repeat(20),
    }),
  );
  return { ...samplePlan, program: { ...samplePlan.program, text: `\n${sourceLine}\n` }, blocked };
};

test('a blocked rewrite shows its gain, its reason, and carets under the cause', () => {
  for (const columns of [60, 100]) {
    const report = optimizeReport(blockedPlan(1), context, stream(columns));
    const lines = report.split('\n');
    const at = lines.findIndex((line) => line.includes('sample.ir:2 | …'));
    expect(lines[at - 1]?.trim()).toBe('The facts of `total` meet.');
    expect(lines[at + 1]?.indexOf('^'.repeat(8))).toBe(lines[at]?.indexOf('total(n)'));
    expect(lines[at]?.length).toBeLessThanOrEqual(columns);
    expect(report).toContain('1. Partitioning role0, with the edit below: 9.00x');
    expect(report).toContain('total(0) and total(1)');
  }
});

test('three blocked rewrites fit one screen beside many roles, and --verbose lists all', () => {
  const roles = Array.from({ length: 6 }, () => samplePlan.plan.roles).flat();
  const large = { ...blockedPlan(5), plan: { ...samplePlan.plan, roles } };
  const text = optimizeReport(large, { ...context, saved: 'runs/1' }, stream(100));
  expectOneScreen(text, /^sample\.ir: 2\.50x/);
  expect(text.match(/Partitioning role\d/g)).toHaveLength(3);
  expect(optimizeReport(large, verbose, stream(100))).toContain('5. Partitioning role4');
});

test('the trace is a table of the steps, without their diffs', () => {
  expect(
    traceReport(samplePlan, stream(110)),
  ).toBe(`sample: 1 rewrite, from a predicted 1.00 k/s on 6 machines to 2.50 k/s on 10 machines.

  step   rewrite               at       predicted          machines
  1      decouple/functional   server   2.50 k/s (+150%)   10
         moves the sending of \`c\`

  Proof        1 of 1 rewrite certified for runs of any length; Z3 proved 1 obligation
  Rejected     0 refuted, 0 unknown, 0 not applicable (--declined lists them)
  Next         --step N shows what one step changes, costs and proves
`);
});

test.each([12, 13, 30])('a trace of %i steps with long summaries fits on one screen', (length) => {
  const summary = 'partitions its facts by a(k), '.repeat(20);
  const trace = samplePlan.trace.flatMap((step) => Array(length).fill({ ...step, summary }));
  const text = traceReport({ ...samplePlan, trace }, stream(100));
  expectOneScreen(text, /^sample: /);
  expect(text).toMatch(new RegExp(`^  ${length} +decouple/functional`, 'm'));
});

test('--why-not names the obstacles of a role although no rule matched', () => {
  const { blocked, ...plan } = blockedPlan(1);
  const diagnoses = [{ role: 'store', legal: [], obstacles: blocked }];
  const document = { ...plan, blocked: [], diagnoses };
  for (const rule of [null, 'partition/partial']) {
    const text = whyNotReport(document, { rule, role: 'store' }, stream(90));
    expect(text).toContain('the bottleneck is worker');
    expect(text).toContain('The facts of `total` meet.');
    expect(text.includes('it matches none of the processes')).toBe(rule !== null);
  }
});

test('--why-not only counts the rejections that cite generated names', () => {
  const declined = [
    '`total` is on disk',
    '`totalCrosses3` has no key',
    '`server.7Tells` reads',
  ].map((reason) => ({
    rule: 'partition/co-hashing',
    at: 'store',
    condition: 'keyed-inputs',
    reason,
    verdict: 'not-applicable' as const,
    counterexample: [],
  }));
  const text = whyNotReport(
    { ...blockedPlan(0), declined },
    { rule: null, role: 'store' },
    stream(90),
  );
  expect(text).toContain('`total` is on disk\n2 rewrites of generated clauses');
  expect(text).not.toMatch(/Crosses|Tells/);
});

test('the verify report states what was inferred instead of explored', () => {
  const exhaustive = {
    nodes: 4,
    commands: 2,
    faults: 1,
    states: 2044,
    histories: 906,
    completions: 30,
    quietCompletions: 0,
    openCompletions: 0,
    complete: true,
    searches: 40,
    searchesPlanned: 40,
    composed: 0,
    near: null as ExhaustiveReport['near'],
    invariants: [],
    channels: ['ask'],
    scope: defaultScope,
  };
  const result = {
    schema: 'compart/verdict@1',
    verdict: 'refines',
    exhaustive,
    random: null,
    invariants: [],
    notCovered: [],
    counterexample: null,
  } as const;
  const text = (
    more: Partial<typeof exhaustive>,
    verdict: 'refines' | 'no-violation-found',
    isVerbose = false,
  ) =>
    verifyReport(
      { ...result, verdict, exhaustive: { ...exhaustive, ...more } },
      { ...verifyView, verbose: isVerbose },
      stream(100),
    );
  expect(text({}, 'refines')).toBe(`[ok] The plan refines p within these bounds.
  Bounds       4 processes, 2 commands, 1 retry, 1 fault (loss, duplication or crash)
  Model check  complete: 2,044 states, 906 client histories
               40 configurations
`);
  const more = text(
    { composed: 15, quietCompletions: 1, openCompletions: 2 },
    'no-violation-found',
    true,
  );
  expect(
    more,
  ).toBe(`[incomplete] No violation was found, but liveness is undecided in some terminal states.
  Verdict      no-violation-found
  Bounds       4 processes, 2 commands, 1 retry, 1 fault (loss, duplication or crash)
  Model check  complete: 2,044 states, 906 client histories
               40 configurations, 15 of them derived from independent commands (commands that never
               interact were explored separately, and their runs interleave freely)
               1 state assumed quiescent after 8 timer rounds without output
               2 terminal states undecided (it is not known whether the original may stop there)
`);
  const near = { states: 10, delays: 1 };
  expect(text({ near }, 'refines')).not.toContain('delay');
  expect(text({ near, complete: false }, 'no-violation-found')).toContain('with up to 1 delay');
});

test('a counterexample is drawn as a diagram if that fits, and listed otherwise', () => {
  const found = {
    kind: 'violated',
    culprit: 'plan',
    claim: 'The plan says no.',
    history: ['client:0 receives no()'],
    events: ['0.1 ms leader -> client:0: no()'],
    diagram: ['client:0  leader', '*<-----------o  0.1 ms client:0 receives no()'],
    run: { nodes: [], omitted: 0, initial: null, steps: [] },
    replay: { commands: ['ask(0)'], faults: 'none' },
  } as const;
  const result = {
    schema: 'compart/verdict@1',
    exhaustive: null,
    random: null,
    invariants: [],
    notCovered: [],
    counterexample: found,
  } as const;
  const text = (columns: number) =>
    verifyReport({ ...result, verdict: 'violated' }, verifyView, {
      ...stream(columns),
      isTerminal: true,
    });
  expect(text(80)).toContain('    *<-----------o  0.1 ms client:0 receives no()\n');
  expect(text(40)).toContain('  Events\n    0.1 ms leader -> client:0: no()\n');
});

const numbered = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${name}${at}`);

test('a plan with many roles is cut to one screen, and --verbose shows them all', () => {
  const roles = samplePlan.plan.roles.flatMap((role) =>
    numbered(role.name, 15).map((name) => ({ ...role, name })),
  );
  const large = { ...samplePlan, plan: { ...samplePlan.plan, roles } };
  const text = optimizeReport(large, { ...context, saved: 'runs/1' }, stream(200));
  expectOneScreen(text, /^sample\.ir: 2\.50x predicted throughput/);
  expect(text).toContain('more lines with --verbose');
  expect(optimizeReport(large, verbose, stream(100))).toContain('+ log14');
});

test('long role names do not widen the table of roles', () => {
  const roles = samplePlan.plan.roles.map((role) => ({
    ...role,
    name: role.name.repeat(12),
    origin: role.origin.repeat(12),
  }));
  const text = optimizeReport(
    { ...samplePlan, plan: { ...samplePlan.plan, roles } },
    context,
    stream(100),
  );
  expectOneScreen(text, /^sample\.ir: 2\.50x predicted throughput/);
});

test('a long counterexample keeps its end on one screen, and --verbose shows all of it', () => {
  const counterexample = {
    kind: 'violated',
    culprit: 'plan',
    claim: 'The plan says no.',
    history: numbered('answer', 50),
    events: numbered('event', 200),
    diagram: [],
    run: { nodes: [], omitted: 0, initial: null, steps: [] },
    replay: { commands: ['ask(0)'], faults: 'none' },
  } as const;
  const result = {
    schema: 'compart/verdict@1',
    verdict: 'violated',
    exhaustive: null,
    random: null,
    invariants: [],
    notCovered: [],
    counterexample,
  } as const;
  const text = verifyReport(result, verifyView, stream(100));
  expectOneScreen(text, /^\[violated\] /);
  expect(text).toContain('event199\n');
  const all = verifyReport(result, { ...verifyView, verbose: true }, stream(100));
  expect(all).toContain('answer0\n');
  expect(all).toContain('event0\n');
});

test('the prove report fits one screen for many steps and failures, and --verbose lists each', () => {
  const proofs: PlanProofs = {
    verdict: 'refuted',
    obligations: [],
    answered: [],
    steps: numbered('family/rule', 40).map((rule, at) => ({
      step: at + 1,
      rule,
      status: at % 2 === 0 ? 'refuted' : 'uncertified',
      queries: 3,
      problems: [`a problem of ${rule}.`],
      elapsedMs: 250,
    })),
    mismatches: numbered('mismatch', 20),
    assumptions: numbered('assumption', 20),
  };
  const text = (isVerbose: boolean): string =>
    planReport(proofs, isVerbose, stream(100)).join('\n');
  expectOneScreen(text(false), /^\[refuted\] 20 of 40 rewrites are refuted\.$/);
  expect(text(false)).toMatch(/^ {2}1\. family\/rule0 +refuted +3 +0\.25$/m);
  for (const { rule } of proofs.steps) expect(text(true)).toContain(`a problem of ${rule}.`);
});

test('the reports of optimize and trace name open obligations and list assumptions', () => {
  const document: typeof samplePlan = {
    ...samplePlan,
    trace: samplePlan.trace.map((step) => ({ ...step, status: 'uncertified', open: ['a crash'] })),
    certificate: { verdict: 'partial', assumptions: ['`key (id)` of `put`'], digest: '' },
  };
  for (const text of [
    optimizeReport(document, context, stream(100)),
    traceReport(document, stream(100)),
  ]) {
    expect(text).toContain(
      [
        '  Proof        0 of 1 rewrite certified',
        '  Not proved   step 1, decouple/functional: a crash',
        '  Assumes      `key (id)` of `put`',
      ].join('\n'),
    );
  }
});
