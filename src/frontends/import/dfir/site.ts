/** The tools with which one operator is translated: its inputs, its closures and its relations. */

import { at as itemAt } from '../../../base/assert.ts';
import type { Origin } from '../importer.ts';
import { captured, declarationOf } from './captures.ts';
import { type Operator, upstreamOf } from './flow.ts';
import { assumption, difference, malformed, NO_PRINTING, refuse } from './messages.ts';
import { type Effect, type Outcome, Path } from './paths.ts';
import type { Context } from './rust/context.ts';
import { Interpreter, PRINTED } from './rust/interpreter.ts';
import { primitive } from './rust/operations.ts';
import type { Node } from './rust/syntax.ts';
import {
  type Branch,
  identityTerm,
  plain,
  qualifiersOf,
  renamed,
  type Stream,
  Table,
} from './streams.ts';
import type { Role, Round, System, Tables } from './system.ts';
import {
  type Atom,
  absent,
  apply,
  atom,
  type Clause,
  type Literal,
  type Relation,
  termsOf,
  variable,
  variablesFor,
  variablesOf,
} from './terms.ts';
import { generalized, INT, Restart, STRING, type Type } from './types.ts';
import {
  commonType,
  invoke,
  leaves,
  pack,
  termsIn,
  typeOf,
  UNIT,
  unpack,
  type Value,
} from './values.ts';

/** The translation of one role, in one round. */
export interface RoleState {
  readonly system: System;
  readonly tables: Tables;
  readonly round: Round;
  readonly role: Role;
  readonly clauses: Clause[];
  /** Holds in the first tick. */
  readonly start: Relation;
  readonly output: (operator: Operator, port: string) => Stream;
  /** Returns the stream that `#name` reads. */
  readonly singleton: (name: string, at: Node) => Stream;
}

export interface Runner {
  readonly interpreter: Interpreter;
  readonly context: Context;
}

/** The operators that emit no item twice in a tick. */
const distinct = /^(join|cross_join|unique|multiset_delta|state|(lattice_)?(fold|reduce)(_\w+)?)$/;

export class Site {
  readonly state: RoleState;
  readonly operator: Operator;

  constructor(state: RoleState, operator: Operator) {
    this.state = state;
    this.operator = operator;
  }

  get at(): Node {
    return this.operator.at;
  }

  /** A branch with one item in every tick. */
  get always(): Branch {
    return { body: [], value: UNIT, replays: true, messages: [], at: this.operator.statement };
  }

  /** Returns the union of the inputs at one port, or at all ports. */
  input(port?: string): Stream {
    const { operator, state } = this;
    const edges = operator.inputs.filter(({ input }) => port === undefined || input === port);
    if (edges.length === 0 && operator.kind !== 'union') {
      const which = port === undefined ? 'its input' : `its input \`[${port}]\``;
      malformed(this.at, `\`${this.at.text}\` lacks ${which}`, 'connect a stream to it with `->`');
    }
    const keepsIdentity = state.system.takesIdentity.has(operator);
    return edges.flatMap(({ from, output, statement }) =>
      state.output(from, output).map((branch) => ({
        ...branch,
        identity: keepsIdentity ? branch.identity : undefined,
        // The arms of a union keep their statements, and with them their comments.
        at: from.statement === statement && branch.at !== from.statement ? branch.at : statement,
      })),
    );
  }

  argument(index: number): Node {
    const message = `\`${this.at.text}\` lacks argument ${index + 1}`;
    return this.operator.args[index] ?? malformed(this.at, message, 'add the argument');
  }

