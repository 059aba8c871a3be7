/** The checker rejects wrong steps of the rules that generate barrier rounds and batch streams. */
import { afterAll, expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { parseWitness } from '../../../src/proof/certify/witness.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { applyChanges, type Change } from '../../rules/broken-plans/plan.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { harmfulMutants } from './support/mutants.ts';
import {
  beating,
  collectsGarbage,
  delayedAlarms,
  example,
  follower,
  gathering,
  keyed,
  names,
  partial,
  sealing,
  stepOn,
  upstream,
} from './support/protocol-programs.ts';
import { certify } from './support/steps.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

/** A wrong step: edits of the text after it, and of the JSON of its witness. */
interface Forgery {
  readonly what: string;
  readonly rule: string;
  readonly original?: string;
  readonly text?: readonly Change[];
  readonly witness?: readonly Change[];
}

const adding = (clauses: string): Change => [/role \w+ of server.*\n/, `$&  ${clauses}\n`];
const restless = 'relation flip()  flip() :+ !flip()';

const forgeries: readonly Forgery[] = [
  {
    what: 'a second buffer of an input that stays empty',
    rule: partial,
    text: [
      adding('relation never(c: client, k: int, n: int)  never(c, k, n) :- put(c, k, n), k < k'),
      ['done@c(k, n) :~ putNow', 'done@c(k, n) :~ never'],
    ],
    witness: [['"gates":[', '$&{"of":"put","now":"never","held":"putHeld"},']],
  },
  {
    what: 'an empty relation in place of a timer',
    rule: follower,
    original: beating,
    text: [['timer beat every 9', 'relation beat()  beat() :- put(_, k, _), k < k']],
  },
  {
    what: 'a relation that never settles, named as a buffer of outputs',
    rule: upstream,
    text: [adding(restless)],
    witness: [['"held":[', '$&{"of":"nothing","copy":"flip"},']],
  },
  {
    what: 'two buffers of outputs that pass their messages back and forth',
    rule: upstream,
    text: [
      [
        /toldHeld\(b, to, y1\) :\+ .*/,
        `relation spare(batch: int, to: client, x: int)
        spare(b, to, y1) :+ toldHeld(b, to, y1), !alarmClosed(b)
        toldHeld(b, to, y1) :+ spare(b, to, y1), !alarmClosed(b)
        told@to(y1) :~ spare(b, to, y1), alarmClosed(b)`,
      ],
    ],
    witness: [['"held":[', '$&{"of":"told","copy":"spare"},']],
  },
  {
    what: 'a relation that never settles, under the name of a crossing',
    rule: upstream,
    text: [adding('relation alarm(x: int)  alarm(0) :+ !alarm(0)')],
  },
  {
    what: 'an overflow in a relation that is named as a counter',
    rule: partial,
    text: [adding('relation more(n: int)  more(n + 1) :- putNow(_, _, n)')],
    witness: [['"serverShareTick"', '"putNow"']],
  },
  {
    what: 'batch numbers that overflow after three batches',
    rule: follower,
    text: [['Opens(b + 1)', 'Opens(b + 4000000000000000)']],
  },
  {
    what: 'a sum that may overflow',
    rule: partial,
    text: [adding('relation all(n: int)  all(sum<n>) :- putNow(_, _, n)')],
  },
  {
    what: 'a route that divides by zero',
    rule: partial,
    text: [['by (part)', 'by (if 1 / part == 0 then part else part)']],
  },
  {
    what: 'a batch that needs a message, although a delay has caused it',
    rule: upstream,
    original: delayedAlarms,
    text: [[/alarmCrosses\(\) :- .*/, '$&, put(_, _, _)  $&, get(_, _)  $&, alarmTaken(_)']],
  },
  {
    what: 'a witness that denies garbage collection',
    rule: partial,
    original: collectsGarbage,
    witness: [['"recoveryTicks":1', '"recoveryTicks":0']],
  },
  { what: 'a witness with another key', rule: partial, witness: [['"cell":[0]', '"cell":[]']] },
  {
    what: 'a witness without the seeds',
    rule: partial,
    witness: [[/,\{"kind":"seed".*?\}/, '']],
  },
  {
    what: 'a witness without the barrier',
    rule: keyed,
    witness: [[/"barrier":.*"stream"/, '"barrier":null,"stream"']],
  },
  {
    what: 'a witness without the acknowledgements',
    rule: upstream,
    witness: [[/"acknowledgements":.*\]\}/, '"acknowledgements":null']],
  },
  {
    what: 'a witness that takes a relation with columns for a flag',
    rule: sealing,
    witness: [['"takes":"serverTakes"', '"takes":"serverUnlocked"']],
  },
  {
    what: 'a gathered sum without its filter',
    rule: sealing,
    original: gathering,
    text: [[/(weightTotal\(j, sum.*?),\s+x > 0/s, '$1']],
  },
  {
    what: 'the absence of a sum before all shares have arrived',
    rule: sealing,
    original: gathering,
    text: [[/(level@c\(0\) :~.*?),\s+serverEnds\(\)/s, '$1']],
  },
  {
    what: 'a witness with a name that the plan lacks',
    rule: sealing,
    witness: [['"total":"sizeTotal"', '"total":"missing"']],
  },
];

for (const [index, { what, rule, original, text = [], witness = [] }] of forgeries.entries()) {
  test(`${what} is not certified`, soakUnless(index === 0), async () => {
    const step = await stepOn(rule, original ?? example(rule), solver);
    const parsed = parseWitness(JSON.parse(applyChanges(JSON.stringify(step.witness), witness)));
    const forged = {
      ...step,
      witness: defined(parsed.kind === 'ok' ? parsed.value : null, 'valid'),
    };
    const edited = applyChanges(printProgram(step.after), text);
    expect((await certify(forged, solver, edited)).status).not.toBe('certified');
  });
}

test.each(harmfulMutants.filter(({ rule }) => names.includes(rule)))(
  'the checker alone rejects the $kind mutant of $rule: $what',
  soak,
  async ({ check }) => {
    expect(await check(solver)).not.toBe('certified');
  },
);
