/**
 * A finite structure for a ground query: the fewest facts of the solver's model that satisfy the
 * instances. All other facts are false, so quantifiers can be evaluated by joins.
 */

import { at } from '../../../base/assert.ts';
import { memoized } from '../../../base/memoized.ts';
import { type Compound, type Formula, isOperator, type Term } from '../formula.ts';
import { sortKey } from '../sort.ts';
import { type Substitution, substitute } from '../substitute.ts';
import {
  type Assignment,
  type Environment,
  isSame,
  keyOf,
  symbolOf,
  type Valued,
} from './assignment.ts';
import { applicationsIn, columnTable, type Generator, generatorsOf } from './generators.ts';
import type { Axiom, Instance, Instances } from './instances.ts';
import { isQuantifier, type Quantifier } from './normal-form.ts';

export type Row = readonly Valued[];

export class Structure {
  /** The axioms that must hold here, beside the hypotheses. */
  readonly active: Set<Axiom> = new Set();
  readonly assignment: Assignment;
  readonly #instances: Instances;
  /** The facts of each relation, the known arguments of each function, and the columns and sorts. */
  readonly #tables = new Map<string, Map<string, Row>>();
  /** The literals that the instances rely on, and the keys of the facts that these deny. */
  readonly #literals = new Set<Formula>();
  readonly #denied = new Set<string>();
  #changed = new Set<string>();
  #size = 0;

  constructor(assignment: Assignment, instances: Instances) {
    this.assignment = assignment;
    this.#instances = instances;
    const isTrue = (part: Formula): boolean => assignment.valueOf(part, null) === true;
    // A new fact can take away the reason for which an earlier instance held.
    for (let size = -1; size < this.#size; ) {
      size = this.#size;
      for (const { axiom, body } of instances.all) {
        if (!axiom.isNested || this.active.has(axiom)) this.#satisfy(body, isTrue);
      }
    }
  }

  rows(table: string): Iterable<Row> {
    return this.#tables.get(table)?.values() ?? [];
  }

  /** Returns the arguments of all facts of an atom's relation. */
  factsLike(atom: Formula): readonly (readonly Term[])[] {
    const rows = isOperator(atom, 'apply') ? [...this.rows(symbolOf(atom))] : [];
    return rows.map((row) => row.map(({ term }) => term));
  }

