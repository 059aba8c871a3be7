/** The contract that every rule under rules/ must meet, checked on the rule's own examples. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { rules, serviceRules } from '../../rules/index.ts';
import type { Program } from '../../src/language/ir/program.ts';
import type { Rule } from '../../src/optimizer/rewrite/rule.ts';
import type { Saturated } from '../../src/optimizer/rewrite/saturate.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { load } from '../engine/verify/support.ts';
import { compiledPath } from '../support/compiled.ts';
import { filesUnder, root } from '../support/files.ts';
import { soakUnless } from '../support/tiers.ts';
import { pairsOf, search, searchSpellings, verifyTiny } from './support/apply-rules.ts';
import { choosing, planProgram } from './support/choose-plan.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const refinements = rules.filter((rule) => rule.kind === 'refinement');
const equations = rules.filter((rule) => rule.kind === 'equation');
const files = filesUnder('rules', ['/rule.ts']);

/** Saturates the program with the rule and with the equations that expose its cuts. */
function saturateWith(program: Program, rule: Rule): Promise<Saturated> {
  return search(program, [...equations.filter((each) => each !== rule), rule], solver);
}

function camelCase(words: readonly string[]): string {
  return words
    .flatMap((word) => word.split('-'))
    .map((word, at) => (at === 0 ? word : `${word.charAt(0).toUpperCase()}${word.slice(1)}`))
    .join('');
}

test('every rule.ts exports one documented rule named after its folder, and the index lists them all', async () => {
  const named = new Map<string, Rule>();
  for (const path of files) {
    const name = path.slice('rules/'.length, -'/rule.ts'.length);
    const exported: Record<string, Rule> = await import(compiledPath(path));
    const [[symbol, rule] = []] = Object.entries(exported);
    expect(Object.keys(exported)).toHaveLength(1);
    expect(rule?.name).toBe(name);
    const words = name.split('/');
    expect([camelCase(words), camelCase(words.slice(-1))]).toContain(symbol);
    const text = readFileSync(join(root, path), 'utf8');
    expect(text).toMatch(/\n \*\/\nexport const /);
    if (rule !== undefined) named.set(name, rule);
  }
  expect(new Set([...rules, ...serviceRules])).toEqual(new Set(named.values()));
});

test('every citation of a rule is listed in rules/citations.md', () => {
  const listed = readFileSync(join(root, 'rules/citations.md'), 'utf8');
  for (const { name, cites } of [...rules, ...serviceRules]) {
    for (const number of cites) expect(listed, name).toContain(`\n${number}. `);
  }
  // The rules for idioms are our own, so `--rules published` leaves them out.
  const unpublished = refinements.filter((rule) => rule.cites.length === 0);
  expect(unpublished).toEqual(refinements.filter((rule) => rule.seesThrough !== undefined));
});

/**
 * With smaller limits the model checker first tries other search strategies, which takes longer.
 */
const roomy = { statesMax: 300_000, statesPerSearchMax: 300_000 };

/** The expected summaries of each rule's applications to its examples, in order. */
const expectedSummaries: Readonly<Record<string, readonly string[]>> = {
  relay: ['relays `put`, `get` and does everything else behind the relay'],
  alias: ['sends `copy` from a process of its own'],
  'decouple/mutually-independent': ['derives `votes`, `tally`, `reply` in a process of its own'],
  'decouple/functional': ['sends `copy` from a process of its own'],
  'decouple/monotonic': ['sends `told` from a process that keeps copies of `asked`, `known`'],
  'decouple/state-machine': ['sends `sum` from a process that gets `accepted`, `ask` in batches'],
  'decouple/asymmetric': ['sends `told`, `again` from a process that forwards `alarm` in batches'],
  'decouple/asymmetric-partitioned': [
    'sends `alarm` in batches from processes partitioned by report(k), seen(k), and broadcasts `raise` in barrier rounds',
    'sends `alarm` in batches from processes partitioned by report(k), seen(k), and broadcasts `raise` in barrier rounds',
  ],
  'decouple/counter': Array(2).fill(
    'leaves the counter `next` alone, and sends `copy`, `added` from another process',
  ),
  'partition/co-hashing': [
    ...Array(2).fill('partitions its facts by cell(k), put(k), get(k)'),
    'partitions its facts by cell(k), put(k), get(k), old(k)',
  ],
  'partition/requests': Array(4).fill(
    'partitions its facts by add(k), fresh(k), total(k), get(k); each partition has its own `lastId`',
  ),
  'partition/dependencies': [
    'partitions its facts by ask(k), cell(k), put(hash(x))',
    'partitions its facts by ask(k), cell(k), put(x / 10)',
  ],
  // One match adds two e-nodes: the cut, and the partitioning of its moved side.
  'partition/partial': [
    'partitions its facts by cell(k), put(k), and replicates what depends only on `raise`',
    'partitions its facts by cell(k), put(k), and replicates what depends only on `raise`',
  ],
  'partition/sealing': [
    'partitions its facts by cell(k), put(k), and replicates what depends only on `asks`, and adds up `size`',
    'partitions its facts by cell(k), put(k), and replicates what depends only on `asks`, and adds up `size`',
  ],
};

