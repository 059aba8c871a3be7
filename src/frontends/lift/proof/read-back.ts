/**
 * Recovers the lattices, deltas and answers from the text of a generated program, so that the proof
 * is about what is written. A clause of any other form than the expected ones is rejected.
 */

import { err, ok, type Result } from '../../../base/result.ts';
import type { Atom, Clause, Literal } from '../../../language/ir/clause.ts';
import {
  type Expression,
  int,
  substitute,
  variable,
  variablesOf,
} from '../../../language/ir/expression.ts';
import { printClause } from '../../../language/ir/print/clause.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import type { Role } from '../../../language/ir/program.ts';
import { BOOL, type Lattice } from '../../../language/ir/type.ts';
import { loadProgram } from '../../../language/syntax/load.ts';
import { type Delta, lookup, type Summary, splitKeys } from '../design.ts';
import { gossipStatements } from '../emit/gossip.ts';
import type { Replicated } from '../emit/replicated.ts';
import { keyGuards, sender } from '../emit/service.ts';
import { type Cell, keyVariables, type Method } from '../model.ts';
import { and, binary, call, constantOf, nth, or, type ScalarType, tuple } from '../term.ts';

export interface Implementation {
  readonly summaries: readonly Summary[];
  /** The columns of each method's reply. They read summaries, and the sizes in `members`. */
  readonly replies: ReadonlyMap<Method, readonly Expression[]>;
  /** For each size, the condition on the key variables under which the program counts an entry. */
  readonly members: ReadonlyMap<Cell, Expression>;
}

class Mismatch extends Error {}

function check(holds: unknown, culprit: Clause | string): asserts holds {
  if (holds) return;
  const name = typeof culprit === 'string' ? culprit : `\`${printClause(culprit)}\``;
  throw new Mismatch(`${name} has an unexpected form`);
}

/** The error names the part of the program that has an unexpected form. */
export function readBack(emitted: Replicated): Result<Implementation, string> {
  const loaded = loadProgram({ name: '<lifted>', text: emitted.text });
  if (loaded.kind === 'err') return err(`the program does not load: ${loaded.error[0]?.message}`);
  try {
    const role = loaded.value.program.roles.find(({ external }) => !external);
    const dense = (text: string): string => text.replace(/\s/g, '');
    const gossip = gossipStatements([...emitted.tables.values()]).join('');
    const endsInGossip = dense(emitted.text).includes(`${dense(gossip)}}`);
    check(role && (emitted.tables.size === 0 || endsInGossip), 'the gossip');
    const reader = new Reader(role, emitted);
    return ok({
      summaries: [...emitted.tables].map(([name, table]) => reader.summary(name, table.name)),
      replies: new Map(
        [...emitted.channels].map(([method, channel]) => [method, reader.reply(method, channel)]),
      ),
      members: new Map(
        [...emitted.members].map(([size, relation]) => [size, reader.membership(relation)]),
      ),
    });
  } catch (thrown) {
    if (thrown instanceof Mismatch) return err(thrown.message);
    throw thrown;
  }
}

/** The fact from which a clause starts. The terms in `identity` determine all its `terms`. */
interface Root {
  readonly relation: string;
  readonly terms: readonly Expression[];
  readonly identity: readonly Expression[];
}

const request = [variable('c'), variable('req')];

function requestRoot({ parameters }: Method, relation: string): Root {
  return {
    relation,
    terms: [...request, ...parameters.map(({ name }) => variable(name))],
    identity: request,
  };
}

function same(a: readonly Expression[], b: readonly Expression[]): boolean {
  return printExpression(call('all', ...a)) === printExpression(call('all', ...b));
}

function firstAtom({ body: [first] }: Clause): Atom | undefined {
  return first?.kind === 'atom' ? first.atom : undefined;
}

/** The destination, if there is one, and the plain arguments. */
function headOf({ head: { destination, args } }: Clause): readonly Expression[] {
  return [
    ...(destination ? [destination] : []),
    ...args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : [])),
  ];
}

function mergeOf(lattice: Lattice): Pick<Summary, 'merge' | 'type'> {
  if (lattice.kind === 'or') return { merge: 'max', type: BOOL };
  if (lattice.kind === 'max' || lattice.kind === 'min')
    return { merge: lattice.kind, type: lattice.of };
  check(lattice.kind === 'lex' && lattice.value.kind === 'min', 'a lattice');
  return { merge: 'lex', type: { kind: 'tuple', items: [lattice.version, lattice.value.of] } };
}

class Reader {
  readonly #role: Role;
  readonly #emitted: Replicated;

