/** The commands for writing programs and for working with plans. */

import { type CommandSpec, loading, planning } from './command.ts';

export const programCommands: readonly CommandSpec[] = [
  {
    name: 'check',
    summary: 'report errors and warnings in programs',
    description: 'Checks syntax, names, types, strata and channels, and reports all errors.',
    arguments: { '<program...>': '.ir files, .ts classes, or - for stdin' },
    everyday: ['set', 'json'],
    groups: [loading],
    examples: ['optimize check paxos.ir --set f=2'],
    load: async () => (await import('../commands/check.ts')).checkCommand,
  },
  {
    name: 'fmt',
    summary: 'format programs',
    description: 'Formats programs in place, and keeps their comments.',
    arguments: { '<program...>': '.ir files, or - for stdin to stdout' },
    everyday: ['check', 'json'],
    examples: ['optimize fmt store.ir', 'optimize fmt *.ir --check'],
    load: async () => (await import('../commands/fmt.ts')).fmtCommand,
  },
  {
    name: 'analyze',
    summary: 'show the consistency of outputs and the legal rewrites',
    description: `Reports whether each output is confluent, convergent or order-dependent. It also
      reports the legal rewrites of each role, and why the others are rejected.`,
    arguments: {
      '<program>': 'a .ir file, a .ts class, or - for stdin',
      '[role]': 'a role to show in full',
    },
    everyday: ['verbose', 'json'],
    groups: [loading],
    examples: ['optimize analyze voting.ir', 'optimize analyze voting.ir leader'],
    load: async () => (await import('../commands/analyze.ts')).analyzeCommand,
  },
  {
    name: 'import',
    summary: 'translate a program from Dedalus or DFIR',
    description: `Translates a Dedalus or DFIR program into a .ir program, and refuses what it
      cannot translate faithfully. If it needs a wiring file and finds none, it writes a draft.`,
    arguments: { '<file...>': 'source files, a folder of them, or - for stdin' },
    everyday: [
      { name: 'format', detail: 'dedalus or dfir', isRequired: true },
      { name: 'wiring', detail: '(default: FOLDER/wiring.yaml or NAME.wiring.yaml)' },
      { name: 'out', detail: 'the program (default: stdout)' },
      'json',
    ],
    examples: [
      'optimize import voting/ --format dedalus --out voting.ir',
      'optimize import kvs.rs --format dfir --wiring kvs.yaml',
    ],
    load: async () => (await import('../commands/import.ts')).importCommand,
  },
  {
    name: 'lift',
    summary: 'turn a class into a program that needs no coordination',
    description: `Synthesizes a replicated lattice program from a sequential class. Z3 proves that
      each replica answers as the class would for the updates that it has seen. The exit status is 1
      if the class needs an @order tag or coordination, and 3 if no lattice is found.`,
    arguments: { '<file>': 'a TypeScript file with one class, or - for stdin' },
    everyday: [{ name: 'out', detail: 'the program (default: stdout)' }, 'json'],
    examples: ['optimize lift counter.ts --out counter.ir'],
    load: async () => (await import('../commands/lift.ts')).liftCommand,
  },
];

export const planCommands: readonly CommandSpec[] = [
  {
    name: 'explore',
    summary: 'look at a plan, its rewrites and its runs in a browser',
    description: `Serves a page on loopback with the plan, its rewrites, the e-graph, simulated runs
      and a playground.`,
    arguments: {
      '[plan]': 'a plan file, a program, or latest (default)',
      '[results...]': 'JSON output of `verify`, `bench` or `sim --events`',
    },
    everyday: [
      { name: 'out', detail: 'the page as one file, instead of serving it', conflicts: ['port'] },
      'port',
    ],
    advanced: ['json'],
    groups: [loading, planning],
    examples: [
      'optimize explore paxos.ir',
      'optimize explore latest verdict.json --out paxos.html',
    ],
    load: async () => (await import('../commands/explore/command.ts')).exploreCommand,
  },
  {
    name: 'emit',
    summary: 'write a plan as a program, a diagram or a deployment',
    description: `Writes a plan as a program, a diagram, a typed client, a Rust project, or a folder
      that deploys it.`,
    details: `The formats client, service and dfir also take a program. The format compose takes
      --image, --engine, --functions, --fixed and --wait-for-peers. The other options of a deployment
      apply only to kubernetes.`,
    arguments: { '<plan>': 'a plan file, or latest (the last plan)' },
    everyday: [
      {
        name: 'format',
        detail: 'ir, json, dot, mermaid, svg, client, service, dfir, kubernetes or compose',
        isRequired: true,
      },
      { name: 'out', detail: 'the files (a folder; default: stdout)' },
      'image',
      'namespace',
    ],
    advanced: [
      'engine',
      'functions',
      'wait-for-peers',
      'storage',
      { name: 'target', detail: '(sizes the CPU requests; default: at most 2k)' },
      'fixed',
      'autoscale',
      { name: 'machines', detail: 'with --autoscale', needs: 'autoscale' },
      { name: 'model', detail: '(for --autoscale)', needs: 'autoscale' },
      'tolerate',
      'log',
      'consistency',
    ],
    examples: [
      'optimize emit latest --format ir',
      'optimize emit latest --format client --out src',
      'optimize emit plan.json --format kubernetes --out deploy',
    ],
    load: async () => (await import('../commands/emit.ts')).emitCommand,
  },
  {
    name: 'calibrate',
    summary: 'fit the cost model to this machine',
    description: `Measures eight small programs on real processes for about 6 minutes, and writes a
      cost model of this machine. The machine should be idle.`,
    everyday: [
      { name: 'out', detail: 'the model', default: 'cost-model.json' },
      'engine',
      { name: 'repeats', detail: 'per program', default: '5' },
    ],
    examples: ['optimize calibrate', 'optimize paxos.ir --model cost-model.json'],
    load: async () => (await import('../commands/calibrate.ts')).calibrateCommand,
  },
  {
    name: 'check-history',
    summary: 'check a recorded client history for linearizability',
    description: `Checks whether a recorded client history is linearizable. It reads JSON, and
      Jepsen's EDN and text logs. The operations are read, write, cas, append and txn.`,
    arguments: { '<file>': 'the history, or - for stdin' },
    everyday: ['initial', { name: 'states', default: '10000000' }, 'json'],
    examples: ['optimize check-history history.edn'],
    load: async () => (await import('../commands/check-history.ts')).checkHistoryCommand,
  },
];
