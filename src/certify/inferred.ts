/**
 * Turns what a rule inferred about the original into premises: equations between the columns of
 * every fact, and functional dependencies within a tick. A premise that a proof uses is itself
 * proved by induction, or the step stays uncertified (docs/certificates.md#premises).
 */

import { at } from '../base/assert.ts';
import { memoized } from '../base/memoized.ts';
import { atomsOf, type Clause } from '../ir/clause.ts';
import { constantIn } from '../ir/constant.ts';
import { keyColumn, keyExpression } from '../ir/partition-key.ts';
import { printExpression } from '../ir/print/expression.ts';
import type { Program, Role } from '../ir/program.ts';
import { channelNamed, roleNamed } from '../ir/schema.ts';
import { coerce } from '../prove/encode/sorts.ts';
import { and, equal, implies, variable } from '../smt/build.ts';
import { columnFunction, headSorts, type Source } from './clause.ts';
import { all, type FactSet, mentions } from './logic.ts';
import { mayDerive } from './product.ts';
import type { Claim, Premise } from './proof.ts';
import {
  arbitraryTick,
  clausesOf,
  declaredText,
  determines,
  hasLattice,
  isRead,
  namesReadBy,
  relationNamed,
  type Tick,
  union,
} from './tick.ts';
import type { ColumnEquation, InferredDependency, Witness } from './witness.ts';

/** Returns a function that lists the premises about a tick of `program`. */
export function inferredPremises(program: Program, { inferred, subject }: Witness) {
  if (inferred === undefined) return (): readonly Premise[] => [];
  const declared = declaredEquations(program);
  const functions = [...program.functions, ...declared.map((each) => each.function)];
  const anyTick = (role: Role): Tick => arbitraryTick(program, role, () => true);

  /** Returns the facts that satisfy an equation, or null if it can change without a clause. */
  function satisfying({ role: name, relation, column, value }: ColumnEquation): FactSet | null {
    const role = roleNamed(program, name);
    if (role === undefined || !isRead(role, relation)) return null;
    const tick = anyTick(role);
    const columns = tick.columns(relation);
    const names = columns.map((_, index) => `#${index}`);
    const { of } = columnFunction({ program: { ...program, functions }, role }, relation, names, [value]);
    const holds: FactSet = (fact) =>
      equal(at(fact, column), coerce(at(of(fact), 0), at(fact, column).sort));
    // A merge changes a lattice column, and `me` changes when a message travels.
    const any = tick.sorts(relation).map((sort, index) => variable(`column ${index}`, sort));
    const merged = any.filter((_, index) => at(columns, index).type.kind === 'lattice');
    const isLocal = relationNamed(role, relation) !== undefined;
    return mentions(holds(any), isLocal ? merged : [...merged, tick.me]) ? null : holds;
  }

  /** Every clause and initial fact keeps the equation, if all facts that it reads keep theirs. */
  const equationStep = memoized((equation: ColumnEquation) => (): readonly Claim[] => {
    const isSent = channelNamed(program, equation.relation) !== undefined;
    const holds = satisfying(equation);
    return program.roles.flatMap((role) => {
      const clauses = [...role.clauses, ...initialClauses(role)].filter(
        ({ head }) => head.relation === equation.relation && (isSent || role.name === equation.role),
      );
      if (holds === null || clauses.length === 0) return [];
      const tick = anyTick(role);
      const keeps = (clause: Clause) =>
        all(headSorts(tick, clause), (fact) =>
          implies(mayDerive(tick.derivation(clause), fact), holds(fact.slice(isSent ? 1 : 0))),
        );
      const title = equationText(tick.program, equation);
      return inductionStep(title, and(clauses.map(keeps)), () => equationsIn(tick));
    });
  });

  function equationsIn(tick: Tick): readonly Premise[] {
    const about = (equation: ColumnEquation, rest: Omit<Premise, 'formula'>): Premise[] => {
      const holds = equation.role === tick.role.name ? satisfying(equation) : null;
      if (holds === null) return [];
      const sets = sourcesOf(tick, equation.relation).map((source) => tick.read(source));
      const formula = all(tick.sorts(equation.relation), (fact) =>
        and(sets.map((facts) => implies(facts(fact), holds(fact)))),
      );
      return [{ ...rest, formula }];
    };
    return [];
  }
}
