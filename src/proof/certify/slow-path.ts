/**
 * The argument for a role in which a message waits until the shared state covers it
 * (docs/correctness.md#slow-paths). The original's network holds the waiting messages, and the
 * original takes each one in the tick in which the plan finds it ready.
 */

import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { atomOf, type Clause, namesReadBy } from '../../language/ir/clause.ts';
import { printClause } from '../../language/ir/print/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { renameRelations } from '../../language/ir/rename.ts';
import { partitionsOf } from '../../language/ir/size.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { and, boolean, equal, equalAll, iff, implies, not, or } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { headSorts } from './clause.ts';
import { sameTypes } from './compare.ts';
import { Execution, nothing, type Situation } from './execution.ts';
import { all, arbitrary, type FactSet, isSubset, some } from './logic.ts';
import { covered, demand } from './proof.ts';
import {
  type Accounted,
  addedChannels,
  internalRole,
  oldChannel,
  onlyImageOf,
  type Step,
} from './rewrite.ts';
import { dominatedBy } from './thinning.ts';
import { clausesOf, isCarried, isDurable, relationNamed, Tick, union } from './tick.ts';
import type { SlowPath } from './witness.ts';

interface ClausePair {
  readonly old: Clause;
  readonly rewritten: Clause;
}

export function slowPath(step: Step, witness: SlowPath): Accounted {
  const { before, after, proof } = step;
  const { channel, shared, ready, waiting, raise, order } = witness;
  const role = internalRole(step, witness.role);
  const image = onlyImageOf(step, role);
  checkDeclarations(step, witness, role, image);
  const { stores, generated, pairs } = matchClauses(witness, role, image);

  const kept = (name: string): FactSet => arbitrary(`kept ${name}`);
  const received = (name: string): FactSet => arbitrary(`received ${name}`);
  const run = (program: Program, of: Role, label: string, situation: Partial<Situation>) =>
    new Execution(proof, program, of, {
      label,
      kept,
      input: () => nothing,
      override: ({ kind, relation, delayMs }) =>
        kind === 'expired' ? arbitrary(`${label} ${delayMs} since ${relation}`) : null,
      ...situation,
    });
  const anyTick: Partial<Situation> = {
    initializes: (name) => arbitrary(`initializes ${name}`)([]),
    override: ({ kind, relation, delayMs }) =>
      kind === 'expired' ? arbitrary(`${delayMs} since ${relation}`) : null,
  };
  const plan = run(after, image, 'plan', { ...anyTick, input: received });
  const original = run(before, role, 'original', {
    ...anyTick,
    input: (name) => (name === channel ? plan.facts(ready) : received(name)),
  });
  const earlier = run(after, image, 'earlier', {});
  const idle = run(after, image, 'idle', { kept: (name) => plan.next(name) });
  const restart = run(after, image, 'restart', {
    kept: (name) => (isDurable(image, name) ? plan.next(name) : nothing),
    initializes: (name) => boolean(!isDurable(image, name)),
  });

  const [messageSorts, factSorts] = [plan.tick.sorts(channel), plan.tick.sorts(shared)];
  /** The shared facts that the original derives from these messages. */
  const raisedBy = (messages: FactSet): FactSet => {
    const tick = new Tick(before, role, () => messages);
    return union(stores.map((clause) => tick.derivation(clause)));
  };
  const requested = arbitrary('requested');
  const requests = plan.union(plan.tick.derivations('send', raise));
  const requestsNow: FactSet = (fact) => requests([plan.tick.me, ...fact]);
  /** The invariant: a requested fact has a waiting message, or raising it changes nothing. */
  const isJustified = (facts: FactSet, messages: FactSet, state: Execution): Formula =>
    all(factSorts, (fact) =>
      implies(
        facts(fact),
        or([raisedBy(messages)(fact), dominatedBy(factSorts, order, state.facts(shared))(fact)]),
      ),
    );
  const given = [
    { text: 'each request is justified', formula: isJustified(requested, kept(waiting), earlier) },
    {
      text: 'only requests that were sent arrive',
      formula: isSubset(factSorts, received(raise), requested),
    },
  ];
  const claim = (lemma: string, title: string, goal: Formula, lemmas: typeof given = []): void =>
    // The counterexample may start in a state that no run reaches.
    proof.claim({ lemma, title, goal, given: [...given, ...lemmas], isSufficient: true });

  const isPending: FactSet = (each) => or([received(channel)(each), kept(waiting)(each)]);
  const isReady = plan.facts(ready);
  claim(
    'in-flight',
    `each \`${channel}\` message is either handled or keeps waiting`,
    all(messageSorts, (each) =>
      and([
        implies(isReady(each), isPending(each)),
        iff(plan.next(waiting)(each), and([isPending(each), not(isReady(each))])),
      ]),
    ),
  );
  claim(
    'in-flight',
    `a message that starts to wait sends \`${raise}\` to its own member, which releases it`,
    and([
      all(headSorts(plan.tick, at(clausesOf(image, 'send', raise), 0)), (request) =>
        implies(requests(request), equal(at(request, 0), plan.tick.me)),
      ),
      all(messageSorts, (each) => {
        const needs = raisedBy((other) => equalAll(other, each));
        const isAmong = (facts: FactSet): Formula =>
          some(factSorts, (fact) => and([needs(fact), facts(fact)]));
        return and([
          implies(and([received(channel)(each), not(isReady(each))]), isAmong(requestsNow)),
          implies(and([isPending(each), isAmong(received(raise))]), isReady(each)),
        ]);
      }),
    ]),
  );
  claim(
    'state',
    `each \`${raise}\` message has a waiting message, or can no longer change \`${shared}\``,
    isJustified((fact) => or([requested(fact), requestsNow(fact)]), plan.next(waiting), idle),
  );
  claim(
    'tick',
    `no \`${channel}\` message becomes ready in a tick without input`,
    not(some(messageSorts, (each) => or([idle.facts(ready)(each), restart.facts(ready)(each)]))),
  );

  // Only the shared relation may differ, so its readers are the only clauses to compare.
  const differing = order.ranked.length === 0 ? [] : [shared, ...garbageOf(before, role, shared)];
  const observers = pairs.filter(({ old }) => differing.some((name) => readsNow(old, name)));
  const results = (tick: Execution, clause: Clause): FactSet =>
    tick.union([tick.tick.derivation(clause)]);
  const inPlan = plan.facts(shared);
  const inOriginal = original.facts(shared);
  const agree = ({ old, rewritten }: ClausePair): Formula =>
    all(headSorts(original.tick, old), (fact) =>
      iff(results(original, old)(fact), results(plan, rewritten)(fact)),
    );
  const faults = (tick: Execution, clauses: readonly Clause[]) => or(tick.tick.faults(clauses));
  const isDominated = (facts: FactSet, by: FactSet): Formula =>
    isSubset(factSorts, facts, dominatedBy(factSorts, order, by));
  const haveSameBest = [isDominated(inPlan, inOriginal), isDominated(inOriginal, inPlan)];
  for (const goal of haveSameBest) {
    claim('tick', `\`${shared}\` has the same best facts as in the original`, goal);
  }
  const lemmas = haveSameBest.map((formula) => ({ text: 'the best facts agree', formula }));
  for (const pair of observers) {
    const { kind, head } = pair.old;
    if (kind === 'now' && differing.includes(head.relation)) continue;
    const title = `\`${head.relation}\` gets the same facts from \`${shared}\``;
    claim('tick', title, agree(pair), lemmas);
  }
  claim(
    'faults',
    `\`${image.name}\` divides by zero or overflows only where the original does`,
    implies(
      faults(plan, [...generated, ...observers.map(({ rewritten }) => rewritten)]),
      faults(original, [...stores, ...observers.map(({ old }) => old)]),
    ),
  );
  return { roles: [role.name], channels: [raise] };
}

