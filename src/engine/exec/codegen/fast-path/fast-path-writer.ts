/**
 * Emits the fast path of one channel or timer: a function that handles a single input on a settled
 * machine.
 *
 * The function stands for two ticks. In the first, each relation gains at most one fact, which
 * lives in local variables instead of a table. The commit phase (emit-commit.ts) then applies the
 * changes that the second tick starts from. If the input does more than that, the function returns
 * false before it has changed anything.
 *
 * The idle step is the same function without an input. Its first tick is the second tick of the
 * previous function, in which transient clauses fire on the stored state: a replica executes the
 * next slot that it had buffered.
 */

import { defined } from '../../../../base/assert.ts';
import { isOperator } from '../../../../language/ir/buckets.ts';
import {
  type AbsentGoal,
  type Goal,
  isRelational,
  type MatchGoal,
  orderGoals,
} from '../../goal.ts';
import { groupColumns } from '../aggregate/emit-groups.ts';
import { hasGroupRecords } from '../aggregate/group-kind.ts';
import { ownGoal } from '../carry-clause.ts';
import { emitCanFire } from '../emit-clause.ts';
import { directSend, emitWasSent, isKnownFromState } from '../emit-send.ts';
import {
  emitCountLookup,
  emitJoinFunction,
  JoinWriter,
  type LocalFact,
  type Mode,
} from '../join-writer.ts';
import { identifier, indent, type Lines, range } from '../js-source.ts';
import { emitSend, type ModuleContext } from '../module-context.ts';
import { type ClausePlan, titleOf } from '../plan/clause-plan.ts';
import { idleClauses, isEmptyWhenIdle, matchesEvent } from '../plan/idle-tick.ts';
import { isPartial } from '../plan/partial.ts';
import { isCount, solutionsDiffer } from '../plan/solutions.ts';
import type { DeltaPropagator } from './delta-propagator.ts';
import { emitCommit, type Insertion } from './emit-commit.ts';
import { canRetract, type Retraction } from './emit-retraction.ts';
import { Extrema } from './extrema.ts';
import { bailOut, Locals } from './locals.ts';
import { sweepsOf } from './sweep.ts';

/** Writes the fast-path function for the input of one slot, or the idle step if that is null. */
export class FastPathWriter {
  readonly #context: ModuleContext;
  readonly #propagator: DeltaPropagator;
  readonly #slot: number | null;
  /** The clauses that fire without a local fact. Only the idle step has any. */
  readonly #idle: readonly ClausePlan[];
  /** By slot: the fact that the first tick has in addition to the stored state. */
  readonly #localFacts = new Map<number, LocalFact>();
  /** By slot of a global extremum: the variable that holds the replaced record. */
  readonly #replaced = new Map<number, string>();
  readonly #extrema: Extrema;
  readonly #parameters: readonly string[];
  readonly #locals: Locals;
  readonly #lines: string[] = [];
  readonly #insertions: Insertion[] = [];
  readonly #retractions: Retraction[] = [];

  constructor(context: ModuleContext, propagator: DeltaPropagator, slot: number | null) {
    this.#context = context;
    this.#extrema = new Extrema(context);
    this.#propagator = propagator;
    this.#slot = slot;
    this.#idle = slot === null ? idleClauses(context.plan, 'now') : [];
    const arity = slot === null ? 0 : (context.plan.layout.columns[slot]?.length ?? 0);
    this.#parameters = range(arity).map((column) => `c${column}`);
    this.#locals = new Locals(this.#parameters);
  }

