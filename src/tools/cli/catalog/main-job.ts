/** The commands of the main job: find a plan, understand it, check it and run it. */

import { availableParallelism } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { type CommandSpec, loading, planning, planOrProgram } from './command.ts';

const asWritten =
  'A program is taken as written, unless an option for choosing a plan other than --functions is given.';

/** The flags that `run` and `node` share. */
export const runtimeFlags = [
  'durability',
  'batching',
  'on-fault',
  'insecure',
  'client-ids',
  'seed',
  'limit-ticks',
] as const;

export const mainCommands: readonly CommandSpec[] = [
  {
    name: 'optimize',
    summary: 'find the best plan for a program (the default command)',
    description: `Rewrites a program into the plan with the best predicted cost, which by default
      is the highest throughput. Other commands find the plan under the name \`latest\`.`,
    arguments: { '<program>': 'a .ir file, a .ts class, or - for stdin' },
    everyday: [
      'cost',
      'machines',
      'target',
      { name: 'clients', detail: 'to plan for (default: the peak)' },
      'tolerate',
      'set',
      { name: 'out', detail: 'the plan' },
      'json',
    ],
    advanced: ['verbose', 'no-save', { name: 'seed', detail: 'in profiling the workload' }],
    groups: [loading, planning],
    examples: [
      'optimize paxos.ir --machines 20 --set f=2 --out plan.json',
      'optimize paxos.ir --clients 16 --via http',
      'optimize seats.ts --tolerate 1 --target 50k',
    ],
    load: async () => {
      const { startEarly } = await import('../../../proof/smt/z3-thread.ts');
      startEarly();
      const { optimizeCommand } = await import('../commands/optimize.ts');
      delayJitCompilation();
      return optimizeCommand;
    },
  },
  {
    name: 'trace',
    summary: 'show the rewrites behind a plan, and the rejected ones',
    description: 'Lists the rewrites that led to a plan, with their predicted effects.',
    arguments: planOrProgram,
    everyday: [
      { name: 'step', conflicts: ['declined', 'why', 'why-not'] },
      { name: 'full', conflicts: ['declined', 'why', 'why-not'] },
      { name: 'declined', conflicts: ['why', 'why-not'] },
      { name: 'why', detail: 'of a role of the plan', conflicts: ['why-not'] },
      { name: 'why-not', detail: 'of a rewrite: ROLE, RULE or RULE@ROLE' },
    ],
    advanced: ['json'],
    groups: [loading, planning],
    examples: [
      'optimize trace latest',
      'optimize trace latest --step 1',
      'optimize trace paxos.ir --why-not store',
    ],
    load: async () => (await import('../commands/trace.ts')).traceCommand,
  },
  {
    name: 'bench',
    summary: 'measure a plan against its original on real processes',
    description: `Measures how many commands per second a program and its plan serve with one core
      per process, and checks their answers. It takes about 3 minutes.`,
    details: `Both run on this machine, with every process throttled to the same share of a core.
      With --peers, it loads a running deployment instead, and overwrites the keys of the workload.`,
    arguments: planOrProgram,
    everyday: [
      'machines',
      { name: 'clients', detail: "(default: the plan's, or enough to saturate)" },
      { name: 'duration', detail: '(default: 1.5, or 10 with --peers)' },
      { name: 'repeats', detail: '(default: up to 12)' },
      'engine',
      'json',
    ],
    advanced: [
      { name: 'folder', detail: '(also gets the result)' },
      { name: 'warmup', detail: '(default: 35, or 5 with --peers)' },
      'cap',
      'batching',
      'durability',
      'seed',
      {
        name: 'peers',
        conflicts: [
          'machines',
          'via',
          'route-clients',
          'no-partition',
          'alternative',
          'model',
          'measure',
          'engine',
          'batching',
          'durability',
          'cap',
          'repeats',
        ],
      },
      { name: 'credentials', detail: '(a client identity that no other process uses)' },
      'insecure',
    ],
    groups: [loading, planning],
    examples: ['optimize bench latest', 'optimize bench voting.ir --machines 26 --repeats 20'],
    load: async () => (await import('../commands/bench/command.ts')).benchCommand,
  },
  {
    name: 'prove',
    summary: "prove a plan's rewrites, or a program's invariants, with Z3",
    description: `Has Z3 prove that each step of a plan is a refinement, and shows the chain of
      proofs from your role to the plan's text. For a file that holds only logs, it proves their contract. The exit status is 1 if a step is refuted or the plan was
      edited, and 3 if a proof is missing.`,
    arguments: planOrProgram,
    everyday: ['all', 'invariants', 'smt2', 'verbose', 'json'],
    advanced: ['contract'],
    groups: [loading, planning],
    examples: ['optimize prove latest', 'optimize prove paxos.ir --invariants'],
    load: async () => (await import('../commands/prove.ts')).proveCommand,
  },
  {
    name: 'verify',
    summary: 'search for bugs by model checking and random simulation',
    description: `Checks a plan against its original, without relying on the optimizer. It tests
      random runs with faults, and model-checks runs within small bounds. Given a program, it checks
      the program's own invariants.`,
    details: `${asWritten} A model-checked run has at most one fault. Properties declared with
      \`eventually\` are checked only under the faults that --faults names. A log that the file
      declares is first checked against the contract of logs.`,
    arguments: planOrProgram,
    everyday: [
      'exhaustive',
      { name: 'commands', detail: 'of the model checker', default: '2' },
      {
        name: 'faults',
        detail: 'in the model checker: loss, duplicate, crash, all or none',
        default: 'all',
      },
      'seeds',
      'verbose',
    ],
    advanced: [
      { name: 'states', detail: '(default: 40000; 2000 with a log; 10000000 with --exhaustive)' },
      'send',
      'retries',
      'batch',
      'contract',
      'seed',
      'workers',
      { name: 'out', detail: 'the counterexample as a sequence diagram (.svg)' },
      'json',
    ],
    groups: [loading, planning],
    examples: [
      'optimize verify latest',
      'optimize verify latest --exhaustive --commands 1 --faults none',
    ],
    load: async () => (await import('../commands/verify.ts')).verifyCommand,
  },
  {
    name: 'sim',
    summary: 'simulate one reproducible run, with faults',
    description: 'Simulates one run and checks it. The same seed gives the same run.',
    details: `${asWritten} The exit status is 1 if an invariant, a declared dependency or
      linearizability is violated, or if commands stay unanswered without a fault. It is also 1 if
      the fact of --why is missing, or that of --why-not is present.`,
    arguments: planOrProgram,
    everyday: [
      {
        name: 'faults',
        detail:
          'in the run: loss, duplicate, reorder, crash, restart, part-restart, partition, one-way or all',
        default: 'none',
      },
      'seed',
      { name: 'commands', default: '100' },
      'clients',
      'history',
      { name: 'why', detail: 'of a fact', isRepeatable: true },
    ],
    advanced: [
      { name: 'why-not', detail: 'of a fact, such as `name@node(7, _)`', isRepeatable: true },
      'events',
      'keys',
      'contract',
      'replay',
      'limit-ticks',
      { name: 'out', detail: 'the run as a sequence diagram (.svg)' },
      'verbose',
      'json',
    ],
    groups: [loading, planning],
    examples: [
      'optimize sim latest --faults loss,crash --seed 7',
      "optimize sim voting.ir --why 'reply(7, _)'",
    ],
    load: async () => (await import('../commands/sim.ts')).simCommand,
  },
  {
    name: 'run',
    summary: 'run a plan or a program on real processes',
    description: `Runs a plan or a program on this machine until Ctrl-C. With --folder, it resumes
      from its data, and status, apply, backup and restore work on a replicated service.`,
    details: asWritten,
    arguments: planOrProgram,
    everyday: [
      'http',
      'folder',
      'tolerate',
      { name: 'clients', detail: "from the program's workload" },
      'for',
    ],
    advanced: ['engine', 'port', 'autoscale', ...runtimeFlags, 'json'],
    groups: [loading, planning],
    examples: [
      'optimize run latest --clients 64 --for 10',
      'optimize run seats.ts --tolerate 1 --folder data --http 8080',
    ],
    load: async () => (await import('../commands/run/command.ts')).runCommand,
  },
];

/**
 * Makes V8 wait twelve times longer than usual before it optimizes a function. On Paxos, JIT
 * compilation took 40% of the CPU time, on threads that compete with the solver on a small machine.
 * The flag does not exist after Node 20.
 */
function delayJitCompilation(): void {
  if (availableParallelism() > 2 || !process.versions.node.startsWith('20.')) return;
  setFlagsFromString('--interrupt-budget=800000');
}
