/**
 * The argument for a role in which a message waits until the shared state covers it
 * (docs/explanations/arguments.md#slow-paths). The original's network holds the waiting messages,
 * and the original takes each one in the tick in which the plan finds it ready.
 */

import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { atomOf, type Clause, namesReadBy } from '../../language/ir/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { meaningOfClause } from '../../language/syntax/round-trip.ts';
import { and, boolean, equal, equalAll, iff, implies, not, or } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import type { Sort } from '../smt/sort.ts';
import { isAsGood } from './aggregates.ts';
import { headSorts, type Source } from './clause.ts';
import { sameTypes } from './compare.ts';
import { Execution, kept, nothing, received, type Situation } from './execution.ts';
import {
  all,
  arbitrary,
  either,
  type Fact,
  type FactSet,
  isSameSet,
  isSubset,
  some,
} from './logic.ts';
import { covered, demand, type Statement } from './proof.ts';
import {
  type Accounted,
  addedChannels,
  internalRole,
  oldChannel,
  onlyImageOf,
  type Step,
} from './rewrite.ts';
import { clausesOf, isCarried, isDurable, relationNamed, Tick, union } from './tick.ts';
import type { Order, SlowPath } from './witness.ts';

interface ClausePair {
  readonly old: Clause;
  readonly rewritten: Clause;
}

/** How the clauses of the two roles correspond. */
interface MatchedClauses {
  /** The original's clauses that store a message in the shared relation. */
  readonly stores: readonly Clause[];
  /** The plan's clauses that replace them. */
  readonly generated: readonly Clause[];
  /** All other clauses. The plan's version reads `ready` in place of the channel. */
  readonly pairs: readonly ClausePair[];
}

/** The facts that the role has sent on `raise` before this tick. */
const requested = arbitrary('was requested');

export function slowPath(step: Step, witness: SlowPath): Accounted {
  const role = internalRole(step, witness.role);
  const image = onlyImageOf(step, role);
  checkDeclarations(step, witness, role, image);
  const clauses = matchClauses(witness, role, image);
  const obligations = new Obligations(step, witness, clauses, ticksOf(step, witness, role, image));
  obligations.messagesAreHandledOrWait();
  obligations.requestsReleaseMessages();
  obligations.requestsStayJustified();
  obligations.nothingIsReadyWithoutInput();
  obligations.readersAgree();
  return { roles: [role.name], channels: [witness.raise] };
}

interface Ticks {
  /** An arbitrary tick of the plan. */
  readonly plan: Execution;
  /** The original's tick from the same state, which receives the messages that are ready. */
  readonly original: Execution;
  /** The plan's tick from the same state, without input. */
  readonly earlier: Execution;
  /** The tick after `plan`, without input. */
  readonly idle: Execution;
  /** The first tick after a crash that follows `plan`. */
  readonly restart: Execution;
}

function ticksOf(step: Step, { channel, ready }: SlowPath, role: Role, image: Role): Ticks {
  const expiries =
    (prefix: string) =>
    ({ kind, relation, delayMs }: Source): FactSet | null =>
      kind === 'expired' ? arbitrary(`${prefix}${delayMs} since ${relation}`) : null;
  const planTick = (label: string, situation: Partial<Situation>): Execution =>
    new Execution(step.proof, step.after, image, {
      label,
      kept,
      input: () => nothing,
      override: expiries(`${label} `),
      ...situation,
    });
  const inBothPrograms = {
    kept,
    initializes: (name: string) => arbitrary(`initializes ${name}`)([]),
    override: expiries(''),
  };
  const plan = planTick('plan', { ...inBothPrograms, input: received });
  return {
    plan,
    original: new Execution(step.proof, step.before, role, {
      ...inBothPrograms,
      label: 'original',
      input: (name) => (name === channel ? plan.facts(ready) : received(name)),
    }),
    earlier: planTick('earlier', {}),
    idle: planTick('idle', { kept: (name) => plan.next(name) }),
    restart: planTick('restart', {
      kept: (name) => (isDurable(image, name) ? plan.next(name) : nothing),
      initializes: (name) => boolean(!isDurable(image, name)),
    }),
  };
}

/** The claims about one tick of the plan. A request is a message on `raise`. */
class Obligations {
  readonly #step: Step;
  readonly #witness: SlowPath;
  readonly #clauses: MatchedClauses;
  readonly #ticks: Ticks;
  readonly #messageSorts: readonly Sort[];
  readonly #factSorts: readonly Sort[];
  /** The messages that arrive in this tick or were waiting before it. */
  readonly #isPending: FactSet;
  /** The requests of this tick, each with its destination. */
  readonly #requests: FactSet;
  /** The facts that this tick requests from its own member. */
  readonly #requestedNow: FactSet;
  /** The induction hypotheses. */
  readonly #given: readonly Statement[];