  /** The name of the generated function. */
  get name(): string {
    if (this.#slot === null) return 'idleStep';
    return identifier('fast_', this.#slot, this.#context.plan.layout.names[this.#slot] ?? '');
  }

  emit(): Lines {
    const { plan } = this.#context;
    const input = this.#slot;
    if (input !== null) this.#localFacts.set(input, { when: 'true', values: this.#parameters });
    this.#deriveStrata();
    const sends = plan.clauses.filter(
      (each) => each.clause.kind === 'send' && this.#readsLocalFact(each),
    );
    const sweeps = (input === null ? [] : sweepsOf(this.#context, input)).filter(
      ({ keeps }) =>
        this.#propagator.canSweep(keeps) &&
        keeps.reads.every((slot) => slot === input || !this.#localFacts.has(slot)),
    );
    const swept = sweeps.flatMap(({ keeps, marks }) => [keeps, marks]);
    const next = plan.clauses.filter(
      (each) => each.clause.kind === 'next' && !swept.includes(each),
    );
    for (const clause of next) this.#carry(clause);
    for (const clause of sends) this.#send(clause, sends);
    const insertions = this.#insertions.map((insertion) => ({
      ...insertion,
      ...this.#locals.propagated(insertion),
    }));
    // A full tick joins in another order. It alone decides whether a join exceeds the limit, so the
    // fast path gives up far below it.
    const { stepsMax } = this.#context.join;
    const budget = { stepsMax: stepsMax && Math.ceil(stepsMax / 1000) };
    return emitJoinFunction(this.name, this.#parameters.join(', '), budget, [
      ...this.#locals.text,
      ...(input === null ? this.#bailOutIfExpiring(next) : []),
      ...this.#lines,
      ...emitCommit(
        this.#context,
        this.#propagator,
        { insertions, retractions: this.#retractions },
        sweeps,
        input === null ? ['dropUncarried();'] : [],
      ),
      'return true;',
    ]);
  }

  /** Emits the `:-` clauses of the first tick, in evaluation order. */
  #deriveStrata(): void {
    for (const stratum of this.#context.plan.strata) {
      for (const clause of stratum.clauses) {
        if (stratum.recursive) this.#bailOutIfFires(clause);
        else this.#derive(clause);
      }
      for (const slot of stratum.slots) {
        const local = this.#localFacts.get(slot);
        if (local !== undefined) this.#localFacts.set(slot, this.#locals.propagated(local));
        this.#discardIfStored(slot);
        this.#bailOutIfMerged(slot);
      }
    }
  }

  /**
   * The idle step still sees the facts that its tick does not carry, and deletes them just before
   * it commits. The `:+` clauses that it evaluates must not read or derive their relations.
   */
  #bailOutIfExpiring(next: readonly ClausePlan[]): Lines {
    const slots = next.flatMap((each) =>
      this.#readsLocalFact(each) ? [each.slot, ...each.reads] : [],
    );
    return [...new Set(slots)]
      .filter((slot) => this.#propagator.mayLoseFacts(slot))
      .map((slot) => `if (${this.#context.join.tableOf(slot).isTouched}) ${bailOut}`);
  }

  /** Whether the clause reads a fact that only the first tick has, or fires without one. */
  #readsLocalFact(plan: ClausePlan): boolean {
    const { reads, strategy } = plan;
    if (this.#idle.includes(plan)) return true;
    return strategy !== 'view' && reads.some((slot) => this.#localFacts.has(slot));
  }

  /**
   * Emits a bail-out for any input that reaches the clause. `extra` is appended to its condition.
   */
  #bailOutIfReached(clause: ClausePlan, extra = ''): void {
    if (!this.#readsLocalFact(clause)) return;
    if (this.#idle.includes(clause)) this.#add(clause, [bailOut]);
    for (const slot of clause.reads) {
      const when = this.#localFacts.get(slot)?.when;
      if (when !== undefined) this.#add(clause, [`if (${when}${extra}) ${bailOut}`]);
    }
  }

  /** Like `#bailOutIfReached`, but only if the clause can fire, counting the local facts. */
  #bailOutIfFires(plan: ClausePlan): void {
    const canFire = emitCanFire(this.#context, plan, (slot) => this.#localFacts.get(slot)?.when);
    this.#bailOutIfReached(plan, ` && ${canFire}`);
  }

  #add(plan: ClausePlan, lines: Lines): void {
    if (lines.length > 0) this.#lines.push(...titleOf(plan), ...lines);
  }

  #derive(plan: ClausePlan): void {
    if (!this.#readsLocalFact(plan)) return;
    if (plan.strategy === 'recompute') this.#bailOutIfFires(plan);
    else if (plan.defaultDomains.length > 0 || this.#mayRetract(plan)) this.#bailOutIfReached(plan);
    else {
      this.#bailOutIfReplaced(plan);
      this.#add(plan, [
        ...this.#lookUp(plan),
        ...this.#solutions(plan, (writer) => this.#head(plan, writer)),
      ]);
    }
  }

  /**
   * Bails out if a global extremum that this incremental clause reads was replaced. Facts derived
   * from the old value would have to be retracted.
   */
  #bailOutIfReplaced(plan: ClausePlan): void {
    if (plan.strategy !== 'delta') return;
    for (const goal of plan.goals) {
      if (goal.kind !== 'match' || this.#extrema.before(goal.slot) === null) continue;
      this.#add(plan, [`if (${this.#replaced.get(goal.slot)} !== null) ${bailOut}`]);
    }
  }

  /** Emits the lookup of the current fact, if the clause is a global extremum. */
  #lookUp(plan: ClausePlan): Lines {
    const found = this.#extrema.find(plan);
    if (found === null) return [];
    this.#locals.declare(...found.variables);
    this.#replaced.set(plan.slot, found.replaced);
    return found.lines;
  }

