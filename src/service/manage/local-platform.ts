/**
 * Runs the groups of a managed deployment on this machine, each under a supervisor.
 *
 * `groups/gN` has the layout of a fixed deployment, and the group's release in `group.json`. All groups
 * share `credentials/`. `peers.json` tells clients where the directory is.
 */

import { randomInt } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bucketCount } from '../../language/ir/buckets.ts';
import { type Contact, DIRECTORY_SCHEMA, type GroupAddress, groupName } from '../client/catalog.ts';
import type { Authority } from '../runtime/authority.ts';
import { makeFolder } from '../runtime/make-folder.ts';
import type { DeploymentOptions } from '../runtime/supervisor/deployment-options.ts';
import { Supervisor } from '../runtime/supervisor/supervisor.ts';
import { FIRST_GROUP, type Platform } from './controller.ts';
import { interfaceOf, programOf, type Release } from './release.ts';

interface GroupRecord {
  readonly identity: number;
  readonly release: Release;
}

export class LocalPlatform implements Platform {
  /** By the number of the group. */
  readonly supervisors: Map<number, Supervisor> = new Map();
  /** The groups of the directory, as last published. */
  directories: readonly Contact[] = [];
  /** Without one, the deployment is insecure. */
  authority: Authority | null = null;
  readonly #options: DeploymentOptions;
  readonly #published = new Map<string, string>();
  #portsUsed = 0;
  #isStopping = false;

  constructor(options: DeploymentOptions) {
    this.#options = options;
    makeFolder(this.#pathOf('logs'), 0o700);
    makeFolder(this.#pathOf('groups'), 0o700);
  }

  async open(directory: Release): Promise<readonly Contact[]> {
    const known = this.#groupsOnDisk().flatMap((id) => {
      const release = this.#recordOf(id)?.release;
      return release?.roles[0]?.lo === bucketCount ? [{ id, release }] : [];
    });
    if (known.length === 0 && this.#groupsOnDisk().some((id) => id !== FIRST_GROUP)) {
      throw new Error(
        `${this.#pathOf('groups')} has lost its directory. Restore a backup into a new folder`,
      );
    }
    const started = (known.length > 0 ? known : [{ id: FIRST_GROUP, release: directory }]).map(
      async ({ id, release }) => {
        return { id, ...(await this.start(id, release)), interface: interfaceOf(release) };
      },
    );
    this.#publishDirectories(await Promise.all(started));
    return this.directories;
  }

  async start(id: number, release: Release): Promise<GroupAddress> {
    const { plan, peers } = this.supervisors.get(id) ?? (await this.#launch(id, release));
    return { plan, peers };
  }

  async remove(isGone: (id: number) => boolean): Promise<void> {
    const removed = this.#groupsOnDisk()
      .filter(isGone)
      .map(async (id) => {
        await this.supervisors.get(id)?.stop();
        this.supervisors.delete(id);
        rmSync(this.#recordFile(id), { force: true });
        rmSync(this.#pathOf('groups', groupName(id)), { recursive: true, force: true });
      });
    await Promise.all(removed);
  }

  async publish(directories: readonly Contact[], revoked: readonly string[]): Promise<void> {
    this.#publishDirectories(directories);
    this.#write(this.#pathOf('revoked'), revoked.join('\n'));
  }

  /** Resolves with the names of the nodes that had to be killed. */
  async stop(): Promise<readonly string[]> {
    this.#isStopping = true;
    return (await Promise.all(Array.from(this.supervisors.values(), (each) => each.stop()))).flat();
  }

  async #launch(id: number, release: Release): Promise<Supervisor> {
    if (this.#isStopping) throw new Error('the deployment is stopping');
    const { portBase, onEvent, seed } = this.#options;
    const name = groupName(id);
    const folder = this.#pathOf('groups', name);
    const record = this.#recordOf(id) ?? { identity: randomInt(2 ** 47), release };
    makeFolder(folder, 0o700);
    this.#write(this.#recordFile(id), JSON.stringify(record));
    const supervisor = new Supervisor(programOf(record.release, record.identity), {
      ...this.#options,
      folder,
      seed: seed + 1000 * id,
      places: release.places,
      portBase: portBase === null ? null : portBase + this.#portsUsed,
      group: { authority: this.authority, revokedFile: this.#pathOf('revoked'), isAdded: this.#published.has(this.#pathOf('revoked')) },
      onEvent: (event) => onEvent({ ...event, node: `${name}/${event.node}` }),
    });
    this.#portsUsed += release.processes;
    this.supervisors.set(id, supervisor);
    const problem = await supervisor.start();
    if (problem === null) return supervisor;
    this.supervisors.delete(id);
    throw new Error(`${name} cannot start: ${problem.message}`);
  }

  #publishDirectories(groups: readonly Contact[]): void {
    this.directories = groups;
    this.#write(this.#pathOf('peers.json'), JSON.stringify({ schema: DIRECTORY_SCHEMA, groups }));
  }

  #groupsOnDisk(): readonly number[] {
    const names = readdirSync(this.#pathOf('groups')).filter((name) => /^g\d+$/.test(name));
    return names.map((name) => Number(name.slice(1)));
  }

  #recordOf(id: number): GroupRecord | null {
    const file = this.#recordFile(id);
    return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : null;
  }

  #recordFile(id: number): string {
    return this.#pathOf('groups', groupName(id), 'group.json');
  }

  #pathOf(...names: readonly string[]): string {
    return join(this.#options.folder, ...names);
  }

  #write(file: string, text: string): void {
    if (this.#published.get(file) === text) return;
    writeFileSync(`${file}.tmp`, text, { mode: 0o600, flush: true });
    renameSync(`${file}.tmp`, file);
    this.#published.set(file, text);
  }
}
