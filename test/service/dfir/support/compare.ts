/** Builds many programs into one binary, replays their scripts, and compares the results. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { hasExterns } from '../../../../src/language/ir/schema.ts';
import { buildSources } from '../../../../src/service/dfir/build.ts';
import { generateSources } from '../../../../src/service/dfir/project.ts';
import { engineCache } from '../../../../src/tools/cli/input/dfir-engine.ts';
import { root } from '../../../support/files.ts';
import type { Case, Script, Step } from './scripts.ts';

async function buildReplayer(cases: readonly Case[]): Promise<string> {
  const files = new Map([
    ['src/replay.rs', readFileSync(join(root, 'test/service/dfir/support/replay.rs'), 'utf8')],
  ]);
  for (const [number, { program, externs }] of cases.entries()) {
    const modules = [...(hasExterns(program) ? ['externs'] : []), 'functions', 'roles'];
    for (const [path, text] of generateSources(program, { manifest: '', externs })) {
      files.set(
        path.replace('src/', `src/p${number}/`),
        text.replaceAll('crate::', `crate::p${number}::`),
      );
    }
    files.set(`src/p${number}/mod.rs`, modules.map((name) => `pub mod ${name};\n`).join(''));
  }
  const each = (line: (number: number) => string): string =>
    cases.map((_, number) => line(number)).join('\n');
  const main = `#![allow(unused)]
mod replay;
${each((number) => `mod p${number};`)}
fn main() {
    replay::replay(|program, role, start| match program {
${each((number) => `        ${number} => p${number}::roles::engine(role, start),`)}
        _ => None,
    })
}`;
  const built = await buildSources(files.set('src/main.rs', main), {
    cache: engineCache(),
    isOptimized: false,
  });
  if (built.kind === 'err') throw new Error(JSON.stringify(built.error.diagnostic, null, 2));
  return built.value.binary;
}

/** Expects the DFIR engine to do what the scripts recorded. Returns the number of compared effects. */
export async function expectSameEffects(cases: readonly Case[]): Promise<number> {
  const binary = await buildReplayer(cases);
  let effects = 0;
  for (const [number, its] of cases.entries()) {
    const commands = its.scripts.flatMap(({ start, steps }) => [
      `start ${number} ${start}`,
      ...steps.map(({ command }) => command),
    ]);
    const input = `${commands.join('\n')}\n`;
    const lines = execFileSync(binary, { input, encoding: 'utf8', maxBuffer: 2 ** 30 }).split('\n');
    let next = 0;
    for (const script of its.scripts) {
      const own = lines.slice(next + 1, next + 1 + script.steps.length);
      // One difference per program is enough, but a build takes too long to stop at the first.
      if (!agrees(its, script, own)) break;
      next += 1 + script.steps.length;
      effects += script.steps.reduce((sum, { expected }) => sum + expected.length, 0);
    }
  }
  return effects;
}

function agrees(
  { name, program }: Case,
  { start, steps }: Script,
  lines: readonly string[],
): boolean {
  const isSkip = (word: string): boolean => word.startsWith('skipped:');
  const hasSkipped = { actual: false, expected: false };
  for (const [at, step] of steps.entries()) {
    const words = lines[at]?.split(' ').filter((word) => word !== '') ?? ['no output'];
    // A fault that lasts need not be reported again, so only the first report must coincide.
    hasSkipped.actual ||= words.some(isSkip);
    hasSkipped.expected ||= step.expected.some(isSkip);
    const [actual, expected] = [words, step.expected].map((each, side) => [
      ...canonical(
        program,
        step,
        each.filter((word) => !isSkip(word)),
      ),
      `has skipped: ${side === 0 ? hasSkipped.actual : hasSkipped.expected}`,
    ]);
    if (String(actual) === String(expected)) continue;
    const history = steps
      .slice(0, at + 1)
      .map(({ command, inputs }) => `${command.split(' ')[0]} ${JSON.stringify(inputs)}`);
    const context = [name, printProgram(program), start, ...history.slice(-30)].join('\n');
    expect.soft(actual, context).toEqual(expected);
    return false;
  }
  return true;
}

/** Sorts the words. The messages of one tick on an ordered channel keep their order per receiver. */
function canonical(
  program: Program,
  { command }: Step,
  words: readonly string[],
): readonly string[] {
  const keyOf = (word: string): string => {
    const [kind, index, member] = word.split(':');
    const isOrdered = kind === 'send' && program.channels[Number(index)]?.flags.ordered === true;
    return isOrdered && command.startsWith('tick') ? `${kind}:${index}:${member}` : word;
  };
  return words.toSorted((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b)));
}
