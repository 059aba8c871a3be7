/**
 * Emits clause bodies as index nested-loop joins in Rust. The join order and the state that each
 * goal reads come from the planner in `src/engine/exec`.
 */

import { at, invariant } from '../../../base/assert.ts';
import type { BoundedGoal } from '../../../engine/exec/codegen/plan/bounds.ts';
import type { JoinStep } from '../../../engine/exec/codegen/plan/delta-join.ts';
import {
  type AbsentGoal,
  bindingOf,
  type Goal,
  isKnown,
  type MatchGoal,
} from '../../../engine/exec/goal.ts';
import {
  type Expression,
  substitute,
  variable,
  variablesOf,
} from '../../../language/ir/expression.ts';
import {
  allOf,
  type Code,
  comparison,
  emitExpression,
  itemOf,
  local,
  negation,
  owned,
  passed,
} from './expression.ts';
import { indexFor, type RoleContext, type Table, type Tally, tableOf } from './role-context.ts';
import { block, itemPath, type Lines, type Names, tuple } from './rust-source.ts';
import { type Typing, typeNamed } from './types.ts';

export type View = 'OLD' | 'NEW';

/** A piece of a join: a statement, a variable, or the head of a block around all later pieces. */
type Piece =
  | { readonly kind: 'line' | 'open'; readonly text: string }
  /** Emitted only if later code uses `name`. */
  | { readonly kind: 'column'; readonly text: string; readonly name: string };

/** Builds one join. Add goals in evaluation order, then call `text` with the innermost code. */
export class JoinWriter {
  readonly names: Names;
  /** The variable that holds each joined goal's row, keyed by the identity of its arguments. */
  readonly rows: Map<readonly Expression[], string> = new Map();
  /** A goal that needs only the rows in the range `moved`. Set it before joining that goal. */
  bounded: BoundedGoal | null = null;
  protected readonly context: RoleContext;
  protected readonly variables: Map<string, Code> = new Map();
  /** The object that counts the examined facts. */
  protected readonly budget: string = 'join';
  protected readonly mayAddIndexes: boolean = true;
  readonly #typing: Typing;
  readonly #pieces: Piece[] = [];
  #isInLoop = false;

  constructor(context: RoleContext, typing: Typing) {
    this.context = context;
    this.names = context.names.nested();
    this.#typing = typing;
  }

  line(text: string): void {
    this.#pieces.push({ kind: 'line', text });
  }

  open(text: string): void {
    this.#pieces.push({ kind: 'open', text });
    this.#isInLoop ||= text.startsWith('for ');
  }

