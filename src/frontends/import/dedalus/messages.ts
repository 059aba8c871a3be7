/** The diagnostics of the Dedalus importer, in the range DD00xx. */

import { type Diagnostic, defineMessages, type Messages } from '../../../base/diagnostic.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { located, type Origin } from '../importer.ts';

/** What makes a pipeline more than a function of each fact. */
export type Impurity = 'clock' | 'tick' | 'randomness' | 'state';

type Table = {
  readonly DD0001: { readonly expected: string; readonly found: string };
  readonly DD0002: { readonly files: readonly string[] };
  readonly DD0003: { readonly name: string; readonly known: readonly string[] };
  readonly DD0004: { readonly what: string; readonly why: string; readonly instead: string };
  readonly DD0005: { readonly name: string; readonly impurity: Impurity; readonly form: string };
  readonly DD0010: { readonly problem: string; readonly help: readonly string[] };
  readonly DD0011: {
    readonly kind: string;
    readonly name: string;
    readonly known: readonly string[];
  };
  readonly DD0012: { readonly what: string; readonly help: string };
  readonly DD0020: { readonly name: string; readonly role: string; readonly timer: string };
  readonly DD0021: Readonly<Record<never, never>>;
  readonly DD0022: { readonly name: string; readonly impurity: Impurity };
  readonly DD0023: { readonly timers: readonly string[] };
  readonly DD0024: Readonly<Record<never, never>>;
  readonly DD0025: Readonly<Record<never, never>>;
  readonly DD0026: { readonly name: string };
};

const effects: Readonly<Record<Impurity, string>> = {
  clock: 'reads the clock',
  tick: 'reads the number of the tick',
  randomness: 'uses random numbers',
  state: 'keeps state between facts',
};

const alternatives: Readonly<Record<Impurity, string>> = {
  clock: 'use a timer (`every MS`), or let clients send the time',
  tick: 'keep a counter with `:+` rules that advance it when a message arrives',
  randomness: 'use `hash` of the fact, or let clients send the random value',
  state: 'keep the state in a relation with `:+`, and number facts with `index()`',
};

export const dedalusMessages: Messages<Table> = defineMessages<Table>()({
  DD0001: {
    title: 'a syntax error in a Dedalus program',
    remedy: 'Correct the source at the marked place.',
    render: ({ expected, found }) => ({ message: `expected ${expected}, found ${found}` }),
  },
  DD0002: {
    title: 'no Dedalus program',
    remedy: 'Name Rust files with a `datalog!` string, or files of Dedalus text.',
    render: ({ files }) => ({
      message: `there is no Dedalus rule in ${files.join(', ')}`,
      help: ['name Rust files with a `datalog!` string, or files of Dedalus text'],
    }),
  },
  DD0003: {
    title: 'a relation that is neither declared nor derived',
    remedy: 'Declare it with `.input` or `.async`, or add a rule.',
    render: ({ name, known }) => ({
      message: `\`${name}\` is neither declared nor derived`,
      help: [...didYouMean(name, known), 'declare it with `.input` or `.async`, or add a rule'],
    }),
  },
  DD0004: {
    title: 'a construct without a faithful translation',
    remedy: 'Use the alternative that the message gives.',
    render: ({ what, why, instead }) => ({
      message: `${what} cannot be imported`,
      notes: [{ message: why }],
      help: [instead],
    }),
  },
  DD0005: {
    title: 'a pipeline that is no function of each fact',
    remedy: 'Replace the pipeline in the wiring file.',
    render: ({ name, impurity, form }) => ({
      message: `\`${name}\` cannot be imported: its pipeline ${effects[impurity]}`,
      notes: [{ message: 'a tick depends only on its messages, its timers and stored facts' }],
      help: [alternatives[impurity], `then replace the pipeline in the wiring file, with ${form}`],
    }),
  },
  DD0010: {
    title: 'a malformed wiring file',
    remedy: 'Correct the entry of the wiring file that the message names.',
    render: ({ problem, help }) => ({ message: problem, help }),
  },
  DD0011: {
    title: 'an unknown name in the wiring file',
    remedy: 'Use one of the listed names, or remove the entry.',
    render: ({ kind, name, known }) => ({
      message: `there is no ${kind} \`${name}\``,
      help: [
        ...didYouMean(name, known),
        known.length === 0 ? 'remove this entry' : `expected one of: ${known.join(', ')}`,
      ],
    }),
  },
  DD0012: {
    title: 'something that the wiring file must say',
    remedy: 'Add the entry that the message shows.',
    render: ({ what, help }) => ({ message: `the wiring file does not say ${what}`, help: [help] }),
  },
  DD0020: {
    title: 'a rule that may send in every tick',
    remedy: 'Set `resend` of the role in the wiring file to a period in ms, or to `never`.',
    severity: 'warning',
    render: ({ name, role, timer }) => ({
      message: `this rule may hold without input, and would then send \`${name}\` in every tick`,
      notes: [
        {
          message: `the import sends when the body becomes true, and again on the timer \`${timer}\``,
        },
      ],
      help: [`set \`resend\` of \`${role}\` in the wiring file to a period in ms, or to \`never\``],
    }),
  },
  DD0021: {
    title: 'numbers that follow another order',
    remedy: 'Check that the program needs only distinct numbers from `index()`.',
    severity: 'warning',
    render: () => ({
      message: '`index()` now numbers the facts of a tick by value, not by arrival',
      help: ['check that the program needs only distinct numbers from 0'],
    }),
  },
  DD0022: {
    title: 'a replaced pipeline',
    remedy: 'Check that the program does not rely on the effect of the original pipeline.',
    severity: 'warning',
    render: ({ name, impurity }) => ({
      message: `the pipeline of \`${name}\` ${effects[impurity]}, and its replacement does not`,
    }),
  },
  DD0023: {
    title: 'a rule that needs two timers at once',
    remedy: 'Give both inputs the same period in the wiring file.',
    severity: 'warning',
    render: ({ timers }) => ({
      message: `this rule needs ${timers.map((name) => `\`${name}\``).join(' and ')} in the same tick`,
      notes: [{ message: 'timers are not synchronized, so it will almost never hold' }],
      help: ['give these inputs the same period in the wiring file; they then share one timer'],
    }),
  },
  DD0025: {
    title: 'a remainder that may have another sign',
    remedy: 'Check that the left side of `%` is never negative.',
    severity: 'warning',
    render: () => ({
      message: '`%` of a negative difference is negative in Rust, and is not here',
      help: ['check that the difference is never negative'],
    }),
  },
  DD0026: {
    title: 'a cycle that may never settle',
    remedy: 'Add a timer or a message to a rule of the cycle that keeps changing.',
    severity: 'warning',
    render: ({ name }) => ({
      message: `the facts of \`${name}\` may come and go forever without input`,
      notes: [
        { message: 'a node ticks until nothing changes, so it would never take input again' },
      ],
      help: ['add a timer or a message to a rule of the cycle, or persist its relations'],
    }),
  },
  DD0024: {
    title: 'a program without a role',
    remedy: 'Add a role with this file to the wiring file.',
    severity: 'warning',
    render: () => ({
      message: 'no role of the wiring file runs this program, so it is left out',
      help: ['add a role with this `file`'],
    }),
  },
});

/** Creates a diagnostic that points at a place in the program or in the wiring file. */
export function report<Code extends keyof Table>(
  code: Code,
  origin: Origin | undefined,
  parameters: Table[Code],
): Diagnostic {
  const diagnostic = dedalusMessages.report(code, undefined, parameters);
  return origin === undefined ? diagnostic : located(diagnostic, origin);
}