  /** Whether the clause is incremental and negates a local fact, which may retract stored facts. */
  #mayRetract({ goals, strategy }: ClausePlan): boolean {
    if (strategy !== 'delta') return false;
    return goals.some((goal) => goal.kind === 'absent' && this.#localFacts.has(goal.slot));
  }

  /** Emits the derivation of the head fact of one row. */
  #head(plan: ClausePlan, writer: JoinWriter): Lines {
    const { head, slot, strategy } = plan;
    const row = head.row.map((expression) => writer.expression(expression));
    if (head.shape === 'plain') return this.#setLocalFact(slot, row);
    if (strategy === 'delta') return this.#group(plan, row);
    // This row is the only one of the tick: its rank is 0, its count is 1, and it is the extremum.
    const values: string[] = [];
    for (const part of head.parts) {
      if (part.kind === 'index') values.push('0');
      else if (part.kind === 'plain') values.push(defined(row[part.at], 'a column'));
      else if (part.aggregate === 'count') values.push('1');
      else if (part.aggregate === 'sum' || part.aggregate === 'collect') return [bailOut];
      else values.push(...row.slice(part.at, part.at + part.width));
    }
    return this.#setLocalFact(slot, values);
  }

  /**
   * Emits one row of an incremental aggregate. The supported cases are a global extremum, the first
   * row of a group, and a virtual count.
   */
  #group(plan: ClausePlan, row: readonly string[]): Lines {
    const { index, slot, head } = plan;
    const { virtualCount } = this.#context.join.tableOf(slot).options;
    if (!hasGroupRecords(plan)) return [bailOut];
    const names = groupColumns(plan).map((at) => defined(row[at], 'a column'));
    if (names.length === 0) {
      return this.#extrema.emitReplace(plan, row, this.#setLocalFact(slot, row)) ?? [bailOut];
    }
    const hash = `hash_group_${index}(${names.join(', ')})`;
    const found = `find_group_${index}(${[hash, ...names].join(', ')})`;
    const values = (count: string): readonly string[] =>
      head.parts.flatMap((part) => {
        if (part.kind === 'plain') return [defined(row[part.at], 'a column')];
        return part.kind === 'aggregate' && !isCount(plan)
          ? row.slice(part.at, part.at + part.width)
          : [count];
      });
    if (virtualCount === null)
      return [`if (${found} !== null) ${bailOut}`, ...this.#setLocalFact(slot, values('1'))];
    return this.#setLocalFact(slot, values(`count_${index}(${names.join(', ')}) + 1`));
  }

  #setLocalFact(slot: number, values: readonly string[]): Lines {
    // An operator's orders are rare. With their clauses, V8 would find the function too large to optimize.
    const columns = this.#context.plan.layout.columns[slot] ?? [];
    if (columns.some(({ type }) => type.kind === 'id' && isOperator(type.role))) return [bailOut];
    return this.#locals.set(this.#variablesOf(slot), values);
  }

  #variablesOf(slot: number): LocalFact {
    const existing = this.#localFacts.get(slot);
    if (existing !== undefined) return existing;
    const { names, columns } = this.#context.plan.layout;
    const local = this.#locals.fact(
      identifier('now', slot, names[slot] ?? ''),
      columns[slot]?.length ?? 0,
    );
    this.#localFacts.set(slot, local);
    return local;
  }

  /** Discards the slot's local fact if the stored state already has it. */
  #discardIfStored(slot: number): void {
    const local = this.#localFacts.get(slot);
    const table = this.#context.join.tableOf(slot);
    const { layout, carried } = this.#context.plan;
    // A durable relation that no clause carries writes every derived fact to disk, which only a
    // full tick does.
    if (local !== undefined && layout.stable.has(slot) && !carried.has(slot)) {
      this.#lines.push(`if (${local.when}) ${bailOut}`);
    }
    if (local === undefined || isEmptyWhenIdle(this.#context.plan, slot) || !table.isSeekable)
      return;
    const { when, values } = local;
    this.#lines.push(
      `if (${when} && ${table.isNonEmpty}) { const r = ${table.seek}(${values.join(', ')}); if (r !== null && r.n === 1) ${when} = false; }`,
    );
  }

  /**
   * Only a full tick can merge a new fact into a persistent lattice. Bailing out at once spares the
   * joins with that fact, which scan a relation if it is a bound.
   */
  #bailOutIfMerged(slot: number): void {
    const { isLattice, persisted } = this.#context.plan;
    const local = this.#localFacts.get(slot);
    if (local === undefined || isLattice[slot] !== true || !persisted.has(slot)) return;
    this.#lines.push(`if (${local.when}) ${bailOut}`);
  }

  /** Emits the body around `found`, once for each combination of local and stored facts. */
  #solutions(
    plan: Pick<ClausePlan, 'goals'>,
    found: (writer: JoinWriter) => Lines,
    isRedundant: (modes: readonly Mode[]) => boolean = () => false,
  ): Lines {
    return this.#versions(plan).flatMap((modes) => {
      if (isRedundant(modes)) return [];
      // Nothing has changed yet, so a failed operation leaves the input to a full tick.
      const writer = new JoinWriter({ ...this.#context.join, onFailure: null });
      this.#join(writer, plan.goals, modes);
      return ['{', ...indent(writer.text(found(writer))), '}'];
    });
  }

  /** Lists the ways to assign a source to each goal that give solutions beyond the stored ones. */
  #versions({ goals }: Pick<ClausePlan, 'goals'>): readonly (readonly Mode[])[] {
    let versions: readonly (readonly Mode[])[] = [[]];
    for (const goal of goals) {
      const modes: Mode[] = [];
      if (!matchesEvent(this.#context.plan, goal)) modes.push('n');
      const local = goal.kind === 'match' ? this.#localFacts.get(goal.slot) : undefined;
      if (local !== undefined) modes.push(local);
      versions = versions.flatMap((version) => modes.map((mode) => [...version, mode]));
    }
    if (this.#idle.some((each) => each.goals === goals)) return versions;
    return versions.filter((version) => version.some((mode) => typeof mode === 'object'));
  }

  #join(writer: JoinWriter, goals: readonly Goal[], modes: readonly Mode[]): void {
    // The group of a virtual count is guaranteed to be bound only in the join order of a full tick.
    const isCounting = goals.some(
      (goal) => isRelational(goal) && !this.#context.join.tableOf(goal.slot).isSeekable,
    );
    // A self-join reads one slot both as a local fact and as a table, so goals are told apart.
    const local = goals.filter((_, at) => !isCounting && typeof modes[at] === 'object');
    const isSmall = (slot: number, goal: Goal): boolean =>
      local.length === 0 ? this.#context.plan.isSmall[slot] === true : local.includes(goal);
    for (const at of orderGoals(goals, { bound: writer.bound, first: null, isSmall })) {
      const goal = defined(goals[at], 'a goal');
      const mode = defined(modes[at], 'a goal has a mode');
      if (goal.kind === 'absent') this.#negate(writer, goal);
      else if (goal.kind === 'match' && mode === 'n') this.#joinStored(writer, goal);
      else writer.goal({ goal, mode });
    }
  }

  /** Joins the stored facts, except one that this tick replaces. */
  #joinStored(writer: JoinWriter, goal: MatchGoal): void {
    writer.goal({ goal, mode: this.#stateOf(writer, goal) });
    const replaced = this.#replaced.get(goal.slot);
    if (replaced !== undefined)
      writer.open(`if (${writer.records.get(goal.args)} !== ${replaced})`);
  }

  #stateOf(writer: JoinWriter, { slot, args }: MatchGoal | AbsentGoal): Mode {
    const table = this.#context.join.tableOf(slot);
    return table.isSeekable
      ? 'n'
      : emitCountLookup(writer, table, args, this.#localFacts.get(slot));
  }

  /** Emits a negation: neither a stored fact nor the local fact matches. */
  #negate(writer: JoinWriter, goal: AbsentGoal): void {
    const mode = this.#extrema.before(goal.slot) ?? this.#stateOf(writer, goal);
    if (!isEmptyWhenIdle(this.#context.plan, goal.slot)) writer.goal({ goal, mode });
    const local = this.#localFacts.get(goal.slot);
    if (local !== undefined) writer.goal({ goal, mode: local });
  }

  /** Emits a send clause. `sends` lists all clauses that may send in this tick. */
  #send(plan: ClausePlan, sends: readonly ClausePlan[]): void {
    if (plan.strategy === 'recompute') this.#bailOutIfFires(plan);
    else if (this.#mayRetract(plan)) this.#bailOutIfReached(plan);
    else {
      this.#bailOutIfReplaced(plan);
      this.#add(plan, this.#messages(plan, sends));
    }
  }

  #messages(plan: ClausePlan, sends: readonly ClausePlan[]): Lines {
    const isNew = plan.strategy === 'event' || isKnownFromState(this.#context, plan);
    if (!isNew || plan.head.shape !== 'plain') return this.#solutions(plan, () => [bailOut]);
    const isIdle = this.#slot === null;
    const direct = isIdle ? null : directSend(this.#context, plan, sends);
    if (direct !== null) return this.#solutions(direct, direct.found);
    return this.#solutions(plan, (writer) => {
      const values = plan.head.row.map((expression) => writer.expression(expression));
      // A message that the previous tick derived too is not new.
      const repeated = isIdle ? [`if (${emitWasSent(plan, values)}) ${bailOut}`] : [];
      const isUnique = solutionsDiffer(plan);
      return [...repeated, emitSend(this.#context, plan, values, { isUnique })];
    });
  }

  /** Emits a `:+` clause: the facts that it starts to carry, and those that it stops carrying. */
  #carry(plan: ClausePlan): void {
    if (!this.#readsLocalFact(plan)) return;
    if (plan.strategy === 'recompute' || plan.head.shape !== 'plain') {
      this.#bailOutIfReached(plan);
      return;
    }
    const own = ownGoal(this.#context, plan);
    // A derivation that changes nothing can be skipped, unless it may fail.
    const isSkippable = own !== null && !isPartial(plan, this.#context.plan.isTotal);
    if (!isSkippable && this.#mayRetract(plan)) this.#bailOutIfReached(plan);
    this.#bailOutIfReplaced(plan);
    // A fact that is already carried stays, so another derivation of it changes nothing.
    const isOld = (modes: readonly Mode[]): boolean =>
      isSkippable && plan.strategy === 'delta' && modes[plan.goals.indexOf(own)] === 'n';
    this.#add(
      plan,
      this.#solutions(plan, (writer) => this.#insert(plan, own, writer), isOld),
    );
    const needsEvent = plan.goals.some((goal) => matchesEvent(this.#context.plan, goal));
    if (own !== null && !needsEvent) this.#retract(plan, own);
  }

  /** Emits the derivation of a fact to carry. The commit phase inserts it. */
  #insert(plan: ClausePlan, own: Goal | null, writer: JoinWriter): Lines {
    if (own?.kind === 'match' && writer.records.has(own.args)) return [bailOut];
    const { slot, index } = plan;
    if (!this.#propagator.canChange(slot)) return [bailOut];
    const name = identifier('next', index, this.#context.plan.layout.names[slot] ?? '');
    const existing = this.#insertions.find(({ when }) => when === `b_${name}`);
    const change = existing ?? { slot, ...this.#locals.fact(name, plan.head.row.length) };
    if (existing === undefined) this.#insertions.push(change);
    const values = plan.head.row.map((expression) => writer.expression(expression));
    return this.#locals.set(change, values);
  }

  /** Records the retractions that local facts cause through the clause's negations. */
  #retract(plan: ClausePlan, own: MatchGoal): void {
    const { slot } = plan;
    const table = this.#context.join.tableOf(slot);
    if (table.options.carry === 'persist') return;
    for (const negated of plan.goals) {
      if (negated.kind !== 'absent') continue;
      const local = this.#localFacts.get(negated.slot);
      if (local === undefined) continue;
      if (!canRetract(this.#context, plan) || !this.#propagator.canChange(slot)) {
        this.#add(plan, [`if (${local.when}) ${bailOut}`]);
        continue;
      }
      const blockers = this.#propagator.blockers(slot);
      this.#add(
        plan,
        blockers.map((reason) => `if (${local.when} && ${reason}) ${bailOut}`),
      );
      this.#retractions.push({
        plan,
        own,
        negated,
        local,
        before: this.#extrema.before(negated.slot),
        isReplaced: `${this.#replaced.get(negated.slot)} !== null`,
      });
    }
  }
}
