/**
 * Makes the state of a replicated role movable, with the templates `std/handover.ir`,
 * `std/transfer.ir`, `std/moved-sessions.ir` and `std/inspection.ir`.
 */

import { at, defined } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import {
  type BucketRange,
  bucketCount,
  bucketOfKey,
  isStrict,
  type MovableRole,
  type MovedTable,
  OPERATOR,
  type StrictAnswers,
} from '../ir/buckets.ts';
import { binary, call, holds, is, lacks, now, send, unreliable, variables } from '../ir/build.ts';
import { type Clause, type Literal, namesReadBy, plainArguments } from '../ir/clause.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import { type Expression, int, WILDCARD } from '../ir/expression.ts';
import { type Keys, keyExpression } from '../ir/partition-key.ts';
import type { Channel, Program, Role } from '../ir/program.ts';
import { channelNamed, inboundChannels, isExternal, outboundChannels } from '../ir/schema.ts';
import { senderOf } from '../ir/sender.ts';
import { type Column, INT, STRING } from '../ir/type.ts';
import { typeOf } from '../ir/typing.ts';
import { separateAggregates } from './aggregates.ts';
import type { Binding, Expansion, Instance, Module } from './expansion.ts';
import type { Sessions } from './once.ts';
import { addOutbox } from './outbox.ts';
import { addClosing, addSilence, type Closing, muteWhile } from './promises.ts';
import type { BucketIndex, Replica } from './replicate.ts';
import { copyName, keyIn, namesOf, type Row, tupleOf } from './rows.ts';
import { relationOf, rowOf } from './state.ts';
import { gateInputs } from './trial.ts';

export const bucketTemplates = ['handover', 'transfer', 'moved-sessions', 'inspection'] as const;

/** The buckets of a role. With keys, those are all buckets. A role without a log has one for each node. */
export interface Bucketing extends BucketRange {
  readonly keys: Keys | null;
  /** True if the roles of its group move together. */
  readonly movesAsWhole?: boolean;
  /** True if it has no state, and only closes during a move. Its range is then no real one. */
  readonly isGate?: boolean;
}

export interface BucketOptions extends Bucketing {
  readonly written: Role;
  readonly template: (name: (typeof bucketTemplates)[number]) => Module;
  /** The relations of the role's state, without those of its sessions and delays. */
  readonly state: readonly string[];
  readonly sessions: Sessions | null;
  /** The names that the log will declare. It keeps those that it has in the original. */
  readonly reserved?: readonly string[];
  readonly isByMember?: boolean;
  /** The strict channels that need an outbox. */
  readonly loops?: readonly string[];
}

interface Table extends Pick<MovedTable, 'name' | 'kind' | 'delay'> {
  readonly row: Row;
}

interface Declared {
  readonly name: string;
  readonly columns: readonly Column[];
}

/** Returns the bindings of names that a template shares with an instance of another. */
function shared(instance: Instance, ...names: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.map((name) => [name, instance(name)]));
}

/** Returns the bucket of the key `terms`, which are expressions over `columns`. */
export function bucketOf(
  program: Program,
  role: Role,
  columns: readonly Column[],
  terms: readonly Expression[],
): Expression {
  const key = tupleOf(terms);
  const types = new Map(columns.map(({ name, type }) => [name, type]));
  return bucketOfKey(key, typeOf(key, { program, role, types }));
}

/** Construction wraps the role, before it is replicated. `inspect` completes the work afterwards. */
export class Buckets {
  readonly #expansion: Expansion;
  readonly #role: string;
  readonly #options: BucketOptions;
  readonly #inputs: readonly Channel[];
  readonly #tables: readonly Table[];
  readonly #handover: Instance;
  readonly #transfer: Instance;
  readonly #closing: Closing | null;
  readonly #answers = new Map<string, StrictAnswers>();
  readonly #redirects = new Map<string, string>();
  /** The channel of each outbox. */
  readonly #outboxes = new Map<string, string>();
  readonly #sampler: Readonly<Record<'sampling' | 'sampled', string>>;

