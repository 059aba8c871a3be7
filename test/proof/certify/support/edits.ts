/**
 * Edits the text after a step in every small way, and gives each result to the certificate checker.
 * `verify` must find no difference in an edit that is certified.
 */

import { at } from '../../../../src/base/assert.ts';
import { groupBy } from '../../../../src/base/collections.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { loadProgram } from '../../../../src/language/syntax/load.ts';
import type { Rule } from '../../../../src/optimizer/rewrite/rule.ts';
import type { StepCertificate } from '../../../../src/proof/certify/proof.ts';
import type { Solver } from '../../../../src/proof/smt/solver.ts';
import { load } from '../../../engine/verify/support.ts';
import { mutateProgram } from '../../../rules/support/random-programs.ts';
import { certify, differenceOf, stepsOf } from './steps.ts';

/** The replacements for each match of a pattern. `line` is the text around the match. */
type Operator = readonly [RegExp, (found: string, line: string) => readonly string[]];

const escaped = (word: string): string => word.replace(/[+*|^]/g, '\\$&');

/** Replaces each of the words by each of the others. */
const swapping = (...words: readonly string[]): Operator => [
  new RegExp(`(?<=[ (])(${words.map(escaped).join('|')})(?=[ <\n])`, 'g'),
  () => words,
];

/** Returns the words of a line that can be variables or columns. */
const variablesIn = (line: string): readonly string[] => [
  ...new Set(line.match(/(?<=[(@<]|, )[a-z]\w*(?![\w(])/g)),
];

/** A call or an atom, with up to one level of nested parentheses. */
const call = String.raw`\w+\((?:[^()\n]|\([^()\n]*\))*\)`;

const operators: Readonly<Record<string, Operator>> = {
  'drop a line': [/^.+\n/gm, () => ['']],
  'drop a literal or an argument': [new RegExp(`, (?:!?${call}|[^,()\n]+)`, 'g'), () => ['']],
  'drop the first literal': [new RegExp(`(?<=:[-+~] )!?${call}, `, 'g'), () => ['']],
  'change a literal': [
    new RegExp(String.raw`(?<=:[-+~] |, |until )(?:!|stable |after \w+ since )?(?=${call})`, 'g'),
    () => ['', '!', 'stable ', 'after 7 since '],
  ],
  'add a literal': [
    /(?<=:[-+~] .*)\n/g,
    (_, line) => variablesIn(line).flatMap((x) => [`, ${x} != 1\n`, `, 6 / ${x} < 7\n`]),
  ],
  'change a constant': [/(?<![\w#])\d+/g, (found) => [`${Number(found) + 1}`, '0']],
  'change an argument or a destination': [
    /(?<=[(@<]|, )(?:[a-z]\w*|_)(?![\w(:])/g,
    (found, line) => [...variablesIn(line), '_', '0', 'me', `${found} + 1`],
  ],
  'change a comparison': swapping('==', '!=', '<', '<=', '>', '>='),
  'change an operator': swapping('+', '-', '*', '/', '%', '&&', '||'),
  'change an aggregate': swapping('count', 'sum', 'min', 'max', 'choose', 'index'),
  'change the kind of a clause': swapping(':-', ':+'),
  'change a flag': swapping('reliable', 'lossy', 'duplicating', 'ordered', 'bag'),
  'drop a flag': [/ (?:reliable|lossy|duplicating|ordered|bag)\b/g, () => ['']],
  'add a flag': [/(?<=-> \w+)(?=[ \n])/g, () => [' reliable', ' lossy', ' ordered', ' bag']],
  'change a route': [/(?<= by \().*(?=\))/g, (_, line) => [...variablesIn(line), '0']],
  'change durability': [/(?:durable )?relation /g, () => ['relation ', 'durable relation ']],
  'change a type': [/(?<=: )int\b/g, () => ['max<int>']],
  'add a declaration': [
    /^ {2}(?:durable )?relation .*\n/gm,
    (found) => {
      const [, name, columns = ''] = /(\w+)\((.*?)\)/.exec(found) ?? [];
      const zeros = columns.replace(/\w+: \w+/g, '0');
      const added = [`persist ${name}`, `init ${name}(${zeros})`, 'timer added every 9'];
      return [...added.map((each) => `${found}  ${each}\n`), found.replace('\n', ' key ()\n')];
    },
  ],
};

/** Random changes per step. They add clauses, joins, columns, channels and functions. */
const randomEdits = 20;

interface Edit {
  readonly kind: string;
  readonly text: string;
}

function* candidates(program: Program, text: string): Iterable<Edit> {
  for (const [kind, [pattern, replacements]] of Object.entries(operators)) {
    for (const { 0: found, index } of text.matchAll(pattern)) {
      const [head, rest] = [text.slice(0, index), text.slice(index + found.length)];
      const line = text.slice(head.lastIndexOf('\n') + 1, text.indexOf('\n', index));
      for (const each of replacements(found, line)) yield { kind, text: head + each + rest };
    }
  }
  for (let seed = 0; seed < randomEdits; seed++) {
    const changed = mutateProgram(program, 1, Prng.fromSeed(seed));
    yield { kind: 'random change', text: printProgram(changed) };
  }
}

/** Yields the distinct edits of a program that load, in random order. */
function* editsOf(program: Program, prng: Prng): Iterable<Edit> {
  const text = printProgram(program);
  const seen = new Set([text]);
  // The kinds take turns, so that a small sample has all of them.
  const kinds = groupBy(prng.shuffle([...candidates(load(text), text)]), ({ kind }) => kind);
  const turns = [...kinds.values()].flatMap((edits) => [...edits.entries()]);
  for (const [, edit] of turns.sort(([one], [other]) => one - other)) {
    const loaded = loadProgram({ name: 'edit.ir', text: edit.text });
    const printed = loaded.kind === 'ok' ? printProgram(loaded.value.program) : text;
    if (!seen.has(printed)) yield edit;
    seen.add(printed);
  }
}

export interface CheckedEdit extends Edit {
  readonly status: StepCertificate['status'];
  /** What `verify` finds wrong with a certified edit. Anything but null is a bug in the checker. */
  readonly difference: string | null;
}

/** Checks up to `editsMax` edits of the text after a rule's step on its first example. */
export async function checkEdits(
  rule: Rule,
  solver: Solver,
  editsMax: number,
): Promise<readonly CheckedEdit[]> {
  const step = at(await stepsOf(rule, load(at(rule.examples.fires, 0).program), solver), 0);
  const checked: CheckedEdit[] = [];
  for (const edit of editsOf(step.after, Prng.fromSeed(1))) {
    const { status } = await certify(step, solver, edit.text);
    const difference = status === 'certified' ? differenceOf(step.before, load(edit.text)) : null;
    if (checked.push({ ...edit, status, difference }) >= editsMax) break;
  }
  return checked;
}
