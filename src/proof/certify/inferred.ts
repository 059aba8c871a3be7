/**
 * Turns what a rule inferred about the original into premises: equations between the columns of
 * every fact, and functional dependencies within a tick. A premise that a proof uses is itself
 * proved by induction, or the step stays uncertified (docs/explanations/arguments.md#premises).
 */

import { at, defined } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { now } from '../../language/ir/build.ts';
import { type Clause, namesReadBy } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import { keyColumn, keyExpression } from '../../language/ir/partition-key.ts';
import { printExpression } from '../../language/ir/print/expression.ts';
import type { Channel, Program, Role } from '../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { coerce } from '../prove/encode/sorts.ts';
import { and, equal, implies } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { columnFunction, headSorts } from './clause.ts';
import { all, arbitraryFact, type FactSet, mentions } from './logic.ts';
import { mayDerive } from './product.ts';
import type { Claim, Premise } from './proof.ts';
import {
  arbitraryTick,
  declaredText,
  determines,
  isRead,
  relationNamed,
  type Tick,
  union,
} from './tick.ts';
import type { ColumnEquation, Inferred, TickDependency } from './witness.ts';

/** The premises about the ticks of one program. */
export class InferredPremises {
  /** The original, with a function for each column that a channel's dependency determines. */
  readonly #program: Program;
  readonly #inferred: Inferred;
  readonly #declared: ReturnType<typeof declaredEquations>;

  constructor(program: Program, inferred: Inferred) {
    this.#declared = program.channels.flatMap(declaredEquations);
    const functions = [...program.functions, ...this.#declared.map((each) => each.function)];
    this.#program = { ...program, functions };
    this.#inferred = inferred;
  }

  /** Returns the premises about a tick of the original. */
  about(tick: Tick): readonly Premise[] {
    const dependencies = this.#inferred.dependencies.filter((each) => isAbout(tick, each));
    return [...this.#equations(tick), ...dependencies.map((each) => this.#dependency(tick, each))];
  }

  /** An equation holds of the facts in memory, on disk and in delays alike. */
  #equations(tick: Tick): readonly Premise[] {
    const premise = (equation: ColumnEquation, rest: Omit<Premise, 'formula'>): Premise[] => {
      const holds = this.#satisfying(tick, equation);
      if (holds === null) return [];
      return [{ ...rest, formula: always(tick, equation.relation, holds) }];
    };
    const derived = this.#inferred.equations.filter(
      (each) => isAbout(tick, each) && isDerived(tick, each.relation),
    );
    return [
      ...derived.flatMap((each) => {
        const induction = this.#equationStep(each);
        return premise(each, { text: equationText(tick, each), standing: 'inductive', induction });
      }),
      ...this.#declared
        .filter((each) => isAbout(tick, each))
        .flatMap((each) => premise(each, { text: each.text, standing: 'assumed' })),
    ];
  }

  /** Returns the test of an equation, or null if a merge or a change of `me` could break it. */
  #satisfying(tick: Tick, { relation, column, value }: ColumnEquation): FactSet | null {
    const { role } = tick;
    const columns = tick.columns(relation);
    const names = columns.map((_, index) => `#${index}`);
    const { of } = columnFunction({ program: this.#program, role }, relation, names, [value]);
    const holds: FactSet = (fact) =>
      equal(at(fact, column), coerce(at(of(fact), 0), at(fact, column).sort));
    const { fact, merged } = arbitraryFact(columns);
    const travels = relationNamed(role, relation) === undefined;
    return mentions(holds(fact), travels ? [...merged, tick.me] : merged) ? null : holds;
  }

  /**
   * Each initial fact satisfies the equation, and so does each fact that a clause derives. The
   * function is memoized, because `Proof` recognizes by identity an induction that it has checked.
   */
  readonly #equationStep = memoized((equation: ColumnEquation) => (): readonly Claim[] => {
    const reader = this.#anyTick(equation.role);
    const holds = this.#satisfying(reader, equation);
    const isSent = channelNamed(this.#program, equation.relation) !== undefined;
    return (isSent ? this.#program.roles : [reader.role]).flatMap((role) => {
      if (holds === null || sourcesOf(role, equation.relation).length === 0) return [];
      const tick = this.#anyTick(role.name);
      const goal = derivesOnly(tick, equation.relation, holds);
      return inductionStep(equationText(reader, equation), goal, () => this.#equations(tick));
    });
  });

  /** The dependency has an induction step if the previous tick derives the whole relation. */
  #dependency(tick: Tick, dependency: TickDependency): Premise {
    const { relation, from, to } = dependency;
    const premise = {
      text: dependencyText(tick, dependency),
      formula: determines(tick.facts(relation), tick.sorts(relation), from, [to]),
    };
    const isOnlyCarried =
      relationNamed(tick.role, relation) !== undefined &&
      !hasLattice(tick.columns(relation)) &&
      sourcesOf(tick.role, relation).every((each) => each.kind === 'next' && tick.isPlain(each));
    if (!isOnlyCarried) return { ...premise, standing: 'open' };
    return { ...premise, standing: 'inductive', induction: this.#dependencyStep(dependency) };
  }

