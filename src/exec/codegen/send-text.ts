/** Send clauses: what is sent when, and what is remembered so that it isn't sent again. */
import { defined } from '../../base/assert.ts';
import { variablesOf } from '../../ir/expression.ts';
import { printClause } from '../../ir/print-clause.ts';
import type { Goal } from '../goal.ts';
import {
  type ClauseText,
  clauseText,
  deltaFunctions,
  functionName,
  rowsFunction,
} from './clause-text.ts';
import type { JoinWriter } from './join-text.ts';
import { type ModuleContext, sendText } from './module-context.ts';
import type { MatchGoal } from './plan/bounds.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { solutionsDiffer } from './plan/solutions.ts';
import { namesIn } from './plan/views.ts';
import type { Table } from './storage/table.ts';
import { block, comment, type Lines, list, literal, range } from './text.ts';

export function sendParts(context: ModuleContext): readonly ClauseText[] {
  const sends = context.plan.clauses.filter(({ clause }) => clause.kind === 'send');
  return sends.map((plan) => {
    const held = context.held.get(plan.index);
    if (held !== undefined && isKnownFromState(context, plan))
      return knownSend(context, plan, held);
    const text = clauseText(context, plan);
    if (held === undefined) return text;
    // What becomes true is sent; what still is true was sent before.
    const send = sendText(context, plan, true, held.columnsOf('e'));
    const fresh = `${held.eachChange('e')} if (e.n === 1) ${send}`;
    return {
      ...text,
      run: [
        ...text.run,
        held.settleText,
        `if (${held.isChanged}) { CHANGED = true; F_${held.id} = T; AT = ${plan.index}; ${fresh} }`,
      ],
    };
  });
}

/**
 * Nothing needs to be remembered of what was sent: it is what the body says of the facts that held. One relation alone can
 * change, so a solution that comes doesn't go again in the same tick, and no two solutions send the same.
 */
export function isKnownFromState({ plan: { layout } }: ModuleContext, plan: ClausePlan): boolean {
  const rigid = new Set([...layout.statics, ...layout.members].map(({ slot }) => slot));
  const varying = plan.goals.filter((goal) => goal.kind === 'match' && !rigid.has(goal.slot));
  return (
    plan.clause.kind === 'send' &&
    plan.strategy === 'delta' &&
    plan.head.shape === 'plain' &&
    varying.length === 1 &&
    plan.goals.every((goal) => goal.kind !== 'absent') &&
    solutionsDiffer(plan)
  );
}

/** The name of the function that lists what the clause would have sent in the last tick. */
export function heldRows(context: ModuleContext, plan: ClausePlan): string | null {
  return isKnownFromState(context, plan) ? `${functionName(plan, 'rows')}()` : null;
}

/** Sends what a change of the body's facts makes true; `isNew` is a condition on the `values` of the head. */
export function becomesTrue(
  context: ModuleContext,
  plan: ClausePlan,
  writer: JoinWriter,
  isNew: (values: readonly string[]) => string = () => 'true',
): Lines {
  const held = defined(context.held.get(plan.index), 'a send clause over state');
  const texts = plan.head.row.map((expression) => writer.expression(expression));
  const values = texts.map((_, at) => `d${at}`);
  const [destination, ...fact] = values;
  const meter = context.measure ? [`METER.row(${plan.index}, sg, ${list(values)});`] : [];
  // The tick before may have sent it for a fact that was in no table (reaction.ts).
  const wasSent = `wasSent(said(), CLAUSES[${plan.index}], ${destination}, ${list(fact)})`;
  const tests = ['sg === 1', isNew(values), `(said().length === 0 || !${wasSent})`];
  return writer.text([
    `const ${texts.map((text, at) => `d${at} = ${text}`).join(', ')};`,
    ...meter,
    `CHANGED = true; F_${held.id} = T;`,
    `if (${tests.filter((test) => test !== 'true').join(' && ')}) ${sendText(context, plan, true, values)}`,
  ]);
}

/** What a machine that was filled from a state has sent before is in the table `held`, for its first tick alone. */
function knownSend(context: ModuleContext, plan: ClausePlan, held: Table): ClauseText {
  const isNew = (values: readonly string[]): string =>
    `(!FIRST || ${held.seek}(${values.join(', ')}) === null)`;
  const variants = deltaFunctions(context, plan, (writer) =>
    becomesTrue(context, plan, writer, isNew),
  );
  return {
    declared: [
      ...comment(`${plan.clause.id}  ${printClause(plan.clause)}`),
      ...variants.declared,
      ...rowsFunction(context, plan, 'o'),
    ],
    // What was sent before and isn't said any more is no change of the body's facts, which nobody has loaded.
    run: [
      ...variants.run,
      `if (FIRST && N_${held.id} !== 0) { CHANGED = true; F_${held.id} = T; wipe_${held.id}(); }`,
    ],
    wipe: [],
  };
}

