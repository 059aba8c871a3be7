/**
 * Simulates a plan as `run --folder` deploys it, with its directory and its controller. `apply` replaces
 * every group while clients send the workload, and their history is then checked.
 */

import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { Fact } from '../../engine/exec/value.ts';
import { type ClientMessage, Clients } from '../../engine/sim/clients.ts';
import type { FaultName } from '../../engine/sim/faults.ts';
import { defaultClients } from '../../engine/sim/simulate.ts';
import { retryMsOf, withFewerKeys } from '../../engine/sim/workload.ts';
import type { HistoryCheck } from '../../engine/verify/history/role-history.ts';
import { checkSimulatedHistory } from '../../engine/verify/random/observed-history.ts';
import type { Program } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';
import { groupName } from '../client/catalog.ts';
import { Directory } from '../client/directory.ts';
import { Router } from '../client/router.ts';
import { type Target, withGroups } from '../manage/release.ts';
import { VirtualPlatform } from './virtual-platform.ts';

export interface MoveOptions {
  readonly seed: number;
  readonly faults: readonly FaultName[];
  readonly functions: ExternalFunctions;
  /** False if the program may stop for good when a host does. No host then crashes. */
  readonly survivesCrash: boolean;
  /** Ends the run early. */
  readonly signal?: AbortSignal;
}

export interface MoveSimulation {
  /**
   * `violated`: the history is not linearizable. `failed`: a node or the controller has given up.
   * `stalls`: the change, or a command to a program with one role, never ended. `unanswered`: another
   * command is pending, which is no violation. `unfinished`: a signal ended the run.
   */
  readonly verdict: 'ok' | 'violated' | 'failed' | 'stalls' | 'unanswered' | 'unfinished';
  /** Why the verdict is `violated`, `failed` or `stalls`, and otherwise null. */
  readonly problem: string | null;
  readonly seed: number;
  /** The kinds of fault that the run could inject. */
  readonly faultNames: readonly FaultName[];
  /** The moves that were completed. */
  readonly moves: number;
  readonly faults: number;
  readonly issued: number;
  readonly answered: number;
  readonly simulatedMs: number;
  /** Null if the program has no model for its history. */
  readonly linearizable: HistoryCheck | null;
}

/** With few keys, a later command finds what a move has lost. */
const keysMax = 24;
/** The longest pause of a client between two commands. It keeps the history short. */
const thinkMs = 100;
/** Clients fill the state for this long before the change, and read it for as long afterwards. */
const servingMs = 1500;
const faultsMax = 12;
/** The longest time between two faults. It is short, so that they hit the moves. */
const betweenMs = 150;
/** The longest restart or partition. */
const outageMs = 800;
/** A run that takes longer than this is stuck. */
const runMaxMs = 180_000;
const drainMs = 20_000;

/** `program` is the text of the plan. The result depends only on the arguments. */
export async function simulateMoves(
  program: Program,
  target: Target,
  options: MoveOptions,
): Promise<MoveSimulation> {
  const { seed, functions, signal } = options;
  const platform = new VirtualPlatform(target, seed, functions);
  const { admin, network, reports } = platform;
  const faults = new MoveFaults(platform, options);
  const load = new Load(withFewerKeys(program, keysMax), platform, functions);
  const scenario = async (): Promise<void> => {
    await platform.settled();
    await load.start();
    await admin.pause(servingMs);
    await replaceGroups(platform, target);
    await Promise.all([faults.inject(), platform.settled()]);
    await admin.pause(servingMs);
    await load.drain();
  };
  let outcome: Pick<MoveSimulation, 'verdict' | 'problem'> = { verdict: 'ok', problem: null };
  try {
    const isOver = (): boolean => signal?.aborted === true || network.now > runMaxMs;
    if (!(await platform.runUntil(scenario(), isOver))) {
      const problem = `the buckets did not reach their groups: ${reports.at(-1) ?? 'nothing moved'}`;
      outcome = signal?.aborted
        ? { ...outcome, verdict: 'unfinished' }
        : { verdict: 'stalls', problem };
    }
  } catch (thrown) {
    outcome = { verdict: 'failed', problem: (thrown as Error).message };
  }
  const { issued, answered, history } = load.clients;
  const figures = { restarts: faults.restarts };
  const linearizable = checkSimulatedHistory(program, { history, figures }, functions);
  if (linearizable?.kind === 'violated') {
    outcome = { verdict: 'violated', problem: linearizable.problem };
  } else if (outcome.verdict === 'ok' && answered < issued) {
    outcome = mustAnswer(program)
      ? { verdict: 'stalls', problem: 'a command was retried for long, but never answered' }
      : { verdict: 'unanswered', problem: null };
  }
  const moves = reports.filter((text) => text.startsWith('moved ')).length;
  const counts = { moves, faults: faults.count, issued, answered, simulatedMs: network.now };
  return { ...outcome, seed, faultNames: options.faults, ...counts, linearizable };
}

