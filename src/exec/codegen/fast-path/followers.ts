/**
 * What follows from one change while the machine is at rest: for the relations that a reaction changes (reaction.ts), functions
 * that bring a fact or take it away, run the clauses that read it, and settle what those derive. What they can't settle stays
 * touched, and the next tick goes on from there.
 */
import { defined } from '../../../base/assert.ts';
import type { Goal } from '../../goal.ts';
import { isTotal, totalFunctions } from '../../total.ts';
import { countsOnDemand } from '../aggregate/count-text.ts';
import { flushText, groupCall } from '../aggregate/group-text.ts';
import { groupKind, keepsGroups } from '../aggregate/kept-groups.ts';
import { changeWriter, ranked } from '../change-text.ts';
import { activeText, type Coming, emitRows, functionName } from '../clause-text.ts';
import type { JoinWriter } from '../join-text.ts';
import { type ModuleContext, supportOf } from '../module-context.ts';
import { testsOf } from '../plan/bounds.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { carriedGoal, ownGoal, ownRecord } from '../plan/own-goal.ts';
import { isReplaced } from '../plan/passing.ts';
import { becomesTrue, isKnownFromState } from '../send-text.ts';
import { beforeAdding, linked, made, released, same } from '../storage/record-text.ts';
import type { Table } from '../storage/table.ts';
import { willBeCarried } from '../storage/turn-text.ts';
import { block, type Lines, list, range } from '../text.ts';
import { carriersOf, clausesAtRest, goalsAbout, isFleeting } from './at-rest.ts';
import { calm, calmTogether, eachOnce } from './calm-text.ts';
import { appendText } from './log-text.ts';

export class Followers {
  readonly #context: ModuleContext;
  /** By slot: the functions of the clauses that read it. */
  readonly #texts = new Map<number, Lines>();

  /** Slots whose facts a clause puts anew in each tick. */
  readonly #registers: ReadonlySet<number>;

  constructor(context: ModuleContext, registers: ReadonlySet<number>) {
    this.#context = context;
    this.#registers = registers;
  }