  readonly #dependencyStep = memoized((dependency: TickDependency) => (): readonly Claim[] => {
    const { role, relation, from, to } = dependency;
    const tick = this.#anyTick(role);
    const derivations = tick.derivations('next', relation);
    const goal = determines(union(derivations), tick.sorts(relation), from, [to]);
    const names = derivations.flatMap(({ clause }) => namesReadBy(clause));
    const premises = () => [...tick.premises(names), ...this.about(tick)];
    return [inductionStep(dependencyText(tick, dependency), goal, premises)];
  });

  #anyTick(name: string): Tick {
    const role = defined(roleNamed(this.#program, name), 'a premise is about a role');
    return arbitraryTick(this.#program, role, () => true);
  }
}

/** States that all facts of a name pass a test: in memory, on disk and in delays. */
export function always(tick: Tick, name: string, holds: FactSet): Formula {
  return all(tick.sorts(name), (fact) =>
    and(readings(tick, name).map((facts) => implies(facts(fact), holds(fact)))),
  );
}

/** States that the role's clauses and initial facts derive only facts that pass a test. */
export function derivesOnly(tick: Tick, name: string, holds: FactSet): Formula {
  const keeps = (clause: Clause): Formula =>
    all(headSorts(tick, clause), (fact) => {
      const columns = clause.kind === 'send' ? fact.slice(1) : fact;
      return implies(mayDerive(tick.derivation(clause), fact), holds(columns));
    });
  return and(sourcesOf(tick.role, name).map(keeps));
}

function inductionStep(title: string, goal: Formula, premises: () => readonly Premise[]): Claim {
  // A stronger invariant may imply it.
  return { lemma: 'induction', title, goal, premises, isSufficient: true };
}

/** A channel's dependency holds among all messages, so one function gives the column in all. */
function declaredEquations({ name, columns, dependencies, to: role }: Channel) {
  const indexOf = (column: string): number => columns.findIndex((each) => each.name === column);
  return dependencies.flatMap((dependency) => {
    const from = dependency.from.map(indexOf);
    const parameters = from.map((index) => at(columns, index));
    return dependency.to.map(indexOf).map((column) => {
      const key = `key:${name}:${from.join(',')}:${column}`;
      const result = at(columns, column).type;
      return {
        role,
        relation: name,
        column,
        value: { kind: 'call', function: key, args: from.map(keyColumn) } as const,
        function: { name: key, parameters, result, body: null, dependencies: [] },
        text: declaredText(name, dependency),
      };
    });
  });
}

function isAbout(tick: Tick, { role, relation }: ColumnEquation | TickDependency): boolean {
  return role === tick.role.name && isRead(tick.role, relation);
}

/** Checks that all facts of the name come from clauses or are initial. Clients send anything. */
function isDerived({ program, role }: Tick, name: string): boolean {
  const sender = roleNamed(program, channelNamed(program, name)?.from ?? '');
  return relationNamed(role, name) !== undefined || sender?.external === false;
}

/** Returns the role's clauses with this head, and its initial facts as clauses without a body. */
function sourcesOf({ clauses, initial }: Role, name: string): readonly Clause[] {
  const facts = initial.map(({ relation, args }) => now(relation, args, []));
  return [...clauses, ...facts].filter(({ head }) => head.relation === name);
}

/** Returns the sets of facts that the role's clauses read under this name. */
function readings(tick: Tick, relation: string): readonly FactSet[] {
  const sets = [tick.facts(relation)];
  for (const literal of tick.role.clauses.flatMap(({ body }) => body)) {
    if (literal.kind !== 'stable' && literal.kind !== 'expired') continue;
    if (literal.atom.relation !== relation) continue;
    const delayMs = literal.kind === 'expired' ? constantIn(tick.program, literal.delayMs) : 0;
    sets.push(tick.read({ kind: literal.kind, relation, delayMs }));
  }
  return sets;
}

function equationText(tick: Tick, { relation, column, value }: ColumnEquation): string {
  const names = tick.columns(relation).map(({ name }) => name);
  const equation = `${at(names, column)} == ${printExpression(keyExpression(value, names))}`;
  return `\`${equation}\` holds in every \`${relation}\``;
}

function dependencyText(tick: Tick, { relation, from, to }: TickDependency): string {
  const nameOf = (index: number): string => at(tick.columns(relation), index).name;
  return `\`${relation}\` has the dependency (${from.map(nameOf).join(', ')}) -> (${nameOf(to)})`;
}
