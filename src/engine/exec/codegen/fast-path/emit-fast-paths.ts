/**
 * Emits `runFastPath(inputs, from)`, the loop that dispatches consecutive inputs to their fast-path
 * functions (fast-path-writer.ts), and the bookkeeping that those functions share.
 */

import { rejectionPortsOf } from '../../../../language/ir/rejection.ts';
import { ownChannels } from '../../own-channels.ts';
import { emitIdleJoin } from '../emit-clause.ts';
import { emitOutboxSort } from '../emit-send.ts';
import { emitJoinFunction, JoinWriter } from '../join-writer.ts';
import { block, type Lines, literal, range } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { idleClauses, idleRegisters, registerConditions } from '../plan/idle-tick.ts';
import { wordCount } from '../storage/dirty-bits.ts';
import type { Table } from '../storage/table.ts';
import { DeltaPropagator, emitDrainTouched, emitMaskedWords } from './delta-propagator.ts';
import { FastPathWriter } from './fast-path-writer.ts';

export interface FastPathCode {
  /** Emits the fast-path functions. Call it after all other code except the tables. */
  readonly declared: () => Lines;
  /**
   * Emits `runFastPath`, `endFastPath`, and `resume`, which prepares a full tick that follows them.
   */
  readonly dispatcher: (tables: readonly Table[]) => Lines;
}

/** The fast-path function of one channel or timer, and the call of it. */
interface InputHandler {
  /** The name of the channel or timer. */
  readonly name: string;
  readonly text: Lines;
  readonly call: string;
}

const noFastPaths: FastPathCode = {
  declared: () => [],
  dispatcher: () => [
    'function runFastPath() {}',
    'function endFastPath() { return 0; }',
    'function resume() {}',
  ],
};

/**
 * The number of idle steps after one input, as a fraction of `settleTicksMax`. Full ticks take over
 * afterwards, because only they detect a process that never settles.
 */
const idleStepShare = 1 / 16;

function emitEnd({ out }: ModuleContext): Lines {
  const forgetSenders = Array.from(out.values(), ({ id }) => `BT_${id} = -1;`).join(' ');
  return block('function endFastPath()', [
    'if (TAKEN === 0) return 0;',
    // Discard the messages of a function that bailed out. A full tick may derive them again.
    `if (OUT.length > DONE) { OUT.length = DONE; ${forgetSenders} }`,
    'if (DUPLICATES.length !== 0) DUPLICATES = [];',
    'sentLastTick(); SENT = OUT; OUT = SINCE === SENT.length ? [] : SENT.splice(SINCE); SINCE = 0;',
    'if (CUT === -1) CUT = SENT.length;',
    'OLDER = written();',
    'return TAKEN;',
  ]);
}

/**
 * Emits the fast paths of a role. They are stubs if the code measures, or if an idle tick may carry
 * more than registers.
 */
export function emitFastPaths(context: ModuleContext): FastPathCode {
  const { layout } = context.plan;
  const kept = idleRegisters(context.plan);
  if (context.measure || kept === null || mustCountSteps(context)) return noFastPaths;
  const propagator = new DeltaPropagator(context, kept);
  const handlerOf = ([name, slot]: readonly [string, number]): InputHandler => {
    const writer = new FastPathWriter(context, propagator, slot);
    const columns = range(layout.columns[slot]?.length ?? 0).map((column) => `f[${column}]`);
    return { name, text: writer.emit(), call: `${writer.name}(${columns.join(', ')})` };
  };
  const messages = Array.from(layout.channels, handlerOf);
  const timers = Array.from(layout.timers, ([name, { slot }]) => handlerOf([name, slot]));
  const idleTest = emitDerivesWhenIdle(context);
  const idleStep = idleTest.length > 0 ? new FastPathWriter(context, propagator, null).emit() : [];
  const registers = [...kept].map((slot) => {
    const table = context.join.tableOf(slot);
    return { table, all: table.probe('r', [], []).head };
  });
  const registerTables = registers.map(({ table }) => table);
  // If a register may no longer be carried, a full tick must decide.
  const conditions = registerConditions(context.plan).map(
    (slot) => `F_${context.join.tableOf(slot).id} === T`,
  );
  return {
    declared: () => [
      ...idleTest,
      ...idleStep,
      ...[...messages, ...timers].flatMap(({ text }) => text),
      ...propagator.emitFunctions(),
    ],
    dispatcher: (tables) => {
      const words = range(wordCount(tables));
      // A table of sent messages empties itself in a later tick, so it leaves no work.
      const touched = emitMaskedWords('D', words, [...context.out.values()]);
      const isTouched = `(${touched.join(' | ')}) !== 0`;
      // Registers are carried again by every tick, which does not count as pending work.
      const pendingWork = emitMaskedWords('A', words, registerTables);
      const finish = ['finishPropagation();', 'if (TICK_OPEN === false) dropUncarried();'];
      return [
        ...registers.flatMap(({ table }) =>
          block(`function untouch_${table.id}()`, emitDrainTouched(table, [])),
        ),
        ...block('function resume()', [
          ...registers.map(({ table, all }) => `${all} if (r.q === 1) touch_${table.id}(r);`),
        ]),
        ...block('function commitTick()', [
          ...emitOutboxSort(context),
          'T += 1; CHANGED = false; COMMITTED = true;',
          'LAST_SENT = null; BEFORE = SINCE; SINCE = OUT.length;',
          'if (DUPLICATES.length !== 0) { LAST_SENT = sentLastTick().concat(DUPLICATES); DUPLICATES = []; }',
        ]),
        ...block('function finishPropagation()', propagator.emitFinish(words, conditions)),
        ...block('function dropUncarried()', propagator.emitDrops()),
        ...emitDispatch(messages, timers),
        // V8 does not know that the flags are booleans, and `=== true` is cheaper than a truthiness
        // test.
        ...block('function runFastPath(inputs, from, own, end)', [
          'TAKEN = 0;',
          `if (FIRST || (${pendingWork.join(' | ')}) !== 0) return;`,
          ...block('if (RAN)', [
            'begin(); RAN = false;',
            ...registers.map(({ table }) => `untouch_${table.id}();`),
            ...(idleTest.length > 0 ? ['if (derivesWhenIdle()) return;'] : []),
          ]),
          'else { T += 1; OUT = []; SINCE = 0; }',
          'CUT = -1;',
          ...block('for (let at = from, seen = 0; take(inputs[at]) === true; )', [
            'TAKEN = ++at - from;',
            ...emitMarkWrite(context),
            ...(idleTest.length > 0
              ? emitFinishWithIdleSteps(context, registerTables)
              : block(`if (${[isTouched, ...conditions].join(' || ')})`, finish)),
            ...emitOutboxSort(context),
            'COMMITTED = false; DONE = OUT.length;',
            'if (TICK_OPEN === true) return;',
            ...emitOwnMessages(context),
            'if (at === end || at === inputs.length) return;',
            'T += 1; SINCE = DONE;',
          ]),
        ]),
        ...emitEnd(context),
      ];
    },
  };
}

