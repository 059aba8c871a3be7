/** Compiles a rule once, for use on any number of e-graphs. */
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
import { type Instantiation, planInstantiation } from './instantiate.ts';
import { queryOf, type RelationalQuery } from './relational-query.ts';
import {
  type CompiledSearch,
  compileDeltaSearches,
  compileSearch,
  compileSearchFrom,
  compileSearchInClass,
  type SearchFunction,
  startsOf,
} from './search-code.ts';

/** Compiled code by rule. The map is weak, so the code is garbage-collected with its rule. */
const codes = new WeakMap<object, unknown>();

/** Returns the cached code of a rule. Throws if the rule is malformed. */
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
  /** `undefined` for a custom searcher. */
  readonly search: CompiledSearch | undefined;
  /** `undefined` if generic join is useless or unsupported for the left side. */
  readonly query: RelationalQuery | undefined;
  /** The steps that instantiate the right side, or `undefined` for a custom applier. */
  readonly instantiation: Instantiation | undefined;
  /** The registers that the results of the right side are merged with. */
  readonly leftSlots: readonly number[];
  /** The pattern nodes from which a search can start. */
  readonly starts: readonly CompiledNode[];
  readonly #searchesFrom = new Map<CompiledNode, SearchFunction>();
  #searchInClass: SearchFunction | undefined;
  #deltaSearches: readonly SearchFunction[] | undefined;

  constructor(rule: Rule<P>) {
    const constants: Constant<P>[] = [];
    const left = leftOf(constants, rule);
    const right = left === undefined ? undefined : rightOf(constants, rule, left);
    this.compiled = { rule, left, right };
    this.constants = constants;
    this.search = left === undefined ? undefined : compileSearch(left);
    this.query = left === undefined ? undefined : queryOf(left);
    this.starts = left === undefined ? [] : startsOf(left);
    this.instantiation = right === undefined ? undefined : planInstantiation(right);
    this.leftSlots = leftSlotsOf(rule, left, right);
  }

  /** Returns the search that starts from one of `starts`, compiling it on first use. */
  searchFrom(start: CompiledNode): SearchFunction {
    const known = this.#searchesFrom.get(start);
    if (known !== undefined) return known;
    const left = defined(this.compiled.left, 'a rule with start nodes has a left pattern');
    const search = compileSearchFrom(left, start);
    this.#searchesFrom.set(start, search);
    return search;
  }

  /** The search within one e-class, or `undefined` for a custom searcher. */
  get searchInClass(): SearchFunction | undefined {
    const { left } = this.compiled;
    if (left !== undefined) this.#searchInClass ??= compileSearchInClass(left);
    return this.#searchInClass;
  }

  /** The searches for semi-naive matching, or `undefined` if the left side does not support it. */
  get deltaSearches(): readonly SearchFunction[] | undefined {
    const { left } = this.compiled;
    if (left !== undefined) this.#deltaSearches ??= compileDeltaSearches(left);
    return this.#deltaSearches;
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
 * The registers that the results are merged with. For a single pattern this is the matched e-node
 * rather than its e-class, so that a proof can start from the exact term that was rewritten.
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
