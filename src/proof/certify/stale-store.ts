/**
 * Checks that the flag `stale` applies to the state that a witness names. The rule finds
 * its stores with `ir/stale.ts`, so nothing here uses that file.
 */

import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { reachable } from '../../base/graph.ts';
import { plain } from '../../language/ir/build.ts';
import { atomsOf, type Clause, namesReadBy } from '../../language/ir/clause.ts';
import { eventRelations, isEventClause } from '../../language/ir/events.ts';
import { hasWildcard } from '../../language/ir/pattern.ts';
import type { Channel, Program, Relation, Role } from '../../language/ir/program.ts';
import { baseRole, inboundChannels } from '../../language/ir/schema.ts';
import { plainColumns } from '../../language/ir/type.ts';
import { and, equalAll, falsity, implies, or, truth } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { derivedBy, isAggregating } from './clause.ts';
import { all, type Fact, type FactSet, some, sortsOf } from './logic.ts';
import { mayDerive } from './product.ts';
import { demand } from './proof.ts';
import { internalRole, oldChannel, type Step } from './rewrite.ts';
import { clausesOf, hasInitialFacts, isCarried, keepsAll, pick, sentBy, Tick } from './tick.ts';
import type { Replicated } from './witness.ts';

/** Clauses that keep state, and share no relation or channel with the rest of their role. */
export interface Store {
  readonly role: Role;
  readonly clauses: readonly Clause[];
  readonly inputs: readonly Channel[];
  readonly outputs: readonly Channel[];
  readonly relations: readonly Relation[];
  readonly state: readonly Relation[];
  /** The clauses that add facts to the state. */
  readonly writes: readonly Clause[];
  /** The outputs that depend on the state. */
  readonly reads: readonly Channel[];
}

/** Returns the store of the witness, and shows that its reads may miss any of its writes. */
export function staleStore(step: Step, witness: Replicated): Store {
  const { before } = step;
  const role = internalRole(step, witness.role);
  const namesIn = (clause: Clause): readonly string[] =>
    [clause.head.relation, ...namesReadBy(clause)].filter(
      (name) => ![...role.statics, ...before.roles].some((each) => each.name === name),
    );
  const kept = witness.state.map(({ of }) => of);
  const names = reachable(kept.slice(0, 1), (name) =>
    role.clauses.map(namesIn).flatMap((linked) => (linked.includes(name) ? linked : [])),
  );
  const clauses = role.clauses.filter(({ head }) => names.has(head.relation));
  const relations = role.relations.filter(({ name }) => names.has(name));
  const inputs = inboundChannels(before, role.name).filter(({ name }) => names.has(name));
  const outputs = sentBy([{ ...role, clauses }]).map((name) => oldChannel(step, name));
  const state = relations.filter(({ name }) => isCarried(role, name));
  const writes = clauses.filter((each) => kept.includes(each.head.relation) && !keepsAll(each));
  const needsState = (clause: Clause): boolean =>
    withViews(role, kept, [clause]).some((each) => namesReadBy(each).some((n) => kept.includes(n)));
  const reads = outputs.filter(({ name }) => clausesOf(role, 'send', name).some(needsState));

  const events = eventRelations(before, role);
  const effects = [...writes, ...clauses.filter(({ kind }) => kind === 'send')];
  const isPlainChannel = ({ flags, from, to }: Channel): boolean =>
    !flags.ordered && !flags.bag && baseRole(before, from) !== baseRole(before, to);
  const conditions = {
    'the witness lists its state and its inputs':
      state.map(({ name }) => name).join() === kept.join() &&
      inputs.map(({ name }) => name).join() === witness.inputs.map(({ of }) => of).join(),
    'it is persisted': kept.every((name) => clausesOf(role, 'next', name).some(keepsAll)),
    'it starts empty': relations.every(
      (each) => !each.durable && !hasInitialFacts(role, each.name),
    ),
    'it is on one process': role.parts === null,
    'no timer affects it':
      !role.timers.some(({ name }) => names.has(name)) &&
      !clauses.some(({ body }) => body.some(({ kind }) => kind === 'expired')),
    'no write reads it': !writes.some(needsState),
    'writes and outputs need a request': effects.every((each) => isEventClause(each, events)),
    'its channels are plain and leave the member': [...inputs, ...outputs].every(isPlainChannel),
    'all its reads are `stale`': reads.length > 0 && reads.every(({ flags }) => flags.stale),
  };
  for (const [text, holds] of Object.entries(conditions)) {
    demand(holds, `\`${role.name}\` allows stale reads of its state only if ${text}`);
  }
  const store = { role, clauses, inputs, outputs, relations, state, writes, reads };
  claimNoTornWrite(step, store);
  return store;
}