/**
 * The fast path updates maintained joins without a limit. A replica must not use it for those of a
 * command, which another replica may execute in a full tick, and reject.
 */
function mustCountSteps({ plan, limits }: ModuleContext): boolean {
  const ports = limits.onFault === 'reject' ? rejectionPortsOf(plan.role) : null;
  const maintained = plan.clauses.filter(
    ({ clause, strategy }) =>
      strategy !== 'event' && ports?.clauses.some(({ id }) => id === clause.id),
  );
  return maintained.some(
    ({ goals }) => goals.filter((goal) => goal.kind === 'match' && goal.args.length > 0).length > 1,
  );
}

/** Emits the statement that appends the new messages of the process to itself to its inputs. */
function emitOwnMessages({ plan }: ModuleContext): Lines {
  const tests = ownChannels(plan.program, plan.role).map((name) => `channel === ${literal(name)}`);
  if (tests.length === 0) return [];
  return block('for (; own !== null && seen < DONE; seen++)', [
    'const { channel, destination, fact } = OUT[seen];',
    `if (destination === ME && (${tests.join(' || ')})) own.push({ kind: 'message', channel, fact });`,
  ]);
}

/** Emits the statement that records how many messages precede the first disk write of a run. */
function emitMarkWrite({ plan }: ModuleContext): Lines {
  return plan.layout.stable.size > 0 ? ['if (WROTE === true && CUT === -1) CUT = SINCE;'] : [];
}

/** Emits the end of one input: idle steps run for as long as a transient clause fires. */
function emitFinishWithIdleSteps(context: ModuleContext, registers: readonly Table[]): Lines {
  const isMoved = registers.map(({ id }) => `F_${id} === T`).join(' || ') || 'false';
  const stepsMax = Math.floor(Math.min(context.limits.settleTicksMax * idleStepShare, 2 ** 20));
  return [
    'finishPropagation();',
    ...block(`for (let left = ${stepsMax}; TICK_OPEN === false; left--)`, [
      'if (derivesWhenIdle() === false) { dropUncarried(); break; }',
      // A failed step must leave the tick open, and it may fail by throwing.
      'TICK_OPEN = true; COMMITTED = false; DONE = OUT.length;',
      'if (left <= 0 || DONE !== SINCE) break;',
      'if (idleStep() === false) return;',
      ...emitMarkWrite(context),
      // Otherwise the next step might derive the same facts for ever.
      `if (!(${isMoved})) left = 0;`,
      'finishPropagation();',
    ]),
  ];
}

/** Emits `take(input)`, which dispatches one input and returns whether the fast path handled it. */
function emitDispatch(messages: readonly InputHandler[], timers: readonly InputHandler[]): Lines {
  const cases = (texts: readonly InputHandler[]): Lines => [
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

/**
 * Emits `derivesWhenIdle()`, which tests whether a transient clause fires on the stored state
 * alone.
 */
function emitDerivesWhenIdle(context: ModuleContext): Lines {
  // A full tick decides whether a failed operation is a fault.
  const join = { ...context.join, onFailure: 'return true;' };
  const found = ({ goals }: ClausePlan): Lines =>
    emitIdleJoin(context, new JoinWriter(join), goals, ['return true;']);
  const clauses = idleClauses(context.plan, 'now');
  if (clauses.length === 0) return [];
  return emitJoinFunction('derivesWhenIdle', '', context.join, [
    ...clauses.flatMap(found),
    'return false;',
  ]);
}
