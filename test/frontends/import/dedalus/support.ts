/** Imports small Dedalus programs through the command line, and runs them. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { stringify } from 'yaml';
import { type CommandResult, freshFolder, run } from '../../../tools/cli/support.ts';

export type Files = Readonly<Record<string, string>>;

/** Writes the files into the folder `app` of a new working directory, and imports it to `app.ir`. */
export function importFiles(files: Files, ...flags: readonly string[]): Promise<CommandResult> {
  freshFolder();
  mkdirSync('app');
  for (const [name, text] of Object.entries(files)) writeFileSync(`app/${name}`, text);
  return importAgain(...flags);
}

export function importAgain(...flags: readonly string[]): Promise<CommandResult> {
  return run('import', 'app', '--from', 'dedalus', '--out', 'app.ir', ...flags);
}

/** Additions to the wiring file of `server`. */
export interface Extra {
  readonly top?: object;
  readonly server?: object;
  readonly roles?: object;
  readonly channels?: object;
  readonly ask?: object;
  readonly tell?: object;
}

/** A role `server` that receives `ask(c, 3)` from one client, and may answer with `tell`. */
export function server(rules: string, extra: Extra = {}): Files {
  const ends = ['ask', 'tell'].filter((name) => !rules.includes(`.async ${name}`));
  const wiring = {
    ...extra.top,
    roles: {
      client: { external: true },
      server: { file: 'server.ded', ...extra.server },
      ...extra.roles,
    },
    channels: {
      ask: { from: 'client', to: 'server', columns: { c: 'client', n: 'int' }, ...extra.ask },
      tell: { from: 'server', to: 'client', ...extra.tell },
      ...extra.channels,
    },
    workload: 'issue ask(me, 3) to server until tell(_, _)',
  };
  return {
    'server.ded': `${rules}\n${ends.map((name) => `.async ${name}\n`).join('')}`,
    'wiring.yaml': stringify(wiring),
  };
}

export const imported = (): string => readFileSync('app.ir', 'utf8');

/** Imports a program, simulates one command with seed 0, and returns the replies as sorted JSON. */
export async function replies(files: Files): Promise<readonly string[]> {
  const { status, err } = await importFiles(files);
  expect(status, err).toBe(0);
  expect((await run('fmt', 'app.ir', '--check')).status).toBe(0);
  const simulated = await run('sim', 'app.ir', '--commands', '1', '--events', '--json');
  expect(simulated.status, simulated.out + simulated.err).toBe(0);
  const events: readonly { kind: string; channel: string; fact: unknown }[] = JSON.parse(
    simulated.out,
  ).events;
  const sent = events.filter(({ kind, channel }) => kind === 'send' && channel === 'tell');
  return sent.map(({ fact }) => JSON.stringify(fact)).sort();
}
