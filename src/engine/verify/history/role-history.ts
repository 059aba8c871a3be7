/**
 * Checks a client history for linearizability with a sequential role as the model. The engine
 * executes the role as it was written, so nothing of the expansion or of a plan is trusted.
 */

import { at, defined } from '../../../base/assert.ts';
import { groupBy, sum } from '../../../base/collections.ts';
import { grouped } from '../../../base/counted.ts';
import { sortedBy } from '../../../base/order.ts';
import { compileRole, defaultCompileOptions } from '../../exec/compile.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { initialState, machineOf } from '../../exec/node.ts';
import type { NodeCode } from '../../exec/node-code.ts';
import type { NodeInput, NodeState, Outgoing } from '../../exec/node-state.ts';
import { SettlingWatch } from '../../exec/settling.ts';
import { memberCount } from '../../exec/topology.ts';
import { equalValues, type Fact, keyOfFact, type Value } from '../../exec/value.ts';
import { printMessage } from '../../sim/trace.ts';
import { defaultLinearizabilityLimits } from './linearizability.ts';
import type { RoleModel } from './role-model.ts';
import { failingGroup, type Interval, linearize, type Move, type Replay } from './search.ts';

export interface Message {
  readonly channel: string;
  readonly fact: Fact;
}

/** A command, from its first attempt to its first reply. One that expired counts as unanswered. */
export interface Call extends Interval {
  readonly client: number;
  readonly request: Message;
  /** Null exactly if `returned` is. */
  readonly reply: Message | 'fault' | null;
}

export type HistoryCheck =
  | { readonly kind: 'linearizable'; readonly keys: number; readonly operations: number }
  /** `unchecked` means that the program has no model for this history. */
  | { readonly kind: 'unknown' | 'unchecked'; readonly problem: string }
  /** `answer` is the position in the history of the answer that cannot be ordered. */
  | { readonly kind: 'violated'; readonly problem: string; readonly answer: number | null };

/**
 * Checks calls, given in invocation order, to a role that started in its initial state. `executed`
 * has request ids in the order of the log. That order is tried first, and is checked like any other.
 */
export function checkCalls(
  model: RoleModel,
  calls: readonly Call[],
  functions: ExternalFunctions,
  executed: readonly Value[] = [],
): HistoryCheck {
  const { program, role } = model;
  const workMax = defaultLinearizabilityLimits.workMax + workPerCall * calls.length;
  const clients = calls.reduce((count, { client }) => Math.max(count, client + 1), 1);
  const members = (name: string): number => memberCount(program, name, clients);
  const code = compileRole(program, role, { ...defaultCompileOptions, functions, members });
  const groups = [...groupBy(calls, ({ request }) => model.keyOf(request.channel, request.fact))];
  const ranks = new Map(executed.map((id, rank) => [id, rank]));
  const rankOf = ({ request }: Call): number => ranks.get(request.fact[1] ?? '') ?? -1;
  const unexplained = groups.filter(([, group]) => {
    const writes = group.filter((call) => !onlyReads(model, call) && rankOf(call) >= 0);
    if (writes.length === 0) return true;
    const witness = sortedBy(writes, rankOf);
    const replay = new RoleReplay(model, code, group, { guesses: false, witness });
    return linearize(replay, witnessWorkFactor * workMax).outcome !== 'linearizable';
  });
  const failed = failingGroup(unexplained, workMax, ([, group], budget) => {
    const guess = linearize(new RoleReplay(model, code, group, { guesses: true }), budget);
    if (typeof guess.outcome === 'string') return guess;
    const replay = new RoleReplay(model, code, group, { guesses: false });
    const found = linearize(replay, budget - guess.work);
    return { ...found, work: guess.work + found.work };
  });
  if (failed === null)
    return { kind: 'linearizable', keys: groups.length, operations: calls.length };
  const { outcome, group } = failed;
  const subject = group[0] === '' ? 'the commands' : `the commands on key ${group[0]}`;
  if (outcome === 'unknown') {
    return { kind: 'unknown', problem: `${subject} are not decided in ${grouped(workMax)} steps` };
  }
  const writes = outcome.ordered.filter(({ request }) => !model.reads.has(request.channel));
  const last = writes.slice(-writesShown).map((each) => callText(model, each));
  const place = last.length === 0 ? 'in the initial state' : `after ${last.join(', then ')}`;
  const stuck = callText(model, outcome.stuck);
  const problem = `no order of ${subject} makes ${role.name} answer ${stuck}; the longest ends ${place}`;
  return { kind: 'violated', problem, answer: outcome.stuck.returned };
}

