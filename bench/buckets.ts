/**
 * Measures what buckets cost a group that is not being changed, by the method of `optimize bench`. One
 * group of a plan runs as the plan has it, and as a managed deployment has it. The directory and the
 * routing in clients are not included.
 *
 *     npx tsx bench/buckets.ts PLAN [--rounds 12] [--seconds 3] [--warmup 25]
 */

import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { at } from '../src/base/assert.ts';
import { bucketCount } from '../src/language/ir/buckets.ts';
import { withParameters } from '../src/language/ir/constant.ts';
import { changeRole } from '../src/language/ir/edit.ts';
import { int } from '../src/language/ir/expression.ts';
import { programOf } from '../src/service/manage/release.ts';
import { loadPlan } from '../src/tools/api/load.ts';
import { managed } from '../test/service/manage/support/programs.ts';
import { compareSides, recordComparison } from './side-by-side.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '12' },
    seconds: { type: 'string', default: '3' },
    warmup: { type: 'string', default: '25' },
  },
});
const file = at(positionals, 0);
const plan = loadPlan(JSON.parse(readFileSync(file, 'utf8')), file);
if (plan.kind === 'err') throw new Error(`${file} is no plan`);
const { program } = plan.value;
const fixed = withParameters(
  program,
  Object.fromEntries(program.roles.flatMap(({ groups }) => (groups ? [[groups, 1]] : []))),
);
const { release } = await managed(plan.value);
const owned = Array.from({ length: bucketCount }, (_, bucket) => ({
  relation: 'owns',
  args: [int(bucket)],
}));
const group = changeRole(programOf(release, 0), at(release.roles, 0).name, (role) => ({
  ...role,
  initial: [...role.initial, ...owned],
}));
const comparison = await compareSides(fixed, { fixed: {}, managed: {} }, values, {
  managed: { ...fixed, ...group },
});
recordComparison('buckets', { reference: 'fixed group', subject: 'managed group' }, comparison);
