/**
 * The argument for a cut behind which some relations lag: they hold a subset of the original's
 * facts, and catch up when the forwards arrive (docs/explanations/arguments.md#lagging-relations).
 *
 * The two processes are first joined into one role in which forwards take no time. That role must
 * equal the original. A delay is then harmless if the clauses that can observe it are monotonic, in
 * relations that only grow.
 */

import { reachable } from '../../base/graph.ts';
import { plain } from '../../language/ir/build.ts';
import { type Clause, namesReadBy, plainArguments } from '../../language/ir/clause.ts';
import { substitute } from '../../language/ir/expression.ts';
import { printClause } from '../../language/ir/print/clause.ts';
import type { Channel, Program, Role } from '../../language/ir/program.ts';
import { inboundChannels } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { and, implies, not, or, truth } from '../smt/build.ts';
import { Aggregates, AggregatingTick } from './aggregates.ts';
import { headSorts, isAggregating, type Source } from './clause.ts';
import { buffered, hidesRepeats, simulatesDetour } from './delivery.ts';
import { all, arbitrary, either, type FactSet } from './logic.ts';
import { equivalent, mayDerive } from './product.ts';
import { covered, demand } from './proof.ts';
import {
  type Accounted,
  addedChannels,
  cutOf,
  oldChannel,
  type Step,
  unwatched,
} from './rewrite.ts';
import {
  arbitraryTick,
  clausesOf,
  hasInitialFacts,
  isRead,
  keepsAll,
  patternOf,
  relationNamed,
  type Tick,
  union,
  usesRelation,
} from './tick.ts';

/** The two processes as one role. */
interface Joined {
  readonly program: Program;
  readonly role: Role;
  /** The relations that depend on a forward. */
  readonly late: ReadonlySet<string>;
  /** The relations that the plan persists. The joined role persists only those of the original. */
  readonly kept: ReadonlySet<string>;
}

/** The argument for a cut whose forwards are stored in persisted relations. */
export function lagging(step: Step): Accounted {
  const { role, staying, moved } = cutOf(step);
  const forwards = addedChannels(step, [staying, moved]);
  const joined = join(step.after, role, [staying, moved], forwards);
  for (const name of joined.late) unwatched(step, name);
  claimMonotonic(step, joined);
  equivalent({ ...step, after: joined.program }, role, joined.role);
  for (const clause of joined.role.clauses.filter(({ kind }) => kind === 'send')) {
    if (moved.clauses.includes(clause) || reads(clause, joined.late)) {
      maySendLate(step, joined, clause);
    }
  }
  return { roles: [role.name], channels: forwards.map(({ name }) => name) };
}

function join(
  after: Program,
  original: Role,
  processes: readonly [staying: Role, moved: Role],
  forwards: readonly Channel[],
): Joined {
  const [staying, moved] = processes;
  const clauses = processes.flatMap((each) => each.clauses);
  const names = new Set(forwards.map(({ name }) => name));
  const local = clauses.filter((each) => !reads(each, names) && !names.has(each.head.relation));
  const arrivals = forwards.flatMap((forward) => arrivalsOf(forward, clauses));
  const kept = new Set(local.filter(keepsAll).map(({ head }) => head.relation));
  const stored = arrivals.map(({ head }) => head.relation);
  for (const name of stored) covered(kept.has(name), `\`${name}\` forgets forwarded facts`);
  const deriving = local.filter(({ kind }) => kind !== 'send');
  const late = reachable(stored, (name) => {
    const readers = deriving.filter((each) => namesReadBy(each).includes(name));
    return readers.map(({ head }) => head.relation);
  });
  // Persisting a relation that grows anyway changes nothing. `claimMonotonic` shows that it does.
  const isAdded = (clause: Clause): boolean =>
    keepsAll(clause) && late.has(clause.head.relation) && !persists(original, clause.head.relation);
  const usedRelations = (process: Role) =>
    process.relations.filter(({ name }) => usesRelation(process, name));
  const readTimers = (process: Role) => process.timers.filter(({ name }) => isRead(process, name));
  const statics = processes.flatMap((each) => each.statics);
  const role: Role = {
    ...staying,
    relations: processes.flatMap(usedRelations),
    timers: processes.flatMap(readTimers),
    statics: [...new Map(statics.map((each) => [JSON.stringify(each), each])).values()],
    initial: processes.flatMap((each) => each.initial),
    clauses: [...local.filter((each) => !isAdded(each)), ...arrivals],
  };
  const program: Program = {
    ...after,
    roles: after.roles.map((each) => (each === staying ? role : each)),
    channels: after.channels
      .filter(({ name }) => !names.has(name))
      .map((each) => (each.to === moved.name ? { ...each, to: staying.name } : each)),
  };
  const inputs = inboundChannels(program, role.name);
  const declared = [...role.relations, ...role.timers, ...role.statics, ...inputs];
  const shared = declared.find((one, index) =>
    declared.slice(index + 1).some(({ name }) => name === one.name),
  );
  covered(shared === undefined, `both processes have \`${shared?.name}\``);
  return { program, role, late, kept };
}

