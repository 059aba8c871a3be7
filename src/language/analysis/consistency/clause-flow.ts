/** The transfer function: the properties of what one clause derives, from those of what it reads. */

import {
  type Atom,
  atomsOf,
  defaultAtoms,
  expressionsIn,
  type Literal,
  plainArguments,
  variablesIn,
} from '../../ir/clause.ts';
import { type Expression, int, ME, variablesOf } from '../../ir/expression.ts';
import { headExpressions } from '../../ir/pattern.ts';
import { conditionsOf } from '../../ir/predicate.ts';
import { printAtom } from '../../ir/print/clause.ts';
import { printExpression } from '../../ir/print/expression.ts';
import { isAggregating } from '../clause-shape.ts';
import { flushOf, requestOf } from './batching.ts';
import { type Dataflow, listed, type Producer, positiveAtoms, type Stream } from './dataflow.ts';
import { asDirection, type Growth, growthOf, headGrowth } from './growth.ts';
import { entails } from './inequalities.ts';
import { asWritten, isEnumeration } from './lists.ts';
import {
  type Cause,
  type Properties,
  type Remedy,
  remedies,
  type StreamKind,
} from './properties.ts';
import { Seals } from './seals.ts';
import { evaluateTick, type Tick } from './symbolic-tick.ts';
import { covers, sameTerm, Unknowns } from './terms.ts';

export interface ClauseProperties extends Properties {
  /** The changing relations that the clause looks at when a request arrives. */
  readonly snapshots: readonly Stream[];
  /** The relations that the clause reads only once they are complete. */
  readonly sealed: readonly Stream[];
}

interface Read extends Properties {
  readonly mode: Literal['kind'];
  readonly atom: Atom;
  readonly stream: Stream;
}

/** An argument that matches a column whose value may still change. */
interface MovingArgument {
  readonly arg: Expression;
  readonly stream: Stream;
  readonly growth: Growth;
}

export function clauseProperties(
  flow: Dataflow,
  producer: Producer,
  known: (stream: Stream) => Properties,
): ClauseProperties {
  return new ClauseFlow(flow, producer, known).properties();
}

const isFixed = (growth: Growth): boolean => growth === 'fixed';
const isTransient = ({ kind, mode }: Read): boolean =>
  kind === 'events' || kind === 'reads' || mode === 'expired';

/** Checks that every fact of a durable relation reaches the disk. */
function isAlwaysFlushed({ isPersisted, initial, producers }: Stream): boolean {
  return (
    isPersisted || (initial.length === 0 && producers.every(({ clause }) => clause.kind === 'next'))
  );
}

class ClauseFlow {
  readonly #flow: Dataflow;
  readonly #producer: Producer;
  readonly #known: (stream: Stream) => Properties;
  /** The reads of everything but constants. */
  readonly #reads: readonly Read[];

  constructor(flow: Dataflow, producer: Producer, known: (stream: Stream) => Properties) {
    this.#flow = flow;
    this.#producer = producer;
    this.#known = known;
    this.#reads = [...producer.clause.body, ...this.#groups()]
      .flatMap((literal) => {
        if (!('atom' in literal)) return [];
        const stream = flow.at(producer.role, literal.atom.relation);
        return [{ ...known(stream), mode: literal.kind, atom: literal.atom, stream }];
      })
      .filter(({ kind, mode }) => kind !== 'constant' || mode === 'stable' || mode === 'expired');
  }

  properties(): ClauseProperties {
    const reads = this.#reads;
    const racing = reads.filter(({ kind }) => kind === 'racing');
    const races = racing.flatMap(({ causes }) => causes);
    if (racing.length > 0) return this.#result('racing', races);
    const timed = reads.find((read) => this.#dependsOnLifetime(read));
    if (timed) {
      const { name } = timed.stream;
      const text = `it depends on how long a fact of \`${name}\` lasts`;
      return this.#race('order', text, [remedies.keep(name)]);
    }
    if (reads.length === 0) return this.#result('constant');
    const events = reads.filter(isTransient);
    const state = reads.filter((each) => !isTransient(each));
    const [first] = events;
    if (first === undefined) return this.#overState(state);
    // A timer fires again and again, so it meets every fact that stays.
    const isTimer = first.stream.kind === 'timer' && first.mode === 'atom';
    if (isTimer && events.length === 1 && this.#groups().length === 0) {
      const sampled = this.#overState(state);
      return { ...sampled, kind: sampled.kind === 'settling' ? 'racing' : 'events' };
    }
    return this.#overEvents(first, events, state);
  }

  /** A fact that is removed early may never reach the disk, or never see its delay expire. */
  #dependsOnLifetime({ mode, stream }: Read): boolean {
    if (mode === 'stable') return !isAlwaysFlushed(stream);
    return mode === 'expired' && !this.#keepsFacts(stream);
  }

