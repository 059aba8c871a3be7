/** Both engines do the same in every tick of the agreement protocols and of their plans. */

import { test } from 'vitest';
import { catalogReads, designed, loadService } from '../../support/services.ts';
import { integration } from '../../support/tiers.ts';
import {
  agreementProtocols,
  expectEnginesToAgree,
  expectSameTicks,
  seed,
} from './support/protocols.ts';

test.for(agreementProtocols)(`%s and its plan (seed ${seed})`, integration, (name) =>
  expectEnginesToAgree(name),
);

test(`a log with markers (seed ${seed})`, integration, () => {
  const design = {
    catalog: { isBatched: true, hasGroups: false, keys: null, reads: catalogReads },
  };
  return expectSameTicks('catalog', [designed(loadService('catalog'), design).program]);
});
