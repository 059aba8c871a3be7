/** Prints declarations, terms and whole statements as SMT-LIB 2.6. */

import type { Compound, Formula, Term } from '../formula.ts';
import type { DatatypeSort } from '../sort.ts';
import type { Declarations } from './declaration.ts';
import { createNames, type Names } from './names.ts';

export function printDeclarations(declarations: Declarations, names: Names): readonly string[] {
  return [
    ...declarations.sorts.map((name) => `(declare-sort ${names.sort({ kind: 'named', name })} 0)`),
    ...declarations.datatypes.map((datatype) =>
      declarations.opened.includes(datatype.name)
        ? printDatatype(datatype, names)
        : `(declare-sort ${names.sort(datatype)} 0)`,
    ),
    ...declarations.functions.map((symbol) => {
      const parameters = symbol.parameters.map(names.sort).join(' ');
      return `(declare-fun ${names.function(symbol)} (${parameters}) ${names.sort(symbol.result)})`;
    }),
  ];
}

function printDatatype(datatype: DatatypeSort, names: Names): string {
  const { name, items } = datatype;
  const fields = items.map((item, index) => ` (${names.field(name, index)} ${names.sort(item)})`);
  const declared = `(${names.tag(name)}${fields.join('')})`;
  return `(declare-datatypes ((${names.sort(datatype)} 0)) ((${declared})))`;
}

/** The minimum length of a definition, in characters. Shorter terms are more readable inline. */
const definedLengthMin = 40;

/**
 * Emits a `define-fun` for each shared subterm outside quantifiers, innermost first. This shrinks
 * the text of a bounded model to about a tenth.
 */
function printDefinitions(formulas: readonly Formula[], names: Names): readonly string[] {
  const seen = new Set<Compound>();
  const repeated = new Set<Compound>();
  const innermostFirst: Compound[] = [];
  const walk = (term: Term): void => {
    if (term.kind !== 'compound') return;
    if (seen.has(term)) {
      repeated.add(term);
      return;
    }
    seen.add(term);
    if (term.operator.kind !== 'forall' && term.operator.kind !== 'exists') term.args.forEach(walk);
    innermostFirst.push(term);
  };
  formulas.forEach(walk);
  return innermostFirst.flatMap((term) => {
    if (!repeated.has(term)) return [];
    const text = printCompound(term, names);
    if (text.length < definedLengthMin) return [];
    return [`(define-fun ${names.define(term)} () ${names.sort(term.sort)} ${text})`];
  });
}

export function printTerm(term: Term, names: Names): string {
  switch (term.kind) {
    case 'boolean':
      return `${term.value}`;
    case 'integer':
      return printInteger(term.value);
    case 'variable':
      return names.variable(term);
    case 'compound':
      return names.defined(term) ?? printCompound(term, names);
  }
}

function printInteger(value: number): string {
  return value < 0 ? `(- ${-value})` : `${value}`;
}

function printCompound(term: Compound, names: Names): string {
  const { operator } = term;
  // Definitions refer to constants, whose names a quantifier may rebind.
  const isBinding = operator.kind === 'forall' || operator.kind === 'exists';
  const inner = isBinding ? { ...names, defined: () => undefined } : names;
  const args = term.args.map((arg) => printTerm(arg, inner));
  const head = printOperator(term, names);
  if (args.length === 0) return head;
  switch (operator.kind) {
    case 'scale':
      return `(* ${printInteger(operator.factor)} ${args.join(' ')})`;
    case 'div':
    case 'mod':
      return `(${operator.kind} ${args.join(' ')} ${operator.divisor})`;
    default:
      return `(${head} ${args.join(' ')})`;
  }
}

/** Prints the head of a compound term. */
function printOperator({ operator }: Compound, names: Names): string {
  switch (operator.kind) {
    case 'apply':
      return names.function(operator.function);
    case 'construct':
      return names.tag(operator.tag);
    case 'field':
      return names.field(operator.tag, operator.index);
    case 'forall':
    case 'exists': {
      const bound = operator.variables.map((v) => `(${names.variable(v)} ${names.sort(v.sort)})`);
      return `${operator.kind} (${bound.join(' ')})`;
    }
    case 'equal':
      return '=';
    case 'implies':
      return '=>';
    case 'add':
      return '+';
    case 'at-most':
      return '<=';
    case 'less':
      return '<';
    default:
      return operator.kind;
  }
}

/** The printed hypotheses and goal of an obligation, shared by its id and all of its scripts. */
export interface Statement {
  /** The declarations, followed by the definitions of shared terms. */
  readonly preamble: readonly string[];
  readonly hypotheses: readonly string[];
  readonly goal: string;
}

export function printStatement(
  declarations: Declarations,
  hypotheses: readonly { readonly formula: Formula }[],
  goal: Formula,
): Statement {
  const names = createNames();
  const declared = printDeclarations(declarations, names);
  const formulas = hypotheses.map(({ formula }) => formula);
  const definitions = printDefinitions([...formulas, goal], names);
  return {
    preamble: [...declared, ...definitions],
    hypotheses: formulas.map((formula) => printTerm(formula, names)),
    goal: printTerm(goal, names),
  };
}

/**
 * Returns the text that identifies an obligation. It has no options, comments or hypothesis names.
 */
export function canonicalText({ preamble, hypotheses, goal }: Statement): string {
  return lines([
    ...preamble,
    ...hypotheses.map((hypothesis) => `(assert ${hypothesis})`),
    `(assert (not ${goal}))`,
  ]);
}

export function lines(parts: readonly string[]): string {
  return `${parts.join('\n')}\n`;
}
