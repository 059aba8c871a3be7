/**
 * Emits the replacement of one fact by another in the same record, as when a register advances or
 * a key gets a new value. This saves linking one record, unlinking another and propagating both. It
 * applies only if the readers of the relation cannot tell the difference, or are bounded by it.
 */

import { defined } from '../../../../base/assert.ts';
import { type Expression, variablesOf } from '../../../../language/ir/expression.ts';
import { isRelational, namesIn } from '../../goal.ts';
import { carriedGoal, ownGoal } from '../carry-clause.ts';
import { boundOf } from '../emit-delta-join.ts';
import { JoinWriter, type LocalFact } from '../join-writer.ts';
import { block, type Lines, range } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';
import { pinnedColumns } from '../plan/access-patterns.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { matchesEvent } from '../plan/idle-tick.ts';
import { emitRetraction, type Retraction } from './emit-retraction.ts';
import { emitOthersFilled, incrementalReaders } from './readers.ts';

/**
 * Emits the case in which the insertion replaces the only retracted fact, and then leaves the block
 * `label`. In any other case the code changes nothing.
 */
export function emitOverwrite(
  context: ModuleContext,
  { when, values }: LocalFact,
  retraction: Retraction,
  label: string,
): Lines {
  const { plan, join } = context;
  const { slot } = retraction.plan;
  const table = join.tableOf(slot);
  const isRegister = plan.transient.registers.has(slot);
  // The columns on which the old and the new fact agree.
  const { keyColumns } = table.options;
  const hasKey = keyColumns.length < table.arity;
  const identifying = hasKey ? keyColumns : pinnedColumns(retraction.own, retraction.negated);
  if (!isRegister && identifying.length === 0) return [];
  const fixed = isRegister ? [] : identifying;
  if (table.tail !== null || !isDeterminedBy(retraction, fixed)) return [];
  const stable = plan.layout.stable.get(slot);
  const view = stable !== undefined && plan.watched.has(stable) ? [stable] : [];
  const tests = [when, ...(isRegister ? [`N_${table.id} === 1`] : [])];
  const moves: string[] = [];
  for (const changed of [slot, ...view]) {
    for (const reader of incrementalReaders(context, changed)) {
      // The caller has checked that recomputed readers cannot fire.
      if (reader === retraction.plan || reader.strategy !== 'delta') continue;
      const moved = isRegister && changed === slot ? emitMovedBound(context, reader, slot) : null;
      if (moved === null) tests.push(...emitIsUnaffected(context, reader, changed, fixed));
      else moves.push(...moved);
    }
  }
  // A reader that joins no other table is always affected, so the case could never apply.
  if (tests.includes('!(true)')) return [];
  const overwrite = (record: string): string => {
    const old = table.columnsOf('old').join(', ');
    const newColumns = range(table.arity).map((column) => `new${column}`);
    const key = fixed.map((column) => defined(newColumns[column], 'a column'));
    const sameKey = isRegister ? null : table.probe('r', fixed, key);
    return [
      `{ const old = ${record}, ${newColumns.map((name, at) => `${name} = ${values[at]}`).join(', ')};`,
      // A declared key is not trusted: the record must be the only one that has the new key.
      // Any other record adds 2, so `found` is 1 only in that case.
      sameKey === null
        ? 'const found = 1;'
        : `let found = 0; ${sameKey.head} if (${sameKey.test.join(' && ')}) found += r === old ? 1 : 2;`,
      ...block('if (found === 1 && old.l !== T)', [
        ...moves,
        ...(stable === undefined
          ? []
          : [`if (old.d === 0) { erase_${slot}(old); store_${slot}(old); }`]),
        ...view.map((each) => {
          const { replace, seek } = join.tableOf(each);
          return `${replace}(${seek}(${old}), ${newColumns.join(', ')});`;
        }),
        `${table.replace}(old, ${newColumns.join(', ')}); break ${label};`,
      ]),
      '}',
    ].join('\n');
  };
  return block(`if (${tests.join(' && ')})`, emitRetraction(context, retraction, overwrite));
}

/**
 * Whether the retraction concerns one value of the `fixed` columns, and whether a fact is carried
 * depends on no other column. The new fact then has the support of the old one.
 */
function isDeterminedBy({ plan, own, negated }: Retraction, fixed: readonly number[]): boolean {
  const names = own.args.flatMap(variablesOf);
  const read = plan.goals.flatMap((goal) => (goal === own ? [] : namesIn(goal)));
  const pinned = pinnedColumns(own, negated);
  return (
    fixed.length < names.length &&
    new Set(names).size === names.length &&
    names.every((name, column) =>
      fixed.includes(column) ? pinned.includes(column) : !read.includes(name),
    )
  );
}

/** Returns conditions under which the reader ignores a change outside the `fixed` columns. */
function emitIsUnaffected(
  context: ModuleContext,
  reader: ClausePlan,
  slot: number,
  fixed: readonly number[],
): readonly string[] {
  const isIgnored = (arg: Expression, column: number): boolean =>
    arg.kind === 'wildcard' || fixed.includes(column);
  if (reader.goals.some((goal) => matchesEvent(context.plan, goal))) return [];
  const onSlot = reader.goals.filter(isRelational).filter((goal) => goal.slot === slot);
  const affected = onSlot.filter(({ args }) => !args.every(isIgnored));
  return affected.map((goal) => `!(${emitOthersFilled(context, reader, goal)})`);
}

/**
 * For a reader of the form `persist log(s) until next(t), s < t`, emits the update of the facts
 * between the `old` record of the register and its new value. Returns null for any other reader.
 */
function emitMovedBound(context: ModuleContext, reader: ClausePlan, slot: number): Lines | null {
  const own = carriedGoal(context, reader) === null ? null : ownGoal(context, reader);
  const [negated, ...others] = reader.goals.filter((goal) => goal !== own);
  if (own === null || others.length > 0 || negated?.kind !== 'absent') return null;
  const bound = boundOf(context, reader, [own], negated);
  if (bound === null) return null;
  const register = context.join.tableOf(slot);
  const [from, to] = [register.column('old', bound.by), `new${bound.by}`];
  // The fast path has committed, so the step limit does not apply.
  const join = { ...context.join, stepsMax: null };
  const writer = new JoinWriter(join);
  const between = [
    `const low = Math.min(${from}, ${to}), high = Math.max(${from}, ${to}), count = 0;`,
  ];
  writer.moved = { ...bound, between };
  writer.goal({ goal: own, mode: 'n' });
  const record = defined(writer.records.get(own.args), 'the carried goal has been joined');
  const stays = new JoinWriter(join, writer);
  const values = range(register.arity).map((column) => `new${column}`);
  stays.goal({ goal: negated, mode: { when: 'true', values } });
  const update = context.join.tableOf(own.slot).count('k', record, []);
  return block(
    '',
    writer.text([`let sg = -${record}.k;`, ...stays.text(['sg += 1;']), `if (sg !== 0) ${update}`]),
  );
}