  constructor(role: Role, emitted: Replicated) {
    this.#role = role;
    this.#emitted = emitted;
  }

  summary(name: string, relation: string): Summary {
    const lattice = this.#lattice(relation);
    const width = lattice.keys.length;
    const clauses = this.#deriving(relation);
    const deltas: Delta[] = [];
    for (const [method, channel] of this.#emitted.channels) {
      for (const clause of clauses) {
        if (firstAtom(clause)?.relation !== channel) continue;
        const { head, guard } = this.#plain(clause, requestRoot(method, channel));
        const keys = head.slice(0, width);
        const value = nth(head, head.length - 1);
        const isStateless = clause.body.slice(1).every(({ kind }) => kind === 'condition');
        const used = [...keys, value, guard].flatMap(variablesOf);
        check(isStateless && !used.includes('c') && !used.includes('req'), clause);
        const identities = lattice.merge === 'sum' ? [request, request.with(0, sender)] : [[]];
        const isIdentified = identities.some((each) => same(head.slice(width, -1), each));
        check(isIdentified, clause);
        deltas.push({ method: method.name, keys, guard, value });
      }
    }
    // The other two clauses are those of the gossip: `persist`, and the merge of a message.
    check(clauses.length === deltas.length + 2, `a clause for ${relation}`);
    // The proof gives a call one position in a timed sum.
    const position = ({ keys }: Delta): readonly Expression[] => splitKeys(lattice, keys)[1];
    const agree = (a: Delta, b: Delta) => a.method !== b.method || same(position(a), position(b));
    const hasOnePosition = deltas.every((a) => deltas.every((b) => agree(a, b)));
    check(hasOnePosition, `a position in ${relation}`);
    return { name, ...lattice, deltas };
  }

  reply(method: Method, channel: string): readonly Expression[] {
    let clause = this.#only(`${channel}Reply`);
    const [stored, ...more] = clause.body;
    if (method.writes.length > 0) {
      check(stored?.kind === 'stable' && more.length === 0, clause);
      check(same(stored.atom.args, headOf(clause)), clause);
      clause = this.#only(stored.atom.relation);
    }
    const { head, guard } = this.#plain(clause, requestRoot(method, channel));
    check(constantOf(guard) === true && same(head.slice(0, 2), request), clause);
    return head.slice(2);
  }

