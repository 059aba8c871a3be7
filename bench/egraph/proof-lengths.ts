/**
 * Compares plain and shortened proofs with those of egg 0.11, on the goals of egg's test suites.
 * Length is measured by `proofLength`, which counts the steps of the flattened proof as egg's own
 * tests do. It needs cargo.
 *
 *     npx tsx bench/egraph/proof-lengths.ts          the small goals
 *     npx tsx bench/egraph/proof-lengths.ts large    two goals that take egg minutes
 */
import { checkProof } from '../../src/egraph/explain/check-proof.ts';
import { proofLength } from '../../src/egraph/explain/proof.ts';
import {
  goalProofs,
  type Language,
  languages,
  provedGraph,
} from '../../test/egraph/support/goal-proofs.ts';
import * as goals from '../../test/egraph/support/goals.ts';
import { headerLines, tableLine } from '../markdown-table.ts';
import { goalLines, runEggProgram } from './egg-program.ts';

/** The CPU time limit for egg, per goal. */
const secondsMax = 300;

type Goal = readonly [Language, goals.GoalText];

const small: readonly Goal[] = [
  ...goals.mathGoals.map((goal) => ['math', goal] as const),
  ...goals.lambdaGoals.map((goal) => ['lambda', goal] as const),
];
const large: readonly Goal[] = [
  ['lambda', goals.lambdaFibonacci],
  ['lambda', goals.lambdaRepeat],
];

/** The plain and short length for each goal pattern, or none if egg fails. */
function eggLengths([language, goal]: Goal): readonly (readonly [number, number])[] {
  const lines = ['lengths on', ...goalLines(language, goal, true)];
  try {
    const { lengths } = runEggProgram(lines, secondsMax) as {
      readonly lengths: readonly (readonly [number, number])[];
    };
    return lengths;
  } catch {
    return [];
  }
}

function ourLengths([language, goal]: Goal): readonly (readonly number[])[] {
  const egraph = provedGraph(language, goal);
  const { rules } = languages[language];
  const own = new Map(rules.map(({ name }) => [name, () => true]));
  return (['plain', 'short'] as const).map((length) =>
    goalProofs(egraph, goal, { length }).map((proof) => {
      const checked = checkProof(proof, rules, { given: () => true, custom: own });
      if (checked.kind === 'err') throw new Error(checked.error.message);
      return proofLength(proof);
    }),
  );
}

console.log(headerLines(['goal', 'egg: plain', 'short', 'here: plain', 'short']));
for (const each of process.argv[2] === 'large' ? large : small) {
  const [, goal] = each;
  if (!goal.holds) continue;
  const egg = eggLengths(each);
  const [plain = [], short = []] = ourLengths(each);
  for (const [index, length] of plain.entries()) {
    const [eggPlain = '-', eggShort = '-'] = egg[index] ?? [];
    console.log(tableLine([goal.name, eggPlain, eggShort, length, short[index] ?? '-']));
  }
}
