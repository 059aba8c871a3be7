/**
 * Emits the slow path that decides whether a failed operation is a fault.
 *
 * A join drops a valuation when an operation fails, and records its clause as a suspect. After the
 * last clause of the tick, each suspect is searched for a valuation in which no literal is false
 * and something is undefined. The search reads only the final facts of the tick, so its result
 * does not depend on the join order. It adds no index, because every tick would pay for that.
 */
import { type Expression, variable, WILDCARD } from '../../../language/ir/expression.ts';
import {
  type AbsentGoal,
  evaluable,
  type Goal,
  isKnown,
  type MatchGoal,
  namesIn,
  testsOf,
} from '../goal.ts';
import { emitExpression } from './emit-expression.ts';
import { JoinWriter } from './join-writer.ts';
import { block, indent, type Lines, list } from './js-source.ts';
import { inJoinOrder, type ModuleContext } from './module-context.ts';
import type { ClausePlan } from './plan/clause-plan.ts';
import { startingArguments } from './plan/delta-join.ts';
import { equation, isPartial, type ThreeValuedBody, threeValued } from './plan/partial.ts';

/**
 * If faults are skipped, a search only decides what is reported, and must not scan the whole state.
 * It may examine this many facts, and more for each operation that failed.
 */
const searchSteps = { base: 4096, perFailure: 64 };

/**
 * Emits `failed(thrown)`, which joins call, and `checkSuspects()`, which passes the first fault of
 * each clause to `FAULT`. Call it after all other readers, so that it can use their indexes.
 */
export function emitFaultChecks(context: ModuleContext): Lines {
  const { clauses, isTotal } = context.plan;
  const partial = clauses.filter((plan) => isPartial(plan, isTotal));
  const cases = partial.map(({ index }) => `case ${index}: check_${index}(); break;`);
  return [
    'let SUSPECTS = null, FAILURE = null, FAILURES = 0, SEARCH = 0;',
    'function failed(thrown) { (SUSPECTS ??= new Map()).set(AT, asUndefined(thrown)); FAILURES += 1; }',
    ...partial.flatMap((plan) => block(`function check_${plan.index}()`, emitCheck(context, plan))),
    ...block('function checkSuspects()', [
      `const suspects = SUSPECTS, steps = ${searchSteps.base} + ${searchSteps.perFailure} * FAILURES;`,
      'SUSPECTS = null; FAILURES = 0;',
      ...block('for ([AT, FAILURE] of suspects)', [
        'SEARCH = steps;',
        ...block('try', block('switch (AT)', cases)),
        'catch (thrown) { FAULT(thrown); }',
      ]),
    ]),
  ];
}

function emitCheck(context: ModuleContext, plan: ClausePlan): Lines {
  const { isTotal, strata } = context.plan;
  const search = (goals: readonly Goal[], row: readonly Expression[]): Lines => {
    const body = threeValued(goals, isTotal);
    const writer = new FaultSearch(context, body);
    // A head with a default has no groups while a relation after `over` is empty.
    for (const { slot } of plan.defaultDomains) writer.requireAny(slot);
    return writer.emit(body.goals, row);
  };
  const full = [
    ...search(plan.goals, plan.head.row),
    ...plan.defaultDomains.flatMap((over, at) =>
      search(evaluable([{ kind: 'match', ...over }]), plan.head.fallbacks[at]?.row ?? []),
    ),
  ];
  const isRecursive = strata.some((each) => each.recursive && each.clauses.includes(plan));
  if (plan.strategy !== 'delta' || isRecursive) return full;
  // Unless a negation changed, a faulty valuation that the previous tick lacked has a new fact.
  const negations = plan.goals.flatMap((goal) =>
    goal.kind === 'absent' ? [context.join.tableOf(goal.slot).isChanged] : [],
  );
  const body = threeValued(plan.goals, isTotal);
  const fromNewFacts = body.goals.flatMap((goal) => {
    if (goal.kind !== 'match') return [];
    const writer = new FaultSearch(context, body);
    const tests = writer.startFromNewFacts(goal);
    return writer.emit([...body.goals.filter((other) => other !== goal), ...tests], plan.head.row);
  });
  return [
    ...block('if (!FIRST)', fromNewFacts),
    ...block(`if (${['FIRST', ...negations].join(' || ')})`, full),
  ];
}

/**
 * Writes a join in which a goal rejects a valuation only if it is false. An *outcome* is a variable
 * that holds the value of an expression or its failure.
 */
class FaultSearch {
  readonly #context: ModuleContext;
  readonly #body: ThreeValuedBody;
  readonly #writer: JoinWriter;
  readonly #outcomes: string[] = [];

  constructor(context: ModuleContext, body: ThreeValuedBody) {
    this.#context = context;
    this.#body = body;
    this.#writer = new JoinWriter(context.join);
  }

  /** Continues only if the slot has a fact. */
  requireAny(slot: number): void {
    this.#writer.open(`if (${this.#found({ kind: 'absent', slot, args: [], tests: [] })})`);
  }

