/** `optimize` warns if the program's own workload violates a declared key. */

import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from './support.ts';

/** With `key (c)`, the declaration holds only until a client sends its second command. */
const program = (key: string): string => `role client external
role server {
  relation last(c: client, id: int) ${key}
  last(c, id) :- request(c, id)
  persist last
  response@c(id) :~ last(c, id), request(c, id)
}
channel request(c: client, id: int): client -> server
channel response(id: int): server -> client
workload {
  issue request(me, id) to server until response(id)
  clients 2
}
`;

test(
  'a key that the workload violates is reported in the text, in the plan and on stderr',
  soak,
  async () => {
    freshFolder();
    writeFileSync('untrue.ir', program('key (c)'));
    writeFileSync('true.ir', program('key (c, id)'));
    const json = await run('optimize', 'untrue.ir', '--json', '--no-save');
    const text = await run('optimize', 'untrue.ir', '--no-save');
    const fine = await run('optimize', 'true.ir', '--json', '--no-save');
    const [broken] = JSON.parse(json.out).brokenDependencies;
    expect(broken).toMatchObject({ relation: 'last', dependency: 'key (c)', node: 'server' });
    expect(broken.facts).toHaveLength(2);
    expect(json.err).toContain('warning: the declared `key (c)` of last does not hold');
    expect(text.out).toContain('UNSAFE');
    writeFileSync('plan.json', json.out);
    expect((await run('prove', 'plan.json')).out).toContain('UNSAFE');
    expect((await run('trace', 'plan.json')).out).toContain('UNSAFE');
    expect(JSON.parse(fine.out)).not.toHaveProperty('brokenDependencies');
    expect(fine.err).not.toContain('does not hold');
  },
);
