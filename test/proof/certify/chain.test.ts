/** The chain of texts in a plan: edits are refused, and the optimizer emits no refuted step. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { relay } from '../../../rules/relay/rule.ts';
import { at } from '../../../src/base/assert.ts';
import { sha256 } from '../../../src/base/digest.ts';
import { type OptimizeOptions, optimize, prove, rules } from '../../../src/index.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { PlanDocument, TraceStep } from '../../../src/language/plan/document.ts';
import { passRule, type Rule } from '../../../src/optimizer/rewrite/rule.ts';
import { digestOf, findEdit } from '../../../src/proof/certify/chain.ts';
import { refutedRewriteTexts } from '../../../src/tools/cli/report/certificate.ts';
import { load } from '../../engine/verify/support.ts';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { type CommandResult, freshFolder, run } from '../../tools/cli/support.ts';

const text = readFileSync(join(root, 'test/cases/wrong-plans/prove-ignores-plan-text.ir'), 'utf8');

const caseText = (name: string): string =>
  readFileSync(join(root, `test/cases/trust/${name}.ir`), 'utf8');

async function planOf(options: OptimizeOptions = {}, program = text): Promise<PlanDocument> {
  const result = await optimize({ name: 'bids.ir', text: program }, options);
  if (result.kind === 'err') throw new Error('the program is optimized');
  return result.value.document;
}

let plan: PlanDocument;

beforeAll(async () => {
  freshFolder();
  plan = await planOf();
});

function runOn(command: string, document: unknown): Promise<CommandResult> {
  writeFileSync('plan.json', JSON.stringify(document));
  return run(command, 'plan.json');
}

const wrongAnswer = (ir: string): string =>
  ir.replace('seen@c(id, cents) :~', 'seen@c(id, cents + 1) :~');
const noAnswer = (ir: string): string => ir.replace(/^ {2}ok@.*/m, '$&, id < 0');

const withSteps = (change: (step: TraceStep) => object): PlanDocument => ({
  ...plan,
  trace: plan.trace.map((step) => ({ ...step, ...change(step) })),
});

/** Recomputes the digest, as a forger would. */
const rehashed = (document: PlanDocument): PlanDocument => ({
  ...document,
  certificate: { ...document.certificate, digest: digestOf(document) },
});

test('the chain of a plan is certified, and ends at its ir', () => {
  expect(plan.certificate.verdict).toBe('certified');
  expect(plan.trace.at(-1)?.ir).toBe(plan.ir);
  expect(findEdit(JSON.parse(JSON.stringify(plan)))).toBeNull();
});

test('prove and trace refuse a plan whose ir was edited, but sim still runs it', async () => {
  const edited = { ...plan, ir: noAnswer(wrongAnswer(plan.ir)) };
  const proved = await runOn('prove', edited);
  expect(proved.status).toBe(1);
  expect(proved.out).toMatch(
    /^\[refuted\] The plan does not match its certificate\.\n.*`ir` is not/,
  );
  const traced = await runOn('trace', edited);
  expect(traced.status).toBe(1);
  expect(traced.out).toMatch(/Proof +0 of \d+ rewrites? certified\n/);
  expect(traced.err).toContain('error[PL0108]');
  expect((await runOn('sim', { ...plan, ir: wrongAnswer(plan.ir) })).status).toBe(0);
});

test.each([
  ['a wrong answer', wrongAnswer],
  ['a missing answer', noAnswer],
])('the checker refutes %s in every text, although all hashes match', async (_, edit) => {
  const forged = rehashed({ ...withSteps(({ ir }) => ({ ir: edit(ir) })), ir: edit(plan.ir) });
  expect(forged.ir).not.toBe(plan.ir);
  expect(findEdit(forged)).toBeNull();
  const { status, out } = await runOn('prove', forged);
  expect(status).toBe(1);
  expect(out).toMatch(/^\[refuted\] 1 of .*\n {2}Refuted +step 1: /);
});