  /** Returns the `over` atoms of the defaults, which list the groups of an aggregate. */
  #groups(): readonly Literal[] {
    return defaultAtoms(this.#producer.clause).map((atom) => ({ kind: 'atom', atom }));
  }

  readonly #keepsFacts = (stream: Stream): boolean => {
    const { kind, columns } = this.#known(stream);
    return (kind === 'growing' || kind === 'constant') && columns.every(isFixed);
  };

  #result(kind: StreamKind, causes: readonly Cause[] = []): ClauseProperties {
    const columns = this.#producer.target.columns.map((): Growth => 'fixed');
    return { kind, columns, causes, snapshots: [], sealed: [] };
  }

  #cause(text: string, fixes: readonly Remedy[]): Cause {
    return { clause: this.#producer.clause.id, sensitiveTo: 'order', text, remedies: fixes };
  }

  #race(
    sensitiveTo: Cause['sensitiveTo'],
    text: string,
    fixes: readonly Remedy[],
  ): ClauseProperties {
    return this.#result('racing', [{ ...this.#cause(text, fixes), sensitiveTo }]);
  }

  /** Classifies a clause without events. A read that is sealed cannot make it retract a fact. */
  #overState(reads: readonly Read[]): ClauseProperties {
    const unsealed = this.#monotone(reads);
    if (unsealed.kind === 'growing' && unsealed.columns.every(isFixed)) return unsealed;
    const { role, clause } = this.#producer;
    const sealsOf = (body: readonly Literal[]) =>
      new Seals(this.#flow, role, body, this.#keepsFacts);
    const seals = sealsOf(clause.body);
    const hasDefault = this.#groups().length > 0;
    const groupSeals = hasDefault ? sealsOf(this.#groups()) : seals;
    if (isAggregating(clause) && groupSeals.isGroupFinal(this.#producer)) {
      return { ...this.#result('growing'), sealed: reads.map(({ stream }) => stream) };
    }
    const mayRetract = ({ mode, stream }: Read): boolean =>
      mode === 'negated' || (mode === 'atom' && !this.#keepsFacts(stream));
    const final = reads.filter(
      (read) => !hasDefault && mayRetract(read) && seals.isFinal(read.atom),
    );
    const open = reads.filter((each) => !final.includes(each));
    return { ...this.#monotone(open), sealed: final.map(({ stream }) => stream) };
  }

  /** Returns the arguments that match a moving column. */
  #moving(reads: readonly Read[]): readonly MovingArgument[] {
    return reads.flatMap(({ atom, columns, stream }) =>
      atom.args
        .map((arg, column) => ({ arg, stream, growth: columns[column] ?? 'fixed' }))
        .filter(({ arg, growth }) => arg.kind !== 'wildcard' && !isFixed(growth)),
    );
  }

  /** Returns `growing` if a valuation stays valid while the reads grow, and else `settling`. */
  #monotone(reads: readonly Read[]): ClauseProperties {
    const { program } = this.#flow;
    const { clause } = this.#producer;
    const retractions = reads.flatMap(({ mode, causes, stream: { name } }) => {
      if (mode !== 'negated') return causes;
      const text = `it negates \`${name}\`, which may still gain facts`;
      return [this.#cause(text, [remedies.seal(name)])];
    });
    if (retractions.length > 0) return this.#result('settling', retractions);
    const moving = this.#moving(reads);
    const growthOfVariable = (name: string): Growth => {
      const bind = clause.body.find((each) => each.kind === 'bind' && each.variable === name);
      if (bind?.kind === 'bind') return growth(bind.value);
      const source = moving.find(({ arg }) => arg.kind === 'variable' && arg.name === name);
      return source?.growth ?? 'fixed';
    };
    const growth = (expression: Expression): Growth =>
      growthOf(program, expression, growthOfVariable);
    const exact = this.#findExactUse(moving, growth);
    if (exact !== undefined) return this.#result('settling', [this.#exactUse(exact, reads)]);
    const isNonNegative = (each: Expression): boolean =>
      entails(program, conditionsOf(clause), [int(0), each]);
    return {
      ...this.#result('growing'),
      columns: clause.head.args.flatMap((arg) => headGrowth(arg, growth, isNonNegative)),
    };
  }

  /** Finds an expression that needs the exact value of a moving column, and not only a bound. */
  #findExactUse(
    moving: readonly MovingArgument[],
    growth: (expression: Expression) => Growth,
  ): Expression | undefined {
    const { clause } = this.#producer;
    const matched = [...atomsOf(clause), ...defaultAtoms(clause)].flatMap(({ args }) => args);
    // A variable that occurs nowhere else only names the moving value, and does not test it.
    const onlyBinds = (arg: Expression): boolean =>
      arg.kind === 'variable' &&
      moving.some((each) => each.arg === arg) &&
      matched.filter((each) => sameTerm(each, arg)).length === 1 &&
      !clause.body.some((each) => each.kind === 'bind' && each.variable === arg.name);
    for (const { arg, growth: direction } of moving) {
      const staysTrue = direction === 'up' && arg.kind === 'bool' && arg.value;
      if (!onlyBinds(arg) && !staysTrue) return arg;
    }
    const joinKeys = matched.filter((arg) => !onlyBinds(arg));
    const groupKeys = isAggregating(clause) ? plainArguments(clause.head) : [];
    const keys = [...joinKeys, ...groupKeys, clause.head.destination ?? ME];
    const movingKey = keys.find((each) => !isFixed(growth(each)));
    // A condition is a threshold if it can change only from false to true.
    return (
      movingKey ?? conditionsOf(clause).find((each) => !['fixed', 'up'].includes(growth(each)))
    );
  }

  /** Explains, in terms of the clause as the user wrote it, that growth may invalidate `exact`. */
  #exactUse(exact: Expression, reads: readonly Read[]): Cause {
    const { clause, target } = this.#producer;
    const moving = this.#moving(reads);
    const source =
      moving.find(({ arg }) => arg === exact) ??
      moving.find(({ arg }) => variablesOf(exact).includes(printExpression(arg))) ??
      moving[0];
    const name = this.#nameOf(source?.stream ?? target, ({ columns }) => !columns.every(isFixed));
    const read = reads.find(({ atom }) => atom.args.includes(exact));
    // The expansion of an enumeration ends each of its clauses with a test of the size.
    const isGenerated = read
      ? isEnumeration(read.stream)
      : isEnumeration(target) && sameTerm(exact, conditionsOf(clause).at(-1));
    const written = read ? printAtom(read.atom) : printExpression(exact);
    const use = isGenerated ? 'the enumeration' : `\`${written}\``;
    return this.#cause(`${use} needs the exact value of \`${name}\`, which may still change`, [
      remedies.threshold(name),
      remedies.seal(name),
    ]);
  }

  /** Names a stream. An enumeration takes the name of a source that passes the test. */
  #nameOf(stream: Stream, test: (source: Properties) => boolean): string {
    return (asWritten(this.#flow, stream).find((each) => test(this.#known(each))) ?? stream).name;
  }

  /**
   * Classifies a clause that reads transient facts. It races unless it reads a single event, or
   * treats each message by itself. If it also reads state, it sees only a snapshot of that state.
   */
  #overEvents(first: Read, events: readonly Read[], allState: readonly Read[]): ClauseProperties {
    const { clause } = this.#producer;
    const request = events.every(({ stream }) => stream.isEvent)
      ? requestOf(this.#flow, this.#producer)
      : null;
    const name =
      request?.channel.name ??
      this.#nameOf(first.stream, ({ kind }) => kind === 'events' || kind === 'reads');
    const keep = [remedies.keep(name)];
    const isSingle = events.length === 1 && first.mode !== 'negated' && !isAggregating(clause);
    const state = allState.filter((each) => !this.#isImplied(each, events));
    const delayed = events.find(({ mode }) => mode === 'expired')?.stream.name;
    if (delayed !== undefined && request === null && (!isSingle || state.length > 0)) {
      const text = `the expiry of the delay on \`${delayed}\` lasts one tick, so the result depends on what holds then`;
      return this.#race('order', text, [remedies.keepExpiry(delayed)]);
    }
    if (request === null && !isSingle) {
      const transient = events.find(({ stream }) => !stream.isEvent)?.stream.name;
      if (transient === undefined) {
        const sources = events.flatMap(({ stream }) => asWritten(this.#flow, stream));
        const names = listed(sources.filter(({ isEvent }) => isEvent));
        return this.#race('batching', `it depends on which facts of ${names} share a tick`, keep);
      }
      const text = `\`${transient}\` loses facts, so the result depends on when it is read`;
      return this.#race('order', text, [remedies.keep(transient)]);
    }
    const earlier = events.flatMap(({ causes }) => causes);
    const isExact = this.#moving(events).length === 0;
    if (state.length > 0) {
      const names = listed(state.flatMap(({ stream }) => asWritten(this.#flow, stream)));
      const ifKept = this.#monotone(state);
      const fixes = [...keep, ...ifKept.causes.flatMap((each) => each.remedies)];
      const text = `\`${name}\` is not kept, so it misses later changes of ${names}`;
      const cause = this.#cause(text, fixes);
      const kind = request !== null && isExact ? 'reads' : 'racing';
      return {
        ...this.#result(kind, [cause, ...earlier]),
        snapshots: state.map(({ stream }) => stream),
      };
    }
    if (isExact) return this.#result(earlier.length > 0 ? 'reads' : 'events', earlier);
    const passed = this.#monotone(events);
    if (isSingle && passed.kind === 'growing' && this.#distributes(first))
      return { ...passed, kind: 'events' };
    return this.#race('order', `it uses the intermediate values that \`${name}\` carries`, [
      remedies.threshold(name),
    ]);
  }

  /**
   * Checks that the clause commutes with merging. An event may carry only a part of a lattice
   * value, so a monotone use is not enough unless the values are totally ordered.
   */
  #distributes(event: Read): boolean {
    const { head, body } = this.#producer.clause;
    const results = headExpressions(head);
    const tests = body.flatMap((each) => ('atom' in each ? [] : expressionsIn(each)));
    const occursIn = (arg: Expression, all: readonly Expression[]): boolean =>
      arg.kind !== 'variable' || all.flatMap(variablesOf).includes(arg.name);
    const used = this.#moving([event]).filter(({ arg }) => occursIn(arg, [...results, ...tests]));
    const computed = [...results.filter(({ kind }) => kind !== 'variable'), ...tests];
    const isSingleOrdered =
      used.length === 1 && used.every(({ growth }) => asDirection(growth) !== 'mixed');
    const areOnlyCopied = used.every(({ arg }) => !occursIn(arg, computed));
    return areOnlyCopied || isSingleOrdered;
  }

  /** Checks that the events themselves make an atom true, as a write does for its acknowledgement. */
  #isImplied({ mode, atom }: Read, events: readonly Read[]): boolean {
    const { role, clause } = this.#producer;
    const given = clause.body.filter(
      (each) => each.kind === 'atom' && events.some((event) => event.atom === each.atom),
    );
    const bound = variablesIn(given);
    const isGround = atom.args.flatMap(variablesOf).every((name) => bound.includes(name));
    if (mode !== 'atom' || this.#groups().length > 0 || !isGround) return false;
    const unknowns = new Unknowns();
    const instance = unknowns.instance(given);
    const tick: Tick = { ...instance, role, me: ME, id: unknowns.fresh(), membership: 'generic' };
    const { facts } = evaluateTick(this.#flow, tick);
    return facts.some((fact) => covers({ ...atom, args: atom.args.map(instance.term) }, fact));
  }
}

/** Drops the event that empties a buffer from a clause that reads both: each fact meets it once. */
export function withoutFlush(flow: Dataflow, producer: Producer): Producer {
  const { role, clause } = producer;
  const flushes = positiveAtoms(clause).flatMap(
    ({ relation, args }) => flushOf(flow, flow.at(role, relation), args) ?? [],
  );
  const body = clause.body.filter(
    (each) => each.kind !== 'atom' || !flushes.some((flush) => covers(each.atom, flush)),
  );
  return body.length === clause.body.length
    ? producer
    : { ...producer, clause: { ...clause, body } };
}
