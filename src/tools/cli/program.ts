/**
 * Defines the commands with their flags and help. Each implementation is imported only when its
 * command runs, so that `--help` does not load the compiler.
 */

import { availableParallelism } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { Command, type CommanderError, Option } from 'commander';
import { VERSION } from '../../language/plan/document.ts';
import { defineBench } from './commands/bench/options.ts';
import { defineGateway, defineToken } from './commands/gateway/options.ts';
import {
  addAutoscaleOptions,
  defineApply,
  defineBackup,
  defineRestore,
  defineRevoke,
  defineStatus,
} from './commands/manage/options.ts';
import { defineCredentials, defineNode } from './commands/node/options.ts';
import { defineRun } from './commands/run/options.ts';
import type { Context } from './context.ts';
import type { ExitStatus } from './exit-status.ts';
import { engineOption } from './options/engine.ts';
import { addPlanningOptions, type PlanFlags } from './options/planning.ts';
import { addReplicationOptions, type ReplicationFlags } from './options/replication.ts';
import {
  contractOption,
  functionsOption,
  limitTicksOption,
  modelOption,
  repeatable,
  setOption,
  verboseOption,
} from './options/shared.ts';
import { helpLayout, reflow } from './terminal/help-layout.ts';
import type { Stream } from './terminal/terminal.ts';

export interface Outcome {
  status: ExitStatus;
}

const exitText = `Exit status: 0 yes, 1 the answer is no, 2 invalid input, 3 unknown, 4 the environment
failed, 70 internal error, 130/143 interrupted`;

/** The commands that can optimize a program. */
const planningCommands = new Set([
  'optimize',
  'explore',
  'trace',
  'run',
  'apply',
  'bench',
  'prove',
  'verify',
  'sim',
]);

/** Builds the command-line parser. The command that runs stores its exit status in `outcome`. */
export function commandProgram(
  environment: Pick<Context, 'terminal' | 'argv'>,
  outcome: Outcome,
): Command {
  const { out, err } = environment.terminal;
  const context = { ...environment, replication: {}, planning: null as PlanFlags | null };
  const program = new Command('optimize');
  program.hook('preAction', (_, command) => {
    context.replication = command.opts<ReplicationFlags>();
    if (planningCommands.has(command.name())) context.planning = command.opts<PlanFlags>();
  });
  program
    .description('Rewrites a distributed protocol into a faster or cheaper deployment.')
    .usage('[options] <program>\n       optimize <command> [options] | --version | --help')
    .version(VERSION, '--version', 'print the version')
    .helpOption('-h, --help', 'print help')
    .addOption(new Option('--debug', 'show the stack trace of an internal error').hideHelp())
    .configureOutput({
      writeOut: out.write,
      writeErr: err.write,
      getOutHelpWidth: () => widthOf(out),
      // `runCli` reports these errors in the same format as all others.
      outputError: () => undefined,
    })
    .showSuggestionAfterError(true)
    .exitOverride()
    .addHelpText(
      'after',
      '\nExample: optimize paxos.ir --cost throughput (more: optimize help optimize)',
    )
    .configureHelp(helpLayout);
  const record = async (status: Promise<ExitStatus>): Promise<void> => {
    outcome.status = await status;
  };
  program.commandsGroup('Optimize and deploy:');
  defineOptimize(program, context, record);
  defineExplore(program, context, record);
  defineTrace(program, context, record);
  defineEmit(program, context, record);
  defineRun(program).action(async (file, flags) => {
    const { runCommand } = await import('./commands/run/command.ts');
    await record(runCommand(context, file, flags));
  });
  defineNode(program).action(async (file, flags) => {
    const { nodeCommand } = await import('./commands/node/command.ts');
    await record(nodeCommand(context, file, flags));
  });
  defineCredentials(program).action(async (file, flags) => {
    const { credentialsCommand } = await import('./commands/node/credentials.ts');
    await record(credentialsCommand(context, file, flags));
  });
  defineGateway(program).action(async (file, flags) => {
    const { gatewayCommand } = await import('./commands/gateway/command.ts');
    await record(gatewayCommand(context, file, flags));
  });
  defineToken(program).action(async (name, flags) => {
    const { tokenCommand } = await import('./commands/gateway/command.ts');
    await record(tokenCommand(context, name, flags));
  });
  defineBench(program).action(async (file, flags) => {
    const { benchCommand } = await import('./commands/bench/command.ts');
    await record(benchCommand(context, file, flags));
  });
  defineCalibrate(program, context, record);
  program.commandsGroup('Operate:');
  defineOperations(program, context, record);
  defineMigrate(program, context, record);
  program.commandsGroup('Inspect and check:');
  defineProgramCommands(program, context, record);
  defineProve(program, context, record);
  defineVerificationCommands(program, context, record);
  const help = new Command('help').argument('[command]').description('print the help of a command');
  program.addHelpCommand(help.helpGroup('Inspect and check:'));
  for (const command of program.commands) {
    const hasSettings = command.options.some(({ long }) => long === '--set');
    if (planningCommands.has(command.name())) addPlanningOptions(command);
    if (hasSettings || command.name() === 'emit') addReplicationOptions(command);
    command
      .copyInheritedSettings(program)
      .addHelpText('after', `\n${reflow(exitText, widthOf(out))}`);
    rejectRepeatedFlags(command);
    // The default command is called without its name.
    if (command.name() === 'optimize') {
      command.configureHelp({ ...helpLayout, commandUsage: () => `optimize ${command.usage()}` });
    }
  }
  // The usage line names the two general options, which keeps the list of commands on one screen.
  return program.configureHelp({ ...helpLayout, visibleOptions: () => [] });
}

