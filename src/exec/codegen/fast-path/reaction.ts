/**
 * What one message does to a machine at rest, as one function: a tick in which every relation that the message touches has at most
 * one new fact, which is kept in variables and in no table. `react_..` says false, and has changed nothing, when the
 * message does more than that.
 */
import { defined } from '../../../base/assert.ts';
import { printClause } from '../../../ir/print-clause.ts';
import { type Goal, orderGoals } from '../../goal.ts';
import { countedFact } from '../aggregate/group-table.ts';
import { groupColumns } from '../aggregate/group-text.ts';
import { hasRecords } from '../aggregate/kept-groups.ts';
import { activeText } from '../clause-text.ts';
import { type Brought, clauseFunction, JoinWriter, type Mode } from '../join-text.ts';
import { type ModuleContext, sendText } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { ownGoal } from '../plan/own-goal.ts';
import { countsSolutions, solutionsDiffer } from '../plan/solutions.ts';
import { isKnownFromState, soleSend } from '../send-text.ts';
import { comment, identifier, indent, type Lines, range } from '../text.ts';
import { isFleeting } from './at-rest.ts';
import { Extrema } from './extrema.ts';
import type { Followers } from './followers.ts';
import { giveUp, Locals } from './locals.ts';
import { knowsLosses, type Loss } from './lost-text.ts';
import { type Change, endText } from './reaction-end.ts';
import { sweepsOf } from './sweep.ts';

export class Reaction {
  readonly #context: ModuleContext;
  readonly #followers: Followers;
  readonly #slot: number;
  /** By slot: what this tick has beside the state. */
  readonly #brought = new Map<number, Brought>();
  /** By slot of an extremum: the record in whose place the brought fact is in this tick. */
  readonly #replaced = new Map<number, string>();
  readonly #extrema: Extrema;
  readonly #parameters: readonly string[];
  readonly #locals: Locals;
  readonly #lines: string[] = [];
  readonly #comes: Change[] = [];
  readonly #losses: Loss[] = [];

  constructor(context: ModuleContext, followers: Followers, slot: number) {
    this.#context = context;
    this.#extrema = new Extrema(context);
    this.#followers = followers;
    this.#slot = slot;
    const arity = context.plan.layout.columns[slot]?.length ?? 0;
    this.#parameters = range(arity).map((column) => `c${column}`);
    this.#locals = new Locals(this.#parameters);
  }

  /** The name of the function. */
  get name(): string {
    return identifier(`react_${this.#context.plan.layout.names[this.#slot]}`, this.#slot);
  }

  text(): Lines {
    const { plan } = this.#context;
    this.#brought.set(this.#slot, { when: 'true', values: this.#parameters });
    for (const unit of plan.units) {
      for (const clause of unit.clauses) {
        if (unit.recursive) this.#refuse(clause, ` && ${this.#active(clause)}`);
        else this.#derive(clause);
      }
      for (const slot of unit.slots) {
        const brought = this.#brought.get(slot);
        if (brought !== undefined) this.#brought.set(slot, this.#locals.propagated(brought));
        this.#compare(slot);
      }
    }
    const sends = plan.clauses.filter(
      (each) => each.clause.kind === 'send' && this.#concerns(each),
    );
    const sweeps = sweepsOf(this.#context, this.#slot).filter(
      ({ keeps }) =>
        this.#followers.canSweep(keeps) &&
        keeps.reads.every((slot) => slot === this.#slot || !this.#brought.has(slot)),
    );
    const swept = sweeps.flatMap(({ keeps, marks }) => [keeps, marks]);
    const next = plan.clauses.filter(
      (each) => each.clause.kind === 'next' && !swept.includes(each),
    );
    for (const clause of next) this.#carry(clause);
    for (const clause of sends) this.#send(clause, sends);
    const comes = this.#comes.map((come) => ({ ...come, ...this.#locals.propagated(come) }));
    return clauseFunction(this.name, this.#parameters.join(', '), this.#context.join, [
      ...this.#locals.text,
      ...this.#lines,
      ...endText(this.#context, this.#followers, { comes, losses: this.#losses }, sweeps),
      'return true;',
    ]);
  }

  /** Whether the clause reads what the message brings. */
  #concerns({ reads, strategy }: ClausePlan): boolean {
    return strategy !== 'view' && reads.some((slot) => this.#brought.has(slot));
  }

  /** No message that gets as far as the clause has a reaction. */
  #refuse(clause: ClausePlan, unless = ''): void {
    if (!this.#concerns(clause)) return;
    for (const slot of clause.reads) {
      const when = this.#brought.get(slot)?.when;
      if (when !== undefined) this.#add(clause, [`if (${when}${unless}) ${giveUp}`]);
    }
  }

  /** With what the message brings, the clause may have all that it needs. */
  #active(plan: ClausePlan): string {
    return activeText(this.#context, plan, (slot) => this.#brought.get(slot)?.when);
  }

  #add(plan: ClausePlan, lines: Lines): void {
    if (lines.length > 0) this.#lines.push(...comment(printClause(plan.clause)), ...lines);
  }

  #derive(plan: ClausePlan): void {
    if (!this.#concerns(plan)) return;
    const isAgain = plan.strategy === 'again';
    if (isAgain || plan.overs.length > 0 || (plan.strategy === 'delta' && this.#isDenied(plan))) {
      this.#refuse(plan, isAgain ? ` && ${this.#active(plan)}` : '');
      return;
    }
    this.#refuseMoved(plan);
    this.#add(plan, [
      ...this.#lookUp(plan),
      ...this.#solutions(plan, (writer) => this.#head(plan, writer)),
    ]);
  }