  /** Whether `come_` and `go_` may be called, if none of `blocks` holds. */
  canChange(slot: number): boolean {
    const { plan, slots } = this.#context;
    const { options } = this.#table(slot);
    const isOnlyCarried = plan.clauses.every(
      ({ clause, slot: head, strategy }) =>
        head !== slot || clause.kind !== 'now' || strategy === 'event',
    );
    // Facts come and go one by one: whether one is carried must not hang on the others.
    const isApart = carriersOf(plan, slot).every(
      (each) => goalsAbout(plan, each, slot) === (ownGoal(this.#context, each) === null ? 0 : 1),
    );
    return (
      isApart &&
      options.carry !== 'none' &&
      isOnlyCarried &&
      slots[slot]?.derived === slots[slot]?.holds &&
      !this.blocks(slot).includes('true')
    );
  }

  /** Whether `replace_` may be called: all that follows from a fact of the slot would follow from any other one. */
  canReplace(slot: number): boolean {
    const { plan } = this.#context;
    const carries = (clause: ClausePlan): boolean => clause.slot === slot && isReplaced(clause);
    const isBlind = (goal: Goal): boolean =>
      !('slot' in goal) || goal.slot !== slot || goal.args.every(({ kind }) => kind === 'wildcard');
    return (
      plan.passing.registers.has(slot) &&
      !plan.layout.stable.has(slot) &&
      this.#readers(slot).every((reader) => carries(reader) || reader.goals.every(isBlind))
    );
  }

  /** Whether records may be rewritten where that is nothing to this clause, which carries them: nobody else follows them. */
  canSweep(keeps: ClausePlan): boolean {
    const { slot } = keeps;
    const isAlone = this.#readers(slot).every((reader) => reader === keeps);
    return isAlone && this.canChange(slot) && !this.#context.plan.layout.stable.has(slot);
  }

  /** Conditions under which a change of the slot concerns what only a whole tick can do. */
  blocks(slot: number, coming?: Coming): readonly string[] {
    const { plan } = this.#context;
    const { options } = this.#table(slot);
    const isOther = options.isRecursive || options.isEvent || options.groups !== null;
    const isTimed = plan.layout.sites.some(({ source }) => source === slot);
    if (isOther || isTimed || plan.isLattice[slot] === true) return ['true'];
    const isTotalFunction = totalFunctions(plan.program);
    const stable = plan.layout.stable.get(slot);
    const readers = [
      ...this.#readers(slot),
      ...(stable === undefined ? [] : this.#readers(stable)),
    ];
    const withView: Coming = (each) => coming?.(each === stable ? slot : each);
    return readers.flatMap((reader) => {
      if (reader.strategy === 'again') return [activeText(this.#context, reader, withView)];
      const isRecursive = plan.units.some(
        (unit) => unit.recursive && unit.clauses.includes(reader),
      );
      const expressions = [
        ...reader.head.row,
        ...reader.goals.flatMap((goal) => {
          if (goal.kind === 'test') return [goal.expression];
          if (goal.kind === 'bind') return [goal.value];
          const tests = goal.kind === 'absent' ? goal.tests : [];
          return [...goal.args.filter(({ kind }) => kind !== 'wildcard'), ...tests];
        }),
      ];
      // What fails on values that never hold together is no fault of the program, and there is no way back.
      const isSafe = expressions.every((each) => isTotal(each, isTotalFunction));
      return isRecursive || !isSafe ? ['true'] : [];
    });
  }

  /** Writes what the slot's changes lead to; asked before any table is written. */
  follow(slot: number): void {
    if (this.#texts.has(slot)) return;
    this.#texts.set(slot, []);
    const { context, calls } = this.#isBound(slot)
      ? { context: [], calls: this.#changes(slot) }
      : this.#clauses(slot);
    this.#texts.set(slot, [
      ...context,
      ...block(`function follow_${this.#table(slot).id}(e)`, calls),
      ...appendText(this.#context, slot),
    ]);
    const { plan } = this.#context;
    const stable = plan.layout.stable.get(slot);
    if (stable !== undefined && plan.watched.has(stable)) this.follow(stable);
    for (const reader of this.#readers(slot)) {
      const isDerived = reader.clause.kind === 'now' && !this.blocks(reader.slot).includes('true');
      if (isDerived) this.follow(reader.slot);
    }
  }

  /** All functions, once every other text of the module is written. */
  texts(): Lines {
    return Array.from(this.#texts).flatMap(([slot, text]) => {
      const table = this.#table(slot);
      if (table.options.carry === 'none') {
        return [...text, ...(this.#isBound(slot) ? calmTogether(table) : calm(table))];
      }
      const fade = this.#fades(slot) ? this.#fade(slot, table) : [];
      return [...text, ...this.#come(slot, table), ...this.#go(slot, table), ...fade];
    });
  }

  /**
   * Settles what was touched, in the order in which it is derived, and lets go of what isn't carried on. `BEGUN` then says that there
   * is more to do, as it is when one of `reasons` holds.
   */
  settled(words: readonly number[], reasons: readonly string[]): Lines {
    const { units } = this.#context.plan;
    const order = units.flatMap((unit) => unit.slots);
    const slots = [...this.#texts.keys()];
    const derived = slots
      .filter((slot) => this.#table(slot).options.carry === 'none')
      .sort((a, b) => order.indexOf(a) - order.indexOf(b));
    const carried = slots.filter((slot) => this.#fades(slot));
    const others = maskedWords(
      'D',
      words,
      carried.map((slot) => this.#table(slot)),
    );
    const blocked = (slot: number): readonly string[] =>
      this.blocks(slot).map((each) => `(${each})`);
    return [
      ...derived.map((slot) => {
        const { id, isTouched } = this.#table(slot);
        const tests = [isTouched, ...blocked(slot).map((each) => `!${each}`)];
        return `if (${tests.join(' && ')}) calm_${id}();`;
      }),
      `BEGUN = ${[`(${others.join(' | ')}) !== 0`, ...reasons].join(' || ')};`,
      ...carried.map((slot) => {
        const { id, isTouched } = this.#table(slot);
        return `if (${isTouched} && (${[...blocked(slot), `waits_${id}()`].join(' || ')})) BEGUN = true;`;
      }),
      // Whatever else the tick has to do must still see them.
      ...block(
        'if (!BEGUN)',
        carried.map((slot) => {
          const { id, isTouched } = this.#table(slot);
          return `if (${isTouched}) leave_${id}();`;
        }),
      ),
    ];
  }

  #table(slot: number): Table {
    return defined(this.#context.slots[slot], 'a slot of the role').holds;
  }

  #readers(slot: number): readonly ClausePlan[] {
    return this.#context.plan.clauses.filter(
      (plan) =>
        plan.reads.includes(slot) &&
        plan.strategy !== 'event' &&
        plan.strategy !== 'view' &&
        !countsOnDemand(this.#context, plan),
    );
  }

  #clauses(slot: number): { readonly context: Lines; readonly calls: Lines } {
    const declared: string[] = [];
    const calls: string[] = [];
    for (const reader of this.#readers(slot)) {
      if (reader.strategy !== 'delta') continue;
      for (const at of range(reader.goals.length)) {
        const goal = defined(reader.goals[at], 'a goal');
        if ((goal.kind !== 'match' && goal.kind !== 'absent') || goal.slot !== slot) continue;
        // What starts from an event has none to start from.
        if (reader.goals.some((other) => other !== goal && this.#isVoid(other))) continue;
        const name = functionName(reader, `one${at}`);
        const writer = changeWriter(this.#context, reader, at, 'one');
        declared.push(...block(`function ${name}(e)`, this.#found(reader, writer)));
        // A fact that goes isn't carried on.
        const holds = ownRecord(this.#context, reader, writer) === 'e' ? 'e.n === 1 && ' : '';
        calls.push(`if (${holds}${this.#othersFilled(reader, goal)}) ${name}(e);`);
      }
      if (keepsGroups(reader)) calls.push(...this.#flush(reader));
    }
    return { context: declared, calls };
  }

  /** Says that what else the clause joins has records. What only a rare phase fills costs the common one a comparison then. */
  #othersFilled({ goals }: ClausePlan, changed: Goal): string {
    const tests = goals.flatMap((goal) =>
      goal !== changed && goal.kind === 'match' ? [this.#table(goal.slot).isFilled] : [],
    );
    return tests.join(' && ') || 'true';
  }

  /**
   * Some clause compares others with what it derives. Followed fact by fact, a value that takes the place of another would be
   * compared with everything, twice; together they concern what is between them (bounds.ts).
   */
  #isBound(slot: number): boolean {
    return (
      this.#table(slot).options.carry === 'none' &&
      this.#readers(slot).some(
        (reader) =>
          reader.strategy === 'delta' &&
          reader.goals.some((goal) => {
            if (goal.kind === 'absent') return goal.slot === slot && goal.tests.length > 0;
            return goal.kind === 'match' && goal.slot === slot && testsOf(reader, goal) !== null;
          }),
      )
    );
  }

  /** What whole ticks run for all changes of the slot. */
  #changes(slot: number): Lines {
    return this.#readers(slot).flatMap((reader) => {
      if (reader.strategy !== 'delta') return [];
      const calls = ranked(reader.goals).flatMap((at) => {
        const goal = defined(reader.goals[at], 'a goal');
        return 'slot' in goal && goal.slot === slot
          ? [`${functionName(reader, `change${at}`)}();`]
          : [];
      });
      return [...calls, ...(keepsGroups(reader) ? this.#flush(reader) : [])];
    });
  }

  #isVoid(goal: Goal): boolean {
    return goal.kind === 'match' && isFleeting(this.#context.plan, goal.slot);
  }

  #found(reader: ClausePlan, writer: JoinWriter): Lines {
    const context = this.#context;
    if (isKnownFromState(context, reader)) return becomesTrue(context, reader, writer);
    // The fact itself, which the clause carries on.
    if (ownRecord(context, reader, writer) === 'e') {
      const counted = `${this.#table(reader.slot).support('e', supportOf(context, reader))} += 1;`;
      return writer.text([counted]);
    }
    if (!keepsGroups(reader)) return emitRows(context, reader, writer, 'signed');
    const row = reader.head.row.map((expression) => writer.expression(expression));
    const isOwn = groupKind(context, reader) !== null;
    return writer.text([
      isOwn ? groupCall(reader, row, 'sg') : `GROUPS[${reader.index}].change(sg, ${list(row)});`,
    ]);
  }

  #flush(reader: ClausePlan): Lines {
    const { index } = reader;
    const kind = groupKind(this.#context, reader);
    if (kind !== null) {
      const flush = flushText(reader, kind);
      return flush === null ? [] : [`if (${flush.condition}) ${flush.statement}`];
    }
    return [
      `if (GROUPS[${index}].isDirty) GROUPS[${index}].flush(${functionName(reader, 'flush')});`,
    ];
  }

  /** A fact that the next tick begins with. */
  #come(slot: number, table: Table): Lines {
    const { id, parameters } = table;
    const isKept = table.options.carry !== 'next' || this.#registers.has(slot);
    return block(`function come_${id}(${parameters})`, [
      ...beforeAdding(table),
      `for (let r = H_${id}[h & M_${id}]; r !== null; r = r.x) if (${same(table)}) return r;`,
      ...made(table),
      ...linked(table),
      `r.n = 1; r.q = 1; Q_${id} += 1; F_${id} = T;`,
      `follow_${id}(r);`,
      'r.o = 1;',
      ...this.#flips(slot, table, 'come'),
      ...(isKept ? [] : [`if (!${willBeCarried(table, 'true')}) touch_${id}(r);`]),
      'return r;',
    ]);
  }

  /** A fact that the next tick doesn't have any more. */
  #go(slot: number, table: Table): Lines {
    const { id } = table;
    const counts = table.supports.filter((field) => field === 'k' || field === 's');
    return block(`function go_${id}(r)`, [
      // It is looked at again: nothing carries it.
      `if (r.l === T) { ${counts.map((field) => `r.${field} = 0;`).join(' ')} return; }`,
      `r.n = 0; r.q = 0; Q_${id} -= 1; F_${id} = T;`,
      `follow_${id}(r);`,
      `r.o = 0; ${counts.map((field) => `r.${field} = 0;`).join(' ')}`,
      ...this.#flips(slot, table, 'go'),
      ...released(table),
    ]);
  }

  #fades(slot: number): boolean {
    return this.#table(slot).options.carry === 'next' && !this.#registers.has(slot);
  }

  /** The disk and the stable view follow once the change itself is followed: who joins the two sees one change at a time. */
  #flips(slot: number, table: Table, verb: 'come' | 'go'): Lines {
    const { plan } = this.#context;
    const stable = plan.layout.stable.get(slot);
    if (stable === undefined) return [];
    const kept = verb === 'come';
    const flip = `${kept ? 'store' : 'erase'}_${slot}(r);`;
    if (!plan.watched.has(stable)) return [flip];
    const view = this.#table(stable);
    const columns = table.columnsOf('r').join(', ');
    const change = kept
      ? `come_${view.id}(${columns});`
      : `go_${view.id}(${view.seek}(${columns}));`;
    return [flip, change];
  }

  /** Looks again at what may not be carried on: whether the next tick has more to do than to be without it. */
  #fade(slot: number, table: Table): Lines {
    const { id } = table;
    const stays = `r.q === 1 && ${willBeCarried(table, 'true')}`;
    const isLeft = this.#leavesQuietly(slot) ? 'r.q !== 1' : 'true';
    return [
      ...block(`function waits_${id}()`, [
        `${table.eachTouched('r')} if (!(${stays}) && ${isLeft}) return true;`,
        'return false;',
      ]),
      ...block(`function leave_${id}()`, eachOnce(table, [`if (!(${stays})) go_${id}(r);`])),
    ];
  }

  /** Nobody derives or sends anything because a fact of the slot is there no more. */
  #leavesQuietly(slot: number): boolean {
    const { plan } = this.#context;
    const isDenied = clausesAtRest(plan, 'now').some(({ goals }) =>
      goals.some((goal) => goal.kind === 'absent' && goal.slot === slot),
    );
    const isIgnored = (reader: ClausePlan): boolean =>
      carriedGoal(this.#context, reader) !== null && reader.slot === slot
        ? reader.goals.filter((goal) => 'slot' in goal && goal.slot === slot).length === 1
        : isKnownFromState(this.#context, reader) ||
          (reader.clause.kind === 'now' && this.#table(reader.slot).options.groups !== null);
    return !isDenied && !plan.layout.stable.has(slot) && this.#readers(slot).every(isIgnored);
  }
}

/** The words of `name` without the bits of these tables. */
export function maskedWords(
  name: 'A' | 'D',
  words: readonly number[],
  tables: readonly Table[],
): readonly string[] {
  return words.map((at) => {
    const bits = tables.reduce((sum, { word, bit }) => (word === at ? sum | bit : sum), 0);
    return bits === 0 ? `${name}${at}` : `(${name}${at} & ~${bits})`;
  });
}
