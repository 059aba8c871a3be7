/** Optimizes voting once, and runs every command that reads a plan on the result. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { PlanDocument } from '../../../src/language/plan/document.ts';
import { soak } from '../../support/tiers.ts';
import { type CommandResult, expectOneScreen, freshFolder, run } from './support.ts';

let optimized: CommandResult;
let document: PlanDocument;

beforeAll(async () => {
  freshFolder();
  optimized = await run('voting.ir', '--machines', '26', '--out', 'plan.json', '--verbose');
  document = JSON.parse(readFileSync('plan.json', 'utf8'));
});

test('the plan is printed beside the original, and its figures are called predictions', () => {
  expect(optimized.status).toBe(0);
  expect(optimized.out).toMatch(
    /^voting\.ir: \d\.\d\dx predicted throughput on \d+ machines \(was 4\)\n/,
  );
  expect(optimized.out).toMatch(/plan [0-9a-f]{6} is optimal/);
  expect(optimized.out).toMatch(/^ {2}~ leader\b/m);
  expect(optimized.out).toMatch(/^ {2}\+ \w+ +\d+ .*split from leader by /m);
  expect(optimized.out).toMatch(/^ {2}throughput .*\+\d+%.*bottleneck: /m);
  expect(optimized.out).toContain('predictions of the cost model `node`, not measurements');
  expect(optimized.out).toMatch(/^ {2}Proof +(\d+) of \1 rewrites certified /m);
  expect(optimized.out).toMatch(/^ {2}Search +saturated: \d+ iterations, \d+ e-nodes/m);
  expect(optimized.out).not.toContain(String.fromCharCode(27));
  expect(optimized.err).toContain('using the shipped');
  expect(optimized.err).toMatch(/✔ saturate/);
});

test('the saved run holds the plan, programs, trace, e-graph, proofs and command line', () => {
  const [name, ...rest] = readdirSync('.compart/runs');
  expect(rest).toEqual([]);
  expect(name).toMatch(/^\d{8}T\d{6}Z-[0-9a-f]{6}$/);
  const folder = join('.compart/runs', name ?? '');
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  expect(JSON.parse(read('plan.json'))).toEqual(document);
  expect(read('plan.ir')).toBe(document.ir);
  expect(read('source.ir')).toBe(document.program.text);
  const events = read('trace.jsonl')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(events.filter((each) => each.event === 'step')).toHaveLength(document.trace.length);
  expect(Object.keys(JSON.parse(read('egraph.json')))).toEqual([
    'nodes',
    'root_eclasses',
    'class_data',
  ]);
  expect(JSON.parse(read('run.json'))).toMatchObject({
    argv: ['voting.ir', '--machines', '26', '--out', 'plan.json', '--verbose'],
    exitStatus: 0,
    stop: 'saturated',
  });
  const instances = document.trace.flatMap((step) => step.obligations);
  const scripts = readdirSync(join(folder, 'proofs'));
  expect(new Set(scripts)).toEqual(
    new Set(instances.map((each) => `${each.id.replace('sha256:', '')}.smt2`)),
  );
});

test('the same input and seed give the same document, except for measured values', async () => {
  const again = await run('voting.ir', '--machines', '26', '--json', '--no-save');
  const { elapsedMs: _, ...search } = document.search;
  const { elapsedMs: elapsed, ...searchAgain } = JSON.parse(again.out).search;
  expect(elapsed).toBeGreaterThan(0);
  expect({ ...JSON.parse(again.out), search: searchAgain }).toEqual({ ...document, search });
});

test('trace lists the steps, and shows the diff and the proofs of one on request', async () => {
  const { status, out } = await run('trace', 'plan.json');
  expect(status).toBe(0);
  for (const [at, step] of document.trace.entries())
    expect(out).toMatch(new RegExp(`^  ${at + 1} +${step.rule} +${step.at} `, 'm'));
  expect(out).not.toContain('@@');
  const first = await run('trace', 'plan.json', '--step', '1', '--full');
  expect(first.out).toContain('--- original\n  +++ after step 1\n  @@');
  expect(first.out).toMatch(/^ {2}Proof +Z3 proved .*\(proved,\s+z3-solver/ms);
  expect((await run('trace', 'plan.json', '--full')).out).toContain(first.out);
  const padded = await run('trace', 'plan.json', '--step', '01', '--json');
  expect(JSON.parse(padded.out).trace).toMatchObject([{ step: 1 }]);
  expect((await run('trace', 'plan.json', '--step', '99')).status).toBe(2);
  expect((await run('trace', 'plan.json', '--declined')).out).toMatch(/^ {2}why /m);
});

test.each([
  ['trace plan.json --step 1 --declined', 'cannot be used with'],
  ['trace plan.json --why leader --why-not leader', 'cannot be used with'],
  ['trace plan.json --functions absent.mjs', 'absent.mjs'],
  ['explore plan.json --out page.html --port 1234', 'cannot be used with'],
  ['emit plan.json --format kubernetes --out k --machines 3', 'needs `--autoscale`'],
  ['sim plan.json --certified-only', '--certified-only'],
])('`%s` ignores no flag', async (line, problem) => {
  const { status, err } = await run(...line.split(' '));
  expect(status).toBe(2);
  expect(err).toContain(problem);
});

test('trace --why and --why-not distinguish used, rejected and unmatched rules', async () => {
  const added = document.plan.roles.find((role) => role.by !== 'original');
  expect((await run('trace', 'plan.json', '--why', added?.name ?? '')).out).toMatch(
    /^ {2}step \d/m,
  );
  expect((await run('trace', 'plan.json', '--why', 'participnt')).err).toContain(
    'did you mean `participant`?',
  );
  const [first] = document.trace;
  expect((await run('trace', 'plan.json', '--why-not', `${first?.rule}`)).out).toContain(
    'is used: step 1',
  );
  const rejected = document.declined[0];
  const why = await run('trace', 'plan.json', '--why-not', `${rejected?.rule}@${rejected?.at}`);
  expect(why.out).toContain(rejected?.condition);
  const leader = await run('trace', 'plan.json', '--why-not', 'leader');
  expect(leader.out).toMatch(
    /Clients send `req` to one address.*\n +voting\.ir:\d+ \| channel req/,
  );
  const role = await run('trace', 'plan.json', '--why-not', 'relay@nobody');
  expect(role.status).toBe(2);
  // The rule name is checked before the program is optimized.
  const rule = await run('trace', 'voting.ir', '--why-not', 'partition/cohashing');
  expect(rule.err).toContain('did you mean `partition/co-hashing`?');
  expect(rule.err).not.toContain('saturate');
});

test(
  'trace optimizes a program with the given flags, and rejects them for a plan',
  soak,
  async () => {
    const few = await run(
      'trace',
      'voting.ir',
      '--machines',
      '5',
      '--set',
      'participants=2',
      '--json',
    );
    expect(few.status).toBe(0);
    expect(JSON.parse(few.out).trace.length).toBeGreaterThan(0);
    const other = await run('trace', 'plan.json', '--machines', '5');
    expect(other.status).toBe(2);
    expect(other.err).toContain('its number of machines cannot be changed');
    expect(other.err).toContain('optimize PROGRAM --machines 5');
    const set = await run('prove', 'plan.json', '--set', 'participants=2');
    expect(set.status).toBe(2);
    expect(set.err).toContain('its `participants` cannot be changed');
  },
);

test('the plan as a program is formatted, checks, runs, and optimizes again', soak, async () => {
  const emitted = await run('emit', 'plan.json', '--format', 'ir', '--out', 'made');
  expect(emitted).toEqual({ status: 0, out: 'made/voting.plan.ir\n', err: '' });
  expect((await run('fmt', '--check', 'made/voting.plan.ir')).status).toBe(0);
  expect((await run('check', 'made/voting.plan.ir')).status).toBe(0);
  expect((await run('sim', 'made/voting.plan.ir', '--commands', '20')).status).toBe(0);
  expect((await run('made/voting.plan.ir', '--no-save')).status).toBe(0);
});

test('emit writes the requested format', async () => {
  const json = await run('emit', 'plan.json', '--format', 'json');
  expect(json.out).toBe(readFileSync('plan.json', 'utf8'));
  expect((await run('emit', 'latest', '--format', 'mermaid')).out).toContain('flowchart');
  expect((await run('emit', 'plan.json', '--format', 'svg')).out).toMatch(/<svg[\s\S]*<\/svg>\s*$/);
  expect((await run('emit', 'plan.json', '--format', 'kubernetes')).status).toBe(2);
});

test('prove finds every obligation again, and writes it for other solvers', async () => {
  const { status, out } = await run('prove', 'plan.json', '--smt2', 'scripts', '--json');
  const proofs = JSON.parse(out);
  expect(status).toBe(0);
  expect(proofs.schema).toBe('compart/proofs@1');
  const all = document.trace.flatMap((step) => step.obligations);
  expect(proofs.obligations).toHaveLength(all.length);
  expect(proofs.obligations).toMatchObject(all.map(({ id, verdict }) => ({ id, verdict })));
  expect(proofs.steps).toMatchObject(
    document.trace.map(({ rule }) => ({ rule, status: 'certified' })),
  );
  for (const { id, verdict } of all) {
    const script = readFileSync(join('scripts', `${id.replace('sha256:', '')}.smt2`), 'utf8');
    expect(script).toContain(`; expect: ${verdict === 'proved' ? 'unsat' : 'sat'}`);
  }
});

test('prove reports an unwritable --smt2 folder before it starts', async () => {
  writeFileSync('no-folder', '');
  for (const folder of ['no-folder', join('no-folder', 'in-it')]) {
    const { status, out, err } = await run('prove', 'plan.json', '--smt2', folder);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toMatch(/^error\[CF0007\]: .* cannot be written: .* is not a directory\n$/);
  }
});

const edits: readonly (readonly [place: string, (plan: PlanDocument) => PlanDocument])[] = [
  [
    '`plan.roles[1].instances` is 77, but the programs in the plan imply ',
    (plan) => ({
      ...plan,
      plan: {
        ...plan.plan,
        roles: plan.plan.roles.map((role, at) => (at === 1 ? { ...role, instances: 77 } : role)),
      },
    }),
  ],
  [
    '`plan.machines` is 555, but the programs in the plan imply ',
    (plan) => ({ ...plan, plan: { ...plan.plan, machines: 555 } }),
  ],
  [
    '`original.predicted.bottleneck` is "nobody"',
    (plan) => ({
      ...plan,
      original: {
        ...plan.original,
        predicted: { ...plan.original.predicted, bottleneck: 'nobody' },
      },
    }),
  ],
  [
    '`ir` is not a plan of `program.text`: it changes the workload',
    (plan) => ({ ...plan, ir: plan.ir.replace(/keys \d+|clients \d+/, 'clients 3') }),
  ],
  [
    '`ir` is not a plan of `program.text`: channel `vote` has different columns or flags',
    (plan) => ({
      ...plan,
      ir: plan.ir.replace(/channel vote\([^)]*\): \w+ -> \w+/, '$& reliable'),
    }),
  ],
  ['--> edited.json#ir:', (plan) => ({ ...plan, ir: plan.ir.replace('!done(', '!dnoe(') })],
  ['no parameter `g`', (plan) => ({ ...plan, program: { ...plan.program, parameters: { g: 1 } } })],
  [
    '`program.name` is "../x", expected',
    (plan) => ({ ...plan, program: { ...plan.program, name: '../x' } }),
  ],
];

test.each(edits)('a plan that was edited by hand is rejected: %s', async (place, edit) => {
  writeFileSync('edited.json', JSON.stringify(edit(document)));
  const commands = [
    ['verify', 'edited.json'],
    ['prove', 'edited.json'],
    ['emit', 'edited.json', '--format', 'svg'],
    ['sim', 'edited.json'],
    ['trace', 'edited.json'],
  ];
  for (const argv of commands) {
    const { status, out, err } = await run(...argv);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toContain(place);
  }
});

test('emit rejects a plan that lacks a clause', async () => {
  const ir = document.ir.replace(/^ {2}reply@.*\n/m, '');
  expect(ir).not.toBe(document.ir);
  writeFileSync('cut.json', JSON.stringify({ ...document, ir }));
  const { status, err } = await run('emit', 'cut.json', '--format', 'ir');
  expect(status).toBe(2);
  expect(err).toContain('no component of `leader` sends `reply`');
});

test('--verbose shows the alternatives and why they lost', () => {
  expect(document.shape).toBe('cuts+partitions');
  expect(document.alternatives?.map(({ name }) => name)).toEqual(['cuts', 'direct']);
  expect(optimized.out).toMatch(/^ {2}cuts +\S+ k\/s +\d+ +\w+ +-\d+%; splits leader$/m);
});

test('a plan whose program text was changed is rejected', async () => {
  const program = { ...document.program, text: `${document.program.text}\n` };
  writeFileSync('changed.json', JSON.stringify({ ...document, program }));
  const { status, err } = await run('verify', 'changed.json');
  expect(status).toBe(2);
  expect(err).toContain('does not match the hash');
});

test('an unreachable target exits with 1 and shows the original', soak, async () => {
  const { status, out } = await run(
    'voting.ir',
    '--target',
    '100M',
    '--machines',
    '5',
    '--no-save',
  );
  expect(status).toBe(1);
  expect(out).toMatch(/no plan reaches 100 M\/s on 5 machines; the original is shown below/);
});

test('a target without a machine limit uses as many machines as it needs', soak, async () => {
  const { status, out } = await run('voting.ir', '--target', '250k', '--no-save', '--json');
  expect(status).toBe(0);
  expect(JSON.parse(out).cost).toEqual({
    objective: 'throughput',
    model: 'node',
    tolerance: expect.any(Number),
    target: 250_000,
  });
  const { out: text } = await run('voting.ir', '--machines', '3', '--no-save');
  expect(text).toMatch(/^voting\.ir: .* on 3 machines \(the original needs 4\)\n/);
});

test.skipIf(!existsSync('/dev/full'))(
  'the plan is still printed if the disk is full',
  soak,
  async () => {
    const { status, out, err } = await run('voting.ir', '--no-save', '--out', '/dev/full');
    expect(status).toBe(4);
    expect(err).toContain('/dev/full cannot be written: the disk is full');
    expect(out).toMatch(/^voting\.ir: \S+ predicted throughput /);
  },
);

test('a run that cannot be saved is a warning', soak, async () => {
  const here = process.cwd();
  freshFolder();
  writeFileSync('.compart', 'not a folder');
  const { status, err } = await run('voting.ir', '--machines', '5');
  process.chdir(here);
  expect(status).toBe(0);
  expect(err).toContain('warning: the run was not saved: ');
});

test('a search that reaches its time limit reports that and succeeds', soak, async () => {
  const { status, out } = await run('paxos.ir', '--limit-ms', '1', '--json', '--no-save');
  expect(status).toBe(0);
  expect(JSON.parse(out).search.stop).toBe('time');
});

test('`throughput` is another name for the published model', async () => {
  const { out } = await run('tickets.ir', '--model', 'throughput', '--no-save');
  expect(out).toContain('cost model `published`');
});

test('the default report of prove fits one screen and lists the steps', async () => {
  const { status, out } = await run('prove', 'plan.json');
  expect(status).toBe(0);
  expectOneScreen(out, /^\[ok\] (\d+) of \1 rewrites certified: /);
  expect(out).toMatch(/^ {2}1\. \S+ +certified +\d+ +\d+\.\d\d$/m);
});
