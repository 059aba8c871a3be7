/** Diagnostics that the library and the command line share. The rest of CF00xx is in `src/tools/cli`. */

import { defineMessages, type Messages } from '../../base/diagnostic.ts';
import { quotedList } from '../../base/quoted.ts';

type ApiMessages = {
  readonly CF0008: { readonly file: string; readonly problem: string };
  readonly CF0013: { readonly machines: number; readonly max: number };
  /** `stubs` holds one line of JavaScript per missing function. */
  readonly CF0017: { readonly names: readonly string[]; readonly stubs: readonly string[] };
  readonly CF0065: { readonly name: string };
  readonly CF0100: { readonly path: string };
};

export const apiMessages: Messages<ApiMessages> = defineMessages<ApiMessages>()({
  CF0008: {
    title: 'a module of functions that cannot be used',
    remedy: 'Export each function under the name that the program declares.',
    render: ({ file, problem }) => ({
      message: `cannot import functions from ${file}: ${problem}`,
      help: ['export each function under the name that the program declares'],
    }),
  },
  CF0013: {
    title: 'a program with too many machines to simulate',
    remedy: 'Choose smaller parameters with `--set`.',
    render: ({ machines, max }) => ({
      message: `the program needs ${machines} machines, but at most ${max} can be simulated`,
      help: ['choose smaller parameters with `--set name=value`'],
    }),
  },
  CF0017: {
    title: 'extern functions without an implementation',
    remedy: 'Pass a module that exports them with `--functions`.',
    render: ({ names, stubs }) => ({
      message: `no implementation was given for extern ${quotedList(names)}`,
      help: ['pass a module with `--functions FILE.mjs` that exports:', ...stubs],
    }),
  },
  CF0065: {
    title: 'a client id that is kept as if it named a caller',
    remedy: 'Add the column `caller: string` to the requests, and keep that.',
    severity: 'warning',
    render: ({ name }) => ({
      message: `\`${name}\` takes a client id for a caller, but each call only borrows one from a pool`,
      help: [
        'add the column `caller: string` to the requests, and keep that; the gateway fills it',
      ],
    }),
  },
  CF0100: {
    title: 'a template that differs from the shipped one',
    remedy: 'Remove or rename the copy. For a plan, optimize the program again.',
    render: ({ path }) => ({
      message: `\`${path}\` would replace a template of the compiler, which certificates trust`,
      label: 'the shipped template differs here',
      help: ['remove or rename this copy; if it is part of a plan, optimize the program again'],
    }),
  },
});