const noOrder = (channel: string): string =>
  `\`${channel}\` is declared \`ordered\`, but separate processes have no common order`;
const tails = {
  'functional(move)': '`copy` merges its facts in a lattice column',
  'keeps-order': noOrder('copy'),
  'repeats-harmless':
    '`copy` is not declared `duplicating`, its reader is sensitive to duplicates, and several forwarded facts may send the same message',
  'may-be-lost': '`copy` is reliable, but a crash could lose its messages',
};

/** The expected rejection reason for each counterexample, by rule and condition. */
const expectedReasons: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  relay: { 'keeps-order': noOrder('put') },
  alias: tails,
  'decouple/mutually-independent': {
    'keeps-order': noOrder('reply'),
    'one-sender': 'both components may send the same `hello`',
  },
  'decouple/functional': tails,
  'decouple/monotonic': {
    'inputs-last': '`known` is not persistent, but its copy would be',
    'monotonic(move)': '`told` carries a value that more facts change',
    'keeps-order': noOrder('told'),
    'said-in-one-place':
      '`server.6` and `server.7` may send one `told` in one tick, which its reader would get twice',
    'may-be-lost': '`told` is reliable, but a crash could lose its messages',
  },
  'decouple/state-machine': {
    'nothing-on-disk': '`total` is on disk',
    'never-ahead': '`sum` could be sent although a crash has lost `seen`',
    'may-be-lost': '`sum` is reliable, but a crash could lose its messages',
  },
  'decouple/asymmetric': {
    redirectable: 'clients send `report` and cannot be redirected',
    'may-be-held-back': '`told` is declared `ordered`',
    'nothing-on-disk': '`seen` is on disk',
    existence: '`told` is sent when `server.4` becomes true, without an input',
  },
  'decouple/asymmetric-partitioned': {
    redirectable: 'clients send `report` and cannot be redirected',
    'may-be-held-back': '`again` is declared `ordered`',
    'nothing-on-disk': '`seen` is on disk',
    'replicated-alike': '`beat` fires separately on each partition',
    'keeps-order': noOrder('raise'),
    'messages-carry-key':
      'two partitions may each send the same `note`, because it does not carry the key',
    'may-be-lost': '`told` would be sent from two places',
    existence: '`told` is sent when `server.7` becomes true, without an input',
    'news-of-one-key':
      '`server.1` may derive deltas for several keys in a tick without a keyed input',
  },
  'decouple/counter': {
    'only-numbers-cross': '`added` needs `add` from before the counter, and `open` from behind it',
    'by-number': 'facts with different numbers meet behind the counter',
    'numbers-come-back': '`ask` may have a number that is still on its way',
    'nothing-on-disk': '`open` is on disk',
    'may-be-lost': '`added` is reliable, but a crash could lose its messages',
  },
  'partition/requests': {
    'one-receiver': 'a retry of `add` may reach the filter of another member',
    'answers-wait': '`added` may be sent before its request has reached the filter',
  },
  'partition/co-hashing': {
    'keyed-inputs': 'the timer `beat` changes `cell` for all keys at once',
    'keeps-order': noOrder('put'),
    'messages-carry-key':
      'two partitions may each send the same `answer`, because it does not carry the key',
    'co-hashing':
      'the facts of each derivation by server.4 are on one partition: refuted; get(client0, 0); cell(1, 0); answer(0, 0); partition of get = partition0; partition of cell = partition1',
  },
  'partition/dependencies': {
    'keyed-inputs': 'the timer `beat` changes `cell` for all keys at once',
    'keeps-order': noOrder('put'),
    'messages-carry-key':
      'two partitions may each send the same `answer`, because it does not carry the key',
    'total-keys': 'the key of `put` has no value where `/` divides by zero',
    dependencies:
      'the facts of each derivation by server.1 are on one partition: refuted; put(client0, 0, 2); cell(3, 2); partition of put = partition0; partition of cell = partition1',
  },
  'partition/partial': {
    redirectable: 'clients send `put` and cannot be redirected',
    'replicated-alike': '`beat` fires separately on each partition',
    'keeps-order': noOrder('put'),
    'messages-carry-key':
      'two partitions may each send the same `done`, because it does not carry the key',
    'may-be-lost': '`held` is reliable, but a crash could lose its messages',
    'restored-alike': 'a partition may write `cell` to its disk during a barrier round',
  },
  'partition/sealing': {
    'sums-add-up': 'two partitions may count the same value of `size`',
    'may-be-lost': '`total` is reliable, but a crash could lose its messages',
  },
};