/** Limits help to 100 columns, because longer lines are hard to read. */
function widthOf(out: Stream): number {
  return Math.min(out.columns, 100);
}

type RecordStatus = (status: Promise<ExitStatus>) => Promise<void>;

function defineOperations(program: Command, context: Context, record: RecordStatus): void {
  program.command('controller', { hidden: true }).action(async () => {
    const { controllerCommand } = await import('./commands/manage/controller.ts');
    await record(controllerCommand(context));
  });
  defineStatus(program).action(async (flags) => {
    const { statusCommand } = await import('./commands/manage/status.ts');
    await record(statusCommand(context, flags));
  });
  defineApply(program).action(async (file, flags) => {
    const { applyCommand } = await import('./commands/manage/apply.ts');
    await record(applyCommand(context, file, flags));
  });
  defineBackup(program).action(async (flags) => {
    const { backupCommand } = await import('./commands/manage/backup.ts');
    await record(backupCommand(context, flags));
  });
  defineRestore(program).action(async (file, flags) => {
    const { restoreCommand } = await import('./commands/manage/backup.ts');
    await record(restoreCommand(context, file, flags));
  });
  defineRevoke(program).action(async (file, flags) => {
    const { revokeCommand } = await import('./commands/manage/revoke.ts');
    await record(revokeCommand(context, file, flags));
  });
}

