/**
 * One tick of a node in the midst of a run: the tick, the one of the same node before it, and what had been held and sent by then.
 */
import { defined } from '../../base/assert.ts';
import { sha256 } from '../../base/order.ts';
import {
  and,
  atMost,
  equal,
  exists,
  forall,
  implies,
  integer,
  not,
  or,
  variable,
} from '../../smt/build.ts';
import { type Formula, type Term, termKey } from '../../smt/formula.ts';
import { namedSort, sortKey } from '../../smt/sort.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import type { Atom, Relation } from '../encode/relational.ts';
import { applied } from '../encode/sorts.ts';
import { inclusion, isIn, setSort, sizeOf } from './cardinality.ts';
import { Fitting } from './claim.ts';
import { type History, stableName } from './history.ts';
import type { Origins } from './origins.ts';
import { encodedRelation, type RoleClauses, sentName } from './role-clauses.ts';
import { type CountedFacts, everName, type Part, type Statement } from './statement.ts';
import { anyFact, bodyOf, forAllOf, predicate, type Said, someOf, Tick } from './tick.ts';

/**
 * Up to when facts and messages of all nodes count: to the tick before this one, to this one without and with it, or to some later
 * moment.
 */
export type Until = 'earlier' | 'once' | 'by now' | 'ever';

export function fact(until: Until, { relation, args }: Atom): Formula {
  return predicate(`${until} ${relation.name}`, args);
}

/** How what a statement says is taken: facts of its tick, and up to when those of any time count. */
export interface Sight {
  readonly tick: Tick | null;
  readonly until: Until;
  /** For single premises, by place. */
  readonly except?: ReadonlyMap<number, Until>;
}

export function said(statement: Statement, { tick, until, except }: Sight): Formula {
  const { premise, conclusion, counted } = statement;
  const holds =
    (at: (index: number) => Until) =>
    (atom: Atom, index: number): Formula =>
      everName(atom.relation.name) === null
        ? (tick?.atom(atom) ?? and([]))
        : pastFact(at(index), atom);
  const given = partOf(
    premise,
    holds((index) => except?.get(index) ?? until),
    { tick, until },
  );
  const concluded = partOf(
    conclusion,
    holds(() => until),
    { tick, until },
  );
  const sizes = substitution(
    counted === null ? [] : [[counted.number, sizeOf(countedBy(counted, until))] as const],
  );
  return forAllOf(premise, implies(given, someOf(conclusion, substitute(concluded, sizes))));
}

function partOf(
  part: Part,
  holds: (atom: Atom, at: number) => Formula,
  { tick, until }: Pick<Sight, 'tick' | 'until'>,
): Formula {
  const never = part.never.map(({ atom, others }) => not(exists(others, pastFact(until, atom))));
  return and([bodyOf(part, holds, tick), ...never]);
}

/** Of the past, as statements name it. */
function pastFact(until: Until, { relation, args }: Atom): Formula {
  const name = everName(relation.name) ?? relation.name;
  return fact(until, { relation: { ...relation, name }, args });
}

function countedFormula({ facts }: CountedFacts, until: Until): Formula {
  return partOf(facts, (atom) => pastFact(until, atom), { tick: null, until });
}

/** The set of what is counted: sets of the same facts have one name. */
function countedBy(counted: CountedFacts, until: Until): Term {
  const { element, group } = counted;
  return applied(countedName(counted, until), group, setSort(element.sort));
}

function countedName(counted: CountedFacts, until: Until): string {
  const content = [countedFormula(counted, 'ever'), counted.element, ...counted.group];
  return `${until} counted ${sha256(content.map(termKey).join()).slice(0, 12)}`;
}

/** The statement counts nothing but what the other one does. */
export function countsSame({ counted }: Statement, other: Statement): boolean {
  if (counted === null) return true;
  return (
    other.counted !== null && countedName(counted, 'ever') === countedName(other.counted, 'ever')
  );
}