  membership(relation: string): Expression {
    const clause = this.#only(relation);
    const keys = keyVariables(clause.head.args);
    const domain = firstAtom(clause)?.relation ?? '';
    const { head, guard } = this.#plain(clause, { relation: domain, terms: keys, identity: keys });
    check(clause.kind === 'now' && same(head, keys), clause);
    const sources = this.#deriving(domain).map((source) => {
      const atom = firstAtom(source);
      const summary = atom && this.#summaryIn(atom.relation);
      check(atom && summary && source.kind === 'now' && source.body.length === 1, source);
      check(same(headOf(source), keys) && same(atom.args, [...keys, { kind: 'wildcard' }]), source);
      return binary('>', call('size', lookup(summary, keys)), int(0));
    });
    return and(or(...sources), guard);
  }

  #lattice(relation: string): Omit<Summary, 'name' | 'deltas'> {
    const declared = this.#role.relations.find(({ name }) => name === relation);
    const types = declared?.columns.map(({ type }) => type) ?? [];
    const last = types.pop();
    check(declared?.durable && last?.kind === 'lattice', `the declaration of ${relation}`);
    const { merge, type } = mergeOf(last.lattice);
    // The columns of a sum end in client, request and amount. A timed sum has `rank` before them.
    const isSum = declared.columns.at(-2)?.name === 'req' && merge === 'max';
    const keys = (isSum ? types.slice(0, -2) : types).map(({ kind }) => kind as ScalarType);
    const hasScalarKeys = keys.every((kind) => ['int', 'bool', 'string'].includes(kind));
    check(hasScalarKeys, `a key of ${relation}`);
    const isTimed = isSum && declared.columns.at(-4)?.name === 'rank';
    return { keys, merge: isSum ? 'sum' : merge, type, isTimed };
  }

  #summaryIn(relation: string): string | undefined {
    return [...this.#emitted.tables].find(([, table]) => table.name === relation)?.[0];
  }

  #deriving(relation: string): readonly Clause[] {
    return this.#role.clauses.filter(({ head }) => head.relation === relation);
  }

  #only(relation: string): Clause {
    const [clause, ...more] = this.#deriving(relation);
    check(clause && more.length === 0, `the definition of ${relation}`);
    return clause;
  }

  #plain(clause: Clause, root: Root): { head: readonly Expression[]; guard: Expression } {
    const isPlain = clause.head.args.every(({ kind }) => kind === 'plain');
    check(isPlain, clause);
    const { bound, guard } = this.#unfold(clause, clause.body, root);
    return { head: headOf(clause).map((term) => substitute(term, bound)), guard };
  }

  /** Interprets a body that consists of the root, lookups and conditions. */
  #unfold(
    clause: Clause,
    [first, ...rest]: readonly Literal[],
    root: Root,
  ): { bound: ReadonlyMap<string, Expression>; guard: Expression } {
    const bound = new Map<string, Expression>();
    const bind = (pattern: Expression, value: Expression): void => {
      if (pattern.kind === 'wildcard') return;
      check(pattern.kind === 'variable' && !bound.has(pattern.name), clause);
      bound.set(pattern.name, value);
    };
    check(first?.kind === 'atom' && first.atom.relation === root.relation, clause);
    for (const [at, arg] of first.atom.args.entries()) bind(arg, nth(root.terms, at));
    const conditions: Expression[] = [];
    for (const literal of rest) {
      if (literal.kind === 'condition') {
        conditions.push(literal.expression);
        continue;
      }
      check(literal.kind === 'atom', clause);
      const { relation, args } = literal.atom;
      check(isIdentity(args.slice(0, -1), bound, root), clause);
      bind(nth(args, args.length - 1), this.#aggregate(this.#only(relation), root));
    }
    return { bound, guard: substitute(and(...conditions), bound) };
  }

  /**
   * Interprets a lookup: an aggregate over the facts of one relation that have given keys. It never
   * faults. The proof shows that its result is used only if its keys are defined.
   */
  #aggregate(clause: Clause, root: Root): Expression {
    const last = clause.body.at(-1);
    const filter = last?.kind === 'condition' ? last.expression : undefined;
    const body = filter ? clause.body.slice(0, -1) : clause.body;
    const result = clause.head.args.at(-1);
    const source = body.at(-1);
    check(clause.kind === 'now' && source?.kind === 'atom', clause);
    check(result?.kind === 'aggregate' && result.fallback, clause);
    const { bound, guard } = this.#unfold(clause, body.slice(0, -1), root);
    const groups = this.#unfold(clause, [{ kind: 'atom', atom: result.fallback.over }], root);
    check(isIdentity(headOf(clause), bound, root), clause);
    check(isIdentity(headOf(clause), groups.bound, root), clause);

    const { relation, args } = source.atom;
    const summary = this.#summaryIn(relation);
    const lattice = summary === undefined ? undefined : this.#lattice(relation);
    const isSum = lattice?.merge === 'sum';
    // The keys are followed by one value, or in a sum by the client, the request and the amount.
    const rest = args.slice(isSum ? -3 : -1);
    const [exact, position] = splitKeys(lattice ?? {}, args.slice(0, -rest.length));
    const since =
      filter?.kind === 'binary' && filter.right.kind === 'tuple' ? filter.right.items : [];
    // Only a timed sum has a filter, which keeps the entries after a position.
    const expectedFilters = lattice?.isTimed ? [binary('>', tuple(position), tuple(since))] : [];
    check(same(filter ? [filter] : [], expectedFilters), clause);
    // The keys are bound, and each other column is a free variable of its own.
    const keys = [...exact, ...since];
    const isBound = (key: Expression): boolean =>
      key.kind !== 'wildcard' && variablesOf(key).every((name) => bound.has(name));
    const free = [...position, ...rest].flatMap((arg) =>
      arg.kind === 'variable' && !bound.has(arg.name) ? [arg.name] : [],
    );
    check(keys.every(isBound) && new Set(free).size === position.length + rest.length, clause);
    check(same([guard], [substitute(and(...keyGuards(keys)), bound)]), clause);
    check(same(result.of, rest.toReversed()), clause);
    let expected = summary === undefined ? 'count 0' : 'collect []';
    if (isSum) expected = 'sum 0';
    check(`${result.aggregate} ${printExpression(result.fallback.value)}` === expected, clause);
    const at = keys.map((key) => substitute(key, bound));
    if (summary !== undefined) return lookup(summary, at);
    const size = [...this.#emitted.members].find(([, name]) => name === relation)?.[0];
    check(size, clause);
    return call(size.name, ...at);
  }
}

function isIdentity(
  terms: readonly Expression[],
  bound: ReadonlyMap<string, Expression>,
  root: Root,
): boolean {
  if (!terms.flatMap(variablesOf).every((name) => bound.has(name))) return false;
  const values = terms.map((term) => substitute(term, bound));
  return same(values, root.identity);
}