/**
 * A clause that sends no fact twice, and is the only one of a tick's `sends` on its channel, puts its messages into the outbox as they
 * are: the goals to join, and what to do with a solution. A broadcast makes its fact once and counts through the members. Null
 * for any other clause.
 */
export function soleSend(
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
  // Not `push`: after one outbox of another kind of array, the engine would call it for good instead of inlining it.
  const push = `OUT[OUT.length] = { channel: ${literal(head.relation)}, destination, fact, clause: ${literal(id)} };`;
  return {
    goals: plan.goals.filter((goal) => goal !== members),
    found: (writer) => {
      const fact = `const fact = ${list(columns.map((column) => writer.expression(column)))};`;
      if (members === null) {
        const to = writer.expression(defined(destination, 'a message has a destination'));
        return [`const destination = ${to};`, addressText('destination'), fact, push];
      }
      const count = `N_${context.join.tableOf(members.slot).id}`;
      return [fact, `for (let destination = 0; destination < ${count}; destination++) ${push}`];
    },
  };
}

/** The goal that lists the members of a role, where each of them is sent the same. */
function broadcastOf({ plan }: ModuleContext, { head, goals }: ClausePlan): MatchGoal | null {
  const [to, ...columns] = head.row;
  if (to?.kind !== 'variable' || columns.flatMap(variablesOf).includes(to.name)) return null;
  const [goal, ...others] = goals.filter((each) => namesIn(each).includes(to.name));
  if (goal?.kind !== 'match' || others.length > 0) return null;
  return plan.layout.members.some(({ slot }) => slot === goal.slot) ? goal : null;
}

function addressText(name: string): string {
  return `if (typeof ${name} !== 'number') noAddress();`;
}

/**
 * A message is sent once, whoever derives it. While one clause alone sends on a channel, and no fact twice, nothing is looked
 * up (`post`); the table is filled when another one sends in the same tick.
 */
export function outFunctions(context: ModuleContext): Lines {
  return Array.from(context.out).flatMap(([channel, table]) => {
    const { id, parameters } = table;
    const columns = range(table.arity - 1).map((column) => `c${column + 1}`);
    const message = `{ channel: ${literal(channel)}, destination: c0, fact, clause: CLAUSES[by] }`;
    const same = ['last !== null', ...columns.map((column, at) => `last[${at}] === ${column}`)];
    const again = ['m.destination', ...columns.map((_, at) => `m.fact[${at}]`)].join(', ');
    const address = addressText('c0');
    return [
      `let B_${id} = -1, BT_${id} = -1, O_${id} = null;`,
      // What goes to several members is one fact.
      ...block(`function fact_${id}(${columns.join(', ')})`, [
        `const last = O_${id};`,
        `if (${same.join(' && ')}) return last;`,
        `return (O_${id} = ${list(columns)});`,
      ]),
      // Each tick begins anew: who sent first, and the table of what was sent.
      `function first_${id}() { BT_${id} = T; B_${id} = -1; if (N_${id} !== 0) end_${id}(); }`,
      ...block(`function send_${id}(by, ${parameters})`, [
        address,
        `if (BT_${id} !== T) first_${id}();`,
        ...block(`if (B_${id} !== -2)`, [
          `if (B_${id} !== -1) for (let at = SINCE; at < OUT.length; at++) { const m = OUT[at]; if (m.channel === ${literal(channel)}) put_${id}(${again}); }`,
          `B_${id} = -2;`,
        ]),
        `const before = N_${id};`,
        `put_${id}(${parameters});`,
        `if (N_${id} !== before) { const fact = fact_${id}(${columns.join(', ')}); OUT.push(${message}); }`,
        // Who says it too won't say it again in the next tick.
        `else ALSO.push({ channel: ${literal(channel)}, destination: c0, fact: ${list(columns)}, clause: CLAUSES[by] });`,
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

/** At the end of a tick: its messages of an `ordered` channel leave in the order of their columns, however they were derived. */
export function orderText({ plan, out }: ModuleContext): Lines {
  return plan.program.channels
    .filter(({ name, flags }) => flags.ordered && out.has(name))
    .map(({ name }) => `if (OUT.length > SINCE + 1) inOrder(OUT, SINCE, ${literal(name)});`);
}