  /** Continues only if `condition` holds. `opposite` is its negation. */
  require(condition: string, opposite: string): void {
    if (this.#isInLoop) this.line(`if ${opposite} { continue; }`);
    else this.open(`if ${condition}`);
  }

  /** Emits an expression as it stands. It may contain `?`. */
  protected emit(expression: Expression, variables: Map<string, Code> = this.variables): Code {
    const { program, functions } = this.context;
    const scope = { program, typing: this.#typing, variables, callee: functions.callee };
    return emitExpression(expression, scope);
  }

  /** Evaluates an expression. If it is undefined, the join drops the valuation. */
  value(expression: Expression, hint = 'value'): Code {
    return this.#defined(this.emit(expression), hint);
  }

  #defined(code: Code, hint: string): Code {
    if (!code.canFail) return code;
    const name = this.names.take(hint);
    const binding = `let Some(${name}) = join.attempt(|| Ok(${owned(code)}))`;
    if (this.#isInLoop) this.line(`${binding} else { continue };`);
    else this.open(`if ${binding}`);
    return { text: name, type: code.type, form: 'place', canFail: false };
  }

  step({ goal, isOld }: JoinStep): void {
    const view = isOld ? 'OLD' : 'NEW';
    const binding = goal.kind === 'test' ? bindingOf(goal, new Set(this.variables.keys())) : null;
    const next: Goal = binding ?? goal;
    if (next.kind === 'match') this.#match(next, view);
    else if (next.kind === 'absent') this.absent(next, view);
    else if (next.kind === 'test') this.test(this.emit(next.expression));
    else {
      const known = this.variables.get(next.variable);
      const value = this.emit(next.value);
      if (known === undefined) this.define(next.variable, value);
      else this.test(comparison(known, '==', value));
    }
  }

  protected test(condition: Code): void {
    const code = this.#defined(condition, 'holds');
    this.require(owned(code), negation(code));
  }

  protected define(variable: string, value: Code): void {
    if (value.canFail) {
      this.variables.set(variable, this.#defined(value, variable));
      return;
    }
    const name = this.names.take(variable);
    const isOwned = value.form === 'value' || value.form === 'compound';
    const text = `let ${name} = ${isOwned ? value.text : passed(value)};`;
    this.#pieces.push({ kind: 'column', name, text });
    const code = local(name, value.type);
    this.variables.set(variable, isOwned ? { ...code, form: 'place' } : code);
  }

  protected absent(goal: AbsentGoal, view: View): void {
    const exists = this.exists(goal, view);
    const isAbsent = exists.startsWith('!') ? exists.slice(1) : `!${exists}`;
    this.require(isAbsent, exists);
  }

  /** Loops over rows, and matches each against `args`. `pattern` binds the row that it is given. */
  each(
    { slot, args }: Pick<MatchGoal, 'slot' | 'args'>,
    rows: string,
    options: {
      readonly matched?: readonly Expression[];
      readonly pattern?: (row: string) => string;
    } = {},
  ): void {
    const { matched = args, pattern = (row) => row } = options;
    const table = tableOf(this.context, slot);
    const row = this.names.take(`${table.name} row`);
    this.rows.set(args, row);
    this.open(`for ${pattern(row)} in ${rows}`);
    this.line(`${this.budget}.step()?;`);
    for (const [column, arg] of matched.entries()) {
      this.#bindOrTest(itemOf(rowCode(row, table), column), arg);
    }
  }

  #match(goal: MatchGoal, view: View): void {
    const tally = this.context.tallies.get(goal.slot);
    if (tally !== undefined) {
      this.#countVotes(goal, tally);
      return;
    }
    const table = tableOf(this.context, goal.slot);
    const bound = new Set(this.variables.keys());
    if (this.bounded?.args === goal.args && !goal.args.some((arg) => isKnown(arg, bound))) {
      const { column } = this.bounded;
      const index = indexFor(table, { args: goal.args, known: [column], mayAdd: true });
      this.each(
        goal,
        `${table.name}.near(${view}, ${index}, ${columnReader(table, column)}, moved)`,
      );
      return;
    }
    // A computed argument is evaluated once, before the loop.
    const args = goal.args.map((arg, column): Expression => {
      if (!isKnown(arg, bound) || !this.emit(arg).canFail) return arg;
      const name = `${table.name} ${column} #${this.variables.size}`;
      this.variables.set(name, this.value(arg, 'argument'));
      return { kind: 'variable', name };
    });
    this.each(goal, this.#candidates(table, args, view), { matched: args });
  }

  /** Looks up a count without a table. The planner has checked that its group is bound by now. */
  #countVotes({ args }: MatchGoal, { clause: { head }, votes }: Tally): void {
    const counted = head.parts.findIndex(({ kind }) => kind !== 'plain');
    // The variables of the group take the reader's arguments, and the counted one stays free.
    const given = new Map<string, Expression>();
    for (const [column, term] of head.row.entries()) {
      for (const name of variablesOf(term)) {
        given.set(name, column === counted ? variable('#voter') : at(args, column));
      }
    }
    const table = tableOf(this.context, votes.slot);
    const voteArgs = votes.args.map((arg) => substitute(arg, given));
    const { row, condition } = this.matches(table, voteArgs, []);
    const count = this.names.take('count');
    const candidates = this.#candidates(table, voteArgs, 'NEW');
    this.line(`let ${count} = ${candidates}.filter(|${row}| ${condition}).count() as i64;`);
    this.require(`${count} > 0`, `${count} == 0`);
    this.#bindOrTest(local(count, typeNamed('i64')), at(args, counted));
  }

  #bindOrTest(value: Code, arg: Expression): void {
    this.#unify(value, arg, this.variables, {
      bind: (name, code) => this.define(name, code),
      test: (condition) => this.test(condition),
    });
  }

  /** Emits an iterator over at least the rows that match the arguments. */
  #candidates(table: Table, args: readonly Expression[], view: View): string {
    const bound = new Set(this.variables.keys());
    const known = [...args.keys()].filter((column) => isKnown(at(args, column), bound));
    const index = indexFor(table, { args, known, mayAdd: this.mayAddIndexes });
    if (index === null) return `${table.name}.scan(${view})`;
    const columns = at(table.indexes, index);
    const key = columns.map((column) => this.emit(at(args, column)));
    if (table.lead !== null && columns.includes(table.lead) && columns.length > 1) {
      const lead = owned(this.emit(at(args, table.lead)));
      return `${table.name}.seek(${view}, ${index}, ${lead}, || ${emitHash(key)})`;
    }
    return `${table.name}.probe(${view}, ${index}, ${emitHash(key)})`;
  }

  /** Emits the condition that some fact matches a negated goal and passes its tests. */
  exists({ slot, args, tests }: AbsentGoal, view: View): string {
    const table = tableOf(this.context, slot);
    const { row, condition } = this.matches(table, args, tests);
    if (condition === 'true') return `!${table.name}.is_empty(${view})`;
    return `${this.#candidates(table, args, view)}.any(|${row}| ${condition})`;
  }

  /** Emits the condition that a row matches the arguments. Their unbound variables stay local. */
  matches(
    table: Table,
    args: readonly Expression[],
    tests: readonly Expression[],
  ): { readonly row: string; readonly condition: string } {
    const row = this.names.nested().take('other');
    const variables = new Map(this.variables);
    const conditions: Code[] = [];
    for (const [column, arg] of args.entries()) {
      this.#unify(itemOf(rowCode(row, table), column), arg, variables, {
        bind: (name, code) => variables.set(name, code),
        test: (condition) => conditions.push(condition),
      });
    }
    conditions.push(...tests.map((test) => this.emit(test, variables)));
    const texts = conditions.map((each) =>
      each.canFail ? `join.attempt(|| Ok(${owned(each)})) == Some(true)` : allOf([each]),
    );
    return { row, condition: texts.join(' && ') || 'true' };
  }

  /** Matches one argument against a value: binds a variable, compares, or takes a tuple apart. */
  #unify(
    value: Code,
    arg: Expression,
    variables: Map<string, Code>,
    on: { bind: (name: string, code: Code) => void; test: (condition: Code) => void },
  ): void {
    if (arg.kind === 'wildcard') return;
    if (arg.kind === 'variable' && !variables.has(arg.name)) on.bind(arg.name, value);
    else if (arg.kind === 'tuple') {
      for (const [index, item] of arg.items.entries()) {
        this.#unify(itemOf(value, index), item, variables, on);
      }
    } else {
      invariant(isKnown(arg, new Set(variables.keys())), 'a goal waits for its arguments');
      on.test(comparison(value, '==', this.emit(arg, variables)));
    }
  }

  /** Returns the join's code, with `found` as the innermost lines. */
  text(found: Lines): Lines {
    let inner = found;
    for (const piece of this.#pieces.toReversed()) {
      if (piece.kind === 'open') inner = block(piece.text, inner);
      else if (piece.kind !== 'column' || uses(inner, piece.name)) inner = [piece.text, ...inner];
    }
    return inner;
  }
}

function uses(lines: Lines, name: string): boolean {
  const word = new RegExp(`\\b${name}\\b`);
  return lines.some((line) => word.test(line));
}

/** Returns the code of a variable that refers to a row of the table. */
export function rowCode(name: string, { types }: Pick<Table, 'types'>): Code {
  return { text: name, type: typeNamed('tuple', ...types), form: 'reference', canFail: false };
}

/** Emits a closure that reads an integer column of a row. */
export function columnReader({ types }: Table, column: number): string {
  return `|row| row${itemPath(column, types.length)}`;
}

/** Emits the tuple of some columns of `row`, without copying them. */
export function emitKey(table: Table, columns: readonly number[], row = 'row'): string {
  return tuple(columns.map((column) => passed(itemOf(rowCode(row, table), column))));
}

/** Emits the hash of a key. A tuple hashes like the sequence of its items. */
export function emitHash(key: readonly Code[]): string {
  const items = key.map(passed);
  return `hash(${items.length === 1 ? items[0] : tuple(items)})`;
}
