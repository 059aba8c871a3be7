/** The diagnostics of `import --from dfir`. */

import { type Diagnostic, defineMessages } from '../../base/diagnostic.ts';
import { located, type Origin } from '../importer.ts';

type Reason = { readonly what: string; readonly why: string; readonly instead: string };
type Remark = { readonly message: string; readonly help: string };

export const dfirMessages = defineMessages<{
  IM0101: Remark;
  IM0102: Reason;
  IM0103: Remark;
  IM0104: Remark;
  IM0105: Remark;
}>()({
  IM0101: { title: 'the Rust or DFIR source is malformed', render: remark },
  IM0102: {
    title: 'a construct has no faithful translation',
    render: ({ what, why, instead }) => ({
      message: `${what} cannot be imported`,
      notes: [{ message: why }],
      help: [instead],
    }),
  },
  IM0103: { title: 'the wiring file of a DFIR program is invalid', render: remark },
  IM0104: { title: 'the import assumed something', severity: 'warning', render: remark },
  IM0105: { title: 'the import differs from DFIR', severity: 'warning', render: remark },
});

function remark({ message, help }: Remark): { message: string; help: string[] } {
  return { message, help: [help] };
}

/** Abandons the translation of one construct. The importer catches it and reports it. */
export class Refusal extends Error {
  readonly diagnostic: Diagnostic;
  /** True if the value differs from run to run, so that no constant can stand for it. */
  readonly varies: boolean;

  constructor(diagnostic: Diagnostic, varies = false) {
    super(diagnostic.message);
    this.diagnostic = diagnostic;
    this.varies = varies;
  }
}

export function malformed(at: Origin, message: string, help: string): never {
  throw new Refusal(located(dfirMessages.report('IM0101', undefined, { message, help }), at));
}

export function refusal(at: Origin, what: string, why: string, instead: string): Diagnostic {
  return located(dfirMessages.report('IM0102', undefined, { what, why, instead }), at);
}

export function refuse(at: Origin, what: string, why: string, instead: string): never {
  throw new Refusal(refusal(at, what, why, instead));
}

/** Refuses Rust that may well have a translation, but is outside the subset that is read. */
export function unsupported(at: Origin, what: string): never {
  refuse(
    at,
    what,
    'it is outside the subset of Rust that the importer reads (docs/import-dfir.md)',
    'write it with patterns, comparisons and arithmetic, or leave it out and add a `function` to the imported program',
  );
}

export function assumption(at: Origin, message: string, help: string): Diagnostic {
  return located(dfirMessages.report('IM0104', undefined, { message, help }), at);
}

export function difference(at: Origin, message: string, help: string): Diagnostic {
  return located(dfirMessages.report('IM0105', undefined, { message, help }), at);
}
