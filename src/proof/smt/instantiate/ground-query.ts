/** A quantifier-free query that grows between checks, in one context of the solver. */

import { at } from '../../../base/assert.ts';
import { type Formula, isOperator, type Term, type Variable } from '../formula.ts';
import { collectDeclarations } from '../smtlib/declaration.ts';
import { createNames } from '../smtlib/names.ts';
import { lines, printDeclarations, printTerm } from '../smtlib/print.ts';
import { parseSExpressions, type SExpression } from '../smtlib/s-expression.ts';
import { printOptions } from '../smtlib/script.ts';
import type { Job, Reply } from '../z3-thread.ts';
import { Assignment, type Value } from './assignment.ts';

export type GroundAnswer =
  | { readonly kind: 'unsat'; readonly core: readonly Variable[] }
  | { readonly kind: 'sat'; readonly assignment: Assignment }
  | { readonly kind: 'unknown'; readonly reason: string };

export class GroundQuery {
  readonly #ask: (job: Job) => Promise<Reply>;
  readonly #names = createNames();
  /** The constants and applications, whose values make up a model. The i-th is defined as `t.i`. */
  readonly #terms: Term[] = [];
  /** The texts of the terms and declarations that the solver has. */
  readonly #sent = new Set<string>();
  readonly #assumptions = new Map<string, Variable>();
  #pending: string[];
  #isStarted = false;

  /** `rlimit` is the solver's budget for all checks together. */
  constructor(ask: (job: Job) => Promise<Reply>, rlimit: number) {
    this.#ask = ask;
    // `push` selects Z3's incremental core.
    this.#pending = [...printOptions({ withCore: true, rlimit }), '(push 1)'];
  }

  assert(formula: Formula): void {
    this.#declare(formula);
    this.#pending.push(`(assert ${printTerm(formula, this.#names)})`);
    this.#defineTerms(formula);
  }

  #declare(formula: Formula): void {
    const declarations = collectDeclarations([formula]);
    const opened = declarations.datatypes.map(({ name }) => name);
    for (const line of printDeclarations({ ...declarations, opened }, this.#names)) {
      if (!this.#sent.has(line)) this.#pending.push(line);
      this.#sent.add(line);
    }
  }

  /** Makes a Boolean constant true. An unsat core consists of such constants. */
  assume(flag: Variable): void {
    this.#declare(flag);
    this.#assumptions.set(this.#names.variable(flag), flag);
  }

  async check(): Promise<GroundAnswer> {
    const assumed = [...this.#assumptions.keys()].join(' ');
    const script = lines([...this.#pending, `(check-sat-assuming (${assumed}))`]);
    const onSat = `(get-value (true ${this.#terms.map((_, index) => `t.${index}`).join(' ')}))\n`;
    const job = { script, onSat, onUnsat: '(get-unsat-core)\n', continues: this.#isStarted };
    this.#pending = [];
    this.#isStarted = true;
    const reply = await this.#ask(job);
    if (reply.kind === 'answered') return this.#read(reply.answer, reply.details);
    return { kind: 'unknown', reason: reply.kind === 'stopped' ? reply.reason : reply.message };
  }

  /** Parses a reply strictly, because Z3 skips an assertion that has an error, and still answers. */
  #read(answer: string, details: string): GroundAnswer {
    const [items = [], ...more] = parseSExpressions(details) ?? [];
    if (answer === 'unsat\n' && more.length === 0) {
      const members = new Set([items].flat());
      const used = [...this.#assumptions].filter(([name]) => members.has(name.replaceAll('|', '')));
      return { kind: 'unsat', core: used.map(([, flag]) => flag) };
    }
    if (answer === 'sat\n' && typeof items !== 'string' && items.length > this.#terms.length) {
      const values = this.#terms.map((term, index) => ({
        term,
        value: readValue(at(items, index + 1)[1] ?? ''),
      }));
      return { kind: 'sat', assignment: new Assignment(values) };
    }
    const [error = 'resource limit'] = /\(error.*/.exec(answer + details) ?? [];
    const isExhausted = /resource limit|canceled/.test(error);
    return { kind: 'unknown', reason: isExhausted ? "the solver's budget is used up" : error };
  }

  #defineTerms(term: Term): void {
    if (term.kind === 'compound') for (const arg of term.args) this.#defineTerms(arg);
    if (term.kind !== 'variable' && !isOperator(term, 'apply')) return;
    const text = printTerm(term, this.#names);
    if (this.#sent.has(text)) return;
    this.#sent.add(text);
    const sort = this.#names.sort(term.sort);
    this.#pending.push(`(define-fun t.${this.#terms.length} () ${sort} ${text})`);
    this.#terms.push(term);
  }
}

function readValue(printed: SExpression): Value {
  if (typeof printed !== 'string') {
    const [head, ...items] = printed;
    return head === '-' ? -Number(items[0]) : items.map(readValue);
  }
  if (printed === 'true' || printed === 'false') return printed === 'true';
  return /^\d/.test(printed) ? Number(printed) : printed;
}