  /** Returns the tables that have got rows since the previous call. */
  takeChanges(): ReadonlySet<string> {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  /** Checks a formula in normal form. A literal with a term that has no value does not hold. */
  holds(formula: Formula, environment: Environment | null): boolean {
    if (isQuantifier(formula)) {
      const isUniversal = formula.operator.kind === 'forall';
      const isDecisive = (inner: Environment) =>
        this.holds(at(formula.args, 0), inner) !== isUniversal;
      return this.someMatch(formula, environment, isDecisive) !== isUniversal;
    }
    if (isOperator(formula, 'and'))
      return formula.args.every((each) => this.holds(each, environment));
    if (isOperator(formula, 'or'))
      return formula.args.some((each) => this.holds(each, environment));
    const atom = isOperator(formula, 'not') ? at(formula.args, 0) : formula;
    if (isOperator(atom, 'apply')) {
      const args = this.assignment.valuesOf(atom.args, environment);
      const isFact = this.#tables.get(symbolOf(atom))?.has(`${args}`) === true;
      return args !== undefined && isFact === (atom === formula);
    }
    const nested = this.#nestedAxiom(formula);
    if (nested !== undefined) return this.active.has(nested);
    return this.assignment.valueOf(formula, environment) === true;
  }

  /** Binds the variables of a quantifier to each candidate in turn, until one passes the test. */
  someMatch(
    quantifier: Quantifier,
    outer: Environment | null,
    test: (environment: Environment) => boolean,
  ): boolean {
    const generators = generatorsOf(quantifier);
    const isEmpty = ({ tables, sample }: Generator) =>
      !sample && !tables.some((each) => this.#tables.has(each));
    if (generators.some(isEmpty)) return false;
    const environment: Environment = new Map(outer ?? []);
    for (const each of quantifier.operator.variables) environment.set(keyOf(each), null);
    const join = (index: number): boolean => {
      const generator = generators[index];
      if (generator === undefined) return test(environment);
      return this.#someRow(generator, environment, () => join(index + 1));
    };
    return join(0);
  }

  environmentOf(context: Substitution): Environment {
    const environment: Environment = new Map();
    for (const [key, term] of context) {
      const value = this.assignment.valueOf(term, null);
      environment.set(key, value === undefined ? null : { term, value });
    }
    return environment;
  }

  #someRow(
    { tables, args, sample }: Generator,
    environment: Environment,
    test: () => boolean,
  ): boolean {
    const sources = tables.map((table) => this.rows(table));
    if (sample !== undefined) sources.unshift([[this.assignment.valued(sample)]]);
    for (const rows of sources) {
      for (const row of rows) {
        const bound: string[] = [];
        const matches = args.every((arg, index) => {
          if (arg.kind !== 'variable' || environment.get(keyOf(arg)) !== null) {
            const value = this.assignment.valueOf(arg, environment);
            return value === undefined || isSame(value, at(row, index).value);
          }
          bound.push(keyOf(arg));
          environment.set(keyOf(arg), at(row, index));
          return true;
        });
        if (matches && test()) return true;
        for (const key of bound) environment.set(key, null);
      }
    }
    return false;
  }

  /** Guesses how the solver will satisfy a new instance. Returns false if it cannot in this structure. */
  extend({ body }: Instance): boolean {
    this.assignment.extend(body);
    const isPossible = this.#isPossible(body);
    if (isPossible) this.#satisfy(body, (part) => this.#isPossible(part));
    return isPossible;
  }

  #isPossible(formula: Formula): boolean {
    if (isOperator(formula, 'and')) return formula.args.every((each) => this.#isPossible(each));
    if (isOperator(formula, 'or')) return formula.args.some((each) => this.#isPossible(each));
    if (isOperator(formula, 'apply')) return !this.#denied.has(this.#factKey(formula));
    if (isNegatedAtom(formula)) return !this.holds(at(formula.args, 0), null);
    return (
      this.#nestedAxiom(formula) !== undefined || this.assignment.valueOf(formula, null) !== false
    );
  }

  #factKey(atom: Compound): string {
    return `${symbolOf(atom)}${this.assignment.valuesOf(atom.args, null)}`;
  }

  /** Adds what a ground formula needs. The solver's model chooses between disjuncts. */
  #satisfy(formula: Formula, isAllowed: (disjunct: Formula) => boolean): void {
    const nested = this.#nestedAxiom(formula);
    if (nested !== undefined) {
      this.#activate(nested);
    } else if (isOperator(formula, 'and')) {
      for (const part of formula.args) this.#satisfy(part, isAllowed);
    } else if (isOperator(formula, 'or')) {
      const chosen =
        formula.args.find((part) => this.holds(part, null)) ?? formula.args.find(isAllowed);
      // A premise that fails says nothing about which terms matter.
      if (chosen !== undefined && !isNegatedAtom(chosen)) this.#satisfy(chosen, isAllowed);
    } else if (!this.#literals.has(formula)) {
      this.#literals.add(formula);
      if (isOperator(formula, 'apply')) this.#addRow(symbolOf(formula), formula.args);
      const [atom] = isNegatedAtom(formula) ? formula.args : [];
      if (atom?.kind === 'compound') this.#denied.add(this.#factKey(atom));
      if (isOperator(formula, 'equal')) this.assignment.equate(formula.args);
      this.#mention(formula);
    }
  }

  #nestedAxiom(formula: Formula): Axiom | undefined {
    return formula.kind === 'variable' ? this.#instances.nested.get(formula.name) : undefined;
  }

  #activate(axiom: Axiom): void {
    if (this.active.has(axiom)) return;
    this.active.add(axiom);
    this.#size += 1;
    this.#mention(closedFormula(axiom));
  }

  /** Makes the terms of a literal candidates for the variables that no atom guards. */
  #mention(literal: Formula): void {
    for (const application of applicationsIn(literal)) {
      if (application.sort.kind !== 'bool') this.#addRow(symbolOf(application), application.args);
      for (const [index, arg] of application.args.entries()) {
        this.#addRow(columnTable(application, index), [arg]);
        this.#addRow(sortKey(arg.sort), [arg]);
      }
    }
  }

  #addRow(table: string, terms: readonly Term[]): void {
    const values = this.assignment.valuesOf(terms, null);
    const rows = this.#tables.get(table) ?? new Map<string, Row>();
    if (values === undefined || rows.has(`${values}`)) return;
    const row = terms.map((term, index) => ({ term, value: at(values, index) }));
    this.#tables.set(table, rows.set(`${values}`, row));
    this.#size += 1;
    this.#changed.add(table);
  }
}

const closedFormula = memoized(({ formula, context }: Axiom) => substitute(formula, context));

function isNegatedAtom(formula: Formula): formula is Compound {
  return isOperator(formula, 'not') && isOperator(at(formula.args, 0), 'apply');
}