  /** Loops over the facts that the tick added for a goal, and returns the tests that must wait. */
  startFromNewFacts({ slot, args }: MatchGoal): readonly Goal[] {
    const tests: Goal[] = [];
    const plain = args.map((arg, column) => {
      if (this.#body.isDefined(arg)) return arg;
      tests.push(equation(`computed ${column}`, arg));
      return variable(`computed ${column}`);
    });
    this.#writer.open(`${this.#context.join.tableOf(slot).eachChange('e')} if (e.n === 1)`);
    const start = startingArguments(plain, this.#writer.bound);
    this.#writer.unifyFirst('e', slot, plain, start.args);
    return [...tests, ...start.deferred];
  }

  /** Joins the goals, and throws the first failure of a valuation that none of them rejects. */
  emit(goals: readonly Goal[], row: readonly Expression[]): Lines {
    const writer = this.#writer;
    const { isDefined, undefinable } = this.#body;
    for (const goal of inJoinOrder(this.#context, goals, writer.bound)) {
      if (goal.kind === 'match') this.#match(writer, goal);
      else if (goal.kind === 'absent') writer.open(`if (!${this.#found(goal)})`);
      else if (goal.kind === 'test' && !isDefined(goal.expression)) {
        writer.open(`if (${this.#attempt(goal.expression)} !== false)`);
      } else if (goal.kind === 'bind' && undefinable.has(goal.variable)) {
        writer.bind(goal.variable, this.#attempt(goal.value), null);
      } else writer.goal({ goal, mode: 'n' });
    }
    this.#attempt({ kind: 'tuple', items: row });
    return ['{', ...indent(writer.text([`${list(this.#outcomes)}.forEach(operand);`])), '}'];
  }

  #attempt(expression: Expression): string {
    const writer = this.#writer;
    const name = writer.fresh('outcome');
    const bindings = { ...writer.bindings, undefinable: this.#body.undefinable };
    const text = emitExpression(expression, bindings, this.#context.join.expressions);
    writer.line(`const ${name} = attempt(() => ${text});`);
    this.#outcomes.push(name);
    return name;
  }

  /** Returns a flag that is true if the negation is false: its operands are defined and match. */
  #found(goal: AbsentGoal): string {
    const writer = this.#writer;
    const found = writer.fresh('found');
    const inner = new JoinWriter(this.#context.join, writer);
    for (const name of namesIn(goal).filter((each) => this.#body.undefinable.has(each))) {
      inner.open(`if (isDefined(${writer.bindings.texts.get(name)}))`);
    }
    this.#match(inner, goal);
    for (const test of testsOf(goal)) inner.goal({ goal: test, mode: 'n' });
    const search = block(`${found}:`, inner.text([`${found} = true; break ${found};`]));
    for (const line of [`let ${found} = false;`, ...search]) writer.line(line);
    return found;
  }

  /** Loops over the facts that match a goal. An undefined argument excludes no fact. */
  #match(writer: JoinWriter, { kind, slot, args }: MatchGoal | AbsentGoal): void {
    const table = this.#context.join.tableOf(slot);
    if (!table.isSeekable) {
      writer.goal({ goal: { kind: 'match', slot, args }, mode: 'n' });
      return;
    }
    const record = writer.fresh('r');
    // By column: the outcome of an argument that may be undefined, or null for any other argument.
    const outcomes = args.map((arg) =>
      kind === 'absent' || this.#body.isDefined(arg) ? null : this.#attempt(arg),
    );
    const rest = args.map((arg, at) => (outcomes[at] === null ? arg : WILDCARD));
    const known = rest.map((arg) => (isKnown(arg, writer.bound) ? writer.expression(arg) : null));
    const tests = outcomes.flatMap((each) => (each === null ? [] : [`isDefined(${each})`]));
    const knownIfDefined = known.map((value, at) => value ?? outcomes[at] ?? null);
    const narrow = table.candidates(record, knownIfDefined);
    const isBounded = this.#context.limits.onFault === 'skip';
    const step = isBounded ? ['if (--SEARCH < 0) throw unconfirmed(FAILURE);'] : [];
    if (tests.length === 0) {
      writer.open(narrow);
      for (const line of step) writer.line(line);
    } else {
      // The outcomes narrow the probe only if all of them turn out to be defined.
      const records = writer.fresh('records');
      const push = `{ ${[...step, `${records}.push(${record});`].join(' ')} }`;
      writer.line(`const ${records} = [];`);
      writer.line(`if (${tests.join(' && ')}) ${narrow} ${push}`);
      writer.line(`else ${table.candidates(record, known)} ${push}`);
      writer.open(`for (const ${record} of ${records})`);
    }
    const matches = outcomes.flatMap((each, at) =>
      each === null ? [] : [`(!isDefined(${each}) || eq(${table.column(record, at)}, ${each}))`],
    );
    for (const test of [...table.holds(record, 'n'), ...matches]) writer.open(`if (${test})`);
    writer.unify(record, slot, rest);
  }
}
