/** Definitions of the flags that several commands share. */

import { Option } from 'commander';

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

export function verboseOption(details: string): Option {
  return new Option('-v, --verbose', `also print ${details}`).default(false);
}

export function contractOption(): Option {
  const text =
    'use only this log of the file, with the laws of the contract (docs/guides/write-a-log.md)';
  return new Option('--contract <log>', text);
}

/** `--limit-ticks`, which `sim` and `run` share. */
export function limitTicksOption(): Option {
  return new Option(
    '--limit-ticks <n>',
    'ticks that a process may take without input (default: 1000000)',
  );
}