  constructor(expansion: Expansion, options: BucketOptions) {
    const { written, sessions } = options;
    this.#expansion = expansion;
    this.#role = written.name;
    this.#options = options;
    const { program, expiries } = expansion;
    const inbound = inboundChannels(program, written.name);
    // The members of such a group work together without buckets, so that they lose nothing at the start.
    const inner = inbound.filter(
      ({ name, from }) => options.movesAsWhole && !isExternal(program, from) && !expiries.has(name),
    );
    this.#inputs = inbound.filter((each) => each.name !== sessions?.ack && !inner.includes(each));
    const ownClauses = expansion.role(written.name).clauses;
    this.#handover = this.#instantiate('handover', {
      existing: { server: written.name, operator: OPERATOR, bucket: this.#addBucketList() },
      constants: options.isGate ? { fixedBuckets: int(bucketCount) } : {},
    });
    const key = { name: 'key', type: STRING };
    this.#sampler = {
      sampling: this.#addRelation('sampling', integers('place', 's')),
      sampled: this.#addRelation('sampled', [...integers('b'), key]),
    };
    this.#closing = options.movesAsWhole
      ? expansion.trusted('closing', () => addClosing(expansion, this.#role, this.#handover, inner))
      : null;
    expansion.trusted('sends on state', () => this.#sendOnlyAsOwner(ownClauses));
    this.#recordGate(this.#addGate());
    const own = this.#ownTables();
    const ofSessions = sessions === null ? [] : this.#sessionTables(sessions);
    this.#tables = [...own, ...ofSessions];
    this.#transfer = this.#addTransfer(own.map(({ row }) => row));
    if (sessions !== null) this.#moveSessions(sessions, ofSessions);
  }

  /** The channels whose messages promise that a change will last. */
  get acknowledgements(): readonly string[] {
    const ofClosing = this.#closing === null ? [] : [this.#closing.acknowledgement];
    return [this.#handover('reached'), this.#transfer('pageTaken'), ...ofClosing];
  }

  /** The relation that has the bucket of this tick's command. */
  get routed(): string {
    return this.#handover('routed');
  }

  /** The condition under which a role without keys takes inputs. */
  get isServing(): readonly Literal[] {
    const isOwner = holds(this.#handover('isOwner'), []);
    return this.#closing === null ? [isOwner] : [isOwner, lacks(this.#closing.closed, [])];
  }

  /** What a role needs to find the facts of some buckets. A role without keys has only one. */
  get index(): BucketIndex | null {
    if (this.#options.keys === null) return null;
    const rows = this.#tables.map(({ row }) => row).filter(({ bucket }) => bucket !== undefined);
    const scanned = rows.map((row) => copyName('scanned', row));
    return { rows, ports: shared(this.#transfer, 'scans', 'scanning', ...scanned) };
  }

  inspect(replica: Replica): MovableRole {
    const { sessions, lo, hi, keys } = this.#options;
    const transfer = this.#transfer;
    const rows = this.#tables.map(({ row }) => row);
    const inspection = this.#instantiate('inspection', {
      existing: {
        server: this.#role,
        operator: OPERATOR,
        ...replica.ports,
        ...this.#sampler,
        ...(sessions && shared(sessions.name, 'ledger')),
        ...shared(transfer, 'snapshot', 'covered', ...rows.map((row) => copyName('frozen', row))),
      },
      rows: { Row: rows },
    });
    const tables = this.#tables.map(({ row, ...table }) => ({
      ...table,
      columns: row.columns,
      key: row.key,
      bucket: row.bucket ?? null,
      stage: transfer(copyName('stage', row)),
      row: inspection(copyName('pageRow', row)),
    }));
    return {
      name: this.#role,
      lo,
      hi,
      isKeyed: keys !== null,
      tables,
      inputs: Object.fromEntries(this.#inputs.map((each) => [each.name, this.#bucketOf(each)])),
      redirects: [...this.#redirects.values()],
      ...(this.#answers.size > 0 && { answers: Object.fromEntries(this.#answers) }),
      channels: {
        ...this.#closing?.channels,
        order: this.#handover('order'),
        capture: transfer('capture'),
        askLeader: inspection('askLeader'),
        inspect: inspection('inspect'),
        askPages: inspection('askPages'),
        readPages: inspection('readPages'),
      },
    };
  }

  #instantiate(name: (typeof bucketTemplates)[number], binding: Binding): Instance {
    const { template, reserved = [] } = this.#options;
    const hint = (each: string): string => (reserved.includes(each) ? `bucket_${each}` : each);
    return this.#expansion.instantiate(template(name), { ...binding, hint });
  }

  #addRelation(hint: string, columns: readonly Column[]): string {
    return this.#expansion.addRelation(this.#role, hint, columns);
  }

  #rowOf(relation: string): Row {
    return rowOf(relationOf(this.#expansion.role(this.#role), relation));
  }

  #addBucketList(): string {
    const { lo, hi } = this.#options;
    const name = this.#expansion.claim('bucket');
    const facts = Array.from({ length: hi - lo }, (_, index) => [int(lo + index)]);
    const list = { name, columns: integers('b'), dependencies: [], facts };
    this.#expansion.change(this.#role, ({ statics }) => ({ statics: [...statics, list] }));
    return name;
  }

  /** Returns the key over the names of the columns, or undefined if no input can affect the facts. */
  #keyOf({ name, columns }: Declared): readonly Expression[] | undefined {
    const { keys } = this.#options;
    if (keys === null) return [];
    const terms = new Map(Object.entries(keys)).get(this.#keyedAs(name));
    return terms?.map((term) => keyExpression(term, namesOf(columns)));
  }

  /** Returns the written name whose key a relation or channel has. */
  #keyedAs(name: string): string {
    const { expiries, spent, standIns } = this.#expansion;
    const timed = expiries.get(name) ?? spent.get(name)?.relation ?? name;
    return standIns.get(timed) ?? timed;
  }

  #bucketOf(declared: Declared): Expression {
    const terms = this.#keyOf(declared) ?? [];
    const { lo, isByMember } = this.#options;
    if (isByMember) return binary(int(lo), '+', call('ordinal', { kind: 'me' }));
    if (terms.length === 0) return int(lo);
    return bucketOf(this.#expansion.program, this.#options.written, declared.columns, terms);
  }

  /** The gate stops the messages that need an event. The others could react to a dropped or initial state. */
  #sendOnlyAsOwner(own: readonly Clause[]): void {
    const expansion = this.#expansion;
    const role = expansion.role(this.#role);
    const events = new Set(eventRelations(expansion.program, role));
    // A reply that waits for the disk follows its event by one tick. A guard would cost it the fast path.
    const { isByMember, keys, loops = [] } = this.#options;
    if (isByMember) for (const name of echoesOf(role, events)) events.add(name);
    const isOnState = (clause: Clause): boolean =>
      clause.kind === 'send' && !isEventClause(clause, events);
    const strict = outboundChannels(expansion.program, this.#role).filter(isStrict);
    const isOwner = holds(this.#handover('isOwner'), []);
    const isOpen = this.#closing === null ? isOwner : lacks(this.#closing.closed, []);
    const isClients = (name: string): boolean => isExternal(expansion.program, name);
    const guarded = (clause: Clause): Clause => {
      const channel = channelNamed(expansion.program, clause.head.relation);
      if (channel === undefined || !own.includes(clause)) return clause;
      // Only a list of all clients lets a group reach one that has never sent to it.
      const isBroadcast =
        this.#closing !== null && isClients(channel.to) && namesReadBy(clause).some(isClients);
      if (!isBroadcast && (!isOnState(clause) || isStrict(channel))) return clause;
      return { ...clause, body: [...clause.body, isClients(channel.to) ? isOwner : isOpen] };
    };
    if (keys === null) {
      expansion.change(this.#role, ({ clauses }) => ({ clauses: clauses.map(guarded) }));
    }
    if (strict.length === 0) return;
    const silent = addSilence(expansion, this.#role, this.#handover, this.#closing);
    const sent = role.clauses.map(({ head }) => head.relation);
    for (const channel of strict.filter(({ name }) => sent.includes(name))) {
      if (this.#closing === null || !loops.includes(channel.name)) {
        muteWhile(expansion, this.#role, channel, isOnState, silent);
        continue;
      }
      const options = { isOnState, silent, held: this.#closing.held, isServing: this.isServing };
      this.#outboxes.set(addOutbox(expansion, this.#role, channel, options), channel.name);
    }
  }

  /** Hides the commands of other groups' buckets from the role, and redirects their clients. */
  #addGate(): readonly string[] {
    const expansion = this.#expansion;
    const foreign = this.#handover('foreign');
    const { sampling, sampled } = this.#sampler;
    const gate = { faulty: foreign, error: '' };
    const admitted = gateInputs(expansion, this.#role, namesOf(this.#inputs), gate);
    for (const input of this.#inputs) {
      const { name, columns, from } = input;
      const args = variables(namesOf(columns));
      const arrives = holds(name, args);
      const bucket = this.#bucketOf(input);
      const clauses = [now(this.#handover('routed'), [bucket], [arrives])];
      const key = this.#keyOf(input) ?? [];
      if (key.length > 0) {
        const isDue = holds(sampling, [WILDCARD, WILDCARD]);
        clauses.push(now(sampled, [bucket, call('str', tupleOf(key))], [isDue, arrives]));
      }
      const sender = senderOf(expansion.program, input);
      if (sender !== null && isExternal(expansion.program, from)) {
        clauses.push(...this.#answersTo(input, sender));
      }
      expansion.addClauses(this.#role, clauses, name);
    }
    return admitted;
  }

  #recordGate(admitted: readonly string[]): void {
    const { lo, hi } = this.#options;
    const inputs = this.#inputs.map(({ name, from }, index) => {
      return { channel: name, admitted: at(admitted, index), moved: this.#redirects.get(from) };
    });
    const names = namesOf([...this.#inputs, ...this.#expansion.role(this.#role).relations]);
    const keyedAs = new Map(names.map((name) => [name, this.#keyedAs(name)]));
    this.#expansion.layers.push({ kind: 'gate', lo, hi, inputs, ...this.#sampler, keyedAs });
  }

  /** A client may repeat a strict request only if it gets that very one back, so it waits for each. */
  #answersTo(input: Channel, sender: Expression): readonly Clause[] {
    const { name, columns, from } = input;
    const args = variables(namesOf(columns));
    const foreign = this.#handover('foreign');
    const isRefused = [holds(name, args), holds(foreign, [])];
    if (!isStrict(input) || this.#options.written.log !== undefined) {
      const moved = this.#redirects.get(from) ?? this.#addReply('moved', from, integers('bucket'));
      this.#redirects.set(from, moved);
      return [send(moved, sender, [this.#bucketOf(input)], isRefused)];
    }
    const returned = this.#addReply(`returned_${name}`, from, columns);
    const clauses = [send(returned, sender, args, isRefused)];
    const commands = this.#expansion.program.workload?.commands ?? [];
    const request = this.#expansion.standIns.get(name) ?? name;
    if (commands.some((each) => each.send.relation === request)) {
      this.#answers.set(request, { returned });
      return clauses;
    }
    const taken = this.#addReply(`taken_${name}`, from, []);
    this.#answers.set(request, { returned, taken });
    const fixed = this.#options.template('handover').parameterNames.get('fixedBuckets');
    const isManaged = binary({ kind: 'parameter', name: defined(fixed, 'declared') }, '==', int(0));
    const isTaken = [holds(name, args), lacks(foreign, []), is(isManaged)];
    return [...clauses, send(taken, sender, [], isTaken)];
  }

  #addReply(hint: string, clients: string, columns: readonly Column[]): string {
    const { program } = this.#expansion;
    const name = this.#expansion.claim(hint);
    const channel = unreliable(name, columns, { from: this.#role, to: clients });
    this.#expansion.program = { ...program, channels: [...program.channels, channel] };
    return name;
  }

  /** A delay that is running does not move. It starts again at the target, as after a restart. */
  #ownTables(): readonly Table[] {
    const { state, written } = this.#options;
    const { spent, carried } = this.#expansion;
    const relations = namesOf(this.#expansion.role(this.#role).relations);
    const declared = namesOf(written.relations);
    return relations
      .filter((name) => state.includes(name) || spent.has(name) || this.#outboxes.has(name))
      .map((name) => this.#rowOf(name))
      .filter((row) => this.#keyOf(row) !== undefined)
      .map((row): Table => {
        // Whether the carried facts have a relation of their own depends on the role's other clauses.
        const name = carried.get(row.name) ?? row.name;
        const kind = declared.includes(name) ? 'declared' : 'generated';
        const [delay, channel] = [spent.get(row.name), this.#outboxes.get(row.name)];
        return {
          ...(channel === undefined ? { name, kind } : { name: channel, kind: 'outbox' }),
          ...(delay && declared.includes(delay.relation) && { delay }),
          row: { ...row, bucket: this.#bucketOf(row) },
        };
      });
  }

  /** The names have a character that no relation can have. */
  #sessionTables({ name, replies }: Sessions): readonly Table[] {
    const home = this.#addRelation('home', integers('s', 'b'));
    this.#expansion.change(this.#role, ({ relations }) => ({
      relations: relations.map((each) => (each.name === home ? { ...each, durable: true } : each)),
    }));
    const stored = replies.map((reply) => copyName('stored', reply));
    const relations = { ...shared(name, 'ledger', 'session', ...stored), home };
    return Object.entries(relations).map(([table, relation]) => ({
      name: `#${table}`,
      kind: 'sessions',
      row: this.#rowOf(relation),
    }));
  }

  #addTransfer(own: readonly Row[]): Instance {
    const events = ['copies', 'releases', 'discards', 'takesOver', 'moveEnds'];
    const existing = shared(this.#handover, 'bucket', 'owns', 'receiving', ...events);
    for (const row of own) {
      existing[copyName('live', row)] = row.name;
      const removes = this.#addRelation(`removes_${row.name}`, keyIn(row, row.columns));
      existing[copyName('removes', row)] = removes;
      this.#carryUnless(row, removes);
      for (const port of ['leaving', 'arriving']) {
        const relation = this.#addRelation(`${port}_${row.name}`, row.columns);
        existing[copyName(port, row)] = relation;
        existing[copyName(`${port}Fact`, row)] = relation;
      }
    }
    return this.#instantiate('transfer', {
      existing: { server: this.#role, operator: OPERATOR, ...existing },
      constants: { isIndexed: int(this.#options.keys === null ? 0 : 1) },
      rows: { Row: this.#tables.map(({ row }) => row), Fact: own },
    });
  }

  #moveSessions({ name, replies }: Sessions, tables: readonly Table[]): void {
    const existing: Record<string, string> = {
      server: this.#role,
      ...shared(name, 'fresh', 'forgotten', 'mergesLedger', 'mergesSession'),
      ...shared(this.#handover, 'routed'),
      ...shared(this.#transfer, 'exporting', 'exports'),
    };
    for (const { name: table, row } of tables) {
      const port = table.slice(1);
      existing[port] = row.name;
      existing[`leaving_${port}`] = this.#transfer(copyName('leaving', row));
      existing[`arriving_${port}`] = this.#transfer(copyName('arriving', row));
    }
    const binding = { existing, rows: { Reply: replies } };
    this.#instantiate('moved-sessions', binding);
  }

  /** Ends the facts whose key is in `removes`. An order has a tick of its own, so no other event fires. */
  #carryUnless(row: Row, removes: string): void {
    const expansion = this.#expansion;
    const events = eventRelations(expansion.program, expansion.role(this.#role));
    const carries = (clause: Clause): boolean =>
      clause.kind === 'next' && clause.head.relation === row.name && !isEventClause(clause, events);
    for (const clause of expansion.role(this.#role).clauses.filter(carries)) {
      expansion.trusted('aggregates', () => separateAggregates(expansion, this.#role, clause));
    }
    const guarded = (clause: Clause): Clause => {
      const guard = lacks(removes, keyIn(row, plainArguments(clause.head)));
      return { ...clause, body: [...clause.body, guard], written: 'clause' };
    };
    expansion.change(this.#role, ({ clauses }) => ({
      clauses: clauses.map((each) => (carries(each) ? guarded(each) : each)),
    }));
  }
}

/** Returns the relations that hold only in the tick after an event. */
function echoesOf({ clauses, initial }: Role, events: ReadonlySet<string>): readonly string[] {
  const isEcho = (clause: Clause) => clause.kind === 'next' && isEventClause(clause, events);
  const byHead = groupBy(clauses, ({ head }) => head.relation);
  return [...byHead]
    .filter(([name, some]) => some.every(isEcho) && initial.every((each) => each.relation !== name))
    .map(([name]) => name);
}

function integers(...names: readonly string[]): readonly Column[] {
  return names.map((name) => ({ name, type: INT }));
}