/** Checks whether a clause depends on the facts of this tick, as opposed to those on disk. */
function readsNow(clause: Clause, name: string): boolean {
  const body = clause.body.filter(({ kind }) => kind !== 'stable');
  return namesReadBy({ ...clause, body }).includes(name);
}

/** Returns the views that only tell the relation which facts to drop, as `until` defines one. */
function garbageOf(program: Program, role: Role, shared: string): readonly string[] {
  const keeping = clausesOf(role, 'next', shared);
  const tick = new Tick(program, role, () => null);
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

/**
 * Pairs the clauses that both roles have, with `ready` in place of the channel. The others are the
 * original's clauses that store a message in the shared relation, and the generated ones.
 */
function matchClauses(
  { channel, shared, ready, waiting, raise }: SlowPath,
  role: Role,
  image: Role,
) {
  const stores = clausesOf(role, 'now', shared).filter(
    ({ body: [only, ...more] }) =>
      only?.kind === 'atom' && only.atom.relation === channel && more.length === 0,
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
  const renaming = { reads: new Map([[channel, ready]]), disk: new Map(), heads: new Map() };
  const olds = role.clauses.filter((clause) => !stores.includes(clause));
  const images = image.clauses.filter((clause) => !generated.includes(clause));
  const texts = (clauses: readonly Clause[]): string => clauses.map(printClause).join('\n');
  demand(
    texts(olds.map((clause) => renameRelations(clause, renaming))) === texts(images),
    `the other clauses of \`${role.name}\` changed`,
  );
  const pairs = olds.map((old, index): ClausePair => ({ old, rewritten: at(images, index) }));
  return { stores, generated, pairs };
}

function isAtomOf(name: string): (literal: Clause['body'][number]) => boolean {
  return (literal) => literal.kind === 'atom' && literal.atom.relation === name;
}
