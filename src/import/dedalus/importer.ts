/** Imports the Dedalus dialect of Hydroflow's `datalog!` macro. */

import { err } from '../../base/result.ts';
import type { Importer } from '../importer.ts';

export const dedalusImporter: Importer = {
  extensions: ['.rs', '.ded', '.dl'],
  translate: async () => err([]),
};