/** A move may lose messages between roles, and a protocol may block after a loss. */
function mustAnswer(program: Program): boolean {
  const { roles } = program.written ?? program;
  return retryMsOf(program) !== null && roles.filter(({ external }) => !external).length === 1;
}

/** With keys, one more group splits the buckets anew, so that groups merge their sessions too. */
async function replaceGroups(platform: VirtualPlatform, plan: Target): Promise<void> {
  const { catalog } = await platform.admin.read();
  const replace = catalog.groups.map(({ id }) => groupName(id));
  const target = withGroups(plan, plan.release.keys === null ? 1 : plan.groups + 1);
  await platform.submit(target, { replace });
}

/** The clients of the simulator, behind the router that applications use. */
class Load {
  readonly clients: Clients;
  readonly #program: Program;
  readonly #platform: VirtualPlatform;
  readonly #functions: ExternalFunctions;
  #isDraining = false;

  constructor(program: Program, platform: VirtualPlatform, functions: ExternalFunctions) {
    this.#program = program;
    this.#platform = platform;
    this.#functions = functions;
    const options = { clients: defaultClients(program), commands: Infinity };
    this.clients = new Clients(program, options, platform.prng.split());
  }

  async start(): Promise<void> {
    const { clients } = this;
    const [first] = this.#program.workload?.commands ?? [];
    const role = first && channelNamed(this.#program, first.send.relation)?.from;
    if (role === undefined) return;
    const process = this.#platform.network.spawn();
    const { clock, prng } = process;
    const nowUs = (): number => 1000 * clock.now();
    const retryMs = retryMsOf(this.#program);
    const send = (message: ClientMessage | null): void => {
      if (message === null) return;
      const { client, command, channel, destination, fact } = message;
      router.sendTo(destination, { name: channel }, fact, { client, only: null });
      if (retryMs !== null)
        clock.after(retryMs, () => send(clients.retry(client, command, nowUs())));
    };
    const issueSoon = (client: number): void => {
      clock.after(prng.below(thinkMs), () => {
        if (!this.#isDraining) send(clients.issue(client, nowUs()));
      });
    };
    const count = defaultClients(this.#program);
    const router: Router = new Router({
      directory: new Directory(process, () => this.#platform.directories),
      range: { role, first: 0, count },
      functions: this.#functions,
      onAnswer: (client: number, channel: string, fact: Fact) => {
        if (clients.receive(client, channel, fact, nowUs())) issueSoon(client);
      },
      onChange: () => undefined,
    });
    while (!router.isReady) await this.#platform.admin.pause(thinkMs);
    for (let client = 0; client < count; client++) issueSoon(client);
  }

  async drain(): Promise<void> {
    const { admin } = this.#platform;
    this.#isDraining = true;
    const deadline = admin.now() + drainMs;
    while (this.clients.unanswered().length > 0 && admin.now() < deadline)
      await admin.pause(thinkMs);
  }
}

/** Connections deliver in order, so faults of single messages appear as broken connections. */
class MoveFaults {
  count = 0;
  /** How often a host has lost its volatile state. */
  restarts = 0;
  readonly #platform: VirtualPlatform;
  #names: readonly FaultName[];
  #killController: () => void;

  /** Starts the first controller. */
  constructor(platform: VirtualPlatform, { faults, survivesCrash }: MoveOptions) {
    this.#platform = platform;
    this.#names = faults.filter((name) => name !== 'crash' || survivesCrash);
    this.#killController = platform.startController();
  }

  async inject(): Promise<void> {
    while (this.count < faultsMax && this.#names.length > 0) {
      await this.#pause(betweenMs);
      this.count += 1;
      await this.#injectOne(this.#platform.prng.pick(this.#names));
    }
  }

  async #injectOne(name: FaultName): Promise<void> {
    const platform = this.#platform;
    const { prng, network } = platform;
    const running = platform.nodes.filter((node) => node.running !== null);
    const { host } = prng.pick(running);
    const victims = running.filter((node) => node.host === host);
    if (name === 'crash') {
      // A second crash could exceed what a group tolerates.
      this.#names = this.#names.filter((each) => each !== name);
      for (const node of victims) platform.kill(node);
    } else if (name === 'restart' || name === 'part-restart') {
      const restartsController = prng.below(2) === 0;
      if (restartsController) this.#killController();
      for (const node of victims) platform.kill(node);
      this.restarts += 1;
      await this.#pause(outageMs);
      for (const node of victims) node.start();
      if (restartsController) this.#killController = platform.startController();
    } else if (name === 'partition' || name === 'one-way') {
      network.isolate(host);
      await this.#pause(outageMs);
      network.isolate(null);
    } else network.breakConnection();
  }

  #pause(maxMs: number): Promise<void> {
    return this.#platform.admin.pause(this.#platform.prng.below(maxMs));
  }
}