const edits: Readonly<Record<string, () => unknown>> = {
  'another program': () => {
    const other = wrongAnswer(text);
    return { ...plan, program: { ...plan.program, text: other, sha256: sha256(other) } };
  },
  'no steps': () => ({ ...plan, trace: [] }),
  'no last step': () => ({ ...plan, trace: plan.trace.slice(0, -1) }),
  'a repeated step': () => ({ ...plan, trace: [at(plan.trace, 0), ...plan.trace] }),
  'other queries': () => withSteps(() => ({ obligations: [] })),
  'another witness': () => withSteps(() => ({ witness: { argument: 7 } })),
  'other assumptions': () => ({
    ...plan,
    certificate: { ...plan.certificate, assumptions: ['x'] },
  }),
  'an edit in an uncertified step': () => {
    const open = rehashed(withSteps(() => ({ status: 'uncertified', open: ['all'] })));
    const trace = open.trace.map((step) => ({ ...step, ir: wrongAnswer(step.ir) }));
    return { ...open, trace, ir: wrongAnswer(plan.ir) };
  },
};

test.each(Object.entries(edits))('a certificate with %s does not match', async (_, edit) => {
  const { status, out } = await runOn('prove', edit());
  expect(status).toBe(1);
  expect(out).toMatch(/^\[refuted\] The plan does not match its certificate\.\n {2}Mismatch /);
});

test('a plan without a certificate, or a truncated file, is unusable input', async () => {
  const bare = await runOn('prove', { ...plan, certificate: undefined });
  expect(bare).toMatchObject({ status: 2, out: '', err: expect.stringContaining('`certificate`') });
  writeFileSync('cut.json', JSON.stringify(plan).slice(0, -200));
  expect(await run('prove', 'cut.json')).toMatchObject({ status: 2, out: '' });
});

const noArgument = ({ witness }: TraceStep): object => ({
  witness: { ...(witness as object), argument: { kind: 'none' } },
});

test('prove names a step whose witness is of an unknown kind', async () => {
  const witness = { roles: {}, subject: null, argument: { kind: 'unknown' } };
  const { status, out } = await runOn(
    'prove',
    withSteps(() => ({ witness })),
  );
  expect(status).toBe(1);
  expect(out).toContain('this version cannot read the witness of step 1');
});

const forgeries: Readonly<Record<string, () => PlanDocument>> = {
  'no steps': () => ({ ...plan, trace: [] }),
  'an invalid witness': () => withSteps(() => ({ witness: { argument: 7 } })),
  'witnesses for other roles': () =>
    withSteps(({ witness }) => ({ witness: { ...(witness as object), subject: 'nobody' } })),
  'a status that nothing supports': () => withSteps(noArgument),
};

test.each(Object.entries(forgeries))(
  'a correct plan whose rehashed certificate has %s is uncertified',
  soak,
  async (_, forge) => {
    const { status, out } = await runOn('prove', rehashed(forge()));
    expect(status).toBe(3);
    expect(out).toMatch(/^\[unknown\] /);
  },
);

test('a step whose text does not load is refuted', soak, async () => {
  const trace = [{ ...at(plan.trace, 0), ir: 'role {' }, ...plan.trace];
  expect((await runOn('prove', rehashed({ ...plan, trace }))).status).toBe(1);
});

test.each([
  ['swaps two private columns', /cell\(k(: int)?, v(: int)?\)/g, 'cell(v$1, k$2)', 'uncertified'],
  ['renames a private relation', /cell/g, 'entry', 'uncertified'],
  ['swaps the columns only where it reads them', /, cell\(k, v\)/g, ', cell(v, k)', 'refuted'],
])('only a run refutes a plan that %s', soak, async (_, old, replacement, status) => {
  const same = await planOf({ rules: [] }, caseText('swapped-columns'));
  const edited = rehashed({ ...same, ir: same.ir.replace(old, replacement) });
  expect(await prove({ plan: edited })).toMatchObject({
    value: { verdict: status === 'refuted' ? status : 'unknown', steps: [{ status }] },
  });
});

test('a protocol behind a relay is certified', soak, async () => {
  const { trace, declined } = await planOf({}, caseText('partial-refuted'));
  expect(trace.map(({ rule }) => rule)).toEqual(
    expect.arrayContaining(['relay', 'partition/partial']),
  );
  expect(declined.filter(({ condition }) => condition === 'certificate')).toEqual([]);
});

