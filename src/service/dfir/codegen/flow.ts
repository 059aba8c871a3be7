/**
 * Emits the `dfir_syntax!` flow of a role (ADR 37).
 *
 * Each clause is an operator that produces one batch of changes per tick. The batches of a relation
 * flow into its table, which then becomes a `singleton()`. A clause refers to the relations that it
 * reads as `#name`, so DFIR schedules it after they are complete. That is stratification.
 */

import { at, defined } from '../../../base/assert.ts';
import type { Stratum } from '../../../engine/exec/codegen/plan/role-plan.ts';
import { solutionsDiffer } from '../../../engine/exec/codegen/plan/solutions.ts';
import type { ClauseCode } from './clause.ts';
import {
  type RoleContext,
  relationOf,
  slotsReadBy,
  sourceComment,
  type Table,
  tableOf,
} from './role-context.ts';
import { block, indent, type Lines, paragraphs, slice } from './rust-source.ts';

const eachTick = 'iter_ref(#tick)';

/** Emits the statements of the flow. */
export function emitFlow(context: RoleContext, clauses: readonly ClauseCode[]): Lines {
  const { plan, tables } = context;
  const derived = new Set(plan.strata.flatMap(({ slots }) => slots));
  const given = [...tables.values()].filter(({ slot }) => !derived.has(slot));
  const strata = plan.strata.map((stratum) => {
    const tally = context.tallies.get(at(stratum.slots, 0));
    if (tally !== undefined) {
      return [
        sourceComment(context, tally.clause, '//'),
        ...indent(['// Its readers count the votes.']),
      ];
    }
    const inStratum = clauses.filter((clause) => stratum.clauses.includes(clause.plan));
    if (stratum.recursive) return emitRecursion(context, stratum, inStratum);
    return emitRelation(context, inStratum);
  });
  const ofKind = (kind: string): readonly ClauseCode[] =>
    clauses.filter((each) => each.plan.clause.kind === kind);
  const titled = (title: Lines, lines: Lines): Lines =>
    lines.length > 0 ? [...title, ...lines] : [];
  return paragraphs([
    ["tick = source_iter([()]) -> persist::<'static>() -> handoff();"],
    titled(
      ['// Inputs, static tables, and relations that are only carried from the previous tick.'],
      given.map(
        (table) =>
          `${table.name} = ${eachTick} -> map(|_| db.${table.name}${seal(table)}) -> singleton();`,
      ),
    ),
    ...strata,
    titled(
      ['// The facts of the next tick stay in their tables. `defer_tick()` would move them all.'],
      emitCarry(context, ofKind('next')),
    ),
    ...ofKind('send').map((each) => emitSink(context, each, sendOf(context, each))),
  ]);
}

function seal({ isLattice }: Table): string {
  return isLattice ? '.seal(&db.context)' : '.seal()';
}

/** Emits the operator of a clause. */
function operatorOf(context: RoleContext, { name, plan }: ClauseCode): string {
  const reads = slotsReadBy(context, plan).map((slot) => `#${tableOf(context, slot).name}`);
  const args = ['&db', ...reads].join(', ');
  return `${eachTick} -> map(|_| clauses::${name}(${args}))`;
}

function emitSink(context: RoleContext, clause: ClauseCode, sink: string): Lines {
  return [
    sourceComment(context, clause.plan, '//'),
    operatorOf(context, clause),
    `    -> for_each(|changes| ${sink});`,
  ];
}

/** The type of a `union()` nests once per input, and the Rust compiler limits the depth of types. */
const unionInputsMax = 16;

