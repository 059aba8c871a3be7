/** Roles with constructs that the expansion must take care of also compile to a group. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { programOf } from '../../../src/service/manage/release-program.ts';
import { filesUnder, root } from '../../support/files.ts';
import { checkedOf, readImport } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { managed } from './support/programs.ts';

test.each(filesUnder('test/cases/replication', ['.ir']))(
  '%s loads as a group',
  soak,
  async (name) => {
    const checked = checkedOf(
      { name, text: readFileSync(join(root, name), 'utf8') },
      { readImport },
    );
    const target = await managed({ texts: { running: checked, original: checked } });
    expect(() => programOf(target.release, 0)).not.toThrow();
  },
);
