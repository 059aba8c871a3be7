/** Eventual properties and the examples in `protocols/calm`, from the command line. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { root } from '../../support/files.ts';
import { freshFolder, run } from './support.ts';

beforeEach(() => {
  freshFolder();
});

const folder = join(root, 'protocols/calm');

test.each(readdirSync(folder))(
  '%s is found by its name, and keeps its properties',
  async (name) => {
    expect((await run('fmt', '--check', join(folder, name))).status).toBe(0);
    const { status, out, err } = await run('sim', name, '--faults', 'loss,duplicate,reorder');
    expect(status, out + err).toBe(0);
    expect(out + err).not.toMatch(/warning|not tested/);
  },
);

test('a plan keeps a property, and the relation that only the property reads', async () => {
  const text = readFileSync(join(folder, 'kvs-talk.ir'), 'utf8').replace(
    'persist stored',
    '$&\nrelation asked(k: int)\nasked(k) :- get(_, _, k)\npersist asked',
  );
  writeFileSync('kvs.ir', `${text}\neventually logged: get@s(_, _, k) => asked@s(k)`);
  await run('kvs.ir', '--route-clients', '--no-save', '--out', 'plan.json');
  const { ir, certificate } = JSON.parse(readFileSync('plan.json', 'utf8'));
  expect(ir).toMatch(/parts \d/);
  expect(certificate.verdict).toBe('certified');
  expect((await run('sim', 'plan.json')).out).toContain('2 of 2 held: answered, logged');
});