function defineOptimize(program: Command, context: Context, record: RecordStatus): void {
  program
    .command('optimize')
    .summary('find the best deployment of a program (the default command)')
    .description(
      `Searches for the best deployment of a protocol under a cost model. A rewrite is applied
only where its side conditions hold.

  optimize paxos.ir --cost throughput
  optimize paxos.ir --machines 20 --set f=2
  optimize - --json < paxos.ir`,
    )
    .argument('<program>', 'a .ir file, a .ts class, or - for stdin')
    .optionsGroup('What to optimize:')
    .option(
      '-c, --cost <objective>',
      'throughput (default without --latency), latency, machines or dollars',
    )
    .addOption(setOption())
    .option('--rules <list>', 'all, published, or comma-separated rule names', 'all')
    .option('--allow-uncertified', 'also use rewrites that are not proved, and may be wrong', false)
    // This is the default. The flag stays for the scripts that pass it.
    .addOption(new Option('--certified-only').conflicts('allowUncertified').hideHelp())
    .option(
      '--measure',
      'benchmark the best few plans for some minutes, and take the fastest',
      false,
    )
    .addOption(modelOption())
    .addOption(functionsOption())
    .optionsGroup('Search limits:')
    .option('--limit-iterations <n>', 'iterations of equality saturation')
    .option('--limit-ms <n>', 'search time in milliseconds; the result may then vary between runs')
    .option('--seed <n>', 'seed of the simulation that profiles the workload', '0')
    .optionsGroup('Output:')
    .option('-o, --out <file>', 'write the plan as JSON')
    .option('--json', 'print the plan as JSON', false)
    .addOption(verboseOption('clauses and search statistics'))
    .option('--no-save', 'do not save the run under .compart/runs')
    .action(async (file, flags) => {
      const { startEarly } = await import('../../proof/smt/z3-thread.ts');
      startEarly();
      const { optimizeCommand } = await import('./commands/optimize.ts');
      delayJitCompilation();
      await record(optimizeCommand(context, file, flags));
    });
}

function defineExplore(program: Command, context: Context, record: RecordStatus): void {
  program
    .command('explore')
    .summary('look at a plan, its rewrites and its runs in a browser')
    .description(
      `Serves a page on loopback with the plan, its rewrites, the e-graph, simulated runs and a
playground. Without an argument, it opens the latest saved run, if there is one.

  optimize explore paxos.ir
  optimize explore latest --out paxos.html
  optimize verify plan.json --json > verdict.json; optimize explore plan.json --with verdict.json`,
    )
    .argument('[plan]', 'a plan, a program, or latest')
    .option('-o, --out <file>', 'write the page as one file that works offline, and do not serve')
    .option('--json', "print the page's data as JSON, and do not serve", false)
    .option('--port <n>', 'the port on 127.0.0.1 (default: any free one)')
    .option(
      '--with <file>',
      'also show the JSON output of `verify`, `bench` or `sim --events`; may be repeated',
      repeatable,
      [],
    )
    .addOption(functionsOption())
    .optionsGroup('When the input is a program:')
    .addOption(setOption())
    .addOption(modelOption())
    .action(async (file, flags) => {
      const { exploreCommand } = await import('./commands/explore/command.ts');
      await record(exploreCommand(context, file, flags));
    });
}

function defineTrace(program: Command, context: Context, record: RecordStatus): void {
  program
    .command('trace')
    .summary('show the rewrites behind a plan, and the rejected ones')
    .description(
      `Lists the rewrites that led to a plan, with their predicted effects. --step shows the diff and
the proof of one.

  optimize trace plan.json
  optimize trace plan.json --step 2
  optimize trace plan.json --why-not replica
  optimize trace paxos.ir --machines 20 --why-not partition/co-hashing@proposer`,
    )
    .argument('<plan>', 'a plan, a program, or latest')
    .optionsGroup('What to show:')
    .option('--declined', 'the rejected rewrites, with reasons', false)
    .option('--step <n>', 'one step with its diff and its proof obligations')
    .option('--why <role>', 'the steps that created or changed a role')
    .option('--why-not <role|rule[@role]>', 'what keeps a rewrite out of the plan')
    .option('--json', 'print JSON', false)
    .optionsGroup('When the input is a program:')
    .addOption(setOption())
    .addOption(functionsOption())
    .action(async (file, flags) => {
      const { traceCommand } = await import('./commands/trace.ts');
      await record(traceCommand(context, file, flags));
    });
}

