/**
 * The argument for replicating a store whose reads are `stale`
 * (docs/explanations/arguments.md#replication).
 *
 * Every relation of the store gets a first column that names a replica. The obligations show that
 * each replica runs the original's tick on its own requests and state, and that each write reaches
 * every other replica, merged only with other writes.
 */

import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { type Clause, type ClauseKind, namesReadBy } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import { int } from '../../language/ir/expression.ts';
import type { Relation, Role } from '../../language/ir/program.ts';
import { channelNamed, relationsIn, visibleIn } from '../../language/ir/schema.ts';
import { type Column, INT, plainColumns } from '../../language/ir/type.ts';
import {
  and,
  atMost,
  equal,
  equalAll,
  iff,
  implies,
  integer,
  less,
  not,
  or,
  variable,
} from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { intSort } from '../smt/sort.ts';
import { messageSorts, withOperators } from './clause.ts';
import { everything, sameFacts, sameTypes } from './compare.ts';
import { claimLatticeLaws } from './lattice-laws.ts';
import { all, arbitrary, type Fact, type FactSet, some, someInteger } from './logic.ts';
import { covered, demand, type Statement } from './proof.ts';
import { type Accounted, addedChannels, onlyImageOf, type Step } from './rewrite.ts';
import { type Store, staleStore } from './stale-store.ts';
import { type Derivation, pick, relationNamed, Tick, union } from './tick.ts';
import type { GossipNames, Replicated } from './witness.ts';

/** An arbitrary replica. */
const REPLICA = variable('the replica', intSort);

/** One tick of the replicated role, beside the ticks of the original that it stands for. */
interface Replicas {
  readonly step: Step;
  readonly store: Store;
  readonly plan: Tick;
  /** The original's tick with the requests and the state of one replica. */
  readonly original: (replica: Term) => Tick;
  readonly exists: (replica: Term) => Formula;
  readonly given: readonly Statement[];
}

export function replicated(step: Step, names: Replicated): Accounted {
  const store = storeOf(step, names);
  const image = onlyImageOf(step, store.role);
  const indexed = checkDeclarations(step, store, image, names);
  const exists = (replica: Term): Formula =>
    and([atMost(integer(0), replica), less(replica, integer(names.replicas))]);
  const plan = new Tick(step.after, image, ({ kind, relation, delayMs }) => {
    const facts = arbitrary(`${kind} ${delayMs} ${relation}`);
    return indexed.has(relation) ? (fact) => and([exists(at(fact, 0)), facts(fact)]) : facts;
  });
  const assigned = new Map(names.inputs.map((each) => [each.of, each.assigned]));
  const original = (replica: Term): Tick =>
    new Tick(step.before, store.role, ({ relation }) => {
      const facts = plan.facts(assigned.get(relation) ?? relation);
      return (fact) => facts([replica, ...fact]);
    });
  const rows = all([intSort], (row) => iff(plan.facts(names.table)(row), exists(at(row, 0))));
  const given = [{ text: `the rows of \`${names.table}\``, formula: rows }];
  const replicas = { step, store, plan, original, exists, given };

  for (const input of names.inputs) checkAssignment(replicas, input.of, input.assigned);
  for (const relation of store.relations) {
    const gossip = names.state.find(({ of }) => of === relation.name);
    checkRelation(replicas, relation, gossip);
    if (gossip !== undefined) checkGossip(replicas, relation, gossip);
  }
  checkOutputs(replicas, indexed);
  const merged = [...store.inputs, ...store.relations].flatMap(({ columns }) => columns);
  claimLatticeLaws(
    step.proof,
    { program: step.before, role: store.role },
    merged.map(({ type }) => type),
  );
  for (const { name } of store.reads) step.proof.assume(`\`${name}\` may be stale, as declared`);
  return { roles: [store.role.name], channels: names.state.map(({ gossip }) => gossip) };
}

