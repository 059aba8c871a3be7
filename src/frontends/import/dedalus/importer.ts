/**
 * Imports the Dedalus dialect of Hydroflow's `datalog!` macro
 * (docs/reference/importing.md#dedalus).
 */

import { andThen, err, map } from '../../../base/result.ts';
import { textAt } from '../../../base/source.ts';
import type { Importer } from '../importer.ts';
import { draftWiring } from './draft.ts';
import { report } from './messages.ts';
import { programsIn } from './rust.ts';
import { translateProgram } from './translate.ts';
import { readWiring } from './wiring.ts';

export const dedalusImporter: Importer = {
  extensions: ['.rs', '.ded', '.dl'],
  translate: async ({ files, wiring }) => {
    const programs = files.flatMap(programsIn);
    if (programs.every(({ source, span }) => textAt(source, span).trim() === ''))
      return err([report('DD0002', undefined, { files: files.map(({ name }) => name) })]);
    if (wiring === undefined)
      return map(draftWiring(programs), (text) => ({ kind: 'draft', text }));
    return andThen(readWiring(wiring), (read) => translateProgram(programs, read));
  },
};
