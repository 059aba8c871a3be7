/** A managed deployment in virtual time, with typed clients and a disk of any size. */

import { Client } from '../../../../src/service/client/client.ts';
import { VirtualPlatform } from '../../../../src/service/simulate/virtual-platform.ts';

/** A scenario that takes longer than this in virtual time is stuck. */
const scenarioMs = 200_000;

export class MemoryDeployment extends VirtualPlatform {
  /** The bytes that a disk claims to have. */
  disk: number = super.diskBytes();
  #serial = 0;

  /** Lets virtual time pass until the scenario ends. It starts once all buckets are served. */
  async play(scenario: (killController: () => void) => Promise<void>): Promise<void> {
    const kill = this.startController();
    const played = this.settled().then(() => scenario(kill));
    if (!(await this.runUntil(played, () => this.network.now >= scenarioMs)))
      throw new Error(`the scenario is stuck after: ${this.reports.slice(-5).join('; ')}`);
  }

  /** Returns a client that follows upgrades, with 16 ids from `first` on. */
  async client(first = 0): Promise<Client> {
    const process = this.network.spawn();
    const environment = {
      ...process,
      ranges: [{ role: 'client', first, count: 16 }],
      addressOf: () => null,
      readContacts: () => this.directories,
      wallMs: process.clock.now,
      nextId: () => ++this.#serial,
      seed: this.prng.below(2 ** 32),
    };
    const client = new Client(this.first.release.service, environment, {
      timeoutMs: 120_000,
      followsUpgrades: true,
    });
    await client.ready();
    return client;
  }

  protected override diskBytes(): number {
    return this.disk;
  }
}