  /** True if the operator remembers the input at `index` beyond the tick. */
  isStatic(index = 0): boolean {
    const { lifetimes } = this.operator;
    const lifetime =
      lifetimes[index] ?? lifetimes[0] ?? `'${this.state.system.wiring.persistence ?? 'tick'}`;
    if (/^'(tick|none|static)$/.test(lifetime)) return lifetime === "'static";
    const help = "write `'tick` or `'static`";
    if (/^'(loop|mutable)$/.test(lifetime))
      refuse(this.at, `\`${lifetime}\``, 'this persistence is unsupported', help);
    malformed(this.at, `\`${lifetime}\` is no persistence of this operator`, help);
  }

  /** Returns the type that is inferred for this operator. `declared` is what the source says. */
  inferred(declared: () => Type): Type {
    const { inferred } = this.state.system;
    const type = inferred.get(this.operator) ?? generalized(declared());
    inferred.set(this.operator, type);
    return type;
  }

  /** Warns that the import behaves differently from DFIR. */
  warnOfDifference(message: string, help: string, at: Origin = this.at): void {
    this.state.round.warnings.push(difference(at, message, help));
  }

  warnOfAssumption(message: string, help: string, at: Origin = this.at): void {
    this.state.round.warnings.push(assumption(at, message, help));
  }

  /** Suggests a name for a relation of this operator. */
  name(purpose = ''): string {
    const { label, kind } = this.operator;
    const source = [...upstreamOf(this.operator)].find((each) => each.label !== undefined)?.label;
    const kindName = kind === 'for_each' ? '' : kind;
    const words = label === undefined ? [source, kindName, purpose] : [label, purpose];
    return words.filter(Boolean).join('_');
  }

  emit(
    kind: Clause['kind'],
    head: Atom,
    body: readonly Literal[],
    at: Origin = this.operator.statement,
  ): void {
    this.state.clauses.push({ kind, head, body, at });
  }

  /** Keeps a relation. The statement is printed after the last clause that derives it. */
  persist(relation: Relation): void {
    const last = this.state.clauses.findLast(({ head }) => head.relation === relation);
    this.emit('persist', atom(relation, []), [], last?.at);
  }

  table(purpose: string, key: string = purpose): Table {
    const { tables } = this.state;
    const byKey = tables.local.get(this.operator) ?? new Map<string, Table>();
    const known = byKey.get(key);
    if (known !== undefined) return known;
    const name = this.name(purpose);
    const declare = (type: Type) => {
      const qualifiers = [...qualifiersOf(type)];
      if (key === '') qualifiers.push('items');
      return { kind: 'relation', name, qualifiers } as const;
    };
    const table = new Table(declare, () => {
      tables.changed = true;
    });
    byKey.set(key, table);
    tables.local.set(this.operator, byKey);
    return table;
  }

  /** Derives a stream into a table, and returns the stream that reads it. */
  store(table: Table, stream: Stream, kind: ':-' | ':+' = ':-'): Stream {
    for (const [index, branch] of stream.entries()) {
      const unionArm = stream.length > 1 ? [index] : [];
      this.emit(kind, table.headFor(branch, unionArm), branch.body, branch.at);
    }
    return table.read(this.operator.statement);
  }

  /** Returns all items of a stream up to and including the current tick. */
  remember(purpose: string, stream: Stream, kind: ':-' | ':+' = ':-'): Stream {
    const table = this.table(purpose);
    const kept = stream.map((branch) => ({
      ...branch,
      identity: branch.identity?.lasting && !branch.replays ? branch.identity : undefined,
      replays: true,
    }));
    const stored = this.store(table, kept, kind);
    for (const { relation } of table.entries.values()) this.persist(relation);
    return stored;
  }

  /** Gives each item of a stream without duplicates its own value as its identity. */
  asSet(stream: Stream, { lasting = false }: { lasting?: boolean } = {}): Stream {
    // The arms of a union may overlap, which matters only if the items are counted.
    const overlaps = stream.length > 1 && this.state.system.givesIdentity.has(this.operator);
    const items = overlaps ? this.store(this.table('distinct'), stream.map(plain)) : stream;
    return items.map((branch) => {
      const terms = termsIn(branch.value, this.at);
      return { ...branch, identity: { terms, lasting }, messages: [], at: this.operator.statement };
    });
  }

  /** Asks for identities on the input, back to the operators and messages that create the items. */
  requireIdentities(input: Stream): void {
    const { givesIdentity, takesIdentity, countedMessages } = this.state.system;
    const size = (): number => takesIdentity.size + countedMessages.size;
    const before = size();
    takesIdentity.add(this.operator);
    for (const operator of upstreamOf(this.operator, isDistinct)) {
      givesIdentity.add(operator);
      if (!isDistinct(operator)) takesIdentity.add(operator);
    }
    for (const shape of input.flatMap(({ messages }) => messages)) countedMessages.add(shape);
    if (size() > before) throw new Restart();
  }

  /**
   * Runs Rust code for the items of a branch. A refusal is recorded, and yields no outcome. The
   * outcomes have the effects that the operator `takes`. Other printing is left out.
   */
  explore<T>(
    branch: Branch,
    code: (runner: Runner) => T,
    takes: (target: string) => boolean = () => false,
  ): readonly Outcome<T>[] {
    const { round } = this.state;
    const path = new Path(branch.body, this.at);
    const runner = this.#runner(path);
    const leaveOut = ({ target, at }: Effect): void => {
      if (target !== PRINTED) {
        const help = 'use `tee`, and send in a `for_each`';
        refuse(at, 'a send in this operator', 'only sinks have effects', help);
      }
      const help = 'a program has no terminal; `optimize sim --events` shows its messages';
      this.warnOfDifference(NO_PRINTING, help, at);
    };
    return round.attempt(() => {
      const outcomes = path.explore(() => code(runner));
      for (const effect of outcomes.flatMap(({ effects }) => effects))
        if (!takes(effect.target)) leaveOut(effect);
      const isTaken = ({ target }: Effect): boolean => takes(target);
      return outcomes.map((outcome) => ({ ...outcome, effects: outcome.effects.filter(isTaken) }));
    });
  }

  /** Maps each item to the results of `code`, of which there may be any number. */
  transform(stream: Stream, code: (item: Value, runner: Runner) => Value): Stream {
    return stream.flatMap((branch) => {
      const outcomes = this.explore(branch, (runner) => {
        const result = code(branch.value, runner);
        // A stream carries only plain data, except that `flatten` may follow. `leaves` checks that.
        if (result.kind !== 'sequence') leaves(result, this.at);
        return result;
      });
      return outcomes.map((outcome) => continued(branch, outcome, outcome.result));
    });
  }

  /** Calls the closure that is the operator's first argument. */
  call({ interpreter }: Runner, item: Value): Value {
    return invoke(interpreter.evaluate(this.argument(0)), [item], this.argument(0));
  }

  #runner(path: Path): Runner {
    const { system, round, role } = this.state;
    const { operator } = this;
    const totals = new Map<string, Relation>();
    const iterated = operator.kind === 'source_iter' ? operator.args[0] : undefined;
    const evaluate = (node: Node): Value => interpreter.evaluate(node);
    const context: Context = {
      crate: system.crate,
      parse: system.parse,
      path,
      countsItems: system.givesIdentity.has(operator),
      warn: (warning) => round.warnings.push(warning),
      captured: (node) => captured({ system, round, role, path, iterated, evaluate }, node),
      declares: (name, use) => declarationOf(role, name, use) !== undefined,
      singleton: (name, at) => {
        const stream = this.state.singleton(name, at);
        const { body, value } = renamed(itemAt(stream, path.choose(stream.length)));
        path.body.push(...body);
        return value;
      },
      aggregate: (op, item, at) => this.#aggregate(context, totals, op, item, at),
    };
    const interpreter = new Interpreter(context);
    return { interpreter, context };
  }

  /**
   * Aggregates within one item, by a relation that is keyed by the variables that the items depend
   * on. `totals` has the relations of the calls that earlier runs of the closure made.
   */
  #aggregate(
    context: Context,
    totals: Map<string, Relation>,
    op: 'sum' | 'min' | 'max',
    item: () => Value,
    at: Node,
  ): Value | undefined {
    const { path, countsItems } = context;
    context.countsItems = true;
    const outcomes = path.explore(() => (op === 'sum' ? primitive(item(), INT, at) : item()));
    context.countsItems = countsItems;
    if (outcomes.length === 0) return undefined;
    const bound = new Set(path.body.flatMap(termsOf).flatMap(variablesOf));
    const used = outcomes.flatMap(({ literals, result }) => [
      ...literals.flatMap(termsOf),
      pack(result, at),
    ]);
    const keys = [...new Set(used.flatMap(variablesOf))].filter((each) => bound.has(each));
    const resultTypes = outcomes.map(({ result }) => typeOf(result, at));
    const type = commonType(resultTypes, at);
    const columns = [...keys.map(({ name, type }) => ({ name, type })), { name: 'n', type }];
    // The first run that reaches this call emits its relations, and later runs only read them.
    let total = totals.get(path.trace);
    if (total === undefined) {
      total = { kind: 'relation', name: this.name(at.text), columns };
      totals.set(path.trace, total);
      const items: Relation = {
        kind: 'relation',
        name: `${total.name}_items`,
        columns: [...columns, { name: 'item', type: STRING }],
      };
      for (const [index, { literals, positions, result }] of outcomes.entries()) {
        const unionArm = outcomes.length > 1 ? [index] : [];
        const identity = identityTerm({ terms: positions, lasting: false }, unionArm);
        const head = atom(items, [...keys, pack(result, at), identity]);
        this.emit(':-', head, [...path.body, ...literals]);
      }
      const all = variablesFor(items);
      const group = all.slice(0, keys.length);
      // A sum also ranges over the identity in the last column, so that equal items all count.
      const operands = op === 'sum' ? all.slice(keys.length) : all.slice(keys.length, -1);
      this.emit(':-', atom(total, [...group, apply(`${op}<>`, ...operands)]), [atom(items, all)]);
    }
    const result = variable('n', type);
    const exists = path.choose(2) === 0;
    if (!exists) {
      path.body.push(absent(total, [...keys, result]));
      return undefined;
    }
    path.body.push(atom(total, [...keys, result]));
    return unpack(result, type);
  }
}

export function isDistinct({ kind }: Operator): boolean {
  return distinct.test(kind);
}

/** Returns the branch for one outcome of a closure. */
export function continued(branch: Branch, outcome: Outcome<unknown>, value: Value): Branch {
  const { body, identity } = branch;
  return {
    ...branch,
    body: [...body, ...outcome.literals],
    value,
    identity: identity && { ...identity, terms: [...identity.terms, ...outcome.positions] },
  };
}
