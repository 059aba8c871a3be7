/**
 * Measures the processor time of a simulated run with one question about it. Each figure is the
 * median of three, in a process that has already compiled the program.
 *
 *     npx tsx bench/provenance.ts
 */
import { explain, load, simulate } from '../src/index.ts';
import { baselineSource } from '../test/support/protocols.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const loaded = load(baselineSource());
if (loaded.kind === 'err') throw new Error('paxos.ir does not load');
const paxos = loaded.value;

async function timed(action: () => Promise<unknown>): Promise<string> {
  const times: number[] = [];
  while (times.length < 3) {
    const start = process.cpuUsage();
    await action();
    const { user, system } = process.cpuUsage(start);
    times.push((user + system) / 1e6);
  }
  return `${times.sort((a, b) => a - b)[1]?.toFixed(2)} s`;
}

async function ask(commands: number, id: number): Promise<void> {
  const run = await explain(paxos, { commands });
  const answer = run.kind === 'ok' ? run.value.why(`answer(${id}, _)`) : run;
  if (answer.kind === 'err' || answer.value.matches !== Number(id < commands))
    throw new Error('a wrong answer');
}

await ask(100, 0);
console.log(headerLines(['Commands', 'Run alone', 'Why the last reply', 'Why not one more']));
for (const commands of [100, 1000]) {
  const alone = await timed(() => simulate(paxos.program, { commands }));
  const why = await timed(() => ask(commands, commands - 1));
  console.log(tableLine([`${commands}`, alone, why, await timed(() => ask(commands, commands))]));
}