function onlyReads({ reads }: RoleModel, { request, reply }: Call): boolean {
  return reply === 'fault' || reads.has(request.channel);
}

/** Guesses the write that each read saw: the only one that sent a string of the read's reply. */
function sourcesOfReads({ reads }: RoleModel, calls: readonly Call[]): ReadonlyMap<Call, Call> {
  const writers = new Map<Value, Call | null>();
  for (const call of calls.filter(({ request }) => !reads.has(request.channel))) {
    const strings = call.request.fact.filter((value) => typeof value === 'string');
    for (const value of strings) writers.set(value, writers.has(value) ? null : call);
  }
  const sources = new Map<Call, Call>();
  for (const call of calls.filter(({ request }) => reads.has(request.channel))) {
    const values = call.reply === 'fault' ? [] : (call.reply?.fact ?? []);
    const [source] = values.flatMap((value) => writers.get(value) ?? []);
    if (source !== undefined) sources.set(call, source);
  }
  return sources;
}

/** The number of writes that a violation shows before the command that cannot follow them. */
const writesShown = 3;

function callText({ program }: RoleModel, { request, reply }: Call): string {
  const print = ({ channel, fact }: Message): string => printMessage(program, channel, fact);
  if (reply === null) return `${print(request)} with no reply`;
  return `${print(request)} with ${reply === 'fault' ? 'a fault' : print(reply)}`;
}

/** Running the role once takes about as long as this many steps of a register, plus one per fact. */
const workPerRun = 50;

/** The trail keeps a copy of each changed relation, so this also bounds the search's memory. */
const workPerCopiedFact = 16;

/** The work that each call adds to the limit. */
const workPerCall = 10 * workPerRun;

/** A witness needs no trail, so it may take this many times the work of a search. */
const witnessWorkFactor = 40;

interface Configuration {
  readonly state: NodeState;
  /** The calls that the role has taken but not answered yet, as a lock does while it is held. */
  readonly waiting: readonly Call[];
  /** The latest write, and the number of reads with that source that have yet to follow it. */
  readonly write: Call | null;
  readonly readsLeft: number;
  /** The results that the role gave in this state, by the arguments of the request. */
  readonly results: Map<string, string>;
}

/**
 * Replays calls on the role. With `guesses`, it rejects a call without running it if a write would
 * come between a read and its source, or if the same arguments just had another result. That finds
 * the order of thousands of concurrent calls, but a failure to find one then shows nothing.
 * The same holds with a `witness`, which is the only order of the writes that it accepts.
 */
class RoleReplay implements Replay<Call> {
  readonly moves: readonly Move<Call>[];
  work = 0;
  readonly #model: RoleModel;
  readonly #code: NodeCode;
  readonly #sources: ReadonlyMap<Call, Call>;
  readonly #readers: ReadonlyMap<Call, readonly unknown[]>;
  /** The configuration at the start, and after each call that is applied. */
  readonly #trail: Configuration[];
  /** The writes of the witness that are not applied yet, the next one last. */
  readonly #witness: Call[] | undefined;

