/** The `run` command: its flags, output and exit status. */
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { servicePath } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run, runProcess } from '../../tools/cli/support.ts';

test.each([
  [['--engine', 'flink'], 'there is no engine `flink`'],
  [['--durability', 'always'], 'there is no durability `always`'],
  [['--batching', 'some'], 'there is no batching `some`'],
  [['--for', '0'], '--for'],
  [['--clients', 'many'], '--clients'],
  [['--port', '70000'], '--port'],
  [['--port', '65534'], 'at most 65532, because each of the 4 nodes needs its own port'],
  [['--set', 'participants=no'], '--set'],
] as const)('%j is rejected before anything starts', async (flags, message) => {
  const { status, out, err } = await run('run', 'voting.ir', ...flags);
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain(message);
});

test('a folder that cannot be created is an environment failure', async () => {
  freshFolder();
  const { status, out, err } = await run('run', 'voting.ir', '--folder', '/dev/null/x', '--json');
  expect(status).toBe(4);
  expect(err).toContain("/dev/null/x can't be used");
  expect(JSON.parse(out)).toMatchObject({ schema: 'compart/error@1' });
});

test('voting runs its workload until Ctrl-C, then prints one JSON document', soak, async () => {
  freshFolder();
  const argv = ['run', 'voting.ir', '--set', 'participants=1', '--clients', '4', '--json'];
  const interrupt = { after: ' s   2 of 2 up', signal: 'SIGINT' } as const;
  const { status, out, err } = await runProcess(argv, { interrupt });
  expect(err).toContain('2 processes, logs and data in .compart/deployments/');
  const document = JSON.parse(out);
  expect(document).toMatchObject({
    schema: 'compart/run@1',
    program: 'voting',
    engine: 'node',
    nodes: [
      { name: 'leader', role: 'leader', member: 0, part: 0, incarnation: 0 },
      { name: 'participant:0', role: 'participant', member: 0, part: 0, incarnation: 0 },
    ],
    failures: [],
    measured: { killed: [] },
  });
  expect(document.measured.load.answered).toBeGreaterThan(0);
  expect(status).toBe(0);
});

test('a port in use ends the command with a clear message', soak, async () => {
  freshFolder();
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const bound = server.address();
  const port = typeof bound === 'object' && bound !== null ? bound.port : 0;
  const argv = ['run', 'voting.ir', '--set', 'participants=1', '--port', `${port}`];
  const { status, out, err } = await runProcess(argv);
  server.close();
  expect({ status, out }).toEqual({ status: 4, out: '' });
  expect(err).toContain(`leader: 127.0.0.1:${port} is taken by another process (EADDRINUSE)`);
});

test('the history of a sequential role is checked, unless it has a past', soak, async () => {
  freshFolder();
  const argv = ['run', servicePath('accounts'), '--folder', 'data', '--json'];
  const loadOf = async () => {
    const interrupt = { after: /[1-9][\d.]* k?\/s answers/, signal: 'SIGINT' } as const;
    const { status, out } = await runProcess([...argv, '--clients', '8'], { interrupt });
    expect(status).toBe(0);
    return JSON.parse(out).measured.load;
  };
  const { history } = await loadOf();
  expect(history).toMatchObject({ verdict: 'linearizable', object: 'role', duplicated: 0 });
  expect(history.commands).toBeGreaterThan(0);
  expect(await loadOf()).not.toHaveProperty('history');
});
