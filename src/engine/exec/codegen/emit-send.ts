/**
 * Emits send clauses. A clause with an event sends in every tick in which it holds. A clause over
 * state sends only when its body becomes true, so it must know what it derived before.
 */

import { defined } from '../../../base/assert.ts';
import { variablesOf } from '../../../language/ir/expression.ts';
import type { Goal, MatchGoal } from '../goal.ts';
import { namesIn } from '../goal.ts';
import {
  type CodeSections,
  emitClause,
  emitDeltaJoins,
  emitRowsFunction,
  functionName,
} from './emit-clause.ts';
import type { JoinWriter } from './join-writer.ts';
import { block, type Lines, list, literal, range } from './js-source.ts';
import { emitSend, type ModuleContext } from './module-context.ts';
import { type ClausePlan, titleOf } from './plan/clause-plan.ts';
import { solutionsDiffer } from './plan/solutions.ts';
import type { Table } from './storage/table.ts';

/** Emits all send clauses of the role. */
export function emitSendClauses(context: ModuleContext): readonly CodeSections[] {
  const sends = context.plan.clauses.filter(({ clause }) => clause.kind === 'send');
  return sends.map((plan) => {
    const held = context.held.get(plan.index);
    if (held !== undefined && isKnownFromState(context, plan))
      return emitStatelessSend(context, plan, held);
    const text = emitClause(context, plan);
    if (held === undefined) return text;
    // Send only the inserted facts. The others were sent earlier.
    const send = emitSend(context, plan, held.columnsOf('e'), { isUnique: true });
    const fresh = `${held.eachChange('e')} if (e.n === 1) ${send}`;
    return {
      ...text,
      run: [
        ...text.run,
        held.settleCall,
        `if (${held.isChanged}) { CHANGED = true; F_${held.id} = T; AT = ${plan.index}; ${fresh} }`,
      ],
    };
  });
}

/**
 * Whether a send clause over state needs no table of sent messages, because the old state
 * determines them. Only one goal can change, so a solution cannot appear and vanish in one tick,
 * and distinct solutions send distinct messages.
 */
export function isKnownFromState({ plan: { layout } }: ModuleContext, plan: ClausePlan): boolean {
  const statics = new Set([...layout.statics, ...layout.members].map(({ slot }) => slot));
  const varying = plan.goals.filter((goal) => goal.kind === 'match' && !statics.has(goal.slot));
  return (
    plan.clause.kind === 'send' &&
    plan.strategy === 'delta' &&
    plan.head.shape === 'plain' &&
    varying.length === 1 &&
    plan.goals.every((goal) => goal.kind !== 'absent') &&
    solutionsDiffer(plan)
  );
}

/**
 * Emits a call that lists the messages that the clause derived in the last tick, or null if a table
 * stores them.
 */
export function emitHeldRows(context: ModuleContext, plan: ClausePlan): string | null {
  return isKnownFromState(context, plan) ? `${functionName(plan, 'rows')}()` : null;
}

/**
 * Emits a send for each solution that a delta inserts. `isNew` adds conditions on the head's
 * values.
 */
export function emitSendOnInsert(
  context: ModuleContext,
  plan: ClausePlan,
  writer: JoinWriter,
  isNew: (values: readonly string[]) => readonly string[] = () => [],
): Lines {
  const held = defined(context.held.get(plan.index), 'a send clause over state');
  const texts = plan.head.row.map((expression) => writer.expression(expression));
  const values = texts.map((_, at) => `d${at}`);
  const meter = context.measure ? [`METER.row(${plan.index}, sg, ${list(values)});`] : [];
  // The previous tick may have sent the message for a local fact of the fast path.
  const tests = ['sg === 1', ...isNew(values), `!(${emitWasSent(plan, values)})`];
  const send = emitSend(context, plan, values, { isUnique: true });
  return writer.text([
    `const ${texts.map((text, at) => `d${at} = ${text}`).join(', ')};`,
    ...meter,
    `CHANGED = true; F_${held.id} = T;`,
    `if (${tests.join(' && ')}) ${send}`,
  ]);
}

/** Emits the condition that the clause sent this message in the previous tick of the fast path. */
export function emitWasSent({ index }: ClausePlan, [to, ...fact]: readonly string[]): string {
  return `maySendAgain(${to}) && wasSent(sentLastTick(), CLAUSES[${index}], ${to}, ${list(fact)})`;
}

/**
 * Emits a send clause without a table of sent messages. The table `held` is used only in the first
 * tick after a load, for the messages that the loaded state had already sent.
 */
function emitStatelessSend(context: ModuleContext, plan: ClausePlan, held: Table): CodeSections {
  const isNew = (values: readonly string[]): readonly string[] => [
    `(!FIRST || ${held.seek}(${values.join(', ')}) === null)`,
  ];
  const variants = emitDeltaJoins(context, plan, (writer) =>
    emitSendOnInsert(context, plan, writer, isNew),
  );
  return {
    declared: [...titleOf(plan), ...variants.declared, ...emitRowsFunction(context, plan, 'o'), ''],
    // A loaded message that is no longer derived appears in no delta, so assume a change.
    run: [
      ...variants.run,
      `if (FIRST && N_${held.id} !== 0) { CHANGED = true; F_${held.id} = T; wipe_${held.id}(); }`,
    ],
    wipe: [],
  };
}

