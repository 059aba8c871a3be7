/** Locates the programs that `.ci/install-tools` unpacks. */

import { homedir } from 'node:os';
import { join } from 'node:path';

const { COMPART_TOOLS } = process.env;

/** The folder of the programs. Its `bin` is on the PATH of every test. */
export const toolsFolder: string = COMPART_TOOLS ?? join(homedir(), '.cache/compart/tools');