function defineEmit(program: Command, context: Context, record: RecordStatus): void {
  const command = program
    .command('emit')
    .summary('write a plan as a program, a diagram or a deployment')
    .description(
      `Writes a plan as a program, as JSON, as a diagram, as a Rust project, or as a folder that deploys it.

  optimize emit plan.json --target ir > paxos.plan.ir
  optimize emit plan.json --target svg --out diagrams
  optimize emit latest --target mermaid
  optimize emit plan.json --target client --out src
  optimize emit plan.json --target dfir --out paxos-rs
  optimize emit plan.json --target kubernetes --out deploy`,
    )
    .argument('<plan>', 'a plan, or latest; for client, service and dfir, also a program')
    .requiredOption(
      '-t, --target <target>',
      'ir, json, dot, mermaid, svg, client, service, dfir, kubernetes or compose',
    )
    .option('-o, --out <folder>', 'write into this folder instead of to stdout')
    .optionsGroup('For kubernetes and compose:')
    .option('--image <name>', "the image's name (default: the program's, with a hash as the tag)")
    .option('--engine <engine>', 'execution engine of the nodes: node (the default) or dfir')
    .addOption(functionsOption())
    .option('--wait-for-peers', 'give the nodes this flag, if volumes may be rolled back')
    .optionsGroup('For kubernetes:')
    .option('--namespace <name>', 'the namespace (default: that of kubectl)')
    .option('--rate <rate>', 'commands per second to request CPU for (default: at most 2k)')
    .option('--storage <size>', "the size of each node's volume (default: 1Gi)")
    .option('--managed', 'allow `apply` even with --zones or --cores; Kubernetes picks the hosts')
    .option('--machines <n>', 'the most nodes that --autoscale may keep');
  addAutoscaleOptions(command).action(async (file, flags) => {
    const { emitCommand } = await import('./commands/emit.ts');
    await record(emitCommand(context, file, flags));
  });
}

function defineMigrate(program: Command, context: Context, record: RecordStatus): void {
  program
    .command('migrate')
    .summary('carry the data of a stopped program without a log to another plan')
    .description(
      `Carries the durable state of a stopped deployment to another plan of the same program, or to
the program itself. It never changes the source. If it is interrupted, run it again.
A program with a replicated role changes its plan with \`apply\` instead.

  optimize migrate --from old --to new plan.json
  optimize migrate --from volumes --to back kvs.ir`,
    )
    .argument('<plan>', 'the target: a plan, its program, or latest')
    .requiredOption('--from <folder>', 'a folder that contains the folders of all nodes')
    .requiredOption('--to <folder>', 'a new folder, for `run --folder`')
    .option('--clients <n>', 'the `--clients` that the source ran with', '4096')
    .addOption(setOption())
    .addOption(functionsOption())
    .option('--json', 'print JSON', false)
    .action(async (file, flags) => {
      const { migrateCommand } = await import('./commands/migrate.ts');
      await record(migrateCommand(context, file, flags));
    });
}

function defineCalibrate(program: Command, context: Context, record: RecordStatus): void {
  program
    .command('calibrate')
    .summary('fit the cost model to this machine')
    .description(
      `Measures three small programs on real processes for about two minutes, and writes a cost
model of this machine. The machine should be idle.

  optimize calibrate
  optimize calibrate --out server.json --repeats 10
  optimize paxos.ir --model cost-model.json`,
    )
    .addOption(engineOption())
    .option('-o, --out <file>', 'where to write the model', 'cost-model.json')
    .option('--repeats <n>', 'measurement windows per program', '5')
    .action(async (flags) => {
      const { calibrateCommand } = await import('./commands/calibrate.ts');
      await record(calibrateCommand(context, flags));
    });
}