function storeOf(step: Step, names: Replicated): Store {
  const { before } = step;
  const store = staleStore(step, names);
  const watched = [
    ...before.invariants.flatMap(relationsIn),
    ...(before.history?.operations.map(({ reply }) => reply.relation) ?? []),
  ];
  for (const { name } of [...store.relations, ...store.reads]) {
    covered(!watched.includes(name), `a declared property refers to \`${name}\``);
  }
  return store;
}

/** Checks all that needs no solver. Returns the names whose first column is a replica. */
function checkDeclarations(step: Step, store: Store, image: Role, names: Replicated): Set<string> {
  const { role } = store;
  const old = visibleIn(step.before, role);
  const columnsOf = (name: string): readonly Column[] => old.get(name)?.columns ?? [];
  const withReplica = (columns: readonly Column[]) => [{ name: '', type: INT }, ...columns];
  const added = [
    ...names.inputs.map(({ of, assigned }) => ({ name: assigned, columns: columnsOf(of) })),
    ...names.state.flatMap(({ of, delta, dirty, due }) => {
      const columns = columnsOf(of);
      const key = pick(columns, plainColumns(columns));
      return [
        { name: delta, columns },
        { name: dirty, columns: key },
        { name: due, columns: key },
      ];
    }),
  ];
  const fresh = [...added.map(({ name }) => name), ...names.state.map(({ gossip }) => gossip)];
  const isNew = (name: string): boolean =>
    old.get(name) === undefined &&
    channelNamed(step.before, name) === undefined &&
    !step.before.invariants.flatMap(relationsIn).includes(name);
  demand(new Set(fresh).size === fresh.length && fresh.every(isNew), 'a generated name is not new');
  for (const { name, columns } of [...added, ...store.relations]) {
    const found = relationNamed(image, name);
    demand(
      found?.durable === false && sameTypes(found.columns, withReplica(columns)),
      `\`${name}\` is not a volatile relation with the columns of its replicas`,
    );
  }
  const channels = addedChannels(step, [image]);
  for (const { of, gossip } of names.state) {
    const found = channels.find(({ name }) => name === gossip);
    demand(
      found?.flags.lossy === false && sameTypes(found.columns, withReplica(columnsOf(of))),
      `\`${gossip}\` does not carry the facts of \`${of}\` without loss`,
    );
  }
  const table = image.statics.find(({ name }) => name === names.table);
  const rows = table?.facts ?? [];
  demand(
    isNew(names.table) &&
      !fresh.includes(names.table) &&
      sameTypes(table?.columns ?? [], withReplica([])) &&
      rows.length === names.replicas &&
      rows.every((row, index) => canonicalJson(row) === canonicalJson([int(index)])),
    `\`${names.table}\` does not list ${names.replicas} replicas`,
  );
  const indexed = new Set([...fresh, ...store.relations.map(({ name }) => name)]);
  const outsideStore = (each: Role): string =>
    canonicalJson({
      ...each,
      relations: each.relations.filter(({ name }) => !indexed.has(name)),
      statics: each.statics.filter(({ name }) => each === role || name !== names.table),
      clauses: each.clauses
        .filter((clause) => !isOfStore(clause, store, indexed))
        .map((clause) => ({ ...clause, id: '', written: '' })),
    });
  demand(
    outsideStore(role) === outsideStore(image),
    `\`${role.name}\` changed outside the replicated store`,
  );
  return indexed;
}

function isOfStore({ head }: Clause, { outputs }: Store, indexed: ReadonlySet<string>): boolean {
  return indexed.has(head.relation) || outputs.some(({ name }) => name === head.relation);
}

/** Returns the facts of a new relation that holds nothing from earlier ticks. */
function transient({ plan }: Replicas, name: string): FactSet {
  demand(plan.derivations('next', name).length === 0, `\`${name}\` keeps facts`);
  return union(plan.derivations('now', name));
}

