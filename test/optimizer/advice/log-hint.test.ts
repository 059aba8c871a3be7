/** Which first drafts are told to become a log. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { componentOfRole } from '../../../src/language/analysis/component.ts';
import { logHint } from '../../../src/optimizer/advice/log-hint.ts';
import { root } from '../../support/files.ts';
import { programOf } from '../../support/protocols.ts';

function hintFor(name: string, role: string): string | null {
  const text = readFileSync(join(root, 'test/data/programs/drafts', name), 'utf8');
  return logHint(componentOfRole(programOf({ name, text }), role));
}

test('a protocol may look inside its commands once it has ordered them', () => {
  expect(hintFor('viewstamped.ir', 'replica')).toContain('Declare its protocol as a `log`');
});

test('a protocol whose members store by the key of a request keeps no log', () => {
  expect(hintFor('abd.ir', 'coordinator')).toBeNull();
  expect(hintFor('craq.ir', 'node')).toBeNull();
});