/** Emits the inputs of the union `name`, through smaller unions if there are many. */
function emitInputs<T>(
  context: RoleContext,
  name: string,
  inputs: readonly T[],
  emit: (input: T, to: string) => Lines,
): Lines {
  if (inputs.length <= unionInputsMax) return inputs.flatMap((input) => emit(input, name));
  const size = Math.max(unionInputsMax, Math.ceil(inputs.length / unionInputsMax));
  const lines: string[] = [];
  for (let start = 0; start < inputs.length; start += size) {
    const part = context.names.take(`${name} part`);
    const chunk = inputs.slice(start, start + size);
    const merge = chunk.length > 1 ? 'union()' : 'identity()';
    lines.push(...emitInputs(context, part, chunk, emit));
    lines.push(`${part} = ${merge} -> handoff() -> ${name};`);
  }
  return lines;
}

/** Emits the node that applies the changes of some clauses to their common target. */
function emitRelation(context: RoleContext, clauses: readonly ClauseCode[]): Lines {
  const first = at(clauses, 0);
  const name = first.target;
  const sealed = seal(tableOf(context, first.plan.slot));
  if (clauses.length === 1) {
    return [
      sourceComment(context, first.plan, '//'),
      `${name} = ${operatorOf(context, first)}`,
      `    -> map(|changes| db.${name}.apply(changes)${sealed}) -> singleton();`,
    ];
  }
  return [
    ...emitInputs(context, name, clauses, (each, to) => [
      sourceComment(context, each.plan, '//'),
      `${operatorOf(context, each)} -> ${to};`,
    ]),
    `${name} = union() -> fold(|| (), |_, changes| _ = db.${name}.apply(changes))`,
    `    -> map(|()| db.${name}${sealed}) -> singleton();`,
  ];
}

/** The Rust names of the parts of one recursion. */
interface RecursionNames {
  /** The field of `Tables` that holds the `Recursion`. All others are operators. */
  readonly recursion: string;
  /** Starts the first round, once the clauses without recursion have been applied. */
  readonly base: string;
  readonly entry: string;
  /** The current round, in the inner loop, and all rounds, in the outer loop. */
  readonly round: string;
  readonly rounds: string;
  readonly fixpoint: string;
}

/** Emits a loop in which a `Round` circulates until the relations stop growing. */
function emitRecursion(
  context: RoleContext,
  { slots }: Stratum,
  clauses: readonly ClauseCode[],
): Lines {
  const tables = slots.map((slot) => tableOf(context, slot));
  const take = (part: string): string => context.names.take(`${at(tables, 0).name} ${part}`);
  const names: RecursionNames = {
    recursion: take('recursion'),
    base: take('base'),
    entry: take('entry'),
    round: take('round'),
    rounds: take('rounds'),
    fixpoint: take('fixpoint'),
  };
  const { recursion, base, fixpoint } = names;
  const isPersisted = slots.every((slot) => context.plan.persisted.has(slot));
  context.fields.push(`${recursion}: Recursion = Recursion::new(${isPersisted});`);

  const recursive = clauses.filter(({ plan }) => context.recursive.has(plan));
  const baseClauses = clauses.filter((each) => !recursive.includes(each));
  const relations = slice(tables.map(({ name }) => `&db.${name}`));
  const outerGoals = (kind: 'match' | 'absent'): string => {
    const goals = recursive.flatMap(({ plan }) => plan.goals);
    const read = goals.flatMap((goal) => (goal.kind === kind ? [goal.slot] : []));
    const outer = [...new Set(read)].filter((slot) => !slots.includes(slot));
    return slice(outer.map((slot) => `*#${tableOf(context, slot).name}`));
  };
  const startArgs = ['&db.context', relations, outerGoals('match'), outerGoals('absent')];
  const roundBody = [
    ...recursive.flatMap((each) => emitRecursiveStep(context, each)),
    `db.${recursion}.advance(&db.context, ${at(recursive, 0).plan.index}, ${relations})`,
  ];
  const merge = baseClauses.length > 1 ? 'union() -> fold(|| (), |_, ()| ())' : 'identity()';
  return [
    ...emitInputs(context, base, baseClauses, (each, to) => [
      sourceComment(context, each.plan, '//'),
      operatorOf(context, each),
      `    -> map(|changes| _ = db.${each.target}.apply(changes)) -> ${to};`,
    ]),
    `${base} = ${baseClauses.length === 0 ? eachTick : merge}`,
    `    -> filter_map(|_| db.${recursion}.start(${startArgs.join(', ')}));`,
    ...emitLoops(names, roundBody),
    ...tables.map(
      ({ name }) =>
        `${name} = iter_ref(#${fixpoint}) -> map(|_| db.${name}.seal_fixpoint()) -> singleton();`,
    ),
  ];
}