/**
 * Emits a send that appends directly to the outbox, as the goals to join and the code for each
 * solution. A broadcast builds its fact once and loops over the members. Returns null unless the
 * clause derives no message twice and is the only one of `sends` on its channel.
 */
export function directSend(
  context: ModuleContext,
  plan: ClausePlan,
  sends: readonly ClausePlan[],
): { readonly goals: readonly Goal[]; readonly found: (writer: JoinWriter) => Lines } | null {
  const { id, head } = plan.clause;
  const isAlone = sends.every(
    (each) => each === plan || each.clause.head.relation !== head.relation,
  );
  if (!isAlone || !solutionsDiffer(plan)) return null;
  const [destination, ...columns] = plan.head.row;
  const members = broadcastOf(context, plan);
  // Avoid `push`: once V8 has seen an outbox with another elements kind, it stops inlining the
  // call.
  const push = `OUT[OUT.length] = { channel: ${literal(head.relation)}, destination, fact, clause: ${literal(id)} };`;
  return {
    goals: plan.goals.filter((goal) => goal !== members),
    found: (writer) => {
      const fact = `const fact = ${list(columns.map((column) => writer.expression(column)))};`;
      if (members === null) {
        const to = writer.expression(defined(destination, 'a message has a destination'));
        return [`const destination = ${to};`, emitAddressCheck('destination'), fact, push];
      }
      const count = `N_${context.join.tableOf(members.slot).id}`;
      return [fact, `for (let destination = 0; destination < ${count}; destination++) ${push}`];
    },
  };
}

/** Returns the goal that enumerates a role's members if all receive the same fact, else null. */
function broadcastOf({ plan }: ModuleContext, { head, goals }: ClausePlan): MatchGoal | null {
  const [to, ...columns] = head.row;
  // The destination must be a variable that only one goal mentions, and the fact does not.
  if (to?.kind !== 'variable' || columns.flatMap(variablesOf).includes(to.name)) return null;
  const [goal, ...others] = goals.filter((each) => namesIn(each).includes(to.name));
  if (goal?.kind !== 'match' || others.length > 0) return null;
  return plan.layout.members.some(({ slot }) => slot === goal.slot) ? goal : null;
}

function emitAddressCheck(name: string): string {
  return `if (typeof ${name} !== 'number') noAddress();`;
}

/**
 * Emits the send functions of each channel. A message leaves once per tick, whichever clauses
 * derive it. `post_id` skips deduplication while a single clause sends distinct messages. `send_id`
 * fills the channel's table once a second clause sends. `B_id` is the only clause that has sent in
 * tick `BT_id`: -1 while there is none, and -2 once the table is in use.
 */
export function emitSendFunctions(context: ModuleContext): Lines {
  return Array.from(context.out).flatMap(([channel, table]) => {
    const { id, parameters } = table;
    const columns = range(table.arity - 1).map((column) => `c${column + 1}`);
    const message = `{ channel: ${literal(channel)}, destination: c0, fact, clause: CLAUSES[by] }`;
    const same = ['last !== null', ...columns.map((column, at) => `last[${at}] === ${column}`)];
    const sentColumns = ['m.destination', ...columns.map((_, at) => `m.fact[${at}]`)].join(', ');
    const address = emitAddressCheck('c0');
    return [
      `let B_${id} = -1, BT_${id} = -1, O_${id} = null;`,
      // Messages with equal columns share one array.
      ...block(`function fact_${id}(${columns.join(', ')})`, [
        `const last = O_${id};`,
        `if (${same.join(' && ')}) return last;`,
        `return (O_${id} = ${list(columns)});`,
      ]),
      // Resets the channel's first sender and its table in each tick.
      `function first_${id}() { BT_${id} = T; B_${id} = -1; if (N_${id} !== 0) end_${id}(); }`,
      ...block(`function send_${id}(by, ${parameters})`, [
        address,
        `if (BT_${id} !== T) first_${id}();`,
        ...block(`if (B_${id} !== -2)`, [
          `if (B_${id} !== -1) for (let at = SINCE; at < OUT.length; at++) { const m = OUT[at]; if (m.channel === ${literal(channel)}) put_${id}(${sentColumns}); }`,
          `B_${id} = -2;`,
        ]),
        `const before = N_${id};`,
        `put_${id}(${parameters});`,
        `if (N_${id} !== before) { const fact = fact_${id}(${columns.join(', ')}); OUT.push(${message}); }`,
        // Record the duplicate, so that its clause does not send it in the next tick.
        `else DUPLICATES.push({ channel: ${literal(channel)}, destination: c0, fact: ${list(columns)}, clause: CLAUSES[by] });`,
      ]),
      ...block(`function post_${id}(by, ${parameters})`, [
        address,
        `if (BT_${id} !== T) first_${id}();`,
        `if (B_${id} === -1) B_${id} = by;`,
        `if (B_${id} === by) { const fact = fact_${id}(${columns.join(', ')}); OUT.push(${message}); } else send_${id}(by, ${parameters});`,
      ]),
    ];
  });
}

/**
 * Emits the sort of a tick's messages on each `ordered` channel, so that their order does not
 * depend on how they were derived.
 */
export function emitOutboxSort({ plan, out }: ModuleContext): Lines {
  return plan.program.channels
    .filter(({ name, flags }) => flags.ordered && out.has(name))
    .map(({ name }) => `if (OUT.length > SINCE + 1) inOrder(OUT, SINCE, ${literal(name)});`);
}
