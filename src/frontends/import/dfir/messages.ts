/** The diagnostics of `import --format dfir`. */

import { type Diagnostic, defineMessages, type Messages } from '../../../base/diagnostic.ts';
import { located, type Origin } from '../importer.ts';

type Reason = { readonly what: string; readonly why: string; readonly instead: string };
type Remark = { readonly message: string; readonly help: string };

type Table = {
  DF0001: Remark;
  DF0002: Reason;
  DF0003: Remark;
  DF0004: Remark;
  DF0005: Remark;
};

export const dfirMessages: Messages<Table> = defineMessages<Table>()({
  DF0001: {
    title: 'the Rust or DFIR source is malformed',
    remedy: 'Correct the source at the marked place.',
    render: remark,
  },
  DF0002: {
    title: 'a construct has no faithful translation',
    remedy: 'Use the alternative that the message gives.',
    render: ({ what, why, instead }) => ({
      message: `${what} cannot be imported`,
      notes: [{ message: why }],
      help: [instead],
    }),
  },
  DF0003: {
    title: 'the wiring file of a DFIR program is invalid',
    remedy: 'Correct the entry of the wiring file that the message names.',
    render: remark,
  },
  DF0004: {
    title: 'the import assumed something',
    remedy: 'Check the assumption, and override it in the wiring file if it is wrong.',
    severity: 'warning',
    render: remark,
  },
  DF0005: {
    title: 'the import differs from DFIR',
    remedy: 'Check that the program does not rely on the difference.',
    severity: 'warning',
    render: remark,
  },
});

export const NO_PRINTING = 'printing is left out';
export const NO_OVERFLOW = 'integers of 32 bits or fewer do not overflow';
export const PANICS = 'an item that would panic here is discarded';

function remark({ message, help }: Remark): { message: string; help: string[] } {
  return { message, help: [help] };
}

/** Abandons the translation of one construct. The importer catches it and reports it. */
export class Refusal extends Error {
  readonly diagnostic: Diagnostic;
  /** True if the value differs from run to run, so that no constant can stand for it. */
  readonly varies: boolean;

  constructor(diagnostic: Diagnostic, { varies = false }: { varies?: boolean } = {}) {
    super(diagnostic.message);
    this.diagnostic = diagnostic;
    this.varies = varies;
  }
}

export function malformed(at: Origin, message: string, help: string): never {
  throw new Refusal(located(dfirMessages.report('DF0001', undefined, { message, help }), at));
}

export function refusal(at: Origin, what: string, why: string, instead: string): Diagnostic {
  return located(dfirMessages.report('DF0002', undefined, { what, why, instead }), at);
}

export function refuse(at: Origin, what: string, why: string, instead: string): never {
  throw new Refusal(refusal(at, what, why, instead));
}

/** Refuses Rust that may well have a translation, but is outside the subset that is read. */
export function unsupported(at: Origin, what: string): never {
  refuse(
    at,
    what,
    'it is outside the subset of Rust that the importer reads (docs/reference/importing.md#dfir)',
    'write it with patterns, comparisons and arithmetic, or leave it out and add a `function` to the imported program',
  );
}

export function assumption(at: Origin, message: string, help: string): Diagnostic {
  return located(dfirMessages.report('DF0004', undefined, { message, help }), at);
}

export function difference(at: Origin, message: string, help: string): Diagnostic {
  return located(dfirMessages.report('DF0005', undefined, { message, help }), at);
}
