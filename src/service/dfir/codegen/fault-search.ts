/**
 * Emits the slow path that decides whether a failed operation is a fault. It searches the
 * final facts of the tick for a valuation in which no literal is false and something is undefined.
 */

import { at } from '../../../base/assert.ts';
import type { ClausePlan } from '../../../engine/exec/codegen/plan/clause-plan.ts';
import { joinOrderIn } from '../../../engine/exec/codegen/plan/delta-join.ts';
import { equation, threeValued } from '../../../engine/exec/codegen/plan/partial.ts';
import { type AbsentGoal, evaluable, type Goal, namesIn } from '../../../engine/exec/goal.ts';
import { type Expression, variable } from '../../../language/ir/expression.ts';
import { type Code, owned } from './expression.ts';
import { JoinWriter, type View } from './join-writer.ts';
import { type RoleContext, relationOf, tableOf } from './role-context.ts';
import { block, type Lines } from './rust-source.ts';
import type { Typing } from './types.ts';

/** Emits the function `name`, which returns the first failure of a faulty valuation. */
export function emitFaultSearch(
  context: RoleContext,
  plan: ClausePlan,
  typing: Typing,
  name: string,
): Lines {
  const search = (goals: readonly Goal[], row: readonly Expression[]): Lines =>
    new FaultSearch(context, typing).search(goals, row);
  const tables = plan.reads.map((slot) => tableOf(context, slot));
  return block(`pub fn ${name}(db: &Tables, search: &mut Search) -> Result<(), Undefined>`, [
    ...tables.map((table) => `let ${table.name} = ${relationOf(table)}.read();`),
    // A head with a default has no groups while a relation after `over` is empty.
    ...plan.defaultDomains.map(
      ({ slot }) => `if ${tableOf(context, slot).name}.is_empty(NEW) { return Ok(()); }`,
    ),
    ...search(plan.goals, plan.head.row),
    ...plan.defaultDomains.flatMap((over, number) =>
      search(evaluable([{ kind: 'match', ...over }]), at(plan.head.fallbacks, number).row),
    ),
    'Ok(())',
  ]);
}

/** Writes a join in which a goal rejects a valuation only if it is false. */
class FaultSearch extends JoinWriter {
  protected override readonly budget = 'search';
  /** Every tick would pay for another index. */
  protected override readonly mayAddIndexes = false;
  /** The variables that hold a `Result`. */
  readonly #outcomes: string[] = [];
  /** The outcome of each variable of the clause that may be undefined. */
  readonly #undefinable = new Map<string, string>();

  search(written: readonly Goal[], row: readonly Expression[]): Lines {
    const body = threeValued(written, this.context.plan.isTotal);
    // An undefined argument excludes no fact, so it is compared after the fact has been read.
    const equations: Goal[] = [];
    const plain = (arg: Expression): Expression => {
      if (body.isDefined(arg)) return arg;
      if (arg.kind === 'tuple') return { ...arg, items: arg.items.map(plain) };
      const name = `computed #${equations.length}`;
      equations.push(equation(name, arg));
      return variable(name);
    };
    const matches = body.goals.map((goal) =>
      goal.kind === 'match' ? { ...goal, args: goal.args.map(plain) } : goal,
    );
    const goals = [...matches, ...equations];
    for (const next of joinOrderIn(this.context.plan, goals, [])) {
      this.step({ goal: at(goals, next), isOld: false });
    }
    const head = row.map((each) => this.emit(each)).filter(({ canFail }) => canFail);
    return this.text([
      ...this.#outcomes.map((outcome) => `${outcome}.clone()?;`),
      ...head.map((code) => `let _ = ${owned(code)};`),
    ]);
  }

  #attempt(code: Code, hint: string): string {
    const outcome = this.names.take(hint);
    this.line(`let ${outcome} = attempt(|| Ok(${owned(code)}));`);
    this.#outcomes.push(outcome);
    return outcome;
  }

  protected override test(condition: Code): void {
    if (condition.canFail) {
      const outcome = this.#attempt(condition, 'holds');
      this.require(`${outcome} != Ok(false)`, `${outcome} == Ok(false)`);
    } else super.test(condition);
  }

  protected override define(name: string, value: Code): void {
    if (value.canFail) {
      const outcome = this.#attempt(value, name);
      this.#undefinable.set(name, outcome);
      this.variables.set(name, { ...value, text: `${outcome}.clone()?`, form: 'value' });
    } else super.define(name, value);
  }

  /** A negation is false only if its operands are defined and a fact matches them. */
  protected override absent(goal: AbsentGoal, view: View): void {
    const outer = new Map(this.variables);
    const patterns: string[] = [];
    for (const name of new Set(namesIn(goal))) {
      const outcome = this.#undefinable.get(name);
      const code = outer.get(name);
      if (outcome === undefined || code === undefined) continue;
      this.variables.set(name, { ...code, text: outcome, form: 'reference', canFail: false });
      patterns.push(`let Ok(${outcome}) = &${outcome}`);
    }
    const found = this.names.take('found');
    const condition = [...patterns, this.exists(goal, view)].join(' && ');
    for (const [name, code] of outer) this.variables.set(name, code);
    this.line(`let ${found} = if ${condition} { true } else { false };`);
    this.require(`!${found}`, found);
  }
}
