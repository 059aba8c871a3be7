/**
 * The induction step for proofs by ticks. It relates an arbitrary tick of one node, the
 * previous tick of that node, and the history of all nodes up to those ticks.
 */
import { defined } from '../../../base/assert.ts';
import { sha256 } from '../../../base/digest.ts';
import { ENVIRONMENT, inboundChannels } from '../../../language/ir/schema.ts';
import {
  and,
  atMost,
  equal,
  exists,
  falsity,
  forall,
  implies,
  integer,
  not,
  or,
  truth,
  variable,
} from '../../smt/build.ts';
import { type Formula, type Term, termKey } from '../../smt/formula.ts';
import { namedSort, sortKey } from '../../smt/sort.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import { type Atom, type NamedFormula, numbered, type Relation } from '../encode/relational.ts';
import { uninterpreted } from '../encode/sorts.ts';
import { isIn, setSort, sizeOf, subsetAxioms } from './cardinality.ts';
import { Matcher } from './claim.ts';
import { columnVariables, existsOf, forAllOf, predicate } from './formulas.ts';
import { type History, stableName } from './history.ts';
import { encodedRelation, type RoleClauses, sentName } from './role-clauses.ts';
import { type Axiom, defining } from './slice.ts';
import { type Conjunction, type CountedFacts, everName, type Statement } from './statement.ts';
import { bodyFormula, Tick } from './tick.ts';

/**
 * A prefix of the run. The values are part of SMT symbol names.
 *
 * - `earlier`: before the node's previous tick.
 * - `once`: before the current tick.
 * - `by now`: up to and including the current tick.
 * - `ever`: up to an arbitrary later time.
 */
export type Horizon = 'earlier' | 'once' | 'by now' | 'ever';

/** States that a fact was held or sent within the horizon. */
export function historyFact(until: Horizon, { relation, args }: Atom): Formula {
  return predicate(`${until} ${relation.name}`, args);
}

/** How a statement's atoms are read: plain atoms in `tick`, and history atoms up to `until`. */
export interface View {
  readonly tick: Tick | null;
  readonly until: Horizon;
  /** Other horizons for individual premises, by index. */
  readonly except?: ReadonlyMap<number, Horizon>;
}

/** Translates a statement to a closed formula. */
export function statementFormula(statement: Statement, view: View): Formula {
  const { premise, conclusion, counted } = statement;
  const { tick, until } = view;
  const given = premiseFormula(statement, view);
  const concluded = conjunctionFormula(conclusion, (atom) => factIn(tick, until, atom), view);
  const sizes = substitution(
    counted === null ? [] : [[counted.number, sizeOf(countedSet(counted, until))] as const],
  );
  return forAllOf(premise, implies(given, existsOf(conclusion, substitute(concluded, sizes))));
}

/** Translates the premise of a statement, whose variables stay free. */
export function premiseFormula({ premise }: Statement, view: View): Formula {
  const { tick, until, except } = view;
  const read = (atom: Atom, index: number) => factIn(tick, except?.get(index) ?? until, atom);
  return conjunctionFormula(premise, read, view);
}

function factIn(tick: Tick | null, until: Horizon, atom: Atom): Formula {
  const isOfHistory = everName(atom.relation.name) !== null;
  return isOfHistory ? pastFact(until, atom) : (tick?.atom(atom) ?? truth);
}

function conjunctionFormula(
  part: Conjunction,
  holds: (atom: Atom, at: number) => Formula,
  { tick, until }: Pick<View, 'tick' | 'until'>,
): Formula {
  const never = part.never.map(({ atom, others }) => not(exists(others, pastFact(until, atom))));
  return and([bodyFormula(part, holds, tick), ...never]);
}

/** Like `historyFact`, for an atom whose name has the `ever` prefix of statements. */
function pastFact(until: Horizon, { relation, args }: Atom): Formula {
  const name = everName(relation.name) ?? relation.name;
  return historyFact(until, { relation: { ...relation, name }, args });
}

function countedFormula({ facts }: CountedFacts, until: Horizon): Formula {
  return conjunctionFormula(facts, (atom) => pastFact(until, atom), { tick: null, until });
}

/**
 * Returns the term for a counted set. It is named by a hash of its definition, so equal sets share
 * a name.
 */
function countedSet(counted: CountedFacts, until: Horizon): Term {
  const { element, group } = counted;
  return uninterpreted(countedName(counted, until), group, setSort(element.sort));
}

