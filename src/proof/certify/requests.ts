/**
 * Extends the argument for partitioning to facts that name a client's request instead of a key
 * (docs/explanations/arguments.md#requests).
 *
 * A request has one key, so it has a home partition. A duplicate filter is not divided: each
 * partition has tables of its own, which agree with the original's on each client's latest request.
 */

import { at, defined } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { reachable } from '../../base/graph.ts';
import { quotedList } from '../../base/quoted.ts';
import {
  type Atom,
  derivedFrom,
  namesReadBy,
  plainArguments,
  presentAtoms,
} from '../../language/ir/clause.ts';
import { type Keys, type KeyTerm, keyColumn } from '../../language/ir/partition-key.ts';
import type { Role } from '../../language/ir/program.ts';
import type { DuplicateFilter, RequestHolder, Requests } from '../../language/ir/requests.ts';
import {
  baseRole,
  channelNamed,
  isExternal,
  roleNamed,
  visibleIn,
} from '../../language/ir/schema.ts';
import { hasLattice, plainColumns } from '../../language/ir/type.ts';
import { uninterpreted } from '../prove/encode/sorts.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { intSort, type Sort } from '../smt/sort.ts';
import { columnFunction, type Source } from './clause.ts';
import { PARTITION, type PerPartition, type Share } from './compare.ts';
import { always, derivesOnly } from './inferred.ts';
import {
  all,
  allIntegers,
  arbitrary,
  arbitraryFact,
  type Fact,
  type FactSet,
  isSameSet,
  mentions,
  some,
} from './logic.ts';
import {
  type Key,
  NO_PARTITION,
  partitionOf,
  type RelatedTicks,
  type Unshared,
} from './product.ts';
import { covered, demand, type Premise, type Statement } from './proof.ts';
import { checkRequestOrder } from './request-order.ts';
import { oldChannel, type Step, unwatched } from './rewrite.ts';
import {
  arbitraryTick,
  clausesOf,
  hasInitialFacts,
  isDurable,
  isTimed,
  relationNamed,
  Tick,
  union,
} from './tick.ts';

/** A request is a client and an id. */
type Request = Fact;

const homeOf = (request: Request): Term => uninterpreted('home of', request, intSort);

/** The requests that have reached the filter, and the greatest of their ids for each client. */
interface Record {
  readonly hasArrived: FactSet;
  readonly latestOf: (client: Term) => Term;
}

const recordAt = (time: string): Record => ({
  hasArrived: arbitrary(`arrived ${time}`),
  latestOf: (client) => uninterpreted(`latest ${time}`, [client], intSort),
});

const [BEFORE, AFTER] = [recordAt('before the tick'), recordAt('with the tick')];

function isSuperseded({ latestOf }: Record, request: Request): Formula {
  return smt.less(at(request, 1), latestOf(at(request, 0)));
}

const keptRows = (tick: Tick, name: string): FactSet => union(tick.derivations('next', name));

/** The contents of a table in the original, and on each partition. */
interface Table {
  readonly original: FactSet;
  readonly partitions: PerPartition<FactSet>;
}

/** `routes` are the keys that the step's text uses. `keys` has those of relayed channels too. */
interface KeyedRequests extends Requests {
  readonly keys: Keys;
  readonly routes: ReadonlyMap<string, Key>;
}

export class RequestArgument implements Unshared {
  readonly #step: Step;
  readonly #role: Role;
  readonly #requests: KeyedRequests;

  constructor(step: Step, role: Role, requests: KeyedRequests) {
    this.#step = step;
    this.#role = role;
    this.#requests = requests;
  }

  /** The relations of which each partition has its own. */
  get tables(): readonly string[] {
    return this.#requests.filter?.tables ?? [];
  }

