/** The interface between the `import` command and the importer of each dialect (ADR 38). */

import type { Diagnostic } from '../../base/diagnostic.ts';
import type { Result } from '../../base/result.ts';
import type { Source, Span } from '../../base/source.ts';

/** A place in one of the input files. */
export interface Origin {
  readonly source: Source;
  readonly span: Span;
}

/** One or more lines of `.ir` text, and the place that they were translated from. */
export interface Fragment {
  readonly text: string;
  readonly origin?: Origin | undefined;
}

export interface ImportInput {
  /** The files of the program: at least one. */
  readonly files: readonly Source[];
  /** The wiring file, if there is one. */
  readonly wiring: Source | undefined;
  /** Reads the file `name` in the folder of `file`, if there is one. */
  readonly readBeside?: (file: Source, name: string) => Source | undefined;
}

/** A program in any layout. `warnings` name everything that was left out or assumed. */
export interface Translation {
  readonly kind: 'translation';
  readonly fragments: readonly Fragment[];
  readonly warnings: readonly Diagnostic[];
}

/** The text of a wiring file for the user to complete, because the program needs one. */
export interface Draft {
  readonly kind: 'draft';
  readonly text: string;
}

export interface Importer {
  /** The endings of the files that are read from a folder, such as `.rs`. */
  readonly extensions: readonly string[];
  /**
   * Translates a program, or returns the errors. Each diagnostic with a span has its `source`; see
   * `located`. The result is a draft only if the input has no wiring file.
   */
  readonly translate: (
    input: ImportInput,
  ) => Promise<Result<Translation | Draft, readonly Diagnostic[]>>;
}

/** Points a diagnostic at a place in an input file. */
export function located(diagnostic: Diagnostic, { source, span }: Origin): Diagnostic {
  return { ...diagnostic, source, span };
}
