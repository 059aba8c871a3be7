/**
 * The Paxos proposer. As leader, it assigns slots to commands, counts votes, and sends decisions to
 * the replicas.
 */
import type { Fact } from '../../src/engine/exec/value.ts';
import type { Effects } from './effects.ts';
import { Election } from './election.ts';
import { as, type Command, type Group } from './messages.ts';
import type { Role } from './role.ts';

/** The state of a slot that has not been trimmed yet. */
interface Instance {
  readonly command: Command;
  /** A bit set of the acceptors that voted for it in the current ballot. */
  voters: number;
  votes: number;
  isDecided: boolean;
  /** Whether it already existed at the last `resend` timer. */
  isOld: boolean;
}

export class Proposer implements Role {
  readonly #me: number;
  readonly #group: Group;
  readonly #effects: Effects;
  readonly #election: Election;
  #isLeading = false;
  #nextSlot = 0;
  readonly #instances = new Map<number, Instance>();
  /** The watermark from the replicas. No slot below it is kept. */
  #trimmed = 0;

  constructor(
    me: number,
    group: Group,
    effects: Effects,
    recovered: readonly (readonly Fact[])[] | null,
  ) {
    this.#me = me;
    this.#group = group;
    this.#effects = effects;
    this.#election = new Election(me, group, effects, recovered);
  }

  onMessage(channel: string, fact: Fact): void {
    switch (channel) {
      case 'p2b':
        this.#onP2b(fact);
        break;
      case 'put':
        this.#onCommand(as('put', fact));
        break;
      case 'get': {
        const [client, id, key] = as('get', fact);
        this.#onCommand([client, id, key, '']);
        break;
      }
      case 'relayed':
        if (this.#isLeading) this.#propose(as('relayed', fact)[0]);
        break;
      case 'trim':
        this.#onTrim(...as('trim', fact));
        break;
      case 'missing':
        this.#onMissing(...as('missing', fact));
        break;
      case 'heartbeat':
        this.#election.onHeartbeat(...as('heartbeat', fact));
        this.#stepDown();
        break;
      case 'p1b':
        this.#election.onP1b(as('p1b', fact));
        this.#stepDown();
        this.#takeOver();
        break;
      case 'p1bLog':
        this.#election.onP1bLog(as('p1bLog', fact));
        this.#takeOver();
        break;
    }
  }

  onTimer(timer: string): void {
    switch (timer) {
      case 'check':
        this.#election.onCheck(this.#isLeading);
        break;
      case 'beat':
        if (this.#isLeading) this.#election.onBeat();
        break;
      case 'resend':
        if (this.#isLeading) this.#onResend();
        break;
    }
  }

  endBatch(): void {}

  onDisk(): readonly (readonly Fact[])[] {
    return this.#election.onDisk();
  }

  #onCommand(command: Command): void {
    if (this.#isLeading) this.#propose(command);
    else {
      const leader = this.#election.highest?.proposer;
      if (leader !== undefined && leader !== this.#me) {
        this.#effects.send('relayed', leader, [command]);
      }
    }
  }

  #propose(command: Command): void {
    this.#proposeAt(this.#nextSlot, command);
    this.#nextSlot += 1;
  }

  #proposeAt(slot: number, command: Command): void {
    const instance = { command, voters: 0, votes: 0, isDecided: false, isOld: false };
    this.#instances.set(slot, instance);
    this.#sendP2a(slot, command);
  }

  #sendP2a(slot: number, command: Command): void {
    const fact = [this.#me, command, slot, this.#election.number];
    for (let a = 0; a < this.#group.acceptors; a++) this.#effects.send('p2a', a, fact);
  }

  #onP2b(fact: Fact): void {
    const [acceptor, , slot, proposer, number, topProposer, topNumber] = as('p2b', fact);
    if (topNumber !== number || topProposer !== proposer) {
      this.#election.see(topNumber, topProposer);
      this.#stepDown();
      return;
    }
    if (!this.#isLeading || number !== this.#election.number) return;
    const instance = this.#instances.get(slot);
    const bit = 1 << acceptor;
    if (instance === undefined || instance.isDecided || (instance.voters & bit) !== 0) return;
    instance.voters |= bit;
    instance.votes += 1;
    if (instance.votes <= this.#group.f) return;
    instance.isDecided = true;
    this.#sendOut(slot, instance.command);
  }

  #sendOut(slot: number, command: Command): void {
    const fact = [command, slot];
    for (let r = 0; r < this.#group.replicas; r++) this.#effects.send('out', r, fact);
  }

  #onTrim(slot: number): void {
    for (; this.#trimmed < slot; this.#trimmed++) this.#instances.delete(this.#trimmed);
  }

  #onMissing(replica: number, slot: number): void {
    const instance = this.#instances.get(slot);
    if (instance?.isDecided === true) this.#effects.send('out', replica, [instance.command, slot]);
    if (slot < this.#trimmed) this.#effects.send('gone', replica, [this.#trimmed]);
  }

  /** Resends the proposal or decision of each slot that is older than one timer period. */
  #onResend(): void {
    for (const [slot, instance] of this.#instances) {
      if (slot < this.#trimmed) continue;
      if (instance.isOld && instance.isDecided) this.#sendOut(slot, instance.command);
      else if (instance.isOld) this.#sendP2a(slot, instance.command);
      instance.isOld = true;
    }
  }

  /**
   * Steps down if another proposer has a higher ballot. Decisions are kept for lagging replicas.
   */
  #stepDown(): void {
    if (!this.#isLeading || !this.#election.isBeaten) return;
    this.#isLeading = false;
    for (const [slot, { isDecided }] of this.#instances) {
      if (!isDecided) this.#instances.delete(slot);
    }
  }

  /**
   * Becomes leader once a quorum of logs has arrived, and proposes again all that may have been
   * chosen.
   */
  #takeOver(): void {
    if (this.#isLeading) return;
    const log = this.#election.reconciled();
    if (log === null) return;
    this.#isLeading = true;
    for (const [at, command] of log.commands.entries()) {
      this.#proposeAt(log.base + at, command);
    }
    this.#nextSlot = log.base + log.commands.length;
  }
}