  constructor(
    model: RoleModel,
    code: NodeCode,
    calls: readonly Call[],
    { guesses, witness }: { readonly guesses: boolean; readonly witness?: readonly Call[] },
  ) {
    this.#model = model;
    this.#code = code;
    this.#witness = witness?.toReversed();
    this.#sources = guesses ? sourcesOfReads(model, calls) : new Map();
    this.#readers = groupBy(this.#sources.values(), (source) => source);
    const fresh = initialState(code, 0);
    const state = this.#run(fresh, [])?.state ?? fresh;
    this.#trail = [{ state, waiting: [], write: null, readsLeft: 0, results: new Map() }];
    const undo = (): void => {
      // A witness leaves no other choice, so the search ends.
      if (witness) this.work = Number.POSITIVE_INFINITY;
      else this.#trail.pop();
    };
    this.moves = calls.map((call) => {
      const isReadOnly = onlyReads(model, call);
      const { request, reply } = call;
      const args = `${request.channel} ${keyOfFact(request.fact.slice(2))}`;
      const result = reply === null || reply === 'fault' ? null : this.#columns(reply, 'result');
      const apply = (): boolean => {
        const known = this.#current.results.get(args) ?? result;
        if (guesses && result !== null && known !== result) return false;
        if (this.#witness && !isReadOnly && this.#witness.at(-1) !== call) return false;
        const next = this.#after(call, isReadOnly, args);
        if (next === null) return false;
        if (witness) this.#trail.pop();
        if (!isReadOnly) this.#witness?.pop();
        this.#trail.push(next);
        return true;
      };
      // The role may keep the client and the request id, so no two calls have the same effect.
      return { operation: call, isReadOnly, effect: String(call.invoked), apply, undo };
    });
  }

  get owesResponse(): boolean {
    return this.#current.waiting.length > 0;
  }

  /** The state is settled, so its disk, and what its send clauses hold, follow from these sets. */
  encode(): string {
    if (this.#witness) return String(this.#witness.length);
    const { state, waiting } = this.#current;
    const sets = [...state.carried, ...state.disk].map((facts) => facts.text());
    return [...sets, ...waiting.map(({ invoked }) => invoked)].join('|');
  }

  get #current(): Configuration {
    return at(this.#trail, this.#trail.length - 1);
  }

  /** Returns the configuration after a call, or null if the history contradicts it. */
  #after(call: Call, isReadOnly: boolean, args: string): Configuration | null {
    const before = this.#current;
    const source = this.#sources.get(call);
    if (source !== undefined && source !== before.write) return null;
    if (!isReadOnly && before.readsLeft > 0) return null;
    if (before.waiting.some(({ returned }) => (returned ?? 0) < call.invoked)) return null;
    const ran = this.#run(before.state, [{ kind: 'message', ...call.request }]);
    if (call.reply === 'fault') return ran === null ? before : null;
    if (ran === null) return null;
    const waiting: Call[] = [];
    for (const each of [...before.waiting, call]) {
      if (each.reply === null || each.reply === 'fault') continue;
      const { fact } = each.reply;
      const answers = this.#answersIn(ran.sent, each.client, each.reply);
      if (answers.length === 0) waiting.push(each);
      else if (!answers.some((answer) => equalValues(answer.fact, fact))) {
        if (each === call) before.results.set(args, this.#columns(at(answers, 0), 'result'));
        return null;
      }
    }
    const readsLeft = this.#readers.get(call)?.length ?? 0;
    if (!isReadOnly)
      return { state: ran.state, waiting, write: call, readsLeft, results: new Map() };
    if (waiting.includes(call)) return null;
    return { ...before, waiting, readsLeft: before.readsLeft - (source === undefined ? 0 : 1) };
  }

  /** Returns the messages that the client would take for an answer in place of `reply`. */
  #answersIn(sent: readonly Outgoing[], client: number, reply: Message): readonly Outgoing[] {
    const awaited = this.#columns(reply, 'awaited');
    return sent
      .filter(({ channel, destination }) => channel === reply.channel && destination === client)
      .filter((each) => this.#columns(each, 'awaited') === awaited);
  }

  /** Returns a key of the columns by which the client recognizes a reply, or of the others. */
  #columns({ channel, fact }: Message, which: 'awaited' | 'result'): string {
    const commands = this.#model.program.workload?.commands ?? [];
    const awaiting = commands.find(({ until }) => until.relation === channel);
    const { args } = defined(awaiting, 'the workload awaits the reply').until;
    const kindOf = (column: number) => (args[column]?.kind === 'wildcard' ? 'result' : 'awaited');
    return keyOfFact(fact.filter((_, column) => kindOf(column) === which));
  }

  /** Gives the role one tick with the input, and lets it settle. Returns null if it faults. */
  #run(from: NodeState, inbox: readonly NodeInput[]) {
    this.work += workPerRun + sum(from.carried.map(({ size }) => size));
    const machine = machineOf(this.#code, 0);
    if (!machine.isAt(from)) machine.load(from);
    const watch = new SettlingWatch(machine);
    const sent: Outgoing[] = [];
    for (let ticks = 0; ticks === 0 || !machine.settled; ticks++) {
      if (ticks > 0 && watch.faultAfter(ticks) !== null) return null;
      const result = machine.tick(ticks === 0 ? inbox : []);
      if (result.kind === 'fault') return null;
      sent.push(...result.outbox);
      this.work++;
    }
    const state = machine.save();
    const copied = state.carried.filter((facts, slot) => facts !== from.carried[slot]);
    this.work += workPerCopiedFact * sum(copied.map(({ size }) => size));
    return { state, sent };
  }
}