function countedName(counted: CountedFacts, until: Horizon): string {
  const content = [countedFormula(counted, 'ever'), counted.element, ...counted.group];
  const isTimeless = counted.facts.body.length + counted.facts.never.length === 0;
  return `${isTimeless ? 'ever' : until} counted ${sha256(content.map(termKey).join()).slice(0, 12)}`;
}

/** Returns the axioms of a counted set. They apply only to the sets that a query mentions. */
export function countingAxioms(
  counted: CountedFacts,
  used: readonly Horizon[],
): readonly NamedFormula[] {
  const { element, group } = counted;
  const hasSize = (until: Horizon): Formula =>
    atMost(integer(0), sizeOf(countedSet(counted, until)));
  // A set at one horizon brings in the same set at the previous one, of which more is known.
  const triggers = used.slice(1).map((until, at) => {
    const before = defined(used[at], 'the previous horizon exists');
    return forAllOf({ variables: group }, implies(hasSize(until), hasSize(before)));
  });
  const contents = used.flatMap((until) => membershipAxioms(counted, until, hasSize(until)));
  return [
    ...numbered(countedName(counted, 'ever'), [...contents, ...triggers]),
    ...numbered(`sets of ${sortKey(element.sort)}`, subsetAxioms(element.sort)),
  ];
}

function membershipAxioms(
  counted: CountedFacts,
  until: Horizon,
  hasSize: Formula,
): readonly Formula[] {
  const { element, facts, group } = counted;
  const set = countedSet(counted, until);
  const formula = countedFormula(counted, until);
  const any = variable('any value', element.sort);
  const matcher = new Matcher(facts.variables);
  matcher.add([element], [any]);
  const ofAny = and([...matcher.equations, formula].map((each) => matcher.of(each)));
  // `hasSize` acts as a trigger, so this is instantiated only for sets that are mentioned.
  const isAnyIn = implies(hasSize, forAllOf(facts, implies(formula, isIn(element, set))));
  const isOfSome = implies(isIn(any, set), existsOf(facts, ofAny));
  return [hasSize, isAnyIn, isOfSome].map((each) => forAllOf({ variables: [...group, any] }, each));
}

/** Two consecutive ticks of one node of a role, and their relation to the history. */
export class InductionStep {
  readonly role: RoleClauses;
  readonly now: Tick;
  readonly before: Tick;
  readonly #history: History;
  /** The history relations that statements are about. */
  readonly #names: ReadonlySet<string>;
  readonly #me: Term;

  constructor(history: History, role: RoleClauses, names: ReadonlySet<string>) {
    this.role = role;
    this.#names = names;
    this.#history = history;
    this.now = new Tick(role, 'now');
    this.before = new Tick(role, 'before');
    this.#me = variable('me', namedSort(role.scope.role.name));
  }