/** What is in the sets whose size statements speak of, where the formulas do so, too. */
export function countingLaws(
  counted: CountedFacts,
  isNamed: (name: string) => boolean,
): readonly Said[] {
  const untils: readonly Until[] = ['earlier', 'once', 'by now', 'ever'];
  const used = untils.filter((until) => isNamed(countedName(counted, until)));
  const { element, group } = counted;
  const hasSize = (until: Until): Formula => atMost(integer(0), sizeOf(countedBy(counted, until)));
  // Who asks about a set of some moment is reminded of what it was before.
  const reminders = used.slice(1).map((until, at) => {
    const before = defined(used[at], 'the moment before');
    return forAllOf({ variables: group }, implies(hasSize(until), hasSize(before)));
  });
  const contents = used.flatMap((until) => contentOf(counted, until, hasSize(until)));
  const sets = inclusion(element.sort);
  return [
    ...[...contents, ...reminders].map((formula, at) => ({
      name: `${countedName(counted, 'ever')}, ${at}`,
      formula,
    })),
    ...sets.map((formula, at) => ({ name: `sets of ${sortKey(element.sort)}, ${at}`, formula })),
  ];
}

function contentOf(counted: CountedFacts, until: Until, hasSize: Formula): readonly Formula[] {
  const { element, facts, group } = counted;
  const set = countedBy(counted, until);
  const formula = countedFormula(counted, until);
  const any = variable('any', element.sort);
  const fitting = new Fitting(facts.variables);
  fitting.add([element], [any]);
  const ofAny = and([...fitting.equations, formula].map((each) => fitting.of(each)));
  // Only of sets that are spoken of: that it has a size names one.
  const isAnyIn = implies(hasSize, forAllOf(facts, implies(formula, isIn(element, set))));
  const isOfSome = implies(isIn(any, set), someOf(facts, ofAny));
  return [hasSize, isAnyIn, isOfSome].map((each) => forAllOf({ variables: [...group, any] }, each));
}

export class Moment {
  readonly role: RoleClauses;
  /** Of what matters of the past: what statements speak of, and what is kept came from somewhere. */
  readonly origins: Origins;
  readonly now: Tick;
  readonly before: Tick;
  readonly #history: History;
  readonly #me: Term;

  constructor(history: History, role: RoleClauses, origins: Origins) {
    this.role = role;
    this.origins = origins;
    this.#history = history;
    this.now = new Tick(role, 'now');
    this.before = new Tick(role, 'before');
    this.#me = variable('me', namedSort(role.scope.role.name));
  }

  /** What happens in this tick. */
  get present(): readonly Said[] {
    return [
      ...this.role.scope.role.relations.flatMap((each) =>
        this.now.definition(encodedRelation(each)),
      ),
      ...this.#names().flatMap((each) => this.#newly(each)),
    ];
  }

  /** What happened in the tick before, and what this one has from it. */
  get previous(): readonly Said[] {
    return [
      ...this.#starts(),
      ...this.role.scope.role.relations.flatMap((each) => {
        const relation = encodedRelation(each);
        return [
          ...this.before.definition(relation),
          ...(this.role.next.has(each.name) ? this.before.passage(relation) : []),
          ...this.#kept(relation, each.durable),
        ];
      }),
      ...this.#names().flatMap((each) => this.#past(each)),
    ];
  }

