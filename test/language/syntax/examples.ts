/** Small programs that together use the constructs of docs/reference/language.md. */

import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Source } from '../../../src/base/source.ts';
import { filesUnder, root } from '../../support/files.ts';

export const examples: readonly Source[] = filesUnder('test/language/syntax/examples', ['.ir']).map(
  (path) => ({ name: basename(path), text: readFileSync(join(root, path), 'utf8') }),
);
