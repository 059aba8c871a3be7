/** What a rule is compiled to, once, however many e-graphs it then runs on. */
import { assertNever, defined, invariant } from '../../base/assert.ts';
import type { Rule } from '../rule.ts';
import {
  type CompiledAtom,
  type CompiledLeft,
  type CompiledNode,
  type CompiledRule,
  type Constant,
  compileLeft,
  compileRight,
  singleAtom,
} from './compiled-pattern.ts';
import { type Construction, constructionOf } from './construction.ts';
import { queryOf, type RelationalQuery } from './relational-query.ts';
import {
  type CompiledSearch,
  compileNewSearches,
  compileSearch,
  compileSearchFrom,
  compileSearchInClass,
  type SearchFunction,
  startsOf,
} from './search-code.ts';

/** Rules are plain data that their hosts keep, so the code goes when the rule does. */
const codes = new WeakMap<object, unknown>();

export function codeOf<P>(rule: Rule<P>): RuleCode<P> {
  const known = codes.get(rule);
  if (isCodeOf(known, rule)) return known;
  const code = new RuleCode(rule);
  codes.set(rule, code);
  return code;
}

function isCodeOf<P>(code: unknown, rule: Rule<P>): code is RuleCode<P> {
  return code instanceof RuleCode && code.compiled.rule === rule;
}

export class RuleCode<P> {
  readonly compiled: CompiledRule<P>;
  readonly constants: readonly Constant<P>[];
  /** Absent for searchers of the host's own. */
  readonly search: CompiledSearch | undefined;
  /** Absent where a join has nothing to gain, or can't be made. */
  readonly query: RelationalQuery | undefined;
  /** What the right side makes; absent for appliers of the host's own. */
  readonly construction: Construction | undefined;
  /** The registers that the results are united with. */
  readonly leftSlots: readonly number[];
  /** The nodes of the left side that a search may start from. */
  readonly starts: readonly CompiledNode[];
  readonly #searchesFrom = new Map<CompiledNode, SearchFunction>();
  #searchInClass: SearchFunction | undefined;
  #newSearches: readonly SearchFunction[] | undefined;

  constructor(rule: Rule<P>) {
    const constants: Constant<P>[] = [];
    const left = leftOf(constants, rule);
    const right = left === undefined ? undefined : rightOf(constants, rule, left);
    this.compiled = { rule, left, right };
    this.constants = constants;
    this.search = left === undefined ? undefined : compileSearch(left);
    this.query = left === undefined ? undefined : queryOf(left);
    this.starts = left === undefined ? [] : startsOf(left);
    this.construction = right === undefined ? undefined : constructionOf(right);
    this.leftSlots = leftSlotsOf(rule, left, right);
  }

  /** The search that starts from one of `starts`. */
  searchFrom(start: CompiledNode): SearchFunction {
    const known = this.#searchesFrom.get(start);
    if (known !== undefined) return known;
    const left = defined(this.compiled.left, 'nodes to start from are those of a left side');
    const made = compileSearchFrom(left, start);
    this.#searchesFrom.set(start, made);
    return made;
  }

  /** Absent for searchers of the host's own. */
  get searchInClass(): SearchFunction | undefined {
    const { left } = this.compiled;
    if (left !== undefined) this.#searchInClass ??= compileSearchInClass(left);
    return this.#searchInClass;
  }

  /** Searches for matches with a new e-node; `undefined` if stamps can't tell them. */
  get newSearches(): readonly SearchFunction[] | undefined {
    const { left } = this.compiled;
    if (left !== undefined) this.#newSearches ??= compileNewSearches(left);
    return this.#newSearches;
  }
}

function leftOf<P>(constants: Constant<P>[], rule: Rule<P>): CompiledLeft | undefined {
  const { left, name } = rule;
  switch (left.kind) {
    case 'pattern':
      return compileLeft(constants, name, singleAtom(left.pattern));
    case 'patterns':
      return compileLeft(constants, name, left.atoms);
    case 'search':
      return undefined;
    default:
      return assertNever(left);
  }
}

function rightOf<P>(
  constants: Constant<P>[],
  rule: Rule<P>,
  left: CompiledLeft,
): readonly CompiledAtom[] | undefined {
  const { right, name } = rule;
  switch (right.kind) {
    case 'pattern': {
      const single = rule.left.kind === 'pattern';
      invariant(single, `rule \`${name}\`: a multi-pattern is rewritten to a multi-pattern`);
      return compileRight(constants, name, singleAtom(right.pattern), left.layout);
    }
    case 'patterns':
      return compileRight(constants, name, right.atoms, left.layout);
    case 'apply':
      return undefined;
    default:
      return assertNever(right);
  }
}

/**
 * The registers that the results are united with. A single pattern gives the e-node that it matched,
 * which lets an explanation start from the very term that was rewritten.
 */
function leftSlotsOf<P>(
  rule: Rule<P>,
  left: CompiledLeft | undefined,
  right: readonly CompiledAtom[] | undefined,
): readonly number[] {
  const first = left?.atoms[0];
  if (first === undefined) return [];
  const root = rule.left.kind === 'pattern' ? first.pattern.slot : first.root;
  if (right === undefined || rule.left.kind === 'pattern') return [root];
  return right.map((atom) => atom.root);
}