  #names(): readonly Relation[] {
    return this.#history.scope.role.relations
      .filter(({ name }) => this.origins.names.has(name))
      .map(encodedRelation);
  }

  get #lost(): Formula {
    return predicate('the last flush is lost', []);
  }

  /** A node that had flushed nothing starts afresh, but others may have heard of it. */
  #starts(): readonly Said[] {
    const { now, before } = this;
    const again = and([now.isRestart, this.#lost, before.isFirst]);
    return [
      { name: 'first ticks', formula: equal(now.isFirst, or([this.begins, again])) },
      { name: 'a beginning is no restart', formula: not(and([this.begins, now.isRestart])) },
    ];
  }

  get begins(): Formula {
    return predicate('the node begins', []);
  }

  /** What a tick begins with: what the one before left, or what of it is on disk. */
  #kept(relation: Relation, isDurable: boolean): readonly Said[] {
    const { now, before } = this;
    const { name } = relation;
    const isLeft = this.role.next.has(name);
    if (!isLeft && !isDurable) return [];
    const args = anyFact(relation);
    const left = isLeft ? before.leaves(name, args) : before.holds(name, args);
    const isNone = isDurable ? now.isFirst : or([now.isFirst, now.isRestart]);
    const isOlder = isDurable ? and([now.isRestart, this.#lost]) : or([]);
    const kept = now.kept(name, args);
    const says = (formula: Formula): Formula => forall(args, formula);
    return [
      says(not(and([isNone, kept]))),
      says(not(and([before.isFirst, before.kept(name, args)]))),
      says(implies(and([kept, not(isOlder)]), left)),
      says(implies(and([kept, isOlder]), before.kept(name, args))),
      ...(isLeft
        ? [
            says(implies(and([left, not(isNone), not(isOlder)]), kept)),
            says(implies(and([before.kept(name, args), not(isNone), isOlder]), kept)),
          ]
        : []),
    ].map((formula, at) => ({ name: `${name} from tick to tick, ${at}`, formula }));
  }

  /** What was held and sent by the end of this tick, and not before. */
  #newly(relation: Relation): readonly Said[] {
    const args = anyFact(relation);
    const at = (until: Until): Formula => fact(until, { relation, args });
    const own = this.#ownOf(relation.name);
    return this.#historyLaws(relation, 'now', [
      implies(at('once'), at('by now')),
      this.#shows(relation, this.now, 'by now'),
      implies(at('by now'), or([at('once'), own?.happens(this.now, args) ?? or([])])),
      this.#arrives(relation, this.now, 'once'),
    ]);
  }

  #past(relation: Relation): readonly Said[] {
    const args = anyFact(relation);
    const at = (until: Until): Formula => fact(until, { relation, args });
    const own = this.#ownOf(relation.name);
    const happened = own?.happens(this.before, args) ?? or([]);
    return this.#historyLaws(relation, 'before', [
      implies(at('earlier'), at('once')),
      or([this.begins, this.#shows(relation, this.before, 'once')]),
      implies(
        and([at('once'), own?.isMine(args) ?? or([])]),
        and([not(this.begins), or([at('earlier'), happened])]),
      ),
      this.#arrives(relation, this.before, 'earlier'),
    ]);
  }

  #historyLaws(relation: Relation, when: string, laws: readonly Formula[]): readonly Said[] {
    const variables = anyFact(relation);
    return laws.map((formula, at) => ({
      name: `history of ${relation.name} ${when}, ${at}`,
      formula: forAllOf({ variables }, formula),
    }));
  }

  /** What the tick holds or sends counts from then on. */
  #shows(relation: Relation, tick: Tick, until: Until): Formula {
    const own = this.#ownOf(relation.name);
    if (own === null) return and([]);
    const [place = this.#me, ...args] = anyFact(relation);
    // Said of this node by its name, so that the solver needn't guess it.
    const all = own.isHeld ? [this.#me, ...args] : [place, ...args];
    return implies(own.happens(tick, all), fact(until, { relation, args: all }));
  }

  #arrives(relation: Relation, tick: Tick, until: Until): Formula {
    const { name } = relation;
    if (!this.role.channels.has(name)) return and([]);
    const [, ...args] = anyFact(relation);
    return implies(tick.holds(name, args), fact(until, { relation, args: [this.#me, ...args] }));
  }

  /** The node may hold or send such facts. */
  makes(name: string | null): boolean {
    return name !== null && this.#ownOf(name) !== null;
  }

  /** A relation of the role has this name in the history. */
  holds(name: string): boolean {
    return this.#ownOf(name)?.isHeld === true;
  }

  /** How facts of that name come from this node; null if they don't. */
  #ownOf(name: string): Own | null {
    const me = this.#me;
    const { role } = this.role.scope;
    const ofRelation = (happens: Own['happens']): Own => ({
      isHeld: true,
      happens: (tick, [place = me, ...args]) => and([equal(place, me), happens(tick, args)]),
      isMine: ([place = me]) => equal(place, me),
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
      isMine: (args) => or(senders.map((at) => equal(args[at] ?? me, me))),
    };
  }
}

interface Own {
  /** The node in front is this one; of messages, it is the addressee. */
  readonly isHeld: boolean;
  /** In this tick, with the place in front. */
  readonly happens: (tick: Tick, args: readonly Term[]) => Formula;
  /** Nobody else can have held or sent it. */
  readonly isMine: (args: readonly Term[]) => Formula;
}
