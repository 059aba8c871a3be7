/** `react(input)` of a module: the reactions to single messages (reaction.ts) and what they have in common. */

import { clauseFunction, JoinWriter } from '../join-text.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { orderText } from '../send-text.ts';
import { wordCount } from '../storage/dirty-text.ts';
import type { Table } from '../storage/table.ts';
import { block, type Lines, literal, range } from '../text.ts';
import { clausesAtRest, conditionsAtRest, registersAtRest } from './at-rest.ts';
import { atRestText, eachOnce } from './calm-text.ts';
import { Followers, maskedWords } from './followers.ts';
import { Reaction } from './reaction.ts';

export interface ReactionsText {
  /** Written once all other texts but those of tables are. */
  readonly declared: () => Lines;
  /** `react` itself, for all tables of the module, and `resume`, for a whole tick that comes after it. */
  readonly react: (tables: readonly Table[]) => Lines;
}

/** The function for one kind of input, and how it is called. */
interface ReactionText {
  /** Of the channel or timer. */
  readonly name: string;
  readonly text: Lines;
  readonly call: string;
}

const noReactions: ReactionsText = {
  declared: () => [],
  react: () => ['function react() {}', 'function endOfRun() { return 0; }', 'function resume() {}'],
};

const endOfRun: Lines = block('function endOfRun()', [
  'if (TAKEN === 0) return 0;',
  // What was sent for an input that was refused in the end is void.
  'if (OUT.length > DONE) OUT.length = DONE;',
  'if (ALSO.length !== 0) ALSO = [];',
  'said(); SENT = OUT; OUT = SINCE === SENT.length ? [] : SENT.splice(SINCE); SINCE = 0;',
  'if (CUT === -1) CUT = SENT.length;',
  'OLDER = written();',
  'return TAKEN;',
]);

export function reactionsText(context: ModuleContext): ReactionsText {
  const { layout } = context.plan;
  const kept = registersAtRest(context.plan);
  if (context.measure || kept === null) return noReactions;
  const followers = new Followers(context, kept);
  const reactionTo = ([name, slot]: readonly [string, number]): ReactionText => {
    const reaction = new Reaction(context, followers, slot);
    const columns = range(layout.columns[slot]?.length ?? 0).map((column) => `f[${column}]`);
    return { name, text: reaction.text(), call: `${reaction.name}(${columns.join(', ')})` };
  };
  const messages = Array.from(layout.channels, reactionTo);
  const timers = Array.from(layout.timers, ([name, { slot }]) => reactionTo([name, slot]));
  const anew = passes(context);
  const registers = [...kept].map((slot) => {
    const table = context.join.tableOf(slot);
    return { table, all: table.probe('r', [], []).head };
  });
  // A register that isn't kept any more is the next tick's business.
  const conditions = conditionsAtRest(context.plan).map(
    (slot) => `F_${context.join.tableOf(slot).id} === T`,
  );
  return {
    declared: () => [
      ...anew,
      ...[...messages, ...timers].flatMap(({ text }) => text),
      ...followers.texts(),
    ],
    react: (tables) => {
      const words = range(wordCount(tables));
      const isTouched = `(${words.map((at) => `D${at}`).join(' | ')}) !== 0`;
      const reasons = [...conditions, ...(anew.length > 0 ? ['passes()'] : [])];
      // What is put anew in each tick is no work left over.
      const left = maskedWords(
        'A',
        words,
        registers.map(({ table }) => table),
      );
      return [
        ...registers.flatMap(({ table }) =>
          block(`function forget_${table.id}()`, eachOnce(table, [])),
        ),
        ...block('function resume()', [
          ...registers.map(({ table, all }) => `${all} if (r.q === 1) touch_${table.id}(r);`),
        ]),
        ...block('function turnOver()', [
          ...orderText(context),
          'T += 1; CHANGED = false; LATE = true;',
          'SAID = null; BEFORE = SINCE; SINCE = OUT.length;',
          'if (ALSO.length !== 0) { SAID = said().concat(ALSO); ALSO = []; }',
        ]),
        ...block('function rest()', followers.settled(words, reasons)),
        ...takeFunction(messages, timers),
        // The engine doesn't know that flags are booleans: to ask whether one is true costs less than whether it counts as true.
        ...block('function react(inputs, from)', [
          'TAKEN = 0;',
          `if (FIRST || (${left.join(' | ')}) !== 0) return;`,
          ...block('if (RAN)', [
            'begin(); RAN = false;',
            ...registers.map(({ table }) => `forget_${table.id}();`),
            ...(anew.length > 0 ? ['if (passes()) return;'] : []),
          ]),
          'else { T += 1; OUT = []; SINCE = 0; }',
          'CUT = -1;',
          ...block('for (let at = from, end = inputs.length; take(inputs[at]) === true; )', [
            'TAKEN = ++at - from;',
            ...(layout.stable.size > 0 ? ['if (WROTE === true && CUT === -1) CUT = SINCE;'] : []),
            reasons.length > 0 ? 'rest();' : `if (${isTouched}) rest();`,
            ...orderText(context),
            'LATE = false; DONE = OUT.length;',
            'if (BEGUN === true || at === end) return;',
            'T += 1; SINCE = DONE;',
          ]),
        ]),
        ...endOfRun,
      ];
    },
  };
}

/** Takes one input. */
function takeFunction(messages: readonly ReactionText[], timers: readonly ReactionText[]): Lines {
  const cases = (texts: readonly ReactionText[]): Lines => [
    ...texts.map(({ name, call }) => `case ${literal(name)}: return ${call};`),
    'default: return false;',
  ];
  return block('function take(input)', [
    ...block("if (input.kind === 'message')", [
      'const f = input.fact;',
      ...block('switch (input.channel)', cases(messages)),
    ]),
    ...block('switch (input.timer)', cases(timers)),
  ]);
}

/** Whether a clause that is run in each tick finds something in the state alone. */
function passes(context: ModuleContext): Lines {
  const found = ({ goals }: ClausePlan): Lines =>
    atRestText(context, new JoinWriter(context.join), goals, ['return true;']);
  const clauses = clausesAtRest(context.plan, 'now');
  if (clauses.length === 0) return [];
  return clauseFunction('passes', '', context.join, [...clauses.flatMap(found), 'return false;']);
}