function defineProgramCommands(program: Command, context: Context, record: RecordStatus): void {
  program
    .command('check')
    .summary('report errors and warnings in programs')
    .description(
      `Parses programs and checks names, types, strata and channels. Reports all errors at once.

  optimize check paxos.ir
  optimize check protocols/*.ir --json
  optimize check paxos.ir --set f=2`,
    )
    .argument('<program...>', '.ir files, or - for stdin')
    .addOption(setOption())
    .option('--json', 'print JSON', false)
    .action(async (files, flags) => {
      const { checkCommand } = await import('./commands/check.ts');
      await record(checkCommand(context, files, flags));
    });
  program
    .command('fmt')
    .summary('format programs')
    .description(
      `Formats programs in place and keeps their comments.

  optimize fmt paxos.ir
  optimize fmt protocols/*.ir --check
  optimize fmt - < paxos.ir`,
    )
    .argument('<program...>', '.ir files, or - for stdin to stdout')
    .option('--check', 'write nothing; exit 1 if a file differs', false)
    .option('--json', 'print JSON', false)
    .action(async (files, flags) => {
      const { fmtCommand } = await import('./commands/fmt.ts');
      await record(fmtCommand(context, files, flags));
    });
  program
    .command('import')
    .summary('translate a program from another dialect')
    .description(
      `Translates a Dedalus or DFIR program into a .ir program, and refuses what it cannot translate
faithfully. A wiring file says what the source does not: roles, channels and the workload. If one
is needed and missing, a draft is written.

  optimize import voting/ --from dedalus --out voting.ir
  optimize import kvs.rs --from dfir --wiring kvs.yaml`,
    )
    .argument('<file...>', 'source files, a folder of them, or - for stdin')
    .requiredOption('--from <dialect>', 'dedalus or dfir')
    .option('--wiring <file>', 'the wiring file (default: FOLDER/wiring.yaml or NAME.wiring.yaml)')
    .option('--out <file>', 'write the program to a file instead of stdout')
    .option('--json', 'print JSON', false)
    .action(async (files, flags) => {
      const { importCommand } = await import('./commands/import.ts');
      await record(importCommand(context, files, flags));
    });
  program
    .command('lift')
    .summary('turn a TypeScript class into a replicated program')
    .description(
      `Synthesizes a replicated lattice program from a sequential class, and has Z3 prove that each
replica answers as the class would for the updates that it has seen. Exits with 1 if the class
needs an order or coordination, and with 3 if no lattice is found.

  optimize lift counter.ts --out counter.ir
  optimize lift set.ts --order "time, remove < add"`,
    )
    .argument('<file>', 'a TypeScript file with one class, or - for stdin')
    .option('--order <order>', 'the order of updates that do not commute (default: the @order tag)')
    .option('--out <file>', 'write the program to a file instead of stdout')
    .option('--json', 'print JSON', false)
    .action(async (file, flags) => {
      const { liftCommand } = await import('./commands/lift.ts');
      await record(liftCommand(context, file, flags));
    });
  program
    .command('lsp')
    .summary('run the language server for editors')
    .description(
      `Serves the Language Server Protocol on stdin and stdout. An editor starts this command.

  optimize lsp --stdio
  optimize lsp --clientProcessId 4242`,
    )
    .option('--stdio', 'use stdin and stdout, which is the default')
    .option('--clientProcessId <pid>', 'exit when this process ends')
    .action(async () => {
      const { serve } = await import('../lsp/server.ts');
      // The protocol library reads `--clientProcessId` itself, and ends the process.
      serve(process.stdin, process.stdout);
    });
  program
    .command('analyze')
    .summary('show the consistency of outputs and the legal rewrites')
    .description(
      `Reports whether each output is confluent, convergent or order-dependent. Then reports the
properties of each role, the legal rewrites, and why the others are rejected.

  optimize analyze paxos.ir
  optimize analyze paxos.ir --role acceptor
  optimize analyze paxos.ir --set f=2 --json`,
    )
    .argument('<program>', 'a .ir file, or - for stdin')
    .addOption(setOption())
    .option('--role <name>', 'show all details of one role')
    .addOption(verboseOption('every relation, channel and rejected rewrite'))
    .option('--json', 'print JSON', false)
    .action(async (file, flags) => {
      const { analyzeCommand } = await import('./commands/analyze.ts');
      await record(analyzeCommand(context, file, flags));
    });
}

