/** Prints declarations and clauses. The formatter lays them out and drops needless parentheses. */

import { defined } from '../../../base/assert.ts';
import { camelCase } from '../../../base/unused-name.ts';
import { refuse } from './messages.ts';
import { claimLocal } from './names.ts';
import { MERGE } from './rust/operations.ts';
import {
  type Atom,
  type Clause,
  type Column,
  type Literal,
  type Relation,
  type Term,
  termsOf,
  type Variable,
  variablesOf,
} from './terms.ts';
import { printType, type Type } from './types.ts';

/** Functions that round as Rust does. They are declared if they are called. */
const functions: Readonly<Record<string, string>> = {
  quotient: 'if (a < 0) == (b < 0) then abs(a) / abs(b) else -(abs(a) / abs(b))',
  remainder: 'if a < 0 then -(abs(a) % abs(b)) else a % abs(b)',
};

/** A column of sets or maps would merge its facts, so a plain one wraps them in a record. */
function isWrapped({ type, lattice }: Column): boolean {
  return lattice === undefined && (type.kind === 'set' || type.kind === 'map');
}

export class Printer {
  readonly names: Map<Relation, string> = new Map();
  /** The declarations of the types and functions that the printed text uses. */
  readonly declarations: Set<string> = new Set();
  readonly #parameters: ReadonlyMap<string, string>;

  /** `parameters` maps the names in terms to those in the program. */
  constructor(parameters: ReadonlyMap<string, string>) {
    this.#parameters = parameters;
  }

  nameOf(relation: Relation): string {
    return relation.kind === 'role'
      ? relation.name
      : defined(this.names.get(relation), 'all are named');
  }

  /** Prints `name(column: type, ..)`. */
  signature(relation: Relation): string {
    const taken = new Set<string>();
    const columns = relation.columns.map((column) => {
      this.#declareOpaque(column.type);
      const type = isWrapped(column)
        ? this.#wrapper(column.type)
        : (column.lattice ?? printType(column.type));
      return `${claimLocal(column.name, taken)}: ${type}`;
    });
    return `${this.nameOf(relation)}(${columns.join(', ')})`;
  }

  #declareOpaque(type: Type): void {
    if (type.kind === 'opaque') this.declarations.add(`type ${type.name}`);
    if ('item' in type) this.#declareOpaque(type.item);
    if (type.kind === 'product')
      for (const field of type.fields.values()) this.#declareOpaque(field);
  }

  #wrapper(type: Type): string {
    const text = printType(type);
    const name = camelCase('', ...text.split(/\W+/));
    this.declarations.add(`type ${name} = { items: ${text} }`);
    return name;
  }

  clause(clause: Clause): string {
    const { kind, head, destination, body } = clause;
    if (kind === 'persist') return `persist ${this.nameOf(head.relation)}`;
    const allTerms = [
      ...body.flatMap(termsOf),
      ...head.args,
      ...(destination ? [destination] : []),
    ];
    const uses = allTerms.flatMap(variablesOf);
    const taken = new Set(this.#parameters.values());
    const names = new Map<Variable, string>();
    for (const each of new Set(uses)) {
      const isUsedOnce = uses.indexOf(each) === uses.lastIndexOf(each);
      names.set(each, isUsedOnce ? '_' : claimLocal(each.name, taken));
    }
    /** True if the first literal with the variable binds it to the record around a collection. */
    const holdsWrapper = (variable: Variable): boolean => {
      const first = body.find((literal) =>
        termsOf(literal).flatMap(variablesOf).includes(variable),
      );
      if (first?.kind !== 'atom') return false;
      const column = first.relation.columns[first.args.indexOf(variable)];
      return column !== undefined && isWrapped(column);
    };
    const unwrapped = (variable: Variable): string =>
      `${names.get(variable)}${holdsWrapper(variable) ? '.items' : ''}`;
    const term = (value: Term): string => this.term(value, unwrapped, clause);
    const argument = (arg: Term, column: Column | undefined): string | undefined => {
      if (column === undefined || !isWrapped(column)) return term(arg);
      if (arg.kind === 'variable' && holdsWrapper(arg)) return names.get(arg);
      return `${this.#wrapper(column.type)} {items: ${term(arg)}}`;
    };
    const args = (atom: Atom): string =>
      atom.args.map((arg, index) => argument(arg, atom.relation.columns[index])).join(', ');
    const literal = (each: Literal): string => {
      if (each.kind === 'atom')
        return `${each.negated ? '!' : ''}${this.nameOf(each.relation)}(${args(each)})`;
      return each.kind === 'test' ? term(each.term) : `${term(each.pattern)} in ${term(each.of)}`;
    };
    const target = destination === undefined ? '' : `@(${term(destination)})`;
    const fact = `${this.nameOf(head.relation)}${target}(${args(head)})`;
    return kind === 'init'
      ? `init ${fact}`
      : `${fact} ${kind} ${body.map(literal).join(', ') || 'true'}`;
  }

  term(term: Term, variable: (variable: Variable) => string, within: Pick<Clause, 'at'>): string {
    if (term.kind === 'variable') return variable(term);
    if (term.kind === 'constant') return JSON.stringify(term.value);
    if (term.kind === 'name') return this.#parameters.get(term.name) ?? term.name;
    const { op } = term;
    const args = term.args.map((arg) => this.term(arg, variable, within));
    const [a, b, c] = args;
    if (op === MERGE) {
      const why = 'maps and `DomPair` are merged only by the columns of a relation';
      const help = 'feed both values to `lattice_fold` or `fold_keyed`';
      refuse(within.at, 'a merge outside a fold', why, help);
    }
    if (Object.hasOwn(functions, op)) {
      this.declarations.add(`function ${op}(a: int, b: int): int = ${functions[op]}`);
    }
    if (op === '{:}') {
      const entries: string[] = [];
      for (let key = 0; key < args.length; key += 2) entries.push(`${args[key]}: ${args[key + 1]}`);
      return `{${entries.join(', ')}}`;
    }
    // The operator of a tuple, a list, a set or an aggregate ends with its pair of brackets.
    const isBracketed = /^(\(\)|\[\]|\{\}|\w+<>)$/.test(op);
    if (isBracketed) return `${op.slice(0, -1)}${args.join(', ')}${op.slice(-1)}`;
    if (op === 'if') return `(if ${a} then ${b} else ${c})`;
    if (op === '.') return `(${a}).${b}`;
    if (op === '-' && a === '0') return `(-(${b}))`;
    if (op === '!') return `(!${a})`;
    return /^\w/.test(op) ? `${op}(${args.join(', ')})` : `(${a} ${op} ${b})`;
  }
}
