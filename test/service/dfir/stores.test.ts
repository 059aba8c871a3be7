/** Both engines do the same in every tick of the shipped stores and of their plans. */

import { test } from 'vitest';
import { shippedServiceNames } from '../../support/protocols.ts';
import { integration } from '../../support/tiers.ts';
import { agreementProtocols, expectEnginesToAgree, seed } from './support/protocols.ts';

const stores = shippedServiceNames().filter((name) => !agreementProtocols.includes(name));

test.for(stores)(`%s and its plan (seed ${seed})`, integration, (name) =>
  expectEnginesToAgree(name),
);