/** Adds the clauses of the views that the given clauses read, up to the state. */
function withViews(role: Role, state: readonly string[], last: readonly Clause[]): Clause[] {
  const views = (clause: Clause): readonly Clause[] =>
    namesReadBy(clause).flatMap((name) =>
      state.includes(name) ? [] : clausesOf(role, 'now', name),
    );
  return [...reachable(last, views)];
}

/** Facts become visible one by one, so each request must write only one, or read only one. */
function claimNoTornWrite({ before, proof }: Step, store: Store): void {
  const { role, inputs, writes, reads } = store;
  const state = store.state.map(({ name }) => name);
  const events = eventRelations(before, role);
  const touchOneFact = (clauses: readonly Clause[]): Formula => {
    const joinsRequests = (each: Clause): boolean =>
      namesReadBy(each).filter((name) => events.has(name)).length > 1;
    if (clauses.some(joinsRequests)) return falsity;
    return and(inputs.map((input) => touchesOneFact(before, store, input, clauses)));
  };
  const replies = reads.flatMap(({ name }) => clausesOf(role, 'send', name));
  const reading = withViews(role, state, replies);
  const isPerRequest = reading.every((each) => isEventClause(each, events) && !isAggregating(each));
  const writesOne = touchOneFact(withViews(role, state, writes));
  proof.claim({
    lemma: 'stale',
    title: 'each request writes only one fact, or each request reads only one',
    goal: or([writesOne, isPerRequest ? touchOneFact(reading) : falsity]),
    isSufficient: true,
  });
}

/** States that the heads and atoms of the state that one message reaches have a single key. */
function touchesOneFact(program: Program, store: Store, input: Channel, used: readonly Clause[]) {
  const { role, state } = store;
  const events = eventRelations(program, role);
  const positive = (clause: Clause): Clause => {
    return { ...clause, body: clause.body.filter(({ kind }) => kind !== 'negated') };
  };
  /** Over-approximates the facts that the message causes, in any state. */
  const tickOf = (message: Fact, above: readonly string[] = []): Tick =>
    new Tick(program, role, ({ relation: name }): FactSet => {
      if (name === input.name) return (fact) => equalAll(fact, message);
      if (!events.has(name) || above.includes(name)) return () => truth;
      const tick = tickOf(message, [...above, name]);
      const clauses = clausesOf(role, 'now', name);
      const loops = clauses.filter((each) => namesReadBy(each).includes(name));
      const bases = clauses.filter((each) => !loops.includes(each));
      const derivations = bases.map((each) => tick.derivation(positive(each)));
      // Another request may change a lattice column, and a recursion any column that it computes.
      const fixed = plainColumns(tick.columns(name)).filter((column) =>
        loops.every((loop) => copiesColumn(loop, column)),
      );
      return (fact) =>
        some(tick.sorts(name), (any) => {
          const derived = any.map((term, index) =>
            fixed.includes(index) ? at(fact, index) : term,
          );
          return or(derivations.map((each) => mayDerive(each, derived)));
        });
    });
  const touches = (message: Fact, { name, columns }: Relation): readonly FactSet[] =>
    used.flatMap((clause) => {
      const tick = tickOf(message);
      const { head } = clause;
      const key = plainColumns(columns);
      const looked = atomsOf(clause).filter(({ relation }) => relation === name);
      const found = looked.map(({ args }): FactSet => {
        const values = pick(args, key);
        if (values.some(hasWildcard)) return () => truth;
        const lookup = {
          ...positive(clause),
          head: { ...head, destination: null, args: values.map(plain) },
        };
        return derivedBy(tick, lookup, (source) => tick.read(source));
      });
      if (head.relation !== name) return found;
      const write = tick.derivation(positive(clause));
      const written: FactSet = (values) =>
        some(sortsOf(columns), (fact) =>
          and([equalAll(pick(fact, key), values), mayDerive(write, fact)]),
        );
      return [...found, written];
    });
  return all(sortsOf(input.columns), (message) => {
    const keys = state.map((relation) => {
      const sets = touches(message, relation);
      const sorts = pick(sortsOf(relation.columns), plainColumns(relation.columns));
      return { sorts, has: (key: Fact) => or(sets.map((set) => set(key))) };
    });
    const pairs = keys.flatMap((one) => keys.map((other) => [one, other] as const));
    return and(
      pairs.map(([one, other]) =>
        all(one.sorts, (a) =>
          all(other.sorts, (b) =>
            implies(and([one.has(a), other.has(b)]), one === other ? equalAll(a, b) : falsity),
          ),
        ),
      ),
    );
  });
}

/** Checks whether a recursive clause passes a column on unchanged. */
function copiesColumn({ head, body }: Clause, column: number): boolean {
  const read = body.find((each) => each.kind === 'atom' && each.atom.relation === head.relation);
  if (read?.kind !== 'atom' || head.args.some(({ kind }) => kind !== 'plain')) return false;
  return canonicalJson(head.args[column]) === canonicalJson(plain(at(read.atom.args, column)));
}
