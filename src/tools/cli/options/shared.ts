/** Definitions of the flags that several commands share. */

import { type Command, Option } from 'commander';

/** Collects the values of a flag that may be repeated. */
export const repeatable = (value: string, before: readonly string[]): readonly string[] => [
  ...before,
  value,
];

export function setOption(): Option {
  const text = 'override a parameter of the program; may be repeated';
  return new Option('--set <name=value>', text).argParser(repeatable).default([]);
}

export function functionsOption(): Option {
  const text = 'a module that implements the extern functions of the program';
  return new Option('--functions <file.mjs>', text);
}

export function modelOption(): Option {
  const text = 'cost model: node, dfir, published or a JSON file (default: node)';
  return new Option('--model <name>', text);
}

export function machinesOption(): Option {
  const text = 'machine limit (default: 3 times the machines of the original)';
  return new Option('--machines <n>', text);
}

export function coresOption(): Option {
  return new Option('--cores <n>', 'place up to n processes on each machine (default: 1)');
}

/** Adds the requirements that only the optimizer reads. */
export function addRequirementOptions(command: Command): void {
  command
    .optionsGroup('Requirements:')
    .option('--target <rate>', 'commands per second to reach with the fewest machines')
    .option('--latency <ms>', 'the highest predicted latency of one command, without load')
    .option('--zones <n>', 'spread the machines over n zones, and survive the loss of one')
    .option('--zone-delay <ms>', 'what a message between zones takes longer (default: 1)');
}

export function routeClientsOption(): Option {
  return new Option(
    '--route-clients',
    'let clients address partitions themselves, without a relay',
  );
}

export function noPartitionOption(): Option {
  return new Option('--no-partition', 'keep each replicated role on one log');
}

export function verboseOption(details: string): Option {
  return new Option('-v, --verbose', `also print ${details}`).default(false);
}

export function contractOption(): Option {
  const text = 'use only this log of the file, with the laws of the contract (docs/logs.md)';
  return new Option('--contract <log>', text);
}

/** `--limit-ticks`, which `sim` and `run` share. */
export function limitTicksOption(): Option {
  return new Option(
    '--limit-ticks <n>',
    'ticks that a process may take without input (default: 1000000)',
  );
}