  /** The relations that the role's clauses define, which are all but the ghosts. */
  get #computed() {
    const { program, role } = this.role.scope;
    const ghosts = program.lemmas.flatMap(({ name, ghost }) => (ghost === undefined ? [] : name));
    return role.relations.filter(({ name }) => !ghosts.includes(name));
  }

  /** The hypotheses about the current tick. */
  get present(): readonly NamedFormula[] {
    return [
      ...this.#computed.flatMap((each) => this.now.definition(each)),
      ...this.historyRelations().flatMap((each) => this.#pastHistory(each)),
      ...this.#oneInput(this.now, 'now'),
    ];
  }

  /** The hypotheses about what the current tick adds to the history. */
  get recorded(): readonly NamedFormula[] {
    return this.historyRelations().flatMap((each) => this.#currentHistory(each));
  }

  /** The hypotheses about the previous tick, and about the state that the current tick inherits. */
  get previous(): readonly NamedFormula[] {
    return [
      ...this.#startAxioms(),
      ...this.#computed.flatMap((each) => {
        const relation = encodedRelation(each);
        return [
          ...this.before.definition(each),
          ...(this.role.next.has(each.name) ? this.before.nextTickDefinition(each) : []),
          ...this.#kept(relation, each.durable),
        ];
      }),
      ...this.historyRelations().flatMap((each) => this.#previousHistory(each)),
      ...this.#oneInput(this.before, 'before'),
    ];
  }

  /** States that a tick of a sequential role has at most one message. Constants stand for that one. */
  #oneInput(tick: Tick, when: string): readonly NamedFormula[] {
    const { program, role } = this.role.scope;
    if (role.sequential !== true) return [];
    const messages = inboundChannels(program, role.name).filter(({ from }) => from !== ENVIRONMENT);
    const laws = messages.map((channel, index) => {
      const args = columnVariables(encodedRelation(channel));
      const values = [integer(index), ...args];
      const isTheInput = values.map((value, at) => {
        const part = at === 0 ? 'channel' : `${channel.name} ${at}`;
        return equal(value, uninterpreted(`input ${when} ${part}`, [], value.sort));
      });
      return forall(args, implies(tick.holds(channel.name, args), and(isTheInput)));
    });
    return numbered(`one input ${when}`, laws);
  }

  get name(): string {
    return this.role.scope.role.name;
  }

  historyRelations(): readonly Relation[] {
    return this.#history.scope.role.relations
      .filter(({ name }) => this.#names.has(name))
      .map(encodedRelation);
  }

  get #isFlushLost(): Formula {
    return predicate('the last flush is lost', []);
  }

  /**
   * A node that restarts before its first flush is in its initial state, although its messages may
   * have been sent.
   */
  #startAxioms(): readonly NamedFormula[] {
    const { now, before } = this;
    const again = and([now.isRestart, this.#isFlushLost, before.isFirst]);
    return [
      { name: 'first ticks', formula: equal(now.isFirst, or([this.begins, again])) },
      { name: 'a beginning is no restart', formula: not(and([this.begins, now.isRestart])) },
    ];
  }

  get begins(): Formula {
    return predicate('the node begins', []);
  }

  /**
   * Defines the facts that a tick starts with: those left by the previous tick, or after a restart
   * those on disk.
   */
  #kept(relation: Relation, isDurable: boolean): readonly NamedFormula[] {
    const { now, before } = this;
    const { name } = relation;
    const isCarried = this.role.next.has(name);
    if (!isCarried && !isDurable) return [];
    const args = columnVariables(relation);
    const left = isCarried ? before.leaves(name, args) : before.holds(name, args);
    const startsEmptyIn = (tick: Tick): Formula =>
      isDurable ? tick.isFirst : or([tick.isFirst, tick.isRestart]);
    const startsEmpty = startsEmptyIn(now);
    const isRolledBack = isDurable ? and([now.isRestart, this.#isFlushLost]) : falsity;
    const kept = now.kept(name, args);
    const laws = [
      not(and([startsEmpty, kept])),
      not(and([startsEmptyIn(before), before.kept(name, args)])),
      implies(and([kept, not(isRolledBack)]), left),
      implies(and([kept, isRolledBack]), before.kept(name, args)),
    ];
    if (isCarried) {
      laws.push(implies(and([left, not(startsEmpty), not(isRolledBack)]), kept));
      laws.push(implies(and([before.kept(name, args), not(startsEmpty), isRolledBack]), kept));
    }
    const closed = laws.map((law) => forall(args, law));
    return defining({ predicate: `now kept ${name}`, relation: name }, ['+', '-'], closed).map(
      deferred,
    );
  }

  /** States what the current tick shows about the history before it. */
  #pastHistory(relation: Relation): readonly NamedFormula[] {
    const args = columnVariables(relation);
    const producer = this.#producerOf(relation.name);
    const isOnlyHolder = producer?.isHeld === true && this.#isOnlyHolder(relation.name);
    const wasHeld = historyFact('once', { relation, args });
    return [
      ...this.#historyAxioms(relation, 'once', '+', [
        isOnlyHolder ? implies(wasHeld, producer.isExclusive(args)) : truth,
      ]),
      ...this.#historyAxioms(relation, 'once', '-', [this.#arrives(relation, this.now, 'once')]),
    ];
  }

  /** States how the current tick extends the history of a relation. */
  #currentHistory(relation: Relation): readonly NamedFormula[] {
    const args = columnVariables(relation);
    const at = (until: Horizon): Formula => historyFact(until, { relation, args });
    const happens = this.#producerOf(relation.name)?.happens(this.now, args) ?? falsity;
    return [
      ...this.#historyAxioms(relation, 'by now', '-', [
        implies(at('once'), at('by now')),
        this.#records(relation, this.now, 'by now'),
      ]),
      ...this.#historyAxioms(relation, 'by now', '+', [
        implies(at('by now'), or([at('once'), happens])),
      ]),
    ];
  }

  /** Checks that the role is one sequential process, and that no other role has a relation of this name. */
  #isOnlyHolder(name: string): boolean {
    const { program, role } = this.role.scope;
    const holders = program.roles.filter(({ relations }) =>
      relations.some((each) => each.name === name),
    );
    return role.size === null && role.sequential === true && holders.length === 1;
  }

  #previousHistory(relation: Relation): readonly NamedFormula[] {
    const args = columnVariables(relation);
    const at = (until: Horizon): Formula => historyFact(until, { relation, args });
    const producer = this.#producerOf(relation.name);
    const happened = producer?.happens(this.before, args) ?? falsity;
    const isOwn = and([at('once'), producer?.isExclusive(args) ?? falsity]);
    const hasOrigin = implies(isOwn, and([not(this.begins), or([at('earlier'), happened])]));
    return [
      ...this.#historyAxioms(relation, 'once', '-', [
        implies(at('earlier'), at('once')),
        or([this.begins, this.#records(relation, this.before, 'once')]),
      ]),
      ...this.#historyAxioms(relation, 'earlier', '-', [
        this.#arrives(relation, this.before, 'earlier'),
      ]),
      ...this.#historyAxioms(relation, 'once', '+', [hasOrigin]).map(deferred),
    ];
  }

  /** Closes laws that justify (`+`) or derive (`-`) the history of a relation up to a horizon. */
  #historyAxioms(
    relation: Relation,
    until: Horizon,
    sign: '+' | '-',
    laws: readonly Formula[],
  ): readonly Axiom[] {
    const variables = columnVariables(relation);
    const closed = laws.map((law) => forAllOf({ variables }, law));
    return defining(
      { predicate: `${until} ${relation.name}`, relation: relation.name },
      [sign],
      closed,
    );
  }

  /** States that the facts which a tick holds or sends are in the history from then on. */
  #records(relation: Relation, tick: Tick, until: Horizon): Formula {
    const producer = this.#producerOf(relation.name);
    if (producer === null) return truth;
    const [node = this.#me, ...args] = columnVariables(relation);
    // Use `me` directly, so that the solver need not find the instance.
    const all = producer.isHeld ? [this.#me, ...args] : [node, ...args];
    return implies(producer.happens(tick, all), historyFact(until, { relation, args: all }));
  }

  /** States that a message which arrives in a tick was sent within the horizon. */
  #arrives(relation: Relation, tick: Tick, until: Horizon): Formula {
    const { name } = relation;
    if (!this.role.channels.has(name)) return truth;
    const [, ...args] = columnVariables(relation);
    return implies(
      tick.holds(name, args),
      historyFact(until, { relation, args: [this.#me, ...args] }),
    );
  }

  /** Checks whether the node can hold or send facts with this name. */
  produces(name: string | null): boolean {
    return name !== null && this.#producerOf(name) !== null;
  }

  /** Checks whether the name is that of one of the role's relations in the history. */
  holds(name: string): boolean {
    return this.#producerOf(name)?.isHeld === true;
  }

  /** Describes how this node produces facts with this name, or returns null if it does not. */
  #producerOf(name: string): Producer | null {
    const me = this.#me;
    const { role } = this.role.scope;
    const ofRelation = (happens: Producer['happens']): Producer => ({
      isHeld: true,
      happens: (tick, [node = me, ...args]) => and([equal(node, me), happens(tick, args)]),
      isExclusive: ([node = me]) => equal(node, me),
    });
    const held = role.relations.find((each) => this.#history.nameOf(role, each.name) === name);
    if (held !== undefined) return ofRelation((tick, args) => tick.holds(held.name, args));
    const flushed = role.relations.find(
      (each) => each.durable && stableName(this.#history.nameOf(role, each.name)) === name,
    );
    if (flushed !== undefined) return ofRelation((tick, args) => tick.kept(flushed.name, args));
    if (!this.role.now.has(sentName(name))) return null;
    const senders = this.role.senderColumns(name);
    return {
      isHeld: false,
      happens: (tick, args) => tick.holds(sentName(name), args),
      isExclusive: (args) => or(senders.map((at) => equal(args[at] ?? me, me))),
    };
  }
}

/** Many statements follow from others in the same tick, so the search turns to the previous one late. */
function deferred(axiom: Axiom): Axiom {
  return { ...axiom, isDeferred: true };
}

interface Producer {
  /** Whether the first column is this node. For a message it is the destination instead. */
  readonly isHeld: boolean;
  /**
   * States that the node holds or sends the fact in this tick. `args` starts with the node column.
   */
  readonly happens: (tick: Tick, args: readonly Term[]) => Formula;
  /** States that no other node can have held or sent the fact. */
  readonly isExclusive: (args: readonly Term[]) => Formula;
}
