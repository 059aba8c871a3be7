import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { publishedModel } from '../../cost-models/index.ts';
import { defined } from '../../src/base/assert.ts';
import { memoized } from '../../src/base/memoized.ts';
import { defaultScope, type Scope } from '../../src/engine/verify/model/scope.ts';
import { type PlanDocument, verify } from '../../src/index.ts';
import { planProofs } from '../../src/tools/api/plan-proofs.ts';
import { currentCommit } from '../commit.ts';
import { compareWithPublished } from '../cost-model/comparison.ts';
import { fitCosts } from '../cost-model/fit.ts';
import { readLoads } from '../cost-model/published.ts';
import { gainRange } from '../cost-model/ranges.ts';
import { headerLines, tableLine, times } from '../markdown-table.ts';
import { paxosScope } from '../paxos-scope.ts';
import { type Case, optimizeText, readSource, shippedText } from '../shipped.ts';
import { damageTable } from './damage.ts';
import { compareWithExperts, type ExpertsRow, expertsCases } from './experts.ts';
import {
  measuredDefaults,
  measuredLarger,
  measuredPeers,
  measuredReference,
  measuredReplicas,
  outputOf,
} from './measured.ts';
import { operationsRuns } from './operations.ts';
import { paxosSummary, paxosTable, repeatedTable } from './series.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

interface Protocol extends Case {
  readonly title: string;
  /** Differences from the default bounds of the model checker. */
  readonly scope?: Partial<Scope>;
}

const paxos: Protocol = { title: 'Multi-Paxos', name: 'paxos', machines: 20, scope: paxosScope };

const protocols: readonly Protocol[] = [
  paxos,
  { ...paxos, title: 'Multi-Paxos, small', machines: 10 },
  { title: 'Voting', name: 'voting', machines: 26 },
  { title: 'Two-phase commit', name: '2pc', machines: 46 },
  { title: '2PC with recovery', name: '2pc-recovery', machines: 46, scope: { retries: 0 } },
  { title: 'Verified key-value store', name: 'verified-kvs', machines: 20 },
  { title: 'Key-value store', name: 'kvs', machines: 8 },
  { title: 'ABD registers', name: 'abd', machines: 20 },
  { title: 'Chain replication', name: 'chain', machines: 20 },
  { title: 'CORFU', name: 'corfu', machines: 20, scope: { retries: 0 } },
  { title: 'Rate limiter', name: 'quota', machines: 12 },
  { title: 'Blob store', name: 'blob-store', machines: 15 },
  { title: 'Ticket counter', name: 'tickets', machines: 6 },
];

const planOf = memoized(async (protocol: Protocol): Promise<PlanDocument> => {
  return (await optimizeText(protocol, shippedText(protocol.name))).document;
});

const grouped = (count: number): string => count.toLocaleString('en-US');
const gainOf = ({ original, plan }: PlanDocument): string =>
  times(plan.predicted.throughput / original.predicted.throughput);
const machinesOf = ({ original, plan }: PlanDocument): string =>
  `${original.machines} to ${plan.machines}`;

type Row = readonly (string | number)[];

async function table<T>(
  header: readonly string[],
  cases: readonly T[],
  rowOf: (each: T) => Row | Promise<Row>,
): Promise<string> {
  const lines = [headerLines(header)];
  for (const each of cases) lines.push(tableLine(await rowOf(each)));
  return lines.join('\n');
}

function plans(): Promise<string> {
  const header = ['Protocol', 'File', 'Limit', 'Machines', 'Predicted', 'Bottleneck', 'Rules used'];
  return table(header, protocols, async (protocol) => {
    const document = await planOf(protocol);
    const used = [...new Set(document.trace.map(({ rule }) => rule))];
    return [
      protocol.title,
      `\`${protocol.name}.ir\``,
      protocol.machines,
      machinesOf(document),
      gainOf(document),
      document.plan.predicted.bottleneck,
      used.join(', ') || 'none applies',
    ];
  });
}

/** Other spellings of Paxos and Raft, and protocols that were written from their papers. */
const otherPrograms: readonly string[] = [
  'test/cases/spelling/paxos-one-trim.ir',
  'test/cases/spelling/paxos-plain-commit.ir',
  'test/cases/spelling/textbook-paxos.ir',
  'test/cases/spelling/raft.ir',
  'test/data/programs/drafts/viewstamped.ir',
  'test/data/programs/drafts/craq.ir',
  'test/data/programs/drafts/calvin.ir',
  'protocols/raft.ir',
  'protocols/primary-backup.ir',
];

function others(): Promise<string> {
  return table(['Program', 'Machines', 'Predicted'], otherPrograms, async (path) => {
    const settings = { name: basename(path, '.ir'), machines: 20 };
    const { document } = await optimizeText(settings, readSource(join(root, path)).text);
    return [`\`${path}\``, machinesOf(document), gainOf(document)];
  });
}

const timed = { signal: new AbortController().signal, clock: () => performance.now() };
const seconds = (elapsedMs = 0): string => (elapsedMs / 1000).toFixed(2);
const total = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

