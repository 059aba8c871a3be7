/** Test helpers that load programs from text and model-check them. */

import { defined } from '../../../src/base/assert.ts';
import type { ClientCommand, CommandSet } from '../../../src/engine/verify/model/command-set.ts';
import { defaultScope, type Scope } from '../../../src/engine/verify/model/scope.ts';
import {
  type ModelCheckResult,
  modelCheck,
} from '../../../src/engine/verify/search/model-check.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { readImport } from '../../support/protocols.ts';

export function load(text: string): Program {
  const loaded = loadProgram({ name: 'test.ir', text }, { readImport });
  if (loaded.kind === 'err') {
    throw new Error(loaded.error.map((each) => `${each.code} ${each.message}`).join('\n'));
  }
  return loaded.value.program;
}

/** Parses commands: `put(0, 1)` is sent by client 0, and `1: get(0)` by client 1. */
export function commandSet(...commands: readonly string[]): CommandSet {
  return { commands: commands.map(command), retries: 0 };
}

function command(text: string): ClientCommand {
  const parts = defined(/^(?:(\d+): )?(\w+)\((.*)\)$/.exec(text), 'a command');
  const [, client = '0', channel = '', args = ''] = parts;
  const fact =
    args === '' ? [] : args.split(', ').map((arg) => (/^-?\d+$/.test(arg) ? Number(arg) : arg));
  return { client: Number(client), channel, fact, member: null };
}

/** Model-checks a plan against its original. `scope` overrides the default scope. */
export function checkPlan(
  original: string,
  plan: string,
  commandSets: readonly CommandSet[] | null,
  scope: Partial<Scope> = {},
): ModelCheckResult {
  return modelCheck(load(original), load(plan), {
    scope: { ...defaultScope, ...scope },
    functions: {},
    commandSets,
  });
}