  /** What state alone says goes with a fact whose place another one takes, and may come again with it. */
  #refuseMoved(plan: ClausePlan): void {
    if (plan.strategy !== 'delta') return;
    for (const goal of plan.goals) {
      if (goal.kind !== 'match' || this.#extrema.before(goal.slot) === null) continue;
      this.#add(plan, [`if (${this.#replaced.get(goal.slot)} !== null) ${giveUp}`]);
    }
  }

  /** Where the clause says the first of everything: finds what it has said so far. */
  #lookUp(plan: ClausePlan): Lines {
    const found = this.#extrema.find(plan);
    if (found === null) return [];
    this.#locals.declare(...found.variables);
    this.#replaced.set(plan.slot, found.replaced);
    return found.lines;
  }

  /** What is brought may take back what state alone says. */
  #isDenied({ goals }: ClausePlan): boolean {
    return goals.some((goal) => goal.kind === 'absent' && this.#brought.has(goal.slot));
  }

  /** The fact that one row makes. */
  #head(plan: ClausePlan, writer: JoinWriter): Lines {
    const { head, slot, strategy } = plan;
    const row = head.row.map((expression) => writer.expression(expression));
    if (head.shape === 'plain') return this.#bring(slot, row);
    if (strategy === 'delta') return this.#group(plan, row);
    const values = head.parts.flatMap((part): readonly string[] => {
      if (part.kind === 'index') return ['0'];
      if (part.kind === 'plain') return [defined(row[part.at], 'a column')];
      if (part.aggregate === 'count') return ['1'];
      const isOneOf = ['min', 'max', 'choose'].includes(part.aggregate);
      return isOneOf ? row.slice(part.at, part.at + part.width) : [''];
    });
    return values.includes('') ? [giveUp] : this.#bring(slot, values);
  }

  /** An aggregate of state: a row that is alone in its group, or one that is counted where only the number is asked for. */
  #group(plan: ClausePlan, row: readonly string[]): Lines {
    const { index, slot, head } = plan;
    const { groups } = this.#context.join.tableOf(slot).options;
    if (!hasRecords(plan)) return [giveUp];
    const names = groupColumns(plan).map((at) => defined(row[at], 'a column'));
    if (names.length === 0) {
      return this.#extrema.takePlace(plan, row, this.#bring(slot, row)) ?? [giveUp];
    }
    const hash = `hash_group_${index}(${names.join(', ')})`;
    const found = `find_group_${index}(${[hash, ...names].join(', ')})`;
    const isCount = countsSolutions(plan);
    const values = (count: string): readonly string[] =>
      head.parts.flatMap((part) => {
        if (part.kind === 'plain') return [defined(row[part.at], 'a column')];
        return part.kind === 'aggregate' && !isCount
          ? row.slice(part.at, part.at + part.width)
          : [count];
      });
    if (groups === null)
      return [`if (${found} !== null) ${giveUp}`, ...this.#bring(slot, values('1'))];
    return this.#bring(slot, values(`count_${index}(${names.join(', ')}) + 1`));
  }

  #bring(slot: number, values: readonly string[]): Lines {
    return this.#locals.set(this.#variablesOf(slot), values);
  }

  #variablesOf(slot: number): Brought {
    const there = this.#brought.get(slot);
    if (there !== undefined) return there;
    const { names, columns } = this.#context.plan.layout;
    const brought = this.#locals.fact(
      identifier(names[slot] ?? '', slot),
      columns[slot]?.length ?? 0,
    );
    this.#brought.set(slot, brought);
    return brought;
  }

  /** What the state says already isn't brought. */
  #compare(slot: number): void {
    const brought = this.#brought.get(slot);
    const table = this.#context.join.tableOf(slot);
    const { layout, carried } = this.#context.plan;
    // A log: what a tick derives is on disk in the next one, though no clause carries it.
    if (brought !== undefined && layout.stable.has(slot) && !carried.has(slot)) {
      this.#lines.push(`if (${brought.when}) ${giveUp}`);
    }
    if (brought === undefined || isFleeting(this.#context.plan, slot) || !table.isSeekable) return;
    const { when, values } = brought;
    this.#lines.push(
      `if (${when} && ${table.isFilled}) { const r = ${table.seek}(${values.join(', ')}); if (r !== null && r.n === 1) ${when} = false; }`,
    );
  }

  /** The body around `found`, once for each way in which it can hold with what is brought. */
  #solutions(
    plan: Pick<ClausePlan, 'goals'>,
    found: (writer: JoinWriter) => Lines,
    isIdle: (modes: readonly Mode[]) => boolean = () => false,
  ): Lines {
    return this.#versions(plan.goals).flatMap((modes) => {
      if (isIdle(modes)) return [];
      const writer = new JoinWriter(this.#context.join);
      this.#meet(writer, plan.goals, modes);
      return ['{', ...indent(writer.text(found(writer))), '}'];
    });
  }

  /** By goal what it sees; each time one of them at least is brought. */
  #versions(goals: readonly Goal[]): readonly (readonly Mode[])[] {
    let versions: readonly (readonly Mode[])[] = [[]];
    for (const goal of goals) {
      const modes: Mode[] = [];
      if (goal.kind !== 'match' || !isFleeting(this.#context.plan, goal.slot)) modes.push('n');
      const brought = goal.kind === 'match' ? this.#brought.get(goal.slot) : undefined;
      if (brought !== undefined) modes.push(brought);
      versions = versions.flatMap((version) => modes.map((mode) => [...version, mode]));
    }
    return versions.filter((version) => version.some((mode) => typeof mode === 'object'));
  }

  #meet(writer: JoinWriter, goals: readonly Goal[], modes: readonly Mode[]): void {
    // The group of a count is known in time if goals are in the order of whole ticks.
    const isCounting = goals.some(
      (goal) => 'slot' in goal && !this.#context.join.tableOf(goal.slot).isSeekable,
    );
    const ofBrought = goals.flatMap((goal, at) =>
      !isCounting && goal.kind === 'match' && typeof modes[at] === 'object' ? [goal.slot] : [],
    );
    const isSmall = (slot: number): boolean =>
      ofBrought.includes(slot) ||
      (ofBrought.length === 0 && this.#context.plan.isSmall[slot] === true);
    for (const at of orderGoals(goals, { bound: writer.bound, first: null, isSmall })) {
      const goal = defined(goals[at], 'a goal');
      const mode = defined(modes[at], 'a goal has a mode');
      if (goal.kind === 'absent') this.#deny(writer, goal);
      else if (goal.kind === 'match' && mode === 'n') this.#meetState(writer, goal);
      else writer.goal({ goal, mode });
    }
  }

  /** Facts of the state, but for one whose place is taken in this tick. */
  #meetState(writer: JoinWriter, goal: Extract<Goal, { readonly kind: 'match' }>): void {
    writer.goal({ goal, mode: this.#stateOf(writer, goal) });
    const replaced = this.#replaced.get(goal.slot);
    if (replaced !== undefined)
      writer.open(`if (${writer.records.get(goal.args)} !== ${replaced})`);
  }

  #stateOf(writer: JoinWriter, { slot, args }: Extract<Goal, { readonly slot: number }>): Mode {
    const table = this.#context.join.tableOf(slot);
    return table.isSeekable ? 'n' : countedFact(writer, table, args, this.#brought.get(slot));
  }

  /** Neither the state has it nor the message brings it. */
  #deny(writer: JoinWriter, goal: Extract<Goal, { readonly kind: 'absent' }>): void {
    const mode = this.#extrema.before(goal.slot) ?? this.#stateOf(writer, goal);
    if (!isFleeting(this.#context.plan, goal.slot)) writer.goal({ goal, mode });
    const brought = this.#brought.get(goal.slot);
    if (brought !== undefined) writer.goal({ goal, mode: brought });
  }

  /** `sends`: all clauses that may send in this tick. */
  #send(plan: ClausePlan, sends: readonly ClausePlan[]): void {
    if (plan.strategy === 'again') this.#refuse(plan, ` && ${this.#active(plan)}`);
    else if (plan.strategy === 'delta' && this.#isDenied(plan)) this.#refuse(plan);
    else {
      this.#refuseMoved(plan);
      this.#add(plan, this.#messages(plan, sends));
    }
  }

  #messages(plan: ClausePlan, sends: readonly ClausePlan[]): Lines {
    const isNew = plan.strategy === 'event' || isKnownFromState(this.#context, plan);
    if (!isNew || plan.head.shape !== 'plain') return this.#solutions(plan, () => [giveUp]);
    const sole = soleSend(this.#context, plan, sends);
    if (sole !== null) return this.#solutions(sole, sole.found);
    return this.#solutions(plan, (writer) => {
      const values = plan.head.row.map((expression) => writer.expression(expression));
      return [sendText(this.#context, plan, solutionsDiffer(plan), values)];
    });
  }

  /** What the next tick begins with, and what it doesn't any more. */
  #carry(plan: ClausePlan): void {
    if (!this.#concerns(plan)) return;
    if (plan.strategy === 'again' || plan.head.shape !== 'plain') {
      this.#refuse(plan);
      return;
    }
    const own = ownGoal(this.#context, plan);
    if (own === null && plan.strategy === 'delta' && this.#isDenied(plan)) this.#refuse(plan);
    this.#refuseMoved(plan);
    // A fact that is carried already stays, whatever else speaks for it.
    const isOld = (modes: readonly Mode[]): boolean =>
      own !== null && plan.strategy === 'delta' && modes[plan.goals.indexOf(own)] === 'n';
    this.#add(
      plan,
      this.#solutions(plan, (writer) => this.#come(plan, own, writer), isOld),
    );
    const isKept = plan.goals.every(
      (goal) => goal.kind !== 'match' || !isFleeting(this.#context.plan, goal.slot),
    );
    if (own !== null && isKept) this.#lose(plan, own);
  }

  #come(plan: ClausePlan, own: Goal | null, writer: JoinWriter): Lines {
    if (own?.kind === 'match' && writer.records.has(own.args)) return [giveUp];
    const { slot, index } = plan;
    if (!this.#followers.canChange(slot)) return [giveUp];
    const name = identifier(`next_${this.#context.plan.layout.names[slot]}`, index);
    const there = this.#comes.find(({ when }) => when === `b_${name}`);
    const change = there ?? { slot, ...this.#locals.fact(name, plan.head.row.length) };
    if (there === undefined) this.#comes.push(change);
    const values = plan.head.row.map((expression) => writer.expression(expression));
    return this.#locals.set(change, values);
  }

  /** Facts that the clause would carry on, were it not for what is brought. */
  #lose(plan: ClausePlan, own: Extract<Goal, { readonly kind: 'match' }>): void {
    const { slot } = plan;
    const table = this.#context.join.tableOf(slot);
    if (table.options.carry === 'persist') return;
    for (const denied of plan.goals) {
      const brought = denied.kind === 'absent' ? this.#brought.get(denied.slot) : undefined;
      if (denied.kind !== 'absent' || brought === undefined) continue;
      if (!knowsLosses(this.#context, plan) || !this.#followers.canChange(slot)) {
        this.#add(plan, [`if (${brought.when}) ${giveUp}`]);
        continue;
      }
      const blocks = this.#followers.blocks(slot);
      this.#add(
        plan,
        blocks.map((reason) => `if (${brought.when} && ${reason}) ${giveUp}`),
      );
      this.#losses.push({
        plan,
        own,
        denied,
        brought,
        before: this.#extrema.before(denied.slot),
        isReplaced: `${this.#replaced.get(denied.slot)} !== null`,
      });
    }
  }
}