  /** Returns the share of a relation that names requests, or null. */
  share(name: string): Share | null {
    if (this.#requests.holders.every((each) => each.name !== name)) return null;
    const tick = new Tick(this.#step.before, this.#role, () => null);
    const { fact, merged } = arbitraryFact(tick.columns(name));
    const requestIn = this.#requestIn(tick, name);
    demand(!mentions(homeOf(requestIn(fact)), merged), `\`${name}\` merges different requests`);
    return (partition) => (each) =>
      partition === NO_PARTITION ? smt.falsity : smt.equal(homeOf(requestIn(each)), partition);
  }

  /** Returns the contents of a partition's table, or null for any other source. */
  own({ relation }: Source, partition: Term): FactSet | null {
    if (!this.tables.includes(relation)) return null;
    return (row) =>
      partition === NO_PARTITION ? smt.falsity : arbitrary(`own ${relation}`)([partition, ...row]);
  }

  /** Returns the messages that a client ignores, because it has gone on to a later request. */
  ignored(channel: string): FactSet | null {
    const reply = this.#requests.filter?.replies.find((each) => each.channel === channel);
    if (reply === undefined) return null;
    const { to, flags, columns } = oldChannel(this.#step, channel);
    demand(isExternal(this.#step.before, to) && !flags.bag, `\`${channel}\` is no plain reply`);
    demand(columns[reply.id]?.type.kind === 'int', `\`${channel}\` has no id`);
    return (message) => isSuperseded(AFTER, [at(message, 0), at(message, 1 + reply.id)]);
  }

  /** Without the definitions, a first attempt at a claim would only exhaust the solver's budget. */
  given(original: Tick): readonly Statement[] {
    const premises = original.premises(this.#role.clauses.flatMap(namesReadBy));
    const known = premises.filter(({ standing }) => standing === 'known');
    return [...this.#hypotheses(original), ...known];
  }

  /** Returns the induction hypotheses and the assumptions about a tick of the original. */
  #hypotheses(original: Tick): readonly Statement[] {
    const { filter } = this.#requests;
    const homes = this.#homes(original);
    return filter === null ? homes : [...homes, ...this.#filtered(original, filter)];
  }

  /** States the induction steps. */
  claim(related: RelatedTicks): void {
    const { before, proof } = this.#step;
    const member = baseRole(before, this.#role.name);
    assumeIdentity(this.#step, this.#requests.holders);
    for (const role of before.roles) this.#claimHomes(role);
    const { holders, filter } = this.#requests;
    if (filter === null) return;
    this.#checkTables(related, filter);
    checkRequestOrder({ program: before, role: this.#role, holders, filter });
    this.#claimArrived(filter);
    for (const name of filter.tables) this.#claimTable(related, name);
    for (const tick of [related.original, at(related.ticks, 0)(PARTITION)]) {
      this.#claimNotForgotten(related.original, tick, filter.latest);
    }
    this.#claimRecorded(related.original, filter);
    proof.assume(
      `clients await each answer, and a request first reaches \`${member}\` before their later ones`,
    );
    if (isDurable(this.#role, filter.latest)) return;
    proof.assume(`after a restart of \`${member}\`, no old request arrives behind a later one`);
  }

  #evaluate(tick: Tick, name: string, terms: readonly KeyTerm[]): Key {
    const names = tick.columns(name).map((_, index) => `#${index}`);
    const values = terms.map((term) => (typeof term === 'number' ? keyColumn(term) : term));
    const { of } = columnFunction(tick, name, names, values);
    const usesMe = of(arbitraryFact(tick.columns(name)).fact).some((t) => mentions(t, [tick.me]));
    demand(!usesMe, `the request or the key of \`${name}\` depends on the member`);
    return of;
  }

  #holder(name: string): RequestHolder {
    const holder = this.#requests.holders.find((each) => each.name === name);
    demand(holder !== undefined, `\`${name}\` names no request`);
    return holder;
  }

  #requestIn(tick: Tick, name: string): (fact: Fact) => Request {
    const holder = this.#holder(name);
    const client = tick.columns(name)[holder.client]?.type;
    const isClient = client?.kind === 'id' && isExternal(tick.program, client.role);
    demand(isClient, `\`${name}\` names no client`);
    return this.#evaluate(tick, name, [holder.client, holder.id]);
  }

  /** Returns the test that a fact's key selects the home of its request, or null if it has no key. */
  #isAtHome(name: string): FactSet | null {
    const { before } = this.#step;
    const receiver = channelNamed(before, name)?.to ?? this.#role.name;
    const reader = defined(roleNamed(before, receiver), 'a channel has a receiver');
    const tick = new Tick(before, reader, () => null);
    const { keys, routes, holders } = this.#requests;
    const inRow = holders.find((each) => each.name === name)?.key;
    const unlisted = inRow === undefined ? null : [inRow];
    const listed = Object.hasOwn(keys, name) ? keys[name] : unlisted;
    const key = routes.get(name) ?? (listed && this.#evaluate(tick, name, listed));
    if (!key) return null;
    const requestIn = this.#requestIn(tick, name);
    const isAtHome: FactSet = (fact) => smt.equal(partitionOf(key(fact)), homeOf(requestIn(fact)));
    const { fact, merged } = arbitraryFact(tick.columns(name));
    // The merge of a table keeps one of its rows (`#checkMerge`).
    const isKept = this.tables.includes(name) || !mentions(isAtHome(fact), merged);
    demand(isKept, `\`${name}\` merges different requests`);
    return isAtHome;
  }

  /** Returns the holders that a role reads or derives. Only the partitioned role has relations among them. */
  #holdersIn({ name: role }: Role): readonly string[] {
    const names = this.#requests.holders.map(({ name }) => name);
    const isSent = (name: string): boolean => channelNamed(this.#step.before, name) !== undefined;
    return names.filter((name) => isSent(name) || role === this.#role.name);
  }

  #homes(tick: Tick): readonly Statement[] {
    const visible = visibleIn(tick.program, tick.role);
    return this.#holdersIn(tick.role).flatMap((name) => {
      const isAtHome = visible.get(name) === undefined ? null : this.#isAtHome(name);
      if (isAtHome === null) return [];
      return {
        text: `each \`${name}\` has the key of its request`,
        formula: always(tick, name, isAtHome),
      };
    });
  }

  /** No clause sends on a channel of clients, so its messages are assumed to be at home. */
  #claimHomes(role: Role): void {
    const tick = arbitraryTick(this.#step.before, role, () => true);
    const parts = this.#holdersIn(role).flatMap((name) => {
      const isAtHome = this.#isAtHome(name);
      if (isAtHome === null) return [];
      const title = `each \`${name}\` has the key of its request`;
      return { title, goal: derivesOnly(tick, name, isAtHome) };
    });
    const title = `\`${role.name}\` keeps each request with its key`;
    this.#step.proof.claimAll({ lemma: 'requests', title, given: this.#homes(tick) }, parts);
  }

  #requestSorts(tick: Tick, name: string): readonly Sort[] {
    const request = this.#requestIn(tick, name)(arbitraryFact(tick.columns(name)).fact);
    demand(at(request, 1).sort.kind === 'int', `the id of \`${name}\` is no integer`);
    return request.map(({ sort }) => sort);
  }

  /** Returns the requests that reach the filter in a tick. */
  #arrivals(original: Tick, filter: DuplicateFilter): FactSet {
    return (request) =>
      smt.or(
        filter.arrivals.map((name) =>
          some(original.sorts(name), (fact) =>
            smt.and([
              original.facts(name)(fact),
              smt.equalAll(this.#requestIn(original, name)(fact), request),
            ]),
          ),
        ),
      );
  }

  #filtered(original: Tick, filter: DuplicateFilter): readonly Statement[] {
    const sorts = this.#requestSorts(original, filter.latest);
    const arrives = this.#arrivals(original, filter);
    const records = all(sorts, (request) => {
      const [client, id] = [at(request, 0), at(request, 1)];
      const [earlier, later] = [BEFORE.latestOf(client), AFTER.latestOf(client)];
      return smt.and([
        smt.iff(AFTER.hasArrived(request), smt.or([BEFORE.hasArrived(request), arrives(request)])),
        smt.implies(BEFORE.hasArrived(request), smt.atMost(id, earlier)),
        smt.implies(BEFORE.hasArrived(request), BEFORE.hasArrived([client, earlier])),
        smt.or([
          smt.equal(earlier, later),
          smt.and([smt.less(earlier, later), arrives([client, later])]),
        ]),
      ]);
    });
    const inOrder = all(sorts, (request) => {
      const [client, id] = [at(request, 0), at(request, 1)];
      const isNext = [smt.less(BEFORE.latestOf(client), id), smt.equal(id, AFTER.latestOf(client))];
      return smt.implies(arrives(request), smt.or([BEFORE.hasArrived(request), smt.and(isNext)]));
    });
    const tables = filter.tables.flatMap((name) => {
      const table = this.#table(original, name);
      // Only `:+` clauses derive a table, so its facts were on disk when the tick began.
      const onDisk = original.read({ kind: 'stable', relation: name, delayMs: 0 });
      return [
        this.#agrees(original, name, table, BEFORE),
        ...this.#hasOneId(original, name, table),
        ...(name === filter.latest ? [this.#coversArrived(original, name, table)] : []),
        {
          text: `\`${name}\` is stable`,
          formula: isSameSet(original.sorts(name), onDisk, table.original),
        },
      ];
    });
    return [
      { text: 'the requests that have arrived', formula: records },
      { text: 'a request first arrives before the later ones of its client', formula: inOrder },
      ...this.#arrived(filter).map((name) => ({
        text: `the request of each \`${name}\` has arrived`,
        formula: always(original, name, this.#hasArrived(original, name)),
      })),
      ...tables,
    ];
  }

  #table(original: Tick, name: string): Table {
    const source = { kind: 'atom', relation: name, delayMs: 0 } as const;
    return {
      original: original.facts(name),
      partitions: (partition) => defined(this.own(source, partition), 'it is a table'),
    };
  }

  /**
   * A filter may accept a request if `last(c, l), id > l` or if `!last(c, _)`. That is right only if
   * a client has one id. Other filters do without this part of the relation.
   */
  #hasOneId(tick: Tick, name: string, { original, partitions }: Table): readonly Statement[] {
    const helpers = this.#role.clauses.filter(
      (each) => each.kind === 'now' && each.body.length === 1,
    );
    const names = reachable([name], (each) => derivedFrom(helpers, each));
    const ignoresId = ({ relation, args }: Atom): boolean => {
      const id = this.#requests.holders.find((each) => each.name === relation)?.id;
      const tested = typeof id === 'number' ? [at(args, id)] : args;
      return id === undefined || tested.some(({ kind }) => kind === 'wildcard');
    };
    const testsForNoRow = this.#role.clauses
      .flatMap(({ body }) => body.flatMap((each) => (each.kind === 'negated' ? each.atom : [])))
      .some((atom) => names.has(atom.relation) && ignoresId(atom));
    if (name !== this.#requests.filter?.latest || !testsForNoRow) return [];
    const [sorts, requestIn] = [tick.sorts(name), this.#requestIn(tick, name)];
    const holds = (rows: FactSet): Formula =>
      all(sorts, (one) =>
        all(sorts, (other) => {
          const [first, second] = [requestIn(one), requestIn(other)];
          const areRivals = [rows(one), rows(other), smt.equal(at(first, 0), at(second, 0))];
          return smt.implies(smt.and(areRivals), smt.equal(at(first, 1), at(second, 1)));
        }),
      );
    const formula = smt.and([holds(original), allIntegers((each) => holds(partitions(each)))]);
    return [{ text: `\`${name}\` has one id for each client`, formula }];
  }

  #arrived({ arrived, arrivals, tables }: DuplicateFilter): readonly string[] {
    return arrived.filter((name) => !arrivals.includes(name) && !tables.includes(name));
  }

  #hasArrived(tick: Tick, name: string): FactSet {
    return (fact) => AFTER.hasArrived(this.#requestIn(tick, name)(fact));
  }

  /** The simulation relation for one table. */
  #agrees(tick: Tick, name: string, table: Table, record: Record): Statement {
    const [sorts, requestIn] = [tick.sorts(name), this.#requestIn(tick, name)];
    const agrees = allIntegers((partition) =>
      all(sorts, (row) => {
        const request = requestIn(row);
        const [inOriginal, inPartition] = [table.original(row), table.partitions(partition)(row)];
        const isHome = smt.equal(homeOf(request), partition);
        return smt.and([
          smt.implies(inOriginal, record.hasArrived(request)),
          smt.implies(inPartition, smt.and([record.hasArrived(request), isHome])),
          smt.or([
            isSuperseded(record, request),
            smt.iff(inPartition, smt.and([inOriginal, isHome])),
          ]),
        ]);
      }),
    );
    return { text: `\`${name}\` has the same latest requests`, formula: agrees };
  }

  /** Returns the rows that name this request, or a later one of its client. */
  #covering(tick: Tick, name: string, rows: FactSet, request: Request): FactSet {
    return (row) => {
      const [client, id] = this.#requestIn(tick, name)(row) as [Term, Term];
      const isAsLate = [smt.equal(client, at(request, 0)), smt.atMost(at(request, 1), id)];
      return smt.and([rows(row), ...isAsLate]);
    };
  }

  /**
   * A table is finite, so each client has a latest row in it. A row for each request would send the
   * solver from one row to the next forever.
   */
  #coversArrived(tick: Tick, name: string, table: Table): Statement {
    const latestRow = (place: string, args: Fact): Fact =>
      tick.sorts(name).map((sort, column) => uninterpreted(`${place} ${column}`, args, sort));
    const formula = all(this.#requestSorts(tick, name), (request) => {
      const [client, home] = [at(request, 0), homeOf(request)];
      const covering = (rows: FactSet): FactSet => this.#covering(tick, name, rows, request);
      const isCovered = [
        covering(table.original)(latestRow('latest row', [client])),
        covering(table.partitions(home))(latestRow('latest own row', [home, client])),
      ];
      return smt.implies(BEFORE.hasArrived(request), smt.and(isCovered));
    });
    return { text: `\`${name}\` covers every request that has arrived`, formula };
  }

  /** No view is defined here, because its hypothesis would then imply its own goal. */
  #claimArrived(filter: DuplicateFilter): void {
    const tick = arbitraryTick(this.#step.before, this.#role, () => true);
    const parts = this.#arrived(filter).map((name) => {
      demand(relationNamed(this.#role, name) !== undefined, `\`${name}\` is not a relation`);
      const goal = derivesOnly(tick, name, this.#hasArrived(tick, name));
      return { title: `the request of each \`${name}\` has arrived`, goal };
    });
    const title = 'only requests that have arrived get past the filter';
    this.#step.proof.claimAll({ lemma: 'requests', title, given: this.#hypotheses(tick) }, parts);
  }

  #claimTable({ original, ticks, given = [] }: RelatedTicks, name: string): void {
    const next: Table = {
      original: keptRows(original, name),
      partitions: (partition) => keptRows(at(ticks, 0)(partition), name),
    };
    const columns = original.columns(name);
    const isMergedByClient = hasLattice(columns) && plainColumns(columns).length === 1;
    const oneId = isMergedByClient ? [] : this.#hasOneId(original, name, next);
    for (const { text, formula } of [this.#agrees(original, name, next, AFTER), ...oneId]) {
      this.#step.proof.claim({ lemma: 'requests', title: text, goal: formula, given });
    }
  }

  /** States that some row names this request, or a later one of its client. */
  #isCovered(tick: Tick, name: string, rows: FactSet, request: Request): Formula {
    const sorts = tick.sorts(name);
    const { fact } = arbitraryFact(tick.columns(name));
    const named = this.#requestIn(tick, name)(fact);
    const isNaming = fact.map((column) => named.some((term) => mentions(term, [column])));
    // A quantifier of their own lets each case of a clause solve for the other columns.
    const withAnyValues: FactSet = (row) =>
      some(sorts, (any) => rows(any.map((term, i) => (isNaming[i] ? at(row, i) : term))));
    return some(sorts, this.#covering(tick, name, withAnyValues, request));
  }

  /** A partition faults only where the original does (`noNewFaults`). */
  #noFault(tick: Tick): readonly Premise[] {
    const member = baseRole(this.#step.before, this.#role.name);
    const text = `no clause of \`${member}\` overflows or faults`;
    return [{ text, formula: smt.not(smt.or(tick.faults())), standing: 'assumed' }];
  }

  /** Preserves `#coversArrived` for the requests that arrived before this tick. */
  #claimNotForgotten(original: Tick, tick: Tick, name: string): void {
    const { proof } = this.#step;
    const [sorts, requestIn] = [tick.sorts(name), this.#requestIn(tick, name)];
    const kept = keptRows(tick, name);
    const forEachRow = (holds: (request: Request) => Formula): Formula =>
      all(sorts, (row) => smt.implies(tick.facts(name)(row), holds(requestIn(row))));
    const title = `\`${name}\` forgets a request only for a later one`;
    const claim = { lemma: 'requests', title, premises: () => this.#noFault(tick) };
    const given = this.#hasOneId(original, name, this.#table(original, name));
    if (given.length === 0) {
      const goal = forEachRow((request) => this.#isCovered(tick, name, kept, request));
      proof.claim({ ...claim, goal });
      return;
    }
    // The solver gives up on one claim that needs both the hypothesis and an existential goal.
    const keptFor = (request: Request, row: Fact): Formula =>
      smt.and([kept(row), smt.equal(at(requestIn(row), 0), at(request, 0))]);
    const keepsSome = forEachRow((request) => some(sorts, (row) => keptFor(request, row)));
    const keepsNoEarlier = forEachRow((request) =>
      all(sorts, (row) =>
        smt.implies(keptFor(request, row), smt.atMost(at(request, 1), at(requestIn(row), 1))),
      ),
    );
    proof.claim({ ...claim, goal: keepsSome });
    proof.claim({ ...claim, goal: keepsNoEarlier, given });
  }

  /** Preserves `#coversArrived` for a new request. It is the latest, so its home gets its row too. */
  #claimRecorded(original: Tick, filter: DuplicateFilter): void {
    const name = filter.latest;
    const tables = [original.facts(name), keptRows(original, name)];
    const goal = all(this.#requestSorts(original, name), (request) =>
      smt.implies(
        this.#arrivals(original, filter)(request),
        smt.or(tables.map((rows) => this.#isCovered(original, name, rows, request))),
      ),
    );
    this.#step.proof.claim({
      lemma: 'requests',
      title: `\`${name}\` records every new request`,
      goal,
      premises: () => this.#noFault(original),
    });
  }

  /** Checks what the induction leaves out: merges, crashes, and that the tables settle. */
  #checkTables({ original, ticks }: RelatedTicks, filter: DuplicateFilter): void {
    const { latest, tables, arrived, arrivals } = filter;
    demand(tables.includes(latest), `\`${latest}\` is not a table`);
    for (const name of arrivals) demand(this.#requests.routes.has(name), `\`${name}\` has no key`);
    const outlasts = [...tables, ...arrived].find((name) => isDurable(this.#role, name));
    covered(isDurable(this.#role, latest) || !outlasts, `\`${outlasts}\` outlasts \`${latest}\``);
    for (const name of tables) {
      unwatched(this.#step, name);
      this.#checkMerge(original, name);
      for (const tick of [original, at(ticks, 0)(NO_PARTITION)]) {
        const { role } = tick;
        const declared = [role, this.#role].map((each) =>
          JSON.stringify(relationNamed(each, name)),
        );
        demand(declared[0] === declared[1], `the declaration of \`${name}\` changed`);
        const isOnlyKept =
          clausesOf(role, 'now', name).length === 0 && !hasInitialFacts(role, name);
        covered(isOnlyKept && !isTimed(role, name), `\`${name}\` is more than a table`);
        covered(settles(tick, name, tables), `\`${name}\` may change without an input`);
      }
    }
  }

  /** A merge must keep the row with the greatest id. Only the id's column may be a lattice. */
  #checkMerge(tick: Tick, name: string): void {
    const { id } = this.#holder(name);
    for (const [column, { type }] of tick.columns(name).entries()) {
      if (type.kind !== 'lattice') continue;
      const first = { kind: 'component', of: keyColumn(column), index: 0 };
      const isId = id === column || canonicalJson(id) === canonicalJson(first);
      covered(isId && type.lattice.kind === 'max', `\`${name}\` does not keep the latest request`);
    }
  }
}

/** Assumes that all messages of a request have one key. It concerns the holders that clients send. */
export function assumeIdentity({ before, proof }: Step, holders: readonly RequestHolder[]): void {
  const sent = holders.flatMap(({ name, client, id }) => {
    const channel = channelNamed(before, name);
    if (channel === undefined || !isExternal(before, channel.from)) return [];
    const sender = channel.columns[client]?.type;
    demand(sender?.kind === 'id' && sender.role === channel.from, `\`${name}\` names no client`);
    const column = typeof id === 'number' ? channel.columns[id] : undefined;
    demand(column !== undefined, `the id of \`${name}\` is no column`);
    return [{ name, id: column.name }];
  });
  const [names, ids] = [sent.map(({ name }) => name), [...new Set(sent.map(({ id }) => id))]];
  proof.assume(`a client gives each request (${quotedList(names)}) its own ${quotedList(ids)}`);
}

/** Checks that without an input, a clause that depends on a table can only keep rows unchanged. */
function settles(tick: Tick, table: string, tables: readonly string[]): boolean {
  const local = tick.role.clauses.filter(({ kind }) => kind === 'now');
  const affected = reachable(tables, (name) => derivedFrom(local, name));
  return tick.derivations('next', table).every(({ clause, isEvent }) => {
    const row = canonicalJson({ relation: table, args: plainArguments(clause.head) });
    const keeps = presentAtoms(clause, table).some(
      ({ relation, args }) => canonicalJson({ relation, args }) === row,
    );
    return isEvent || keeps || !namesReadBy(clause).some((name) => affected.has(name));
  });
}