  constructor(step: Step, witness: SlowPath, clauses: MatchedClauses, ticks: Ticks) {
    const { channel, shared, waiting, raise } = witness;
    const { plan, earlier } = ticks;
    this.#step = step;
    this.#witness = witness;
    this.#clauses = clauses;
    this.#ticks = ticks;
    this.#messageSorts = plan.tick.sorts(channel);
    this.#factSorts = plan.tick.sorts(shared);
    this.#isPending = either(received(channel), kept(waiting));
    this.#requests = plan.union(plan.tick.derivations('send', raise));
    this.#requestedNow = (fact) => this.#requests([plan.tick.me, ...fact]);
    const areJustified = this.#areJustified(requested, kept(waiting), earlier);
    const wereSent = isSubset(this.#factSorts, received(raise), requested);
    this.#given = [
      { text: 'each request is justified', formula: areJustified },
      { text: 'only requests that were sent arrive', formula: wereSent },
    ];
  }

  messagesAreHandledOrWait(): void {
    const { channel, ready, waiting } = this.#witness;
    const { plan } = this.#ticks;
    const isPending = this.#isPending;
    const isReady = plan.facts(ready);
    const goal = all(this.#messageSorts, (message) =>
      and([
        implies(isReady(message), isPending(message)),
        iff(plan.next(waiting)(message), and([isPending(message), not(isReady(message))])),
      ]),
    );
    this.#claim(
      'in-flight',
      `each \`${channel}\` message is either handled or keeps waiting`,
      goal,
    );
  }

  requestsReleaseMessages(): void {
    const { channel, ready, raise } = this.#witness;
    const { plan } = this.#ticks;
    const isReady = plan.facts(ready);
    const sender = at(clausesOf(plan.tick.role, 'send', raise), 0);
    const stayInMember = all(headSorts(plan.tick, sender), (request) =>
      implies(this.#requests(request), equal(at(request, 0), plan.tick.me)),
    );
    const releaseMessages = all(this.#messageSorts, (message) => {
      const needed = this.#raisedBy((other) => equalAll(other, message));
      const needsOneOf = (facts: FactSet): Formula =>
        some(this.#factSorts, (fact) => and([needed(fact), facts(fact)]));
      const startsToWait = and([received(channel)(message), not(isReady(message))]);
      const sendsRequest = implies(startsToWait, needsOneOf(this.#requestedNow));
      const getsRequest = and([this.#isPending(message), needsOneOf(received(raise))]);
      return and([sendsRequest, implies(getsRequest, isReady(message))]);
    });
    this.#claim(
      'in-flight',
      `a message that starts to wait sends \`${raise}\` to its own member, which releases it`,
      and([stayInMember, releaseMessages]),
    );
  }

  requestsStayJustified(): void {
    const { shared, waiting, raise } = this.#witness;
    const { plan, idle } = this.#ticks;
    this.#claim(
      'state',
      `each \`${raise}\` message has a waiting message, or can no longer change \`${shared}\``,
      this.#areJustified(either(requested, this.#requestedNow), plan.next(waiting), idle),
    );
  }

  nothingIsReadyWithoutInput(): void {
    const { channel, ready } = this.#witness;
    const { idle, restart } = this.#ticks;
    const becomesReady: FactSet = (message) =>
      or([idle.facts(ready)(message), restart.facts(ready)(message)]);
    this.#claim(
      'tick',
      `no \`${channel}\` message becomes ready in a tick without input`,
      not(some(this.#messageSorts, becomesReady)),
    );
  }

  /** Only the shared relation may differ, so its readers are the only clauses to compare. */
  readersAgree(): void {
    const { shared, order } = this.#witness;
    const { stores, generated, pairs } = this.#clauses;
    const { plan, original } = this.#ticks;
    const differing =
      order.ranked.length === 0 ? [] : [shared, ...garbageOf(original.tick, shared)];
    const readers = pairs.filter(({ old }) => differing.some((name) => readsNow(old, name)));
    const lemmas = this.#bestFactsAgree();
    for (const { old, rewritten } of readers) {
      const { relation } = old.head;
      if (old.kind === 'now' && differing.includes(relation)) continue;
      const sorts = headSorts(original.tick, old);
      const goal = isSameSet(sorts, resultsOf(original, old), resultsOf(plan, rewritten));
      this.#claim('tick', `\`${relation}\` gets the same facts from \`${shared}\``, goal, lemmas);
    }
    const planClauses = [...generated, ...readers.map(({ rewritten }) => rewritten)];
    const originalClauses = [...stores, ...readers.map(({ old }) => old)];
    this.#claim(
      'faults',
      `\`${plan.tick.role.name}\` divides by zero or overflows only where the original does`,
      implies(or(plan.tick.faults(planClauses)), or(original.tick.faults(originalClauses))),
    );
  }

  /** Claims that the shared facts of each program dominate the other's, and returns both claims. */
  #bestFactsAgree(): readonly Statement[] {
    const { shared, order } = this.#witness;
    const inPlan = this.#ticks.plan.facts(shared);
    const inOriginal = this.#ticks.original.facts(shared);
    const isDominated = (facts: FactSet, by: FactSet): Formula =>
      isSubset(this.#factSorts, facts, dominatedBy(this.#factSorts, order, by));
    const goals = [isDominated(inPlan, inOriginal), isDominated(inOriginal, inPlan)];
    for (const goal of goals) {
      this.#claim('tick', `\`${shared}\` has the same best facts as in the original`, goal);
    }
    return goals.map((formula) => ({ text: 'the best facts agree', formula }));
  }

  /** Returns the shared facts that the original derives from these messages. */
  #raisedBy(messages: FactSet): FactSet {
    const { program, role } = this.#ticks.original.tick;
    const tick = new Tick(program, role, () => messages);
    return union(this.#clauses.stores.map((clause) => tick.derivation(clause)));
  }

  /** The invariant: a requested fact has a waiting message, or raising it changes nothing. */
  #areJustified(facts: FactSet, waiting: FactSet, state: Execution): Formula {
    const { shared, order } = this.#witness;
    return isSubset(this.#factSorts, facts, (fact) => {
      const hasMessage = this.#raisedBy(waiting)(fact);
      const changesNothing = dominatedBy(this.#factSorts, order, state.facts(shared))(fact);
      return or([hasMessage, changesNothing]);
    });
  }

  #claim(lemma: string, title: string, goal: Formula, lemmas: readonly Statement[] = []): void {
    // The lemmas mostly suffice, and the invariant beside them can exhaust the solver's budget.
    const [given, spare] = lemmas.length > 0 ? [lemmas, this.#given] : [this.#given, []];
    const premises = () => spare.map((each) => ({ ...each, standing: 'known' }) as const);
    // The counterexample may start in a state that no run reaches.
    this.#step.proof.claim({ lemma, title, goal, given, premises, isSufficient: true });
  }
}

function resultsOf(run: Execution, clause: Clause): FactSet {
  return run.union([run.tick.derivation(clause)]);
}

/** Checks whether a clause depends on the facts of this tick, as opposed to those on disk. */
function readsNow(clause: Clause, name: string): boolean {
  const body = clause.body.filter(({ kind }) => kind !== 'stable');
  return namesReadBy({ ...clause, body }).includes(name);
}

/** Returns the views that only tell the relation which facts to drop, as `until` defines one. */
function garbageOf(tick: Tick, shared: string): readonly string[] {
  const { program, role } = tick;
  const keeping = clausesOf(role, 'next', shared);
  return role.relations
    .filter(
      ({ name, durable, dependencies }) =>
        tick.isView(name) &&
        !durable &&
        dependencies.length === 0 &&
        !isWatched(program, role, name) &&
        role.clauses.every((each) => keeping.includes(each) || !namesReadBy(each).includes(name)),
    )
    .map(({ name }) => name);
}

/** Checks whether an invariant or a delay sees the facts that a name has within a tick. */
function isWatched({ invariants }: Program, { clauses }: Role, name: string): boolean {
  const literals = [
    ...invariants.flatMap(({ body, conclusion }) => [...body, ...conclusion]),
    ...clauses.flatMap(({ body }) => body.filter(({ kind }) => kind === 'expired')),
  ];
  return literals.some((each) => each.kind !== 'stable' && atomOf(each)?.relation === name);
}

function checkDeclarations(step: Step, witness: SlowPath, role: Role, image: Role): void {
  const { shared, ready, waiting, raise, order } = witness;
  const channel = oldChannel(step, witness.channel);
  const declarations = (of: Role, added: readonly string[]): string =>
    canonicalJson([
      of.relations.filter(({ name }) => !added.includes(name)),
      of.statics,
      of.timers,
      of.initial,
    ]);
  demand(
    channel.to === role.name && declarations(role, []) === declarations(image, [ready, waiting]),
    `the declarations of \`${role.name}\` changed`,
  );
  for (const name of [ready, waiting]) {
    const relation = relationNamed(image, name);
    demand(
      relation?.dependencies.length === 0 && sameTypes(relation.columns, channel.columns),
      `\`${name}\` does not have the columns of \`${channel.name}\``,
    );
  }
  demand(
    relationNamed(image, ready)?.durable === false &&
      !isCarried(image, ready) &&
      isCarried(image, waiting),
    `\`${waiting}\` must be kept, and \`${ready}\` must not`,
  );
  const state = relationNamed(role, shared);
  const [added, ...others] = addedChannels(step, [image]);
  demand(
    state !== undefined &&
      added?.name === raise &&
      others.length === 0 &&
      !added.flags.lossy &&
      added.dependencies.length === 0 &&
      sameTypes(added.columns, state.columns),
    `\`${raise}\` does not reliably carry facts of \`${shared}\``,
  );
  covered(partitionsOf(step.before, role.name) === 1, `\`${role.name}\` is already partitioned`);
  covered(!hasLattice([...channel.columns, ...state.columns]), 'a lattice column merges facts');
  covered(!channel.flags.ordered, `\`${channel.name}\` is ordered, but its messages may overtake`);
  covered(
    channel.flags.duplicating || relationNamed(image, waiting)?.durable === false,
    `a \`${channel.name}\` message that waits on disk may be handled twice after a crash`,
  );
  const perTick = step.before.invariants.filter(({ scope }) => scope === 'now');
  covered(
    !isWatched({ ...step.before, invariants: perTick }, role, channel.name),
    `an invariant or a delay sees when \`${channel.name}\` arrives`,
  );
  demand(order.free.length === 0, `the witness ignores a column of \`${shared}\``);
  if (order.ranked.length === 0) return;
  // The two programs then differ in facts of the shared relation that are below its maximum.
  covered(
    state.dependencies.length === 0 &&
      (!state.durable || isCarried(role, shared)) &&
      !isWatched(step.before, role, shared),
    `a key, a log, an invariant or a delay sees every fact of \`${shared}\``,
  );
}

function matchClauses(
  { channel, shared, ready, waiting, raise }: SlowPath,
  role: Role,
  image: Role,
): MatchedClauses {
  const stores = clausesOf(role, 'now', shared).filter(
    ({ body }) => body.length === 1 && body.every(isAtomOf(channel)),
  );
  const generated = image.clauses.filter(
    (clause) =>
      [ready, waiting, raise].includes(clause.head.relation) ||
      (clausesOf(image, 'now', shared).includes(clause) && namesReadBy(clause).includes(raise)),
  );
  const requests = clausesOf(image, 'send', raise);
  demand(
    requests.length > 0 && requests.every((each) => each.body.some(isAtomOf(channel))),
    `\`${raise}\` is not sent when a message arrives`,
  );
  // Of the parts of a clause, only an atom has both a relation and the field `at`.
  const readingReady = (clause: Clause): Clause =>
    JSON.parse(JSON.stringify(clause), (_, part) =>
      part?.relation === channel && 'at' in part ? { ...part, relation: ready } : part,
    );
  const olds = role.clauses.filter((clause) => !stores.includes(clause));
  const images = image.clauses.filter((clause) => !generated.includes(clause));
  const meaningOf = (clauses: readonly Clause[]): string => clauses.map(meaningOfClause).join();
  demand(
    meaningOf(olds.map(readingReady)) === meaningOf(images),
    `the other clauses of \`${role.name}\` changed`,
  );
  const pairs = olds.map((old, index): ClausePair => ({ old, rewritten: at(images, index) }));
  return { stores, generated, pairs };
}

function isAtomOf(name: string): (literal: Clause['body'][number]) => boolean {
  return (literal) => literal.kind === 'atom' && literal.atom.relation === name;
}

/** Returns the facts for which `better` has one that is as good. */
function dominatedBy(sorts: readonly Sort[], order: Order, better: FactSet): FactSet {
  const { operator, ranked, free } = order;
  const varying = [...ranked, ...free];
  const rank = (fact: Fact): Fact => ranked.map((column) => at(fact, column));
  return (fact) =>
    some(sorts, (any) => {
      const other = fact.map((term, column) => (varying.includes(column) ? at(any, column) : term));
      return and([better(other), isAsGood(operator, rank(other), rank(fact))]);
    });
}
