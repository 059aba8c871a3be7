/** The operator's side of `std/handover.ir`, `std/transfer.ir` and `std/inspection.ir`. */

import { at, defined } from '../../base/assert.ts';
import { groupBy, sum } from '../../base/collections.ts';
import type { Fact, Value } from '../../engine/exec/value.ts';
import { bucketCount, gateStates, type MovableRole } from '../../language/ir/buckets.ts';
import { groupName, type Move } from '../client/catalog.ts';
import { ClientError } from '../client/errors.ts';
import type { GroupClient, Question } from '../client/group-link.ts';

/** The variants of `Phase`, in their order. */
const phases = ['cancelled', 'copying', 'released', 'dropped', 'receiving', 'adopted'] as const;
export type Phase = (typeof phases)[number];

/** A fact, with the name of its table. */
export type Row = readonly [table: string, fact: Fact];

export interface Snapshot {
  readonly rows: readonly Row[];
  readonly buckets: readonly number[];
}

export interface Inspection {
  /** The number of commands that the replica has executed. */
  readonly position?: number;
  /** The size of its last checkpoint. */
  readonly facts?: number;
  /** The request ids below this are handed out. */
  readonly issued?: number;
  readonly fenced?: 1;
  readonly samples: readonly (readonly [position: number, bucket: number, key: string])[];
}

/** An order can take as long as a scan of its buckets, or as an election. */
const orderMs = 20_000;
const readMs = 8000;
const inspectionMs = 1500;

/** Commands of clients wait behind a page, so pages are small. `std/transfer.ir` relies on the first limit. */
const pageRowsMax = 1000;
const pageCharactersMax = 1 << 19;
const snapshotRows = 30_000;
const firstRowsMax = 200;

/** Operates on one role of one group. Its promises reject with `ClientError`. */
export class GroupOperator {
  readonly role: MovableRole;
  readonly #client: GroupClient;
  #nextPage = 0;

  constructor(client: GroupClient, role: MovableRole) {
    this.#client = client;
    this.role = role;
  }