function defineProve(program: Command, context: Context, record: RecordStatus): void {
  program
    .command('prove')
    .summary("check a plan's certificate, or prove invariants")
    .description(
      `Has Z3 prove from the texts in a plan that each of its steps is a refinement. Exit status:
0 certified, 1 refuted or edited, 3 a step is uncertified. With --invariants, proves the declared
invariants of a program for every run and any number of nodes. For a file that holds only logs,
proves their contract.

  optimize prove plan.json
  optimize prove paxos.ir --invariants
  optimize prove paxos.ir --contract paxos
  optimize prove plan.json --smt2 proofs && z3 proofs/*.smt2`,
    )
    .argument('<plan>', 'a plan, a program, or latest')
    .optionsGroup('What to prove:')
    .option('--invariants', 'the invariants that the program declares', false)
    .addOption(contractOption().implies({ invariants: true }))
    .option('--smt2 <folder>', 'write the solver queries as SMT-LIB scripts')
    .addOption(verboseOption('every solver query'))
    .option('--json', 'print JSON', false)
    .optionsGroup('When the input is a program:')
    .addOption(setOption())
    .addOption(functionsOption())
    .action(async (file, flags) => {
      const { proveCommand } = await import('./commands/prove.ts');
      await record(proveCommand(context, file, flags));
    });
}

