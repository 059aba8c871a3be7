/** The commands that administer a managed deployment, with their flags and help. */

import type { Command } from 'commander';
import { functionsOption, repeatable, setOption } from '../../options/shared.ts';

export interface AccessFlags {
  readonly folder?: string;
  readonly peers?: string;
  readonly credentials?: string;
  readonly functions?: string;
  readonly json?: boolean;
}

export interface AutoscaleFlags {
  readonly autoscale?: boolean | undefined;
  readonly machines?: string | undefined;
  readonly utilization?: string | undefined;
  readonly model?: string | undefined;
  readonly partition?: boolean;
  readonly functions?: string | undefined;
}

const mappingHelp =
  'a module that converts changed relations, or for a class the name of its exported function';

export function defineApply(program: Command): Command {
  return withAccess(program, 'apply')
    .summary('take a running deployment to another plan')
    .description(
      `Prints what will change, and then changes a running deployment. It also replaces each group
that has lost a member. The deployment does the work, so this command may be interrupted at any time.

  optimize apply next.json --folder data --dry-run
  optimize apply store.ir --tolerate 2 --log raft --folder data`,
    )
    .argument('<plan>', 'a plan, a program, or latest')
    .option('--groups <n>', "the number of groups (default: the plan's, and 1 for a program)")
    .option('--dry-run', 'only print what would change')
    .option(
      '--replace <group>',
      'also replace this group, such as g2; may be repeated',
      repeatable,
      [],
    )
    .option('--mapping <file>', mappingHelp)
    .option('--mapping-from <version>', 'the version that the mapping converts, if several run')
    .addOption(setOption())
    .addOption(functionsOption());
}

export function defineStatus(program: Command): Command {
  return withAccess(program, 'status')
    .summary('show the groups and the load of a running deployment')
    .description(
      `Shows groups, leaders, buckets, lag, load and the move in progress. The exit status is 1 if a
member is down or a change is stuck.

  optimize status --folder data`,
    )
    .option('--json', 'print the status as JSON', false);
}

export function defineBackup(program: Command): Command {
  return withAccess(program, 'backup')
    .summary('save the data of a running deployment')
    .description(
      `Writes a backup with checksums while the service runs. It has every write that was answered
before the command began. All facts of a key are from one moment. Other keys may be from another.

  optimize backup --folder data --out monday.backup`,
    )
    .requiredOption('-o, --out <file>', 'the file to write, or - for stdout')
    .addOption(functionsOption());
}

export function defineRestore(program: Command): Command {
  return withAccess(program, 'restore')
    .summary('replace the data of a running deployment by a backup')
    .description(
      `Checks a backup, loads it into new groups, and then switches to them. The present data is then
deleted. The deployment may run any plan of the program, and its groups need no quorum.

  optimize restore monday.backup --folder data`,
    )
    .argument('<file>', 'a backup, or - for stdin')
    .option('--dry-run', 'only check that the backup can be restored')
    .option('--mapping <file>', mappingHelp)
    .addOption(functionsOption());
}

export function defineRevoke(program: Command): Command {
  return withAccess(program, 'revoke')
    .summary('revoke a certificate or a token, without a restart')
    .description(
      `Makes all nodes refuse a certificate, or all gateways refuse the token of a caller.

  optimize revoke data/credentials/clients/client/tls.crt --folder data
  optimize revoke --caller ann --folder data`,
    )
    .argument('[certificate]', 'a tls.crt, its folder, or - for stdin')
    .option('--caller <name>', 'revoke what `optimize token NAME` prints');
}

/** `run` and `emit` define `--machines` themselves. */
export function addAutoscaleOptions(command: Command): Command {
  return command
    .option(
      '--fixed',
      "run exactly the plan's processes, without a directory; `apply` is then impossible",
    )
    .option('--autoscale', 'change the plan with the load, within --machines')
    .option('--utilization <percent>', 'the share of the predicted throughput to use (default: 60)')
    .option('--model <model>', 'the cost model with which to optimize (default: node)');
}

function withAccess(program: Command, name: string): Command {
  return program
    .command(name)
    .option('--folder <folder>', 'the folder of a deployment that `run` has started')
    .option('--peers <file>', 'the peers file of any other deployment')
    .option(
      '--credentials <folder>',
      "the administrator's credentials (default: those in --folder)",
    );
}