function checkAssignment(replicas: Replicas, input: string, assigned: string): void {
  const { step, plan, exists, given } = replicas;
  const facts = transient(replicas, assigned);
  demand(
    plan.derivations('now', assigned).every(({ clause }) => namesReadBy(clause).join() === input),
    `\`${assigned}\` reads more than one \`${input}\` message`,
  );
  const goal = all(plan.sorts(input), (message) => {
    const takes: FactSet = (replica) => facts([...replica, ...message]);
    return and([
      iff(plan.facts(input)(message), some([intSort], takes)),
      all([intSort], (other) =>
        implies(
          and([takes([REPLICA]), takes(other)]),
          and([exists(REPLICA), equal(REPLICA, at(other, 0))]),
        ),
      ),
    ]);
  });
  const title = `exactly one replica takes each \`${input}\` message`;
  step.proof.claim({ lemma: 'routing', title, goal, given });
}

/** Shows that each replica derives and keeps what the original does, and merges what it is sent. */
function checkRelation(
  replicas: Replicas,
  { name }: Relation,
  names: GossipNames | undefined,
): void {
  const tick = replicas.original(REPLICA);
  const kept = tick.derivations('next', name);
  const received = (gossip: string): Derivation => ({
    ...at(kept, 0),
    kind: 'plain',
    facts: (fact) => replicas.plan.facts(gossip)([REPLICA, ...fact]),
  });
  const derived = [...tick.derivations('now', name), ...(names ? [received(names.gossip)] : [])];
  const merges = names ? ', and merges the deltas of the others' : '';
  sameAtReplicas(
    replicas,
    'now',
    name,
    derived,
    `a replica derives \`${name}\` as the original does${merges}`,
  );
  sameAtReplicas(replicas, 'next', name, kept, `a replica keeps \`${name}\` as the original does`);
}

/** Shows that the plan's clauses derive `originals` at `REPLICA`, and nothing without a replica. */
function sameAtReplicas(
  { step: { proof }, plan, original, exists, given }: Replicas,
  kind: ClauseKind,
  name: string,
  originals: readonly Derivation[],
  title: string,
): void {
  const sorts = plan.sorts(name).slice(1);
  const images = plan.derivations(kind, name).map(atReplica);
  const lemma = kind === 'now' ? 'tick' : 'state';
  const isReplica = { text: 'the replica exists', formula: exists(REPLICA) };
  sameFacts(
    { proof, original: original(REPLICA), given: [...given, isReplica] },
    { lemma, title, sorts, originals, images: images.map((each) => () => each), share: everything },
  );
  const derives = images.map((each) =>
    each.kind === 'plain'
      ? some(sorts, each.facts)
      : some(pick(sorts, each.aggregation.groupColumns), each.aggregation.groups),
  );
  const goal = implies(or(derives), exists(REPLICA));
  proof.claim({ lemma, title: `each fact of \`${name}\` belongs to a replica`, goal, given });
}

/** Restricts a derivation to the facts whose first column is `REPLICA`, and removes that column. */
function atReplica(derivation: Derivation): Derivation {
  const withReplica = (fact: Fact): Fact => [REPLICA, ...fact];
  if (derivation.kind === 'plain')
    return { ...derivation, facts: (fact) => derivation.facts(withReplica(fact)) };
  const { shape, groupColumns, groups, inputs } = derivation.aggregation;
  demand(
    groupColumns[0] === 0,
    `\`${derivation.clause.head.relation}\` aggregates across replicas`,
  );
  return {
    ...derivation,
    aggregation: {
      shape: withOperators(shape, (operators) => operators.slice(1)),
      groupColumns: groupColumns.slice(1).map((column) => column - 1),
      groups: (group) => groups(withReplica(group)),
      inputs: inputs.map((input) => ({
        ...input,
        holds: (group, value) => input.holds(withReplica(group), value),
      })),
    },
  };
}