  /** Resolves with the group's latest move afterwards. An adoption leaves the tables `kept` alone. */
  async order(
    phase: Phase,
    { epoch, ...range }: Omit<Move, 'source' | 'target'>,
    kept: readonly string[] = [],
    timeoutMs?: number,
  ): Promise<{ readonly epoch: number; readonly phase: Phase }> {
    const numbers = kept.map((name) => this.role.tables.findIndex((each) => each.name === name));
    const columns = [phases.indexOf(phase), epoch, ...this.#ordered(range.lo, range.hi), numbers];
    const [latest, reached] = await this.#command(this.role.channels.order, columns, timeoutMs);
    return { epoch: latest as number, phase: at(phases, reached as number) };
  }

  /** Like `order`, and rejects unless the group has obeyed. */
  async enter(...[phase, move, kept]: Parameters<GroupOperator['order']>): Promise<void> {
    const reached = await this.order(phase, move, kept);
    if (reached.epoch === move.epoch && reached.phase === phase) return;
    throw this.#failure(`has left the move ${move.epoch}, which another controller has ended`);
  }

  /** Closes the role to the inputs from outside its group, or opens it. No move closes it twice. */
  async turn(epoch: number, state: (typeof gateStates)[number]): Promise<void> {
    const { turn } = this.role.channels;
    if (turn === undefined) return;
    await this.#command(turn, [gateStates.length * epoch + gateStates.indexOf(state)]);
  }

  /** Resolves once the strict messages that the role has sent, and all that they cause, are finished. */
  async drain(timeoutMs: number): Promise<void> {
    const { drain } = this.role.channels;
    if (drain !== undefined) await this.#command(drain, [], timeoutMs);
  }

  /** Resolves once the log has ordered an entry that changes nothing. */
  latestMove(timeoutMs?: number): ReturnType<GroupOperator['order']> {
    return this.order('cancelled', { epoch: 0, lo: 0, hi: 0 }, [], timeoutMs);
  }

  hasQuorum(timeoutMs?: number): Promise<boolean> {
    return this.latestMove(timeoutMs).then(
      () => true,
      () => false,
    );
  }

  /**
   * Reads all buckets that the group serves. A snapshot pauses the group, so a large state is read in
   * several. A concurrent call can make this one fail, or return other buckets.
   */
  async *capture(): AsyncIterable<Snapshot> {
    const { lo, hi, isKeyed, channels } = this.role;
    const request = async (...columns: Fact) =>
      (await this.#command(channels.capture, columns))[0] as number;
    const facts = Math.max(1, ...(await this.inspect()).map((each) => each?.facts ?? 0));
    const width = Math.ceil((hi - lo) / (isKeyed ? Math.ceil(facts / snapshotRows) : 1));
    let latest = await request(0, 0, 0);
    for (let first = lo; first < hi; first += width) {
      latest = await request(latest + 1, ...this.#ordered(first, first + width));
      yield await this.read(-latest);
    }
    await request(latest + 1, 0, 0);
  }

  /** Reads a snapshot from the first replica that has it. */
  async read(snapshot: number): Promise<Snapshot> {
    const { askPages, readPages } = this.role.channels;
    const offers = this.#members(askPages).map(async (member) => {
      const [pages, buckets] = await this.#ask(askPages, [snapshot], {
        timeoutMs: readMs,
        member,
      });
      return {
        member,
        pages: pages as readonly (readonly number[])[],
        buckets: buckets as number[],
      };
    });
    const { member, pages, buckets } = await Promise.any(offers).catch(() => {
      throw this.#failure('has lost its snapshot');
    });
    const tables = new Map(this.role.tables.map(({ row, name }) => [row, name]));
    const rows: Row[] = [];
    const unread = [...groupBy(pages, (entry) => at(entry, 0))];
    // The first rows show how many of them fit into one reply.
    let rowsMax = firstRowsMax;
    while (unread.length > 0) {
      const some: number[] = [];
      let missing = 0;
      while (missing < rowsMax && unread.length > 0) {
        const [page, entries] = defined(unread.pop(), 'a page is left');
        some.push(page);
        missing += sum(entries.map((entry) => at(entry, 2)));
      }
      const isComplete = (channel: string, fact: Fact): boolean => {
        rows.push([defined(tables.get(channel), 'a row has a table'), fact]);
        return --missing === 0;
      };
      await this.#ask(readPages, [snapshot, some], {
        timeoutMs: readMs,
        member,
        isComplete,
        suspicion: 'a fact may be too large to send; see its log',
      });
      const latest = rows.slice(-firstRowsMax);
      rowsMax = Math.min(
        4 * pageRowsMax,
        (4 * pageCharactersMax * latest.length) / JSON.stringify(latest).length,
      );
    }
    return { rows, buckets };
  }

  /** Resolves once the log of a receiving group has all these distinct rows. */
  async stage(epoch: number, rows: readonly Row[], isRemoval = false): Promise<void> {
    const byTable = groupBy(rows, ([table]) => table);
    const staged = Array.from(byTable, async ([name, some]) => {
      const table = this.role.tables.find((each) => each.name === name);
      for (const page of pagesOf(some)) {
        const columns = [epoch, this.#nextPage++, isRemoval, page];
        const [isTaken] = await this.#command(defined(table, 'the target has it').stage, columns);
        if (!isTaken) throw this.#failure(`does not take the rows of the move ${epoch}`);
      }
    });
    await Promise.all(staged);
  }

  /** By replica. It has null for one that does not answer. */
  async inspect(): Promise<readonly (Inspection | null)[]> {
    const replies = await this.#askEach(this.role.channels.inspect);
    return replies.map(
      (reply) => reply && { ...Object.fromEntries(reply[0] as Fact[]), samples: reply[1] },
    );
  }

  /** Returns the node that most members take for the leader, or null if they know none. */
  async leader(): Promise<string | null> {
    const { askLeader } = this.role.channels;
    const hints = (await this.#askEach(askLeader)).map((reply) => (reply?.[0] ?? -1) as number);
    const camps = [
      ...groupBy(
        hints.filter((hint) => hint !== -1),
        (hint) => hint,
      ).values(),
    ];
    const [member = -1] = camps.sort((a, b) => b.length - a.length)[0] ?? [];
    const { requests } = this.#client.link.contact.interface.service;
    return requests.find(({ name }) => name === askLeader)?.receivers[member]?.[0] ?? null;
  }

  /** Passes through the log, if the role has one. */
  #command(channel: string, columns: Fact, timeoutMs = orderMs): Promise<Fact> {
    return this.#ask(channel, columns, { timeoutMs, member: this.role.member });
  }

  #ask(channel: string, columns: Fact, question: Question): Promise<Fact> {
    return this.#client.ask(channel, columns, { ...question, part: this.role.partition?.index });
  }

  /** No clause knows the number of its partition, so a partition moves with all buckets of its role. */
  #ordered(lo: number, hi: number): readonly [lo: number, hi: number] {
    return this.role.partition === undefined ? [lo, hi] : [0, bucketCount];
  }

  #askEach(channel: string): Promise<readonly (Fact | null)[]> {
    const ask = (member: number) =>
      this.#ask(channel, [], { timeoutMs: inspectionMs, member }).catch(() => null);
    return Promise.all(this.#members(channel).map(ask));
  }

  #members(channel: string): readonly number[] {
    const { member } = this.role;
    return member === undefined ? [...this.#client.channel(channel).nodes.keys()] : [member];
  }

  #failure(what: string): ClientError {
    return new ClientError('unavailable', `${groupName(this.#client.link.contact.id)} ${what}`);
  }
}

/** A page lists each fact as a tuple. The language has none of fewer than two items. */
function* pagesOf(rows: readonly Row[]): Iterable<readonly Value[]> {
  let page: Value[] = [];
  let characters = 0;
  for (const [, fact] of rows) {
    page.push(fact.length >= 2 ? fact : (fact[0] ?? 0));
    characters += JSON.stringify(fact).length;
    if (page.length < pageRowsMax && characters < pageCharactersMax) continue;
    yield page;
    page = [];
    characters = 0;
  }
  if (page.length > 0) yield page;
}
