/** The model checker contradicts no verdict on random programs, but does contradict mutants. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { staticVerdicts } from '../../../../src/language/analysis/consistency/verdicts.ts';
import { root } from '../../../support/files.ts';
import { soak } from '../../../support/tiers.ts';
import { campaign, subjectsOf } from './campaign.ts';
import { modelCheck } from './oracle.ts';
import type { Family } from './random-programs.ts';

for (const [family, seeds, claims] of [
  ['composed', 60, ['confluent', 'convergent']],
  ['sealed', 20, ['confluent']],
  ['replicated', 30, ['convergent']],
] as const) {
  for (const [scale, options] of [
    [1, {}],
    [15, soak],
  ] as const) {
    test(`no verdict is contradicted on ${seeds * scale} ${family} programs`, options, () => {
      const { counts, contradicted } = campaign(family, seeds * scale);
      expect(contradicted).toEqual([]);
      for (const claim of claims)
        expect(counts[`${claim} holds`]).toBeGreaterThanOrEqual(2 * scale);
    });
  }
}

/** What the mutant believes, the programs that expose it, and its edit of one source file. */
const mutants: readonly (readonly [string, Family, string, string, string])[] = [
  ['negation is monotone', 'composed', 'clause-flow', 'retractions.length > 0', 'false'],
  ['events wait for state', 'composed', 'clause-flow', 'if (state.length > 0)', 'if (false)'],
  ['batches do not matter', 'composed', 'clause-flow', 'request === null && !isSingle', 'false'],
  ['every test is a threshold', 'composed', 'clause-flow', 'exact !== undefined', 'false'],
  ['moving values may be sent', 'composed', 'streams', 'exposed !== undefined', 'false'],
  ['a minimum grows', 'composed', 'growth', "min: 'down'", "min: 'up'"],
  ['channels do not merge', 'composed', 'dataflow', '(role.external ||', '(true ||'],
  ['every read is answered', 'composed', 'answers', 'if (isPassedOn)', 'if (true)'],
  ['a range has one value less', 'sealed', 'seals', "'+', int(1))", "'+', int(0))"],
  [
    'a seal covers every value',
    'sealed',
    'seals',
    'count.includes(known, known.resolve(arg))',
    'arg === fact.args[0]',
  ],
  [
    'every relation has a key',
    'sealed',
    'seals',
    'this.#flow.determined(this.#stream(a), equal)',
    '(equal.length ? a.args.keys() : [])',
  ],
  ['replicas need no gossip', 'replicated', 'replication', 'missing.size === 0', 'true'],
  ['gossip is never lost', 'replicated', 'replication', 'flags.lossy === false', 'flags'],
  ['any event empties a buffer', 'replicated', 'batching', "event.kind !== 'timer'", 'false'],
  ['any fact is a receipt', 'replicated', 'replication', 'this.#isReceipt(', 'Boolean('],
];

async function mutated(file: string, from: string, to: string): Promise<typeof staticVerdicts> {
  const source = join(root, 'src/language/analysis/consistency');
  const copy = mkdtempSync(join(tmpdir(), 'compart-mutant-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  for (const name of readdirSync(source)) {
    const text = readFileSync(join(source, name), 'utf8').replaceAll(
      "from '../",
      `from '${source}/../`,
    );
    if (name === `${file}.ts`) expect(text).toContain(from);
    writeFileSync(join(copy, name), name === `${file}.ts` ? text.replace(from, to) : text);
  }
  return (await import(join(copy, 'verdicts.ts'))).staticVerdicts;
}

for (const [belief, family, ...edit] of mutants) {
  test(`the fuzzer refutes that ${belief}`, soak, async () => {
    const verdicts = await mutated(...edit);
    for (const subject of subjectsOf(family, 5000)) {
      const claim = verdicts(subject.program)[0]?.consistency ?? 'unknown';
      if (claim === 'unknown' || claim === staticVerdicts(subject.program)[0]?.consistency)
        continue;
      if (modelCheck(subject.program, subject, claim) === 'contradicted') return;
    }
    expect.fail('no random program exposes the mutant');
  });
}