/** Emits the statement that adds what a recursive clause derives in one round. */
function emitRecursiveStep(context: RoleContext, { name, plan, target }: ClauseCode): Lines {
  const reads = plan.reads.map((slot) => `&${relationOf(tableOf(context, slot))}`);
  const args = ['&db', 'round', ...reads].join(', ');
  return [
    sourceComment(context, plan, '//'),
    `db.${target}.extend(&db.context, clauses::${name}(${args}));`,
  ];
}

/** Emits the operators from `base` to `fixpoint`. `roundBody` returns the next round, if any. */
function emitLoops(names: RecursionNames, roundBody: Lines): Lines {
  const { base, entry, round, rounds, fixpoint } = names;
  const inner = [
    `${entry} -> batch() -> ${round};`,
    `${round} = union() -> tee();`,
    ...block(`${round} -> filter_map(|round|`, roundBody, `) -> defer_tick() -> ${round};`),
  ];
  const outer = [
    `${entry} = ${base} -> batch();`,
    ...block('loop', inner, ';'),
    `${rounds} = ${round} -> all_iterations();`,
  ];
  return [
    ...block('loop', outer, ';'),
    `${fixpoint} = ${rounds} -> all_iterations() -> fold(|| (), |_, _| ()) -> handoff();`,
  ];
}

/** Emits what passes facts to the next tick: the `next` clauses, and the views of `stable`. */
function emitCarry(context: RoleContext, clauses: readonly ClauseCode[]): Lines {
  const { plan, tables } = context;
  // A persistence clause has no code, because it is a flag of its table.
  const withoutCode = plan.clauses.filter((clause) => !context.clauses.includes(clause));
  const persisting = withoutCode.filter(
    ({ clause, slot }) => clause.kind === 'next' && tables.has(slot),
  );
  const withoutLattice = clauses.filter((clause) => !plan.isLattice[clause.plan.slot]);
  const lattices = [...tables.values()].flatMap(({ name, next }) => {
    if (next === null) return [];
    const writers = clauses.filter(({ target }) => target === next);
    return [
      ...emitRelation(context, writers),
      `${next} -> for_each(|facts| db.${name}.unmerged.mirror(facts));`,
    ];
  });
  const mirrors = Array.from(plan.layout.stable).flatMap(([slot, stable]) => {
    if (plan.carried.has(slot)) return [];
    const [source, view] = [tableOf(context, slot).name, tableOf(context, stable).name];
    return [`${eachTick} -> for_each(|_| db.${view}.mirror(#${source}));`];
  });
  return [
    ...persisting.flatMap((each) => [
      sourceComment(context, each, '//'),
      ...indent(['// See `Kind::Persisted`.']),
    ]),
    ...withoutLattice.flatMap((each) =>
      emitSink(context, each, `_ = db.${each.target}.apply(changes)`),
    ),
    ...lattices,
    ...mirrors,
  ];
}

function sendOf({ outboxes }: RoleContext, { plan, target }: ClauseCode): string {
  const { name } = defined(outboxes.get(plan.clause.head.relation), 'a channel');
  if (plan.strategy !== 'event')
    return `db.${name}.send_new(${plan.index}, &db.${target}, changes)`;
  const { shape } = plan.head;
  const areDistinct = shape === 'aggregate' || (shape === 'plain' && solutionsDiffer(plan));
  return `db.${name}.send(changes, ${areDistinct})`;
}