test('a step that is honestly recorded as uncertified gives status 3', soak, async () => {
  const partial = rehashed({
    ...withSteps((step) => ({ ...noArgument(step), status: 'uncertified' })),
    certificate: { ...plan.certificate, verdict: 'partial' },
  });
  const { status, out } = await runOn('prove', partial);
  expect(status).toBe(3);
  expect(out).toMatch(/^\[unknown\] 0 of .*\n {2}Not proved +step 1: /);
});

/** A pass with a bug: it changes an answer, and claims that only the spelling changed. */
const wrongPass = passRule({
  name: 'normalize/wrong',
  cites: [],
  theorem: 'none',
  choose: (program) => {
    const [before, after] = [printProgram(program), wrongAnswer(printProgram(program))];
    const proposal = { at: 'server', change: null, after: load(after), summary: 'adds a cent' };
    return before === after ? [] : [proposal];
  },
  where: [],
  witness: () => ({ kind: 'equivalent' }),
  examples: { fires: [], rejects: [] },
});

test('the checker keeps a wrong pass out of the search', soak, async () => {
  const found = await planOf({ rules: [wrongPass, ...rules] });
  expect(found.ir).toBe(plan.ir);
  expect(found.certificate).toEqual(plan.certificate);
  const refused = { rule: 'normalize/wrong', condition: 'certificate' };
  expect(found.declined).toContainEqual(expect.objectContaining(refused));
});

/** The default rules, in which the rules of the default plan give this argument. */
function arguing(kind: 'none' | 'equivalent'): readonly Rule[] {
  const used = new Set(plan.trace.map(({ rule }) => rule));
  return rules.map((rule) =>
    rule.kind !== 'equation' && used.has(rule.name) ? { ...rule, witness: () => ({ kind }) } : rule,
  );
}

test(
  'a step that does not fit its argument is neither emitted nor called refuted',
  soak,
  async () => {
    const found = await planOf({ rules: arguing('equivalent'), allowUncertified: true });
    expect(found.ir).not.toBe(plan.ir);
    const refused = { condition: 'certificate', verdict: 'unknown' };
    expect(found.declined).toContainEqual(expect.objectContaining(refused));
    expect(refutedRewriteTexts(found)).toEqual([]);
    expect(await prove({ plan: found })).not.toMatchObject({ value: { verdict: 'refuted' } });
  },
);

test(
  'an uncertified step is emitted with its open obligation, but only with allowUncertified',
  soak,
  async () => {
    const open = await planOf({ rules: arguing('none'), allowUncertified: true });
    expect(open).toMatchObject({ ir: plan.ir, certificate: { verdict: 'partial' } });
    expect(open.trace[0]).toMatchObject({ status: 'uncertified', open: [expect.any(String)] });
    const strict = await planOf({ rules: arguing('none') });
    expect(strict.certificate.verdict).toBe('certified');
    expect(strict.ir).not.toBe(plan.ir);
    expect(strict.declined).toContainEqual(expect.objectContaining({ condition: 'certificate' }));
  },
);

test.each([false, true])(
  'an interrupt before the check certifies no step (allowUncertified: %s)',
  soak,
  async (allowUncertified) => {
    const controller = new AbortController();
    const found = await planOf({
      allowUncertified,
      signal: controller.signal,
      onProgress: (event) => {
        if (event.kind === 'phase' && event.phase === 'certify') controller.abort();
      },
    });
    expect(found.search.stop).toBe('interrupted');
    expect(found.trace.map(({ status }) => status)).toEqual(
      allowUncertified ? plan.trace.map(() => 'uncertified') : [],
    );
    expect(await prove({ plan: found })).toMatchObject({ value: { verdict: 'proved' } });
  },
);

test('a plan without rewrites is certified against the text of its program', soak, async () => {
  const same = await planOf({ rules: [relay], machinesMax: 4 });
  expect(same).toMatchObject({ trace: [], certificate: { verdict: 'certified' } });
  expect((await runOn('prove', same)).status).toBe(0);
  expect((await runOn('prove', rehashed({ ...same, ir: wrongAnswer(same.ir) }))).status).toBe(1);
});