/** The default tier applies these rules in their tests under decouple/ and partition/ instead. */
const slowToCheck = [
  'alias',
  'partition/dependencies',
  'decouple/state-machine',
  'decouple/asymmetric',
  'decouple/asymmetric-partitioned',
  'partition/partial',
  'partition/sealing',
];

for (const rule of refinements) {
  test(
    `${rule.name} applies to its examples, and the resulting plans refine them`,
    soakUnless(!slowToCheck.includes(rule.name)),
    async () => {
      expect(rule.examples.fires.length).toBeGreaterThan(0);
      const summaries: string[] = [];
      for (const { program, role } of rule.examples.fires) {
        const base = load(program);
        const saturated = await saturateWith(base, rule);
        const own = [...saturated.applications].filter(
          ([, each]) => each.match.site.component.role === role,
        );
        expect(own.length).toBeGreaterThan(0);
        for (const [node, { match, siblings: beside }] of own) {
          summaries.push(match.proposal.summary);
          const plan = planProgram(saturated, choosing(saturated, node));
          expect(
            plan.roles.length + plan.roles.filter((each) => each.parts !== null).length,
          ).toBeGreaterThan(base.roles.length);
          // The e-nodes of one match yield the same plan.
          if (beside.some((each) => each < node)) continue;
          for (const fault of [{}, { crashes: 1 }, { losses: 1 }]) {
            for (const pair of pairsOf(base)) {
              const { verdict } = verifyTiny(base, plan, [pair], { ...roomy, ...fault });
              expect(verdict).toBe('refines');
            }
          }
        }
      }
      expect(summaries).toEqual(expectedSummaries[rule.name]);
    },
  );

  test(`${rule.name} rejects each counterexample by the intended condition`, async () => {
    const actual: Record<string, string> = {};
    for (const { program, role, condition } of rule.examples.rejects) {
      expect(rule.where.map((each) => each.name)).toContain(condition);
      const { declined } = await saturateWith(load(program), rule);
      const own = declined.filter((each) => each.at === role);
      expect(own.map((each) => each.condition)).toEqual([condition]);
      actual[condition] = own
        .map((each) => [each.reason, ...each.counterexample].join('; '))
        .join();
    }
    expect(actual).toEqual(expectedReasons[rule.name]);
  });

  test(`${rule.name} has a counterexample for each condition, or documents why it has none`, () => {
    const shown = new Set(rule.examples.rejects.map((each) => each.condition));
    const text = readFileSync(join(root, 'rules', rule.name, 'rule.ts'), 'utf8');
    const missing = rule.where.map((each) => each.name).filter((name) => !shown.has(name));
    const comment = text.slice(text.indexOf('  theorem:'), text.search(/^ {2}examples[,:]/m));
    expect(missing.filter((name) => !comment.includes(`\`${name}\``))).toEqual([]);
  });
}

for (const rule of equations) {
  test(`${rule.name} applies to its examples, and not to its counterexamples`, async () => {
    const timesOf = async (program: string): Promise<number> => {
      const { report } = await searchSpellings(load(program), [rule], solver);
      return report.rules[rule.name] ?? 0;
    };
    const { fires, rejects: declines } = rule.examples;
    expect(fires.length).toBeGreaterThan(0);
    expect(declines.length).toBeGreaterThan(0);
    for (const { program } of fires) expect(await timesOf(program)).toBeGreaterThan(0);
    for (const { program } of declines) expect(await timesOf(program)).toBe(0);
  });
}
