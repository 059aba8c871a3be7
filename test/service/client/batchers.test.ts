/** Each process keeps to one batcher, and processes with distant ids use different ones. */

import { expect, test } from 'vitest';
import { describeService } from '../../../src/service/client/describe.ts';
import { firstMemberOf, isSpread } from '../../../src/service/client/service.ts';
import { designed, loadService } from '../../support/services.ts';

test('the gateways of one identity share a batcher, and another identity takes the next', () => {
  const { program, types } = designed(loadService('accounts'), {
    bank: { isBatched: true, hasGroups: false, keys: null },
  });
  const { requests } = describeService(program, types);
  expect(requests.length).toBeGreaterThan(0);
  for (const request of requests) {
    expect([request.toAny, isSpread(request)]).toEqual([true, false]);
    expect([2048, 2389, 2730, 3072].map((id) => firstMemberOf(request, id))).toEqual([0, 0, 0, 1]);
  }
});

test('without batchers, every process starts at member 0', () => {
  const { program, types } = loadService('accounts');
  const { requests } = describeService(program, types);
  expect(new Set(requests.map((request) => firstMemberOf(request, 3072)))).toEqual(new Set([0]));
});