function defineVerificationCommands(
  program: Command,
  context: Context,
  record: RecordStatus,
): void {
  program
    .command('verify')
    .summary('model-check and simulate a plan against its original')
    .description(
      `Checks that a plan refines its original, without relying on the optimizer. Tests random
runs with faults and generated commands, then model-checks all runs within small bounds.
Given a program, it checks the program's own invariants and declarations. Its
\`eventually\` properties are checked only under the kinds of fault that --faults names. A log
that the file declares is first checked against the contract of logs, without the service.

  optimize verify plan.json
  optimize verify plan.json --exhaustive
  optimize verify plan.json --exhaustive --commands 1 --faults none
  optimize verify paxos.json --exhaustive --send put@0,get@0 --faults none --retries 0
  optimize verify latest --seeds 500 --json
  optimize verify paxos.ir --set f=2`,
    )
    .argument('<plan>', 'a plan, latest, or a program')
    .addOption(setOption())
    .addOption(contractOption())
    .option(
      '--exhaustive',
      'explore all states within the bounds; exit 3 if there are too many',
      false,
    )
    .option('--states <n>', 'state limit (40000; 2000 for a log; 10000000 with --exhaustive)')
    .option('--commands <n>', 'maximum number of client commands in a model-checked run', '2')
    .option(
      '--send <list>',
      'check only these commands, on one key: put@0 goes to member 0, put to any member',
    )
    .option('--retries <n>', 'client retries in a model-checked run', '1')
    .option(
      '--batch <n>',
      'maximum number of messages and timers that one tick handles together',
      '3',
    )
    .option(
      '--faults <list>',
      'kinds of the one fault in a model-checked run: loss,duplicate,crash, all or none',
      'all',
    )
    .option('--seeds <n>', 'number of simulated runs; every 15 add a round of scheduled runs', '60')
    .option('--seed <n>', 'seed of the first simulated run', '0')
    .option('--workers <n>', 'worker processes (default: one per core)')
    .addOption(functionsOption())
    .option('--svg <file>', 'write the counterexample as a sequence diagram')
    .addOption(verboseOption('caveats and the whole counterexample'))
    .option('--json', 'print JSON', false)
    .action(async (file, flags) => {
      const { verifyCommand } = await import('./commands/verify.ts');
      await record(verifyCommand(context, file, flags));
    });
  program
    .command('sim')
    .summary('simulate one run of a plan or a program')
    .description(
      `Simulates one run of a plan or a program. The same seed gives the same run.

  optimize sim paxos.ir
  optimize sim plan.json --faults loss,crash --seed 7
  optimize sim paxos.ir --commands 20 --clients 2 --history
  optimize sim paxos.ir --commands 1 --events
  optimize sim paxos.ir --why 'answer(7, _)'
  optimize sim voting.ir --faults loss --why-not 'reply(7, _)'

Exits with 1 if an invariant, a declared dependency or linearizability is violated, or if commands
stay unanswered without a fault. Commands that a fault leaves unanswered are not a violation.
Also exits with 1 if the fact of --why is missing, or that of --why-not is not.`,
    )
    .argument('<plan>', 'a plan, a program, or latest')
    .option('--seed <n>', 'seed of the run', '0')
    .option(
      '--faults <list>',
      'loss, duplicate, reorder, crash, restart, part-restart, partition, one-way, all',
      'none',
    )
    .option('--clients <n>', 'concurrent clients')
    .option('--commands <n>', 'total number of commands', '100')
    .option('--keys <n>', 'maximum number of distinct keys in the workload')
    .option('--rates <name>', 'fault frequency: usual or harsh', 'usual')
    .addOption(
      new Option('--shrink', 'use small constants in the templates, as verify does').conflicts([
        'why',
        'whyNot',
      ]),
    )
    .option('--only <numbers>', 'inject only the faults with these numbers, or none')
    .addOption(limitTicksOption())
    .addOption(setOption())
    .addOption(contractOption())
    .addOption(functionsOption())
    .option('--history', 'print the client history', false)
    .option('--events', 'print every message sent and received (the last 10000)', false)
    .option('--why <fact>', 'derive a fact, written as name@node(value, _, ..)', repeatable, [])
    .option('--why-not <fact>', 'explain what kept a fact from being derived', repeatable, [])
    .addOption(verboseOption('every step of an explanation'))
    .option('--svg <file>', 'write the run as a sequence diagram')
    .option('--json', 'print JSON', false)
    .action(async (file, flags) => {
      const { simCommand } = await import('./commands/sim.ts');
      await record(simCommand(context, file, flags));
    });
  program
    .command('check-history')
    .summary('check a recorded client history for linearizability')
    .description(
      `Checks whether a recorded client history is linearizable. It reads JSON, and Jepsen's EDN and text logs.
The operations are read, write, cas, append and txn. The format, the model and the keys are detected.

  optimize check-history history.edn
  optimize check-history history.jsonl --work 100000000 --json`,
    )
    .argument('<file>', 'the history, or - for stdin')
    .option('--format <name>', 'json, edn or log')
    .option('--model <name>', 'register (with cas), string-append or list-append')
    .option('--keys <layout>', 'field, or tuple if each value is [key value]')
    .option('--initial <value>', 'the value of every key at the start (default: nil)')
    .option('--work <n>', 'search steps before the verdict is unknown', '10000000')
    .option('--json', 'print JSON', false)
    .action(async (file, flags) => {
      const { checkHistoryCommand } = await import('./commands/check-history.ts');
      await record(checkHistoryCommand(context, file, flags));
    });
}

/** Rejects repeated flags. By default, commander would silently keep the last value. */
function rejectRepeatedFlags(command: Command): void {
  for (const option of command.options) {
    if (option.parseArg === repeatable || option.isBoolean()) continue;
    let isGiven = false;
    command.on(`option:${option.name()}`, () => {
      if (isGiven) command.error(`error: option '${option.flags}' is given twice`);
      isGiven = true;
    });
  }
}

/** Commander also throws after it has printed help or the version. Those exits are successes. */
export function isSuccessExit(thrown: CommanderError): boolean {
  return thrown.exitCode === 0;
}

/**
 * Makes V8 wait twelve times longer than usual before it optimizes a function. On Paxos, JIT
 * compilation took 40% of the CPU time, on threads that compete with the solver on a small machine.
 * The flag does not exist after Node 20.
 */
function delayJitCompilation(): void {
  if (availableParallelism() > 2 || !process.versions.node.startsWith('20.')) return;
  setFlagsFromString('--interrupt-budget=800000');
}
