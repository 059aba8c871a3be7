/** A managed deployment in virtual time, with typed clients and a disk of any size. */

import { groupName } from '../../../../src/service/client/catalog.ts';
import { Client } from '../../../../src/service/client/client.ts';
import { activeGroups } from '../../../../src/service/manage/admin.ts';
import type { Target } from '../../../../src/service/manage/release.ts';
import { VirtualPlatform } from '../../../../src/service/simulate/virtual-platform.ts';
import { type Repeating, repeat } from './programs.ts';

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

  /** Replaces all groups that serve data. */
  async replaceGroups(target: Target): Promise<void> {
    const groups = activeGroups((await this.admin.read()).catalog);
    await this.apply(target, { replace: groups.map(({ id }) => groupName(id)) });
  }

  /** Looks for a move at random intervals of up to `everyMs`, and restarts the controller in four. */
  killControllersInMoves(killFirst: () => void, everyMs: number): Repeating {
    let [kill, killsLeft] = [killFirst, 4];
    return repeat(1, async () => {
      await this.admin.pause(this.prng.below(everyMs));
      if ((await this.admin.read()).move === null || killsLeft-- <= 0) return;
      kill();
      kill = this.startController();
    });
  }

  /** Returns a client with 16 ids from `first` on. */
  async client(first = 0, followsUpgrades = true): Promise<Client> {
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
      followsUpgrades,
    });
    await client.ready();
    return client;
  }

  protected override diskBytes(): number {
    return this.disk;
  }
}