/** Shows that a write stays in the delta buffer until the tick that sends it to all other replicas. */
function checkGossip(replicas: Replicas, { columns }: Relation, names: GossipNames): void {
  const { step, store, plan, exists, given } = replicas;
  const { of, delta, dirty, due, gossip } = names;
  const tick = replicas.original(REPLICA);
  const writes = [...tick.derivations('now', of), ...tick.derivations('next', of)].filter(
    ({ clause }) => store.writes.includes(clause),
  );
  sameAtReplicas(
    replicas,
    'now',
    delta,
    writes,
    `\`${delta}\` buffers exactly the writes to \`${of}\``,
  );

  const claim = (title: string, goal: Formula): void =>
    step.proof.claim({ lemma: 'gossip', title, goal, given });
  const keyOf = (fact: Fact): Fact => [at(fact, 0), ...pick(fact.slice(1), plainColumns(columns))];
  const [buffered, isDue] = [plan.facts(delta), plan.facts(due)];
  const kept = union(plan.derivations('next', delta));
  claim(
    `\`${delta}\` keeps a delta exactly until it is due`,
    all(plan.sorts(delta), (fact) =>
      iff(kept(fact), and([buffered(fact), not(isDue(keyOf(fact)))])),
    ),
  );
  const hasDelta: FactSet = (key) =>
    some(plan.sorts(delta), (fact) => and([buffered(fact), equalAll(keyOf(fact), key)]));
  const [delay, ...others] = plan.derivations('now', due).flatMap(({ clause }) => clause.body);
  demand(delay?.kind === 'expired' && others.length === 0, `\`${due}\` is not a delay`);
  const delayMs = constantIn(step.after, delay.delayMs);
  const expires = plan.read({ kind: 'expired', relation: dirty, delayMs });
  claim(
    `every delta of \`${of}\` has a delay that makes it due`,
    all(plan.sorts(due), (key) =>
      and([
        iff(transient(replicas, dirty)(key), hasDelta(key)),
        iff(transient(replicas, due)(key), expires(key)),
      ]),
    ),
  );
  claim(
    `\`${gossip}\` sends exactly the due deltas, to every other replica`,
    all(messageSorts(plan, gossip), (message) => {
      const peer = at(message, 1);
      const isOwed = some([intSort], (sender) => {
        const fact = [...sender, ...message.slice(2)];
        return and([buffered(fact), isDue(keyOf(fact)), not(equal(at(fact, 0), peer))]);
      });
      return iff(
        sent(plan, gossip)(message),
        and([equal(at(message, 0), plan.me), exists(peer), isOwed]),
      );
    }),
  );
}

/** Returns the messages of a tick. Their clauses must not remember what they sent before. */
function sent(tick: Tick, channel: string): FactSet {
  const derivations = tick.derivations('send', channel);
  demand(
    derivations.every(({ isEvent }) => isEvent),
    `\`${channel}\` is sent without an event`,
  );
  return union(derivations);
}

function checkOutputs(replicas: Replicas, indexed: ReadonlySet<string>): void {
  const { step, store, plan, original, exists, given } = replicas;
  const atSome = (holds: (tick: Tick) => Formula): Formula =>
    someInteger((replica) => and([exists(replica), holds(original(replica))]));
  for (const { name } of store.outputs) {
    const goal = all(messageSorts(plan, name), (message) =>
      iff(
        sent(plan, name)(message),
        atSome((tick) => sent(tick, name)(message)),
      ),
    );
    const title = `the replicas send the \`${name}\` messages that the original sends in their states`;
    step.proof.claim({ lemma: 'messages', title, goal, given });
  }
  const faults = plan.faults(plan.role.clauses.filter((each) => isOfStore(each, store, indexed)));
  step.proof.claim({
    lemma: 'faults',
    title: 'a replica faults only where the original does in its state',
    goal: implies(
      or(faults),
      atSome((tick) => or(tick.faults(store.clauses))),
    ),
    given,
  });
}