function certificates(): Promise<string> {
  const header = ['Protocol', 'Rewrites certified', 'Assumptions', 'Queries', 'Seconds'];
  return table(header, protocols, async (protocol) => {
    const { steps, assumptions } = await planProofs(await planOf(protocol), timed);
    const rewrites = steps.filter(({ step }) => step > 0);
    return [
      protocol.title,
      `${rewrites.filter(({ status }) => status === 'certified').length} of ${rewrites.length}`,
      assumptions.length,
      total(steps.map(({ queries }) => queries)),
      seconds(total(steps.map(({ elapsedMs = 0 }) => elapsedMs))),
    ];
  });
}

function published(): Promise<string> {
  const loads = readLoads(root);
  const { regions } = fitCosts(loads);
  const rows = compareWithPublished(loads, publishedModel.work);
  const cases = loads.flatMap((load, index) => {
    const base = loads.find(({ protocol }) => protocol === load.protocol) ?? load;
    return base === load ? [] : [{ load, base, row: defined(rows[index], 'one row per plan') }];
  });
  const header = ['Plan', 'Machines', 'Fitted', 'Published', 'Predicted', 'Range'];
  return table(header, cases, ({ load, base, row }) => {
    const { min, max } = gainRange(regions, base.roles, load.roles);
    return [
      row.name,
      row.machines,
      row.use === 'fit' ? 'yes' : 'no',
      times(row.publishedRatio),
      times(row.predictedRatio),
      `${times(min)} to ${times(max)}`,
    ];
  });
}

function experts(): Promise<string> {
  const header = ['Protocol', 'Limit', 'Machines used', 'compart', 'Experts', 'As published'];
  return table(header, expertsCases, async (each) => expertsCells(await compareWithExperts(each)));
}

/** The cells of one row of the table `experts`. */
export function expertsCells(row: ExpertsRow): Row {
  const ratios = [row.ratio, row.experts.ratio, row.published ?? row.experts.ratio];
  return [row.label, row.machines, row.used, ...ratios.map(times)];
}

function verification(): Promise<string> {
  // This is a tenth of the default limit of `verify`, so that the table takes minutes.
  const limits = { statesMax: 100_000, statesPerSearchMax: 100_000 };
  const header = ['Protocol', 'Verdict', 'Search', 'States', 'Client histories', 'Random runs'];
  return table(header, protocols, async (protocol) => {
    const scope = { ...defaultScope, ...limits, ...protocol.scope };
    const result = verify(await planOf(protocol), { scope });
    if (result.kind === 'err') throw new Error(`cannot verify ${protocol.name}`);
    const { verdict, exhaustive, random } = result.value;
    const { complete, states, histories } = defined(exhaustive, 'a scope was given');
    const search = complete ? 'complete' : 'incomplete';
    return [
      protocol.title,
      verdict,
      search,
      grouped(states),
      grouped(histories),
      random?.seeds ?? 0,
    ];
  });
}

/** A generated part of a document. It stands between `<!-- results:NAME -->` and `<!-- end -->`. */
export interface Section {
  readonly name: string;
  /** The path of the document, from the repository root. */
  readonly document: string;
  /** Returns the Markdown of the section. */
  readonly compute: () => Promise<string>;
}

/** Adds the commit and the date to a table, so that a reader can tell its age. */
function stamped(compute: Section['compute']): Section['compute'] {
  return async () => {
    const commit = currentCommit();
    const today = new Date().toISOString().slice(0, 10);
    return `${await compute()}\n\nCommit ${commit}, ${today}.`;
  };
}

/** Returns a section without the line that names its commit. */
export function withoutStamp(content: string): string {
  return content.replace(/\n\nCommit .*$/, '');
}

export const sections: readonly Section[] = [
  { name: 'summary', document: 'README.md', compute: async () => paxosSummary() },
  ...Object.entries({
    paxos: async () => paxosTable(),
    plans: stamped(plans),
    others: stamped(others),
    published: stamped(published),
    experts: stamped(experts),
    certificates: stamped(certificates),
    verification: stamped(verification),
    measured: stamped(measuredDefaults),
    repeated: async () => repeatedTable(),
    larger: stamped(measuredLarger),
    replicas: stamped(measuredReplicas),
    expansion: stamped(() => measuredReference('expansion')),
    groups: stamped(() => measuredReference('groups')),
    unreplicated: stamped(() => measuredReference('unreplicated')),
    class: stamped(() => measuredReference('class')),
    instances: stamped(() => outputOf('bench/classes.ts')),
    peers: measuredPeers,
    operations: async () => operationsRuns(),
    storage: stamped(damageTable),
  }).map(([name, compute]) => ({ name, document: 'docs/results.md', compute })),
];

/** Splits a document around a section. Throws if the section's markers are missing. */
export function locate({ name, document }: Section): {
  readonly before: string;
  readonly content: string;
  readonly after: string;
} {
  const text = readFileSync(join(root, document), 'utf8');
  const pattern = new RegExp(`^(.*<!-- results:${name} -->\n)(.*?)(\n<!-- end -->.*)$`, 's');
  const [, before, content, after] = pattern.exec(text) ?? [];
  if (before === undefined || content === undefined || after === undefined) {
    throw new Error(`${document} needs the lines <!-- results:${name} --> and <!-- end -->`);
  }
  return { before, content, after };
}
