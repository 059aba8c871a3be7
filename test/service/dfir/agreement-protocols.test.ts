/** Both engines do the same in every tick of the agreement protocols and of their plans. */

import { test } from 'vitest';
import { integration } from '../../support/tiers.ts';
import { agreementProtocols, expectEnginesToAgree, seed } from './support/protocols.ts';

test.for(agreementProtocols)(`%s and its plan (seed ${seed})`, integration, (name) =>
  expectEnginesToAgree(name),
);