/** Replaces the forward by the body of each sender, in each clause that receives it. */
function arrivalsOf({ name, flags, columns }: Channel, clauses: readonly Clause[]): Clause[] {
  demand(!flags.lossy, `\`${name}\` may lose facts that are never sent again`);
  covered(!hasLattice(columns), `\`${name}\` merges its facts on arrival`);
  const receivers = clauses.filter((each) => namesReadBy(each).includes(name));
  demand(receivers.length > 0, `no clause receives \`${name}\``);
  return receivers.flatMap((receiver) => {
    const pattern = patternOf(receiver);
    covered(
      pattern !== null && receiver.kind !== 'send',
      `\`${printClause(receiver)}\` does more than store a forwarded fact`,
    );
    return clauses
      .filter(({ head }) => head.relation === name)
      .map((sender): Clause => {
        const values = plainArguments(sender.head);
        demand(sender.head.destination?.kind === 'me', `\`${name}\` leaves the member`);
        covered(
          !isAggregating(sender) && values.every(({ kind }) => kind === 'variable'),
          `\`${printClause(sender)}\` does more than forward its variables`,
        );
        const sent = new Map(values.map((value, index) => [pattern[index] ?? '', value]));
        const args = plainArguments(receiver.head).map((value) => plain(substitute(value, sent)));
        return { ...receiver, head: { ...receiver.head, args }, body: sender.body };
      });
  });
}

/** Shows that a late clause derives only more, and still faults, when its inputs have grown. */
function claimMonotonic({ proof }: Step, joined: Joined): void {
  const { role, late, kept } = joined;
  const aggregates = new Aggregates(proof);
  const definitions = new AggregatingTick(joined, () => null, aggregates);
  /** A function is a view that the plan does not persist. It is replaced by its definition. */
  const isFunction = (name: string): boolean => definitions.isView(name) && !kept.has(name);
  const deriving = (name: string): readonly Clause[] =>
    persists(role, name) ? [] : [...clausesOf(role, 'now', name), ...clausesOf(role, 'next', name)];
  const observers = role.clauses.filter((each) => reads(each, late) && !keepsAll(each));
  const upstream = reachable([...late, ...observers.flatMap(namesReadBy)], (name) =>
    deriving(name).flatMap(namesReadBy),
  );
  const growing = new Set(
    [...upstream].filter((name) => relationNamed(role, name) !== undefined && !isFunction(name)),
  );
  for (const { name, columns, durable } of role.relations) {
    covered(!durable || !late.has(name), `a crash could leave \`${name}\` incomplete on disk`);
    if (!growing.has(name)) continue;
    covered(!hasLattice(columns), `late facts meet the lattice in \`${name}\``);
    const startsEmpty = !durable && !hasInitialFacts(role, name);
    covered(startsEmpty || persists(role, name), `\`${name}\` may lose its first facts`);
  }
  /** Every source is arbitrary, but one that grows contains its facts of the earlier tick. */
  const contentsIn = (label: string, { kind, relation, delayMs }: Source): FactSet | null => {
    if (kind === 'atom' && isFunction(relation)) return null;
    const facts = arbitrary(`${label} ${kind} ${delayMs} ${relation}`);
    const grows = kind === 'atom' ? growing.has(relation) : persists(role, relation);
    if (!grows || kind === 'expired') return facts;
    return either(arbitrary(`earlier ${kind} ${delayMs} ${relation}`), facts);
  };
  const earlier = new AggregatingTick(
    joined,
    (source) => contentsIn('earlier', source),
    aggregates,
  );
  const later = new AggregatingTick(joined, (source) => contentsIn('later', source), aggregates);
  const derivingGrowth = [...growing].flatMap(deriving);
  for (const clause of new Set([...observers, ...derivingGrowth])) {
    const derives = (tick: Tick) => union([tick.derivation(clause)]);
    const faults = (tick: Tick) => or(tick.faults([clause]));
    proof.claim({
      lemma: 'monotonic',
      title: `\`${printClause(clause)}\` loses no result when its inputs grow`,
      goal: and([
        // The clauses that read a function are checked with its definition.
        isFunction(clause.head.relation)
          ? truth
          : all(headSorts(joined, clause), (f) => implies(derives(earlier)(f), derives(later)(f))),
        reads(clause, late) ? implies(faults(earlier), faults(later)) : truth,
      ]),
      // The lost results may be garbage.
      isSufficient: true,
    });
  }
}

/** Shows that the original's network can hold the clause's messages until the plan sends them. */
function maySendLate(step: Step, { program, role }: Joined, clause: Clause): void {
  const channel = oldChannel(step, clause.head.relation);
  const repeats = hidesRepeats(step.before, channel);
  simulatesDetour(step.proof, step.before, channel, { at: 'sender', flags: buffered, repeats });
  if (repeats) return;
  const tick: Tick = arbitraryTick(program, role, (name) => !tick.isView(name));
  const others = clausesOf(role, 'send', channel.name).filter((each) => each !== clause);
  step.proof.claim({
    lemma: 'one-sender',
    title: `no other clause sends a late \`${channel.name}\` message in the same tick`,
    goal: all(headSorts(tick, clause), (message) => {
      const sends = (each: Clause) => mayDerive(tick.derivation(each), message);
      return not(and([sends(clause), or(others.map(sends))]));
    }),
    // The receiver may ignore duplicates.
    isSufficient: true,
  });
}

function reads(clause: Clause, names: ReadonlySet<string>): boolean {
  return namesReadBy(clause).some((name) => names.has(name));
}

function persists(role: Role, name: string): boolean {
  return clausesOf(role, 'next', name).some(keepsAll);
}
